//! Parses risk models, which are TOML files with the fault rates of a deployment.

use toml::de::{DeTable, DeValue};

use super::quantiles::{Quantiles, WHOLE, pauses_of_log};
use crate::config::{Fields, FileErrors, Problems, Value, YEAR, not_toml, short, span_value, table, wrong_type};
use crate::i18n::Text;
use crate::scenario::SLOWEST;
use crate::time::Span;
use crate::tr;

/// The fault rates, latency and load of a deployment.
#[derive(Clone, Debug, PartialEq)]
pub struct Model {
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
    pub acquisitions: f64,
    /// The fraction of acquisitions that are contended, from 0 to 1.
    pub contended: f64,
}

const MONTH: f64 = SECONDS_OF_A_YEAR / 12.0;

/// The number of seconds in 365.25 days.
pub const SECONDS_OF_A_YEAR: f64 = 31_557_600.0;

/// The maximum of any rate, in the unit of its key.
const OFTEN: f64 = 1e9;

impl Model {
    /// Parses a model. `name` labels the diagnostics, and `read_log` loads a pause log by path.
    ///
    /// # Errors
    ///
    /// Returns all syntax errors, unknown keys, and missing or out-of-range values.
    pub fn parse(
        name: &str,
        text: &str,
        mut log: impl FnMut(&str) -> Result<String, Text>,
    ) -> Result<Model, FileErrors> {
        let mut problems = Problems::in_text(text);
        let (document, errors) = DeTable::parse_recoverable(text);
        not_toml(&errors, &mut problems);
        let model = problems.is_empty().then(|| model(document.get_ref(), &mut log, &mut problems)).flatten();
        model.filter(|_| problems.is_empty()).ok_or_else(|| problems.into_errors(name))
    }
}

fn model(
    document: &DeTable,
    log: &mut impl FnMut(&str) -> Result<String, Text>,
    problems: &mut Problems,
) -> Option<Model> {
    let keys = ["title", "source", "pause", "network", "failover", "restart", "load"];
    let root = Fields::open(document, 0..0, "", &keys, problems);
    let mut section = |key: &str, keys: &[&str]| root.section(key, keys, problems);
    let pause = section("pause", &["per_minute", "percentiles", "log", "log_covers"]);
    let network = section("network", &["percentiles"]);
    let failover = section("failover", &["per_month", "takes"]);
    let restart = section("restart", &["per_month", "takes", "data"]);
    let load = section("load", &["acquisitions_per_second", "contended_percent"]);
    if root.value("load").is_none() {
        root.missing("[load]", "[load] acquisitions_per_second = 20", problems);
    }
    let mut words = |key: &str| root.word(key, problems).map(|word| word.text.to_owned()).unwrap_or_default();
    let (title, source) = (words("title"), words("source"));
    let pauses = pause.and_then(|pause| pauses(&pause, log, problems));
    let latency = network.and_then(|network| percentiles(&network, SLOWEST, problems));
    let failovers = failover.and_then(|failover| strikes(&failover, problems));
    let restarts = restart.and_then(|restart| {
        restart.needed("data", "data = \"kept\"", problems);
        let kept = restart.one_of("data", &[("kept", true), ("lost", false)], problems);
        let (rate, takes) = strikes(&restart, problems)?;
        Some((rate, takes, kept?))
    });
    let load = load?;
    let contended = match load.value("contended_percent") {
        Some(value) => real(value, 100.0, problems)?,
        None => 100.0,
    };
    Some(Model {
        title,
        source,
        pauses,
        latency,
        failovers,
        restarts,
        acquisitions: rate(&load, "acquisitions_per_second", 1.0, problems)?,
        contended: contended / 100.0,
    })
}

/// Parses a count per `seconds` seconds and returns the rate per second.
fn rate(fields: &Fields, key: &str, seconds: f64, problems: &mut Problems) -> Option<f64> {
    let value = fields.needed(key, &format!("{key} = 0.5"), problems)?;
    Some(real(value, OFTEN, problems)? / seconds)
}

/// Parses the rate per second and the duration of a server failure.
fn strikes(fields: &Fields, problems: &mut Problems) -> Option<(f64, Span)> {
    let rate = rate(fields, "per_month", MONTH, problems);
    let takes = fields.needed("takes", "takes = \"10s\"", problems);
    let takes = takes.and_then(|takes| span_value(takes, Span::ZERO..=YEAR, problems));
    Some((rate?, takes?))
}

