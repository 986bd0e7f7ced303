//! The supported commands with their arity and flags, as in the Redis command table (`COMMAND INFO`).

use super::call::Args;
use super::version::{Feature, Version};

/// Command flags. Each accessor names the corresponding Redis flag.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Flags(u8);

impl Flags {
    const PLAIN: u8 = 0;
    const WRITE: u8 = 1;
    const DENY_OOM: u8 = 2;
    const NO_SCRIPT: u8 = 4;
    const SUBSCRIBED: u8 = 8;
    const STALE: u8 = 16;
    const NO_AUTH: u8 = 32;
    const CONTAINER: u8 = 64;

    /// The command may modify the keyspace (`write`).
    pub(super) fn writes(self) -> bool {
        self.0 & Self::WRITE != 0
    }

    /// The command may increase memory usage (`denyoom`).
    pub(super) fn denies_oom(self) -> bool {
        self.0 & Self::DENY_OOM != 0
    }

    /// The command cannot be called from a script (`noscript`).
    fn is_noscript(self) -> bool {
        self.0 & Self::NO_SCRIPT != 0
    }

    /// The command is allowed on a subscribed connection. Redis has no flag for this.
    pub(super) fn is_allowed_while_subscribed(self) -> bool {
        self.0 & Self::SUBSCRIBED != 0
    }

    /// The command is allowed on a replica that has lost its master link (`stale`).
    pub(super) fn is_allowed_while_stale(self) -> bool {
        self.0 & Self::STALE != 0
    }

    /// The command is allowed before authentication (`no_auth`).
    pub(super) fn is_allowed_without_password(self) -> bool {
        self.0 & Self::NO_AUTH != 0
    }

    /// The command has subcommands.
    pub(super) fn is_container(self) -> bool {
        self.0 & Self::CONTAINER != 0
    }
}

/// A row of the command table.
#[derive(Debug)]
pub(super) struct Spec {
    pub(super) verb: Verb,
    /// The name in upper case.
    pub(super) name: &'static str,
    /// The argument count, including the command name. `-n` means at least `n`.
    arity: i8,
    pub(super) flags: Flags,
}

impl Spec {
    /// Returns whether `count` arguments, including the command name, satisfy the arity.
    pub(super) fn accepts_arity(&self, count: usize, version: Version) -> bool {
        if matches!(self.verb, Verb::Zrank | Verb::Zrevrank) && version.has(Feature::RankWithScore) {
            return count >= 3;
        }
        let arity = usize::from(self.arity.unsigned_abs());
        if self.arity < 0 { count >= arity } else { count == arity }
    }

    /// Returns whether a server of this version has the command.
    pub(super) fn exists_in(&self, version: Version) -> bool {
        match self.verb {
            Verb::Delex => version.has(Feature::Delex),
            Verb::Delifeq => version.has(Feature::Delifeq),
            _ => true,
        }
    }

    /// Returns whether a script may call the command.
    pub(super) fn is_allowed_in_scripts(&self, version: Version) -> bool {
        // Newer servers let scripts call these commands, which then return at once instead of blocking.
        let blocks = matches!(self.verb, Verb::Blpop | Verb::Brpop | Verb::Wait);
        !self.flags.is_noscript() || (blocks && version.has(Feature::BlockingInScripts))
    }

    /// Looks up a command by name, ignoring case.
    pub(super) fn find(name: &[u8]) -> Option<&'static Spec> {
        let upper = name.iter().map(u8::to_ascii_uppercase);
        TABLE.binary_search_by(|spec| spec.name.bytes().cmp(upper.clone())).ok().map(|index| &TABLE[index])
    }
}

/// Returns the upper-case names of the modelled commands.
pub fn command_names() -> impl Iterator<Item = &'static str> {
    TABLE.iter().map(|spec| spec.name)
}

macro_rules! verbs {
    ($($verb:ident $name:literal $arity:literal $($flag:ident)|+;)*) => {
        /// The name of a supported command.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(super) enum Verb { $($verb),* }

        static TABLE: &[Spec] = &[$(Spec {
            verb: Verb::$verb,
            name: $name,
            arity: $arity,
            flags: Flags($(Flags::$flag)|+),
        }),*];
    };
}

