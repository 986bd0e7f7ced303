//! On a server that the user names a run keeps to its own keys, and takes them away.

use std::process::Stdio;
use std::thread;
use std::time::{Duration, Instant};

use locklab_core::wire::{Command, Reply};
use rustix::process::{Pid, Signal, kill_process};

use crate::support::{GC_PAUSE, command, locklab, locklab_with};
use locklab_live::testing::{RedisConnection, TestRedis};

fn ask(connection: &mut RedisConnection, words: &[&str]) -> Reply {
    connection.call(&Command::new(words), Duration::from_secs(20)).unwrap()
}

#[test]
fn a_run_on_a_named_server_touches_only_its_own_keys_and_removes_them() {
    let server = TestRedis::start();
    let mut connection = server.connect();
    ask(&mut connection, &["SET", "lock", "somebody's"]);
    let url = format!("redis://127.0.0.1:{}", server.port());
    let output = locklab(&["run", GC_PAUSE, "--lock", "token-lua", "--redis", &url, "--time-scale", "10"]);
    assert_eq!(output.code, Some(0), "{}{}", output.stdout, output.stderr);
    assert!(output.stderr.contains(&format!("redis-cli -u {url} --scan --pattern 'locklab:")), "{}", output.stderr);
    assert_eq!(ask(&mut connection, &["KEYS", "*"]), Reply::Array(vec![Reply::bulk("lock")]));
    assert_eq!(ask(&mut connection, &["GET", "lock"]), Reply::bulk("somebody's"));
}

#[test]
fn a_killed_run_on_a_named_server_leaves_no_key() {
    let server = TestRedis::start();
    let mut connection = server.connect();
    let url = format!("redis://127.0.0.1:{}", server.port());
    let mut command = command(&["run", GC_PAUSE, "--lock", "token-lua", "--redis", &url]);
    let mut run = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    let mut wait_for = |count: i64| {
        let deadline = Instant::now() + Duration::from_secs(20);
        while ask(&mut connection, &["DBSIZE"]) != Reply::Integer(count) {
            assert!(Instant::now() < deadline, "waited too long for {count} keys");
            thread::sleep(Duration::from_millis(10));
        }
    };
    wait_for(1);
    kill_process(Pid::from_child(&run), Signal::KILL).unwrap();
    run.wait().unwrap();
    wait_for(0);
}

#[test]
fn a_server_that_cannot_be_used_is_told_with_a_hint_and_exit_code_3() {
    let server = TestRedis::start();
    ask(&mut server.connect(), &["CONFIG", "SET", "requirepass", "secret"]);
    let locked = format!("redis://127.0.0.1:{}", server.port());
    let wrong = format!("redis://:wrong@127.0.0.1:{}", server.port());
    for (url, wanted, hint) in [
        (locked.as_str(), "NOAUTH", "it wants a password"),
        (wrong.as_str(), "WRONGPASS", "it wants a password"),
        ("redis://127.0.0.1:1", "cannot reach the server", "check that it is running"),
    ] {
        let output = locklab(&["run", GC_PAUSE, "--lock", "token-lua", "--redis", url]);
        assert_eq!(output.code, Some(3), "{url}: {}", output.stderr);
        assert!(output.stderr.contains(wanted) && output.stderr.contains(hint), "{url}: {}", output.stderr);
        assert!(!output.stderr.contains("wrong@"), "a password is never shown: {}", output.stderr);
    }
}

#[test]
fn what_would_harm_a_named_server_is_refused_before_anything_is_done() {
    let server = TestRedis::start();
    let url = format!("redis://127.0.0.1:{}", server.port());
    let scenario = |lock: &str, fault: &str| {
        format!(
            "title = \"t\"\nquestion = \"q\"\n[servers]\nredis = \"single\"\n[lock]\n{lock}\n[resource]\nkind = \"register\"\n\
             [[client]]\nname = \"A\"\nwork = \"1s\"\n{fault}\n[expect.mine]\nbroken = [\"progress\"]\n"
        )
    };
    let flush = scenario(
        "kind = \"mine\"\nlisting = \"\"\"\nacquire:\n    SET {key} {token} NX -> OK: next, nil: retry\n    SET elsewhere {token}\nrelease:\n    DEL {key}\n\"\"\"",
        "",
    );
    let crash = scenario(
        "kind = \"mine\"\nlisting = \"\"\"\nacquire:\n    SET {key} {token} NX -> OK: next, nil: retry\nrelease:\n    DEL {key}\n\"\"\"",
        "[[fault]]\ncrash = \"redis\"\nat = \"A.acquired\"\n",
    );
    for (text, why) in [(&flush, "\"elsewhere\""), (&crash, "does something to the server itself")] {
        let output = locklab_with(&["run", "-", "--redis", &url], &[], text.as_bytes());
        assert_eq!(output.code, Some(2), "{}{}", output.stdout, output.stderr);
        assert!(output.stdout.contains(why), "{}{}", output.stdout, output.stderr);
    }
    assert_eq!(ask(&mut server.connect(), &["DBSIZE"]), Reply::Integer(0));
}

