//! The kinds of root cause, each with its class and its fix.

use serde::{Deserialize, Serialize};

use crate::i18n::Text;
use crate::msg;

/// What has to change to remove a cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CauseClass {
    /// A flaw in this lock.
    Defect,
    /// A limit of any lease on such servers.
    Inherent,
    /// The way in which the application uses or configures the lock.
    Usage,
}

macro_rules! kinds {
    ($($kind:ident: $id:literal, $class:ident, msg!($title:literal), msg!($fix:literal);)*) => {
        /// The mechanism behind a violation. Serializes as its id.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        pub enum CauseKind {
            $(#[doc = $title] #[serde(rename = $id)] $kind,)*
        }

        impl CauseKind {
            /// All kinds.
            pub const ALL: &[CauseKind] = &[$(CauseKind::$kind),*];

            /// Returns the stable id, such as `check-then-act`.
            pub const fn id(self) -> &'static str {
                match self { $(CauseKind::$kind => $id,)* }
            }

            /// Returns what has to change.
            pub const fn class(self) -> CauseClass {
                match self { $(CauseKind::$kind => CauseClass::$class,)* }
            }

            /// Returns a heading.
            pub fn title(self) -> Text {
                Text::from(match self { $(CauseKind::$kind => msg!($title),)* })
            }

            /// Returns the usual remedy.
            pub fn fix(self) -> Text {
                Text::from(match self { $(CauseKind::$kind => msg!($fix),)* })
            }
        }
    };
}

