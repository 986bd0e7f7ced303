//! The verdict of a run, which decides its label, its color and its exit code.

use locklab_history::wire::LockId;
use locklab_history::{EndReason, EventKind, Header, History};
use locklab_i18n::{Text, tr};
use serde::{Deserialize, Serialize};

use super::{CoveragePoint, DataOutcome, Harm, Property, Report, RunState, Verdict, Violation};

/// The verdict of a run or a search. It never depends on what a scenario expects.
///
/// Verdicts sort from worst to best, and the worst that fits applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RunVerdict {
    /// Stored data is wrong, a limit is exceeded, or a refused request made its call.
    DataCorrupted,
    /// There is a deadlock, a lock that was [left behind](Harm::LeftBehind), or a [hung holder](Report::hung_holder).
    LockStuck,
    /// A job or a call ran twice, work was wasted also without a fault, or work that must run alone overlapped.
    WorkRepeated,
    /// A request is half done or fails also without a fault, or a run of a job or a queue's message was missed.
    WorkNotDone,
    /// The lock broke or nobody could get it, and the run shows nothing about the data. Or a server misbehaved.
    LockFailed,
    /// A fault had no effect, a read was outdated, the run is undecided or untested, or a live run lagged.
    NotJudged,
    /// None of the above.
    NoDamage,
}

impl RunVerdict {
    /// Returns the verdict that `violation` calls for, or `None` if that depends on what became of the data.
    pub fn of_violation(violation: &Violation, header: &Header) -> Option<RunVerdict> {
        Some(match (Harm::of(violation, header), violation.property) {
            _ if violation.is_excused_waste(header) => RunVerdict::NoDamage,
            (Some(harm), _) => harm.verdict(),
            (None, Property::Progress | Property::Available) => RunVerdict::LockFailed,
            (None, Property::NoOutdatedRead) => RunVerdict::NotJudged,
            (None, _) => return None,
        })
    }

    /// Returns the label, such as "Data corrupted".
    pub fn title(self) -> Text {
        match self {
            RunVerdict::DataCorrupted => tr!("Data corrupted"),
            RunVerdict::LockStuck => tr!("Lock stuck"),
            RunVerdict::WorkRepeated => tr!("Work repeated"),
            RunVerdict::WorkNotDone => tr!("Work not done"),
            RunVerdict::LockFailed => tr!("Lock failed"),
            RunVerdict::NotJudged => tr!("Not judged"),
            RunVerdict::NoDamage => tr!("No damage"),
        }
    }

    /// Returns whether this is a failure, which has exit code 1.
    pub fn is_failure(self) -> bool {
        self < RunVerdict::NotJudged
    }
}

impl Report {
    /// Returns whether the run passes as a test, unless its scenario expects something else.
    pub fn passes(&self) -> bool {
        self.run_verdict == RunVerdict::NoDamage
    }

    /// Returns the verdict that the violations of `property` call for, if it has any.
    pub fn verdict_of(&self, property: Property, header: &Header) -> Option<RunVerdict> {
        let otherwise = if self.data_survived { RunVerdict::NoDamage } else { RunVerdict::LockFailed };
        let violations = self.verdict(property).violations().iter();
        let verdicts = violations.map(|violation| RunVerdict::of_violation(violation, header));
        verdicts.map(|it| it.filter(|verdict| *verdict != RunVerdict::LockFailed).unwrap_or(otherwise)).min()
    }

    /// Returns the verdict for what went wrong, if anything did, without regard to what the run failed to test.
    pub fn verdict_of_violations(&self, header: &Header) -> Option<RunVerdict> {
        let verdicts = self.violated().filter_map(|property| self.verdict_of(property, header));
        verdicts.chain(self.hung_holder.map(|_| RunVerdict::LockStuck)).min()
    }

    /// Returns whether the run ended before every property could be decided, and had violated none but by waste.
    pub fn is_undecided(&self) -> bool {
        self.violated().all(|property| property == Property::NoWastedWork)
            && self.verdicts.iter().any(|(_, verdict)| *verdict == Verdict::Unknown)
    }

