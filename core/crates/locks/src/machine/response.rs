//! The result of a request.

use locklab_history::LockFailure;
use locklab_history::wire::Reply;

/// The result of a request. Without a reply, the command may or may not have been executed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Response {
    /// The server replied, possibly with an error.
    Reply(Reply),
    TimedOut,
    Disconnected,
}

impl Response {
    /// Returns the reply, which may be an error, or the reason why there is none.
    pub fn reply(&self) -> Result<&Reply, LockFailure> {
        match self {
            Response::Reply(reply) => Ok(reply),
            Response::TimedOut => Err(LockFailure::TimedOut),
            Response::Disconnected => Err(LockFailure::Disconnected),
        }
    }

    /// Returns the reply, or the reason for failure if it is missing or an error.
    pub fn result(&self) -> Result<&Reply, LockFailure> {
        let reply = self.reply()?;
        reply.error_code().map_or(Ok(reply), |code| Err(LockFailure::Error(code.into())))
    }

    /// Returns the reply, unless it is missing or an error.
    pub fn ok(&self) -> Option<&Reply> {
        self.result().ok()
    }
}
