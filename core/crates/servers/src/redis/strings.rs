//! String and counter commands.
//!
//! SET replaces both the value, of any type, and the expiry. APPEND, INCR and SETRANGE keep the expiry.

use locklab_history::wire::{Reply, Verb};

use super::call::{Args, Call, CommandResult};
use super::data::Bytes;
use super::effect::DeleteCause;
use super::error::CommandError;
use super::keyspace::Slot;
use super::number::{self, Decimal};
use super::version::{Feature, Version};

/// The size limit for SETRANGE and APPEND. It is the lowest `proto-max-bulk-len` that Redis allows, to save memory.
const MAX_STRING_BYTES: i64 = 1_024 * 1_024;

/// The condition of a SET or a conditional delete.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Condition<'a> {
    Always,
    IfAbsent,
    IfPresent,
    IfEqual(&'a [u8]),
    /// Also holds if the key is absent.
    IfNotEqual(&'a [u8]),
}

/// The expiry option of SET or GETEX.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Expiry<'a> {
    /// No option: SET removes the expiry, and GETEX keeps it.
    Default,
    Keep,
    Persist,
    /// EX, PX, EXAT or PXAT with its unparsed argument.
    Explicit(&'a [u8], Unit, Origin),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Unit {
    Seconds,
    Millis,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    Now,
    Epoch,
}

struct Options<'a> {
    condition: Condition<'a>,
    expiry: Expiry<'a>,
    returns_old: bool,
}

/// Parses the options of SET or GETEX. Options may be repeated but must not conflict.
fn parse_options<'a>(args: Args<'a>, verb: Verb, version: Version) -> Result<Options<'a>, CommandError> {
    let mut options = Options { condition: Condition::Always, expiry: Expiry::Default, returns_old: false };
    let is_set = verb == Verb::Set;
    let mut rest = args.iter();
    while let Some(arg) = rest.next() {
        let is = |name: &str| arg.eq_ignore_ascii_case(name.as_bytes());
        let expiry_format = if is("EX") {
            Some((Unit::Seconds, Origin::Now))
        } else if is("PX") {
            Some((Unit::Millis, Origin::Now))
        } else if is("EXAT") {
            Some((Unit::Seconds, Origin::Epoch))
        } else if is("PXAT") {
            Some((Unit::Millis, Origin::Epoch))
        } else {
            None
        };
        if let Some((unit, origin)) = expiry_format {
            let is_compatible = match options.expiry {
                Expiry::Default => true,
                Expiry::Explicit(_, previous_unit, previous_origin) => {
                    (previous_unit, previous_origin) == (unit, origin)
                }
                Expiry::Keep | Expiry::Persist => false,
            };
            if !is_compatible {
                return Err(CommandError::SYNTAX);
            }
            let number = rest.next().ok_or(CommandError::SYNTAX)?;
            options.expiry = Expiry::Explicit(number, unit, origin);
        } else if is("NX") && is_set && matches!(options.condition, Condition::Always | Condition::IfAbsent) {
            options.condition = Condition::IfAbsent;
        } else if is("XX") && is_set && matches!(options.condition, Condition::Always | Condition::IfPresent) {
            options.condition = Condition::IfPresent;
        } else if is("IFEQ") && is_set && options.condition == Condition::Always && version.has(Feature::SetIfEqual) {
            options.condition = Condition::IfEqual(rest.next().ok_or(CommandError::SYNTAX)?);
        } else if is("IFNE") && is_set && options.condition == Condition::Always && version.has(Feature::SetIfNotEqual)
        {
            options.condition = Condition::IfNotEqual(rest.next().ok_or(CommandError::SYNTAX)?);
        } else if is("GET") && is_set {
            options.returns_old = true;
        } else if is("KEEPTTL") && is_set && matches!(options.expiry, Expiry::Default | Expiry::Keep) {
            options.expiry = Expiry::Keep;
        } else if is("PERSIST") && !is_set && matches!(options.expiry, Expiry::Default | Expiry::Persist) {
            options.expiry = Expiry::Persist;
        } else {
            return Err(CommandError::SYNTAX);
        }
    }
    Ok(options)
}

