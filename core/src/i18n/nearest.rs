//! "Did you mean ...?" suggestions for unknown names.

use crate::i18n::Text;
use crate::tr;

/// Bounds the cost of the edit distance on very long input.
const MOST_LETTERS: usize = 64;

/// Returns the closest plausible match for `input`, ignoring ASCII case.
///
/// A name is plausible if its edit distance is at most a third of the input's length, or if it contains an input of at
/// least three characters.
pub fn nearest<'n>(given: &str, names: impl IntoIterator<Item = &'n str>) -> Option<&'n str> {
    let given = folded(given);
    let letters = given.chars().count();
    // Never allow the entire input to be replaced.
    let far = (letters / 3).max(1).min(letters.saturating_sub(1));
    names
        .into_iter()
        .map(|name| (distance(&given, name), name))
        .filter(|(distance, name)| *distance <= far || (letters >= 3 && name.to_ascii_lowercase().contains(&given)))
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, name)| name)
}

/// Sorts `names` by edit distance from `input`, closest first.
pub fn by_likeness<'n>(given: &str, mut names: Vec<&'n str>) -> Vec<&'n str> {
    let given = folded(given);
    names.sort_by_cached_key(|name| distance(&given, name));
    names
}

/// Returns a hint that suggests the closest name, or lists all names if none is close.
pub fn nearest_or_all(given: &str, names: &[&str]) -> Text {
    match nearest(given, names.iter().copied()) {
        Some(near) => did_you_mean(near),
        None => tr!("expected one of: {all}", "可选值：{all}", all = Text::list(names)),
    }
}

/// Returns a hint that suggests `name`.
pub fn did_you_mean(name: &str) -> Text {
    tr!("did you mean \"{name}\"?", "是不是想写 \"{name}\"？", name)
}

fn folded(given: &str) -> String {
    given.chars().take(MOST_LETTERS).collect::<String>().to_ascii_lowercase()
}

fn distance(folded: &str, name: &str) -> usize {
    strsim::damerau_levenshtein(folded, &name.to_ascii_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    const NAMES: [&str; 4] = ["token-lua", "redlock", "pause", "mutual-exclusion"];

    #[test]
    fn a_slip_of_the_pen_finds_the_name() {
        assert_eq!(nearest("redlok", NAMES), Some("redlock"));
        assert_eq!(nearest("Token_Lua", NAMES), Some("token-lua"));
        assert_eq!(nearest("pasue", NAMES), Some("pause"));
    }

    #[test]
    fn a_part_of_a_name_finds_it() {
        assert_eq!(nearest("exclusion", NAMES), Some("mutual-exclusion"));
    }

    #[test]
    fn nothing_is_suggested_where_nothing_is_near() {
        assert_eq!(nearest("something else entirely", NAMES), None);
        assert_eq!(nearest("x", ["y"]), None);
        assert_eq!(nearest("", NAMES), None);
    }

    #[test]
    fn a_name_without_end_is_compared_by_its_beginning() {
        assert_eq!(nearest(&"x".repeat(1_000_000), NAMES), None);
    }
}
//@ MOST_LETTERS MAX_INPUT_CHARS, given input, letters length, far max_distance, by_likeness sort_by_similarity, nearest_or_all suggest_or_list, distance.folded input, folded normalize, near name, a_slip_of_the_pen_finds_the_name typos_are_matched, a_part_of_a_name_finds_it substrings_are_matched, nothing_is_suggested_where_nothing_is_near unrelated_input_has_no_match, a_name_without_end_is_compared_by_its_beginning long_input_is_truncated
