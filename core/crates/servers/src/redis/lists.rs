//! List commands, which fair and blocking locks use for queues and wake-up signals.

use std::collections::VecDeque;
use std::sync::Arc;

use locklab_history::time::Span;
use locklab_history::wire::{ClientId, Reply, Verb};

use super::call::{Args, Call, CommandResult, Context};
use super::data::{Bytes, RedisValue};
use super::effect::ReplicatedChange;
use super::error::CommandError;
use super::number;
use super::outcome::{BlockingCondition, RedisDelivery, RedisOutcome};

type Items = Arc<VecDeque<Bytes>>;

/// An end of a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum End {
    Left,
    Right,
}

impl End {
    fn parse(arg: &[u8]) -> Result<End, CommandError> {
        match arg.to_ascii_uppercase().as_slice() {
            b"LEFT" => Ok(End::Left),
            b"RIGHT" => Ok(End::Right),
            _ => Err(CommandError::SYNTAX),
        }
    }

    fn pop(self, items: &mut VecDeque<Bytes>) -> Option<Bytes> {
        match self {
            End::Left => items.pop_front(),
            End::Right => items.pop_back(),
        }
    }

    fn push(self, items: &mut VecDeque<Bytes>, item: Bytes) {
        match self {
            End::Left => items.push_front(item),
            End::Right => items.push_back(item),
        }
    }

    fn pop_name(self) -> &'static [u8] {
        match self {
            End::Left => b"LPOP",
            End::Right => b"RPOP",
        }
    }
}

/// A client blocked in BLPOP or BRPOP.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct BlockedPop {
    pub(super) client: ClientId,
    keys: Vec<Bytes>,
    end: End,
}

/// Converts inclusive Redis indices to a range clamped to `length`. Negative indices count from the end.
pub(super) fn range(start: i64, end: i64, length: usize) -> std::ops::Range<usize> {
    let length = length as i64;
    let absolute_index = |index: i64| if index < 0 { index.saturating_add(length) } else { index };
    let (start, end) = (absolute_index(start).max(0), absolute_index(end).min(length - 1));
    if start > end { 0..0 } else { start as usize..end as usize + 1 }
}

