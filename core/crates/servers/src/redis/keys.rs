//! Generic key commands such as DEL, EXISTS, RENAME, COPY, KEYS, OBJECT and FLUSHALL.

use locklab_history::wire::{Reply, Verb};

use super::call::{Args, Call, CommandResult};
use super::data::{Bytes, RedisValue};
use super::effect::{DeleteCause, ReplicatedChange};
use super::error::CommandError;
use super::keyspace::Slot;
use super::number;

impl Call<'_> {
    pub(super) fn del(&mut self, args: Args<'_>) -> CommandResult {
        let mut deleted = 0;
        for key in &args[1..] {
            if let Slot::Occupied(index) = self.lookup(key) {
                self.remove(index, DeleteCause::Command);
                deleted += 1;
            }
        }
        Ok(Reply::Integer(deleted))
    }

    pub(super) fn exists(&mut self, args: Args<'_>) -> CommandResult {
        let present = args[1..].iter().filter(|key| self.lookup(key).occupied().is_some());
        Ok(Reply::Integer(present.count() as i64))
    }

    pub(super) fn type_of(&mut self, args: Args<'_>) -> CommandResult {
        let name = self.entry(&args[1]).map_or("none", |entry| entry.value.type_name());
        Ok(Reply::Status(name.into()))
    }

    pub(super) fn keys(&mut self, args: Args<'_>) -> CommandResult {
        let keys = self.present_keys();
        let matching = keys.into_iter().filter(|key| glob(&args[1], key));
        Ok(Reply::Array(matching.map(|key| Reply::bulk(&*key)).collect()))
    }

    pub(super) fn randomkey(&mut self) -> CommandResult {
        Ok(self.present_keys().first().map_or(Reply::Nil, |key| Reply::bulk(&**key)))
    }

    /// Returns the unexpired keys. A master deletes the expired ones.
    fn present_keys(&mut self) -> Vec<Bytes> {
        let all: Vec<Bytes> = self.redis.keys.iter().map(|(key, _)| key.clone()).collect();
        all.into_iter().filter(|key| self.lookup(key).occupied().is_some()).collect()
    }

    /// Moves a key's value and expiry. RENAME overwrites the destination, while RENAMENX does not.
    pub(super) fn rename(&mut self, verb: Verb, args: Args<'_>) -> CommandResult {
        let Some(index) = self.lookup(&args[1]).occupied() else { return Err(CommandError::NO_SUCH_KEY) };
        let only_if_absent = verb == Verb::Renamenx;
        if args[1] == args[2] {
            return Ok(if only_if_absent { Reply::Integer(0) } else { Reply::ok() });
        }
        let entry = self.redis.keys.entry(index).clone();
        if let Slot::Occupied(target) = self.lookup(&args[2]) {
            if only_if_absent {
                return Ok(Reply::Integer(0));
            }
            self.remove(target, DeleteCause::Command);
        }
        // Removing the destination may have shifted the source's index.
        let index = self.lookup(&args[1]).occupied().expect("the key was just read");
        self.remove(index, DeleteCause::Command);
        self.put(&args[2], entry.value, entry.expires_at, args);
        Ok(if only_if_absent { Reply::Integer(1) } else { Reply::ok() })
    }

    pub(super) fn copy(&mut self, args: Args<'_>) -> CommandResult {
        let mut replace = false;
        let mut rest = args[3..].iter();
        while let Some(arg) = rest.next() {
            if arg.eq_ignore_ascii_case(b"REPLACE") {
                replace = true;
            } else if arg.eq_ignore_ascii_case(b"DB") && rest.len() > 0 {
                let database =
                    rest.next().and_then(|arg| number::parse_integer(arg)).ok_or(CommandError::NOT_INTEGER)?;
                if database != 0 {
                    return Err(CommandError::unsupported("ERR DB index is out of range"));
                }
            } else {
                return Err(CommandError::SYNTAX);
            }
        }
        if args[1] == args[2] {
            return Err("ERR source and destination objects are the same".into());
        }
        let Some(entry) = self.entry(&args[1]).cloned() else { return Ok(Reply::Integer(0)) };
        if let Slot::Occupied(target) = self.lookup(&args[2]) {
            if !replace {
                return Ok(Reply::Integer(0));
            }
            self.remove(target, DeleteCause::Command);
        }
        self.put(&args[2], entry.value, entry.expires_at, args);
        Ok(Reply::Integer(1))
    }

    /// Stores a value of any type at a key that does not exist.
    fn put(&mut self, key: &Bytes, value: RedisValue, expires_at: Option<i64>, args: Args<'_>) {
        let slot = self.lookup(key);
        match value {
            RedisValue::Text(text) => self.set_text(slot, key, text, expires_at),
            value => {
                self.store(slot, key, value, args);
                if let (Some(at), Some(index)) = (expires_at, self.redis.keys.find(key).occupied()) {
                    self.set_expiry(index, Some(at));
                }
            }
        }
    }

    pub(super) fn object(&mut self, args: Args<'_>) -> CommandResult {
        match args[1].to_ascii_uppercase().as_slice() {
            b"ENCODING" => Ok(self.entry(&args[2]).map_or(Reply::Nil, |entry| Reply::bulk(encoding(&entry.value)))),
            b"REFCOUNT" => Ok(self.entry(&args[2]).map_or(Reply::Nil, |_| Reply::Integer(1))),
            b"IDLETIME" => Ok(self.entry(&args[2]).map_or(Reply::Nil, |_| Reply::Integer(0))),
            b"FREQ" if self.entry(&args[2]).is_none() => Ok(Reply::Nil),
            b"FREQ" => Err("ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note that when switching \
                            between policies at runtime LRU and LFU data will take some time to adjust."
                .into()),
            _ => Err(CommandError::unsupported("ERR OBJECT HELP is not modelled")),
        }
    }

    pub(super) fn flush(&mut self, args: Args<'_>) -> CommandResult {
        match args.get(1).map(|arg| arg.to_ascii_uppercase()).as_deref() {
            None | Some(b"ASYNC" | b"SYNC") if args.len() <= 2 => {}
            _ => return Err(CommandError::SYNTAX),
        }
        // A watch on a key that does not exist survives a flush, so invalidate the watches key by key.
        for (key, _) in std::mem::take(&mut self.redis.keys).iter() {
            self.redis.sessions.invalidate_watches(Some(key), false);
        }
        self.record(ReplicatedChange::Flush);
        Ok(Reply::ok())
    }
}

