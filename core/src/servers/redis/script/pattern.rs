//! Symbolic strings for script memoization.
//!
//! Most lock scripts only compare strings and pass them on, as in "delete the key if its value is my token". Such a
//! script depends only on which strings are equal, so a run with token `A-1` predicts a run with token `A-2`. Its
//! strings are replaced by symbols, numbered by first occurrence: literals, then keys and arguments, then replies.
//! Equal strings get the same symbol. All other scripts are memoized with concrete strings.
//!
//! A conservative token scan decides whether a script is *equality-only*. It allows `redis.call`, `redis.pcall`,
//! `KEYS[n]`, `ARGV[n]`, locals, plain literals, `==`, `~=`, `and`, `or`, `not`, `if` and `return`. It rejects loops,
//! arithmetic, ordering comparisons, concatenation and library calls.

use super::engine::Ending;
use crate::wire::{Bytes, Reply};

/// A symbolic or concrete string.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Piece {
    /// An index into the current run's [`Symbols`].
    Symbol(u16),
    Fixed(Bytes),
}

/// A reply whose strings and integers are [`Term`]s.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Shape {
    Integer(Piece),
    Bulk(Piece),
    Array(Vec<Shape>),
    /// A status, error or nil reply, which is always concrete.
    Plain(Reply),
}

/// A script result whose reply is symbolic.
#[derive(Clone, Debug)]
pub(super) enum EndShape {
    Reply(Shape),
    Other(Ending),
}

/// The symbol table of one run.
#[derive(Debug, Default)]
pub(super) struct Symbols {
    strings: Vec<Bytes>,
    /// Set if the script is not equality-only, in which case every term is concrete.
    looks_inside: bool,
}

impl Symbols {
    /// Creates a table from the result of [`literals`].
    pub(super) fn new(literals: Option<&[Bytes]>) -> Symbols {
        /// Enough for the keys, arguments and replies of most runs.
        const FEW: usize = 6;
        let known = literals.unwrap_or_default();
        let mut strings = Vec::with_capacity(known.len() + FEW);
        strings.extend_from_slice(known);
        Symbols { strings, looks_inside: literals.is_none() }
    }

    /// Converts a key or argument to a term, allocating a symbol if the string is new.
    pub(super) fn given(&mut self, string: &Bytes) -> Piece {
        self.symbol(string, || string.clone())
    }

    /// Converts a string produced by the script. One that has no symbol must be a constant.
    pub(super) fn sent(&self, string: &[u8]) -> Piece {
        match self.find(string) {
            Some(symbol) if !self.looks_inside => Piece::Symbol(symbol),
            _ => Piece::Fixed(string.into()),
        }
    }

    /// Converts a command's reply, allocating symbols for new strings.
    pub(super) fn received(&mut self, reply: &Reply) -> Shape {
        match reply {
            Reply::Integer(number) => {
                let digits = number.to_string();
                Shape::Integer(self.symbol(digits.as_bytes(), || digits.as_str().into()))
            }
            Reply::Bulk(bytes) => Shape::Bulk(self.symbol(bytes, || bytes.as_slice().into())),
            Reply::Array(items) => Shape::Array(items.iter().map(|item| self.received(item)).collect()),
            Reply::Status(_) | Reply::Error(_) | Reply::Nil | Reply::NilArray => Shape::Plain(reply.clone()),
        }
    }

    /// Converts the script's result.
    pub(super) fn ended(&self, ending: &Ending) -> EndShape {
        match ending {
            Ending::Reply(reply) => EndShape::Reply(self.returned(reply)),
            other => EndShape::Other(other.clone()),
        }
    }

    fn returned(&self, reply: &Reply) -> Shape {
        match reply {
            Reply::Integer(number) => Shape::Integer(self.sent(number.to_string().as_bytes())),
            Reply::Bulk(bytes) => Shape::Bulk(self.sent(bytes)),
            Reply::Array(items) => Shape::Array(items.iter().map(|item| self.returned(item)).collect()),
            Reply::Status(_) | Reply::Error(_) | Reply::Nil | Reply::NilArray => Shape::Plain(reply.clone()),
        }
    }

