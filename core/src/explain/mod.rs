//! The cause, told as a chain of sentences: because this, then that; however, this; so two clients write.
//!
//! The teller walks the history once, from the first hold that took part in a violation. It mentions what took part in it (grants, faults, ends of leases,
//! effects) and says how one follows from the other; the conclusion sums up what broke. A stranger must understand it without the timeline.

mod conclusion;
mod effect;
mod explainer;
mod fault;
mod lock;
mod names;
mod scope;
mod units;

use self::explainer::Teller;
use self::scope::Scope;
pub use self::units::mixed_units;
use crate::check::Report;
use crate::history::History;
use crate::i18n::Text;
use crate::tr;

/// A longer story is shortened in its middle.
const TOLD: usize = 24;

/// Why a run broke, sentence by sentence; for a run in which nothing broke, what it withstood.
pub fn explain(history: &History, report: &Report) -> Vec<Text> {
    let Report { verdicts, violations, totals, unstruck, .. } = report;
    let scope = Scope::of(history, violations);
    let mut teller = Teller::start(history, &scope);
    for (position, event) in history.events.iter().enumerate() {
        teller.step(position, event);
    }
    let conclusion = conclusion::of(history, verdicts, &scope, totals, &teller.facts);
    let mut sentences = shortened(teller.finish(), scope.firsts.is_empty());
    sentences.extend(conclusion);
    sentences.extend(mixed_units(history));
    sentences.extend(unstruck.iter().map(|fault| {
        tr!(
            "Note: {reason}. This run does not show whether the lock tolerates that fault.",
            "注意：{reason}。本次运行无法说明锁能否容忍该故障。",
            reason = fault.why
        )
    }));
    unrepeated(sentences)
}

/// "However" says something only once in a row.
fn unrepeated(mut sentences: Vec<Text>) -> Vec<Text> {
    for place in (1..sentences.len()).rev() {
        if let (Some(_), Some(rest)) = (after_however(&sentences[place - 1]), after_however(&sentences[place])) {
            sentences[place] = rest;
        }
    }
    sentences
}

/// What follows "However" in a sentence that begins with it.
fn after_however(text: &Text) -> Option<Text> {
    let en = text.en.strip_prefix("However, ")?;
    let begun = [("at ", "At "), ("a late ", "A late ")];
    let begun = begun.iter().find_map(|(small, large)| Some(format!("{large}{}", en.strip_prefix(small)?)));
    let en = begun.unwrap_or_else(|| en.to_owned());
    let zh = ["然而", "不过，"].iter().find_map(|however| text.zh.strip_prefix(however)).unwrap_or(&text.zh);
    Some(Text::new(en, zh.trim_start()))
}

/// At most [`TOLD`] sentences: the beginning and the end of a longer story. A long run in which nothing broke is not told at all.
fn shortened(mut sentences: Vec<Text>, unbroken: bool) -> Vec<Text> {
    if sentences.len() <= TOLD {
        return sentences;
    }
    if unbroken {
        return Vec::new();
    }
    let surplus = sentences.len() - TOLD;
    let gap = tr!("({count} more steps.)", "（其间还有 {count} 步。）", count = surplus as u64);
    sentences.splice(TOLD / 2..TOLD / 2 + surplus, [gap]);
    sentences
}
