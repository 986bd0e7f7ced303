//! A connection without the run's secret, or from another user, must get nothing from the run's servers and proxies.

use std::collections::BTreeSet;
use std::fs;
use std::io::{BufRead, BufReader, ErrorKind, Write};
use std::net::TcpStream;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::time::Duration;

use locklab_live_driver::testing::TestRedis;
use rustix::process::{Pid, getuid};
use tempfile::TempDir;

use crate::cleanup::{assert_nothing_left, wait_for_log, wait_until};
use crate::program::{PROGRAMS, deployed};
use crate::support::{command, locklab, locklab_with};
use crate::test_database::{shell, shell_command};

/// A client that uses its lock ten times a second, for longer than any test.
const BUSY_CLIENT: &str = "client = [{ name = 'A', work = '100ms', runs = 400 }]";

/// A user id that neither Locklab nor its servers run as.
const OTHER_USER: u32 = 54_321;

/// A run in the background, with a temporary directory of its own. Killed on drop.
struct Run {
    process: Child,
    dir: TempDir,
}

impl Run {
    fn start(scenario: &str, options: &[&str]) -> Run {
        // A comma separates the socket directories in the settings of PostgreSQL and PgBouncer.
        let dir = tempfile::Builder::new().prefix("a,b").tempdir().unwrap();
        // As in `/tmp`, only the run's own permissions keep other users out.
        fs::set_permissions(&dir, fs::Permissions::from_mode(0o755)).unwrap();
        let mut command = command(&[&["run", "-"], options].concat());
        command.env("TMPDIR", dir.path()).process_group(0).stdin(Stdio::piped()).stdout(Stdio::null());
        let mut process = command.spawn().unwrap();
        write!(process.stdin.take().unwrap(), "title = 't'\n{scenario}").unwrap();
        Run { process, dir }
    }

    /// Returns the files that match `pattern` in the directories of the run's servers.
    fn files(&self, pattern: &str) -> Vec<PathBuf> {
        glob::glob(&format!("{}/locklab-*/{pattern}", self.dir.path().display())).unwrap().flatten().collect()
    }

    /// Returns the `/proc` directories of the run's servers.
    fn servers(&self) -> Vec<PathBuf> {
        let is_server =
            |process: &PathBuf| fs::read_link(process.join("cwd")).is_ok_and(|it| it.starts_with(&self.dir));
        glob::glob("/proc/[0-9]*").unwrap().flatten().filter(is_server).collect()
    }

    fn assert_running_and_stop(mut self) {
        assert_eq!(self.process.try_wait().unwrap(), None, "the stranger has ended the run");
        self.process.kill().unwrap();
        self.process.wait().unwrap();
        assert_nothing_left(self.dir.path(), Pid::from_child(&self.process));
    }
}

impl Drop for Run {
    fn drop(&mut self) {
        // The run may have ended already.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Returns the TCP ports on which a process listens, given its `/proc` directory.
fn listening_ports(process: &Path) -> Vec<u16> {
    let descriptors = fs::read_dir(process.join("fd")).into_iter().flatten().flatten();
    let files: Vec<PathBuf> = descriptors.filter_map(|descriptor| fs::read_link(descriptor.path()).ok()).collect();
    let table = fs::read_to_string("/proc/net/tcp").unwrap();
    let port = |line: &str| {
        let fields: Vec<&str> = line.split_whitespace().collect();
        let (address, is_listening, inode) = (fields[1], fields[3] == "0A", fields[9]);
        let is_own = files.contains(&format!("socket:[{inode}]").into());
        (is_listening && is_own).then(|| u16::from_str_radix(address.split_once(':').unwrap().1, 16).unwrap())
    };
    table.lines().skip(1).filter_map(port).collect()
}

/// Sends a command on a new connection, and returns the first line of its reply, or nothing if the peer closes.
fn send(port: u16, command: &str) -> String {
    let mut stream = TcpStream::connect(("127.0.0.1", port)).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(10))).unwrap();
    let packed = redis::Cmd::new().arg(Vec::from_iter(command.split(' '))).get_packed_command();
    let mut reply = String::new();
    if let Err(error) = stream.write_all(&packed).and_then(|()| BufReader::new(stream).read_line(&mut reply)) {
        assert!(matches!(error.kind(), ErrorKind::ConnectionReset | ErrorKind::BrokenPipe), "{command}: {error}");
    }
    reply
}

