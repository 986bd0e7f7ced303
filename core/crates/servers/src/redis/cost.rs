//! Measures the work that commands cause, so that a run can be stopped at a limit that does not depend on a clock.

use super::data::{Bytes, RedisValue};

/// The maximum total cost of the commands of one run, in Lua instructions or their equivalent.
pub const MAX_RUN_COST: u64 = 20_000_000;

/// The part of each command's cost that is not counted. It is twice what the built-in scripts need, so ordinary lock
/// commands add nothing to the total.
const ALLOWANCE: u64 = 5_000;

/// The number of bytes that cost as much as one instruction.
const BYTES_PER_INSTRUCTION: u64 = 4;

/// The fixed overhead in bytes of each element of a collection.
const ELEMENT_BYTES: u64 = 16;

/// The work done for one command, including the commands of its script or transaction.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Cost {
    pub(super) instructions: u64,
    /// The number of bytes received, read and stored.
    pub(super) bytes: u64,
}

impl Cost {
    /// Returns the amount that counts towards [`MAX_RUN_COST`].
    pub(super) fn above_allowance(self) -> u64 {
        (self.instructions + self.bytes / BYTES_PER_INSTRUCTION).saturating_sub(ALLOWANCE)
    }
}

/// Returns the size of a stored value in bytes.
pub(super) fn value_size(value: &RedisValue) -> u64 {
    match value {
        RedisValue::Text(text) => size([text]),
        RedisValue::Hash(fields) => size(fields.iter().flat_map(|(field, value)| [field, value])),
        RedisValue::List(items) => size(items.iter()),
        RedisValue::Set(members) => size(members.iter()),
        RedisValue::SortedSet(members) => size(members.iter().map(|(_, member)| member)),
    }
}

/// Returns the size of a collection in bytes.
pub(super) fn size<'a>(elements: impl IntoIterator<Item = &'a Bytes>) -> u64 {
    elements.into_iter().map(|element| ELEMENT_BYTES + element.len() as u64).sum()
}