/// Returns the OBJECT ENCODING of Redis 7.0, assuming that collections are small.
fn encoding(value: &RedisValue) -> &'static str {
    const MAX_EMBSTR_BYTES: usize = 44;
    match value {
        RedisValue::Text(text) if number::parse_integer(text).is_some() => "int",
        RedisValue::Text(text) if text.len() <= MAX_EMBSTR_BYTES => "embstr",
        RedisValue::Text(_) => "raw",
        RedisValue::Hash(_) | RedisValue::SortedSet(_) => "listpack",
        RedisValue::List(_) => "quicklist",
        RedisValue::Set(members) if members.iter().all(|member| number::parse_integer(member).is_some()) => "intset",
        RedisValue::Set(_) => "hashtable",
    }
}

/// Matches a glob pattern with `*`, `?`, `[a-z]`, `[^a]` and backslash escapes.
pub fn glob(mut pattern: &[u8], mut text: &[u8]) -> bool {
    // Where to backtrack to: the rest of the pattern and of the text after the latest `*`. Earlier stars never need
    // to be retried.
    let mut star: Option<(&[u8], &[u8])> = None;
    loop {
        // The rest of the pattern and of the text after one step, or `None` on a mismatch.
        let remaining = match (pattern, text) {
            ([], []) => return true,
            ([b'*', rest @ ..], _) => Some(*star.insert((rest, text))),
            ([], _) | (_, []) => None,
            ([b'?', rest @ ..], [_, others @ ..]) => Some((rest, others)),
            ([b'[', rest @ ..], [first, others @ ..]) => {
                let (matches, rest) = match_class(rest, *first);
                matches.then_some((rest, others))
            }
            ([b'\\', literal, rest @ ..] | [literal, rest @ ..], [first, others @ ..]) => {
                (first == literal).then_some((rest, others))
            }
        };
        (pattern, text) = match (remaining, star) {
            (Some(next), _) => next,
            // On a mismatch, let the star consume one more byte.
            (None, Some((rest, [_, others @ ..]))) => *star.insert((rest, others)),
            (None, _) => return false,
        };
    }
}

/// Matches a character class and returns the rest of the pattern. An unclosed class extends to the end.
fn match_class(pattern: &[u8], byte: u8) -> (bool, &[u8]) {
    let (negated, mut rest) = match pattern {
        [b'^', rest @ ..] => (true, rest),
        rest => (false, rest),
    };
    let mut matches = false;
    loop {
        match rest {
            [] => return (matches != negated, rest),
            [b']', after @ ..] => return (matches != negated, after),
            [b'\\', literal, after @ ..] => {
                matches |= *literal == byte;
                rest = after;
            }
            [low, b'-', high, after @ ..] => {
                matches |= (*low.min(high)..=*low.max(high)).contains(&byte);
                rest = after;
            }
            [literal, after @ ..] => {
                matches |= *literal == byte;
                rest = after;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::glob;

    #[test]
    fn globs_match_as_in_redis() {
        for (pattern, text, matches) in [
            ("*", "", true),
            ("lock:*", "lock:a", true),
            ("lock:*", "lok:a", false),
            ("l?ck", "lock", true),
            ("l[oa]ck", "lack", true),
            ("l[^o]ck", "lock", false),
            ("l[a-c]ck", "lbck", true),
            (r"a\*", "a*", true),
            (r"a\*", "ab", false),
        ] {
            assert_eq!(glob(pattern.as_bytes(), text.as_bytes()), matches, "{pattern} {text}");
        }
    }
}