fn assert_private(dir: &Path) {
    assert_eq!(fs::metadata(dir).unwrap().permissions().mode() & 0o777, 0o700, "{}", dir.display());
}

#[test]
fn the_proxy_for_an_external_redis_closes_a_stranger_s_connection() {
    let server = TestRedis::start();
    assert_eq!(send(server.port(), "CONFIG SET requirepass word"), "+OK\r\n");
    let keys = || shell(&format!("REDISCLI_AUTH=word redis-cli -p {} KEYS '*'", server.port()));
    let url = format!("redis://:word@127.0.0.1:{}", server.port());
    let run = Run::start(&format!("lock.kind = 'token-lua'\n{BUSY_CLIENT}"), &["--redis", &url]);
    wait_until("the client has the lock", || keys().contains(":lock\n"));

    let [proxy] = listening_ports(Path::new(&format!("/proc/{}", run.process.id())))[..] else { panic!("one proxy") };
    for command in ["SET stranger 1", "AUTH guess"] {
        assert_eq!(send(proxy, command), "");
    }
    assert!(!keys().contains("stranger"));
    run.assert_running_and_stop();
}

#[test]
fn a_temporary_redis_needs_a_password_that_is_on_no_command_line() {
    // Redis overwrites its command line after it has started, so record that beforehand.
    let bin = tempfile::tempdir().unwrap();
    let (wrapper, arguments) = (bin.path().join("redis-server"), bin.path().join("arguments"));
    fs::write(&wrapper, format!("#!/bin/sh\necho \"$@\" >> {}\nexec redis-server \"$@\"\n", arguments.display()))
        .unwrap();
    fs::set_permissions(&wrapper, fs::Permissions::from_mode(0o755)).unwrap();
    let mut secrets = Vec::new();
    for (topology, last_log, line, count) in
        [("sentinel", "sentinel-2.log", "+slave", 5), ("cluster", "node-5/log", "Finished with success", 6)]
    {
        // With `min_replicas_to_write`, the run follows real time.
        let servers = format!("servers = {{ redis = '{topology}', min_replicas_to_write = 1 }}");
        let scenario = format!("lock.kind = 'token-lua'\n{servers}\n{BUSY_CLIENT}");
        let run = Run::start(&scenario, &["--server-binary", wrapper.to_str().unwrap()]);
        wait_for_log(run.dir.path(), last_log, line);

        let logs = [run.files("node-*/log"), run.files("sentinel-*.log")].concat();
        assert_eq!(logs.len(), count);
        for log in logs.into_iter().map(|log| fs::read_to_string(log).unwrap()) {
            let port = log.split_once(", port=").unwrap().1.split_once('.').unwrap().0.parse().unwrap();
            assert!(send(port, "INFO").starts_with("-NOAUTH"), "{log}");
            for user in ["default", "scenario", "sentinel"] {
                assert!(send(port, &format!("AUTH {user} open")).starts_with("-WRONGPASS"), "{user}: {log}");
            }
        }
        let settings = run.files("node-0/access.conf").remove(0);
        assert_private(settings.ancestors().nth(2).unwrap());
        secrets.push(fs::read_to_string(settings).unwrap().split_whitespace().nth(1).unwrap().to_owned());
        run.assert_running_and_stop();
    }
    let arguments = fs::read_to_string(arguments).unwrap();
    assert!(arguments.contains("--sentinel") && !secrets.iter().any(|it| arguments.contains(it)), "{arguments}");
    assert_ne!(secrets[0], secrets[1]);
}

