//! Parses etcd replies. Each function returns `None` if the reply has an unexpected shape.

use crate::wire::Reply;

/// Parses the lease ID from a `lease grant` reply.
pub(super) fn lease(reply: &Reply) -> Option<u64> {
    let Reply::Array(items) = reply else { return None };
    u64::try_from(items.first()?.integer()?).ok()
}

/// A client's position in the queue.
pub(super) struct Place {
    pub revision: u64,
    pub is_first: bool,
}

/// Parses the reply to the enqueue transaction, which either created the client's key or found that it exists.
pub(super) fn entered(reply: &Reply) -> Option<Place> {
    let Reply::Array(items) = reply else { return None };
    let [succeeded, mine, first] = &items[..] else { return None };
    let revision = match succeeded.integer()? {
        0 => key(mine)?.1,
        _ => u64::try_from(mine.integer()?).ok()?,
    };
    Some(Place { revision, is_first: key(first)?.1 == revision })
}

/// Parses the key and its creation revision from a `get` reply.
pub(super) fn key(reply: &Reply) -> Option<(String, u64)> {
    let Reply::Array(items) = reply else { return None };
    Some((items.first()?.text()?, u64::try_from(items.get(2)?.integer()?).ok()?))
}
//@ lease parse_lease, Place QueuePosition, entered parse_position, key parse_key, mine client_key
