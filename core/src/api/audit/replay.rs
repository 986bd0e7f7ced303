//! Passes the requests of one server to the trackers of their keys, and bounds the memory that these take.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock};

use super::LogSummary;
use super::durations::rounded;
use super::family::{Count, Family};
use super::hold::Hold;
use super::line::Line;
use super::names::Names;
use super::request::{Access, Assembler, Request};
use super::tracker::{Gaps, Tracker};
use crate::history::Phase;
use crate::servers::redis::{command_names, glob};
use crate::time::{Span, Time};
use crate::wire::{Bytes, script_digest};

/// The limit on the keys of one server that are followed at a time.
const MAX_KEYS: usize = 50_000;

/// A longer key is not followed.
const MAX_KEY_BYTES: usize = 1_024;

/// The limits on the remembered scripts.
const MAX_SCRIPTS: usize = 500;
const MAX_SCRIPT_BYTES: usize = 64 << 10;

/// At least this many of the keys whose values were read last are remembered.
const MAX_READS: usize = 4_096;

/// After a longer step back in time, the log is taken to start again.
const MAX_BACKWARD_STEP: Span = Span::from_secs(1);

/// A database number with a key or a family.
type Name<T> = (u32, T);

/// What all servers' logs have shown.
#[derive(Debug, Default)]
pub(super) struct Tally {
    patterns: Vec<String>,
    names: Names,
    families: BTreeMap<Name<String>, Family>,
    /// The source of each script, by digest.
    sources: BTreeMap<String, String>,
    has_script_lines: bool,
    log: LogSummary,
}

/// The state of one server.
#[derive(Debug, Default)]
pub(super) struct Replay {
    assembler: Assembler,
    now: Option<Time>,
    elapsed: Span,
    gaps: Gaps,
    /// Keys without a tracker whose values were read, in two generations. A cache is read before it is filled.
    reads: [BTreeSet<Name<Bytes>>; 2],
    /// The family and the tracker of each key that may be a lock.
    keys: BTreeMap<Name<Bytes>, (Name<String>, Tracker)>,
}

impl Tally {
    pub fn new(patterns: &[String]) -> Tally {
        Tally { patterns: patterns.to_vec(), ..Tally::default() }
    }

    pub fn has_patterns(&self) -> bool {
        !self.patterns.is_empty()
    }

    /// Returns the summary, the scripts and the families, after merging those that turned out to be one.
    pub fn into_parts(mut self) -> (LogSummary, BTreeMap<String, String>, BTreeMap<Name<String>, Family>) {
        let mut families: BTreeMap<Name<String>, Family> = BTreeMap::new();
        for ((database, name), family) in self.families {
            let name = if self.patterns.is_empty() { self.names.family(&name) } else { name };
            families.entry((database, name)).or_default().merge(family);
        }
        // Single scripts run no command when the server does not have them.
        if self.has_script_lines {
            self.log.scripts_without_lines = 0;
        }
        (self.log, self.sources, families)
    }

    /// Returns the family of a key if `request` may be an attempt to lock it.
    fn admit(&mut self, key: &Bytes, request: &Arc<Request>) -> Option<String> {
        let pattern = self.patterns.iter().find(|pattern| glob(pattern.as_bytes(), key));
        if key.len() > MAX_KEY_BYTES || (self.has_patterns() && pattern.is_none()) {
            return None;
        }
        let hold = match Access::of(&request.commands_on(key)) {
            Access::Conditional | Access::Checked => Hold::begin(key, request),
            Access::Blind => Hold::assigned(key, request),
            Access::Read | Access::Bulk { .. } => None,
        };
        let name = || self.names.family(&key.to_string_lossy().replace(char::is_control, "?"));
        hold.map(|_| pattern.cloned().unwrap_or_else(name))
    }

    fn family(&mut self, name: &Name<String>) -> &mut Family {
        self.families.get_mut(name).expect("a family is added with its first key")
    }

    fn add_source(&mut self, request: &Request) {
        let source = request.command.script_source().filter(|source| source.len() <= MAX_SCRIPT_BYTES);
        if let Some(source) = source.filter(|_| self.sources.len() < MAX_SCRIPTS) {
            self.sources.entry(script_digest(source.as_bytes())).or_insert_with(|| source.to_owned());
        }
    }
}

