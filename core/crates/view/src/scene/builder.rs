//! A scene (a timeline) under construction, with the operations that add its marks (instants) and bars (intervals).

use std::collections::BTreeMap;

use locklab_history::time::Time;
use locklab_history::wire::{ClientId, LockId, NodeId};
use locklab_history::{ActiveFault, ActiveFaults, GrantId, Header, History, LeaseIndex, Machine};
use locklab_i18n::Text;

use super::lanes::{lane_of, lanes};
use super::{
    Bar, BarKind, Element, Highlight, LaneId, LaneOwner, Mark, MarkKind, Outline, Point, Prominence, Scene, Tone,
};
use crate::requests::Requests;

/// Identifies a bar that a later event will close.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum BarKey {
    Waiting(ClientId, LockId),
    /// A critical section. The number counts the client's critical sections from 1.
    Section(ClientId, LockId, u32),
    Work(ClientId),
    Lease(LockId, GrantId),
    /// A lock's key on one server. The number is the lock's index.
    Record(NodeId, u8),
    Fault(ActiveFault),
    Clock(Machine),
}

pub(super) struct Builder<'h> {
    pub(super) history: &'h History,
    pub(super) header: &'h Header,
    pub(super) scene: Scene,
    /// The index of each bar that has not ended yet.
    pub(super) open: BTreeMap<BarKey, u32>,
    pub(super) leases: LeaseIndex,
    /// The faults after the current event.
    pub(super) faults: ActiveFaults,
    /// The index of the mark for each successful acquire, until the client's entry takes that mark over.
    pub(super) acquired: BTreeMap<(ClientId, LockId), u32>,
    /// The lock shown on each row of a client's lane.
    pub(super) rows: BTreeMap<ClientId, Vec<LockId>>,
    /// The shard of the latest key change or failover. A grant names no server, so its lease is drawn on this shard.
    pub(super) changed_shard: NodeId,
    /// The point and the new master of a failover whose surviving leases have not yet moved to that master's lane.
    pub(super) pending_failover: Option<(Point, NodeId)>,
    pub(super) requests: Requests<'h>,
    /// The exchange that shows each request that was sent, by the request's index.
    pub(super) exchanges: BTreeMap<usize, u32>,
    /// Why the operation that a client has not finished yet was turned away, such as "sold out".
    pub(super) refusals: BTreeMap<ClientId, Text>,
}

impl<'h> Builder<'h> {
    pub(super) fn new(history: &'h History, highlights: Vec<Highlight>) -> Builder<'h> {
        let header = &history.header;
        let scene = Scene {
            title: header.title.clone(),
            lock: header.lock.clone(),
            end: history.events.last().map_or(Time::START, |event| event.at),
            lanes: lanes(history),
            bars: Vec::new(),
            marks: Vec::new(),
            exchanges: Vec::new(),
            fans: Vec::new(),
            replications: Vec::new(),
            row_locks: Vec::new(),
            folds: Vec::new(),
            highlights,
            times: history.events.iter().map(|event| event.at).collect(),
            owners: Vec::with_capacity(history.events.len()),
            cited: Vec::new(),
            outline: Outline::default(),
            has_round_times: false,
            shared_axis: None,
        };
        Builder {
            history,
            header,
            scene,
            open: BTreeMap::new(),
            leases: LeaseIndex::new(history),
            faults: ActiveFaults::new(header),
            acquired: BTreeMap::new(),
            rows: BTreeMap::new(),
            changed_shard: NodeId(0),
            pending_failover: None,
            requests: Requests::new(history),
            exchanges: BTreeMap::new(),
            refusals: BTreeMap::new(),
        }
    }

    pub(super) fn add_note(
        &mut self,
        owner: LaneOwner,
        at: Point,
        prominence: Prominence,
        description: Text,
    ) -> Element {
        self.add_mark(owner, at, MarkKind::Note, Tone::Plain, prominence, Text::default(), description)
    }

    #[expect(clippy::too_many_arguments, reason = "one for each field of a mark")]
    pub(super) fn add_mark(
        &mut self,
        owner: LaneOwner,
        at: Point,
        kind: MarkKind,
        tone: Tone,
        prominence: Prominence,
        label: Text,
        description: Text,
    ) -> Element {
        let lane = self.lane(owner);
        self.scene.marks.push(Mark { lane, row: 0, at, kind, tone, prominence, label, description });
        Element::Mark(self.scene.marks.len() as u32 - 1)
    }

    /// Starts a bar, after ending any open bar with the same key.
    #[expect(clippy::too_many_arguments, reason = "one for each field of a bar")]
    pub(super) fn open(
        &mut self,
        key: BarKey,
        owner: LaneOwner,
        row: u8,
        kind: BarKind,
        client: Option<ClientId>,
        from: Point,
        label: Text,
        description: Text,
    ) -> Element {
        self.close(key, from);
        let lane = self.lane(owner);
        let rows = &mut self.scene.lanes[usize::from(lane.0)].rows;
        *rows = (*rows).max(row.saturating_add(1));
        let (index, note) = (self.scene.bars.len() as u32, Text::default());
        let tone = match (client, key) {
            (Some(client), _) => Tone::Client(client),
            (None, BarKey::Fault(_) | BarKey::Clock(_)) => Tone::Fault,
            (None, _) => Tone::Plain,
        };
        self.scene.bars.push(Bar {
            lane,
            row,
            kind,
            client,
            tone,
            from,
            until: from,
            open: false,
            expiries: Vec::new(),
            label,
            note,
            description,
        });
        self.open.insert(key, index);
        Element::Bar(index)
    }

    /// Records the expiry of the lease or the key that an open bar shows.
    pub(super) fn set_expiry(&mut self, key: BarKey, at: Point, expiry: Option<Time>) {
        if let Some(index) = self.open.get(&key) {
            self.scene.bars[*index as usize].expiries.push((at, expiry));
        }
    }

    pub(super) fn close(&mut self, key: BarKey, at: Point) {
        if let Some(index) = self.open.remove(&key) {
            self.scene.bars[index as usize].until = at;
        }
    }

    pub(super) fn lane(&self, owner: LaneOwner) -> LaneId {
        lane_of(&self.scene.lanes, owner)
    }
}
