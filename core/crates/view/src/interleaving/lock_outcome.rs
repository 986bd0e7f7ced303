//! Says what a command of the lock means.
//!
//! Its reply cannot tell: nil is a failure for `SET NX` and a success for Redisson. So the meaning follows from what
//! the command did to the leases, and from who held the lock.

use locklab_explain::names;
use locklab_history::time::Time;
use locklab_history::wire::{ClientId, LockId, NodeId, Reply};
use locklab_history::{EventKind, GrantEvent, KeyChange, LockInfo, Mode, NodeRole, Phase, ServiceKind};
use locklab_i18n::{Text, tr};

use super::builder::Builder;
use super::lock_calls::LockOutcome;
use super::with_result;
use crate::requests::{Request, ServerCommand};
use crate::scene::{CommandKind, loss};

/// A round in words.
pub(super) struct Meaning {
    pub outcome: LockOutcome,
    /// The result in a word or two, if the name of the call does not say it.
    pub result: Option<Text>,
    pub text: Text,
    /// What neither the text nor the reply says.
    pub notes: Vec<Text>,
}

/// An outcome, and its result in words.
type Outcome = (LockOutcome, Option<Text>);

/// What a round did to the leases.
#[derive(Default)]
struct Changes {
    has_gained: bool,
    has_changed_own: bool,
    has_ended_own: bool,
    notes: Vec<Text>,
}

