//! Audits of a real program, and of running servers.

use std::path::Path;
use std::process::Stdio;
use std::thread;
use std::time::Duration;

use locklab_live_driver::testing::{TestCluster, TestRedis};
use locklab_live_driver::{CaptureEnd, ExternalRedis, RedisOptions};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

use crate::cleanup::wait_until;
use crate::support::{command, locklab};
use crate::versions;

/// Runs a command with `redis-cli`, which follows a cluster's redirections.
fn cli(port: u16, words: &[&str]) -> String {
    let mut cli = std::process::Command::new("redis-cli");
    String::from_utf8(cli.args(["-c", "-p", &port.to_string()]).args(words).output().unwrap().stdout).unwrap()
}

#[test]
fn program_is_audited_with_its_overrun_and_leaves_no_process() {
    let program = "import locks, time; a, b = (locks.V4(\"order:1\", ttl, None) for ttl in (100, 60000)); \
        assert a.try_acquire(); time.sleep(0.3); assert b.try_acquire(); time.sleep(0.1); \
        assert not a.release() and b.release()";
    let shell = format!("cd examples/classic; setsid sleep 100 & echo daemon $!; python3 -B -c '{program}'");
    for binary in versions::binaries() {
        let output =
            locklab(&["audit", "--app", &shell, "--format", "json", "--server-binary", binary.to_str().unwrap()]);
        let family = &serde_json::from_str::<Value>(&output.stdout).expect(&output.stderr)["families"][0];
        assert_eq!((output.code, &family["statistics"]["overlaps"]), (Some(1), &1.into()), "{}", output.stderr);
        assert_eq!(family["findings"][0]["status"], "certain");
        let daemon = output.stderr.trim().strip_prefix("daemon ").expect(&output.stderr);
        assert!(!Path::new("/proc").join(daemon).exists());
    }
}

#[test]
fn program_without_traffic_is_told_about_the_url() {
    let output = locklab(&["audit", "--app", "exit 7"]);
    assert!(output.code == Some(2) && output.stderr.contains("REDIS_URL"), "{}", output.stderr);
    assert!(output.stderr.contains("exit status: 7"), "{}", output.stderr);
}

#[test]
fn program_that_fails_does_not_pass() {
    let shell = "cd examples/classic; python3 -B -c 'import locks; a = locks.V4(\"job\", 60000, None); \
        a.try_acquire(); a.release(); exit(1)'";
    let output = locklab(&["audit", "--app", shell]);
    assert!(output.code == Some(2) && output.stdout.starts_with("Incomplete"), "{}{}", output.stdout, output.stderr);
}

#[test]
fn program_that_is_interrupted_does_not_pass() {
    let dir = tempfile::tempdir().unwrap();
    let shell = format!(
        "cd examples/classic; python3 -B -c 'import locks; a = locks.V4(\"job\", 60000, None); a.try_acquire(); \
        a.release(); [locks.redis(\"PING\") for _ in range(100)]'; touch {}/done; sleep 100",
        dir.path().display()
    );
    let audit = command(&["audit", "--app", &shell]).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    wait_until("the lock has been used", || dir.path().join("done").exists());
    kill_process(Pid::from_child(&audit), Signal::INT).unwrap();
    let output = audit.wait_with_output().unwrap();
    assert!(output.status.code() == Some(3) && output.stdout.starts_with(b"Incomplete"), "{output:?}");
}

#[test]
fn every_master_of_a_cluster_is_captured_until_the_size_limit() {
    let cluster = TestCluster::start();
    let url = |port| format!("redis://127.0.0.1:{port}");
    let arguments = ["audit", "--redis", &url(cluster.ports()[0]), "--max-mb", "1", "--format", "json"];
    let audit = command(&arguments).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let is_monitored = |port: &u16| cli(*port, &["CLIENT", "LIST"]).contains("cmd=monitor");
    wait_until("all masters are monitored", || cluster.ports().iter().filter(|port| is_monitored(port)).count() == 3);
    // These keys are on three different masters. Each gets 400 kB after its lock, so the limit needs all three logs.
    for key in ["a", "b", "c"] {
        cli(cluster.ports()[0], &["SET", key, "0123456789", "NX", "EX", "60"]);
        cli(cluster.ports()[0], &["DEL", key]);
        for _ in 0..4 {
            cli(cluster.ports()[0], &["SET", key, &"x".repeat(100_000), "XX"]);
        }
    }
    let output = audit.wait_with_output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(stderr.starts_with("note: MONITOR slows") && stderr.contains("--max-mb"), "{stderr}");
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(report["families"].as_array().unwrap().len(), 3);
    assert!(report["incomplete"][0]["en"].as_str().unwrap().contains("--max-mb"), "{report}");
}

#[test]
fn interrupted_capture_ends_like_a_finished_one() {
    let server = TestRedis::start();
    let url = format!("redis://127.0.0.1:{}", server.port());
    let audit = command(&["audit", "--redis", &url]).stderr(Stdio::piped()).spawn().unwrap();
    let clients = || cli(server.port(), &["CLIENT", "LIST"]);
    wait_until("the server is monitored", || clients().contains("cmd=monitor"));
    kill_process(Pid::from_child(&audit), Signal::INT).unwrap();
    assert_eq!(audit.wait_with_output().unwrap().status.code(), Some(2));
}

#[test]
fn forbidden_monitor_is_explained() {
    let server = TestRedis::start();
    cli(server.port(), &["ACL", "SETUSER", "default", "-monitor"]);
    let output = locklab(&["audit", "--redis", &format!("redis://127.0.0.1:{}", server.port())]);
    assert!(output.code == Some(3) && output.stderr.contains("+monitor"), "{}", output.stderr);
}

#[test]
fn capture_that_falls_behind_disconnects() {
    let server = TestRedis::start();
    let url = format!("redis://127.0.0.1:{}", server.port());
    let redis = ExternalRedis::parse(&[url], &RedisOptions::default()).unwrap();
    // The server keeps working, and each of its lines takes longer to process than the one before.
    let work = || cli(server.port(), &["PING"]).is_empty();
    let mut delay = Duration::ZERO;
    let mut sink = |_, _: &[u8]| {
        thread::sleep(delay);
        delay += Duration::from_millis(700);
    };
    let end = locklab_live_driver::capture(&redis, (Duration::from_secs(60), u64::MAX), &work, &mut sink).unwrap();
    assert!(matches!(end, CaptureEnd::Behind), "{end:?}");
    wait_until("the monitor has gone", || !work() && !cli(server.port(), &["CLIENT", "LIST"]).contains("cmd=monitor"));
}
