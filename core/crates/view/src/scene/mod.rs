//! The scene, a format-independent model of a timeline.
//!
//! A scene has one [`Lane`] per participant, and four kinds of [`Element`] on them: a [`Bar`] is an interval, a
//! [`Mark`] is an instant, an [`Exchange`] is a request with its reply, and a [`Fold`] stands for repetitions.
//!
//! Every event belongs to exactly one element, so a viewer can map between events and the shapes that show them.

mod build;
mod builder;
mod client;
mod command;
mod exchange;
mod fan;
mod fault;
mod fold;
mod grant;
mod lanes;
mod meaning;
mod messages;
mod outline;
mod replication;
mod row_lock;
mod signature;
mod store;
mod values;
pub(crate) mod wording;
mod work;

pub use build::scene;
pub(super) use command::CommandKind;
pub use fan::Fan;
pub(super) use lanes::{calls_third_party, cell_owner};
pub(super) use messages::{key_changed, loss, run_ended, step_text, value, verb};
pub use outline::Outline;
pub use replication::ReplicatedKey;
pub use row_lock::RowLock;
pub(super) use row_lock::row_locks;
pub(crate) use values::Value;

use std::collections::BTreeMap;

use locklab_checker::Property;
use locklab_history::time::Time;
use locklab_history::wire::{ClientId, LockId, NodeId};
use locklab_history::{Access, CellId, EffectId, LossReason, Outcome, Phase};
use locklab_i18n::Text;
use unicode_width::UnicodeWidthStr;

/// A run as lanes, bars, marks and exchanges.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Scene {
    /// The scenario's title.
    pub title: Text,
    /// The lock's canonical name.
    pub lock: String,
    /// The time of the last event.
    pub end: Time,
    /// The lanes. The first is the fault lane, which may be empty.
    pub lanes: Vec<Lane>,
    /// Intervals, such as leases and pauses.
    pub bars: Vec<Bar>,
    /// Instantaneous events.
    pub marks: Vec<Mark>,
    /// Requests with their replies.
    pub exchanges: Vec<Exchange>,
    /// Requests that were sent to several nodes of a quorum.
    pub fans: Vec<Fan>,
    /// Lock keys on their way from a master to its replicas.
    pub replications: Vec<ReplicatedKey>,
    /// The rows that transactions lock, and the waits for them.
    pub row_locks: Vec<RowLock>,
    /// Collapsed repetitions.
    pub folds: Vec<Fold>,
    /// Violations.
    pub highlights: Vec<Highlight>,
    /// The time of each event, by event index.
    pub times: Vec<Time>,
    /// The element that each event belongs to, by event index.
    pub owners: Vec<Element>,
    /// The elements that an explanation cites as evidence, which a picture emphasizes.
    pub cited: Vec<Element>,
    /// How the simplified timeline differs from the full one.
    pub outline: Outline,
    /// Whether the axis shows only round times, as in a lesson, even where it is not to scale.
    pub has_round_times: bool,
    /// What its axis has in common with those of other runs; see [`Scene::share_axis`].
    pub shared_axis: Option<SharedAxis>,
}

/// What several runs need of one axis, so that each time is at the same place in all their pictures.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SharedAxis {
    /// The end of an axis that is to scale.
    pub(crate) end: Time,
    /// The room for the events of each instant, on an axis that is not to scale.
    pub(crate) instants: BTreeMap<Time, i64>,
    /// Whether an axis that is to scale would hide something in any run.
    pub(crate) is_crowded: bool,
    /// The names of all lanes. The plot begins after the longest.
    pub(crate) lane_names: Vec<Text>,
}

impl Scene {
    /// Cites the elements of the events with these indices. Indices that are out of range are ignored.
    pub fn citing(self, events: impl Iterator<Item = usize>) -> Scene {
        Scene { cited: events.filter_map(|event| self.owners.get(event).copied()).collect(), ..self }
    }

    /// Returns the lane of `owner`, if there is one.
    pub fn lane_of(&self, owner: LaneOwner) -> Option<LaneId> {
        self.lanes.iter().position(|lane| lane.owner == owner).map(|index| LaneId(index as u16))
    }

    /// Returns whether anything is drawn on `lane`. That can be a violation alone, such as an update that never came.
    pub fn is_used(&self, lane: LaneId) -> bool {
        let owner = self.lanes[usize::from(lane.0)].owner;
        self.highlights.iter().any(|highlight| highlight.resource == Some(owner))
            || self.bars.iter().any(|bar| bar.lane == lane)
            || self
                .marks
                .iter()
                .any(|mark| mark.lane == lane && mark.prominence > Prominence::Low && mark.kind != MarkKind::End)
            || self.exchanges.iter().any(|exchange| exchange.client == lane || exchange.server == lane)
            || self.replications.iter().any(|replication| replication.target == lane)
            || self.folds.iter().any(|fold| fold.client == lane)
    }

