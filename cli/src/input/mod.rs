//! Reads command inputs. A scenario argument can be a file, a glob pattern, a built-in name, or `-` for stdin.

pub mod external;
pub mod history;
pub mod language;
pub mod lock_file;
mod messages;
pub mod options;
pub mod replay;

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use locklab_core::jobs::ScenarioSource;

use crate::error::{CliError, collect_all};

/// Larger than the parser's size limit, so that the parser reports an oversized file.
const MAX_SCENARIO_BYTES: u64 = 2 << 20;

/// Reads the scenarios for all arguments, in order. Reports every invalid argument.
pub fn read_scenarios(paths: &[PathBuf]) -> Result<Vec<ScenarioSource>, CliError> {
    Ok(collect_all(paths.iter().map(|path| resolve(path)))?.concat())
}

/// Reads the scenario for an argument. Fails if it is a pattern that matches several files.
pub fn read_scenario(path: &Path) -> Result<ScenarioSource, CliError> {
    let [source] = resolve(path)?.try_into().map_err(|_| messages::multiple_scenarios())?;
    Ok(source)
}

/// Reads and validates a scenario file.
pub fn read_scenario_file(path: &Path) -> Result<ScenarioSource, CliError> {
    let bytes = read_prefix(path, MAX_SCENARIO_BYTES)?;
    Ok(ScenarioSource::from_bytes(&scenario_name(path), &path.to_string_lossy(), &bytes)?)
}

/// Reads a file, or stdin for `-`. Fails if it is larger than `max_bytes`.
pub fn read_bytes(path: &Path, max_bytes: u64) -> Result<Vec<u8>, CliError> {
    let bytes = read_prefix(path, max_bytes + 1)?;
    if bytes.len() as u64 > max_bytes { Err(messages::too_large(path, max_bytes)) } else { Ok(bytes) }
}

/// Passes a file of any size, or stdin for `-`, to `sink` in pieces.
pub fn stream(path: &Path, sink: &mut dyn FnMut(&[u8])) -> Result<(), CliError> {
    let unreadable = |error| messages::unreadable(path, &error);
    let (mut input, mut buffer) = (open(path).map_err(unreadable)?, vec![0; 1 << 16]);
    while let length @ 1.. = input.read(&mut buffer).map_err(unreadable)? {
        sink(&buffer[..length]);
    }
    Ok(())
}

fn resolve(path: &Path) -> Result<Vec<ScenarioSource>, CliError> {
    if path.is_dir() {
        return Err(messages::is_directory(path));
    }
    // Unlike `exists`, this finds a dangling symlink, which should be reported as an unreadable file.
    if path == Path::new("-") || path.symlink_metadata().is_ok() {
        return Ok(vec![read_scenario_file(path)?]);
    }
    let name = path.to_string_lossy();
    match ScenarioSource::built_in(&name) {
        Ok(source) => Ok(vec![source]),
        Err(_) if name.contains(['*', '?', '[']) => expand_glob(&name),
        Err(_) => Err(messages::not_found(&name)),
    }
}

/// Expands a pattern that the shell passed through unchanged.
fn expand_glob(pattern: &str) -> Result<Vec<ScenarioSource>, CliError> {
    let matches = glob::glob(pattern).map_err(|error| messages::invalid_pattern(pattern, &error))?;
    let mut paths: Vec<PathBuf> = matches.flatten().filter(|path| path.is_file()).collect();
    if paths.is_empty() {
        return Err(messages::no_match(pattern));
    }
    paths.sort();
    collect_all(paths.iter().map(|path| read_scenario_file(path)))
}

fn read_prefix(path: &Path, limit: u64) -> Result<Vec<u8>, CliError> {
    let mut bytes = Vec::new();
    let result = open(path).and_then(|input| input.take(limit).read_to_end(&mut bytes));
    result.map_err(|error| messages::unreadable(path, &error))?;
    Ok(bytes)
}

fn open(path: &Path) -> io::Result<Box<dyn Read>> {
    Ok(if path == Path::new("-") { Box::new(io::stdin().lock()) } else { Box::new(File::open(path)?) })
}

fn scenario_name(path: &Path) -> String {
    if path == Path::new("-") {
        return "stdin".to_owned();
    }
    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    match path.parent().and_then(Path::file_name) {
        Some(directory) => format!("{}/{stem}", directory.to_string_lossy()),
        None => stem.into_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scenario_name_is_the_directory_and_file_stem() {
        assert_eq!(scenario_name(Path::new("scenarios/expiry/gc-pause.toml")), "expiry/gc-pause");
        assert_eq!(scenario_name(Path::new("./mine.toml")), "mine");
        assert_eq!(scenario_name(Path::new("/mine.toml")), "mine");
    }
}
