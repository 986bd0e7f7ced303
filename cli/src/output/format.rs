//! Selects the output format from `--format` or from the output file's extension.

use std::path::{Path, PathBuf};

use clap::ValueEnum;
use clap::builder::PossibleValue;
use locklab_core::i18n::Text;
use locklab_core::jobs::Shard;
use locklab_core::tr;

use super::ReportOutput;
use crate::error::CliError;

/// File extensions and the formats that they imply.
const EXTENSIONS: [(&str, &str); 10] = [
    ("txt", "text"),
    ("json", "json"),
    ("svg", "svg"),
    ("html", "html"),
    ("htm", "html"),
    ("csv", "csv"),
    ("md", "md"),
    ("mmd", "mermaid"),
    ("xml", "junit"),
    ("jsonl", "history"),
];

/// Returns the requested format, falling back to the one that the file extension implies and then to the default.
///
/// Fails if the extension implies a format that the command does not support.
pub fn resolve<F: ValueEnum + Default>(requested: Option<F>, file: Option<&Path>) -> Result<F, CliError> {
    if let Some(format) = requested {
        return Ok(format);
    }
    let extension = file.and_then(Path::extension).and_then(|extension| extension.to_str()).unwrap_or_default();
    match EXTENSIONS.iter().find(|(candidate, _)| extension.eq_ignore_ascii_case(candidate)) {
        Some((_, name)) => parse(name),
        None => Ok(F::default()),
    }
}

/// Returns each output file with its format. If there are no `files` and `defaults_to_stdout` is set, the only output
/// is stdout, whose path is `None`.
///
/// Each file is opened and closed again, so that a bad path fails early, and a killed command leaves no temporary file.
pub fn resolve_all<F: ValueEnum + Default + Copy>(
    requested: Option<F>,
    files: &[PathBuf],
    defaults_to_stdout: bool,
) -> Result<Vec<(Option<&Path>, F)>, CliError> {
    let stdout = if files.is_empty() && defaults_to_stdout { vec![None] } else { Vec::new() };
    let paths = files.iter().map(|path| Some(path.as_path())).chain(stdout);
    let outputs = paths.map(|path| Ok((path, resolve(requested, path)?))).collect::<Result<_, CliError>>()?;
    // Skip named pipes and devices: opening one can block, and closing it ends its reader's input.
    let is_regular = |path: &&PathBuf| path.is_file() || path.is_dir() || !path.exists();
    files.iter().filter(is_regular).try_for_each(|path| ReportOutput::create(Some(path)).map(drop))?;
    Ok(outputs)
}

/// Like [`resolve`], for commands that support `--shard`.
///
/// A shard is always written as JSON, so the extension is ignored and any other `--format` is an error.
pub fn resolve_sharded<F: ValueEnum + Default>(
    requested: Option<F>,
    file: Option<&Path>,
    shard: Option<Shard>,
) -> Result<F, CliError> {
    if shard.is_none() {
        return resolve(requested, file);
    }
    match requested.map(name_of) {
        Some(name) if name != "json" => Err(CliError::input(tr!("a shard cannot be written as {name}", name))
            .hint(tr!("pass --format to locklab merge instead"))),
        _ => Ok(F::default()),
    }
}

/// Parses a format name. Fails if the command does not support the format.
pub fn parse<F: ValueEnum>(name: &str) -> Result<F, CliError> {
    F::from_str(name, false).map_err(|_| {
        let supported = F::value_variants().iter().filter_map(F::to_possible_value);
        let supported = Text::list(supported.map(|value| value_name(&value)));
        CliError::input(tr!("this report does not support the {name} format", name))
            .hint(tr!("supported formats: {supported}; use --format or change the file extension", supported))
    })
}

/// Returns the command-line name of a format.
pub fn name_of(format: impl ValueEnum) -> String {
    format.to_possible_value().map(|value| value_name(&value)).unwrap_or_default()
}

fn value_name(value: &PossibleValue) -> String {
    value.get_name().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input::options::{Format, PlainFormat};

    #[test]
    fn explicit_format_overrides_the_extension() {
        let file = |name: &'static str| Some(Path::new(name));
        assert_eq!(resolve::<Format>(None, file("a.SVG")).unwrap(), Format::Svg);
        assert_eq!(resolve(Some(Format::Text), file("a.svg")).unwrap(), Format::Text);
        assert_eq!(resolve::<Format>(None, file("a.log")).unwrap(), Format::Text);
        assert_eq!(resolve::<Format>(None, None).unwrap(), Format::Text);
    }

    #[test]
    fn unsupported_format_is_rejected() {
        assert_eq!(resolve::<PlainFormat>(None, Some(Path::new("a.svg"))).unwrap_err().exit_code(), 2);
    }
}