    /// Returns whether a client ever enters a critical section. If not, only its work shows what it does.
    pub(crate) fn has_sections(&self, lane: LaneId) -> bool {
        self.bars.iter().any(|bar| bar.lane == lane && bar.kind == BarKind::Section)
    }

    /// Returns the pause from which the client of `mark` has just woken: less than a tenth of its length ago.
    pub(crate) fn pause_before(&self, mark: &Mark) -> Option<&Bar> {
        self.bars.iter().find(|bar| {
            bar.kind == BarKind::Paused
                && bar.lane == mark.lane
                && bar.until <= mark.at
                && mark.at.time.since(bar.until.time).0 < bar.until.time.since(bar.from.time).0 / 10
        })
    }

    /// Returns the index of the last event that `element` caused at the instant of `at`, such as its reply.
    pub fn last_immediate_effect(&self, element: Element, at: Point) -> u32 {
        let mut event = at.event;
        loop {
            let next = event as usize + 1;
            let belongs = match self.owners.get(next) {
                Some(owner) if *owner == element => true,
                Some(Element::Bar(bar)) => {
                    let bar = &self.bars[*bar as usize];
                    matches!(bar.kind, BarKind::Lease | BarKind::Record) && bar.from.event as usize == next
                }
                _ => false,
            };
            if !belongs || self.times[next] != at.time {
                return event;
            }
            event = next as u32;
        }
    }

    /// Returns the element's one-sentence description.
    pub fn description(&self, element: Element) -> &Text {
        match element {
            Element::Bar(index) => &self.bars[index as usize].description,
            Element::Mark(index) => &self.marks[index as usize].description,
            Element::Exchange(index) => &self.exchanges[index as usize].description,
            Element::Fold(index) => &self.folds[index as usize].description,
        }
    }
}

/// An index into [`Scene::lanes`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LaneId(pub u16);

impl LaneId {
    /// The lane of injected faults, which is always the first.
    pub(crate) const FAULTS: LaneId = LaneId(0);
}

/// A swimlane.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lane {
    /// The participant that the lane shows.
    pub owner: LaneOwner,
    /// The display name.
    pub name: Text,
    /// A one-sentence description.
    pub description: Text,
    /// The number of rows of bars, at least 1.
    pub rows: u8,
}

/// The participant that a lane shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum LaneOwner {
    /// Injected faults.
    Faults,
    /// A client.
    Client(ClientId),
    /// A lock whose holder is determined by a quorum of servers.
    Lock(LockId),
    /// A server.
    Node(NodeId),
    /// A protected resource, by its index in the header.
    Resource(u8),
    /// The outside service that `call` steps reach.
    ThirdParty,
}

impl LaneOwner {
    /// Returns whether this is a resource or the third party, where operations have their effects.
    pub fn receives_effects(self) -> bool {
        matches!(self, LaneOwner::Resource(_) | LaneOwner::ThirdParty)
    }
}

/// A position in the history. The event index orders simultaneous events.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Point {
    /// The time since the start of the run.
    pub time: Time,
    /// The event index, or the number of events for the end of the run.
    pub event: u32,
}

/// A reference to a scene element. Displays as its SVG id, such as `bar-3`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Element {
    /// One of [`Scene::bars`].
    Bar(u32),
    /// One of [`Scene::marks`].
    Mark(u32),
    /// One of [`Scene::exchanges`].
    Exchange(u32),
    /// One of [`Scene::folds`].
    Fold(u32),
}

impl std::fmt::Display for Element {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Element::Bar(index) => write!(f, "bar-{index}"),
            Element::Mark(index) => write!(f, "mark-{index}"),
            Element::Exchange(index) => write!(f, "exchange-{index}"),
            Element::Fold(index) => write!(f, "fold-{index}"),
        }
    }
}

/// A semantic color. Renderers also convey it by shape or text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Tone {
    /// Neutral.
    Plain,
    /// Belongs to this client.
    Client(ClientId),
    /// A fault.
    Fault,
    /// A violation.
    Violation,
    /// A request that the resource rejected.
    Rejected,
}

/// The prominence of a mark.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Prominence {
    /// Implied by its context, and shown only when the playback cursor is on it.
    Low,
    /// Drawn normally.
    Normal,
    /// A key event, which gets extra space and label priority.
    High,
}

