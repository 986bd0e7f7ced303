//! Compares the ZooKeeper model with a real server.

use locklab_core::servers::Service as _;
use locklab_core::servers::zookeeper::ZooKeeper as Model;
use locklab_core::time::LocalTime;

use super::*;

const A: ClientId = ClientId(0);

/// Formats an outcome without zxids (transaction ids), which differ because the driver also writes to the server.
fn normalize(outcome: &CommandOutcome) -> String {
    match outcome {
        CommandOutcome::Blocked { .. } => "(blocked)".into(),
        CommandOutcome::Reply(Reply::Array(items)) => {
            let kept = items.iter().filter(|item| !matches!(item, Reply::Integer(_)));
            format!("{:?}", kept.map(Reply::to_string).collect::<Vec<_>>())
        }
        CommandOutcome::Reply(reply) => reply.error_code().map_or_else(|| reply.to_string(), str::to_owned),
    }
}

#[test]
#[ignore = "needs ZooKeeper; run by cargo xtask test live"]
fn model_matches_zookeeper() {
    let dir = tempfile::tempdir().unwrap();
    let mut real = LiveZooKeeper::start(dir.path()).expect("ZooKeeper is installed: apt-get install zookeeper");
    let mut model = Model::default();
    // The lines name the model's session, `@1`. The real server assigns a different id.
    let mut run_both = |line: &str, real_session: &str| {
        let command = |session: &str| Command::new(line.replace("@1", session).split(' '));
        let actual = real.execute(Time::START, Some(A), &command(real_session)).unwrap();
        (actual, model.execute(LocalTime::default(), Some(A), &command("@1")).outcome)
    };
    let (actual, expected) = run_both("connect 10000", "");
    assert_eq!(expected, CommandOutcome::Reply(Reply::bulk("1")));
    let CommandOutcome::Reply(reply) = actual else { panic!("connect must not block") };
    let real_session = format!("@{}", reply.text().unwrap());
    for line in [
        "ls lock @1",
        "create -s -e lock/A-1- A @1",
        "create -s -e lock/B-1- B @1",
        "ls lock @1",
        "exists lock/B-1-0000000001 @1",
        "exists lock/C-1-0000000002 @1",
        "exists -w lock/C-1-0000000002 @1",
        "delete lock/A-1-0000000000 @1",
        "delete lock/A-1-0000000000 @1",
        "create -s -e lock/A-2- A @1",
        "create config x @1",
        "create config y @1",
        "exists config @1",
        "exists -w lock/B-1-0000000001 @1",
        "ping @1",
        "close @1",
        "ping @1",
        "ls lock",
        "set k v",
    ] {
        let (actual, expected) = run_both(line, &real_session);
        assert_eq!(normalize(&actual), normalize(&expected), "{line}");
    }
    let records = real.records(Time::START).unwrap();
    assert_eq!(records.keys().collect::<Vec<_>>(), ["config"], "ephemeral znodes are deleted with their session");
}
