//! Carries the changes to a scenario over to its source, keeping comments and formatting.
//!
//! This is a three-way merge. The old and the new scenario are both written in the layout of the source, and only the
//! keys in which those differ are changed in it.

mod array;

use toml_edit::{ArrayOfTables, DocumentMut, Item, Table, TableLike};

use super::Scenario;

impl Scenario {
    /// Returns `source`, the text of another scenario, edited so that it describes this one.
    ///
    /// If its layout does not allow that, the result is in the standard form. A line whose comment has lost its place
    /// is quoted at the end.
    pub fn rewrite(&self, source: &str) -> String {
        let standard_form = |text: &str| Scenario::parse(&self.name, text).ok().map(|parsed| parsed.to_toml());
        let (old, wanted) = (Scenario::parse(&self.name, source).ok(), self.to_toml());
        let goal = standard_form(&wanted);
        let merged = old.and_then(|old| self.merges(&old, source).find(|text| standard_form(text) == goal));
        merged.unwrap_or_else(|| with_comments_of(source, wanted))
    }

    /// Iterates over ways to make the change from `old` to this scenario in `source`, the least change first.
    ///
    /// The caller must check the result, which need not even be valid.
    fn merges(&self, old: &Scenario, source: &str) -> impl Iterator<Item = String> {
        [Some(true), Some(false), None].into_iter().filter_map(move |keeps_keys| {
            let mut file: DocumentMut = source.parse().ok()?;
            split_groups(&mut file, self);
            let write = |it: &Scenario| keeps_keys.map_or_else(|| it.to_toml(), |keeps| it.to_toml_like(&file, keeps));
            let (old, new) = (write(old).parse().ok()?, write(self).parse().ok()?);
            Some(with_comments_of(source, merge(file, old, new)))
        })
    }
}

/// Returns `text` with CRLF line ends if `source` has them. `toml_edit` and a browser's text area drop the CR.
pub fn with_line_ends_of(source: &str, text: String) -> String {
    if source.contains("\r\n") { text.replace("\r\n", "\n").replace('\n', "\r\n") } else { text }
}

fn with_comments_of(source: &str, mut text: String) -> String {
    for line in source.lines() {
        if line.find('#').is_some_and(|start| !text.contains(line[start..].trim_end())) {
            text = format!("{}\n# {}\n", text.trim_end(), line.trim_start_matches(['#', ' ']));
        }
    }
    with_line_ends_of(source, text)
}

/// Gives each client of a table with a `count` its own, if they are no longer alike in `scenario`.
fn split_groups(file: &mut DocumentMut, scenario: &Scenario) {
    let Some(Item::ArrayOfTables(tables)) = file.get_mut("client") else { return };
    let (groups, mut start) = (scenario.client_groups(), 0);
    for table in std::mem::take(tables) {
        let count = table.get("count").and_then(Item::as_integer).map_or(1, |count| count as usize);
        let members = scenario.clients.get(start..start + count).unwrap_or_default();
        let is_group = groups.iter().any(|(_, group)| group.contains(&start) && group.end >= start + count);
        start += count;
        if is_group || members.len() < 2 {
            tables.push(table);
            continue;
        }
        for (index, client) in members.iter().enumerate() {
            let mut own = if index == 0 { table.clone() } else { without_position(&table) };
            own.remove("count");
            super::set::assign(&mut own, "name", (*client.name).into());
            tables.push(own);
        }
    }
}

/// A table that is built anew has no position, and so follows its neighbor.
fn without_position(table: &Table) -> Table {
    table.iter().map(|(key, item)| (key, item.clone())).collect()
}

