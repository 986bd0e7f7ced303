//! The rules of lock keys. A key must say which requests share it, so a placeholder that could mean two things is an
//! error.

use std::collections::BTreeSet;

use locklab_history::CellId;
use locklab_history::wire::hash_tag;
use locklab_i18n::{Text, did_you_mean, tr};
use locklab_locks::LookAlike;

use super::limits::{MAX_EXPANDED_KEYS, MAX_KEY_CHARS, MAX_KEYS, MAX_LOCKS};
use super::name::{is_valid_name, length_rule};
use crate::config::{Place, Problem, backslash_hint, excerpt};
use crate::resources::cells;
use crate::{ClientSettings, KeyTemplate, Placeholder, ResourceSettings, Scenario};

/// Checks the text of a key.
pub(crate) fn key(text: &str, resources: &[ResourceSettings]) -> Option<Problem> {
    let invalid = Problem::at_value("key", tr!("invalid key \"{given}\"", given = excerpt(text)));
    if let Some(rule) = broken_rule(text) {
        let hint = text.contains(char::is_control).then(backslash_hint);
        return Some(Problem { hint, ..invalid.allowed(rule) });
    }
    let Some(key) = KeyTemplate::parse(text).filter(has_valid_braces) else {
        let rule =
            tr!("braces around a placeholder such as `{{cell}}`, and at most one hash tag, written `{{{{tag}}}}`");
        return Some(invalid.allowed(rule));
    };
    key.placeholders().find_map(|it| placeholder(it, resources)).or_else(|| false_placeholder(&key, resources))
}

/// Checks for constant text that is meant as a placeholder. `${client}` is not constant, and so does no harm.
fn false_placeholder(key: &KeyTemplate, resources: &[ResourceSettings]) -> Option<Problem> {
    let constant = key.constant_text();
    let doubled = Placeholder::RESERVED.into_iter().find(|it| constant.to_ascii_lowercase().contains(&it.to_string()));
    let hint = match doubled {
        Some(single) => did_you_mean(&single.to_string()),
        None => tr!(
            "`{found}` would be the same for all requests; write a placeholder, or for the literal text a backslash, as in {example}",
            found = excerpt(&constant[LookAlike::marked_word(&constant)?]),
            example = r"'lock:\[id]'"
        ),
    };
    let problem = Problem::at_value("key", tr!("the lock key has text that only looks like a placeholder"));
    Some(problem.allowed(known_placeholders(resources)).hint(hint))
}

fn known_placeholders(resources: &[ResourceSettings]) -> Text {
    let of_cells = cells(resources).map(|(name, _)| Placeholder::Cell(name.clone()));
    Text::list(of_cells.chain(Placeholder::RESERVED).map(|known| known.to_string()))
}

/// Checks the list `keys`.
pub(crate) fn list(keys: &[&str], resources: &[ResourceSettings]) -> Vec<Problem> {
    let mut problems = Vec::new();
    if !(1..=MAX_KEYS).contains(&keys.len()) {
        let allowed = tr!("1 to {max}", max = MAX_KEYS.to_string());
        problems.push(Problem::at_key("keys", tr!("invalid number of keys")).allowed(allowed));
    }
    for (index, name) in keys.iter().enumerate().take(MAX_KEYS) {
        let place = Place::Item("keys", index);
        if let Some(problem) = key(name, resources) {
            problems.push(problem.at(place));
        } else if keys[..index].contains(name) {
            problems.push(Problem::new(tr!("duplicate key \"{given}\"", given = excerpt(name))).at(place));
        }
    }
    problems
}

/// Checks the number of keys that the placeholders give.
pub(crate) fn expanded_count(count: usize) -> Option<Problem> {
    (count > MAX_EXPANDED_KEYS).then(|| {
        Problem::at_key("lock", tr!("the clients have too many different lock keys"))
            .allowed(tr!("at most {max}", max = MAX_EXPANDED_KEYS.to_string()))
    })
}

