//! Confines commands and Lua scripts on an external server to the run's key prefix.
//!
//! A simulated dry run cannot predict how a script behaves with the server's real data. Every script therefore gets a
//! Lua prelude that wraps `redis.call` and `redis.pcall` and aborts before a command touches a key outside the prefix.
//! The prelude also blocks ways around the wrapper, such as `loadstring`. It contains no newline, so line numbers in
//! errors are unchanged.

use std::collections::BTreeMap;

use locklab_core::tr;
use locklab_core::wire::{Bytes, Command, Reply, script_digest};

use crate::error::LiveError;

/// The key positions of a command, as in `COMMAND INFO`: first, last (negative counts from the end) and step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct KeySpec(usize, isize, usize);

const NONE: KeySpec = KeySpec(0, 0, 0);
const ONE: KeySpec = KeySpec(1, 1, 1);
const TWO: KeySpec = KeySpec(1, 2, 1);
const ALL: KeySpec = KeySpec(1, -1, 1);
const PAIRS: KeySpec = KeySpec(1, -1, 2);
const ALL_BUT_LAST: KeySpec = KeySpec(1, -2, 1);

/// The allowed commands, grouped by key positions. Any other command could affect more than its keys.
const ALLOWED_COMMANDS: [(KeySpec, &str); 6] = [
    (
        NONE,
        "DISCARD ECHO EXEC INFO MULTI PING PSUBSCRIBE PUBLISH PUNSUBSCRIBE ROLE SUBSCRIBE TIME UNSUBSCRIBE UNWATCH \
         WAIT WAITAOF",
    ),
    (
        ONE,
        "APPEND DECR DECRBY EXPIRE EXPIREAT EXPIRETIME GET GETDEL GETEX GETRANGE GETSET HDEL HEXISTS HGET HGETALL \
         HINCRBY HINCRBYFLOAT HKEYS HLEN HMGET HMSET HSCAN HSET HSETNX HSTRLEN HVALS INCR INCRBY INCRBYFLOAT LINDEX \
         LINSERT LLEN LPOP LPOS LPUSH LPUSHX LRANGE LREM LSET LTRIM PERSIST PEXPIRE PEXPIREAT PEXPIRETIME PSETEX \
         PTTL RPOP RPUSH RPUSHX SADD SCARD SET SETEX SETNX SETRANGE SISMEMBER SMEMBERS SMISMEMBER SPOP SRANDMEMBER \
         SREM STRLEN SUBSTR TTL TYPE ZADD ZCARD ZCOUNT ZINCRBY ZPOPMAX ZPOPMIN ZRANGE ZRANGEBYSCORE ZRANK ZREM \
         ZREMRANGEBYRANK ZREMRANGEBYSCORE ZREVRANGE ZREVRANGEBYSCORE ZREVRANK ZSCORE",
    ),
    (TWO, "LMOVE RENAME RENAMENX RPOPLPUSH"),
    (ALL, "DEL EXISTS MGET TOUCH UNLINK WATCH"),
    (PAIRS, "MSET MSETNX"),
    (ALL_BUT_LAST, "BLPOP BRPOP"),
];

/// Delimits the offending key or command in the prelude's error message.
const ERROR_DELIMITERS: (&str, char) = ("locklab<", '>');

/// Adds the prelude to the scripts of one run.
#[derive(Clone, Debug)]
pub struct ScriptGuard {
    prelude: String,
    /// Maps the SHA-1 of each original script to the SHA-1 of its guarded version.
    digests: BTreeMap<String, String>,
}

impl ScriptGuard {
    /// Creates a guard that only allows keys that start with `prefix`.
    pub fn new(prefix: &str) -> ScriptGuard {
        let commands = ALLOWED_COMMANDS.iter().flat_map(|(keys, names)| names.split(' ').map(move |name| (name, keys)));
        let key_specs: String =
            commands.map(|(name, KeySpec(first, last, step))| format!("{name}={{{first},{last},{step}}},")).collect();
        let (open, close) = ERROR_DELIMITERS;
        let prelude = format!(
            "local redis,loadstring,load,getfenv,setfenv,_G,debug=(function(real,prefix,specs) \
             local upper,sub,max,tostring,error,setmetatable=string.upper,string.sub,math.max,tostring,error,\
             setmetatable \
             local function reject(kind,item) error('{open}'..kind..' '..tostring(item)..'{close}',0) end \
             local function guarded(call) return function(name,...) \
             local args,keys={{...}},specs[upper(tostring(name))] \
             if not keys then reject('command',name) end \
             local last=keys[2] if last<0 then last=#args+1+last end \
             for i=keys[1],last,max(keys[3],1) do \
             if keys[3]>0 and sub(tostring(args[i]),1,#prefix)~=prefix then reject('key',args[i]) end end \
             return call(name,...) end end \
             local proxy={{}} for name,value in pairs(real) do proxy[name]=value end \
             proxy.call,proxy.pcall=guarded(real.call),guarded(real.pcall) \
             local function deny(item) return function() reject('command',item) end end \
             local function deny_table(item) return setmetatable({{}},{{__index=deny(item)}}) end \
             return proxy,deny('loadstring'),deny('load'),deny('getfenv'),deny('setfenv'),deny_table('_G'),\
             deny_table('debug') end)(redis,'{prefix}',{{{key_specs}}}) "
        );
        ScriptGuard { prelude, digests: BTreeMap::new() }
    }

