//! Estimates and confidence intervals. Uses only `+ - * /` and `sqrt`, which give the same result on every platform.

use serde::{Deserialize, Serialize};

/// An estimate with its 95% confidence interval.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Estimate {
    /// The point estimate, or `None` if no violation was observed.
    #[serde(rename = "estimate")]
    pub probability: Option<f64>,
    /// The lower bound.
    pub low: f64,
    /// The upper bound for the strata with observed violations, or zero if there are none.
    pub high: f64,
    /// An additional upper bound for the strata in which violations were neither observed nor ruled out.
    pub unobserved: f64,
}

impl Estimate {
    /// Multiplies the estimate and its bounds by `factor`.
    pub fn scale(self, factor: f64) -> Estimate {
        Estimate {
            probability: self.probability.map(|probability| probability * factor),
            low: self.low * factor,
            high: self.high * factor,
            unobserved: self.unobserved * factor,
        }
    }

    /// Returns the upper bound over all strata.
    pub fn upper_bound(self) -> f64 {
        self.high + self.unobserved
    }

    /// Returns whether the unobserved risk could exceed the observed risk.
    pub fn is_imprecise(self) -> bool {
        self.unobserved > self.high
    }
}

/// The observations in one stratum.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct StratumCount {
    /// The stratum's probability.
    pub weight: f64,
    /// The number of sampled runs.
    pub runs: u64,
    /// The number of violating runs.
    pub violations: u64,
    /// Whether an exhaustive search ruled out violations.
    pub is_ruled_out: bool,
}

impl StratumCount {
    /// Returns the weighted rule-of-three bound, or zero if violations were observed or ruled out.
    pub fn unobserved(self) -> f64 {
        let bound = if self.runs == 0 { 1.0 } else { (RULE_OF_THREE / self.runs as f64).min(1.0) };
        if self.violations > 0 || self.is_ruled_out { 0.0 } else { self.weight * bound }
    }
}

/// The two-sided 95% quantile of the normal distribution.
const Z: f64 = 1.959_963_985;

/// -ln 0.05. After n runs without a violation, the probability is below about 3/n with 95% confidence.
const RULE_OF_THREE: f64 = 2.995_732_274;

/// Returns the 95% Wilson score interval for a proportion.
pub fn wilson(violations: u64, runs: u64) -> (f64, f64) {
    if runs == 0 {
        return (0.0, 1.0);
    }
    let (n, proportion) = (runs as f64, violations as f64 / runs as f64);
    let center = (proportion + Z * Z / (2.0 * n)) / (1.0 + Z * Z / n);
    let half_width = Z / (1.0 + Z * Z / n) * (proportion * (1.0 - proportion) / n + Z * Z / (4.0 * n * n)).sqrt();
    let low = if violations == 0 { 0.0 } else { (center - half_width).max(0.0) };
    let high = if violations == runs { 1.0 } else { (center + half_width).min(1.0) };
    (low, high)
}

/// Combines the strata into a weighted estimate.
///
/// Wilson intervals of strata with violations are combined with the MOVER method (Zou and Donner, 2008). For the other
/// strata, the bound is the largest weighted risk under which observing nothing has a probability of 5%. That equals
/// the rule of three in the worst stratum.
pub fn stratified(counts: &[StratumCount]) -> Estimate {
    let (mut sum, mut below, mut above, mut unobserved) = (0.0, 0.0, 0.0, 0.0_f64);
    for count in counts {
        unobserved = unobserved.max(count.unobserved());
        if count.violations == 0 {
            continue;
        }
        let proportion = count.violations as f64 / count.runs as f64;
        let (low, high) = wilson(count.violations, count.runs);
        sum += count.weight * proportion;
        below += (count.weight * (proportion - low)) * (count.weight * (proportion - low));
        above += (count.weight * (high - proportion)) * (count.weight * (high - proportion));
    }
    let was_observed = counts.iter().any(|count| count.violations > 0);
    let (low, high) = ((sum - below.sqrt()).max(0.0), (sum + above.sqrt()).min(1.0));
    Estimate { probability: was_observed.then_some(sum), low, high, unobserved }
}

/// Computes e^-x for x in `0..=700`, by range reduction and a Taylor series.
pub fn exp_minus(x: f64) -> f64 {
    let (mut halvings, mut reduced) = (0, x);
    while reduced > 0.5 {
        reduced /= 2.0;
        halvings += 1;
    }
    let (mut term, mut sum) = (1.0, 1.0);
    for order in 1..25 {
        term *= reduced / f64::from(order);
        sum += term;
    }
    (0..halvings).fold(1.0 / sum, |power, _| power * power)
}

