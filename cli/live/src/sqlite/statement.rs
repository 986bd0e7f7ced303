//! Runs SQLite statements and converts the results to the model's replies.

use locklab_core::wire::Reply;
use rusqlite::types::ValueRef;
use rusqlite::{Connection, ffi};

/// Executes a statement. A failure becomes an error reply with a SQLSTATE.
pub fn execute_sql(sqlite: &Connection, text: &str) -> Reply {
    run(sqlite, text).unwrap_or_else(|error| Reply::Error(format_error(&error)))
}

fn run(sqlite: &Connection, text: &str) -> rusqlite::Result<Reply> {
    let mut statement = sqlite.prepare(text)?;
    let columns = statement.column_count();
    if columns == 0 {
        let changed = statement.execute([])?;
        return Ok(if text.starts_with("CREATE") {
            Reply::Status("CREATE TABLE".into())
        } else {
            Reply::Integer(i64::try_from(changed).unwrap_or(i64::MAX))
        });
    }
    let mut rows = statement.query([])?;
    let mut result = Vec::new();
    while let Some(row) = rows.next()? {
        let values = (0..columns).map(|index| row.get_ref(index).map(value_to_reply)).collect::<Result<Vec<_>, _>>()?;
        result.push(values);
    }
    Ok(crate::sql::rows_to_reply(result))
}

pub fn value_to_reply(value: ValueRef<'_>) -> Reply {
    match value {
        ValueRef::Null => Reply::Nil,
        ValueRef::Integer(number) => Reply::Integer(number),
        ValueRef::Real(number) => Reply::bulk(number.to_string()),
        ValueRef::Text(text) | ValueRef::Blob(text) => Reply::bulk(text),
    }
}

/// Formats an error as `SQLSTATE message`, like the model.
fn format_error(error: &rusqlite::Error) -> String {
    let sqlstate = match error.sqlite_error().map(|error| error.extended_code) {
        Some(ffi::SQLITE_CONSTRAINT_UNIQUE | ffi::SQLITE_CONSTRAINT_PRIMARYKEY) => "23505",
        Some(ffi::SQLITE_CONSTRAINT_CHECK) => "23514",
        Some(ffi::SQLITE_CONSTRAINT_NOTNULL) => "23502",
        _ => "XX000",
    };
    format!("{sqlstate} {error}")
}
