//! Helpers shared by the SQLite and PostgreSQL adapters.

pub mod record_ids;

use locklab_core::servers::database::Access;
use locklab_core::sim::Plan;
use locklab_core::wire::{Command, Reply};

use crate::driver::service::Kind;

/// Joins a command's arguments back into SQL text.
pub fn text_of(command: &Command) -> String {
    let words: Vec<_> = command.words().iter().map(|word| String::from_utf8_lossy(word)).collect();
    words.join(" ")
}

/// Converts a result set to the model's format: nil, a single value, a single row or an array of rows.
pub fn rows_to_reply(rows: Vec<Vec<Reply>>) -> Reply {
    let flatten = |mut items: Vec<Reply>| if items.len() == 1 { items.remove(0) } else { Reply::Array(items) };
    if rows.is_empty() { Reply::Nil } else { flatten(rows.into_iter().map(flatten).collect()) }
}

/// Chooses the local database for a plan.
///
/// The bundled SQLite handles single-statement techniques: unique keys, version columns and conditional updates. Lock
/// waits, transactions and poolers need PostgreSQL.
pub fn which(plan: &Plan) -> Kind {
    let is_one_statement = plan.kind.asks_nobody() || *plan.kind.name == *"lock-row";
    let is_direct = plan.database_settings.access == Access::Direct;
    if is_one_statement && is_direct { Kind::Sqlite } else { Kind::PostgreSql }
}
//@ text_of sql_text, words args, word arg, which choose_database