impl Replay {
    /// Adds a line, or `None` for one that could not be read.
    pub fn push(&mut self, line: Option<Line>, tally: &mut Tally) {
        static KNOWN: LazyLock<BTreeSet<String>> = LazyLock::new(|| command_names().map(str::to_uppercase).collect());
        tally.log.commands += u64::from(line.is_some());
        tally.log.unknown_commands +=
            u64::from(line.as_ref().is_some_and(|line| !KNOWN.contains(&line.command.name())));
        tally.has_script_lines |= line.as_ref().is_some_and(|line| line.source.is_none());
        let request = line.ok_or(()).and_then(|line| self.assembler.push(line));
        let is_unreadable = request.is_err();
        request
            .unwrap_or_else(|()| self.assembler.interrupt())
            .into_iter()
            .for_each(|request| self.apply(request, tally));
        if is_unreadable {
            tally.log.skipped_lines += 1;
            self.gaps.unreadable = self.now;
        }
    }

    pub fn finish(mut self, tally: &mut Tally) {
        self.assembler.finish().into_iter().for_each(|request| self.apply(request, tally));
        tally.log.duration = tally.log.duration.max(rounded(self.elapsed));
        for (family, tracker) in self.keys.into_values() {
            tracker.close(self.now.unwrap_or_default(), tally.family(&family));
        }
    }

    fn apply(&mut self, mut request: Request, tally: &mut Tally) {
        let before = self.now.unwrap_or(request.at);
        tally.log.backward_steps += u64::from(request.at < before);
        tally.log.scripts_without_lines += u64::from(request.is_script && request.inner.is_empty());
        if self.now.is_none() || before.since(request.at) > MAX_BACKWARD_STEP {
            self.gaps = Gaps { start: request.at, unreadable: None };
            self.forget(tally, |_, _| true);
        } else {
            request.at = request.at.max(before);
        }
        (self.now, self.elapsed) = (Some(request.at), self.elapsed + request.at.since(before));
        match request.command.name().as_str() {
            "FLUSHALL" | "SWAPDB" => self.forget(tally, |_, _| true),
            "FLUSHDB" => self.forget(tally, |(database, _), _| *database == request.database),
            _ => tally.add_source(&request),
        }
        let request = Arc::new(request);
        for key in request.keys() {
            let name = (request.database, key.clone());
            if !self.keys.contains_key(&name) {
                let Some(family) = tally.admit(&name.1, &request) else {
                    self.note_read(name, &request);
                    continue;
                };
                let was_read = self.reads.iter().any(|reads| reads.contains(&name));
                tally.families.entry((name.0, family.clone())).or_default().count(Count::Reads, was_read);
                self.keys.insert(name.clone(), ((name.0, family), Tracker::new(name.1.clone())));
            }
            let (family, tracker) = self.keys.get_mut(&name).expect("the key has a tracker");
            tracker.step(&request, self.gaps, tally.family(family));
        }
        if self.keys.len() > MAX_KEYS {
            self.make_room(tally);
        }
    }

    fn note_read(&mut self, key: Name<Bytes>, request: &Arc<Request>) {
        if self.reads[0].len() == MAX_READS {
            self.reads[1] = std::mem::take(&mut self.reads[0]);
        }
        let is_plain_read = !request.is_script && Access::of(&request.commands_on(&key.1)) == Access::Read;
        if key.1.len() <= MAX_KEY_BYTES
            && is_plain_read
            && Hold::observe(None, &key.1, request, Phase::Release).returns_value()
        {
            self.reads[0].insert(key);
        }
    }

    /// Forgets half of the keys: idle ones first, then those of families without a release, then the oldest.
    fn make_room(&mut self, tally: &mut Tally) {
        let is_released = |(_, family): &(_, &Family)| family.released() > 0;
        let locks: BTreeSet<Name<String>> =
            tally.families.iter().filter(is_released).map(|(name, _)| name.clone()).collect();
        let rank = |(family, tracker): &(Name<String>, Tracker)| {
            (!tracker.is_idle(), locks.contains(family), tracker.last_used)
        };
        let mut ranks: Vec<_> = self.keys.values().map(rank).collect();
        let limit = *ranks.select_nth_unstable(MAX_KEYS / 2).1;
        self.forget(tally, |_, entry| rank(entry) <= limit);
    }

    fn forget(&mut self, tally: &mut Tally, is_affected: impl Fn(&Name<Bytes>, &(Name<String>, Tracker)) -> bool) {
        let (affected, kept) =
            std::mem::take(&mut self.keys).into_iter().partition(|(key, entry)| is_affected(key, entry));
        self.keys = kept;
        for (family, tracker) in BTreeMap::into_values(affected) {
            let is_lock = tally.family(&family).released() > 0;
            tally.log.forgotten_keys += u64::from(is_lock && !tracker.is_idle());
            tracker.close(self.now.unwrap_or_default(), tally.family(&family));
        }
    }
}
