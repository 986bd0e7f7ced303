//! How a request uses an [`Entry`]: the key or member that stores a lock. The log has no replies, so the kind of access
//! determines what the request can show about that lock.

use super::entry::Entry;
use super::request::Request;
use super::syntax::Verb;

/// A command with more arguments than this is a bulk operation, which no lock uses.
const MAX_ARGUMENTS: usize = 32;

/// How the commands of a request use one entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Access {
    /// Nothing is written.
    Read,
    /// A write that fails if the entry exists, such as `SET NX`. The log does not show whether it failed.
    Conditional,
    /// A script has read the entry and then written it, which shows that its condition was true.
    Checked,
    /// An unconditional write, such as a plain `SET` or `DEL`.
    Blind,
    /// A command names many keys or fields at once, and nothing is written.
    BulkRead,
    /// A command names many keys or fields at once, and something is written.
    BulkWrite,
    /// A command that the model of Redis does not implement.
    Unknown,
}

impl Access {
    /// Classifies the commands that a request ran on an entry, if it ran any.
    pub fn classify(request: &Request, entry: &Entry) -> Option<Access> {
        if request.calls_on(entry).count() == 0 {
            return None;
        }
        if request.calls_on(entry).any(|call| call.syntax.verb == Verb::Unknown) {
            return Some(Access::Unknown);
        }
        let is_bulk = request.calls_on(entry).any(|call| call.command.args().len() > MAX_ARGUMENTS);
        let Some(write) = request.calls_on(entry).map(|call| &call.syntax).find(|syntax| syntax.writes()) else {
            return Some(if is_bulk { Access::BulkRead } else { Access::Read });
        };
        if is_bulk {
            return Some(Access::BulkWrite);
        }
        // `HSETNX` is conditional for its field, but not for the whole key, which may have other fields.
        let has_same_scope = write.members.is_empty() == entry.member.is_none();
        if write.verb == Verb::Create && has_same_scope {
            return Some(Access::Conditional);
        }
        let mut before_write = request.calls_on(entry).take_while(|call| !call.syntax.writes());
        Some(if before_write.any(|call| call.syntax.verb == Verb::Read) { Access::Checked } else { Access::Blind })
    }
}
