//! Error messages of `locklab merge`.

use locklab_core::i18n::Text;
use locklab_core::tr;
use serde_json::error::Category;

use crate::error::CliError;

pub fn malformed(path: &str, error: &serde_json::Error) -> CliError {
    let problem = match error.classify() {
        Category::Data => tr!("missing or invalid field"),
        Category::Eof => tr!("unexpected end of file"),
        Category::Syntax | Category::Io => tr!("invalid JSON"),
    };
    let (line, column) = (error.line() as u64, error.column() as u64);
    not_a_shard(path, tr!("{problem} (line {line}, column {column})", problem, line, column))
}

pub fn unsupported_version(path: &str, actual: u32, expected: u32) -> CliError {
    not_a_shard(path, tr!("format version {actual}, expected {expected}", actual, expected))
}

pub fn index_out_of_range(path: &str) -> CliError {
    not_a_shard(path, tr!("the shard number is out of range"))
}

fn not_a_shard(path: &str, reason: Text) -> CliError {
    CliError::input(tr!("{path} is not a valid shard file: {reason}", path, reason))
        .hint(tr!("explore and compare write shard files with --shard I/N -o FILE"))
}

pub fn checksum_mismatch(path: &str) -> CliError {
    CliError::input(tr!("{path} is corrupt: checksum mismatch", path)).hint(tr!("rerun this shard"))
}

pub fn conflicting_results(shard: u32) -> CliError {
    CliError::input(tr!("two files have different results for shard {shard}", shard))
}

pub fn missing_shards(indices: &[u32], count: u32) -> CliError {
    let names: Vec<String> = indices.iter().map(|index| format!("{index}/{count}")).collect();
    CliError::input(tr!("missing shards: {names}", names = Text::list(&names)))
        .hint(tr!("run the same command with --shard {first}", first = names[0]))
}

pub fn stopped_too_early(index: u32, count: u32) -> CliError {
    let shard = format!("{index}/{count}");
    CliError::input(tr!("shard {shard} was stopped before it reached its own part of the search", shard))
        .hint(tr!("run it again with --shard {shard}, and a higher --timeout if that stopped it", shard))
}
