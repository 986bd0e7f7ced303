//! Tests of `doctor` and the options of live runs that need no installed server.

use crate::command::{GC_PAUSE, locklab, locklab_with};

#[test]
fn unreachable_redis_exits_with_3() {
    let result = locklab(&["run", GC_PAUSE, "--redis", "redis://127.0.0.1:1"]);
    assert_eq!((result.code, result.stdout.as_str()), (Some(3), ""));
    assert!(result.stderr.starts_with("error: cannot reach the server redis://127.0.0.1:1: "), "{}", result.stderr);
    assert!(result.stderr.contains("\nhint: "), "{}", result.stderr);
}

#[test]
fn invalid_live_options_exit_with_2() {
    assert_eq!(locklab(&["run", GC_PAUSE, "--redis", "localhost"]).code, Some(2));
    assert_eq!(locklab(&["run", GC_PAUSE, "--live", "--clock", "virtual", "--time-scale", "2"]).code, Some(2));
}

#[test]
fn review_of_a_program_without_a_server_exits_with_3() {
    assert_eq!(locklab_with(&["review", "--exec", "true"], &[("PATH", "")], b"").code, Some(3));
}

#[test]
fn doctor_checks_every_supported_server() {
    let result = locklab(&["doctor"]);
    assert_eq!(result.code, Some(0));
    for program in ["redis-server", "--clock virtual", "etcd", "ZooKeeper", "PostgreSQL"] {
        assert!(result.stdout.contains(program), "{program}: {}", result.stdout);
    }
}
