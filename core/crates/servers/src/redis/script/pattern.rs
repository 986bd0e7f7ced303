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

use locklab_history::wire::{Bytes, Reply};

use super::engine::ScriptResult;

/// A symbolic or concrete string.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Term {
    /// An index into the current run's [`Symbols`].
    Symbol(u16),
    Concrete(Bytes),
}

/// A reply whose strings and integers are [`Term`]s.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum SymbolicReply {
    Integer(Term),
    Bulk(Term),
    Array(Vec<SymbolicReply>),
    /// A status, error or nil reply, which is always concrete.
    Plain(Reply),
}

/// A script result whose reply is symbolic.
#[derive(Clone, Debug)]
pub(super) enum SymbolicResult {
    Reply(SymbolicReply),
    Other(ScriptResult),
}

/// The symbol table of one run.
#[derive(Debug, Default)]
pub(super) struct Symbols {
    strings: Vec<Bytes>,
    /// Set if the script is not equality-only, in which case every term is concrete.
    is_concrete: bool,
}

impl Symbols {
    /// Creates a table from the result of [`literals`].
    pub(super) fn new(literals: Option<&[Bytes]>) -> Symbols {
        /// Enough for the keys, arguments and replies of most runs.
        const EXTRA_CAPACITY: usize = 6;
        let known = literals.unwrap_or_default();
        let mut strings = Vec::with_capacity(known.len() + EXTRA_CAPACITY);
        strings.extend_from_slice(known);
        Symbols { strings, is_concrete: literals.is_none() }
    }

    /// Converts a key or argument to a term, allocating a symbol if the string is new.
    pub(super) fn intern(&mut self, string: &Bytes) -> Term {
        self.intern_with(string, || string.clone())
    }

    /// Converts a string that the script produced, without allocating a symbol. A string that has no symbol does not
    /// come from the inputs or the replies, so it is stored as a concrete string.
    pub(super) fn lookup(&self, string: &[u8]) -> Term {
        match self.find(string) {
            Some(symbol) if !self.is_concrete => Term::Symbol(symbol),
            _ => Term::Concrete(string.into()),
        }
    }

    /// Converts a command's reply, allocating symbols for new strings.
    pub(super) fn intern_reply(&mut self, reply: &Reply) -> SymbolicReply {
        match reply {
            Reply::Integer(number) => {
                let digits = number.to_string();
                SymbolicReply::Integer(self.intern_with(digits.as_bytes(), || digits.as_str().into()))
            }
            Reply::Bulk(bytes) => SymbolicReply::Bulk(self.intern_with(bytes, || bytes.as_slice().into())),
            Reply::Array(items) => SymbolicReply::Array(items.iter().map(|item| self.intern_reply(item)).collect()),
            Reply::Status(_) | Reply::Error(_) | Reply::Nil | Reply::NilArray => SymbolicReply::Plain(reply.clone()),
        }
    }

    /// Converts the script's result.
    pub(super) fn lookup_result(&self, result: &ScriptResult) -> SymbolicResult {
        match result {
            ScriptResult::Reply(reply) => SymbolicResult::Reply(self.lookup_reply(reply)),
            other => SymbolicResult::Other(other.clone()),
        }
    }

    fn lookup_reply(&self, reply: &Reply) -> SymbolicReply {
        match reply {
            Reply::Integer(number) => SymbolicReply::Integer(self.lookup(number.to_string().as_bytes())),
            Reply::Bulk(bytes) => SymbolicReply::Bulk(self.lookup(bytes)),
            Reply::Array(items) => SymbolicReply::Array(items.iter().map(|item| self.lookup_reply(item)).collect()),
            Reply::Status(_) | Reply::Error(_) | Reply::Nil | Reply::NilArray => SymbolicReply::Plain(reply.clone()),
        }
    }

    /// Returns the value of a term in this run.
    pub(super) fn resolve<'a>(&'a self, term: &'a Term) -> &'a Bytes {
        match term {
            Term::Symbol(symbol) => &self.strings[usize::from(*symbol)],
            Term::Concrete(string) => string,
        }
    }

    /// Returns the value of a symbolic result in this run.
    pub(super) fn resolve_result(&self, symbolic: &SymbolicResult) -> ScriptResult {
        match symbolic {
            SymbolicResult::Reply(symbolic) => ScriptResult::Reply(self.resolve_reply(symbolic)),
            SymbolicResult::Other(result) => result.clone(),
        }
    }

    fn resolve_reply(&self, symbolic: &SymbolicReply) -> Reply {
        match symbolic {
            SymbolicReply::Integer(term) => {
                let digits = std::str::from_utf8(self.resolve(term)).ok().and_then(|digits| digits.parse().ok());
                Reply::Integer(digits.expect("an integer term resolves to digits"))
            }
            SymbolicReply::Bulk(term) => Reply::Bulk(self.resolve(term).to_vec()),
            SymbolicReply::Array(items) => Reply::Array(items.iter().map(|item| self.resolve_reply(item)).collect()),
            SymbolicReply::Plain(reply) => reply.clone(),
        }
    }

    fn find(&self, string: &[u8]) -> Option<u16> {
        self.strings.iter().position(|known| **known == *string).map(|position| position as u16)
    }

    fn intern_with(&mut self, string: &[u8], to_owned: impl FnOnce() -> Bytes) -> Term {
        // Far more than any lock script needs. Further new strings stay concrete.
        const MAX_SYMBOLS: usize = 1_000;
        if self.is_concrete {
            return Term::Concrete(to_owned());
        }
        if self.strings.len() >= MAX_SYMBOLS {
            return self.lookup(string);
        }
        Term::Symbol(self.find(string).unwrap_or_else(|| {
            self.strings.push(to_owned());
            self.strings.len() as u16 - 1
        }))
    }
}

