//! Error messages for input files.

use std::io;
use std::path::Path;

use locklab_core::i18n::{Text, did_you_mean};
use locklab_core::scenario::library;
use locklab_core::tr;

use crate::error::{CliError, describe_io_error};

pub fn not_found(name: &str) -> CliError {
    CliError::input(tr!("no file or built-in scenario named {name}", name))
        .hint(library::nearest(name).map_or_else(list_hint, did_you_mean))
}

pub fn unreadable(path: &Path, error: &io::Error) -> CliError {
    let (path, cause) = (path.display().to_string(), describe_io_error(error));
    CliError::input(tr!("cannot read {path}: {cause}", path, cause))
}

pub fn too_large(path: &Path, limit: u64) -> CliError {
    let path = path.display().to_string();
    CliError::input(tr!("{path} is too large (limit: {limit} bytes)", path, limit))
}

pub fn not_utf8(path: &str) -> CliError {
    CliError::input(tr!("{path} is not valid UTF-8", path)).hint(tr!("a lock definition must be a text file"))
}

pub fn is_directory(path: &Path) -> CliError {
    let pattern = path.join("**").join("*.toml").display().to_string();
    let path = path.display().to_string();
    CliError::input(tr!("{path} is a directory, not a scenario", path))
        .hint(tr!("to run every scenario in it: locklab run {pattern}", pattern))
}

pub fn invalid_pattern(pattern: &str, error: &glob::PatternError) -> CliError {
    let error = error.to_string();
    CliError::input(tr!("invalid glob pattern {pattern}: {error}", pattern, error))
}

pub fn no_match(pattern: &str) -> CliError {
    let hint = if pattern.starts_with("scenarios/") {
        tr!("outside the Locklab repository, use a built-in name such as expiry/gc-pause (see locklab list scenarios)")
    } else {
        list_hint()
    };
    CliError::input(tr!("no file matches {pattern}", pattern)).hint(hint)
}

pub fn multiple_scenarios() -> CliError {
    CliError::input(tr!("this command accepts only one scenario"))
}

pub fn multiple_lock_files() -> CliError {
    CliError::input(tr!("this command accepts only one lock file"))
        .hint(tr!("run it once per file; built-in locks are not limited"))
}

fn list_hint() -> Text {
    tr!("to see the built-in scenarios: locklab list scenarios")
}
