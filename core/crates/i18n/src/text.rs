//! Localized strings.

use serde::{Deserialize, Serialize};

use super::Language;
use crate::msg;

/// A message in English and Chinese.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Text {
    en: Box<str>,
    zh: Box<str>,
}

impl Text {
    /// Creates a text from its two translations.
    pub fn new(en: impl Into<String>, zh: impl Into<String>) -> Text {
        Text { en: en.into().into_boxed_str(), zh: zh.into().into_boxed_str() }
    }

    /// Builds a text by calling `render` once for each language.
    pub fn from_fn(mut render: impl FnMut(Language) -> String) -> Text {
        Text::new(render(Language::English), render(Language::Chinese))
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

    /// Makes a clause the start of a sentence.
    pub fn capitalized(&self) -> Text {
        let mut english = self.english().to_owned();
        if let Some(first) = english.get_mut(..1) {
            first.make_ascii_uppercase();
        }
        Text::new(english, self.chinese())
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

/// Converts `[english, chinese]`, such as the two versions of an embedded document.
impl From<[&str; 2]> for Text {
    fn from([en, zh]: [&str; 2]) -> Text {
        Text::new(en, zh)
    }
}
