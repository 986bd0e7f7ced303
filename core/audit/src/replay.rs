//! Passes the requests of one server to the trackers of their keys, and bounds the memory that these take.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use locklab_history::time::{Span, Time};
use locklab_history::wire::Bytes;

use super::access::Access;
use super::assembler::{Assembler, StrayScriptCommand};
use super::durations::rounded;
use super::family::{Count, FamilyId};
use super::hold::Hold;
use super::line::Line;
use super::request::Request;
use super::tally::{MAX_KEY_BYTES, Tally};
use super::tracker::{Gaps, Tracker};

/// The limit on the keys of one server that are followed at a time.
const MAX_KEYS: usize = 50_000;

/// The number of keys in each generation of [`RecentReads`].
const MAX_READS: usize = 4_096;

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
    reads: RecentReads,
    /// The keys that may be locks.
    keys: BTreeMap<KeyId, TrackedKey>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct KeyId {
    database: u32,
    key: Bytes,
}

#[derive(Debug)]
struct TrackedKey {
    family: FamilyId,
    tracker: Tracker,
}

/// Keys without a tracker whose values were read. A cache entry is read before it is filled, and a lock is not.
///
/// When the newer generation is full it replaces the older one, which bounds the memory.
#[derive(Debug, Default)]
struct RecentReads {
    newer: BTreeSet<KeyId>,
    older: BTreeSet<KeyId>,
}

/// How much a key is worth keeping. Greater is worth more, and the fields are in order of importance.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Importance {
    is_in_use: bool,
    family_has_releases: bool,
    last_used: Time,
}

impl Replay {
    /// Adds a line, or `None` for one that could not be read.
    pub fn push(&mut self, line: Option<Line>, tally: &mut Tally) {
        let Some(line) = line else { return self.skip_line(tally) };
        tally.count_line(&line);
        match self.assembler.push(line) {
            Ok(Some(request)) => self.apply(request, tally),
            Ok(None) => {}
            Err(StrayScriptCommand) => self.skip_line(tally),
        }
    }

    /// Ends the log, and adds the state of each key to its family.
    pub fn finish(mut self, tally: &mut Tally) {
        if let Some(request) = self.assembler.finish() {
            self.apply(request, tally);
        }
        tally.log.duration = tally.log.duration.max(rounded(self.elapsed));
        for TrackedKey { family, tracker } in self.keys.into_values() {
            tracker.close(self.now.unwrap_or_default(), tally.family(&family));
        }
    }

    fn skip_line(&mut self, tally: &mut Tally) {
        if let Some(request) = self.assembler.interrupt() {
            self.apply(request, tally);
        }
        tally.log.skipped_lines += 1;
        self.gaps.unreadable = self.now;
    }

    fn apply(&mut self, mut request: Request, tally: &mut Tally) {
        if request.is_script && request.inner.is_empty() {
            tally.log.scripts_without_lines += 1;
        }
        request.at = self.advance_clock(request.at, tally);
        match request.command.name().as_str() {
            "FLUSHALL" | "SWAPDB" => self.forget_all(tally),
            "FLUSHDB" => self.forget(tally, |id, _| id.database == request.database),
            _ => tally.add_source(&request),
        }
        let request = Arc::new(request);
        for key in request.keys() {
            self.apply_to_key(KeyId { database: request.database, key: key.clone() }, &request, tally);
        }
        if self.keys.len() > MAX_KEYS {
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

    /// Passes a request to the tracker of one of its keys, which it first creates if the key may be a lock.
    fn apply_to_key(&mut self, id: KeyId, request: &Arc<Request>, tally: &mut Tally) {
        if !self.keys.contains_key(&id) {
            let Some(family_id) = tally.admit(&id.key, request) else { return self.reads.note(id, request) };
            let family = tally.families.entry(family_id.clone()).or_default();
            if self.reads.contains(&id) {
                family.count(Count::Reads);
            }
            self.keys.insert(id.clone(), TrackedKey { family: family_id, tracker: Tracker::new(id.key.clone()) });
        }
        let TrackedKey { family, tracker } = self.keys.get_mut(&id).expect("the key has a tracker");
        tracker.step(request, self.gaps, tally.family(family));
    }

    /// Forgets half of the keys: idle ones first, then those of families without a release, then the oldest.
    fn make_room(&mut self, tally: &mut Tally) {
        let with_releases: BTreeSet<FamilyId> =
            tally.families.iter().filter(|(_, family)| family.released() > 0).map(|(id, _)| id.clone()).collect();
        let mut importances: Vec<_> = self.keys.values().map(|key| key.importance(&with_releases)).collect();
        let (_lesser, &mut median, _greater) = importances.select_nth_unstable(MAX_KEYS / 2);
        self.forget(tally, |_, key| key.importance(&with_releases) <= median);
    }

    fn forget_all(&mut self, tally: &mut Tally) {
        self.forget(tally, |_, _| true);
    }

    /// Stops following some keys, and adds their state to their families.
    fn forget(&mut self, tally: &mut Tally, is_affected: impl Fn(&KeyId, &TrackedKey) -> bool) {
        let (affected, kept): (BTreeMap<_, _>, _) =
            std::mem::take(&mut self.keys).into_iter().partition(|(id, key)| is_affected(id, key));
        self.keys = kept;
        for TrackedKey { family, tracker } in affected.into_values() {
            // The summary counts only lock keys, and so far a release is the sign of a lock.
            let has_releases = tally.family(&family).released() > 0;
            if has_releases && !tracker.is_idle() {
                tally.log.forgotten_keys += 1;
            }
            tracker.close(self.now.unwrap_or_default(), tally.family(&family));
        }
    }
}

impl TrackedKey {
    fn importance(&self, families_with_releases: &BTreeSet<FamilyId>) -> Importance {
        Importance {
            is_in_use: !self.tracker.is_idle(),
            family_has_releases: families_with_releases.contains(&self.family),
            last_used: self.tracker.last_used,
        }
    }
}

impl RecentReads {
    /// Remembers a key if `request` reads its value.
    fn note(&mut self, id: KeyId, request: &Arc<Request>) {
        if self.newer.len() == MAX_READS {
            self.older = std::mem::take(&mut self.newer);
        }
        if id.key.len() <= MAX_KEY_BYTES && reads_value(request, &id.key) {
            self.newer.insert(id);
        }
    }

    fn contains(&self, id: &KeyId) -> bool {
        self.newer.contains(id) || self.older.contains(id)
    }
}

/// Returns whether `request` is a plain command that asks for the value of `key`.
fn reads_value(request: &Arc<Request>, key: &Bytes) -> bool {
    let is_plain_read = !request.is_script && Access::of(&request.commands_on(key)) == Access::Read;
    is_plain_read && Hold::observe_read(None, key, request).returns_value()
}
