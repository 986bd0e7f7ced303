//! The order in which writers had their turn, which decides whether one may replace the value of another.
//!
//! A write without a read *replaces* the value, as when a file is saved. Discarding what earlier holders wrote is its
//! purpose. But if A holds the lock before B, is paused, and saves after B, then it has lost B's update.

use locklab_history::wire::LockId;
use locklab_history::{Access, GrantId, Header};

/// A writer's place in the order of holders.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Turn {
    pub grant: Option<(LockId, GrantId)>,
    /// Orders writers without grants of the same lock, by when they entered or, without a lock, started.
    pub entry: u32,
}

impl Turn {
    /// Compares by the grants if they tell the writers apart, and otherwise by their entries.
    pub fn compare(self, other: Turn) -> std::cmp::Ordering {
        match (self.grant, other.grant) {
            (Some((lock, grant)), Some((other_lock, other_grant))) if lock == other_lock && grant != other_grant => {
                grant.cmp(&other_grant)
            }
            _ => self.entry.cmp(&other.entry),
        }
    }
}

/// Hands out the numbers for [`Turn::entry`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EntryCounter {
    /// No client replaces a value, so the order is irrelevant. All entries are 0, and a search merges more states.
    Off,
    On {
        last: u32,
    },
}

impl EntryCounter {
    pub fn new(header: &Header) -> EntryCounter {
        let mut planned = header.clients.iter().flat_map(|client| &client.effects).peekable();
        // An imported history need not list its clients' effects.
        let may_replace = planned.peek().is_none() || planned.any(|effect| effect.access == Access::Replace);
        if may_replace { EntryCounter::On { last: 0 } } else { EntryCounter::Off }
    }

    pub fn advance(&mut self) -> u32 {
        let EntryCounter::On { last } = self else { return 0 };
        *last += 1;
        *last
    }
}
