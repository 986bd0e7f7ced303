//! The expiry of cache entries. Redis expires its own keys; the world does it for the separate store.

use std::sync::Arc;

use locklab_history::time::Time;
use locklab_history::{CellId, Machine};

use crate::{Backend, Sink, World};

impl<B: Backend, S: Sink> World<B, S> {
    /// Starts the lifetime of a cell that was just written to the separate store, if it has one.
    pub(super) fn restart_lifetime(&mut self, cell: CellId) {
        let Some(lifetime) = self.plan.data.spec(cell).expires_after else { return };
        self.data.expiries.retain(|(other, _)| *other != cell);
        self.data.expiries.push((cell, self.now + lifetime));
        self.data.expiries.sort();
        self.update_next_expiry();
    }

    /// Iterates over the times at which the entries in the separate store expire.
    pub(crate) fn entry_expiries(&self) -> impl Iterator<Item = Time> + '_ {
        self.data.expiries.iter().map(|(_, at)| *at)
    }

    /// Removes the entries of the separate store that are due, and reports those that have expired in any store.
    pub(crate) fn expire_entries(&mut self) {
        if self.plan.data.cells.iter().all(|spec| spec.expires_after.is_none()) {
            return;
        }
        while let Some(due) = self.data.expiries.iter().position(|(_, at)| *at <= self.now) {
            let (cell, _) = self.data.expiries.remove(due);
            Arc::make_mut(&mut self.data.standalone).expire(cell);
            self.note_value(Machine::Resource, cell, self.data.standalone.value(cell));
            self.report_value(cell, Some(Machine::Resource));
        }
        self.update_next_expiry();
        self.report_stored_values();
    }
}
