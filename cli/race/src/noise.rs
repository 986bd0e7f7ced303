//! Background traffic: what an application sends while no request runs, such as heartbeats and polls.
//!
//! It is learned while the application is idle, and is never paused. Messages are recognized by their [`Label`]. A
//! *family* is the messages whose labels differ only in numbers, such as `SET beat:17` and `SET beat:18`.
//!
//! The hard case is a label that both a worker's poll and a request send, such as `SELECT jobs`. [`Noise::separate`]
//! decides whether it counts as a [step](crate::Step) of the request itself. It decides from the
//! [serial runs](crate::SerialRun).

use std::collections::{BTreeMap, BTreeSet};

use locklab_core::time::Span;

use crate::actor::Actor;
use crate::names::{has_long_number, without_numbers};
use crate::step::{Access, Label, Origin, Step};
use crate::trace::{RequestEventKind, RunTrace, SerialRun};

/// The labels that were seen while the application was idle.
#[derive(Clone, Debug, Default)]
pub struct Noise {
    /// The families, keyed by their label with the numbers masked.
    families: BTreeMap<Label, Family>,
    /// The connections that carry only background traffic.
    dedicated: BTreeSet<u64>,
    /// For how long the idle application was watched.
    pub watched_for: Span,
}

/// What was seen of one family of messages.
#[derive(Clone, Debug, Default)]
struct Family {
    /// The keys, tables or paths, with their numbers.
    objects: BTreeSet<String>,
    count: usize,
    connections: BTreeSet<u64>,
}

impl Noise {
    /// Records a message as background traffic, and returns whether it is the first of its family.
    pub fn add(&mut self, step: &Step) -> bool {
        let family = self.families.entry(without_numbers(&step.label)).or_default();
        family.objects.insert(step.label.object.clone());
        family.connections.insert(step.connection);
        family.count += 1;
        family.count == 1
    }

    /// Returns whether a message is background traffic. A message from a request's shell command never is.
    ///
    /// In an unknown protocol, different messages can have the same label. Such a message is therefore background
    /// traffic only on a connection that sent the label while the application was idle.
    pub fn contains(&self, step: &Step) -> bool {
        let Some(family) = self.families.get(&without_numbers(&step.label)) else { return false };
        let is_member = family.never_repeats() || family.objects.contains(&step.label.object);
        let is_known_sender = step.access != Access::Unknown || family.connections.contains(&step.connection);
        is_member && is_known_sender && !matches!(step.origin, Origin::Action(_))
    }

    /// Returns `trace` without the background traffic. It must have no pauses or failed steps, because their events
    /// refer to steps by index.
    pub fn remove_from(&self, trace: &RunTrace) -> RunTrace {
        let steps = trace.steps.iter().filter(|step| !self.contains(step));
        RunTrace { steps: steps.cloned().collect(), events: trace.events.clone() }
    }

    /// Removes the background traffic from serial runs, except for the labels that the requests send as well.
    ///
    /// A step that looks like background traffic is kept if all of these are true:
    ///
    /// - It conflicts with a step that has another label. Otherwise there is no order worth testing.
    /// - It has an effect, or comes from the process in which the request begins.
    /// - It occurs in every run in which its request goes first. A poll falls into a run only by chance.
    /// - If it is a read, it is more frequent than while idle, because a fast poll falls into every run. A write needs
    ///   no such test: pausing it in a later trial shows whether the request waits for it.
    pub fn separate(&mut self, runs: &mut [SerialRun]) {
        self.remove_dedicated(runs);
        let steps = || runs.iter().flat_map(|run| &run.trace.steps);
        let is_own = |step: &Step| {
            let mut runs_as_first = runs.iter().filter(|run| run.first == step.actor);
            let can_matter = steps().any(|other| other.label != step.label && other.conflicts_with(step));
            can_matter && runs_as_first.all(|run| !is_poll_of_worker(run, step) && self.is_sent_often_enough(run, step))
        };
        let like_background = steps().filter(|step| step.is_like_background);
        let own: BTreeSet<(Actor, Label)> =
            like_background.filter(|step| is_own(step)).map(|step| (step.actor, step.label.clone())).collect();
        for run in runs {
            run.trace.steps.retain(|step| !step.is_like_background || own.contains(&(step.actor, step.label.clone())));
        }
    }

