//! Expands a `--set` key that names no table, such as `work`, `pause` or `guard`, into the keys that it stands for.

use locklab_history::ClientStep;
use locklab_i18n::tr;
use toml_edit::{Array, DocumentMut, Item};

use crate::config::{spelling, words};
use crate::parse::table_of_key;
use crate::stated::{client_names, elements};
use crate::{FaultType, SetError, main_work};

/// Returns the full keys with their values. The key of a lock parameter, and any other key, stands for itself.
pub(crate) fn expand(document: &DocumentMut, key: &str, value: &str) -> Result<Vec<(String, String)>, SetError> {
    let with_value = |key: String| (key, value.to_owned());
    let is_lock_key = document.get("lock").is_some_and(|lock| lock.get(key).is_some())
        || locklab_locks::all_specs()
            .iter()
            .any(|lock| lock.parameters.iter().any(|parameter| *parameter.name == *key));
    let settings: Vec<(String, String)> = match table_of_key(key) {
        // A client's own `wait` takes precedence over that of the lock.
        _ if key == "wait" => {
            let clients = elements(document, "client").zip(client_names(document));
            let own = clients.filter(|(client, _)| client.get(key).is_some()).map(|(_, name)| format!("{name}.{key}"));
            let mut keys = Vec::from_iter(own);
            if keys.is_empty() || is_lock_key || !value.is_empty() {
                keys.push(format!("lock.{key}"));
            }
            keys.into_iter().map(with_value).collect()
        }
        // So does the `ttl=` of a step.
        _ if key == "ttl" && !value.is_empty() => {
            let clients = elements(document, "client").zip(client_names(document));
            let steps = clients.filter_map(|(client, name)| ttl_of_steps(client, &name, value));
            steps.chain([with_value(key.to_owned())]).collect()
        }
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

/// Sets each `ttl=` in a client's steps, if there is one.
fn ttl_of_steps(client: &Item, name: &str, value: &str) -> Option<(String, String)> {
    let option = format!("ttl={}", value.trim_matches(['"', '\'']));
    let is_ttl = |word: &str| word.split_once('=').is_some_and(|(name, _)| spelling(name, ["ttl"]) == "ttl");
    let listed = listed_steps(client)?;
    let mut steps: Vec<Vec<&str>> = listed.iter().map(|step| step.as_str().map(words)).collect::<Option<_>>()?;
    if !steps.iter().flatten().any(|word| is_ttl(word)) {
        return None;
    }
    for word in steps.iter_mut().flatten().filter(|word| is_ttl(word)) {
        *word = &option;
    }
    Some((format!("{name}.steps"), Array::from_iter(steps.iter().map(|step| step.join(" "))).to_string()))
}

fn listed_steps(client: &Item) -> Option<Array> {
    let listed = client.get("steps")?.as_value()?;
    Some(listed.as_array().cloned().unwrap_or_else(|| Array::from_iter([listed.clone()])))
}

/// Sets a client's `work` or, if it lists its steps, its [main work](main_work). A client without a duration has none.
fn work(client: &Item, name: &str, value: &str) -> Option<(String, String)> {
    let Some(mut steps) = listed_steps(client) else {
        return Some((format!("{name}.work"), value.to_owned()));
    };
    let (main, _) = main_work(&Vec::from_iter(steps.iter().map(|step| outline(step.as_str().unwrap_or_default()))))?;
    steps.replace(main, value.trim_matches('"'));
    steps.decor_mut().clear();
    Some((format!("{name}.steps"), steps.to_string()))
}

/// Reads as much of a step as [`main_work`] needs, because the file need not be valid. Any other action is a call.
fn outline(step: &str) -> ClientStep {
    match spelling(step.split_whitespace().next().unwrap_or_default(), ["lock", "unlock"]) {
        "lock" => ClientStep::lock(0),
        "unlock" => ClientStep::unlock(0),
        _ => step.parse().map_or(ClientStep::CALL, ClientStep::Work),
    }
}