fn merge(mut source: DocumentMut, mut old: DocumentMut, mut new: DocumentMut) -> String {
    let mut appended = DocumentMut::new();
    for key in keys(old.as_table(), new.as_table()) {
        let [before, after] = [&mut old, &mut new].map(|document| document.remove(&key).unwrap_or_default());
        if let Some(Item::ArrayOfTables(own)) = source.get_mut(&key)
            && add_or_remove_tables(own, &tables(&before), &tables(&after))
        {
            continue;
        }
        let mut targets = source.get_mut(&key).map(tables_mut).unwrap_or_default();
        if before.is_value() || after.is_value() {
            if after.is_none() {
                source.remove(&key);
            } else if let Some(value) = after.as_value().filter(|_| text(&before) != text(&after)) {
                super::set::assign(source.as_table_mut(), &key, value.clone());
            }
        } else if let ([target], [before], []) = (&mut targets[..], &tables(&before)[..], &tables(&after)[..])
            && target.len() > before.len()
        {
            // The table also states defaults.
            merge_table(*target, before, &Table::new());
        } else if !targets.is_empty() && targets.len() == tables(&after).len() {
            let empty = Table::new();
            for (index, (target, after)) in targets.iter_mut().zip(tables(&after)).enumerate() {
                merge_table(*target, tables(&before).get(index).unwrap_or(&&empty), after);
            }
        } else if text(&before) != text(&after) {
            source.remove(&key);
            appended.insert(&key, after);
        }
    }
    format!("{source}{appended}")
}

/// Makes the change from `old` to `new` if that only appends tables or removes one. Returns whether it has.
fn add_or_remove_tables(target: &mut ArrayOfTables, old: &[&Table], new: &[&Table]) -> bool {
    let texts = |tables: &[&Table]| Vec::from_iter(tables.iter().map(|table| table.to_string()));
    let (old_texts, new_texts) = (texts(old), texts(new));
    let kept = old_texts.iter().zip(&new_texts).take_while(|(old, new)| old == new).count();
    if target.len() != old.len() || old.len() == new.len() {
        return false;
    }
    if kept == old.len() {
        target.extend(new[kept..].iter().map(|table| without_position(table)));
        return true;
    }
    let is_removal = old_texts[kept + 1..] == new_texts[kept..];
    if is_removal {
        target.remove(kept);
    }
    is_removal
}

fn merge_table(target: &mut dyn TableLike, old: &Table, new: &Table) {
    // The comments of a removed key go to the next new one, as when `steps` replaces `work`.
    let mut orphaned = None;
    for key in keys(old, new) {
        if old.get(&key).map(text) == new.get(&key).map(text) {
            continue;
        }
        let Some(value) = new.get(&key).and_then(Item::as_value) else {
            let above = target.key(&key).and_then(|key| key.leaf_decor().prefix().cloned());
            orphaned = above.zip(target.remove(&key).and_then(|item| Some(item.as_value()?.decor().clone())));
            continue;
        };
        if let (Some(own), Some(old), Some(new)) = (
            target.get_mut(&key).and_then(Item::as_array_mut),
            old.get(&key).and_then(Item::as_array),
            value.as_array(),
        ) && own.len() == old.len()
        {
            array::merge(own, old, new);
            continue;
        }
        let mut value = value.clone();
        let comments = if target.contains_key(&key) { None } else { orphaned.take() };
        if let Some((_, beside)) = &comments {
            *value.decor_mut() = beside.clone();
        }
        super::set::assign(target, &key, value);
        if let (Some((above, _)), Some(mut key)) = (comments, target.key_mut(&key)) {
            key.leaf_decor_mut().set_prefix(above);
        }
    }
}

/// Returns the keys of `old`, and then those that only `new` has.
fn keys(old: &Table, new: &Table) -> Vec<String> {
    old.iter().chain(new.iter().filter(|(key, _)| !old.contains_key(key))).map(|(key, _)| key.to_owned()).collect()
}

fn text(item: &Item) -> Option<String> {
    item.clone().into_value().ok().map(|value| value.to_string())
}

fn tables(item: &Item) -> Vec<&Table> {
    item.as_array_of_tables().into_iter().flatten().chain(item.as_table()).collect()
}

fn tables_mut(item: &mut Item) -> Vec<&mut dyn TableLike> {
    match item {
        Item::ArrayOfTables(tables) => tables.iter_mut().map(|table| table as &mut dyn TableLike).collect(),
        Item::Value(toml_edit::Value::Array(values)) => {
            values.iter_mut().filter_map(|value| Some(value.as_inline_table_mut()? as &mut dyn TableLike)).collect()
        }
        other => other.as_table_like_mut().into_iter().collect(),
    }
}