/// Returns the script's literals if it is equality-only, and `None` otherwise.
pub(super) fn literals(source: &[u8]) -> Option<Vec<Bytes>> {
    let source = std::str::from_utf8(source).ok()?;
    let tokens = tokenize(source)?;
    let mut locals: Vec<&str> = Vec::new();
    let mut literals: Vec<Bytes> = Vec::new();
    for (index, token) in tokens.iter().enumerate() {
        let previous = index.checked_sub(1).map(|previous| &tokens[previous]);
        let next = tokens.get(index + 1);
        match token {
            Token::Literal(text) => literals.push((*text).into()),
            Token::Name(name) => match *name {
                "if" | "then" | "else" | "elseif" | "end" | "return" | "and" | "or" | "not" | "local" | "nil"
                | "true" | "false" => {}
                "redis" if next == Some(&Token::Punct(".")) => {}
                "call" | "pcall" if previous == Some(&Token::Punct(".")) && next == Some(&Token::Punct("(")) => {}
                "KEYS" | "ARGV" if next == Some(&Token::Punct("[")) => {}
                // The declaration of a local variable, or a later use of it.
                name if previous == Some(&Token::Name("local")) => locals.push(name),
                name if previous != Some(&Token::Punct(".")) && locals.contains(&name) => {}
                _ => return None,
            },
            Token::Punct("[") if !matches!(previous, Some(Token::Name("KEYS" | "ARGV"))) => return None,
            // An index must be a literal. `ARGV[n]` would depend on the value of `n`, not only on equality.
            Token::Punct("[") if !matches!(tokens[index + 1..], [Token::Literal(_), Token::Punct("]"), ..]) => {
                return None;
            }
            Token::Punct(".") if previous != Some(&Token::Name("redis")) => return None,
            // A local variable could hold any function, so a call through one is rejected.
            Token::Punct("(") if matches!(previous, Some(Token::Name(name)) if locals.contains(name)) => return None,
            Token::Punct(_) => {}
        }
    }
    // Redis converts a returned `true` to 1, so every script is treated as if it contained the literal 1.
    if !tokens.contains(&Token::Literal("1")) {
        literals.push("1".into());
    }
    Some(literals)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Token<'a> {
    Name(&'a str),
    /// A string without its quotes, or an integer.
    Literal(&'a str),
    Punct(&'static str),
}

/// Tokenizes a script. Returns `None` on any token that an equality-only script cannot contain.
fn tokenize(source: &str) -> Option<Vec<Token<'_>>> {
    const PUNCTUATION: [&str; 10] = ["==", "~=", "=", "(", ")", "[", "]", ",", ";", "."];
    let mut tokens: Vec<Token> = Vec::new();
    let mut rest = source.trim_start();
    while let Some(first) = rest.chars().next() {
        let (token, length) = if let Some(comment) = rest.strip_prefix("--") {
            // This may be a block comment, `--[[ ... ]]`, whose end this tokenizer cannot find.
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
            // Accept only numbers that reach Redis exactly as written: integers that a float holds exactly (15 digits),
            // with no leading zero.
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
            let punct = PUNCTUATION.into_iter().find(|punct| rest.starts_with(punct))?;
            if rest.starts_with("..") {
                return None;
            }
            (Token::Punct(punct), punct.len())
        };
        tokens.push(token);
        rest = rest[length..].trim_start();
    }
    Some(tokens)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_equality_only(source: &str) -> bool {
        literals(source.as_bytes()).is_some()
    }

    #[test]
    fn detects_equality_only_scripts() {
        assert!(is_equality_only(
            "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) else return 0 end"
        ));
        assert!(is_equality_only(
            "local ok = redis.call('SET', KEYS[1], ARGV[1], 'NX') -- take it\nif not ok then return nil end\nreturn 1"
        ));
        for source in [
            "return redis.call('SET', KEYS[1], ARGV[1] .. 'x')",
            "return tonumber(ARGV[1]) + 1",
            "if redis.call('GET', KEYS[1]) < ARGV[1] then return 1 end",
            "return redis.call('HGETALL', KEYS[1])[1]",
            "local f = redis.call return f('GET', KEYS[1])",
            "for i = 1, 3 do redis.call('INCR', KEYS[1]) end",
            "return ARGV[redis.call('INCR', KEYS[1])]",
            "return #ARGV",
            "return string.sub(ARGV[1], 1)",
            "return unknown",
            "return redis.sha1hex(ARGV[1])",
            "return redis.call('SET', KEYS[1], 1.5)",
            "return redis.call('SET', KEYS[1], 'a\\n')",
            "return {ARGV[1]}",
            "return -1",
        ] {
            assert!(!is_equality_only(source), "{source}");
        }
    }

    #[test]
    fn equal_strings_share_a_symbol() {
        let literals = literals(b"return redis.call('SET', KEYS[1], 30)").expect("the script is equality-only");
        let mut symbols = Symbols::new(Some(&literals));
        assert_eq!(symbols.intern(&"lock".into()), Term::Symbol(3));
        assert_eq!(symbols.intern(&"30".into()), Term::Symbol(2), "an argument equal to a literal shares its symbol");
        assert_eq!(symbols.intern(&"lock".into()), Term::Symbol(3));
        assert_eq!(symbols.intern_reply(&Reply::Integer(30)), SymbolicReply::Integer(Term::Symbol(2)));
        assert_eq!(symbols.intern_reply(&Reply::Bulk(b"30".to_vec())), SymbolicReply::Bulk(Term::Symbol(2)));
    }
}
