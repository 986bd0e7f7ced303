//! Parses `steps = ["lock", "read", "3s", "write", "unlock"]` and its shorthand, `work = "3s"`.
//!
//! A *slot* is a lock that a client uses, together with its mode (exclusive or shared). Steps refer to slots by index.

use locklab_history::time::{Span, SpanError};
use locklab_history::wire::LockId;
use locklab_history::{ClientStep, Mode, UnlockOn};
use locklab_i18n::{Text, nearest, tr};

use super::data_steps::Cells;
use super::lock::{KeyScheme, ParsedLock};
use super::spelling::{option, template};
use crate::config::{Diagnostics, Fields, SpannedStr, excerpt, span, spelling, words};
use crate::resources::is_work;
use crate::rules::{self, limits};

pub(crate) const MODES: [(&str, Mode); 2] = [("exclusive", Mode::Exclusive), ("shared", Mode::Shared)];

pub(super) const KEYWORDS: [&str; 12] =
    ["lock", "unlock", "extend", "check", "read", "write", "atomic", "insert", "claim", "call", "begin", "commit"];

/// The key of a scenario that has no list of `keys`.
const ONLY_KEY: LockId = LockId(0);

/// A client's steps.
#[derive(Default)]
pub(super) struct Steps {
    /// The steps, which refer to locks by their index in `slots`.
    pub(super) steps: Vec<ClientStep>,
    /// The distinct lock and mode pairs, in order of first use.
    pub(super) slots: Vec<(LockId, Mode)>,
}

/// Parses `steps` or `work`. `mode` applies to steps that do not specify one.
pub(super) fn steps(
    fields: &Fields,
    lock: Option<&ParsedLock>,
    mode: Mode,
    cells: Cells,
    diagnostics: &mut Diagnostics,
) -> Option<Steps> {
    match (fields.value("steps"), fields.value("work")) {
        (Some(_), Some(_)) => {
            diagnostics
                .add(fields.key_range("work"), tr!("`work` and `steps` cannot be used together"))
                .hint(shorthand_hint());
            None
        }
        (None, None) => {
            fields.report_missing("work", "work = \"3s\"", diagnostics);
            None
        }
        (None, Some(_)) => {
            let own = cells.require_own(fields.key_range("work"), diagnostics)?;
            let mut steps = shorthand(fields, lock, mode, diagnostics)?;
            if is_work(cells.resources, own) {
                steps.steps.retain(|step| !step.is_request());
            }
            let problem = steps
                .steps
                .iter()
                .enumerate()
                .find_map(|(index, step)| rules::steps::step(&steps.steps[..index], *step, own, cells.resources));
            let problem = problem.map(|problem| problem.hint(shorthand_hint()));
            diagnostics.report(&fields.key_range("work"), problem);
            Some(steps)
        }
        (Some(_), None) => explicit_steps(fields, lock, mode, cells, diagnostics),
    }
}

fn shorthand_hint() -> Text {
    tr!("`work = \"3s\"` is short for `steps = [\"lock\", \"read\", \"3s\", \"write\", \"unlock\"]`")
}

fn shorthand(fields: &Fields, lock: Option<&ParsedLock>, mode: Mode, diagnostics: &mut Diagnostics) -> Option<Steps> {
    let span = limits::WORK.read(fields, diagnostics)?;
    if let Some(lock) = lock.filter(|lock| lock.key_scheme == KeyScheme::Named) {
        let key = lock.settings.keys.first().map_or_else(|| "a".to_owned(), |key| excerpt(&key.to_string()));
        diagnostics.add(fields.key_range("work"), tr!("`work` cannot be used with named lock keys")).hint(tr!(
            "list the steps instead: `steps = [\"lock {key}\", \"read\", \"{work}\", \"write\", \"unlock {key}\"]`",
            key,
            work = span.to_string()
        ));
        return None;
    }
    Some(Steps { steps: ClientStep::read_modify_write(span).to_vec(), slots: vec![(ONLY_KEY, mode)] })
}

