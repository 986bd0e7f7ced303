//! Turns the contents before and after a run into an [`Item`] for each row, key, call and answer that it changed.
//!
//! An item belongs to a [`Subject`], such as its table, and has a *cell* for each changed value, such as a column.

use std::collections::{BTreeMap, BTreeSet};

use super::contents::{ApiCall, Contents, RedisEntry, Stored, TableRows};
use super::ignore::Ignore;
use super::item::{ANSWERS, Changes, Item, ItemFate, NULL, Segment, Subject, SubjectSource, Values, parse_container};
use crate::actor::Actor;
use crate::trace::Answer;

/// Returns what changed from `before` to `after`, without what `ignore` lists.
pub fn between(before: &Contents, after: &Contents, ignore: &mut Ignore) -> Changes {
    let mut items = Vec::new();
    for table in &after.tables {
        let old = before.tables.iter().find(|old| old.name == table.name);
        items.extend(changed_rows(old.map_or(&[], |old| &old.rows), table, ignore));
    }
    items.extend(changed_keys(&before.entries, &after.entries, ignore));
    // Calls with the same idempotency key count once.
    let mut seen = BTreeSet::new();
    let is_first =
        |call: &&ApiCall| call.idempotency_key.as_ref().is_none_or(|key| seen.insert((call.service, key.clone())));
    items.extend(after.calls.iter().filter(is_first).map(call_item));
    items.extend(Actor::BOTH.into_iter().filter_map(|actor| Some(answer_item(actor, after.answers[actor].as_ref()?))));
    items.extend(after.state.as_deref().map(state_item));
    items.retain_mut(|item| ignore.strip(item));
    Changes { from: before.time, until: after.time, items }
}

/// Builds the item for a row or key with these `old` and `new` values. `None` means that it did not exist.
fn item(subject: &Subject, id: Option<String>, old: Option<Values>, new: Option<Values>) -> Item {
    let (fate, cells) = match (old, new) {
        (_, None) => (ItemFate::Deleted, Vec::new()),
        (None, Some(new)) => (ItemFate::Created, new.since(Values::default())),
        (Some(old), Some(new)) => (ItemFate::Updated, new.since(old)),
    };
    let cells = cells.into_iter().filter(|cell| cell.old != cell.new).collect();
    Item { subject: subject.clone(), id, fate, expires: false, cells }
}

/// Returns an item for each changed row. An old and a new row with the same primary key are paired as an update. In a
/// table without a primary key, the most similar rows are paired.
fn changed_rows(old_rows: &[String], table: &TableRows, ignore: &mut Ignore) -> Vec<Item> {
    let subject = Subject { source: SubjectSource::Table, name: table.name.clone() };
    let is_ignored: Vec<bool> =
        table.columns.iter().map(|column| ignore.matches(&subject.field(&[Segment::Name(column.clone())]))).collect();
    let is_key_ignored = table.primary_key.iter().any(|index| is_ignored[*index]);
    let primary_key = |row: &str| {
        let values: Vec<&str> = row.split('\t').collect();
        let parts: Option<Vec<&str>> = table.primary_key.iter().map(|index| values.get(*index).copied()).collect();
        parts.filter(|parts| !parts.is_empty()).map(|parts| parts.join("\t"))
    };
    // The new rows by primary key, or all under `None` if there is no key. Those that stay unpaired are inserts.
    let mut added: BTreeMap<Option<String>, Vec<&str>> = BTreeMap::new();
    without(&table.rows, old_rows).for_each(|row| added.entry(primary_key(row)).or_default().push(row));
    let mut items = Vec::new();
    for old in without(old_rows, &table.rows) {
        let new = added.get_mut(&primary_key(old)).and_then(|candidates| take_most_similar(candidates, old));
        // Without a primary key, a row is identified by all its old values.
        let id = primary_key(old).unwrap_or_else(|| old.to_owned());
        items.push(item(&subject, Some(id), Some(row_values(table, old)), new.map(|new| row_values(table, new))));
    }
    for (id, rows) in added {
        // The id would otherwise bring an ignored column back into the comparison.
        let id = if is_key_ignored { None } else { id };
        items.extend(rows.into_iter().map(|row| item(&subject, id.clone(), None, Some(row_values(table, row)))));
    }
    items
}

