//! Expands a `--set` key that names no table, such as `work`, `pause` or `guard`, into the keys that it stands for.

use locklab_history::time::Span;
use locklab_i18n::tr;
use toml_edit::{Array, DocumentMut, Item};

use crate::parse::table_of_key;
use crate::stated::{client_names, elements};
use crate::{FaultType, SetError};

/// Returns the full keys with their values. The key of a lock parameter, and any other key, stands for itself.
pub(crate) fn expand(document: &DocumentMut, key: &str, value: &str) -> Result<Vec<(String, String)>, SetError> {
    let with_value = |key: String| (key, value.to_owned());
    let is_lock_key = document.get("lock").is_some_and(|lock| lock.get(key).is_some())
        || locklab_locks::all_specs()
            .iter()
            .any(|lock| lock.parameters.iter().any(|parameter| *parameter.name == *key));
    let settings: Vec<(String, String)> = match table_of_key(key) {
        _ if is_lock_key => vec![with_value(key.to_owned())],
        Some("client") if key == "work" => {
            let clients = elements(document, "client").zip(client_names(document));
            clients.filter_map(|(client, name)| work(client, &name, value)).collect()
        }
        Some("client") => client_names(document).iter().map(|name| with_value(format!("{name}.{key}"))).collect(),
        Some(table) => vec![with_value(format!("{table}.{key}"))],
        None if FaultType::ALL.iter().any(|fault| fault.key() == key) => {
            let faults = elements(document, "fault").zip(1..).filter(|(fault, _)| fault.get(key).is_some());
            faults.map(|(fault, number)| with_value(format!("fault.{number}.{}", size_key(fault)))).collect()
        }
        None => vec![with_value(key.to_owned())],
    };
    if settings.is_empty() {
        return Err(SetError {
            message: tr!("the scenario has no {key} to change", key),
            hint: Some(tr!("`locklab explain SCENARIO` shows a built-in scenario; add faults and steps in a file")),
        });
    }
    Ok(settings)
}

/// Returns the key that says how large a fault is.
fn size_key(fault: &Item) -> &'static str {
    ["by", "jump", "restart_after", "after"].into_iter().find(|key| fault.get(key).is_some()).unwrap_or("for")
}

/// Sets a client's `work` or, if it lists its steps, the longest duration between its first and last action.
fn work(client: &Item, name: &str, value: &str) -> Option<(String, String)> {
    let Some(steps) = client.get("steps").and_then(Item::as_array) else {
        return Some((format!("{name}.work"), value.to_owned()));
    };
    let durations: Vec<Option<Span>> = steps.iter().map(|step| step.as_str()?.parse().ok()).collect();
    let active = durations.iter().position(Option::is_none)?..durations.iter().rposition(Option::is_none)?;
    let longest = active.filter(|index| durations[*index].is_some()).max_by_key(|index| durations[*index])?;
    let mut steps: Array = steps.clone();
    steps.replace(longest, value.trim_matches('"'));
    steps.decor_mut().clear();
    Some((format!("{name}.steps"), steps.to_string()))
}