fn explicit_steps(
    fields: &Fields,
    lock: Option<&ParsedLock>,
    mode: Mode,
    cells: Cells,
    diagnostics: &mut Diagnostics,
) -> Option<Steps> {
    let items = fields.time_strings("steps", diagnostics)?;
    if fields.report(rules::steps::count(items.len()), diagnostics) {
        return None;
    }
    let mut parser = Parser { lock, mode, cells, steps: Vec::new(), slots: Vec::new() };
    for (index, input) in items.iter().enumerate() {
        if let Some(step) = parser.step(input, diagnostics) {
            // A misspelled earlier step may be the missing prerequisite, so an error about the order would mislead.
            let earlier_steps_are_valid = parser.steps.len() == index;
            if earlier_steps_are_valid {
                let own = cells.own.unwrap_or_default();
                fields.report(rules::steps::step(&parser.steps, step, own, cells.resources), diagnostics);
            }
            parser.steps.push(step);
        }
    }
    if parser.slots.is_empty() && lock.is_none_or(|lock| lock.key_scheme != KeyScheme::Named) {
        // A client needs a slot even if it never acquires the lock. With named keys, there is no default lock to add.
        parser.slots.push((ONLY_KEY, mode));
    }
    if fields.report(rules::steps::lock_count(parser.slots.len()), diagnostics) {
        return None;
    }
    let complete = parser.steps.len() == items.len();
    complete.then_some(Steps { steps: parser.steps, slots: parser.slots })
}

struct Parser<'a> {
    lock: Option<&'a ParsedLock>,
    mode: Mode,
    cells: Cells<'a>,
    steps: Vec<ClientStep>,
    slots: Vec<(LockId, Mode)>,
}

impl Parser<'_> {
    fn step(&mut self, input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<ClientStep> {
        let (verb, argument) = match input.text.split_once(' ') {
            Some((verb, argument)) => (verb, Some(argument.trim())),
            None => (input.text, None),
        };
        let verb = spelling(verb, KEYWORDS);
        let step = match verb {
            "lock" | "unlock" | "extend" | "check" => return self.lock_step(input, verb, argument, diagnostics),
            "read" | "write" | "atomic" | "insert" | "claim" => {
                return self.cells.step(input, verb, argument.unwrap_or(""), diagnostics);
            }
            "begin" => ClientStep::Begin,
            "commit" => ClientStep::Commit,
            "call" => return call_step(input, argument, diagnostics),
            _ => return work_step(input, diagnostics),
        };
        if argument.is_some() {
            let given = excerpt(input.text);
            diagnostics
                .add(input.at.clone(), tr!("invalid step \"{given}\"", given))
                .hint(tr!("\"{verb}\" takes no argument", verb));
            return None;
        }
        Some(step)
    }

    /// Parses a step that uses a lock. Its options, such as `ttl=5s`, follow the key and the mode.
    fn lock_step(
        &mut self,
        input: &SpannedStr,
        verb: &str,
        argument: Option<&str>,
        diagnostics: &mut Diagnostics,
    ) -> Option<ClientStep> {
        let is_key =
            |word: &str| self.lock.is_some_and(|lock| lock.settings.keys.iter().any(|key| key.to_string() == word));
        let own = MODES.map(|(name, _)| name).into_iter().chain(["ttl=", "cancel=", "on="]);
        let standard = |word: &str| {
            let word = template(word, self.cells.resources);
            if is_key(&word) { word } else { option(&word, own.clone()) }
        };
        let given = Vec::from_iter(words(argument.unwrap_or("")).into_iter().map(standard));
        // A bare duration counts as an option, so that `lock 5s` gets the error that shows `ttl=5s`.
        let is_option =
            |word: &&str| (word.contains('=') || *word == "on" || word.parse::<Span>().is_ok()) && !is_key(word);
        let (options, target): (Vec<&str>, Vec<&str>) = given.iter().map(String::as_str).partition(is_option);
        let (mut ttl, mut cancel, mut on) = (None, None, None);
        for option in options {
            let (name, text) = option.split_once('=').unwrap_or_default();
            let value = SpannedStr { text, at: input.at.clone() };
            let ending = UnlockOn::NAMED.into_iter().find(|(word, _)| word.eq_ignore_ascii_case(text));
            match (verb, name) {
                ("unlock", "on") if on.is_none() && ending.is_some() => on = ending.map(|(_, on)| on),
                ("lock" | "extend", "ttl") if ttl.is_none() => {
                    ttl = Some(span(&value, limits::STEP_TTL.range, diagnostics)?)
                }
                ("lock" | "unlock", "cancel") if cancel.is_none() => {
                    cancel = Some(span(&value, limits::STEP_CANCEL.range, diagnostics)?)
                }
                _ => {
                    let given = excerpt(option);
                    let message = tr!("invalid option \"{given}\"", given);
                    diagnostics.add(input.at.clone(), message).allowed(Text::list([
                        "lock ttl=5s cancel=1s",
                        "extend ttl=5s",
                        "unlock cancel=1s",
                        "unlock on=success",
                        "unlock on=error",
                    ]));
                    return None;
                }
            }
        }
        let target = target.join(" ");
        let slot = self.slot(input, Some(target.as_str()).filter(|target| !target.is_empty()), diagnostics)?;
        Some(match verb {
            "lock" => ClientStep::Lock { slot, ttl, cancel },
            "unlock" => ClientStep::Unlock { slot, cancel, on: on.unwrap_or(UnlockOn::Always) },
            "extend" => ClientStep::Extend { slot, ttl },
            _ => ClientStep::Check { slot },
        })
    }

    /// Resolves the argument of `lock`, `lock shared`, `lock NAME` or `lock NAME shared` to a slot.
    fn slot(&mut self, input: &SpannedStr, argument: Option<&str>, diagnostics: &mut Diagnostics) -> Option<u8> {
        let listing = self.lock.filter(|lock| lock.key_scheme == KeyScheme::Named);
        let keys = listing.map(|lock| Vec::from_iter(lock.settings.keys.iter().map(ToString::to_string)));
        // A key may be called `shared`.
        let is_key = keys.iter().flatten().any(|key| Some(key.as_str()) == argument);
        let (argument, mode) = argument.filter(|_| !is_key).map_or((argument, None), split_mode);
        let mode = mode.unwrap_or(self.mode);
        // `keys` is `None` unless `[lock]` has a `keys` list, and `argument` is the key that the step names.
        match (keys, argument) {
            (None, None) => Some(self.intern_slot(ONLY_KEY, mode)),
            // `[lock]` is invalid, which has already been reported.
            (None, Some(_)) if self.lock.is_none() => None,
            (None, Some(argument)) => {
                let given = excerpt(argument);
                diagnostics.add(input.at.clone(), tr!("unknown lock key \"{given}\"", given)).hint(tr!(
                    "remove the name; or list the locks in `keys` in [lock], and name one in every client's steps"
                ));
                None
            }
            (Some(keys), argument) => {
                let found = argument.and_then(|argument| keys.iter().position(|key| **key == *argument));
                let Some(index) = found else {
                    let given = excerpt(argument.unwrap_or(""));
                    let message = match argument {
                        Some(_) => {
                            tr!("unknown lock key \"{given}\"", given)
                        }
                        None => {
                            tr!("\"{step}\" needs a lock key", step = input.text)
                        }
                    };
                    diagnostics.add(input.at.clone(), message).names(&given, keys.iter().map(|key| &**key));
                    return None;
                };
                Some(self.intern_slot(LockId(index as u8), mode))
            }
        }
    }

    /// Returns the index of the slot, and adds the slot if it is new.
    fn intern_slot(&mut self, lock: LockId, mode: Mode) -> u8 {
        let slot = self.slots.iter().position(|known| *known == (lock, mode)).unwrap_or_else(|| {
            self.slots.push((lock, mode));
            self.slots.len() - 1
        });
        slot as u8
    }
}

