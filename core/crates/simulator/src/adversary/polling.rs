//! The polling reduction: skips candidate fault end times inside retry loops.
//!
//! A search's [adversary](super) normally tries to end each fault in every gap between two events. But a client that
//! waits for a lock *polls*: it repeats the same request with the same result. Once every active client has polled
//! [`POLLING_ROUNDS`](super::POLLING_ROUNDS) times without a significant event, ending a fault one round later only
//! changes the remaining lease times. From then on, faults end only around expiries and at the times derived from the
//! [timing profile](super::timing_profile).
//!
//! An event is [significant](locklab_history::EventKind::is_significant) unless it is just part of a retry or
//! renewal loop.

use locklab_history::wire::ClientId;

use crate::Backend;
use crate::sink::Sink;
use crate::state::{ClientItem, Pending};
use crate::world::World;

impl<B: Backend, S: Sink> World<B, S> {
    /// Counts a timer as one round of polling, before `item` is dispatched. An event for a paused or crashed client
    /// resets all counts, and so does any client event while no fault end or client start is left to choose.
    ///
    /// The reduction is off if the event sink is disabled, since significant events cannot be detected then.
    pub(crate) fn count_polls(&mut self, item: &Pending) {
        let Pending::Client { client, item, .. } = item else { return };
        let is_running = self.is_running(*client);
        let Some(adversary) = &mut self.adversary else { return };
        if adversary.profile.polling_reduction_disabled {
            return;
        }
        match item {
            _ if !is_running || !adversary.has_open_times() => adversary.polls.clear(),
            ClientItem::Timer { .. } => adversary.polls.add(*client),
            _ => {}
        }
    }

    /// Returns whether `client` has polled `POLLING_ROUNDS` times since the last significant event.
    pub(crate) fn is_polling(&self, client: ClientId) -> bool {
        self.adversary.as_ref().is_some_and(|adversary| adversary.polls.reached_limit(client))
    }

    /// Returns whether all active clients are polling and the next events are only their retries, not the end of work.
    pub(crate) fn all_clients_polling(&self) -> bool {
        let mut clients = (0..).map(ClientId).zip(&self.clients);
        clients.all(|(client, state)| self.is_polling(client) || state.is_inactive() || self.is_absent(client))
            && self.busy_until().all(|end_of_work| Some(end_of_work) != self.queue.next_time())
            && self.queue.at_next_time().all(|item| match item {
                Pending::Client { client, .. } | Pending::Request { client, .. } => self.is_polling(*client),
                _ => false,
            })
    }
}
