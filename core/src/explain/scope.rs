//! Selects the violations, clients and events that an explanation covers.

use std::collections::BTreeMap;

use crate::check::state::RunState;
use crate::check::{Property, Violation};
use crate::history::{ClientEvent, History, LockEvent, What};
use crate::wire::ClientId;

/// The maximum number of clients whose actions are described.
const FOLLOWED: usize = 4;

/// In a run with more fault events than this, those before the first relevant acquisition are omitted.
const FAULTS_TOLD: usize = 12;

/// The part of a history that an explanation covers.
pub struct Scope {
    /// The first violation of each property, plus any overlap caused by a foreign release.
    pub firsts: Vec<Violation>,
    /// The same violations, keyed by the index of the event that revealed them.
    pub at: BTreeMap<usize, Vec<Violation>>,
    /// The clients whose actions are described.
    pub clients: Vec<ClientId>,
    /// The indices of the events that are described.
    pub events: std::ops::Range<usize>,
    /// The event index from which faults are described.
    pub faults_from: usize,
}

impl Scope {
    /// Computes the scope for `violations`, which must be ordered by time. If there are none, the scope is the whole
    /// run and its first few clients.
    pub fn of(history: &History, violations: &[Violation]) -> Scope {
        let mut firsts: Vec<Violation> = Vec::new();
        for violation in violations {
            if firsts.iter().all(|first| first.property != violation.property) {
                firsts.push(violation.clone());
            }
        }
        firsts.extend(consequence(violations, &firsts));
        let mut clients: Vec<ClientId> = Vec::new();
        let mut add = |client: ClientId| {
            if !clients.contains(&client) && clients.len() < FOLLOWED {
                clients.push(client);
            }
        };
        firsts.iter().flat_map(|violation| &violation.clients).for_each(|client| add(*client));
        if firsts.iter().all(about_waiting) {
            (0..).map(ClientId).take(history.header.clients.len()).for_each(add);
        }
        let last = firsts.iter().map(|violation| violation.event).max();
        let until = firsts.iter().map(|violation| violation.until).max();
        let within = |position: usize| last.is_none_or(|last| position <= last);
        let over = history
            .events
            .iter()
            .enumerate()
            .position(|(position, event)| !within(position) && until.is_some_and(|until| event.at > until));
        let first = first_hold(history, &firsts);
        let faults = history.events.iter().filter(|event| matches!(event.what, What::Fault(_))).count();
        let mut at: BTreeMap<usize, Vec<Violation>> = BTreeMap::new();
        for violation in &firsts {
            at.entry(violation.event).or_default().push(violation.clone());
        }
        Scope {
            firsts,
            at,
            clients,
            events: first..over.unwrap_or(history.events.len()),
            faults_from: if faults > FAULTS_TOLD { first } else { 0 },
        }
    }

    /// Returns the in-scope violation of `property` revealed by the event at `position`.
    pub fn violation(&self, position: usize, property: Property) -> Option<&Violation> {
        self.at.get(&position)?.iter().find(|violation| violation.property == property)
    }
}

/// Returns the first overlap that involves the victim of a foreign release.
fn consequence(violations: &[Violation], firsts: &[Violation]) -> Option<Violation> {
    let release = firsts.iter().find(|violation| violation.property == Property::NoForeignRelease)?;
    let victim = release.clients.last()?;
    let later = |violation: &&Violation| {
        violation.property == Property::MutualExclusion
            && violation.from >= release.from
            && violation.clients.contains(victim)
            && !firsts.contains(violation)
    };
    violations.iter().find(later).cloned()
}

/// Returns whether any client may be relevant to `violation`, as with deadlocks and stalls.
fn about_waiting(violation: &Violation) -> bool {
    matches!(violation.property, Property::NoDeadlock | Property::Progress | Property::Available)
        || violation.clients.is_empty()
}

/// Returns the event index of the earliest acquire involved in the first violation.
fn first_hold(history: &History, firsts: &[Violation]) -> usize {
    let Some(first) = firsts.iter().map(|violation| violation.event).min() else { return 0 };
    let mut state = RunState::new(&history.header);
    let mut began = vec![None; history.header.clients.len()];
    for (position, event) in history.events.iter().enumerate().take(first + 1) {
        if let What::Client { client, event: ClientEvent::Lock { event: LockEvent::Acquiring, .. } } = &event.what {
            let outside = state.client(*client).is_some_and(|client| client.inside.is_empty());
            let began = &mut began[usize::from(client.0)];
            *began = if outside { Some(position) } else { began.or(Some(position)) };
        }
        state.step(event);
    }
    if firsts.iter().any(about_waiting) {
        return began.into_iter().flatten().min().unwrap_or(0);
    }
    let involved = firsts.iter().filter(|violation| violation.event == first).flat_map(|violation| &violation.clients);
    involved.filter_map(|client| began[usize::from(client.0)]).min().unwrap_or(0)
}
//@ FOLLOWED MAX_CLIENTS, FAULTS_TOLD MAX_FAULTS, firsts primary, at by_event, of new, over end, consequence overlap_after_foreign_release, about_waiting involves_all_clients, first_hold first_relevant_acquire, began starts