#[test]
fn a_script_on_a_named_server_is_ended_before_it_touches_what_is_not_the_runs_own() {
    let server = TestRedis::start();
    let mut connection = server.connect();
    let url = format!("redis://127.0.0.1:{}", server.port());
    ask(&mut connection, &["SET", "foreign", "precious"]);
    for (line, why) in [
        ("redis.call('DEL', 'foreign')", "\"foreign\""),
        ("if redis.call('EXISTS', KEYS[1]) == 1 then redis.pcall('RENAME', KEYS[1], 'foreign') end", "\"foreign\""),
        ("redis.call('flushall')", "FLUSHALL"),
        ("redis.call('SELECT', 1)", "SELECT"),
        ("redis.call('COPY', KEYS[1], KEYS[1], 'DB', 1)", "COPY"),
        ("loadstring([[redis.call('DEL', 'foreign')]])()", "LOADSTRING"),
        ("_G.redis.call('DEL', 'foreign')", "_G"),
    ] {
        let text = format!(
            "title = \"t\"\nquestion = \"q\"\n[servers]\nredis = \"single\"\n[lock]\nkind = \"mine\"\nlisting = \"\"\"\nacquire:\n    SET {{key}} {{token}} NX PX \
             {{ttl_ms}} -> OK: next, nil: retry\nrelease:\n    EVAL @release 1 {{key}}\nscript release:\n    {line}\n    return redis.call('DEL', KEYS[1])\n\"\"\"\n\
             [resource]\nkind = \"register\"\n[[client]]\nname = \"A\"\nwork = \"10ms\"\n[expect.mine]\nbroken = [\"progress\"]\n"
        );
        let output = locklab_with(&["run", "-", "--redis", &url], &[], text.as_bytes());
        assert_eq!(output.code, Some(2), "{line}: {}{}", output.stdout, output.stderr);
        assert!(
            format!("{}{}", output.stdout, output.stderr).contains(why),
            "{line}: {}{}",
            output.stdout,
            output.stderr
        );
        assert_eq!(ask(&mut connection, &["KEYS", "*"]), Reply::Array(vec![Reply::bulk("foreign")]), "{line}");
    }
    assert_eq!(ask(&mut connection, &["GET", "foreign"]), Reply::bulk("precious"));
}

#[test]
fn a_named_server_that_takes_no_writes_is_told_before_anything_is_played() {
    let server = TestRedis::start();
    ask(&mut server.connect(), &["CONFIG", "SET", "maxmemory", "1"]);
    let url = format!("redis://127.0.0.1:{}", server.port());
    let output = locklab(&["run", GC_PAUSE, "--lock", "token-lua", "--redis", &url]);
    assert_eq!(output.code, Some(3), "{}{}", output.stdout, output.stderr);
    assert!(output.stderr.contains("OOM"), "{}", output.stderr);
}

#[test]
fn a_run_that_needs_several_servers_is_left_out_of_a_pass_on_a_named_one() {
    let server = TestRedis::start();
    let url = format!("redis://127.0.0.1:{}", server.port());
    let files = ["failover/before-replication", "basics/uncontended"];
    let output = locklab(&[&["run", "--lock", "token-lua", "--redis", &url, "--time-scale", "2"][..], &files].concat());
    assert_eq!(output.code, Some(0), "{}{}", output.stdout, output.stderr);
    assert!(output.stdout.contains("this run needs 2 Redis servers, and --redis names one"), "{}", output.stdout);
    assert!(output.stdout.contains("basics/uncontended"), "{}", output.stdout);
}
