//! Runs a script in a sandboxed Lua 5.1 interpreter.
//!
//! Each call gets a new interpreter, so a script is a pure function of its keys, arguments and command replies. The
//! limits count instructions and bytes rather than time, so a script is stopped at the same point on every platform.
//!
//! Two Lua files, together called the *prelude*, run around the script. `prelude.lua` sets up the environment of a
//! Redis script and calls the script. `meter.lua` computes a *surcharge*: extra instructions that are counted for work
//! on large values, where one instruction can take milliseconds. A limit *trips* when it is exceeded.

use std::cell::{Cell, RefCell};
use std::sync::OnceLock;

use locklab_history::wire::{Bytes, Reply};
use omnilua::{Function, Lua, LuaVersion, SandboxConfig, Table, TripReason, Value, Variadic};

use super::convert::{MAX_DEPTH, lua_to_arg, lua_to_reply, reply_to_lua, string_array};
use super::libraries;
use super::missing_feature::MissingFeature;
use crate::redis::version::{Feature, Version};

/// The resource limits for one script call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ScriptBudget {
    /// The maximum number of Lua VM instructions. The surcharge for large values has the same limit: see `meter.lua`.
    pub instructions: u64,
    /// The maximum number of bytes allocated in total.
    pub memory: usize,
}

/// Allows 64 MiB and five million instructions, which take well under a second and far exceed any lock's needs.
impl Default for ScriptBudget {
    fn default() -> ScriptBudget {
        ScriptBudget { instructions: 5_000_000, memory: 64 << 20 }
    }
}

/// The maximum number of bytes that a script can allocate at once, which bounds the size of a string or table.
pub const MAX_SCRIPT_VALUE: usize = 2 << 20;

/// The maximum depth of a script's call stack. The interpreter fails at 200 levels and one Lua call can use two
/// levels, so this must stay below 100.
pub const MAX_SCRIPT_NESTING: u32 = 90;

/// The number of instructions between checks of the limits. A string can double in size in three instructions, so
/// checking less often would let memory grow exponentially between checks.
const CHECK_INTERVAL: u32 = 3;

/// Executes the commands that a script calls.
pub(super) trait Host {
    /// Runs one command and returns its reply, which may be an error.
    fn run(&mut self, args: Vec<Bytes>) -> Reply;
}

/// A script with its keys and arguments.
pub(super) struct Program<'a> {
    pub(super) source: &'a [u8],
    pub(super) keys: &'a [Bytes],
    pub(super) arguments: &'a [Bytes],
    pub(super) version: Version,
}

/// The result of running a script.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ScriptResult {
    /// The script returned a value.
    Reply(Reply),
    /// The script raised an error.
    Failed {
        /// The error message, starting with its code.
        error: String,
        /// The line in the script, if known.
        line: Option<i64>,
    },
    /// The script failed to compile, with this message.
    CompileError(String),
    /// The script used a Lua feature that the model lacks, whether or not it caught the error.
    Unsupported(String),
}

/// The error that Redis returns after SCRIPT KILL.
pub(super) const KILLED: &str = "ERR Script killed by user with SCRIPT KILL...";

/// The error of a script that exceeds its memory limit.
pub(super) const OUT_OF_MEMORY: &str = "ERR not enough memory";

const PRELUDE: &str = concat!(include_str!("meter.lua"), include_str!("prelude.lua"));

/// Returns the prelude's bytecode. It is cached because compiling it takes longer than running most scripts.
fn prelude_bytecode() -> &'static [u8] {
    static COMPILED: OnceLock<Vec<u8>> = OnceLock::new();
    COMPILED.get_or_init(|| {
        let lua = Lua::new_versioned(LuaVersion::V51);
        let compiled = lua.load(PRELUDE).set_name("=prelude").into_function().and_then(|prelude| prelude.dump(false));
        compiled.expect("the prelude compiles")
    })
}

