//! `NAME[+GUARD]`, by which every command names a lock.

use std::fmt;
use std::path::Path;

use locklab_core::api::{self, LoadedScenario, RunSpec, ScenarioSource};
use locklab_core::compare::LockSelector;
use locklab_core::design_review::with_protection;
use locklab_core::locks::{self, LockSpec};
use locklab_core::replay::Override;
use locklab_core::sweep::Protection;

use super::lock_file;
use crate::error::CliError;

/// A lock, and optionally the guard to use with it.
#[derive(Clone, Debug)]
pub struct LockChoice {
    /// The path of a definition, or the name of a built-in lock or of a scenario's own.
    pub name: String,
    /// The definition, if `name` is a path.
    pub custom: Option<LockSpec>,
    pub guard: Option<String>,
}

impl LockChoice {
    /// Reads the definition, if the lock is a file. Other names are checked where they are used.
    pub fn parse(text: &str) -> Result<LockChoice, CliError> {
        let (name, guard) = split(text);
        let custom = lock_file::is_file(name).then(|| lock_file::read(name)).transpose()?;
        let name = locks::lookup(name).map_or(name, |lock| &lock.name).to_owned();
        Ok(LockChoice { name, custom, guard: guard.map(str::to_lowercase) })
    }

    pub fn custom(path: &Path, lock: LockSpec) -> LockChoice {
        LockChoice { name: path.display().to_string(), custom: Some(lock), guard: None }
    }

    pub fn is_built_in(text: &str) -> bool {
        locks::lookup(split(text).0).is_some()
    }

    /// Returns whether `text` names a [lock file](lock_file::is_file), with or without a guard.
    pub fn names_file(text: &str) -> bool {
        lock_file::is_file(split(text).0)
    }

    /// Returns the lock as a comparison takes it.
    pub fn selector(&self) -> Result<LockSelector, CliError> {
        let Some(lock) = &self.custom else { return Ok(LockSelector::BuiltIn(self.to_string())) };
        let protection = self.protection(lock)?;
        Ok(LockSelector::Custom { name: lock.name.to_string(), definition: lock.source.to_string(), protection })
    }

    /// Loads a scenario for this lock. An override may set a parameter of any built-in lock among `all`.
    ///
    /// A definition is embedded in the scenario, so that searches, live runs and replay codes do not need its file.
    pub fn load(
        &self,
        source: &ScenarioSource,
        overrides: &[Override],
        all: &[LockChoice],
    ) -> Result<(LoadedScenario, LockSpec), CliError> {
        let mut source = source.clone();
        if let Some(lock) = &self.custom {
            // Check the scenario first, because the definition shifts the line numbers in its errors.
            source.parse().map_err(CliError::File)?;
            let label = format!("{} ({})", source.label, self.name);
            source = source.with_lock(lock)?.with_label(label);
        }
        let own_name = self.custom.as_ref().map_or(&*self.name, |lock| &lock.name);
        let others = all.iter().filter(|other| other.custom.is_none()).map(|other| &*other.name);
        let names: Vec<&str> = [own_name].into_iter().chain(others).collect();
        let loaded = LoadedScenario::new(&source, overrides.to_vec(), &names)?;
        let lock = loaded.lock(own_name)?;
        match self.protection(&lock)? {
            Some(protection) => Ok((with_protection(&loaded, protection, &lock)?, lock)),
            None => Ok((loaded, lock)),
        }
    }

    /// Returns the scenario with this lock, as a request.
    pub fn spec(&self, source: &ScenarioSource, overrides: &[Override]) -> Result<RunSpec, CliError> {
        let (LoadedScenario { source, overrides, .. }, lock) = self.load(source, overrides, &[])?;
        Ok(RunSpec { overrides, lock: Some(lock.name.to_string()), ..RunSpec::new(source) })
    }

    /// Returns the name of the resolved `lock`, with the guard.
    pub fn label(&self, lock: &str) -> String {
        LockChoice { name: lock.to_owned(), custom: None, guard: self.guard.clone() }.to_string()
    }

    /// Resolves the guard. Fails if it is unknown, or does not work with `lock`.
    pub fn protection(&self, lock: &LockSpec) -> Result<Option<Protection>, api::Error> {
        Ok(self.guard.as_deref().map(|guard| Protection::find(guard, lock)).transpose()?)
    }
}

impl fmt::Display for LockChoice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)?;
        self.guard.iter().try_for_each(|guard| write!(f, "+{guard}"))
    }
}

/// Splits off the guard.
fn split(text: &str) -> (&str, Option<&str>) {
    let text = text.trim();
    match text.rsplit_once('+') {
        Some((lock, guard)) if !Path::new(text).is_file() => (lock.trim(), Some(guard.trim())),
        _ => (text, None),
    }
}
