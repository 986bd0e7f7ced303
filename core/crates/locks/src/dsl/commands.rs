//! Determines which commands a lock definition can send, from its parsed lines rather than its source text.

use locklab_history::wire::Command;

use super::{Definition, DefinitionLine, Part, Template};

impl DefinitionLine {
    /// Returns whether the command waits for an element of a list or sorted set.
    pub(super) fn is_blocking_pop(&self) -> bool {
        self.verb().is_some_and(Command::is_blocking_pop)
    }

    /// Returns whether the line subscribes, unsubscribes or waits for a message.
    pub(super) fn uses_channel(&self) -> bool {
        self.is_await() || matches!(self.verb(), Some("SUBSCRIBE" | "UNSUBSCRIBE"))
    }
}

impl Definition {
    /// Returns whether a line may send the command called `name`. Commands inside scripts do not count.
    pub fn may_send(&self, name: &str) -> bool {
        self.lines.iter().filter_map(DefinitionLine::verb).any(|verb| verb.eq_ignore_ascii_case(name))
    }

    /// Returns whether a writer or a reader may wait for an element of a list or sorted set.
    pub fn uses_blocking_pop(&self) -> bool {
        self.lines.iter().any(DefinitionLine::is_blocking_pop)
            || self.shared.as_deref().is_some_and(Self::uses_blocking_pop)
    }

    /// Returns whether a writer or a reader may send `MULTI` or `WATCH`.
    pub fn uses_transactions(&self) -> bool {
        self.may_send("MULTI") || self.may_send("WATCH") || self.shared.as_deref().is_some_and(Self::uses_transactions)
    }

    /// Returns whether a command or a script may read a server's wall clock or set an absolute expiry.
    pub fn may_use_server_time(&self) -> bool {
        let is_about_time = |text: &str| {
            let text = text.to_ascii_uppercase();
            let mut words = text.split(|char: char| !char.is_ascii_alphabetic());
            words.any(|word| ["TIME", "EXPIREAT", "EXAT", "PXAT"].iter().any(|suffix| word.ends_with(suffix)))
        };
        let mut parts = self.lines.iter().flat_map(|line| &line.args).flat_map(Template::parts);
        parts.any(|part| matches!(part, Part::Text(text) if is_about_time(text)))
            || self.scripts.iter().flat_map(|(_, script)| string_literals(script)).any(is_about_time)
    }
}

/// Returns the string literals of a Lua script, skipping comments (Lua 5.1 manual, section 2.1).
fn string_literals(mut rest: &str) -> Vec<&str> {
    let mut literals = Vec::new();
    while let Some(first) = rest.chars().next() {
        if let Some(comment) = rest.strip_prefix("--") {
            (_, rest) = split_long_string(comment).or(comment.split_once('\n')).unwrap_or_default();
        } else if let Some((literal, after)) = split_long_string(rest).or_else(|| split_quoted(rest)) {
            literals.push(literal);
            rest = after;
        } else {
            rest = &rest[first.len_utf8()..];
        }
    }
    literals
}

/// Splits a Lua long string, `[==[content]==]rest`, into its content and the rest.
fn split_long_string(text: &str) -> Option<(&str, &str)> {
    let (level, body) = text.strip_prefix('[')?.split_once('[')?;
    if level.bytes().all(|byte| byte == b'=') { body.split_once(&format!("]{level}]")) } else { None }
}

/// Splits `'content'rest` or `"content"rest` into the content and the rest.
fn split_quoted(text: &str) -> Option<(&str, &str)> {
    let body = text.strip_prefix(['\'', '"'])?;
    let mut is_escaped = false;
    body.split_once(|char: char| {
        let is_end = !is_escaped && text.starts_with(char);
        is_escaped = !is_escaped && char == '\\';
        is_end
    })
}
