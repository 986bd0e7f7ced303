//! The commands for a cell in Redis.
//!
//! The cell `stock` is the string key `stock`. Its guard uses a key such as `{stock}:version`, and each recorded update
//! one such as `{stock}:A-1`. The hash tag puts them all into one slot of a cluster.
//!
//! A request that needs a check is a Lua script. Its `KEYS` are those that the cell uses, in the order above. `ARGV[1]`
//! is the new value or the change, and `ARGV[2]` is the client's version or fencing token. The reply is an array that
//! starts with `ok`, `repeated`, `rejected` or `sold-out`.

use std::sync::Arc;

use locklab_history::wire::{Command, Reply};
use locklab_history::{Access, Guard, ResourceKind};

use crate::{Answer, CellSpec, KeyUse, Reading, ResourceRequest, initial_value};

/// Returns the command that stores the cell's initial value.
pub fn setup_command(spec: &CellSpec) -> Command {
    Command::new(["SET", &spec.name, &initial_value(spec.kind, spec.initial)])
}

/// Returns the command for a read or an update.
pub fn command(spec: &CellSpec, request: &ResourceRequest) -> Command {
    let keys = keys(spec, request);
    if needs_script(spec, request) {
        let head = ["EVAL".to_owned(), script(spec, request, keys.len()), keys.len().to_string()];
        return Command::new(head.iter().chain(&keys).chain(&arguments(spec, request)).map(String::as_str));
    }
    match (request.access, &keys[..]) {
        (Access::Read, [cell]) => Command::new(["GET", cell]),
        (Access::Read, _) => Command::new(["MGET"].into_iter().chain(keys.iter().map(String::as_str))),
        (_, [cell, key]) => Command::new(["MSET", cell, &request.value, key, "done"]),
        _ => Command::new(["SET", &spec.name, &request.value]),
    }
}

/// Interprets the reply to [`command`].
pub fn answer(spec: &CellSpec, request: &ResourceRequest, reply: &Reply) -> Answer {
    let values = match reply {
        Reply::Error(error) => return Answer::Failed(error.as_str().into()),
        Reply::Array(values) => &values[..],
        value => std::slice::from_ref(value),
    };
    if !needs_script(spec, request) {
        let written = Reading { value: request.value.clone(), ..Reading::default() };
        return Answer::Accepted(if request.access == Access::Read { reading(spec, values) } else { written });
    }
    let rest = values.get(1..).unwrap_or_default();
    match values.first().and_then(Reply::text).as_deref() {
        Some("ok") => Answer::Accepted(reading(spec, rest)),
        Some("repeated") => Answer::Repeated(reading(spec, rest)),
        Some("rejected") => Answer::Rejected(rest.first().and_then(Reply::text).map_or(request.key.clone(), Arc::from)),
        Some("sold-out") => Answer::SoldOut,
        _ => Answer::Failed(reply.to_string().into()),
    }
}

fn keys(spec: &CellSpec, request: &ResourceRequest) -> Vec<String> {
    let suffixes = spec.stamp_name().into_iter().chain((spec.keys != KeyUse::Ignored).then_some(&*request.key));
    [spec.name.to_string()].into_iter().chain(suffixes.map(|suffix| format!("{{{}}}:{suffix}", spec.name))).collect()
}

/// Interprets the values of the first [`keys`].
fn reading(spec: &CellSpec, values: &[Reply]) -> Reading {
    let mut values = values.iter().map(Reply::text);
    let value = spec.value_or_empty(values.next().flatten());
    let stamp = spec.stamp_name().and_then(|_| values.next()??.parse().ok()).unwrap_or(0);
    Reading { value, stamp, is_recorded: values.next().flatten().is_some() }
}

fn needs_script(spec: &CellSpec, request: &ResourceRequest) -> bool {
    match request.access {
        Access::Read => spec.read_token(request).is_some(),
        access => access == Access::Atomic || spec.guard != Guard::None || spec.keys == KeyUse::Idempotent,
    }
}

