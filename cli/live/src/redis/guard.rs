//! What may be sent to a server that a user names: commands that concern the run's own keys, in scripts too.
//!
//! *Idea.* A simulated run tells beforehand which keys a lock touches. It cannot tell what a script does to a key that only the real server has, nor
//! what it would do on a way that the simulation never takes. So no script reaches the server as it is: before it, on the same line, stands a guard in Lua that looks
//! at the keys of each command and ends the script before one that is not the run's own. What would lead a script past its guard, such as a chunk that it loads, is
//! barred too.

use std::collections::BTreeMap;

use locklab_core::tr;
use locklab_core::wire::{Bytes, Command, Reply, script_digest};

use crate::error::LiveError;

/// Where a command's keys are among its words, as Redis' own command table says it: the first, the last (from the end if negative), and the step between two.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Keys(usize, isize, usize);

const NONE: Keys = Keys(0, 0, 0);
const ONE: Keys = Keys(1, 1, 1);
const TWO: Keys = Keys(1, 2, 1);
const ALL: Keys = Keys(1, -1, 1);
const PAIRS: Keys = Keys(1, -1, 2);
const BUT_LAST: Keys = Keys(1, -2, 1);

/// The commands that a lock may want, by where their keys are. Any other concerns more than keys: the server, its scripts, another database.
const COMMANDS: [(Keys, &str); 6] = [
    (
        NONE,
        "DISCARD ECHO EXEC INFO MULTI PING PSUBSCRIBE PUBLISH PUNSUBSCRIBE ROLE SUBSCRIBE TIME UNSUBSCRIBE UNWATCH WAIT WAITAOF",
    ),
    (
        ONE,
        "APPEND DECR DECRBY EXPIRE EXPIREAT EXPIRETIME GET GETDEL GETEX GETRANGE GETSET HDEL HEXISTS HGET HGETALL HINCRBY HINCRBYFLOAT HKEYS HLEN HMGET \
         HMSET HSCAN HSET HSETNX HSTRLEN HVALS INCR INCRBY INCRBYFLOAT LINDEX LINSERT LLEN LPOP LPOS LPUSH LPUSHX LRANGE LREM LSET LTRIM PERSIST PEXPIRE \
         PEXPIREAT PEXPIRETIME PSETEX PTTL RPOP RPUSH RPUSHX SADD SCARD SET SETEX SETNX SETRANGE SISMEMBER SMEMBERS SMISMEMBER SPOP SRANDMEMBER SREM STRLEN \
         SUBSTR TTL TYPE ZADD ZCARD ZCOUNT ZINCRBY ZPOPMAX ZPOPMIN ZRANGE ZRANGEBYSCORE ZRANK ZREM ZREMRANGEBYRANK ZREMRANGEBYSCORE ZREVRANGE ZREVRANGEBYSCORE \
         ZREVRANK ZSCORE",
    ),
    (TWO, "LMOVE RENAME RENAMENX RPOPLPUSH"),
    (ALL, "DEL EXISTS MGET TOUCH UNLINK WATCH"),
    (PAIRS, "MSET MSETNX"),
    (BUT_LAST, "BLPOP BRPOP"),
];

/// What stands around the word at which a guard has ended a script.
const MARKS: (&str, char) = ("locklab<", '>');

/// The guard of one run's scripts.
#[derive(Clone, Debug)]
pub struct Guard {
    /// What stands before each script.
    before: String,
    /// The names by which EVALSHA calls the scripts that the server has got from this run: the run's own, and the server's.
    names: BTreeMap<String, String>,
}

impl Guard {
    /// Lets only keys under a prefix pass.
    pub fn new(prefix: &str) -> Guard {
        let commands = COMMANDS.iter().flat_map(|(keys, names)| names.split(' ').map(move |name| (name, keys)));
        let known: String =
            commands.map(|(name, Keys(first, last, step))| format!("{name}={{{first},{last},{step}}},")).collect();
        let (open, close) = MARKS;
        let before = format!(
            "local redis,loadstring,load,getfenv,setfenv,_G,debug=(function(real,prefix,known) \
             local upper,sub,max,tostring,error,setmetatable=string.upper,string.sub,math.max,tostring,error,setmetatable \
             local function stop(what,word) error('{open}'..what..' '..tostring(word)..'{close}',0) end \
             local function guarded(call) return function(name,...) \
             local words,keys={{...}},known[upper(tostring(name))] \
             if not keys then stop('command',name) end \
             local last=keys[2] if last<0 then last=#words+1+last end \
             for at=keys[1],last,max(keys[3],1) do \
             if keys[3]>0 and sub(tostring(words[at]),1,#prefix)~=prefix then stop('key',words[at]) end end \
             return call(name,...) end end \
             local own={{}} for name,value in pairs(real) do own[name]=value end \
             own.call,own.pcall=guarded(real.call),guarded(real.pcall) \
             local function barred(word) return function() stop('command',word) end end \
             local function closed(word) return setmetatable({{}},{{__index=barred(word)}}) end \
             return own,barred('loadstring'),barred('load'),barred('getfenv'),barred('setfenv'),closed('_G'),closed('debug') end)(redis,'{prefix}',{{{known}}}) "
        );
        Guard { before, names: BTreeMap::new() }
    }

