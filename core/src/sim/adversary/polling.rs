//! Rounds: who waits for a lock asks for it again and again, and nothing comes of it.
//!
//! Once everyone who is awake has asked often enough, a fault that ends among such questions differs from one that ended earlier in nothing but how long leases
//! still last. Where that matters an adversary ends a fault by its [`Habits`](super::timing_profile::Habits).

use smallvec::SmallVec;

use crate::sim::Parts;
use crate::sim::sink::Sink;
use crate::sim::state::{ForClient, Pending};
use crate::sim::world::World;
use crate::wire::ClientId;

/// How often each client has woken up since something new happened while a fault lasts.
#[derive(Clone, Debug, Default, Hash)]
pub(in crate::sim) struct Rounds(SmallVec<[u8; 4]>);

/// So many rounds are looked at: the first may have begun before the fault did.
const ENOUGH: u8 = 2;

impl Rounds {
    /// A client wakes up.
    pub fn add(&mut self, client: ClientId) {
        let client = usize::from(client.0);
        if self.0.len() <= client {
            self.0.resize(client + 1, 0);
        }
        self.0[client] = (self.0[client] + 1).min(ENOUGH);
    }

    /// Something new has happened.
    pub fn clear(&mut self) {
        self.0.clear();
    }

    fn are_enough(&self, client: ClientId) -> bool {
        self.0.get(usize::from(client.0)) == Some(&ENOUGH)
    }
}

impl<P: Parts, S: Sink> World<P, S> {
    /// Before something happens: a client may begin another round. What comes for one that is stopped is news to it. Where nobody looks, nobody can say what is news.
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

    /// Whether a client has asked often enough.
    pub(in crate::sim) fn asks_again(&self, client: ClientId) -> bool {
        self.adversary.as_ref().is_some_and(|adversary| adversary.rounds.are_enough(client))
    }

    /// Whether everyone who is awake only asks again: the next news is the end of a lease, or of a fault.
    pub(in crate::sim) fn is_going_round(&self) -> bool {
        let mut clients = (0..).map(ClientId).zip(&self.clients);
        clients.all(|(client, state)| self.asks_again(client) || state.is_out_of_play())
            && self.queue.at_next_time().all(|item| match item {
                Pending::ForClient { client, .. } | Pending::Request { client, .. } => self.asks_again(*client),
                _ => false,
            })
    }
}
