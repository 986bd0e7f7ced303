//! Passes the requests of one server to the trackers of their keys, and bounds the memory that these take.
//!
//! A [`Tracker`] follows the holders of one [`Entry`]: a key or member that may be a lock. It adds its results to the
//! entry's [family](crate::family::Family). The [`Tally`] has all families.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use locklab_history::time::{Span, Time};

use super::assembler::{Assembler, StrayScriptCommand};
use super::candidate::{Candidate, KeyUse};
use super::count::Count;
use super::durations::rounded;
use super::entry::Entry;
use super::family::FamilyId;
use super::line::{Line, Unreadable};
use super::recent::{KeyId, Recent};
use super::request::Request;
use super::store::Store;
use super::syntax::Verb;
use super::tally::{MAX_KEY_BYTES, Tally};
use super::tracker::{Gaps, Tracker};

/// The limits on the entries that are followed at a time, for one server and for one key.
const MAX_ENTRIES: usize = 50_000;
const MAX_MEMBERS: usize = 64;

/// After a longer step back in time, the log is taken to start again.
const MAX_BACKWARD_STEP: Span = Span::from_secs(1);

/// The state of one server.
#[derive(Debug, Default)]
pub(super) struct Replay {
    assembler: Assembler,
    /// The time of the last request.
    now: Option<Time>,
    /// The time that the log has covered so far.
    elapsed: Span,
    gaps: Gaps,
    recent: Recent,
    /// The entries that may be locks: a whole key, or some of its members.
    keys: BTreeMap<KeyId, Vec<Tracked>>,
    /// The number of entries in `keys`.
    entries: usize,
}

#[derive(Debug)]
struct Tracked {
    family: FamilyId,
    tracker: Tracker,
}

/// How much an entry is worth keeping. Greater is worth more, and the fields are in order of importance.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Importance {
    is_in_use: bool,
    family_has_releases: bool,
    last_used: Time,
}

impl Replay {
    /// Adds the next line.
    pub fn push(&mut self, line: Result<Line, Unreadable>, tally: &mut Tally) {
        let line = match line {
            Ok(line) => line,
            Err(Unreadable(number)) => return self.skip_line(number, tally),
        };
        tally.count_line(&line);
        let number = line.number;
        match self.assembler.push(line) {
            Ok(Some(request)) => self.apply(request, tally),
            Ok(None) => {}
            Err(StrayScriptCommand) => self.skip_line(number, tally),
        }
    }

    /// Ends the log, and adds the state of each key to its family.
    pub fn finish(mut self, tally: &mut Tally) {
        if let Some(request) = self.assembler.finish() {
            self.apply(request, tally);
        }
        tally.log.duration = tally.log.duration.max(rounded(self.elapsed));
        for Tracked { family, tracker } in self.keys.into_values().flatten() {
            tracker.close(self.now.unwrap_or_default(), tally.family(&family));
        }
    }

    fn skip_line(&mut self, number: u64, tally: &mut Tally) {
        if let Some(request) = self.assembler.interrupt() {
            self.apply(request, tally);
        }
        tally.log.skipped_lines += 1;
        tally.log.first_skipped_line.get_or_insert(number);
        self.gaps.unreadable = self.now;
    }

    fn apply(&mut self, mut request: Request, tally: &mut Tally) {
        if request.is_script && request.calls.is_empty() {
            tally.log.scripts_without_lines += 1;
        }
        if request.lacks_eval_line() {
            tally.log.scripts_without_calls += 1;
        }
        request.at = self.advance_clock(request.at, tally);
        let request = Arc::new(request);
        match request.command.name().as_str() {
            "SWAPDB" => self.forget_all(tally),
            "FLUSHALL" => self.flush(&request, tally, |_| true),
            "FLUSHDB" => self.flush(&request, tally, |id| id.database == request.database),
            _ => tally.add_source(&request),
        }
        for key in request.keys() {
            if key.len() <= MAX_KEY_BYTES {
                self.apply_to_key(KeyId { database: request.database, key: key.clone() }, &request, tally);
            } else if tally.may_take_lock(&request, key) {
                tally.log.overlong_keys += 1;
            }
        }
        if self.entries > MAX_ENTRIES {
            self.make_room(tally);
        }
    }

