//! The changes that gestures and menus make to the scenario.
//!
//! Each changes the typed scenario, checks it, and only then carries it over to the text. One that would make the
//! scenario invalid is not made.

use locklab_core::edits::Design;
use locklab_core::history::{ClientEvent, ClientStep, EventKind, Machine};
use locklab_core::i18n::Text;
use locklab_core::scenario::{FaultKind, FaultTime, Milestone, Scenario, Trigger, main_work};
use locklab_core::simulator::{trigger_time, triggers};
use locklab_core::time::{Span, Time};
use locklab_core::tr;
use locklab_core::view::{Bar, BarKind, LaneOwner};
use locklab_core::wire::ClientId;

use super::check::with_version_name;
use super::fault::PlacedFault;
use crate::state::{Check, LoadedRun, NewFault};

/// Something on the timeline that can be selected, moved and deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Item {
    /// The fault with this index.
    Fault(usize),
    /// A client.
    Client(ClientId),
    /// The lease. Its position is the time at which the first one expires, unless it is renewed.
    Lease,
}

impl Item {
    /// Returns the drag handle that resizes it.
    pub fn end(self) -> DragHandle {
        match self {
            Item::Fault(index) => DragHandle::End(index),
            Item::Client(client) => DragHandle::Work(client),
            Item::Lease => DragHandle::Whole(self),
        }
    }
}

/// The part of an [`Item`] by which it is dragged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DragHandle {
    /// The whole item, whose position is its start.
    Whole(Item),
    /// The start of the fault with this index. Its end stays.
    Start(usize),
    /// The end of the fault with this index.
    End(usize),
    /// The end of a client's first critical section, which makes its work longer or shorter.
    Work(ClientId),
}

impl DragHandle {
    /// Returns what it belongs to.
    pub fn item(self) -> Item {
        match self {
            DragHandle::Whole(item) => item,
            DragHandle::Start(fault) | DragHandle::End(fault) => Item::Fault(fault),
            DragHandle::Work(client) => Item::Client(client),
        }
    }
}

/// A change to the scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Edit {
    /// Adds a fault of a machine at a time.
    AddFault(NewFault, Machine, Time),
    /// Adds a copy of the last client.
    AddClient,
    /// Moves a drag handle to a time.
    Move(DragHandle, Time),
    /// Moves a drag handle by this many small steps, which is negative for earlier. A message's fault goes to another
    /// message.
    Nudge(DragHandle, i8),
    /// Deletes an item.
    Remove(Item),
    /// Gives the fault with this index another victim.
    SetVictim(usize, Machine),
    /// Makes the fault with this index come at a moment of a client or, with `None`, at its present time.
    SetMoment(usize, Option<(ClientId, Milestone)>),
    /// Applies the tested fix of the run.
    Fix,
}

impl LoadedRun {
    /// Returns the scenario after an edit, or `None` if the edit is not possible.
    pub fn edited(&self, edit: Edit) -> Option<Scenario> {
        let run = self.run().ok().filter(|_| self.is_editable())?;
        let mut scenario = self.as_run.clone();
        match edit {
            Edit::AddFault(new, victim, at) => self.add_fault(&mut scenario, new, victim, at)?,
            Edit::AddClient => {
                let mut starts = scenario.clients.iter().rev().map(|client| client.starts);
                let last = starts.next()?;
                scenario.add_next_client(last + starts.next().map_or(Span::from_secs(1), |other| last.since(other)));
            }
            Edit::Move(handle, to) => self.move_handle(&mut scenario, handle, to)?,
            Edit::Nudge(handle, steps) => self.move_handle(&mut scenario, handle, self.neighbor(handle, steps)?)?,
            Edit::Remove(Item::Fault(index)) => {
                drop((index < scenario.faults.len()).then(|| scenario.faults.remove(index))?)
            }
            Edit::Remove(Item::Client(client)) => {
                self.position(DragHandle::Whole(Item::Client(client)))?;
                scenario.remove_client(client);
            }
            Edit::Remove(Item::Lease) => return None,
            Edit::SetVictim(index, victim) => set_victim(&mut scenario, index, victim)?,
            Edit::SetMoment(index, moment) => {
                let now = self.position(DragHandle::Start(index))?.since(Time::START);
                scenario.faults[index].at =
                    moment.map_or(FaultTime::at(now), |(who, when)| FaultTime::milestone(who, when));
            }
            Edit::Fix => {
                let fixed = Scenario::parse(&scenario.name, run.fix.get()?.scenario.as_ref()?).ok()?;
                let Scenario { title, question, takeaway, expectations, .. } = scenario;
                scenario =
                    with_version_name(Scenario { title, question, takeaway, expectations, ..fixed }, &self.design()?);
            }
        }
        // An expectation can name a client or a fault that is gone.
        if scenario.validate().is_err() {
            scenario.expectations.clear();
        }
        scenario.validate().is_ok().then_some(scenario)
    }

