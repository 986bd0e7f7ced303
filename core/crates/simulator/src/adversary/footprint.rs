//! What a [search step](crate::World::search_step) touched, which decides whether it commutes with the simultaneous
//! steps of other clients.
//!
//! The events at one virtual time form a *sequence* for each client: its timers, its requests as the servers execute
//! them, and its replies. Two steps from different sequences *conflict* if their order can matter, in which case the
//! search must try both orders. They do not conflict if
//!
//! - neither changes a server that the other uses, and
//! - at most one of them is *visible*: it emits an event whose order can change a property's verdict.
//!
//! A step whose effects are not tracked, such as a server crash, is *global*: it conflicts with all others.

use locklab_history::choices::{ChoiceKind, ChoicePoint};
use locklab_history::wire::{ClientId, NodeId};
use locklab_history::{ClientEvent, EventKind};

use super::budget::{FaultBudget, FaultClass};
use crate::data::DataRequest;
use crate::state::{Pending, Recovery};

/// The effects of one search step. The default is the footprint of a global step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Footprint {
    /// The client in whose sequence the step is, or `None` if the step conflicts with all others.
    pub(crate) client: Option<ClientId>,
    /// The server that executed a command.
    pub(crate) node: Option<NodeId>,
    /// Whether the command changed that server.
    pub(crate) writes: bool,
    /// Whether the step emitted an event whose order can change a property's verdict.
    pub(crate) is_visible: bool,
}

impl Footprint {
    /// Returns the footprint of a step that is about to dispatch `item`.
    pub(crate) fn new(item: &Pending) -> Footprint {
        let (client, node) = match *item {
            Pending::Request { client, node, .. } => (client, Some(node)),
            Pending::Client { client, .. }
            | Pending::ResourceRequest { request: DataRequest { client, .. }, .. }
            | Pending::Recovery(Recovery::Restart(client)) => (client, None),
            _ => return Footprint::default(),
        };
        // A request to the resource and the start of a client are always visible. For the rest, `add_event` decides.
        let is_visible = matches!(item, Pending::ResourceRequest { .. } | Pending::Recovery(_));
        Footprint { client: Some(client), node, writes: false, is_visible }
    }

    /// Adds an event that the step emitted.
    pub(crate) fn add_event(&mut self, kind: &EventKind) {
        use ClientEvent::{ResourceReply, ResourceRequest, Step};
        match kind {
            // No property depends on the order of the events in these three arms.
            EventKind::Sent { .. } | EventKind::Received { .. } | EventKind::Pushed { .. } => {}
            EventKind::Client { event: Step { .. } | ResourceRequest { .. } | ResourceReply { .. }, .. } => {}
            EventKind::Executed { reply: Some(_), .. } if self.node.is_some() => {}
            EventKind::Client { .. } | EventKind::Effect(_) => self.is_visible = true,
            // Grants depend on all servers, so the order of writes to different servers can be visible.
            EventKind::Key { .. } | EventKind::Grant { .. } if self.node.is_some() => {
                (self.writes, self.is_visible) = (true, true);
            }
            // Any other event, such as a fault, makes the step global.
            _ => self.client = None,
        }
    }

    /// Makes the step global, unless the choices within it, `points`, could only have paused or crashed a client.
    /// `budget` is the fault budget before the step.
    ///
    /// A pause or a crash only cuts its client's sequence short. Any other choice can change what the step touches, so
    /// this footprint would not hold for the branches that choose differently.
    pub(crate) fn add_choices(&mut self, points: &[ChoicePoint], budget: FaultBudget) {
        let only_stops_clients =
            || budget.iter().all(|(class, _)| matches!(class, FaultClass::Pause | FaultClass::Crash));
        if !points.iter().all(|point| point.kind == ChoiceKind::Fault && only_stops_clients()) {
            self.client = None;
        }
    }

    /// Returns whether the step conflicts with every step of another sequence.
    pub fn is_global(&self) -> bool {
        self.client.is_none()
    }

    /// Returns whether the order of two steps at the same instant can matter.
    pub fn conflicts_with(&self, other: &Footprint) -> bool {
        let shares_written_node = self.node.is_some() && self.node == other.node && (self.writes || other.writes);
        let interferes = shares_written_node || (self.is_visible && other.is_visible);
        self.is_global() || other.is_global() || (self.client != other.client && interferes)
    }
}
