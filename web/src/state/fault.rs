//! Editing faults on the timeline: maps timeline elements to scenario faults, and edits to scenario changes.

use locklab_core::api::Error;
use locklab_core::history::{FaultEvent, Machine, What};
use locklab_core::i18n::Text;
use locklab_core::replay::Change;
use locklab_core::scenario::{self, FaultKind, Moment, Trigger};
use locklab_core::time::{Span, Time};
use locklab_core::tr;
use locklab_core::view::{BarKind, Element, Whose};

use super::{LoadedRun, Run, RunSource};

/// The timing of a scenario fault in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FaultTiming {
    /// The fault's 1-based number in the scenario.
    pub number: usize,
    /// The injection time, or the end of the run if the fault never triggered.
    pub at: Time,
    /// Whether the fault's trigger occurred.
    pub came: bool,
    /// The end time, if the fault has an editable duration.
    pub until: Option<Time>,
}

/// The part of a fault that is being dragged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DragHandle {
    /// The whole fault: dragging moves it.
    Body,
    /// The end: dragging changes the duration.
    End,
}

/// A change to a fault's timing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultEdit {
    /// Moves the fault to this start time.
    MoveTo(Time),
    /// Changes the duration so that the fault ends at this time.
    ResizeTo(Time),
}

/// A kind of fault that the user can add on a timeline lane.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LaneFault {
    /// A client is paused.
    Pause,
    /// A client or server crashes.
    Crash,
    /// A clock jumps forward.
    ClockJump,
}

impl LaneFault {
    /// Returns the faults that apply to a lane's owner.
    pub fn for_lane(whose: Whose) -> &'static [LaneFault] {
        match whose {
            Whose::Client(_) => &[LaneFault::Pause, LaneFault::Crash, LaneFault::ClockJump],
            Whose::Node(_) => &[LaneFault::Crash, LaneFault::ClockJump],
            Whose::Faults | Whose::Lock(_) | Whose::Resource => &[],
        }
    }

    /// Returns the identifier used in `data-` attributes.
    pub fn tag(self) -> &'static str {
        match self {
            LaneFault::Pause => "pause",
            LaneFault::Crash => "crash",
            LaneFault::ClockJump => "jump",
        }
    }

    /// Returns the button label.
    pub fn name(self) -> Text {
        match self {
            LaneFault::Pause => tr!("Pause", "暂停"),
            LaneFault::Crash => tr!("Crash", "崩溃"),
            LaneFault::ClockJump => tr!("Clock jump", "时钟跳变"),
        }
    }
}

impl LoadedRun {
    /// Returns each fault's timing, with the index of the event that injected it or reported it as ineffective.
    pub fn struck(&self) -> Vec<(u32, FaultTiming)> {
        let Ok(run) = self.run() else { return Vec::new() };
        let faults = &self.scenario.faults;
        let mut free: Vec<bool> = vec![true; faults.len()];
        let mut struck = Vec::new();
        for (event, at) in (0..).zip(&run.history.events) {
            let What::Unstruck { fault, came, .. } = at.what else { continue };
            let Some(free) = free.get_mut(fault as usize - 1) else { continue };
            *free = false;
            struck.push((event, FaultTiming { number: fault as usize, at: at.at, came, until: None }));
        }
        for (event, at) in (0..).zip(&run.history.events) {
            let What::Fault(what) = &at.what else { continue };
            let fits = |index: &usize| free[*index] && is_made_by(&faults[*index].kind, what);
            let exact =
                |index: &usize| faults[*index].at.trigger == Trigger::Start && Time(faults[*index].at.plus.0) == at.at;
            let fitting: Vec<usize> = (0..faults.len()).filter(fits).collect();
            let Some(index) = fitting.iter().find(|index| exact(index)).or(fitting.first()) else { continue };
            free[*index] = false;
            let until = length_of(&faults[*index].kind).map(|(_, length)| at.at + length);
            struck.push((event, FaultTiming { number: index + 1, at: at.at, came: true, until }));
        }
        struck
    }