#[test]
fn the_redis_of_a_program_refuses_another_user_and_serves_its_own() {
    // Only root can connect as another user.
    if !getuid().is_root() {
        return;
    }
    let review = |topology| vec!["review", "--topology", topology, "--faults", "no-fault/alone", "--exec"];
    let adapter = "python3 -B examples/classic/adapter.py v4".to_owned();
    let application = "env -C examples/classic python3 -B -c \
        'import locks; a = locks.V4(\"job\", 60000, None); assert a.try_acquire() and a.release()'";
    // The kind of port, and its reply to the other user. A port that the program is given also replies to the owner.
    let (proxy, server, relay) = ("given -DENIED +PONG", "behind -NOAUTH", "behind -DENIED");
    for (arguments, program, expected) in [
        (vec!["audit", "--app"], application.to_owned(), vec![proxy, server]),
        (vec!["review", "--faults", "no-fault/alone", "--exec"], adapter, vec![proxy, server]),
        (review("sentinel"), deployed("sentinel"), vec![proxy, server, relay]),
        (review("cluster"), deployed("MOVED"), vec![proxy, server, relay]),
    ] {
        let results = tempfile::NamedTempFile::new().unwrap();
        let program = format!("{PROGRAMS}/visitors.py {OTHER_USER} {} {program}", results.path().display());
        let output = locklab(&[&arguments[..], &[&program]].concat());
        assert_eq!(output.code, Some(0), "{arguments:?}: {}{}", output.stdout, output.stderr);
        let results = fs::read_to_string(results).unwrap();
        assert_eq!(BTreeSet::from_iter(results.lines()), BTreeSet::from_iter(expected), "{arguments:?}");
    }
}

#[test]
fn a_temporary_postgresql_and_its_pooler_have_only_private_sockets() {
    let settings = "lock.kind = 'advisory-xact'\nservers = { service = 'database', pooler = 'transaction' }";
    let run = Run::start(&format!("{settings}\n{BUSY_CLIENT}"), &["--live"]);
    wait_until("the pooler listens", || !run.files("data/.s.PGSQL.6432").is_empty());
    let (data, servers) = (run.files("data").remove(0), run.servers());
    assert_private(&data);
    assert!(servers.len() > 2 && servers.iter().all(|server| listening_ports(server).is_empty()), "{servers:?}");

    // `psql` would take the comma in the path for a list of hosts.
    let links = tempfile::tempdir().unwrap();
    fs::set_permissions(&links, fs::Permissions::from_mode(0o755)).unwrap();
    let link = links.path().join("data");
    symlink(&data, &link).unwrap();
    for port in [5432, 6432] {
        let psql =
            || shell_command(&format!("psql -XAt -h {} -p {port} -U locklab postgres -c 'SELECT 1'", link.display()));
        wait_until("the owner can connect", || psql().output().unwrap().stdout == b"1\n");
        // Only root can connect as another user.
        if getuid().is_root() {
            let output = psql().uid(OTHER_USER).gid(OTHER_USER).current_dir("/").env("LC_ALL", "C").output().unwrap();
            let errors = String::from_utf8_lossy(&output.stderr);
            assert!(errors.contains(&format!("{port}\" failed: Permission denied")), "{errors}");
        }
    }
    run.assert_running_and_stop();
}

#[test]
fn a_directory_that_is_too_deep_for_a_socket_is_explained() {
    let dir = tempfile::Builder::new().prefix(&"deep".repeat(25)).tempdir().unwrap();
    let arguments = ["run", "database/crash-in-transaction", "--live"];
    let output = locklab_with(&arguments, &[("TMPDIR", dir.path().to_str().unwrap())], b"");
    assert!(output.code == Some(3) && output.stderr.contains("set TMPDIR to a shorter path"), "{}", output.stderr);
}
