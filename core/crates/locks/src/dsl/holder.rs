//! The `holder:` section, which declares the number of permits and where the leases are stored.
//!
//! For example, `lease = {key} member {token} score {until_ms}` says that each member of a sorted set is a lease, which
//! ends at its score. The right-hand side describes an *entry*: a string key, a hash field or a member. An `expiry =`
//! line describes a separate entry that says when the lease ends.

use locklab_history::wire::tagged_key;

use super::error::{DefinitionError, ErrorKind};
use super::line::LineParser;
use super::source::SourceLine;
use super::{Definition, Part, Template, Unit};
use crate::holder::{DeclaredLayout, EntryPattern, Piece, StringPattern};
use crate::{Identity, LockParameter, Params, TokenFormat};

/// The maximum number of permits of a semaphore.
pub const MAX_PERMITS: u32 = 100;

/// Matching an entry backtracks at each wildcard, so their number is limited.
const MAX_WILDCARDS: usize = 3;

const MICROS_PER_SECOND: i64 = 1_000_000;
const MICROS_PER_MILLI: i64 = 1_000;

/// The contents of a `holder:` section.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct HolderSection {
    /// A number or a parameter.
    permits: Option<Part>,
    lease: Option<EntryTemplate>,
    expiry: Option<EntryTemplate>,
}

/// `KEY [field|member NAME] [value|score VALUE]`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct EntryTemplate {
    key: Template,
    name: Option<Template>,
    value: Option<Template>,
    /// The unit of the stored time, in microseconds.
    unit: i64,
}

impl HolderSection {
    /// Parses one line of the section. `is_shared` means `shared holder:`, the readers' section, which has no permits.
    pub(super) fn add_line(
        &mut self,
        parser: &LineParser,
        raw: SourceLine,
        is_shared: bool,
    ) -> Result<(), DefinitionError> {
        let line = raw.text.trim_start();
        let invalid = || raw.error(line, ErrorKind::InvalidHolder { found: line.to_owned() });
        let (name, words) = line.split_once('=').ok_or_else(invalid)?;
        let words = parser.arguments(raw, words)?;
        let is_repeated = match name.trim_end() {
            "permits" if !is_shared => self.permits.replace(permits(parser, &words).ok_or_else(invalid)?).is_some(),
            "lease" => self.lease.replace(EntryTemplate::parse(&words).ok_or_else(invalid)?).is_some(),
            "expiry" => self.expiry.replace(EntryTemplate::parse(&words).ok_or_else(invalid)?).is_some(),
            _ => return Err(invalid()),
        };
        if is_repeated { Err(invalid()) } else { Ok(()) }
    }

    /// Returns the index of the parameter that is the number of permits, if any.
    pub fn permits_parameter(&self) -> Option<usize> {
        match self.permits {
            Some(Part::Parameter(index, _)) => Some(usize::from(index)),
            _ => None,
        }
    }

    /// Returns the declared entries as patterns, with the lock's key and token format filled in from `params`.
    pub fn layout(&self, params: &Params) -> DeclaredLayout {
        let mut parts = self.lease.iter().chain(&self.expiry).flat_map(EntryTemplate::parts);
        // A time without the TTL in it, such as `{now_ms}`, is the start of the lease. `{until_ms}` is its end.
        let stores_start = parts.any(|part| part.is_clock() && !part.depends_on_ttl());
        DeclaredLayout {
            lease: self.lease.as_ref().map(|entry| entry.to_pattern(params)),
            expiry: self.expiry.as_ref().map(|entry| entry.to_pattern(params)),
            expiry_offset: if stores_start { params.ttl.0.cast_signed() } else { 0 },
        }
    }
}

impl Definition {
    /// Returns the number of clients that may hold the lock at once, not counting readers.
    pub fn permits(&self, params: &Params) -> u32 {
        let declared = match &self.holder.permits {
            Some(Part::Text(number)) => number.parse().ok(),
            Some(Part::Parameter(index, _)) => {
                let (name, default) = &self.parameters[usize::from(*index)];
                let LockParameter::Integer(number) = params.extra.get(name).unwrap_or(default) else { return 1 };
                u32::try_from(*number).ok()
            }
            _ => None,
        };
        declared.unwrap_or(1)
    }
}

