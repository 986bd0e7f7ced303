//! Translates between the commands of the simulator's etcd model and the JSON of etcd's gRPC gateway.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use locklab_core::servers::etcd::KeyValueOperation;
use locklab_core::wire::Reply;
use serde_json::{Value, json};

// gRPC status codes.
pub const INVALID_ARGUMENT: i64 = 3;
pub const NOT_FOUND: i64 = 5;
const UNAVAILABLE: i64 = 14;

/// Returns an operation's URL path, its field name in a transaction and its request body.
pub fn request(operation: KeyValueOperation<'_>) -> (&'static str, &'static str, Value) {
    let range = |body| ("/v3/kv/range", "request_range", body);
    match operation {
        KeyValueOperation::Put { key, value, lease } => {
            let lease = lease.unwrap_or(0).to_string();
            ("/v3/kv/put", "request_put", json!({ "key": to_base64(key), "value": to_base64(value), "lease": lease }))
        }
        KeyValueOperation::Delete { key } => {
            ("/v3/kv/deleterange", "request_delete_range", json!({ "key": to_base64(key) }))
        }
        KeyValueOperation::Get { key } => range(json!({ "key": to_base64(key) })),
        KeyValueOperation::First { prefix } => range(prefix_range(prefix, "ASCEND", None)),
        KeyValueOperation::LastBefore { prefix, revision } => {
            // The maximum is inclusive, hence `revision - 1`. It must be at least 1, because 0 means unlimited.
            // No key has revision 1, so that maximum matches nothing.
            range(prefix_range(prefix, "DESCEND", Some(revision.saturating_sub(1).max(1))))
        }
    }
}

/// Builds a request for the oldest or newest key with a prefix.
fn prefix_range(prefix: &str, order: &str, max_revision: Option<u64>) -> Value {
    // A prefix range ends at the prefix with its last byte incremented.
    let mut end = prefix.as_bytes().to_vec();
    if let Some(last) = end.last_mut() {
        *last = last.saturating_add(1);
    }
    let max_revision = max_revision.unwrap_or(0).to_string();
    json!({
        "key": to_base64(prefix), "range_end": to_base64(end), "limit": "1",
        "sort_target": "CREATE", "sort_order": order, "max_create_revision": max_revision,
    })
}

/// Converts the response to an operation that ran at `revision`.
pub fn reply(operation: KeyValueOperation<'_>, body: &Value, revision: u64) -> Reply {
    match operation {
        KeyValueOperation::Put { .. } => integer(revision),
        KeyValueOperation::Delete { .. } => integer(u64_field(body, "deleted")),
        KeyValueOperation::Get { .. } | KeyValueOperation::First { .. } | KeyValueOperation::LastBefore { .. } => {
            body.pointer("/kvs/0").map(RangeEntry::from_json).map_or(Reply::Nil, |entry| entry.to_reply())
        }
    }
}

/// Converts a gRPC status to an error reply.
pub fn error_reply(code: i64, message: &str) -> Reply {
    let name = match code {
        INVALID_ARGUMENT => "InvalidArgument",
        NOT_FOUND => "NotFound",
        UNAVAILABLE => "Unavailable",
        _ => "Unknown",
    };
    Reply::Error(format!("{name} {}", message.trim_start_matches("etcdserver: ")))
}

/// A key-value pair from a range response.
#[derive(Clone, Debug)]
pub struct RangeEntry {
    pub key: String,
    pub value: String,
    pub create_revision: u64,
    pub mod_revision: u64,
    /// The attached lease, or 0.
    pub lease: u64,
}

impl RangeEntry {
    /// Parses an element of `kvs`. The gateway omits zero and empty fields.
    pub fn from_json(kv: &Value) -> RangeEntry {
        let (create_revision, mod_revision) = (u64_field(kv, "create_revision"), u64_field(kv, "mod_revision"));
        RangeEntry {
            key: string_field(kv, "key"),
            value: string_field(kv, "value"),
            create_revision,
            mod_revision,
            lease: u64_field(kv, "lease"),
        }
    }

    fn to_reply(&self) -> Reply {
        let (create_revision, mod_revision) = (integer(self.create_revision), integer(self.mod_revision));
        Reply::Array(vec![Reply::bulk(&self.key), Reply::bulk(&self.value), create_revision, mod_revision])
    }
}

/// Reads a 64-bit field, which the gateway encodes as a string. Defaults to 0.
pub fn u64_field(body: &Value, name: &str) -> u64 {
    let value = body.get(name);
    value.and_then(Value::as_str).and_then(|text| text.parse().ok()).unwrap_or(0)
}

pub fn integer(value: u64) -> Reply {
    Reply::Integer(i64::try_from(value).unwrap_or(i64::MAX))
}

pub fn to_base64(bytes: impl AsRef<[u8]>) -> String {
    STANDARD.encode(bytes)
}

fn string_field(kv: &Value, name: &str) -> String {
    let text = kv.get(name).and_then(Value::as_str).unwrap_or_default();
    String::from_utf8_lossy(&STANDARD.decode(text).unwrap_or_default()).into_owned()
}
