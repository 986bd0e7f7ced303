//! The scenarios inside a lesson, and the commands that run them.

use std::collections::BTreeMap;

use locklab_api::{RunSpec, ScenarioSource, parse_overrides};
use locklab_i18n::{Language, Text, tr};
use locklab_scenario::{Scenario, library};

use super::LessonError;
use super::block::{Block, BlockKind};

/// The scenarios of one lesson, by file name.
pub(super) struct Scenarios(BTreeMap<String, ScenarioSource>);

impl Scenarios {
    /// Removes the scenarios from `blocks`, and checks them.
    pub fn extract(blocks: &mut Vec<Block<'_>>) -> Result<Scenarios, LessonError> {
        let mut scenarios = BTreeMap::new();
        for block in &*blocks {
            let BlockKind::Scenario(name) = &block.kind else { continue };
            if let Err(errors) = Scenario::parse(name, block.code()) {
                return Err(LessonError::of_run(block.line + errors.main().line, errors.into()));
            }
            let source = ScenarioSource::new(name.trim_end_matches(".toml"), block.code());
            if scenarios.insert(name.clone(), source).is_some() {
                return Err(LessonError::new(block.line, tr!("the lesson already has a scenario named {name}", name)));
            }
        }
        blocks.retain(|block| !matches!(block.kind, BlockKind::Scenario(_)));
        Ok(Scenarios(scenarios))
    }

    /// Parses the `locklab run` command on this line.
    pub fn parse_command(&self, command: &str, line: usize) -> Result<RunSpec, LessonError> {
        let words = shlex::split(command).unwrap_or_default();
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let ["locklab", "run", name, options @ ..] = &words[..] else { return Err(expected_command(line)) };
        let mut spec = RunSpec::new(self.find(name, line)?);
        let mut settings = Vec::new();
        for option in options.chunks(2) {
            match *option {
                ["--lock", lock] if spec.lock.is_none() => spec.lock = Some(lock.to_owned()),
                ["--set", setting] => settings.push(setting.to_owned()),
                _ => return Err(expected_command(line)),
            }
        }
        let overrides = parse_overrides(&settings).map_err(|error| LessonError::of_run(line, error))?;
        Ok(RunSpec { overrides, ..spec })
    }

    fn find(&self, name: &str, line: usize) -> Result<ScenarioSource, LessonError> {
        match self.0.get(name) {
            Some(source) => Ok(source.clone()),
            None if name.to_lowercase().ends_with(".toml") => Err(LessonError {
                line,
                message: tr!("the lesson has no scenario named {name}", name),
                hint: Some(tr!("put it in a code block that starts with ```toml {name}", name)),
            }),
            None => ScenarioSource::built_in(name).map_err(|error| LessonError::of_run(line, error)),
        }
    }
}

pub(super) fn expected_command(line: usize) -> LessonError {
    LessonError::new(
        line,
        tr!("expected a code block with one command: `locklab run SCENARIO [--lock LOCK] [--set KEY=VALUE]...`"),
    )
}

/// Copies the built-in scenarios that a lesson runs into it, so that a teacher can change them.
pub fn with_own_scenarios(lesson: &str, language: Language) -> String {
    let mut text = lesson.to_owned();
    for built_in in library::all() {
        let command = format!("\nlocklab run {} ", built_in.name);
        if !text.contains(&command) {
            continue;
        }
        let mut scenario = built_in.scenario();
        scenario.title = Text::same(scenario.title.in_language(language));
        (scenario.question, scenario.takeaway) = Default::default();
        // A file may set the parameters of another lock only if it has an expectation for that lock.
        if scenario.lock.extra.is_empty() {
            scenario.expectations.clear();
        }
        let file = format!("{}.toml", built_in.name.replace('/', "-"));
        text = text.replace(&command, &format!("\nlocklab run {file} "));
        text += &format!("\n```toml {file}\n{}```\n", scenario.to_toml());
    }
    text
}
