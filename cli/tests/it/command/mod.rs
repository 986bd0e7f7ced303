//! End-to-end tests of the `locklab` binary. They do not require any server.

mod agreement;
mod audit;
mod bad_input;
#[cfg(unix)]
mod baseline;
mod catalog;
mod classic_cases;
mod compare;
mod custom_lock;
mod empty_passes;
mod exit_codes;
mod explore;
mod first_guess;
mod flags;
mod help;
mod ladder;
mod next_command;
mod overwriting;
mod readme;
mod replay;
mod report;
mod review;
mod saved_forms;
mod screen;
mod shards;
#[cfg(unix)]
mod starter_scripts;
#[cfg(unix)]
mod terminal;
mod verdicts;
mod why;
mod writing;

use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};

/// The captured result of a command.
pub struct CommandOutput {
    /// The exit code, or `None` if a signal terminated the process.
    pub code: Option<i32>,
    /// The standard output.
    pub stdout: String,
    /// The standard error.
    pub stderr: String,
}

/// Extracts the first replay code from a report.
pub fn replay_code(result: &CommandOutput) -> String {
    let (_, replay_code) = result.stdout.split_once("locklab replay ").expect("the report has a replay command");
    replay_code.split_whitespace().next().expect("the command has a code").to_owned()
}

/// Runs `locklab` in the workspace root, in English, without a terminal.
pub fn locklab(args: &[&str]) -> CommandOutput {
    locklab_with(args, &[], b"")
}

/// Runs `locklab` with extra environment variables and `input` on stdin.
pub fn locklab_with(args: &[&str], environment: &[(&str, &str)], input: &[u8]) -> CommandOutput {
    let mut child = command(args)
        .envs(environment.iter().copied())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("locklab starts");
    // The process may exit without reading its input.
    let _ = child.stdin.take().expect("stdin is piped").write_all(input);
    let output = child.wait_with_output().expect("locklab exits");
    CommandOutput {
        code: output.status.code(),
        stdout: String::from_utf8(output.stdout).expect("stdout is UTF-8"),
        stderr: String::from_utf8(output.stderr).expect("stderr is UTF-8"),
    }
}

/// Runs a command on a scenario in the folder `inputs`, and joins the lines of its standard output.
pub fn on_input(command: &str, name: &str, options: &[&str]) -> CommandOutput {
    let file = format!("cli/tests/it/command/inputs/{name}.toml");
    let output = locklab(&[&[command, &file], options].concat());
    CommandOutput { stdout: output.stdout.split_whitespace().collect::<Vec<_>>().join(" "), ..output }
}

/// Builds a `locklab` command in English, without locale and color variables.
pub fn command(args: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_locklab"));
    command.args(args).current_dir(workspace()).env("LOCKLAB_LANG", "en");
    for variable in ["LANGUAGE", "LC_ALL", "LC_MESSAGES", "LANG", "NO_COLOR", "CLICOLOR", "CLICOLOR_FORCE"] {
        command.env_remove(variable);
    }
    command
}

/// Returns the workspace root.
pub fn workspace() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the package is in the workspace")
}

/// The scenario that the README demonstrates.
pub const GC_PAUSE: &str = "scenarios/expiry/gc-pause.toml";

/// Returns the costly inputs that a test tries: all of them under `cargo xtask test --all`, and otherwise every third.
pub fn sample<T>(inputs: impl IntoIterator<Item = T>) -> impl Iterator<Item = T> {
    inputs.into_iter().step_by(if is_full_tier() { 1 } else { 3 })
}

/// Returns whether the tests run under `cargo xtask test --all`.
pub fn is_full_tier() -> bool {
    std::env::var_os("LOCKLAB_TEST_ALL").is_some()
}
