//! The last requests for keys that are not yet taken for locks. If a later request suggests a lock, the key's new
//! [`Tracker`](crate::tracker::Tracker) starts with them, so that it sees the `GET` before a `SET`.

use std::collections::BTreeMap;
use std::sync::Arc;

use locklab_history::wire::Bytes;

use super::request::Request;

/// The number of keys in each generation.
const MAX_KEYS: usize = 4_096;

/// The limits on the requests of one key.
const MAX_REQUESTS: usize = 4;
const MAX_REQUEST_BYTES: usize = 2_048;

/// A key of one server.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct KeyId {
    pub database: u32,
    pub key: Bytes,
}

/// Plain commands by key. When the newer generation is full it replaces the older one, which bounds the memory.
#[derive(Debug, Default)]
pub(super) struct Recent {
    newer: BTreeMap<KeyId, Vec<Arc<Request>>>,
    older: BTreeMap<KeyId, Vec<Arc<Request>>>,
}

impl Recent {
    /// Removes and returns the requests for a key, oldest first.
    pub fn take(&mut self, id: &KeyId) -> Vec<Arc<Request>> {
        self.newer.remove(id).or_else(|| self.older.remove(id)).unwrap_or_default()
    }

    /// Stores the `earlier` requests of a key again, followed by `request`. A script or a large request drops them all.
    pub fn put(&mut self, id: KeyId, mut earlier: Vec<Arc<Request>>, request: &Arc<Request>) {
        let size: usize = request.command.args().iter().map(|argument| argument.len() + 1).sum();
        if request.is_script || size > MAX_REQUEST_BYTES {
            return;
        }
        if self.newer.len() == MAX_KEYS {
            self.older = std::mem::take(&mut self.newer);
        }
        if earlier.len() == MAX_REQUESTS {
            earlier.remove(0);
        }
        earlier.push(request.clone());
        self.newer.insert(id, earlier);
    }
}
