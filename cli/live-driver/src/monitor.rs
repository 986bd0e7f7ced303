//! Captures the commands that Redis servers receive, with `MONITOR`.

use std::io::{self, BufRead, BufReader, Write};
use std::path::Path;
use std::process::{ChildStdout, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use locklab_core::tr;
use locklab_core::wire::Reply;

use crate::error::LiveError;
use crate::process::{raise_descriptor_limit, tree};
use crate::redis::connection::RedisConnection;
use crate::redis::external::ExternalRedis;
use crate::redis::server::{LivePersistence, RedisProgram, RedisServer};
use crate::supervisor::Supervisor;

/// The capture ends if it is this far behind a server, which has to buffer what is not yet read.
const MAX_LAG: Duration = Duration::from_secs(1);

/// The number of lines that wait to be processed. Further ones stay in the socket.
const QUEUE_LENGTH: usize = 4_096;

/// How often an idle capture checks whether it should end.
const IDLE_INTERVAL: Duration = Duration::from_millis(50);

/// Sent with `ECHO` after a program has exited. Its line in the log shows that all earlier commands have been captured.
const END_MARKER: &str = "locklab-audit-end";

/// Receives the number of a server and one line of its log, with the line break.
pub type LogSink<'a> = &'a mut dyn FnMut(usize, &[u8]);

/// The lines of several servers, each with the server's number. An error is a server's last item.
type Lines = Receiver<(usize, Result<String, LiveError>)>;

/// The reason that a capture ended.
#[derive(Debug)]
pub enum CaptureEnd {
    /// The time was up, or the caller asked for it.
    Done,
    /// The logs reached the limit on their size.
    TooLarge,
    /// A server produced lines faster than they were processed.
    Behind,
    /// The connection to a server failed.
    Failed(LiveError),
}

/// Captures the commands of every master for up to `duration` and `max_bytes`, or until `is_stopped`. Changes no data.
///
/// # Errors
/// Fails if a master cannot be reached, or forbids `MONITOR`.
pub fn capture(
    redis: &ExternalRedis,
    (duration, max_bytes): (Duration, u64),
    is_stopped: &dyn Fn() -> bool,
    sink: LogSink<'_>,
) -> Result<CaptureEnd, LiveError> {
    let masters = redis.connect_to_masters()?;
    // For each server, the smallest difference so far between our clock and its timestamps, in seconds. This estimates
    // the clock offset, so a line's lag is the amount by which its own difference is larger.
    let (mut offsets, mut bytes) = (vec![f64::INFINITY; masters.len()], 0);
    let (lines, start) = (monitor(masters)?, Instant::now());
    while start.elapsed() < duration && !is_stopped() {
        let (server, line) = match lines.recv_timeout(IDLE_INTERVAL) {
            Ok((server, Ok(line))) => (server, line),
            Ok((_, Err(error))) => return Ok(CaptureEnd::Failed(error)),
            Err(RecvTimeoutError::Timeout) => continue,
            Err(RecvTimeoutError::Disconnected) => break,
        };
        bytes += line.len() as u64;
        if bytes > max_bytes {
            return Ok(CaptureEnd::TooLarge);
        }
        sink(server, line.as_bytes());
        if let Some(sent) = line.split(' ').next().and_then(|time| time.parse::<f64>().ok()) {
            let offset = start.elapsed().as_secs_f64() - sent;
            offsets[server] = offsets[server].min(offset);
            if offset - offsets[server] > MAX_LAG.as_secs_f64() {
                return Ok(CaptureEnd::Behind);
            }
        }
    }
    Ok(CaptureEnd::Done)
}

/// Runs a shell command with `REDIS_URL` set to a temporary server, and captures all that this server receives.
///
/// The command's output goes to stderr, and its descendants end with it. Returns its exit status if it failed.
/// The command is killed once `is_stopped`.
///
/// # Errors
/// Fails if the server cannot be started, or exits.
pub fn capture_program(
    command: &str,
    binary: Option<&Path>,
    is_stopped: &dyn Fn() -> bool,
    sink: LogSink<'_>,
) -> Result<Option<String>, LiveError> {
    let mut supervisor = Supervisor::start()?;
    let (program, dir) = (RedisProgram::select(binary)?, supervisor.create_temp_dir()?);
    let server = RedisServer::start(&program, dir, LivePersistence::Disabled, Vec::new(), None)?;
    supervisor.register_processes(server.process_id())?;
    let lines = monitor(vec![server.connect()?])?;

    raise_descriptor_limit();
    let login_relay = server.open_login_relay()?;
    let url = format!("redis://{}", login_relay.address());
    let mut reaper = tree::start(
        command,
        |helper| helper.envs([("REDIS_URL", &url), ("REDIS_URLS", &url)]).stdout(Stdio::piped()),
        |id| supervisor.register_tree(id),
    )?;
    drop(reaper.stdin.take());
    let (output, id) = (reaper.stdout.take().expect("stdout is piped"), reaper.id());

    let result = thread::scope(|scope| {
        let relay = scope.spawn(|| {
            let status = relay_output(output);
            tree::kill_tree(id);
            // If this fails, the server is gone. The `MONITOR` connection then fails too, which ends the loop below.
            let _ = server.connect().and_then(|mut connection| connection.command(&["ECHO", END_MARKER]));
            status
        });
        let result = forward_until_end(&lines, is_stopped, sink);
        tree::kill_tree(id);
        result?;
        Ok(relay.join().expect("the relay does not panic").filter(|status| tree::exit_code(status) != Some(0)))
    });
    reaper.wait().map_err(LiveError::helper_io)?;
    result
}

/// Passes a temporary server's lines to `sink`, up to [`END_MARKER`] or until `is_stopped`.
fn forward_until_end(lines: &Lines, is_stopped: &dyn Fn() -> bool, sink: LogSink<'_>) -> Result<(), LiveError> {
    while !is_stopped() {
        match lines.recv_timeout(IDLE_INTERVAL) {
            Ok((_, Ok(line))) if is_login(&line) => {}
            Ok((server, Ok(line))) if !line.contains(END_MARKER) => sink(server, line.as_bytes()),
            // Ctrl-C also ends the server, which is then not an error.
            Ok((_, Err(error))) if !is_stopped() => return Err(error),
            Err(RecvTimeoutError::Timeout) => {}
            Ok(_) | Err(RecvTimeoutError::Disconnected) => break,
        }
    }
    Ok(())
}

/// Returns whether a line shows `AUTH`, with which Locklab starts each connection to a temporary server.
fn is_login(line: &str) -> bool {
    line.split('"').nth(1) == Some("AUTH")
}

/// Copies a program's output to stderr until it exits, and returns its status. The reaper (the helper process that runs
/// the program) reports the start and the exit as marked lines in that output.
fn relay_output(output: ChildStdout) -> Option<String> {
    for line in BufReader::new(output).split(b'\n').map_while(Result::ok) {
        let text = String::from_utf8_lossy(&line);
        if let Some(status) = text.strip_prefix(tree::EXITED) {
            return Some(status.to_owned());
        }
        if !text.is_empty() && !text.starts_with(tree::STARTED) {
            // There is nowhere to report a failure to write to stderr.
            let _ = writeln!(io::stderr(), "{text}");
        }
    }
    None
}

/// Starts `MONITOR` on each connection. Once the receiver is dropped, a connection closes at its next line.
fn monitor(connections: Vec<RedisConnection>) -> Result<Lines, LiveError> {
    let (sender, receiver) = mpsc::sync_channel(QUEUE_LENGTH);
    for (server, mut connection) in connections.into_iter().enumerate() {
        if let Reply::Error(reply) = connection.command(&["MONITOR"])? {
            return Err(LiveError::refused(connection.endpoint(), &reply).with_hint(tr!(
                "the audit needs MONITOR: allow it with `ACL SETUSER NAME +monitor`. If your provider forbids it, run \
                 your application or its tests with `locklab audit --app COMMAND`"
            )));
        }
        let sender = sender.clone();
        thread::spawn(move || {
            loop {
                let line = connection.next_status().map(|line| line + "\n");
                let has_failed = line.is_err();
                if sender.send((server, line)).is_err() || has_failed {
                    return;
                }
            }
        });
    }
    Ok(receiver)
}
