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

impl Output {
    /// Returns the report as one line, so that a test does not depend on where it wraps.
    pub fn unwrapped(&self) -> String {
        self.stdout.split_whitespace().collect::<Vec<_>>().join(" ")
    }
}

/// Returns the locks that `locklab run` uses with these arguments.
pub fn locks_of(arguments: &[&str]) -> Vec<String> {
    let output = locklab(&[&["run", "--format", "json"], arguments].concat());
    let report: serde_json::Value = output.stdout.parse().expect(&output.stderr);
    report["runs"].as_array().unwrap().iter().map(|run| run["lock"].as_str().unwrap().to_owned()).collect()
}

/// Runs a scenario live with each lock that its simulation has, and checks the exit codes of those that apply.
pub fn run_each_lock(scenario: &[&str], options: &[&str]) -> Vec<Output> {
    let mut outputs = Vec::new();
    for lock in locks_of(scenario) {
        let output = locklab(&[&["run", "--live", "-v", "--lock", &lock], scenario, options].concat());
        if !output.stdout.starts_with("Not applicable") {
            assert_eq!(output.code, Some(0), "{scenario:?} with {lock}: {}{}", output.stdout, output.stderr);
            outputs.push(output);
        }
    }
    assert!(!outputs.is_empty(), "{scenario:?} cannot run live");
    outputs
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
