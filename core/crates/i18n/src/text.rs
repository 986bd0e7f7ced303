//! Localized strings.

use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};

use serde::{Deserialize, Serialize};

use super::{Draft, Language};
use crate::msg;

/// A message in English and Chinese. Two texts are equal if they read the same.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Text {
    en: Box<str>,
    zh: Box<str>,
    /// The message before its measurements were rounded. Empty if it has none.
    #[serde(skip)]
    drafts: Box<[(Language, Draft)]>,
}

impl Text {
    /// Creates a text from its two translations.
    pub fn new(en: impl Into<String>, zh: impl Into<String>) -> Text {
        Text { en: en.into().into_boxed_str(), zh: zh.into().into_boxed_str(), drafts: Box::default() }
    }

    /// Builds a text by calling `render` once for each language.
    pub fn from_fn(mut render: impl FnMut(Language) -> String) -> Text {
        Text::new(render(Language::English), render(Language::Chinese))
    }

    /// Builds a text from its draft in each language.
    pub(crate) fn from_drafts(write: impl Fn(Language) -> Draft) -> Text {
        let mut drafts = Vec::new();
        let text = Text::from_fn(|language| {
            let draft = write(language);
            let finished = draft.finish(language);
            drafts.extend(draft.has_measurements().then_some((language, draft)));
            finished
        });
        Text { drafts: drafts.into(), ..text }
    }

    pub(crate) fn draft(&self, language: Language) -> Option<&Draft> {
        self.drafts.iter().find(|(own, _)| *own == language).map(|(_, draft)| draft)
    }

    /// Creates a text that needs no translation, such as an identifier.
    pub fn same(text: impl Into<String>) -> Text {
        let text: String = text.into();
        Text::new(text.clone(), text)
    }

    /// Joins names with each language's list separator: `A, B, C`, `A、B、C`.
    pub fn list<N: AsRef<str>>(names: impl IntoIterator<Item = N>) -> Text {
        let names: Vec<N> = names.into_iter().collect();
        let names: Vec<&str> = names.iter().map(AsRef::as_ref).collect();
        Text::from_fn(|language| names.join(msg!("list" => ", ").in_language(language)))
    }

    /// Joins clauses with each language's comma.
    pub fn join_clauses(parts: impl IntoIterator<Item = Text>) -> Text {
        let parts: Vec<Text> = parts.into_iter().collect();
        Text::from_fn(|language| {
            let parts: Vec<&str> = parts.iter().map(|part| part.in_language(language)).collect();
            parts.join(msg!("clauses" => ", ").in_language(language))
        })
    }

    /// Returns the English text.
    pub fn english(&self) -> &str {
        &self.en
    }

    /// Returns the Simplified Chinese text.
    pub fn chinese(&self) -> &str {
        &self.zh
    }

    /// Returns the translation for `language`.
    pub fn in_language(&self, language: Language) -> &str {
        match language {
            Language::English => &self.en,
            Language::Chinese => &self.zh,
        }
    }
}

impl PartialEq for Text {
    fn eq(&self, other: &Text) -> bool {
        (&self.en, &self.zh) == (&other.en, &other.zh)
    }
}

impl Eq for Text {}

impl PartialOrd for Text {
    fn partial_cmp(&self, other: &Text) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Text {
    fn cmp(&self, other: &Text) -> Ordering {
        (&self.en, &self.zh).cmp(&(&other.en, &other.zh))
    }
}

impl Hash for Text {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&self.en, &self.zh).hash(state);
    }
}

impl fmt::Debug for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Text").field("en", &self.en).field("zh", &self.zh).finish()
    }
}

/// Converts `[english, chinese]`, such as the two versions of an embedded document.
impl From<[&str; 2]> for Text {
    fn from([en, zh]: [&str; 2]) -> Text {
        Text::new(en, zh)
    }
}
