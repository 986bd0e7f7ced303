//! Reads recorded histories.

use std::fs::File;
use std::io::{self, BufRead, BufReader};
use std::path::Path;

use locklab_core::history::History;
use locklab_core::i18n::Text;
use locklab_core::tr;

use crate::error::CliError;

const MAX_HISTORY_BYTES: u64 = 256 << 20;

/// Returns whether a file starts with `{`, as a history does and a scenario cannot. Does not consume any input.
pub fn is_history(path: &Path) -> bool {
    if path == Path::new("-") {
        return starts_with_brace(io::stdin().lock());
    }
    // Reading from a named pipe would consume its contents.
    path.is_file() && File::open(path).map(BufReader::new).is_ok_and(starts_with_brace)
}

/// Reads and validates a history of at most 256 MiB. The path `-` means stdin.
pub fn read(path: &Path) -> Result<History, CliError> {
    let label = path.display().to_string();
    let invalid = |reason: Text| {
        CliError::input(tr!("invalid history in {label}: {reason}", label, reason))
            .hint(tr!("record a history with --format history"))
    };
    let text = String::from_utf8(super::read_bytes(path, MAX_HISTORY_BYTES)?).map_err(|error| {
        let position = error.utf8_error().valid_up_to() as u64 + 1;
        invalid(tr!("invalid UTF-8 at byte {position}", position))
    })?;
    History::from_jsonl(&text).map_err(|error| invalid(error.message()))
}

fn starts_with_brace(mut reader: impl BufRead) -> bool {
    let bytes = reader.fill_buf().unwrap_or_default();
    bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes).trim_ascii_start().starts_with(b"{")
}
