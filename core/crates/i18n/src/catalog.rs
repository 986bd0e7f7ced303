//! Gettext catalogs.

use polib::po_file::{self, POParseOptions};

/// The Chinese translations of a crate's messages, keyed by their English text.
pub struct Catalog(polib::catalog::Catalog);

impl Catalog {
    /// Parses a PO file.
    ///
    /// # Panics
    /// Panics if the file is invalid. Catalogs are embedded at compile time and checked by the tests.
    pub fn parse(file: &str) -> Catalog {
        let options = POParseOptions { message_body_only: true, translated_only: true, ..POParseOptions::default() };
        Catalog(po_file::parse_from_reader_with_option(file.as_bytes(), &options).expect("the catalog is valid"))
    }

    /// Returns the translation of a message, or the English text if it has none yet.
    pub fn translate<'a>(&'a self, context: Option<&str>, english: &'a str) -> &'a str {
        self.0.find_message(context, english, None).and_then(|message| message.msgstr().ok()).unwrap_or(english)
    }

    /// Returns the translation of a message with two English forms. Chinese has one form for every count.
    pub(super) fn translate_plural(&self, singular: &str, plural: &str) -> Option<&str> {
        Some(self.0.find_message(None, singular, Some(plural))?.msgstr_plural().ok()?.first()?)
    }

    /// Returns the English text of every translated message.
    pub fn messages(&self) -> impl Iterator<Item = &str> {
        self.0.messages().map(|message| message.msgid())
    }
}

/// Embeds a crate's `locales/zh.po` for [`tr!`](crate::tr) and [`msg!`](crate::msg). Call it in the crate root.
#[doc(hidden)]
#[macro_export]
macro_rules! translations {
    () => {
        fn translations() -> &'static $crate::Catalog {
            const FILE: &str = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/locales/zh.po"));
            static CATALOG: std::sync::OnceLock<$crate::Catalog> = std::sync::OnceLock::new();
            CATALOG.get_or_init(|| $crate::Catalog::parse(FILE))
        }
    };
}
