//! What is to be played: a scenario, a lock, changes and choices. It is what the address bar holds.

use std::rc::Rc;

use locklab_core::history::History;
use locklab_core::locks::Kind;
use locklab_core::replay::{Address, Change, Check, ChoicesAddress, ScenarioAddress};
use locklab_core::scenario::library::{self, BuiltIn};
use locklab_core::scenario::{self, Scenario};
use locklab_core::sim::{self, Unplayable};
use locklab_core::tr;

use super::Trouble;

/// The name of a scenario that a reader has pasted over another.
const PASTED: &str = "scenario";

/// What is to be played.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Piece {
    /// The scenario, before the changes.
    pub source: Source,
    /// The lock's name.
    pub lock: String,
    /// Parameters that differ from the scenario's; one a key.
    pub changes: Vec<Change>,
    /// The choices; `None`: the scenario's own.
    pub choices: Option<ChoicesAddress>,
}

/// Where a scenario comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// From the library.
    BuiltIn(&'static BuiltIn),
    /// None: a history that the reader opened, which is not played but told.
    Recorded {
        /// The file's name.
        name: String,
        /// What happened.
        history: Rc<History>,
    },
    /// From the reader.
    Own {
        /// Its name.
        name: String,
        /// Its text.
        text: String,
    },
}

impl Source {
    /// Its name, such as `expiry/gc-pause`.
    pub fn name(&self) -> &str {
        match self {
            Source::BuiltIn(scenario) => scenario.name,
            Source::Own { name, .. } | Source::Recorded { name, .. } => name,
        }
    }

    /// Its text.
    pub fn text(&self) -> &str {
        match self {
            Source::BuiltIn(scenario) => scenario.text,
            Source::Own { text, .. } => text,
            Source::Recorded { .. } => "",
        }
    }

    /// How an address names it; `None`: no address can.
    pub fn address(&self) -> Option<ScenarioAddress> {
        match self {
            Source::BuiltIn(scenario) => Some(ScenarioAddress::built_in(scenario.name, scenario.text)),
            Source::Own { name, text } => Some(ScenarioAddress::of(name, text)),
            Source::Recorded { .. } => None,
        }
    }
}

impl Piece {
    /// A scenario with the lock that it is about.
    ///
    /// # Errors
    /// The scenario is wrong.
    pub fn of(source: Source) -> Result<Piece, Trouble> {
        let scenario = Scenario::parse(source.name(), source.text())?;
        Ok(Piece { source, lock: scenario.lock.kind.to_string(), changes: Vec::new(), choices: None })
    }

    /// The piece of an address, what its history amounted to, and what to say where its scenario has changed since.
    ///
    /// # Errors
    /// The text is no address, or its scenario is not here.
    pub fn at(address: &str) -> Result<(Piece, Check, Option<Trouble>), Trouble> {
        let Address { scenario, lock, changes, choices, check } = address.parse()?;
        let (source, changed) = match scenario {
            ScenarioAddress::BuiltIn { name, check } => {
                let found = library::find(&name).ok_or_else(|| Trouble::no_scenario(&name))?;
                let changed = (Check::of(found.text) != check).then(|| Trouble::scenario_changed(&name));
                (Source::BuiltIn(found), changed)
            }
            ScenarioAddress::Inside { name, text } => (Source::Own { name, text }, None),
            ScenarioAddress::File { path, .. } => return Err(Trouble::in_a_file(&path)),
        };
        Ok((Piece { source, lock, changes, choices: Some(choices) }, check, changed))
    }

    /// The piece with one more change, in place of an older one of the same key.
    pub fn changed(mut self, change: Change) -> Piece {
        self.changes.retain(|other| other.key != change.key);
        self.changes.push(change);
        self
    }

    /// The piece with another text of its scenario. Where it is played with the lock that the scenario is about, it follows the text. A text that
    /// has another title and another question at once is no version of the one before, and has a name of its own.
    ///
    /// # Errors
    /// The text is wrong.
    pub fn with_text(&self, text: &str, before: &Scenario) -> Result<Piece, Trouble> {
        let scenario = Scenario::parse(self.source.name(), text)?;
        let is_another = scenario.title != before.title && scenario.question != before.question;
        let name = if is_another { PASTED } else { self.source.name() };
        let built_in = library::all().iter().find(|scenario| scenario.text == text);
        let own = || Source::Own { name: name.to_owned(), text: text.to_owned() };
        let source = built_in.map_or_else(own, Source::BuiltIn);
        let lock = if *self.lock == *before.lock.kind { scenario.lock.kind.to_string() } else { self.lock.clone() };
        Ok(Piece { source, lock, changes: Vec::new(), choices: self.choices.clone() })
    }

