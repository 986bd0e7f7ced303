//! Edits a lock definition line by line, so that its comments and its indentation stay as they are.

use std::ops::Range;

/// The sections that contain commands.
const OPERATIONS: [&str; 4] = ["acquire", "renew", "release", "check"];
/// The name of a command is among this many words at the start of its line.
const COMMAND_NAME_WORDS: usize = 3;

/// The lines of a definition.
#[derive(Clone)]
pub(super) struct Source {
    lines: Vec<String>,
}

/// The key and the value in which the acquire stores the lock, as they are written in the definition.
pub(super) struct LockEntry {
    pub key: String,
    pub value: String,
}

/// A one-line Lua script that an edit can call.
pub(super) struct StockScript {
    pub name: &'static str,
    pub lua: &'static str,
}

/// A `SET` or one of its variants, outside a script.
struct PlainWrite<'a> {
    /// The index of its line.
    index: usize,
    key: &'a str,
    value: &'a str,
}

impl Source {
    pub fn new(text: &str) -> Source {
        Source { lines: text.lines().map(str::to_owned).collect() }
    }

    pub fn text(&self) -> String {
        self.lines.join("\n").trim_end().to_owned() + "\n"
    }

    /// Returns where the acquire stores the lock. A value that does not identify the owner becomes `{token}`.
    pub fn lock_entry(&self) -> Option<LockEntry> {
        if let Some(PlainWrite { key, value, .. }) = self.first_write() {
            // A value with a time in it would be different when the release compares it.
            let identifies_owner = value.contains("{token}") && !value.contains("_ms");
            let value = if identifies_owner { value } else { "{token}" };
            return Some(LockEntry { key: key.to_owned(), value: value.to_owned() });
        }
        // The write is in a script, which gets the key as an argument.
        let mut arguments = self.body("acquire")?.flat_map(|index| words(&self.lines[index]));
        let key = arguments.find(|word| word.contains("{key"))?;
        Some(LockEntry { key: key.to_owned(), value: "{token}".to_owned() })
    }

    /// Stores the owner token in place of a constant, and compares it wherever the constant was compared.
    pub fn with_token(&self) -> Source {
        let mut edited = self.clone();
        let Some(write) = self.first_write().filter(|write| is_constant(write.value)) else { return edited };
        edited.lines[write.index] = store_token(&self.lines[write.index], &write);
        let constant = write.value.trim_matches('"');
        for index in OPERATIONS.into_iter().filter_map(|name| self.body(name)).flatten() {
            edited.lines[index] = compare_token(&edited.lines[index], constant);
        }
        edited
    }

    /// Replaces the lines of a section whose index is selected with one command, and keeps their comments. An empty
    /// section gets the command too. Returns `None` if one of the lines does anything besides using `key`.
    pub fn replace(
        &self,
        section: &str,
        key: &str,
        command: &str,
        is_selected: impl Fn(usize) -> bool,
    ) -> Option<Source> {
        let body = self.body(section)?;
        if body.is_empty() {
            return self.append(section, command);
        }
        let selected: Vec<usize> = body.filter(|index| is_selected(*index) && is_code(&self.lines[*index])).collect();
        let first = *selected.first()?;
        let mut lines = self.lines.clone();
        // Going backwards keeps the remaining indices valid when a line is removed.
        for index in selected.into_iter().rev() {
            let line = &self.lines[index];
            if !uses_only(line, key) {
                return None;
            }
            let new_code = if index == first { command } else { "" };
            let text = format!("{new_code} {}", comment(line));
            if text.trim().is_empty() {
                lines.remove(index);
            } else {
                lines[index] = format!("{}{}", indent(line), text.trim());
            }
        }
        Some(Source { lines })
    }

    /// Adds a command at the end of a section.
    pub fn append(&self, section: &str, command: &str) -> Option<Source> {
        let body = self.body(section)?;
        let line = match self.lines[body.clone()].last() {
            Some(last) => format!("{}{command}", indent(last)),
            None => format!("{}    {command}", self.header_indent(&body)),
        };
        let mut lines = self.lines.clone();
        lines.insert(body.end, line);
        Some(Source { lines })
    }

    /// Replaces the header of the renewal, or adds an empty section with this header if there is none.
    pub fn with_renewal_header(&self, header: &str) -> Option<Source> {
        let acquire = self.body("acquire")?;
        let header = format!("{}{header}", self.header_indent(&acquire));
        let mut lines = self.lines.clone();
        match self.body("renew") {
            Some(body) => lines[header_index(&body)] = header,
            None => lines.insert(acquire.end, header),
        }
        Some(Source { lines })
    }

    pub fn remove_unused_scripts(&mut self) {
        let names: Vec<String> = self.lines.iter().filter_map(|line| script_name(line)).map(str::to_owned).collect();
        for name in names {
            if !self.calls(&name)
                && let Some(body) = self.script_body(&name)
            {
                self.lines.drain(header_index(&body)..body.end);
            }
        }
    }

