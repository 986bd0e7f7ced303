//! Conversions between Lua values and RESP2, following "Data type conversion" in the Redis Lua API reference.

use locklab_history::wire::{Bytes, Reply};
use omnilua::{Lua, Table, Value};

use crate::redis::{Version, number};

/// The maximum nesting depth of a script result.
pub(super) const MAX_DEPTH: usize = 100;

/// Converts a reply to Lua. Nil becomes `false`, a status `{ok = ...}` and an error `{err = ...}`.
pub(super) fn reply_to_lua(lua: &Lua, reply: &Reply) -> omnilua::Result<Value> {
    Ok(match reply {
        Reply::Integer(number) => Value::Number(*number as f64),
        Reply::Bulk(bytes) => Value::String(lua.create_string(bytes)?),
        Reply::Nil | Reply::NilArray => Value::Boolean(false),
        Reply::Status(text) => single_field(lua, "ok", text)?,
        Reply::Error(text) => single_field(lua, "err", text)?,
        Reply::Array(items) => {
            let table = lua.create_table()?;
            for (index, item) in items.iter().enumerate() {
                table.raw_set(index as i64 + 1, reply_to_lua(lua, item)?)?;
            }
            Value::Table(table)
        }
    })
}

/// Creates a table with a single string field.
pub(super) fn single_field(lua: &Lua, field: &str, text: &str) -> omnilua::Result<Value> {
    let table = lua.create_table()?;
    table.raw_set(field, lua.create_string(text)?)?;
    Ok(Value::Table(table))
}

/// Creates an array of strings.
pub(super) fn string_array(lua: &Lua, args: &[Bytes]) -> omnilua::Result<Table> {
    let table = lua.create_table()?;
    for (index, arg) in args.iter().enumerate() {
        table.raw_set(index as i64 + 1, lua.create_string(arg)?)?;
    }
    Ok(table)
}

/// Converts a script result to a reply. Numbers are truncated, and an array ends at its first nil.
pub(super) fn lua_to_reply(value: &Value, depth: usize) -> omnilua::Result<Reply> {
    if depth > MAX_DEPTH {
        return Ok(Reply::Error("ERR reached lua stack limit".into()));
    }
    Ok(match value {
        Value::String(text) => Reply::Bulk(text.as_bytes()?),
        Value::Boolean(true) => Reply::Integer(1),
        Value::Integer(number) => Reply::Integer(*number),
        Value::Number(number) => Reply::Integer(truncate(*number)),
        Value::Table(table) => {
            if let Value::String(text) = table.raw_get("err")? {
                return Ok(Reply::Error(one_line(&text.as_bytes()?)));
            }
            if let Value::String(text) = table.raw_get("ok")? {
                return Ok(Reply::Status(one_line(&text.as_bytes()?)));
            }
            let mut items = Vec::new();
            loop {
                match table.raw_get(items.len() as i64 + 1)? {
                    Value::Nil => return Ok(Reply::Array(items)),
                    item => items.push(lua_to_reply(&item, depth + 1)?),
                }
            }
        }
        _ => Reply::Nil,
    })
}

/// Truncates like a C cast on x86-64, where out-of-range values become `i64::MIN`.
fn truncate(number: f64) -> i64 {
    const LIMIT: f64 = i64::MAX as f64;
    if (-LIMIT..LIMIT).contains(&number) { number as i64 } else { i64::MIN }
}

/// Replaces line breaks, which status and error replies cannot contain.
fn one_line(text: &[u8]) -> String {
    String::from_utf8_lossy(text).replace(['\r', '\n'], " ")
}

/// Converts a string or number to a command argument. Returns `None` for other types.
pub(super) fn lua_to_arg(value: &Value, version: Version) -> omnilua::Result<Option<Bytes>> {
    Ok(match value {
        Value::String(text) => Some(text.as_bytes()?.into()),
        Value::Integer(number) => Some(number.to_string().into_bytes().into()),
        Value::Number(number) => Some(number::format_for(version, *number).into_bytes().into()),
        _ => None,
    })
}