impl EntryTemplate {
    fn parse(words: &[Template]) -> Option<EntryTemplate> {
        let (key, options) = words.split_first()?;
        let is_seconds = |part: &Part| matches!(part, Part::Now(Unit::Seconds) | Part::Until(Unit::Seconds));
        let unit = if words.iter().any(|word| word.uses(is_seconds)) { MICROS_PER_SECOND } else { MICROS_PER_MILLI };
        let mut entry = EntryTemplate { key: key.clone(), name: None, value: None, unit };
        for option in options.chunks(2) {
            let [keyword, operand] = option else { return None };
            match (keyword.literal()?, operand.literal()) {
                ("field" | "member", _) if entry.name.is_none() => entry.name = Some(operand.clone()),
                ("value" | "score", _) if entry.value.is_none() => entry.value = Some(operand.clone()),
                ("in", Some("seconds")) => entry.unit = MICROS_PER_SECOND,
                ("in", Some("microseconds")) => entry.unit = 1,
                _ => return None,
            }
        }
        let wildcards = |part: &Part| match part {
            Part::Text(text) => text.matches('*').count(),
            Part::Key | Part::KeyTag | Part::Token | Part::Client => 0,
            _ if part.is_clock() => 0,
            // Any other placeholder, such as a variable, can match any text.
            _ => 1,
        };
        // Matching also backtracks at each client name, so those have the same limit.
        let owners = entry.parts().filter(|part| matches!(part, Part::Token | Part::Client)).count();
        (entry.parts().map(wildcards).sum::<usize>().max(owners) <= MAX_WILDCARDS).then_some(entry)
    }

    fn parts(&self) -> impl Iterator<Item = &Part> {
        [&self.key].into_iter().chain(&self.name).chain(&self.value).flat_map(Template::parts)
    }

    /// Returns the pattern that matches this entry as any client stores it. A `*` in literal text is a wildcard.
    fn to_pattern(&self, params: &Params) -> EntryPattern {
        let pieces = |part: &Part| match (part, params.token) {
            (Part::Text(text), _) => text.split('*').flat_map(|text| [Piece::Any, Piece::text(text)]).skip(1).collect(),
            (Part::KeyTag, _) => vec![Piece::text(&*tagged_key(&params.key))],
            (Part::Key, _) => vec![Piece::text(&*params.key)],
            // A unique token looks like `A-1`. A fixed token is the same for all clients, so it names no owner.
            (Part::Token, TokenFormat::Unique) => vec![Piece::Owner, Piece::text("-"), Piece::Number],
            (Part::Token, TokenFormat::Fixed) => vec![Piece::text(Identity::new("").token(TokenFormat::Fixed, 0))],
            (Part::Token | Part::Client, _) => vec![Piece::Owner],
            _ if part.is_clock() => vec![Piece::Time(self.unit)],
            _ => vec![Piece::Any],
        };
        let pattern = |template: &Template| template.parts().iter().flat_map(pieces).collect::<StringPattern>();
        EntryPattern {
            key: pattern(&self.key),
            name: self.name.as_ref().map(pattern),
            value: self.value.as_ref().map(pattern),
        }
    }
}

/// Parses the value of `permits`: a number from 1 to [`MAX_PERMITS`], or a parameter with such a default.
fn permits(parser: &LineParser, words: &[Template]) -> Option<Part> {
    let [word] = words else { return None };
    let [part] = word.parts() else { return None };
    let is_valid = match part {
        Part::Text(number) => number.parse::<u32>().is_ok_and(|number| (1..=MAX_PERMITS).contains(&number)),
        Part::Parameter(index, _) => {
            let allowed = 1..=i64::from(MAX_PERMITS);
            matches!(parser.default_value(*index), LockParameter::Integer(number) if allowed.contains(number))
        }
        _ => false,
    };
    is_valid.then(|| part.clone())
}