/// An interval on a lane.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bar {
    /// The lane.
    pub lane: LaneId,
    /// The 0-based row within the lane.
    pub row: u8,
    /// The state that the bar represents.
    pub kind: BarKind,
    /// The client that waits, works or holds. It is `None` for a fault, and for a key of unknown origin.
    pub client: Option<ClientId>,
    /// The color.
    pub tone: Tone,
    /// The start.
    pub from: Point,
    /// The end.
    pub until: Point,
    /// Whether the interval is still in progress when the run ends.
    pub open: bool,
    /// For a lease or a key, each point at which its expiry was set, with that expiry if it has one.
    pub expiries: Vec<(Point, Option<Time>)>,
    /// A short label, which may be empty.
    pub label: Text,
    /// A remark to show after the label if there is room. It may be empty.
    pub note: Text,
    /// A one-sentence description.
    pub description: Text,
}

/// The state that a bar represents.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum BarKind {
    /// A client is acquiring the lock.
    Waiting,
    /// A client is in the critical section.
    Section,
    /// A client is working.
    Work,
    /// A client is paused.
    Paused,
    /// A client has crashed.
    Crashed,
    /// The lock service records a client as the holder.
    Lease,
    /// A replica or quorum node stores the lock's key.
    Record,
    /// A server is down.
    Down,
    /// A machine keeps running under a fault, such as a partition or slowness.
    Degraded,
    /// A clock is offset from the true time.
    ClockOffset,
}

/// An instantaneous event on a lane.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mark {
    /// The lane.
    pub lane: LaneId,
    /// The 0-based row within the lane.
    pub row: u8,
    /// The position.
    pub at: Point,
    /// The kind of event.
    pub kind: MarkKind,
    /// The color.
    pub tone: Tone,
    /// The prominence.
    pub prominence: Prominence,
    /// A short label, which may be empty.
    pub label: Text,
    /// A one-sentence description.
    pub description: Text,
}

/// The kind of event that a mark represents, which determines its shape.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum MarkKind {
    /// A client step or other informational event.
    Note,
    /// A client enters the critical section.
    Entered,
    /// A client leaves the critical section.
    Left,
    /// The lock operation of this phase fails or, without a phase, a client gives up.
    Failed(Option<Phase>),
    /// A lease is renewed.
    Renewed,
    /// A key or lease expires.
    Expired,
    /// A key or lease is deleted.
    Removed,
    /// A key or lease is lost, for example in a failover.
    Lost,
    /// A fault is injected.
    Fault,
    /// A fault ends.
    Recovery,
    /// A clock jumps or changes its drift rate.
    ClockFault,
    /// A server becomes the master.
    Promoted,
    /// The run ends.
    End,
}

/// A request and its reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exchange {
    /// The sender's lane.
    pub client: LaneId,
    /// The lane of the receiving server or resource.
    pub server: LaneId,
    /// The point at which the request was sent, or first observed.
    pub sent: Point,
    /// The point at which it was executed, if it was.
    pub executed: Option<Point>,
    /// The point at which the client received the reply, if it did.
    pub received: Option<Point>,
    /// The time at which a reply that a fault has delayed arrives, even if the client is no longer there.
    pub reply_due: Option<Time>,
    /// The point at which the request failed without a reply, and the reason.
    pub failure: Option<(Point, LossReason)>,
    /// The kind of request.
    pub target: ExchangeTarget,
    /// The kind of a request that reached the resource.
    pub access: Option<Access>,
    /// The effect that a request to the resource asked for.
    pub effect: Option<EffectId>,
    /// The result of a request that reached the resource.
    pub outcome: Option<Outcome>,
    /// The color.
    pub tone: Tone,
    /// A short label.
    pub label: Text,
    /// The full request, with any script replaced by its name.
    pub request: Text,
    /// The reply, if any.
    pub reply: Option<Text>,
    /// For a blocking command, the description to show until the reply arrives.
    pub blocked_description: Option<Text>,
    /// Descriptions of immediate effects, such as a new lease or a committed update.
    pub effects: Vec<Text>,
    /// Whether the request changed a lock's holder.
    pub changed_holder: bool,
    /// Whether the request created, changed or deleted a key.
    pub changed_key: bool,
    /// The index in [`Scene::fans`], if the same request was also sent to other nodes.
    pub fan: Option<u32>,
    /// A one-sentence description.
    pub description: Text,
}

impl Exchange {
    /// Returns whether this is a command to a server, rather than a request to a resource or the third party.
    pub fn is_command(&self) -> bool {
        matches!(self.target, ExchangeTarget::Service(_))
    }

