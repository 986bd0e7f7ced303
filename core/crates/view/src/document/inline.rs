//! The text within a block.

use std::ops::Add;

use locklab_i18n::{Language, Localize, Text};

/// Text whose parts can differ in tone. Anything that implements [`Localize`] converts to it, and `+` joins parts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Inline {
    pub(super) spans: Vec<Span>,
    /// The spans that a web page shows instead, if its wording differs.
    web: Option<Vec<Span>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Span {
    pub text: Text,
    pub tone: TextTone,
    pub link: Option<Link>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Link {
    pub anchor: String,
    pub tooltip: Text,
}

/// The emphasis of a text. Each writer chooses the colors.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TextTone {
    /// Ordinary text.
    Plain,
    /// Emphasized text.
    Strong,
    /// Secondary details.
    Muted,
    /// Successful results.
    Success,
    /// Results that need attention but do not show data corruption.
    Warning,
    /// Violations and errors.
    Error,
    /// Hints and notes.
    Hint,
}

impl TextTone {
    /// Returns `text` in this tone.
    pub fn text(self, text: impl Localize) -> Inline {
        let text = Text::from_fn(|language| text.localize(language));
        Inline { spans: vec![Span { text, tone: self, link: None }], web: None }
    }
}

/// The color of a headline. A guard that kept the data intact is a success.
impl Inline {
    /// Links the text to an [anchor](super::Document::anchor) of the same HTML page.
    pub fn link(mut self, anchor: String, tooltip: Text) -> Inline {
        let link = Link { anchor, tooltip };
        self.all_spans().for_each(|span| span.link = Some(link.clone()));
        self
    }

    /// Gives the text another wording for a web page. An empty one leaves out its paragraph or field.
    pub fn or_on_web(self, text: impl Into<Inline>) -> Inline {
        Inline { web: Some(text.into().spans), ..self }
    }

    /// Returns all of the text in one tone.
    pub fn with_tone(mut self, tone: TextTone) -> Inline {
        self.all_spans().for_each(|span| span.tone = tone);
        self
    }

    /// Returns the wording for a web page.
    pub(super) fn on_web(&self) -> Inline {
        Inline { spans: self.web.as_ref().unwrap_or(&self.spans).clone(), web: None }
    }

    fn all_spans(&mut self) -> impl Iterator<Item = &mut Span> {
        self.spans.iter_mut().chain(self.web.iter_mut().flatten())
    }

    /// Returns the text without tones and links.
    pub(super) fn plain(&self, language: Language) -> String {
        self.spans.iter().map(|span| span.text.in_language(language)).collect()
    }

    pub(super) fn is_empty(&self) -> bool {
        Language::ALL.into_iter().all(|language| self.plain(language).is_empty())
    }
}

impl<T: Localize> From<T> for Inline {
    fn from(text: T) -> Inline {
        TextTone::Plain.text(text)
    }
}

impl<T: Into<Inline>> Add<T> for Inline {
    type Output = Inline;

    fn add(mut self, other: T) -> Inline {
        let other = other.into();
        if self.web.is_some() || other.web.is_some() {
            self.web = Some([self.on_web().spans, other.on_web().spans].concat());
        }
        self.spans.extend(other.spans);
        self
    }
}

/// Converts the parts of `text` outside backticks with `prose`, and the others with `code`.
///
/// If the backticks do not form plain pairs, all of the text is prose.
pub(super) fn map_code_spans(text: &str, prose: fn(&str) -> String, code: fn(&str) -> String) -> String {
    if text.matches('`').count() % 2 == 1 || text.contains("``") {
        return prose(text);
    }
    text.split('`').zip([prose, code].into_iter().cycle()).map(|(part, convert)| convert(part)).collect()
}
