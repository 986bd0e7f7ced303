//! What the keys of one family have shown so far.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use locklab_history::Phase;
use locklab_history::time::{Span, Time};
use locklab_history::wire::Bytes;

use super::count::{Count, MIN_REPETITIONS};
use super::durations::Durations;
use super::hold::{Change, Hold, Start, Step};
use super::lapse::{Attribution, Basis, Ending, Lapse, Returns};
use super::request::Request;

/// A renewal is late if less than the TTL divided by this was left.
const LATE_RENEWAL_DIVISOR: u64 = 10;

/// The limit on the scripts whose purpose is remembered, in case a client generates them.
const MAX_SHAPES: usize = 64;

/// The limit on the connections that are remembered as those of holders.
const MAX_CONNECTIONS: usize = 256;

/// A family with this many entries for each renewal or release is not worth a tracker for every new entry.
const MAX_ENTRIES_PER_CHANGE: u64 = 1_000;

/// The identity of a family.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct FamilyId {
    pub database: u32,
    /// A pattern for the keys, such as `order:*`.
    pub name: String,
    /// Entries that are read and then set are kept apart, so that a cache does not hide a lock with a similar name.
    pub is_read_then_set: bool,
}

/// The statistics of a family, with a few holds as examples.
#[derive(Debug, Default)]
pub(super) struct Family {
    counts: BTreeMap<Count, u64>,
    /// The purpose of each command or script that has renewed or released a lease.
    phases: BTreeMap<String, Phase>,
    /// The scripts that have acquired a lease.
    acquires: BTreeSet<String>,
    /// The connections on which a lease was acquired, up to a limit, each with its last token.
    connections: BTreeMap<Arc<str>, Bytes>,
    /// The names of the commands that ran on the entries, up to a limit.
    pub command_names: BTreeSet<String>,
    pub ttls: Durations,
    pub hold_times: Durations,
    pub wait_times: Durations,
    /// How long the locks that were still held at the end had been held.
    pub open_times: Durations,
    /// What was left of a lease at each renewal and release.
    pub margins: Durations,
    /// What was left of the leases that were still held at the end.
    pub open_margins: Durations,
    /// The time from the start of a lease, or its last renewal, to each renewal.
    pub renewal_intervals: Durations,
    /// The holders that came back, by the evidence for that.
    returns: BTreeMap<Attribution, Returns>,
    /// The hold that shows most of the lock's commands.
    pub sample: Option<Hold>,
    /// The first lease that went to another client without a known release, by the evidence that its holder came back.
    successions: BTreeMap<Option<Attribution>, Lapse>,
    /// A hold without any expiry, if possible one whose acquire is known to have succeeded.
    pub endless: Option<Hold>,
}

/// How well a hold shows the commands of its lock. Greater is better, and the fields are in order of importance.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct SampleQuality {
    has_acquire: bool,
    has_deletion: bool,
    has_release: bool,
    has_renewal: bool,
    last_line: u64,
}

impl Family {
    /// Counts one occurrence.
    pub fn count(&mut self, count: Count) {
        *self.counts.entry(count).or_default() += 1;
    }

    pub fn total(&self, count: Count) -> u64 {
        self.counts.get(&count).copied().unwrap_or(0)
    }

    pub fn has(&self, count: Count) -> bool {
        self.total(count) > 0
    }

    pub fn holds(&self) -> u64 {
        self.total(Count::Holds)
    }

    /// Returns the number of leases that expired, and whose holder is not among the `returns`.
    pub fn abandoned(&self, returns: &Returns) -> u64 {
        self.total(Count::Expired) - returns.overruns.count()
    }

    /// Returns the number of entries that were written once, and never got a tracker.
    pub fn unfollowed(&self) -> u64 {
        self.total(Count::SkippedEntries).saturating_sub(self.total(Count::ResumedEntries))
    }

    /// Returns whether there are many entries and hardly any is used again, as with deduplication keys.
    pub fn is_write_only(&self) -> bool {
        let changes = self.total(Count::Released) + self.total(Count::Renewals);
        self.total(Count::Entries) / MAX_ENTRIES_PER_CHANGE > changes && !self.has_tokens()
    }

