//! Loads custom locks from `.lock` files. Every option that accepts a lock name also accepts such a path.
//!
//! The definition is embedded in the scenario, so searches, live runs and replay codes do not need the file.

use std::path::Path;

use locklab_core::jobs::{LoadedScenario, ScenarioSource};
use locklab_core::locks::{self, LockSpec};
use locklab_core::scenario::{self, ClientSettings, Scenario};
use locklab_core::time::Span;

use super::messages;
use crate::error::CliError;

/// Larger than the parser's size limit, so that the parser reports an oversized file.
const MAX_DEFINITION_BYTES: u64 = 1 << 20;

/// The work time in a trial run: long enough to show a renewal at half the default TTL, but shorter than that TTL.
const TRIAL_WORK: Span = Span::from_millis(5_500);

/// Returns whether a lock argument is a file path. Built-in lock names take precedence.
pub fn is_file(name: &str) -> bool {
    let path = Path::new(name);
    locks::lookup(name).is_none()
        && (path.is_file() || name.contains('/') || path.extension().is_some_and(|extension| extension == "lock"))
}

/// Reads a lock definition and validates it with a trial run.
pub fn read(name: &str) -> Result<LockSpec, CliError> {
    let path = Path::new(name);
    let text =
        String::from_utf8(super::read_bytes(path, MAX_DEFINITION_BYTES)?).map_err(|_| messages::not_utf8(name))?;
    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    // Some Windows editors write a byte order mark.
    let lock = scenario::parse_custom_lock(name, &stem, text.trim_start_matches('\u{feff}')).map_err(CliError::File)?;
    // Only the error matters: this fails if the scenario cannot use the lock.
    trial_scenario(&lock).lock(&lock.name)?;
    Ok(lock)
}

/// Returns a scenario that uses `lock` with one client and no faults.
pub fn trial_scenario(lock: &LockSpec) -> LoadedScenario {
    let mut scenario = Scenario::new(&lock.name, lock);
    scenario.add_client(ClientSettings::new("A", TRIAL_WORK));
    scenario.into()
}

/// Embeds the lock file among `locks`, if any, and replaces its path with the lock's name.
///
/// Fails if there are several files, because a scenario can contain only one custom lock.
pub fn embed(source: ScenarioSource, locks: &[String]) -> Result<(ScenarioSource, Vec<String>), CliError> {
    let files: Vec<&String> = locks.iter().filter(|name| is_file(name)).collect();
    let file = match files.as_slice() {
        [] => return Ok((source, locks.to_vec())),
        [file] => file.as_str(),
        _ => return Err(messages::multiple_lock_files()),
    };
    // Check the scenario before embedding the lock, which would shift the line numbers in its errors.
    source.parse().map_err(CliError::File)?;
    let lock = read(file)?;
    let label = format!("{} ({file})", source.label);
    let names = locks.iter().map(|name| if name == file { lock.name.to_string() } else { name.clone() }).collect();
    Ok((source.with_lock(&lock)?.with_label(label), names))
}

/// Like [`embed`], but supports several lock files by returning a copy of the scenario for each.
pub fn embed_each(source: ScenarioSource, locks: &[String]) -> Result<Vec<(ScenarioSource, Vec<String>)>, CliError> {
    if locks.iter().filter(|name| is_file(name)).count() < 2 {
        return Ok(vec![embed(source, locks)?]);
    }
    // Each file forms a group of its own, and consecutive built-in locks share a group.
    let groups = locks.chunk_by(|left, right| !is_file(left) && !is_file(right));
    groups.map(|locks| embed(source.clone(), locks)).collect()
}
