//! The scene, a format-independent model of a timeline.
//!
//! Every event belongs to exactly one element, so a viewer can map between events and the shapes that show them.

mod build;
mod client;
mod exchange;
mod fault;
mod fold;
mod grant;
mod lanes;
mod messages;
mod signature;

pub use build::scene;
pub(super) use messages::{Names, loss, signed, value};

use crate::history::{LossReason, Phase};
use crate::i18n::Text;
use crate::time::Time;
use crate::wire::{ClientId, LockId, NodeId};

/// A run as lanes, bars, marks and exchanges.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Scene {
    /// The scenario's title.
    pub title: Text,
    /// The lock's canonical name.
    pub lock: String,
    /// The time of the last event.
    pub end: Time,
    /// The lanes from top to bottom. The first is the fault lane, which may be empty.
    pub lanes: Vec<Lane>,
    /// Intervals, such as leases and pauses.
    pub bars: Vec<Bar>,
    /// Instantaneous events.
    pub marks: Vec<Mark>,
    /// Requests with their replies.
    pub exchanges: Vec<Exchange>,
    /// Collapsed repetitions.
    pub folds: Vec<Fold>,
    /// Violations.
    pub highlights: Vec<Highlight>,
    /// The time of each event, by event index.
    pub times: Vec<Time>,
    /// The element that each event belongs to, by its index.
    pub owners: Vec<Element>,
}

impl Scene {
    /// Returns the lane of `owner`, if there is one.
    pub fn lane_of(&self, whose: Whose) -> Option<LaneId> {
        self.lanes.iter().position(|lane| lane.whose == whose).map(|index| LaneId(index as u16))
    }

    /// Returns whether anything is drawn on `lane`.
    pub fn is_used(&self, lane: LaneId) -> bool {
        self.bars.iter().any(|bar| bar.lane == lane)
            || self.marks.iter().any(|mark| mark.lane == lane && mark.weight > Weight::Quiet)
            || self.exchanges.iter().any(|exchange| exchange.client == lane || exchange.server == lane)
            || self.folds.iter().any(|fold| fold.client == lane)
    }

    /// Returns the index of the last event that `element` caused at the same instant, such as its reply or a new lease.
    pub fn settled(&self, element: Element, at: Point) -> u32 {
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
            if !belongs || self.times[next] != at.at {
                return event;
            }
            event = next as u32;
        }
    }

    /// Returns the element's one-sentence description.
    pub fn words(&self, element: Element) -> &Text {
        match element {
            Element::Bar(index) => &self.bars[index as usize].words,
            Element::Mark(index) => &self.marks[index as usize].words,
            Element::Exchange(index) => &self.exchanges[index as usize].words,
            Element::Fold(index) => &self.folds[index as usize].words,
        }
    }
}

/// An index into [`Scene::lanes`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LaneId(pub u16);

/// A swimlane.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lane {
    /// The participant that the lane shows.
    pub whose: Whose,
    /// The display name.
    pub name: Text,
    /// A one-sentence description.
    pub words: Text,
    /// The number of rows of bars, at least 1.
    pub rows: u8,
}

/// The participant that a lane shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Whose {
    /// Injected faults.
    Faults,
    /// A client.
    Client(ClientId),
    /// A lock whose holder is determined by a quorum of servers.
    Lock(LockId),
    /// A server.
    Node(NodeId),
    /// The protected resource.
    Resource,
}

/// A position in the history. The event index orders simultaneous events.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Point {
    /// The time since the start of the run.
    pub at: Time,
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
    Broken,
    /// A request that the resource rejected.
    Refused,
}

