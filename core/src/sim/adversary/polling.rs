//! The polling reduction: skips candidate fault end times inside retry loops.
//!
//! A client that waits for a lock repeats the same request with the same result. Once every active client has polled
//! [`POLLING_ROUNDS`] times without a significant event, ending a fault one round later only changes the remaining
//! lease times. From then on, faults end only around expiries and at the times derived from the [timing
//! profile](super::timing_profile).

use smallvec::SmallVec;

use crate::sim::Parts;
use crate::sim::sink::Sink;
use crate::sim::state::{ForClient, Pending};
use crate::sim::world::World;
use crate::wire::ClientId;

/// The number of timer wake-ups of each client since the last significant event. Counted only during a fault.
#[derive(Clone, Debug, Default, Hash)]
pub(in crate::sim) struct Rounds(SmallVec<[u8; 4]>);

/// The number of polling rounds per client in which a search tries every candidate fault end time.
///
/// One is not enough, because the first round may have started before the fault.
pub const POLLING_ROUNDS: u8 = 2;

impl Rounds {
    /// Counts a wake-up of `client`.
    pub fn add(&mut self, client: ClientId) {
        let client = usize::from(client.0);
        if self.0.len() <= client {
            self.0.resize(client + 1, 0);
        }
        self.0[client] = (self.0[client] + 1).min(POLLING_ROUNDS);
    }

    /// Resets all counts.
    pub fn clear(&mut self) {
        self.0.clear();
    }

    fn are_enough(&self, client: ClientId) -> bool {
        self.0.get(usize::from(client.0)) == Some(&POLLING_ROUNDS)
    }
}

impl<P: Parts, S: Sink> World<P, S> {
    /// Updates the counts before `item` is dispatched. An event for a paused or crashed client resets them.
    ///
    /// The reduction is off if the sink is disabled, since significant events cannot be detected then.
    pub(in crate::sim) fn count_rounds(&mut self, item: &Pending) {
        let Pending::ForClient { client, item, .. } = item else { return };
        let runs = self.runs(*client);
        let adversary = self.adversary.as_mut().filter(|adversary| S::LOOKS && !adversary.habits.is_patient);
        let Some(adversary) = adversary else { return };
        match item {
            _ if !runs || adversary.open.is_empty() => adversary.rounds.clear(),
            ForClient::Timer { .. } => adversary.rounds.add(*client),
            _ => {}
        }
    }

    /// Returns whether `client` has reached [`POLLING_ROUNDS`].
    pub(in crate::sim) fn asks_again(&self, client: ClientId) -> bool {
        self.adversary.as_ref().is_some_and(|adversary| adversary.rounds.are_enough(client))
    }

    /// Returns whether all active clients are polling and the next events belong to their retry loops.
    pub(in crate::sim) fn is_going_round(&self) -> bool {
        let mut clients = (0..).map(ClientId).zip(&self.clients);
        clients.all(|(client, state)| self.asks_again(client) || state.is_out_of_play())
            && self.queue.at_next_time().all(|item| match item {
                Pending::ForClient { client, .. } | Pending::Request { client, .. } => self.asks_again(*client),
                _ => false,
            })
    }
}
//@ Rounds PollCounts, are_enough reached_limit, count_rounds count_polls, asks_again is_polling, is_going_round all_clients_polling, runs is_running
