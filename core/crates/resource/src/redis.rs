//! The commands for a cell in Redis.
//!
//! The cell `stock` is the string key `stock`. Its guard uses a key such as `{stock}:version`, and each recorded update
//! one such as `{stock}:A-1`. The hash tag puts them all into one slot of a cluster.
//!
//! A request that needs a check is a Lua script. Its `KEYS` are those that the cell uses, in the order above. `ARGV[1]`
//! is the new value or the change, and the further arguments belong to the guard. The reply is an array that
//! starts with `ok`, `repeated`, `rejected` or `refused`. A stock refuses with `sold-out`.

use std::sync::Arc;

use locklab_guards::{Lua, Parameter, Value};
use locklab_history::wire::{Command, Reply};
use locklab_history::{Access, Guard, Limit, UpdateRule};

use crate::redis_command::{Argument, RedisCommand, Verb};
use crate::{Answer, CellSpec, KeyUse, Reading, ResourceRequest};

/// Returns the command that stores the cell's initial value. A cache has none.
pub fn setup_command(spec: &CellSpec) -> Option<Command> {
    (!spec.kind.is_volatile()).then(|| Command::new(["SET", &spec.name, &spec.initial]))
}

/// Returns the command for a read or an update. The key that it records lasts for the whole run.
pub fn command_for(spec: &CellSpec, request: &ResourceRequest) -> RedisCommand {
    command(spec, request, None)
}

/// Returns the same for an application, in which a recorded key must expire, after `seconds`.
pub(crate) fn expiring_commands(spec: &CellSpec, request: &ResourceRequest, seconds: Argument) -> Vec<RedisCommand> {
    if !request.access.is_update() || spec.keys == KeyUse::Ignored {
        return vec![command_for(spec, request)];
    }
    if request.access == Access::Claim || needs_script(spec, request) {
        return vec![command(spec, request, Some(seconds))];
    }
    // MSET takes no expiry.
    let arguments = vec![Argument::Word(side_key(spec, &request.key)), seconds];
    vec![command_for(spec, request), RedisCommand { verb: Verb::Plain("EXPIRE"), arguments }]
}

fn command(spec: &CellSpec, request: &ResourceRequest, key_expiry: Option<Argument>) -> RedisCommand {
    if request.access == Access::Claim {
        let words = [side_key(spec, &request.key), "claimed".to_owned(), "NX".to_owned()];
        let mut arguments = Vec::from(words.map(Argument::Word));
        if let Some(seconds) = key_expiry {
            arguments.extend([Argument::Word("EX".to_owned()), seconds]);
        }
        return RedisCommand { verb: Verb::Plain("SET"), arguments };
    }
    let mut arguments = Vec::from_iter(keys(spec, request).into_iter().map(Argument::Word));
    let key_count = arguments.len();
    let verb = if needs_script(spec, request) {
        let guard = spec.guard.lua(&spec.guard_request(request));
        let script = script(spec, request, &guard, key_count, key_expiry.is_some());
        arguments.push(value_argument(spec, request));
        arguments.extend(guard.arguments.into_iter().map(Argument::Parameter));
        arguments.extend(key_expiry);
        Verb::Eval { script, key_count }
    } else if request.access == Access::Read {
        Verb::Plain(if key_count == 1 { "GET" } else { "MGET" })
    } else if request.access.is_atomic() {
        arguments.push(value_argument(spec, request));
        Verb::Plain("INCRBY")
    } else if spec.keys == KeyUse::Ignored {
        arguments.push(value_argument(spec, request));
        if let Some(lifetime) = spec.expires_after {
            // A sped-up live run can have less than a millisecond, which Redis rejects.
            arguments.extend(["PX".to_owned(), lifetime.as_millis().max(1).to_string()].map(Argument::Word));
        }
        Verb::Plain("SET")
    } else {
        // MSET stock 4 {stock}:A-1 done
        arguments.insert(1, value_argument(spec, request));
        arguments.push(Argument::Word("done".to_owned()));
        Verb::Plain("MSET")
    };
    RedisCommand { verb, arguments }
}

/// Interprets the reply to [`command_for`].
pub fn answer(spec: &CellSpec, request: &ResourceRequest, reply: &Reply) -> Answer {
    let values = match reply {
        Reply::Error(error) => return Answer::Failed(error.as_str().into()),
        Reply::Nil if request.access == Access::Claim => return Answer::Refused,
        Reply::Array(values) => &values[..],
        value => std::slice::from_ref(value),
    };
    if !needs_script(spec, request) {
        let returns_value = request.access == Access::Read || request.access.is_atomic();
        let written = Reading { value: request.value.clone(), ..Reading::default() };
        return Answer::Accepted(if returns_value { reading(spec, request, values) } else { written });
    }
    let rest = values.get(1..).unwrap_or_default();
    match values.first().and_then(Reply::text).as_deref() {
        Some("ok") => Answer::Accepted(reading(spec, request, rest)),
        Some("repeated") => Answer::Repeated(reading(spec, request, rest)),
        Some("rejected") => Answer::Rejected(rest.first().and_then(Reply::text).map_or(request.key.clone(), Arc::from)),
        Some("refused" | "sold-out") => Answer::Refused,
        _ => Answer::Failed(reply.to_string().into()),
    }
}

fn keys(spec: &CellSpec, request: &ResourceRequest) -> Vec<String> {
    let stamp = spec.stamp().map(|stamp| stamp.name);
    let suffixes = stamp.into_iter().chain((spec.keys != KeyUse::Ignored).then_some(&*request.key));
    [spec.name.to_string()].into_iter().chain(suffixes.map(|suffix| side_key(spec, suffix))).collect()
}

