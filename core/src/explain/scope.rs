//! Selects the violations, clients and events that an explanation covers.

use super::RootCause;
use super::trace::Trace;
use crate::check::state::RunState;
use crate::check::{Property, Report, Violation};
use crate::history::{ClientEvent, EventKind, History, LockEvent};
use crate::wire::ClientId;

/// The maximum number of clients whose actions are described.
const MAX_CLIENTS: usize = 6;

/// In a run with more fault events than this, those before the first relevant acquisition are omitted.
const MAX_FAULTS: usize = 12;

/// The part of a history that an explanation covers.
pub struct Scope {
    /// The first violation of each property, plus any overlap caused by a foreign release.
    pub primary: Vec<Violation>,
    /// The clients whose actions are described.
    pub clients: Vec<ClientId>,
    /// The indices of the events that are described.
    pub events: std::ops::Range<usize>,
    /// The event index from which faults are described.
    pub faults_from: usize,
    /// The positions of the commands that the root causes cite.
    pub commands: Vec<usize>,
    /// Whether the absence of a grant means that a client has no lease.
    pub knows_holders: bool,
}

impl Scope {
    /// Computes the scope for the violations of a run and their causes. If there are none, the scope is the whole
    /// run and its first few clients.
    pub fn new(trace: &Trace, report: &Report, causes: &[RootCause]) -> Scope {
        let (history, violations) = (trace.history, &report.violations);
        let commands: Vec<usize> = causes.iter().flat_map(|cause| &cause.commands).copied().collect();
        let mut primary: Vec<Violation> = Vec::new();
        for violation in violations {
            if primary.iter().all(|first| first.property != violation.property) {
                primary.push(violation.clone());
            }
        }
        primary.extend(overlap_after_foreign_release(violations, &primary));
        let mut clients: Vec<ClientId> = Vec::new();
        let mut add = |client: ClientId| {
            if !clients.contains(&client) && clients.len() < MAX_CLIENTS {
                clients.push(client);
            }
        };
        primary.iter().flat_map(|violation| &violation.clients).for_each(|client| add(*client));
        commands.iter().filter_map(|position| trace.origin(*position)).for_each(|call| add(call.client));
        let overlaps = report.verdict(Property::MutualExclusion).violations();
        overlaps.iter().flat_map(|overlap| &overlap.clients).for_each(|client| add(*client));
        if primary.iter().all(involves_all_clients) {
            (0..).map(ClientId).take(history.header.clients.len()).for_each(add);
        }
        let last = primary.iter().map(|violation| violation.event).max();
        let until = primary.iter().map(|violation| violation.until).max();
        let within = |position: usize| last.is_none_or(|last| position <= last);
        let end = history
            .events
            .iter()
            .enumerate()
            .position(|(position, event)| !within(position) && until.is_some_and(|until| event.at > until));
        let first = commands.iter().copied().fold(first_relevant_acquire(history, &primary), usize::min);
        let faults = history.events.iter().filter(|event| matches!(event.kind, EventKind::Fault(_))).count();
        Scope {
            primary,
            clients,
            events: first..end.unwrap_or(history.events.len()),
            faults_from: if faults > MAX_FAULTS { first } else { 0 },
            commands,
            knows_holders: history.header.untracked().is_none(),
        }
    }

    /// Returns the in-scope violation of `property` revealed by the event at `position`.
    pub fn violation(&self, position: usize, property: Property) -> Option<&Violation> {
        self.primary.iter().find(|violation| violation.event == position && violation.property == property)
    }
}

/// Returns the first overlap that involves the victim of a foreign release.
fn overlap_after_foreign_release(violations: &[Violation], primary: &[Violation]) -> Option<Violation> {
    let release = primary.iter().find(|violation| violation.property == Property::NoForeignRelease)?;
    let victim = release.clients.last()?;
    let later = |violation: &&Violation| {
        violation.property == Property::MutualExclusion
            && violation.from >= release.from
            && violation.clients.contains(victim)
            && !primary.contains(violation)
    };
    violations.iter().find(later).cloned()
}

/// Returns whether any client may be relevant to `violation`, as with deadlocks and stalls.
fn involves_all_clients(violation: &Violation) -> bool {
    matches!(violation.property, Property::NoDeadlock | Property::NoLeak | Property::Progress | Property::Available)
        || violation.clients.is_empty()
}

/// Returns the event index of the earliest acquire involved in the first violation.
fn first_relevant_acquire(history: &History, primary: &[Violation]) -> usize {
    let Some(first) = primary.iter().map(|violation| violation.event).min() else { return 0 };
    let mut state = RunState::new(&history.header);
    let mut starts = vec![None; history.header.clients.len()];
    for (position, event) in history.events.iter().enumerate().take(first + 1) {
        if let EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::Acquiring, .. } } = &event.kind
        {
            let outside = state.client(*client).is_some_and(|client| client.sections.is_empty());
            let starts = &mut starts[usize::from(client.0)];
            *starts = if outside { Some(position) } else { starts.or(Some(position)) };
        }
        state.step(event);
    }
    if primary.iter().any(involves_all_clients) {
        return starts.into_iter().flatten().min().unwrap_or(0);
    }
    let involved = primary.iter().filter(|violation| violation.event == first).flat_map(|violation| &violation.clients);
    involved.filter_map(|client| starts[usize::from(client.0)]).min().unwrap_or(0)
}
