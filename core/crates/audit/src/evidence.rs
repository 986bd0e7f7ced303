//! Why a family is taken for a lock, and not for a cache, a session, a counter or a queue.

use serde::Serialize;

use super::access::Access;
use super::count::{Count, MIN_REPETITIONS};
use super::family::Family;
use super::hold::Hold;
use super::lapse::{Lapse, Returns};

/// The reason to take a family for a lock, strongest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum LockEvidence {
    /// The user has named the keys.
    Named,
    /// Holders present their owner token in order to renew or release.
    OwnerToken,
    /// Clients compete for an entry, and take turns.
    Contention,
    /// An entry is written when it is free, and removed again. So is a one-time code.
    Released,
    /// The writer keeps its entry alive. So does a heartbeat.
    Renewed,
    /// Clients with other tokens keep asking for an entry that is not released. So do duplicate requests.
    Polled,
}

impl LockEvidence {
    /// Returns the strongest evidence in a family, of which `sample` is a hold.
    pub(super) fn of(family: &Family, sample: &Hold) -> Option<LockEvidence> {
        let usage = Usage { family, sample, returns: family.returns() };
        let signs =
            [usage.tokens(), usage.exclusive_writes(), usage.removal_by_writer(), usage.renewals(), usage.polling()];
        signs.into_iter().flatten().min()
    }

    /// Returns whether only a lock can look like this.
    pub fn is_certain(self) -> bool {
        matches!(self, LockEvidence::Named | LockEvidence::OwnerToken)
    }

    /// Returns whether ordinary data can look the same, so that all findings are warnings.
    pub fn is_doubtful(self) -> bool {
        matches!(self, LockEvidence::Released | LockEvidence::Renewed | LockEvidence::Polled)
    }
}

struct Usage<'a> {
    family: &'a Family,
    sample: &'a Hold,
    returns: Returns,
}

