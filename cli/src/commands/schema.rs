//! `locklab schema`: prints the JSON Schema of scenario files.

use locklab_core::i18n::Language;
use locklab_core::scenario::json_schema;

use crate::error::{CliError, Exit};
use crate::output::ReportOutput;

/// Prints the schema, with descriptions in `language`.
pub fn schema(language: Language) -> Result<Exit, CliError> {
    ReportOutput::stdout().write(&json_schema(language))?;
    Ok(Exit::Success)
}
