//! A run on an external Redis server must touch only its own keys and delete them afterwards.

use std::process::Stdio;
use std::thread;
use std::time::{Duration, Instant};

use locklab_core::wire::{Command, Reply};
use rustix::process::{Pid, Signal, kill_process};

use crate::support::{GC_PAUSE, command, locklab, locklab_with};
use locklab_live::testing::{RedisConnection, TestRedis};

fn call(connection: &mut RedisConnection, args: &[&str]) -> Reply {
    connection.call(&Command::new(args), Duration::from_secs(20)).unwrap()
}

#[test]
fn run_removes_its_keys_and_preserves_others() {
    let server = TestRedis::start();
    let mut connection = server.connect();
    call(&mut connection, &["SET", "lock", "unrelated"]);
    let url = format!("redis://127.0.0.1:{}", server.port());
    let output = locklab(&["run", GC_PAUSE, "--lock", "token-lua", "--redis", &url, "--time-scale", "10"]);
    assert_eq!(output.code, Some(0), "{}{}", output.stdout, output.stderr);
    assert!(output.stderr.contains(&format!("redis-cli -u {url} --scan --pattern 'locklab:")), "{}", output.stderr);
    assert_eq!(call(&mut connection, &["KEYS", "*"]), Reply::Array(vec![Reply::bulk("lock")]));
    assert_eq!(call(&mut connection, &["GET", "lock"]), Reply::bulk("unrelated"));
}

#[test]
fn killed_run_leaves_no_keys() {
    let server = TestRedis::start();
    let mut connection = server.connect();
    let url = format!("redis://127.0.0.1:{}", server.port());
    let mut command = command(&["run", GC_PAUSE, "--lock", "token-lua", "--redis", &url]);
    let mut run = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    let mut wait_for = |count: i64| {
        let deadline = Instant::now() + Duration::from_secs(20);
        while call(&mut connection, &["DBSIZE"]) != Reply::Integer(count) {
            assert!(Instant::now() < deadline, "timed out waiting for {count} keys");
            thread::sleep(Duration::from_millis(10));
        }
    };
    wait_for(1);
    kill_process(Pid::from_child(&run), Signal::KILL).unwrap();
    run.wait().unwrap();
    wait_for(0);
}

#[test]
fn unusable_server_exits_with_3_and_a_hint() {
    let server = TestRedis::start();
    call(&mut server.connect(), &["CONFIG", "SET", "requirepass", "secret"]);
    let no_password = format!("redis://127.0.0.1:{}", server.port());
    let wrong_password = format!("redis://:wrong@127.0.0.1:{}", server.port());
    for (url, expected, hint) in [
        (no_password.as_str(), "NOAUTH", "check the password"),
        (wrong_password.as_str(), "WRONGPASS", "check the password"),
        ("redis://127.0.0.1:1", "cannot reach the server", "check that it is running"),
    ] {
        let output = locklab(&["run", GC_PAUSE, "--lock", "token-lua", "--redis", url]);
        assert_eq!(output.code, Some(3), "{url}: {}", output.stderr);
        assert!(output.stderr.contains(expected) && output.stderr.contains(hint), "{url}: {}", output.stderr);
        assert!(!output.stderr.contains("wrong@"), "a password is never shown: {}", output.stderr);
    }
}

#[test]
fn unsafe_run_is_rejected_before_any_write() {
    let server = TestRedis::start();
    let url = format!("redis://127.0.0.1:{}", server.port());
    let scenario = |lock: &str, fault: &str| {
        format!(
            "title = \"t\"\nquestion = \"q\"\n[servers]\nredis = \"single\"\n[lock]\n{lock}\n[resource]\n\
             kind = \"register\"\n[[client]]\nname = \"A\"\nwork = \"1s\"\n{fault}\n[expect.mine]\n\
             broken = [\"progress\"]\n"
        )
    };
    let foreign_key = scenario(
        "kind = \"mine\"\nlisting = \"\"\"\n\
         acquire:\n    SET {key} {token} NX -> OK: next, nil: retry\n    SET elsewhere {token}\n\
         release:\n    DEL {key}\n\"\"\"",
        "",
    );
    let crash = scenario(
        "kind = \"mine\"\nlisting = \"\"\"\nacquire:\n    SET {key} {token} NX -> OK: next, nil: retry\n\
         release:\n    DEL {key}\n\"\"\"",
        "[[fault]]\ncrash = \"redis\"\nat = \"A.acquired\"\n",
    );
    for (text, reason) in [(&foreign_key, "\"elsewhere\""), (&crash, "injects server faults")] {
        let output = locklab_with(&["run", "-", "--redis", &url], &[], text.as_bytes());
        assert_eq!(output.code, Some(2), "{}{}", output.stdout, output.stderr);
        assert!(output.stdout.contains(reason), "{}{}", output.stdout, output.stderr);
    }
    assert_eq!(call(&mut server.connect(), &["DBSIZE"]), Reply::Integer(0));
}

