//! Helpers that run the `locklab` binary.

use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};

pub const GC_PAUSE: &str = "scenarios/expiry/gc-pause.toml";

/// The result of a finished command.
pub struct Output {
    /// The exit code, or `None` if a signal killed the process.
    pub code: Option<i32>,
    pub stdout: String,
    pub stderr: String,
}

/// Runs `locklab` and captures its output.
pub fn locklab(args: &[&str]) -> Output {
    locklab_with(args, &[], b"")
}

/// Runs `locklab` with extra environment variables and the given standard input.
pub fn locklab_with(args: &[&str], env: &[(&str, &str)], stdin: &[u8]) -> Output {
    let mut command = command(args);
    command.envs(env.iter().copied()).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    child.stdin.take().unwrap().write_all(stdin).unwrap();
    let output = child.wait_with_output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    Output { code: output.status.code(), stdout: text(output.stdout), stderr: text(output.stderr) }
}

/// Builds a `locklab` command that runs in the workspace root, in English and without colors.
pub fn command(args: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_locklab"));
    command.args(args).current_dir(workspace()).env("LOCKLAB_LANG", "en").env("NO_COLOR", "1");
    command
}

/// Returns the workspace root.
pub fn workspace() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap()
}
