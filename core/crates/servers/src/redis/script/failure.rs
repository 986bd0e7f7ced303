//! Recognizes the replies of scripts that are broken, as opposed to those that return an error on purpose or pass on
//! the error of a command.

use locklab_history::wire::Reply;

use super::engine::{KILLED, OUT_OF_MEMORY};

/// The reason why a script did not finish.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ScriptFailure {
    /// An uncaught Lua error.
    Error {
        /// The line in the script, from 1.
        line: u32,
        /// The interpreter's message.
        message: String,
    },
    /// The script exceeded its limit of instructions or commands.
    TooLong,
    /// The script exceeded its limit of memory or of data sent to the server.
    TooLarge,
    /// All commands and scripts of the simulation together exceeded [`MAX_RUN_COST`](crate::redis::MAX_RUN_COST).
    RunTooCostly,
}

impl ScriptFailure {
    /// Classifies a reply. Redis reports a Lua error as `ERR user_script:LINE: MESSAGE script: DIGEST, on ...`.
    pub fn from_reply(reply: &Reply) -> Option<ScriptFailure> {
        let Reply::Error(error) = reply else { return None };
        if error.starts_with(KILLED) {
            return Some(ScriptFailure::TooLong);
        }
        if error.starts_with(OUT_OF_MEMORY) {
            return Some(ScriptFailure::TooLarge);
        }
        let (located, _) = error.strip_prefix("ERR user_script:")?.rsplit_once(" script: ")?;
        let (line, message) = located.split_once(": ")?;
        Some(ScriptFailure::Error { line: line.parse().ok()?, message: message.to_owned() })
    }
}