/// Compiles a script without running it.
pub(super) fn compile(source: &[u8]) -> Result<(), String> {
    // As in the prelude, bytecode is not source.
    if source.starts_with(b"\x1b") {
        return Err("user_script:1: unexpected symbol near 'char(27)'".to_owned());
    }
    let lua = Lua::new_versioned(LuaVersion::V51);
    match lua.load(source).set_name("@user_script").into_function() {
        Ok(_) => Ok(()),
        Err(error) => Err(error.to_string()),
    }
}

/// Runs a script to completion. Also returns its cost in instructions, which is 0 if it was stopped.
pub(super) fn run(program: &Program<'_>, budget: ScriptBudget, host: &mut dyn Host) -> (ScriptResult, u64) {
    let lua = Lua::new_versioned(LuaVersion::V51);
    run_in(&lua, program, budget, host).unwrap_or_else(|(error, trip_reason)| {
        (ScriptResult::Failed { error: error_message(&error.to_string(), trip_reason), line: None }, 0)
    })
}

/// An interpreter error, and the limit that caused it, if any.
type SandboxError = (omnilua::Error, Option<TripReason>);

fn run_in(
    lua: &Lua,
    program: &Program<'_>,
    budget: ScriptBudget,
    host: &mut dyn Host,
) -> Result<(ScriptResult, u64), SandboxError> {
    let limits = SandboxConfig {
        instruction_limit: Some(budget.instructions),
        memory_limit_bytes: Some(budget.memory),
        check_interval: CHECK_INTERVAL,
        remove_globals: Vec::new(),
    };
    let without_reason = |error| (error, None);
    let prelude = lua.load(prelude_bytecode()).set_name("=prelude").into_function().map_err(without_reason)?;
    let exhausted = SandboxConfig { instruction_limit: Some(0), ..limits.clone() };
    let sandbox = lua.install_sandbox(limits).map_err(without_reason)?;
    let host = RefCell::new(host);
    // The reason why the meter stopped the script, if it did.
    let meter_trip = Cell::new(None);
    let missing_feature = MissingFeature::default();
    let outcome = lua.scope(|scope| {
        let prelude_args = libraries::prelude_args(lua, &missing_feature)?;
        let redis = libraries::redis(lua, program.version, &missing_feature)?;
        // `redis.call` raises an error reply, while `redis.pcall` returns it.
        redis.set(
            "call",
            scope.create_function(lua, |lua, args: Variadic<Value>| {
                let reply = pcall(lua, &host, program.version, args)?;
                match as_error_table(&reply) {
                    Some(failure) => Err(raise(lua, failure)),
                    None => Ok(reply),
                }
            })?,
        )?;
        redis.set(
            "pcall",
            scope.create_function(lua, |lua, args: Variadic<Value>| pcall(lua, &host, program.version, args))?,
        )?;
        let libraries: Table = prelude_args.get("libraries")?;
        if program.version.has(Feature::ServerGlobal) {
            libraries.set("server", &redis)?;
        }
        libraries.set("redis", redis)?;
        prelude_args.set("source", lua.create_string(program.source)?)?;
        prelude_args.set("keys", string_array(lua, program.keys)?)?;
        prelude_args.set("arguments", string_array(lua, program.arguments)?)?;
        // The meter runs in a debug hook, whose errors the interpreter ignores. The meter therefore stops a script by
        // installing an instruction limit of 0.
        let stop = |lua: &Lua, is_too_large: bool| {
            let reason = if is_too_large { TripReason::Memory } else { TripReason::Instructions };
            meter_trip.set(sandbox.tripped().or(Some(reason)));
            lua.install_sandbox(exhausted.clone()).map(drop)
        };
        prelude_args.set("stop", scope.create_function(lua, stop)?)?;
        prelude_args.set("has_tripped", scope.create_function(lua, |_, ()| Ok(sandbox.tripped().is_some()))?)?;
        let inputs = program.keys.iter().chain(program.arguments).map(|input| input.len());
        for (name, value) in [
            ("instructions", budget.instructions),
            ("check_interval", CHECK_INTERVAL.into()),
            ("max_nesting", MAX_SCRIPT_NESTING.into()),
            ("max_value", MAX_SCRIPT_VALUE as u64),
            // The number of table levels that `lua_to_reply` visits: depths 0 to `MAX_DEPTH`, inclusive.
            ("max_depth", MAX_DEPTH as u64 + 1),
            ("largest_input", inputs.fold(program.source.len(), usize::max) as u64),
        ] {
            prelude_args.set(name, value as f64)?;
        }
        // This field is an output: the meter updates it while the script runs.
        prelude_args.set("surcharge", 0.0_f64)?;
        let results: Variadic<Value> = prelude.call(&prelude_args)?;
        let cost = sandbox.instructions_used().unwrap_or(0) + prelude_args.get::<_, f64>("surcharge")? as u64;
        Ok((parse_result(results.into_vec())?, cost))
    });
    if let Some(message) = missing_feature.message() {
        return Ok((ScriptResult::Unsupported(message), 0));
    }
    outcome.map_err(|error| (error, meter_trip.get().or(sandbox.tripped())))
}

