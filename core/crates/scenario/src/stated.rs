//! Distinguishes the values that a scenario file sets explicitly from defaults.

use toml_edit::{DocumentMut, Item};

/// The keys that a scenario file contains.
#[derive(Clone, Debug)]
pub struct StatedKeys(DocumentMut);

impl StatedKeys {
    /// Reads the text of a file. Text that is not TOML has no keys.
    pub fn new(text: &str) -> StatedKeys {
        StatedKeys(text.parse().unwrap_or_default())
    }

    /// Returns whether `[table]`, or any `[[table]]`, has this key.
    pub fn contains(&self, table: &str, key: &str) -> bool {
        let mut tables = self.0.get(table).into_iter().chain(elements(&self.0, table));
        tables.any(|table: &Item| table.get(key).is_some())
    }
}

/// Iterates over an array that is written either as `[[name]]` tables or inline.
pub(super) fn elements<'d>(document: &'d DocumentMut, name: &str) -> impl Iterator<Item = &'d Item> {
    (0_usize..).map_while(move |index| document.get(name)?.get(index))
}

pub(super) fn client_names(document: &DocumentMut) -> Vec<String> {
    elements(document, "client")
        .map(|client| client.get("name").and_then(Item::as_str).unwrap_or("").to_owned())
        .collect()
}
