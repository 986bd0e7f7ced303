//! What the live driver reads from the services, before and after a run.

use std::collections::BTreeMap;

use crate::actor::PerActor;
use crate::step::Key;
use crate::trace::Answer;

/// Everything that is compared, at one moment.
#[derive(Clone, Debug, Default)]
pub struct Contents {
    /// When it was read, in seconds of Unix time.
    pub time: i64,
    /// The tables of the proxied databases.
    pub tables: Vec<TableRows>,
    /// The keys of the temporary Redis.
    pub entries: Vec<RedisEntry>,
    /// The calls to HTTP APIs since the last reset, other than those that only read.
    pub calls: Vec<ApiCall>,
    /// The exit code and whole output of the shell command that sent each request.
    pub answers: PerActor<Option<Answer>>,
    /// What the user's `state` command printed.
    pub state: Option<String>,
}

/// The rows of an SQL table.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TableRows {
    /// The name in reports. It has a schema or a database only if it would be ambiguous without.
    pub name: String,
    /// The names of the columns.
    pub columns: Vec<String>,
    /// The indexes of the columns of the primary key.
    pub primary_key: Vec<usize>,
    /// The rows, sorted. Tabs separate the values, and backslashes escape, as in the text format of PostgreSQL's `COPY`
    /// and in MySQL's batch mode.
    pub rows: Vec<String>,
}

/// A Redis key with its value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RedisEntry {
    /// The key.
    pub key: Key,
    /// Whether it has a TTL.
    pub expires: bool,
    /// The value.
    pub value: Stored,
}

/// The value of a Redis key. Bytes that are not UTF-8 are in hexadecimal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Stored {
    /// A string.
    Text(String),
    /// The fields of a hash.
    Hash(Vec<(String, String)>),
    /// The items of a list.
    List(Vec<String>),
    /// The members of a set, with their scores if it is sorted.
    Set(BTreeMap<String, Option<String>>),
    /// The fields of each entry of a stream, without its id.
    Stream(Vec<Vec<(String, String)>>),
}

/// A request to an HTTP API.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ApiCall {
    /// The index of the service.
    pub service: usize,
    /// The method, such as `POST`.
    pub method: String,
    /// The path, without the query.
    pub path: String,
    /// The query, without the `?`.
    pub query: String,
    /// The body.
    pub body: String,
    /// The value of the header `Idempotency-Key`.
    pub idempotency_key: Option<String>,
}

/// Returns bytes as text, or as one hexadecimal word if they are not UTF-8.
pub fn bytes_as_text(bytes: &[u8]) -> String {
    match str::from_utf8(bytes) {
        Ok(text) => text.to_owned(),
        Err(_) => bytes.iter().fold("0x".to_owned(), |text, byte| text + &format!("{byte:02x}")),
    }
}
