//! User-visible text for estimates, strata and sampler errors.

use super::{Estimate, FaultSource, RiskError, StratumKind};
use crate::i18n::{Language, Localize, Text};
use crate::time::Span;
use crate::tr;

impl Estimate {
    /// Describes the estimate, its confidence interval and any significant unobserved risk.
    pub fn description(self) -> Text {
        let (low, high, unobserved) =
            (format_number(self.low), format_number(self.high), format_number(self.unobserved));
        let Some(probability) = self.probability else {
            return tr!("not observed; at most {unobserved} (95% confidence)", unobserved);
        };
        if self.is_imprecise() {
            return tr!(
                "between {low} and {upper} (too few runs; observed {value})",
                low,
                upper = format_number(self.upper_bound()),
                value = format_number(probability)
            );
        }
        let observed = tr!("{value} (95% CI: {low} to {high})", value = format_number(probability), low, high);
        if self.unobserved < self.high - probability {
            return observed;
        }
        tr!("{observed}, plus at most {unobserved} from kinds of run with no observed violation", observed, unobserved)
    }

    /// Formats the point estimate, or `< bound` if it is missing or imprecise.
    pub fn short_label(self) -> String {
        let precise = self.probability.filter(|_| !self.is_imprecise());
        precise.map_or_else(|| format!("< {}", format_number(self.upper_bound())), format_number)
    }
}

impl StratumKind {
    /// Describes the faults in the stratum's runs.
    pub fn title(&self) -> Text {
        match self {
            StratumKind::FaultFree => tr!("no faults"),
            StratumKind::One(FaultSource::Pause(band)) if band.min == band.max => {
                tr!("one pause of {max}", max = band.max)
            }
            StratumKind::One(FaultSource::Pause(band)) => {
                tr!("one pause of {min} to {max}", min = band.min, max = band.max)
            }
            StratumKind::One(FaultSource::Failover(_)) => tr!("one failover"),
            StratumKind::One(FaultSource::Restart(..)) => tr!("one server restart"),
            StratumKind::Several(_) => tr!("two or more faults"),
        }
    }
}

pub(super) fn no_acquisition() -> RiskError {
    RiskError { reason: tr!("no client acquires the lock in the fault-free run") }
}

pub(super) fn too_many_faults(max: u64, window: Span) -> RiskError {
    RiskError { reason: tr!("the model predicts more than {max} faults in a {window} run", max, window) }
}

/// Formats a number with about three significant digits: `1,410,000`, `14.1` or, below 0.01, `1.41e-6`.
pub fn format_number(value: f64) -> String {
    match value {
        0.0 => "0".to_owned(),
        0.01..1.0 => format!("{value:.4}"),
        1.0..10.0 => format!("{value:.2}"),
        10.0..100.0 => format!("{value:.1}"),
        100.0..1e18 => {
            let unit = 10_u64.pow((value as u64).ilog10() - 2);
            ((value / unit as f64).round() as u64 * unit).localize(Language::English)
        }
        _ => format!("{value:.2e}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn imprecise_estimates_lead_with_the_range() {
        let describe = |unobserved| {
            Estimate { probability: Some(0.02), low: 0.01, high: 0.04, unobserved }.description().english().to_owned()
        };
        assert_eq!(describe(0.0), "0.0200 (95% CI: 0.0100 to 0.0400)");
        assert!(describe(0.03).starts_with("0.0200 (95% CI: 0.0100 to 0.0400), plus at most 0.0300"));
        assert_eq!(describe(600.0), "between 0.0100 and 600 (too few runs; observed 0.0200)");
    }

    #[test]
    fn large_numbers_are_rounded_and_grouped() {
        assert_eq!([999.6, 141_100.0, 1.41e6].map(format_number), ["1,000", "141,000", "1,410,000"]);
    }
}
