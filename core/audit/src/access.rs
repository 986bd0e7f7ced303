//! How a request uses a key. The log has no replies, so this decides what the request can show about a lock.

use locklab_history::wire::Command;
use locklab_servers::redis::is_read_only;

/// A command with more arguments works on keys in bulk, and is no operation of a lock.
const MAX_ARGUMENTS: usize = 32;

/// The index of the first option in `SET key value [option ...]`.
const FIRST_SET_OPTION: usize = 3;

/// How the commands of a request use one key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Access {
    /// Nothing is written.
    Read,
    /// The key is written only if it does not exist. The log does not show whether it did.
    Conditional,
    /// A script has read the key and then written it, which shows that its test passed.
    Checked,
    /// A write without a test.
    Blind,
    /// A command names many keys or fields at once, and nothing is written.
    BulkRead,
    /// A command names many keys or fields at once, and something is written.
    BulkWrite,
}

impl Access {
    /// Classifies the commands that one request ran on one key.
    pub fn of(commands: &[&Command]) -> Access {
        let is_bulk = commands.iter().any(|command| command.args().len() > MAX_ARGUMENTS);
        let Some(first_write) = commands.iter().position(|command| !is_read_only(command.args())) else {
            return if is_bulk { Access::BulkRead } else { Access::Read };
        };
        if is_bulk {
            return Access::BulkWrite;
        }
        if is_conditional(commands[first_write]) {
            return Access::Conditional;
        }
        let follows_read = first_write > 0;
        if follows_read { Access::Checked } else { Access::Blind }
    }
}

/// Returns whether a command writes only what does not exist yet: `SET` with `NX`, `SETNX`, `HSETNX` or `MSETNX`.
fn is_conditional(command: &Command) -> bool {
    match command.name().as_str() {
        "SET" => command.args().iter().skip(FIRST_SET_OPTION).any(|option| option.eq_ignore_ascii_case(b"NX")),
        name => name.ends_with("SETNX"),
    }
}
