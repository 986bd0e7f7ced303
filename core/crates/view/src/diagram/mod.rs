//! The state of a run at one instant, as a picture: servers on top, clients in the middle and the resource below.
//!
//! The layout depends only on the run, so nothing jumps during playback. `style.css` extends the timeline's
//! style sheet.

mod cards;
mod draw;
mod links;

pub use cards::{Card, Row};

use std::collections::{BTreeMap, BTreeSet};

use locklab_explain::names;
use locklab_history::wire::{ClientId, NodeId};
use locklab_history::{Header, NodeRole};
use locklab_i18n::{Text, tr};

use super::{PlaybackStep, Point, Scene, Snapshot};

/// The machines of a run and the messages between them, at one instant.
#[derive(Clone, Copy, Debug)]
pub struct Diagram<'r> {
    /// The history's header.
    pub header: &'r Header,
    /// The run's timeline.
    pub scene: &'r Scene,
    /// The state to show.
    pub snapshot: &'r Snapshot,
    /// The row of the timeline that playback has reached. Its request is drawn even if it arrived in no time.
    pub step: Option<&'r PlaybackStep>,
    /// The indices of the events that the picture is about, if any. Their requests are drawn instead of that of `step`.
    pub focus: &'r [u32],
    /// The number of records to leave room for on each server; see [`super::Snapshots::max_records`].
    pub max_records: usize,
}

impl Diagram<'_> {
    /// Describes the picture in sentences, for screen readers.
    pub fn describe(&self) -> Vec<Text> {
        let machines = self
            .snapshot
            .lines(self.header)
            .into_iter()
            .map(|line| tr!("{name}: {state}", name = line.name, state = line.state()));
        let links = self.links().into_iter().filter_map(|link| link.describe(self.header));
        self.alarm().into_iter().chain([self.heading()]).chain(machines).chain(links).collect()
    }

    /// Returns the clients that are violating mutual exclusion at this instant.
    fn concurrent_holders(&self) -> BTreeSet<ClientId> {
        let now = Point { time: self.snapshot.at, event: self.snapshot.events as u32 };
        let overlaps = self.scene.highlights.iter().filter(|highlight| highlight.is_overlap_at(self.scene, now));
        overlaps.flat_map(|overlap| overlap.clients.iter().copied()).collect()
    }

    /// Names the concurrent holders, if there are any. The picture shows this in place of its heading.
    fn alarm(&self) -> Option<Text> {
        let names: Vec<_> = self.concurrent_holders().into_iter().map(|id| names::client(self.header, id)).collect();
        match names.len() {
            0 | 1 => None,
            2 => Some(tr!("{names} are both in the critical section", names)),
            _ => Some(tr!("{names} are all in the critical section", names)),
        }
    }

    /// States who holds the lock according to the lock service, or each client's share of a quorum.
    fn heading(&self) -> Text {
        if self.header.untracked().is_some() {
            return tr!("The holder is unknown");
        }
        let masters = self.split_brain_masters();
        if !masters.is_empty() {
            return tr!("Split brain: {masters} are masters", masters);
        }
        let votes = self.votes();
        if !votes.is_empty() {
            let total = self.header.nodes.len() as u64;
            let counts = votes
                .iter()
                .map(|(client, count)| Text::same(format!("{} {count}/{total}", names::client(self.header, *client))));
            return tr!(
                "Nodes held: {counts} (majority: {majority})",
                counts = Text::join_clauses(counts),
                majority = total / 2 + 1
            );
        }
        let holders: BTreeSet<ClientId> = self.snapshot.leases.iter().map(|lease| lease.holder).collect();
        let name = |id: &ClientId| names::client(self.header, *id);
        match holders.is_empty() {
            true if !self.header.guarantees.exclusion => tr!("No lock"),
            true => tr!("No client holds the lock"),
            false if self.header.locks.len() > 1 => Text::join_clauses(
                holders.iter().map(|id| tr!("{name} holds {keys}", name = name(id), keys = self.keys_held_by(*id))),
            ),
            false => tr!("Lock held by {holders}", holders = holders.iter().map(name).collect::<Vec<_>>()),
        }
    }

    fn keys_held_by(&self, client: ClientId) -> Vec<&str> {
        let leases = self.snapshot.leases.iter().filter(|lease| lease.holder == client);
        leases.filter_map(|lease| Some(&*self.header.locks.get(usize::from(lease.lock.0))?.key)).collect()
    }

    /// Returns the names of the old and the new master if both are running, and nothing otherwise.
    fn split_brain_masters(&self) -> Vec<String> {
        let nodes = (0..=u8::MAX).map(NodeId).take(self.header.nodes.len());
        let pair = nodes.filter(|id| self.is_replaced_master(*id)).find_map(|old| {
            let new = self.snapshot.faults.master(old).filter(|new| !self.snapshot.is_down(*new))?;
            Some([old, new].map(|id| names::node(self.header, id)))
        });
        pair.map(Vec::from).unwrap_or_default()
    }

    /// Returns whether a server still acts as the master although a failover has promoted another.
    fn is_replaced_master(&self, id: NodeId) -> bool {
        let is_master = !self.snapshot.nodes[usize::from(id.0)].is_replica && !self.is_sentinel(id);
        is_master && !self.snapshot.is_down(id) && self.snapshot.faults.has_other_master(id)
    }

    fn is_sentinel(&self, id: NodeId) -> bool {
        self.header.nodes[usize::from(id.0)].role == NodeRole::Sentinel
    }

    /// Counts the nodes that store each client's key, if the run has one lock and a quorum decides its holder.
    fn votes(&self) -> BTreeMap<ClientId, usize> {
        let mut votes = BTreeMap::new();
        if let [lock] = &self.header.locks[..]
            && self.header.uses_quorum()
        {
            for owner in self.snapshot.nodes.iter().filter_map(|node| node.records.get(&lock.key)?.created_by) {
                *votes.entry(owner).or_default() += 1;
            }
        }
        votes
    }
}