    /// Returns whether the run tested no property, for example because no client acquired the lock.
    pub fn is_untested(&self) -> bool {
        // That a value was still the latest in this one timing, or that nobody gave up, is no test of anything.
        let is_no_test = |property: Property| property == Property::NoOutdatedRead || property.is_about_workload();
        self.accounting.acceptable_skips == 0
            && self.verdicts.iter().all(|(property, verdict)| match verdict {
                Verdict::Holds => is_no_test(*property),
                Verdict::NotTested | Verdict::NotApplicable => true,
                Verdict::Violated { .. } | Verdict::Unknown => false,
            })
    }

    /// Returns whether the [data survived](Report::data_survived) by design: the store rejected every
    /// stale write, or got only conditional updates.
    pub fn is_guarded(&self, header: &Header) -> bool {
        let has_rejected_all =
            self.metrics.rejected_writes > 0 && self.metrics.stale_writes == 0 && !self.relies_on_bad_tokens(header);
        self.data_survived && (has_rejected_all || self.only_conditional_updates)
    }

    /// Returns whether a guard goes by tokens that are out of order. They do not matter to a version check.
    pub(super) fn relies_on_bad_tokens(&self, header: &Header) -> bool {
        self.verdict(Property::FencingMonotonic).is_violated()
            && header.resources.iter().any(|resource| resource.guard.stores_tokens())
    }

    /// Computes [`Report::run_verdict`] from the other fields.
    pub(super) fn judge(&self, header: &Header) -> RunVerdict {
        if header.inconclusive().is_some() {
            return RunVerdict::NotJudged;
        }
        if header.outside_cause().is_some() {
            let damage = self.verdict_of_violations(header).filter(|verdict| *verdict == RunVerdict::DataCorrupted);
            return damage.unwrap_or(RunVerdict::LockFailed);
        }
        let is_in_doubt =
            self.is_undecided() || self.is_untested() || self.pending_effect || !self.ineffective_faults.is_empty();
        let at_best = if is_in_doubt || self.caveat.is_some() { RunVerdict::NotJudged } else { RunVerdict::NoDamage };
        self.verdict_of_violations(header).map_or(at_best, |verdict| verdict.min(at_best))
    }

    /// Computes [`Report::data_survived`] from the other fields.
    pub(super) fn has_data_survived(&self, history: &History) -> bool {
        let is_intact = matches!(self.data_outcome(history), DataOutcome::Intact | DataOutcome::IntactSoFar);
        let has_withstood_write = is_intact && self.coverage.has_reached(CoveragePoint::DataAtRisk);
        self.violated().any(|property| property != Property::NoWastedWork)
            && self.harms_of_violations(&history.header).is_empty()
            && (has_withstood_write || has_update(history) || self.has_no_data_to_lose(history))
            && !matches!(self.data_outcome(history), DataOutcome::Unknown(_))
            && !was_cut_off_at_work(history)
    }

    /// Returns whether all that went wrong is that a fault ended a lease, or left one behind, during work that may be
    /// repeated or skipped, or that hosts on a schedule do. The run shows all their ticks, and so any overlap.
    fn has_no_data_to_lose(&self, history: &History) -> bool {
        let is_about_lease = |violation: &Violation| match violation.property {
            Property::MutualExclusion | Property::NoOverrun | Property::NoWastedWork | Property::NoOutdatedRead => true,
            // A fault has kept the grant from its holder until the lease was over, left it to run out, or ended it.
            Property::NoFalseSuccess | Property::NoLeak | Property::Continuity => true,
            // An operator has ended it.
            Property::NoForeignRelease => violation.clients.len() == 1,
            _ => false,
        };
        let header = &history.header;
        (header.is_all_repeatable() || header.has_only_scheduled_work() || self.accounting.acceptable_skips > 0)
            && history.events.iter().any(|event| matches!(event.kind, EventKind::Fault(_)))
            && self.violations.iter().all(is_about_lease)
    }
}

fn has_update(history: &History) -> bool {
    history.events.iter().any(|event| match &event.kind {
        EventKind::Effect(effect) => effect.access.is_effect() && effect.outcome.result().is_some(),
        _ => false,
    })
}

/// Returns whether a limit ended the run while a client was in the critical section, and so could still have written.
fn was_cut_off_at_work(history: &History) -> bool {
    if history.events.last().is_none_or(|last| last.kind == EventKind::End(EndReason::Idle)) {
        return false;
    }
    let mut state = RunState::new(&history.header);
    history.events.iter().for_each(|event| state.step(event));
    (0..history.header.locks.len()).any(|lock| state.is_occupied(LockId(lock as u8)))
}
