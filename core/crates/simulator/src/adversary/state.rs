//! What the adversary remembers within one run. A [`World`](crate::World) owns it, and is cloned with it.

use std::sync::Arc;

use locklab_history::time::Time;
use locklab_history::wire::{ClientId, RequestId};
use locklab_history::{Machine, Phase};
use locklab_scenario::FaultKind;
use smallvec::SmallVec;

use super::budget::FaultBudget;
use super::durations::{EndWindow, FaultDurations};
use super::footprint::Footprint;
use super::timing_profile::TimingProfile;
use crate::state::Recovery;

/// A fault injected by the adversary.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct InjectedFault {
    /// The fault. Its duration is not filled in (see `ends`), except for a message delay.
    pub kind: FaultKind,
    /// The start time.
    pub at: Time,
    /// Whether the fault is scheduled ahead of the other events at its start time, rather than triggered by an event.
    pub is_timed: bool,
    /// The number of events emitted before the fault was chosen.
    pub event_count: u32,
    /// The end time. Until it is chosen, this is the latest allowed time, or `None` if the duration is unbounded.
    /// Always `None` for instantaneous faults and message faults.
    pub ends: Option<Time>,
}

/// The adversary's state within one run.
#[derive(Clone, Debug)]
pub(crate) struct Adversary {
    pub budget: FaultBudget,
    pub durations: FaultDurations,
    pub profile: TimingProfile,
    pub arrivals: ArrivalState,
    pub injected: Arc<Vec<InjectedFault>>,
    /// The faults whose end time has not been chosen yet.
    pub active: SmallVec<[ActiveFault; 1]>,
    /// The time of each client's last event, which bounds how early an equivalent pause could have started. Empty
    /// unless pause durations are bounded.
    pub last_event_at: SmallVec<[Time; 4]>,
    pub polls: PollCounts,
    /// The time of the last event taken from the queue.
    pub last_dispatch: Option<Time>,
    /// The same as `last_dispatch` if several machines had events at that time, and otherwise `None`.
    pub last_race: Option<Time>,
    /// Caches [`Plan::wall_clocks_observable`](crate::Plan::wall_clocks_observable).
    pub wall_clocks_observable: bool,
    /// The effects of the current or last search step.
    pub footprint: Footprint,
    /// The machine that handled the last search step.
    pub last_machine: Option<Machine>,
    /// The client that handled the last search step, if that step was [local](super::partial_order).
    pub local_client: Option<ClientId>,
    /// `None` unless node symmetry is enabled.
    pub symmetry: Option<Symmetry>,
}

impl Adversary {
    /// Returns whether the end of a fault or the arrival of a client has yet to be chosen.
    pub fn has_open_times(&self) -> bool {
        !self.active.is_empty() || !self.arrivals.absent.is_empty()
    }
}

/// An injected fault whose end time has not been chosen yet.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ActiveFault {
    /// An index into [`Adversary::injected`].
    pub index: u8,
    pub end: FaultEnd,
    /// The allowed end times, or `None` if the duration is unbounded.
    pub window: Option<EndWindow>,
}

/// The action that ends an active fault.
#[derive(Clone, Copy, Debug)]
pub(crate) enum FaultEnd {
    /// Schedule a recovery event.
    Recovery(Recovery),
    /// Deliver a delayed message.
    Arrival(DelayedMessage),
}

/// Identifies a delayed request, or the delayed reply to that request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DelayedMessage {
    pub client: ClientId,
    pub request: RequestId,
}

/// The state of the [`arrivals`](super::arrivals), the start times that the adversary chooses.
/// A process is identified by its first client.
#[derive(Clone, Debug, Default)]
pub(crate) struct ArrivalState {
    /// The timing profile for free arrival, until the run has made its first choice.
    pub offer: Option<TimingProfile>,
    /// The processes that the adversary has yet to start.
    pub absent: SmallVec<[ClientId; 4]>,
    /// The processes that the adversary has started, with their times.
    pub started: Arc<Vec<(ClientId, Time)>>,
}

/// The state of the [`symmetry`](super::symmetry) reduction within one run.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Symmetry {
    /// The client and the phase of the batch that is being completed.
    pub completing: Option<(ClientId, Phase)>,
    /// Whether a request overtook another in the last step without making a difference.
    pub was_redundant: bool,
}

/// The number of timer wake-ups of each client since the last [significant](crate::is_significant) event. Counted only
/// while the end of a fault or the arrival of a client has yet to be chosen.
#[derive(Clone, Debug, Default, Hash)]
pub(crate) struct PollCounts(SmallVec<[u8; 4]>);

/// The number of polling rounds per client in which a search tries every candidate fault end time.
///
/// One is not enough, because the first round may have started before the fault.
pub const POLLING_ROUNDS: u8 = 2;

impl PollCounts {
    /// Counts a wake-up of `client`.
    pub fn add(&mut self, client: ClientId) {
        let client = usize::from(client.0);
        if self.0.len() <= client {
            self.0.resize(client + 1, 0);
        }
        self.0[client] = (self.0[client] + 1).min(POLLING_ROUNDS);
    }

    /// Resets all counts.
    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// Returns whether `client` has polled [`POLLING_ROUNDS`] times.
    pub fn reached_limit(&self, client: ClientId) -> bool {
        self.0.get(usize::from(client.0)) == Some(&POLLING_ROUNDS)
    }
}
