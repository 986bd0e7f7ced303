//! The Lua libraries that Redis provides, and deterministic replacements for parts of `math`.

use std::cell::Cell;
use std::rc::Rc;

use locklab_history::wire::script_digest;
use omnilua::{Function, Lua, LuaError, Table, Value, Variadic};

use super::cjson;
use super::convert::single_field;
use super::missing_feature::MissingFeature;
use crate::redis::Version;

/// The `math` functions that are disabled because their results vary between platforms.
const TRANSCENDENTAL: &[&str] =
    &["acos", "asin", "atan", "atan2", "cos", "cosh", "exp", "log", "log10", "pow", "sin", "sinh", "tan", "tanh"];

/// Libraries that no built-in lock needs. Accessing one raises a "not modelled" error.
const NOT_MODELLED: &[&str] = &["bit", "cmsgpack", "coroutine", "os", "struct"];

/// Builds the table that is passed to `prelude.lua`, with the `libraries` to add and the `math` overrides.
pub(super) fn prelude_args(lua: &Lua, missing_feature: &MissingFeature) -> omnilua::Result<Table> {
    let libraries = lua.create_table()?;
    for name in NOT_MODELLED {
        libraries.set(*name, missing_feature.table(lua, format!("the library '{name}' is not modelled"))?)?;
    }
    libraries.set("cjson", cjson::library(lua, missing_feature)?)?;
    let math = lua.create_table()?;
    for name in TRANSCENDENTAL {
        let unsupported =
            missing_feature.stub(lua, format!("math.{name} is not modelled: its result differs between platforms"))?;
        math.set(*name, unsupported)?;
    }
    // The interpreter's own `floor` and `ceil` return integers, which it prints in full. Lua 5.1 has only floats and
    // prints 14 digits, so these replacements return floats.
    for (name, round) in [("floor", f64::floor as fn(f64) -> f64), ("ceil", f64::ceil)] {
        let function = move |lua: &Lua, value: Value| {
            let number: Option<f64> = lua.globals().get::<_, Function>("tonumber")?.call(value)?;
            let error = || LuaError::runtime(format_args!("bad argument #1 to '{name}' (number expected)")).into();
            number.map(round).ok_or_else(error)
        };
        math.set(name, lua.create_function(function)?)?;
    }
    add_random(lua, &math)?;
    let args = lua.create_table()?;
    args.set("libraries", libraries)?;
    args.set("math", math)?;
    args.set("nan", f64::NAN)?;
    let message = "tostring of a table or function is not modelled: its address differs from run to run";
    args.set("reject_address", missing_feature.stub(lua, message.into())?)?;
    Ok(args)
}

/// Builds the `redis` table, except for `call` and `pcall`.
pub(super) fn redis(lua: &Lua, version: Version, missing_feature: &MissingFeature) -> omnilua::Result<Table> {
    let redis = lua.create_table()?;
    for (name, value) in [
        ("LOG_DEBUG", 0),
        ("LOG_VERBOSE", 1),
        ("LOG_NOTICE", 2),
        ("LOG_WARNING", 3),
        ("REPL_NONE", 0),
        ("REPL_AOF", 1),
        ("REPL_REPLICA", 2),
        ("REPL_SLAVE", 2),
        ("REPL_ALL", 3),
        ("REDIS_VERSION_NUM", version.reported().into_iter().fold(0, |number, part| (number << 8) | i64::from(part))),
    ] {
        redis.set(name, value)?;
    }
    redis.set("REDIS_VERSION", lua.create_string(version.reported_text())?)?;
    let sha1hex = move |lua: &Lua, arguments: Variadic<Value>| match arguments.into_vec().as_slice() {
        [argument] => {
            let bytes = super::convert::lua_to_arg(argument, version)?.unwrap_or_else(|| "".into());
            Ok(Value::String(lua.create_string(script_digest(&bytes))?))
        }
        _ => Err(LuaError::runtime(format_args!("wrong number of arguments")).into()),
    };
    redis.set("sha1hex", lua.create_function(sha1hex)?)?;
    redis.set("error_reply", lua.create_function(|lua, arguments| with_string_arg(lua, arguments, error_table))?)?;
    let status = |lua: &Lua, text: &str| single_field(lua, "ok", text);
    redis.set("status_reply", lua.create_function(move |lua, arguments| with_string_arg(lua, arguments, status))?)?;
    let log = |_: &Lua, arguments: Variadic<Value>| match arguments.into_vec().len() {
        0 | 1 => Err(LuaError::runtime(format_args!("redis.log() requires two arguments or more.")).into()),
        _ => Ok(()),
    };
    redis.set("log", lua.create_function(log)?)?;
    redis.set("replicate_commands", lua.create_function(|_, _: Variadic<Value>| Ok(true))?)?;
    // Only the defaults are modelled: `setresp(2)` and `set_repl(REPL_ALL)`, which is 3.
    for (name, default) in [("setresp", 2.0), ("set_repl", 3.0)] {
        let missing_feature = missing_feature.clone();
        let only_default = move |_: &Lua, value: f64| match value == default {
            true => Ok(()),
            false => Err(missing_feature.raise(format!("redis.{name}({value}) is not modelled"))),
        };
        redis.set(name, lua.create_function(only_default)?)?;
    }
    redis.set("acl_check_cmd", missing_feature.stub(lua, "redis.acl_check_cmd is not modelled".into())?)?;
    for name in ["breakpoint", "debug"] {
        redis.set(name, lua.create_function(|_, _: Variadic<Value>| Ok(()))?)?;
    }
    Ok(redis)
}

