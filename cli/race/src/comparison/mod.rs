//! Judges a trial, which interleaves the requests A and B, when the user has given no `check` command. The trial's
//! outcome must be that of a [serial run](crate::SerialRun): A and then B, or B and then A.
//!
//! ```text
//! Contents before, Contents after --> Changes --> Masks --> Mismatch with each serial run --> Difference
//!                                                  ^
//!                                   learned from identical serial runs
//! ```
//!
//! Rows, keys, API calls, the requests' output and that of the user's `state` command all become `item`s. Whatever
//! differs between two serial runs of the same order is *noise*: `naming` hides noisy names, and `masks` noisy values.
//! Noise is only ever observed, and never guessed from a column name such as `updated_at`. A difference counts only if
//! it remains after some more serial runs, the [`Experiment`]s.

mod changes;
mod contents;
mod counters;
mod difference;
mod expiring;
mod ignore;
mod item;
mod masks;
mod mismatch;
mod naming;
mod samples;
mod scope;
mod survivors;
#[cfg(test)]
mod tests;
mod usage;

pub use contents::{ApiCall, Contents, RedisEntry, Stored, TableRows, bytes_as_text};
pub use counters::{Counter, SKIPPED_IDS};
pub use difference::Difference;
pub use item::{ANSWERS, Changes};
pub use scope::{ComparedScope, Reason};
pub use survivors::survives_in_state;

use std::collections::BTreeSet;

use locklab_core::i18n::tr;

use self::difference::Writer;
use self::ignore::Ignore;
use self::item::{Subject, SubjectSource};
use self::masks::Masks;
use self::mismatch::{Aspect, Mismatch};
use self::samples::Serial;
use self::usage::Usage;
use crate::actor::{Actor, PerActor};
use crate::baseline::Baseline;
use crate::secrets::Secrets;
use crate::step::Step;

/// The outcomes of the serial runs so far, and their noise.
#[derive(Debug)]
pub struct Comparison {
    ignore: Ignore,
    shows_text: bool,
    runs: Vec<Serial>,
    masks: Masks,
    /// The changes of `runs`, without their noise.
    serial: Vec<Changes>,
    /// The names of the differences that have remained after experiments, and so need no more of them.
    confirmed: BTreeSet<String>,
    /// Whether the experiments that skip ids have been handed out. They run only once.
    has_skipped_ids: bool,
}

/// A fresh serial run, which may show that a difference is noise.
#[derive(Clone, Debug)]
pub struct Experiment {
    /// The request that runs first.
    pub first: Actor,
    /// The generator to advance by [`SKIPPED_IDS`] before the run, so that its ids and all references to them change.
    pub skips: Option<Generator>,
}

/// Something that hands out ids.
#[derive(Clone, Debug)]
pub enum Generator {
    /// The sequences and `AUTO_INCREMENT` counters of the databases.
    Sequences,
    /// A Redis key.
    Counter(Counter),
}

impl Comparison {
    /// Starts without serial runs. Descriptions always show numbers, but text only if `shows_text` is set.
    pub fn new(ignore: &[String], shows_text: bool) -> Comparison {
        Comparison {
            ignore: Ignore::new(ignore),
            shows_text,
            runs: Vec::new(),
            masks: Masks::default(),
            serial: Vec::new(),
            confirmed: BTreeSet::new(),
            has_skipped_ids: false,
        }
    }

    /// Returns what a run has changed, without what is ignored.
    pub fn changes(&mut self, before: &Contents, after: &Contents) -> Changes {
        changes::between(before, after, &mut self.ignore)
    }

    /// Returns whether `ignore` lists the table called `name`.
    pub fn ignores_table(&mut self, name: &str) -> bool {
        self.ignore.matches(&Subject { source: SubjectSource::Table, name: name.to_owned() }.field(&[]))
    }

    /// Returns whether the outcome of a serial run includes data that `write` changes.
    pub fn sees(&self, write: &Step) -> bool {
        self.runs.iter().flat_map(|run| &run.changes.items).any(|item| item.subject.is_written_by(write))
    }

    /// Adds a serial run, and learns the noise anew.
    pub fn add_serial(&mut self, first: Actor, changes: Changes) {
        self.runs.push(Serial { first, changes });
        self.masks = Masks::learn(&self.runs);
        self.serial = self.runs.iter().map(|run| compared_part(&run.changes, &self.masks, &mut self.ignore)).collect();
    }

