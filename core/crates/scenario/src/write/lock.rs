//! Writes the `[lock]` table.

use locklab_history::time::Span;
use locklab_locks::LockParameter;

use super::table::{Table, keyword};
use crate::parse::lock::TOKEN_FORMATS;
use crate::{ClientSettings, LockSettings, Scenario};

const CELL: &str = "{cell}";

/// The way in which a file declares the lock keys.
pub(crate) enum KeySyntax {
    /// `key = "order:{cell}"`: one key, or one for each cell. Steps do not name it.
    Template(String),
    /// `keys = ["a", "b"]`: each step names its key.
    List,
}

impl KeySyntax {
    pub fn new(scenario: &Scenario) -> KeySyntax {
        match &scenario.lock.keys[..] {
            [key] => KeySyntax::Template(key.to_string()),
            _ => per_cell_template(scenario).map_or(KeySyntax::List, KeySyntax::Template),
        }
    }
}

/// Returns the template that gives each cell its key, if every client locks only the key of its own cell.
fn per_cell_template(scenario: &Scenario) -> Option<String> {
    let Scenario { lock, clients, .. } = scenario;
    let locks_own_cell = |client: &ClientSettings| client.locks.iter().all(|(lock, _)| lock.0 == client.cell.0);
    if !clients.iter().all(locks_own_cell) {
        return None;
    }
    // The first cell's name may occur in its key more than once. Try replacing each occurrence, and then all of them.
    let (key, cell) = (lock.keys.first()?, scenario.cells().next()?.0);
    let templates = key.match_indices(&**cell).map(|(at, _)| [&key[..at], CELL, &key[at + cell.len()..]].concat());
    templates.chain([key.replace(&**cell, CELL)]).find(|template| {
        scenario.cells().map(|(cell, _)| template.replace(CELL, cell)).eq(lock.keys.iter().map(ToString::to_string))
    })
}

/// Builds the table.
pub(super) fn lock(lock: &LockSettings, keys: &KeySyntax) -> Table {
    let mut table = Table::default();
    table.add("kind", &lock.kind);
    match keys {
        KeySyntax::Template(key) => table.add_with_default("key", key.as_str(), LockSettings::DEFAULT_KEY),
        KeySyntax::List => table.add("keys", &lock.keys),
    }
    let stated = lock.stated();
    table.add_entry("ttl", lock.ttl, stated.ttl.is_none());
    table.add_entry("retry", lock.retry, stated.retry.is_none());
    table.add_with_default("backoff", lock.backoff, Span::ZERO);
    table.add_entry("jitter", lock.jitter, stated.jitter.is_none());
    table.add_some("timeout", stated.timeout.flatten());
    table.add_some("token", stated.token.map(|token| keyword(&TOKEN_FORMATS, &token)));
    let connection = lock.connection;
    table.add_some("read_timeout", connection.read_timeout.map(time_limit));
    table.add_some("reconnects", connection.reconnects);
    table.add_some("resends", connection.resends);
    table.add_some("reconnect_delay", connection.reconnect_delay);
    for (name, value) in &lock.extra {
        match value {
            LockParameter::Bool(flag) => table.add(name, flag),
            LockParameter::Integer(number) => table.add(name, number),
            LockParameter::Span(span) => table.add(name, span),
            LockParameter::Keyword(word) => table.add(name, word),
        }
    }
    table.add_some("definition", lock.definition.as_ref());
    table
}

/// Formats the limit of a wait.
pub(super) fn time_limit(limit: Option<Span>) -> String {
    limit.map_or_else(|| "forever".to_owned(), |limit| limit.to_string())
}