impl Builder<'_> {
    /// `round` has at least one request, and all are commands. `first` is the one that was decided first.
    pub(super) fn meaning(&self, round: &[&Request], first: &Request, command: ServerCommand) -> Meaning {
        let changes = self.changes(round);
        let (outcome, result) = self.outcome(round, first, command, &changes);
        let node = Some(command.node).filter(|_| round.len() == 1);
        let name = self.call_name(first.client, command.phase, node);
        let text = match (outcome, &result) {
            (LockOutcome::Renewed, _) => self.renews(1, self.state.now),
            (LockOutcome::Other, Some(result)) => result.clone(),
            (_, Some(result)) => with_result(&name, result),
            (LockOutcome::Auxiliary, None) if self.requests.completes_acquire(first) => {
                with_result(&name, &tr!("granted"))
            }
            (LockOutcome::Auxiliary, None)
                if self.header.uses_quorum() && first.key_change == Some(KeyChange::Deleted) =>
            {
                tr!("gives its keys back")
            }
            (LockOutcome::Auxiliary | LockOutcome::Other, None) => {
                let label = CommandKind::new(self.header, command.command, command.location).label();
                let name = tr!("{name}: {label}", name, label);
                let reply = first.reply.filter(|reply| round.len() == 1 && !matches!(reply, Reply::Array(_)));
                reply.map_or(name.clone(), |reply| with_result(&name, &Text::same(names::reply(reply))))
            }
            (_, None) => name,
        };
        Meaning { outcome, result, text, notes: changes.notes }
    }

    fn outcome(&self, round: &[&Request], first: &Request, command: ServerCommand, changes: &Changes) -> Outcome {
        use LockOutcome::{Auxiliary, Failed, Other, Released, Renewed};
        let client = first.client;
        let has_changed_key = round.iter().any(|request| request.key_change.is_some());
        let has_lease = self.state.leases.held_by(client).next().is_some();
        let reply = first.reply.filter(|_| !first.is_blocked || is_wait(command));
        match (command.phase, reply) {
            (Phase::Acquire, _) if changes.has_gained || self.has_vote(round) => self.grant(round, changes),
            (_, _) if changes.has_gained => (Other, Some(tr!("takes the lock anew"))),
            (Phase::Release, _) if changes.has_ended_own => (Released, None),
            (_, _) if changes.has_ended_own => (Other, Some(tr!("gives the lock back"))),
            (Phase::Renew, _) if changes.has_changed_own => (Renewed, None),
            (Phase::Release, _) if changes.has_changed_own || !changes.notes.is_empty() => (Released, None),
            (_, _) if first.executed.is_none() => (Failed, first.failure.map(|(_, reason)| loss(reason))),
            (_, Some(Reply::Error(error))) => match error.split(' ').next().unwrap_or_default() {
                // The client goes on to load the script.
                "NOSCRIPT" if self.requests.is_continued(first) => (Auxiliary, None),
                code => (Failed, Some(tr!("error {code}", code))),
            },
            (_, Some(Reply::Integer(replicas))) if is_wait(command) => {
                let n = replicas.unsigned_abs();
                (Other, Some(tr!("WAIT → {n} replica has the key" | "WAIT → {n} replicas have the key", n)))
            }
            (Phase::Acquire, _) => self.attempt(round[round.len() - 1], has_changed_key),
            (Phase::Renew, _) if !changes.notes.is_empty() => (Other, None),
            (Phase::Release, _) if has_changed_key && !has_lease && !self.calls.has_result(client) => (Released, None),
            (Phase::Renew | Phase::Release, _)
                if !has_lease && !has_changed_key && self.believes(client, command.phase) =>
            {
                (Failed, Some(tr!("not the holder")))
            }
            _ => (Auxiliary, None),
        }
    }

    /// Describes `n` renewals, of which the last is at `until`.
    pub(super) fn renews(&self, n: u32, until: Time) -> Text {
        let renews = if self.header.has_watchdog { tr!("watchdog renews") } else { tr!("renews") };
        if n == 1 { renews } else { tr!("{renews} {n} times, until {until}", renews, n, until = self.time(until)) }
    }

    fn has_vote(&self, round: &[&Request]) -> bool {
        self.header.uses_quorum() && round.iter().any(|request| request.key_change == Some(KeyChange::Created))
    }

    /// Describes a round that has got a lease, or keys on some nodes of a quorum.
    fn grant(&self, round: &[&Request], changes: &Changes) -> Outcome {
        let voters = round.iter().filter(|request| request.key_change == Some(KeyChange::Created));
        let nodes = Vec::from_iter(voters.filter_map(|it| it.command).map(|it| names::node(self.header, it.node)));
        let (n, nodes) = (nodes.len() as u64, nodes.join(", "));
        match (self.has_vote(round), changes.has_gained) {
            (false, _) => (LockOutcome::Granted, Some(tr!("granted"))),
            (true, true) if round.len() == 1 => (LockOutcome::Granted, Some(tr!("granted, which makes a quorum"))),
            (true, false) if round.len() == 1 => (LockOutcome::Auxiliary, Some(tr!("granted here"))),
            (true, true) if n == self.header.independent_nodes() as u64 => {
                (LockOutcome::Granted, Some(tr!("granted by all {n} nodes", n)))
            }
            (true, true) => (LockOutcome::Granted, Some(tr!("granted by {nodes}", nodes))),
            // A fault has come between these nodes and the others.
            (true, false) if round.len() < self.header.independent_nodes() => {
                (LockOutcome::Auxiliary, Some(tr!("granted by {nodes}", nodes)))
            }
            (true, false) => (LockOutcome::Refused, Some(tr!("granted only by {nodes}", nodes))),
        }
    }

    /// Describes a command of an acquire that has changed no lease, by what its client does next.
    fn attempt(&self, request: &Request, has_changed_key: bool) -> Outcome {
        let is_held_up = request.answered.is_none_or(|answered| self.requests.is_late(self.event, answered));
        let gives_back = has_changed_key && self.header.uses_quorum();
        if request.is_blocked && is_held_up {
            (LockOutcome::Refused, Some(tr!("waits")))
        } else if self.requests.completes_acquire(request) && !self.calls.has_result(request.client) {
            (LockOutcome::Granted, Some(tr!("granted")))
        } else if request.answered.is_none()
            || gives_back
            || self.calls.is_confirming(request.client)
            || self.requests.is_continued(request)
            || self.requests.completes_acquire(request)
            || self.state.client(request.client).is_none_or(|state| state.waiting.is_none())
        {
            (LockOutcome::Auxiliary, None)
        } else {
            (LockOutcome::Refused, Some(tr!("refused")))
        }
    }

    /// Returns whether a client that renews or releases takes itself for the holder.
    fn believes(&self, client: ClientId, phase: Phase) -> bool {
        let is_inside = self.state.client(client).is_some_and(|state| !state.sections.is_empty());
        let has_known_holder = |lock: &LockInfo| lock.untracked.is_none() && !lock.expires_by_client_clock;
        self.header.locks.iter().all(has_known_holder)
            && if phase == Phase::Renew { is_inside } else { !self.calls.has_result(client) }
    }

    fn changes(&self, round: &[&Request]) -> Changes {
        let mut changes = Changes::default();
        for (request, &event) in round.iter().flat_map(|it| it.lease_changes.iter().map(move |event| (it, event))) {
            let EventKind::Grant { lock, event: ref change } = self.history.events[event].kind else { continue };
            let Some(lease) = self.leases.find(lock, change.grant()) else { continue };
            let (is_own, name) = (lease.holder == request.client, self.header.client_name(lease.holder));
            match *change {
                GrantEvent::Granted { mode, expires_at, .. } => {
                    changes.has_gained = true;
                    changes.notes.extend((mode == Mode::Shared).then(|| tr!("shared")));
                    let gets_ttl = lease.terms.get(1).is_some_and(|term| !self.requests.is_late(event, term.position));
                    if expires_at.is_none() && !gets_ttl && self.header.service() == ServiceKind::Redis {
                        changes.notes.push(tr!("no TTL"));
                    }
                }
                GrantEvent::ExpiryChanged { .. } if is_own => changes.has_changed_own = true,
                GrantEvent::ExpiryChanged { expires_at, .. } => {
                    changes.notes.push(match self.state.leases.find(lock, change.grant()) {
                        _ if expires_at.is_none() => tr!("erases the TTL of {name}'s lock", name),
                        Some(before) if before.is_extended_by(expires_at) => tr!("extends {name}'s lock", name),
                        _ => tr!("shortens {name}'s lease", name),
                    });
                }
                GrantEvent::Ended { .. } if is_own => changes.has_ended_own = true,
                GrantEvent::Ended { .. } => changes.notes.push(tr!("removes {name}'s lock", name)),
            }
        }
        changes.notes.dedup();
        changes
    }

    /// Names a call of the lock, with its key if there are several, and with its server if that matters.
    pub(super) fn call_name(&self, client: ClientId, phase: Phase, node: Option<NodeId>) -> Text {
        let verb = match phase {
            Phase::Acquire => tr!("step" => "lock"),
            Phase::Release => tr!("step" => "unlock"),
            Phase::Renew if self.header.has_watchdog => tr!("watchdog's renewal"),
            Phase::Renew => tr!("step" => "renew"),
            Phase::Check => tr!("step" => "check"),
            Phase::Resource => tr!("step" => "data"),
        };
        let lock = self.calls.lock(client).filter(|_| matches!(phase, Phase::Acquire | Phase::Release));
        let name = self.with_key(verb, lock);
        match node.and_then(|node| self.place(node)) {
            Some(place) => tr!("{name} on {place}", name, place),
            None => name,
        }
    }

    pub(super) fn with_key(&self, text: Text, lock: Option<LockId>) -> Text {
        match lock.filter(|_| self.header.locks.len() > 1) {
            Some(lock) => tr!("{verb} {cell}", verb = text, cell = self.header.locks[usize::from(lock.0)].key),
            None => text,
        }
    }

    /// Names the server of a command, unless it is the master that the run began with.
    fn place(&self, node: NodeId) -> Option<Text> {
        let name = names::node(self.header, node);
        match self.header.nodes[usize::from(node.0)].role {
            NodeRole::Master if self.state.faults.has_other_master(node) => Some(tr!("the old master {name}", name)),
            NodeRole::Master => None,
            NodeRole::Independent if !self.header.uses_quorum() => None,
            NodeRole::Independent | NodeRole::Replica | NodeRole::Sentinel => Some(Text::same(name)),
        }
    }

    /// Formats a command, with its server if that matters.
    pub(super) fn command_text(&self, command: ServerCommand) -> Text {
        let text = Text::same(names::command(self.header, command.command, command.location));
        self.place(command.node).map_or(text.clone(), |place| tr!("{name} on {place}", name = text, place))
    }
}

/// Returns whether a command waits for replicas.
pub(super) fn is_wait(command: ServerCommand) -> bool {
    command.command.name() == "WAIT"
}
