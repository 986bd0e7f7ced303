//! `locklab shrink`: the smallest run that still breaks the same property.

mod args;
pub use args::ShrinkArguments;

use std::fmt::Write as _;

use locklab_core::check::Property;
use locklab_core::explore::shrink::{Case, CaseChoices, NotBroken, Shrink, with_expected};
use locklab_core::history::History;
use locklab_core::i18n::{Language, Text};
use locklab_core::locks::Kind;
use locklab_core::replay::{Address, ChoicesAddress};
use locklab_core::scenario::library;
use locklab_core::tr;

use crate::error::{Ending, Failure};
use crate::input;
use crate::input::history;
use crate::input::lock_file;
use crate::input::replay;
use crate::jobs::interrupt::Interrupt;
use crate::jobs::query;
use crate::output::Output;
use crate::output::progress::ProgressLine;
use crate::output::report;
use crate::output::terminal::{self, FAINT, STRONG};
use locklab_core::api::ScenarioSource as Source;
use locklab_core::api::{self, LoadedScenario as Stage, RunResult as Played};

/// A run that has been shrunk.
#[derive(Debug)]
pub struct Shrunk {
    /// What it still breaks.
    pub property: Property,
    /// The scenario of the smallest run.
    pub text: String,
    /// The smallest run, played.
    pub played: Played,
    /// How many runs were tried.
    pub tries: u64,
    /// Whether nothing more can be left out; else somebody asked for the end.
    pub is_smallest: bool,
}

/// A run as it was named.
struct Broken {
    source: Source,
    stage: Stage,
    lock: Kind,
    choices: ChoicesAddress,
    /// What it is known to break; `None`: what comes out when it is played.
    property: Option<Property>,
}

/// Shrinks and reports.
pub fn shrink(arguments: &ShrinkArguments, language: Language) -> Result<Ending, Failure> {
    let interrupt = Interrupt::listen();
    let mut output = Output::to(arguments.output.as_deref())?;
    let broken = broken(arguments)?;
    let property = match (&arguments.property, broken.property) {
        (Some(name), _) => query::properties(std::slice::from_ref(name), &[])?[0],
        (None, Some(property)) => property,
        (None, None) => {
            let played = broken.stage.run(&broken.lock, broken.choices.clone())?;
            let first = played.checked().and_then(|judged| judged.report.broken().next());
            first.ok_or_else(|| nothing_broken(&broken.lock))?
        }
    };
    let choices = match broken.choices {
        ChoicesAddress::Defaults => CaseChoices::Taken(Vec::new()),
        ChoicesAddress::Seed(seed) => CaseChoices::Seed(seed),
        ChoicesAddress::Taken(taken) => CaseChoices::Taken(taken),
    };
    let case = Case { text: broken.stage.text().to_owned(), choices };
    let mut line = ProgressLine::new(language);
    let goes_on = || !interrupt.is_asked();
    let shrunk = shrunk(&broken.source.name, &broken.lock, property, &case, &goes_on, &mut line)?;
    drop(line);
    if arguments.output.is_some() {
        if !shrunk.plays_by_default() {
            let words = tr!(
                "this run breaks by its choices of order, which no scenario holds: play it with locklab replay {address}",
                "这次运行的破坏取决于事件顺序的选择，场景文件里写不下：请用 locklab replay {address} 重放",
                address = shrunk.played.replay_code().map(|address| address.to_string()).unwrap_or_default()
            );
            crate::output::note::note(&words, language);
        }
        output.write(&shrunk.text)?;
    } else {
        output.write(&page(&shrunk, language))?;
    }
    output.finish()?;
    Ok(if shrunk.is_smallest { Ending::AsExpected } else { Ending::NotAsExpected })
}

/// Shrinks one broken run, until nothing more can be left out or it is not to go on. Its scenario expects whatever it breaks by itself.
pub fn shrunk(
    name: &str,
    lock: &Kind,
    property: Property,
    case: &Case,
    goes_on: &dyn Fn() -> bool,
    line: &mut ProgressLine,
) -> Result<Shrunk, Failure> {
    let mut shrink = Shrink::new(name, lock.clone(), property, case).map_err(|error| match error {
        NotBroken::Holds => not_broken(lock, property),
        NotBroken::NotPlayed => nothing_broken(lock),
    })?;
    let mut is_smallest = false;
    while !is_smallest && goes_on() {
        is_smallest = !shrink.advance(1);
        line.show(|| tr!("{tries} smaller runs tried", "已尝试 {tries} 次更小的运行", tries = shrink.tries()));
    }
    let Case { text, choices } = shrink.best().clone();
    let choices = match choices {
        CaseChoices::Seed(seed) => ChoicesAddress::Seed(seed),
        CaseChoices::Taken(taken) if taken.is_empty() => ChoicesAddress::Defaults,
        CaseChoices::Taken(taken) => ChoicesAddress::Taken(taken),
    };
    let play = |text: &str, choices: ChoicesAddress| {
        let source = Source::new(name, text);
        Stage::new(&source, Vec::new(), &[&lock.name])?.run(lock, choices).map_err(Failure::from)
    };
    let alone = play(&text, ChoicesAddress::Defaults)?;
    let expected = alone.checked().and_then(|judged| {
        with_expected(&text, &lock.name, &judged.report.broken().collect::<Vec<_>>(), &judged.history)
    });
    let text = expected.unwrap_or(text);
    // What it is expected to break was written by nobody but this search.
    let played = play(&text, choices)?.without_expectation();
    Ok(Shrunk { property, played, text, tries: shrink.tries(), is_smallest })
}