fn arguments(spec: &CellSpec, request: &ResourceRequest) -> Vec<String> {
    let is_addition = request.access == Access::Atomic && spec.kind != ResourceKind::Register;
    let value = if is_addition { request.amount.to_string() } else { request.value.to_string() };
    let stamp = match spec.guard {
        // Without a token, the request is older than any other.
        Guard::Fencing => Some(request.fencing_token().map_or("-1".to_owned(), |token| token.to_string())),
        Guard::Version => request.base.as_ref().map(|base| base.stamp.to_string()),
        Guard::None | Guard::Timestamp | Guard::UniqueKey | Guard::StateMachine => None,
    };
    [value].into_iter().chain(stamp).collect()
}

fn script(spec: &CellSpec, request: &ResourceRequest, key_count: usize) -> String {
    let has_stamp = spec.stamp_name().is_some();
    let read_stamp = if has_stamp { "local stamp = redis.call('GET', KEYS[2]) or '0'\n" } else { "" };
    let store_stamp = if has_stamp { "redis.call('SET', KEYS[2], stamp)\n" } else { "" };
    let guard = guard_lines(spec, request);
    if request.access == Access::Read {
        return format!("{read_stamp}{guard}{store_stamp}return {{'ok', unpack(redis.call('MGET', unpack(KEYS)))}}\n");
    }
    let result = if has_stamp { "value, stamp" } else { "value" };
    let if_recorded = |reply: &str| format!("if redis.call('GET', KEYS[{key_count}]) then return {{{reply}}} end\n");
    let check_key = match spec.keys {
        KeyUse::Idempotent => if_recorded(&format!("'repeated', {result}")),
        KeyUse::Unique => if_recorded("'rejected'"),
        KeyUse::Ignored | KeyUse::Recorded => String::new(),
    };
    let store_key = format!("redis.call('SET', KEYS[{key_count}], 'done')\n");
    let lines: [&str; _] = [
        &format!("local value = redis.call('GET', KEYS[1]) or '{}'\n", initial_value(spec.kind, 0)),
        read_stamp,
        &check_key,
        guard,
        value_lines(spec, request),
        "redis.call('SET', KEYS[1], value)\n",
        store_stamp,
        if spec.keys == KeyUse::Ignored { "" } else { &store_key },
        &format!("return {{'ok', {result}}}\n"),
    ];
    lines.concat()
}

/// Returns the Lua that checks the guard and computes the new `stamp`.
fn guard_lines(spec: &CellSpec, request: &ResourceRequest) -> &'static str {
    match spec.guard {
        Guard::Fencing => {
            "if tonumber(ARGV[2]) < tonumber(stamp) then return {'rejected', stamp} end\nstamp = ARGV[2]\n"
        }
        Guard::Version if request.base.is_some() => {
            "if ARGV[2] ~= stamp then return {'rejected', stamp} end\nstamp = string.format('%d', stamp + 1)\n"
        }
        Guard::Version => "stamp = string.format('%d', stamp + 1)\n",
        Guard::StateMachine => "if stamp == 'done' then return {'rejected', stamp} end\nstamp = 'done'\n",
        Guard::None | Guard::UniqueKey => "",
        Guard::Timestamp => unreachable!("a valid scenario has the timestamp guard only in a database"),
    }
}

/// Returns the Lua that computes the new `value`.
fn value_lines(spec: &CellSpec, request: &ResourceRequest) -> &'static str {
    match spec.kind {
        _ if request.access != Access::Atomic => "value = ARGV[1]\n",
        ResourceKind::Register => "value = value == '' and ARGV[1] or value .. ' ' .. ARGV[1]\n",
        ResourceKind::Stock => {
            "if tonumber(value) <= 0 then return {'sold-out'} end\nvalue = string.format('%d', value + ARGV[1])\n"
        }
        ResourceKind::Ledger | ResourceKind::Job => "value = string.format('%d', value + ARGV[1])\n",
    }
}
