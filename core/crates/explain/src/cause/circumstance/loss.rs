//! What destroyed a lock's data: an operator, a crash, a failover or an eviction.

use std::collections::BTreeMap;
use std::ops::Range;

use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, NodeId};
use locklab_history::{EventKind, FaultEvent, KeyChange, Lease, Machine, NEVER, Phase};
use locklab_i18n::{Text, tr};

use crate::finding::TracedCause;
use crate::statement::Statement;
use crate::trace::{Trace, TracedFault};
use crate::{CauseKind, names};

/// Blames the last command by which an operator changed the lock's data before `position`, if there was one.
pub fn blame_operator<'a>(trace: &Trace<'a>, position: usize) -> Option<TracedCause<'a>> {
    let fault = trace.faults(0..position).rfind(|fault| trace.is_tampering(*fault))?;
    let FaultEvent::Operator { command, .. } = fault.event else { return None };
    let command = names::command(trace.header, command, None);
    let claim = Statement::new(
        tr!("An operator's `{command}` changed the lock's data at {at}.", command, at = trace.time(fault.position)),
        tr!("An operator changed the lock with `{command}`.", command),
    );
    Some(CauseKind::Operator.at(fault.position, claim).naming([fault.position]))
}

/// Explains a lease that ended without a command and before its expiry.
pub fn explain_loss<'a>(trace: &Trace<'a>, lease: &Lease) -> TracedCause<'a> {
    let creator = trace.creator(lease);
    // The fault can be recorded after its effect, so include all events of that instant (one microsecond).
    let end = trace.position(trace.time(lease.end) + Span(1));
    let start = creator.map_or(lease.start, |call| call.executed);
    let finding = blame_data_loss(trace, lease.holder, start..end).or_else(|| blame_outsider(trace, lease));
    let finding = finding.unwrap_or_else(|| {
        let claim = Statement::new(
            tr!(
                "{name}'s lock ended with its session at {at}, but {name} went on working.",
                name = trace.name(lease.holder),
                at = trace.time(lease.end)
            ),
            tr!("{name} lost the lock with its session, but went on working.", name = trace.name(lease.holder)),
        );
        CauseKind::CutOff.at(lease.end, claim)
    });
    finding.citing(creator)
}

/// Explains a key that vanished from the user's own Redis, on which the run is not alone.
fn blame_outsider<'a>(trace: &Trace<'a>, lease: &Lease) -> Option<TracedCause<'a>> {
    let run = trace.header.wall_clock().filter(|run| run.key_prefix.is_some())?;
    let (name, at) = (trace.name(lease.holder), trace.time(lease.end));
    let (kind, reason) = match run.evicted_keys {
        Some(0) => (CauseKind::Operator, tr!("something outside this run deleted it")),
        Some(count) => (
            CauseKind::Eviction,
            tr!(
                "it was probably evicted, as the server's `evicted_keys` rose by {count} during the run",
                count = count.to_string()
            ),
        ),
        None => (CauseKind::Operator, tr!("it was evicted, or deleted from outside this run")),
    };
    let claim = tr!("{name}'s lock was gone from the server at {at}, before its expiry: {reason}.", name, at, reason);
    Some(kind.at(lease.end, claim))
}

/// Explains an acquire that got no lease because a server lost or expired its write, or was no longer the master.
pub fn explain_lost_write<'a>(trace: &Trace<'a>, client: ClientId, acquire: Range<usize>) -> Option<TracedCause<'a>> {
    let write = trace.calls(client, Phase::Acquire, acquire.clone()).rfind(|call| call.wrote);
    let loss = blame_data_loss(trace, client, acquire.clone());
    if let Some(finding) = loss.or_else(|| blame_expired_vote(trace, client, acquire.clone())) {
        return Some(finding.citing(write));
    }
    let write = write.filter(|write| trace.was_replaced(write.node, acquire.end))?;
    let claim = Statement::new(
        tr!(
            "{node} still accepted {name}'s write after it had been replaced as the master (split brain).",
            node = names::node(trace.header, write.node),
            name = trace.name(client)
        ),
        tr!(
            "A failover left two masters (split brain), and the new one did not know that the old one had given {name} the lock.",
            name = trace.name(client)
        ),
    );
    Some(CauseKind::Failover.at(acquire.end, claim).citing([write]))
}

