//! Writes the *drafts* of an audit: lock definitions inferred from the traffic, for `locklab review`.
//!
//! There is one for each *family*, the keys of one kind of lock. The family `order:*` gets the file `order.lock`.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use locklab_core::audit::{AuditReport, FamilyReport};
use locklab_core::i18n::{Language, Text};
use locklab_core::tr;

use crate::error::CliError;
use crate::output::note::note;
use crate::output::{overwrite, write_error, write_new};

const MAX_NAME_CHARS: usize = 60;

/// Creates the folder. Call this before a capture, so that an invalid path fails early.
pub fn prepare(dir: &Path) -> Result<(), CliError> {
    fs::create_dir_all(dir).map_err(|error| write_error(Text::same(dir.display().to_string()), &error))
}

/// Writes a new file for each family, and prints the command that reviews it. An edited draft is never replaced.
pub fn write(report: &AuditReport, dir: &Path, language: Language) -> Result<(), CliError> {
    let mut used = BTreeSet::new();
    for FamilyReport { name, draft, .. } in &report.families {
        let words: Vec<&str> =
            name.split(|char: char| !char.is_alphanumeric()).filter(|word| !word.is_empty()).collect();
        let stem: String =
            if words.is_empty() { "lock".into() } else { words.join("-").chars().take(MAX_NAME_CHARS).collect() };
        let text = draft.definition.in_language(language);
        let names =
            (1..).map(|number| if number == 1 { format!("{stem}.lock") } else { format!("{stem}-{number}.lock") });
        let path = names
            .map(|name| dir.join(name))
            .find(|path| (overwrite::check_new(path).is_ok() || has_text(path, text)) && used.insert(path.clone()))
            .expect("some name is free");
        // An earlier audit may have written the same draft.
        if !has_text(&path, text) {
            write_new(&path, text)?;
        }
        let command = draft.review_command(&path.to_string_lossy());
        let message = match draft.gaps.is_empty() {
            true => tr!("check the assumptions in the draft of {name}, then run: {command}", name, command),
            false => tr!("complete the draft of {name} as its comments say, then run: {command}", name, command),
        };
        note(&message, language);
    }
    Ok(())
}

fn has_text(path: &Path, text: &str) -> bool {
    fs::read_to_string(path).is_ok_and(|existing| existing == text)
}