    /// Returns whether the scenario can have this check.
    pub fn allows(&self, check: Check) -> bool {
        let checked = self.design().and_then(|design| check.applied_to(&design));
        !self.has_lost_faults && self.run().is_ok() && checked.is_some_and(|it| it.validate().is_ok())
    }

    /// Returns what checks a write now, or `None` for an imported history.
    pub fn check(&self) -> Option<Check> {
        Some(Check::of(&self.design()?))
    }

    /// Returns the bar of the first lease, if that has a TTL.
    pub fn first_lease(&self) -> Option<&Bar> {
        let run = self.run().ok().filter(|run| run.history.header.ttl == Some(self.as_run.lock.ttl))?;
        run.scene.bars.iter().find(|bar| bar.kind == BarKind::Lease)
    }

    fn design(&self) -> Option<Design> {
        Some(Design::new(self.as_run.clone(), self.as_run.lock.spec().filter(|_| self.is_editable())?))
    }

    /// Returns the time at which a drag handle is, or `None` if there is no such drag handle.
    pub fn position(&self, handle: DragHandle) -> Option<Time> {
        match handle {
            DragHandle::Whole(Item::Client(id)) => {
                let mut events = self.run().ok()?.history.events.iter();
                let start = events.find(|event| {
                    matches!(event.kind, EventKind::Client { client, event: ClientEvent::Started { .. } } if client == id)
                });
                let stated = self.as_run.clients.get(usize::from(id.0))?.starts;
                Some(start.map_or(stated, |event| event.at))
            }
            DragHandle::Whole(Item::Lease) => Some(self.first_lease()?.from.time + self.as_run.lock.ttl),
            DragHandle::Whole(Item::Fault(index)) | DragHandle::Start(index) => {
                Some(self.placed_faults().get(index)?.from)
            }
            DragHandle::End(index) => {
                self.placed_faults().get(index).and_then(|fault| Some(fault.from + fault.length?))
            }
            DragHandle::Work(client) => {
                main_work(&self.as_run.clients.get(usize::from(client.0))?.steps)?;
                let mut bars = self.shown().scene.bars.iter();
                let end = bars.find(|bar| bar.kind == BarKind::Section && bar.client == Some(client))?.until.time;
                // Where a crash ends the section, more work would not move its end.
                let is_cut =
                    |fault: &PlacedFault| fault.is_stop && fault.lane == LaneOwner::Client(client) && fault.from == end;
                (!self.placed_faults().iter().any(is_cut)).then_some(end)
            }
        }
    }

    fn move_handle(&self, scenario: &mut Scenario, handle: DragHandle, to: Time) -> Option<()> {
        let (from, shortest) = (self.position(handle)?, self.snap_interval());
        match handle {
            // A scheduled client states its start by its own clock, so apply only the difference.
            DragHandle::Whole(Item::Client(client)) => {
                let starts = &mut scenario.clients[usize::from(client.0)].starts;
                *starts = Time((starts.0 + to.0).saturating_sub(from.0));
            }
            DragHandle::Whole(Item::Lease) => {
                let ttl = self.snap(Time::START + to.since(self.first_lease()?.from.time)).since(Time::START);
                scenario.lock.ttl = scenario.lock.spec()?.nearest_ttl(ttl.max(shortest));
            }
            DragHandle::Whole(Item::Fault(index)) => scenario.faults[index].at = self.time_of_moved(index, to)?,
            DragHandle::Start(index) => {
                let end = self.position(DragHandle::End(index))?;
                let start = to.min(Time(end.0.saturating_sub(shortest.0)));
                scenario.faults[index].at = self.time_of_moved(index, start)?;
                *scenario.faults[index].kind.duration_mut()? = end.since(start);
            }
            DragHandle::End(index) => {
                let start = self.position(DragHandle::Start(index))?;
                *scenario.faults[index].kind.duration_mut()? = to.since(start).max(shortest);
            }
            DragHandle::Work(client) => {
                let steps = &mut scenario.clients[usize::from(client.0)].steps;
                let (index, work) = main_work(steps)?;
                let longer = self.snap(Time((work.0 + to.0).saturating_sub(from.0))).since(Time::START);
                steps[index] = ClientStep::Work(longer.max(shortest));
            }
        }
        Some(())
    }

