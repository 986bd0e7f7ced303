//! Resolves a lock name to the scenario's own lock definition or to a built-in lock.

use std::sync::Arc;

use super::{Model, Plan, Progress, Recorder, World};
use crate::choices::Choices;
use crate::history::{CodeLocation, Event, EventKind};
use crate::i18n::Text;
use crate::locks::{self, LockSpec};
use crate::scenario::Scenario;
use crate::servers::redis;
use crate::tr;

/// An unknown or invalid lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InvalidLock {
    /// The error message.
    pub message: Text,
    /// A suggested fix.
    pub hint: Option<Text>,
}

/// The step limit for the trial run of a custom lock. This is enough to reach all of its scripts.
const MAX_TRIAL_STEPS: u32 = 20_000;

/// Resolves a lock name in the context of a scenario.
///
/// A custom lock is simulated once first, because a script that never terminates would block a real Redis.
///
/// # Errors
///
/// Fails if the name is unknown, the lock definition is invalid, or one of its scripts does not terminate.
pub fn resolve_lock(scenario: &Scenario, name: &str) -> Result<LockSpec, InvalidLock> {
    let settings = &scenario.lock;
    match &settings.definition {
        Some(definition) if *settings.kind == *name => {
            let custom_lock = LockSpec::from_definition(name, definition);
            let custom_lock = custom_lock.map_err(|errors| InvalidLock { message: errors[0].message(), hint: None })?;
            match find_nonterminating_script(scenario, &custom_lock) {
                Some(location) => Err(nontermination_error(&custom_lock, location)),
                None => Ok(custom_lock),
            }
        }
        _ => locks::find(name)
            .cloned()
            .map_err(|unknown| InvalidLock { message: unknown.message(), hint: Some(unknown.hint()) }),
    }
}

/// Simulates the scenario and returns the call site of the first script that exceeds its budget.
fn find_nonterminating_script(scenario: &Scenario, lock: &LockSpec) -> Option<CodeLocation> {
    let plan = Arc::new(Plan::without_holder_rules(scenario, lock).ok()?);
    let Ok(mut world) = World::new(plan.clone(), Model::new(plan), Recorder::default(), Choices::defaults());
    let mut seen = 0;
    for _ in 0..MAX_TRIAL_STEPS {
        let Ok(progress) = world.step();
        let events = &world.sink().events;
        if let Some(killed) = events[seen..].iter().find(|event| is_killed_script(event)) {
            return call_site(events, killed);
        }
        seen = events.len();
        if progress != Progress::Running {
            break;
        }
    }
    None
}

pub(super) fn is_killed_script(event: &Event) -> bool {
    matches!(&event.kind, EventKind::Executed { reply: Some(reply), .. } if redis::was_killed(reply))
}

/// Returns the location in the lock definition that sent an executed command.
fn call_site(events: &[Event], executed: &Event) -> Option<CodeLocation> {
    let EventKind::Executed { client, request, .. } = &executed.kind else { return None };
    events.iter().find_map(|event| match &event.kind {
        EventKind::Sent { client: sender, request: sent, location, .. }
            if (Some(*sender), Some(*sent)) == (*client, *request) =>
        {
            *location
        }
        _ => None,
    })
}

fn nontermination_error(lock: &LockSpec, location: CodeLocation) -> InvalidLock {
    let line = usize::from(location.line);
    let source_line = lock.source.lines().nth(line.saturating_sub(1)).unwrap_or_default();
    let call = source_line.split("->").next().unwrap_or_default().trim();
    InvalidLock {
        message: tr!(
            "lock \"{lock}\": the script called on line {line} does not terminate: {call}",
            lock = &*lock.name,
            line = line.to_string(),
            call
        ),
        hint: Some(tr!("check its loops; a running script blocks all other Redis clients until SCRIPT KILL")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn custom_lock(body: &str) -> Result<LockSpec, InvalidLock> {
        let text = format!(
            r#"
title = "a custom lock"
[lock]
kind = "mine"
ttl = "10s"
definition = """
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
events = ["A.acquired"]
"#
        );
        resolve_lock(&Scenario::parse("mine", &text).expect("valid scenario"), "mine")
    }

    #[test]
    fn nonterminating_script_is_rejected() {
        let error =
            custom_lock("while redis.call('GET', KEYS[1]) do end").expect_err("the key exists, so the loop never ends");
        assert!(
            error.message.english().ends_with("line 4 does not terminate: EVAL @free 1 {key} {token}"),
            "{}",
            error.message.english()
        );
        assert!(custom_lock("return redis.call('DEL', KEYS[1])").is_ok());
        // Other script errors are ordinary replies.
        assert!(custom_lock("error('no')").is_ok());
    }
}
