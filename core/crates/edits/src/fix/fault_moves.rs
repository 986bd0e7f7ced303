//! Moves a fault within its step, if an edit has removed the command at which it struck.
//!
//! A script in place of `GET` and `DEL` has no `A.received GET`. The pause then comes at `A.release-executed`.

use std::collections::BTreeMap;

use locklab_history::wire::{ClientId, Command, RequestId};
use locklab_history::{ClientEvent, Event, EventKind, LockEvent, Phase};
use locklab_scenario::{Fault, FaultTime, Milestone, Scenario, Trigger};
use locklab_simulator::{occurrences, trigger_event, usual_trigger};

use super::CheckedSimulation;
use crate::Design;

/// One event in the life of a command.
#[derive(Clone, Copy)]
struct CommandEvent<'a> {
    position: usize,
    client: ClientId,
    phase: Phase,
    stage: Stage,
    command: &'a Command,
    /// The number of the acquire or release that the command belongs to, among those of its client.
    call: usize,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    Sent,
    Executed,
    Received,
}

/// Moves the faults of `design` that no longer strike as they did `before` its edits, and returns its run.
pub(super) fn follow_removed_events(
    design: &mut Design,
    before: &CheckedSimulation,
    has_other_commands: bool,
) -> Option<CheckedSimulation> {
    follow_commands(design, &before.history.events, has_other_commands)?;
    loop {
        let run = CheckedSimulation::new(design, &design.scenario)?;
        let missed = &run.ineffective_faults() - &before.ineffective_faults();
        // An edit can leave a client fewer attempts, or fewer requests of one kind.
        let Some(index) = missed.into_iter().find(|index| design.scenario.faults[*index].at.occurrence > 1) else {
            return Some(run);
        };
        design.scenario.faults[index].at.occurrence -= 1;
    }
}

/// Gives each fault of `edited` the trigger that the `stated` faults have, wherever that names the same event.
pub(super) fn restore_triggers(edited: &mut Scenario, stated: &[Fault], run: &CheckedSimulation) {
    for (fault, stated) in edited.faults.iter_mut().zip(stated) {
        let [own, other] = [&fault.at, &stated.at].map(|at| (trigger_event(at, &run.history.events), at.delay));
        if own == other && own.0.is_some() {
            fault.at = stated.at.clone();
        }
    }
}

/// Moves each fault that struck at a command, earliest first, so that each finds the run which the earlier ones make.
fn follow_commands(design: &mut Design, before: &[Event], has_other_commands: bool) -> Option<()> {
    let mut open = Vec::new();
    for (index, fault) in design.scenario.faults.iter().enumerate() {
        if has_other_commands || !matches!(fault.at.trigger, Trigger::Client { .. }) {
            open.extend(trigger_event(&fault.at, before).map(|position| (position, index)));
        }
    }
    let commands = if open.is_empty() { Vec::new() } else { command_events(before) };
    open.retain(|(position, _)| commands.iter().any(|command| command.position == *position));
    open.sort_unstable_by(|left, right| right.cmp(left));
    while let Some(&(position, index)) = open.last() {
        let mut earlier = design.scenario.clone();
        let is_settled = |(index, _): &(usize, Fault)| open.iter().all(|(_, open)| open != index);
        earlier.faults = earlier.faults.into_iter().enumerate().filter(is_settled).map(|(_, fault)| fault).collect();
        let after = CheckedSimulation::new(design, &earlier)?.history.events;
        let struck = *commands.iter().find(|command| command.position == position)?;
        let at = &mut design.scenario.faults[index].at;
        let named = trigger_event(at, &after);
        let moved = match struck.phase {
            Phase::Check | Phase::Resource if named.is_some() => None,
            Phase::Check | Phase::Resource => milestone_of_step(struck, before),
            Phase::Acquire | Phase::Renew | Phase::Release => match counterpart(struck, &commands, &after) {
                Some(position) if named != Some(position) => usual_trigger(&after, position),
                _ => None,
            },
        };
        if let Some(moved) = moved {
            *at = moved.plus(at.delay);
        }
        open.pop();
    }
    Some(())
}

