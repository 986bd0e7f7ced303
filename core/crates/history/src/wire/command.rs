//! Commands sent to servers.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Bytes, script_digest};

/// An immutable list of binary-safe arguments. The first argument is the command name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Command {
    args: Box<[Bytes]>,
}

impl Command {
    /// Creates a command from its arguments.
    pub fn new<W: AsRef<[u8]>>(args: impl IntoIterator<Item = W>) -> Command {
        Command { args: args.into_iter().map(|arg| Bytes::from(arg.as_ref())).collect() }
    }

    /// Parses whitespace-separated arguments. Double-quoted arguments may contain spaces and the escapes `\"`, `\\`,
    /// `\n`, `\r` and `\t`. An SQL statement is split by [`Command::sql`] instead.
    ///
    /// Returns `None` for a blank line, an unclosed quote or an unknown escape.
    pub fn parse(line: &str) -> Option<Command> {
        let statement = Command::sql(line);
        if statement.is_sql() {
            return Some(statement);
        }
        let mut args = Vec::new();
        let mut rest = line.trim_start();
        while !rest.is_empty() {
            let end = rest.find(char::is_whitespace).unwrap_or(rest.len());
            let (arg, after) = match rest.strip_prefix('"') {
                Some(quoted) => parse_quoted(quoted)?,
                None => (rest[..end].to_owned(), &rest[end..]),
            };
            args.push(arg);
            rest = after.trim_start();
        }
        (!args.is_empty()).then(|| Command::new(args))
    }

    /// Splits an SQL statement at whitespace outside single quotes.
    pub fn sql(statement: &str) -> Command {
        let mut quoted = false;
        let args = statement.split(|char: char| {
            quoted ^= char == '\'';
            char.is_whitespace() && !quoted
        });
        Command::new(args.filter(|arg| !arg.is_empty()))
    }

    /// Returns whether this is an SQL statement. `SELECT` followed by a number is the Redis command.
    pub fn is_sql(&self) -> bool {
        let [name, second, ..] = &*self.args else { return false };
        match &**name {
            b"INSERT" | b"UPDATE" | b"DELETE" | b"CREATE" => true,
            b"SELECT" => !second.iter().all(u8::is_ascii_digit),
            _ => false,
        }
    }

    /// Returns the arguments, starting with the command name.
    pub fn args(&self) -> &[Bytes] {
        &self.args
    }

    /// Returns the command name in upper case, or an empty string if there are no arguments.
    pub fn name(&self) -> String {
        self.args.first().map(|arg| String::from_utf8_lossy(arg).to_ascii_uppercase()).unwrap_or_default()
    }

    /// Returns whether the command with this uppercase name waits for an element of a list or sorted set.
    pub fn is_blocking_pop(name: &str) -> bool {
        // BLPOP, BLMOVE, BRPOP, BZPOPMIN and so on.
        ["BL", "BR", "BZ"].iter().any(|prefix| name.starts_with(prefix))
    }

    /// Returns whether two commands have the same name and first argument (a key or a script), as a retry does.
    pub fn is_like(&self, other: &Command) -> bool {
        self.args.iter().take(2).eq(other.args.iter().take(2))
    }

    /// Returns the digest of the Lua script that the command runs, whether it sends the source or the digest.
    pub fn script_digest(&self) -> Option<String> {
        match self.name().trim_end_matches("_RO") {
            "EVAL" => Some(script_digest(self.args.get(1)?)),
            "EVALSHA" => Some(self.arg(1)?.to_ascii_lowercase()),
            _ => None,
        }
    }

    /// Returns the source of the Lua script that the command runs or loads.
    pub fn script_source(&self) -> Option<&str> {
        match self.name().trim_end_matches("_RO") {
            "EVAL" => self.arg(1),
            "SCRIPT" if self.arg(1)?.eq_ignore_ascii_case("LOAD") => self.arg(2),
            _ => None,
        }
    }

    /// Returns the arguments as strings, or `None` if any is not UTF-8.
    pub fn str_args(&self) -> Option<Vec<&str>> {
        self.args.iter().map(|arg| std::str::from_utf8(arg).ok()).collect()
    }

    /// Returns the argument at `index` if it exists and is UTF-8.
    pub fn arg(&self, index: usize) -> Option<&str> {
        self.args.get(index).and_then(|arg| std::str::from_utf8(arg).ok())
    }
}

/// Builds a command without copying the arguments.
impl FromIterator<Bytes> for Command {
    fn from_iter<W: IntoIterator<Item = Bytes>>(args: W) -> Command {
        Command { args: args.into_iter().collect() }
    }
}

/// Unescapes `text` up to the closing quote. Returns the argument and the remaining input.
fn parse_quoted(text: &str) -> Option<(String, &str)> {
    let mut arg = String::new();
    let mut chars = text.char_indices();
    while let Some((at, char)) = chars.next() {
        arg.push(match char {
            '"' => return Some((arg, &text[at + 1..])),
            '\\' => match chars.next()?.1 {
                'n' => '\n',
                'r' => '\r',
                't' => '\t',
                literal @ ('"' | '\\') => literal,
                _ => return None,
            },
            char => char,
        });
    }
    None
}

/// Formats in redis-cli syntax, quoting and escaping as needed. SQL statements are not quoted.
impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sql = self.is_sql();
        for (index, arg) in self.args.iter().enumerate() {
            if index > 0 {
                f.write_str(" ")?;
            }
            if sql && let Ok(text) = std::str::from_utf8(arg) {
                f.write_str(text)?;
                continue;
            }
            super::reply::write_arg(f, arg)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn display_round_trips() {
        for args in
            [&["DEL", "lock"][..], &["SCRIPT", "LOAD", "if a == \"b\\\" then\n\treturn 0\nend"], &["SET", "k", ""]]
        {
            let command = Command::new(args);
            assert_eq!(Command::parse(&command.to_string()), Some(command));
        }
        assert_eq!(Command::parse("  GET   lock "), Some(Command::new(["GET", "lock"])));
    }

    #[test]
    fn malformed_commands_are_rejected() {
        for line in ["", "  ", "SET k \"open", "SET k \"\\q\""] {
            assert_eq!(Command::parse(line), None, "{line}");
        }
    }
}
