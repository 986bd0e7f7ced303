//! Lua scripting: EVAL, EVALSHA and SCRIPT.

mod cjson;
mod convert;
mod engine;
mod failure;
mod libraries;
mod memo;
mod missing_feature;
mod pattern;
mod run;

pub use engine::{MAX_SCRIPT_NESTING, MAX_SCRIPT_VALUE, ScriptBudget};
pub use failure::ScriptFailure;
pub use run::{MAX_SCRIPT_COMMANDS, MAX_SCRIPT_DATA};

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use engine::ScriptResult;
use locklab_history::wire::{Reply, Verb, key_slots, script_digest};
use memo::Memo;
use run::{Invocation, ScriptState};

use super::call::{Args, Call, CommandResult};
use super::data::Bytes;
use super::error::CommandError;
use super::number;
use super::settings::MemoryUsage;
use super::{ReplicationRole, Version};

/// The settings of the Lua runtime.
#[derive(Clone, Debug)]
pub struct Scripting {
    budget: ScriptBudget,
    is_memoized: bool,
}

thread_local! {
    /// All servers on a thread share it, because a review runs the same few scripts on thousands of them. No result
    /// depends on what it holds: a hit gives the commands, the reply and the cost that the interpreter would.
    static CACHE: RefCell<Cache> = RefCell::default();
}

#[derive(Debug, Default)]
struct Cache {
    /// What the results in `memo` depend on, apart from a script's arguments and the replies to its commands.
    environment: (Version, ScriptBudget),
    /// The SHA-1 digest of each script source.
    digests: BTreeMap<Bytes, Bytes>,
    /// The literals in each script, by digest, or `None` if [`pattern::literals`] finds that the script does more than
    /// compare and pass on strings.
    literals: BTreeMap<Bytes, Option<Vec<Bytes>>>,
    /// The recorded runs of each script.
    memo: Memo,
    /// See [`Scripting::memo_misses`].
    misses: u64,
}

/// The size at which per-script caches are cleared, in case a lock generates a new script for each acquisition.
const MAX_CACHED_SCRIPTS: usize = 1_000;

/// The number of hexadecimal digits in a SHA-1 digest.
const DIGEST_LENGTH: usize = 40;

impl Default for Scripting {
    fn default() -> Scripting {
        Scripting { budget: ScriptBudget::default(), is_memoized: true }
    }
}

/// Always equal, because the runtime is not part of a server's state.
impl PartialEq for Scripting {
    fn eq(&self, _: &Scripting) -> bool {
        true
    }
}

impl Eq for Scripting {}

impl Scripting {
    /// Creates a runtime with memoization.
    pub fn new(budget: ScriptBudget) -> Scripting {
        Scripting { budget, ..Scripting::default() }
    }

    /// Returns how many calls on this thread the memo could not answer. Each costs as much as a hundred other steps, so
    /// this measures work independently of the machine.
    pub fn memo_misses() -> u64 {
        CACHE.with_borrow(|cache| cache.misses)
    }

    /// Creates a runtime that interprets every call. Tests use it as the reference for memoization.
    pub fn without_memoization(budget: ScriptBudget) -> Scripting {
        Scripting { budget, is_memoized: false }
    }
}

impl Cache {
    /// Returns the script's SHA-1 digest in hexadecimal.
    fn digest(&mut self, source: &[u8]) -> Bytes {
        if let Some(digest) = self.digests.get(source) {
            return digest.clone();
        }
        if self.digests.len() >= MAX_CACHED_SCRIPTS {
            self.digests.clear();
        }
        let digest = Bytes::from(script_digest(source));
        self.digests.insert(source.into(), digest.clone());
        digest
    }

    /// Forgets the recorded runs if they are from another environment.
    fn enter(&mut self, environment: (Version, ScriptBudget)) {
        if self.environment != environment {
            (self.environment, self.memo) = (environment, Memo::default());
        }
    }
}

/// A script's optional `#!lua flags=...` line.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Shebang<'a> {
    /// The source after the shebang. It keeps the newline to preserve line numbers.
    body: &'a [u8],
    /// Whether there is a shebang. If so, write checks happen before the script starts instead of at its first write.
    is_present: bool,
    no_writes: bool,
    allow_oom: bool,
    no_cluster: bool,
    allow_cross_slot: bool,
}

impl Shebang<'_> {
    fn parse(source: &[u8]) -> Result<Shebang<'_>, CommandError> {
        let mut shebang = Shebang { body: source, ..Shebang::default() };
        let Some(rest) = source.strip_prefix(b"#!") else { return Ok(shebang) };
        let Some(end) = rest.iter().position(|byte| *byte == b'\n') else {
            return Err("ERR Invalid script shebang".into());
        };
        let line = String::from_utf8_lossy(&rest[..end]);
        let mut args = line.split_whitespace();
        let engine = args.next().unwrap_or_default();
        if engine != "lua" {
            return Err(format!("ERR Unexpected engine in script shebang: {engine}").into());
        }
        for arg in args {
            let Some(flags) = arg.strip_prefix("flags=") else {
                return Err(format!("ERR Unknown lua shebang option: {arg}").into());
            };
            for flag in flags.split(',').filter(|flag| !flag.is_empty()) {
                match flag {
                    "no-writes" => shebang.no_writes = true,
                    "allow-oom" => shebang.allow_oom = true,
                    "no-cluster" => shebang.no_cluster = true,
                    "allow-cross-slot-keys" => shebang.allow_cross_slot = true,
                    "allow-stale" => {}
                    _ => return Err(format!("ERR Unexpected flag in script shebang: {flag}").into()),
                }
            }
        }
        shebang.body = &rest[end..];
        shebang.is_present = true;
        Ok(shebang)
    }
}

