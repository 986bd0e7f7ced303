//! Says what the reply to a lock's command means, such as "granted" or "refused".
//!
//! The reply cannot tell: nil is a failure for `SET NX` and a success for Redisson. A command *succeeded* if it gave
//! its sender a lease, extended it or ended it. It *failed* if the same command succeeded elsewhere in the run with
//! another reply, and this time changed nothing and left its sender without a lease. Any other reply is not explained.

use locklab_explain::names;
use locklab_history::wire::{ClientId, Command, Reply};
use locklab_history::{ActiveLeases, ClientEvent, CodeLocation, EventKind, GrantEvent, History, LockEvent, Phase};
use locklab_i18n::{Text, tr};

use super::{Element, Scene, fan};
use crate::requests::Requests;

/// A command that a server executed and answered without an error.
struct Execution<'h> {
    exchange: u32,
    phase: Phase,
    command: &'h Command,
    location: Option<CodeLocation>,
    reply: &'h Reply,
    changed_key: bool,
    has_succeeded: bool,
    /// Whether the sender has no lease and, if it is acquiring, another client has one.
    is_locked_out: bool,
}

impl Execution<'_> {
    /// Returns whether both are the same step of the lock, with the same key or script.
    fn is_like(&self, other: &Execution) -> bool {
        let (args, other_args) = (self.command.args(), other.command.args());
        (self.phase, self.location, args.len()) == (other.phase, other.location, other_args.len())
            && args.iter().take(2).eq(other_args.iter().take(2))
    }

    /// Returns the meaning of the reply, given a `success` of the same step.
    fn meaning(&self, success: &Execution, uses_quorum: bool) -> Option<Text> {
        let is_vote = uses_quorum && self.changed_key && self.reply == success.reply;
        let has_failed = self.is_locked_out && !self.changed_key && self.reply != success.reply;
        // A successful release needs no word, because its row says that the lease is released.
        match self.phase {
            Phase::Acquire if is_vote => Some(tr!("granted here")),
            Phase::Acquire if self.has_succeeded => Some(tr!("granted")),
            Phase::Acquire if has_failed => Some(tr!("refused")),
            Phase::Renew if self.has_succeeded => Some(tr!("renewed")),
            Phase::Renew | Phase::Release if has_failed => Some(tr!("not the holder")),
            _ => None,
        }
    }
}

/// Returns the index and the meaning of each exchange that has one. Must run before repetitions are folded.
pub(super) fn find(scene: &Scene, history: &History, requests: &Requests) -> Vec<(u32, Text)> {
    let executions = executions(scene, history, requests);
    let mut successes: Vec<&Execution> = Vec::new();
    for execution in executions.iter().filter(|execution| execution.has_succeeded) {
        if !successes.iter().any(|known| known.is_like(execution)) {
            successes.push(execution);
        }
    }
    let meanings = executions.iter().filter_map(|execution| {
        let success = successes.iter().find(|success| success.is_like(execution))?;
        Some((execution.exchange, execution.meaning(success, history.header.uses_quorum())?))
    });
    meanings.collect()
}

fn executions<'h>(scene: &Scene, history: &'h History, requests: &Requests) -> Vec<Execution<'h>> {
    let mut executions = Vec::new();
    let mut leases = ActiveLeases::default();
    // The lock that each client last asked for.
    let mut wanted = Vec::new();
    for (position, event) in history.events.iter().enumerate() {
        leases.step(event.at, &event.kind);
        if let EventKind::Client { client, event: ClientEvent::Lock { lock, event: LockEvent::Acquiring } } = event.kind
        {
            wanted.retain(|(other, _)| *other != client);
            wanted.push((client, lock));
        }
        let EventKind::Executed { client: Some(client), phase, command, reply: Some(reply), .. } = &event.kind else {
            continue;
        };
        let Element::Exchange(index) = scene.owners[position] else { continue };
        let exchange = &scene.exchanges[index as usize];
        // If a command ran twice, its row may show the other reply.
        if matches!(**reply, Reply::Error(_)) || exchange.reply != Some(Text::same(names::reply(reply))) {
            continue;
        }
        let is_locked_out = if *phase == Phase::Acquire {
            let holders =
                wanted.iter().find(|(other, _)| other == client).map_or(&[][..], |(_, lock)| leases.of(*lock));
            !holders.is_empty() && holders.iter().all(|lease| lease.holder != *client)
        } else {
            leases.held_by(*client).next().is_none()
        };
        let changes = requests.at(position).into_iter().flat_map(|request| &request.lease_changes);
        let mut changes = changes.map(|change| &history.events[*change].kind);
        executions.push(Execution {
            exchange: index,
            phase: *phase,
            command,
            location: fan::command(history, exchange).and_then(|(_, location)| location),
            reply,
            changed_key: exchange.changed_key,
            has_succeeded: exchange.changed_key && changes.any(|change| is_success(change, *client, *phase, &leases)),
            is_locked_out,
        });
    }
    executions
}

/// Returns whether `change` is what `client` wants in `phase`. `leases` are those before the change.
fn is_success(change: &EventKind, client: ClientId, phase: Phase, leases: &ActiveLeases) -> bool {
    let EventKind::Grant { lock, event } = change else { return false };
    let own = leases.find(*lock, event.grant()).filter(|lease| lease.holder == client);
    match (phase, event) {
        (Phase::Acquire, GrantEvent::Granted { holder, .. }) => *holder == client,
        (Phase::Renew, GrantEvent::ExpiryChanged { expires_at, .. }) => {
            own.is_some_and(|lease| lease.is_extended_by(*expires_at))
        }
        (Phase::Release, GrantEvent::Ended { by, .. }) => own.is_some() && *by == Some(client),
        _ => false,
    }
}
