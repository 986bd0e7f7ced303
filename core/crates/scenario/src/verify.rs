//! Checks a run against its scenario's `[expect]` table.

use locklab_checker::{Amount, Interval, Property, Report, Verdict, happened};
use locklab_history::time::Time;
use locklab_history::{EndReason, EventKind, History};
use locklab_i18n::{Text, tr};

use super::Expectation;

/// The differences between a run and its expectation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExpectationDiff {
    /// One message per mismatch.
    pub differences: Vec<Text>,
}

impl ExpectationDiff {
    /// Returns whether the run matches the expectation.
    pub fn as_expected(&self) -> bool {
        self.differences.is_empty()
    }
}

impl Expectation {
    /// Compares a run with this expectation. An unknown verdict is a mismatch unless `unknown` lists its property.
    pub fn compare(&self, report: &Report, history: &History) -> ExpectationDiff {
        let verdicts =
            report.verdicts.iter().filter_map(|(property, verdict)| self.verdict_mismatch(*property, verdict));
        let events = self.events.iter().filter_map(|name| match happened(history, name) {
            Ok(true) => None,
            Ok(false) => Some(tr!("expected event {name} did not occur", name = &**name)),
            // An imported history may have different clients than the scenario.
            Err(error) => Some(Text::same(error.to_string())),
        });
        let metrics = self.metrics.iter().filter_map(|(name, expected)| {
            let found = report.metrics.by_name(name).ok()?;
            (!metric_matches(expected, &found, history))
                .then(|| tr!("expected {name} = {expected}, found {found}", name = &**name, expected, found,))
        });
        // A lock that is never acquired violates nothing, so it would meet most expectations. Count that as a
        // mismatch, unless `grants = 0` is expected or the lock promises no exclusion, like `none`.
        let is_unused = report.is_untested() && history.header.guarantees.exclusion;
        let unused = (is_unused && !self.metrics.iter().any(Expectation::is_no_grants)).then(|| {
            tr!("no client acquired the lock; if this is intended, add grants = 0 to the metrics in [expect]")
        });
        let differences = verdicts.chain(events).chain(metrics).chain(self.fault_mismatches(report)).chain(unused);
        ExpectationDiff { differences: differences.collect() }
    }

    /// Returns whether an expected metric says that the lock is never acquired.
    pub fn is_no_grants((name, amount): &(&str, Amount)) -> bool {
        *name == "grants" && amount.is_zero()
    }

    /// Keeps only the metric `grants = 0`. The others are exact values, which real timing cannot reproduce.
    pub fn in_real_time(mut self) -> Expectation {
        self.metrics.retain(Expectation::is_no_grants);
        self
    }

    /// Checks that exactly the declared faults were ineffective, so that a test cannot pass without its faults.
    fn fault_mismatches<'a>(&'a self, report: &'a Report) -> impl Iterator<Item = Text> + 'a {
        let was_ineffective =
            |fault: u32| report.ineffective_faults.iter().any(|ineffective| ineffective.fault == fault);
        let unexpectedly_ineffective = report
            .ineffective_faults
            .iter()
            .filter(|ineffective| !self.ineffective_faults.contains(&ineffective.fault))
            .map(|ineffective| {
                tr!(
                    "fault {fault} had no effect; if this is intended, add ineffective_faults = [{fault}] to [expect]",
                    fault = ineffective.fault
                )
            });
        let unexpectedly_effective = self
            .ineffective_faults
            .iter()
            .filter(move |fault| !was_ineffective(**fault))
            .map(|fault| tr!("expected fault {fault} to have no effect, but it was injected", fault = *fault));
        unexpectedly_ineffective.chain(unexpectedly_effective)
    }

    fn verdict_mismatch(&self, property: Property, verdict: &Verdict) -> Option<Text> {
        let expected = self.violated.contains(&property);
        let (name, found) = (property.label(), verdict.title());
        match verdict {
            Verdict::Unknown if !expected && self.unknown.contains(&property) => None,
            Verdict::Violated { .. } if expected => None,
            Verdict::Violated { .. } => Some(tr!("expected {name} to hold, but it was violated", name)),
            _ if expected => Some(tr!("expected {name} to be violated, but the verdict is: {found}", name, found)),
            Verdict::Holds | Verdict::NotTested | Verdict::NotApplicable => None,
            Verdict::Unknown => Some(tr!("expected {name} to hold, but the verdict is unknown", name)),
        }
    }
}

/// Compares metrics. An interval that was open when the run was cut off matches any end from that time on.
fn metric_matches(expected: &Amount, found: &Amount, history: &History) -> bool {
    if let (Amount::Ratio(expected), Amount::Ratio(found)) = (expected, found) {
        return expected.hundredths() == found.hundredths();
    }
    let (Amount::Intervals(expected), Amount::Intervals(found)) = (expected, found) else { return expected == found };
    let cut_off = history.events.last().filter(|last| last.kind != EventKind::End(EndReason::Idle));
    let agree = |(expected, found): (&Interval, &Interval)| {
        expected == found || (*found == (expected.0, Time::NEVER) && cut_off.is_some_and(|end| expected.1 >= end.at))
    };
    expected.len() == found.len() && expected.iter().zip(found).all(agree)
}
