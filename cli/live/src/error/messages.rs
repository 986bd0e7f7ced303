//! What a peer or the system said, in words that a person can read in either language, whatever it was.

use std::error::Error;
use std::fmt;
use std::io::{self, ErrorKind};

use locklab_core::i18n::Text;
use locklab_core::tr;

/// The most characters of an answer that are shown.
const MOST_SHOWN: usize = 300;
/// The most bytes that are quoted of what is no answer.
const MOST_QUOTED: usize = 48;

/// An error of a connection whose words are in both languages.
#[derive(Debug)]
pub struct Said(Text);

impl Said {
    /// As an error of this kind, which [`words`] understands.
    pub fn error(kind: ErrorKind, text: Text) -> io::Error {
        io::Error::new(kind, Said(text))
    }
}

impl fmt::Display for Said {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.en)
    }
}

impl Error for Said {}

/// An error in words: its own, those of a common reason, or what the system says.
pub fn words(error: &io::Error) -> Text {
    if let Some(Said(text)) = error.get_ref().and_then(|inner| inner.downcast_ref()) {
        return text.clone();
    }
    match error.kind() {
        ErrorKind::ConnectionRefused => tr!("the connection was refused", "连接被拒绝"),
        ErrorKind::TimedOut | ErrorKind::WouldBlock => tr!("nobody answered in time", "没有等到应答"),
        ErrorKind::UnexpectedEof
        | ErrorKind::ConnectionReset
        | ErrorKind::ConnectionAborted
        | ErrorKind::BrokenPipe => tr!("it closed the connection", "对方关闭了连接"),
        _ => Text::same(error.to_string()),
    }
}

/// The first bytes of something that may be anything, in quotation marks.
pub fn quoted(bytes: &[u8]) -> String {
    let shown = bytes[..bytes.len().min(MOST_QUOTED)].escape_ascii();
    let more = if bytes.len() > MOST_QUOTED { "…" } else { "" };
    format!("\"{shown}{more}\"")
}

/// The beginning of an answer that may be of any length.
pub fn cut(answer: &str) -> String {
    match answer.char_indices().nth(MOST_SHOWN) {
        Some((end, _)) => format!("{}…", &answer[..end]),
        None => answer.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_may_be_anything_is_escaped_and_cut() {
        assert_eq!(quoted(b"HTTP/1.1 400\r\n\x1b[31m"), r#""HTTP/1.1 400\r\n\x1b[31m""#);
        assert_eq!(quoted(&[0; 50]), format!("\"{}…\"", r"\x00".repeat(48)));
        assert_eq!(cut(&"锁".repeat(301)), format!("{}…", "锁".repeat(300)));
    }

    #[test]
    fn an_error_keeps_its_words_in_both_languages() {
        let error = Said::error(ErrorKind::TimedOut, Text::new("no reply", "没有回复"));
        assert_eq!(words(&error), Text::new("no reply", "没有回复"));
        assert_eq!(words(&ErrorKind::UnexpectedEof.into()).en, "it closed the connection");
    }
}
