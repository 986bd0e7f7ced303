//! Resolves a lock name to the scenario's own lock definition or to a built-in lock.

use std::sync::Arc;

use locklab_history::choices::Choices;
use locklab_i18n::Text;
use locklab_locks::LockSpec;
use locklab_scenario::Scenario;

use super::{Model, Plan, Recorder, StepStatus, World};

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
/// A custom lock is first run in the simulator, so that a broken script is found before it can block a real Redis.
///
/// # Errors
///
/// Fails if the name is unknown, the lock definition is invalid, or one of its scripts fails.
pub fn resolve_lock(scenario: &Scenario, name: &str) -> Result<LockSpec, InvalidLock> {
    let settings = &scenario.lock;
    match &settings.definition {
        Some(definition) if *settings.kind == *name => {
            let custom_lock = LockSpec::from_definition(name, definition);
            let custom_lock = custom_lock.map_err(|errors| InvalidLock { message: errors[0].message(), hint: None })?;
            match find_broken_script(scenario, &custom_lock) {
                Some(message) => Err(InvalidLock { message, hint: None }),
                None => Ok(custom_lock),
            }
        }
        _ => locklab_locks::find(name)
            .cloned()
            .map_err(|unknown| InvalidLock { message: unknown.message(), hint: Some(unknown.hint()) }),
    }
}

/// Simulates the scenario and describes the first failure of a script.
fn find_broken_script(scenario: &Scenario, lock: &LockSpec) -> Option<Text> {
    let plan = Arc::new(Plan::without_holder_rules(scenario, lock).ok()?);
    let Ok(mut world) = World::new(plan.clone(), Model::new(plan), Recorder::default(), Choices::defaults());
    for _ in 0..MAX_TRIAL_STEPS {
        if world.step() != Ok(StepStatus::Running) || world.backend.unsupported.is_some() {
            break;
        }
    }
    let has_script_failed = world.backend.unsupported.as_ref().is_some_and(|first| first.script_failure.is_some());
    if has_script_failed { world.check_supported().err().map(|error| error.reason) } else { None }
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
    fn a_broken_script_is_rejected_with_its_line() {
        for (body, problem) in [
            ("while redis.call('GET', KEYS[1]) do end", "or 1,000 commands"),
            ("return redis.cal('DEL', KEYS[1])", "attempt to call"),
            ("local s = string.rep('a', 1e6) for i = 1, 1e6 do s:upper() collectgarbage() end", "size of its values"),
            ("local s = string.rep('a', 3e3) for i = 1, 1e6 do local copy = s .. i collectgarbage() end", "64 MiB"),
            ("local s = string.rep('a', 1e6) for i = 1, 900 do redis.call('SET', i, s) end", "16 MiB"),
            ("load(function() return (' '):rep(1000) end)", "exceeds the limit"),
            ("load(math.random)", "exceeds the limit"),
            ("string.gsub(('a'):rep(2e4), 'a', { a = ('x'):rep(5e5) })", "exceeds the limit"),
        ] {
            let error = custom_lock(body).expect_err(body).message;
            let error = error.english();
            assert!(error.contains("script @free failed on line 7 ") && error.contains(problem), "{error}");
        }
        assert!(custom_lock("return redis.call('DEL', KEYS[1])").is_ok());
        // The error of a command, and an error that is returned on purpose, are ordinary replies.
        assert!(custom_lock("return redis.call('INCR', KEYS[1])").is_ok());
        assert!(custom_lock("return redis.error_reply('not the owner')").is_ok());
    }
}
