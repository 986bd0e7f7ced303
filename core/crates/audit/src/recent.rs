//! The last requests for keys that have no tracker. A tracker that is created later starts with them.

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

    /// Remembers a request, and the latest of those that came before it.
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
