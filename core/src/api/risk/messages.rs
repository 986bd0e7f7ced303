//! User-visible text and the chart for risk estimates.

use super::{PropertyRisk, RiskReport, StratumReport, TtlPoint};
use crate::explore::envelope::Axis;
use crate::explore::risk::log10_thousandths;
use crate::i18n::{Language, Text};
use crate::tr;
use crate::view::chart::{Curve, CurvePoint, Unit};

impl PropertyRisk {
    /// Explains why the property has no estimates, if it has none.
    pub fn untested(&self) -> Option<Text> {
        (!self.tested).then(|| tr!("Not tested: no sampled run could have violated this property."))
    }
}

impl RiskReport {
    /// Builds a log-scale chart of one property's risk against the TTL.
    pub fn chart(&self, risk: &PropertyRisk, language: Language) -> Curve {
        let points =
            risk.ttl.iter().filter(|_| risk.tested).map(|&TtlPoint { micros, acquisition: estimate }| CurvePoint {
                at: micros,
                estimate: estimate.probability.filter(|_| !estimate.is_imprecise()).map(log10_thousandths),
                low: (estimate.low > 0.0).then(|| log10_thousandths(estimate.low)),
                high: log10_thousandths(estimate.upper_bound()),
                label: estimate.short_label(),
            });
        let title = tr!(
            "{title} ({lock}): probability of {violation} per acquisition",
            title = self.title,
            lock = self.lock,
            violation = risk.property.violation()
        );
        let title = title.in_language(language).to_owned();
        Curve { title, axis: Axis::Ttl.title(), unit: Unit::Micros, points: points.collect() }
    }

    /// Describes a stratum's contribution to each risk, such as "stale write 30%".
    pub fn contribution(&self, stratum: &StratumReport) -> Text {
        if stratum.excluded.iter().all(|excluded| *excluded) {
            return tr!("ruled out by exhaustive search");
        }
        if stratum.violations.iter().all(|count| *count == 0) {
            return tr!("no violations observed");
        }
        let shares = self.properties.iter().zip(&stratum.shares).filter(|(_, share)| **share > 0.0);
        Text::join_clauses(shares.map(|(risk, share)| {
            let percent = if *share < 0.01 { "<1%".to_owned() } else { format!("{:.0}%", share * 100.0) };
            Text::from_fn(|language| format!("{} {percent}", risk.property.violation().in_language(language)))
        }))
    }

    /// Returns the sample size and the caveats of the estimate.
    pub fn notes(&self) -> Vec<Text> {
        let mut notes = vec![tr!(
            "{runs} run, seed {seed}, {acquisitions} acquisitions per run. The 95% confidence intervals (CI) cover \
             sampling error only, not errors in the model."
                | "{runs} runs, seed {seed}, {acquisitions} acquisitions per run. The 95% confidence intervals (CI) cover \
             sampling error only, not errors in the model.",
            runs = self.runs,
            seed = self.seed.to_string(),
            acquisitions = self.acquisitions_per_run
        )];
        if self.failovers_ignored {
            notes.push(tr!("The model's failovers were ignored because the scenario has no replicas."));
        }
        if let Some(reason) = self.stopped {
            notes.push(tr!(
                "Incomplete ({reason}): {runs} run was requested. The chart omits TTLs that were not fully sampled."
                    | "Incomplete ({reason}): {runs} runs were requested. The chart omits TTLs that were not fully sampled.",
                runs = self.requested_runs,
                reason = reason.description()
            ));
        }
        if let count @ 1.. = self.unfinished_runs {
            notes.push(tr!("Runs that hit the step limit: {count}.", count));
        }
        notes
    }
}

pub(super) fn missing_log() -> Text {
    tr!("log files are not available here; use `percentiles` instead")
}
