//! Shows the changes to a cell that have no request of their own: the end of an update's transaction, and a stored
//! value that is not the result of the last update.

use locklab_explain::names;
use locklab_history::{Access, CellId, Effect, EventKind, Outcome, StoredValue};
use locklab_i18n::tr;

use super::builder::Builder;
use super::lanes::cell_owner;
use super::{Element, MarkKind, Point, Prominence, Tone, messages};

impl Builder<'_> {
    /// Returns the element for `effect` if it commits or rolls back an earlier update.
    pub(super) fn follow_transaction(&mut self, point: Point, effect: &Effect) -> Option<Element> {
        if self.requests.at(point.event as usize).is_some() {
            return None;
        }
        let (name, cell) = (names::client(self.header, effect.client), self.header.cell_name(effect.cell));
        let (label, description) = match &effect.outcome {
            Outcome::Accepted(result) => {
                let value = messages::value(&result.value);
                (tr!("committed"), tr!("{name}'s update is committed: {cell} = {value}", name, cell, value))
            }
            _ => (tr!("rolled back"), tr!("{name}'s update of {cell} is rolled back", name, cell)),
        };
        // If the transaction belongs to the lock, the command that releases the lock commits it.
        let is_committed = effect.outcome != Outcome::RolledBack;
        let command = self.just_executed_by(point, effect.client);
        let release = command.filter(|index| is_committed && self.scene.exchanges[*index as usize].is_command());
        let Some(index) = self.request_that_ends_transaction(point, effect).or(release) else {
            let (owner, tone) = (cell_owner(self.header, effect.cell), Tone::Client(effect.client));
            return Some(self.add_mark(owner, point, MarkKind::Note, tone, Prominence::High, label, description));
        };
        let exchange = &mut self.scene.exchanges[index as usize];
        exchange.executed.get_or_insert(point);
        exchange.effects.push(description);
        Some(Element::Exchange(index))
    }

    /// Returns the exchange that ends the transaction of `update`. A history has its result right after the updates.
    /// There is none if the session has ended, or if the transaction belongs to the lock.
    fn request_that_ends_transaction(&self, point: Point, update: &Effect) -> Option<u32> {
        let mut following = self.history.events[point.event as usize..].iter().map_while(|event| match &event.kind {
            EventKind::Effect(effect) if event.at == point.time && effect.client == update.client => Some(effect),
            _ => None,
        });
        let offset = following.position(|effect| {
            matches!(effect.access, Access::Commit | Access::Rollback)
                || matches!(effect.outcome, Outcome::Failed { .. })
        })?;
        let index = self.exchange_at(point.event as usize + offset)?;
        self.scene.exchanges[index as usize].outcome.is_none().then_some(index)
    }

    pub(super) fn on_stored(&mut self, point: Point, cell: CellId, stored: Option<&StoredValue>) -> Element {
        let is_volatile = self.header.resource_of(cell).kind.is_volatile();
        let (owner, cell) = (cell_owner(self.header, cell), self.header.cell_name(cell));
        let (label, description) = match stored.map(|stored| messages::value(&stored.value)) {
            Some(_) if is_volatile && stored.is_some_and(|stored| stored.value.is_empty()) => {
                (tr!("entry gone"), tr!("the entry \"{cell}\" is no longer cached", cell))
            }
            Some(value) => (tr!("now {value}", value), tr!("the stored value of {cell} is now {value}", cell, value)),
            None => (tr!("unreadable"), tr!("the stored value of {cell} cannot be read", cell)),
        };
        self.add_mark(owner, point, MarkKind::Note, Tone::Fault, Prominence::High, label, description)
    }
}