    /// Returns the value of a term in this run.
    pub(super) fn string<'a>(&'a self, piece: &'a Piece) -> &'a Bytes {
        match piece {
            Piece::Symbol(symbol) => &self.strings[usize::from(*symbol)],
            Piece::Fixed(string) => string,
        }
    }

    /// Returns the value of a symbolic result in this run.
    pub(super) fn ending(&self, shape: &EndShape) -> Ending {
        match shape {
            EndShape::Reply(shape) => Ending::Reply(self.reply(shape)),
            EndShape::Other(ending) => ending.clone(),
        }
    }

    fn reply(&self, shape: &Shape) -> Reply {
        match shape {
            Shape::Integer(piece) => {
                let digits = std::str::from_utf8(self.string(piece)).ok().and_then(|digits| digits.parse().ok());
                Reply::Integer(digits.expect("an integer term resolves to digits"))
            }
            Shape::Bulk(piece) => Reply::Bulk(self.string(piece).to_vec()),
            Shape::Array(items) => Reply::Array(items.iter().map(|item| self.reply(item)).collect()),
            Shape::Plain(reply) => reply.clone(),
        }
    }

    fn find(&self, string: &[u8]) -> Option<u16> {
        self.strings.iter().position(|known| **known == *string).map(|place| place as u16)
    }

    fn symbol(&mut self, string: &[u8], own: impl FnOnce() -> Bytes) -> Piece {
        // Far more than any lock script needs. Further strings stay concrete.
        const MOST_SYMBOLS: usize = 1_000;
        if self.looks_inside || self.strings.len() >= MOST_SYMBOLS {
            return Piece::Fixed(own());
        }
        Piece::Symbol(self.find(string).unwrap_or_else(|| {
            self.strings.push(own());
            self.strings.len() as u16 - 1
        }))
    }
}

