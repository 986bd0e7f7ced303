//! Parses the output of `MONITOR`: `1700000000.000001 [0 127.0.0.1:5000] "SET" "key" "value"`.
//!
//! Source: `replicationFeedMonitors` and `sdscatrepr` in Redis.

use std::sync::Arc;

use locklab_history::time::Time;
use locklab_history::wire::{Bytes, Command};

use super::durations::MICROS_PER_SECOND;

/// A longer line is skipped, and so is a wrapped command whose lines are longer together.
const MAX_LINE_BYTES: usize = 4 << 20;

/// No address is longer. The limit on the path of a Unix socket is 108 bytes.
const MAX_ADDRESS_BYTES: usize = 128;

/// The prefixes of comment lines that people add to a pasted log, and of a warning of `redis-cli -a`.
const REMARK_MARKS: [&[u8]; 6] = [b"#", b"//", b"<-", b"^", b"```", b"Warning: Using a password"];

/// The last second of the year 9999. A later timestamp is a damaged one.
const MAX_SECONDS: u64 = 253_402_300_799;

/// The number of digits after the point of a timestamp.
const FRACTION_DIGITS: usize = 6;

/// The control characters that Redis writes as `\a` and `\b`.
const BELL: u8 = 7;
const BACKSPACE: u8 = 8;

/// One command of the log.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Line {
    /// The line number, from 1.
    pub number: u64,
    /// The server's Unix time.
    pub at: Time,
    pub database: u32,
    /// The client's address, or `None` if a script ran the command.
    pub address: Option<Arc<str>>,
    pub command: Command,
}

/// The number of a line that cannot be read.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Unreadable(pub u64);

/// Returns whether an address is that of all clients of a Unix socket, and so names no connection. Redis writes it as
/// `unix:PATH`. Its other form for a client without a port is `PATH:0`.
pub(super) fn is_socket(address: &str) -> bool {
    address.starts_with("unix:") || address.ends_with(":0")
}

/// Splits bytes into lines, and joins a command that was wrapped between two arguments.
#[derive(Debug, Default)]
pub(super) struct Reader {
    /// The bytes since the last line break.
    unfinished: Vec<u8>,
    /// The number of lines that have ended.
    number: u64,
    /// The last command, which the next line may continue.
    last: Option<Wrapped>,
}

/// A line, and the lines that have continued it.
#[derive(Debug)]
struct Wrapped {
    line: Line,
    more_arguments: Vec<Bytes>,
    bytes: usize,
}

impl Reader {
    /// Passes each complete command to `out`, and each line that cannot be read.
    pub fn push(&mut self, bytes: &[u8], out: &mut impl FnMut(Result<Line, Unreadable>)) {
        for piece in bytes.split_inclusive(|byte| *byte == b'\n') {
            if self.unfinished.len() <= MAX_LINE_BYTES {
                self.unfinished.extend_from_slice(piece);
            }
            if piece.ends_with(b"\n") {
                self.end_line(out);
            }
        }
    }

    /// Ends the input.
    pub fn finish(&mut self, out: &mut impl FnMut(Result<Line, Unreadable>)) {
        self.end_line(out);
        if let Some(line) = self.last.take() {
            out(Ok(line.joined()));
        }
    }

    fn end_line(&mut self, out: &mut impl FnMut(Result<Line, Unreadable>)) {
        self.number += 1;
        // Redis escapes every byte outside ASCII, so a no-break space is a space that a chat or a web page replaced.
        if !self.unfinished.is_ascii()
            && let Ok(text) = str::from_utf8(&self.unfinished)
            && text.len() <= MAX_LINE_BYTES
        {
            self.unfinished = text.replace('\u{a0}', " ").into_bytes();
        }
        let text = self.unfinished.trim_ascii();
        // `OK` is the server's reply to `MONITOR` itself.
        let is_ignored = matches!(text, b"" | b"OK" | b"+OK") || is_prompt(text);
        let is_remark = REMARK_MARKS.iter().any(|mark| text.starts_with(mark)) && parse(self.number, text).is_none();
        if !is_ignored && !is_remark {
            let previous = self.last.take();
            // A line that starts with an argument continues the previous command.
            if text.starts_with(b"\"") {
                self.last = previous.and_then(|line| line.continued(text));
            } else {
                if let Some(line) = previous {
                    out(Ok(line.joined()));
                }
                self.last = parse(self.number, text).map(|line| Wrapped {
                    line,
                    more_arguments: Vec::new(),
                    bytes: text.len(),
                });
            }
            if self.last.is_none() {
                out(Err(Unreadable(self.number)));
            }
        }
        self.unfinished.clear();
    }
}

