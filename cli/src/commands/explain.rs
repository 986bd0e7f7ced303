//! `locklab explain`: one name, explained.

use std::fmt::Write as _;
use std::path::Path;

use locklab_core::check::Property;
use locklab_core::compare::Threat;
use locklab_core::i18n::{Language, Text, did_you_mean, nearest};
use locklab_core::locks::{self, Difference, Kind, Preset};
use locklab_core::replay::Change;
use locklab_core::scenario::{Scenario, library};
use locklab_core::tr;
use locklab_core::view::{self, Highlight};

use crate::args::Topic;
use crate::catalog::{self, Entry, FaultInfo, GuardInfo};
use crate::error::{Ending, Failure};
use crate::input;
use crate::input::lock_file;
use crate::output::Output;
use crate::output::terminal::{self, FAINT, STRONG};
use locklab_core::api::LoadedScenario as Stage;
use locklab_core::api::ScenarioSource as Source;

/// Explains whatever has this name.
pub fn explain(name: &str, language: Language) -> Result<Ending, Failure> {
    let mut page = Page { language, width: terminal::width(), text: String::new() };
    page.explain(name)?;
    Output::standard().write(&page.text)?;
    Ok(Ending::AsExpected)
}

/// A lock and what stands at the resource, as the comparison names them: `fenced+fencing`.
fn mechanism(name: &str) -> Option<(&'static Kind, &'static GuardInfo)> {
    let (lock, guard) = name.split_once('+')?;
    Some((locks::find(lock).ok()?, catalog::guard(guard)?))
}

struct Page {
    language: Language,
    width: usize,
    text: String,
}

impl Page {
    fn explain(&mut self, name: &str) -> Result<(), Failure> {
        let (fault, threat) = (catalog::fault(name), name.parse::<Threat>().ok());
        if let Ok(kind) = locks::find(name) {
            self.lock(kind);
        } else if let Some(guard) = catalog::guard(&name.to_lowercase()) {
            self.guard(guard);
        } else if let Some((lock, guard)) = mechanism(name) {
            self.lock(lock);
            self.guard(guard);
        } else if let Some(property) = property(name) {
            self.property(property);
        } else if fault.is_some() || threat.is_some() {
            // Some have one name.
            fault.iter().for_each(|fault| self.fault(fault));
            threat.iter().for_each(|threat| self.threat(*threat, fault.is_some()));
        } else if let Some(scenario) = library::find(name) {
            self.scenario(scenario);
        } else if Path::new(name).extension().is_some_and(|ending| ending == "toml") {
            self.own_scenario(name)?;
        } else if lock_file::is_file(name) {
            self.own_lock(name)?;
        } else {
            let entries = named(name);
            if entries.is_empty() {
                return Err(unknown(name));
            }
            entries.iter().for_each(|(topic, entry)| self.entry(*topic, entry));
        }
        Ok(())
    }

    fn lock(&mut self, kind: &Kind) {
        self.title(&kind.name, &kind.summary);
        if let Some(preset) = locks::preset(&kind.name) {
            self.preset(preset);
        }
        self.markdown(&kind.explanation);
        self.heading(&tr!("Code", "代码"));
        self.block(&kind.code);
        if !kind.parameters.is_empty() {
            self.heading(&tr!("Parameters of its own", "它自己的参数"));
        }
        for parameter in &kind.parameters {
            let range = parameter.range.describe();
            self.point(&tr!(
                "{name}: {summary} ({range})",
                "{name}：{summary}（{range}）",
                name = parameter.name,
                summary = parameter.summary,
                range
            ));
        }
        self.played_in(|scenario| scenario.expectations.iter().any(|expected| expected.lock == kind.name));
    }

    /// What a library does otherwise than the lock that it stands on.
    fn preset(&mut self, preset: &Preset) {
        let base = preset.stands_on;
        let commands = preset.has_code_of_its_own();
        let differences = preset.differences();
        self.heading(&match (commands, differences.is_empty()) {
            (true, true) => tr!("{base} with commands of its own", "{base}，但命令是自己的", base),
            (true, false) => tr!("{base} with commands of its own, and", "{base}，但命令是自己的，并且", base),
            (false, true) => tr!("{base}, with nothing changed", "就是 {base}，什么也没改", base),
            (false, false) => tr!("{base}, but", "{base}，但", base),
        });
        for Difference { name, value, summary } in differences {
            let setting = format!("{name} = {value}");
            self.point(&match summary.en.is_empty() {
                true => Text::same(setting),
                false => tr!("{setting}: {summary}", "{setting}：{summary}", setting, summary),
            });
        }
    }