    /// Returns whether writers use their own values or others change them, as with a cache.
    pub fn is_common_property(&self) -> bool {
        let signs = [Count::OwnReads, Count::OtherConnection, Count::Overwritten, Count::ChangesWithoutHolder];
        signs.into_iter().any(|count| self.has(count))
    }

    /// Returns whether every attempt begins with a plain read.
    pub fn acquires_by_reading(&self) -> bool {
        self.has(Count::ReadThenWriteAcquires) && !self.has(Count::ConditionalWrites)
    }

    pub fn acquires_with(&self, shape: &str) -> bool {
        self.acquires.contains(shape)
    }

    pub fn add_acquire(&mut self, shape: String) {
        if self.acquires.len() < MAX_SHAPES {
            self.acquires.insert(shape);
        }
    }

    /// Returns whether the removal that has cleared a lease may have been its holder's own release.
    fn may_be_own_release(&self, lapse: &Lapse) -> bool {
        let names_key = |removal: &&Request| removal.calls_on(lapse.hold.entry()).next().is_some();
        let Some(removal) = lapse.cleared_by.as_deref().filter(names_key) else { return false };
        let is_release = |step: &Step| self.phase(&step.request.shape()).unwrap_or(step.phase) == Phase::Release;
        let releases_need_token =
            self.has(Count::TokenReleases) && self.total(Count::TokenlessRemovals) < MIN_REPETITIONS;
        lapse.hold.shares_connection(removal) || !(releases_need_token || lapse.late_steps().any(is_release))
    }

    /// Remembers the connection on which `hold` was acquired.
    pub fn add_connection(&mut self, hold: &Hold) {
        let Some(source) = &hold.acquire().source else { return };
        if self.connections.get(source).is_some_and(|token| *token != hold.token) {
            self.count(Count::ChangedTokens);
        }
        if self.connections.len() < MAX_CONNECTIONS {
            self.connections.insert(source.clone(), hold.token.clone());
        }
    }

    /// Returns whether `request` came on a connection on which neither `hold` nor another lease was acquired.
    fn is_on_new_connection(&self, hold: &Hold, request: &Request) -> bool {
        let is_unknown = request.source.as_ref().is_some_and(|source| !self.connections.contains_key(source));
        // If the log lacks the connection of the acquire, any other may be the same.
        is_unknown && hold.acquire().source.is_some() && !hold.shares_connection(request)
    }

    pub fn add_purpose(&mut self, shape: String, phase: Phase) {
        if self.phases.len() < MAX_SHAPES {
            self.phases.insert(shape, phase);
        }
    }

    pub fn add_command_names(&mut self, names: Vec<String>) {
        let room = MAX_SHAPES.saturating_sub(self.command_names.len());
        self.command_names.extend(names.into_iter().take(room));
    }

    /// Returns the purpose of a command or script, if it has renewed or released a lease.
    pub fn phase(&self, shape: &str) -> Option<Phase> {
        self.phases.get(shape).copied()
    }

    /// Records a change that the holder has made when `left` remained of its lease.
    ///
    /// `shape` is that of the step's request, and `check` is the owner check that came before it, if any.
    pub fn add_step(&mut self, hold: &Hold, step: &Step, shape: String, left: Option<Span>, check: Option<&Step>) {
        if let Some(left) = left {
            self.margins.add(left);
        }
        if step.phase == Phase::Acquire {
            return;
        }
        let request = &step.request;
        let is_first_script = hold.may_be_acquired_with(&shape);
        let repeats_first_step =
            is_first_script && request.names_on(hold.entry()) == hold.acquire().names_on(hold.entry());
        if is_first_script && !repeats_first_step {
            // The script has one branch for a free entry, and another for its own lease.
            self.add_acquire(shape.clone());
        }
        self.add_purpose(shape, step.phase);
        // An argument can equal a count by chance, and a cache can be given the same value twice.
        let is_vacated = step.change == Change::Deleted && hold.store.value().is_some();
        let may_be_count = !hold.has_unique_token() && (is_first_script || is_vacated);
        if hold.is_compared_by(request) && !repeats_first_step && !may_be_count {
            self.count(Count::WithToken);
            if step.phase == Phase::Release {
                self.count(Count::TokenReleases);
            }
        }
        if check.is_some() || request.lacks_call() {
            self.count(Count::WithCheck);
        }
        self.count(connection_count(hold, request));
        if step.returns_old_value() {
            self.count(Count::Reads);
        }
        if step.phase == Phase::Renew {
            self.add_renewal(hold, step, left);
        }
    }

