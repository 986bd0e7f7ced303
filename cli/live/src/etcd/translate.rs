//! Translates between the model's commands and the gateway's JSON.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use locklab_core::servers::etcd::Operation;
use locklab_core::wire::Reply;
use serde_json::{Value, json};

/// Returns an operation's URL path, its field name in a transaction and its request body.
pub fn operation(operation: Operation<'_>) -> (&'static str, &'static str, Value) {
    const RANGE: (&str, &str) = ("/v3/kv/range", "request_range");
    match operation {
        Operation::Put { key, value, lease } => {
            let lease = lease.unwrap_or(0).to_string();
            ("/v3/kv/put", "request_put", json!({ "key": encoded(key), "value": encoded(value), "lease": lease }))
        }
        Operation::Delete { key } => ("/v3/kv/deleterange", "request_delete_range", json!({ "key": encoded(key) })),
        Operation::Get { key } => (RANGE.0, RANGE.1, json!({ "key": encoded(key) })),
        Operation::First { prefix } => (RANGE.0, RANGE.1, below(prefix, "ASCEND", None)),
        Operation::LastBefore { prefix, revision } => {
            // A maximum of 0 means unlimited. Revision 1 is the empty store, so it matches no key.
            (RANGE.0, RANGE.1, below(prefix, "DESCEND", Some(revision.saturating_sub(1).max(1))))
        }
    }
}

/// Builds a request for the oldest or newest key with a prefix.
fn below(prefix: &str, order: &str, newest: Option<u64>) -> Value {
    // A prefix range ends at the prefix with its last byte incremented.
    let mut end = prefix.as_bytes().to_vec();
    if let Some(last) = end.last_mut() {
        *last = last.saturating_add(1);
    }
    let newest = newest.unwrap_or(0).to_string();
    json!({
        "key": encoded(prefix), "range_end": encoded(end), "limit": "1",
        "sort_target": "CREATE", "sort_order": order, "max_create_revision": newest,
    })
}

/// Converts the response to an operation that ran at `revision`.
pub fn reply(operation: Operation<'_>, answer: &Value, revision: u64) -> Reply {
    match operation {
        Operation::Put { .. } => integer(revision),
        Operation::Delete { .. } => integer(number(answer, "deleted")),
        Operation::Get { .. } | Operation::First { .. } | Operation::LastBefore { .. } => {
            answer.pointer("/kvs/0").map(Entry::read).map_or(Reply::Nil, |entry| entry.shown())
        }
    }
}

/// Converts a gRPC status to an error reply.
pub fn refusal(code: i64, message: &str) -> Reply {
    let name = match code {
        3 => "InvalidArgument",
        5 => "NotFound",
        14 => "Unavailable",
        _ => "Unknown",
    };
    Reply::Error(format!("{name} {}", message.trim_start_matches("etcdserver: ")))
}

/// A key-value pair from a range response.
#[derive(Clone, Debug)]
pub struct Entry {
    pub key: String,
    pub value: String,
    pub created: u64,
    pub written: u64,
    /// The attached lease, or 0.
    pub lease: u64,
}

impl Entry {
    /// Parses an element of `kvs`. The gateway omits zero and empty fields.
    pub fn read(kv: &Value) -> Entry {
        let (created, written) = (number(kv, "create_revision"), number(kv, "mod_revision"));
        Entry { key: decoded(kv, "key"), value: decoded(kv, "value"), created, written, lease: number(kv, "lease") }
    }

    fn shown(&self) -> Reply {
        let (created, written) = (integer(self.created), integer(self.written));
        Reply::Array(vec![Reply::bulk(&self.key), Reply::bulk(&self.value), created, written])
    }
}

/// Reads a 64-bit field, which the gateway encodes as a string. Defaults to 0.
pub fn number(answer: &Value, name: &str) -> u64 {
    let value = answer.get(name);
    value.and_then(Value::as_str).and_then(|text| text.parse().ok()).unwrap_or(0)
}

pub fn integer(number: u64) -> Reply {
    Reply::Integer(i64::try_from(number).unwrap_or(i64::MAX))
}

pub fn encoded(bytes: impl AsRef<[u8]>) -> String {
    STANDARD.encode(bytes)
}

fn decoded(kv: &Value, name: &str) -> String {
    let text = kv.get(name).and_then(Value::as_str).unwrap_or_default();
    String::from_utf8_lossy(&STANDARD.decode(text).unwrap_or_default()).into_owned()
}
//@ below prefix_range, newest max_revision, answer body, refusal error_reply, read from_json, shown to_reply, created create_revision, written mod_revision, encoded to_base64, decoded string_field
