//! Runs a script against a server, from the memoization cache where possible.
//!
//! The cache holds a [`Trace`] of earlier runs: the command that the script sends next after each reply. Its strings
//! are [`Term`]s, which can be placeholders. [`Symbols`] maps the placeholders to the strings of the current run.

use locklab_history::wire::Reply;

use super::engine::{self, Host, KILLED, OUT_OF_MEMORY, Program, ScriptResult};
use super::memo::Trace;
use super::pattern::{self, Symbols, Term};
use super::{CACHE, Cache, MAX_CACHED_SCRIPTS, Scripting, Shebang};
use crate::redis::call::{Args, Call, Context};
use crate::redis::command_table::{Spec, is_known_command};
use crate::redis::data::Bytes;
use crate::redis::dispatch::look_up;
use crate::redis::error::CommandError;
use crate::redis::outcome::RedisOutcome;
use crate::redis::settings::MemoryUsage;

/// The permissions and counters of a running script.
#[derive(Clone, Copy, Debug)]
pub(super) struct ScriptState {
    pub(super) may_write: bool,
    pub(super) allow_oom: bool,
    /// The hash slot that the script is confined to in a cluster, if any.
    pub(super) only_slot: Option<u16>,
    /// Whether the script has written. Redis does not stop a script halfway, so OOM errors no longer apply after that.
    has_written: bool,
    /// The number of commands executed so far.
    commands: u32,
}

/// The number of commands after which a script is killed. Commands run outside Lua, so the instruction limit alone
/// would not bound their cost.
pub const MAX_SCRIPT_COMMANDS: u32 = 1_000;

/// The maximum number of bytes that the commands of one script can receive, read and store.
pub const MAX_SCRIPT_DATA: usize = 16 << 20;

impl ScriptState {
    /// Derives the permissions from the script's `#!lua` line. `is_read_only` is set for EVAL_RO and EVALSHA_RO.
    pub(super) fn new(shebang: &Shebang<'_>, is_read_only: bool) -> ScriptState {
        ScriptState {
            may_write: !is_read_only && !shebang.no_writes,
            allow_oom: shebang.allow_oom,
            only_slot: None,
            has_written: false,
            commands: 0,
        }
    }
}

/// A script with its keys and arguments.
pub(super) struct Invocation<'a> {
    pub(super) digest: &'a Bytes,
    pub(super) body: &'a [u8],
    /// The EVAL arguments from `numkeys` onwards.
    pub(super) args: Args<'a>,
    pub(super) key_count: usize,
    pub(super) state: ScriptState,
}