impl Call<'_> {
    /// Returns the list at `key`, or an empty one if the key is missing.
    fn list(&mut self, key: &[u8]) -> Result<Items, CommandError> {
        match self.entry(key).map(|entry| &entry.value) {
            None => Ok(Items::default()),
            Some(RedisValue::List(items)) => Ok(items.clone()),
            Some(_) => Err(CommandError::WRONG_TYPE),
        }
    }

    fn store_list(&mut self, key: &Bytes, items: Items, args: Args<'_>) {
        let slot = self.lookup(key);
        self.store(slot, key, RedisValue::List(items), args);
    }

    pub(super) fn push(&mut self, verb: Verb, args: Args<'_>) -> CommandResult {
        let end = if matches!(verb, Verb::Lpush | Verb::Lpushx) { End::Left } else { End::Right };
        let mut items = self.list(&args[1])?;
        if items.is_empty() && matches!(verb, Verb::Lpushx | Verb::Rpushx) {
            return Ok(Reply::Integer(0));
        }
        for arg in &args[2..] {
            end.push(Arc::make_mut(&mut items), arg.clone());
        }
        let length = items.len();
        self.store_list(&args[1], items, args);
        Ok(Reply::Integer(length as i64))
    }

    pub(super) fn pop(&mut self, verb: Verb, args: Args<'_>) -> CommandResult {
        let (end, name) = if verb == Verb::Lpop { (End::Left, "lpop") } else { (End::Right, "rpop") };
        let count = match args {
            [_, _] => None,
            [_, _, count] => {
                Some(number::parse_integer(count).filter(|count| *count >= 0).ok_or(CommandError::NOT_POSITIVE)?)
            }
            _ => return Err(CommandError::wrong_arity(name)),
        };
        let mut items = self.list(&args[1])?;
        if items.is_empty() {
            return Ok(if count.is_some() { Reply::NilArray } else { Reply::Nil });
        }
        let limit = count.unwrap_or(1).min(items.len() as i64);
        if limit == 0 {
            return Ok(Reply::Array(Vec::new()));
        }
        let list = Arc::make_mut(&mut items);
        let popped: Vec<Reply> = (0..limit).filter_map(|_| end.pop(list)).map(|item| Reply::bulk(&*item)).collect();
        self.store_list(&args[1], items, args);
        Ok(match count {
            Some(_) => Reply::Array(popped),
            None => popped.into_iter().next().expect("the list was not empty"),
        })
    }

    pub(super) fn llen(&mut self, args: Args<'_>) -> CommandResult {
        Ok(Reply::Integer(self.list(&args[1])?.len() as i64))
    }

    pub(super) fn lindex(&mut self, args: Args<'_>) -> CommandResult {
        let items = self.list(&args[1])?;
        if items.is_empty() {
            return Ok(Reply::Nil);
        }
        let index = number::parse_integer(&args[2]).ok_or(CommandError::NOT_INTEGER)?;
        Ok(absolute_index(index, items.len()).map_or(Reply::Nil, |index| Reply::bulk(&*items[index])))
    }

    pub(super) fn lrange(&mut self, args: Args<'_>) -> CommandResult {
        let start = number::parse_integer(&args[2]).ok_or(CommandError::NOT_INTEGER)?;
        let end = number::parse_integer(&args[3]).ok_or(CommandError::NOT_INTEGER)?;
        let items = self.list(&args[1])?;
        let part = items.range(range(start, end, items.len()));
        Ok(Reply::Array(part.map(|item| Reply::bulk(&**item)).collect()))
    }

    pub(super) fn lrem(&mut self, args: Args<'_>) -> CommandResult {
        let count = number::parse_integer(&args[2]).ok_or(CommandError::NOT_INTEGER)?;
        let mut items = self.list(&args[1])?;
        let limit = if count == 0 { usize::MAX } else { count.unsigned_abs() as usize };
        let matching =
            items.iter().enumerate().filter(|(_, item)| item.as_slice() == &*args[3]).map(|(index, _)| index);
        let mut to_remove: Vec<usize> =
            if count < 0 { matching.rev().take(limit).collect() } else { matching.take(limit).collect() };
        to_remove.sort_unstable();
        if to_remove.is_empty() {
            return Ok(Reply::Integer(0));
        }
        let list = Arc::make_mut(&mut items);
        for index in to_remove.iter().rev() {
            list.remove(*index);
        }
        self.store_list(&args[1], items, args);
        Ok(Reply::Integer(to_remove.len() as i64))
    }

    pub(super) fn lset(&mut self, args: Args<'_>) -> CommandResult {
        let mut items = self.list(&args[1])?;
        if items.is_empty() {
            return Err(CommandError::NO_SUCH_KEY);
        }
        let index = number::parse_integer(&args[2]).ok_or(CommandError::NOT_INTEGER)?;
        let index = absolute_index(index, items.len()).ok_or("ERR index out of range")?;
        Arc::make_mut(&mut items)[index] = args[3].clone();
        self.store_list(&args[1], items, args);
        Ok(Reply::ok())
    }

    pub(super) fn ltrim(&mut self, args: Args<'_>) -> CommandResult {
        let start = number::parse_integer(&args[2]).ok_or(CommandError::NOT_INTEGER)?;
        let end = number::parse_integer(&args[3]).ok_or(CommandError::NOT_INTEGER)?;
        let items = self.list(&args[1])?;
        if !items.is_empty() {
            let part = items.range(range(start, end, items.len())).cloned().collect();
            self.store_list(&args[1], Arc::new(part), args);
        }
        Ok(Reply::ok())
    }

    pub(super) fn lpos(&mut self, args: Args<'_>) -> CommandResult {
        if let Some(option) = args.get(3) {
            let is_known =
                [b"RANK".as_slice(), b"COUNT", b"MAXLEN"].iter().any(|name| option.eq_ignore_ascii_case(name));
            let options_have_values = args[3..].len().is_multiple_of(2);
            return Err(if is_known && options_have_values {
                CommandError::unsupported("ERR options of LPOS are not modelled")
            } else {
                CommandError::SYNTAX
            });
        }
        let items = self.list(&args[1])?;
        let index = items.iter().position(|item| item.as_slice() == &*args[2]);
        Ok(index.map_or(Reply::Nil, |index| Reply::Integer(index as i64)))
    }

    pub(super) fn linsert(&mut self, args: Args<'_>) -> CommandResult {
        let offset_from_pivot = match args[2].to_ascii_uppercase().as_slice() {
            b"BEFORE" => 0,
            b"AFTER" => 1,
            _ => return Err(CommandError::SYNTAX),
        };
        let mut items = self.list(&args[1])?;
        if items.is_empty() {
            return Ok(Reply::Integer(0));
        }
        let Some(index) = items.iter().position(|item| item.as_slice() == &*args[3]) else {
            return Ok(Reply::Integer(-1));
        };
        Arc::make_mut(&mut items).insert(index + offset_from_pivot, args[4].clone());
        let length = items.len();
        self.store_list(&args[1], items, args);
        Ok(Reply::Integer(length as i64))
    }

    pub(super) fn lmove(&mut self, verb: Verb, args: Args<'_>) -> CommandResult {
        let (from, to) = match verb {
            Verb::Rpoplpush => (End::Right, End::Left),
            _ => (End::parse(&args[3])?, End::parse(&args[4])?),
        };
        let (source, target) = (&args[1], &args[2]);
        let mut items = self.list(source)?;
        if items.is_empty() {
            return Ok(Reply::Nil);
        }
        let is_same_list = source == target;
        let mut target_items = if is_same_list { Items::default() } else { self.list(target)? };
        let item = from.pop(Arc::make_mut(&mut items)).expect("the list is not empty");
        if is_same_list {
            to.push(Arc::make_mut(&mut items), item.clone());
        } else {
            to.push(Arc::make_mut(&mut target_items), item.clone());
            self.store_list(target, target_items, args);
        }
        self.store_list(source, items, args);
        Ok(Reply::bulk(&*item))
    }

    /// Pops from the first non-empty list or blocks the client. Operators, transactions and scripts never block.
    pub(super) fn blocking_pop(&mut self, verb: Verb, args: Args<'_>) -> Result<RedisOutcome, CommandError> {
        let end = if verb == Verb::Blpop { End::Left } else { End::Right };
        let (timeout, keys) = args[1..].split_last().expect("the arity was checked");
        let timeout = blocking_timeout(timeout)?;
        for key in keys {
            if let Some(item) = self.pop_one(key, end)? {
                return Ok(RedisOutcome::Reply(pop_reply(key, &item)));
            }
        }
        match self.caller {
            Some(client) if self.context == Context::Direct => {
                let keys = keys.to_vec();
                self.redis.waiting.push(BlockedPop { client, keys, end });
                Ok(RedisOutcome::Blocked(BlockingCondition::List { timeout }))
            }
            _ => Ok(RedisOutcome::Reply(Reply::NilArray)),
        }
    }

    /// Pops an item for BLPOP or BRPOP. As in Redis, the change is replicated as LPOP or RPOP.
    fn pop_one(&mut self, key: &Bytes, end: End) -> Result<Option<Bytes>, CommandError> {
        let mut items = self.list(key)?;
        if items.is_empty() {
            return Ok(None);
        }
        let item = end.pop(Arc::make_mut(&mut items));
        self.store_list(key, items, &[end.pop_name().into(), key.clone()]);
        Ok(item)
    }

    /// Serves blocked clients, in arrival order, from the lists that this call modified.
    pub(super) fn serve_blocked_clients(&mut self) {
        let pushed: Vec<Bytes> = self.effects.iter().filter_map(|effect| modified_list_key(&effect.change)).collect();
        for key in pushed {
            while let Some(index) = self.redis.waiting.iter().position(|waiting| waiting.keys.contains(&key)) {
                let BlockedPop { client, end, .. } = self.redis.waiting[index];
                let Ok(Some(item)) = self.pop_one(&key, end) else { break };
                self.redis.waiting.remove(index);
                self.deliveries.push((client, RedisDelivery::Reply(pop_reply(&key, &item))));
            }
        }
    }
}

fn modified_list_key(change: &ReplicatedChange) -> Option<Bytes> {
    match change {
        ReplicatedChange::Edit { key, value: Some(RedisValue::List(_)), .. } => Some(key.clone()),
        _ => None,
    }
}

fn pop_reply(key: &[u8], item: &[u8]) -> Reply {
    Reply::Array(vec![Reply::bulk(key), Reply::bulk(item)])
}

fn absolute_index(index: i64, length: usize) -> Option<usize> {
    let index = if index < 0 { index.checked_add(length as i64)? } else { index };
    usize::try_from(index).ok().filter(|index| *index < length)
}

/// Parses a timeout in fractional seconds, where 0 means no timeout.
fn blocking_timeout(arg: &[u8]) -> Result<Option<Span>, CommandError> {
    let seconds = number::parse_double(arg).ok_or("ERR timeout is not a float or out of range")?;
    if seconds < 0.0 {
        return Err("ERR timeout is negative".into());
    }
    let millis = (seconds * 1_000.0).ceil();
    if millis > i64::MAX as f64 {
        return Err("ERR timeout is out of range".into());
    }
    Ok((millis > 0.0).then(|| Span((millis as u64).saturating_mul(1_000))))
}
