//! Which lock a name means, and whether the parameters suit it.

use std::ops::Range;
use std::sync::Arc;

use super::lock::Lock;
use crate::config::{Problems, Word, short, unknown_name};
use crate::i18n::Text;
use crate::locks::{self, Kind, ParamError, Params};
use crate::tr;

/// The lock that `kind` names: one that Locklab brings, or the scenario's own listing under a name of its own.
pub(super) fn resolve(kind: &Word, listing: Option<&Word>, problems: &mut Problems) -> Option<Kind> {
    let Some(listing) = listing else { return shipped(kind, problems) };
    let given = short(kind.text);
    if locks::find(kind.text).is_ok() {
        problems
            .add(kind.at.clone(), tr!("\"{given}\" is a lock that Locklab brings", "\"{given}\" 是内置的锁", given))
            .hint(tr!("give your own listing a name of its own", "给自己的 listing 另起一个名字"));
    } else if !super::is_name(kind.text) {
        problems
            .add(kind.at.clone(), tr!("\"{given}\" cannot be a name", "\"{given}\" 不能作为名字", given))
            .allowed(Text::new(super::NAMES.0, super::NAMES.1));
    }
    match Kind::from_listing(kind.text, listing.text) {
        Ok(kind) => Some(kind),
        Err(errors) => {
            for error in errors {
                let at = listing_place(listing.text, error.line, error.column);
                let problem = problems.add(listing.part(at, problems), error.message());
                problem.hint = error.hint();
            }
            None
        }
    }
}

/// A lock that Locklab brings, by its name or an alias, or a complaint.
pub(super) fn shipped(word: &Word, problems: &mut Problems) -> Option<Kind> {
    let found = locks::find(word.text);
    if found.is_err() {
        let names = locks::kinds().iter().map(|kind| &*kind.name);
        let problem = unknown_name(word, ("a lock", "锁的名字"), names, problems);
        problem.hint.get_or_insert_with(|| {
            tr!(
                "a lock of your own stands in the scenario with what it sends: `listing` below its `kind`",
                "自己的锁要在场景里写出它发送的命令：在 `kind` 下面写 `listing`"
            )
        });
    }
    found.ok().cloned()
}

/// Complains about parameters that do not suit the locks that play: these, or else the scenario's own and the others of which it expects something.
pub(super) fn parameters_suit(lock: &Lock, others: &[Kind], playing: &[&str], problems: &mut Problems) {
    let named = || [&lock.kind].into_iter().chain(others.iter().filter(|kind| kind.name != lock.kind.name));
    let of_name = |name: &&str| if **name == *lock.kind.name { Some(&lock.kind) } else { locks::find(name).ok() };
    let mut kinds: Vec<&Kind> = playing.iter().filter_map(of_name).collect();
    if playing.is_empty() {
        kinds.extend(named());
    }
    for kind in &kinds {
        let mut params = params(lock);
        if let Err(error) = kind.check(&params) {
            let at = lock.places.get(&error.name).cloned().unwrap_or(0..0);
            complain(at, kind, &error, problems);
        }
        // One by one, so that each is reported.
        for (name, value) in lock.setting.extra.iter().filter(|(name, _)| kind.parameter(name).is_ok()) {
            params.extra = [(name.clone(), value.clone())].into();
            if let Err(error) = kind.check(&params) {
                complain(lock.places.get(name).cloned().unwrap_or(0..0), kind, &error, problems);
            }
        }
    }
    // What only a lock that does not play knows is of no account.
    for name in lock.setting.extra.keys() {
        if named().chain(kinds.iter().copied()).all(|kind| kind.parameter(name).is_err()) {
            let kind = kinds.first().copied().unwrap_or(&lock.kind);
            unknown_parameter(lock.places.get(name).cloned().unwrap_or(0..0), name, kind, problems);
        }
    }
}

fn params(lock: &Lock) -> Params {
    let setting = &lock.setting;
    Params {
        key: setting.keys.first().cloned().unwrap_or_else(|| Arc::from("lock")),
        ttl: setting.ttl,
        retry: setting.retry,
        backoff: setting.backoff,
        jitter: setting.jitter,
        timeout: setting.timeout,
        token: setting.token,
        nodes: Vec::new(),
        extra: Default::default(),
    }
}

fn complain(at: Range<usize>, kind: &Kind, error: &ParamError, problems: &mut Problems) {
    let (name, message) = (&kind.name, error.message());
    problems.add(at, tr!("{message} (lock `{name}`)", "{message}（锁 `{name}`）", message, name)).hint = error.hint();
}

fn unknown_parameter(at: Range<usize>, name: &str, kind: &Kind, problems: &mut Problems) {
    let own = kind.parameters.iter().map(|parameter| parameter.name.as_str());
    let given = short(name);
    let kind = &kind.name;
    let problem = problems
        .add(at, tr!("the lock `{kind}` has no parameter `{given}`", "锁 `{kind}` 没有参数 `{given}`", kind, given));
    problem.names(&given, super::lock::KEYS.into_iter().chain(own));
    if let Some(other) = locks::kinds().iter().find(|kind| kind.parameter(name).is_ok()) {
        problem.hint(tr!(
            "the lock `{other}` has it: set `kind` to that one",
            "锁 `{other}` 有这个参数：把 `kind` 改成它",
            other = other.name
        ));
    }
}

/// The byte of a listing at which an error's line and column stand.
pub(in crate::scenario) fn listing_place(listing: &str, line: u32, column: u32) -> Range<usize> {
    let start: usize = listing.split_inclusive('\n').take(line.saturating_sub(1) as usize).map(str::len).sum();
    let rest = &listing[start.min(listing.len())..];
    let before = rest.chars().take(column.saturating_sub(1) as usize).map(char::len_utf8).sum::<usize>();
    let at = start + before;
    let word =
        rest[before..].find(|letter: char| letter.is_whitespace() || letter == ',').unwrap_or(rest.len() - before);
    at..at + word
}
