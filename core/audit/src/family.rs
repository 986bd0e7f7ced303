//! What the keys of one family have shown so far, and whether they are a lock.

use std::collections::BTreeMap;

use locklab_history::Phase;
use locklab_history::time::{Span, Time};
use locklab_history::wire::Reply;

use super::access::Access;
use super::durations::Durations;
use super::hold::{Change, Hold, Step};
use super::lapse::{Basis, Ending, Lapse, Returns};

/// A renewal is late if less than the TTL divided by this was left.
const LATE_RENEWAL_DIVISOR: u64 = 10;

/// The limit on the scripts whose purpose is remembered, in case a client generates them.
const MAX_SHAPES: usize = 64;

/// Keys are taken for data if there is more than one read or overwrite for this many holds.
const HOLDS_PER_DATA_USE: u64 = 2;

/// A late release counts twice against the expiries: once to cancel the expiry of its own lease, and once as a release.
const LATE_RELEASE_WEIGHT: u64 = 2;

/// The identity of a family.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct FamilyId {
    pub database: u32,
    /// A pattern for the keys, such as `order:*`.
    pub name: String,
}

/// The statistics of a family, with a few holds as examples.
#[derive(Debug, Default)]
pub(super) struct Family {
    counts: BTreeMap<Count, u64>,
    /// The purpose of each command or script that has renewed or released a lease.
    phases: BTreeMap<String, Phase>,
    pub ttls: Durations,
    pub hold_times: Durations,
    pub wait_times: Durations,
    /// How long the locks that were still held at the end had been held.
    pub open_times: Durations,
    /// What was left of a lease at each renewal and release.
    pub margins: Durations,
    /// The time from the start of a lease, or its last renewal, to each renewal.
    pub renewal_intervals: Durations,
    /// The holders that came back, by the evidence for that.
    returns: BTreeMap<Basis, Returns>,
    /// The hold that shows most of the lock's commands.
    pub sample: Option<Hold>,
}

/// Something that a family counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Count {
    /// Leases that expired, whether or not their holder came back.
    Expired,
    /// Renewals that came shortly before the expiry.
    LateRenewals,
    /// Renewals and releases that presented the owner token.
    WithToken,
    /// Renewals and releases that followed a read of the value.
    WithCheck,
    /// Renewals and releases on the connection of the acquire.
    SameConnection,
    /// Renewals and releases on another connection.
    OtherConnection,
    /// Attempts on a key that was held.
    Refused,
    /// Waiters that got the key after its release.
    Handovers,
    /// Refused attempts with the same short value as the holder's.
    SharedValue,
    /// Reads of the value that were no owner check.
    Reads,
    /// Renewals and releases of a free key that no former holder accounts for.
    StrayChanges,
    /// Unconditional writes of another value.
    Overwritten,
    /// Holds that the log contradicted.
    Resynchronized,
}

/// How well a hold shows the commands of its lock. Greater is better, and the fields are in order of importance.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct SampleQuality {
    has_acquire: bool,
    has_deletion: bool,
    has_release: bool,
    has_renewal: bool,
}

impl Family {
    /// Counts one occurrence.
    pub fn count(&mut self, count: Count) {
        *self.counts.entry(count).or_default() += 1;
    }

    pub fn total(&self, count: Count) -> u64 {
        self.counts.get(&count).copied().unwrap_or(0)
    }

    /// Returns the number of times that a client got the lock.
    pub fn holds(&self) -> u64 {
        self.wait_times.count()
    }

    /// Returns the number of holds that were released in time.
    pub fn released(&self) -> u64 {
        self.hold_times.count()
    }

    /// Returns the purpose of a command or script, if it has renewed or released a lease.
    pub fn phase(&self, shape: &str) -> Option<Phase> {
        self.phases.get(shape).copied()
    }

    /// Records a change that the holder has made when `left` remained of its lease.
    ///
    /// `shape` is that of the step's request, and `check` is the owner check that came before it, if any.
    pub fn add_step(&mut self, hold: &Hold, step: &Step, shape: String, left: Option<Span>, check: Option<&Step>) {
        if step.phase == Phase::Acquire {
            return;
        }
        if self.phases.len() < MAX_SHAPES {
            self.phases.insert(shape, step.phase);
        }
        if step.request.presents(&hold.token) && !is_plain_write(hold, step) {
            self.count(Count::WithToken);
        }
        if check.is_some() {
            self.count(Count::WithCheck);
        }
        if hold.shares_connection(&step.request) {
            self.count(Count::SameConnection);
        } else {
            self.count(Count::OtherConnection);
        }
        // A write that returns the old value, such as `GETDEL`, is also a read.
        if matches!(step.reply, Some(Reply::Bulk(_))) {
            self.count(Count::Reads);
        }
        if let Some(left) = left {
            self.margins.add(left);
        }
        if step.phase == Phase::Renew {
            self.add_renewal(hold, step, left);
        }
    }

    fn add_renewal(&mut self, hold: &Hold, step: &Step, left: Option<Span>) {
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
        self.hold_times.add(hold.last().at.since(hold.acquire().at));
        self.add_hold(hold);
    }

    /// Records a hold that has not ended by `now`, when the audit stops following its key.
    pub fn add_open(&mut self, hold: Hold, now: Time) {
        self.open_times.add(now.since(hold.acquire().at));
        self.add_hold(hold);
    }

