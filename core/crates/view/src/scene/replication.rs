//! The replication of lock keys. A history records only its effect on a replica, so the messages are inferred.
//!
//! They are inferred from the scene's bars: a master's bar starts when it grants the key, and a replica's bar starts
//! when the copy arrives. A bar's row identifies the lock, and its tone (color) the holder.

use std::collections::BTreeSet;

use locklab_history::{Header, NodeRole};

use super::{Bar, BarKind, Element, LaneId, LaneOwner, MarkKind, Point, Scene, Tone};

/// A lock key that a master granted, on its way to one replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicatedKey {
    /// The master's lane.
    pub source: LaneId,
    /// The replica's lane.
    pub target: LaneId,
    /// The point at which the master granted the key.
    pub sent: Point,
    /// The arrival of the key, or else the loss of the lease.
    pub until: Point,
    /// Whether the lease was lost without the key having reached this replica.
    pub is_lost: bool,
    /// The holder's color.
    pub tone: Tone,
}

/// Returns the replications that arrived or were lost. The others were still under way when the run ended.
pub(super) fn find(scene: &Scene, header: &Header) -> Vec<ReplicatedKey> {
    if !header.has_role(NodeRole::Replica) {
        return Vec::new();
    }
    let shard = |lane: LaneId| match scene.lanes[usize::from(lane.0)].owner {
        LaneOwner::Node(node) if header.nodes[usize::from(node.0)].role != NodeRole::Sentinel => {
            Some(header.shard_of(node))
        }
        _ => None,
    };
    let losses: BTreeSet<_> =
        scene.marks.iter().filter(|mark| mark.kind == MarkKind::Lost).map(|mark| (mark.lane, mark.at)).collect();
    // A lease whose first event belongs to a mark was not granted: a new master inherited it at its promotion.
    let is_granted = |bar: &Bar| !matches!(scene.owners.get(bar.from.event as usize), Some(Element::Mark(_)));
    let mut replications = Vec::new();
    for (index, lease) in scene.bars.iter().enumerate().filter(|(_, bar)| bar.kind == BarKind::Lease && is_granted(bar))
    {
        // The copies of this key are the holder's later bars for the same lock, up to its next grant.
        let same_holder = scene.bars[index + 1..].iter().filter(|bar| (bar.row, bar.tone) == (lease.row, lease.tone));
        let copies = same_holder.take_while(|bar| bar.kind != BarKind::Lease || !is_granted(bar));
        let lanes = (0..scene.lanes.len() as u16).map(LaneId);
        for target in lanes.filter(|lane| *lane != lease.lane && shard(*lane) == shard(lease.lane)) {
            let (until, is_lost) = match copies.clone().find(|copy| copy.lane == target) {
                Some(copy) => (copy.from, false),
                None if losses.contains(&(lease.lane, lease.until)) => (lease.until, true),
                None => continue,
            };
            let (source, sent, tone) = (lease.lane, lease.from, lease.tone);
            replications.push(ReplicatedKey { source, target, sent, until, is_lost, tone });
        }
    }
    replications
}