/// Returns the Poisson probabilities of 0, 1, 2, ... events, until the tail terms fall below 10⁻¹⁵.
pub fn poisson(mean: f64) -> Vec<f64> {
    let mut probabilities = vec![exp_minus(mean)];
    let mut count = 0.0;
    while probabilities.len() < 10_000 {
        count += 1.0;
        let next = probabilities[probabilities.len() - 1] * mean / count;
        probabilities.push(next);
        if count > mean && next < 1e-15 {
            break;
        }
    }
    probabilities
}

/// Returns `floor(1000 * log10(value))`, or -300,000 for values up to 10⁻³⁰⁰.
pub fn log10_thousandths(value: f64) -> i64 {
    if value <= 1e-300 {
        return -300_000;
    }
    let (mut exponent, mut mantissa) = (0_i64, value);
    while mantissa >= 10.0 {
        mantissa /= 10.0;
        exponent += 1;
    }
    while mantissa < 1.0 {
        mantissa *= 10.0;
        exponent -= 1;
    }
    // Raising the mantissa to the tenth power yields the next decimal digit of its logarithm.
    let mut fraction = 0;
    for _ in 0..3 {
        let (mut power, mut digit) = (1.0, 0);
        (0..10).for_each(|_| power *= mantissa);
        while power >= 10.0 && digit < 9 {
            power /= 10.0;
            digit += 1;
        }
        fraction = fraction * 10 + digit;
        mantissa = power;
    }
    exponent * 1_000 + fraction
}

#[cfg(test)]
mod tests {
    use super::*;

    fn near(value: f64, expected: f64) -> bool {
        (value - expected).abs() <= expected.abs() * 1e-4
    }

    #[test]
    fn wilson_interval_matches_published_values() {
        let (low, high) = wilson(10, 100);
        assert!(near(low, 0.055_229) && near(high, 0.174_366), "{low} {high}");
        let (low, high) = wilson(0, 100);
        assert!(low == 0.0 && near(high, 0.036_995), "{high}");
    }

    fn count(weight: f64, runs: u64, violations: u64) -> StratumCount {
        StratumCount { weight, runs, violations, is_ruled_out: false }
    }

    #[test]
    fn unobserved_risk_is_bounded_by_the_rule_of_three() {
        let estimate = stratified(&[count(1.0, 300, 0)]);
        assert!(estimate.probability.is_none() && near(estimate.unobserved, 2.995_732 / 300.0));
        // A rare stratum with the same sample size does not raise the bound.
        let strata = [count(0.001, 300, 0), count(0.999, 300, 0)];
        assert!(near(stratified(&strata).unobserved, 0.999 * 2.995_732 / 300.0));
        let excluded = StratumCount { is_ruled_out: true, ..strata[1] };
        assert!(near(stratified(&[strata[0], excluded]).unobserved, 0.001 * 2.995_732 / 300.0));
    }

    #[test]
    fn stratification_estimates_rare_events_precisely() {
        let estimate = stratified(&[count(0.000_001, 1_000, 500), count(0.999_999, 1_000_000, 0)]);
        assert!(near(estimate.probability.expect("a point estimate"), 5e-7));
        assert!(estimate.low > 4.6e-7 && estimate.high < 5.4e-7, "{estimate:?}");
        assert!(near(estimate.unobserved, 2.995_729e-6));
    }

    #[test]
    fn poisson_probabilities_sum_to_one() {
        for mean in [0.000_001, 0.3, 7.0, 200.0] {
            assert!(near(poisson(mean).iter().sum(), 1.0), "{mean}");
        }
        assert!(near(exp_minus(1.0), 0.367_879_4) && near(exp_minus(20.0), 2.061_153_6e-9));
        assert!(near(poisson(0.000_001)[2], 5e-13));
    }

    #[test]
    fn logarithms_are_in_thousandths() {
        for (value, thousandths) in
            [(1.0, 0), (1_000.0, 3_000), (0.000_01, -5_000), (2.0, 301), (0.05, -1_302), (0.0, -300_000)]
        {
            assert!(log10_thousandths(value).abs_diff(thousandths) <= 1, "{value} {}", log10_thousandths(value));
        }
    }
}
