//! Groups keys into families, such as `order:*`.
//!
//! A part of a key that looks like an id becomes `*`. So does a part that takes many values, such as a user name.

use std::collections::{BTreeMap, BTreeSet};

/// A colon separates the parts of a key. A space comes before a hash field or set member that is a lock: `locks job`.
const SEPARATORS: [char; 2] = [':', ' '];

/// The number of values that a part can take before it becomes `*`. The first part of a key can take more.
const MAX_VALUES: usize = 16;
const MAX_FIRST_VALUES: usize = 64;

/// The limit on the remembered prefixes. Beyond it, the rest of a new key becomes `*`.
const MAX_PREFIXES: usize = 2_000;

/// A word of this length is an id if it is hexadecimal, or has several digits.
const MIN_ID_BYTES: usize = 8;

/// After an id and a hyphen, a hexadecimal word of this length continues the id, as the groups of a UUID do.
const MIN_UUID_GROUP_BYTES: usize = 4;

/// Digits after at least this many letters are an id, as in `user7`. After fewer, they belong to a name such as `ec2`.
const MIN_STEM_LETTERS: usize = 3;

/// The parts of the keys seen so far.
#[derive(Debug, Default)]
pub(super) struct Names {
    /// The values that have followed each prefix.
    values: BTreeMap<String, BTreeSet<String>>,
}

impl Names {
    /// Returns the family of a key. An earlier result can be passed again: `user:ann` may have become `user:*` since.
    pub fn family(&mut self, key: &str) -> String {
        let mut name = String::new();
        for piece in key.split_inclusive(SEPARATORS) {
            let text = piece.trim_end_matches(SEPARATORS);
            let part = without_ids(text);
            if !self.values.contains_key(&name) {
                if self.values.len() >= MAX_PREFIXES {
                    return name + "*";
                }
                self.values.insert(name.clone(), BTreeSet::new());
            }
            let limit = if name.is_empty() { MAX_FIRST_VALUES } else { MAX_VALUES };
            let values = self.values.get_mut(&name).expect("the prefix has been added");
            // One value beyond the limit is kept, which marks the part as `*` from then on.
            if values.len() <= limit && !values.contains(&part) {
                values.insert(part.clone());
            }
            name += if values.len() > limit { "*" } else { &part };
            name += &piece[text.len()..];
        }
        name
    }
}

/// Replaces each run of words that look like numbers, hashes or parts of a UUID with `*`.
pub(super) fn without_ids(text: &str) -> String {
    let mut result = String::new();
    for piece in text.split_inclusive(|char: char| !char.is_alphanumeric()) {
        let word = piece.trim_end_matches(|char: char| !char.is_alphanumeric());
        let separator = &piece[word.len()..];
        let follows_id = result.ends_with("*-");
        if let Some(stem) = numbered_stem(word) {
            result += stem;
            result.push('*');
        } else if !is_id(word, follows_id) {
            result += word;
        } else if follows_id {
            // Removing the hyphen makes this word a part of the previous `*`.
            result.pop();
        } else {
            result.push('*');
        }
        result += separator;
    }
    result
}

/// Returns the letters of a word such as `user7`, unless the word is hexadecimal.
fn numbered_stem(word: &str) -> Option<&str> {
    let stem = word.trim_end_matches(|char: char| char.is_ascii_digit());
    let is_name = stem.chars().all(char::is_alphabetic) && !stem.bytes().all(|byte| byte.is_ascii_hexdigit());
    (is_name && (MIN_STEM_LETTERS..word.len()).contains(&stem.len())).then_some(stem)
}

/// Returns whether a word is a hash, a number or random text. A word with one digit, such as `s3`, is not random.
fn is_id(word: &str, follows_id: bool) -> bool {
    let digits = word.bytes().filter(u8::is_ascii_digit).count();
    let min_hex_bytes = if follows_id { MIN_UUID_GROUP_BYTES } else { MIN_ID_BYTES };
    let is_hex = word.len() >= min_hex_bytes && word.bytes().all(|byte| byte.is_ascii_hexdigit());
    let is_number = digits > 0 && digits == word.len();
    let is_random_text = word.len() >= MIN_ID_BYTES && digits > 1;
    is_hex || is_number || is_random_text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_become_wildcards_and_words_stay() {
        for (key, family) in [
            ("lock:order:123", "lock:order:*"),
            ("job-0a1b2c3d-abcd-4e5f-8a9b-0c1d2e3f4a5b.lock", "job-*.lock"),
            ("{sku_77}:s3:v2", "{sku_*}:s3:v2"),
            ("SyncUser7:SyncUser1234", "SyncUser*:SyncUser*"),
            ("锁:库存", "锁:库存"),
        ] {
            assert_eq!(Names::default().family(key), family);
        }
    }

    #[test]
    fn a_part_with_many_values_absorbs_its_earlier_families() {
        let mut names = Names::default();
        let families: Vec<String> = ('a'..='z').map(|name| names.family(&format!("user:{name}:lock"))).collect();
        assert_eq!([&families[0], &families[25]], ["user:a:lock", "user:*:lock"]);
        assert_eq!(names.family(&families[0]), families[25]);
    }
}
