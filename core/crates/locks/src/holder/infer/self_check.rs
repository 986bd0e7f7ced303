//! Checks a candidate holder rule against a trial run.
//!
//! A holder rule derives leases from the server's data. Those leases must explain which clients the lock admitted and
//! refused. A *lease key* is a key that the rule counts as part of the lease; other keys are *side data*.
//!
//! The check judges the rule, not the lock. A broken lock must pass, so that its violations are reported: it may
//! overwrite a lease, ignore a refusal, expire too early or never be released.

use std::collections::BTreeMap;

use locklab_history::wire::{ClientId, NodeId, RecordValue};
use locklab_history::{
    ActiveLeases, ClientEvent, Event, EventKind, FaultEvent, GrantEnd, GrantEvent, Header, LockEvent, LockFailure, Mode,
};
use locklab_i18n::{Text, tr};

/// An observation that a holder rule cannot account for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RuleMismatch {
    /// The experiments did not show which of several entries is the lease.
    Undecided,
    /// The lock admitted a client that has no lease of its own.
    HolderWithoutLease,
    /// A client has a lease that the lock did not give it.
    LeaseWithoutHolder,
    /// The lock became available although the lease had not ended.
    UnseenExpiry,
    /// The lock stayed unavailable although the lease had ended.
    UnseenLease,
}

impl RuleMismatch {
    /// Returns a sentence that says why the holders are unknown.
    pub fn message(self) -> Text {
        let detail = match self {
            RuleMismatch::Undecided => {
                tr!("undoing the changes of an acquire did not show which of them keeps others out")
            }
            RuleMismatch::HolderWithoutLease => {
                tr!("a client acquired the lock, but no key, field or member could be attributed to it")
            }
            RuleMismatch::LeaseWithoutHolder => {
                tr!("the data of the holders could not be told from the lock's other data")
            }
            RuleMismatch::UnseenExpiry => {
                tr!("a client acquired the lock although the previous lease had no visible end")
            }
            RuleMismatch::UnseenLease => tr!("a client was refused although every visible lease had ended"),
        };
        tr!("Locklab cannot tell who holds this lock: in a trial run, {detail}.", detail)
    }
}

/// Checks the events of a trial, including the derived grants.
pub(super) fn check(
    header: &Header,
    events: &[Event],
    is_lease_key: &dyn Fn(&str) -> bool,
) -> Result<(), RuleMismatch> {
    let mut check = SelfCheck {
        is_lease_key,
        permits: header.locks.first().and_then(|lock| lock.permits).unwrap_or(1) as usize,
        clients: vec![Client::default(); header.clients.len()],
        leases: ActiveLeases::default(),
        values: BTreeMap::new(),
    };
    events.iter().try_for_each(|event| check.step(event))
}

struct SelfCheck<'a> {
    is_lease_key: &'a dyn Fn(&str) -> bool,
    permits: usize,
    clients: Vec<Client>,
    leases: ActiveLeases,
    /// The current value of each key, by node.
    values: BTreeMap<(NodeId, &'a str), &'a RecordValue>,
}

/// A client's stage, and what has happened since it began to acquire.
#[derive(Clone, Copy, Default)]
struct Client {
    stage: Stage,
    /// Whether the client changed any data other than a TTL.
    wrote: bool,
    /// Whether the client changed a lease key.
    wrote_lease_key: bool,
    /// Whether the client was granted a lease, which may have ended since.
    granted: bool,
    /// Whether the client's lease has ended, other than by another client's command. A very short lease ends before the
    /// acquire returns.
    lease_ended: bool,
    entered_with_lease: bool,
    /// If this client removed another client's lease, the stage that the other client was in.
    displaced: Option<Stage>,
    /// Whether the rule showed no lease when this acquire began, although another client had entered and not released.
    /// If the acquire is then refused, the rule has missed that client's lease.
    found_free: bool,
}

/// Where a client is in relation to the critical section.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Stage {
    /// Not started yet, or acquiring.
    #[default]
    Outside,
    Inside,
    Released,
    Crashed,
}

impl<'a> SelfCheck<'a> {
    fn step(&mut self, event: &'a Event) -> Result<(), RuleMismatch> {
        match &event.kind {
            EventKind::Key { node, key, record, by, .. } => {
                let changed = match record {
                    Some(record) => self.values.insert((*node, &**key), &record.value) != Some(&record.value),
                    None => self.values.remove(&(*node, &**key)).is_some(),
                };
                if let Some(by) = by {
                    self.client(*by).wrote |= changed;
                    self.client(*by).wrote_lease_key |= changed && (self.is_lease_key)(key);
                }
            }
            EventKind::Grant { event: GrantEvent::Granted { holder, .. }, .. } => {
                let Client { stage, displaced, .. } = *self.client(*holder);
                self.client(*holder).granted = true;
                // A client that has released does not take over a lease. If it seems to, the rule reads other data.
                require(stage != Stage::Released || displaced.is_none(), RuleMismatch::LeaseWithoutHolder)?;
            }
            EventKind::Grant { lock, event: GrantEvent::Ended { grant, reason, by } } => {
                match (self.leases.find(*lock, *grant).map(|lease| lease.holder), reason, *by) {
                    (Some(holder), GrantEnd::Removed, Some(by)) if by != holder => {
                        self.client(by).displaced = Some(self.stage(holder));
                    }
                    (Some(holder), GrantEnd::Expired | GrantEnd::Removed, _) => self.client(holder).lease_ended = true,
                    _ => {}
                }
            }
            EventKind::Client { client, event } => self.on_client_event(*client, event)?,
            EventKind::Fault(FaultEvent::Crashed { client }) => self.client(*client).stage = Stage::Crashed,
            _ => {}
        }
        self.leases.step(event.at, &event.kind);
        Ok(())
    }

