//! Interrupts a command once it is at work.

use std::fs::File;
use std::io::{self, Read};
use std::process::Stdio;
use std::thread;

use rustix::fs::{Mode, OFlags};
use rustix::process::{Pid, Signal, kill_process};
use rustix::pty::{self, OpenptFlags};

/// Runs `locklab`, sends SIGINT when it first shows progress, and returns its standard output.
pub fn output(arguments: &[&str]) -> String {
    // Progress is shown only on a terminal.
    let (mut screen, terminal) = open_terminal().expect("a pseudoterminal");
    let child = super::command(arguments)
        .env("TERM", "xterm")
        .stdout(Stdio::piped())
        .stderr(terminal)
        .spawn()
        .expect("locklab starts");
    screen.read_exact(&mut [0]).expect("locklab shows progress");
    kill_process(Pid::from_child(&child), Signal::INT).expect("a running process");
    // A full terminal would block the command.
    thread::spawn(move || io::copy(&mut screen, &mut io::sink()));
    let output = child.wait_with_output().expect("locklab exits");
    let stdout = String::from_utf8(output.stdout).expect("stdout is UTF-8");
    assert_eq!(output.status.code(), Some(1), "{arguments:?}: {stdout}");
    stdout
}

/// Returns the reading and the writing end of a new pseudoterminal.
fn open_terminal() -> io::Result<(File, File)> {
    let screen = pty::openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY)?;
    pty::grantpt(&screen)?;
    pty::unlockpt(&screen)?;
    let flags = OFlags::RDWR | OFlags::NOCTTY | OFlags::CLOEXEC;
    let terminal = rustix::fs::open(pty::ptsname(&screen, Vec::new())?, flags, Mode::empty())?;
    Ok((screen.into(), terminal.into()))
}