pub(crate) fn side_key(spec: &CellSpec, suffix: &str) -> String {
    format!("{{{}}}:{suffix}", spec.name)
}

/// Interprets the values of the first [`keys`].
fn reading(spec: &CellSpec, request: &ResourceRequest, values: &[Reply]) -> Reading {
    let mut values = values.iter().map(Reply::text);
    let value = spec.value_or_empty(values.next().flatten());
    let stamp = if spec.stamp().is_some() { values.next().flatten() } else { None };
    let is_recorded = values.next().flatten().is_some();
    Reading { is_recorded, ..spec.reading(request, value, &spec.stamp_from(stamp.as_deref())) }
}

fn needs_script(spec: &CellSpec, request: &ResourceRequest) -> bool {
    match request.access {
        Access::Read => spec.is_guarded_read(request),
        Access::Claim => false,
        access if access.is_atomic() => !is_plain_increment(spec, request),
        _ => spec.guard != Guard::None || spec.keys == KeyUse::Idempotent,
    }
}

/// Returns whether an atomic update changes a number, and has nothing to check or to record.
fn is_plain_increment(spec: &CellSpec, request: &ResourceRequest) -> bool {
    matches!(spec.kind.update_rule(), UpdateRule::Decrement | UpdateRule::AddAmount | UpdateRule::Increment)
        && spec.limit_for(request).is_none()
        && (spec.guard, spec.keys) == (Guard::None, KeyUse::Ignored)
}

/// Returns the new value or, for an atomic update of a number, the change.
fn value_argument(spec: &CellSpec, request: &ResourceRequest) -> Argument {
    match (request.access, spec.kind.update_rule()) {
        (Access::Atomic | Access::Increment, UpdateRule::Decrement) => Argument::Word("-1".to_owned()),
        (Access::Atomic | Access::Increment, UpdateRule::Increment) => Argument::Word("1".to_owned()),
        (Access::Atomic | Access::Increment, UpdateRule::AddAmount) => {
            let amount = Parameter::new("amount", Value::Integer(request.amount.saturating_abs()));
            if request.amount < 0 { Argument::Negated(amount) } else { Argument::Parameter(amount) }
        }
        (Access::Read, _) | (_, UpdateRule::SetState) => Argument::Word(request.value.to_string()),
        _ => Argument::Parameter(Parameter::new("value", Value::Text(request.value.clone()))),
    }
}

/// Returns a script that reads the cell, makes every check, and only then stores anything.
fn script(spec: &CellSpec, request: &ResourceRequest, guard: &Lua, key_count: usize, key_expires: bool) -> String {
    let (read_stamp, store_stamp, result) = match spec.stamp() {
        Some(stamp) => (
            format!("local stamp = redis.call('GET', KEYS[2]) or '{}'\n", stamp.initial),
            "redis.call('SET', KEYS[2], stamp)\n",
            "value, stamp",
        ),
        None => (String::new(), "", "value"),
    };
    let check_guard: String = guard.lines.iter().flat_map(|line| [*line, "\n"]).collect();
    if request.access == Access::Read {
        let reply = "return {'ok', unpack(redis.call('MGET', unpack(KEYS)))}\n";
        return [&*read_stamp, &check_guard, store_stamp, reply].concat();
    }
    let key = format!("KEYS[{key_count}]");
    let check_key = match spec.keys {
        KeyUse::Idempotent => format!("if redis.call('GET', {key}) then return {{'repeated', {result}}} end\n"),
        KeyUse::Unique => format!("if redis.call('GET', {key}) then return {{'rejected'}} end\n"),
        KeyUse::Ignored | KeyUse::Recorded => String::new(),
    };
    let expiry = if key_expires { ", 'EX', ARGV[#ARGV]" } else { "" };
    let store_key = format!("redis.call('SET', {key}, 'done'{expiry})\n");
    let lines: [&str; _] = [
        &format!("local value = redis.call('GET', KEYS[1]) or '{}'\n", spec.empty_value()),
        &read_stamp,
        &check_key,
        &check_guard,
        &check_limit(spec, request),
        &store_value(spec, request),
        store_stamp,
        if spec.keys == KeyUse::Ignored { "" } else { &store_key },
        &format!("return {{'ok', {result}}}\n"),
    ];
    lines.concat()
}

fn check_limit(spec: &CellSpec, request: &ResourceRequest) -> String {
    match spec.limit_for(request) {
        None => String::new(),
        Some(_) if spec.kind.sells_items() => "if tonumber(value) <= 0 then return {'sold-out'} end\n".to_owned(),
        Some(Limit::Minimum(minimum)) => format!("if value + ARGV[1] < {minimum} then return {{'refused'}} end\n"),
        Some(Limit::From(state)) => format!("if value ~= '{state}' then return {{'refused'}} end\n"),
        Some(Limit::Rows(_)) => unreachable!("only a database has rows"),
    }
}

/// Returns the Lua that computes and stores the new `value`.
fn store_value(spec: &CellSpec, request: &ResourceRequest) -> String {
    let value = match spec.kind.update_rule() {
        _ if !request.access.is_atomic() => "ARGV[1]",
        UpdateRule::None => unreachable!("work has no data"),
        UpdateRule::SetState | UpdateRule::SetName => "ARGV[1]",
        UpdateRule::AppendName => "value == '' and ARGV[1] or value .. ' ' .. ARGV[1]",
        // INCRBY fails on a fraction. It is the script's first write, so nothing is stored then.
        UpdateRule::Decrement | UpdateRule::AddAmount | UpdateRule::Increment => {
            return "value = redis.call('INCRBY', KEYS[1], ARGV[1])\n".to_owned();
        }
    };
    format!("value = {value}\nredis.call('SET', KEYS[1], value, 'KEEPTTL')\n")
}
