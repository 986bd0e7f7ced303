//! `locklab list`: prints the catalog.

use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use locklab_core::catalog::{Entry, Topic};
use locklab_core::i18n::{Language, Text};
use locklab_core::tr;
use serde_json::{Value, json};

use crate::error::{CliError, Exit};
use crate::input::options::PlainFormat;
use crate::output::Output;
use crate::output::document::Document;

/// Arguments of `locklab list`.
#[derive(Debug, Args)]
pub struct ListArgs {
    /// List only this topic.
    #[arg(value_parser = topic_parser())]
    topic: Option<Topic>,
    /// Output format.
    #[arg(long, value_enum, default_value_t)]
    format: PlainFormat,
}

/// Lists the selected topic, or all topics.
pub fn list(args: &ListArgs, language: Language) -> Result<Exit, CliError> {
    let topics = if args.topic.is_some() { args.topic.as_slice() } else { &Topic::ALL };
    let text = match args.format {
        PlainFormat::Text => render_text(topics, language),
        PlainFormat::Json => {
            let lists: Value = topics.iter().map(|topic| (topic.name(), json!(topic.entries()))).collect();
            format!("{lists:#}\n")
        }
    };
    Output::stdout().write(&text)?;
    Ok(Exit::Success)
}

fn topic_parser() -> impl TypedValueParser<Value = Topic> {
    PossibleValuesParser::new(Topic::ALL.map(Topic::name))
        .map(|name| Topic::ALL.into_iter().find(|topic| topic.name() == name).expect("clap validated the name"))
}

fn render_text(topics: &[Topic], language: Language) -> String {
    let mut doc = Document::new(language);
    for topic in topics {
        doc.heading(&topic.heading());
        let entries = topic.entries();
        let width = entries.iter().map(|entry| entry.name.len()).max().unwrap_or(0);
        for Entry { name, aliases, mut summary } in entries {
            if !aliases.is_empty() {
                let names = Text::list(aliases);
                summary = tr!("{summary} (aliases: {names})", "{summary}（别名：{names}）", summary, names);
            }
            doc.item(&format!("  {name:<width$}  "), &summary);
        }
    }
    doc.finish()
}