    /// Moves the clock to the timestamp of a request, and returns the new time. It ignores a small step back.
    fn advance_clock(&mut self, timestamp: Time, tally: &mut Tally) -> Time {
        let before = self.now.unwrap_or(timestamp);
        if timestamp < before {
            tally.log.backward_steps += 1;
        }
        let is_first_request = self.now.is_none();
        let is_start = is_first_request || before.since(timestamp) > MAX_BACKWARD_STEP;
        if is_start {
            self.gaps = Gaps { start: timestamp, unreadable: None };
            self.forget_all(tally);
        }
        let now = if is_start { timestamp } else { timestamp.max(before) };
        self.now = Some(now);
        self.elapsed += now.since(before);
        now
    }

    /// Passes a request to the trackers of one of its keys. Adds a tracker first if the request may take a new lock.
    fn apply_to_key(&mut self, id: KeyId, request: &Arc<Request>, tally: &mut Tally) {
        let named = tally.named_family(id.database, &id.key);
        match &named {
            Some(family) => tally.family(family).add_command_names(request.names_on(&Entry::whole(&id.key))),
            None if tally.has_patterns() => return,
            None => {}
        }
        let entries = self.keys.get(&id).map(Vec::as_slice).unwrap_or_default();
        if !entries.iter().any(|tracked| tracked.covers(request)) {
            self.admit(&id, request, named, tally);
        }
        for Tracked { family, tracker } in self.keys.get_mut(&id).into_iter().flatten() {
            tracker.step(request, self.gaps, tally.family(family));
        }
    }

    /// Starts to follow the entry of a request, or remembers the request in case a later one shows a lock.
    /// `named` is the key's family, if the user has selected it with `--key`.
    fn admit(&mut self, id: &KeyId, request: &Arc<Request>, named: Option<FamilyId>, tally: &mut Tally) {
        let earlier = self.recent.take(id);
        // A `SET NX` that was skipped earlier (see below) is reconsidered now that its key is used again.
        let deferred = earlier.last().filter(|last| last.is(Verb::Create));
        let is_named = named.is_some();
        let key_use = KeyUse { key: &id.key, request: deferred.unwrap_or(request), earlier: &earlier, is_named };
        let Some(candidate) = key_use.candidate() else {
            // This takes no lock. But a `GET` or `EXPIRE` may belong to an acquire that comes next, so remember it.
            if request.is(Verb::Read) || request.is(Verb::Expire) {
                self.recent.put(id.clone(), earlier, request);
            } else if let Some(family) = named
                && stores_something(request, id)
            {
                tally.family(&family).count(Count::OtherWrites);
            }
            return;
        };
        let family_id = named.unwrap_or_else(|| tally.derived_family(id.database, &candidate));
        let family = tally.family(&family_id);
        let Candidate { entry, is_read_then_set } = candidate;
        // `GET` and then `SET` usually fills a cache, and is then not followed. A transaction suggests a lock instead.
        let is_cache = (family.looks_like_cache() && !request.is_in_transaction) || family.is_write_only();
        // Keys that are set with `SET NX` and hardly ever used again probably serve for deduplication.
        let is_deduplication_key =
            !is_named && entry.member.is_none() && request.is(Verb::Create) && family.is_write_only();
        if deferred.is_some() {
            family.count(Count::ResumedEntries);
        } else if is_read_then_set && is_cache {
            return;
        } else if is_deduplication_key {
            // To save memory, the key gets a tracker only if it is used again.
            family.count(Count::SkippedEntries);
            return self.recent.put(id.clone(), earlier, request);
        }
        // A key is followed as a whole or by its members, but not both.
        if entry.member.is_none() && self.keys.contains_key(id) {
            return;
        }
        family.count(Count::Entries);
        family.add_command_names(request.names_on(&entry));
        let mut tracker = Tracker::new(entry);
        for request in &earlier {
            tracker.step(request, self.gaps, family);
        }
        self.insert(id, Tracked { family: family_id, tracker }, tally);
    }

