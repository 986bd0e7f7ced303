//! RESP2, the language of Redis: commands and replies as bytes, and back.
//!
//! Whatever a peer sends, its bytes are looked at once, and no more is kept of them than a lock can need: a peer may be anybody.

use std::io::{self, ErrorKind};

use locklab_core::i18n::Text;
use locklab_core::tr;
use locklab_core::wire::{Command, Reply};

use crate::error::messages::{Said, quoted};

/// The longest frame that is read, in bytes: far more than any lock needs, far less than memory.
const LONGEST: usize = 8 << 20;
/// The longest line of a status or an error, in bytes.
const LONGEST_LINE: usize = 64 << 10;
/// The longest line that says a number or a length, in bytes: `:-9223372036854775808` and its end.
const LONGEST_NUMBER: usize = 24;
/// The deepest nesting of arrays that is read.
const DEEPEST: usize = 32;

/// A command as the bytes that cross the network.
pub fn encode(command: &Command) -> Vec<u8> {
    let mut bytes = format!("*{}\r\n", command.words().len()).into_bytes();
    for word in command.words() {
        bytes.extend_from_slice(format!("${}\r\n", word.len()).as_bytes());
        bytes.extend_from_slice(word);
        bytes.extend_from_slice(b"\r\n");
    }
    bytes
}

/// A reply as the bytes that cross the network.
pub fn encode_reply(reply: &Reply) -> Vec<u8> {
    let mut bytes = Vec::new();
    write_reply(&mut bytes, reply);
    bytes
}

fn write_reply(bytes: &mut Vec<u8>, reply: &Reply) {
    match reply {
        Reply::Status(text) => bytes.extend_from_slice(format!("+{text}\r\n").as_bytes()),
        Reply::Error(text) => bytes.extend_from_slice(format!("-{text}\r\n").as_bytes()),
        Reply::Integer(number) => bytes.extend_from_slice(format!(":{number}\r\n").as_bytes()),
        Reply::Bulk(content) => {
            bytes.extend_from_slice(format!("${}\r\n", content.len()).as_bytes());
            bytes.extend_from_slice(content);
            bytes.extend_from_slice(b"\r\n");
        }
        Reply::Nil => bytes.extend_from_slice(b"$-1\r\n"),
        Reply::NilArray => bytes.extend_from_slice(b"*-1\r\n"),
        Reply::Array(items) => {
            bytes.extend_from_slice(format!("*{}\r\n", items.len()).as_bytes());
            items.iter().for_each(|item| write_reply(bytes, item));
        }
    }
}

/// Takes frames off a stream of bytes, in whatever pieces they come.
#[derive(Debug, Default)]
pub struct Decoder {
    bytes: Vec<u8>,
    /// Where the next element begins.
    at: usize,
    /// The arrays that have begun and not ended, the outermost first.
    open: Vec<Unfinished>,
}

/// An array of which not everything has come.
#[derive(Debug)]
struct Unfinished {
    items: Vec<Reply>,
    missing: usize,
}

/// What stands between two line ends, or behind the announcement of a string.
enum Element {
    Whole(Reply),
    /// The beginning of an array of so many elements, which is at least one.
    Array(usize),
}

impl Decoder {
    /// Takes in what has come.
    pub fn feed(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
    }

    /// Whether nothing has come that was not taken off.
    pub fn is_empty(&self) -> bool {
        self.bytes.is_empty()
    }

