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
    pub unseen: f64,
}

impl Estimate {
    /// Multiplies the estimate and its bounds by `factor`.
    pub fn times(self, factor: f64) -> Estimate {
        Estimate {
            probability: self.probability.map(|probability| probability * factor),
            low: self.low * factor,
            high: self.high * factor,
            unseen: self.unseen * factor,
        }
    }

    /// Returns the upper bound over all strata.
    pub fn most(self) -> f64 {
        self.high + self.unseen
    }

    /// Returns whether the unobserved risk could exceed the observed risk.
    pub fn is_vague(self) -> bool {
        self.unseen > self.high
    }
}

/// The observations in one stratum.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Count {
    /// The stratum's probability.
    pub weight: f64,
    /// The number of sampled runs.
    pub runs: u64,
    /// The number of violating runs.
    pub seen: u64,
    /// Whether an exhaustive search ruled out violations.
    pub excluded: bool,
}

impl Count {
    /// Returns the weighted rule-of-three bound, or zero if violations were observed or ruled out.
    pub fn unseen(self) -> f64 {
        let three = if self.runs == 0 { 1.0 } else { (THREE / self.runs as f64).min(1.0) };
        if self.seen > 0 || self.excluded { 0.0 } else { self.weight * three }
    }
}

/// The two-sided 95 % quantile of the normal distribution.
const Z: f64 = 1.959_963_985;

/// -ln 0.05. After n runs without a violation, the probability is below about 3/n with 95% confidence.
const THREE: f64 = 2.995_732_274;

/// Returns the 95% Wilson score interval for a proportion.
pub fn wilson(seen: u64, runs: u64) -> (f64, f64) {
    if runs == 0 {
        return (0.0, 1.0);
    }
    let (n, share) = (runs as f64, seen as f64 / runs as f64);
    let centre = (share + Z * Z / (2.0 * n)) / (1.0 + Z * Z / n);
    let half = Z / (1.0 + Z * Z / n) * (share * (1.0 - share) / n + Z * Z / (4.0 * n * n)).sqrt();
    let low = if seen == 0 { 0.0 } else { (centre - half).max(0.0) };
    let high = if seen == runs { 1.0 } else { (centre + half).min(1.0) };
    (low, high)
}

/// Combines the strata into a weighted estimate.
///
/// Wilson intervals of strata with violations are combined with the MOVER method (Zou and Donner, 2008). For the other
/// strata, the bound is the largest weighted risk under which observing nothing has a probability of 5%. That equals
/// the rule of three in the worst stratum.
pub fn stratified(counts: &[Count]) -> Estimate {
    let (mut sum, mut below, mut above, mut unseen) = (0.0, 0.0, 0.0, 0.0_f64);
    for count in counts {
        unseen = unseen.max(count.unseen());
        if count.seen == 0 {
            continue;
        }
        let share = count.seen as f64 / count.runs as f64;
        let (low, high) = wilson(count.seen, count.runs);
        sum += count.weight * share;
        below += (count.weight * (share - low)) * (count.weight * (share - low));
        above += (count.weight * (high - share)) * (count.weight * (high - share));
    }
    let was_seen = counts.iter().any(|count| count.seen > 0);
    let (low, high) = ((sum - below.sqrt()).max(0.0), (sum + above.sqrt()).min(1.0));
    Estimate { probability: was_seen.then_some(sum), low, high, unseen }
}

/// Computes e^-x for x in `0..=700`, by range reduction and a Taylor series.
pub fn exp_minus(x: f64) -> f64 {
    let (mut halvings, mut small) = (0, x);
    while small > 0.5 {
        small /= 2.0;
        halvings += 1;
    }
    let (mut term, mut sum) = (1.0, 1.0);
    for order in 1..25 {
        term *= small / f64::from(order);
        sum += term;
    }
    (0..halvings).fold(1.0 / sum, |power, _| power * power)
}

