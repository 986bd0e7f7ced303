//! The resolver: finds out what an argument is, and reads it. Every command uses it for its positional arguments.

use std::path::{Path, PathBuf};

use glob::MatchOptions;
use locklab_core::api::ScenarioSource;
use locklab_core::history::History;
use locklab_core::scenario::library::{self, BuiltIn};
use locklab_core::sweep::FailureMode;

use super::file::InputFile;
use super::kind::{ArgumentKind, extension};
use super::lock_choice::LockChoice;
use super::{history, lock_file, messages};
use crate::error::{CliError, collect_all};

/// An argument that has been read.
pub enum Argument {
    /// A file, a built-in name, or a folder or glob pattern of either. Never empty.
    Scenarios(Vec<ScenarioSource>),
    Lock(Box<LockChoice>),
    History(Box<History>),
    /// Something that only its own command reads.
    Other(ArgumentKind),
}

impl Argument {
    /// Resolves a name, a path, or `-` for stdin. Where that is ambiguous, it is taken for the `usual` kind.
    pub fn resolve(name: &str, usual: ArgumentKind) -> Result<Argument, CliError> {
        let path = Path::new(name);
        // Unlike `exists`, this finds a dangling symlink, which should be reported as an unreadable file.
        let is_file = name == "-" || (path.symlink_metadata().is_ok() && !path.is_dir());
        if LockChoice::is_built_in(name) || (!is_file && LockChoice::names_file(name)) {
            return Ok(Argument::Lock(Box::new(LockChoice::parse(name)?)));
        }
        if is_file {
            return read(path, usual);
        }
        let is_fault = FailureMode::select(&name.to_lowercase()).is_ok();
        if is_fault && usual == ArgumentKind::Lock {
            return Ok(Argument::Other(ArgumentKind::Fault));
        }
        match scenarios(name)? {
            sources if !sources.is_empty() => Ok(Argument::Scenarios(sources)),
            _ if is_fault => Ok(Argument::Other(ArgumentKind::Fault)),
            _ if name.starts_with("L1-") => Ok(Argument::Other(ArgumentKind::ReplayCode)),
            _ => Err(messages::not_found(name, usual)),
        }
    }

    pub fn kind(&self) -> ArgumentKind {
        match self {
            Argument::Scenarios(_) => ArgumentKind::Scenario,
            Argument::Lock(_) => ArgumentKind::Lock,
            Argument::History(_) => ArgumentKind::History,
            Argument::Other(kind) => *kind,
        }
    }
}

/// Fails if the argument is missing, or of another kind than `wanted`. A pipe is not read, and always passes.
pub fn require(path: &Path, wanted: ArgumentKind) -> Result<(), CliError> {
    let name = path.to_string_lossy();
    if path.is_file() {
        return InputFile::open_as(path, wanted).map(drop);
    }
    if path.exists() || name == "-" {
        return Ok(());
    }
    match Argument::resolve(&name, wanted) {
        Ok(argument) if argument.kind() != wanted => Err(argument.kind().misplaced(&name)),
        Ok(_) | Err(_) if wanted == ArgumentKind::ReplayCode => Ok(()),
        Ok(_) | Err(_) => path.metadata().map(drop).map_err(|error| messages::unreadable(path, &error)),
    }
}

fn read(path: &Path, usual: ArgumentKind) -> Result<Argument, CliError> {
    let mut file = InputFile::open(path)?;
    let is_toml = extension(path) == "toml";
    Ok(match file.kind()?.unwrap_or(if is_toml { ArgumentKind::Scenario } else { usual }) {
        ArgumentKind::Scenario => Argument::Scenarios(vec![file.scenario()?]),
        ArgumentKind::Lock => Argument::Lock(Box::new(LockChoice::custom(path, lock_file::parse(file)?))),
        ArgumentKind::History => Argument::History(Box::new(history::parse(file)?)),
        other => Argument::Other(other),
    })
}

/// Returns the scenarios of a folder, a glob pattern or a built-in name. Empty if `name` is none of these.
fn scenarios(name: &str) -> Result<Vec<ScenarioSource>, CliError> {
    if Path::new(name).is_dir() {
        return expand_glob(&format!("{}/**/*.toml", glob::Pattern::escape(name.trim_end_matches('/'))));
    }
    if name.contains(['*', '?', '[']) {
        return expand_glob(name);
    }
    Ok(built_in(name)?.into_iter().map(|scenario| ScenarioSource::new(scenario.name, scenario.text)).collect())
}

/// Finds built-in scenarios by their name, path in the repository, subject, folder or file stem.
fn built_in(name: &str) -> Result<Vec<&'static BuiltIn>, CliError> {
    let name = &*name.to_lowercase();
    let name = name.strip_prefix("scenarios/").map_or(name, |path| path.trim_end_matches(".toml"));
    if let Some(scenario) = library::find(name).or_else(|| library::classic_case(name)) {
        return Ok(vec![scenario]);
    }
    let folder = format!("{}/", name.trim_end_matches('/'));
    match library::with_stem(name) {
        none if none.is_empty() => Ok(library::all().iter().filter(|each| each.name.starts_with(&folder)).collect()),
        one if one.len() == 1 => Ok(one),
        several => Err(messages::ambiguous(name, &several)),
    }
}

fn expand_glob(pattern: &str) -> Result<Vec<ScenarioSource>, CliError> {
    let any_case = MatchOptions { case_sensitive: false, ..MatchOptions::new() };
    let matches = glob::glob_with(pattern, any_case).map_err(|error| messages::invalid_pattern(pattern, &error))?;
    let mut paths: Vec<PathBuf> = matches.flatten().filter(|path| path.is_file()).collect();
    if paths.is_empty() {
        return Err(messages::no_match(pattern));
    }
    paths.sort();
    collect_all(paths.iter().map(|path| InputFile::open_as(path, ArgumentKind::Scenario)?.scenario()))
}