    fn add_renewal(&mut self, hold: &Hold, step: &Step, left: Option<Span>) {
        self.count(Count::Renewals);
        if self.is_on_new_connection(hold, &step.request) {
            self.count(Count::NewConnection);
        }
        self.renewal_intervals.add(step.request.at.since(hold.last().at));
        if let Some(left) = left
            && let Some(ttl) = hold.ttl
            && left.0 < ttl.0 / LATE_RENEWAL_DIVISOR
        {
            self.count(Count::LateRenewals);
        }
    }

    /// Records a hold that was released in time.
    pub fn add_released(&mut self, hold: Hold) {
        self.count(Count::Released);
        self.measure_released(hold);
    }

    /// Takes back the release of `hold`, which was counted but not measured, because it may not be the holder's.
    pub fn withdraw_release(&mut self, hold: &Hold) {
        let release = hold.last();
        let connection = connection_count(hold, release);
        let check = hold.ends_with_checked_step().then_some(Count::WithCheck);
        for count in [Count::Released, connection].into_iter().chain(check) {
            self.counts.insert(count, self.total(count).saturating_sub(1));
        }
        self.phases.remove(&release.shape());
    }

    /// Records the times of a hold whose release has been counted.
    pub fn measure_released(&mut self, mut hold: Hold) {
        hold.is_doubtful = false;
        if hold.is_endless() {
            self.count(Count::ReleasedWithoutTtl);
        }
        if self.is_on_new_connection(&hold, hold.last()) {
            self.count(Count::NewConnection);
        }
        self.hold_times.add(hold.last().at.since(hold.acquire().at));
        self.add_hold(hold);
    }

    /// Records a hold that has not ended by `now`, when the audit stops following its key.
    pub fn add_open(&mut self, hold: Hold, now: Time) {
        if let Some(end) = hold.expires_at {
            self.open_margins.add(end.since(now));
        }
        self.open_times.add(now.since(hold.acquire().at));
        self.add_hold(hold);
    }

    /// Records a hold whose lease ended before its release.
    pub fn add_lapse(&mut self, mut lapse: Lapse) {
        if lapse.basis == Some(Basis::Token) && lapse.hold.has_unique_token() {
            self.count(Count::WithToken);
        }
        if lapse.basis == Some(Basis::Token) && self.may_be_own_release(&lapse) {
            lapse.basis = Some(Basis::TokenAfterRemoval);
        }
        if lapse.ending == Ending::Expired {
            self.count(Count::Expired);
        }
        let attribution = self.attribution(&lapse);
        let has_token = matches!(lapse.basis, Some(Basis::Token | Basis::TokenAfterRemoval));
        let may_have_overlapped = match lapse.ending {
            Ending::Expired => lapse.has_rival(),
            Ending::Cleared => has_token && lapse.is_seen_after_successor(),
            Ending::Removed | Ending::Overtaken => false,
        };
        if may_have_overlapped {
            self.successions.entry(attribution).or_insert_with(|| lapse.clone());
        }
        if lapse.ending == Ending::Cleared && lapse.basis != Some(Basis::Token) {
            self.count(Count::Cleared);
        }
        self.label_late_checks(&mut lapse);
        if let Some(attribution) = attribution {
            let mut releases = lapse.later_release.as_deref().into_iter().chain([lapse.hold.last()]);
            if releases.clone().any(|release| lapse.hold.shares_connection(release)) {
                self.count(Count::SameConnection);
            } else if releases.all(|release| lapse.rivals.iter().any(|rival| rival.shares_connection(release))) {
                self.count(Count::RemovedByRival);
            }
            self.returns.entry(attribution).or_default().add(lapse.clone());
        }
        // A late read or attempt may not belong to the hold, so it must not become a part of the sample.
        if matches!(lapse.basis, None | Some(Basis::Read | Basis::ReadOnConnection | Basis::TokenInAttempt)) {
            lapse.hold.steps.retain(|step| step.request.at < lapse.ended || step.change != Change::None);
        }
        self.add_hold(lapse.hold);
    }