/// Returns the rows that `others` lacks, or has less often. Both are sorted.
fn without<'a>(rows: &'a [String], others: &'a [String]) -> impl Iterator<Item = &'a str> {
    let mut others = others.iter().peekable();
    rows.iter().map(String::as_str).filter(move |row| {
        while others.next_if(|other| other.as_str() < *row).is_some() {}
        others.next_if(|other| other == row).is_none()
    })
}

fn take_most_similar<'a>(rows: &mut Vec<&'a str>, like: &str) -> Option<&'a str> {
    let equal_values = |row: &str| row.split('\t').zip(like.split('\t')).filter(|(left, right)| left == right).count();
    // Reversed, so that the first row wins a tie.
    let index = (0..rows.len()).rev().max_by_key(|index| equal_values(rows[*index]))?;
    Some(rows.remove(index))
}

fn row_values(table: &TableRows, row: &str) -> Values {
    let mut values = Values::default();
    for (column, value) in table.columns.iter().zip(row.split('\t')) {
        values.add(&[Segment::Name(column.clone())], &unescape(value));
    }
    values
}

/// Decodes a value in the text format of PostgreSQL's `COPY`, in which `\N` is a null.
fn unescape(value: &str) -> String {
    if value == "\\N" {
        return NULL.to_owned();
    }
    let pieces = value.split("\\\\").map(|piece| piece.replace("\\n", "\n").replace("\\r", "\r").replace("\\t", "\t"));
    pieces.collect::<Vec<_>>().join("\\")
}

fn changed_keys(before: &[RedisEntry], after: &[RedisEntry], ignore: &mut Ignore) -> Vec<Item> {
    let mut pairs: BTreeMap<_, (Option<&RedisEntry>, Option<&RedisEntry>)> = BTreeMap::new();
    before.iter().for_each(|entry| pairs.entry(&entry.key).or_default().0 = Some(entry));
    after.iter().for_each(|entry| pairs.entry(&entry.key).or_default().1 = Some(entry));
    let mut items = Vec::new();
    for (key, (old, new)) in pairs {
        let subject = Subject { source: SubjectSource::Key, name: key.text() };
        if !ignore.matches(&subject.field(&[])) && old != new {
            let item = item(&subject, Some(key.database.to_string()), old.map(key_values), new.map(key_values));
            items.push(Item { expires: new.or(old).is_some_and(|entry| entry.expires), ..item });
        }
    }
    items
}

fn key_values(entry: &RedisEntry) -> Values {
    let mut values = Values::default();
    values.set(&[Segment::Ttl], entry.expires);
    match &entry.value {
        Stored::Text(text) => values.add(&[], text),
        Stored::Hash(fields) => fields.iter().for_each(|(name, text)| values.add(&[Segment::Name(name.clone())], text)),
        Stored::List(elements) => {
            values.set(&[Segment::Size], elements.len());
            elements.iter().enumerate().for_each(|(index, text)| values.add(&[Segment::Index(index)], text));
        }
        Stored::Set(members) => {
            values.set(&[Segment::Size], members.len());
            for (member, score) in members {
                values.add(&[Segment::Member(member.clone())], member);
                let path = [Segment::Member(member.clone()), Segment::Name("score".to_owned())];
                score.iter().for_each(|score| values.set(&path, score));
            }
        }
        Stored::Stream(entries) => {
            values.set(&[Segment::Size], entries.len());
            for (index, fields) in entries.iter().enumerate() {
                fields
                    .iter()
                    .for_each(|(name, text)| values.add(&[Segment::Index(index), Segment::Name(name.clone())], text));
            }
        }
    }
    values
}

fn call_item(call: &ApiCall) -> Item {
    let mut values = Values::default();
    values.add(&[Segment::Name("query".to_owned())], &call.query);
    values.add(&[Segment::Name("body".to_owned())], &call.body);
    let subject = Subject { source: SubjectSource::Calls, name: format!("{} {}", call.method, call.path) };
    item(&subject, None, None, Some(values))
}

fn answer_item(actor: Actor, answer: &Answer) -> Item {
    let mut values = Values::default();
    values.set(&[Segment::ExitCode], answer.status);
    match parse_container(&answer.output) {
        Some(_) => values.add(&[], &answer.output),
        None => values.add_lines(&answer.output),
    }
    let subject = Subject { source: SubjectSource::Answers, name: ANSWERS.to_owned() };
    item(&subject, Some(actor.to_string()), None, Some(values))
}

fn state_item(state: &str) -> Item {
    let mut values = Values::default();
    values.add_lines(state);
    item(&Subject { source: SubjectSource::State, name: "state".to_owned() }, None, None, Some(values))
}
