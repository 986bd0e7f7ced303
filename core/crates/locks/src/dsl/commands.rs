//! Determines which commands a lock definition can send, from its parsed lines rather than its source text.

use locklab_history::wire::Command;

use super::{Definition, DefinitionLine};

impl DefinitionLine {
    /// Returns whether the command waits for an element of a list or sorted set.
    pub(super) fn is_blocking_pop(&self) -> bool {
        self.verb().is_some_and(Command::is_blocking_pop)
    }

    /// Returns whether the line subscribes, unsubscribes or waits for a message.
    pub(super) fn uses_channel(&self) -> bool {
        self.is_await() || matches!(self.verb(), Some("SUBSCRIBE" | "UNSUBSCRIBE"))
    }
}

impl Definition {
    /// Returns whether a line may send the command called `name`. Commands inside scripts do not count.
    pub fn may_send(&self, name: &str) -> bool {
        self.lines.iter().filter_map(DefinitionLine::verb).any(|verb| verb.eq_ignore_ascii_case(name))
    }

    /// Returns whether a line has this word as an argument of its own, such as the name of a table.
    pub(crate) fn has_argument(&self, word: &str) -> bool {
        self.lines.iter().flat_map(|line| &line.args).any(|argument| argument.literal() == Some(word))
    }

    /// Returns whether a writer or a reader may wait for an element of a list or sorted set.
    pub fn uses_blocking_pop(&self) -> bool {
        self.lines.iter().any(DefinitionLine::is_blocking_pop)
            || self.shared.as_deref().is_some_and(Self::uses_blocking_pop)
    }

    /// Returns whether a writer or a reader may send `MULTI` or `WATCH`.
    pub fn uses_transactions(&self) -> bool {
        self.may_send("MULTI") || self.may_send("WATCH") || self.shared.as_deref().is_some_and(Self::uses_transactions)
    }
}
