//! Background traffic: what an application sends while no request runs, such as heartbeats and polls.

use std::collections::{BTreeMap, BTreeSet};

use crate::names::{has_long_number, shape};
use crate::step::{Access, Label, Step};

/// The labels that were seen while the application was idle.
#[derive(Clone, Debug, Default)]
pub struct Noise {
    /// The messages by their label without its numbers.
    families: BTreeMap<Label, Family>,
}

#[derive(Clone, Debug, Default)]
struct Family {
    objects: BTreeSet<String>,
    count: usize,
    connections: BTreeSet<u64>,
}

impl Noise {
    /// Records a message as background traffic, and returns whether its label is new, apart from numbers.
    pub fn add(&mut self, step: &Step) -> bool {
        let family = self.families.entry(without_numbers(&step.label)).or_default();
        family.objects.insert(step.label.object.clone());
        family.connections.insert(step.connection);
        family.count += 1;
        family.count == 1
    }

    /// Returns whether a message is background traffic.
    ///
    /// The label of an unknown protocol says little, so it counts only on the connections that sent it while idle.
    pub fn contains(&self, label: &Label, access: Access, connection: u64) -> bool {
        let Some(family) = self.families.get(&without_numbers(label)) else { return false };
        let is_member = family.never_repeats() || family.objects.contains(&label.object);
        is_member && (access != Access::Unknown || family.connections.contains(&connection))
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
    /// Returns whether each message had another long number, as with a time in a key. A short one is an id, which
    /// a request may use as well.
    fn never_repeats(&self) -> bool {
        self.count > 1 && self.objects.len() == self.count && self.objects.iter().all(|object| has_long_number(object))
    }
}

fn without_numbers(label: &Label) -> Label {
    Label { object: shape(&label.object), ..label.clone() }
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
        assert_eq!(
            Vec::from_iter(steps.iter().map(|step| noise.contains(&step.label, step.access, 0))),
            [false, true, true]
        );
    }
}