kinds! {
    Overwrite: "acquire-overwrites", Defect, msg!("The acquire takes a lock that is held"),
        msg!("Grant the lock only if it is free, and test that in the same atomic step, as SET with NX does.");
    FalseSuccess: "success-without-lease", Defect, msg!("Success is reported without a lease"),
        msg!("Check every reply, and report success only if the lock service has stored a lease for this client.");
    NoOwnerCheck: "no-owner-check", Defect, msg!("The lock is changed without an owner check"),
        msg!("Store a unique token in the lock, and delete or extend the lock only if it still has that token, in one script.");
    CheckThenAct: "check-then-act", Defect, msg!("The check and the change are not atomic"),
        msg!("Do the check and the change in one atomic step, such as a Lua script.");
    SharedToken: "shared-token", Defect, msg!("Clients share an owner token"),
        msg!("Generate a random token for each acquisition, and do not share it between threads.");
    SharedEntry: "shared-entry", Defect, msg!("Several holders share one entry"),
        msg!("Give each holder its own entry and expiry, such as a member of a sorted set, and release only that entry.");
    NoExpiry: "no-expiry", Defect, msg!("The lock has no TTL"),
        msg!("Give the lock a TTL in the command that creates it, as SET with NX and PX does, and keep one on every later write.");
    SeparateExpiry: "separate-expiry", Defect, msg!("The TTL is set by a separate command"),
        msg!("Create the lock and set its TTL in one atomic command, such as SET with NX and PX.");
    WrongTtl: "wrong-ttl", Defect, msg!("The TTL is in the wrong unit"),
        msg!("Pass seconds to EX and EXPIRE, and milliseconds to PX and PEXPIRE.");
    ClientClock: "client-clock", Defect, msg!("Expiry depends on the clients' clocks"),
        msg!("Let one clock decide: use the server's TTL or the server's time, not a timestamp from a client.");
    IneffectiveRelease: "ineffective-release", Defect, msg!("The release leaves the lock in place"),
        msg!("Release with the same key, owner and session as the acquire, and handle a release that fails.");
    CrossSlot: "cross-slot", Defect, msg!("A command's keys are in different hash slots"),
        msg!("Give all keys of the command the same hash tag. In a lock definition, build related keys from {key_tag}.");
    ReplicaRead: "replica-read", Usage, msg!("The lock is read from a replica"),
        msg!("Send all of the lock's commands to the master, or check and change the lock in one script.");
    RepeatedCommand: "not-idempotent", Defect, msg!("A repeated command takes effect twice"),
        msg!("Make the command idempotent, for example with a request id, or do not send it again.");
    OwnKey: "blocked-by-own-key", Defect, msg!("The acquire is refused by its own key"),
        msg!("Store a unique token, and treat a key that has the caller's own token as acquired. Or release it, with an owner check, before trying again.");
    NoRollback: "no-rollback", Defect, msg!("A failed acquire leaves the lock held"),
        msg!("Release the lock on every node whenever an acquire fails or is cancelled.");
    RenewedAfterRelease: "renewed-after-release", Defect, msg!("Renewal outlives the release"),
        msg!("Stop the renewal when the client gives up the lock, even if the release fails or a renewal is in flight.");
    RenewalStopped: "renewal-stopped", Defect, msg!("One error stops the renewal"),
        msg!("Retry a failed renewal while the lease lasts, and tell the application to stop if none succeeds.");
    IneffectiveRenewal: "ineffective-renewal", Defect, msg!("Renewal does not keep the lease alive"),
        msg!("Renew about every third of the TTL, with the key and token of the acquire, and check the reply.");
    GrowingLease: "growing-lease", Defect, msg!("Each renewal makes the lease longer"),
        msg!("Reset the TTL on each renewal instead of adding to the remaining time.");
    Resurrection: "renewal-recreates", Defect, msg!("Renewal re-creates a lost lock"),
        msg!("Extend only a lease that still exists; otherwise report the lock as lost.");
    SelfRemoval: "self-removal", Defect, msg!("The holder removes its own lock too early"),
        msg!("Use a new token for each attempt and count nested holds, so that only the final release removes the lock.");
    TokenOrder: "token-order", Defect, msg!("Fencing tokens do not increase"),
        msg!("Take the token from a counter that never expires, in the same atomic step as the grant.");
    Stalled: "acquire-stalls", Defect, msg!("A free lock is not acquired"),
        msg!("Retry after a bounded, random delay, and clear what failed attempts leave behind. A quorum must tolerate a minority of failed nodes.");
    MissedWakeup: "missed-wakeup", Defect, msg!("A waiter is not woken when the lock is free"),
        msg!("Block for at most the lock's remaining TTL and then try again: an expiry sends no signal, and a signal can be missed.");
    Unfair: "overtaking", Defect, msg!("A waiter is overtaken"),
        msg!("Grant the lock in queue order, and keep a live waiter's place in the queue.");
    LongWork: "work-outlasts-lease", Usage, msg!("The work outlasts the lease"),
        msg!("Renew the lease for as long as the work runs, or use a TTL above the longest work time.");
    NoUnlock: "missing-unlock", Usage, msg!("The application never unlocks"),
        msg!("Unlock in a finally block, once for each acquire, and limit the number of renewals.");
    HungHolder: "hung-holder", Usage, msg!("The watchdog renews for work that hangs"),
        msg!("Give the work a timeout, or limit the renewals and have the resource check a fencing token.");
    FailOpen: "fail-open", Usage, msg!("The application ignores a failed acquire"),
        msg!("Skip both the work and the unlock if the acquire fails.");
    GaveUp: "gave-up", Usage, msg!("The job is not retried"),
        msg!("Retry the job until it is recorded as done.");
    Unprotected: "unprotected-access", Usage, msg!("No lock covers the update"),
        msg!("Hold one exclusive lock from the read to the write, or use an atomic update or a version check.");
    RepeatedJob: "repeated-effect", Usage, msg!("Nothing detects that the work was already done"),
        msg!("Make the effect idempotent, for example with a unique key that its receiver checks.");
    Reentry: "reentry", Usage, msg!("A client waits for a lock that it holds"),
        msg!("Release the lock before acquiring it again, or use a lock that is reentrant in this mode.");
    LockOrder: "lock-order", Usage, msg!("Locks are taken in different orders"),
        msg!("Acquire locks in the same order everywhere, and limit the wait.");
    NoTimeout: "no-timeout", Usage, msg!("A request is never answered"),
        msg!("Set a request timeout well below the TTL, and retry.");
    RenewalStarved: "renewal-starved", Usage, msg!("The renewal timer does not get to run"),
        msg!("Give the watchdog its own thread, and stop the work when the lease ends by the local clock.");
    ShortenedLease: "shortened-lease", Usage, msg!("The holder shortens its own lease"),
        msg!("A key has one TTL: never request less in a nested acquire or an extension than the remaining work needs.");
    OpaqueToken: "opaque-token", Usage, msg!("An owner token is used for fencing"),
        msg!("Use a lock that issues increasing fencing tokens.");
    Operator: "operator", Usage, msg!("An operator removes a lock in use"),
        msg!("Stop the holder before deleting its lock, or let the TTL free it.");
    KeyInUse: "key-in-use", Usage, msg!("The lock's key holds other data"),
        msg!("Give the lock a key of its own, for example with the prefix lock:.");
    Eviction: "eviction", Usage, msg!("The server evicts the lock"),
        msg!("Keep locks on a server with maxmemory-policy noeviction.");
    Pause: "pause", Inherent, msg!("A pause outlasts the lease"),
        msg!("No lease survives an unbounded pause; a longer TTL only makes this rarer.");
    Delay: "delay", Inherent, msg!("A delay outlasts the lease"),
        msg!("Subtract the acquire latency from the lease, and give up if too little is left; a request can still arrive late.");
    CutOff: "holder-cut-off", Inherent, msg!("The holder loses contact with the lock service"),
        msg!("Stop the work as soon as the lock can no longer be confirmed, before the lease ends.");
    Failover: "failover", Inherent, msg!("A failover loses the lock's state"),
        msg!("Asynchronous replication can lose any write, and WAIT only narrows the window. Keep the lock and its fencing counter in a consensus store, or check versions at the resource.");
    SplitBrain: "split-brain", Inherent, msg!("A replaced master still grants the lock"),
        msg!("Set min-replicas-to-write, or confirm each acquire with WAIT. Both only narrow the window, so also check versions at the resource.");
    Restart: "server-restart", Inherent, msg!("A server crash loses the lock's state"),
        msg!("Persist every write, or keep a restarted server out of service until the earlier holders have finished.");
    ServerClock: "server-clock", Inherent, msg!("A server's clock ends the lease early"),
        msg!("Keep server clocks synchronized, and slew them instead of stepping them.");
    Abandoned: "abandoned-lease", Inherent, msg!("An abandoned lease blocks others until it expires"),
        msg!("Use a shorter TTL with renewal, and let other clients retry for longer than one TTL.");
    LostPlace: "lost-place", Inherent, msg!("A fault costs a waiter its place"),
        msg!("Do not rely on the order: a queue can order only the requests that reach it in time.");
    Outage: "outage", Inherent, msg!("The lock service is unavailable"),
        msg!("Add failover or more nodes, and retry for longer than an outage lasts.");
    Undetermined: "undetermined", Defect, msg!("The history does not show the cause"),
        msg!("Read the timeline up to this point; locklab shrink can make a simulated run shorter.");
}
