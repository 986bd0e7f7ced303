//! Commands sent to servers.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::Bytes;

/// An immutable list of binary-safe arguments. The first argument is the command name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Command {
    words: Box<[Bytes]>,
}

impl Command {
    /// Creates a command from its arguments.
    pub fn new<W: AsRef<[u8]>>(words: impl IntoIterator<Item = W>) -> Command {
        Command { words: words.into_iter().map(|word| Bytes::from(word.as_ref())).collect() }
    }

    /// Parses whitespace-separated arguments. Double-quoted arguments may contain spaces and the escapes `\"`, `\\`,
    /// `\n`, `\r` and `\t`. An SQL statement is split by [`Command::sql`] instead.
    ///
    /// Returns `None` for a blank line, an unclosed quote or an unknown escape.
    pub fn from_line(line: &str) -> Option<Command> {
        let statement = Command::sql(line);
        if statement.is_sql() {
            return Some(statement);
        }
        let mut words = Vec::new();
        let mut rest = line.trim_start();
        while !rest.is_empty() {
            let end = rest.find(char::is_whitespace).unwrap_or(rest.len());
            let (word, after) = match rest.strip_prefix('"') {
                Some(quoted) => unquoted(quoted)?,
                None => (rest[..end].to_owned(), &rest[end..]),
            };
            words.push(word);
            rest = after.trim_start();
        }
        (!words.is_empty()).then(|| Command::new(words))
    }

    /// Splits an SQL statement at whitespace outside single quotes.
    pub fn sql(statement: &str) -> Command {
        let mut quoted = false;
        let words = statement.split(|char: char| {
            quoted ^= char == '\'';
            char.is_whitespace() && !quoted
        });
        Command::new(words.filter(|word| !word.is_empty()))
    }

    /// Returns whether this is an SQL statement. `SELECT` followed by a number is the Redis command.
    pub fn is_sql(&self) -> bool {
        let [name, second, ..] = &*self.words else { return false };
        match &**name {
            b"INSERT" | b"UPDATE" | b"DELETE" | b"CREATE" => true,
            b"SELECT" => !second.iter().all(u8::is_ascii_digit),
            _ => false,
        }
    }

    /// Returns the arguments, starting with the command name.
    pub fn words(&self) -> &[Bytes] {
        &self.words
    }

    /// Returns the command name in upper case, or an empty string if there are no arguments.
    pub fn name(&self) -> String {
        self.words.first().map(|word| String::from_utf8_lossy(word).to_ascii_uppercase()).unwrap_or_default()
    }

    /// Returns the arguments as strings, or `None` if any is not UTF-8.
    pub fn texts(&self) -> Option<Vec<&str>> {
        self.words.iter().map(|word| std::str::from_utf8(word).ok()).collect()
    }

    /// Returns the argument at `index` if it exists and is UTF-8.
    pub fn word(&self, index: usize) -> Option<&str> {
        self.words.get(index).and_then(|word| std::str::from_utf8(word).ok())
    }
}

/// Builds a command without copying the arguments.
impl FromIterator<Bytes> for Command {
    fn from_iter<W: IntoIterator<Item = Bytes>>(words: W) -> Command {
        Command { words: words.into_iter().collect() }
    }
}

/// Unescapes `text` up to the closing quote. Returns the argument and the remaining input.
fn unquoted(text: &str) -> Option<(String, &str)> {
    let mut word = String::new();
    let mut letters = text.char_indices();
    while let Some((at, letter)) = letters.next() {
        word.push(match letter {
            '"' => return Some((word, &text[at + 1..])),
            '\\' => match letters.next()?.1 {
                'n' => '\n',
                'r' => '\r',
                't' => '\t',
                same @ ('"' | '\\') => same,
                _ => return None,
            },
            letter => letter,
        });
    }
    None
}

/// Formats in redis-cli syntax, quoting and escaping as needed. SQL statements are not quoted.
impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sql = self.is_sql();
        for (index, word) in self.words.iter().enumerate() {
            if index > 0 {
                f.write_str(" ")?;
            }
            if sql && let Ok(text) = std::str::from_utf8(word) {
                f.write_str(text)?;
                continue;
            }
            super::reply::write_word(f, word)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_that_is_written_on_a_line_is_read_back() {
        for words in
            [&["DEL", "lock"][..], &["SCRIPT", "LOAD", "if a == \"b\\\" then\n\treturn 0\nend"], &["SET", "k", ""]]
        {
            let command = Command::new(words);
            assert_eq!(Command::from_line(&command.to_string()), Some(command));
        }
        assert_eq!(Command::from_line("  GET   lock "), Some(Command::new(["GET", "lock"])));
    }

    #[test]
    fn what_is_no_command_is_not_taken_for_one() {
        for line in ["", "  ", "SET k \"open", "SET k \"\\q\""] {
            assert_eq!(Command::from_line(line), None, "{line}");
        }
    }
}
//@ words args, word arg, texts str_args, from_line parse, unquoted parse_quoted, letters chars, letter char, same literal, a_command_that_is_written_on_a_line_is_read_back display_round_trips, what_is_no_command_is_not_taken_for_one malformed_commands_are_rejected