/// Checks that no two keys are the same only by a coincidence of names.
pub(crate) fn distinct_meanings(scenario: &Scenario) -> Option<Problem> {
    let [one, other] = scenario.coinciding_keys()?.map(|key| excerpt(&key.to_string()));
    let problem =
        Problem::at_key("lock", tr!("the lock keys `{one}` and `{other}` would have the same text", one, other));
    Some(problem.hint(tr!("give one a prefix if they are different locks, or else write them alike")))
}

/// Returns the cell that `{cell}` means for a client that does not state its `cell`: the only one that it uses.
pub(crate) fn own_cell(client: &ClientSettings, resources: &[ResourceSettings]) -> Option<CellId> {
    match Vec::from_iter(BTreeSet::from_iter(client.cells()))[..] {
        [only] => Some(only),
        [] if resources.len() == 1 => Some(client.cell),
        _ => None,
    }
}

/// Reports a client that needs an [`own_cell`] and has none.
pub(crate) fn no_own_cell(client: &ClientSettings, resources: &[ResourceSettings]) -> Problem {
    let first = client.cells().min().unwrap_or_default();
    let name = cells(resources).nth(first.0.into()).map_or("", |(name, _)| name);
    Problem::new(tr!("the lock key has `{{cell}}`, but this client has no single cell of its own"))
        .hint(tr!("name a cell in the key, as in `{{{name}}}`, or give the client `cell = \"{name}\"`", name))
}

/// Checks the number of locks of a client whose `keys` may differ in each of its runs.
pub(crate) fn count_in_all_runs(client: &ClientSettings, keys: &[KeyTemplate]) -> Option<Problem> {
    let spare = MAX_LOCKS.saturating_sub(client.locks.len());
    let max = 1 + spare.checked_div(client.slots_per_run(keys).len())?;
    (client.runs as usize > max).then(|| {
        Problem::at_key("runs", tr!("too many runs for a lock key with `{{operation}}`, which differs in each run"))
            .allowed(tr!("at most {max}", max = max.to_string()))
    })
}

/// Returns the first rule for its length and characters that a key breaks.
fn broken_rule(text: &str) -> Option<Text> {
    if !(1..=MAX_KEY_CHARS).contains(&text.chars().count()) {
        return Some(length_rule(MAX_KEY_CHARS));
    }
    text.chars().find_map(|letter| match letter {
        '"' | '\'' => Some(tr!("a key without quotes")),
        _ if letter.is_control() => Some(tr!("a key without control characters")),
        _ => letter.is_whitespace().then(|| tr!("a key without spaces")),
    })
}

fn has_valid_braces(key: &KeyTemplate) -> bool {
    let mut plain = key.expand(|_| "name");
    if hash_tag(plain.as_bytes()).is_some() {
        plain = plain.replacen('{', "", 1).replacen('}', "", 1);
    }
    !plain.contains(['{', '}'])
}

fn placeholder(placeholder: &Placeholder, resources: &[ResourceSettings]) -> Option<Problem> {
    let names_cell = cells(resources).any(|(name, _)| **name == *placeholder.name());
    let given = excerpt(&placeholder.to_string());
    match (placeholder, names_cell) {
        (Placeholder::Cell(name), false) => {
            let problem = Problem::at_value("key", tr!("unknown placeholder `{given}` in the lock key", given));
            Some(problem.allowed(known_placeholders(resources)).hint(tr!(
                "if requests with a different `{typed}` share the data, as users share a stock, write `{{client}}`; if each `{typed}` has data of its own, give that resource `name = \"{name}\"` and write `{{{name}}}`. The Redis hash tag `{{{{{typed}}}}}` would be one key for all requests",
                typed = excerpt(name),
                name = Some(name.replace('.', "_")).filter(|name| is_valid_name(name)).unwrap_or_else(|| "id".to_owned())
            )))
        }
        (Placeholder::OwnCell | Placeholder::Client | Placeholder::Operation, true) => {
            let problem = Problem::at_value("key", tr!("`{given}` is both a placeholder and a cell's name", given));
            Some(problem.hint(tr!("give the cell another name")))
        }
        _ => None,
    }
}
