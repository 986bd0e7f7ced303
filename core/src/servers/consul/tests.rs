use super::*;
use crate::servers::test_support::{A, B, at, execute, run};

/// Returns a cluster in which session 1 holds the key.
fn cluster_with_holder() -> Consul {
    let mut consul = Consul::default();
    for id in ["\"1\"", "\"2\""] {
        assert_eq!(run(&mut consul, 0, "session create -ttl=15s -lock-delay=15s"), id);
    }
    assert_eq!(run(&mut consul, 0, "kv put -acquire=1 lock A"), "(integer) 1");
    consul
}

#[test]
fn session_holds_key_until_release() {
    let mut consul = cluster_with_holder();
    assert_eq!(run(&mut consul, 0, "kv put -acquire=2 lock B"), "(integer) 0");
    assert_eq!(run(&mut consul, 0, "kv get lock"), r#"["A", "1", (integer) 1, (integer) 1]"#);
    assert_eq!(run(&mut consul, 1, "kv put -release=2 lock"), "(integer) 0");
    assert_eq!(run(&mut consul, 1, "kv put -release=1 lock"), "(integer) 1");
    assert_eq!(run(&mut consul, 1, "kv put -acquire=2 lock B"), "(integer) 1", "an explicit release has no lock-delay");
    assert_eq!(run(&mut consul, 1, "kv get lock"), r#"["B", "2", (integer) 2, (integer) 3]"#);
}

#[test]
fn reacquiring_keeps_the_lock_index() {
    let mut consul = cluster_with_holder();
    assert_eq!(run(&mut consul, 0, "kv put -acquire=1 lock again"), "(integer) 1");
    assert_eq!(run(&mut consul, 0, "kv get lock"), r#"["again", "1", (integer) 1, (integer) 2]"#);
}

#[test]
fn lock_delay_follows_session_expiry() {
    let mut consul = cluster_with_holder();
    run(&mut consul, 14, "session renew 2");
    assert_eq!(run(&mut consul, 15, "kv get lock"), r#"["A", "", (integer) 1, (integer) 2]"#);
    run(&mut consul, 28, "session renew 2");
    assert_eq!(run(&mut consul, 29, "kv put -acquire=2 lock B"), "(integer) 0");
    assert_eq!(run(&mut consul, 30, "kv put -acquire=2 lock B"), "(integer) 1");
    assert!(run(&mut consul, 30, "session renew 1").starts_with("(error) 404 "));
    assert!(run(&mut consul, 30, "kv put -acquire=1 lock A").starts_with("(error) 500 "));
}

#[test]
fn lock_delay_follows_session_destroy() {
    let mut consul = cluster_with_holder();
    assert_eq!(run(&mut consul, 3, "session destroy 1"), "OK");
    assert_eq!(run(&mut consul, 3, "session destroy 1"), "OK");
    assert_eq!(run(&mut consul, 4, "kv put -acquire=2 lock B"), "(integer) 0");
}

#[test]
fn blocking_query_returns_on_change_or_timeout() {
    let mut consul = cluster_with_holder();
    let wait = Outcome::Blocked { timeout: Some(Span::from_secs(15)) };
    assert_eq!(execute(&mut consul, 0, B, "kv get -index=1 -wait=15s lock").outcome, wait);
    let deliveries = execute(&mut consul, 1, A, "kv put -release=1 lock").deliveries;
    assert_eq!(deliveries.len(), 1);
    assert_eq!((deliveries[0].client, deliveries[0].is_reply), (B, true));
    assert_eq!(deliveries[0].message.to_string(), r#"["A", "", (integer) 1, (integer) 2]"#);
    assert_eq!(execute(&mut consul, 1, B, "kv get -index=2 -wait=15s lock").outcome, wait);
    assert_eq!(consul.time_out(at(14), B).to_string(), r#"["A", "", (integer) 1, (integer) 2]"#);
    assert_eq!(run(&mut consul, 14, "kv get -index=1 -wait=15s lock"), r#"["A", "", (integer) 1, (integer) 2]"#);
}

#[test]
fn session_expiry_completes_blocking_queries() {
    let mut consul = cluster_with_holder();
    execute(&mut consul, 1, B, "kv get -index=1 -wait=60s lock");
    let records = consul.records(&LocalClock::default(), Time(1_000_000));
    assert_eq!(records["session/1"].expires_at, Some(Time(15_000_000)));
    assert!(consul.expire(LocalTime { wall: 0, monotonic: 14_999_999 }).is_empty());
    assert_eq!(consul.expire(at(15)).len(), 1);
}

#[test]
fn out_of_range_ttl_is_rejected() {
    for ttl in ["9s", "86401s"] {
        let line = format!("session create -ttl={ttl} -lock-delay=0s");
        assert!(run(&mut Consul::default(), 0, &line).starts_with("(error) 500 "), "{ttl}");
    }
}

#[test]
fn new_leader_resets_ttls_and_lock_delays() {
    let mut consul = cluster_with_holder();
    consul.stop(at(10));
    assert!(consul.expire(at(20)).is_empty());
    consul.restart(at(20), true);
    let records = consul.records(&LocalClock::default(), Time(20_000_000));
    assert_eq!(records["session/1"].expires_at, Some(Time(35_000_000)));
    run(&mut consul, 20, "session destroy 1");
    consul.stop(at(21));
    consul.restart(at(21), true);
    assert_eq!(run(&mut consul, 21, "kv put -acquire=2 lock B"), "(integer) 1");
}

#[test]
fn malformed_commands_are_rejected() {
    let mut consul = cluster_with_holder();
    for line in
        ["", "kv get", "kv put lock x", "kv put -cas=1 lock x", "session create -ttl=soon -lock-delay=1s", "lock x"]
    {
        assert!(run(&mut consul, 0, line).starts_with("(error) 400 "), "{line}");
    }
}

#[test]
fn idle_session_and_lock_delay_have_hidden_expiries() {
    let mut consul = cluster_with_holder();
    run(&mut consul, 14, "session renew 2");
    run(&mut consul, 15, "kv get lock");
    assert_eq!(consul.hidden_expiries(&LocalClock::default(), Time(15_000_000)), [Time(29_000_000), Time(30_000_000)]);
}