    /// The piece without changes; a built-in scenario as it was. What a search has chosen was chosen for the changed one.
    pub fn restored(&self) -> Piece {
        let source = library::find(self.source.name()).map_or_else(|| self.source.clone(), Source::BuiltIn);
        let choices = self.choices.clone().filter(|choices| !matches!(choices, ChoicesAddress::Taken(_)));
        Piece { source, changes: Vec::new(), choices, ..self.clone() }
    }

    /// The scenario's text with the changes.
    ///
    /// # Errors
    /// A change names nothing.
    pub fn text(&self) -> Result<String, Trouble> {
        let mut text = self.source.text().to_owned();
        for Change { key, value } in &self.changes {
            text = scenario::set(&text, &format!("{key}={value}"))?;
        }
        Ok(text)
    }

    /// Reads its text: the scenario, and the lock that plays in it, the scenario's own listing or one that Locklab brings. The values have to suit this one.
    ///
    /// # Errors
    /// The text is wrong, no lock has this name, or the scenario's own is none.
    pub fn read(&self, text: &str) -> Result<(Scenario, Kind), Trouble> {
        let scenario = Scenario::parse_for(self.source.name(), text, &[&self.lock])?;
        let kind = sim::kind(&scenario, &self.lock);
        let kind = kind.map_err(|Unplayable { message, hint }| Trouble::Said { message, hint })?;
        Ok((scenario, kind))
    }

    /// The choices that it begins with.
    pub fn choices(&self, scenario: &Scenario) -> ChoicesAddress {
        let own = || scenario.seed.map_or(ChoicesAddress::Defaults, ChoicesAddress::Seed);
        self.choices.clone().unwrap_or_else(own)
    }
}

impl Trouble {
    pub(super) fn no_scenario(name: &str) -> Trouble {
        Trouble::Said {
            message: tr!("there is no built-in scenario {name}", "没有内置场景 {name}", name),
            hint: Some(tr!("the link may be from another version of Locklab", "这个链接可能来自其他版本的 Locklab")),
        }
    }

    pub(super) fn unreadable(why: &str) -> Trouble {
        Trouble::Said {
            message: tr!("this lesson cannot be read: {why}", "这一课无法读取：{why}", why), hint: None
        }
    }

    /// What was typed into a field is a length of time but for its unit.
    pub(super) fn no_unit(value: &str) -> Trouble {
        Trouble::Said {
            message: tr!("{value} has no unit", "{value} 没有单位", value),
            hint: Some(tr!("add a unit: {value}s", "请加上单位：{value}s", value)),
        }
    }

    /// The text must be mended first.
    pub(super) fn unmended() -> Trouble {
        Trouble::Said {
            message: tr!(
                "the scenario's text has a mistake in it, so nothing else is changed",
                "场景文本中有错误，因此其他改动没有生效"
            ),
            hint: Some(tr!("mend the text below, or restore it", "请先改正下方的文本，或将其还原")),
        }
    }

    fn scenario_changed(name: &str) -> Trouble {
        let message =
            tr!("the scenario {name} has changed since this link was made", "场景 {name} 在生成这个链接之后改过", name);
        Trouble::Said { message, hint: None }
    }

    fn in_a_file(path: &str) -> Trouble {
        Trouble::Said {
            message: tr!(
                "the scenario of this link was too large for it, and is in the file {path}",
                "这个链接的场景太大，放在文件 {path} 里",
                path
            ),
            hint: Some(tr!("open it with: locklab replay", "请用 locklab replay 打开")),
        }
    }

    /// A link opens another run than it did.
    pub(super) fn another_run() -> Trouble {
        let message = tr!(
            "this is not the run that the link was made from: Locklab's models have changed since",
            "这次运行与生成链接时的不同：Locklab 的模型在那之后改过"
        );
        Trouble::Said { message, hint: None }
    }
}
