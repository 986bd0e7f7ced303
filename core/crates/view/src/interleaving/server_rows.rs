//! The rows that belong to no client: faults of the servers and the network, and leases that change by themselves.

use std::sync::Arc;

use locklab_checker::IneffectiveFault;
use locklab_explain::fault_wording::FaultWording;
use locklab_explain::names;
use locklab_history::time::Time;
use locklab_history::wire::{ClientId, LockId, NodeId, Record};
use locklab_history::{
    ActiveFault, CellId, EndReason, EventKind, FaultEvent, GrantEnd, GrantEvent, KeyChange, Machine, StoredValue,
};
use locklab_i18n::{Localize, Text, tr};

use super::Row;
use super::builder::Builder;
use crate::Style;
use crate::scene::{key_changed, run_ended, value};

impl Builder<'_> {
    pub(super) fn on_server_event(&mut self, kind: &EventKind) {
        let text = match kind {
            EventKind::Fault(fault) if self.on_process_fault(fault) => None,
            EventKind::Fault(fault) => {
                if let Some(text) = self.fault(fault) {
                    self.push_server_row(text).style = Style::Fault;
                }
                None
            }
            EventKind::Grant { lock, event } => self.lease_change(*lock, event),
            EventKind::Clock { machine, offset }
                if *offset != 0 && self.state.faults.last_change() != Some(self.state.now) =>
            {
                let (name, offset) = (names::machine(self.header, *machine), names::clock_offset(*offset));
                (self.state.now == Time::START).then(|| tr!("{name}'s clock is off by {offset}", name, offset))
            }
            EventKind::Stored { cell, value } => Some(self.stored(*cell, value.as_ref())),
            EventKind::IneffectiveFault { .. } => IneffectiveFault::of(kind, self.header).map(|fault| fault.reason),
            EventKind::End(reason) if *reason != EndReason::Idle => Some(run_ended(*reason)),
            _ => None,
        };
        if let Some(text) = text {
            self.push_server_row(text);
        }
    }

    /// Adds a row, or a clause to the last one if that is about the servers at this instant.
    fn push_server_row(&mut self, text: Text) -> &mut Row {
        match self.rows.last_mut().filter(|row| row.client.is_none() && row.at == self.state.now) {
            Some(row) if row.text == text || row.notes.contains(&text) => {}
            Some(row) => row.notes.push(text),
            None => self.rows.push(Row::new(self.history, self.event, None, text)),
        }
        self.rows.last_mut().expect("there is a row by now")
    }

    fn fault(&self, fault: &FaultEvent) -> Option<Text> {
        let text = FaultWording::new(self.header, fault).present;
        Some(match *fault {
            FaultEvent::Partitioned { from, silent, .. } => {
                let (name, peers) = (names::machine(self.header, from), self.peers(fault)?);
                match silent {
                    true => tr!("all packets between {name} and {peers} are dropped", name, peers),
                    false => tr!("{name} is cut off from {peers}", name, peers),
                }
            }
            FaultEvent::Healed { from, .. } => {
                tr!(
                    "{name} reaches {peers} again",
                    name = names::machine(self.header, from),
                    peers = self.peers(fault)?
                )
            }
            FaultEvent::Operator { ref command, .. }
                if self.requests.all.first().is_none_or(|it| it.sent > self.event) =>
            {
                tr!("initial data: {command}", command = names::command(self.header, command, None))
            }
            FaultEvent::Promoted { node } => {
                self.inherited_keys(node).fold(text, |text, effect| tr!("{text}; {effect}", text, effect))
            }
            _ => text,
        })
    }

    /// Names the other sides of all the partitions that begin or end with `fault`, if that is the first of them.
    fn peers(&self, fault: &FaultEvent) -> Option<Text> {
        let peer = |event: &locklab_history::Event| -> Option<Machine> {
            let EventKind::Fault(other) = &event.kind else { return None };
            let is_alike = std::mem::discriminant(other) == std::mem::discriminant(fault);
            other
                .machines()
                .1
                .filter(|_| is_alike && other.machines().0 == fault.machines().0 && event.at == self.state.now)
        };
        let (before, rest) = self.history.events.split_at(self.event);
        let peers = Vec::from_iter(rest.iter().map_while(peer).map(|machine| names::machine(self.header, machine)));
        let list = |language| Text::list(peers.iter().map(|it| it.in_language(language))).localize(language);
        before.last().and_then(peer).is_none().then(|| Text::from_fn(list))
    }

    /// Says whether a new master has the key of each client that got the lock from the old one, and still counts on it.
    fn inherited_keys(&self, master: NodeId) -> impl Iterator<Item = Text> {
        self.state.iter_clients().filter_map(move |(client, state)| {
            let lease = self.leases.iter().rfind(|lease| lease.holder == client && lease.start < self.event)?;
            let arrival = |node| self.keys.arrivals.get(&(node, client)).filter(|at| **at >= lease.terms[0].since);
            arrival(self.state.faults.master(master)?)
                .filter(|_| lease.end > self.event || !state.sections.is_empty())?;
            let name = self.header.client_name(client);
            Some(match arrival(master) {
                _ if self.keys.count(client, self.state.now, |node| node == master) > 0 => {
                    tr!("it has {name}'s key", name)
                }
                Some(_) => tr!("it no longer has {name}'s key", name),
                None => tr!("it never got {name}'s key", name),
            })
        })
    }

    /// Describes a change of a lease that no command of the lock has made.
    fn lease_change(&self, lock: LockId, change: &GrantEvent) -> Option<Text> {
        let (whole, before) = (self.leases.find(lock, change.grant())?, self.state.leases.find(lock, change.grant()));
        let name = self.header.client_name(whole.holder);
        let lease = match self.header.locks.len() {
            1 => tr!("{name}'s lease", name),
            _ => tr!("{name}'s lease on {key}", name, key = self.header.locks[usize::from(lock.0)].key),
        };
        Some(match *change {
            // A client that is there to get the lock has a row of its own.
            GrantEvent::Granted { holder, dead_entry, .. } => {
                let is_away = [ActiveFault::Paused(holder), ActiveFault::Crashed(holder)]
                    .map(|it| self.state.faults.contains(it));
                (dead_entry.is_some() || is_away.contains(&true) || self.is_whole())
                    .then(|| tr!("the lock passes to {name}", name))?
            }
            GrantEvent::ExpiryChanged { expires_at, .. } => {
                let (old, new) = (before?.expiry(), expires_at?);
                let is_moved = old.since(new) + new.since(old) > self.requests.prompt() && new > self.state.now;
                is_moved.then(|| tr!("{lease} now expires at {time}", lease, time = self.time(new)))?
            }
            GrantEvent::Ended { reason: GrantEnd::Expired, .. }
                if self.header.has_watchdog && self.state.section(whole.holder, lock).is_some() =>
            {
                match whole.terms[1..]
                    .iter()
                    .rfind(|term| term.by == Some(whole.holder) && self.requests.is_late(whole.start, term.position))
                {
                    Some(term) => {
                        tr!("{lease} expires, with no renewal since {time}", lease, time = self.time(term.since))
                    }
                    None => tr!("{lease} expires, with no renewal", lease),
                }
            }
            GrantEvent::Ended { reason: GrantEnd::Expired, .. } => tr!("{lease} expires", lease),
            GrantEvent::Ended { reason: GrantEnd::Lost, .. } => tr!("{lease} is lost", lease),
            GrantEvent::Ended { reason: GrantEnd::Removed, .. } => tr!("{lease} ends", lease),
        })
    }

    /// Follows the keys. One that a holder loses on a node of a quorum has a row.
    pub(super) fn on_key_change(
        &mut self,
        node: NodeId,
        key: &Arc<str>,
        change: KeyChange,
        record: Option<&Record>,
        is_by_command: bool,
    ) {
        if self.header.is_side_key(key) {
            return;
        }
        let now = self.state.now;
        let before = self.keys.present.remove(&(node, key.clone()));
        if let Some((record, creator)) = record.and_then(|record| Some((record, record.created_by?))) {
            self.keys.present.insert((node, key.clone()), (creator, record.expires_at.unwrap_or(Time::NEVER)));
            self.keys.arrivals.insert((node, creator), now);
        }
        if is_by_command || change == KeyChange::Changed {
            return;
        }
        let place = names::node(self.header, node);
        let needs_key = |client: &ClientId| {
            self.state.client(*client).is_some_and(|state| !state.sections.is_empty() || state.waiting.is_some())
        };
        let holder = before.map(|(creator, _)| creator).filter(|it| self.header.uses_quorum() && needs_key(it));
        let kept = holder.map_or(0, |holder| self.keys.count(holder, now + self.requests.prompt(), |_| true));
        // If all keys run out together, the end of the lease says so.
        if let Some(holder) = holder.filter(|_| kept > 0 || self.state.faults.last_change() == Some(now)) {
            let (name, total) = (self.header.client_name(holder), self.header.independent_nodes() as u64);
            let [tally, outdated] =
                [kept, kept + 1].map(|kept| tr!("{name} keeps {kept} of {total}", name, kept, total));
            if change == KeyChange::Expired {
                self.push_server_row(tr!("{name}'s key expires on {place}", name, place));
            }
            // A client that is still acquiring may have yet to ask the other nodes.
            if self.state.client(holder).is_some_and(|state| state.waiting.is_none()) {
                self.push_server_row(tally).notes.retain(|note| *note != outdated);
            }
        } else if self.is_whole() && self.header.nodes.len() > 1 {
            self.push_server_row(key_changed(&place, &names::shorten(key), change));
        }
    }

    fn stored(&self, cell: CellId, stored: Option<&StoredValue>) -> Text {
        let (is_volatile, cell) = (self.header.resource_of(cell).kind.is_volatile(), self.header.cell_name(cell));
        match stored {
            Some(stored) if is_volatile && stored.value.is_empty() => {
                tr!("the entry \"{cell}\" is no longer cached", cell)
            }
            Some(stored) => tr!("the stored value of {cell} is now {value}", cell, value = value(&stored.value)),
            None => tr!("the stored value of {cell} cannot be read", cell),
        }
    }
}
