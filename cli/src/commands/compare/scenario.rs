//! Locks side by side on one scenario, with the scenario's own faults.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use locklab_core::check::{Amount, Property, TOTALS, Verdict};
use locklab_core::i18n::{Language, Localize, Text};
use locklab_core::replay::Change;
use locklab_core::tr;
use serde_json::{Value, json};

use super::figures::Words;
use super::html::opening;
use super::sheet::Sheet;
use super::{CompareArguments, CompareFormat};
use crate::error::Failure;
use crate::input;
use crate::input::lock_file;
use crate::output::terminal::FAINT;
use locklab_core::api::ScenarioSource as Source;
use locklab_core::api::{self, LoadedScenario as Stage, Outcome, RunResult as Played};

/// The figures that are costs, shown although they say nothing of safety.
const COSTS: [&str; 5] = ["messages_per_acquisition", "commands", "wait_time", "longest_wait", "idle_time"];

/// Plays a scenario with each lock and shows them side by side.
pub fn compare(
    file: &Path,
    arguments: &CompareArguments,
    format: CompareFormat,
    language: Language,
) -> Result<String, Failure> {
    if !arguments.against.is_empty() {
        return Err(Failure::input(tr!("a scenario has faults of its own", "场景有自己的故障"))
            .hint(tr!("leave out --against, or leave out the scenario", "请去掉 --against，或去掉场景")));
    }
    let sources = input::sources(&[PathBuf::from(file)])?;
    let [source] = <[Source; 1]>::try_from(sources)
        .map_err(|_| Failure::input(tr!("one scenario at a time", "一次只能对比一个场景")))?;
    let changes = api::parse_overrides(&arguments.settings)?;
    let mut stages = Vec::new();
    let mut played: Vec<Played> = Vec::new();
    for (source, locks) in lock_file::settled(source, &arguments.locks)? {
        let stage = Stage::new(&source, changes.clone(), &locks)?;
        for lock in stage.locks(&locks)? {
            played.push(stage.run(&lock, stage.choices(None))?);
        }
        stages.push(stage);
    }
    // They differ in their locks only.
    let stage = stages.swap_remove(0);
    let mut sheet = sheet(&played, language);
    let title = stage.scenario.title.in_language(language).to_owned();
    let changes = stage.overrides.iter().map(|Change { key, value }| format!("{key}={value}"));
    let name = Text::list([stage.scenario.name.to_string()].into_iter().chain(changes));
    let head = tr!("{title} ({name})", "{title}（{name}）", title, name = &name);
    if matches!(format, CompareFormat::Md | CompareFormat::Csv) {
        // Such a table goes elsewhere by itself.
        sheet.headings[0] = name.in_language(language).to_owned();
    }
    Ok(match format {
        CompareFormat::Text => {
            let foot = tr!(
                "One run of each, with the scenario's own faults. What else could happen: locklab explore.",
                "每把锁各运行一次，只有场景自己的故障。还可能发生什么：locklab explore。"
            );
            let say = |text: &Text| text.in_language(language).to_owned();
            let note = |played: &Played| {
                let note = tr!("{lock}: {why}\n", "{lock}：{why}\n", lock = &*played.lock, why = why_not(played)?);
                Some(say(&note))
            };
            let notes: String = played.iter().filter_map(note).collect();
            format!("{}\n\n{}\n{notes}{FAINT}{}{FAINT:#}\n", say(&head), sheet.text(), say(&foot))
        }
        CompareFormat::Md => sheet.markdown(),
        CompareFormat::Csv => sheet.csv(),
        CompareFormat::Json => document(&stage, &played),
        CompareFormat::Html => {
            format!(
                "{}<div class=\"scroll\">{}</div>\n</html>\n",
                opening(head.in_language(language), language),
                sheet.html()
            )
        }
    })
}