    /// Returns whether the serial runs have shown that only background work uses `connection`.
    pub fn is_dedicated(&self, connection: u64) -> bool {
        self.dedicated.contains(&connection)
    }

    /// Finds the connections that only background work uses, and removes their steps.
    ///
    /// Such a connection carries all the background traffic of its service, and no step that is certainly a request's.
    /// Background traffic on several connections suggests a pool, from which a later request could get any of them.
    fn remove_dedicated(&mut self, runs: &mut [SerialRun]) {
        let request_steps = || runs.iter().flat_map(|run| &run.trace.steps).filter(|step| !step.is_like_background);
        for service in request_steps().map(|step| step.label.service).collect::<BTreeSet<usize>>() {
            let families = self.families.iter().filter(|(label, _)| label.service == service);
            let connections: BTreeSet<u64> =
                families.flat_map(|(_, family)| family.connections.iter().copied()).collect();
            let may_be_pool = connections.len() > 1;
            if !may_be_pool && request_steps().all(|step| !connections.contains(&step.connection)) {
                self.dedicated.extend(connections);
            }
        }
        for run in runs.iter_mut() {
            run.trace.steps.retain(|step| !self.is_dedicated(step.connection));
        }
    }

    /// Returns whether the first request of `run` has enough steps of `sample`'s family to count as their sender. One
    /// write is enough. Reads must outnumber the family's rate while idle, times the duration of the request.
    fn is_sent_often_enough(&self, run: &SerialRun, sample: &Step) -> bool {
        let label = &without_numbers(&sample.label);
        let trace = &run.trace;
        let times = trace.time_of(run.first, &RequestEventKind::Started).zip(trace.ending(run.first));
        let duration = times.map_or(Span::ZERO, |(started, (ended, _))| ended.since(started));
        // The steps of dedicated connections have been removed from the run, so none of them are expected.
        let is_still_in_run = |family: &&Family| !family.connections.is_subset(&self.dedicated);
        let idle_count = self.families.get(label).filter(is_still_in_run).map_or(0, |family| family.count as u64);
        let expected = if sample.may_have_written() {
            0
        } else {
            idle_count * duration.micros() / self.watched_for.micros().max(1)
        };
        trace.steps_of(run.first).filter(|step| without_numbers(&step.label) == *label).count() as u64 > expected
    }

    /// Returns the labels for display.
    pub fn labels(&self) -> Vec<String> {
        let mut labels = BTreeSet::new();
        for (label, family) in &self.families {
            if family.never_repeats() {
                labels.insert(label.to_string());
            } else {
                labels.extend(
                    family.objects.iter().map(|object| Label { object: object.clone(), ..label.clone() }.to_string()),
                );
            }
        }
        labels.into_iter().collect()
    }
}

impl Family {
    /// Returns whether every message had a different long number, such as the timestamp in `beat:170000017`. Keys of
    /// this family that have not been seen are then background traffic too. A short number, as in `stock:2`, is an id
    /// that a request may use as well.
    fn never_repeats(&self) -> bool {
        self.count > 1 && self.objects.len() == self.count && self.objects.iter().all(|object| has_long_number(object))
    }
}

fn is_poll_of_worker(run: &SerialRun, step: &Step) -> bool {
    let first = run.trace.steps_of(run.first).find(|own| !own.is_like_background);
    !step.may_have_written() && first.is_some_and(|first| first.origin != step.origin)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::trace;

    #[test]
    fn a_number_is_ignored_only_if_it_is_long_and_changes_every_time() {
        let mut noise = Noise::default();
        trace("A GET stock:2, A GET stock:3, A SET beat:170000017, A SET beat:170000018")
            .steps
            .iter()
            .for_each(|step| _ = noise.add(step));
        let steps = trace("A GET stock:1, A GET stock:2, A SET beat:170000019").steps;
        assert_eq!(Vec::from_iter(steps.iter().map(|step| noise.contains(step))), [false, true, true]);
    }

    #[test]
    fn a_poll_from_another_process_is_no_step() {
        let mut trace = trace("A SELECT jobs, A UPDATE jobs");
        (trace.steps[0].is_like_background, trace.steps[0].origin) = (true, Origin::Server(1));
        let mut runs = [SerialRun { first: Actor::A, trace }];
        Noise::default().separate(&mut runs);
        assert_eq!(runs[0].trace.steps.len(), 1);
    }
}
