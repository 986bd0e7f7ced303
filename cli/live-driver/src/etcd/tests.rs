//! Compares the etcd model with a real server.

use locklab_core::servers::Service as _;
use locklab_core::servers::etcd::Etcd as Model;
use locklab_core::time::LocalTime;

use super::*;

const A: ClientId = ClientId(0);
const B: ClientId = ClientId(1);

#[test]
#[ignore = "needs etcd; run by cargo xtask test live"]
fn model_matches_etcd() {
    let dir = tempfile::tempdir().unwrap();
    let mut real = LiveEtcd::start(dir.path()).expect("etcd is installed: apt-get install etcd-server");
    let mut model = Model::default();
    for line in [
        "put lock/9 A",
        "put lock/1 B",
        "put lock/9 C",
        "get lock/9",
        "get lock/2",
        "get lock/ --first",
        "get lock/ --last-before=4",
        "get lock/ --last-before=3",
        "get lock/ --last-before=2",
        "txn if create(lock/5)=0 then put lock/5 D get lock/ --first else get lock/5",
        "txn if create(lock/5)=0 then put lock/5 D get lock/ --first else get lock/5 get lock/2",
        "del lock/1",
        "del lock/1",
        "watch lock/1 --rev=3",
        "put lock/1 E",
        "get lock/1",
        "watch lock/1 --rev=3",
        "lease revoke 1",
        "lease keep-alive 1",
        "put lock/3 F --lease=1",
        "txn if create(lock/3)=0 then put lock/3 F --lease=1 get lock/3",
        "get lock/3",
        "lease grant soon",
    ] {
        let command = Command::new(line.split(' '));
        let (actual, expected) = (
            real.execute(Time::START, Some(A), &command).unwrap(),
            model.execute(LocalTime::default(), Some(A), &command).outcome,
        );
        // Error codes must match, but messages can differ.
        let code = |outcome: &CommandOutcome| match outcome {
            CommandOutcome::Reply(reply) => reply.error_code().map(str::to_owned),
            CommandOutcome::Blocked { .. } => None,
        };
        match code(&expected) {
            Some(expected) => assert_eq!(code(&actual), Some(expected), "{line}"),
            None => assert_eq!(actual, expected, "{line}"),
        }
    }
}

#[test]
#[ignore = "needs etcd; run by cargo xtask test live"]
fn deletion_notifies_only_connected_watchers() {
    let dir = tempfile::tempdir().unwrap();
    let mut real = LiveEtcd::start(dir.path()).expect("etcd is installed: apt-get install etcd-server");
    let mut execute =
        |client, line: &str| real.execute(Time::START, Some(client), &Command::new(line.split(' '))).unwrap();
    execute(A, "put lock/1 A");
    assert_eq!(execute(A, "watch lock/1 --rev=2"), CommandOutcome::Blocked { timeout: None });
    assert_eq!(execute(B, "watch lock/1 --rev=2"), CommandOutcome::Blocked { timeout: None });
    execute(A, "del lock/1");
    real.disconnect(A).unwrap();
    assert!(real.records(Time::START).unwrap().is_empty());
    let message = Reply::Array(vec![Reply::bulk("DELETE"), Reply::bulk("lock/1")]);
    assert_eq!(real.deliveries().unwrap(), [Delivery { client: B, message, is_reply: true }]);
    assert!(real.deliveries().unwrap().is_empty());
}
