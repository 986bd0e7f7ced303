//! The keys of Redis commands and their hash slots.
//!
//! Sources: "Key distribution model" and "Hash tags" in the Redis cluster specification.

use std::ops::Range;

use super::{Bytes, CommandSpec};

const SLOTS: usize = 16_384;

/// Returns the indexes of the keys in `args`, or `None` if the arguments do not tell which keys the command affects.
pub fn key_positions(args: &[Bytes]) -> Option<impl Iterator<Item = usize> + use<>> {
    CommandSpec::find(args.first()?).filter(|spec| !spec.flags.only_selects_slot())?.keys.positions(args)
}

/// Returns the hash slot of each key or shard channel of a command.
pub fn key_slots(args: &[Bytes]) -> impl Iterator<Item = u16> + '_ {
    let positions = args.first().and_then(|name| CommandSpec::find(name)?.keys.positions(args));
    positions.into_iter().flatten().map(|index| hash_slot(&args[index]))
}

/// Returns a key's hash tag: the text between its first `{` and the next `}`, unless that is empty.
pub fn hash_tag(key: &[u8]) -> Option<&[u8]> {
    let rest = &key[key.iter().position(|byte| *byte == b'{')? + 1..];
    let tag = &rest[..rest.iter().position(|byte| *byte == b'}')?];
    (!tag.is_empty()).then_some(tag)
}

/// Returns `key` in braces, unless it has a hash tag already. Names built from the result share the slot of `key`.
pub fn tagged_key(key: &str) -> String {
    if hash_tag(key.as_bytes()).is_some() { key.to_owned() } else { format!("{{{key}}}") }
}

/// Returns a key's hash slot, from 0 to 16383.
pub fn hash_slot(key: &[u8]) -> u16 {
    crc16::State::<crc16::XMODEM>::calculate(hash_tag(key).unwrap_or(key)) % SLOTS as u16
}

/// Returns the slots of a shard when all slots are divided evenly among `shards`, as by `redis-cli --cluster create`.
pub fn shard_slots(shard: usize, shards: usize) -> Range<u16> {
    let start = |shard: usize| ((shard * SLOTS + shards / 2) / shards) as u16;
    start(shard)..start(shard + 1)
}

/// Returns the shard whose [`shard_slots`] include `slot`.
pub fn slot_shard(slot: u16, shards: usize) -> usize {
    (0..shards).take_while(|shard| shard_slots(*shard, shards).end <= slot).count()
}
