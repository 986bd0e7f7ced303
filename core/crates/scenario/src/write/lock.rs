//! Writes the `[lock]` table.

use locklab_history::time::Span;
use locklab_locks::LockParameter;

use super::table::{Table, keyword};
use crate::LockSettings;
use crate::parse::lock::TOKEN_FORMATS;

/// Builds the table.
pub(super) fn lock(lock: &LockSettings) -> Table {
    let mut table = Table::default();
    table.add("kind", &lock.kind);
    match &lock.keys[..] {
        [key] => table.add_with_default("key", key.to_string().as_str(), LockSettings::DEFAULT_KEY),
        keys => table.add("keys", Vec::from_iter(keys.iter().map(ToString::to_string))),
    }
    table.add_with_default("sort_keys", lock.sorts_keys, false);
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