/// Returns the position in the run `after` of the event that corresponds to one of the `old` ones. That is the same
/// command in the same call of the lock or, if it is gone, the command that has its place.
fn counterpart(struck: CommandEvent, old: &[CommandEvent], after: &[Event]) -> Option<usize> {
    let new = command_events(after);
    let find = |stage: Stage, is_alike: &dyn Fn(&CommandEvent) -> bool| {
        let is_of_call = |it: &&CommandEvent| {
            (it.client, it.phase, it.call) == (struck.client, struck.phase, struck.call) && is_alike(it)
        };
        let earlier =
            old.iter().filter(is_of_call).filter(|it| it.stage == struck.stage && it.position < struck.position);
        let candidates = new.iter().filter(is_of_call).filter(|it| it.stage == stage);
        Some(candidates.take(earlier.count() + 1).last()?.position)
    };
    // No milestone names the arrival of a reply.
    let stage = if struck.stage == Stage::Sent { Stage::Sent } else { Stage::Executed };
    find(struck.stage, &|it| it.command.name() == struck.command.name()).or_else(|| find(stage, &|_| true))
}

/// Returns the milestone of the read, the update or the ownership check to which a command belonged.
fn milestone_of_step(struck: CommandEvent, before: &[Event]) -> Option<FaultTime> {
    let request = before[..=struck.position].iter().rev().find_map(|event| match event.kind {
        EventKind::Client { client, event: ClientEvent::ResourceRequest { access, .. } } if client == struck.client => {
            Some(access)
        }
        _ => None,
    });
    let (milestone, has_passed) = match (struck.phase, struck.stage) {
        (Phase::Check, _) => (Milestone::OwnershipChecked, false),
        (_, Stage::Sent) => (Milestone::on_sending(request?).unwrap_or(Milestone::BeforeRead), true),
        (_, Stage::Executed | Stage::Received) => (Milestone::after(request?), false),
    };
    let at = FaultTime::milestone(struck.client, milestone);
    let passed = occurrences(&at.trigger, &before[..=struck.position]);
    Some(FaultTime { occurrence: if has_passed { passed.max(1) } else { passed + 1 }, ..at })
}

fn command_events(events: &[Event]) -> Vec<CommandEvent<'_>> {
    // How many calls each client has begun: those that acquire, and those that release.
    let mut acquires: BTreeMap<ClientId, usize> = BTreeMap::new();
    let mut releases: BTreeMap<ClientId, usize> = BTreeMap::new();
    let mut sent: BTreeMap<(ClientId, RequestId), CommandEvent> = BTreeMap::new();
    let mut found = Vec::new();
    for (position, event) in events.iter().enumerate() {
        let (client, request, stage) = match &event.kind {
            EventKind::Client { client, event: ClientEvent::Lock { event, .. } } => {
                match event {
                    LockEvent::Acquiring => *acquires.entry(*client).or_default() += 1,
                    LockEvent::Releasing => *releases.entry(*client).or_default() += 1,
                    _ => {}
                }
                continue;
            }
            EventKind::Sent { client, request, phase, command, .. } => {
                let calls = if *phase == Phase::Release { &releases } else { &acquires };
                let (client, phase, call) = (*client, *phase, calls.get(client).copied().unwrap_or(0));
                let command = CommandEvent { position, client, phase, stage: Stage::Sent, command, call };
                sent.insert((client, *request), command);
                (client, *request, Stage::Sent)
            }
            EventKind::Executed { client: Some(client), request: Some(request), .. } => {
                (*client, *request, Stage::Executed)
            }
            EventKind::Received { client, request, .. } => (*client, *request, Stage::Received),
            _ => continue,
        };
        found.extend(sent.get(&(client, request)).map(|command| CommandEvent { position, stage, ..*command }));
    }
    found
}
