//! "Did you mean ...?" suggestions for unknown names.

use crate::{Text, tr};

/// Bounds the cost of the edit distance on very long input.
const MAX_INPUT_CHARS: usize = 64;

/// Returns the closest plausible match for `input`, ignoring ASCII case.
///
/// A name is plausible if its edit distance is at most a third of the input's length, or if it contains an input of at
/// least three characters.
pub fn nearest<'n>(input: &str, names: impl IntoIterator<Item = &'n str>) -> Option<&'n str> {
    let input = normalize(input);
    let length = input.chars().count();
    // Never allow the entire input to be replaced.
    let max_distance = (length / 3).max(1).min(length.saturating_sub(1));
    names
        .into_iter()
        .map(|name| (distance(&input, name), name))
        .filter(|(distance, name)| {
            *distance <= max_distance || (length >= 3 && name.to_ascii_lowercase().contains(&input))
        })
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, name)| name)
}

/// Sorts `names` by edit distance from `input`, closest first.
pub fn sort_by_similarity<'n>(input: &str, mut names: Vec<&'n str>) -> Vec<&'n str> {
    let input = normalize(input);
    names.sort_by_cached_key(|name| distance(&input, name));
    names
}

/// Returns a hint that suggests the closest name, or lists all names if none is close.
pub fn suggest_or_list(input: &str, names: &[&str]) -> Text {
    match nearest(input, names.iter().copied()) {
        Some(name) => did_you_mean(name),
        None => tr!("expected one of: {all}", all = Text::list(names)),
    }
}

/// Returns a hint that suggests `name`.
pub fn did_you_mean(name: &str) -> Text {
    tr!("did you mean \"{name}\"?", name)
}

fn normalize(input: &str) -> String {
    input.chars().take(MAX_INPUT_CHARS).collect::<String>().to_ascii_lowercase()
}

fn distance(input: &str, name: &str) -> usize {
    strsim::damerau_levenshtein(input, &name.to_ascii_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    const NAMES: [&str; 4] = ["token-lua", "redlock", "pause", "mutual-exclusion"];

    #[test]
    fn typos_are_matched() {
        assert_eq!(nearest("redlok", NAMES), Some("redlock"));
        assert_eq!(nearest("Token_Lua", NAMES), Some("token-lua"));
        assert_eq!(nearest("pasue", NAMES), Some("pause"));
    }

    #[test]
    fn substrings_are_matched() {
        assert_eq!(nearest("exclusion", NAMES), Some("mutual-exclusion"));
    }

    #[test]
    fn unrelated_input_has_no_match() {
        assert_eq!(nearest("something else entirely", NAMES), None);
        assert_eq!(nearest("x", ["y"]), None);
        assert_eq!(nearest("", NAMES), None);
    }

    #[test]
    fn long_input_is_truncated() {
        assert_eq!(nearest(&"x".repeat(1_000_000), NAMES), None);
    }
}
