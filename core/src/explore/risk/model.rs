//! Parses risk models, which are TOML files with the fault rates of a deployment.

use toml::de::{DeTable, DeValue};

use super::quantiles::{BILLION, Quantiles, parse_pause_log};
use crate::config::{
    Diagnostics, Fields, FileErrors, Value, YEAR, excerpt, report_syntax_errors, span_value, table, wrong_type,
};
use crate::i18n::Text;
use crate::scenario::MAX_LATENCY;
use crate::time::Span;
use crate::{msg, tr};

/// The fault rates, latency and load of a deployment.
#[derive(Clone, Debug, PartialEq)]
pub struct RiskModel {
    /// The name of the deployment.
    pub title: String,
    /// The origin of the data.
    pub source: String,
    /// The pauses per second of each client, and the distribution of their durations.
    pub pauses: Option<(f64, Quantiles)>,
    /// The distribution of one-way latency, or `None` to use the scenario's latency.
    pub latency: Option<Quantiles>,
    /// The failovers per second, and the time until a replica is promoted.
    pub failovers: Option<(f64, Span)>,
    /// The restarts per second of each server, the downtime, and whether data survives.
    pub restarts: Option<(f64, Span, bool)>,
    /// The acquisitions per second over the whole deployment.
    pub acquisitions_per_second: f64,
    /// The fraction of acquisitions that are contended, from 0 to 1.
    pub contended: f64,
}

const SECONDS_PER_MONTH: f64 = SECONDS_PER_YEAR / 12.0;

/// The number of seconds in 365.25 days.
pub const SECONDS_PER_YEAR: f64 = 31_557_600.0;

/// The maximum of any rate, in the unit of its key.
const MAX_RATE: f64 = 1e9;

impl RiskModel {
    /// Parses a model. `name` labels the diagnostics, and `read_log` loads a pause log by path.
    ///
    /// # Errors
    ///
    /// Returns all syntax errors, unknown keys, and missing or out-of-range values.
    pub fn parse(
        name: &str,
        text: &str,
        mut read_log: impl FnMut(&str) -> Result<String, Text>,
    ) -> Result<RiskModel, FileErrors> {
        let mut diagnostics = Diagnostics::new(text);
        let (document, errors) = DeTable::parse_recoverable(text);
        report_syntax_errors(&errors, &mut diagnostics);
        let model =
            diagnostics.is_empty().then(|| model(document.get_ref(), &mut read_log, &mut diagnostics)).flatten();
        model.filter(|_| diagnostics.is_empty()).ok_or_else(|| diagnostics.into_errors(name))
    }
}

fn model(
    document: &DeTable,
    read_log: &mut impl FnMut(&str) -> Result<String, Text>,
    diagnostics: &mut Diagnostics,
) -> Option<RiskModel> {
    let keys = ["title", "source", "pause", "network", "failover", "restart", "load"];
    let root = Fields::new(document, 0..0, "", &keys, diagnostics);
    let mut section = |key: &str, keys: &[&str]| root.section(key, keys, diagnostics);
    let pause = section("pause", &["per_minute", "percentiles", "log", "log_covers"]);
    let network = section("network", &["percentiles"]);
    let failover = section("failover", &["per_month", "takes"]);
    let restart = section("restart", &["per_month", "takes", "data"]);
    let load = section("load", &["acquisitions_per_second", "contended_percent"]);
    if root.value("load").is_none() {
        root.report_missing("[load]", "[load] acquisitions_per_second = 20", diagnostics);
    }
    let mut string_field =
        |key: &str| root.string(key, diagnostics).map(|string| string.text.to_owned()).unwrap_or_default();
    let (title, source) = (string_field("title"), string_field("source"));
    let pauses = pause.and_then(|pause| pauses(&pause, read_log, diagnostics));
    let latency = network.and_then(|network| percentiles(&network, MAX_LATENCY, diagnostics));
    let failovers = failover.and_then(|failover| server_failure(&failover, diagnostics));
    let restarts = restart.and_then(|restart| {
        restart.required("data", "data = \"kept\"", diagnostics);
        let keeps_data = restart.one_of("data", &[("kept", true), ("lost", false)], diagnostics);
        let (rate, duration) = server_failure(&restart, diagnostics)?;
        Some((rate, duration, keeps_data?))
    });
    let load = load?;
    let contended = match load.value("contended_percent") {
        Some(value) => parse_number(value, 100.0, diagnostics)?,
        None => 100.0,
    };
    Some(RiskModel {
        title,
        source,
        pauses,
        latency,
        failovers,
        restarts,
        acquisitions_per_second: rate(&load, "acquisitions_per_second", 1.0, diagnostics)?,
        contended: contended / 100.0,
    })
}