#[test]
fn scripts_cannot_escape_the_key_prefix() {
    let server = TestRedis::start();
    let mut connection = server.connect();
    let url = format!("redis://127.0.0.1:{}", server.port());
    call(&mut connection, &["SET", "foreign", "precious"]);
    for (line, reason) in [
        ("redis.call('DEL', 'foreign')", "\"foreign\""),
        ("if redis.call('EXISTS', KEYS[1]) == 1 then redis.pcall('RENAME', KEYS[1], 'foreign') end", "\"foreign\""),
        ("redis.call('flushall')", "FLUSHALL"),
        ("redis.call('SELECT', 1)", "SELECT"),
        ("redis.call('COPY', KEYS[1], KEYS[1], 'DB', 1)", "COPY"),
        ("loadstring([[redis.call('DEL', 'foreign')]])()", "LOADSTRING"),
        ("_G.redis.call('DEL', 'foreign')", "_G"),
    ] {
        let text = format!(
            "title = \"t\"\nquestion = \"q\"\n[servers]\nredis = \"single\"\n[lock]\nkind = \"mine\"\n\
             listing = \"\"\"\nacquire:\n    SET {{key}} {{token}} NX PX {{ttl_ms}} -> OK: next, nil: retry\n\
             release:\n    EVAL @release 1 {{key}}\n\
             script release:\n    {line}\n    return redis.call('DEL', KEYS[1])\n\"\"\"\n[resource]\n\
             kind = \"register\"\n[[client]]\nname = \"A\"\nwork = \"10ms\"\n[expect.mine]\nbroken = [\"progress\"]\n"
        );
        let output = locklab_with(&["run", "-", "--redis", &url], &[], text.as_bytes());
        assert_eq!(output.code, Some(2), "{line}: {}{}", output.stdout, output.stderr);
        assert!(
            format!("{}{}", output.stdout, output.stderr).contains(reason),
            "{line}: {}{}",
            output.stdout,
            output.stderr
        );
        assert_eq!(call(&mut connection, &["KEYS", "*"]), Reply::Array(vec![Reply::bulk("foreign")]), "{line}");
    }
    assert_eq!(call(&mut connection, &["GET", "foreign"]), Reply::bulk("precious"));
}

#[test]
fn server_that_rejects_writes_fails_the_preflight_check() {
    let server = TestRedis::start();
    call(&mut server.connect(), &["CONFIG", "SET", "maxmemory", "1"]);
    let url = format!("redis://127.0.0.1:{}", server.port());
    let output = locklab(&["run", GC_PAUSE, "--lock", "token-lua", "--redis", &url]);
    assert_eq!(output.code, Some(3), "{}{}", output.stdout, output.stderr);
    assert!(output.stderr.contains("OOM"), "{}", output.stderr);
}

#[test]
fn multi_server_runs_are_skipped_in_a_batch() {
    let server = TestRedis::start();
    let url = format!("redis://127.0.0.1:{}", server.port());
    let files = ["failover/before-replication", "basics/uncontended"];
    let output = locklab(&[&["run", "--lock", "token-lua", "--redis", &url, "--time-scale", "2"][..], &files].concat());
    assert_eq!(output.code, Some(0), "{}{}", output.stdout, output.stderr);
    assert!(output.stdout.contains("this run needs 2 Redis servers, but --redis provides one"), "{}", output.stdout);
    assert!(output.stdout.contains("basics/uncontended"), "{}", output.stdout);
}
