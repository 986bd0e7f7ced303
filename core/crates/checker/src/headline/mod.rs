//! The first lines of a run's report, which the terminal, the files and the page share.
//!
//! They are the label of the verdict and a list of facts. The first fact completes the line, and the others are notes.
//! A fact says what happened and names no cause, so it is told whenever it is true.

mod defense;
mod doubt;
mod proof;
mod violation;
mod wait;
mod work;

use std::collections::BTreeSet;

use litemap::LiteMap;
use locklab_history::{Header, History};
use locklab_i18n::{Text, tr};

use crate::{Costs, Property, Report, RunVerdict, Verdict, Violation};

/// What happened in a run, as a line such as "Data corrupted: B's deposit was lost".
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Headline {
    /// The verdict, whose label begins the line.
    pub verdict: RunVerdict,
    /// Whether the run passes only by luck: the lock did not protect the data, and nothing else did.
    pub is_lucky: bool,
    /// The first fact, as a clause such as "B's deposit was lost".
    pub event: Option<Text>,
    /// The further facts, as whole sentences.
    pub notes: Vec<Text>,
    /// The note on the holder that a client waited for. The cause of a run says the same, or more.
    pub holder_note: Option<Text>,
}

impl Headline {
    /// Returns the line, without the notes.
    pub fn text(&self) -> Text {
        match &self.event {
            Some(event) => tr!("{label}: {event}", label = self.verdict.title(), event),
            None => self.verdict.title(),
        }
    }
}

impl Report {
    /// Says what happened. `history` must be the one that was checked.
    pub fn headline(&self, history: &History) -> Headline {
        let costs = self.costs(history);
        let mut findings = self.findings(history).into_iter();
        let mut facts = Vec::new();
        if self.violations.is_empty() && self.hung_holder.is_none() {
            facts.extend(defense::unlocked_write(self, history));
            facts.extend(defense::describe(self, history, &costs));
        }
        let leads = findings.len() == 0 && facts.is_empty();
        facts.extend(work::describe(self, history, &costs, leads));
        // Beside wrong data or wrong work, how long somebody waited would only distract.
        let has_wait = self.run_verdict == RunVerdict::LockStuck || self.run_verdict >= RunVerdict::LockFailed;
        let wait::WaitClauses { wait, holder } =
            if has_wait { wait::describe(self, history, &costs) } else { wait::WaitClauses::default() };
        let holder_note = holder.as_ref().map(|clause| sentence(clause, &history.header));
        facts.extend(wait.into_iter().chain(holder));
        if self.run_verdict >= RunVerdict::NotJudged {
            facts.extend(self.margins(&history.header, &costs));
        }

        let mut facts = facts.into_iter();
        let event = findings.next().or_else(|| facts.next());
        let findings = findings.map(|clause| tr!("Also, {clause}.", clause));
        let notes = findings.chain(facts.map(|clause| sentence(&clause, &history.header))).collect();
        Headline { verdict: self.run_verdict, is_lucky: self.is_lucky(history), event, notes, holder_note }
    }

    fn is_lucky(&self, history: &History) -> bool {
        let header = &history.header;
        let needs_rescue = || match self.violated_in_order(header).into_iter().find(|it| !is_excused(*it, header)) {
            Some(property) => !only_delays(property),
            None => self.violations.is_empty() && defense::unlocked_writer(self, history).is_some(),
        };
        self.passes() && needs_rescue() && defense::safeguard(self, history).is_none()
    }