    /// Returns how `changes` differ from the nearest serial order, the worst first. There must be a run of each order.
    pub fn differences(&self, changes: &Changes, baseline: &Baseline, secrets: &Secrets) -> Vec<Difference> {
        let found = compared_part(changes, &self.masks, &mut self.ignore.clone());
        // Each serial order is indexed by the request that runs first in it.
        let nearest = PerActor::from_fn(|first| self.nearest(&found, first));
        let orders = PerActor::from_fn(|first| nearest[first].1.clone());
        let first = if orders[Actor::B].len() < orders[Actor::A].len() { Actor::B } else { Actor::A };
        let writer = Writer { orders: &orders, first, secrets, shows_text: self.shows_text };
        let mut differences: Vec<Difference> =
            orders[first].iter().map(|mismatch| self.difference(mismatch, &writer, baseline)).collect();
        differences.sort_by_key(|difference| difference.rank);
        let Some(worst) = differences.first_mut() else { return differences };
        if orders[first][0].field.subject.source == SubjectSource::State {
            let (description, diff) = writer.describe_state(&found, nearest[first].0);
            return vec![Difference { description, diff: Some(diff), ..worst.clone() }];
        }
        if let Some(other) = writer.describe_other_order() {
            worst.description = tr!("{difference}; {other}", difference = worst.description, other);
        }
        differences
    }

    /// Returns the experiments to run before `differences` count. Pass each experiment's changes to
    /// [`record`](Self::record), then compare the trial again and pass its differences to [`confirm`](Self::confirm).
    pub fn experiments(&mut self, differences: &[Difference], baseline: &Baseline) -> Vec<Experiment> {
        if differences.iter().all(|difference| self.confirmed.contains(&difference.name)) {
            return Vec::new();
        }
        // `None` stands for a plain serial run, which skips no ids.
        let mut generators = vec![None];
        if !self.has_skipped_ids {
            self.has_skipped_ids = true;
            generators.push(Some(Generator::Sequences));
            generators
                .extend(Counter::find(&self.runs[0].changes, baseline).into_iter().map(Generator::Counter).map(Some));
        }
        let each_order = |skips: Option<Generator>| Actor::BOTH.map(|first| Experiment { first, skips: skips.clone() });
        generators.into_iter().flat_map(each_order).collect()
    }

    /// Adds the run of an experiment to the serial runs.
    ///
    /// The run is discarded if skipping changed more than ids, such as an exit code. The skipped value was then real
    /// data, such as a stock count, and not a generator of ids.
    pub fn record(&mut self, experiment: &Experiment, changes: Changes) {
        let (_, mismatches) = self.nearest(&self.masks.apply(&changes), experiment.first);
        let has_other_effects = mismatches.iter().any(|mismatch| match mismatch.aspect {
            Aspect::Created | Aspect::Deleted => mismatch.field.subject.source == SubjectSource::Table,
            aspect => aspect == Aspect::ExitCode,
        });
        let is_valid = match &experiment.skips {
            None => true,
            Some(Generator::Sequences) => !has_other_effects,
            Some(Generator::Counter(counter)) => !has_other_effects && counter.is_in_new_name(&changes, SKIPPED_IDS),
        };
        if is_valid {
            self.add_serial(experiment.first, changes);
        }
    }

    /// Notes that these differences have remained after the experiments, so they are not noise.
    pub fn confirm(&mut self, differences: &[Difference]) {
        self.confirmed.extend(differences.iter().map(|difference| difference.name.clone()));
    }

    /// Returns the serial run that starts with `first` and is most like `found`, and how they differ.
    fn nearest(&self, found: &Changes, first: Actor) -> (&Changes, Vec<Mismatch>) {
        let of_order = self.serial.iter().zip(&self.runs).filter(|(_, run)| run.first == first);
        let compared = of_order.map(|(expected, _)| (expected, expiring::mismatches(found, expected, &self.serial)));
        compared.min_by_key(|(_, mismatches)| mismatches.len()).expect("there is a run of each order")
    }

    fn difference(&self, mismatch: &Mismatch, writer: &Writer, baseline: &Baseline) -> Difference {
        let subject = &mismatch.field.subject;
        let usage = Usage::of(subject, baseline);
        // Whether the application may act on the value, as on a balance, and does not merely record it, as in a log.
        let may_be_read_back = match subject.source {
            SubjectSource::Table => mismatch.is_update && usage.reads > 0,
            SubjectSource::Key => usage.reads > 0,
            SubjectSource::State => true,
            SubjectSource::Calls | SubjectSource::Answers => false,
        };
        Difference {
            name: writer.name(&mismatch.field),
            description: writer.describe(mismatch),
            diff: None,
            subject: subject.clone(),
            rank: writer.rank(mismatch, usage.reads + usage.writes),
            is_in_usual_place: self.serial.iter().flat_map(|run| &run.items).any(|item| item.subject == *subject),
            is_only_recorded: mismatch.aspect == Aspect::Value && !may_be_read_back,
        }
    }
}

/// Removes the noise, and then what `ignore` matches only once the random parts of names are known.
fn compared_part(changes: &Changes, masks: &Masks, ignore: &mut Ignore) -> Changes {
    let mut changes = masks.apply(changes);
    changes.items.retain_mut(|item| ignore.strip(item));
    changes
}