    fn on_client_event(&mut self, id: ClientId, event: &ClientEvent) -> Result<(), RuleMismatch> {
        let is_inside = self.stage(id) == Stage::Inside;
        match event {
            ClientEvent::Lock { event: LockEvent::Acquiring, .. } if !is_inside => {
                let found_free = self.leases.is_empty() && self.count(Stage::Inside) + self.count(Stage::Crashed) > 0;
                *self.client(id) = Client { found_free, ..Client::default() };
            }
            ClientEvent::Lock { event: LockEvent::Acquired { .. } | LockEvent::Reentered { .. }, .. } if is_inside => {
                // A nested acquire must not make the lease disappear.
                require(
                    !self.client(id).entered_with_lease || self.has_lease(Stage::Inside),
                    RuleMismatch::HolderWithoutLease,
                )?;
            }
            ClientEvent::Lock { event: LockEvent::AcquireFailed { reason }, .. } if !is_inside => {
                let is_refused = matches!(reason, LockFailure::Held | LockFailure::NoQuorum);
                require(!(is_refused && self.client(id).found_free), RuleMismatch::UnseenLease)?;
                self.check_waiters()?;
            }
            ClientEvent::Entered { mode, .. } if !is_inside => {
                self.check_admission(id, *mode)?;
                let has_lease = self.leases.held_by(id).next().is_some();
                self.client(id).entered_with_lease = has_lease;
                self.client(id).stage = Stage::Inside;
            }
            ClientEvent::Left { .. } if is_inside => {
                self.check_waiters()?;
                *self.client(id) = Client { stage: Stage::Released, ..Client::default() };
            }
            _ => {}
        }
        Ok(())
    }

    /// Checks that the leases explain why a client was let into the critical section.
    fn check_admission(&mut self, id: ClientId, mode: Mode) -> Result<(), RuleMismatch> {
        let Client { wrote, wrote_lease_key, granted, lease_ended, displaced, .. } = *self.client(id);
        let has_room = mode == Mode::Shared || self.count(Stage::Inside) < self.permits;
        let lease_modes: Vec<Mode> = self.leases.held_by(id).map(|lease| lease.mode).collect();
        if lease_modes.is_empty() {
            // A client can enter without a lease if its lease has already ended, or if it stored nothing. When the lock
            // is full, a refused client may still write side data, so only lease keys count as stored.
            let has_stored = if has_room { wrote } else { wrote_lease_key };
            // Storing nothing means that the client ignored a refusal, or that the lock has no data. Once the holders
            // have released, nobody is refused, so only the second explanation remains.
            let was_released = self.count(Stage::Inside) == 0 && self.count(Stage::Released) > 0;
            let needs_no_lease = !has_stored && (!was_released || self.values.is_empty());
            return require(needs_no_lease || (granted && lease_ended), RuleMismatch::HolderWithoutLease);
        }
        // An acquire gives the client one lease, in the mode in which it entered.
        require(lease_modes == [mode] || !granted, RuleMismatch::LeaseWithoutHolder)?;
        // If there is room for both, the client does not replace the lease of a holder.
        require(!(has_room && displaced == Some(Stage::Inside)), RuleMismatch::HolderWithoutLease)?;
        // The lease of a client that released or crashed must have ended before this one took the lock.
        let kept_lease = |stage| displaced == Some(stage) || self.has_lease(stage);
        require(!kept_lease(Stage::Released) && !kept_lease(Stage::Crashed), RuleMismatch::UnseenExpiry)
    }

    /// Checks that no waiting client has a lease while the lock is full.
    fn check_waiters(&self) -> Result<(), RuleMismatch> {
        require(
            self.count(Stage::Inside) < self.permits || !self.has_lease(Stage::Outside),
            RuleMismatch::LeaseWithoutHolder,
        )
    }

    /// Returns whether any client at this stage has a lease.
    fn has_lease(&self, stage: Stage) -> bool {
        self.leases.iter().any(|lease| self.stage(lease.holder) == stage)
    }

    fn count(&self, stage: Stage) -> usize {
        self.clients.iter().filter(|client| client.stage == stage).count()
    }

    fn stage(&self, client: ClientId) -> Stage {
        self.clients[usize::from(client.0)].stage
    }

    fn client(&mut self, client: ClientId) -> &mut Client {
        &mut self.clients[usize::from(client.0)]
    }
}

fn require(condition: bool, otherwise: RuleMismatch) -> Result<(), RuleMismatch> {
    if condition { Ok(()) } else { Err(otherwise) }
}
