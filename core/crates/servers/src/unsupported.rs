//! Commands that a model cannot execute.

use locklab_history::wire::{Bytes, Command, Reply};

use super::redis::ScriptFailure;

/// A command that a model does not understand. A real server might accept it, so the model's error reply is no evidence
/// of a defect in the lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unsupported {
    /// The command, which a script may have called.
    pub command: Command,
    /// The model's error reply.
    pub error: String,
    /// Set if the model understood the command, but its Lua script failed or exceeded a limit.
    pub script_failure: Option<ScriptFailure>,
}

/// The text after the error code in the replies that [`reply`] builds.
const MESSAGE: &str = "invalid or unsupported command";

impl Unsupported {
    /// Describes the command `args`, which failed with `error`.
    pub fn new(args: &[Bytes], error: &str) -> Unsupported {
        Unsupported { command: Command::new(args), error: error.trim_end().to_owned(), script_failure: None }
    }

    /// Describes a Redis command whose `reply` shows that its script is broken.
    pub fn from_script_reply(command: &Command, reply: &Reply) -> Option<Unsupported> {
        let (failure, Reply::Error(error)) = (ScriptFailure::from_reply(reply)?, reply) else { return None };
        Some(Unsupported { script_failure: Some(failure), ..Unsupported::new(command.args(), error) })
    }

    /// Returns the command and its arguments for a message, or only the name for a script.
    pub fn command_text(&self) -> String {
        let count = if self.command.name().starts_with("EVAL") { 1 } else { usize::MAX };
        let words = self.command.args().iter().take(count).map(|arg| String::from_utf8_lossy(arg));
        words.collect::<Vec<_>>().join(" ")
    }

    /// Describes a command if the `reply` of a [`Service`](super::Service) shows that it is unsupported. This does not
    /// work for Redis, where a script can catch or forge an error.
    pub fn from_reply(command: &Command, reply: &Reply) -> Option<Unsupported> {
        let Reply::Error(error) = reply else { return None };
        let (code, message) = error.split_once(' ')?;
        // The SQLSTATEs are feature_not_supported, syntax_error and undefined_function.
        let is_unsupported = matches!(code, "0A000" | "42601" | "42883") || message.starts_with(MESSAGE);
        is_unsupported.then(|| Unsupported::new(command.args(), error))
    }
}

/// Builds the reply to a command that a service cannot parse. `code` is the service's error code for a bad request.
pub(super) fn reply(code: &str, command: &Command) -> Reply {
    Reply::Error(format!("{code} {MESSAGE}: {command}"))
}
