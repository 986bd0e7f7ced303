//! The outline: a simplified timeline that shows only grants, faults, expiries and writes, with plain labels.
//!
//! It is stored as changes to the [`Element`]s of the full scene, and drawn for [`crate::svg::Detail::Simple`].
//! A bar is an interval, a mark is an instant, an exchange is a request with its reply, and a fold replaces repeats.

use std::collections::{BTreeMap, BTreeSet};

use locklab_checker::Property;
use locklab_explain::names;
use locklab_history::time::Rounded;
use locklab_history::{
    Access, ClientEvent, EventKind, FaultEvent, LockEvent, MessageFault, Mode, Outcome, Phase, Token,
};
use locklab_i18n::{Text, tr};

use super::builder::Builder;
use super::command::CommandKind;
use super::fault::victim;
use super::values::{self, Strip};
use super::wording;
use super::{Bar, BarKind, Element, Exchange, ExchangeTarget, LaneId, LaneOwner, Mark, MarkKind, Point, Prominence};

/// How the simplified timeline differs from the full scene.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outline {
    /// The elements that are left out, unless they are in [focus](crate::Focus).
    pub omitted: BTreeSet<Element>,
    /// Plainer labels, such as "lock expires" for "expired".
    pub labels: BTreeMap<Element, Text>,
    /// The labels of marks where there is little room, such as "token 2".
    pub short_labels: BTreeMap<Element, Text>,
    /// What a command did, such as "renews", in place of its name and its reply.
    pub results: BTreeMap<Element, Text>,
    /// For each fault, the lane of its victim, on which it is drawn instead of the fault lane.
    pub moved: BTreeMap<Element, LaneId>,
    /// For each moved fault of a message or a link, the lane at its other end.
    pub peers: BTreeMap<Element, LaneId>,
    /// The first release that deletes another client's key. Its label always stands out.
    pub(crate) foreign_release: Option<Element>,
    /// What the stores hold over time.
    pub(crate) values: Vec<Strip>,
    /// For each entry into the critical section with a valid lease, the lane of that lease. A grant is drawn as an
    /// arrow from that lane to the client.
    pub grants: BTreeMap<Element, LaneId>,
}

