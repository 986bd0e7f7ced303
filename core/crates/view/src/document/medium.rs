//! The content that differs between a command line and a web page.

use locklab_i18n::{Text, tr};
use serde::{Deserialize, Serialize};

use super::Inline;

/// Where a document is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Medium {
    /// A terminal or Markdown, whose reader can run the command again with other flags.
    CommandLine,
    /// HTML, whose reader may never have seen the command.
    Web,
}

/// A statement in a report, with any advice about flags kept apart, so that a web page can leave it out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Remark {
    /// The statement.
    #[serde(flatten)]
    pub text: Text,
    /// A sentence that says what to do about it on a command line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hint: Option<Text>,
}

impl Remark {
    /// Creates a remark that has a hint.
    pub fn new(text: Text, hint: Text) -> Remark {
        Remark { text, hint: Some(hint) }
    }

    /// Returns the statement, followed by its hint.
    pub fn full_text(&self) -> Text {
        match &self.hint {
            Some(hint) => tr!("{text} {hint}", text = self.text, hint),
            None => self.text.clone(),
        }
    }
}

impl From<Text> for Remark {
    fn from(text: Text) -> Remark {
        Remark { text, hint: None }
    }
}

impl From<Remark> for Inline {
    fn from(remark: Remark) -> Inline {
        Inline::from(remark.full_text()).or_on_web(remark.text)
    }
}
