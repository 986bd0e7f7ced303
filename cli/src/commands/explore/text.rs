//! A search told: the answer, the simplest run that breaks it, what was searched.

use std::fmt::Write as _;

use locklab_core::check::Property;
use locklab_core::explore::Answer;
use locklab_core::i18n::{Language, Text};
use locklab_core::tr;
use unicode_width::UnicodeWidthStr;

use super::found::{Break, Found, Overall};
use crate::output::report;
use crate::output::subject::subject;
use crate::output::terminal::{self, ALARM, FAINT, FINE, STRONG};

/// The columns of the answers' labels, with the gap behind the longest.
const LABELS: usize = 10;

/// The page.
pub fn page(found: &Found, language: Language) -> String {
    let say = |text: &Text| text.in_language(language).to_owned();
    let mut page = String::new();
    let (answer, style) = answer(found);
    let _ = writeln!(page, "{style}{}{style:#}", say(&answer));
    let _ = writeln!(page, "{}", subject(&found.title, &found.scenario, &found.lock, language));
    if found.is_without_faults {
        let warning = tr!(
            "No fault could strike: --faults pause=1,crash=1 tries these, at every moment.",
            "没有任何故障会发生：加上 --faults pause=1,crash=1，就会在每个时刻尝试这些故障。"
        );
        let _ = writeln!(page, "{ALARM}{}{ALARM:#}", terminal::wrapped("", "", &say(&warning)));
    }
    page.push('\n');
    for (label, style, properties) in [
        (tr!("broken", "被破坏"), ALARM, found.broken_properties()),
        (tr!("unknown", "无法判定"), ALARM, found.with(|answer| *answer == Answer::Unknown)),
        (tr!("holds", "成立"), FINE, found.with(|answer| *answer == Answer::Holds)),
        (tr!("untested", "未涉及"), FAINT, found.with(|answer| *answer == Answer::NotApplicable)),
    ] {
        if !properties.is_empty() {
            let label = say(&label);
            let names = say(&report::listed(properties));
            let gap = " ".repeat(LABELS.saturating_sub(label.width()));
            let body = terminal::wrapped(&format!("{label}{gap}"), &" ".repeat(LABELS), &names);
            let rest = body.strip_prefix(label.as_str()).unwrap_or(&body);
            let _ = writeln!(page, "{style}{label}{style:#}{rest}");
        }
    }
    if let Some(simplest) = found.broken.first() {
        let heading = match simplest.harms_data() {
            _ if found.stopped.is_some() => tr!("The simplest run so far", "目前最简单的一次运行"),
            true => tr!("The simplest run that harms the data", "最简单的一次损害数据的运行"),
            false => tr!("The simplest run of all", "最简单的一次"),
        };
        let _ = writeln!(page, "\n{STRONG}{}{STRONG:#}", say(&heading));
        page.push_str(&report::story(&simplest.played, language));
    }
    if !found.broken.is_empty() {
        let _ = writeln!(
            page,
            "\n{STRONG}{}{STRONG:#}",
            say(&tr!("The simplest run for each", "每条性质最简单的破坏方式"))
        );
        alike(&found.broken).iter().for_each(|broken| page.push_str(&one(broken, language)));
    }
    let _ = writeln!(page, "\n{STRONG}{}{STRONG:#}", say(&tr!("What was searched", "搜索范围")));
    for bound in &found.bounds {
        let _ = writeln!(page, "{}", terminal::wrapped("  - ", "    ", &say(bound)));
    }
    let _ = writeln!(page, "{FAINT}{}{FAINT:#}", say(&effort(found)));
    page
}

/// What breaks with which of several locks: what breaks with all of them is no fault of one.
pub fn side_by_side(all: &[Found], language: Language) -> String {
    let broken: Vec<Vec<Property>> = all.iter().map(Found::broken_properties).collect();
    // What is unknown may break.
    let unknown: Vec<Vec<Property>> = all.iter().map(|found| found.with(|answer| *answer == Answer::Unknown)).collect();
    let with_all = broken[0].iter().copied().filter(|property| broken.iter().all(|of| of.contains(property)));
    let mut lines = vec![(tr!("with each of them", "每一把都会"), with_all.collect::<Vec<_>>())];
    for (place, found) in all.iter().enumerate() {
        let may_break = |property: &Property, other: usize| {
            other != place && (broken[other].contains(property) || unknown[other].contains(property))
        };
        let only_here = broken[place].iter().copied();
        let only_here = only_here.filter(|property| !(0..all.len()).any(|other| may_break(property, other)));
        lines.push((tr!("only with {lock}", "只有 {lock} 会", lock = found.lock.as_str()), only_here.collect()));
    }
    let heading = tr!("Broken, lock beside lock", "并排来看：哪些性质被破坏");
    let mut page = format!("\n{STRONG}{}{STRONG:#}\n", heading.in_language(language));
    for (whose, properties) in lines.into_iter().filter(|(_, properties)| !properties.is_empty()) {
        let line = tr!("{whose}: {what}", "{whose}：{what}", whose, what = report::listed(properties));
        let _ = writeln!(page, "{}", terminal::wrapped("  ", "    ", line.in_language(language)));
    }
    page
}

