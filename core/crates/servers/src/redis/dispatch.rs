//! Command validation and dispatch.
//!
//! Checks run in the same order as in Redis: arity, authentication, server state, then queueing. A command that is
//! rejected after MULTI also makes EXEC fail.

use locklab_history::wire::{Command, Reply, Verb};

use super::call::{Args, Call, CommandResult, Context};
use super::cluster::is_slot_error;
use super::command_table::{Spec, SubcommandError, check_subcommand};
use super::data::Bytes;
use super::error::CommandError;
use super::outcome::RedisOutcome;
use super::session::Session;
use super::settings::{MemoryUsage, RedisConfig, SnapshotHealth, StaleReads, Subscriptions};
use super::strings::Condition;
use super::version::{Feature, Version};
use super::{Link, ReplicationRole};

/// The length to which Redis truncates the client's input in an error message.
const MAX_QUOTED_LENGTH: usize = 128;

impl Call<'_> {
    /// Executes, queues or rejects a command.
    pub(super) fn process(&mut self, args: Args<'_>) -> RedisOutcome {
        match self.validate(args) {
            Err(error) => {
                if let Some(transaction) = self.session_mut().and_then(|session| session.transaction.as_mut()) {
                    transaction.is_aborted = true;
                }
                // If EXEC itself is rejected, the transaction is discarded. The reply is EXECABORT, except that cluster
                // errors such as MOVED are passed on unchanged.
                if args.first().is_some_and(|name| name.eq_ignore_ascii_case(b"EXEC")) {
                    self.end_transaction();
                    self.unwatch();
                    if is_slot_error(&error) {
                        return RedisOutcome::Reply(self.reject(args, error));
                    }
                    let reason = error.text.strip_prefix("ERR ").unwrap_or(&error.text);
                    let text = format!("EXECABORT Transaction discarded because of: {reason}");
                    return RedisOutcome::Reply(Reply::Error(text));
                }
                RedisOutcome::Reply(self.reject(args, error))
            }
            Ok(spec) if self.in_transaction() && is_queued(spec.verb) => {
                let command: Command = args.iter().cloned().collect();
                let transaction = self.session_mut().and_then(|session| session.transaction.as_mut());
                transaction.expect("the caller is in a transaction").queue.push(command);
                RedisOutcome::Reply(Reply::Status("QUEUED".into()))
            }
            Ok(spec) => self.run(spec, args).unwrap_or_else(|error| RedisOutcome::Reply(self.reject(args, error))),
        }
    }

    /// Looks up the command and checks that it is allowed in the current state.
    fn validate(&mut self, args: Args<'_>) -> Result<Spec, CommandError> {
        let spec = look_up(args, self.version())?;
        if matches!(spec.verb, Verb::Multi | Verb::Watch)
            && self.in_transaction()
            && self.has(Feature::NestingAbortsTransaction)
        {
            let name = spec.name.to_ascii_lowercase();
            return Err(format!("ERR Command '{name}' not allowed inside a transaction").into());
        }
        if self.redis.settings.password.is_some()
            && !spec.flags.is_allowed_without_password()
            && !self.session().is_some_and(|session| session.is_authenticated)
        {
            return Err(CommandError::NO_AUTH);
        }
        self.check_slots(spec, args)?;
        let (writes, denies_oom) = self.effective_flags(spec);
        // Queueing takes memory, even for a command that only reads.
        let will_be_queued = self.in_transaction() && is_queued(spec.verb);
        if self.redis.settings.memory == MemoryUsage::Full && (denies_oom || will_be_queued) {
            return Err(CommandError::OUT_OF_MEMORY);
        }
        if writes {
            self.check_write()?;
        } else if spec.verb == Verb::Ping && self.redis.settings.snapshots == SnapshotHealth::Failing {
            // Redis also rejects PING in this state, so that health checks notice it.
            return Err(CommandError::SNAPSHOT_FAILED);
        }
        if self.redis.settings.subscriptions == Subscriptions::SameConnection
            && !spec.flags.is_allowed_while_subscribed()
            && self.session().is_some_and(|session| session.subscription_count() > 0)
        {
            let name = spec.name.to_ascii_lowercase();
            return Err(format!(
                "ERR Can't execute '{name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context"
            )
            .into());
        }
        if let ReplicationRole::Replica { link: Link::Down, .. } = self.redis.role
            && self.redis.settings.stale_reads == StaleReads::Rejected
            && !spec.flags.is_allowed_while_stale()
        {
            return Err(CommandError::MASTER_DOWN);
        }
        Ok(spec)
    }

    /// Rejects writes if snapshots are failing, the server is a replica, or too few replicas are connected.
    pub(super) fn check_write(&self) -> Result<(), CommandError> {
        let RedisConfig { snapshots, min_replicas_to_write, .. } = self.redis.settings;
        if snapshots == SnapshotHealth::Failing {
            Err(CommandError::SNAPSHOT_FAILED)
        } else if self.redis.role != ReplicationRole::Master {
            Err(CommandError::READ_ONLY)
        } else if self.redis.replicas.len() < usize::from(min_replicas_to_write) {
            Err(CommandError::NO_REPLICAS)
        } else {
            Ok(())
        }
    }

    /// Returns the command's `write` and `denyoom` flags. EXEC inherits them from the queued commands.
    fn effective_flags(&self, spec: Spec) -> (bool, bool) {
        if spec.verb != Verb::Exec {
            return (spec.flags.writes(), spec.flags.denies_oom());
        }
        let queue =
            self.session().and_then(|session| session.transaction.as_ref()).map(|transaction| &transaction.queue);
        let specs = queue.into_iter().flatten().filter_map(|command| Spec::find(&command.args()[0]));
        specs.fold((false, false), |(writes, denies_oom), spec| {
            (writes || spec.flags.writes(), denies_oom || spec.flags.denies_oom())
        })
    }

    /// Executes a validated command.
    pub(super) fn run(&mut self, spec: Spec, args: Args<'_>) -> Result<RedisOutcome, CommandError> {
        // `charge` counts the arguments towards the run's cost limit. EVAL is exempt, because a script is charged
        // for the instructions and commands that it runs, not for the length of its source.
        if !matches!(spec.verb, Verb::Eval | Verb::EvalRo) {
            self.charge(args);
        }
        match spec.verb {
            Verb::Blpop | Verb::Brpop => self.blocking_pop(spec.verb, args),
            Verb::Wait => self.wait(args),
            Verb::Subscribe | Verb::Psubscribe => self.subscribe(spec.verb, args),
            Verb::Unsubscribe | Verb::Punsubscribe => self.unsubscribe(spec.verb, args),
            _ => self.run_simple(spec, args).map(RedisOutcome::Reply),
        }
    }

    /// Executes a command that always returns a single reply immediately.
    pub(super) fn run_simple(&mut self, spec: Spec, args: Args<'_>) -> CommandResult {
        let verb = spec.verb;
        match verb {
            Verb::Set => self.set(args),
            Verb::Get => self.get(args),
            Verb::Del | Verb::Unlink => self.del(args),
            Verb::Eval | Verb::EvalRo | Verb::Evalsha | Verb::EvalshaRo => self.eval(verb, args),
            Verb::Setnx => self.setnx(args),
            Verb::Setex | Verb::Psetex => self.setex(verb, args),
            Verb::Getset => self.getset(args),
            Verb::Getdel => self.getdel(args),
            Verb::Delex => self.delex(args),
            Verb::Delifeq => self.delete_if(&args[1], Condition::IfEqual(&args[2])),
            Verb::Getex => self.getex(args),
            Verb::Mget => self.mget(args),
            Verb::Mset | Verb::Msetnx => self.mset(verb, args),
            Verb::Append => self.append(args),
            Verb::Strlen => self.strlen(args),
            Verb::Getrange | Verb::Substr => self.getrange(args),
            Verb::Setrange => self.setrange(args),
            Verb::Incr | Verb::Decr | Verb::Incrby | Verb::Decrby => self.incr(verb, args),
            Verb::Incrbyfloat => self.incrbyfloat(args),
            Verb::Expire | Verb::Pexpire | Verb::Expireat | Verb::Pexpireat => self.expire(verb, args),
            Verb::Ttl | Verb::Pttl | Verb::Expiretime | Verb::Pexpiretime => self.ttl(verb, args),
            Verb::Persist => self.persist(args),
            Verb::Exists | Verb::Touch => self.exists(args),
            Verb::Type => self.type_of(args),
            Verb::Keys => self.keys(args),
            Verb::Dbsize => Ok(Reply::Integer(self.redis.keys.len() as i64)),
            Verb::Randomkey => self.randomkey(),
            Verb::Rename | Verb::Renamenx => self.rename(verb, args),
            Verb::Copy => self.copy(args),
            Verb::Object => self.object(args),
            Verb::Flushall | Verb::Flushdb => self.flush(args),
            Verb::Hset | Verb::Hmset => self.hset(verb, args),
            Verb::Hsetnx => self.hsetnx(args),
            Verb::Hget => self.hget(args),
            Verb::Hmget => self.hmget(args),
            Verb::Hgetall | Verb::Hkeys | Verb::Hvals => self.hgetall(verb, args),
            Verb::Hscan => self.hscan(args),
            Verb::Hlen => self.hlen(args),
            Verb::Hexists => self.hexists(args),
            Verb::Hstrlen => self.hstrlen(args),
            Verb::Hdel => self.hdel(args),
            Verb::Hincrby => self.hincrby(args),
            Verb::Hincrbyfloat => self.hincrbyfloat(args),
            Verb::Lpush | Verb::Rpush | Verb::Lpushx | Verb::Rpushx => self.push(verb, args),
            Verb::Lpop | Verb::Rpop => self.pop(verb, args),
            Verb::Llen => self.llen(args),
            Verb::Lindex => self.lindex(args),
            Verb::Lrange => self.lrange(args),
            Verb::Lrem => self.lrem(args),
            Verb::Lset => self.lset(args),
            Verb::Ltrim => self.ltrim(args),
            Verb::Lpos => self.lpos(args),
            Verb::Linsert => self.linsert(args),
            Verb::Lmove | Verb::Rpoplpush => self.lmove(verb, args),
            Verb::Sadd => self.sadd(args),
            Verb::Srem => self.srem(args),
            Verb::Scard => self.scard(args),
            Verb::Sismember => self.sismember(args),
            Verb::Smismember => self.smismember(args),
            Verb::Smembers => self.smembers(args),
            Verb::Spop | Verb::Srandmember => self.spop(verb, args),
            Verb::Zadd => self.zadd(args),
            Verb::Zincrby => self.zincrby(args),
            Verb::Zrem => self.zrem(args),
            Verb::Zcard => self.zcard(args),
            Verb::Zscore => self.zscore(args),
            Verb::Zrank | Verb::Zrevrank => self.zrank(verb, args),
            Verb::Zcount => self.zcount(args),
            Verb::Zrange | Verb::Zrevrange | Verb::Zrangebyscore | Verb::Zrevrangebyscore => self.zrange(verb, args),
            Verb::Zremrangebyrank | Verb::Zremrangebyscore => self.zremrange(verb, args),
            Verb::Zpopmin | Verb::Zpopmax => self.zpop(verb, args),
            Verb::Multi => self.multi(),
            Verb::Exec => self.exec(),
            Verb::Discard => self.discard(),
            Verb::Watch => self.watch(args),
            Verb::Unwatch => Ok(self.unwatch()),
            Verb::Publish | Verb::Spublish => self.publish(verb, args),
            Verb::Pubsub => self.pubsub(args),
            Verb::Script => self.script(args),
            Verb::Replicaof | Verb::Slaveof => self.replicaof(args),
            Verb::Role => self.role(),
            Verb::Auth => self.auth(args),
            Verb::Client => self.client(args),
            Verb::Config => self.config(args),
            Verb::Debug => self.debug(args),
            Verb::Echo => Ok(Reply::bulk(&args[1])),
            Verb::Hello => self.hello(args),
            Verb::Info => self.info(args),
            Verb::Ping => self.ping(args),
            Verb::Quit => Ok(Reply::ok()),
            Verb::Reset => self.reset(),
            Verb::Select => self.select(args),
            Verb::Time => self.time(),
            Verb::Blpop
            | Verb::Brpop
            | Verb::Wait
            | Verb::Subscribe
            | Verb::Psubscribe
            | Verb::Unsubscribe
            | Verb::Punsubscribe => unreachable!("`run` handles blocking and subscription commands"),
        }
    }

    /// Returns the caller's session, or `None` if the connection is in its default state.
    pub(super) fn session(&self) -> Option<&Session> {
        self.redis.sessions.find(self.caller)
    }

    pub(super) fn session_mut(&mut self) -> Option<&mut Session> {
        self.redis.sessions.find_mut(self.caller)
    }

    /// Returns whether the caller is queueing commands after MULTI. This is false while EXEC or a script runs them.
    pub(super) fn in_transaction(&self) -> bool {
        self.context == Context::Direct && self.session().is_some_and(|session| session.transaction.is_some())
    }
}