/// Calls `make` if the only argument is a string, and returns an error table otherwise.
fn with_string_arg(
    lua: &Lua,
    arguments: Variadic<Value>,
    make: impl Fn(&Lua, &str) -> omnilua::Result<Value>,
) -> omnilua::Result<Value> {
    match arguments.into_vec().as_slice() {
        [Value::String(text)] => make(lua, &String::from_utf8_lossy(&text.as_bytes()?)),
        _ => single_field(lua, "err", "ERR wrong number or type of arguments"),
    }
}

/// Implements `redis.error_reply`. A single-word message gets the default code `ERR`.
fn error_table(lua: &Lua, text: &str) -> omnilua::Result<Value> {
    let text = text.strip_prefix('-').unwrap_or(text).trim_end_matches(['\r', '\n']);
    let code = if text.contains(' ') { "" } else { "ERR " };
    single_field(lua, "err", &format!("{code}{text}"))
}

/// Adds `math.random` and `math.randomseed` using Redis's `drand48` generator. Each script starts with the same seed.
fn add_random(lua: &Lua, math: &Table) -> omnilua::Result<()> {
    const DEFAULT_SEED: u64 = 0x1234_abcd_330e;
    const SEED_LOW_BITS: u64 = 0x330e;
    const RAND_MAX: u64 = i32::MAX as u64;
    let state = Rc::new(Cell::new(DEFAULT_SEED));
    let generator = state.clone();
    let random = move |_: &Lua, bounds: Variadic<f64>| {
        // One step of the 48-bit linear congruential generator, whose top 31 bits are the result.
        generator.set(generator.get().wrapping_mul(0x5_deec_e66d).wrapping_add(0xb) & 0xffff_ffff_ffff);
        let fraction = ((generator.get() >> 17) % RAND_MAX) as f64 / RAND_MAX as f64;
        let (low, high) = match *bounds.into_vec().as_slice() {
            [] => return Ok(fraction),
            [high] => (1.0, high),
            [low, high] => (low, high),
            _ => return Err(LuaError::runtime(format_args!("wrong number of arguments")).into()),
        };
        if low > high {
            return Err(LuaError::runtime(format_args!("bad argument #1 to 'random' (interval is empty)")).into());
        }
        Ok((fraction * (high - low + 1.0)).floor() + low)
    };
    math.set("random", lua.create_function(random)?)?;
    let seed = move |_: &Lua, seed: f64| {
        // As in `srand48`, the seed becomes the top 32 bits of the state.
        state.set(((seed as i64 as u64 & 0xffff_ffff) << 16) | SEED_LOW_BITS);
        Ok(())
    };
    math.set("randomseed", lua.create_function(seed)?)
}
