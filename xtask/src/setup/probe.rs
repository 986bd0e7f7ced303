//! Tests for a tool by running it.

use xshell::Cmd;

/// Returns whether the command can be started and exits with status 0.
pub fn succeeds(command: Cmd) -> bool {
    command.quiet().ignore_stdout().ignore_stderr().run().is_ok()
}