    /// The next reply; `None` while it is incomplete.
    ///
    /// Errors when the bytes are not RESP2, or larger or deeper than any lock needs.
    pub fn reply(&mut self) -> io::Result<Option<Reply>> {
        loop {
            let (element, length) = match element(&self.bytes[self.at..]) {
                Err(what) => return Err(malformed(&what, &self.bytes[self.at..])),
                Ok(None) if self.bytes.len() <= LONGEST => return Ok(None),
                Ok(Some(found)) if self.at <= LONGEST => found,
                Ok(_) => {
                    let most = (LONGEST >> 20).to_string();
                    let what = tr!("it is longer than {most} MB", "超过了 {most} MB", most);
                    return Err(malformed(&what, &self.bytes));
                }
            };
            let whole = match element {
                Element::Whole(reply) => self.close(reply),
                Element::Array(_) if self.open.len() == DEEPEST => {
                    let what = tr!("its arrays are nested too deep", "数组嵌套太深");
                    return Err(malformed(&what, &self.bytes[self.at..]));
                }
                Element::Array(missing) => {
                    self.open.push(Unfinished { items: Vec::new(), missing });
                    None
                }
            };
            self.at += length;
            if let Some(reply) = whole {
                self.bytes.drain(..self.at);
                self.at = 0;
                return Ok(Some(reply));
            }
        }
    }

    /// The next command of a peer; `None` while it is incomplete.
    pub fn command(&mut self) -> io::Result<Option<Command>> {
        let Some(reply) = self.reply()? else { return Ok(None) };
        let word = |item| if let Reply::Bulk(word) = item { Some(word) } else { None };
        let words = match reply {
            Reply::Array(items) => items.into_iter().map(word).collect::<Option<Vec<Vec<u8>>>>(),
            _ => None,
        };
        let no_command =
            || Said::error(ErrorKind::InvalidData, tr!("a command is an array of strings", "命令是字符串的数组"));
        words.map(|words| Some(Command::new(words))).ok_or_else(no_command)
    }

    /// Puts a reply into the array to which it belongs, and that one into its own if it was the last; what belongs to none is the whole.
    fn close(&mut self, mut reply: Reply) -> Option<Reply> {
        while let Some(array) = self.open.last_mut() {
            array.items.push(reply);
            array.missing -= 1;
            if array.missing > 0 {
                return None;
            }
            reply = Reply::Array(self.open.pop().map(|array| array.items).unwrap_or_default());
        }
        Some(reply)
    }
}

/// The element at the start of `bytes` and its length; `None` while it is incomplete.
fn element(bytes: &[u8]) -> Result<Option<(Element, usize)>, Text> {
    let Some(kind) = bytes.first() else { return Ok(None) };
    let longest = match kind {
        b'+' | b'-' => LONGEST_LINE,
        b':' | b'$' | b'*' => LONGEST_NUMBER,
        _ => return Err(tr!("this is not the RESP2 protocol", "这不是 RESP2 协议")),
    };
    let window = &bytes[..bytes.len().min(longest)];
    let Some(end) = window.windows(2).position(|pair| pair == b"\r\n") else {
        let is_endless = window.len() == longest;
        return if is_endless { Err(tr!("a line has no end", "有一行没有结尾")) } else { Ok(None) };
    };
    let (line, behind) = (String::from_utf8_lossy(&bytes[1..end]), end + 2);
    let number = || line.parse::<i64>().map_err(|_| tr!("a number was expected", "这里应当是数字"));
    let reply = match kind {
        b'+' => Reply::Status(line.into_owned()),
        b'-' => Reply::Error(line.into_owned()),
        b':' => Reply::Integer(number()?),
        b'$' => match usize::try_from(number()?) {
            Err(_) => Reply::Nil,
            Ok(length) if length > LONGEST => return Err(tr!("a string is too long", "字符串太长")),
            Ok(length) => {
                let Some(content) = bytes.get(behind..behind + length + 2) else { return Ok(None) };
                let Some(content) = content.strip_suffix(b"\r\n") else {
                    return Err(tr!("a string is longer than it says", "字符串比它声明的长"));
                };
                return Ok(Some((Element::Whole(Reply::Bulk(content.to_vec())), behind + length + 2)));
            }
        },
        _ => match usize::try_from(number()?) {
            Err(_) => Reply::NilArray,
            Ok(0) => Reply::Array(Vec::new()),
            Ok(length) if length > LONGEST => return Err(tr!("an array is too long", "数组太长")),
            Ok(length) => return Ok(Some((Element::Array(length), behind))),
        },
    };
    Ok(Some((Element::Whole(reply), behind)))
}

