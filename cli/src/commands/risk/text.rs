//! A risk told: the chance for each acquisition and for a year, from which strata it comes, how it settled, how it depends on the lease.

use std::fmt::Write as _;

use locklab_core::check::Property;
use locklab_core::explore::risk::{Estimate, shown};
use locklab_core::i18n::{Language, Text};
use locklab_core::tr;
use unicode_width::UnicodeWidthStr;

use super::Assessment;
use crate::output::report;
use crate::output::subject::subject;
use crate::output::terminal::{self, ALARM, FAINT, STRONG};

/// The page.
pub fn page(assessment: &Assessment, language: Language) -> String {
    let Assessment { inquiry, tally, .. } = assessment;
    let risk = &inquiry.risk;
    let say = |text: Text| text.in_language(language).to_owned();
    let mut page = String::new();
    let scenario = &inquiry.stage.scenario;
    let _ = writeln!(page, "{}", subject(&scenario.title, &scenario.name, &inquiry.lock.name, language));
    let (title, source) = (inquiry.model.title.as_str(), inquiry.model.source.as_str());
    for (words, told) in [
        (tr!("model: {title}", "模型：{title}", title), title),
        (tr!("figures: {source}", "数据来源：{source}", source), source),
    ] {
        if !told.is_empty() {
            let _ = writeln!(page, "{FAINT}{}{FAINT:#}", terminal::wrapped("", "  ", &say(words)));
        }
    }
    page.push('\n');
    for (place, property) in risk.properties().iter().enumerate() {
        let of_one = risk.of_an_acquisition(tally, place);
        let style = if of_one.probability.is_some() { ALARM } else { STRONG };
        let _ = writeln!(page, "{style}{}{style:#}", say(property.called()));
        let one = tr!("for each acquisition {one}", "每次加锁 {one}", one = of_one.words());
        let year = tr!(
            "in a year            {year}, in {count} acquisitions{contended}",
            "每年次数 {year}，共 {count} 次{contended}加锁",
            year = risk.of_a_year(tally, place).words(),
            count = risk.exposed(*property) as u64,
            contended = match property.takes_two() {
                true => tr!(" that others wait for", "有人竞争的"),
                false => Text::default(),
            }
        );
        for words in [one, year] {
            let _ = writeln!(page, "{}", terminal::wrapped("  ", "    ", &say(words)));
        }
    }
    page.push_str(&doubt(assessment, language));
    page.push_str(&strata(assessment, language));
    page.push_str(&settling(assessment, language));
    let seen = (0..risk.properties().len()).find(|place| tally.first[*place].is_some());
    if let Some(place) = seen.filter(|_| !assessment.curve.is_empty()) {
        let curve = assessment.chart(place, language);
        let _ = writeln!(page, "\n{STRONG}{}{STRONG:#}", curve.title);
        page.push_str(&curve.text(language, terminal::width()));
    }
    if !assessment.examples.is_empty() {
        let _ = writeln!(
            page,
            "\n{STRONG}{}{STRONG:#}",
            say(tr!("One run that broke each", "每条性质各举一次被破坏的运行"))
        );
    }
    for (address, properties) in examples(assessment) {
        let _ = writeln!(page, "  {}\n    locklab replay {address}", say(report::listed(properties)));
    }
    page.push_str(&footnote(assessment, language));
    page
}

/// The runs that broke something, each with all that it stands for.
fn examples(assessment: &Assessment) -> Vec<(String, Vec<Property>)> {
    let mut runs: Vec<(String, Vec<Property>)> = Vec::new();
    for (property, played) in &assessment.examples {
        let Some(address) = played.replay_code().map(|address| address.to_string()) else { continue };
        match runs.iter_mut().find(|(known, _)| *known == address) {
            Some((_, properties)) => properties.push(*property),
            None => runs.push((address, vec![*property])),
        }
    }
    runs
}

/// What keeps the ranges wide, and how many runs would make them narrower.
fn doubt(assessment: &Assessment, language: Language) -> String {
    let (risk, tally) = (&assessment.inquiry.risk, &assessment.tally);
    let estimates = (0..risk.properties().len()).map(|place| (place, risk.of_a_run(tally, place)));
    let open: Vec<(usize, Estimate)> =
        estimates.filter(|(_, estimate)| estimate.probability.is_none() || estimate.is_vague()).collect();
    // So many times as many runs bound what was not seen by what was.
    let times = |(place, estimate): &(usize, Estimate)| Some((*place, estimate.unseen / estimate.probability?));
    let widest = open.iter().filter_map(times).max_by(|one, other| one.1.total_cmp(&other.1));
    let Some((place, times)) = widest else {
        let words = tr!(
            "No run broke {unseen}. That bounds the risk and proves nothing: ten times as many runs make the bound ten times lower. Whether it can break at all: locklab explore.",
            "没有一次运行破坏{unseen}。这只给出上限，不是证明：运行次数增加十倍，上限降到十分之一。到底会不会被破坏，请用 locklab explore。",
            unseen = report::listed(open.iter().map(|(place, _)| risk.properties()[*place]))
        );
        let told = terminal::wrapped("", "", words.in_language(language));
        return if open.is_empty() { String::new() } else { format!("\n{told}\n") };
    };
    let Some(stratum) = risk.least_known(tally, place) else { return String::new() };
    let wanted = round_up(assessment.runs() as f64 * times);
    let words = tr!(
        "What is known least is \"{what}\": nothing broke in {runs} such runs, and that is no proof. About {wanted} runs would say much more: --runs {typed}.",
        "了解得最少的是“{what}”：这样的 {runs} 次运行里没有出现破坏，但这不是证明。约 {wanted} 次运行能说明得多：--runs {typed}。",
        what = risk.strata()[stratum].kind.title(),
        runs = tally.runs[stratum],
        wanted,
        typed = wanted.to_string()
    );
    format!("\n{}\n", terminal::wrapped("", "", words.in_language(language)))
}