/// Finds that a node's clock jumped, and its vote for `client` expired, before the `acquire` had its majority.
fn blame_expired_vote<'a>(trace: &Trace<'a>, client: ClientId, acquire: Range<usize>) -> Option<TracedCause<'a>> {
    trace.faults(acquire.clone()).rev().filter(|_| trace.header.uses_quorum()).find_map(|fault| {
        let FaultEvent::ClockJumped { machine: Machine::Node(node), by: by @ 1.. } = *fault.event else { return None };
        let by = Span(by.unsigned_abs());
        let mut votes = trace.calls(client, Phase::Acquire, acquire.clone());
        let vote = votes.rfind(|call| call.wrote && call.node == node && call.executed < fault.position)?;
        let expiry = trace.changes(vote).find_map(|change| change.record?.expires_at)?;
        let jump = tr!("jumped forward by {by}", by);
        let claim = describe_lost_vote(&names::node(trace.header, node), &jump, &trace.name(client), trace.ttl());
        (expiry <= trace.time(acquire.end) + by)
            .then(|| CauseKind::ServerClock.at(fault.position, claim).naming([fault.position]))
    })
}

/// Says that the `error` of a node's clock, such as "ran fast", cost a client its quorum.
pub fn describe_lost_vote(node: &str, error: &Text, name: &str, ttl: Span) -> Text {
    tr!(
        "{node}'s clock {error}, so {name}'s {ttl} lease expired early there, which left {name} without a majority of the nodes.",
        node,
        error,
        name,
        ttl
    )
}

/// Blames the last fault within `range` that can destroy what `client` stored.
pub fn blame_data_loss<'a>(trace: &Trace<'a>, client: ClientId, range: Range<usize>) -> Option<TracedCause<'a>> {
    let TracedFault { position, event: fault } = trace.data_loss(range.clone())?;
    let name = trace.name(client);
    let at = trace.time(position);
    let consequence = if trace.header.uses_quorum() {
        tr!(", which left {name} without a majority of the nodes", name)
    } else {
        Text::default()
    };
    let mut later = trace.faults(position..NEVER);
    let recovery = later.find(|later| matches!(later.event, FaultEvent::Promoted { .. } | FaultEvent::Up { .. }));
    Some(match (fault, recovery) {
        (FaultEvent::Evicted { node, key }, _) => {
            let claim = Statement::new(
                tr!(
                    "{node} evicted the key \"{key}\" at {at}, while {name} was using the lock{consequence}.",
                    node = names::node(trace.header, *node),
                    key = names::shorten(key),
                    at,
                    name,
                    consequence
                ),
                tr!(
                    "{node} evicted {name}'s lock{consequence}.",
                    node = names::node(trace.header, *node),
                    name,
                    consequence
                ),
            );
            CauseKind::Eviction.at(position, claim).naming([position])
        }
        // A crash that a promotion ended, rather than a restart, counts as a failover.
        (_, Some(TracedFault { position: promoted, event: FaultEvent::Promoted { node } })) => {
            describe_failover(trace, client, *node, range.start..position).naming([promoted])
        }
        _ => {
            let crashes = crashes_with_vote(trace, client, range, position);
            let machines = crashes.iter().map(|crash| names::machine(trace.header, crash.event.machines().0));
            let node = Vec::from_iter(machines);
            let claim = Statement::new(
                tr!(
                    "{node} went down at {at} and did not keep {name}'s lock{consequence}.",
                    node,
                    at,
                    name,
                    consequence
                ),
                tr!("{node} went down and lost {name}'s lock{consequence}.", node, name, consequence),
            );
            CauseKind::Restart.at(position, claim).naming(crashes.iter().map(|crash| crash.position))
        }
    })
}