// Each row has the variant, name, arity and flags of a command. The rows are sorted by name for binary search.
verbs! {
    Append "APPEND" 3 WRITE | DENY_OOM;
    Auth "AUTH" -2 NO_SCRIPT | STALE | NO_AUTH | SUBSCRIBED;
    Blpop "BLPOP" -3 WRITE | NO_SCRIPT;
    Brpop "BRPOP" -3 WRITE | NO_SCRIPT;
    Client "CLIENT" -2 NO_SCRIPT | CONTAINER | STALE;
    Config "CONFIG" -2 NO_SCRIPT | CONTAINER | STALE;
    Copy "COPY" -3 WRITE | DENY_OOM;
    Dbsize "DBSIZE" 1 PLAIN;
    Debug "DEBUG" -2 NO_SCRIPT | STALE;
    Decr "DECR" 2 WRITE | DENY_OOM;
    Decrby "DECRBY" 3 WRITE | DENY_OOM;
    Del "DEL" -2 WRITE;
    Delex "DELEX" -2 WRITE;
    Delifeq "DELIFEQ" 3 WRITE;
    Discard "DISCARD" 1 NO_SCRIPT | STALE | NO_AUTH;
    Echo "ECHO" 2 STALE;
    Eval "EVAL" -3 NO_SCRIPT | STALE;
    Evalsha "EVALSHA" -3 NO_SCRIPT | STALE;
    EvalshaRo "EVALSHA_RO" -3 NO_SCRIPT | STALE;
    EvalRo "EVAL_RO" -3 NO_SCRIPT | STALE;
    Exec "EXEC" 1 NO_SCRIPT | STALE;
    Exists "EXISTS" -2 PLAIN;
    Expire "EXPIRE" -3 WRITE;
    Expireat "EXPIREAT" -3 WRITE;
    Expiretime "EXPIRETIME" 2 PLAIN;
    Flushall "FLUSHALL" -1 WRITE;
    Flushdb "FLUSHDB" -1 WRITE;
    Get "GET" 2 PLAIN;
    Getdel "GETDEL" 2 WRITE;
    Getex "GETEX" -2 WRITE;
    Getrange "GETRANGE" 4 PLAIN;
    Getset "GETSET" 3 WRITE | DENY_OOM;
    Hdel "HDEL" -3 WRITE;
    Hello "HELLO" -1 NO_SCRIPT | STALE | NO_AUTH;
    Hexists "HEXISTS" 3 PLAIN;
    Hget "HGET" 3 PLAIN;
    Hgetall "HGETALL" 2 PLAIN;
    Hincrby "HINCRBY" 4 WRITE | DENY_OOM;
    Hincrbyfloat "HINCRBYFLOAT" 4 WRITE | DENY_OOM;
    Hkeys "HKEYS" 2 PLAIN;
    Hlen "HLEN" 2 PLAIN;
    Hmget "HMGET" -3 PLAIN;
    Hmset "HMSET" -4 WRITE | DENY_OOM;
    Hscan "HSCAN" -3 PLAIN;
    Hset "HSET" -4 WRITE | DENY_OOM;
    Hsetnx "HSETNX" 4 WRITE | DENY_OOM;
    Hstrlen "HSTRLEN" 3 PLAIN;
    Hvals "HVALS" 2 PLAIN;
    Incr "INCR" 2 WRITE | DENY_OOM;
    Incrby "INCRBY" 3 WRITE | DENY_OOM;
    Incrbyfloat "INCRBYFLOAT" 3 WRITE | DENY_OOM;
    Info "INFO" -1 STALE;
    Keys "KEYS" 2 PLAIN;
    Lindex "LINDEX" 3 PLAIN;
    Linsert "LINSERT" 5 WRITE | DENY_OOM;
    Llen "LLEN" 2 PLAIN;
    Lmove "LMOVE" 5 WRITE | DENY_OOM;
    Lpop "LPOP" -2 WRITE;
    Lpos "LPOS" -3 PLAIN;
    Lpush "LPUSH" -3 WRITE | DENY_OOM;
    Lpushx "LPUSHX" -3 WRITE | DENY_OOM;
    Lrange "LRANGE" 4 PLAIN;
    Lrem "LREM" 4 WRITE;
    Lset "LSET" 4 WRITE | DENY_OOM;
    Ltrim "LTRIM" 4 WRITE;
    Mget "MGET" -2 PLAIN;
    Mset "MSET" -3 WRITE | DENY_OOM;
    Msetnx "MSETNX" -3 WRITE | DENY_OOM;
    Multi "MULTI" 1 NO_SCRIPT | STALE;
    Object "OBJECT" -2 CONTAINER;
    Persist "PERSIST" 2 WRITE;
    Pexpire "PEXPIRE" -3 WRITE;
    Pexpireat "PEXPIREAT" -3 WRITE;
    Pexpiretime "PEXPIRETIME" 2 PLAIN;
    Ping "PING" -1 SUBSCRIBED;
    Psetex "PSETEX" 4 WRITE | DENY_OOM;
    Psubscribe "PSUBSCRIBE" -2 NO_SCRIPT | SUBSCRIBED | STALE;
    Pttl "PTTL" 2 PLAIN;
    Publish "PUBLISH" 3 STALE;
    Pubsub "PUBSUB" -2 CONTAINER | STALE;
    Punsubscribe "PUNSUBSCRIBE" -1 NO_SCRIPT | SUBSCRIBED | STALE;
    Quit "QUIT" -1 NO_SCRIPT | SUBSCRIBED | STALE | NO_AUTH;
    Randomkey "RANDOMKEY" 1 PLAIN;
    Rename "RENAME" 3 WRITE;
    Renamenx "RENAMENX" 3 WRITE;
    Replicaof "REPLICAOF" 3 NO_SCRIPT | STALE;
    Reset "RESET" 1 NO_SCRIPT | SUBSCRIBED | STALE | NO_AUTH;
    Role "ROLE" 1 NO_SCRIPT | STALE;
    Rpop "RPOP" -2 WRITE;
    Rpoplpush "RPOPLPUSH" 3 WRITE | DENY_OOM;
    Rpush "RPUSH" -3 WRITE | DENY_OOM;
    Rpushx "RPUSHX" -3 WRITE | DENY_OOM;
    Sadd "SADD" -3 WRITE | DENY_OOM;
    Scard "SCARD" 2 PLAIN;
    Script "SCRIPT" -2 NO_SCRIPT | CONTAINER | STALE;
    Select "SELECT" 2 STALE;
    Set "SET" -3 WRITE | DENY_OOM;
    Setex "SETEX" 4 WRITE | DENY_OOM;
    Setnx "SETNX" 3 WRITE | DENY_OOM;
    Setrange "SETRANGE" 4 WRITE | DENY_OOM;
    Sismember "SISMEMBER" 3 PLAIN;
    Slaveof "SLAVEOF" 3 NO_SCRIPT | STALE;
    Smembers "SMEMBERS" 2 PLAIN;
    Smismember "SMISMEMBER" -3 PLAIN;
    Spop "SPOP" -2 WRITE;
    Spublish "SPUBLISH" 3 STALE;
    Srandmember "SRANDMEMBER" -2 PLAIN;
    Srem "SREM" -3 WRITE;
    Strlen "STRLEN" 2 PLAIN;
    Subscribe "SUBSCRIBE" -2 NO_SCRIPT | SUBSCRIBED | STALE;
    Substr "SUBSTR" 4 PLAIN;
    Time "TIME" 1 STALE;
    Touch "TOUCH" -2 PLAIN;
    Ttl "TTL" 2 PLAIN;
    Type "TYPE" 2 PLAIN;
    Unlink "UNLINK" -2 WRITE;
    Unsubscribe "UNSUBSCRIBE" -1 NO_SCRIPT | SUBSCRIBED | STALE;
    Unwatch "UNWATCH" 1 NO_SCRIPT | STALE;
    Wait "WAIT" 3 NO_SCRIPT;
    Watch "WATCH" -2 NO_SCRIPT | STALE;
    Zadd "ZADD" -4 WRITE | DENY_OOM;
    Zcard "ZCARD" 2 PLAIN;
    Zcount "ZCOUNT" 4 PLAIN;
    Zincrby "ZINCRBY" 4 WRITE | DENY_OOM;
    Zpopmax "ZPOPMAX" -2 WRITE;
    Zpopmin "ZPOPMIN" -2 WRITE;
    Zrange "ZRANGE" -4 PLAIN;
    Zrangebyscore "ZRANGEBYSCORE" -4 PLAIN;
    Zrank "ZRANK" 3 PLAIN;
    Zrem "ZREM" -3 WRITE;
    Zremrangebyrank "ZREMRANGEBYRANK" 4 WRITE;
    Zremrangebyscore "ZREMRANGEBYSCORE" 4 WRITE;
    Zrevrange "ZREVRANGE" -4 PLAIN;
    Zrevrangebyscore "ZREVRANGEBYSCORE" -4 PLAIN;
    Zrevrank "ZREVRANK" 3 PLAIN;
    Zscore "ZSCORE" 3 PLAIN;
}

