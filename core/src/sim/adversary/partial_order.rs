//! Independence: what a client does by itself may come before or after whatever others do at its instant.
//!
//! A client that wakes, gets a reply, or sends its next request shows the others nothing: its message is on its way until a server runs it, and messages of different clients are taken in any
//! order. Nothing that another machine does at that instant looks at the client, nor could it take the reply away. So every order of such a *private* step and the steps of others leads to the
//! same world, and a search tries one of them. Where the step comes by default, nothing else is tried before it. Where it does not, it is put forward only together with what the client does next
//! that others notice.
//!
//! Nor is it tried to let something come before an adversary's stop of a client, or its end. Behind something of another machine the stop is the same; behind something of the client's own
//! it is a stop that comes later, which is tried by itself, unless it has a fixed length.

use super::budget::FaultClass;
use crate::choices::ChoiceLabel;
use crate::history::{ClientEvent, What};
use crate::scenario::{FaultKind, Topology};
use crate::sim::Parts;
use crate::sim::queue::Rank;
use crate::sim::sink::Sink;
use crate::sim::state::{Lift, NodeState, Pending};
use crate::sim::world::World;
use crate::wire::ClientId;

/// A step to come that may be private.
#[derive(Clone, Copy, Debug)]
pub(in crate::sim) struct Candidate {
    client: ClientId,
    /// How many questions had been asked before.
    asked: usize,
}

/// Faults that decide whether a message goes through, so that it matters what comes first, or that are as long as what waits for its turn.
pub(in crate::sim) const REACH_MESSAGES: [FaultClass; 5] =
    [FaultClass::Restart, FaultClass::RestartEmpty, FaultClass::Failover, FaultClass::Partition, FaultClass::Delay];

impl<P: Parts, S: Sink> World<P, S> {
    /// Whether only one client has noticed the last step of a search.
    pub fn is_private(&self) -> bool {
        self.acted_alone().is_some()
    }

    /// Whether more comes at this instant for or from the client that alone has noticed the last step of a search.
    pub fn has_more_of_the_same(&self) -> bool {
        self.acted_alone().is_some_and(|client| self.queue.has(self.now, Rank::client(client)))
    }

    fn acted_alone(&self) -> Option<ClientId> {
        self.adversary.as_ref().and_then(|adversary| adversary.acted_alone)
    }

    /// Whether the next thing is that an adversary stops a client or lets it go on, and that nobody else notices.
    pub(in crate::sim) fn is_one_clients_affair_next(&self) -> bool {
        let Some(adversary) = &self.adversary else { return false };
        let is_of_any_length = adversary.lengths.of(FaultClass::Pause).is_none();
        match self.queue.first() {
            Some(Pending::Strike(index)) => match &adversary.placed[*index].kind {
                FaultKind::Pause { .. } => is_of_any_length,
                FaultKind::Crash { client, .. } => !self.is_missed(*client),
                _ => false,
            },
            Some(Pending::Lift(Lift::Resume(_))) => is_of_any_length,
            _ => false,
        }
    }

    /// Whether the end of a client's connection is felt by others: with it ends a session that holds locks, or a place in a queue.
    fn is_missed(&self, client: ClientId) -> bool {
        let waits = |node: &NodeState| node.blocked.iter().any(|blocked| blocked.client == client);
        self.plan.topology == Topology::Database || self.nodes.iter().any(waits)
    }

    /// The step to come, if it may be private.
    pub(in crate::sim) fn candidate(&mut self, item: &Pending) -> Option<Candidate> {
        let Pending::ForClient { client, .. } = item else { return None };
        let adversary = self.adversary.as_mut()?;
        if adversary.reaches_messages || !self.plan.faults.is_empty() || self.plan.topology == Topology::Database {
            return None;
        }
        // Where nobody looks, nobody can say that nothing was heard.
        adversary.is_heard = !S::LOOKS;
        Some(Candidate { client: *client, asked: self.choices.asked().len() })
    }

    /// Takes note of whether the step that was taken was private: it told nothing that others are judged by, and left nothing open but faults.
    pub(in crate::sim) fn note_private(&mut self, candidate: Option<Candidate>) {
        let Some(adversary) = &mut self.adversary else { return };
        let is_private = |candidate: &Candidate| {
            let mut asked = self.choices.asked().iter().skip(candidate.asked);
            !adversary.is_heard && asked.all(|asked| asked.label == ChoiceLabel::Fault)
        };
        adversary.acted_alone = candidate.filter(is_private).map(|candidate| candidate.client);
    }
}

/// Whether the place of an event among those of others at its instant can matter to whoever judges.
pub(in crate::sim) fn is_heard(what: &What) -> bool {
    let is_own = |event: &ClientEvent| {
        matches!(event, ClientEvent::Step { .. } | ClientEvent::Asked { .. } | ClientEvent::Answered { .. })
    };
    match what {
        What::Sent { .. } | What::Got { .. } | What::Pushed { .. } => false,
        What::Client { event, .. } => !is_own(event),
        _ => true,
    }
}