/// Looks up a command and checks its arity.
pub(super) fn look_up(args: Args<'_>, version: Version) -> Result<Spec, CommandError> {
    let Some(spec) = args.first().and_then(|name| Spec::find(name)).filter(|spec| spec.exists_in(version)) else {
        return Err(unknown_command(args));
    };
    if spec.flags.is_container() && args.len() > 1 {
        match check_subcommand(spec, args) {
            Ok(()) => {}
            Err(SubcommandError::Unknown) => {
                let subcommand = String::from_utf8_lossy(&args[1]);
                let subcommand: String = subcommand.chars().take(MAX_QUOTED_LENGTH).collect();
                return Err(CommandError::unsupported(format!(
                    "ERR unknown subcommand '{subcommand}'. Try {} HELP.",
                    spec.name
                )));
            }
            Err(SubcommandError::WrongArity(subcommand)) => {
                return Err(CommandError::wrong_arity(&format!("{}|{subcommand}", spec.name.to_ascii_lowercase())));
            }
        }
    }
    if !spec.accepts_arity(args.len(), version) {
        return Err(CommandError::wrong_arity(&spec.name.to_ascii_lowercase()));
    }
    Ok(spec)
}

/// Builds the unknown-command error. The name and the argument list are truncated separately.
fn unknown_command(args: Args<'_>) -> CommandError {
    let truncate = |arg: &[u8], max: usize| Bytes::from(&arg[..arg.len().min(max)]).to_string_lossy();
    let name = args.first().map(|name| truncate(name, MAX_QUOTED_LENGTH)).unwrap_or_default();
    let mut quoted = String::new();
    for arg in args.iter().skip(1) {
        if quoted.len() >= MAX_QUOTED_LENGTH {
            break;
        }
        quoted += &format!("'{}' ", truncate(arg, MAX_QUOTED_LENGTH - quoted.len()));
    }
    // RESP errors cannot contain line breaks.
    let text = format!("ERR unknown command '{name}', with args beginning with: {quoted}");
    CommandError::unsupported(text.replace(['\r', '\n'], " "))
}

/// Returns whether the command is queued after MULTI rather than executed immediately.
fn is_queued(verb: Verb) -> bool {
    !matches!(verb, Verb::Exec | Verb::Discard | Verb::Multi | Verb::Watch | Verb::Quit | Verb::Reset)
}