/// Splits a trailing `shared` or `exclusive` off a step's argument.
fn split_mode(argument: &str) -> (Option<&str>, Option<Mode>) {
    let (rest, last) = argument.rsplit_once(' ').map_or((None, argument), |(rest, last)| (Some(rest.trim()), last));
    match MODES.iter().find(|(name, _)| *name == last) {
        Some((_, mode)) => (rest, Some(*mode)),
        None => (Some(argument), None),
    }
}

fn call_step(input: &SpannedStr, argument: Option<&str>, diagnostics: &mut Diagnostics) -> Option<ClientStep> {
    let Some(text) = argument else { return Some(ClientStep::CALL) };
    if text.starts_with(|first: char| first.is_numeric()) {
        let time = SpannedStr { text, at: input.at.clone() };
        return span(&time, limits::WORK.range, diagnostics).map(ClientStep::Call);
    }
    diagnostics
        .add(input.at.clone(), tr!("invalid step \"{given}\"", given = excerpt(input.text)))
        .hint(tr!("\"call\" takes only a duration, as in \"call 80s\""));
    None
}

fn work_step(input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<ClientStep> {
    let starts_with_digit = input.text.starts_with(|first: char| first.is_ascii_digit());
    if starts_with_digit
        || matches!(input.text.parse::<Span>(), Ok(_) | Err(SpanError::TooLong | SpanError::TooPrecise))
    {
        return span(input, limits::WORK.range, diagnostics).map(ClientStep::Work);
    }
    let given = excerpt(input.text);
    let diagnostic = diagnostics.add(input.at.clone(), tr!("invalid step \"{given}\"", given));
    if let Some(closest) = nearest(&given, KEYWORDS) {
        diagnostic.suggest(closest);
    }
    diagnostic.allowed(tr!("{keywords}, or a duration such as 3s", keywords = Text::list(KEYWORDS)));
    None
}
