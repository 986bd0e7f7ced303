//! Detects runs that use a feature which the server models lack. Such a run gets no verdict.

use super::NotApplicable;
use crate::history::{Event, EventKind};
use crate::servers;
use crate::tr;
use crate::wire::Reply;

/// Checks that the server models supported every executed command.
///
/// # Errors
///
/// Returns [`NotApplicable`] for the first unsupported command.
pub(crate) fn check_supported(events: &[Event]) -> Result<(), NotApplicable> {
    let replies = events.iter().filter_map(|event| match &event.kind {
        EventKind::Executed { command, reply: Some(reply), .. } => Some((command, reply)),
        _ => None,
    });
    for (command, reply) in replies {
        if let Reply::Error(error) = &**reply
            && servers::is_unsupported_error(error)
        {
            let name = command.args().first().map(|name| String::from_utf8_lossy(name)).unwrap_or_default();
            // Strip the source location from script errors.
            let error = error.split(" script: ").next().unwrap_or_default();
            let reason = tr!(
                "the simulator cannot execute {command}: {error}. Use --live to run on real servers",
                "模拟器无法执行 {command}：{error}。请使用 --live 在真实服务器上运行",
                command = &*name,
                error
            );
            return Err(NotApplicable { reason });
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use crate::choices::Choices;
    use crate::locks::LockSpec;
    use crate::scenario::{Scenario, library};
    use crate::sim::{self, Plan};

    #[test]
    fn unsupported_lua_library_gives_no_verdict() {
        let definition = "\
acquire:
    EVAL @take 1 {key} {token} {ttl_ms} -> OK: next, nil: retry
release:
    DEL {key}
script take:
    return redis.call('SET', KEYS[1], cjson.encode({ARGV[1]}), 'NX', 'PX', ARGV[2])
";
        let lock = LockSpec::from_definition("mine", definition).expect("valid lock definition");
        let text = library::find("expiry/gc-pause").expect("built-in scenario").text;
        let scenario = Scenario::parse("expiry/gc-pause", text).expect("valid scenario");
        let plan = Arc::new(Plan::new(&scenario, &lock).expect("compatible lock"));
        let error = sim::simulate(plan, Choices::scripted(), 1_000).expect_err("the model has no cjson");
        let expected = "the simulator cannot execute EVAL: ERR the library 'cjson' is not modelled. \
             Use --live to run on real servers";
        assert_eq!(error.reason.english(), expected);
    }
}