    /// Returns the fault that a timeline element represents, if any.
    pub fn fault_of(&self, element: Element) -> Option<FaultTiming> {
        let run = self.run().ok()?;
        // A bar may start one event after its fault, as the clock skew bar does.
        let (at, later) = match element {
            Element::Mark(index) => (run.scene.marks.get(index as usize)?.at, 0),
            Element::Bar(index) => {
                let bar = run.scene.bars.get(index as usize)?;
                let is_fault = matches!(
                    bar.kind,
                    BarKind::Paused | BarKind::Dead | BarKind::Down | BarKind::Slow | BarKind::Cut | BarKind::ClockOff
                );
                is_fault.then_some((bar.from, 1))?
            }
            Element::Exchange(_) | Element::Fold(_) => return None,
        };
        let distance = |event: u32| at.event.abs_diff(event);
        let near = self.struck().into_iter().filter(|(event, struck)| distance(*event) <= later && struck.at == at.at);
        near.min_by_key(|(event, _)| distance(*event)).map(|(_, struck)| struck)
    }

    /// Converts an edit to a parameter override. Returns `None` if the fault does not exist or cannot be resized.
    pub fn turned(&self, number: usize, turn: FaultEdit) -> Option<Change> {
        let fault = self.scenario.faults.get(number.checked_sub(1)?)?;
        let run = self.run().ok()?;
        let struck = self.struck().into_iter().map(|(_, struck)| struck).find(|struck| struck.number == number);
        let key = |name: &str| format!("fault.{number}.{name}");
        match turn {
            FaultEdit::MoveTo(at) => {
                let moment = moved(&fault.at, struck.filter(|struck| struck.came).map(|struck| struck.at), at);
                let value = scenario::written_moment(&moment, &run.history.header);
                Some(Change { key: key("at"), value: format!("\"{value}\"") })
            }
            FaultEdit::ResizeTo(until) => {
                let (name, _) = length_of(&fault.kind)?;
                // A zero-length bar could not be dragged again.
                let length = until.since(struck?.at).max(Span::from_millis(1));
                Some(Change { key: key(name), value: format!("\"{length}\"") })
            }
        }
    }

    /// Returns the run's spec with a fault added at `at`.
    pub(super) fn with_blow(&self, kind: LaneFault, whose: Whose, at: Time) -> Result<RunSource, Error> {
        let Some(name) = self.name_of(whose) else { return Ok(self.source.clone()) };
        let (at, tenth) = (Span(at.0).to_string(), nice(Span(self.end().0 / 8)).to_string());
        let keys = match kind {
            LaneFault::Pause => vec![("pause", &*name), ("at", &at), ("for", &tenth)],
            LaneFault::Crash => vec![("crash", &*name), ("at", &at)],
            LaneFault::ClockJump => vec![("clock", &*name), ("at", &at), ("step", "+5s")],
        };
        self.retold(scenario::with_fault(&self.text, &keys))
    }

    /// Returns the run's spec with a fault removed.
    pub(super) fn without_fault(&self, number: usize) -> Result<RunSource, Error> {
        self.retold(scenario::without_fault(&self.text, number))
    }

    /// Returns the name of a client or server in the scenario.
    pub fn name_of(&self, whose: Whose) -> Option<String> {
        let header = &self.run().ok()?.history.header;
        match whose {
            Whose::Client(client) => Some(header.clients.get(usize::from(client.0))?.name.to_string()),
            Whose::Node(node) => Some(header.nodes.get(usize::from(node.0))?.name.to_string()),
            Whose::Faults | Whose::Lock(_) | Whose::Resource => None,
        }
    }

    /// Rounds a time to the nearest multiple of the snap interval.
    pub fn rounded(&self, at: Time) -> Time {
        let grain = self.grain().0;
        Time((at.0 + grain / 2) / grain * grain)
    }