    /// The command as the server gets it: with the guard before its script.
    pub fn guarded(&mut self, command: &Command) -> Command {
        let mut words = command.words().to_vec();
        match (command.name().as_str(), words.get(1)) {
            ("EVAL" | "EVAL_RO", Some(script)) => {
                let guarded = self.before(&script.text());
                self.names.insert(script_digest(script.as_slice()), script_digest(guarded.as_bytes()));
                words[1] = guarded.as_str().into();
            }
            // A script that is not the run's own is not there for it.
            ("EVALSHA" | "EVALSHA_RO", Some(name)) => {
                let unknown = "0".repeat(40);
                words[1] = self.names.get(&name.text().to_lowercase()).map_or(&*unknown, String::as_str).into();
            }
            _ => {}
        }
        words.into_iter().collect::<Command>()
    }

    /// The script with its guard; a first line that tells the engine is left where it must be.
    fn before(&self, script: &str) -> String {
        match script.split_once('\n') {
            Some((engine, rest)) if engine.starts_with("#!") => format!("{engine}\n{}{rest}", self.before),
            _ => format!("{}{script}", self.before),
        }
    }
}

/// Why the run cannot go on: a reply by which the guard has ended a script.
pub fn stopped(reply: &Reply) -> Option<LiveError> {
    let Reply::Error(message) = reply else { return None };
    let (_, rest) = message.split_once(MARKS.0)?;
    let (stopped, _) = rest.rsplit_once(MARKS.1)?;
    match stopped.split_once(' ')? {
        ("key", key) => Some(outside(key)),
        (_, command) => Some(foreign(command)),
    }
}

/// The keys that a command names, if they are all under the prefix.
///
/// # Errors
/// One is not, or the command concerns more than keys.
pub fn keys_under(prefix: &str, command: &Command) -> Result<Vec<String>, LiveError> {
    let keys = keys_of(command).ok_or_else(|| foreign(&command.name()))?;
    match keys.iter().find(|key| !key.starts_with(prefix)) {
        Some(key) => Err(outside(key)),
        None => Ok(keys),
    }
}

/// The run would touch a key that is not its own.
pub fn outside(key: &str) -> LiveError {
    LiveError::NotApplicable(tr!(
        "the run would touch the key \"{key}\", which is not under its prefix; write {{key}} in the listing",
        "这次运行会碰到键 \"{key}\"，它不在本次运行的前缀之下；请在清单里写 {{key}}",
        key
    ))
}

fn foreign(command: &str) -> LiveError {
    LiveError::NotApplicable(tr!(
        "the run would send {command}, which can concern more than the run's own keys; that is never done to a server that you name",
        "这次运行会发送 {command}，它可能影响本次运行以外的数据；在你指定的服务器上绝不会这样做",
        command = command.to_uppercase()
    ))
}

/// The keys that a command names; `None` where it concerns more than keys.
fn keys_of(command: &Command) -> Option<Vec<String>> {
    let words = command.words();
    let name = command.name();
    let (first, end, step) = match (name.as_str(), keys_at(&name)) {
        ("EVAL" | "EVALSHA" | "EVAL_RO" | "EVALSHA_RO", _) => {
            let count: usize = command.word(2).and_then(|count| count.parse().ok()).unwrap_or(0);
            (3, count.saturating_add(3), 1)
        }
        (_, Some(NONE)) => return Some(Vec::new()),
        (_, Some(Keys(first, last, step))) if last < 0 => (first, words.len().saturating_add_signed(last + 1), step),
        (_, Some(Keys(first, last, step))) => (first, last.unsigned_abs() + 1, step),
        (_, None) => return None,
    };
    let keys = words.get(first..end.min(words.len())).unwrap_or_default();
    Some(keys.iter().step_by(step).map(Bytes::text).collect())
}

fn keys_at(name: &str) -> Option<Keys> {
    COMMANDS.into_iter().find(|(_, names)| names.split(' ').any(|known| known == name)).map(|(keys, _)| keys)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn keys(words: &[&str]) -> Option<String> {
        keys_of(&Command::new(words)).map(|keys| keys.join(" "))
    }

    #[test]
    fn the_keys_of_a_command_are_those_that_it_names() {
        for (words, wanted) in [
            (&["SET", "lock", "A", "NX"][..], "lock"),
            (&["DEL", "a", "b"], "a b"),
            (&["MSET", "a", "1", "b", "2"], "a b"),
            (&["BLPOP", "a", "b", "0"], "a b"),
            (&["RENAME", "a", "b"], "a b"),
            (&["EVAL", "return 1", "2", "a", "b", "argument"], "a b"),
            (&["WAIT", "1", "100"], ""),
            (&["GET"], ""),
        ] {
            assert_eq!(keys(words).as_deref(), Some(wanted), "{words:?}");
        }
    }

    #[test]
    fn what_concerns_more_than_keys_is_not_for_somebody_elses_server() {
        for words in
            [&["FLUSHALL"][..], &["SELECT", "1"], &["SCRIPT", "FLUSH"], &["CONFIG", "SET", "a", "b"], &["KEYS", "*"]]
        {
            assert_eq!(keys(words), None, "{words:?}");
        }
    }
}
