//! Builds a [`Scene`] (a timeline) in one pass, assigning each event to a new or existing [`Element`]: a bar for an
//! interval, a mark for an instant, or an exchange for a request with its reply.

use locklab_checker::IneffectiveFault;
use locklab_history::{EndReason, Event, EventKind, History};
use locklab_i18n::{Text, tr};

use super::builder::Builder;
use super::{Element, Highlight, LaneOwner, MarkKind, Point, Prominence, Scene, Tone, fan, fold, replication};
use super::{meaning, messages, row_lock};
use crate::highlight;

/// Builds the scene for `history`. `highlights` are the violations to show; see [`Highlight::from_report`].
pub fn scene(history: &History, highlights: Vec<Highlight>) -> Scene {
    let mut builder = Builder::new(history, highlights);
    for (index, event) in history.events.iter().enumerate() {
        let point = Point { time: event.at, event: index as u32 };
        let owner = builder.add_event(point, event);
        builder.scene.owners.push(owner);
    }
    builder.finish()
}

impl Builder<'_> {
    fn finish(mut self) -> Scene {
        let end = Point { time: self.scene.end, event: self.history.events.len() as u32 };
        for (_, index) in std::mem::take(&mut self.open) {
            let bar = &mut self.scene.bars[index as usize];
            bar.until = end;
            bar.open = true;
        }
        self.scene.replications = replication::find(&self.scene, self.header);
        self.scene.row_locks = row_lock::row_locks(self.history);
        for (index, meaning) in meaning::find(&self.scene, self.history, &self.requests) {
            self.describe(index, Some(meaning));
        }
        fan::group(&mut self.scene, self.history);
        fold::fold(&mut self.scene, self.history);
        highlight::anchor_to_events(&mut self.scene);
        highlight::name_waiters(&mut self.scene);
        self.scene.outline = self.outline();
        self.scene
    }

    fn add_event(&mut self, point: Point, event: &Event) -> Element {
        // The key, grant, fault and clock events at the instant of a promotion decide which leases survive it. After
        // the last of them, move the survivors to the new master's lane.
        let is_failover_effect = matches!(
            event.kind,
            EventKind::Key { .. }
                | EventKind::Grant { .. }
                | EventKind::Fault(_)
                | EventKind::Clock { .. }
                | EventKind::Stored { .. }
        );
        if let Some((promoted, master)) =
            self.pending_failover.take_if(|(promoted, _)| !is_failover_effect || promoted.time < point.time)
        {
            self.move_leases(promoted, master);
        }
        self.faults.step(event);
        match &event.kind {
            EventKind::Sent { .. }
            | EventKind::Executed { .. }
            | EventKind::Received { .. }
            | EventKind::RequestFailed { .. }
            | EventKind::Pushed { .. } => self.on_network_event(point, &event.kind),
            EventKind::Effect(effect) => self.on_effect(point, effect),
            EventKind::Stored { cell, value } => self.on_stored(point, *cell, value.as_ref()),
            EventKind::Client { client, event } => self.on_client_event(point, *client, event),
            EventKind::Key { node, key, change, record, by } => {
                let creator = record.as_ref().and_then(|record| record.created_by).or(*by);
                self.on_key_change(
                    point,
                    *node,
                    key,
                    *change,
                    creator,
                    record.as_ref().and_then(|record| record.expires_at),
                )
            }
            EventKind::Grant { lock, event } => self.on_grant_event(point, *lock, event),
            EventKind::Fault(fault) => self.on_fault(point, fault),
            kind @ EventKind::IneffectiveFault { .. } => {
                let description = IneffectiveFault::of(kind, self.header).map(|it| it.reason).unwrap_or_default();
                let label = tr!("no effect");
                self.add_mark(
                    LaneOwner::Faults,
                    point,
                    MarkKind::Fault,
                    Tone::Plain,
                    Prominence::Normal,
                    label,
                    description,
                )
            }
            EventKind::Clock { machine, offset } => self.on_clock_change(point, *machine, *offset),
            EventKind::End(reason) => {
                let prominence = if *reason == EndReason::Idle { Prominence::Low } else { Prominence::Normal };
                self.add_mark(
                    LaneOwner::Faults,
                    point,
                    MarkKind::End,
                    Tone::Plain,
                    prominence,
                    Text::default(),
                    messages::run_ended(*reason),
                )
            }
        }
    }
}
