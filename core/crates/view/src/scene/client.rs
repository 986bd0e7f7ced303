//! Turns client events into the bars (intervals) and marks (instants) of the client's lane.

use locklab_checker::refusal;
use locklab_explain::names;
use locklab_history::time::{Rounded, Short, Span};
use locklab_history::wire::{ClientId, LockId};
use locklab_history::{ClientEvent, ClientStep, LeaveReason, LockEvent, LockFailure, LossReason, Phase};
use locklab_i18n::{Text, tr};

use super::builder::{BarKey, Builder};
use super::messages;
use super::{BarKind, Element, LaneOwner, MarkKind, Point, Prominence, Tone};

impl Builder<'_> {
    pub(super) fn on_client_event(&mut self, point: Point, client: ClientId, event: &ClientEvent) -> Element {
        let name = names::client(self.header, client);
        let owner = LaneOwner::Client(client);
        let tone = Tone::Client(client);
        match event {
            ClientEvent::Started { .. } if self.header.standby_for(client).is_some() => {
                let first = names::client(self.header, self.header.first_worker(client));
                let description = tr!("visibility timeout: {first}'s operation is redelivered to {name}", first, name);
                self.add_mark(owner, point, MarkKind::Note, tone, Prominence::High, tr!("redelivered"), description)
            }
            ClientEvent::Started { run, .. } => {
                self.add_note(owner, point, Prominence::Low, tr!("{name} starts run {run}", name, run))
            }
            ClientEvent::Requeued { delivery } => {
                let description = tr!("{name}'s operation is requeued for delivery {delivery}", name, delivery);
                self.add_mark(owner, point, MarkKind::Note, tone, Prominence::High, tr!("requeued"), description)
            }
            ClientEvent::Step { step } => {
                self.close(BarKey::Work(client), point);
                if let ClientStep::Work(span) = *step {
                    let duration = Short(span);
                    let description = tr!("{name} works for {duration}", name, duration);
                    return self.open(
                        BarKey::Work(client),
                        owner,
                        0,
                        BarKind::Work,
                        Some(client),
                        point,
                        tr!("work {duration}", duration = Rounded(span)),
                        description,
                    );
                }
                self.add_note(
                    owner,
                    point,
                    Prominence::Low,
                    tr!("{name}: {step}", name, step = messages::step_text(self.header, *step)),
                )
            }
            ClientEvent::Work(event) => self.on_work(point, client, *event),
            ClientEvent::Entered { lock, hold, .. } => self.on_enter(point, client, *lock, *hold),
            ClientEvent::Left { lock, hold, reason } => {
                self.close(BarKey::Section(client, *lock, *hold), point);
                self.close(BarKey::Work(client), point);
                let prominence = if *reason == LeaveReason::Crashed { Prominence::Low } else { Prominence::Normal };
                self.add_mark(
                    owner,
                    point,
                    MarkKind::Left,
                    tone,
                    prominence,
                    Text::default(),
                    messages::left_section(&name, *reason),
                )
            }
            ClientEvent::Lock { lock, event } => self.on_lock_event(point, client, *lock, event),
            ClientEvent::ResourceRequest { access, cell, .. } => {
                self.on_resource_request(point, client, *access, *cell)
            }
            ClientEvent::ResourceReply { .. } => self.on_resource_reply(point, client),
            ClientEvent::ResourceTimeout { .. } => self.on_no_reply(point, client, LossReason::TimedOut),
            ClientEvent::CacheHit => {
                let description = tr!("{name} uses the cached entry", name);
                self.add_mark(owner, point, MarkKind::Note, tone, Prominence::Normal, Text::default(), description)
            }
            ClientEvent::AlreadyDone { run } => {
                let description = tr!("{name} skips run {run}: the job is already done", name, run);
                self.add_mark(owner, point, MarkKind::Note, tone, Prominence::High, tr!("already done"), description)
            }
            ClientEvent::Refused { cell } => {
                let reason = refusal(self.header.resource_of(*cell));
                self.refusals.insert(client, reason.clone());
                let description = tr!("{name} refuses the operation: {reason}", name, reason);
                self.add_mark(owner, point, MarkKind::Note, tone, Prominence::Normal, reason, description)
            }
            ClientEvent::Finished { done } => {
                self.close(BarKey::Work(client), point);
                if *done {
                    self.refusals.remove(&client);
                    return self.add_note(owner, point, Prominence::Low, tr!("{name} finishes", name));
                }
                let (label, description) = match self.refusals.remove(&client) {
                    Some(reason) => (tr!("stops"), tr!("{name} stops: {reason}", name, reason)),
                    None => (tr!("gives up"), tr!("{name} gives up", name)),
                };
                self.add_mark(owner, point, MarkKind::Failed(None), tone, Prominence::Normal, label, description)
            }
        }
    }

    /// Handles an entry into the critical section. `hold` numbers the client's critical sections from 1.
    fn on_enter(&mut self, point: Point, client: ClientId, lock: LockId, hold: u32) -> Element {
        let name = names::client(self.header, client);
        let (owner, tone) = (LaneOwner::Client(client), Tone::Client(client));
        self.close(BarKey::Waiting(client, lock), point);
        let row = self.row(client, lock);
        let key = BarKey::Section(client, lock, hold);
        if !self.open.contains_key(&key) {
            let description = tr!("{name} is in the critical section (entry {hold})", name, hold = hold.to_string());
            self.open(key, owner, row, BarKind::Section, Some(client), point, Text::same(&name), description);
        }
        let label = tr!("enters");
        // A successful acquire and the entry that follows it share one mark.
        match self.acquired.remove(&(client, lock)) {
            Some(index) => {
                let mark = &mut self.scene.marks[index as usize];
                (mark.at, mark.kind, mark.prominence, mark.label) = (point, MarkKind::Entered, Prominence::High, label);
                Element::Mark(index)
            }
            None => {
                let description = tr!("{name} enters the critical section", name);
                self.add_mark(owner, point, MarkKind::Entered, tone, Prominence::High, label, description)
            }
        }
    }

    /// Returns the row of the client's lane for `lock`. Rows are assigned in order of first use.
    fn row(&mut self, client: ClientId, lock: LockId) -> u8 {
        const LAST_ROW: usize = 7;
        let locks = self.rows.entry(client).or_default();
        let row = locks.iter().position(|known| *known == lock).unwrap_or(locks.len());
        if row == locks.len() {
            locks.push(lock);
        }
        row.min(LAST_ROW) as u8
    }

    fn on_lock_event(&mut self, point: Point, client: ClientId, lock: LockId, event: &LockEvent) -> Element {
        let (owner, tone) = (LaneOwner::Client(client), Tone::Client(client));
        let (waiting, description) = (BarKey::Waiting(client, lock), self.describe_lock_event(client, lock, event));
        let failed = |phase| MarkKind::Failed(Some(phase));
        let (kind, prominence, label) = match event {
            LockEvent::Acquiring => {
                let row = self.row(client, lock);
                return self.open(
                    waiting,
                    owner,
                    row,
                    BarKind::Waiting,
                    Some(client),
                    point,
                    Text::default(),
                    description,
                );
            }
            LockEvent::ValidityChecked => (MarkKind::Note, Prominence::Low, tr!("checks its clock")),
            LockEvent::InvalidValue(_)
            | LockEvent::Releasing
            | LockEvent::ReleasedNested { .. }
            | LockEvent::Released => {
                return self.add_note(owner, point, Prominence::Low, description);
            }
            LockEvent::Reentered { .. } => {
                self.close(waiting, point);
                return self.add_note(owner, point, Prominence::Normal, description);
            }
            LockEvent::OwnershipChecked { is_owner: true } => {
                return self.add_note(owner, point, Prominence::Normal, description);
            }
            LockEvent::Acquired { .. } => {
                self.close(waiting, point);
                // Remember the index of the mark that is added below, so that `on_enter` can turn it into the entry.
                self.acquired.insert((client, lock), self.scene.marks.len() as u32);
                (MarkKind::Note, Prominence::Normal, Text::default())
            }
            LockEvent::AcquireFailed { .. } => {
                self.close(waiting, point);
                (failed(Phase::Acquire), Prominence::High, tr!("acquire fails"))
            }
            LockEvent::OwnershipChecked { is_owner: false } => {
                (failed(Phase::Check), Prominence::High, tr!("check fails"))
            }
            LockEvent::Renewed { .. } => (MarkKind::Renewed, Prominence::Low, tr!("renewed")),
            LockEvent::RenewFailed { .. } => (failed(Phase::Renew), Prominence::Normal, tr!("renewal fails")),
            LockEvent::Lost => (MarkKind::Lost, Prominence::High, tr!("lock lost")),
            LockEvent::ReleaseFailed { .. } => (failed(Phase::Release), Prominence::Normal, tr!("release fails")),
        };
        self.add_mark(owner, point, kind, tone, prominence, label, description)
    }

    fn describe_lock_event(&self, client: ClientId, lock: LockId, event: &LockEvent) -> Text {
        let name = names::client(self.header, client);
        let validity = |span: &Option<Span>| match *span {
            Some(span) => tr!(" (lease valid for {span})", span = Short(span)),
            None => Text::default(),
        };
        match event {
            LockEvent::Acquiring => tr!("{name} waits for the lock", name),
            LockEvent::InvalidValue(invalid) => invalid.message(),
            LockEvent::ValidityChecked => tr!("{name} checks its clock", name),
            LockEvent::Acquired { token, valid_for } => {
                let key = self.lock_key(lock).map_or_else(Text::default, |key| tr!(" of {key}", key));
                let token = self
                    .display_token(token.as_ref())
                    .map_or_else(Text::default, |token| tr!(" with token {token}", token));
                tr!(
                    "{name} enters the critical section{key}{token}{validity}",
                    name,
                    key,
                    token,
                    validity = validity(valid_for)
                )
            }
            LockEvent::Reentered { count } => {
                tr!("{name} re-enters the lock (depth {count})", name, count)
            }
            LockEvent::AcquireFailed { reason } => {
                let reason = names::lock_failure(reason);
                tr!("{name} fails to acquire the lock: {reason}", name, reason)
            }
            LockEvent::OwnershipChecked { is_owner: true } => {
                tr!("{name}'s ownership check passes", name)
            }
            LockEvent::OwnershipChecked { is_owner: false } => {
                tr!("{name}'s ownership check fails", name)
            }
            LockEvent::Renewed { valid_for } => {
                tr!("{name} renews the lock{validity}", name, validity = validity(valid_for))
            }
            LockEvent::RenewFailed { reason } => {
                let reason = names::lock_failure(reason);
                tr!("{name}'s renewal fails: {reason}", name, reason)
            }
            LockEvent::Lost => tr!("{name} learns that it lost the lock", name),
            LockEvent::Releasing => tr!("{name} starts to release", name),
            LockEvent::ReleasedNested { count } => {
                tr!("{name} releases a nested lock (depth {count})", name, count)
            }
            LockEvent::Released => tr!("{name} releases the lock", name),
            LockEvent::ReleaseFailed {
                reason: reason @ (LockFailure::TimedOut | LockFailure::Disconnected | LockFailure::Cancelled),
            } => {
                let reason = names::lock_failure(reason);
                tr!("{name}'s release has an unknown result: {reason}", name, reason)
            }
            LockEvent::ReleaseFailed { reason } => {
                let reason = names::lock_failure(reason);
                tr!("{name}'s release fails: {reason}", name, reason)
            }
        }
    }
}
