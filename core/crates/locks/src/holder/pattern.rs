//! Wildcard patterns for the keys, hash fields, members and values that a lock stores.

use std::sync::Arc;

use locklab_history::wire::ClientId;

/// The limit on a stored time, in microseconds: about 73,000 years, which leaves room for clock arithmetic.
pub(super) const MAX_STORED_TIME: i64 = i64::MAX / 4;

/// A pattern that must match a whole string. For example, `[Owner, Text("-"), Number]` matches the token `A-1`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct StringPattern(pub Vec<Piece>);

/// A segment of a [`StringPattern`].
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Piece {
    /// Literal text.
    Text(String),
    /// Any text. Before a name or a number, it must end at a word boundary: `[Any, Owner]` does not find `A` in `VIA`.
    Any,
    /// A client's name.
    Owner,
    /// A sequence of digits.
    Number,
    /// A decimal Unix time. The field is its unit in microseconds, so `Time(1_000)` matches a time in milliseconds.
    Time(i64),
}

/// The parts of a string that a pattern has identified.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Captures<'a> {
    /// The client that is named, and its owner token, such as `A-1`.
    pub owner: Option<(ClientId, &'a str)>,
    /// The Unix time in microseconds.
    pub time: Option<i64>,
}

impl Piece {
    /// Creates literal text.
    pub fn text(text: impl Into<String>) -> Piece {
        Piece::Text(text.into())
    }
}

impl StringPattern {
    /// Returns the pattern that matches only `text`.
    pub fn literal(text: &str) -> StringPattern {
        StringPattern(vec![Piece::text(text)])
    }

    /// Returns the pattern that matches everything.
    pub fn any() -> StringPattern {
        StringPattern(vec![Piece::Any])
    }

    /// Returns the text of a pattern without wildcards.
    pub fn as_literal(&self) -> Option<&str> {
        match &self.0[..] {
            [Piece::Text(text)] => Some(text),
            _ => None,
        }
    }

    /// Returns the pattern with `*` for everything but its literal text.
    pub(super) fn glob(&self) -> String {
        self.0.iter().map(|piece| if let Piece::Text(text) = piece { text.as_str() } else { "*" }).collect()
    }

    /// Returns whether `text` matches, and if so adds to `captures`. `names` is indexed by [`ClientId`].
    pub(super) fn matches<'a>(&self, text: &'a str, names: &[Arc<str>], captures: &mut Captures<'a>) -> bool {
        matches(&self.0, text, names, captures)
    }
}

/// Merges adjacent literal text.
impl FromIterator<Piece> for StringPattern {
    fn from_iter<I: IntoIterator<Item = Piece>>(pieces: I) -> StringPattern {
        let mut merged = Vec::new();
        for piece in pieces {
            match (merged.last_mut(), piece) {
                (Some(Piece::Text(last)), Piece::Text(text)) => last.push_str(&text),
                (_, Piece::Text(text)) if text.is_empty() => {}
                (_, piece) => merged.push(piece),
            }
        }
        StringPattern(merged)
    }
}

fn matches<'a>(pieces: &[Piece], text: &'a str, names: &[Arc<str>], captures: &mut Captures<'a>) -> bool {
    let Some((piece, rest)) = pieces.split_first() else { return text.is_empty() };
    match piece {
        Piece::Text(literal) => text.strip_prefix(&**literal).is_some_and(|text| matches(rest, text, names, captures)),
        Piece::Any => {
            let Some(next) = rest.first() else { return true };
            // Try each length, shortest first. The wildcard may end inside a word only if literal text follows.
            let may_end = |at: &usize| matches!(next, Piece::Text(_)) || !text[..*at].ends_with(char::is_alphanumeric);
            let mut ends = text.char_indices().map(|(at, _)| at).chain([text.len()]).filter(may_end);
            ends.any(|at| matches(rest, &text[at..], names, captures))
        }
        Piece::Owner => {
            // Several names can match, such as `B` and `B-2`. Take the longest with which the remaining pieces match.
            // If `Any` follows, the name must end at a word boundary, so that `A` is not found in `ADDED`.
            let fits = |name: &str| {
                text.strip_prefix(name).is_some_and(|after| {
                    let splits_word = rest.first() == Some(&Piece::Any) && after.starts_with(char::is_alphanumeric);
                    !splits_word && matches(rest, after, names, &mut Captures::default())
                })
            };
            let candidates = (0..).map(ClientId).zip(names).filter(|(_, name)| fits(name));
            let Some((client, name)) = candidates.max_by_key(|(_, name)| name.len()) else { return false };
            let after = &text[name.len()..];
            // The owner token is the name and any `-N` after it.
            let suffix_len = after.strip_prefix('-').map_or(0, |after| 1 + digits(after));
            captures.owner.get_or_insert((client, &text[..name.len() + suffix_len]));
            matches(rest, after, names, captures)
        }
        Piece::Number => digits(text) > 0 && matches(rest, &text[digits(text)..], names, captures),
        Piece::Time(unit) => {
            let Some((number, after)) = split_decimal(text) else { return false };
            let is_match = matches(rest, after, names, captures);
            if is_match {
                captures.time = Some((number * *unit as f64).round() as i64);
            }
            is_match
        }
    }
}

/// Returns the number of leading digits.
pub(super) fn digits(text: &str) -> usize {
    text.bytes().take_while(u8::is_ascii_digit).count()
}

/// Splits a leading number, such as `-12.5` or `1.7e+15`, off `text`.
pub(super) fn split_decimal(text: &str) -> Option<(f64, &str)> {
    let sign = usize::from(text.starts_with('-'));
    let mut end = sign + digits(&text[sign..]);
    for marker in [".", "e+"] {
        if let Some(count @ 1..) = text[end..].strip_prefix(marker).map(digits) {
            end += marker.len() + count;
        }
    }
    Some((text[..end].parse().ok()?, &text[end..]))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn capture<'a>(pieces: &[Piece], text: &'a str) -> Option<Captures<'a>> {
        let mut captures = Captures::default();
        matches(pieces, text, &["A".into(), "B".into(), "B-2".into()], &mut captures).then_some(captures)
    }

    #[test]
    fn owner_is_the_longest_name_that_fits() {
        let owner = |pieces: &[Piece], text| capture(pieces, text)?.owner.map(|(client, token)| (client.0, token));
        let token = [Piece::Owner, Piece::text("-"), Piece::Number];
        assert_eq!(owner(&token, "B-2"), Some((1, "B-2")));
        assert_eq!(owner(&token, "B-2-7"), Some((2, "B-2-7")));
        assert_eq!(owner(&token, "C-1"), None);
        let anywhere = [Piece::Any, Piece::Owner, Piece::Any];
        assert_eq!(owner(&anywhere, "B-2:1"), Some((2, "B-2")));
        assert_eq!(owner(&anywhere, "ADDED:VIA:B@host"), Some((1, "B")), "a name is a whole word");
    }

    #[test]
    fn times_are_converted_to_microseconds() {
        let time = |text| capture(&[Piece::Any, Piece::text(":"), Piece::Time(1_000_000)], text)?.time;
        assert_eq!(time("锁:7:12.5"), Some(12_500_000));
        assert_eq!(time(":-3"), Some(-3_000_000));
        assert_eq!(time(":1.5e+3"), Some(1_500_000_000));
        assert_eq!(time(":soon"), None);
    }
}
