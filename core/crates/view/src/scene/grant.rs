//! Turns leases, and lock keys on individual servers, into bars (intervals) and marks (instants).
//!
//! Both are drawn on a lane of the timeline, which a [`LaneOwner`] identifies. A change that a client's command caused
//! usually gets no mark, and is attached to the command's exchange (the request with its reply) instead.

use locklab_explain::names;
use locklab_history::time::Time;
use locklab_history::wire::{ClientId, LockId, NodeId};
use locklab_history::{EventKind, GrantEnd, GrantEvent, KeyChange, Phase, Token};
use locklab_i18n::{Text, tr};

use super::builder::{BarKey, Builder};
use super::messages::{self, Remover};
use super::{BarKind, Element, LaneOwner, MarkKind, Point, Prominence, Tone};

impl Builder<'_> {
    pub(super) fn on_grant_event(&mut self, point: Point, lock: LockId, event: &GrantEvent) -> Element {
        let (owner, bar_key) = (self.lease_lane(lock), BarKey::Lease(lock, event.grant()));
        let holder = self.leases.find(lock, event.grant()).map(|lease| lease.holder);
        let name = holder.map_or_else(String::new, |holder| names::client(self.header, holder));
        let tone = holder.map_or(Tone::Plain, Tone::Client);
        let lease = match self.lock_key(lock) {
            Some(key) => tr!("{name}'s lease on {key}", name, key),
            None => tr!("{name}'s lease", name),
        };
        match *event {
            GrantEvent::Granted { expires_at, .. } => {
                let expiry = messages::lease_expiry(expires_at);
                let description = tr!("{lease} {expiry}", lease, expiry);
                match self.attach_effect(point, holder, description.clone()) {
                    Some(exchange) => self.scene.exchanges[exchange as usize].changed_holder = true,
                    None => {
                        let (label, description) = (Text::default(), description.clone());
                        self.add_mark(owner, point, MarkKind::Note, tone, Prominence::Normal, label, description);
                    }
                }
                let note = Text::same(self.lock_key(lock).unwrap_or_default());
                let row = self.lease_row(lock);
                let bar = self.open(bar_key, owner, row, BarKind::Lease, holder, point, Text::same(name), description);
                self.scene.bars.last_mut().expect("a bar was just opened").note = note;
                self.set_expiry(bar_key, point, expires_at);
                bar
            }
            GrantEvent::ExpiryChanged { expires_at, by, .. } => {
                self.set_expiry(bar_key, point, expires_at);
                let expiry = messages::lease_expiry(expires_at);
                let description = tr!("{lease} now {expiry}", lease, expiry);
                if let Some(exchange) = self.attach_effect(point, by, description.clone()) {
                    return Element::Exchange(exchange);
                }
                self.add_mark(owner, point, MarkKind::Renewed, tone, Prominence::Normal, Text::default(), description)
            }
            GrantEvent::Ended { reason, by, .. } => {
                let bar = self.open.get(&bar_key).map(|index| &self.scene.bars[*index as usize]);
                let owner = bar.map_or(owner, |bar| self.scene.lanes[usize::from(bar.lane.0)].owner);
                let row = bar.map_or(0, |bar| bar.row);
                self.close(bar_key, point);
                let by_name = by.map(|by| names::client(self.header, by));
                let remover = self.remover(point, by == holder, by_name.as_deref());
                let description = messages::lease_ended(&lease, reason, remover);
                if (reason, remover) == (GrantEnd::Removed, Remover::Holder)
                    && let Some(exchange) = self.attach_effect(point, by, description.clone())
                {
                    self.scene.exchanges[exchange as usize].changed_holder = true;
                    return Element::Exchange(exchange);
                }
                let (kind, prominence, label) = match (reason, remover) {
                    (GrantEnd::Expired, _) => (MarkKind::Expired, Prominence::High, tr!("expired")),
                    (GrantEnd::Lost, _) => (MarkKind::Lost, Prominence::High, tr!("lost")),
                    (_, Remover::Holder | Remover::Server) => (MarkKind::Removed, Prominence::Normal, Text::default()),
                    (_, Remover::Successor(_)) => (MarkKind::Removed, Prominence::High, tr!("taken over")),
                    (_, Remover::Client(_) | Remover::Operator) => {
                        (MarkKind::Removed, Prominence::High, tr!("deleted"))
                    }
                };
                let mark = self.add_mark(owner, point, kind, tone, prominence, label, description);
                self.scene.marks.last_mut().expect("a mark was just added").row = row;
                mark
            }
        }
    }

    /// Returns the row of a new lease. Each lock has its own row or, if there is only one lock, each concurrent holder.
    fn lease_row(&self, lock: LockId) -> u8 {
        const LAST_ROW: u8 = 3;
        if self.header.locks.len() > 1 {
            return lock.0;
        }
        let leases = self.open.iter().filter(|(key, _)| matches!(key, BarKey::Lease(..)));
        let taken: Vec<u8> = leases.map(|(_, index)| self.scene.bars[*index as usize].row).collect();
        (0..LAST_ROW).find(|row| !taken.contains(row)).unwrap_or(LAST_ROW)
    }

    /// Returns who removed a lease, judging by the last command executed at that instant. `by_name` is the name of the
    /// client that the history gives as the cause, if any.
    fn remover<'a>(&self, point: Point, by_holder: bool, by_name: Option<&'a str>) -> Remover<'a> {
        let before = self.history.events[..point.event as usize].iter().rev();
        let command = before.take_while(|event| event.at == point.time).find_map(|event| match &event.kind {
            EventKind::Executed { client, phase, .. } => Some((*client, *phase)),
            _ => None,
        });
        match (by_name, command) {
            _ if by_holder => Remover::Holder,
            // A client whose acquire or renewal gives it a lease at the same instant has taken over the lock.
            (Some(name), Some((Some(client), Phase::Acquire | Phase::Renew))) if self.is_granted_at(point, client) => {
                Remover::Successor(name)
            }
            (Some(name), _) => Remover::Client(name),
            // A command without a client is an operator's.
            (None, Some((None, _))) => Remover::Operator,
            (None, _) => Remover::Server,
        }
    }

    /// Returns whether `client` gets a lease at the instant of `point`.
    fn is_granted_at(&self, point: Point, client: ClientId) -> bool {
        let after = self.history.events[point.event as usize..].iter();
        after.take_while(|event| event.at == point.time).any(|event| {
            matches!(event.kind, EventKind::Grant { event: GrantEvent::Granted { holder, .. }, .. } if holder == client)
        })
    }

    pub(super) fn on_key_change(
        &mut self,
        point: Point,
        node: NodeId,
        key: &str,
        change: KeyChange,
        creator: Option<ClientId>,
        expires_at: Option<Time>,
    ) -> Element {
        // A key belongs to a lock if it is the lock's key, possibly with a prefix or a suffix.
        let lock = self.header.locks.iter().position(|lock| key.starts_with(&lock.key) || key.ends_with(&lock.key));
        let owner = LaneOwner::Node(node);
        let tone = creator.map_or(Tone::Plain, Tone::Client);
        let description = messages::key_changed(&names::node(self.header, node), key, change);
        let causing_exchange =
            self.requests.just_executed_on(node, point.event as usize).and_then(|event| self.exchange_at(event));
        self.changed_shard = self.header.shard_of(node);
        // The master's lane already shows the lease, so only other servers get a bar for the key.
        let shows_leases = self.lease_lane(LockId(0)) == owner;
        if !shows_leases && let Some(lock) = lock {
            let bar_key = BarKey::Record(node, lock as u8);
            if !matches!(change, KeyChange::Created | KeyChange::Changed) {
                self.close(bar_key, point);
            } else if !self.open.contains_key(&bar_key) {
                let name = creator.map_or_else(String::new, |client| names::client(self.header, client));
                // A server that accepts a client's write after a failover replaced it still acts as a master. Its key
                // is therefore drawn as a lease, not as a replica's copy.
                let is_old_master = causing_exchange.is_some() && self.faults.has_other_master(node);
                let kind = if is_old_master { BarKind::Lease } else { BarKind::Record };
                self.open(bar_key, owner, lock as u8, kind, creator, point, Text::same(name), description.clone());
                if is_old_master && let Some(bar) = self.scene.bars.last_mut() {
                    bar.note = tr!("from the old master");
                }
            }
            self.set_expiry(bar_key, point, expires_at);
        }
        match causing_exchange {
            Some(exchange) => {
                self.scene.exchanges[exchange as usize].changed_key |=
                    matches!(change, KeyChange::Created | KeyChange::Changed | KeyChange::Deleted);
                Element::Exchange(exchange)
            }
            None => {
                let starts_or_ends_bar = lock.is_some() && !shows_leases && change != KeyChange::Changed;
                let prominence = if starts_or_ends_bar { Prominence::Normal } else { Prominence::Low };
                let kind = match change {
                    KeyChange::Created | KeyChange::Changed => MarkKind::Note,
                    KeyChange::Deleted => MarkKind::Removed,
                    KeyChange::Expired => MarkKind::Expired,
                    KeyChange::Evicted | KeyChange::Lost => MarkKind::Lost,
                };
                self.add_mark(owner, point, kind, tone, prominence, Text::default(), description)
            }
        }
    }

    /// Switches to a new master. The remaining events of this instant determine which leases survive.
    pub(super) fn promote(&mut self, point: Point, node: NodeId) {
        if self.header.uses_quorum() {
            return;
        }
        self.changed_shard = self.header.shard_of(node);
        if let Some((earlier, master)) = self.pending_failover.replace((point, node)) {
            self.move_leases(earlier, master);
        }
        // From now on, this server's lane shows leases instead of its copies of the keys.
        for lock in 0..self.header.locks.len() as u8 {
            self.close(BarKey::Record(node, lock), point);
        }
    }

    /// Continues the leases that survived a failover on the new master's lane.
    pub(super) fn move_leases(&mut self, promoted: Point, master: NodeId) {
        let header = self.header;
        let leases: Vec<BarKey> =
            self.open.keys().copied().filter(|bar_key| matches!(bar_key, BarKey::Lease(..))).collect();
        for lease in leases {
            let Some(index) = self.open.get(&lease).copied() else { continue };
            let bar = self.scene.bars[index as usize].clone();
            let LaneOwner::Node(node) = self.scene.lanes[usize::from(bar.lane.0)].owner else { continue };
            if bar.from.event < promoted.event && header.shard_of(node) == header.shard_of(master) {
                self.close(lease, promoted);
                self.open(
                    lease,
                    LaneOwner::Node(master),
                    bar.row,
                    BarKind::Lease,
                    bar.client,
                    promoted,
                    bar.label,
                    bar.description,
                );
                self.scene.bars.last_mut().expect("a bar was just opened").expiries = bar.expiries;
            }
        }
    }

    /// Returns the lane that shows the leases of `lock`.
    fn lease_lane(&self, lock: LockId) -> LaneOwner {
        match self.header.uses_quorum() {
            true => LaneOwner::Lock(lock),
            false => LaneOwner::Node(self.faults.master(self.changed_shard).unwrap_or(self.changed_shard)),
        }
    }

    /// Returns the key of `lock` if the run has several locks to tell apart.
    pub(super) fn lock_key(&self, lock: LockId) -> Option<&str> {
        let locks = &self.header.locks;
        if locks.len() > 1 { locks.get(usize::from(lock.0)).map(|info| info.key.as_str()) } else { None }
    }

    /// Attaches an effect to the exchange just executed for client `by`, if any, and returns its index.
    fn attach_effect(&mut self, point: Point, by: Option<ClientId>, description: Text) -> Option<u32> {
        let index = self.just_executed_by(point, by?)?;
        self.scene.exchanges[index as usize].effects.push(description);
        Some(index)
    }

    /// Formats `token` if it is numeric or the resource checks fencing tokens.
    pub(super) fn display_token(&self, token: Option<&Token>) -> Option<String> {
        let guarded = self.header.checks_tokens();
        token.filter(|token| guarded || matches!(token, Token::Fencing(_))).map(messages::token)
    }
}