    /// Returns the `at` that brings a fault to the time `to`. It keeps its trigger, unless that comes later.
    fn time_of_moved(&self, index: usize, to: Time) -> Option<FaultTime> {
        let fault = self.as_run.faults.get(index)?;
        if let FaultKind::Message { client, .. } = fault.kind {
            return Some(self.request_near(client, to)?.1);
        }
        let to = match fault.kind {
            // Nobody can be paused before their start.
            FaultKind::Pause { client, .. } => {
                to.max(self.position(DragHandle::Whole(Item::Client(client)))? + self.snap_interval())
            }
            _ => to,
        };
        let to =
            self.as_run.time_limit.map_or(to, |limit| to.min(Time(limit.0.saturating_sub(self.snap_interval().0))));
        Some(match trigger_time(&fault.at, &self.shown().history.events).filter(|trigger| *trigger <= to) {
            Some(trigger) => FaultTime { delay: to.since(trigger), ..fault.at.clone() },
            None => FaultTime::at(to.since(Time::START)),
        })
    }

    /// Returns the time to which a drag handle goes in this many steps.
    fn neighbor(&self, handle: DragHandle, steps: i8) -> Option<Time> {
        let from = self.position(handle)?;
        if let DragHandle::Whole(Item::Fault(index)) = handle
            && let FaultKind::Message { client, .. } = self.as_run.faults[index].kind
        {
            let mut times = self.requests_of(client).into_iter().map(|(at, _)| at);
            return if steps < 0 { times.rfind(|at| *at < from) } else { times.find(|at| *at > from) };
        }
        Some(Time(from.0.saturating_add_signed(i64::from(steps) * self.snap_interval().0.cast_signed())))
    }

    /// Returns the request that a client sends closest to a time.
    pub(super) fn request_near(&self, client: ClientId, at: Time) -> Option<(Time, FaultTime)> {
        self.requests_of(client).into_iter().min_by_key(|(sent, _)| sent.0.abs_diff(at.0))
    }

    /// Returns when a client sends each request that a trigger can name, with that trigger.
    fn requests_of(&self, sender: ClientId) -> Vec<(Time, FaultTime)> {
        let events = &self.shown().history.events;
        let is_request = |kind: &EventKind| match kind {
            EventKind::Sent { client, .. }
            | EventKind::Client { client, event: ClientEvent::ResourceRequest { .. } } => *client == sender,
            _ => false,
        };
        let requests = events.iter().zip(triggers(events)).filter(|(event, _)| is_request(&event.kind));
        let named = requests.filter_map(|(event, trigger)| Some((event.at, trigger?)));
        named.map(|(at, (trigger, occurrence))| (at, FaultTime::on(trigger).nth(occurrence))).collect()
    }

    /// Returns the moments that the menu offers for a fault: those of its client, or else of the first.
    pub fn moments(&self, index: usize) -> Vec<(ClientId, Milestone, Text)> {
        let Some(fault) = self.as_run.faults.get(index) else { return Vec::new() };
        let client = fault.clients().next().unwrap_or(ClientId(0));
        let (steps, name) =
            (&self.as_run.settings_of(client).steps, super::machine_name(Machine::Client(client), &self.as_run));
        let moments = match fault.kind {
            FaultKind::Message { .. } => vec![
                (Milestone::AcquireSent, tr!("{name}'s request for the lock", name)),
                (Milestone::WriteSent, tr!("{name}'s write", name)),
                (Milestone::ReleaseSent, tr!("{name}'s unlock", name)),
            ],
            _ => vec![
                (Milestone::AcquireExecuted, tr!("after {name}'s first command", name)),
                (Milestone::Acquired, tr!("when {name} has the lock", name)),
                (Milestone::Read, tr!("after {name}'s read", name)),
                (Milestone::BeforeWrite, tr!("just before {name}'s write", name)),
                (Milestone::BeforeUnlock, tr!("just before {name}'s unlock", name)),
            ],
        };
        let reachable = moments.into_iter().filter(|(moment, _)| moment.is_reachable(steps));
        reachable.map(|(moment, label)| (client, moment, label)).collect()
    }
}

/// Moves a fault to another machine, with its size. A trigger of the old victim becomes that of the new one.
fn set_victim(scenario: &mut Scenario, index: usize, victim: Machine) -> Option<()> {
    let old = scenario.faults.get(index)?.kind.clone();
    let mut kind = NewFault::of(&old)?.on(victim, scenario)?;
    if let (Some(length), Some(old_length)) = (kind.duration_mut(), old.duration()) {
        *length = old_length;
    }
    if let (FaultKind::ClockJump { by, .. }, FaultKind::ClockJump { by: old_step, .. }) = (&mut kind, &old) {
        *by = *old_step;
    }
    let fault = &mut scenario.faults[index];
    if let (Trigger::Client { client, .. }, Machine::Client(new)) = (&mut fault.at.trigger, victim)
        && old.machines().contains(&Machine::Client(*client))
    {
        *client = new;
    }
    fault.kind = kind;
    Some(())
}