    /// Records a hold whose lease ended before its release.
    pub fn add_lapse(&mut self, mut lapse: Lapse) {
        if lapse.ending == Ending::Expired {
            self.count(Count::Expired);
        }
        self.label_late_checks(&mut lapse);
        if let Some(basis) = lapse.basis {
            if lapse.hold.shares_connection(lapse.hold.last()) {
                self.count(Count::SameConnection);
            }
            self.returns.entry(basis).or_default().add(lapse.clone());
        }
        // A late read may not be the holder's, so it must not become a part of the sample.
        if matches!(lapse.basis, None | Some(Basis::Read)) {
            lapse.hold.steps.retain(|step| step.request.at < lapse.ended || step.phase == Phase::Acquire);
        }
        self.add_hold(lapse.hold);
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

    fn add_hold(&mut self, hold: Hold) {
        if let Some(ttl) = hold.ttl {
            self.ttls.add(ttl);
        }
        self.wait_times.add(hold.acquire().at.since(hold.asked));
        self.offer_sample(hold);
    }

    /// Makes `hold` the sample, unless the present one is better.
    fn offer_sample(&mut self, hold: Hold) {
        if self.sample.as_ref().is_none_or(|sample| self.quality(sample) <= self.quality(&hold)) {
            self.sample = Some(hold);
        }
    }

    fn quality(&self, hold: &Hold) -> SampleQuality {
        // In a log that starts during a hold, a script that renews or releases can look like the acquire.
        let is_false_acquire = hold.acquire().is_script && self.phase(&hold.acquire().shape()).is_some();
        SampleQuality {
            has_acquire: !is_false_acquire,
            has_deletion: hold.steps.iter().any(|step| step.change == Change::Deleted),
            has_release: hold.steps.iter().any(|step| step.phase == Phase::Release),
            has_renewal: hold.steps.iter().any(|step| step.phase == Phase::Renew),
        }
    }

    /// Returns whether nothing so far speaks against this kind of evidence.
    pub fn may_trust(&self, basis: Basis) -> bool {
        match basis {
            Basis::Token => true,
            Basis::ConnectionAndElimination => self.may_trust(Basis::Connection) || self.may_trust(Basis::Elimination),
            // Pools and multiplexers give a connection to several clients.
            Basis::Connection => self.total(Count::OtherConnection) == 0,
            // Some code also releases after a failed acquire.
            Basis::Elimination => self.total(Count::StrayChanges) == 0,
            // A read may be a use of the value, and holders that present their token need no separate owner check.
            Basis::Read => self.total(Count::Reads) + self.total(Count::WithToken) == 0,
        }
    }

    /// Returns the holders that came back, according to the evidence that the whole log has left credible.
    pub fn returns(&self) -> Returns {
        let mut all = Returns::default();
        for (basis, returns) in &self.returns {
            if self.is_credible(*basis) {
                all.merge(returns);
            }
        }
        all
    }

    /// Returns whether a kind of evidence counts. A read does only if the holders are known to make owner checks.
    fn is_credible(&self, basis: Basis) -> bool {
        let lacks_owner_checks = basis == Basis::Read && self.total(Count::WithCheck) == 0;
        self.may_trust(basis) && !lacks_owner_checks
    }

    /// Returns whether the keys are used as locks, and not as cache entries or deduplication keys.
    pub fn is_lock(&self) -> bool {
        self.has_tokens() || (!self.is_used_as_data() && self.is_usually_released() && self.is_held_exclusively())
    }

    /// Returns whether the holders identify themselves with their owner token, which only a lock needs.
    pub fn has_tokens(&self) -> bool {
        self.total(Count::WithToken) > 0 || self.returns.contains_key(&Basis::Token)
    }

    /// Returns whether a client waited for a key that its holder then released, in time or late.
    ///
    /// Duplicates can also arrive until their key expires, but nobody releases it for them.
    pub fn has_waits(&self) -> bool {
        self.total(Count::Handovers) > 0 || (self.total(Count::Refused) > 0 && self.returns().overlaps > 0)
    }

    /// Returns whether the values are often read or overwritten, as cached values are.
    fn is_used_as_data(&self) -> bool {
        let data_uses = self.total(Count::Reads) + self.total(Count::Overwritten);
        data_uses * HOLDS_PER_DATA_USE > self.holds()
    }

    /// Returns whether holders release the keys, in time or late, at least as often as they abandon them.
    ///
    /// A deduplication key is left to expire.
    fn is_usually_released(&self) -> bool {
        let in_time = self.released();
        let late = self.returns().hold_times.count();
        in_time + late > 0 && in_time + LATE_RELEASE_WEIGHT * late >= self.total(Count::Expired)
    }

    /// Returns whether the keys are written only when they are free, and then belong to their writer.
    ///
    /// A cache entry can also be filled with `NX`, but any client may delete it.
    fn is_held_exclusively(&self) -> bool {
        let Some(sample) = &self.sample else { return false };
        let is_changed_by_writer = self.total(Count::SameConnection) > 0;
        let has_owner = self.has_waits() || is_changed_by_writer || sample.has_unique_token();
        sample.access() == Access::Conditional && has_owner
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
        self.ttls.merge(&other.ttls);
        self.hold_times.merge(&other.hold_times);
        self.wait_times.merge(&other.wait_times);
        self.open_times.merge(&other.open_times);
        self.margins.merge(&other.margins);
        self.renewal_intervals.merge(&other.renewal_intervals);
        for (basis, returns) in &other.returns {
            self.returns.entry(*basis).or_default().merge(returns);
        }
        if let Some(hold) = other.sample {
            self.offer_sample(hold);
        }
    }
}

/// Returns whether a step only stores the same value again, as the refresh of a cache does.
fn is_plain_write(hold: &Hold, step: &Step) -> bool {
    Access::of(&step.request.commands_on(&hold.key)) == Access::Blind && Hold::begin(&hold.key, &step.request).is_some()
}