    /// Returns the interval that edited times snap to: a power of ten near 1% of the run's duration.
    pub fn grain(&self) -> Span {
        Span(grain(Span(self.end().0 / 50)).max(1))
    }

    fn end(&self) -> Time {
        self.run().map_or(Time::START, |run: &std::rc::Rc<Run>| run.scene.end)
    }

    fn retold<E>(&self, text: Result<String, E>) -> Result<RunSource, Error> {
        // Only an imported history lacks valid scenario text.
        let Some(text) = text.ok().filter(|_| !self.is_imported()) else { return Ok(self.source.clone()) };
        self.source.with_text(&text, &self.scenario)
    }
}

/// Returns whether a scenario fault could have produced `event`.
fn is_made_by(kind: &FaultKind, event: &FaultEvent) -> bool {
    match (kind, event) {
        (FaultKind::Pause { client, length, .. }, FaultEvent::Paused { client: struck, length: lasting, .. }) => {
            client == struck && length == lasting
        }
        (FaultKind::Crash { client, .. }, FaultEvent::Crashed { client: struck }) => client == struck,
        (FaultKind::Down { node, .. }, FaultEvent::Down { node: struck }) => node == struck,
        (FaultKind::Step { machine, by }, FaultEvent::Stepped { machine: struck, by: jumped }) => {
            machine == struck && by == jumped
        }
        (FaultKind::Cut { from, to, .. }, FaultEvent::Cut { from: one, to: other }) => {
            let pair = |one: Machine, other: Machine| (one.min(other), one.max(other));
            pair(*from, *to) == pair(*one, *other)
        }
        (FaultKind::Slow { node, by, .. }, FaultEvent::Slowed { node: struck, by: lasting }) => {
            node == struck && by == lasting
        }
        (FaultKind::Promote { to }, FaultEvent::Promoted { node }) => to == node,
        _ => false,
    }
}

/// Returns the TOML key and value of a fault's duration, if it has one.
fn length_of(kind: &FaultKind) -> Option<(&'static str, Span)> {
    match kind {
        FaultKind::Pause { length, .. } | FaultKind::Cut { length, .. } | FaultKind::Slow { length, .. } => {
            length.map(|length| ("for", length))
        }
        FaultKind::Crash { restart, .. } | FaultKind::Down { restart, .. } => {
            restart.map(|restart| ("restart_after", restart))
        }
        _ => None,
    }
}

/// Shifts a trigger's offset so that it fires at `to`. Falls back to an absolute time if the offset would be negative.
fn moved(moment: &Moment, from: Option<Time>, to: Time) -> Moment {
    let waited_for = from.and_then(|from| from.0.checked_sub(moment.plus.0));
    match waited_for.and_then(|begin| to.0.checked_sub(begin)) {
        Some(plus) => Moment { plus: Span(plus), ..moment.clone() },
        None => Moment { trigger: Trigger::Start, occurrence: 1, plus: Span(to.0) },
    }
}

/// Rounds down to 1, 2 or 5 times a power of ten, with a minimum of 1 ms.
fn nice(span: Span) -> Span {
    let power = grain(span).max(1);
    let first = [5, 2, 1].into_iter().find(|first| first * power <= span.0).unwrap_or(1);
    Span((first * power).max(1_000))
}

/// Rounds down to a power of ten, in microseconds.
pub(super) fn grain(span: Span) -> u64 {
    span.0.checked_ilog10().map_or(1, |power| 10_u64.pow(power))
}
//@ came triggered, LoadedRun.struck fault_timings, is_made_by.struck target, struck timing, struck.struck timings, free unmatched, fits is_match, fitting candidates, what fault_event, later tolerance, turned fault_override, turn edit, with_blow with_fault, whose owner, tenth duration, rounded snap, LoadedRun.grain snap_interval, rounded.grain interval, grain floor_power_of_ten, retold with_edited_text, is_made_by matches_event, lasting duration, jumped offset, length_of duration_field, moved shift_trigger, waited_for trigger_time, nice round_duration
