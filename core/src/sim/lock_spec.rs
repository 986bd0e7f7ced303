//! Resolves a lock name to the scenario's own lock definition or to a built-in lock.

use std::sync::Arc;

use super::{Model, Plan, Progress, Recorder, World};
use crate::choices::Choices;
use crate::history::{Code, Event, What};
use crate::i18n::Text;
use crate::locks::{self, Kind};
use crate::scenario::Scenario;
use crate::servers::redis;
use crate::tr;

/// An unknown or invalid lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unplayable {
    /// The error message.
    pub message: Text,
    /// A suggested fix.
    pub hint: Option<Text>,
}

/// The step limit for the trial run of a custom lock. This is enough to reach all of its scripts.
const TRIAL: u32 = 20_000;

/// Resolves a lock name in the context of a scenario.
///
/// A custom lock is simulated once first, because a script that never terminates would block a real Redis.
///
/// # Errors
///
/// Fails if the name is unknown, the lock definition is invalid, or one of its scripts does not terminate.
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

/// Simulates the scenario and returns the call site of the first script that exceeds its budget.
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

/// Returns the location in the lock definition that sent an executed command.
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
            "lock \"{lock}\": the script called on line {line} does not terminate: {call}",
            "锁 \"{lock}\"：第 {line} 行调用的脚本不会结束：{call}",
            lock = &*lock.name,
            line = line.to_string(),
            call
        ),
        hint: Some(tr!(
            "check its loops; a running script blocks all other Redis clients until SCRIPT KILL",
            "请检查脚本中的循环；脚本运行期间会阻塞 Redis 的所有其他客户端，直到执行 SCRIPT KILL"
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn own(body: &str) -> Result<Kind, Unplayable> {
        let text = format!(
            r#"
title = "a custom lock"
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
        kind(&Scenario::parse("mine", &text).expect("valid scenario"), "mine")
    }

    #[test]
    fn a_script_that_never_ends_is_no_lock() {
        let refused =
            own("while redis.call('GET', KEYS[1]) do end").expect_err("the key exists, so the loop never ends");
        assert!(
            refused.message.en.ends_with("line 4 does not terminate: EVAL @free 1 {key} {token}"),
            "{}",
            refused.message.en
        );
        assert!(own("return redis.call('DEL', KEYS[1])").is_ok());
        // Other script errors are ordinary replies.
        assert!(own("error('no')").is_ok());
    }
}
//@ Unplayable InvalidLock, TRIAL MAX_TRIAL_STEPS, kind resolve_lock, own custom_lock, listing definition, endless_script find_nonterminating_script, stopped killed, is_stopped is_killed_script, caller call_site, endless nontermination_error, refused error, a_script_that_never_ends_is_no_lock nonterminating_script_is_rejected
