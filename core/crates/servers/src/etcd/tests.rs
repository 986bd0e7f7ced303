use locklab_history::time::LocalClock;

use super::*;
use crate::test_support::{A, B, at, execute, run};
use crate::{Delivery, Service};

#[test]
fn writes_increment_the_revision_and_keep_the_create_revision() {
    let mut etcd = Etcd::default();
    assert_eq!(run(&mut etcd, 0, "put a 1"), "(integer) 2", "an empty store is at revision 1");
    assert_eq!(run(&mut etcd, 0, "put b 1"), "(integer) 3");
    assert_eq!(run(&mut etcd, 0, "put a 2"), "(integer) 4");
    assert_eq!(run(&mut etcd, 0, "get a"), r#"["a", "2", (integer) 2, (integer) 4]"#);
    assert_eq!(run(&mut etcd, 0, "del a"), "(integer) 1");
    assert_eq!(run(&mut etcd, 0, "del a"), "(integer) 0");
    assert_eq!(run(&mut etcd, 0, "put a 3"), "(integer) 6", "only the first del increments the revision");
}

#[test]
fn transaction_runs_one_branch_at_one_revision() {
    let mut etcd = Etcd::default();
    let line = "txn if create(k)=0 then put k A put other A get k else get k";
    assert_eq!(
        run(&mut etcd, 0, line),
        r#"[(integer) 1, (integer) 2, (integer) 2, ["k", "A", (integer) 2, (integer) 2]]"#
    );
    assert_eq!(run(&mut etcd, 0, line), r#"[(integer) 0, ["k", "A", (integer) 2, (integer) 2]]"#);
}

#[test]
fn prefix_queries_sort_by_create_revision() {
    let mut etcd = Etcd::default();
    for key in ["lock/9", "lock/1", "lock/5", "other/0"] {
        run(&mut etcd, 0, &format!("put {key} x"));
    }
    assert!(run(&mut etcd, 0, "get lock/ --first").starts_with(r#"["lock/9""#));
    assert!(run(&mut etcd, 0, "get lock/ --last-before=4").starts_with(r#"["lock/1""#));
    assert_eq!(run(&mut etcd, 0, "get lock/ --last-before=2"), "(nil)");
}

#[test]
fn lease_expiry_deletes_keys_exactly_on_time() {
    let mut etcd = Etcd::default();
    assert_eq!(run(&mut etcd, 0, "lease grant 10"), r#"["1", (integer) 10]"#);
    run(&mut etcd, 0, "put k A --lease=1");
    assert!(etcd.expire(LocalTime { wall: 0, monotonic: 9_999_999 }).is_empty());
    assert!(run(&mut etcd, 9, "get k").starts_with(r#"["k""#));
    let expires_at = etcd.records(&LocalClock::default(), Time(0))["k"].expires_at;
    assert_eq!(expires_at, Some(Time(10_000_000)));
    assert_eq!(run(&mut etcd, 10, "get k"), "(nil)");
    assert!(run(&mut etcd, 10, "lease keep-alive 1").starts_with("(error) NotFound "));
    assert!(run(&mut etcd, 10, "put k A --lease=1").starts_with("(error) NotFound "));
    assert!(run(&mut etcd, 10, "txn if create(k)=0 then put k A --lease=1").starts_with("(error) NotFound "));
}

#[test]
fn keep_alive_extends_and_revoke_ends_a_lease() {
    let mut etcd = Etcd::default();
    run(&mut etcd, 0, "lease grant 10");
    run(&mut etcd, 0, "put k A --lease=1");
    assert_eq!(run(&mut etcd, 8, "lease keep-alive 1"), "(integer) 10");
    assert!(run(&mut etcd, 17, "get k").starts_with(r#"["k""#));
    assert_eq!(run(&mut etcd, 17, "lease revoke 1"), "OK");
    assert_eq!(run(&mut etcd, 17, "get k"), "(nil)");
    assert!(run(&mut etcd, 17, "lease revoke 1").starts_with("(error) NotFound "));
}

#[test]
fn short_ttl_is_raised_to_the_minimum() {
    assert_eq!(run(&mut Etcd::default(), 0, "lease grant 1"), r#"["1", (integer) 2]"#);
}

#[test]
fn watch_reports_future_and_past_deletions() {
    let mut etcd = Etcd::default();
    run(&mut etcd, 0, "put k A");
    assert_eq!(execute(&mut etcd, 0, B, "watch k --rev=2").outcome, CommandOutcome::Blocked { timeout: None });
    let deliveries = execute(&mut etcd, 1, A, "del k").deliveries;
    assert_eq!(
        deliveries,
        [Delivery { client: B, message: watch::notification(Store::DELETE_EVENT, "k"), is_reply: true }]
    );
    assert_eq!(run(&mut etcd, 1, "watch k --rev=2"), r#"["DELETE", "k"]"#);
    run(&mut etcd, 2, "put k A");
    assert_eq!(run(&mut etcd, 2, "watch k --rev=2"), r#"["DELETE", "k"]"#, "the key was deleted and recreated");
}

#[test]
fn lease_expiry_notifies_watchers() {
    let mut etcd = Etcd::default();
    run(&mut etcd, 0, "lease grant 10");
    run(&mut etcd, 0, "put k A --lease=1");
    execute(&mut etcd, 0, B, "watch k --rev=2");
    assert_eq!(
        etcd.expire(at(10)),
        [Delivery { client: B, message: watch::notification(Store::DELETE_EVENT, "k"), is_reply: true }]
    );
}

#[test]
fn disconnect_cancels_watches() {
    let mut etcd = Etcd::default();
    run(&mut etcd, 0, "put k A");
    execute(&mut etcd, 0, B, "watch k --rev=2");
    etcd.disconnect(at(0), B);
    assert!(execute(&mut etcd, 1, A, "del k").deliveries.is_empty());
}

#[test]
fn new_leader_resets_lease_ttls() {
    let mut etcd = Etcd::default();
    run(&mut etcd, 0, "lease grant 10");
    run(&mut etcd, 0, "put k A --lease=1");
    etcd.stop(at(6));
    assert_eq!(etcd.records(&LocalClock::default(), Time(6_000_000))["k"].expires_at, None, "expiry is suspended");
    assert!(etcd.expire(at(11)).is_empty());
    etcd.restart(at(12), true);
    assert_eq!(etcd.records(&LocalClock::default(), Time(12_000_000))["k"].expires_at, Some(Time(22_000_000)));
    assert!(run(&mut etcd, 21, "get k").starts_with(r#"["k""#));
    assert_eq!(run(&mut etcd, 22, "get k"), "(nil)");
}

#[test]
fn wall_clock_jump_does_not_affect_leases() {
    let mut etcd = Etcd::default();
    run(&mut etcd, 0, "lease grant 10");
    run(&mut etcd, 0, "put k A --lease=1");
    etcd.expire(LocalTime { wall: 3_600_000_000, monotonic: 1_000_000 });
    assert!(run(&mut etcd, 1, "get k").starts_with(r#"["k""#));
}

#[test]
fn malformed_commands_are_rejected() {
    let mut etcd = Etcd::default();
    for line in [
        "",
        "SET k v",
        "get",
        "put k",
        "lease grant soon",
        "txn if value(k)=1 then put k v",
        "watch k",
        "get k --frist",
    ] {
        assert!(run(&mut etcd, 0, line).starts_with("(error) InvalidArgument "), "{line}");
    }
}