/// The subcommands of each container command, with their arity.
static SUBCOMMANDS: &[(Verb, &[(&str, i8)])] = &[
    (
        Verb::Client,
        &[("GETNAME", 2), ("HELP", 2), ("ID", 2), ("INFO", 2), ("NO-EVICT", 3), ("REPLY", 3), ("SETNAME", 3)],
    ),
    (Verb::Config, &[("GET", -3), ("HELP", 2), ("RESETSTAT", 2), ("SET", -4)]),
    (Verb::Object, &[("ENCODING", 3), ("FREQ", 3), ("HELP", 2), ("IDLETIME", 3), ("REFCOUNT", 3)]),
    (Verb::Pubsub, &[("CHANNELS", -2), ("HELP", 2), ("NUMPAT", 2), ("NUMSUB", -2)]),
    (Verb::Script, &[("EXISTS", -3), ("FLUSH", -2), ("HELP", 2), ("KILL", 2), ("LOAD", 3)]),
];

/// An invalid subcommand call.
pub(super) enum SubcommandError {
    /// There is no such subcommand.
    Unknown,
    /// Wrong number of arguments. Holds the subcommand name in lower case.
    WrongArity(String),
}

/// Validates the subcommand name and arity of a container command.
pub(super) fn check_subcommand(spec: &Spec, args: Args<'_>) -> Result<(), SubcommandError> {
    let Some((_, subcommands)) = SUBCOMMANDS.iter().find(|(verb, _)| *verb == spec.verb) else { return Ok(()) };
    let Some(arg) = args.get(1) else { return Err(SubcommandError::Unknown) };
    let Some((name, arity)) = subcommands.iter().find(|(name, _)| arg.eq_ignore_ascii_case(name.as_bytes())) else {
        return Err(SubcommandError::Unknown);
    };
    let min = usize::from(arity.unsigned_abs());
    let fits = if *arity < 0 { args.len() >= min } else { args.len() == min };
    if fits { Ok(()) } else { Err(SubcommandError::WrongArity(name.to_ascii_lowercase())) }
}

/// Returns whether the command exists, along with its subcommand if one is given. The arity is not checked.
pub(super) fn is_known_command(args: Args<'_>, version: Version) -> bool {
    let Some(spec) = args.first().and_then(|name| Spec::find(name)).filter(|spec| spec.exists_in(version)) else {
        return false;
    };
    args.len() == 1 || !matches!(check_subcommand(spec, args), Err(SubcommandError::Unknown))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn table_is_sorted_and_lookup_ignores_case() {
        assert!(TABLE.windows(2).all(|pair| pair[0].name < pair[1].name));
        for spec in TABLE {
            assert_eq!(Spec::find(spec.name.to_lowercase().as_bytes()).map(|found| found.verb), Some(spec.verb));
        }
        assert!(Spec::find(b"SETT").is_none() && Spec::find(b"").is_none());
    }

    #[test]
    fn every_container_lists_its_subcommands() {
        for spec in TABLE.iter().filter(|spec| spec.flags.is_container()) {
            assert!(SUBCOMMANDS.iter().any(|(verb, _)| *verb == spec.verb), "{}", spec.name);
        }
    }
}