    /// Returns whether the resource rejected this request or answered it with an error.
    pub fn is_rejected(&self) -> bool {
        self.target == ExchangeTarget::Write(Some(false)) || self.tone == Tone::Rejected
    }

    /// Returns the label with the reply. A long reply is cut to its first word, such as an error code, or left out.
    pub fn label_with_reply(&self) -> Text {
        const MAX_REPLY_COLUMNS: usize = 16;
        Text::from_fn(|language| {
            let label = self.label.in_language(language);
            let Some(reply) = self.reply.as_ref().map(|reply| reply.in_language(language)) else {
                return label.to_owned();
            };
            let code = reply.split(' ').next().filter(|word| word.chars().all(char::is_alphanumeric));
            let brief = [reply].into_iter().chain(code).find(|text| text.width() <= MAX_REPLY_COLUMNS);
            brief.map_or_else(|| label.to_owned(), |brief| format!("{label} → {brief}"))
        })
    }

    /// Returns the exchange's last known point.
    pub fn last(&self) -> Point {
        [self.executed, self.received, self.failure.map(|(point, _)| point)]
            .into_iter()
            .flatten()
            .fold(self.sent, Point::max)
    }

    /// Returns whether the request or its reply never arrived.
    pub fn is_lost(&self) -> bool {
        self.executed.is_none() || (self.failure.is_some() && self.received.is_none())
    }

    /// Returns the point at which the exchange is displayed: its execution, or else its sending.
    pub fn anchor(&self) -> Point {
        self.executed.unwrap_or(self.sent)
    }
}

/// The kind of request in an exchange.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ExchangeTarget {
    /// A command to a server.
    Service(Phase),
    /// A read of the resource.
    Read,
    /// A write to a resource or a call to the third party, and whether it was accepted (`None` if unknown).
    Write(Option<bool>),
    /// A write or call that changed nothing, because its idempotency key was already recorded.
    Deduplicated,
    /// A begin, commit or rollback, or work in the database. None of them reads or writes a cell.
    Transaction,
}

impl std::str::FromStr for Element {
    type Err = ParseElementError;

    fn from_str(text: &str) -> Result<Element, ParseElementError> {
        let (kind, index) = text.split_once('-').ok_or(ParseElementError)?;
        let index = index.parse().map_err(|_| ParseElementError)?;
        match kind {
            "bar" => Ok(Element::Bar(index)),
            "mark" => Ok(Element::Mark(index)),
            "exchange" => Ok(Element::Exchange(index)),
            "fold" => Ok(Element::Fold(index)),
            _ => Err(ParseElementError),
        }
    }
}

/// The error for a string that is not an element id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid element id")]
pub struct ParseElementError;

/// A sequence of repeated client actions, displayed as one element.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fold {
    /// The client's lane.
    pub client: LaneId,
    /// The lane that receives the first request, or the client's lane if there are no requests.
    pub server: LaneId,
    /// The start of the first folded repetition.
    pub from: Point,
    /// The end of the last repetition.
    pub until: Point,
    /// The number of folded repetitions, at least 2.
    pub count: u32,
    /// A short label.
    pub label: Text,
    /// A one-sentence description.
    pub description: Text,
}

/// A violation, as shown on the timeline.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Highlight {
    /// The violated property.
    pub property: Property,
    /// Whether it is damage, work left undone or a stuck lock. Nothing else is drawn in red.
    pub is_harmful: bool,
    /// What came of it, in very few words, such as "2 sold of 1".
    pub result: Text,
    /// The affected cell, if any.
    pub cell: Option<CellId>,
    /// The start time.
    pub from: Time,
    /// The exclusive end time, or `from` for an instantaneous violation.
    pub until: Time,
    /// The index of the event that starts the violation, if there is one.
    pub event: Option<u32>,
    /// The clients involved.
    pub clients: Vec<ClientId>,
    /// For a deadlock, the client whose lease nothing will end, if that is the cause.
    pub abandoned_by: Option<ClientId>,
    /// The effect that is lost, repeated or missing, if any.
    pub effect: Option<EffectId>,
    /// The resource or third party involved, if any.
    pub resource: Option<LaneOwner>,
    /// A short label.
    pub label: Text,
    /// A one-sentence description.
    pub description: Text,
    /// The description without the name of the violation, such as "A and B overlap for 2s".
    pub detail: Text,
    /// The detail without the duration, such as "A and B overlap". The repetitions of a violation share it.
    pub summary: Text,
}