/// Returns the script's literals if it is equality-only, and `None` otherwise.
pub(super) fn literals(source: &[u8]) -> Option<Vec<Bytes>> {
    let source = std::str::from_utf8(source).ok()?;
    let tokens = tokens(source)?;
    let mut locals: Vec<&str> = Vec::new();
    let mut literals: Vec<Bytes> = Vec::new();
    for (index, token) in tokens.iter().enumerate() {
        let before = index.checked_sub(1).map(|before| &tokens[before]);
        let next = tokens.get(index + 1);
        match token {
            Token::Literal(text) => literals.push((*text).into()),
            Token::Name(name) => match *name {
                "if" | "then" | "else" | "elseif" | "end" | "return" | "and" | "or" | "not" | "local" | "nil"
                | "true" | "false" => {}
                "redis" if next == Some(&Token::Sign(".")) => {}
                "call" | "pcall" if before == Some(&Token::Sign(".")) && next == Some(&Token::Sign("(")) => {}
                "KEYS" | "ARGV" if next == Some(&Token::Sign("[")) => {}
                name if before == Some(&Token::Name("local")) => locals.push(name),
                name if before != Some(&Token::Sign(".")) && locals.contains(&name) => {}
                _ => return None,
            },
            Token::Sign("[") if !matches!(before, Some(Token::Name("KEYS" | "ARGV"))) => return None,
            Token::Sign(".") if before != Some(&Token::Name("redis")) => return None,
            // Calls through a local variable are not analyzed.
            Token::Sign("(") if matches!(before, Some(Token::Name(name)) if locals.contains(name)) => return None,
            Token::Sign(_) => {}
        }
    }
    Some(literals)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Token<'a> {
    Name(&'a str),
    /// A string without its quotes, or an integer.
    Literal(&'a str),
    Sign(&'static str),
}

/// Tokenizes a script. Returns `None` on any token that an equality-only script cannot contain.
fn tokens(source: &str) -> Option<Vec<Token<'_>>> {
    const SIGNS: [&str; 10] = ["==", "~=", "=", "(", ")", "[", "]", ",", ";", "."];
    let mut tokens: Vec<Token> = Vec::new();
    let mut rest = source.trim_start();
    while let Some(first) = rest.chars().next() {
        let (token, length) = if let Some(comment) = rest.strip_prefix("--") {
            if comment.starts_with('[') {
                return None;
            }
            rest = comment.split_once('\n').map_or("", |(_, after)| after).trim_start();
            continue;
        } else if first.is_ascii_alphabetic() || first == '_' {
            let length = rest.find(|char: char| !char.is_ascii_alphanumeric() && char != '_').unwrap_or(rest.len());
            (Token::Name(&rest[..length]), length)
        } else if first.is_ascii_digit() {
            let length = rest.find(|char: char| !char.is_ascii_alphanumeric() && char != '.').unwrap_or(rest.len());
            let digits = &rest[..length];
            // Accept only numbers that Lua formats exactly as written.
            if digits.len() > 15
                || digits.contains(|char: char| !char.is_ascii_digit())
                || (digits.starts_with('0') && length > 1)
            {
                return None;
            }
            (Token::Literal(digits), length)
        } else if matches!(first, '\'' | '"') {
            let text = &rest[1..];
            let end = text.find(first)?;
            if text[..end].contains(['\\', '\n', '\r']) {
                return None;
            }
            (Token::Literal(&text[..end]), end + 2)
        } else {
            let sign = SIGNS.into_iter().find(|sign| rest.starts_with(sign))?;
            if rest.starts_with("..") {
                return None;
            }
            (Token::Sign(sign), sign.len())
        };
        tokens.push(token);
        rest = rest[length..].trim_start();
    }
    Some(tokens)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn compares(source: &str) -> bool {
        literals(source.as_bytes()).is_some()
    }

    #[test]
    fn a_script_that_only_compares_is_told_from_one_that_looks_inside() {
        assert!(compares(
            "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) else return 0 end"
        ));
        assert!(compares(
            "local ok = redis.call('SET', KEYS[1], ARGV[1], 'NX') -- take it\nif not ok then return nil end\nreturn 1"
        ));
        for looks_inside in [
            "return redis.call('SET', KEYS[1], ARGV[1] .. 'x')",
            "return tonumber(ARGV[1]) + 1",
            "if redis.call('GET', KEYS[1]) < ARGV[1] then return 1 end",
            "return redis.call('HGETALL', KEYS[1])[1]",
            "local f = redis.call return f('GET', KEYS[1])",
            "for i = 1, 3 do redis.call('INCR', KEYS[1]) end",
            "return #ARGV",
            "return string.sub(ARGV[1], 1)",
            "return unknown",
            "return redis.sha1hex(ARGV[1])",
            "return redis.call('SET', KEYS[1], 1.5)",
            "return redis.call('SET', KEYS[1], 'a\\n')",
            "return {ARGV[1]}",
            "return -1",
        ] {
            assert!(!compares(looks_inside), "{looks_inside}");
        }
    }

    #[test]
    fn equal_strings_are_one_symbol_and_a_literal_is_known_from_an_argument() {
        let literals = literals(b"return redis.call('SET', KEYS[1], 30)").expect("the script is equality-only");
        let mut symbols = Symbols::new(Some(&literals));
        assert_eq!(symbols.given(&"lock".into()), Piece::Symbol(3));
        assert_eq!(symbols.given(&"30".into()), Piece::Symbol(2), "an argument equal to a literal shares its symbol");
        assert_eq!(symbols.given(&"lock".into()), Piece::Symbol(3));
        assert_eq!(symbols.received(&Reply::Integer(30)), Shape::Integer(Piece::Symbol(2)));
        assert_eq!(symbols.received(&Reply::Bulk(b"30".to_vec())), Shape::Bulk(Piece::Symbol(2)));
    }
}
//@ Piece Term, piece term, Fixed Concrete, Shape SymbolicReply, shape symbolic, EndShape SymbolicResult, Symbols.looks_inside is_concrete, looks_inside source, FEW EXTRA_CAPACITY, given intern, sent lookup, received intern_reply, ended lookup_result, returned lookup_reply, Symbols.string resolve, Symbols.ending resolve_result, ending result, Symbols.reply resolve_reply, Symbols.symbol intern_with, own to_owned, MOST_SYMBOLS MAX_SYMBOLS, Sign Punct, SIGNS PUNCTUATION, sign punct, before previous, compares is_equality_only, a_script_that_only_compares_is_told_from_one_that_looks_inside detects_equality_only_scripts, equal_strings_are_one_symbol_and_a_literal_is_known_from_an_argument equal_strings_share_a_symbol
//@ place position
