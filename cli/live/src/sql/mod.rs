//! Helpers shared by the SQLite and PostgreSQL adapters.

pub mod record_ids;

use locklab_core::servers::database::ConnectionMode;
use locklab_core::sim::Plan;
use locklab_core::wire::{Command, Reply};

use crate::driver::service::ServiceKind;

/// Joins a command's arguments back into SQL text.
pub fn sql_text(command: &Command) -> String {
    let args: Vec<_> = command.args().iter().map(|arg| String::from_utf8_lossy(arg)).collect();
    args.join(" ")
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
pub fn choose_database(plan: &Plan) -> ServiceKind {
    let is_one_statement = plan.lock.is_no_op() || *plan.lock.name == *"lock-row";
    let is_direct = plan.database_settings.connection_mode == ConnectionMode::Direct;
    if is_one_statement && is_direct { ServiceKind::Sqlite } else { ServiceKind::Postgres }
}