fn malformed(what: &Text, came: &[u8]) -> io::Error {
    let text = tr!("malformed reply: {what}: {came}", "回复的格式不对：{what}：{came}", what, came = quoted(came));
    Said::error(ErrorKind::InvalidData, text)
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use super::*;

    fn decode(bytes: &[u8]) -> io::Result<Option<Reply>> {
        let mut decoder = Decoder::default();
        decoder.feed(bytes);
        decoder.reply()
    }

    #[test]
    fn a_reply_is_decoded_only_when_all_of_it_has_arrived() {
        let reply = Reply::Array(vec![
            Reply::Integer(-3),
            Reply::Bulk(b"a\r\nb".to_vec()),
            Reply::Nil,
            Reply::NilArray,
            Reply::Array(vec![Reply::ok(), Reply::Error("WRONGTYPE Operation against a key".into())]),
            Reply::Array(Vec::new()),
        ]);
        let bytes = encode_reply(&reply);
        for length in 0..bytes.len() {
            assert_eq!(decode(&bytes[..length]).unwrap(), None, "after {length} bytes");
        }
        let mut decoder = Decoder::default();
        for byte in &bytes {
            assert_eq!(decoder.reply().unwrap(), None);
            decoder.feed(&[*byte]);
        }
        assert_eq!(decoder.reply().unwrap(), Some(reply));
        assert!(decoder.is_empty());
    }

    #[test]
    fn a_command_survives_the_wire() {
        let command = Command::new(["SET", "lock", "", "line\r\nbreak"]);
        let mut decoder = Decoder::default();
        decoder.feed(&encode(&command));
        decoder.feed(b"*1\r\n");
        assert_eq!(decoder.command().unwrap(), Some(command));
        assert_eq!(decoder.command().unwrap(), None);
        decoder.feed(b":1\r\n");
        assert!(decoder.command().is_err());
    }

    #[test]
    fn what_is_not_resp_is_an_error_at_once_and_is_quoted() {
        for (bytes, why) in [
            (&b"HTTP/1.1 400 Bad Request\r\n"[..], r#"this is not the RESP2 protocol: "HTTP/1.1 400 Bad Request\r\n""#),
            (b"\r\n", r#"this is not the RESP2 protocol: "\r\n""#),
            (b"\x15", r#"this is not the RESP2 protocol: "\x15""#),
            (b":one\r\n", r#"a number was expected: ":one\r\n""#),
            (b":11111111111111111111111", r#"a line has no end: ":11111111111111111111111""#),
            (b"$3\r\nlock\r\n", r#"a string is longer than it says: "$3\r\nlock\r\n""#),
            (b"$99999999999\r\n", r#"a string is too long: "$99999999999\r\n""#),
            (b"*99999999999\r\n", r#"an array is too long: "*99999999999\r\n""#),
        ] {
            assert_eq!(decode(bytes).unwrap_err().to_string(), format!("malformed reply: {why}"));
        }
    }

    #[test]
    fn a_reply_of_any_depth_or_length_is_refused_in_little_time() {
        let begun = Instant::now();
        let mut decoder = Decoder::default();
        let chunk = ":1\r\n".repeat(4096);
        decoder.feed(b"*8000000\r\n");
        let error = loop {
            decoder.feed(chunk.as_bytes());
            match decoder.reply() {
                Ok(reply) => assert_eq!(reply, None),
                Err(error) => break error,
            }
        };
        assert!(error.to_string().contains("it is longer than 8 MB"), "{error}");
        let deep = decode("*1\r\n".repeat(1_000_000).as_bytes()).unwrap_err();
        assert!(deep.to_string().contains("nested too deep"), "{deep}");
        assert!(begun.elapsed() < Duration::from_secs(10), "{:?}", begun.elapsed());
    }
}
