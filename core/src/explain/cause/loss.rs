//! Explains why the lock service lost a lease.

use std::ops::Range;

use super::{CauseKind, Finding, expiry};
use crate::explain::names;
use crate::explain::trace::Trace;
use crate::history::{EventKind, FaultEvent, KeyChange, Lease, Machine, NEVER, Phase};
use crate::i18n::Text;
use crate::tr;
use crate::wire::{ClientId, NodeId};

/// Explains a lease that ended without a command and before its expiry.
pub fn lost<'a>(trace: &Trace<'a>, lease: &Lease) -> Finding<'a> {
    let creator = trace.creator(lease);
    // The fault can be recorded after its effect, at the same instant.
    let end = trace.history.events.partition_point(|event| event.at <= trace.time(lease.end));
    let start = creator.map_or(lease.start, |call| call.executed);
    let finding = server_fault(trace, lease.holder, start..end).unwrap_or_else(|| {
        let claim = tr!(
            "{name}'s lock ended with its session at {at}, but {name} went on working.",
            name = trace.name(lease.holder),
            at = trace.time(lease.end)
        );
        CauseKind::CutOff.at(lease.end, claim)
    });
    let entered = trace.hold_at(lease.holder, Some(lease.lock), lease.end).map_or(start, |hold| hold.entered);
    let confirmation = trace.last_attempt(lease.holder, Phase::Acquire, start..entered);
    finding.citing(creator).citing(confirmation.into_iter().filter(|_| !trace.header.uses_quorum()))
}

/// Blames the last fault within `range` that can destroy what `client` stored.
pub fn server_fault<'a>(trace: &Trace<'a>, client: ClientId, range: Range<usize>) -> Option<Finding<'a>> {
    let name = trace.name(client);
    let consequence = match trace.header.uses_quorum() {
        true => tr!(", which left {name} without a majority", name),
        false => Text::default(),
    };
    trace.faults(range.clone()).rev().find_map(|(position, fault)| match fault {
        FaultEvent::Promoted { node } => Some(failover(trace, client, *node, range.start..position)),
        FaultEvent::Down { node } => {
            let mut later = trace.faults(position..NEVER).map(|(_, fault)| fault);
            let recovery = later.find(|fault| matches!(fault, FaultEvent::Promoted { .. } | FaultEvent::Up { .. }));
            if let Some(FaultEvent::Promoted { node }) = recovery {
                return Some(failover(trace, client, *node, range.start..position));
            }
            let claim = tr!(
                "{node} went down at {at} and did not keep {name}'s lock{consequence}.",
                node = names::node(trace.header, *node),
                at = trace.time(position),
                name,
                consequence
            );
            Some(CauseKind::Restart.at(position, claim))
        }
        FaultEvent::Evicted { node, key } => {
            let claim = tr!(
                "{node} evicted the key \"{key}\" at {at}, while {name} was using the lock{consequence}.",
                node = names::node(trace.header, *node),
                key = names::shorten(key),
                at = trace.time(position),
                name,
                consequence
            );
            Some(CauseKind::Eviction.at(position, claim))
        }
        _ => None,
    })
}

/// Says what had become of the lock on `replica`. `range` runs from the lock's creation to the failover.
fn failover<'a>(trace: &Trace<'a>, client: ClientId, replica: NodeId, range: Range<usize>) -> Finding<'a> {
    let (mut written, mut arrived, mut gone) = (Vec::new(), None, None);
    for (position, kind) in trace.events(range.clone()) {
        let EventKind::Key { node, key, record, by, change } = kind else { continue };
        match record.as_ref().map(|record| (key, &record.value)) {
            Some(entry) if *node != replica && *by == Some(client) => written.push(entry),
            Some(entry) if *node == replica && written.first() == Some(&entry) => (arrived, gone) = (Some(key), None),
            None if *node == replica && arrived == Some(key) => gone = Some((trace.time(position), *change)),
            _ => {}
        }
    }
    let state = match gone {
        Some((at, KeyChange::Expired)) => {
            tr!("had reached it but had expired there at {at}", at)
        }
        Some((at, _)) => tr!("had reached it but was lost there at {at}", at),
        None if expiry::clock_offset(trace, Machine::Node(replica), range.end) > 0 => {
            tr!("was not valid on that server, whose clock was ahead")
        }
        None if arrived.is_some() => {
            tr!("had reached it but was no longer valid there")
        }
        None => tr!("had not been replicated to it"),
    };
    let claim = tr!(
        "The failover at {at} promoted {node}, and {name}'s lock {state}.",
        at = trace.time(range.end),
        node = names::node(trace.header, replica),
        name = trace.name(client),
        state
    );
    CauseKind::Failover.at(range.end, claim)
}

/// Detects an acquire on several servers that stored the lock where it no longer counted when the acquire returned.
pub fn lost_vote<'a>(trace: &Trace<'a>, client: ClientId, acquire: Range<usize>) -> Option<Finding<'a>> {
    let last_round = trace.calls(client, Phase::Acquire, acquire.clone()).rev().take(trace.header.nodes.len());
    let votes: Vec<_> = last_round.filter(|call| call.wrote && trace.header.nodes.len() > 1).collect();
    if !trace.header.uses_quorum() {
        let vote = *votes.first()?;
        let promoted = trace.faults(0..acquire.end).rev().find_map(|(position, fault)| match fault {
            FaultEvent::Promoted { node } => Some((position, *node)),
            _ => None,
        });
        let (position, node) = promoted.filter(|(_, node)| *node != vote.node)?;
        return Some(failover(trace, client, node, vote.executed..position).citing([vote]));
    }
    votes.into_iter().find_map(|vote| {
        let (position, change) = trace.events(vote.executed..acquire.end).find_map(|(position, kind)| match kind {
            EventKind::Key { node, record: None, by: None, change, .. } if *node == vote.node => {
                Some((position, *change))
            }
            _ => None,
        })?;
        let claim = tr!(
            "{name} counted a key towards its majority that had expired at {at}, before the acquire returned.",
            name = trace.name(client),
            at = trace.time(position)
        );
        let finding = match change {
            KeyChange::Expired => CauseKind::Delay.at(position, claim),
            _ => server_fault(trace, client, vote.executed..position)?,
        };
        Some(finding.citing([vote]))
    })
}
