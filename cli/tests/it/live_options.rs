//! Tests of `doctor` and the options of live runs that need no installed server.

use crate::command::{GC_PAUSE, locklab, locklab_with};

#[test]
fn unreachable_redis_exits_with_3() {
    let result = locklab(&["run", GC_PAUSE, "--redis", "redis://127.0.0.1:1"]);
    assert_eq!((result.code, result.stdout.as_str()), (Some(3), ""));
    assert!(result.stderr.contains("\nerror: cannot reach the server redis://127.0.0.1:1: "), "{}", result.stderr);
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

#[test]
fn a_long_command_announces_its_whole_time_in_a_pipe() {
    for (arguments, notice) in [
        ("gc-pause --clock wall", "note: 1 live run will take about 17 s\n"),
        ("gc-pause --clock wall --lock token-lua,fenced", "note: 2 live runs will take about 35 s\n"),
        ("gc-pause --clock wall --runs 2 --set pause=1h --lock v4", "note: 2 live runs will take about 2 h\n"),
        ("sentinel/split-brain --runs 2", "note: 2 live runs will take about "),
        ("gc-pause --time-scale 5", "error: "),
        ("gc-pause", "error: "),
    ] {
        let line = format!("run {arguments} --server-binary /nowhere");
        let result = locklab(&Vec::from_iter(line.split(' ')));
        assert!(result.stderr.starts_with(notice), "{arguments}: {}", result.stderr);
    }
}

#[test]
fn no_error_shows_a_password_in_any_form_of_url() {
    for url in [
        "redis://s3cr3t@127.0.0.1:1",
        "redis://me:s3cr3t,s3cr3t@127.0.0.1:1",
        "redis://127.0.0.1:1?password=s3cr3t",
        "redis://localhost,Password=s3cr3t",
        "unix:///nowhere?pass=s3cr3t",
        "unix:///nowhere&pass=s3cr3t",
    ] {
        for argument in [url, &format!("--redis={url}")] {
            let result = locklab(&["run", GC_PAUSE, argument]);
            assert!(result.stderr.contains("error: ") && !result.stderr.contains("s3cr3t"), "{}", result.stderr);
        }
    }
}