impl Call<'_> {
    /// Runs a script to completion.
    pub(super) fn run_script(&mut self, mut script: Invocation<'_>) -> ScriptResult {
        let outer_context = std::mem::replace(&mut self.context, Context::Script);
        let scripting = self.redis.scripting.clone();
        let (result, cost) = if scripting.is_memoized {
            CACHE.with_borrow_mut(|cache| self.run_memoized(&scripting, &mut script, cache))
        } else {
            let (_steps, result_and_cost) = self.interpret(&scripting, &mut script, Vec::new());
            result_and_cost
        };
        self.context = outer_context;
        self.cost.instructions += cost;
        result
    }

    /// Returns the script's result and its cost in instructions.
    fn run_memoized(
        &mut self,
        scripting: &Scripting,
        script: &mut Invocation<'_>,
        cache: &mut Cache,
    ) -> (ScriptResult, u64) {
        cache.enter((self.version(), scripting.budget));
        let Cache { memo, literals, misses, .. } = cache;
        if literals.len() >= MAX_CACHED_SCRIPTS {
            literals.clear();
        }
        let literals = literals.entry(script.digest.clone()).or_insert_with(|| pattern::literals(script.body));
        let mut symbols = Symbols::new(literals.as_deref());
        // `numkeys` determines how the other arguments are split, so it must stay concrete.
        let key_count = Term::Concrete(script.args[0].clone());
        let terms: Vec<Term> =
            std::iter::once(key_count).chain(script.args[1..].iter().map(|arg| symbols.intern(arg))).collect();
        // Follow the cached trace, executing its commands, for as long as the replies are ones that it has seen.
        let mut replies = Vec::with_capacity(2);
        let mut trace = memo.find(script.digest, &terms);
        while let Some(known) = trace {
            let (args, branches) = match known {
                Trace::End((symbolic, cost)) => return (symbols.resolve_result(symbolic), *cost),
                Trace::Command { args, branches } => (args, branches),
            };
            let args: Vec<Bytes> = args.iter().map(|arg| symbols.resolve(arg).clone()).collect();
            let reply = self.run_from_script(&args, &mut script.state);
            trace = branches.get(&symbols.intern_reply(&reply));
            replies.push(reply);
        }
        // On a cache miss, interpret the script and store the run. The loop above has already added replies to
        // `symbols`, so start a new table: each command may only use the symbols that existed when it was sent.
        *misses += 1;
        let (steps, (result, cost)) = self.interpret(scripting, script, replies);
        let mut symbols = Symbols::new(literals.as_deref());
        for arg in &script.args[1..] {
            symbols.intern(arg);
        }
        let steps = steps
            .into_iter()
            .map(|(args, reply)| (args.iter().map(|arg| symbols.lookup(arg)).collect(), symbols.intern_reply(&reply)))
            .collect();
        memo.insert(script.digest, terms, steps, (symbols.lookup_result(&result), cost));
        (result, cost)
    }

    /// Interprets a script, and returns its commands, result and cost. `replies` answers the script's first commands,
    /// which have already been executed and must not run twice.
    fn interpret(
        &mut self,
        scripting: &Scripting,
        script: &mut Invocation<'_>,
        replies: Vec<Reply>,
    ) -> (Vec<ConcreteStep>, (ScriptResult, u64)) {
        let (keys, arguments) = script.args[1..].split_at(script.key_count);
        let program = Program { source: script.body, keys, arguments, version: self.version() };
        let mut recorder =
            Recorder { call: self, state: &mut script.state, replies: replies.into_iter(), steps: Vec::new() };
        let result = engine::run(&program, scripting.budget, &mut recorder);
        (recorder.steps, result)
    }

    /// Runs one command of a script.
    fn run_from_script(&mut self, args: Args<'_>, state: &mut ScriptState) -> Reply {
        match self.validate_script_command(args, state) {
            Err(error) => self.reject(args, error),
            Ok(spec) => match self.run(spec, args) {
                Ok(RedisOutcome::Reply(reply)) => reply,
                Ok(_) => unreachable!("scripts can neither block nor subscribe"),
                Err(error) => self.reject(args, error),
            },
        }
    }

    fn validate_script_command(&self, args: Args<'_>, state: &mut ScriptState) -> Result<Spec, CommandError> {
        state.commands += 1;
        if state.commands > MAX_SCRIPT_COMMANDS {
            return Err(KILLED.into());
        }
        // `MGET k k k` returns the value of `k` three times, so assume that every argument repeats the stored values.
        if self.cost.bytes + self.stored_size(args) * args.len() as u64 > MAX_SCRIPT_DATA as u64 {
            return Err(OUT_OF_MEMORY.into());
        }
        let spec = look_up(args, self.version()).map_err(|_| {
            CommandError::unsupported(match is_known_command(args, self.version()) {
                true => "ERR Wrong number of args calling Redis command from script",
                false => "ERR Unknown Redis command called from script",
            })
        })?;
        if !spec.is_allowed_in_scripts(self.version()) {
            return Err("ERR This Redis command is not allowed from script".into());
        }
        if spec.flags.writes() {
            if !state.may_write {
                return Err("ERR Write commands are not allowed from read-only scripts.".into());
            }
            self.check_write()?;
        }
        if self.redis.settings.memory == MemoryUsage::Full
            && spec.flags.denies_oom()
            && !state.has_written
            && !state.allow_oom
        {
            return Err(CommandError::OUT_OF_MEMORY);
        }
        self.check_script_slots(spec, args, state.only_slot)?;
        state.has_written |= spec.flags.writes();
        Ok(spec)
    }
}

/// One command of a run, and its reply.
type ConcreteStep = (Vec<Bytes>, Reply);

/// Executes a script's commands and records them for memoization.
struct Recorder<'a, 'b> {
    call: &'a mut Call<'b>,
    state: &'a mut ScriptState,
    replies: std::vec::IntoIter<Reply>,
    steps: Vec<ConcreteStep>,
}

impl Host for Recorder<'_, '_> {
    fn run(&mut self, args: Vec<Bytes>) -> Reply {
        let reply = match self.replies.next() {
            Some(reply) => reply,
            None => self.call.run_from_script(&args, self.state),
        };
        self.steps.push((args, reply.clone()));
        reply
    }
}
