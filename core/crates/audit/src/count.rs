//! The events that are counted for each family.

/// Something that happens less often may be a coincidence.
pub(super) const MIN_REPETITIONS: u64 = 3;

/// Something that a family counts. One event can add to several counters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Count {
    // How holds begin.
    /// Times that a client got the lock.
    Holds,
    /// Holds whose acquire is not in the log.
    UnseenStarts,
    /// Holds whose first request can be either an acquire or a renewal.
    AmbiguousStarts,
    /// Attempts with a write that succeeds only if the entry is free, such as `SET NX`.
    ConditionalWrites,
    /// Acquires with a read and then a separate write.
    ReadThenWriteAcquires,
    /// Acquires of an entry that had been released.
    Retaken,
    /// Acquires of a released entry on another connection than its last holder's.
    RetakenOnOtherConnection,
    /// Acquires of a released entry that stored another value than its last holder's.
    RetakenWithOtherValue,
    /// Acquires that stored another value than the last one on their connection, so that it is no fixed id.
    ChangedTokens,

    // How clients wait.
    /// Attempts on an entry that was held.
    Refused,
    /// Refused attempts with another token than the holder's.
    RefusedWithOtherToken,
    /// Refused attempts with the same short value as the holder's, which therefore identifies nobody.
    RefusedWithSameValue,
    /// Refused attempts on the holder's connection, which several clients therefore share.
    RefusedOnHolderConnection,
    /// Attempts and reads that found a lease which was acquired on another connection.
    FoundHeldByOther,
    /// Attempts with the token of a refused one.
    RetriesWithSameToken,
    /// Acquires that came too long after a refusal on their connection to tell a retry from a new request.
    SlowRetries,
    /// Waiters for which their key had no room, or that paused so long that they may have given up in between.
    ForgottenWaiters,
    /// Waiters that got the key after its release.
    Handovers,

    // How holders renew and release.
    /// Successful renewals.
    Renewals,
    /// Successful renewals that came shortly before the expiry.
    LateRenewals,
    /// Holds that were released in time.
    Released,
    /// Released holds that never had an expiry.
    ReleasedWithoutTtl,
    /// Renewals and releases that presented the owner token, in time or late.
    WithToken,
    /// Releases that presented the owner token in time.
    TokenReleases,
    /// Removals that did not present the holder's token, whoever sent them.
    TokenlessRemovals,
    /// Renewals and releases that followed a read of the value.
    WithCheck,
    /// Renewals and releases on the connection of the acquire.
    SameConnection,
    /// Renewals and releases on another connection than that of the acquire.
    OtherConnection,
    /// Renewals and releases on a connection on which no lease had been acquired.
    NewConnection,
    /// Leases that expired, whether or not their holder came back.
    Expired,
    /// Leases that were deleted without their token, and whose holder is not known to have gone on working.
    Cleared,

    // Signs that the entries are data, such as a cache.
    /// Reads of the value that were no owner check.
    Reads,
    /// Reads on the holder's connection that were no owner check.
    OwnReads,
    /// Reads that found nothing and led to an attempt, as in a cache.
    CacheMisses,
    /// Unconditional writes of another value.
    Overwritten,
    /// Releases on a rival's connection: one that had found the entry taken, or that took it after the expiry.
    RemovedByRival,

    // What the audit could not follow.
    /// Renewals and releases of a free key that no former holder accounts for.
    ChangesWithoutHolder,
    /// Failed renewals and releases, beside a holder, with a token that no attempt in the log had.
    UnknownTokens,
    /// Holds that the log contradicted.
    Resynchronized,
    /// Owners that were added to a collection beside another one.
    SecondOwners,
    /// Commands that the model does not have.
    UnknownCommands,
    /// Writes that stored something in a named key, but took no lease.
    OtherWrites,
    /// Entries that got a tracker.
    Entries,
    /// Entries that got no tracker at their first write, because their family's keys are hardly ever used again.
    SkippedEntries,
    /// Skipped entries that got a tracker at their next request.
    ResumedEntries,
}