/// Returns the Poisson probabilities of 0, 1, 2, ... events, until the tail terms fall below 10⁻¹⁵.
pub fn poisson(mean: f64) -> Vec<f64> {
    let mut chances = vec![exp_minus(mean)];
    let mut count = 0.0;
    while chances.len() < 10_000 {
        count += 1.0;
        let next = chances[chances.len() - 1] * mean / count;
        chances.push(next);
        if count > mean && next < 1e-15 {
            break;
        }
    }
    chances
}

/// Returns `floor(1000 * log10(value))`, or -300,000 for values up to 10⁻³⁰⁰.
pub fn decades(value: f64) -> i64 {
    if value <= 1e-300 {
        return -300_000;
    }
    let (mut whole, mut rest) = (0_i64, value);
    while rest >= 10.0 {
        rest /= 10.0;
        whole += 1;
    }
    while rest < 1.0 {
        rest *= 10.0;
        whole -= 1;
    }
    // Raising the mantissa to the tenth power yields the next decimal digit of its logarithm.
    let mut part = 0;
    for _ in 0..3 {
        let (mut power, mut digit) = (1.0, 0);
        (0..10).for_each(|_| power *= rest);
        while power >= 10.0 && digit < 9 {
            power /= 10.0;
            digit += 1;
        }
        part = part * 10 + digit;
        rest = power;
    }
    whole * 1_000 + part
}

#[cfg(test)]
mod tests {
    use super::*;

    fn near(value: f64, wanted: f64) -> bool {
        (value - wanted).abs() <= wanted.abs() * 1e-4
    }

    #[test]
    fn wilsons_interval_is_as_in_the_tables() {
        let (low, high) = wilson(10, 100);
        assert!(near(low, 0.055_229) && near(high, 0.174_366), "{low} {high}");
        let (low, high) = wilson(0, 100);
        assert!(low == 0.0 && near(high, 0.036_995), "{high}");
    }

    fn count(weight: f64, runs: u64, seen: u64) -> Count {
        Count { weight, runs, seen, excluded: false }
    }

    #[test]
    fn what_was_never_seen_is_bounded_by_the_rule_of_three() {
        let estimate = stratified(&[count(1.0, 300, 0)]);
        assert!(estimate.probability.is_none() && near(estimate.unseen, 2.995_732 / 300.0));
        // A rare stratum with the same sample size does not raise the bound.
        let strata = [count(0.001, 300, 0), count(0.999, 300, 0)];
        assert!(near(stratified(&strata).unseen, 0.999 * 2.995_732 / 300.0));
        let excluded = Count { excluded: true, ..strata[1] };
        assert!(near(stratified(&[strata[0], excluded]).unseen, 0.001 * 2.995_732 / 300.0));
    }

    #[test]
    fn a_rare_stratum_makes_a_rare_event_well_known() {
        let estimate = stratified(&[count(0.000_001, 1_000, 500), count(0.999_999, 1_000_000, 0)]);
        assert!(near(estimate.probability.expect("a point estimate"), 5e-7));
        assert!(estimate.low > 4.6e-7 && estimate.high < 5.4e-7, "{estimate:?}");
        assert!(near(estimate.unseen, 2.995_729e-6));
    }

    #[test]
    fn chances_of_counts_sum_to_one() {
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
            assert!(decades(value).abs_diff(thousandths) <= 1, "{value} {}", decades(value));
        }
    }
}
//@ unseen unobserved, times scale, most upper_bound, is_vague is_imprecise, Count StratumCount, seen violations, three bound, THREE RULE_OF_THREE, share proportion, centre center, was_seen was_observed, chances probabilities, decades log10_thousandths, whole exponent, rest mantissa, part fraction, wanted expected, wilsons_interval_is_as_in_the_tables wilson_interval_matches_published_values, what_was_never_seen_is_bounded_by_the_rule_of_three unobserved_risk_is_bounded_by_the_rule_of_three, a_rare_stratum_makes_a_rare_event_well_known stratification_estimates_rare_events_precisely, chances_of_counts_sum_to_one poisson_probabilities_sum_to_one