impl Wrapped {
    fn continued(mut self, text: &[u8]) -> Option<Wrapped> {
        self.bytes += text.len();
        if self.bytes > MAX_LINE_BYTES {
            return None;
        }
        self.more_arguments.extend(parse_arguments(text)?);
        Some(self)
    }

    fn joined(self) -> Line {
        if self.more_arguments.is_empty() {
            return self.line;
        }
        let command = self.line.command.args().iter().cloned().chain(self.more_arguments).collect();
        Line { command, ..self.line }
    }
}

/// Returns whether a line is the command that began a pasted log, such as `$ redis-cli monitor`.
fn is_prompt(text: &[u8]) -> bool {
    let last_word = text.rsplit(u8::is_ascii_whitespace).next().unwrap_or_default();
    last_word.eq_ignore_ascii_case(b"MONITOR") && !text.contains(&b'"')
}

/// Parses a line. Text before the timestamp, such as `> ` or `grep`'s line number, is ignored.
fn parse(number: u64, text: &[u8]) -> Option<Line> {
    if text.len() > MAX_LINE_BYTES {
        return None;
    }
    let first_quote = text.iter().position(|byte| *byte == b'"')?;
    let (head, arguments) = text.split_at(first_quote);
    let head = str::from_utf8(head).ok()?.trim_end();
    let (timestamp, origin) = head.strip_suffix(']')?.split_once(" [")?;
    let (database, address) = origin.split_once(' ').filter(|(_, address)| address.len() <= MAX_ADDRESS_BYTES)?;
    Some(Line {
        number,
        at: parse_timestamp(timestamp)?,
        database: database.parse().ok()?,
        address: if address == "lua" { None } else { Some(address.into()) },
        command: parse_arguments(arguments)?.into_iter().collect(),
    })
}

/// Parses the timestamp at the end of `text`.
fn parse_timestamp(text: &str) -> Option<Time> {
    let (before_point, fraction) = text.rsplit_once('.')?;
    let digits = before_point.rsplit(|char: char| !char.is_ascii_digit()).next()?;
    let seconds: u64 = digits.parse().ok()?;
    if fraction.len() != FRACTION_DIGITS || seconds > MAX_SECONDS {
        return None;
    }
    let micros: u64 = fraction.parse().ok()?;
    Some(Time(seconds * MICROS_PER_SECOND + micros))
}

/// Parses quoted arguments up to the end of `text`, or up to a comment. `None` if the command is cut short or damaged.
fn parse_arguments(mut text: &[u8]) -> Option<Vec<Bytes>> {
    let mut arguments = Vec::new();
    let mut buffer = Vec::new();
    while text.trim_ascii_start().starts_with(b"\"") {
        text = read_quoted(text.trim_ascii_start(), &mut buffer)?;
        arguments.push(Bytes::from(&buffer[..]));
        buffer.clear();
    }
    // `"a" ...` omits arguments. In `"a"b"`, the second quote has lost its backslash and does not end the value.
    let is_shortened = ["...", "…"].iter().any(|ellipsis| text.trim_ascii_start().starts_with(ellipsis.as_bytes()));
    let is_inside_value = text.first().is_some_and(|byte| !byte.is_ascii_whitespace()) && text.contains(&b'"');
    // What looks like a comment is the next command, if the line break between them was lost.
    let has_next_command = text.windows(3).any(|bytes| bytes == b"] \"");
    (!is_shortened && !is_inside_value && !has_next_command).then_some(arguments)
}

