//! Tracks the open Redis transaction of a lock definition's section, such as `acquire`, so that it can be closed.

use std::sync::Arc;

use locklab_history::LockFailure;
use locklab_history::wire::{Command, Reply};

use crate::dsl::{CaseAction, DefinitionLine};
use crate::machine::Response;

/// The state of a section's connection when it sends a command.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) enum Transaction {
    #[default]
    Closed,
    /// After `WATCH`.
    Watching,
    /// After `MULTI`.
    Queuing,
    /// The section has stopped inside a transaction, and is sending `DISCARD` or `UNWATCH` to close it.
    Closing(Arc<Closing>),
}

/// The command that closes a transaction, and the section's result, which is postponed until that command's reply.
#[derive(Debug, PartialEq, Eq, Hash)]
pub(crate) struct Closing {
    pub verb: &'static str,
    pub outcome: CaseAction,
    pub reason: LockFailure,
}

impl Transaction {
    /// Returns the state after the response to `line`. A lost connection or a timeout ends the transaction.
    pub fn after(&self, line: &DefinitionLine, response: &Response) -> Transaction {
        match response {
            Response::TimedOut | Response::Disconnected => Transaction::Closed,
            // A rejected command changes nothing, but `EXEC` ends the transaction even if it fails.
            Response::Reply(Reply::Error(_)) if line.verb() != Some("EXEC") => self.clone(),
            Response::Reply(_) => self.after_success(line),
        }
    }

    /// Returns whether a transaction would stay open if the section stopped while `line` is in flight.
    pub fn outlasts(&self, line: &DefinitionLine) -> bool {
        self.after_success(line) != Transaction::Closed
    }

    /// Returns the state after the server has accepted the command of `line`.
    fn after_success(&self, line: &DefinitionLine) -> Transaction {
        match (self, line.verb()) {
            (Transaction::Closing(_), _)
            | (Transaction::Queuing, Some("EXEC" | "DISCARD"))
            | (Transaction::Watching, Some("UNWATCH")) => Transaction::Closed,
            (_, Some("MULTI")) => Transaction::Queuing,
            (Transaction::Closed, Some("WATCH")) => Transaction::Watching,
            _ => self.clone(),
        }
    }

    /// Returns the name of the command that ends the transaction, if one is open.
    pub fn closing_verb(&self) -> Option<&'static str> {
        match self {
            Transaction::Watching => Some("UNWATCH"),
            Transaction::Queuing => Some("DISCARD"),
            Transaction::Closed | Transaction::Closing(_) => None,
        }
    }

    /// Returns the `DISCARD` or `UNWATCH` to send instead of the line's own command, while closing.
    pub fn closing_command(&self) -> Option<Arc<Command>> {
        let Transaction::Closing(closing) = self else { return None };
        Some(Arc::new(Command::new([closing.verb])))
    }
}
