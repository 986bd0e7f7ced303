//! The keys of Redis commands and their hash slots.
//!
//! Sources: `COMMAND INFO`, and "Key distribution model" and "Hash tags" in the Redis cluster specification.

use std::ops::Range;

use super::Bytes;

const SLOTS: usize = 16_384;

/// The key positions of a command, as in `COMMAND INFO`: first, last (negative counts from the end) and step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeySpec(pub usize, pub isize, pub usize);

/// The commands with fixed key positions, as space-separated names. They affect only the keys that they name.
pub const KEY_SPECS: [(KeySpec, &str); 5] = [
    (
        KeySpec(1, 1, 1),
        "APPEND DECR DECRBY DELEX DELIFEQ DIGEST EXPIRE EXPIREAT EXPIRETIME GET GETDEL GETEX GETRANGE GETSET HDEL \
         HEXISTS HGET HGETALL HINCRBY HINCRBYFLOAT HKEYS HLEN HMGET HMSET HSCAN HSET HSETNX HSTRLEN HVALS INCR INCRBY \
         INCRBYFLOAT LINDEX LINSERT LLEN LPOP LPOS LPUSH LPUSHX LRANGE LREM LSET LTRIM PERSIST PEXPIRE PEXPIREAT \
         PEXPIRETIME PSETEX PTTL RPOP RPUSH RPUSHX SADD SCARD SET SETEX SETNX SETRANGE SISMEMBER SMEMBERS SMISMEMBER \
         SPOP SRANDMEMBER SREM STRLEN SUBSTR TTL TYPE ZADD ZCARD ZCOUNT ZINCRBY ZPOPMAX ZPOPMIN ZRANGE ZRANGEBYSCORE \
         ZRANK ZREM ZREMRANGEBYRANK ZREMRANGEBYSCORE ZREVRANGE ZREVRANGEBYSCORE ZREVRANK ZSCORE",
    ),
    (KeySpec(1, 2, 1), "LMOVE RENAME RENAMENX RPOPLPUSH"),
    (KeySpec(1, -1, 1), "DEL EXISTS MGET TOUCH UNLINK WATCH"),
    (KeySpec(1, -1, 2), "MSET MSETNX"),
    (KeySpec(1, -2, 1), "BLPOP BRPOP"),
];

/// Returns the indexes of the keys in `args`, or `None` if the command is neither a script nor in [`KEY_SPECS`].
pub fn key_positions(args: &[Bytes]) -> Option<impl Iterator<Item = usize> + use<>> {
    let name = args.first()?;
    let is_among = |names: &str| names.split(' ').any(|known| name.eq_ignore_ascii_case(known.as_bytes()));
    if is_among("EVAL EVALSHA EVAL_RO EVALSHA_RO") {
        // EVAL script numkeys key...
        let count: usize = args.get(2).and_then(|count| count.to_string_lossy().parse().ok()).unwrap_or(0);
        return Some((3..count.saturating_add(3).min(args.len())).step_by(1));
    }
    let (KeySpec(first, last, step), _) = KEY_SPECS.into_iter().find(|(_, names)| is_among(names))?;
    let end = if last < 0 { args.len().saturating_add_signed(last + 1) } else { last.unsigned_abs() + 1 };
    Some((first..end.min(args.len())).step_by(step))
}

/// Returns the hash slot of each key of a command.
pub fn key_slots(args: &[Bytes]) -> impl Iterator<Item = u16> + '_ {
    key_positions(args).into_iter().flatten().map(|index| hash_slot(&args[index]))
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
