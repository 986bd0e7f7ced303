//! Parses etcd replies. Each function returns `None` if the reply has an unexpected shape.

use locklab_history::wire::Reply;

/// Parses the lease ID from a `lease grant` reply.
pub(super) fn parse_lease(reply: &Reply) -> Option<u64> {
    let Reply::Array(items) = reply else { return None };
    u64::try_from(items.first()?.integer()?).ok()
}

/// A client's position in the queue.
pub(super) struct QueuePosition {
    pub revision: u64,
    pub is_first: bool,
}

/// Parses the reply to the enqueue transaction, which either created the client's key or found that it exists.
pub(super) fn parse_position(reply: &Reply) -> Option<QueuePosition> {
    let Reply::Array(items) = reply else { return None };
    let [succeeded, client_key, first] = &items[..] else { return None };
    // `client_key` is the result of `put`, a revision, if the transaction succeeded, and of `get` otherwise.
    let revision = match succeeded.integer()? {
        0 => parse_key(client_key)?.1,
        _ => u64::try_from(client_key.integer()?).ok()?,
    };
    Some(QueuePosition { revision, is_first: parse_key(first)?.1 == revision })
}

/// Parses the key and its creation revision from a `get` reply, which starts with `[key, value, creation revision]`.
pub(super) fn parse_key(reply: &Reply) -> Option<(String, u64)> {
    let Reply::Array(items) = reply else { return None };
    Some((items.first()?.text()?, u64::try_from(items.get(2)?.integer()?).ok()?))
}
