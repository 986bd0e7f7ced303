//! The usual remedies for each cause and kind of data.
//!
//! Their order follows Martin Kleppmann's "How to do distributed locking", Redis's "Distributed Locks with Redis", and
//! the fixes that were merged in public projects.

use locklab_explain::Cause::{
    self, AbandonedClaim, AbandonedLease, CircularWait, DataLoss, DifferentKeys, EarlyCall, GivesUp, HungHolder,
    IgnoredRefusal, Interrupted, LateNode, LateRenewal, LockDefect, LongWork, LostLease, NearMiss, NoCheck, NoLock,
    NoTimeout, NoUnlock, OrphanedStatement, Outage, ReadBeforeLock, RepeatInTurn, RepeatedRequest, SharedMode,
    SlowPolling, SnapshotBeforeLock, UnfencedRead, Unknown, UnlockBeforeCommit, UnlockWithoutLock, WriteAfterLock,
};

use super::Data::{self, Any, Call, Checkable, Job, Queue, Rows, Schedule, ScheduledJob, Status, Work};
use super::Remedy::{self, AsFor, Cure, Mitigation};
use super::Row;
#[cfg_attr(not(test), expect(clippy::wildcard_imports, reason = "the table names every change"))]
use super::change::*;

/// The table of remedies. The first row that fits applies, and every cause has one for any data.
#[rustfmt::skip]
pub static TABLE: &[Row] = &[
    row(LockDefect, Any, &[
        Cure(&[REPAIR_LOCK, RENEW_NEW_LEASE]), Cure(&[REPAIR_LOCK, RENEW]), Cure(&[RESET_OPTION]),
        Cure(&[LOCK_IN_TRANSACTION]), Cure(&[RELEASE_AFTER_ERROR]), AsFor(LostLease),
    ]),
    row(LongWork, Any, &[Cure(&[REPAIR_LOCK, RENEW]), Cure(&[LONGER_TTL]), AsFor(LostLease)]),
    row(LateRenewal, Any, &[Cure(&[RENEW_SOONER, TIMEOUT]), AsFor(LostLease)]),
    row(NoTimeout, Work, &[AsFor(LateRenewal)]),
    row(NoTimeout, Any, &[AsFor(LostLease), Cure(&[TIMEOUT])]),
    row(NoUnlock, Any, &[Cure(&[UNLOCK]), Cure(&[UNLOCK_ON_ERROR])]),
    row(UnlockWithoutLock, Any, &[Cure(&[UNLOCK_IF_HELD]), AsFor(LockDefect)]),
    row(SharedMode, Any, &[Cure(&[EXCLUSIVE]), AsFor(LostLease)]),
    row(HungHolder, Any, &[Cure(&[LIMIT_RENEWALS])]),
    row(UnlockBeforeCommit, Any, &[Cure(&[COMMIT_INSIDE]), Cure(&[FOR_UPDATE]), AsFor(LostLease)]),
    row(SnapshotBeforeLock, Any, &[Cure(&[BEGIN_INSIDE]), Cure(&[FOR_UPDATE]), AsFor(LostLease)]),
    row(CircularWait, Any, &[
        Cure(&[LOCK_ORDER]), Cure(&[ROW_ORDER]), Cure(&[REENTRY]), Cure(&[BEGIN_INSIDE]), Cure(&[RETRY]),
    ]),
    row(ReadBeforeLock, Job, &[Cure(&[LOOK_AGAIN]), AsFor(LostLease)]),
    row(ReadBeforeLock, Any, &[Cure(&[READ_INSIDE]), AsFor(LostLease)]),
    row(WriteAfterLock, Any, &[Cure(&[WRITE_INSIDE, WORK_INSIDE, COMMIT_INSIDE]), AsFor(LostLease)]),
    row(DifferentKeys, Any, &[Cure(&[SAME_LOCK]), AsFor(LostLease)]),
    row(IgnoredRefusal, Any, &[Cure(&[STOP_WITHOUT_LOCK, STOP_AFTER_ERROR, LONGER_WAIT]), AsFor(LostLease)]),
    row(NoLock, ScheduledJob, &[Cure(&[CLAIM]), Mitigation(&[ADD_LOCK, MINIMUM_HOLD])]),
    row(NoLock, Any, &[AsFor(LostLease), Cure(&[ADD_LOCK, LOOK_AGAIN]), Cure(&[ADD_LOCK, MINIMUM_HOLD])]),
    row(NoCheck, Any, &[AsFor(LostLease)]),
    row(LateNode, ScheduledJob, &[Cure(&[ADD_LEASE, MINIMUM_HOLD]), Cure(&[LOOK_AGAIN]), Cure(&[CLAIM])]),
    row(LateNode, Any, &[Cure(&[LOOK_AGAIN]), Cure(&[MINIMUM_HOLD]), AsFor(RepeatedRequest)]),
    row(LostLease, Checkable, &[
        Cure(&[JOIN_STATUS, ATOMIC]), Cure(&[FOR_UPDATE]), Cure(&[VERSION]), Cure(&[REPAIR_LOCK, FENCING]),
        Cure(&[OWNER]), Mitigation(&[LONGER_TTL]),
    ]),
    row(LostLease, Rows, &[Cure(&[UNIQUE_INDEX]), Cure(&[LOCK_PARENT]), Mitigation(&[LONGER_TTL])]),
    row(LostLease, ScheduledJob, &[Cure(&[LOOK_AGAIN, UNIQUE_KEY]), Cure(&[CLAIM]), Mitigation(&[LONGER_TTL])]),
    row(LostLease, Job, &[
        Cure(&[LOOK_AGAIN, UNIQUE_KEY]), Cure(&[CALL_KEY]), Cure(&[CLAIM]), Mitigation(&[LONGER_TTL]),
    ]),
    row(LostLease, Work, &[Mitigation(&[STOP_IF_LOST]), Mitigation(&[LONGER_TTL])]),
    row(LostLease, Call, &[
        Cure(&[CALL_KEY]), Cure(&[CALL_KEY, KEY_FROM_STATUS]), Cure(&[ATOMIC, CALL_LAST]), Cure(&[CLAIM]),
        Mitigation(&[LONGER_TTL]),
    ]),
    row(LostLease, Any, &[Cure(&[VERSION]), Cure(&[REPAIR_LOCK, FENCING]), Cure(&[OWNER]), Mitigation(&[LONGER_TTL])]),
    row(RepeatInTurn, ScheduledJob, &[Cure(&[LOOK_AGAIN]), AsFor(LateNode)]),
    row(RepeatInTurn, Any, &[Cure(&[LOOK_AGAIN]), Cure(&[MINIMUM_HOLD]), AsFor(RepeatedRequest)]),
    row(RepeatedRequest, Status, &[
        Cure(&[ATOMIC]), Cure(&[WRITE_KEY]), Cure(&[CALL_KEY]), Cure(&[CALL_KEY, KEY_FROM_STATUS]), Cure(&[CLAIM]),
    ]),
    row(RepeatedRequest, ScheduledJob, &[Cure(&[LOOK_AGAIN]), Cure(&[UNIQUE_KEY]), Cure(&[CLAIM])]),
    row(RepeatedRequest, Job, &[Cure(&[LOOK_AGAIN]), Cure(&[UNIQUE_KEY]), Cure(&[CALL_KEY]), Cure(&[CLAIM])]),
    row(RepeatedRequest, Call, &[Cure(&[CALL_KEY]), Cure(&[CLAIM])]),
    row(RepeatedRequest, Any, &[Cure(&[WRITE_KEY])]),
    row(AbandonedClaim, Schedule, &[]),
    row(AbandonedClaim, Any, &[
        Cure(&[NO_CLAIM, REDELIVERY, CALL_KEY]), Cure(&[NO_CLAIM, REDELIVERY, UNIQUE_KEY, CALL_KEY]),
        Cure(&[NO_CLAIM, REDELIVERY, WRITE_KEY, CALL_KEY]), Cure(&[NO_CLAIM, LATER_DELIVERIES, CALL_KEY]),
    ]),
    row(Interrupted, Schedule, &[Cure(&[TRANSACTION])]),
    row(Interrupted, Job, &[Cure(&[TRANSACTION]), AsFor(AbandonedClaim), Cure(&[CALL_FIRST, REDELIVERY, CALL_KEY])]),
    row(Interrupted, Any, &[
        Cure(&[TRANSACTION]), Cure(&[RETRY]), Cure(&[REDELIVERY]), Cure(&[NO_CLAIM, REDELIVERY, WRITE_KEY, CALL_KEY]),
        Cure(&[CALL_FIRST, REDELIVERY, CALL_KEY]), Cure(&[LATER_DELIVERIES, WRITE_KEY, CALL_KEY]),
    ]),
    row(AbandonedLease, Queue, &[Cure(&[SHORT_LEASE]), Cure(&[LATER_DELIVERIES])]),
    row(AbandonedLease, Any, &[
        Cure(&[LOCK_IN_TRANSACTION]), Cure(&[UNLOCK]), Cure(&[REPAIR_LOCK, SHORT_LEASE]), Cure(&[RESET_OPTION]),
    ]),
    row(EarlyCall, Any, &[
        Cure(&[STOP_IF_REJECTED]), Cure(&[STOP_IF_REJECTED, CALL_LAST]), Cure(&[WRITE_KEY, CALL_LAST]), AsFor(LostLease),
    ]),
    row(UnfencedRead, Any, &[Cure(&[FENCING])]),
    row(GivesUp, Any, &[
        Cure(&[ROW_ORDER]), Cure(&[REENTRY]), Cure(&[COMMIT_INSIDE]), Cure(&[NEW_TRANSACTION]), Cure(&[RETRY]),
        Cure(&[REQUEUE]), Cure(&[LONGER_WAIT]), Cure(&[NO_WAIT_LIMIT]), Cure(&[RESET_OPTION]), Cure(&[VERSION]),
    ]),
    row(SlowPolling, Any, &[Cure(&[SHORTER_SLEEP]), AsFor(GivesUp)]),
    row(NearMiss, Any, &[Cure(&[LONGER_TTL]), Cure(&[REPAIR_LOCK, RENEW])]),
    row(OrphanedStatement, Any, &[Cure(&[SESSION_LOCK])]),
    row(DataLoss, Any, &[Cure(&[DURABLE_STORE])]),
    row(Outage, Schedule, &[]),
    row(Outage, Job, &[Cure(&[REDELIVERY]), AsFor(AbandonedClaim)]),
    row(Outage, Any, &[]),
    row(Unknown, Any, &[]),
];

const fn row(cause: Cause, data: Data, remedies: &'static [Remedy]) -> Row {
    Row { cause, data, remedies }
}
