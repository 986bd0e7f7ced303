//! An envelope told: a chart, the edges as numbers, the simplest run at each first edge, what was searched.

use std::fmt::Write as _;

use locklab_core::check::Property;
use locklab_core::explore::envelope::Outcome;
use locklab_core::i18n::{Language, Text};
use locklab_core::sim::FaultClass;
use locklab_core::tr;

use super::survey::{Line, Survey};
use crate::output::report;
use crate::output::subject::subject;
use crate::output::terminal::{self, ALARM, FAINT, FINE, STRONG};

/// The page.
pub fn page(survey: &Survey<'_>, language: Language) -> String {
    let inquiry = survey.inquiry;
    let say = |text: &Text| text.in_language(language).to_owned();
    let mut page = String::new();
    let scenario = &inquiry.stage.scenario.name;
    let _ = writeln!(page, "{}\n", subject(&survey.title, scenario, &inquiry.lock.name, language));
    page.push_str(&super::chart(survey, language).text(language, terminal::width()));
    page.push('\n');
    for (place, property) in inquiry.properties.iter().enumerate() {
        for line in &survey.lines {
            let _ = writeln!(page, "{}", edges(survey, line, place, *property, language));
        }
    }
    let second = survey
        .own_line()
        .and_then(|line| line.second)
        .map_or(Text::default(), |(axis, value)| tr!(", {at}", "，{at}", at = axis.at(value)));
    if let Some(class) = inquiry.axis.class().filter(|_| !inquiry.arguments.own_moments) {
        let (by_itself, struck): (Vec<_>, Vec<_>) =
            survey.breaks.iter().partition(|(_, broken)| broken.attack.faults.is_empty());
        let properties = report::listed(by_itself.iter().map(|(_, broken)| broken.property));
        let lease = inquiry.stage.scenario.lock.ttl.micros();
        let notes = [
            (!by_itself.is_empty()).then(|| needs_none(class, &properties, &second)),
            (class == FaultClass::Pause && struck.iter().any(|(edge, _)| *edge < lease)).then(already_gone),
        ];
        for note in notes.iter().flatten() {
            let _ = writeln!(page, "\n{}", terminal::wrapped("", "", &say(note)));
        }
    }
    if !survey.breaks.is_empty() {
        let heading = tr!("The simplest run at the first edge of each", "每条性质第一个分界处最简单的一次运行");
        let _ = writeln!(page, "\n{STRONG}{}{STRONG:#}", say(&heading));
    }
    for (value, broken) in &survey.breaks {
        let property = broken.property.called();
        let _ = writeln!(
            page,
            "  {}",
            say(&tr!(
                "{property}, {at}{second}",
                "{property}，{at}{second}",
                property,
                at = inquiry.axis.at(*value),
                second
            ))
        );
        let _ = writeln!(page, "    fault = {}", broken.faults);
        if let Some(address) = broken.played.replay_code() {
            let _ = writeln!(page, "    locklab replay {address}");
        }
    }
    let _ = writeln!(page, "\n{STRONG}{}{STRONG:#}", say(&tr!("What was searched at each point", "每个点的搜索范围")));
    for bound in &survey.bounds {
        let _ = writeln!(page, "{}", terminal::wrapped("  - ", "    ", bound.in_language(language)));
    }
    let effort = tr!(
        "{points} points decided, each by itself; where two neighbours agree, what lies between them is taken to agree",
        "已判定 {points} 个点，各自独立；相邻两点结论相同时，认为其间也相同",
        points = survey.points() as u64
    );
    let _ = writeln!(page, "{FAINT}{}{FAINT:#}", say(&effort));
    if let Some(stop) = survey.stopped {
        let words = tr!(
            "{why}: what is unknown above was not decided",
            "{why}：上面“无法判定”的部分没有判定完",
            why = stop.said()
        );
        let _ = writeln!(page, "{ALARM}{}{ALARM:#}", say(&words));
    }
    page
}

/// What has no edge, since nothing need strike.
fn needs_none(class: FaultClass, properties: &Text, second: &Text) -> Text {
    tr!(
        "No {class} is needed to break this: {properties}{second}. See the run below.",
        "不需要任何 {class} 就会被破坏：{properties}{second}。见下面的运行。",
        class = class.name(),
        properties,
        second
    )
}

/// Why an edge can be well below the lease.
fn already_gone() -> Text {
    tr!(
        "A pause may be much shorter than the lease and still break it: it strikes where it does most harm, and the client's own work, before or after it, and the wait for a reply use up a part of the lease too. At the edge, these and the pause together reach the lease's end, or the next try of whoever waits.",
        "停顿比租约短得多，也可能造成破坏：它发生在危害最大的时刻，而停顿前后客户端自己的工作和等待回复也要占用一部分租约。在分界处，这些时间加上停顿，正好到达租约的终点，或等待者的下一次尝试。"
    )
}

/// One property's edges in a sentence.
fn edges(survey: &Survey<'_>, line: &Line, place: usize, property: Property, language: Language) -> String {
    let axis = survey.inquiry.axis;
    let stretches = line.envelope.stretches(place);
    let style = if stretches.iter().all(|stretch| stretch.outcome == Outcome::Held) { FINE } else { ALARM };
    let said = axis.tell(&stretches);
    let second = line.second.map_or(Text::default(), |(axis, value)| tr!(" ({at})", "（{at}）", at = axis.at(value)));
    let second = second.in_language(language);
    let property = property.called();
    let property = property.in_language(language);
    let colon = tr!(": ", "：");
    format!("{style}{property}{style:#}{second}{}{}", colon.in_language(language), said.in_language(language))
}
