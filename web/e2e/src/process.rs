//! Child processes scoped to a test.

use std::io::{BufRead, BufReader};
use std::net::{Ipv4Addr, TcpStream};
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::Duration;

use anyhow::{Context, bail};

/// A child process that is killed on drop.
#[derive(Debug)]
pub struct Process {
    child: Child,
}

impl Process {
    /// Spawns a server that prints nothing, and waits until it listens on this port of the loopback address.
    ///
    /// # Errors
    /// Fails if the process cannot start or exits first.
    pub fn start_on_port(mut command: Command, port: u16) -> anyhow::Result<Process> {
        let name = command.get_program().to_string_lossy().into_owned();
        let spawned = command.stdin(Stdio::null()).stdout(Stdio::null()).spawn();
        let mut process = Process { child: spawned.with_context(|| format!("cannot start {name}"))? };
        while TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_err() {
            if let Some(status) = process.child.try_wait()? {
                bail!("{name} ended before it was ready: {status}");
            }
            thread::sleep(Duration::from_millis(50));
        }
        Ok(process)
    }

    /// Spawns `command` and reads its stdout until `parse` returns a value, such as a port number.
    ///
    /// # Errors
    /// Fails if the process cannot start or exits first. The error includes its last line of output.
    pub fn start<T>(mut command: Command, parse: impl Fn(&str) -> Option<T>) -> anyhow::Result<(Process, T)> {
        let name = command.get_program().to_string_lossy().into_owned();
        let spawned = command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn();
        let mut process = Process { child: spawned.with_context(|| format!("cannot start {name}"))? };
        let output = process.child.stdout.take().context("the output is piped")?;
        let mut lines = BufReader::new(output).lines();
        let mut last = String::new();
        while let Some(line) = lines.next().transpose()? {
            if let Some(found) = parse(&line) {
                // Keep draining stdout so that the child does not block on a full pipe.
                thread::spawn(move || lines.for_each(drop));
                return Ok((process, found));
            }
            last = line;
        }
        bail!("{name} ended before it was ready: {}: {last}", process.child.wait()?)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // The child may have exited already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