/// Parses a count per `seconds` seconds and returns the rate per second.
fn rate(fields: &Fields, key: &str, seconds: f64, diagnostics: &mut Diagnostics) -> Option<f64> {
    let value = fields.required(key, &format!("{key} = 0.5"), diagnostics)?;
    Some(parse_number(value, MAX_RATE, diagnostics)? / seconds)
}

/// Parses the rate per second and the duration of a server failure.
fn server_failure(fields: &Fields, diagnostics: &mut Diagnostics) -> Option<(f64, Span)> {
    let rate = rate(fields, "per_month", SECONDS_PER_MONTH, diagnostics);
    let duration = fields.required("takes", "takes = \"10s\"", diagnostics);
    let duration = duration.and_then(|duration| span_value(duration, Span::ZERO..=YEAR, diagnostics));
    Some((rate?, duration?))
}

/// Parses a table such as `{ p50 = "9ms", p999 = "1.1s", max = "14s" }`.
fn percentiles(fields: &Fields, max: Span, diagnostics: &mut Diagnostics) -> Option<Quantiles> {
    let example = "percentiles = { p50 = \"9ms\", p99 = \"120ms\", max = \"4s\" }";
    let value = fields.required("percentiles", example, diagnostics)?;
    let previous_errors = diagnostics.count();
    let mut knots = Vec::new();
    for (name, value) in table(value, diagnostics)? {
        let span = span_value(value, Span::ZERO..=max, diagnostics);
        match (quantile(name.get_ref()), span) {
            (Some(quantile), Some(span)) => knots.push((quantile, span, value.span())),
            (None, _) => report_invalid_percentile(name.span(), name.get_ref(), diagnostics),
            (Some(_), None) => {}
        }
    }
    knots.sort_unstable_by_key(|(quantile, ..)| *quantile);
    for pair in knots.windows(2).filter(|pair| pair[1].0 == pair[0].0) {
        diagnostics.add(pair[1].2.clone(), tr!("duplicate percentile"));
    }
    for pair in knots.windows(2).filter(|pair| pair[1].1 < pair[0].1) {
        let (shorter, longer) = (pair[1].1.to_string(), pair[0].1.to_string());
        let message = tr!("percentiles must not decrease: {shorter} follows {longer}", shorter, longer);
        diagnostics.add(pair[1].2.clone(), message);
    }
    if diagnostics.count() == previous_errors && knots.last().is_none_or(|(quantile, ..)| *quantile < BILLION) {
        diagnostics
            .add(value.span(), tr!("missing `max`"))
            .hint(tr!("the risk depends on the tail, so specify the longest possible duration"));
    }
    if diagnostics.count() > previous_errors {
        return None;
    }
    let mut knots: Vec<(u64, Span)> = knots.into_iter().map(|(quantile, span, _)| (quantile, span)).collect();
    if knots.first().is_some_and(|(quantile, _)| *quantile > 0) {
        knots.insert(0, (0, Span::ZERO));
    }
    Quantiles::from_percentiles(knots)
}

/// Parses the pause rate per second and the duration distribution, from percentiles or a log.
fn pauses(
    pause: &Fields,
    read_log: &mut impl FnMut(&str) -> Result<String, Text>,
    diagnostics: &mut Diagnostics,
) -> Option<(f64, Quantiles)> {
    for (key, other) in [("log", "percentiles"), ("log_covers", "per_minute")] {
        if pause.value(key).is_some() && pause.value(other).is_some() {
            let message = tr!("`{key}` conflicts with `{other}`", key, other);
            diagnostics.add(pause.key_range(other), message).hint(tr!("remove one of them"));
        }
    }
    let Some(path) = pause.string("log", diagnostics) else {
        let (per_second, quantiles) =
            (rate(pause, "per_minute", 60.0, diagnostics), percentiles(pause, YEAR, diagnostics));
        return Some((per_second?, quantiles?));
    };
    let text = match read_log(path.text) {
        Ok(text) => text,
        Err(reason) => {
            diagnostics.add(path.at, reason).hint(tr!("the path is relative to the model's directory"));
            return None;
        }
    };
    let pauses = parse_pause_log(&text);
    let count = pauses.len() as f64;
    let Some(quantiles) = Quantiles::from_sample(pauses).filter(|quantiles| quantiles.at(BILLION) <= YEAR) else {
        let message = tr!("this log has no pauses, or has one longer than a year");
        diagnostics
            .add(path.at, message)
            .hint(tr!("each line must be a duration such as 12.3ms, or contain \"Pause\" and end with a duration"));
        return None;
    };
    let per_second = match pause.value("log_covers") {
        Some(covers) => count * 1_000_000.0 / span_value(covers, Span(1)..=YEAR, diagnostics)?.0 as f64,
        None => rate(pause, "per_minute", 60.0, diagnostics)?,
    };
    Some((per_second, quantiles))
}