/// Appends the quoted string at the start of `text` to `buffer`, and returns what follows its closing quote.
fn read_quoted<'a>(text: &'a [u8], buffer: &mut Vec<u8>) -> Option<&'a [u8]> {
    let mut text = text.strip_prefix(b"\"")?;
    loop {
        let special = text.iter().position(|byte| matches!(byte, b'"' | b'\\'))?;
        let (plain, rest) = text.split_at(special);
        buffer.extend_from_slice(plain);
        if let Some(after_quote) = rest.strip_prefix(b"\"") {
            return Some(after_quote);
        }
        text = read_escape(rest, buffer)?;
    }
}

/// Appends the byte that the escape at the start of `text` stands for to `buffer`, and returns what follows it.
fn read_escape<'a>(text: &'a [u8], buffer: &mut Vec<u8>) -> Option<&'a [u8]> {
    let [_backslash, letter, rest @ ..] = text else { return None };
    let byte = match letter {
        b'x' => {
            let (hex, rest) = rest.split_at_checked(2)?;
            buffer.push(u8::from_str_radix(str::from_utf8(hex).ok()?, 16).ok()?);
            return Some(rest);
        }
        b'n' => b'\n',
        b'r' => b'\r',
        b't' => b'\t',
        b'a' => BELL,
        b'b' => BACKSPACE,
        b'"' | b'\\' => *letter,
        _ => return None,
    };
    buffer.push(byte);
    Some(rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Vec<Option<String>> {
        let mut reader = Reader::default();
        let mut lines = Vec::new();
        for chunk in text.as_bytes().chunks(3) {
            reader.push(chunk, &mut |line| lines.push(line));
        }
        reader.finish(&mut |line| lines.push(line));
        lines.into_iter().map(|line| line.ok().map(|line| format!("{} {}", line.number, line.command))).collect()
    }

    #[test]
    fn prefixes_addresses_and_escapes_are_understood() {
        let line = parse(1, br#"> 12:+1700000000.000002 [3 [::1]:5000] "set" "a\x00\"\\\n" """#).unwrap();
        assert_eq!((line.at, line.database), (Time(1_700_000_000_000_002), 3));
        assert_eq!(line.address.as_deref(), Some("[::1]:5000"));
        assert_eq!(line.command, Command::new(["set", "a\0\"\\\n", ""]));
    }

    #[test]
    fn a_command_is_joined_or_skipped_but_never_shortened() {
        let start = "OK\n1.000000 [0 lua] \"SET\" \"k\"";
        assert_eq!(read(&format!("{start}\r\n\n  \"v\" \"NX\"")), [Some("2 SET k v NX".to_owned())]);
        assert_eq!(read(&format!("{start}\n\"v\" \"N")), [None]);
        assert_eq!(read(&format!("{start} \"v\nalue\" \"NX\"")), [None, None]);
        assert_eq!(read(&format!("{start} \"v\" ...")), [None]);
        assert_eq!(read(&format!("{start} \"v\" 2.000000 [0 lua] \"DEL\" \"k\"")), [None]);
        assert_eq!(read(&format!("{start}\u{a0}\"v\"\u{a0}\"NX\"")), [Some("2 SET k v NX".to_owned())]);
        assert_eq!(read(&format!("{start} \"v\" <- not \"NX\"\n# why?")), [Some("2 SET k v".to_owned())]);
    }

    #[test]
    fn continuation_lines_count_towards_the_limit() {
        let half = format!("\"{}\"\n", "x".repeat(MAX_LINE_BYTES / 2));
        let mut lines = Vec::new();
        let log = format!("1.000000 [0 lua] \"DEL\"\n{half}{half}");
        Reader::default().push(log.as_bytes(), &mut |line| lines.push(line));
        assert_eq!(lines, [Err(Unreadable(3))]);
    }
}