    /// Returns the evidence that the holder of a lapse came back, if there is any.
    fn attribution(&self, lapse: &Lapse) -> Option<Attribution> {
        let basis = if lapse.ending == Ending::Overtaken { Basis::Race } else { lapse.basis? };
        let is_new = |request: &Request| self.is_on_new_connection(&lapse.hold, request);
        let is_on_new_connection = match (basis, &lapse.later_release) {
            (Basis::Elimination, Some(later_release)) => is_new(lapse.hold.last()) || is_new(later_release),
            // A request that has changed another client's lease did harm, whoever sent it.
            (Basis::Token | Basis::Elimination | Basis::Read, _) => {
                lapse.late_steps().all(|step| step.change == Change::None && is_new(&step.request))
            }
            _ => false,
        };
        Some(Attribution { basis, is_on_new_connection })
    }

    /// Gives each late step that changed nothing the purpose that its command or script has when it succeeds.
    fn label_late_checks(&self, lapse: &mut Lapse) {
        for step in &mut lapse.hold.steps {
            if step.request.at >= lapse.ended && step.phase == Phase::Check {
                // A script that has never succeeded before is taken for the release.
                step.phase = self.phase(&step.request.shape()).unwrap_or(Phase::Release);
            }
        }
    }

    fn add_hold(&mut self, mut hold: Hold) {
        self.count(Count::Holds);
        if hold.start == Start::Ambiguous && self.phase(&hold.acquire().shape()) == Some(Phase::Renew) {
            self.count(Count::AmbiguousStarts);
            if !self.acquires_with(&hold.acquire().shape()) {
                hold.set_start_unseen();
            }
        }
        if hold.start == Start::Unseen {
            self.count(Count::UnseenStarts);
            self.count(Count::Renewals);
        } else {
            self.wait_times.add(hold.acquire().at.since(hold.asked));
        }
        if let Some(ttl) = hold.ttl {
            self.ttls.add(ttl);
        }
        self.offer_endless(&hold);
        self.offer_sample(hold);
    }

    /// Keeps the last hold without an expiry, which is the one that may be stuck.
    fn offer_endless(&mut self, hold: &Hold) {
        if hold.is_endless() && (self.endless.is_none() || !hold.is_doubtful) {
            self.endless = Some(hold.clone());
        }
    }

    /// Makes `hold` the sample, unless the present one is better.
    fn offer_sample(&mut self, hold: Hold) {
        if self.sample.as_ref().is_none_or(|sample| self.quality(sample) <= self.quality(&hold)) {
            self.sample = Some(hold);
        }
    }

    fn quality(&self, hold: &Hold) -> SampleQuality {
        // In a log that starts during a hold, a script that renews or releases can look like the acquire.
        let is_false_acquire = hold.start == Start::Ambiguous && self.phase(&hold.acquire().shape()).is_some();
        SampleQuality {
            has_acquire: hold.start != Start::Unseen && !is_false_acquire,
            has_deletion: hold.steps.iter().any(|step| step.change == Change::Deleted),
            has_release: hold.steps.iter().any(|step| step.phase == Phase::Release),
            has_renewal: hold.steps.iter().any(|step| step.phase == Phase::Renew),
            last_line: hold.last().line,
        }
    }

    /// Returns whether nothing so far speaks against this kind of evidence.
    pub fn may_trust(&self, basis: Basis) -> bool {
        match basis {
            Basis::Token | Basis::Race => true,
            Basis::ConnectionAndElimination => self.may_trust(Basis::Connection) || self.may_trust(Basis::Elimination),
            // Pools and multiplexers give a connection to several clients.
            Basis::Connection => self.total(Count::OtherConnection) == 0,
            // Some code also releases after a failed acquire.
            Basis::Elimination => self.total(Count::ChangesWithoutHolder) == 0,
            // A read may be a use of the value, or the start of the next attempt.
            Basis::Read => !self.has(Count::Reads) && !self.acquires_by_reading(),
            Basis::ReadOnConnection => {
                self.may_trust(Basis::Read) || (self.may_trust(Basis::Connection) && !self.has(Count::CacheMisses))
            }
            Basis::TokenInAttempt | Basis::TokenAfterRemoval => false,
        }
    }