/// Implements `redis.pcall`: validates the arguments and executes the command.
fn pcall(lua: &Lua, host: &RefCell<&mut dyn Host>, version: Version, args: Variadic<Value>) -> omnilua::Result<Value> {
    let args = args.into_vec();
    if args.is_empty() {
        return reply_to_lua(
            lua,
            &Reply::Error("ERR Please specify at least one argument for this redis lib call".into()),
        );
    }
    let args: omnilua::Result<Option<Vec<Bytes>>> = args.iter().map(|arg| lua_to_arg(arg, version)).collect();
    let Some(args) = args? else {
        return reply_to_lua(
            lua,
            &Reply::Error("ERR Lua redis lib command arguments must be strings or integers".into()),
        );
    };
    let reply = host.borrow_mut().run(args);
    reply_to_lua(lua, &reply)
}

/// Returns `value` as a table if it is an error reply.
fn as_error_table(value: &Value) -> Option<&Table> {
    let Value::Table(table) = value else { return None };
    matches!(table.raw_get("err"), Ok(Value::String(_))).then_some(table)
}

/// Creates a Lua error whose value is the given table.
fn raise(lua: &Lua, failure: &Table) -> omnilua::Error {
    let raised = lua.globals().get::<_, Function>("error").and_then(|error| error.call::<_, Value>((failure, 0)));
    raised.expect_err("`error` never returns")
}

/// Parses the prelude's two return values: `done` and the script's result, `failed` and the error that it raised, or
/// `malformed` and the compiler's message.
fn parse_result(results: Vec<Value>) -> omnilua::Result<ScriptResult> {
    let mut results = results.into_iter();
    let status = match results.next() {
        Some(Value::String(status)) => status.as_bytes()?,
        _ => Vec::new(),
    };
    let result = results.next().unwrap_or(Value::Nil);
    Ok(match (status.as_slice(), &result) {
        (b"done", _) => ScriptResult::Reply(lua_to_reply(&result, 0)?),
        (b"failed", Value::Table(failure)) => {
            let error = text(&failure.raw_get("err")?)?;
            let line = match failure.raw_get("line")? {
                Value::Integer(line) => Some(line),
                Value::Number(line) => Some(line as i64),
                _ => None,
            };
            ScriptResult::Failed { error, line }
        }
        (b"failed", _) => ScriptResult::Failed { error: "ERR unknown error".into(), line: None },
        // The status is `malformed`.
        _ => ScriptResult::CompileError(text(&result)?),
    })
}

fn text(value: &Value) -> omnilua::Result<String> {
    match value {
        Value::String(text) => Ok(String::from_utf8_lossy(&text.as_bytes()?).into_owned()),
        _ => Ok("unknown error".into()),
    }
}

/// Formats an interpreter error. On a real server, an endless script runs until someone sends SCRIPT KILL, so a script
/// that exceeds the instruction limit is reported as killed.
fn error_message(error: &str, trip_reason: Option<TripReason>) -> String {
    match trip_reason {
        Some(TripReason::Instructions) => KILLED.into(),
        Some(TripReason::Memory) => OUT_OF_MEMORY.into(),
        None => format!("ERR {error}"),
    }
}
