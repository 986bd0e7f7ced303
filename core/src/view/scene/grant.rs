//! Scene elements for leases and for lock keys on individual servers.

use super::build::{Builder, Open};
use super::lanes::decided_together;
use super::messages::{self, Remover};
use super::{BarKind, Element, MarkKind, Point, Tone, Weight, Whose};
use crate::history::{GrantEnd, GrantEvent, Guard, KeyChange, Phase, Token, What};
use crate::i18n::Text;
use crate::tr;
use crate::wire::{ClientId, LockId, NodeId};

impl Builder<'_> {
    pub(super) fn grant(&mut self, point: Point, lock: LockId, event: &GrantEvent) -> Element {
        let whose = self.decider(lock);
        let on = self.lock_key(lock).map_or_else(Text::default, |key| tr!(" on {key}", "（{key}）", key));
        match event {
            GrantEvent::Granted { grant, holder, ends, .. } => {
                let name = self.names.client(*holder);
                let until = messages::lease_until(*ends);
                let words = tr!("{name}'s lease{on} {until}", "{name} 的租约{on}{until}", name, on, until);
                self.holders.insert((lock, *grant), *holder);
                let key = Open::Lease(lock, *grant);
                let tone = Tone::Client(*holder);
                let bar = self.open(key, whose, lock.0, BarKind::Lease, tone, point, Text::same(&name), words.clone());
                match self.follows(point, Some(*holder), words.clone()) {
                    Some(exchange) => self.scene.exchanges[exchange as usize].changed_holder = true,
                    None => {
                        self.mark(whose, point, MarkKind::Note, tone, Weight::Plain, Text::default(), words);
                    }
                }
                bar
            }
            GrantEvent::Moved { grant, ends, by } => {
                let holder = self.holders.get(&(lock, *grant)).copied();
                let name = holder.map_or_else(String::new, |holder| self.names.client(holder));
                let until = messages::lease_until(*ends);
                let words = tr!("{name}'s lease{on} now {until}", "{name} 的租约{on}改为{until}", name, on, until);
                let tone = holder.map_or(Tone::Plain, Tone::Client);
                if let Some(exchange) = self.follows(point, *by, words.clone()) {
                    return Element::Exchange(exchange);
                }
                self.mark(whose, point, MarkKind::Renewed, tone, Weight::Plain, Text::default(), words)
            }
            GrantEvent::Ended { grant, why, by } => {
                let holder = self.holders.get(&(lock, *grant)).copied();
                let name = holder.map_or_else(String::new, |holder| self.names.client(holder));
                let tone = holder.map_or(Tone::Plain, Tone::Client);
                let drawn =
                    self.open.get(&Open::Lease(lock, *grant)).map(|index| self.scene.bars[*index as usize].lane);
                let whose = drawn.map_or(whose, |lane| self.scene.lanes[usize::from(lane.0)].whose);
                self.close(Open::Lease(lock, *grant), point);
                let other = by.map(|by| self.names.client(by));
                let remover = self.remover(point, *by == holder, other.as_deref());
                let words = messages::lease_ended(&name, &on, *why, remover);
                if let (GrantEnd::Removed, true) = (why, *by == holder)
                    && let Some(exchange) = self.follows(point, *by, words.clone())
                {
                    self.scene.exchanges[exchange as usize].changed_holder = true;
                    return Element::Exchange(exchange);
                }
                let (kind, weight, label) = match why {
                    GrantEnd::Expired => (MarkKind::Expired, Weight::Loud, Text::new("expired", "到期")),
                    GrantEnd::Vanished => (MarkKind::Vanished, Weight::Loud, Text::new("lost", "丢失")),
                    GrantEnd::Removed if *by == holder => (MarkKind::Removed, Weight::Plain, Text::default()),
                    GrantEnd::Removed => match remover {
                        Remover::Successor(_) => (MarkKind::Removed, Weight::Loud, Text::new("taken over", "被抢占")),
                        Remover::Nobody => (MarkKind::Removed, Weight::Plain, Text::default()),
                        _ => (MarkKind::Removed, Weight::Loud, Text::new("deleted", "被删除")),
                    },
                };
                self.mark(whose, point, kind, tone, weight, label, words)
            }
        }
    }

    /// Attributes the removal of a lease to the last command executed at that instant.
    fn remover<'a>(&self, point: Point, by_holder: bool, other: Option<&'a str>) -> Remover<'a> {
        let before = self.history.events[..point.event as usize].iter().rev();
        let command = before.take_while(|event| event.at == point.at).find_map(|event| match &event.what {
            What::Executed { client, phase, .. } => Some((*client, *phase)),
            _ => None,
        });
        match (other, command) {
            _ if by_holder => Remover::Holder,
            (Some(name), Some((Some(_), Phase::Acquire | Phase::Renew))) => Remover::Successor(name),
            (Some(name), _) => Remover::Client(name),
            (None, Some((None, _))) => Remover::Operator,
            (None, _) => Remover::Nobody,
        }
    }

    pub(super) fn key(
        &mut self,
        point: Point,
        node: NodeId,
        key: &str,
        change: KeyChange,
        creator: Option<ClientId>,
    ) -> Element {
        let lock = self.history.header.locks.iter().position(|lock| key.starts_with(lock.key.as_str()));
        let whose = Whose::Node(node);
        let tone = creator.map_or(Tone::Plain, Tone::Client);
        let words = messages::key_changed(&self.names.node(node), key, change);
        let caused = self.exchanges.just_executed(point.at, node);
        let decisive = self.decider(LockId(0)) == whose;
        if let (Some(lock), false) = (lock, decisive) {
            let open = Open::Record(node, lock as u8);
            if matches!(change, KeyChange::Created | KeyChange::Changed) && !self.open.contains_key(&open) {
                let name = creator.map_or_else(String::new, |client| self.names.client(client));
                self.open(open, whose, lock as u8, BarKind::Record, tone, point, Text::same(name), words.clone());
            } else if !matches!(change, KeyChange::Created | KeyChange::Changed) {
                self.close(open, point);
            }
        }
        match caused {
            Some(exchange) => Element::Exchange(exchange),
            None => {
                let weight = if lock.is_some() && !decisive && change != KeyChange::Changed {
                    Weight::Plain
                } else {
                    Weight::Quiet
                };
                let kind = match change {
                    KeyChange::Created | KeyChange::Changed => MarkKind::Note,
                    KeyChange::Deleted => MarkKind::Removed,
                    KeyChange::Expired => MarkKind::Expired,
                    KeyChange::Evicted | KeyChange::Vanished => MarkKind::Vanished,
                };
                self.mark(whose, point, kind, tone, weight, Text::default(), words)
            }
        }
    }

    /// Switches to a new master. The remaining events of this instant determine which leases survive.
    pub(super) fn promote(&mut self, point: Point, node: NodeId) {
        if decided_together(&self.history.header) {
            return;
        }
        self.master = node;
        self.promoted = Some(point);
        for lock in 0..self.history.header.locks.len() as u8 {
            self.close(Open::Record(node, lock), point);
        }
    }

    /// Continues the leases that survived a failover on the new master's lane.
    pub(super) fn move_leases(&mut self, promoted: Point) {
        let leases: Vec<Open> = self.open.keys().copied().filter(|open| matches!(open, Open::Lease(..))).collect();
        for lease in leases {
            let Some(index) = self.open.get(&lease).copied() else { continue };
            let bar = self.scene.bars[index as usize].clone();
            if bar.from.event < promoted.event {
                self.close(lease, promoted);
                self.open(
                    lease,
                    Whose::Node(self.master),
                    bar.row,
                    BarKind::Lease,
                    bar.tone,
                    promoted,
                    bar.label,
                    bar.words,
                );
            }
        }
    }

    /// Returns the lane that shows the leases of `lock`.
    fn decider(&self, lock: LockId) -> Whose {
        match decided_together(&self.history.header) {
            true => Whose::Lock(lock),
            false => Whose::Node(self.master),
        }
    }

    /// Returns the key of `lock` if the run has several locks to tell apart.
    pub(super) fn lock_key(&self, lock: LockId) -> Option<&str> {
        let locks = &self.history.header.locks;
        locks.get(usize::from(lock.0)).filter(|_| locks.len() > 1).map(|info| info.key.as_str())
    }

    /// Attaches an effect to the exchange just executed for client `by`, if any, and returns its index.
    fn follows(&mut self, point: Point, by: Option<ClientId>, words: Text) -> Option<u32> {
        let index = self.exchanges.just_executed_by(point.at, by?)?;
        self.scene.exchanges[index as usize].effects.push(words);
        Some(index)
    }

    /// Formats `token` if it is numeric or the resource checks fencing tokens.
    pub(super) fn shown_token(&self, token: Option<&Token>) -> Option<String> {
        let guarded = self.history.header.resource.guard == Guard::Fencing;
        token.filter(|token| guarded || matches!(token, Token::Number(_))).map(messages::token)
    }
}
//@ Builder.grant on_grant_event, Builder.key on_key_change, on key_suffix, until expiry, decider lease_lane, decisive is_authoritative, follows attach_effect, shown_token display_token, why reason, open bar_key
//@ words description, whose owner, weight prominence
