//! The first line of a run's report, which the terminal, the files and the page share.
//!
//! A run can have several [`Finding`]s. The most important one is the headline, and the others become its notes. They
//! rank as follows: harm, rejected work, a broken lock, an unused lease in somebody's way, any other setback, and a
//! reason to doubt the result. Only a run that has none of these says "No violations".

mod defense;
mod doubt;
mod setback;
mod unused_lease;
mod violation;

use locklab_history::History;
use locklab_history::time::{Rounded, Span};
use locklab_i18n::{Text, tr};

use crate::setback_tracker::Tracker;
use crate::{
    Absence, Blockage, Completion, DataOutcome, Ending, Harm, Manner, Property, Report, Setback, Situation, Violation,
    WaitOutcome,
};

/// A shorter wait for a lock that is in use is not worth a note.
const LONG_WAIT: Span = Span::from_secs(5);

/// What happened in a run, as one sentence such as "Data corrupted: B's deposit was lost".
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Headline {
    /// The kind of result, such as "Data corrupted".
    pub label: Text,
    /// What to show beside a mark that says whether the run passed. That is the label, unless it names a setback.
    pub verdict: Text,
    /// A clause such as "B's deposit was lost", unless nothing is worth telling.
    pub event: Option<Text>,
    /// Whole sentences on what else happened, and on why the result may mean less than it seems to.
    pub notes: Vec<Text>,
}

impl Headline {
    /// Returns the line, without the notes.
    pub fn text(&self) -> Text {
        match &self.event {
            Some(event) => tr!("{label}: {event}", label = self.label, event),
            None => self.label.clone(),
        }
    }
}

/// One true thing about a run, with the label that it has as a headline.
struct Finding {
    label: Text,
    clause: Text,
}

impl Report {
    /// Says what happened. `history` must be the one that was checked.
    pub fn headline(&self, history: &History) -> Headline {
        let run = Tracker::after(self, history);
        let (problems, doubt) = (self.problems(history, &run), doubt::describe(self, history, &run));
        let doubt_leads = match self.ending() {
            Ending::GuardedInDoubt => true,
            // A client that an abandoned lease kept out is usually why there is no verdict.
            Ending::Unknown | Ending::NotTested => run
                .worst_blockage()
                .is_none_or(|it| it.lease.absence == Absence::Hangs || it.wait.outcome == WaitOutcome::Granted),
            _ => false,
        };
        let findings: Vec<Finding> = match doubt_leads {
            true => doubt.into_iter().chain(problems).collect(),
            false => problems.into_iter().chain(doubt).collect(),
        };
        let mut findings = findings.into_iter();
        let Some(Finding { label, clause }) = findings.next() else { return self.good_news(history, &run) };
        let mut notes = Vec::from_iter(findings.map(|finding| tr!("Also, {clause}.", clause = finding.clause)));
        if self.ending() == Ending::Clean
            && !history.header.has_only_work()
            && self.data_outcome(history) == DataOutcome::Intact
        {
            notes.push(tr!("The data is intact."));
        }
        let is_setback = matches!(self.ending(), Ending::Clean | Ending::Uncontended);
        Headline {
            verdict: if is_setback { tr!("No damage") } else { label.clone() },
            label,
            event: Some(clause),
            notes,
        }
    }

    /// Returns what went wrong, worst first.
    fn problems(&self, history: &History, run: &Tracker) -> Vec<Finding> {
        let blockage = run.worst_blockage();
        // Each of these two takes the place of a violation that it tells better, or else follows the violations.
        let mut unused = blockage.map(|blockage| unused_lease::describe_blockage(self, history, run, blockage));
        let mut rejected = setback::describe_rejections(self, history);
        let (mut problems, mut told) = (Vec::new(), Vec::new());
        for property in self.headline_properties(history) {
            if rejected.is_some() && self.is_about_rejections(property) {
                problems.extend(rejected.take());
            } else if blockage.is_some_and(|blockage| self.is_told_by(property, &blockage)) {
                problems.extend(unused.take());
            } else {
                told.extend(self.verdict(property).violations());
                problems.extend(self.describe_violation(property, history));
            }
        }
        problems.extend(rejected);

        let harms = self.harms(&history.header);
        // Beside harm that it did not cause, a wait that came to an end would only distract.
        if harms.is_empty() || blockage.is_some_and(|it| it.wait.outcome != WaitOutcome::Granted) {
            problems.extend(unused);
        }
        let setback = harms.is_empty().then(|| run.setback()).flatten().filter(needs_own_finding);
        problems.extend(setback.and_then(|it| setback::describe(it, history)));
        if harms.iter().all(|harm| *harm == Harm::FailedRequest) {
            let covers = blockage.map(|it| unused_lease::covers(self, history, run, it));
            let is_told = |obstacle: &Violation| {
                told.contains(&obstacle)
                    || (obstacle.lock.is_some() && matches!(setback, Some(Setback::Skipped { .. })))
                    || covers.as_ref().is_some_and(|covers| covers(obstacle))
            };
            problems.extend(setback::describe_failures(self, history, is_told));
        }
        problems
    }

    /// Returns whether the work that the store rejected says more than the violation of `property`.
    fn is_about_rejections(&self, property: Property) -> bool {
        match property {
            Property::NoFailedRequest => {
                self.verdict(property).violations().iter().any(|it| it.manner == Some(Manner::Rejected))
            }
            _ => matches!(self.ending(), Ending::Guarded | Ending::GuardedInDoubt | Ending::IntactByLuck),
        }
    }