fn answer(found: &Found) -> (Text, anstyle::Style) {
    match found.verdict {
        Overall::Broken => match found.stopped {
            None => (tr!("BROKEN", "会被破坏"), ALARM),
            Some(stop) => (
                tr!(
                    "BROKEN; {why}; looked at in full: {done}",
                    "会被破坏；{why}；已查完：{done}",
                    why = stop.said(),
                    done = found.reached.done_before()
                ),
                ALARM,
            ),
        },
        Overall::Holds => (
            tr!(
                "HOLDS in all {states} states within the bounds below",
                "在下述范围内的全部 {states} 个状态中都成立",
                states = found.states
            ),
            FINE,
        ),
        Overall::Untested => (
            tr!(
                "NOT TESTED: in none of {states} states did anything happen that could break it",
                "未涉及：{states} 个状态里都没有发生可能破坏它的事",
                states = found.states
            ),
            ALARM,
        ),
        Overall::NeverGot => (
            tr!(
                "NOT TESTED: in {states} states nobody ever got the lock; locklab run shows what its server answers",
                "未涉及：{states} 个状态里从来没有人拿到过锁；服务器怎样答复，可用 locklab run 查看",
                states = found.states
            ),
            ALARM,
        ),
        Overall::Unknown => (
            tr!(
                "UNKNOWN: {why}; nothing broke so far; looked at in full: {done}",
                "无法判定：{why}；目前没有被破坏；已查完：{done}",
                why = unknown_because(found),
                done = found.reached.done_before()
            ),
            ALARM,
        ),
    }
}

/// The broken properties, those that one and the same run breaks together.
fn alike(broken: &[Break]) -> Vec<Vec<&Break>> {
    let mut runs: Vec<Vec<&Break>> = Vec::new();
    for broken in broken {
        match runs.iter_mut().find(|run| run[0].attack.is_run_of(&broken.attack)) {
            Some(run) => run.push(broken),
            None => runs.push(vec![broken]),
        }
    }
    runs
}

/// What one run breaks: how much it takes, and how to play it again.
fn one(run: &[&Break], language: Language) -> String {
    let broken = run[0];
    let cost = broken.attack.cost;
    let words = tr!(
        "{name}: faults {faults}, choices {choices}, begins at {at}",
        "{name}：故障 {faults} 次，选择 {choices} 次，始于 {at}",
        name = report::listed(run.iter().map(|broken| broken.property)),
        faults = cost.faults(),
        choices = cost.choices(),
        at = cost.length()
    );
    let mut lines = format!("{}\n", terminal::wrapped("  ", "    ", words.in_language(language)));
    let _ = writeln!(lines, "    fault = {}", broken.faults);
    if !broken.attack.taken.is_empty() {
        let words = tr!(
            "and simultaneous events in another order than the file's: the replay has it",
            "同时发生的事件也要换个顺序：重放时会照此进行"
        );
        let _ = writeln!(lines, "    {}", words.in_language(language));
    }
    if let Some(address) = broken.played.checked().and_then(|judged| judged.replay_code.as_ref()) {
        let _ = writeln!(lines, "    locklab replay {address}");
    }
    lines
}

/// Why there is no answer: the search was stopped, or a violation could not be played again.
fn unknown_because(found: &Found) -> Text {
    match found.stopped {
        Some(stop) => stop.said(),
        None => tr!("a run broke something, but could not be played again", "有一次运行破坏了保证，但无法重放"),
    }
}

fn effort(found: &Found) -> Text {
    tr!(
        "{states} states, {waiting} of them not looked at",
        "{states} 个状态，其中 {waiting} 个未展开",
        states = found.states,
        waiting = found.waiting
    )
}