/// A line for each verdict and figure that differs from nothing somewhere, a column for each lock.
fn sheet(played: &[Played], language: Language) -> Sheet {
    let say = |text: &Text| text.in_language(language).to_owned();
    let names = played.iter().map(|played| played.lock.clone());
    let headings = [String::new()].into_iter().chain(names).collect();
    let mut lines = vec![line(&say(&tr!("verdict", "判定")), played, |played| say(&verdict(played)))];
    if played.iter().any(|played| data(played).is_some()) {
        let word = |played: &Played| data(played).map_or(String::from("-"), |word| say(&word));
        lines.push(line(&say(&tr!("data", "数据")), played, word));
    }
    for property in Property::ALL {
        let is_broken =
            |played: &Played| played.checked().is_some_and(|judged| judged.report.verdict(property).is_broken());
        if played.iter().any(is_broken) {
            let name = match language {
                Language::English => property.name().to_owned(),
                Language::Chinese => property.title().zh,
            };
            let word = |played: &Played| {
                played.checked().map_or(String::from("-"), |judged| say(&judged.report.verdict(property).title()))
            };
            lines.push(line(&name, played, word));
        }
    }
    let safety = TOTALS.iter().filter(|total| played.iter().any(|played| tells(played, total.name)));
    let names = safety.map(|total| total.name).filter(|name| !COSTS.contains(name)).chain(COSTS);
    for name in names {
        let word = |played: &Played| amount(played, name).map_or(String::from("-"), |amount| amount.localize(language));
        lines.push(line(name, played, word));
    }
    Sheet { headings, lines }
}

fn line(name: &str, played: &[Played], word: impl Fn(&Played) -> String) -> Vec<String> {
    [name.to_owned()].into_iter().chain(played.iter().map(word)).collect()
}

fn verdict(played: &Played) -> Text {
    match &played.outcome {
        Outcome::NotApplicable { .. } => tr!("not applicable", "不适用"),
        Outcome::Checked(judged) => {
            let Text { en, zh } = judged.report.run_verdict.title();
            Text::new(en.to_lowercase(), zh)
        }
    }
}

/// Why a lock was not played, where it was not.
fn why_not(played: &Played) -> Option<&Text> {
    match &played.outcome {
        Outcome::NotApplicable { reason: why, .. } => Some(why),
        Outcome::Checked(_) => None,
    }
}

/// Whether the data came to harm, where the run can tell: a lock may break without, since the resource refuses.
fn data(played: &Played) -> Option<Text> {
    let judged = played.checked()?;
    let is_judged = |rule: &Property| matches!(judged.report.verdict(*rule), Verdict::Holds | Verdict::Broken { .. });
    match judged.report.harm(&judged.history).is_empty() {
        false => Some(tr!("harmed", "受损")),
        true => Property::OF_DATA.iter().any(is_judged).then(|| tr!("unharmed", "无损")),
    }
}

/// Whether a figure is among those of safety that are not nothing.
fn tells(played: &Played, name: &str) -> bool {
    played.checked().is_some_and(|judged| judged.report.totals.of_safety().iter().any(|(info, _)| info.name == name))
}

fn amount(played: &Played, name: &str) -> Option<Amount> {
    played.checked().and_then(|judged| judged.report.totals.by_name(name).ok())
}

fn document(stage: &Stage, played: &[Played]) -> String {
    let locks: Vec<Value> = played.iter().map(lock).collect();
    let changes: BTreeMap<&str, &str> = stage.overrides.iter().map(|change| (&*change.key, &*change.value)).collect();
    let document = json!({ "format": 1, "scenario": &*stage.scenario.name, "changes": changes, "locks": locks });
    serde_json::to_string_pretty(&document).expect("it has string keys only") + "\n"
}

fn lock(played: &Played) -> Value {
    let judged = played.checked();
    let verdicts: BTreeMap<&str, &str> = judged
        .into_iter()
        .flat_map(|judged| &judged.report.verdicts)
        .map(|(property, verdict)| (property.name(), verdict.name()))
        .collect();
    let totals: BTreeMap<&str, String> = TOTALS
        .iter()
        .filter_map(|total| Some((total.name, amount(played, total.name)?.localize(Language::English))))
        .collect();
    json!({
        "lock": played.lock,
        "verdict": verdict(played).en,
        "verdicts": verdicts,
        "totals": totals,
        "why": why_not(played).map(Words::of),
        "address": played.replay_code().map(|address| address.to_string()),
    })
}
