//! What a lock asks of a server that the server's model cannot answer: nothing can be said of such a run.

use super::NotApplicable;
use crate::history::{Event, What};
use crate::servers;
use crate::tr;
use crate::wire::Reply;

/// Whether the models could answer whatever was asked of them.
///
/// # Errors
///
/// [`NotApplicable`] with the first thing that they could not.
pub(crate) fn check_modelled(events: &[Event]) -> Result<(), NotApplicable> {
    let replies = events.iter().filter_map(|event| match &event.what {
        What::Executed { command, reply: Some(reply), .. } => Some((command, reply)),
        _ => None,
    });
    for (command, reply) in replies {
        if let Reply::Error(error) = &**reply
            && servers::is_beyond_model(error)
        {
            let verb = command.words().first().map(|verb| String::from_utf8_lossy(verb)).unwrap_or_default();
            // A script's error goes on with where it happened.
            let gap = error.split(" script: ").next().unwrap_or_default();
            let why = tr!(
                "the simulator cannot answer {verb}: {gap}. Real servers can: --live",
                "模拟器无法回答 {verb}：{gap}。可以用 --live 在真实的服务器上运行",
                verb = &*verb,
                gap
            );
            return Err(NotApplicable { why });
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use crate::choices::Choices;
    use crate::locks::Kind;
    use crate::scenario::{Scenario, library};
    use crate::sim::{self, Plan};

    #[test]
    fn a_script_that_uses_what_is_not_modelled_is_not_judged() {
        let listing = "\
acquire:
    EVAL @take 1 {key} {token} {ttl_ms} -> OK: next, nil: retry
release:
    DEL {key}
script take:
    return redis.call('SET', KEYS[1], cjson.encode({ARGV[1]}), 'NX', 'PX', ARGV[2])
";
        let lock = Kind::from_listing("mine", listing).expect("a listing");
        let text = library::find("expiry/gc-pause").expect("it is built in").text;
        let scenario = Scenario::parse("expiry/gc-pause", text).expect("it is right");
        let plan = Arc::new(Plan::new(&scenario, &lock).expect("they go together"));
        let refused = sim::simulate(plan, Choices::scripted(), 1_000).expect_err("the model has no cjson");
        let expected =
            "the simulator cannot answer EVAL: ERR the library 'cjson' is not modelled. Real servers can: --live";
        assert_eq!(refused.why.en, expected);
    }
}