/// A number of runs with one digit that counts.
fn round_up(runs: f64) -> u64 {
    let decade = 10_u64.pow((runs as u64).max(1).ilog10());
    (runs as u64).div_ceil(decade) * decade
}

fn strata(assessment: &Assessment, language: Language) -> String {
    let (risk, tally) = (&assessment.inquiry.risk, &assessment.tally);
    let heading = tr!(
        "Where it comes from: what strikes in a run of {window}",
        "风险来自哪里：一次 {window}的运行里发生什么",
        window = risk.window()
    );
    let columns = tr!(
        "how likely a run meets it, how many runs were played, and how much of each risk comes from it",
        "依次为：一次运行遇到它的概率、抽样次数、它占每项风险的比例"
    );
    let mut page = format!("\n{STRONG}{}{STRONG:#}\n", heading.in_language(language));
    let columns = terminal::wrapped("", "", columns.in_language(language));
    let _ = writeln!(page, "{FAINT}{columns}{FAINT:#}");
    let titles: Vec<String> =
        risk.strata().iter().map(|stratum| stratum.kind.title().in_language(language).to_owned()).collect();
    let width = titles.iter().map(|title| title.width()).max().unwrap_or(0);
    for (index, (stratum, title)) in risk.strata().iter().zip(titles).enumerate() {
        let gap = " ".repeat(width - title.width());
        let broken: Vec<String> = risk
            .properties()
            .iter()
            .enumerate()
            .filter_map(|(place, property)| {
                Some((property, risk.share(tally, index, place).filter(|part| *part > 0.0)?))
            })
            .map(|(property, part)| format!("{} {}", property.called().in_language(language), percent(part)))
            .collect();
        let is_excluded = (0..risk.properties().len()).all(|place| risk.is_excluded(index, place));
        let excluded = tr!("harmless, by exhaustive search", "穷举搜索证明无害");
        let broken = if is_excluded {
            excluded.in_language(language).to_owned()
        } else {
            Text::list(broken).in_language(language).to_owned()
        };
        let runs = tally.runs[index];
        let words = match runs {
            1 => tr!("1 run", "1 次运行"),
            _ => tr!("{runs} runs", "{runs} 次运行", runs),
        };
        let chance = shown(stratum.weight);
        let row = format!("  {title}{gap}  {chance:>9}  {}  {broken}", words.in_language(language));
        let _ = writeln!(page, "{}", row.trim_end());
    }
    page
}

/// A part of a whole, in percent: `30 %`, `< 1 %`.
fn percent(part: f64) -> String {
    match part * 100.0 {
        percent if percent < 1.0 => "< 1 %".to_owned(),
        percent => format!("{percent:.0} %"),
    }
}

fn settling(assessment: &Assessment, language: Language) -> String {
    let mut page = String::new();
    for (place, property) in assessment.inquiry.risk.properties().iter().enumerate() {
        if assessment.tally.first[place].is_none() {
            continue;
        }
        let heading = tr!("How {property} settled", "“{property}”的收敛过程", property = property.called());
        let _ = writeln!(page, "\n{STRONG}{}{STRONG:#}", heading.in_language(language));
        for (runs, estimates) in &assessment.steps {
            let _ = writeln!(page, "  {runs:>9}  {}", estimates[place].words().in_language(language));
        }
        break;
    }
    page
}

fn footnote(assessment: &Assessment, language: Language) -> String {
    let (risk, tally) = (&assessment.inquiry.risk, &assessment.tally);
    let mut notes = vec![tr!(
        "{runs} runs, seed {seed}, {acquisitions} acquisitions in a run; every interval is one of 95 %, of chance only: it says nothing about whether the model is right",
        "{runs} 次运行，种子 {seed}，每次运行加锁 {acquisitions} 次；区间均为 95%，只反映抽样误差，不说明模型是否符合实际",
        runs = assessment.runs(),
        seed = assessment.inquiry.question.seed,
        acquisitions = risk.acquisitions()
    )];
    if assessment.inquiry.model.failovers.is_some() && !risk.plan().is_replicated {
        notes.push(tr!("no replicas here: the model's failovers are left out", "这里没有副本：模型中的主从切换不计入"));
    }
    if let Some(stop) = assessment.stopped {
        notes.push(tr!(
            "{why}: {all} runs were asked for; leases that were not sampled to the end are left out of the curve",
            "{why}：原定 {all} 次运行；曲线上没有采样完的租约不列出",
            why = stop.said(),
            all = assessment.inquiry.question.runs
        ));
    }
    if tally.endless > 0 {
        notes.push(tr!("{count} runs did not come to an end", "{count} 次运行没有结束", count = tally.endless));
    }
    let notes = notes.iter().map(|note| terminal::wrapped("", "", note.in_language(language)));
    notes.fold("\n".to_owned(), |page, note| format!("{page}{FAINT}{note}{FAINT:#}\n"))
}
