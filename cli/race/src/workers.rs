//! Notices work that is done twice, as when two workers take the same job. That can happen in a serial run too, which
//! then is no model of a correct outcome.

use std::collections::{BTreeMap, BTreeSet};

use crate::names::without_numbers;
use crate::step::{Access, Label, MULTI, Origin, Step};
use crate::trace::{RunTrace, SerialRun};

/// How often each write took effect in a run. Writes that differ only in ids count together.
#[derive(Clone, Debug)]
pub struct WriteCounts(BTreeMap<Label, usize>);

impl WriteCounts {
    /// Counts the writes of both requests.
    pub fn new(trace: &RunTrace) -> WriteCounts {
        let mut counts = BTreeMap::new();
        trace.steps.iter().filter(|step| is_work(step)).for_each(|step| *counts.entry(family(step)).or_default() += 1);
        WriteCounts(counts)
    }

    /// Returns whether `other` has `write` too, but less often.
    pub fn exceeds(&self, other: &WriteCounts, write: &Step) -> bool {
        let [own, others] = [self, other].map(|counts| counts.0.get(&family(write)));
        others.is_some() && own > others
    }
}

impl RunTrace {
    /// Returns the indexes of each two writes with the same label that different servers made for one request.
    pub fn writes_by_two_servers(&self) -> impl Iterator<Item = [usize; 2]> {
        let writes =
            || (0..).zip(&self.steps).filter(|(_, step)| is_work(step) && matches!(step.origin, Origin::Server(_)));
        writes().filter_map(move |(second, step)| {
            let is_twin =
                |twin: &Step| twin.actor == step.actor && twin.label == step.label && twin.origin != step.origin;
            writes().find(|(first, twin)| *first < second && is_twin(twin)).map(|(first, _)| [first, second])
        })
    }

    /// Returns the one of two such servers that wrote nothing but what the other wrote. Returns `None` if they have
    /// different roles, as a web server and its worker do.
    pub fn redundant_worker(&self, writes: [usize; 2]) -> Option<Origin> {
        let [first, second] = writes.map(|index| self.steps[index].origin);
        let steps = || self.steps_of(self.steps[writes[0]].actor).filter(|step| is_work(step));
        let entry = steps().next()?.origin;
        let work = |origin| steps().filter(|step| step.origin == origin).map(family).collect::<BTreeSet<_>>();
        let is_redundant = |(own, other): &(Origin, Origin)| {
            work(*own) == work(*other) || (entry != *own && entry != *other && work(*own).is_subset(&work(*other)))
        };
        [(second, first), (first, second)].into_iter().find(is_redundant).map(|(own, _)| own)
    }
}

/// Returns the writes that one serial run made more often than another of the same order. The label of a
/// `MULTI` does not say what it writes, so it is left out.
pub(crate) fn uneven_writes(runs: &[SerialRun], counts: &[WriteCounts]) -> Vec<Step> {
    let mut uneven = Vec::new();
    for (run, own) in runs.iter().zip(counts) {
        for (_, others) in runs.iter().zip(counts).filter(|(other, _)| other.first == run.first) {
            uneven.extend(
                run.trace.steps.iter().filter(|step| step.label.verb != MULTI && own.exceeds(others, step)).cloned(),
            );
        }
    }
    uneven
}

fn is_work(step: &Step) -> bool {
    step.access == Access::Write && step.took_effect() && !step.is_like_background
}

fn family(step: &Step) -> Label {
    without_numbers(&step.label)
}