/// Parses a table such as `{ p50 = "9ms", p999 = "1.1s", max = "14s" }`.
fn percentiles(fields: &Fields, most: Span, problems: &mut Problems) -> Option<Quantiles> {
    let example = "percentiles = { p50 = \"9ms\", p99 = \"120ms\", max = \"4s\" }";
    let value = fields.needed("percentiles", example, problems)?;
    let before = problems.count();
    let mut knots = Vec::new();
    for (name, value) in table(value, problems)? {
        let span = span_value(value, Span::ZERO..=most, problems);
        match (share(name.get_ref()), span) {
            (Some(share), Some(span)) => knots.push((share, span, value.span())),
            (None, _) => not_a_percentile(name.span(), name.get_ref(), problems),
            (Some(_), None) => {}
        }
    }
    knots.sort_unstable_by_key(|(share, ..)| *share);
    for pair in knots.windows(2).filter(|pair| pair[1].0 == pair[0].0) {
        problems.add(pair[1].2.clone(), tr!("duplicate percentile", "百分位重复"));
    }
    for pair in knots.windows(2).filter(|pair| pair[1].1 < pair[0].1) {
        let (shorter, longer) = (pair[1].1.to_string(), pair[0].1.to_string());
        let message = tr!(
            "percentiles must not decrease: {shorter} follows {longer}",
            "百分位的值不能递减：{longer} 之后是 {shorter}",
            shorter,
            longer
        );
        problems.add(pair[1].2.clone(), message);
    }
    if problems.count() == before && knots.last().is_none_or(|(share, ..)| *share < WHOLE) {
        problems.add(value.span(), tr!("missing `max`", "缺少 `max`")).hint(tr!(
            "the risk depends on the tail, so specify the longest possible duration",
            "风险取决于分布的尾部，请指定可能的最长时长"
        ));
    }
    if problems.count() > before {
        return None;
    }
    let mut knots: Vec<(u64, Span)> = knots.into_iter().map(|(share, span, _)| (share, span)).collect();
    if knots.first().is_some_and(|(share, _)| *share > 0) {
        knots.insert(0, (0, Span::ZERO));
    }
    Quantiles::by_percentiles(knots)
}

/// Parses the pause rate per second and the duration distribution, from percentiles or a log.
fn pauses(
    pause: &Fields,
    log: &mut impl FnMut(&str) -> Result<String, Text>,
    problems: &mut Problems,
) -> Option<(f64, Quantiles)> {
    for (one, other) in [("log", "percentiles"), ("log_covers", "per_minute")] {
        if pause.value(one).is_some() && pause.value(other).is_some() {
            let message = tr!("`{one}` conflicts with `{other}`", "`{one}` 与 `{other}` 冲突", one, other);
            problems.add(pause.key_at(other), message).hint(tr!("remove one of them", "请去掉其中一个"));
        }
    }
    let Some(path) = pause.word("log", problems) else {
        let (often, quantiles) = (rate(pause, "per_minute", 60.0, problems), percentiles(pause, YEAR, problems));
        return Some((often?, quantiles?));
    };
    let text = match log(path.text) {
        Ok(text) => text,
        Err(why) => {
            problems
                .add(path.at, why)
                .hint(tr!("the path is relative to the model's directory", "日志路径相对于模型文件所在的文件夹"));
            return None;
        }
    };
    let pauses = pauses_of_log(&text);
    let count = pauses.len() as f64;
    let Some(quantiles) = Quantiles::of_sample(pauses).filter(|quantiles| quantiles.at(WHOLE) <= YEAR) else {
        let message =
            tr!("this log has no pauses, or has one longer than a year", "日志中没有暂停记录，或有超过一年的暂停");
        problems.add(path.at, message).hint(tr!(
            "each line must be a duration such as 12.3ms, or contain \"Pause\" and end with a duration",
            "每行一个时长（如 12.3ms），或含 Pause 字样并以时长结尾"
        ));
        return None;
    };
    let often = match pause.value("log_covers") {
        Some(covers) => count * 1_000_000.0 / span_value(covers, Span(1)..=YEAR, problems)?.0 as f64,
        None => rate(pause, "per_minute", 60.0, problems)?,
    };
    Some((often, quantiles))
}

/// Parses a percentile name into parts per billion: `p05` is 5%, `p50` is 50% and `p999` is 99.9%.
fn share(name: &str) -> Option<u64> {
    let digits = match name {
        "min" => return Some(0),
        "max" => return Some(WHOLE),
        name => name.strip_prefix('p')?,
    };
    // Reject `p100`, which would otherwise mean 10.0%.
    let is_one = digits.len() == 2 || ((3..=9).contains(&digits.len()) && digits.starts_with('9'));
    let number: u64 = digits.parse().ok().filter(|_| is_one && digits.bytes().all(|byte| byte.is_ascii_digit()))?;
    Some(number * 10_u64.pow(9 - digits.len() as u32))
}

