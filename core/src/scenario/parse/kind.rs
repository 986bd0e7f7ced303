//! Resolves lock names and validates lock parameters.

use std::ops::Range;
use std::sync::Arc;

use super::lock::Lock;
use crate::config::{Problems, Word, short, unknown_name};
use crate::i18n::Text;
use crate::locks::{self, Kind, ParamError, Params};
use crate::tr;

/// Resolves `kind` to a built-in lock, or compiles the scenario's inline definition under that name.
pub(super) fn resolve(kind: &Word, listing: Option<&Word>, problems: &mut Problems) -> Option<Kind> {
    let Some(listing) = listing else { return shipped(kind, problems) };
    let given = short(kind.text);
    if locks::find(kind.text).is_ok() {
        problems
            .add(kind.at.clone(), tr!("\"{given}\" is the name of a built-in lock", "\"{given}\" 是内置的锁", given))
            .hint(tr!("choose a different name for a custom lock", "请为自定义锁另起一个名称"));
    } else if !super::is_name(kind.text) {
        problems
            .add(kind.at.clone(), tr!("invalid name \"{given}\"", "名称 \"{given}\" 无效", given))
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

/// Looks up a built-in lock by name or alias.
pub(super) fn shipped(word: &Word, problems: &mut Problems) -> Option<Kind> {
    let found = locks::find(word.text);
    if found.is_err() {
        let names = locks::kinds().iter().map(|kind| &*kind.name);
        let problem = unknown_name(word, ("lock", "锁"), names, problems);
        problem.hint.get_or_insert_with(|| {
            tr!(
                "to define a custom lock, put its commands in `listing` in [lock]",
                "要使用自定义锁，请在 [lock] 的 `listing` 中写出它的命令"
            )
        });
    }
    found.ok().cloned()
}

/// Validates the parameters for the `selected` locks or, if there are none, for every lock that the scenario names.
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
        // `check` stops at the first error, so pass the parameters one at a time.
        for (name, value) in lock.setting.extra.iter().filter(|(name, _)| kind.parameter(name).is_ok()) {
            params.extra = [(name.clone(), value.clone())].into();
            if let Err(error) = kind.check(&params) {
                complain(lock.places.get(name).cloned().unwrap_or(0..0), kind, &error, problems);
            }
        }
    }
    // A parameter is unknown only if none of the named or selected locks accepts it.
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
            "this parameter belongs to `{other}`; set `kind` to use that lock",
            "锁 `{other}` 有这个参数：把 `kind` 改成它",
            other = other.name
        ));
    }
}

/// Returns the byte range of the token at a line and column (both starting at 1) of a lock definition.
pub(in crate::scenario) fn listing_place(listing: &str, line: u32, column: u32) -> Range<usize> {
    let start: usize = listing.split_inclusive('\n').take(line.saturating_sub(1) as usize).map(str::len).sum();
    let rest = &listing[start.min(listing.len())..];
    let before = rest.chars().take(column.saturating_sub(1) as usize).map(char::len_utf8).sum::<usize>();
    let at = start + before;
    let word =
        rest[before..].find(|letter: char| letter.is_whitespace() || letter == ',').unwrap_or(rest.len() - before);
    at..at + word
}
//@ listing definition, shipped built_in, parameters_suit validate_parameters, playing selected, of_name lookup, complain report_param_error, own lock_specific, listing_place token_range, listing_place.word length
//@ problems diagnostics, problem diagnostic, word input, letter char
