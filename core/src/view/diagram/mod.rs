//! The state of a run at one instant, as a picture: servers on top, clients in the middle and the resource below.
//!
//! The layout depends only on the run, so nothing jumps while the cursor moves. `style.css` extends the timeline's
//! style sheet.

mod cards;
mod draw;
mod links;

use std::collections::BTreeMap;

use super::{Scene, Snapshot, Step};
use crate::explain::names;
use crate::history::Header;
use crate::i18n::Text;
use crate::tr;
use crate::wire::ClientId;

/// The machines of a run and the messages between them, at one instant.
#[derive(Clone, Copy, Debug)]
pub struct Diagram<'r> {
    /// The history's header.
    pub header: &'r Header,
    /// The run's timeline.
    pub scene: &'r Scene,
    /// The state to show.
    pub snapshot: &'r Snapshot,
    /// The most recent playback step. Its request is shown even if it has no latency.
    pub step: Option<&'r Step>,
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
        [self.heading()].into_iter().chain(machines).chain(links).collect()
    }

    /// States who holds the lock according to the lock service, or each client's share of a quorum.
    fn heading(&self) -> Text {
        if self.header.untracked().is_some() {
            return tr!("The holder is unknown");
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
        let mut holders: Vec<String> =
            self.snapshot.leases.iter().map(|lease| names::client(self.header, lease.holder)).collect();
        holders.sort_unstable();
        holders.dedup();
        match holders.is_empty() {
            true => tr!("No client has a lease"),
            false => tr!("Lease held by {holders}", holders),
        }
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
