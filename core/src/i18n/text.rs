//! Localized strings.

use serde::{Deserialize, Serialize};

use super::{Language, Localize};

/// A message in English and Chinese.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Text {
    en: String,
    zh: String,
}

impl Text {
    /// Creates a text from its two translations.
    pub fn new(en: impl Into<String>, zh: impl Into<String>) -> Text {
        Text { en: en.into(), zh: zh.into() }
    }

    /// Builds a text by calling `render` once for each language.
    pub fn from_fn(mut render: impl FnMut(Language) -> String) -> Text {
        Text { en: render(Language::English), zh: render(Language::Chinese) }
    }

    /// Implements [`tr!`](crate::tr). `template` is a function pointer so that it cannot capture an unlocalized value.
    #[doc(hidden)]
    pub fn format<const N: usize>(args: [&dyn Localize; N], template: fn(Language, &[String; N]) -> String) -> Text {
        Text::from_fn(|language| template(language, &args.map(|arg| arg.localize(language))))
    }

    /// Creates a text that needs no translation, such as an identifier.
    pub fn same(text: impl Into<String>) -> Text {
        let en = text.into();
        Text { zh: en.clone(), en }
    }

    /// Joins names with each language's list separator: `A, B, C`, `A、B、C`.
    pub fn list<N: AsRef<str>>(names: impl IntoIterator<Item = N>) -> Text {
        let names: Vec<N> = names.into_iter().collect();
        let join = |separator: &str| names.iter().map(AsRef::as_ref).collect::<Vec<&str>>().join(separator);
        Text::new(join(", "), join("、"))
    }

    /// Joins clauses with each language's comma.
    pub fn join_clauses(parts: impl IntoIterator<Item = Text>) -> Text {
        let (en, zh): (Vec<String>, Vec<String>) = parts.into_iter().map(|Text { en, zh }| (en, zh)).unzip();
        Text::new(en.join(", "), zh.join("，"))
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

/// Converts `[english, chinese]`.
impl From<[&str; 2]> for Text {
    fn from([en, zh]: [&str; 2]) -> Text {
        Text::new(en, zh)
    }
}