/// Returns the crash at `last` and, on a quorum, the last crash within `range` of each other node that lost a vote for
/// `client`. A majority is rarely lost with one node.
fn crashes_with_vote<'a>(
    trace: &Trace<'a>,
    client: ClientId,
    range: Range<usize>,
    last: usize,
) -> Vec<TracedFault<'a>> {
    let acquire = trace.operation_at(client, range.start).map_or(range.start, |operation| operation.start);
    let crashes = trace.faults(range).filter_map(|fault| {
        let FaultEvent::Down { node } = *fault.event else { return None };
        let had_vote = trace.calls_of(client, acquire..fault.position).any(|call| call.wrote && call.node == node);
        let mut later = trace.faults(fault.position..NEVER).map(|later| later.event);
        let restart = later.find(|later| matches!(later, FaultEvent::Up { node: other, .. } if *other == node));
        let has_kept_data = matches!(restart, Some(FaultEvent::Up { data_kept: true, .. }));
        (fault.position == last || (trace.header.uses_quorum() && had_vote && !has_kept_data)).then_some((node, fault))
    });
    BTreeMap::from_iter(crashes).into_values().collect()
}

/// Says what had become of the lock on `replica`. `range` runs from the lock's creation to the failover.
fn describe_failover<'a>(trace: &Trace<'a>, client: ClientId, replica: NodeId, range: Range<usize>) -> TracedCause<'a> {
    let is_clock_ahead = trace.clock_offset(Machine::Node(replica), range.end) > 0;
    let state = match replica_copy(trace, client, replica, range.clone()) {
        ReplicaCopy::Gone { at, change: KeyChange::Expired } => tr!("had reached it but had expired there at {at}", at),
        ReplicaCopy::Gone { at, .. } => tr!("had reached it but was lost there at {at}", at),
        _ if is_clock_ahead => tr!("was not valid on that server, whose clock was ahead"),
        ReplicaCopy::Arrived => tr!("had reached it but was no longer valid there"),
        ReplicaCopy::Missing => tr!("had not been replicated to it"),
    };
    let claim = Statement::new(
        tr!(
            "The failover at {at} promoted {node}, and {name}'s lock {state}.",
            at = trace.time(range.end),
            node = names::node(trace.header, replica),
            name = trace.name(client),
            state
        ),
        tr!(
            "The failover promoted {node}, and {name}'s lock {state}.",
            node = names::node(trace.header, replica),
            name = trace.name(client),
            state
        ),
    );
    CauseKind::Failover.at(range.end, claim)
}

/// What became of a write on a replica.
enum ReplicaCopy {
    Missing,
    Arrived,
    /// It arrived, and was removed again.
    Gone {
        at: Time,
        change: KeyChange,
    },
}

/// Follows the first record that `client` wrote within `range` to `replica`.
fn replica_copy(trace: &Trace, client: ClientId, replica: NodeId, range: Range<usize>) -> ReplicaCopy {
    let mut first_write = None;
    let mut arrived_key = None;
    let mut copy = ReplicaCopy::Missing;
    for (position, kind) in trace.events(range) {
        let EventKind::Key { node, key, record, by, change } = kind else { continue };
        match record {
            Some(record) if *node != replica && *by == Some(client) => {
                first_write.get_or_insert((key, &record.value));
            }
            Some(record) if *node == replica && first_write == Some((key, &record.value)) => {
                arrived_key = Some(key);
                copy = ReplicaCopy::Arrived;
            }
            None if *node == replica && arrived_key == Some(key) => {
                copy = ReplicaCopy::Gone { at: trace.time(position), change: *change };
            }
            _ => {}
        }
    }
    copy
}
