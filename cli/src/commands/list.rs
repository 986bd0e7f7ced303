//! `locklab list`: prints the catalog.

use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use locklab_core::catalog::{Entry, Topic};
use locklab_core::i18n::{Language, Text};
use locklab_core::tr;
use locklab_core::view::document::{Document, Table};
use serde_json::{Value, json};

use crate::error::{CliError, Exit};
use crate::input::options::PlainFormat;
use crate::output::{Output, data, terminal};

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
    Output::stdout().finish(&match args.format {
        PlainFormat::Text => terminal::render(&document(topics), language),
        PlainFormat::Json => {
            data::json(&topics.iter().map(|topic| (topic.name(), json!(topic.entries()))).collect::<Value>())
        }
    })?;
    Ok(Exit::Success)
}

fn topic_parser() -> impl TypedValueParser<Value = Topic> {
    PossibleValuesParser::new(Topic::ALL.map(Topic::name))
        .map(|name| Topic::ALL.into_iter().find(|topic| topic.name() == name).expect("clap validated the name"))
}

fn document(topics: &[Topic]) -> Document {
    let mut doc = Document::default();
    for topic in topics {
        let mut table = Table::listing();
        for Entry { name, aliases, mut summary } in topic.entries() {
            if !aliases.is_empty() {
                let names = Text::list(aliases);
                summary = tr!("{summary} (aliases: {names})", summary, names);
            }
            table.row(name, [summary]);
        }
        doc.section(topic.heading(), |doc| doc.table(table));
    }
    doc
}