    /// Returns the worst violation for each verdict that fits the run, and the reasons to doubt it, worst first.
    fn findings(&self, history: &History) -> Vec<Text> {
        let header = &history.header;
        let mut worst = LiteMap::new_vec();
        let (waste, violated): (Vec<_>, Vec<_>) =
            self.violated_in_order(header).into_iter().partition(|it| is_excused(*it, header));
        for property in violated {
            worst.entry(self.verdict_of(property, header).expect("it is violated")).or_insert(property);
        }
        // Harm says all that matters about a lock that broke.
        if !self.harms_of_violations(header).is_empty() {
            worst.remove(&RunVerdict::LockFailed);
        }
        let describe = |(verdict, property)| {
            let failure = self.describe(property, history)?;
            Some(match verdict {
                RunVerdict::NoDamage if only_delays(property) => {
                    (verdict, tr!("{failure}; the data is right", failure))
                }
                RunVerdict::NoDamage => {
                    (verdict, tr!("{failure}, but {rescue}", failure, rescue = defense::rescue(self, history)))
                }
                _ => (verdict, failure),
            })
        };
        let is_told_stuck = worst.contains_key(&RunVerdict::LockStuck);
        let mut findings = Vec::from_iter(worst.into_iter().filter_map(describe));
        findings.extend(self.hung_holder.filter(|_| !is_told_stuck).map(|holder| {
            (RunVerdict::LockStuck, tr!("{name} hung while holding the lock", name = header.client_name(holder)))
        }));
        let waste = waste.into_iter().filter_map(|property| self.describe(property, history));
        findings.extend(waste.map(|waste| (RunVerdict::NoDamage, tr!("{waste}, but only after a fault", waste))));
        findings.extend(self.doubts().into_iter().map(|clause| (RunVerdict::NotJudged, clause)));
        findings.sort_by_key(|(verdict, _)| *verdict);
        header.outside_cause().cloned().into_iter().chain(findings.into_iter().map(|(_, clause)| clause)).collect()
    }

    /// Returns the violations that the first line of a failure is about, earliest first.
    ///
    /// If that line counts them or adds them up, these are all of its property that do the worst harm.
    /// Otherwise it names only the first.
    pub fn leading_violations(&self, header: &Header) -> Vec<&Violation> {
        let is_leading = |property: &Property| self.verdict_of(*property, header) == Some(self.run_verdict);
        let Some(property) = self.violated_in_order(header).into_iter().find(is_leading) else { return Vec::new() };
        let is_counted = property.is_accounted()
            || matches!(property, Property::NoFailedRequest | Property::NoWastedWork | Property::NoOverlap);
        let violations = self.verdict(property).violations();
        let worst = violations.iter().map(|violation| violation.rank(header)).min();
        let leading = violations.iter().filter(|violation| !is_counted || Some(violation.rank(header)) == worst);
        leading.take(if is_counted { usize::MAX } else { 1 }).collect()
    }

    /// Returns the violated properties: an unobtainable lock first, and then by [rank](Violation::rank).
    fn violated_in_order(&self, header: &Header) -> Vec<Property> {
        let mut violations = Vec::from_iter(&self.violations);
        violations.sort_by_key(|violation| {
            let is_unobtainable = matches!(violation.property, Property::Progress | Property::Available);
            (!is_unobtainable, violation.rank(header), violation.property)
        });
        let mut seen = BTreeSet::new();
        violations.into_iter().map(|violation| violation.property).filter(|property| seen.insert(*property)).collect()
    }

    /// Says how little a run without harm may mean.
    fn margins(&self, header: &Header, costs: &Costs) -> impl Iterator<Item = Text> {
        let near_miss = costs.describe_near_miss(header).filter(|_| self.violations.is_empty());
        let is_uncontended = *self.verdict(Property::MutualExclusion) == Verdict::NotTested && !self.is_untested();
        near_miss.into_iter().chain(is_uncontended.then(|| tr!("no two clients competed for the lock")))
    }
}

impl Costs {
    /// Describes the [near miss](Costs::near_miss), if there was one.
    pub fn describe_near_miss(&self, header: &Header) -> Option<Text> {
        let (time, client) = self.near_miss?;
        Some(tr!("{name}'s lease had only {time} left", name = header.client_name(client), time))
    }
}

fn is_excused(property: Property, header: &Header) -> bool {
    property == Property::NoWastedWork && header.wastes_only_with_faults
}

/// A lock that keeps clients out, or in the wrong order, never endangered the data.
fn only_delays(property: Property) -> bool {
    matches!(property, Property::Progress | Property::Available | Property::Fairness)
}

/// Makes a sentence of a clause. A name keeps its case.
fn sentence(clause: &Text, header: &Header) -> Text {
    let first_word = clause.english().split([' ', '\'']).next().unwrap_or_default();
    let is_name = header.clients.iter().any(|client| client.name == first_word);
    tr!("{clause}.", clause = if is_name { clause.clone() } else { clause.capitalized() })
}
