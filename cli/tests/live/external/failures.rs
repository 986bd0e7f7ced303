//! An unusable external server must cause a prompt error, and never a verdict.

use std::io::Write;
use std::process::{Child, Command};
use std::thread;
use std::time::{Duration, Instant};

use locklab_live_driver::testing::{TestRedis, TestSentinel, fake_server};
use rustix::process::{Pid, Signal, kill_process};

use super::{ERROR_LIMIT, SECRET, assert_rejected, call, keys, start_long_run, try_call, url, wait_until};

#[test]
fn failed_login_exits_with_3_and_a_hint() {
    let (protected, open) = (TestRedis::start(), TestRedis::start());
    call::<()>(protected.port(), "CONFIG SET requirepass other");
    let with_password = |server: &TestRedis| format!("redis://:{SECRET}@127.0.0.1:{}", server.port());
    for (url, message, hint) in [
        (url(protected.port()), "NOAUTH", "check the password"),
        (with_password(&protected), "WRONGPASS", "check the password"),
        (with_password(&open), "ERR AUTH", "has no password"),
        (format!("{}/99", url(open.port())), "out of range", "database number"),
        (url(1), "cannot reach the server", "check that it is running"),
        ("unix:///no/such.sock".into(), "no such file", "check that it is running"),
    ] {
        assert_rejected(&["--redis", &url], 3, message, hint);
    }
}

#[test]
fn server_that_refuses_commands_gives_no_verdict() {
    for (setup, message, hint) in [
        ("CONFIG SET maxmemory 1", "OOM", "maxmemory"),
        ("CONFIG SET min-replicas-to-write 1", "NOREPLICAS", "replicas"),
        ("REPLICAOF 127.0.0.1 1", "read-only replica of 127.0.0.1:1", "address of the master"),
        ("ACL SETUSER default -multi", "NOPERM", "+multi"),
        // Only the scripts during the run use `GET`.
        ("ACL SETUSER default -get", "NOPERM", "+get"),
    ] {
        let server = TestRedis::start();
        call::<()>(server.port(), setup);
        assert_rejected(&["--redis", &url(server.port())], 3, message, hint);
        assert!(keys(&[server.port()]).is_empty(), "{setup}");
    }
}

#[test]
fn same_server_under_two_names_is_rejected() {
    let server = TestRedis::with_args(&["--databases", "2"]);
    let alias = format!("redis://localhost:{}/1", server.port());
    assert_rejected(&["--redis", &url(server.port()), "--redis", &alias], 2, "the same server", "independent");
}

/// Starts a fake server that repeats `chunk` forever, with pauses that are shorter than any timeout.
fn slow_server(chunk: &'static [u8]) -> u16 {
    fake_server(move |stream| {
        loop {
            stream.write_all(chunk)?;
            thread::sleep(Duration::from_millis(300));
        }
    })
}

#[test]
fn silent_or_slow_server_times_out() {
    let silent = fake_server(|_| Ok(()));
    for port in [silent, slow_server(b"+")] {
        let url = format!("redis://:{SECRET}@127.0.0.1:{port}");
        assert_rejected(&["--redis", &url], 3, "no reply to AUTH within 3 s", "check that it is running");
    }
}

#[test]
fn server_that_dies_ends_the_run() {
    let server = TestRedis::start();
    let run = start_long_run(&["--redis", &url(server.port())], &[server.port()]);
    drop(server);
    await_failure(run, "cannot reach the server");
}

#[test]
fn server_that_hangs_ends_the_run_with_a_working_cleanup_command() {
    let server = TestRedis::start();
    let info: redis::InfoDict = call(server.port(), "INFO server");
    let process = Pid::from_raw(info.get("process_id").unwrap()).unwrap();
    let run = start_long_run(&["--redis", &url(server.port())], &[server.port()]);
    kill_process(process, Signal::STOP).unwrap();
    let cleanup = await_failure(run, "cannot reach the server").expect("the cleanup failed");
    kill_process(process, Signal::CONT).unwrap();
    assert!(!keys(&[server.port()]).is_empty());
    assert!(Command::new("sh").args(["-c", &cleanup]).output().unwrap().status.success(), "{cleanup}");
    assert!(keys(&[server.port()]).is_empty(), "{cleanup}");
}

#[test]
fn demoted_master_ends_the_run() {
    let server = TestRedis::start();
    let run = start_long_run(&["--redis", &url(server.port())], &[server.port()]);
    call::<()>(server.port(), "REPLICAOF 127.0.0.1 1");
    await_failure(run, "the master changed");
}

/// The refusal of a command comes before the next health check.
#[test]
fn demotion_that_a_client_meets_first_ends_the_run_in_the_same_way() {
    let server = TestRedis::start();
    let busy = ["--set", "B.starts=0s", "--set", "retry=1ms"];
    let run = start_long_run(&[&["--redis", &url(server.port())][..], &busy].concat(), &[server.port()]);
    call::<()>(server.port(), "REPLICAOF 127.0.0.1 1");
    await_failure(run, "the master changed");
}

#[test]
fn sentinel_failover_ends_the_run_and_leaves_no_key() {
    let sentinel = TestSentinel::start();
    let ports = sentinel.data_ports();
    let run = start_long_run(&["--redis", &url(sentinel.port())], &ports[1..]);
    wait_until("the failover starts", || try_call::<()>(sentinel.port(), "SENTINEL FAILOVER mymaster").is_ok());
    await_failure(run, "the master changed");
    wait_until("the keys are removed", || keys(&ports).is_empty());
}

/// Checks that the run fails in time, and returns the cleanup command on its last line, if any.
fn await_failure(run: Child, message: &str) -> Option<String> {
    let start = Instant::now();
    let output = run.wait_with_output().unwrap();
    let errors = String::from_utf8(output.stderr).unwrap();
    assert!(start.elapsed() < ERROR_LIMIT, "{:?}: {errors}", start.elapsed());
    assert_eq!((output.status.code(), output.stdout.len()), (Some(3), 0), "{errors}");
    assert!(errors.contains(message) && errors.contains("hint: "), "{errors}");
    Some(errors.lines().last()?.split_once("to finish it, run: ")?.1.into())
}