    /// Rewrites `EVAL` and `EVALSHA` to use the guarded script. Other commands are unchanged.
    pub fn rewrite(&mut self, command: &Command) -> Command {
        let mut args = command.args().to_vec();
        match (command.name().as_str(), args.get(1)) {
            ("EVAL" | "EVAL_RO", Some(script)) => {
                let guarded = self.with_prelude(&script.to_string_lossy());
                self.digests.insert(script_digest(script.as_slice()), script_digest(guarded.as_bytes()));
                args[1] = guarded.as_str().into();
            }
            // Scripts that this run did not load are unguarded, so force a `NOSCRIPT` error.
            ("EVALSHA" | "EVALSHA_RO", Some(digest)) => {
                let unknown = "0".repeat(40);
                args[1] =
                    self.digests.get(&digest.to_string_lossy().to_lowercase()).map_or(&*unknown, String::as_str).into();
            }
            _ => {}
        }
        args.into_iter().collect::<Command>()
    }

    /// Prepends the prelude. A shebang must stay on the first line.
    fn with_prelude(&self, script: &str) -> String {
        match script.split_once('\n') {
            Some((shebang, rest)) if shebang.starts_with("#!") => format!("{shebang}\n{}{rest}", self.prelude),
            _ => format!("{}{script}", self.prelude),
        }
    }
}

/// Returns an error if the reply shows that the prelude aborted a script.
pub fn guard_error(reply: &Reply) -> Option<LiveError> {
    let Reply::Error(message) = reply else { return None };
    let (_, rest) = message.split_once(ERROR_DELIMITERS.0)?;
    let (detail, _) = rest.rsplit_once(ERROR_DELIMITERS.1)?;
    match detail.split_once(' ')? {
        ("key", key) => Some(key_outside_prefix(key)),
        (_, command) => Some(command_not_allowed(command)),
    }
}

/// Returns a command's keys. Fails if the command is not allowed or a key is outside the prefix.
pub fn check_keys(prefix: &str, command: &Command) -> Result<Vec<String>, LiveError> {
    let keys = command_keys(command).ok_or_else(|| command_not_allowed(&command.name()))?;
    match keys.iter().find(|key| !key.starts_with(prefix)) {
        Some(key) => Err(key_outside_prefix(key)),
        None => Ok(keys),
    }
}

/// Returns the error for a key outside the run's prefix.
pub fn key_outside_prefix(key: &str) -> LiveError {
    LiveError::NotApplicable(tr!(
        "the key \"{key}\" is outside the run's prefix; use {{key}} in the lock definition",
        "键 \"{key}\" 不在本次运行的前缀范围内；请在锁定义中使用 {{key}}",
        key
    ))
}

fn command_not_allowed(command: &str) -> LiveError {
    LiveError::NotApplicable(tr!(
        "{command} is not allowed on an external server, because it can affect data outside this run",
        "不允许在外部服务器上执行 {command}，因为它可能影响本次运行以外的数据",
        command = command.to_uppercase()
    ))
}

/// Returns a command's keys, or `None` if the command is not allowed.
fn command_keys(command: &Command) -> Option<Vec<String>> {
    let args = command.args();
    let name = command.name();
    let (first, end, step) = match (name.as_str(), key_spec(&name)) {
        ("EVAL" | "EVALSHA" | "EVAL_RO" | "EVALSHA_RO", _) => {
            let count: usize = command.arg(2).and_then(|count| count.parse().ok()).unwrap_or(0);
            (3, count.saturating_add(3), 1)
        }
        (_, Some(NONE)) => return Some(Vec::new()),
        (_, Some(KeySpec(first, last, step))) if last < 0 => (first, args.len().saturating_add_signed(last + 1), step),
        (_, Some(KeySpec(first, last, step))) => (first, last.unsigned_abs() + 1, step),
        (_, None) => return None,
    };
    let keys = args.get(first..end.min(args.len())).unwrap_or_default();
    Some(keys.iter().step_by(step).map(Bytes::to_string_lossy).collect())
}

fn key_spec(name: &str) -> Option<KeySpec> {
    ALLOWED_COMMANDS.into_iter().find(|(_, names)| names.split(' ').any(|known| known == name)).map(|(keys, _)| keys)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn keys(args: &[&str]) -> Option<String> {
        command_keys(&Command::new(args)).map(|keys| keys.join(" "))
    }

    #[test]
    fn keys_are_extracted_from_commands() {
        for (args, expected) in [
            (&["SET", "lock", "A", "NX"][..], "lock"),
            (&["DEL", "a", "b"], "a b"),
            (&["MSET", "a", "1", "b", "2"], "a b"),
            (&["BLPOP", "a", "b", "0"], "a b"),
            (&["RENAME", "a", "b"], "a b"),
            (&["EVAL", "return 1", "2", "a", "b", "argument"], "a b"),
            (&["WAIT", "1", "100"], ""),
            (&["GET"], ""),
        ] {
            assert_eq!(keys(args).as_deref(), Some(expected), "{args:?}");
        }
    }

    #[test]
    fn server_wide_commands_are_not_allowed() {
        for args in
            [&["FLUSHALL"][..], &["SELECT", "1"], &["SCRIPT", "FLUSH"], &["CONFIG", "SET", "a", "b"], &["KEYS", "*"]]
        {
            assert_eq!(keys(args), None, "{args:?}");
        }
    }
}
