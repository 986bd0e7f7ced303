//! The lock that a scenario is played with: its own listing, or one that Locklab brings.

use std::sync::Arc;

use super::{Model, Plan, Progress, Recorder, World};
use crate::choices::Choices;
use crate::history::{Code, Event, What};
use crate::i18n::Text;
use crate::locks::{self, Kind};
use crate::scenario::Scenario;
use crate::servers::redis;
use crate::tr;

/// Why a lock cannot be played with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unplayable {
    /// What is wrong.
    pub message: Text,
    /// What to do about it.
    pub hint: Option<Text>,
}

/// How many steps an own listing is tried for: its scripts have all been called by then.
const TRIAL: u32 = 20_000;

/// The lock of a name in a scenario. One's own listing is tried first: a script that never ends would stop a real Redis for everybody.
///
/// # Errors
/// No lock has this name, the listing is wrong, or one of its scripts does not come to an end.
pub fn kind(scenario: &Scenario, name: &str) -> Result<Kind, Unplayable> {
    let setting = &scenario.lock;
    match &setting.listing {
        Some(listing) if *setting.kind == *name => {
            let own = Kind::from_listing(name, listing);
            let own = own.map_err(|errors| Unplayable { message: errors[0].message(), hint: None })?;
            match endless_script(scenario, &own) {
                Some(code) => Err(endless(&own, code)),
                None => Ok(own),
            }
        }
        _ => locks::find(name)
            .cloned()
            .map_err(|unknown| Unplayable { message: unknown.message(), hint: unknown.hint() }),
    }
}

/// From where in its code a lock calls a script that had to be stopped.
fn endless_script(scenario: &Scenario, lock: &Kind) -> Option<Code> {
    let plan = Arc::new(Plan::new(scenario, lock).ok()?);
    let Ok(mut world) = World::new(plan.clone(), Model::new(plan), Recorder::default(), Choices::scripted());
    let mut seen = 0;
    for _ in 0..TRIAL {
        let Ok(progress) = world.step();
        let events = &world.sink().events;
        if let Some(stopped) = events[seen..].iter().find(|event| is_stopped(event)) {
            return caller(events, stopped);
        }
        seen = events.len();
        if progress != Progress::Going {
            break;
        }
    }
    None
}

fn is_stopped(event: &Event) -> bool {
    matches!(&event.what, What::Executed { reply: Some(reply), .. } if redis::was_killed(reply))
}

/// From where the lock's code sent a command that was executed.
fn caller(events: &[Event], executed: &Event) -> Option<Code> {
    let What::Executed { client, request, .. } = &executed.what else { return None };
    events.iter().find_map(|event| match &event.what {
        What::Sent { client: by, request: sent, code, .. } if (Some(*by), Some(*sent)) == (*client, *request) => *code,
        _ => None,
    })
}

fn endless(lock: &Kind, code: Code) -> Unplayable {
    let line = usize::from(code.line);
    let line_of_code = lock.code.lines().nth(line.saturating_sub(1)).unwrap_or_default();
    let call = line_of_code.split("->").next().unwrap_or_default().trim();
    Unplayable {
        message: tr!(
            "a script of the lock \"{lock}\" does not come to an end: the one that line {line} calls, {call}",
            "锁 \"{lock}\" 有一段脚本不会结束：第 {line} 行调用的那段，{call}",
            lock = &*lock.name,
            line = line.to_string(),
            call
        ),
        hint: Some(tr!(
            "look at its loops: while a script runs, a real Redis answers nobody, until somebody sends SCRIPT KILL",
            "请检查其中的循环：脚本运行期间，真实的 Redis 不应答任何人，直到有人发出 SCRIPT KILL"
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn own(body: &str) -> Result<Kind, Unplayable> {
        let text = format!(
            r#"
title = "a lock of one's own"
[lock]
kind = "mine"
ttl = "10s"
listing = """
acquire:
    SET {{key}} {{token}} NX PX {{ttl_ms}} -> OK: next, *: retry
release:
    EVAL @free 1 {{key}} {{token}}

script free:
    {body}
"""
[[client]]
name = "A"
work = "1s"
[expect]
happens = ["A.acquired"]
"#
        );
        kind(&Scenario::parse("mine", &text).expect("it is right"), "mine")
    }

    #[test]
    fn a_script_that_never_ends_is_no_lock() {
        let refused = own("while redis.call('GET', KEYS[1]) do end").expect_err("it holds its own key");
        assert!(refused.message.en.ends_with("line 4 calls, EVAL @free 1 {key} {token}"), "{}", refused.message.en);
        assert!(own("return redis.call('DEL', KEYS[1])").is_ok());
        // What is wrong otherwise is an answer like any other.
        assert!(own("error('no')").is_ok());
    }
}