/// The prominence of a mark.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Weight {
    /// Implied by its context, and shown only at the cursor.
    Quiet,
    /// Drawn normally.
    Plain,
    /// A key event, which gets extra space and label priority.
    Loud,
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
    /// The color.
    pub tone: Tone,
    /// The start.
    pub from: Point,
    /// The end.
    pub until: Point,
    /// Whether the interval is still in progress when the run ends.
    pub open: bool,
    /// A short label, which may be empty.
    pub label: Text,
    /// A one-sentence description.
    pub words: Text,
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
    Dead,
    /// The lock service records a client as the holder.
    Lease,
    /// A replica or quorum node stores the lock's key.
    Record,
    /// A server is down.
    Down,
    /// A server is slow.
    Slow,
    /// Two machines cannot reach each other.
    Cut,
    /// A clock is offset from the true time.
    ClockOff,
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
    pub weight: Weight,
    /// A short label, which may be empty.
    pub label: Text,
    /// A one-sentence description.
    pub words: Text,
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
    /// A lock operation fails, or a client gives up.
    Refused,
    /// A lease is renewed.
    Renewed,
    /// A key or lease expires.
    Expired,
    /// A key or lease is deleted.
    Removed,
    /// A key or lease is lost, for example in a failover.
    Vanished,
    /// A fault is injected.
    Strikes,
    /// A fault ends.
    Heals,
    /// A clock jumps.
    ClockStep,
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
    pub heard: Option<Point>,
    /// The point at which the request failed without a reply, and the reason.
    pub missed: Option<(Point, LossReason)>,
    /// The kind of request.
    pub target: ExchangeTarget,
    /// The color.
    pub tone: Tone,
    /// A short label.
    pub label: Text,
    /// The full request, with any script replaced by its name.
    pub asked: Text,
    /// The reply, if any.
    pub answer: Option<Text>,
    /// For a blocking command, the description to show until the reply arrives.
    pub waits: Option<Text>,
    /// Descriptions of immediate effects on the lock service, such as a new lease.
    pub effects: Vec<Text>,
    /// Whether the request changed a lock's holder.
    pub changed_holder: bool,
    /// A one-sentence description.
    pub words: Text,
}

impl Exchange {
    /// Returns the exchange's last known point.
    pub fn last(&self) -> Point {
        [self.executed, self.heard, self.missed.map(|(point, _)| point)]
            .into_iter()
            .flatten()
            .fold(self.sent, Point::max)
    }

    /// Returns whether the request or its reply never arrived.
    pub fn is_lost(&self) -> bool {
        self.executed.is_none() || self.missed.is_some() && self.heard.is_none()
    }

    /// Returns the point at which the exchange is displayed: its execution, or else its sending.
    pub fn told_at(&self) -> Point {
        self.executed.unwrap_or(self.sent)
    }
}

/// The kind of request in an exchange.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ExchangeTarget {
    /// A command to a server.
    Service(Phase),
    /// A read of the resource.
    Reading,
    /// A write to the resource, and whether it was accepted (`None` if unknown).
    Changing(Option<bool>),
}

impl std::str::FromStr for Element {
    type Err = NoElement;

    fn from_str(text: &str) -> Result<Element, NoElement> {
        let (kind, index) = text.split_once('-').ok_or(NoElement)?;
        let index = index.parse().map_err(|_| NoElement)?;
        match kind {
            "bar" => Ok(Element::Bar(index)),
            "mark" => Ok(Element::Mark(index)),
            "exchange" => Ok(Element::Exchange(index)),
            "fold" => Ok(Element::Fold(index)),
            _ => Err(NoElement),
        }
    }
}

/// The error for a string that is not an element id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid element id")]
pub struct NoElement;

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
    pub words: Text,
}

/// A violation, as shown on the timeline.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Highlight {
    /// The start time.
    pub from: Time,
    /// The exclusive end time, or `from` for an instantaneous violation.
    pub until: Time,
    /// The index of the event that starts the violation, if there is one.
    pub event: Option<u32>,
    /// The clients involved.
    pub clients: Vec<ClientId>,
    /// Whether the resource is involved.
    pub resource: bool,
    /// A short label.
    pub label: Text,
    /// A one-sentence description.
    pub words: Text,
}
//@ Whose LaneOwner, settled last_immediate_effect, Broken Violation, Tone.Refused Rejected, MarkKind.Refused Failed, Weight Prominence, Quiet Low, Weight.Plain Normal, Loud High, Dead Crashed, Cut Partition, ClockOff ClockOffset, Strikes Fault, Heals Recovery, heard received, missed failure, asked request, answer reply, waits blocked_description, told_at anchor, Reading Read, Changing Write, NoElement ParseElementError
//@ words description, whose owner, weight prominence