/// Parses a percentile name into parts per billion: `p05` is 5%, `p50` is 50% and `p999` is 99.9%.
fn quantile(name: &str) -> Option<u64> {
    let digits = match name {
        "min" => return Some(0),
        "max" => return Some(BILLION),
        name => name.strip_prefix('p')?,
    };
    // Reject `p100`, which would otherwise mean 10.0%.
    let is_valid = digits.len() == 2 || ((3..=9).contains(&digits.len()) && digits.starts_with('9'));
    let number: u64 = digits.parse().ok().filter(|_| is_valid && digits.bytes().all(|byte| byte.is_ascii_digit()))?;
    Some(number * 10_u64.pow(9 - digits.len() as u32))
}

fn report_invalid_percentile(at: std::ops::Range<usize>, name: &str, diagnostics: &mut Diagnostics) {
    let given = excerpt(name);
    diagnostics
        .add(at, tr!("invalid percentile `{given}`", given))
        .names(&given, ["min", "p50", "p90", "p99", "p999", "max"])
        .allowed(tr!("min, max, p01 to p99; from p90, extra digits are decimals (p999 is 99.9%)"));
}

/// Parses a number in `0..=max`.
fn parse_number(value: &Value, max: f64, diagnostics: &mut Diagnostics) -> Option<f64> {
    let number = match value.get_ref() {
        DeValue::Float(number) => number.as_str().replace('_', "").parse().ok(),
        DeValue::Integer(integer) => {
            i64::from_str_radix(integer.as_str(), integer.radix()).ok().map(|integer| integer as f64)
        }
        other => {
            wrong_type(value.span(), msg!("a number"), other, diagnostics);
            return None;
        }
    };
    let number = number.filter(|number| (0.0..=max).contains(number));
    if number.is_none() {
        diagnostics.add(value.span(), tr!("value out of range")).allowed(tr!("0 to {max}", max = max as u64));
    }
    number
}

#[cfg(test)]
mod tests {
    use super::*;

    const FULL_MODEL: &str = r#"
title = "a service"
source = "its own monitoring"
[pause]
per_minute = 6
percentiles = { p50 = "9ms", p99 = "120ms", p999 = "1.1s", max = "14s" }
[network]
percentiles = { min = "100us", p50 = "300us", p99 = "2ms", max = "80ms" }
[failover]
per_month = 0.5
takes = "10s"
[restart]
per_month = 1
takes = "3s"
data = "lost"
[load]
acquisitions_per_second = 20
contended_percent = 50
"#;

    /// Returns the diagnostics for the full model with one substitution.
    fn error(from: &str, to: &str) -> String {
        let text = FULL_MODEL.replacen(from, to, 1);
        let errors = RiskModel::parse("our.toml", &text, |_| Ok("5ms\n7ms\n".into())).expect_err("invalid model");
        errors.to_string()
    }

    #[test]
    fn converts_rates_to_seconds() {
        let model =
            RiskModel::parse("our.toml", FULL_MODEL, |_| unreachable!("the model has no log")).expect("valid input");
        let (rate, pauses) = model.pauses.expect("a pause distribution");
        assert_eq!((rate, pauses.at(BILLION / 1_000 * 999), pauses.at(0)), (0.1, Span::from_millis(1_100), Span::ZERO));
        assert_eq!(
            (
                model.acquisitions_per_second,
                model.contended,
                model.restarts.map(|(_, duration, keeps_data)| (duration, keeps_data))
            ),
            (20.0, 0.5, Some((Span::from_secs(3), false)))
        );
    }

    #[test]
    fn derives_pause_rate_and_durations_from_a_log() {
        let text = "[pause]\nlog = \"gc.log\"\nlog_covers = \"10s\"\n[load]\nacquisitions_per_second = 1";
        let model =
            RiskModel::parse("our.toml", text, |path| Ok(format!("{}ms\n7ms\n", path.len()))).expect("valid input");
        let (rate, pauses) = model.pauses.expect("a pause distribution");
        assert_eq!((rate, pauses.at(0)), (0.2, Span::from_millis(6)));
    }

