//! Hash commands, which reentrant locks use for their hold counts.

use std::sync::Arc;

use locklab_history::wire::{Reply, Verb};

use super::call::{Args, Call, CommandResult};
use super::data::{Bytes, RedisValue};
use super::error::CommandError;
use super::number::{self, Decimal};

type Fields = Arc<Vec<(Bytes, Bytes)>>;

fn value_of<'a>(fields: &'a Fields, field: &[u8]) -> Option<&'a Bytes> {
    fields.iter().find(|(name, _)| name.as_slice() == field).map(|(_, value)| value)
}

/// Sets a field and returns whether it is new.
fn put(fields: &mut Fields, field: &[u8], value: Bytes) -> bool {
    let fields = Arc::make_mut(fields);
    match fields.iter_mut().find(|(name, _)| name.as_slice() == field) {
        Some((_, old)) => {
            *old = value;
            false
        }
        None => {
            fields.push((field.into(), value));
            true
        }
    }
}

impl Call<'_> {
    /// Returns the hash at `key`, or an empty one if the key is missing.
    fn hash(&mut self, key: &[u8]) -> Result<Fields, CommandError> {
        match self.entry(key).map(|entry| &entry.value) {
            None => Ok(Fields::default()),
            Some(RedisValue::Hash(fields)) => Ok(fields.clone()),
            Some(_) => Err(CommandError::WRONG_TYPE),
        }
    }

    fn store_hash(&mut self, fields: Fields, args: Args<'_>) {
        let slot = self.lookup(&args[1]);
        self.store(slot, &args[1], RedisValue::Hash(fields), args);
    }

    pub(super) fn hset(&mut self, verb: Verb, args: Args<'_>) -> CommandResult {
        let pairs = args[2..].chunks_exact(2);
        if !pairs.remainder().is_empty() {
            return Err(CommandError::wrong_arity(if verb == Verb::Hset { "hset" } else { "hmset" }));
        }
        let mut fields = self.hash(&args[1])?;
        let mut created = 0;
        for pair in pairs {
            created += i64::from(put(&mut fields, &pair[0], pair[1].clone()));
        }
        self.store_hash(fields, args);
        Ok(if verb == Verb::Hset { Reply::Integer(created) } else { Reply::ok() })
    }

    pub(super) fn hsetnx(&mut self, args: Args<'_>) -> CommandResult {
        let mut fields = self.hash(&args[1])?;
        if value_of(&fields, &args[2]).is_some() {
            return Ok(Reply::Integer(0));
        }
        put(&mut fields, &args[2], args[3].clone());
        self.store_hash(fields, args);
        Ok(Reply::Integer(1))
    }

    pub(super) fn hget(&mut self, args: Args<'_>) -> CommandResult {
        let fields = self.hash(&args[1])?;
        Ok(value_of(&fields, &args[2]).map_or(Reply::Nil, |value| Reply::bulk(&**value)))
    }

    pub(super) fn hmget(&mut self, args: Args<'_>) -> CommandResult {
        let fields = self.hash(&args[1])?;
        let values = args[2..].iter().map(|field| value_of(&fields, field));
        Ok(Reply::Array(values.map(|value| value.map_or(Reply::Nil, |value| Reply::bulk(&**value))).collect()))
    }

    pub(super) fn hgetall(&mut self, verb: Verb, args: Args<'_>) -> CommandResult {
        let fields = self.hash(&args[1])?;
        let (with_names, with_values) = match verb {
            Verb::Hkeys => (true, false),
            Verb::Hvals => (false, true),
            _ => (true, true),
        };
        let items = fields.iter().flat_map(|(name, value)| [with_names.then_some(name), with_values.then_some(value)]);
        Ok(Reply::Array(items.flatten().map(|item| Reply::bulk(&**item)).collect()))
    }

    /// Returns all fields in one iteration, as Redis does for small hashes.
    pub(super) fn hscan(&mut self, args: Args<'_>) -> CommandResult {
        let cursor = std::str::from_utf8(&args[2]).ok().and_then(|cursor| cursor.parse::<u64>().ok());
        if cursor.is_none() {
            return Err("ERR invalid cursor".into());
        }
        if args.len() > 3 {
            return Err(CommandError::unsupported("ERR options of HSCAN are not modelled"));
        }
        let all = self.hgetall(Verb::Hgetall, args)?;
        Ok(Reply::Array(vec![Reply::bulk("0"), all]))
    }

    pub(super) fn hlen(&mut self, args: Args<'_>) -> CommandResult {
        Ok(Reply::Integer(self.hash(&args[1])?.len() as i64))
    }

    pub(super) fn hexists(&mut self, args: Args<'_>) -> CommandResult {
        let fields = self.hash(&args[1])?;
        Ok(Reply::Integer(value_of(&fields, &args[2]).is_some().into()))
    }

    pub(super) fn hstrlen(&mut self, args: Args<'_>) -> CommandResult {
        let fields = self.hash(&args[1])?;
        Ok(Reply::Integer(value_of(&fields, &args[2]).map_or(0, |value| value.len() as i64)))
    }

    pub(super) fn hdel(&mut self, args: Args<'_>) -> CommandResult {
        let mut fields = self.hash(&args[1])?;
        let before = fields.len();
        for field in &args[2..] {
            if let Some(index) = fields.iter().position(|(name, _)| name.as_slice() == &**field) {
                Arc::make_mut(&mut fields).remove(index);
            }
        }
        let deleted = before - fields.len();
        if deleted > 0 {
            self.store_hash(fields, args);
        }
        Ok(Reply::Integer(deleted as i64))
    }

    pub(super) fn hincrby(&mut self, args: Args<'_>) -> CommandResult {
        let amount = number::parse_integer(&args[3]).ok_or(CommandError::NOT_INTEGER)?;
        let mut fields = self.hash(&args[1])?;
        let value = match value_of(&fields, &args[2]) {
            None => 0,
            Some(value) => number::parse_integer(value).ok_or("ERR hash value is not an integer")?,
        };
        let sum = value.checked_add(amount).ok_or(CommandError::OVERFLOW)?;
        put(&mut fields, &args[2], sum.to_string().into());
        self.store_hash(fields, args);
        Ok(Reply::Integer(sum))
    }

    pub(super) fn hincrbyfloat(&mut self, args: Args<'_>) -> CommandResult {
        if number::is_infinite(&args[3]) {
            return Err("ERR value is NaN or Infinity".into());
        }
        let amount = Decimal::parse(&args[3]).ok_or(CommandError::NOT_FLOAT)?;
        let mut fields = self.hash(&args[1])?;
        let value = match value_of(&fields, &args[2]) {
            None => Decimal::parse(b"0"),
            Some(value) => Decimal::parse(value),
        };
        let sum = value
            .ok_or("ERR hash value is not a float")?
            .checked_add(amount)
            .ok_or("ERR increment would produce NaN or Infinity")?;
        put(&mut fields, &args[2], sum.to_string().into());
        self.store_hash(fields, args);
        Ok(Reply::bulk(sum.to_string()))
    }
}
