//! The place in which a lock is stored.

use locklab_history::wire::Bytes;

/// What an acquire tests and then writes: a key, or one member of a hash, set or sorted set.
///
/// The entry of `HSETNX locks job token` is the member `job` of the key `locks`. If a script tests `EXISTS lock` and
/// then runs `HSET lock token 1`, the entry is the whole key: that member identifies the owner, and not the lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Entry {
    pub key: Bytes,
    pub member: Option<Bytes>,
}

impl Entry {
    pub fn whole(key: &Bytes) -> Entry {
        Entry { key: key.clone(), member: None }
    }

    /// Returns the key, followed by a space and the member if there is one.
    pub fn name(&self) -> String {
        let mut name = self.key.to_string_lossy();
        if let Some(member) = &self.member {
            name = format!("{name} {}", member.to_string_lossy());
        }
        name.replace(char::is_control, "?")
    }
}