fn not_a_percentile(at: std::ops::Range<usize>, name: &str, problems: &mut Problems) {
    let given = short(name);
    problems
        .add(at, tr!("invalid percentile `{given}`", "`{given}` 不是百分位", given))
        .names(&given, ["min", "p50", "p90", "p99", "p999", "max"])
        .allowed(tr!(
            "min, max, p01 to p99; from p90, extra digits are decimals (p999 is 99.9%)",
            "min、max、p01 到 p99；从 p90 起，更多的数字是小数位：p999 即 99.9%"
        ));
}

/// Parses a number in `0..=max`.
fn real(value: &Value, most: f64, problems: &mut Problems) -> Option<f64> {
    let number = match value.get_ref() {
        DeValue::Float(number) => number.as_str().replace('_', "").parse().ok(),
        DeValue::Integer(whole) => i64::from_str_radix(whole.as_str(), whole.radix()).ok().map(|whole| whole as f64),
        other => {
            wrong_type(value.span(), ("a number", "数字"), other, problems);
            return None;
        }
    };
    let number = number.filter(|number| (0.0..=most).contains(number));
    if number.is_none() {
        problems.add(value.span(), tr!("value out of range", "超出范围")).allowed(tr!(
            "0 to {most}",
            "0 到 {most}",
            most = most as u64
        ));
    }
    number
}

#[cfg(test)]
mod tests {
    use super::*;

    const WHOLE_MODEL: &str = r#"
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
        let text = WHOLE_MODEL.replacen(from, to, 1);
        let errors = Model::parse("our.toml", &text, |_| Ok("5ms\n7ms\n".into())).expect_err("invalid model");
        errors.to_string()
    }

    #[test]
    fn a_model_is_read_with_its_units() {
        let model =
            Model::parse("our.toml", WHOLE_MODEL, |_| unreachable!("the model has no log")).expect("valid input");
        let (rate, pauses) = model.pauses.expect("a pause distribution");
        assert_eq!((rate, pauses.at(WHOLE / 1_000 * 999), pauses.at(0)), (0.1, Span::from_millis(1_100), Span::ZERO));
        assert_eq!(
            (model.acquisitions, model.contended, model.restarts.map(|(_, takes, kept)| (takes, kept))),
            (20.0, 0.5, Some((Span::from_secs(3), false)))
        );
    }

    #[test]
    fn a_log_gives_the_pauses_and_how_often_they_come() {
        let text = "[pause]\nlog = \"gc.log\"\nlog_covers = \"10s\"\n[load]\nacquisitions_per_second = 1";
        let model = Model::parse("our.toml", text, |path| Ok(format!("{}ms\n7ms\n", path.len()))).expect("valid input");
        let (rate, pauses) = model.pauses.expect("a pause distribution");
        assert_eq!((rate, pauses.at(0)), (0.2, Span::from_millis(6)));
    }

    #[test]
    fn what_is_wrong_is_told_at_its_place() {
        let told = [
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
              = allowed: min, max, p01 to p99; from p90, extra digits are decimals (p999 is 99.9%)
              = hint: did you mean "max"?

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
              = allowed: min, max, p01 to p99; from p90, extra digits are decimals (p999 is 99.9%)
              = hint: did you mean "p50"?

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
               = allowed: per_month, takes
               = hint: did you mean "per_month"?

            error: unknown key `puase`
             --> our.toml:4:2
              |
            4 | [puase]
              |  ^^^^^
              |
              = allowed: title, source, pause, network, failover, restart, load
              = hint: did you mean "pause"?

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
        .assert_eq(&told);
    }
}
//@ Model RiskModel, acquisitions acquisitions_per_second, MONTH SECONDS_PER_MONTH, SECONDS_OF_A_YEAR SECONDS_PER_YEAR, OFTEN MAX_RATE, log read_log, problems diagnostics, words string_field, takes duration, kept keeps_data, strikes server_failure, most max, often per_second, one key, why reason, is_one is_valid, not_a_percentile report_invalid_percentile, real parse_number, whole integer, share quantile, WHOLE_MODEL FULL_MODEL, told rendered, a_model_is_read_with_its_units converts_rates_to_seconds, a_log_gives_the_pauses_and_how_often_they_come derives_pause_rate_and_durations_from_a_log, what_is_wrong_is_told_at_its_place reports_errors_with_their_locations