    /// Returns the properties that did harm, worst first, or else the worst one that was violated.
    fn headline_properties(&self, history: &History) -> Vec<Property> {
        let is_harmful = |property: &Property| {
            self.verdict(*property).violations().iter().any(|it| Harm::of(it, &history.header).is_some())
        };
        let harms = Vec::from_iter(self.violated_by_severity().filter(is_harmful).filter(|it| !self.is_implied(*it)));
        if harms.is_empty() { self.violated_by_severity().take(1).collect() } else { harms }
    }

    /// Returns whether a violation of `property` is the abandoned lease, or what the blocked client did about it.
    /// A pause stands for no violation, because the holder would have been in the way without it too.
    fn is_told_by(&self, property: Property, Blockage { lease, wait }: &Blockage) -> bool {
        let mut violations = self.verdict(property).violations().iter();
        lease.absence != Absence::Hangs
            && match property {
                Property::NoDeadlock | Property::NoLockLeftBehind | Property::NoLeak | Property::NoForeignRelease => {
                    violations.any(|it| (it.lock, it.grant) == (Some(lease.lock), Some(lease.grant)))
                }
                Property::NoFailedRequest | Property::NoOverrun => {
                    violations.any(|it| it.clients == [wait.client] && it.from == wait.until())
                }
                Property::NoStaleWrite => {
                    wait.outcome != WaitOutcome::Granted
                        && violations.all(|it| it.clients == [wait.client, lease.holder])
                }
                Property::Progress => violations.any(|it| it.lock == Some(lease.lock) && it.until <= lease.until),
                Property::NoMissedRun => unused_lease::has_cost_runs(self, wait),
                _ => false,
            }
    }

    fn describe_violation(&self, property: Property, history: &History) -> Option<Finding> {
        let failure = self.describe(property, history)?;
        let (label, clause) = match (self.ending(), defense::rescue(self, history)) {
            (Ending::Blocked, _) => (tr!("Lock stuck"), failure),
            (Ending::Guarded | Ending::GuardedInDoubt, Some(rescue)) => {
                (tr!("Data intact"), tr!("{failure}, but {rescue}", failure, rescue))
            }
            (Ending::IntactByLuck, _) => {
                (tr!("Lock failed"), tr!("{failure}, but the data stayed intact in this run", failure))
            }
            // A deadlock that the database has ended says more than its victim's error.
            (Ending::RequestFailed, _) if property == Property::NoFailedRequest => {
                (self.run_verdict.title(), self.describe(Property::NoDeadlock, history).unwrap_or(failure))
            }
            _ => (self.run_verdict.title_for(&self.corrupting_properties), failure),
        };
        Some(Finding { label, clause })
    }

    /// Says what protected a run in which nothing went wrong.
    fn good_news(&self, history: &History, run: &Tracker) -> Headline {
        let (mut label, mut event) = (self.run_verdict.title(), defense::describe(self, history, run));
        let mut notes = Vec::new();
        if self.ending() == Ending::Uncontended {
            // Transactions that deadlock have contended for their rows.
            if event.is_some() || self.coverage.has_reached(Situation::StoreError) {
                notes.push(tr!("No two clients competed for the lock."));
            } else {
                label = tr!("No contention");
                event = Some(tr!("no two clients competed for the lock"));
            }
        }
        if self.metrics.longest_wait >= LONG_WAIT {
            let time = Rounded(self.metrics.longest_wait).span();
            notes.push(tr!("The longest wait for the lock was {time}.", time));
        }
        Headline { verdict: label.clone(), label, event, notes }
    }

    /// Returns whether another harm says it all, as "1 item was oversold" does for the lost update behind it.
    fn is_implied(&self, property: Property) -> bool {
        match property {
            Property::NoLostUpdate => {
                self.verdict(property).violations().iter().all(|loss| {
                    self.violations.iter().any(|other| other.property.is_limit() && other.cell == loss.cell)
                })
            }
            Property::AllOrNothing => !self.accounting.excess_calls.is_empty(),
            Property::NoFailedRequest => self.verdict(Property::AllOrNothing).is_violated(),
            Property::NoMissedRun => self.metrics.missed_runs <= self.unfinished_claims(),
            _ => false,
        }
    }

    fn unfinished_claims(&self) -> u64 {
        let half_done = self.accounting.operations.iter().filter(|it| it.completion == Completion::HalfDone);
        half_done.filter(|it| it.effects.iter().all(|effect| effect.step.is_claim || !effect.was_applied)).count()
            as u64
    }

    fn violated_by_severity(&self) -> impl Iterator<Item = Property> {
        let mut violated: Vec<Property> = self.violated().collect();
        violated.sort_by_key(|property| property.rank());
        violated.into_iter()
    }
}

/// Returns whether `setback` is neither an unused lease nor a failed request, which have their findings already.
fn needs_own_finding(setback: &Setback) -> bool {
    match *setback {
        Setback::Skipped { is_lock_unused, .. } => !is_lock_unused,
        Setback::Blocked(_) | Setback::Failed => false,
        Setback::Unstarted { .. } | Setback::NearMiss { .. } | Setback::SlowPoll(_) => true,
    }
}
