//! What a run amounts to, in a few words.

use locklab_core::check::{Amount, Property, RunVerdict, TotalInfo, Verdict};
use locklab_core::i18n::{Language, Localize, Text};
use locklab_core::tr;

use crate::output::terminal::{ALARM, FAINT, FINE};
use crate::runner::{Judged, Outcome, Played};

/// What a run amounts to: the word that opens its report, and its colour.
pub fn verdict(played: &Played) -> (Text, anstyle::Style) {
    let Outcome::Judged(judged) = &played.outcome else { return (tr!("NOT APPLICABLE", "不适用"), FAINT) };
    let upshot = &judged.report.run_verdict;
    let said = judged.report.headline();
    (said, if matches!(upshot, RunVerdict::NoViolations) { FINE } else { ALARM })
}

/// Whether that was expected, as it follows the verdict; empty where nothing was.
pub fn expected(played: &Played) -> Text {
    match played.as_expected() {
        Some(true) => tr!(", as expected", "，符合预期"),
        Some(false) => tr!(", not as expected", "，不符合预期"),
        None => Text::default(),
    }
}

/// Properties by their names.
pub fn listed(properties: impl IntoIterator<Item = Property>) -> Text {
    let (en, zh): (Vec<String>, Vec<String>) =
        properties.into_iter().map(Property::called).map(|Text { en, zh }| (en, zh)).unzip();
    Text::new(en.join(", "), zh.join("、"))
}

/// The properties with one verdict.
pub fn properties(judged: &Judged, of: impl Fn(&Verdict) -> bool) -> Option<Text> {
    let mut found =
        judged.report.verdicts.iter().filter(|(_, verdict)| of(verdict)).map(|(found, _)| *found).peekable();
    found.peek()?;
    Some(listed(found))
}

/// What is broken, as it follows the verdict; empty where nothing is.
pub fn broken(judged: &Judged) -> Text {
    let names = properties(judged, Verdict::is_broken);
    names.map_or_else(Text::default, |names| tr!(": {names}", "：{names}", names))
}

/// The figures that matter here with their values: those of safety, then an operator's.
pub fn figures(judged: &Judged) -> Vec<(&'static str, Text)> {
    worded(judged.report.totals.telling())
}

/// The figures of safety with their values.
pub fn safety(judged: &Judged) -> Vec<(&'static str, Text)> {
    worded(judged.report.totals.of_safety())
}

fn worded(figures: Vec<(&'static TotalInfo, Amount)>) -> Vec<(&'static str, Text)> {
    let words = |amount: Amount| Text::new(amount.localize(Language::English), amount.localize(Language::Chinese));
    figures.into_iter().map(|(info, amount)| (info.name, words(amount))).collect()
}