impl Usage<'_> {
    /// The holders present their tokens.
    fn tokens(&self) -> Option<LockEvidence> {
        // Every use of a collection names a member, so an item of a cart or a queue would pass for a token.
        let may_be_item = self.sample.is_in_collection && !self.family.has(Count::Refused);
        if !self.family.has_tokens() || (may_be_item && self.is_used_as_data()) {
            return None;
        }
        let has_ttl = self.family.ttls.count() > 0;
        // A claim on a user name is also removed by its owner, but most of them stay.
        let is_temporary = has_ttl || (self.is_usual(self.releases()) && !may_be_item);
        Some(if is_temporary { LockEvidence::OwnerToken } else { LockEvidence::Released })
    }

    /// The server lets one client write the entry, nobody uses its value, and it is released.
    fn exclusive_writes(&self) -> Option<LockEvidence> {
        let family = self.family;
        // A deduplication key is left to expire.
        let is_released = self.releases() > 0 && self.releases() >= family.abandoned(&self.returns);
        let may_be_released = is_released || (self.sample.has_unique_token() && self.may_have_overlapped());
        if !family.has(Count::ConditionalWrites) || !may_be_released || self.is_used_as_data() {
            return None;
        }
        if self.sample.entry().member.is_some() {
            return self.exclusive_member();
        }
        // Any client may invalidate a cache entry.
        let has_owner = family.has(Count::SameConnection) || self.sample.has_unique_token();
        let is_reused = has_owner && family.has(Count::Refused) && self.is_usual(family.total(Count::Retaken));
        let is_contended = family.has(Count::Handovers) || is_reused || self.has_telling_overlap();
        // A one-time code is read before it is deleted, like a token. But it is short, and is also read in vain.
        let may_be_code = !self.sample.has_unique_token() && family.has(Count::WithCheck) && family.has(Count::Reads);
        if is_contended && self.is_usual(self.releases()) && !may_be_code {
            return Some(LockEvidence::Contention);
        }
        (has_owner || is_contended).then_some(LockEvidence::Released)
    }

    /// Adding and removing members is what collections are for, so a member also has to be used again and again.
    fn exclusive_member(&self) -> Option<LockEvidence> {
        let family = self.family;
        // A queue's items are removed by their consumers.
        let is_removed_by_writer = family.total(Count::SameConnection) > family.total(Count::OtherConnection);
        if !is_removed_by_writer || !self.is_usual(family.total(Count::Retaken)) {
            return None;
        }
        let is_contended = family.has(Count::FoundHeldByOther)
            && !family.has(Count::ChangesWithoutHolder)
            && !family.has(Count::Reads);
        Some(if is_contended && !self.sample.token.is_empty() {
            LockEvidence::Contention
        } else {
            LockEvidence::Released
        })
    }

    /// Returns whether two holders overlapped on an entry that turns clients away, or whose values nobody reads.
    fn has_telling_overlap(&self) -> bool {
        let family = self.family;
        let is_never_read = !family.has(Count::Reads) && !family.has(Count::WithCheck);
        let has_unread_tokens = is_never_read && self.sample.has_unique_token() && self.releases() >= MIN_REPETITIONS;
        self.returns.overlaps > 0 && (family.has(Count::Refused) || has_unread_tokens)
    }

    /// Returns whether one reading of the log has a holder that came back beside the next one.
    fn may_have_overlapped(&self) -> bool {
        self.family.ambiguous_lapses().any(Lapse::is_seen_after_successor)
    }

    /// The entry is read before it is written, like a cached value. But only its writer removes it, without using it.
    fn removal_by_writer(&self) -> Option<LockEvidence> {
        let family = self.family;
        let sample = self.sample;
        let is_string = !sample.is_in_collection && sample.entry().member.is_none();
        if !is_string || !self.is_usual(self.releases()) || !family.has(Count::FoundHeldByOther) {
            return None;
        }
        // The creation of a cached value is rarely guarded with `WATCH`.
        let is_watched =
            sample.test.as_ref().is_some_and(|test| test.request.is_in_transaction && !test.returns_value());
        let is_watched_flag = is_watched && !sample.has_unique_token() && !self.is_used_as_data();
        // The key of a job is not taken in turns. But a client that was kept out until the expiry has competed for it.
        if is_watched_flag && self.has_telling_overlap() {
            return Some(if self.may_be_invalidated() { LockEvidence::Released } else { LockEvidence::Contention });
        }
        if self.releases() < MIN_REPETITIONS {
            return (is_watched_flag && self.may_have_overlapped()).then_some(LockEvidence::Released);
        }
        if family.is_common_property() {
            // Through a pool, any connection removes it.
            return is_watched_flag.then_some(LockEvidence::Released);
        }
        // A value that is always the same says only that the entry is taken, or is a cached flag.
        let is_flag =
            !family.has(Count::RetakenWithOtherValue) && !family.has(Count::WithCheck) && !sample.has_unique_token();
        let is_atomic = sample.access() == Some(Access::Checked) || sample.acquire().is_in_transaction;
        let takes_turns = family.has(Count::RetakenOnOtherConnection)
            && ((is_flag && self.returns.overlaps > 0) || is_atomic || family.has(Count::RefusedWithOtherToken));
        Some(if takes_turns { LockEvidence::Contention } else { LockEvidence::Released })
    }

    /// Returns whether the removals do not pair up with the holds, as when any writer invalidates a cache.
    fn may_be_invalidated(&self) -> bool {
        let family = self.family;
        // A release on another connection can be a pool's, but only if every holder is known to release.
        let has_other_removers = family.total(Count::SameConnection) < self.releases();
        let has_unpaired_holds = has_other_removers && family.abandoned(&self.returns) > 0;
        has_unpaired_holds || family.has(Count::ChangesWithoutHolder) || family.has(Count::RemovedByRival)
    }

    /// A leader renews its entry and never releases it.
    fn renewals(&self) -> Option<LockEvidence> {
        let family = self.family;
        let is_tested = self.sample.access() == Some(Access::Checked) && self.sample.has_unique_token();
        let has_rivals =
            family.has(Count::FoundHeldByOther) && family.has(Count::Refused) && !family.has(Count::OtherConnection);
        let is_steady = !family.has(Count::Overwritten) && !family.has(Count::Resynchronized);
        let is_renewed = family.total(Count::Renewals) >= MIN_REPETITIONS && is_steady && !self.is_used_as_data();
        if !is_renewed || family.acquires_by_reading() || family.has(Count::SecondOwners) {
            return None;
        }
        if has_rivals && (is_tested || self.returns.overlaps > 0) {
            return Some(LockEvidence::Contention);
        }
        (is_tested || has_rivals).then_some(LockEvidence::Renewed)
    }

    /// The lock is stuck, or its holders let it expire.
    fn polling(&self) -> Option<LockEvidence> {
        let is_polled = self.family.total(Count::RefusedWithOtherToken) >= MIN_REPETITIONS.max(self.family.holds());
        (is_polled && !self.is_used_as_data()).then_some(LockEvidence::Polled)
    }

    /// Returns the number of holds that were released, in time or late.
    fn releases(&self) -> u64 {
        self.family.total(Count::Released) + self.returns.hold_times.count()
    }

    /// Returns whether something happened for at least half of the holds.
    fn is_usual(&self, count: u64) -> bool {
        2 * count >= self.family.holds() + self.family.unfollowed()
    }

    /// Returns whether most of the values are read or overwritten, as cached values are.
    fn is_used_as_data(&self) -> bool {
        let uses = self.family.total(Count::Reads) + self.family.total(Count::Overwritten);
        2 * uses > self.family.holds()
    }
}