impl Call<'_> {
    /// Runs `EVAL script numkeys key... arg...` or a variant, and caches a new script for EVALSHA.
    pub(super) fn eval(&mut self, verb: Verb, args: Args<'_>) -> CommandResult {
        let by_digest = matches!(verb, Verb::Evalsha | Verb::EvalshaRo);
        if by_digest && args[1].len() != DIGEST_LENGTH {
            return Err(CommandError::NO_SCRIPT);
        }
        let key_count = number::parse_integer(&args[2]).ok_or(CommandError::NOT_INTEGER)?;
        if key_count > args[3..].len() as i64 {
            return Err("ERR Number of keys can't be greater than number of args".into());
        }
        let key_count = usize::try_from(key_count).map_err(|_| "ERR Number of keys can't be negative")?;
        let (digest, cached_source) = if by_digest {
            let digest = Bytes::from(args[1].to_ascii_lowercase());
            let source = self.redis.scripts.get(&digest).cloned().ok_or(CommandError::NO_SCRIPT)?;
            (digest, Some(source))
        } else {
            (CACHE.with_borrow_mut(|cache| cache.digest(&args[1])), None)
        };
        let shebang = Shebang::parse(cached_source.as_deref().unwrap_or(&args[1]))?;
        let is_read_only = matches!(verb, Verb::EvalRo | Verb::EvalshaRo);
        if shebang.is_present {
            self.check_flags(&shebang, is_read_only)?;
        }
        let mut state = ScriptState::new(&shebang, is_read_only);
        // In a cluster, a script with a shebang may by default only access the hash slot of its declared keys.
        if shebang.is_present && !shebang.allow_cross_slot && self.redis.settings.cluster.is_some() {
            state.only_slot = key_slots(args).next();
        }
        let invocation = Invocation { digest: &digest, body: shebang.body, args: &args[2..], key_count, state };
        let reply = match self.run_script(invocation) {
            ScriptResult::Reply(reply) => reply,
            ScriptResult::Failed { error, line } => {
                let digest = digest.to_string_lossy();
                let location = line.map_or(String::new(), |line| format!(" script: {digest}, on @user_script:{line}."));
                Reply::Error(error + &location)
            }
            ScriptResult::Unsupported(message) => return Err(CommandError::unsupported(format!("ERR {message}"))),
            ScriptResult::CompileError(message) => return Err(compile_error(&message)),
        };
        if !by_digest && !self.redis.scripts.contains_key(&digest) {
            Arc::make_mut(&mut self.redis.scripts).insert(digest, args[1].clone());
        }
        Ok(reply)
    }

    /// Checks a script's declared flags against the server state.
    fn check_flags(&self, shebang: &Shebang<'_>, is_read_only: bool) -> Result<(), CommandError> {
        if shebang.no_cluster && self.redis.settings.cluster.is_some() {
            return Err("ERR Can not run script on cluster, 'no-cluster' flag is set.".into());
        }
        if !shebang.no_writes {
            if is_read_only {
                return Err("ERR Can not execute a script with write flag using *_ro command.".into());
            }
            if self.redis.role != ReplicationRole::Master {
                return Err("READONLY Can not run script with write flag on readonly replica.".into());
            }
            self.check_write()?;
        }
        if self.redis.settings.memory == MemoryUsage::Full && !shebang.allow_oom && !shebang.no_writes {
            return Err(
                "OOM allow-oom flag is not set on the script, can not run it when used memory > 'maxmemory'".into()
            );
        }
        Ok(())
    }

    pub(super) fn script(&mut self, args: Args<'_>) -> CommandResult {
        match args[1].to_ascii_uppercase().as_slice() {
            b"LOAD" => {
                let shebang = Shebang::parse(&args[2])?;
                engine::compile(shebang.body).map_err(|message| compile_error(&message))?;
                let digest = CACHE.with_borrow_mut(|cache| cache.digest(&args[2]));
                Arc::make_mut(&mut self.redis.scripts).insert(digest.clone(), args[2].clone());
                Ok(Reply::bulk(&*digest))
            }
            b"EXISTS" => {
                let known = |digest: &[u8]| self.redis.scripts.contains_key(digest.to_ascii_lowercase().as_slice());
                Ok(Reply::Array(args[2..].iter().map(|digest| Reply::Integer(known(digest).into())).collect()))
            }
            b"FLUSH" => match args.get(2).map(|arg| arg.to_ascii_uppercase()).as_deref() {
                None | Some(b"ASYNC" | b"SYNC") if args.len() <= 3 => {
                    self.redis.flush_scripts();
                    Ok(Reply::ok())
                }
                _ => Err("ERR SCRIPT FLUSH only support SYNC|ASYNC option".into()),
            },
            b"KILL" => Err("NOTBUSY No scripts in execution right now.".into()),
            _ => Err(CommandError::unsupported("ERR SCRIPT HELP is not modelled")),
        }
    }
}

fn compile_error(message: &str) -> CommandError {
    format!("ERR Error compiling script (new function): {message}").into()
}
