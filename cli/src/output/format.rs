//! Selects the output format from `--format` or from the output file's extension.

use std::path::Path;

use clap::ValueEnum;
use clap::builder::PossibleValue;
use locklab_core::api::Shard;
use locklab_core::i18n::Text;
use locklab_core::tr;

use crate::error::Failure;

/// File extensions and the formats that they imply.
const ENDINGS: [(&str, &str); 9] = [
    ("txt", "text"),
    ("json", "json"),
    ("svg", "svg"),
    ("html", "html"),
    ("htm", "html"),
    ("csv", "csv"),
    ("md", "md"),
    ("xml", "junit"),
    ("jsonl", "history"),
];

/// Returns the requested format, falling back to the one that the file extension implies and then to the default.
///
/// Fails if the extension implies a format that the command does not support.
pub fn wanted<F: ValueEnum + Default>(asked: Option<F>, file: Option<&Path>) -> Result<F, Failure> {
    if let Some(form) = asked {
        return Ok(form);
    }
    let ending = file.and_then(Path::extension).and_then(|ending| ending.to_str()).unwrap_or_default();
    match ENDINGS.iter().find(|(known, _)| ending.eq_ignore_ascii_case(known)) {
        Some((_, name)) => named(name),
        None => Ok(F::default()),
    }
}

/// Like [`wanted`], for commands that support `--shard`.
///
/// A shard is always written as JSON, so the extension is ignored and any other `--format` is an error.
pub fn of_whole<F: ValueEnum + Default>(
    asked: Option<F>,
    file: Option<&Path>,
    shard: Option<Shard>,
) -> Result<F, Failure> {
    if shard.is_none() {
        return wanted(asked, file);
    }
    match asked.map(name_of) {
        Some(name) if name != "json" => {
            Err(Failure::input(tr!("a shard cannot be written as {name}", "分片不支持 {name} 格式", name))
                .hint(tr!("pass --format to locklab merge instead", "请在 locklab merge 时指定 --format")))
        }
        _ => Ok(F::default()),
    }
}

/// Parses a format name. Fails if the command does not support the format.
pub fn named<F: ValueEnum>(name: &str) -> Result<F, Failure> {
    F::from_str(name, false).map_err(|_| {
        let known = F::value_variants().iter().filter_map(F::to_possible_value);
        let known = Text::list(known.map(|value| value_name(&value)));
        Failure::input(tr!("this report does not support the {name} format", "此报告不支持 {name} 格式", name)).hint(
            tr!(
                "supported formats: {known}; use --format or change the file extension",
                "支持的格式：{known}；请使用 --format 或更改文件扩展名",
                known
            ),
        )
    })
}

/// Returns the command-line name of a format.
pub fn name_of(form: impl ValueEnum) -> String {
    form.to_possible_value().map(|value| value_name(&value)).unwrap_or_default()
}

fn value_name(value: &PossibleValue) -> String {
    value.get_name().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input::options::{ChartFormat, ListFormat};

    #[test]
    fn the_ending_decides_unless_the_form_was_named() {
        let file = |name: &'static str| Some(Path::new(name));
        assert_eq!(wanted::<ChartFormat>(None, file("a.SVG")).unwrap(), ChartFormat::Svg);
        assert_eq!(wanted(Some(ChartFormat::Text), file("a.svg")).unwrap(), ChartFormat::Text);
        assert_eq!(wanted::<ChartFormat>(None, file("a.log")).unwrap(), ChartFormat::Text);
        assert_eq!(wanted::<ChartFormat>(None, None).unwrap(), ChartFormat::Text);
    }

    #[test]
    fn a_form_that_a_report_does_not_have_is_refused() {
        assert_eq!(wanted::<ListFormat>(None, Some(Path::new("a.svg"))).unwrap_err().code(), 2);
    }
}
//@ ENDINGS EXTENSIONS, ending extension, wanted resolve, of_whole resolve_sharded, named parse, asked requested, form format, the_ending_decides_unless_the_form_was_named explicit_format_overrides_the_extension, a_form_that_a_report_does_not_have_is_refused unsupported_format_is_rejected