    fn guard(&mut self, guard: &GuardInfo) {
        self.title(guard.name, &guard.summary());
        self.markdown(&guard.explanation());
        let step = guard.name;
        self.played_in(|scenario| match guard.guard {
            Some(guard) => scenario.resource.guard == Some(guard),
            None => scenario.clients.iter().flat_map(|client| &client.steps).any(|done| done.to_string() == step),
        });
    }

    fn property(&mut self, property: Property) {
        let title = property.title();
        let full = Text::new(property.name(), format!("{} ({})", property.name(), title.zh));
        let name = self.localize(&full);
        self.title(&name, &property.sentence());
        self.played_in(|scenario| scenario.expectations.iter().any(|expected| expected.broken.contains(&property)));
    }

    fn fault(&mut self, fault: &FaultInfo) {
        self.title(fault.key, &fault.summary());
        self.heading(&tr!("In a scenario", "在场景中"));
        self.block(&format!("[[fault]]\n{}", fault.example));
    }

    /// A column of the comparison; below the fault of the same name, where there is one.
    fn threat(&mut self, threat: Threat, has_page: bool) {
        if !has_page {
            self.title(threat.name(), &threat.sentence());
        }
        let title = threat.title();
        self.heading(&tr!("In the comparison: {title}", "在对比中：{title}", title));
        if has_page {
            self.paragraph(&threat.sentence());
        }
        self.block(&format!("locklab compare --against {threat}"));
    }

    fn scenario(&mut self, built_in: &library::BuiltIn) {
        let Ok(scenario) = Scenario::parse(built_in.name, built_in.text) else { return };
        self.title(built_in.name, &scenario.title);
        self.paragraph(&scenario.question);
        self.heading(&tr!("File", "文件"));
        self.block(built_in.text);
        self.heading(&tr!("Run it", "运行"));
        self.block(&format!("locklab run {}", built_in.name));
    }

    /// A scenario in a file of the reader's.
    fn own_scenario(&mut self, file: &str) -> Result<(), Failure> {
        let source = input::read(Path::new(file))?;
        let scenario = Stage::new(&source, Vec::new(), &[""; 0])?.scenario;
        self.title(&scenario.name, &scenario.title);
        self.paragraph(&scenario.question);
        if let Some(listing) = &scenario.lock.listing {
            self.heading(&tr!("Its lock: {kind}", "它的锁：{kind}", kind = &*scenario.lock.kind));
            self.block(listing);
        }
        self.heading(&tr!("Play it", "运行"));
        self.block(&format!("locklab run {file}"));
        self.is_it_right(&format!("locklab explore {file}"));
        Ok(())
    }

    /// A lock of the reader's: its code, and what that sends when nothing is in its way.
    fn own_lock(&mut self, file: &str) -> Result<(), Failure> {
        let kind = lock_file::read(file)?;
        self.title(&kind.name, &kind.summary);
        self.heading(&tr!("Code", "代码"));
        self.block(&kind.code);
        let Some(plain) = library::find("basics/uncontended") else { return Ok(()) };
        let source = Source::new(plain.name, plain.text).with_lock(&kind)?;
        // Long enough to show a renewal, be it every half of the lease, and within the lease of a lock that has none.
        let work = Change { key: "A.work".to_owned(), value: "5500ms".to_owned() };
        let stage = Stage::new(&source, vec![work], &[&kind.name])?;
        let played = stage.run(&kind, stage.choices(None))?;
        if let Some(judged) = played.checked() {
            self.heading(&tr!("What it sends, with one client and no fault", "一个客户端、没有故障时它发送什么"));
            let scene = view::scene(&judged.history, Highlight::of(&judged.report, &judged.history.header));
            self.text.push_str(&view::timeline(&scene, self.language, self.width).to_string());
            if let Some(slip) = locklab_core::explain::mixed_units(&judged.history) {
                self.heading(&tr!("Is this what you mean?", "这是你的本意吗？"));
                self.paragraph(&slip);
            }
        }
        self.heading(&tr!("Play it in a scenario", "放进场景运行"));
        self.block(&format!("locklab run expiry/gc-pause --lock {file}"));
        self.is_it_right(&format!("locklab explore expiry/gc-pause --lock {file}"));
        Ok(())
    }