    /// Adds an entry. If its key has too many, an idle one or else the oldest is forgotten.
    fn insert(&mut self, id: &KeyId, tracked: Tracked, tally: &mut Tally) {
        let entries = self.keys.entry(id.clone()).or_insert_with(|| Vec::with_capacity(1));
        if entries.len() == MAX_MEMBERS {
            let index = entries.iter().position(|other| other.tracker.is_idle()).unwrap_or(0);
            entries.remove(index).forget(self.now.unwrap_or_default(), tally);
        } else {
            self.entries += 1;
        }
        entries.push(tracked);
    }

    /// Forgets half of the entries: idle ones first, then those of families without a release, then the oldest.
    fn make_room(&mut self, tally: &mut Tally) {
        let with_releases: BTreeSet<FamilyId> =
            tally.families.iter().filter(|(_, family)| family.has(Count::Released)).map(|(id, _)| id.clone()).collect();
        let importance = |tracked: &Tracked| tracked.importance(&with_releases);
        let mut importances: Vec<_> = self.keys.values().flatten().map(importance).collect();
        let (_lesser, &mut median, _greater) = importances.select_nth_unstable(MAX_ENTRIES / 2);
        self.forget(tally, |_, tracked| importance(tracked) <= median);
    }

    /// Ends the leases on flushed keys. Keeps only entries whose holder can be recognized later by a unique token.
    fn flush(&mut self, request: &Arc<Request>, tally: &mut Tally, is_affected: impl Fn(&KeyId) -> bool) {
        self.recent = Recent::default();
        self.forget(tally, |id, tracked| is_affected(id) && !tracked.tracker.has_identified_holder());
        for (_, entries) in self.keys.iter_mut().filter(|(id, _)| is_affected(id)) {
            for Tracked { family, tracker } in entries {
                tracker.end_by_flush(request, tally.family(family));
            }
        }
    }

    fn forget_all(&mut self, tally: &mut Tally) {
        self.recent = Recent::default();
        self.forget(tally, |_, _| true);
    }

    /// Stops following some entries, and adds their state to their families.
    fn forget(&mut self, tally: &mut Tally, is_affected: impl Fn(&KeyId, &Tracked) -> bool) {
        self.keys.retain(|id, entries| {
            for tracked in entries.extract_if(.., |tracked| is_affected(id, tracked)) {
                tracked.forget(self.now.unwrap_or_default(), tally);
                self.entries -= 1;
            }
            !entries.is_empty()
        });
    }
}

impl Tracked {
    /// Returns whether this entry covers a request for its key: it is the whole key, or a member in the request.
    fn covers(&self, request: &Request) -> bool {
        let entry = &self.tracker.entry;
        entry.member.is_none() || request.calls_on(entry).any(|call| !call.syntax.members.is_empty())
    }

    fn forget(self, now: Time, tally: &mut Tally) {
        // The summary counts only lock keys. Families are not classified yet, so any with a release counts as a lock.
        if tally.family(&self.family).has(Count::Released) && !self.tracker.is_idle() {
            tally.log.forgotten_keys += 1;
        }
        self.tracker.close(now, tally.family(&self.family));
    }

    fn importance(&self, families_with_releases: &BTreeSet<FamilyId>) -> Importance {
        Importance {
            is_in_use: !self.tracker.is_idle(),
            family_has_releases: families_with_releases.contains(&self.family),
            last_used: self.tracker.last_used,
        }
    }
}

/// Returns whether a request would create the key.
fn stores_something(request: &Request, id: &KeyId) -> bool {
    let mut store = Store::empty(&Entry::whole(&id.key));
    store.execute(request);
    store.value().is_some()
}