impl Shrunk {
    /// Whether its scenario alone plays the run, with every default choice.
    fn plays_by_default(&self) -> bool {
        self.played.replay_code().is_none_or(|address| address.choices == ChoicesAddress::Defaults)
    }
}

/// The smallest run told: its story, its scenario, its address.
pub fn page(shrunk: &Shrunk, language: Language) -> String {
    let say = |text: Text| text.in_language(language).to_owned();
    let mut page = String::new();
    let heading = tr!(
        "The smallest run that still breaks {property}",
        "仍然破坏“{property}”的最小运行",
        property = shrunk.property.called()
    );
    let _ = writeln!(page, "{STRONG}{}{STRONG:#}", say(heading));
    page.push_str(&report::story(&shrunk.played, language));
    let _ = writeln!(page, "\n{STRONG}{}{STRONG:#}", say(tr!("Its scenario", "它的场景")));
    for line in shrunk.text.trim().lines() {
        let _ = writeln!(page, "{}", format!("    {line}").trim_end());
    }
    if !shrunk.plays_by_default() {
        let words = tr!(
            "The run breaks by its choices of order, which no scenario holds: only its address plays it.",
            "这次运行的破坏取决于事件顺序的选择，场景里写不下：只有它的地址能重放。"
        );
        let _ = writeln!(page, "\n{}", terminal::wrapped("", "", &say(words)));
    }
    if let Some(address) = shrunk.played.replay_code() {
        let _ = writeln!(page, "\n    locklab replay {address}");
    }
    let effort = match shrunk.is_smallest {
        true => tr!(
            "{tries} smaller runs tried; nothing more can be left out or shortened alone",
            "尝试了 {tries} 次更小的运行；再单独去掉或缩短任何一处都不会被破坏",
            tries = shrunk.tries
        ),
        false => tr!(
            "ended after {tries} smaller runs: it may become smaller still",
            "尝试了 {tries} 次更小的运行后停止：也许还能更小",
            tries = shrunk.tries
        ),
    };
    let _ = writeln!(page, "{FAINT}{}{FAINT:#}", say(effort));
    page
}

/// The run that was named: by its address, by a recorded history, by its scenario.
fn broken(arguments: &ShrinkArguments) -> Result<Broken, Failure> {
    let shown = arguments.run.display().to_string();
    if shown.starts_with("L1-") {
        let (spec, address): (_, Address) = replay::load(&shown, Language::English)?;
        let source = spec.scenario;
        let stage = Stage::new(&source, address.changes, &[&address.lock])?;
        let lock = stage.lock(&address.lock)?;
        return Ok(Broken { source, stage, lock, choices: address.choices, property: None });
    }
    if history::is_history(&arguments.run) {
        return recorded(&history::read(&arguments.run)?, arguments);
    }
    let changes = api::parse_overrides(&arguments.settings)?;
    let (source, lock) = lock_file::settled_one(input::one(&arguments.run)?, arguments.lock.as_ref())?;
    let stage = Stage::new(&source, changes, lock.as_slice())?;
    let lock = stage.lock(lock.as_deref().unwrap_or(&stage.scenario.lock.kind))?;
    let choices = stage.choices(arguments.seed);
    Ok(Broken { source, stage, lock, choices, property: None })
}

/// A recorded run: its scenario is played again in the simulator, which must break what the record broke.
fn recorded(history: &History, arguments: &ShrinkArguments) -> Result<Broken, Failure> {
    let name = &history.header.scenario;
    let found = library::find(name).ok_or_else(|| {
        Failure::input(tr!(
            "the history is of the scenario {name}, which is not built in",
            "这份历史记录的场景 {name} 不是内置场景",
            name
        ))
        .hint(tr!(
            "a history does not hold its scenario: name the file, locklab shrink FILE --lock {lock}, with the --set and --seed of the run",
            "历史记录不包含场景本身：请写场景文件，locklab shrink 文件 --lock {lock}，并带上当时的 --set 和 --seed",
            lock = &*history.header.lock
        ))
    })?;
    let source = Source::new(found.name, found.text);
    let changes = api::parse_overrides(&arguments.settings)?;
    let stage = Stage::new(&source, changes, &[&history.header.lock])?;
    let lock = stage.lock(&history.header.lock)?;
    let recorded = Played::from_history(history.clone());
    let property = recorded.checked().and_then(|judged| judged.report.broken().next());
    let property = property.ok_or_else(|| nothing_broken(&lock))?;
    let choices = stage.choices(arguments.seed);
    Ok(Broken { source, stage, lock, choices, property: Some(property) })
}

fn nothing_broken(lock: &Kind) -> Failure {
    Failure::input(tr!(
        "the run with the lock {lock} breaks nothing",
        "使用锁 {lock} 的这次运行没有破坏任何性质",
        lock = &*lock.name
    ))
    .hint(tr!(
        "name another lock with --lock, or let locklab explore find a run that breaks",
        "用 --lock 换一把锁，或用 locklab explore 找出会破坏的运行"
    ))
}

fn not_broken(lock: &Kind, property: Property) -> Failure {
    let (name, lock) = (property.called(), &*lock.name);
    Failure::input(tr!(
        "played in the simulator, the run with the lock {lock} does not break {name}",
        "在模拟器里，使用锁 {lock} 的这次运行没有破坏“{name}”",
        lock,
        name
    ))
    .hint(tr!(
        "a run with a seed or changed values needs the same --seed and --set",
        "如果当时用了种子或改过场景，请带上同样的 --seed 和 --set"
    ))
}