    /// The search, which answers what no single run can.
    fn is_it_right(&mut self, command: &str) {
        self.heading(&tr!(
            "Is it right? Search every order of events and every moment of the faults",
            "它对吗？搜索所有事件顺序和故障的每一个时刻"
        ));
        self.block(command);
    }

    fn entry(&mut self, topic: Topic, entry: &Entry) {
        let heading = self.localize(&catalog::heading(topic));
        self.title(&entry.name, &entry.summary);
        let _ = writeln!(self.text, "{FAINT}{heading}{FAINT:#}");
    }

    /// The built-in scenarios that show something.
    fn played_in(&mut self, shows: impl Fn(&Scenario) -> bool) {
        let scenarios = library::all().iter().filter_map(|built_in| Scenario::parse(built_in.name, built_in.text).ok());
        let found: Vec<Scenario> = scenarios.filter(|scenario| shows(scenario)).collect();
        if !found.is_empty() {
            self.heading(&tr!("See it in (locklab run NAME)", "可在这些场景中看到（locklab run 名字）"));
        }
        for scenario in found {
            self.point(&tr!("{name}: {title}", "{name}：{title}", name = scenario.name, title = scenario.title));
        }
    }

    /// The little of Markdown that explanations use: headings and lists.
    fn markdown(&mut self, text: &Text) {
        for line in text.in_language(self.language).to_owned().lines() {
            if let Some(heading) = line.strip_prefix("## ") {
                self.heading(&Text::same(heading));
            } else if let Some(item) = line.strip_prefix("- ") {
                self.item(item);
            } else if !line.trim().is_empty() {
                let indent = if line.starts_with(|first: char| first.is_ascii_digit()) { "   " } else { "" };
                self.fill(line, "", indent);
            }
        }
    }

    fn title(&mut self, name: &str, summary: &Text) {
        let summary = self.localize(summary);
        let _ = writeln!(self.text, "{STRONG}{name}{STRONG:#}");
        self.fill(&summary, "", "");
    }

    fn heading(&mut self, words: &Text) {
        let words = self.localize(words);
        let _ = writeln!(self.text, "\n{STRONG}{words}{STRONG:#}");
    }

    fn paragraph(&mut self, words: &Text) {
        let words = self.localize(words);
        self.fill(&words, "", "");
    }

    fn point(&mut self, words: &Text) {
        let words = self.localize(words);
        self.item(&words);
    }

    fn item(&mut self, words: &str) {
        self.fill(words, "- ", "  ");
    }

    fn block(&mut self, code: &str) {
        for line in code.trim_end().lines() {
            let _ = writeln!(self.text, "{}", format!("    {line}").trim_end());
        }
    }

    fn fill(&mut self, words: &str, first: &str, rest: &str) {
        let _ = writeln!(self.text, "{}", terminal::wrapped(first, rest, words));
    }

    fn localize(&self, text: &Text) -> String {
        text.in_language(self.language).to_owned()
    }
}

/// A property by its canonical name, or by the one that readers see.
fn property(name: &str) -> Option<Property> {
    let called = |property: &Property| property.title().zh == name || property.title().en == name;
    name.parse().ok().or_else(|| Property::ALL.into_iter().find(called))
}

/// Everything else of this name, whichever topic it belongs to.
fn named(name: &str) -> Vec<(Topic, Entry)> {
    let of = |topic: Topic| {
        let entries = catalog::entries(topic).into_iter().filter(|entry| entry.name == name);
        entries.map(move |entry| (topic, entry))
    };
    catalog::topics().flat_map(of).collect()
}

fn unknown(name: &str) -> Failure {
    let names: Vec<String> = catalog::topics()
        .flat_map(catalog::entries)
        .flat_map(|entry| entry.aliases.into_iter().chain([entry.name]))
        .collect();
    let wanted = name.to_lowercase();
    let same = names.iter().find(|candidate| **candidate == wanted).cloned();
    let near = same
        .or_else(|| library::nearest(name).map(str::to_owned))
        .or_else(|| nearest(&wanted, names.iter().map(String::as_str)).map(str::to_owned));
    Failure::input(tr!("nothing is called \"{name}\"", "没有叫 \"{name}\" 的东西", name)).hint(match near {
        Some(near) => did_you_mean(&near),
        None => tr!("all names: locklab list", "查看所有名字：locklab list"),
    })
}
