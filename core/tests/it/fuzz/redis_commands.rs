//! Fuzzes the Redis model. Each input line is a command; two clients alternate and time advances between commands.

use locklab_core::servers::redis::{Redis, RedisConfig, ScriptBudget, Scripting};
use locklab_core::time::LocalTime;
use locklab_core::wire::{ClientId, Command};

#[test]
fn any_command_sequence_runs_without_panicking() {
    super::fuzz(&samples(), DICTIONARY, run);
}

const DICTIONARY: &[&str] = &[
    "SET lock A-1 NX PX 100\n",
    "GET lock\n",
    "DEL lock\n",
    "INCR lock:fence\n",
    "EXPIRE lock 10\n",
    "PEXPIRE lock 10 NX\n",
    "PTTL lock\n",
    "TTL lock\n",
    "SETNX lock x\n",
    "HSET h f 1\n",
    "HINCRBY h f -1\n",
    "HGETALL h\n",
    "ZADD z 1.5 m\n",
    "ZRANGE z 0 -1 WITHSCORES\n",
    "LPUSH l a b\n",
    "BLPOP l 0\n",
    "LRANGE l 0 -1\n",
    "MULTI\n",
    "EXEC\n",
    "WATCH lock\n",
    "DISCARD\n",
    "WAIT 1 0\n",
    "SCRIPT FLUSH\n",
    "SCRIPT LOAD \"return 1\"\n",
    "EVALSHA 00 0\n",
    "SADD s a\n",
    "SUBSCRIBE c\n",
    "PUBLISH c m\n",
    "EVAL \"return redis.call('GET', KEYS[1])\" 1 lock\n",
    "EVAL \"for i = 1, 100 do redis.call('INCR', KEYS[1]) end return {1, 'a', {err = 'X'}}\" 1 n\n",
    "EVAL \"while true do end\" 0\n",
    "EVAL \"return string.rep('a', 1e9)\" 0\n",
    "EVAL \"local t = {} for i = 1, 1e9 do t[i] = i end\" 0\n",
    "NX",
    "XX",
    "PX",
    "EX",
    "KEEPTTL",
    "GET",
    "PXAT",
    "lock",
    " ",
    "\"",
    "\\x00",
];

fn samples() -> Vec<Vec<u8>> {
    DICTIONARY.iter().filter(|word| word.ends_with('\n')).map(|line| line.repeat(2).into_bytes()).collect()
}

fn run(input: &[u8]) {
    // A small budget stops infinite loops quickly.
    let budget = ScriptBudget { instructions: 20_000, memory: 4 << 20 };
    let mut redis = Redis::new(RedisConfig::default(), Scripting::new(budget));
    let mut at = 0;
    for (number, line) in input.split(|byte| *byte == b'\n').take(200).enumerate() {
        let now = LocalTime { wall: at, monotonic: at };
        let client = ClientId((number % 2) as u16);
        let execution = redis.execute(now, Some(client), &Command::new(split_args(line)));
        if execution.reply().is_none() {
            // The command blocked.
            redis.disconnect(client);
        }
        if number % 7 == 6 {
            redis.active_expire(now);
        }
        at += 7_000;
    }
}

/// Splits a line at spaces outside double quotes.
fn split_args(line: &[u8]) -> Vec<Vec<u8>> {
    let mut args = vec![Vec::new()];
    let mut quoted = false;
    for byte in line {
        match byte {
            b'"' => quoted = !quoted,
            b' ' if !quoted => args.push(Vec::new()),
            _ => args.last_mut().expect("the list starts with one argument").push(*byte),
        }
    }
    args
}