    /// Adds those of `scripts` that the definition calls but does not contain.
    pub fn add_called_scripts(&mut self, scripts: &[StockScript]) {
        let outer = self.body("acquire").map_or("", |body| self.header_indent(&body)).to_owned();
        for StockScript { name, lua } in scripts {
            if self.calls(name) && self.script_body(name).is_none() {
                self.lines.push(format!("{outer}script {name}:"));
                self.lines.push(format!("{outer}    {lua}"));
            }
        }
    }

    /// Returns the indices of the lines under the header that starts with `name`, up to the last one with code.
    fn body(&self, name: &str) -> Option<Range<usize>> {
        let outer = self.lines.iter().filter(|line| is_code(line)).map(|line| indent(line).len()).min()?;
        let header = self.lines.iter().position(|line| is_header(line, outer) && code(line).starts_with(name))?;
        let start = header + 1;
        let rest = &self.lines[start..];
        let next_header = rest.iter().position(|line| is_header(line, outer)).unwrap_or(rest.len());
        let length = rest[..next_header].iter().rposition(|line| is_code(line)).map_or(0, |last| last + 1);
        Some(start..start + length)
    }

    fn script_body(&self, name: &str) -> Option<Range<usize>> {
        self.body(&format!("script {name}:"))
    }

    fn header_indent(&self, body: &Range<usize>) -> &str {
        indent(&self.lines[header_index(body)])
    }

    fn calls(&self, script: &str) -> bool {
        let reference = format!("@{script}");
        self.lines.iter().any(|line| words(line).contains(&reference.as_str()))
    }

    /// Returns the first plain write of the acquire.
    fn first_write(&self) -> Option<PlainWrite<'_>> {
        self.body("acquire")?.find_map(|index| match words(&self.lines[index])[..] {
            ["SETEX" | "PSETEX", key, _, value, ..] | ["SET" | "SETNX" | "GETSET", key, value, ..] => {
                Some(PlainWrite { index, key, value })
            }
            _ => None,
        })
    }
}

/// Returns the index of the header of a section, which is the line above its body.
fn header_index(body: &Range<usize>) -> usize {
    body.start - 1
}

/// Returns whether a value has no placeholder, and so is the same for every owner.
fn is_constant(value: &str) -> bool {
    !value.contains('{')
}

/// Returns the line of `write` with `{token}` as its value.
fn store_token(line: &str, PlainWrite { key, value, .. }: &PlainWrite<'_>) -> String {
    let (before_key, after_key) = line.split_once(key).expect("the key is a word of the line");
    let spaced_value = format!(" {value}");
    let start = without_outcomes(after_key).find(&spaced_value).unwrap_or(0);
    let end = start + spaced_value.len();
    format!("{before_key}{key}{} {{token}}{}", &after_key[..start], &after_key[end..])
}

/// Replaces a constant in a line with `{token}`. A number is replaced only in quotes, since it has other uses.
fn compare_token(line: &str, constant: &str) -> String {
    let line = line.replace(&format!("\"{constant}\""), "{token}");
    if constant.parse::<i64>().is_ok() {
        return line;
    }
    // The added space lets the constant match as a whole word at the end of the line too.
    format!("{line} ").replace(&format!(" {constant} "), " {token} ").trim_end().to_owned()
}

/// Returns whether a line names no key but `key` and, if it is a command with arguments, names that one.
fn uses_only(line: &str, key: &str) -> bool {
    let words = words(line);
    let has_other_key = words.iter().any(|word| word.contains("{key") && *word != key);
    let is_command = words.iter().take(COMMAND_NAME_WORDS).any(|word| is_command_name(word));
    let has_arguments = words.len() > 1;
    let is_unrelated_command = is_command && has_arguments && !words.contains(&key);
    !has_other_key && !is_unrelated_command
}

/// Returns whether a word is all capitals, as Redis commands are and the keywords of a definition are not.
fn is_command_name(word: &str) -> bool {
    word.bytes().all(|byte| byte.is_ascii_uppercase())
}

/// Returns the name of the script that a line is the header of.
fn script_name(line: &str) -> Option<&str> {
    code(line).strip_prefix("script ")?.strip_suffix(':')
}

fn is_header(line: &str, outer_indent: usize) -> bool {
    is_code(line) && indent(line).len() == outer_indent
}

fn is_code(line: &str) -> bool {
    !code(line).is_empty()
}

/// Returns a line without its indentation and its comment.
fn code(line: &str) -> &str {
    let line = line.trim();
    if line.starts_with('#') { "" } else { line.split(" #").next().unwrap_or(line).trim_end() }
}

fn indent(line: &str) -> &str {
    &line[..line.len() - line.trim_start().len()]
}

/// Returns the comment on a line, with its `#`, or an empty string.
fn comment(line: &str) -> &str {
    line.trim()[code(line).len()..].trim_start()
}

/// Returns the command name and the arguments on a line.
fn words(line: &str) -> Vec<&str> {
    without_outcomes(code(line)).split_whitespace().collect()
}

/// Returns the text before the `->` that lists the outcomes of a command.
fn without_outcomes(text: &str) -> &str {
    text.split("->").next().unwrap_or_default()
}