    /// Returns the holders that came back, according to the evidence that the whole log has left credible.
    pub fn returns(&self) -> Returns {
        let mut all = Returns::default();
        for (attribution, returns) in &self.returns {
            if self.is_credible(*attribution) {
                all.merge(returns);
            }
        }
        all
    }

    /// Returns examples of leases that went to another client while their holder may or may not have been working.
    pub fn ambiguous_lapses(&self) -> impl Iterator<Item = &Lapse> {
        let is_ambiguous = |attribution: Option<Attribution>| !attribution.is_some_and(|it| self.is_credible(it));
        self.successions.iter().filter(move |(attribution, _)| is_ambiguous(**attribution)).map(|(_, lapse)| lapse)
    }

    /// Returns whether a kind of evidence counts: nothing speaks against it, and the rest of the log speaks for it.
    ///
    /// A holder that came back by other evidence is left out of the figures, and gives at most a warning.
    fn is_credible(&self, attribution: Attribution) -> bool {
        let Some(returns) = self.returns.get(&attribution) else { return false };
        let Attribution { basis, is_on_new_connection } = attribution;
        if is_on_new_connection && !self.explains_new_connection(basis) {
            return false;
        }
        let are_checks_usual =
            self.has(Count::WithCheck) && 2 * self.total(Count::WithCheck) >= self.total(Count::Released);
        // Unless holders change their connections, a request on another one may as well be a third client's.
        let is_pooled = self.has(Count::OtherConnection);
        let is_supported = match basis {
            // Other requests than the late ones show that clients keep their connections.
            Basis::Connection => self.total(Count::SameConnection) > returns.hold_times.count(),
            Basis::Elimination => is_pooled,
            Basis::Read => is_pooled && are_checks_usual,
            Basis::ReadOnConnection => {
                let do_only_holders_read = self.total(Count::Reads) == self.total(Count::OwnReads);
                are_checks_usual || (self.has_tokens() && do_only_holders_read)
            }
            Basis::Token | Basis::Race | Basis::ConnectionAndElimination => true,
            Basis::TokenInAttempt | Basis::TokenAfterRemoval => false,
        };
        is_supported && self.may_trust(basis)
    }

    /// Returns whether the log gives a reason to take a request on a new connection for a former holder's.
    fn explains_new_connection(&self, basis: Basis) -> bool {
        let changes = self.total(Count::Released) + self.total(Count::Renewals);
        let is_usual = 2 * self.total(Count::NewConnection) > changes;
        // A token that is made for one acquire does not survive a restart.
        is_usual || (basis == Basis::Token && self.has(Count::ChangedTokens))
    }

    /// Returns whether the holders identify themselves with their owner token, which only a lock needs.
    pub fn has_tokens(&self) -> bool {
        self.has(Count::WithToken)
    }

    /// Returns the number of different commands and scripts that have released a lease.
    pub fn release_variants(&self) -> usize {
        self.phases.values().filter(|phase| **phase == Phase::Release).count()
    }

    pub fn merge(&mut self, other: Family) {
        for (count, number) in other.counts {
            *self.counts.entry(count).or_default() += number;
        }
        self.phases.extend(other.phases);
        self.acquires.extend(other.acquires);
        self.connections.extend(other.connections);
        self.command_names.extend(other.command_names);
        self.successions.extend(other.successions);
        self.open_margins.merge(&other.open_margins);
        self.ttls.merge(&other.ttls);
        self.hold_times.merge(&other.hold_times);
        self.wait_times.merge(&other.wait_times);
        self.open_times.merge(&other.open_times);
        self.margins.merge(&other.margins);
        self.renewal_intervals.merge(&other.renewal_intervals);
        for (attribution, returns) in &other.returns {
            self.returns.entry(*attribution).or_default().merge(returns);
        }
        if let Some(hold) = &other.endless {
            self.offer_endless(hold);
        }
        if let Some(hold) = other.sample {
            self.offer_sample(hold);
        }
    }
}

/// Returns what a renewal or a release counts as, by its connection.
fn connection_count(hold: &Hold, request: &Request) -> Count {
    if hold.shares_connection(request) { Count::SameConnection } else { Count::OtherConnection }
}
