//! Side-effect-free access to the keyspace. The simulator derives lock holders from [`Record`]s, which are snapshots of
//! single keys.

use locklab_history::time::{LocalClock, Time};
use locklab_history::wire::{Record, RecordValue, Records};

use super::Redis;
use super::data::{Bytes, KeyEntry, RedisValue};
use super::keyspace::Slot;

impl Redis {
    /// Returns the unexpired keys at global time `now`, given the server's `clock`.
    pub fn records(&self, clock: &LocalClock, now: Time) -> Records {
        let visible =
            self.keys.iter().filter_map(|(key, entry)| Some((key.to_string_lossy(), record(entry, clock, now)?)));
        visible.collect()
    }

    /// Returns one of the [`Redis::records`], or `None` if the key is missing or expired.
    pub fn record(&self, clock: &LocalClock, now: Time, key: &[u8]) -> Option<Record> {
        let index = self.keys.find(key).occupied()?;
        record(self.keys.entry(index), clock, now)
    }

    /// Returns the entry at `key`, even if it has expired.
    pub fn entry(&self, key: &[u8]) -> Option<&KeyEntry> {
        match self.keys.find(key) {
            Slot::Occupied(index) => Some(self.keys.entry(index)),
            Slot::Vacant(_) => None,
        }
    }

    /// Returns the earliest expiry of any key, in milliseconds on the server's wall clock.
    pub fn next_expiry(&self) -> Option<i64> {
        self.keys.iter().filter_map(|(_, entry)| entry.expires_at).min()
    }
}

fn record(entry: &KeyEntry, clock: &LocalClock, now: Time) -> Option<Record> {
    if entry.is_expired(clock.read(now).wall_millis()) {
        return None;
    }
    Some(Record {
        value: record_value(&entry.value),
        expires_at: entry.expires_at.map(|expiry| global_expiry(expiry, clock, now)),
        created_by: entry.created_by,
        generation: entry.created,
    })
}

/// Returns the global time at which a key disappears: the start of the millisecond after its expiry.
fn global_expiry(expiry: i64, clock: &LocalClock, now: Time) -> Time {
    /// About 146,000 years. Later expiries are treated as never.
    const MAX_WALL_MICROS: i64 = i64::MAX / 2;
    match expiry.checked_add(1).and_then(|millis| millis.checked_mul(1_000)) {
        Some(wall) if wall < MAX_WALL_MICROS => clock.time_at_wall(now, wall),
        _ => Time::NEVER,
    }
}

fn record_value(value: &RedisValue) -> RecordValue {
    match value {
        RedisValue::Text(text) => RecordValue::Text(text.to_string_lossy()),
        RedisValue::Hash(fields) => RecordValue::Fields(
            fields.iter().map(|(field, value)| (field.to_string_lossy(), value.to_string_lossy())).collect(),
        ),
        RedisValue::List(items) => RecordValue::List(items.iter().map(Bytes::to_string_lossy).collect()),
        RedisValue::Set(members) => RecordValue::List(members.iter().map(Bytes::to_string_lossy).collect()),
        RedisValue::SortedSet(members) => RecordValue::Scores(
            members.iter().map(|(score, member)| (member.to_string_lossy(), score.to_string())).collect(),
        ),
    }
}