impl Builder<'_> {
    /// Builds the outline. Must run after folding, which renumbers the elements.
    pub(super) fn outline(&self) -> Outline {
        let mut outline = Outline { values: values::strips(&self.scene, self.history), ..Outline::default() };
        outline.omitted.extend((0..self.scene.folds.len() as u32).map(Element::Fold));
        for (element, bar) in (0..).map(Element::Bar).zip(&self.scene.bars) {
            outline.labels.extend(self.bar_label(bar).map(|label| (element, label)));
            if bar.kind == BarKind::ClockOffset || (bar.kind == BarKind::Work && self.scene.has_sections(bar.lane)) {
                outline.omitted.insert(element);
            }
        }
        let has_lost_update =
            self.scene.highlights.iter().any(|violation| violation.property == Property::NoLostUpdate);
        let deciding = self.deciding_acquire();
        for (element, exchange) in (0..).map(Element::Exchange).zip(&self.scene.exchanges) {
            outline.labels.extend(self.access_label(exchange).map(|label| (element, label)));
            outline.results.extend(self.command_result(exchange).map(|result| (element, result)));
            if !self.is_essential(exchange, has_lost_update) && !deciding.iter().any(|it| it.sent == exchange.sent) {
                outline.omitted.insert(element);
            }
        }
        // The latest lease of each client, keyed by the client's tone (its color), as the marks go by in order.
        let mut leases = BTreeMap::new();
        let mut bars = self.scene.bars.iter().filter(|bar| bar.kind == BarKind::Lease).peekable();
        for (element, mark) in (0..).map(Element::Mark).zip(&self.scene.marks) {
            while let Some(lease) = bars.next_if(|lease| lease.from <= mark.at) {
                leases.insert(lease.tone, lease);
            }
            let lease = leases.get(&mark.tone).copied().filter(|lease| mark.at < lease.until);
            self.outline_mark(&mut outline, element, mark, lease);
            self.move_to_message(&mut outline, element, mark);
        }
        self.keep_first_removal(&mut outline);
        outline
    }

    /// Moves the delay or the loss of a message to that message, and keeps the message.
    fn move_to_message(&self, outline: &mut Outline, element: Element, mark: &Mark) {
        let (client, request, fault, is_reply) = match self.history.events[mark.at.event as usize].kind {
            EventKind::Fault(FaultEvent::Request { client, request, fault, .. }) => (client, request, fault, false),
            EventKind::Fault(FaultEvent::Reply { client, request, fault, .. }) => (client, request, fault, true),
            _ => return,
        };
        outline.moved.insert(element, self.lane(LaneOwner::Client(client)));
        let sent = self.history.events[..mark.at.event as usize].iter().rposition(|event| match event.kind {
            EventKind::Sent { client: sender, request: id, .. }
            | EventKind::Client { client: sender, event: ClientEvent::ResourceRequest { request: id, .. } } => {
                (sender, id) == (client, request)
            }
            _ => false,
        });
        let Some(Element::Exchange(index)) = sent.map(|event| self.scene.owners[event]) else { return };
        let exchange = &self.scene.exchanges[index as usize];
        outline.omitted.remove(&Element::Exchange(index));
        let is_from_store = is_reply && !exchange.is_command();
        let (lane, peer) =
            if is_from_store { (exchange.server, exchange.client) } else { (exchange.client, exchange.server) };
        outline.moved.insert(element, lane);
        outline.peers.insert(element, peer);
        if !is_reply && let MessageFault::Delayed(by) = fault {
            outline.labels.extend(wording::late_release(exchange, by).map(|label| (element, label)));
            outline.short_labels.insert(element, tr!("{time} late", time = Rounded(by)));
        }
    }

    /// Keeps the first command that ends another client's lease. Later ones show only as the ends of those leases.
    fn keep_first_removal(&self, outline: &mut Outline) {
        for (element, exchange) in (0..).map(Element::Exchange).zip(&self.scene.exchanges) {
            let next = self.scene.last_immediate_effect(element, exchange.anchor()) as usize + 1;
            let Some(&Element::Mark(index)) = self.scene.owners.get(next) else { continue };
            let effect = &self.scene.marks[index as usize];
            // A removal is prominent only if neither the holder nor the server ended the lease.
            if exchange.is_command() && effect.kind == MarkKind::Removed && effect.prominence == Prominence::High {
                outline.omitted.remove(&element);
                // The command's label already says that the key is deleted.
                if exchange.fan.is_none() && wording::foreign_release(&self.scene, self.header, exchange).is_some() {
                    outline.labels.insert(Element::Mark(index), Text::default());
                    outline.foreign_release = Some(element);
                }
                return;
            }
        }
    }

    /// Returns the label of a sale, of a read that stores its token, or of an accepted write to a register, whose value
    /// is only the writer's name.
    fn access_label(&self, exchange: &Exchange) -> Option<Text> {
        let EventKind::Effect(effect) = &self.history.events[exchange.executed?.event as usize].kind else {
            return None;
        };
        let resource = &self.header.resource_of(effect.cell);
        if let (Access::Read, Outcome::Accepted(_), Some(Token::Fencing(token))) =
            (effect.access, &effect.outcome, &effect.token)
            && resource.guard.checks_tokens()
        {
            return Some(tr!("sets fence {token}, {read}", token = *token, read = exchange.label));
        }
        let is_write = effect.access.is_update() && matches!(exchange.outcome, Some(Outcome::Accepted(_)));
        if !resource.kind.lists_writers() || !is_write || exchange.target == ExchangeTarget::Transaction {
            return wording::sale(&self.scene, self.header, exchange);
        }
        Some(match self.display_token(effect.token.as_ref()).filter(|_| resource.guard.checks_tokens()) {
            Some(token) => tr!("write with {token}: accepted", token),
            None => tr!("{name} writes", name = self.scene.lanes[usize::from(exchange.client.0)].name),
        })
    }

    /// Says what a script, a release or a renewal did. Beside the data, a reply such as 1 would look like a value.
    fn command_result(&self, exchange: &Exchange) -> Option<Text> {
        let EventKind::Executed { phase, command, reply, .. } =
            &self.history.events[exchange.executed?.event as usize].kind
        else {
            return None;
        };
        if exchange.is_lost() || reply.as_ref()?.error_code().is_some() {
            return None;
        }
        if exchange.fan.is_none()
            && let Some(labels) = wording::foreign_release(&self.scene, self.header, exchange)
        {
            return labels.into_iter().next();
        }
        let is_script = command.script_digest().is_some();
        match phase {
            Phase::Acquire | Phase::Release if exchange.changed_holder && !is_script => Some(exchange.label.clone()),
            Phase::Release if exchange.changed_holder => Some(tr!("unlocks")),
            Phase::Release if is_script && !exchange.changed_key => Some(tr!("unlock: no effect")),
            Phase::Acquire if is_script && exchange.changed_holder => Some(tr!("granted")),
            Phase::Renew if self.is_missed(exchange) => Some(tr!("renewal arrives too late")),
            Phase::Renew if exchange.changed_key && self.is_keep_alive(exchange) => Some(tr!("keeps its own session")),
            Phase::Renew if exchange.changed_key => Some(tr!("renews")),
            _ => None,
        }
    }

    /// Returns whether the outline keeps a request. It omits some reads, and commands unless they keep a lease.
    fn is_essential(&self, exchange: &Exchange, has_lost_update: bool) -> bool {
        match exchange.target {
            ExchangeTarget::Write(_) | ExchangeTarget::Deduplicated | ExchangeTarget::Transaction => true,
            // An accepted read of a register matters only to explain a lost update.
            ExchangeTarget::Read => {
                let lists_writers = match self.scene.lanes[usize::from(exchange.server.0)].owner {
                    LaneOwner::Resource(index) => self.header.resources[usize::from(index)].kind.lists_writers(),
                    _ => false,
                };
                exchange.is_rejected() || !lists_writers || has_lost_update
            }
            ExchangeTarget::Service(phase) => {
                let is_renewal = phase == Phase::Renew && exchange.fan.is_none();
                is_renewal && (self.is_missed(exchange) || (exchange.changed_key && self.is_needed(exchange)))
            }
        }
    }

    /// Returns whether a renewal did not get through before its lease expired.
    fn is_missed(&self, renewal: &Exchange) -> bool {
        let LaneOwner::Client(client) = self.scene.lanes[usize::from(renewal.client.0)].owner else { return false };
        let has_expired = |lease: &Bar| {
            lease.expiries.last().and_then(|(_, expiry)| *expiry).is_some_and(|expiry| expiry <= lease.until.time)
        };
        let mut leases = self.scene.bars.iter().filter(|bar| bar.kind == BarKind::Lease && bar.client == Some(client));
        let is_late = |lease: &Bar| renewal.executed.is_none_or(|executed| executed > lease.until);
        leases.any(|lease| (lease.from..lease.until).contains(&renewal.sent) && has_expired(lease) && is_late(lease))
    }

    /// Returns the commands of the first acquire that took the key, if taking it was not the end of the matter: the
    /// client had to wait for a further command, or never got as far as its work.
    fn deciding_acquire(&self) -> Vec<&Exchange> {
        let is_acquire = |it: &&Exchange| it.target == ExchangeTarget::Service(Phase::Acquire) && it.fan.is_none();
        let Some(taking) = self.scene.exchanges.iter().filter(is_acquire).find(|it| it.changed_holder) else {
            return Vec::new();
        };
        let own = self.scene.exchanges.iter().filter(|it| it.client == taking.client && it.sent > taking.sent);
        let next = own.take(1).find(is_acquire);
        let has_entered = self.scene.has_sections(taking.client);
        let has_waited = next.is_some_and(|next| next.blocked_description.is_some());
        if has_entered && !has_waited { Vec::new() } else { [taking].into_iter().chain(next).collect() }
    }

    /// Returns whether a renewal comes from a client that is still waiting, and so extends no lease on the lock.
    fn is_keep_alive(&self, renewal: &Exchange) -> bool {
        let mut waits = self.scene.bars.iter().filter(|bar| bar.kind == BarKind::Waiting && bar.lane == renewal.client);
        waits.any(|wait| (wait.from..wait.until).contains(&renewal.sent))
            && self.latest_lease(renewal).is_none_or(|lease| lease.until < renewal.sent)
    }

    /// Returns whether the lease of a renewal goes on beyond its first expiry, or still may.
    fn is_needed(&self, renewal: &Exchange) -> bool {
        !self.is_keep_alive(renewal)
            && self.latest_lease(renewal).is_none_or(|lease| {
                lease.open || lease.expiries.first().is_none_or(|(_, expiry)| *expiry < Some(lease.until.time))
            })
    }

    fn latest_lease(&self, renewal: &Exchange) -> Option<&Bar> {
        let begun = &self.scene.bars[..self.scene.bars.partition_point(|bar| bar.from < renewal.sent)];
        begun.iter().rfind(|bar| bar.kind == BarKind::Lease && bar.tone == renewal.tone)
    }

    /// Omits, moves or relabels a mark. `lease` is the valid lease of the mark's client, if it has one.
    fn outline_mark(&self, outline: &mut Outline, element: Element, mark: &Mark, lease: Option<&Bar>) {
        let mut is_essential = mark.prominence == Prominence::High;
        let label = match (&self.history.events[mark.at.event as usize].kind, mark.kind) {
            (EventKind::Fault(fault), kind) => {
                // A recovery needs no mark, because its fault's bar ends there. A demotion ends no bar, so it is kept.
                let is_demotion = matches!(fault, FaultEvent::Demoted { .. });
                let is_shown_by_bar = kind == MarkKind::Recovery && !is_demotion;
                is_essential = !is_shown_by_bar && kind != MarkKind::Note;
                if mark.lane == LaneId::FAULTS {
                    outline.moved.insert(element, self.lane(victim(fault)));
                }
                if let FaultEvent::Partitioned { from, to, .. } = *fault {
                    outline.peers.insert(element, self.lane(LaneOwner::from(from.max(to))));
                    outline.short_labels.insert(element, tr!("cut off"));
                }
                self.label_on_victim(fault)
            }
            (_, MarkKind::Entered) => {
                outline.grants.extend(lease.map(|lease| (element, lease.lane)));
                let (label, short) = lease.map(|_| self.grant_labels(element, mark)).unzip();
                outline.short_labels.extend(short.map(|short| (element, short)));
                label
            }
            (EventKind::Client { event: ClientEvent::Refused { .. }, .. }, _) => {
                is_essential = true;
                None
            }
            (EventKind::Grant { .. }, MarkKind::Expired) => Some(tr!("lock expires")),
            (EventKind::Grant { .. }, MarkKind::Lost) => Some(tr!("lock lost")),
            (EventKind::Client { .. }, MarkKind::Lost) => Some(tr!("learns it lost the lock")),
            (_, MarkKind::Failed(Some(Phase::Acquire))) if self.enters_anyway(mark) => {
                Some(tr!("gets no lock, but goes on"))
            }
            (_, MarkKind::Failed(Some(Phase::Acquire))) => Some(tr!("gets no lock")),
            _ => None,
        };
        outline.labels.extend(label.map(|label| (element, label)));
        if !is_essential {
            outline.omitted.insert(element);
        }
    }

    /// Returns whether the client of a failed acquire enters the critical section at the same instant.
    fn enters_anyway(&self, failure: &Mark) -> bool {
        let events = failure.at.event as usize..self.scene.owners.len();
        let mut same_instant = events.take_while(|event| self.scene.times[*event] == failure.at.time);
        same_instant.any(|event| match self.scene.owners[event] {
            Element::Mark(index) => {
                let mark = &self.scene.marks[index as usize];
                mark.kind == MarkKind::Entered && mark.lane == failure.lane
            }
            _ => false,
        })
    }

    /// Returns the label of a fault on its victim's lane, if that is another than on the fault lane. It is empty if the
    /// fault's bar has a label.
    fn label_on_victim(&self, fault: &FaultEvent) -> Option<Text> {
        Some(match fault {
            FaultEvent::Paused { .. } | FaultEvent::Crashed { .. } | FaultEvent::Down { .. } => Text::default(),
            FaultEvent::Promoted { .. } => tr!("becomes master"),
            FaultEvent::Demoted { .. } => tr!("becomes a replica"),
            FaultEvent::ClockJumped { by, .. } => tr!("clock {offset}", offset = names::clock_offset(*by)),
            FaultEvent::Partitioned { from, to, .. } => {
                tr!("cut off from {peer}", peer = names::machine(self.header, *from.max(to)))
            }
            FaultEvent::Operator { command, .. } => {
                tr!("an operator runs {command}", command = CommandKind::new(self.header, command, None).label())
            }
            _ => return None,
        })
    }

    /// Returns the label of a grant, and a shorter one.
    fn grant_labels(&self, element: Element, entry: &Mark) -> (Text, Text) {
        let own_events = (0..entry.at.event as usize).rev().take_while(|event| self.scene.owners[*event] == element);
        let token = own_events.map(|event| &self.history.events[event].kind).find_map(|kind| match kind {
            EventKind::Client { event: ClientEvent::Lock { event: LockEvent::Acquired { token, .. }, .. }, .. } => {
                self.display_token(token.as_ref())
            }
            _ => None,
        });
        let grant = self.key_at(entry.at).map_or_else(|| tr!("gets the lock"), |key| tr!("locks {key}", key));
        let grant = match self.history.events[entry.at.event as usize].kind {
            EventKind::Client { event: ClientEvent::Entered { mode: Mode::Shared, .. }, .. } => {
                tr!("{grant} (shared)", grant)
            }
            _ => grant,
        };
        match token {
            Some(token) => (tr!("{grant}, token {token}", grant, token), tr!("token {token}", token)),
            None => (grant, tr!("grant" => "locks")),
        }
    }

    fn bar_label(&self, bar: &Bar) -> Option<Text> {
        match bar.kind {
            BarKind::Section => Some(tr!("bar" => "working")),
            BarKind::Waiting => {
                Some(self.key_at(bar.from).map_or_else(|| tr!("waiting"), |key| tr!("waiting for {key}", key)))
            }
            BarKind::Lease => wording::held(bar, &bar.label, false).pop(),
            _ => None,
        }
    }

    /// Returns the key of the lock that a client's event concerns, if the run has several.
    fn key_at(&self, point: Point) -> Option<&str> {
        match self.history.events[point.event as usize].kind {
            EventKind::Client { event: ClientEvent::Entered { lock, .. } | ClientEvent::Lock { lock, .. }, .. } => {
                self.lock_key(lock)
            }
            _ => None,
        }
    }
}
