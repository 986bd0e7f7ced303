//! Set commands.

use std::collections::BTreeSet;
use std::sync::Arc;

use locklab_history::wire::{Reply, Verb};

use super::call::{Args, Call, CommandResult};
use super::data::{Bytes, RedisValue};
use super::error::CommandError;
use super::number;

type Members = Arc<BTreeSet<Bytes>>;

/// The most members that SRANDMEMBER with a negative count can return.
const MAX_REPEATED_MEMBERS: i64 = 1_000_000;

impl Call<'_> {
    /// Returns the set at `key`, or an empty one if the key is missing.
    fn members(&mut self, key: &[u8]) -> Result<Members, CommandError> {
        match self.entry(key).map(|entry| &entry.value) {
            None => Ok(Members::default()),
            Some(RedisValue::Set(members)) => Ok(members.clone()),
            Some(_) => Err(CommandError::WRONG_TYPE),
        }
    }

    fn store_set(&mut self, members: Members, args: Args<'_>) {
        let slot = self.lookup(&args[1]);
        self.store(slot, &args[1], RedisValue::Set(members), args);
    }

    pub(super) fn sadd(&mut self, args: Args<'_>) -> CommandResult {
        let mut members = self.members(&args[1])?;
        let before = members.len();
        Arc::make_mut(&mut members).extend(args[2..].iter().cloned());
        let added = members.len() - before;
        if added > 0 {
            self.store_set(members, args);
        }
        Ok(Reply::Integer(added as i64))
    }

    pub(super) fn srem(&mut self, args: Args<'_>) -> CommandResult {
        let mut members = self.members(&args[1])?;
        let before = members.len();
        Arc::make_mut(&mut members).retain(|member| !args[2..].iter().any(|arg| member.as_slice() == &**arg));
        let removed = before - members.len();
        if removed > 0 {
            self.store_set(members, args);
        }
        Ok(Reply::Integer(removed as i64))
    }

    pub(super) fn scard(&mut self, args: Args<'_>) -> CommandResult {
        Ok(Reply::Integer(self.members(&args[1])?.len() as i64))
    }

    pub(super) fn sismember(&mut self, args: Args<'_>) -> CommandResult {
        Ok(Reply::Integer(self.members(&args[1])?.contains(&*args[2]).into()))
    }

    pub(super) fn smismember(&mut self, args: Args<'_>) -> CommandResult {
        let members = self.members(&args[1])?;
        Ok(Reply::Array(args[2..].iter().map(|arg| Reply::Integer(members.contains(&**arg).into())).collect()))
    }

    pub(super) fn smembers(&mut self, args: Args<'_>) -> CommandResult {
        let members = self.members(&args[1])?;
        Ok(Reply::Array(sorted_members(&members).into_iter().map(|member| Reply::bulk(&**member)).collect()))
    }

    /// Implements SPOP and SRANDMEMBER. The model picks members in order instead of at random.
    pub(super) fn spop(&mut self, verb: Verb, args: Args<'_>) -> CommandResult {
        let pops = verb == Verb::Spop;
        let count = match args {
            [_, _] => None,
            [_, _, count] => Some(number::parse_integer(count).ok_or(CommandError::NOT_INTEGER)?),
            _ => return Err(CommandError::SYNTAX),
        };
        if pops && count.is_some_and(|count| count < 0) {
            return Err(CommandError::NOT_POSITIVE);
        }
        let mut members = self.members(&args[1])?;
        let ordered: Vec<Bytes> = sorted_members(&members).into_iter().cloned().collect();
        let requested = count.unwrap_or(1);
        let picked: Vec<Bytes> = match usize::try_from(requested) {
            Ok(max) => ordered.into_iter().take(max).collect(),
            // A negative count allows repeated members.
            Err(_) if ordered.is_empty() => Vec::new(),
            Err(_) if requested < -MAX_REPEATED_MEMBERS => return Err("ERR value is out of range".into()),
            Err(_) => {
                // The reply can be far larger than the set, so check its size before building it.
                let average_member_size = self.stored_size(args) / ordered.len() as u64;
                self.cost.bytes += average_member_size * requested.unsigned_abs();
                if self.cost.bytes > super::MAX_SCRIPT_DATA as u64 {
                    return Err(CommandError::unsupported("ERR a reply of this size is not modelled"));
                }
                ordered.iter().cycle().take(requested.unsigned_abs() as usize).cloned().collect()
            }
        };
        if pops && !picked.is_empty() {
            Arc::make_mut(&mut members).retain(|member| !picked.contains(member));
            // As in Redis, SPOP is replicated as SREM, so that replicas remove the same members.
            let mut command: Vec<Bytes> = vec!["SREM".into(), args[1].clone()];
            command.extend(picked.iter().cloned());
            self.store_set(members, &command);
        }
        Ok(match count {
            Some(_) => Reply::Array(picked.iter().map(|member| Reply::bulk(&**member)).collect()),
            None => picked.first().map_or(Reply::Nil, |member| Reply::bulk(&**member)),
        })
    }
}

/// Sorts members numerically if they are all integers (like an intset), and bytewise otherwise.
fn sorted_members(members: &BTreeSet<Bytes>) -> Vec<&Bytes> {
    let mut ordered: Vec<&Bytes> = members.iter().collect();
    if members.iter().all(|member| number::parse_integer(member).is_some()) {
        ordered.sort_by_key(|member| number::parse_integer(member));
    }
    ordered
}