    #[test]
    fn reports_errors_with_their_locations() {
        let rendered = [
            ("acquisitions_per_second = 20", "acquisitions_per_second = -1"),
            ("contended_percent = 50", "contended_percent = 101"),
            ("contended_percent = 50", "contended_percent = nan"),
            ("max = \"14s\"", "maxx = \"14s\""),
            ("max = \"14s\"", "max = \"400d\""),
            (", max = \"14s\"", ""),
            ("p50 = \"9ms\"", "p5 = \"9ms\""),
            ("p50 = \"9ms\"", "p100 = \"9ms\""),
            ("p999 = \"1.1s\"", "p999 = \"1ms\""),
            ("p999 = \"1.1s\"", "p990 = \"120ms\""),
            ("per_month = 0.5", "per_mouth = 0.5"),
            ("[pause]", "[puase]"),
            ("per_minute = 6", "log = \"gc.log\"\nper_minute = 6"),
            ("data = \"lost\"", "data = \"gone\""),
            ("title = \"a service\"", "title = \"a service"),
        ]
        .map(|(from, to)| error(from, to))
        .join("\n\n");
        expect_test::expect![[r#"
            error: value out of range
              --> our.toml:17:27
               |
            17 | acquisitions_per_second = -1
               |                           ^^
               |
               = allowed: 0 to 1,000,000,000

            error: value out of range
              --> our.toml:18:21
               |
            18 | contended_percent = 101
               |                     ^^^
               |
               = allowed: 0 to 100

            error: value out of range
              --> our.toml:18:21
               |
            18 | contended_percent = nan
               |                     ^^^
               |
               = allowed: 0 to 100

            error: invalid percentile `maxx`
             --> our.toml:6:60
              |
            6 | percentiles = { p50 = "9ms", p99 = "120ms", p999 = "1.1s", maxx = "14s" }
              |                                                            ^^^^
              |
              = hint: did you mean "max"?
              = allowed: min, max, p01 to p99; from p90, extra digits are decimals (p999 is 99.9%)

            error: "400d" is out of range
             --> our.toml:6:66
              |
            6 | percentiles = { p50 = "9ms", p99 = "120ms", p999 = "1.1s", max = "400d" }
              |                                                                  ^^^^^^
              |
              = allowed: 0s to 365d, in whole microseconds

            error: missing `max`
             --> our.toml:6:15
              |
            6 | percentiles = { p50 = "9ms", p99 = "120ms", p999 = "1.1s" }
              |               ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
              |
              = hint: the risk depends on the tail, so specify the longest possible duration

            error: invalid percentile `p5`
             --> our.toml:6:17
              |
            6 | percentiles = { p5 = "9ms", p99 = "120ms", p999 = "1.1s", max = "14s" }
              |                 ^^
              |
              = hint: did you mean "p50"?
              = allowed: min, max, p01 to p99; from p90, extra digits are decimals (p999 is 99.9%)

            error: invalid percentile `p100`
             --> our.toml:6:17
              |
            6 | percentiles = { p100 = "9ms", p99 = "120ms", p999 = "1.1s", max = "14s" }
              |                 ^^^^
              |
              = allowed: min, max, p01 to p99; from p90, extra digits are decimals (p999 is 99.9%)

            error: percentiles must not decrease: 1ms follows 120ms
             --> our.toml:6:52
              |
            6 | percentiles = { p50 = "9ms", p99 = "120ms", p999 = "1ms", max = "14s" }
              |                                                    ^^^^^

            error: duplicate percentile
             --> our.toml:6:52
              |
            6 | percentiles = { p50 = "9ms", p99 = "120ms", p990 = "120ms", max = "14s" }
              |                                                    ^^^^^^^

            error: missing `per_month`
             --> our.toml:9:1
              |
            9 | [failover]
              | ^^^^^^^^^^
              |
              = hint: for example: `per_month = 0.5`

            error: unknown key `per_mouth` in [failover]
              --> our.toml:10:1
               |
            10 | per_mouth = 0.5
               | ^^^^^^^^^
               |
               = hint: did you mean "per_month"?
               = allowed: per_month, takes

            error: unknown key `puase`
             --> our.toml:4:2
              |
            4 | [puase]
              |  ^^^^^
              |
              = hint: did you mean "pause"?
              = allowed: title, source, pause, network, failover, restart, load

            error: `log` conflicts with `percentiles`
             --> our.toml:7:1
              |
            7 | percentiles = { p50 = "9ms", p99 = "120ms", p999 = "1.1s", max = "14s" }
              | ^^^^^^^^^^^
              |
              = hint: remove one of them

            error: unknown `data` value "gone"
              --> our.toml:15:8
               |
            15 | data = "gone"
               |        ^^^^^^
               |
               = allowed: kept, lost

            error: invalid TOML: invalid basic string, expected `"`
             --> our.toml:2:19
              |
            2 | title = "a service
              |                   ^"#]]
        .assert_eq(&rendered);
    }
}