impl Call<'_> {
    pub(super) fn set(&mut self, args: Args<'_>) -> CommandResult {
        let (key, value) = (&args[1], &args[2]);
        let options = parse_options(&args[3..], Verb::Set, self.version())?;
        let expires_at = match options.expiry {
            Expiry::Explicit(number, unit, origin) => Some(self.parse_expiry(number, unit, origin, "set")?),
            _ => None,
        };
        let old = if options.returns_old { Some(or_nil(self.text(key)?)) } else { None };
        if !self.satisfies(key, options.condition)? {
            return Ok(old.unwrap_or(Reply::Nil));
        }
        let slot = self.lookup(key);
        let expires_at = match (options.expiry, slot) {
            (Expiry::Keep, Slot::Occupied(index)) => self.redis.keys.entry(index).expires_at,
            _ => expires_at,
        };
        self.set_text(slot, key, value.clone(), expires_at);
        Ok(old.unwrap_or_else(Reply::ok))
    }

    /// Evaluates a condition. Comparing a value that is not a string fails with WRONGTYPE.
    fn satisfies(&mut self, key: &[u8], condition: Condition<'_>) -> Result<bool, CommandError> {
        Ok(match condition {
            Condition::Always => true,
            Condition::IfAbsent => self.entry(key).is_none(),
            Condition::IfPresent => self.entry(key).is_some(),
            Condition::IfEqual(value) => self.text(key)?.as_deref() == Some(value),
            Condition::IfNotEqual(value) => self.text(key)?.as_deref() != Some(value),
        })
    }

    pub(super) fn delete_if(&mut self, key: &[u8], condition: Condition<'_>) -> CommandResult {
        match self.lookup(key) {
            Slot::Occupied(index) if self.satisfies(key, condition)? => {
                self.remove(index, DeleteCause::Command);
                Ok(Reply::Integer(1))
            }
            _ => Ok(Reply::Integer(0)),
        }
    }

    /// Implements `DELEX key [IFEQ value | IFNE value]`. As in Redis, a missing key gives 0 whatever the option is.
    pub(super) fn delex(&mut self, args: Args<'_>) -> CommandResult {
        let (key, option, value) = match args {
            [_, _] => return self.del(args),
            [_, key, option, value] => (key, option, value),
            _ => return Err(CommandError::wrong_arity("delex")),
        };
        let text = self.text(key).map_err(|_| "ERR Key should be of string type if conditions are specified")?;
        match option.to_ascii_uppercase().as_slice() {
            _ if text.is_none() => Ok(Reply::Integer(0)),
            b"IFEQ" => self.delete_if(key, Condition::IfEqual(value)),
            b"IFNE" => self.delete_if(key, Condition::IfNotEqual(value)),
            _ => Err(CommandError::unsupported("ERR only the conditions IFEQ and IFNE are modelled")),
        }
    }

    /// Converts an expiry argument to wall-clock milliseconds. Fails if it is not positive or overflows.
    fn parse_expiry(&mut self, number: &[u8], unit: Unit, origin: Origin, name: &str) -> Result<i64, CommandError> {
        let number = number::parse_integer(number).ok_or(CommandError::NOT_INTEGER)?;
        let millis = match unit {
            Unit::Millis => Some(number),
            Unit::Seconds => number.checked_mul(1_000),
        };
        self.used_absolute_time |= origin == Origin::Epoch;
        let instant = match origin {
            Origin::Epoch => millis,
            Origin::Now => millis.and_then(|millis| millis.checked_add(self.now_ms)),
        };
        match instant {
            Some(instant) if number > 0 && instant > 0 => Ok(instant),
            _ => Err(CommandError::invalid_expiry(name)),
        }
    }

    pub(super) fn get(&mut self, args: Args<'_>) -> CommandResult {
        self.text(&args[1]).map(or_nil)
    }

    pub(super) fn setnx(&mut self, args: Args<'_>) -> CommandResult {
        let slot = self.lookup(&args[1]);
        if slot.occupied().is_some() {
            return Ok(Reply::Integer(0));
        }
        self.set_text(slot, &args[1], args[2].clone(), None);
        Ok(Reply::Integer(1))
    }

    pub(super) fn setex(&mut self, verb: Verb, args: Args<'_>) -> CommandResult {
        let (unit, name) = if verb == Verb::Setex { (Unit::Seconds, "setex") } else { (Unit::Millis, "psetex") };
        let expires_at = self.parse_expiry(&args[2], unit, Origin::Now, name)?;
        let slot = self.lookup(&args[1]);
        self.set_text(slot, &args[1], args[3].clone(), Some(expires_at));
        Ok(Reply::ok())
    }

    pub(super) fn getset(&mut self, args: Args<'_>) -> CommandResult {
        let old = self.text(&args[1])?;
        let slot = self.lookup(&args[1]);
        self.set_text(slot, &args[1], args[2].clone(), None);
        Ok(or_nil(old))
    }

    pub(super) fn getdel(&mut self, args: Args<'_>) -> CommandResult {
        let old = self.text(&args[1])?;
        if let Slot::Occupied(index) = self.lookup(&args[1]) {
            self.remove(index, DeleteCause::Command);
        }
        Ok(or_nil(old))
    }

    pub(super) fn getex(&mut self, args: Args<'_>) -> CommandResult {
        let options = parse_options(&args[2..], Verb::Getex, self.version())?;
        let Some(text) = self.text(&args[1])? else { return Ok(Reply::Nil) };
        let index = self.lookup(&args[1]).occupied().expect("the key was just read");
        match options.expiry {
            Expiry::Explicit(number, unit, origin) => {
                let at = self.parse_expiry(number, unit, origin, "getex")?;
                if origin == Origin::Epoch && at <= self.now_ms {
                    self.remove(index, DeleteCause::Command);
                } else {
                    self.set_expiry(index, Some(at));
                }
            }
            Expiry::Persist if self.redis.keys.entry(index).expires_at.is_some() => self.set_expiry(index, None),
            _ => {}
        }
        Ok(Reply::bulk(&*text))
    }

    pub(super) fn mget(&mut self, args: Args<'_>) -> CommandResult {
        let values = args[1..].iter().map(|key| self.text(key).map_or(Reply::Nil, or_nil));
        Ok(Reply::Array(values.collect()))
    }

    pub(super) fn mset(&mut self, verb: Verb, args: Args<'_>) -> CommandResult {
        let name = if verb == Verb::Mset { "mset" } else { "msetnx" };
        let pairs = args[1..].chunks_exact(2);
        if !pairs.remainder().is_empty() {
            return Err(CommandError::wrong_arity(name));
        }
        if verb == Verb::Msetnx && pairs.clone().any(|pair| self.lookup(&pair[0]).occupied().is_some()) {
            return Ok(Reply::Integer(0));
        }
        for pair in pairs {
            let slot = self.lookup(&pair[0]);
            self.set_text(slot, &pair[0], pair[1].clone(), None);
        }
        Ok(if verb == Verb::Mset { Reply::ok() } else { Reply::Integer(1) })
    }

    pub(super) fn strlen(&mut self, args: Args<'_>) -> CommandResult {
        Ok(Reply::Integer(self.text(&args[1])?.map_or(0, |text| text.len() as i64)))
    }

    pub(super) fn append(&mut self, args: Args<'_>) -> CommandResult {
        let mut text = self.text(&args[1])?.map_or_else(Vec::new, |text| text.to_vec());
        check_length((text.len() + args[2].len()) as i64)?;
        text.extend_from_slice(&args[2]);
        let length = text.len();
        self.replace_text(&args[1], text.into());
        Ok(Reply::Integer(length as i64))
    }

    pub(super) fn getrange(&mut self, args: Args<'_>) -> CommandResult {
        let start = number::parse_integer(&args[2]).ok_or(CommandError::NOT_INTEGER)?;
        let end = number::parse_integer(&args[3]).ok_or(CommandError::NOT_INTEGER)?;
        let Some(text) = self.text(&args[1])? else { return Ok(Reply::bulk("")) };
        let length = text.len() as i64;
        if start < 0 && end < 0 && start > end {
            return Ok(Reply::bulk(""));
        }
        let from_end = |index: i64| if index < 0 { (length.saturating_add(index)).max(0) } else { index };
        let (start, end) = (from_end(start), from_end(end).min(length - 1));
        if start > end || length == 0 {
            return Ok(Reply::bulk(""));
        }
        Ok(Reply::bulk(&text[start as usize..=end as usize]))
    }

    pub(super) fn setrange(&mut self, args: Args<'_>) -> CommandResult {
        let offset = number::parse_integer(&args[2]).ok_or(CommandError::NOT_INTEGER)?;
        if offset < 0 {
            return Err("ERR offset is out of range".into());
        }
        let text = self.text(&args[1])?;
        let patch = &args[3];
        if patch.is_empty() {
            return Ok(Reply::Integer(text.map_or(0, |text| text.len() as i64)));
        }
        check_length(offset.saturating_add(patch.len() as i64))?;
        let mut text = text.map_or_else(Vec::new, |text| text.to_vec());
        let (start, end) = (offset as usize, offset as usize + patch.len());
        if text.len() < end {
            text.resize(end, 0);
        }
        text[start..end].copy_from_slice(patch);
        let length = text.len();
        self.replace_text(&args[1], text.into());
        Ok(Reply::Integer(length as i64))
    }

    pub(super) fn incr(&mut self, verb: Verb, args: Args<'_>) -> CommandResult {
        let amount = match verb {
            Verb::Incr => 1,
            Verb::Decr => -1,
            _ => number::parse_integer(&args[2]).ok_or(CommandError::NOT_INTEGER)?,
        };
        let amount = match verb {
            Verb::Decrby => amount.checked_neg().ok_or("ERR decrement would overflow")?,
            _ => amount,
        };
        let value = match self.text(&args[1])? {
            None => 0,
            Some(text) => number::parse_integer(&text).ok_or(CommandError::NOT_INTEGER)?,
        };
        let sum = value.checked_add(amount).ok_or(CommandError::OVERFLOW)?;
        self.replace_text(&args[1], sum.to_string().into());
        Ok(Reply::Integer(sum))
    }

    pub(super) fn incrbyfloat(&mut self, args: Args<'_>) -> CommandResult {
        let value = match self.text(&args[1])? {
            None => Decimal::parse(b"0"),
            Some(text) => Decimal::parse(&text),
        };
        let value = value.ok_or(CommandError::NOT_FLOAT)?;
        if number::is_infinite(&args[2]) {
            return Err("ERR increment would produce NaN or Infinity".into());
        }
        let amount = Decimal::parse(&args[2]).ok_or(CommandError::NOT_FLOAT)?;
        let sum = value.checked_add(amount).ok_or("ERR increment would produce NaN or Infinity")?;
        self.replace_text(&args[1], sum.to_string().into());
        Ok(Reply::bulk(sum.to_string()))
    }

    /// Sets a string and keeps the expiry.
    fn replace_text(&mut self, key: &Bytes, text: Bytes) {
        let slot = self.lookup(key);
        let expires_at = slot.occupied().and_then(|index| self.redis.keys.entry(index).expires_at);
        self.set_text(slot, key, text, expires_at);
    }
}

fn or_nil(text: Option<Bytes>) -> Reply {
    text.map_or(Reply::Nil, |text| Reply::bulk(&*text))
}

fn check_length(length: i64) -> Result<(), CommandError> {
    if length > MAX_STRING_BYTES {
        Err(CommandError::unsupported("ERR string exceeds maximum allowed size (proto-max-bulk-len)"))
    } else {
        Ok(())
    }
}
