//! The usual remedy for each kind of cause, in the terms of the lock's service and topology.

use locklab_history::{Header, ServiceKind};
use locklab_i18n::{Text, tr};

use super::CauseKind;
use super::trace::Call;

/// Returns the most specific remedy for a cause that cites `calls`: for the error that the last of them got, for the
/// lock's service, or for any service.
pub fn fix(kind: CauseKind, header: &Header, calls: &[Call]) -> Text {
    let can_stem_from_error_reply =
        matches!(kind, CauseKind::AcquireError | CauseKind::IneffectiveRelease | CauseKind::IneffectiveRenewal);
    if can_stem_from_error_reply && let Some(code) = calls.last().and_then(|call| call.reply?.error_code()) {
        return for_error(code);
    }
    if header.has_only_work()
        && let Some(fix) = for_work(kind, header.service())
    {
        return fix;
    }
    let for_service = match header.service() {
        ServiceKind::Redis if header.uses_quorum() => for_quorum(kind).or_else(|| for_redis(kind)),
        ServiceKind::Redis => for_redis(kind),
        ServiceKind::Database => for_database(kind),
        ServiceKind::Coordinator => None,
    };
    for_service.unwrap_or_else(|| for_any_service(kind))
}

impl CauseKind {
    /// Returns the usual remedy for a lock on one Redis server.
    pub fn remedy(self) -> Text {
        for_redis(self).unwrap_or_else(|| for_any_service(self))
    }
}

fn for_error(code: &str) -> Text {
    match code {
        "NOSCRIPT" => tr!("On NOSCRIPT, send the script again with EVAL: a restart or a failover empties the cache."),
        "CROSSSLOT" => tr!(
            "Give all keys of the command the same hash tag. In a lock definition, build related keys from {{key_tag}}."
        ),
        "ASK" | "MOVED" => tr!("Use a Cluster client that follows both MOVED and ASK redirections."),
        _ => tr!("Fix or handle the error {code} that the server returns.", code),
    }
}

/// Replaces the remedies that rely on data.
fn for_work(kind: CauseKind, service: ServiceKind) -> Option<Text> {
    Some(match (kind, service) {
        (CauseKind::CutOff | CauseKind::Restart, ServiceKind::Database) => tr!(
            "Only work that runs in the database, on the connection that holds its advisory lock, ends with the lock."
        ),
        (CauseKind::Failover, ServiceKind::Redis) => {
            tr!("Asynchronous replication can lose the lock. Keep it in a consensus store.")
        }
        _ => return None,
    })
}

fn for_quorum(kind: CauseKind) -> Option<Text> {
    Some(match kind {
        CauseKind::NoRollback => tr!("Release the lock on every node whenever an attempt fails or is cancelled."),
        CauseKind::Restart => tr!("Persist every write, or keep a restarted node out of service for one TTL."),
        _ => return None,
    })
}

fn for_redis(kind: CauseKind) -> Option<Text> {
    Some(match kind {
        CauseKind::Overwrite => {
            tr!("Make this command take the lock only if it is free, as SET with NX does.")
        }
        CauseKind::NoExpiry => tr!("Give the lock a TTL in the command that creates it, as SET with PX does."),
        CauseKind::SeparateExpiry => {
            tr!("Create the lock and set its TTL in one atomic command, such as SET with NX and PX.")
        }
        CauseKind::WrongTtl => tr!(
            "Make this command set exactly the requested TTL. EX and EXPIRE take seconds; PX and PEXPIRE take milliseconds."
        ),
        CauseKind::NoOwnerCheck => tr!(
            "Store a unique token in the lock, and delete or extend the lock only if it still has that token, in one script."
        ),
        CauseKind::CheckThenAct => tr!("Do the check and the change in one atomic step, such as a Lua script."),
        CauseKind::Failover => tr!(
            "Asynchronous replication can lose any write, and WAIT or min-replicas-to-write only narrows the window. Keep the lock and its fencing counter in a consensus store, or check versions at the resource."
        ),
        _ => return None,
    })
}

fn for_database(kind: CauseKind) -> Option<Text> {
    Some(match kind {
        CauseKind::NoExpiry => tr!("Store an expiry in the row, or use a lock that ends with the session."),
        CauseKind::NoOwnerCheck | CauseKind::CheckThenAct | CauseKind::Overwrite => {
            tr!("Test the owner and the expiry in the WHERE clause of the statement that changes the row.")
        }
        CauseKind::IneffectiveRelease => tr!("Release the lock as the session or the owner that took it."),
        CauseKind::CutOff => {
            tr!(
                "Only writes through the connection that holds the lock are safe, because they fail if the lock is lost."
            )
        }
        _ => return None,
    })
}

fn for_any_service(kind: CauseKind) -> Text {
    match kind {
        CauseKind::Overwrite | CauseKind::CheckThenAct | CauseKind::NoOwnerCheck => {
            tr!("Make the change conditional on the state that the client has checked, in one request.")
        }
        CauseKind::NoExpiry | CauseKind::SeparateExpiry | CauseKind::WrongTtl => {
            tr!("Create the lock and its expiry in one request, with the TTL in the unit that the service expects.")
        }
        CauseKind::FalseSuccess => {
            tr!("Report success only if the lock service has stored a lease for this client.")
        }
        CauseKind::SharedToken => {
            tr!("Give each acquisition a token that no other process or thread can have.")
        }
        CauseKind::ClientClock => {
            tr!("Let one clock decide: use the server's TTL or the server's time, not a timestamp from a client.")
        }
        CauseKind::TokenOrder => {
            tr!("Take the token from a counter that every grant increments and that nothing resets.")
        }
        CauseKind::IneffectiveRenewal => {
            tr!("Make this command extend the entry that the acquire has stored.")
        }
        CauseKind::RenewalNotRetried => tr!("Try a failed renewal again while the lease lasts."),
        CauseKind::Resurrection => tr!("Extend only a lease that still exists; otherwise report the lock as lost."),
        CauseKind::SelfRemoval => {
            tr!("If a holder can acquire again, count nested holds, so that only the final release removes the lock.")
        }
        CauseKind::FalseLoss => tr!(
            "Check how the client reads the renewal's reply, and that it counts the lease from the attempt that succeeded."
        ),
        CauseKind::IneffectiveRelease => {
            tr!("Make the release remove the entry that the acquire has stored.")
        }
        CauseKind::OwnKey => tr!(
            "After an attempt with an unknown result, treat the caller's own token as acquired, or release it before trying again."
        ),
        CauseKind::NoRollback => {
            tr!("Undo what an acquire has stored whenever it fails, times out or is cancelled, with an owner check.")
        }
        CauseKind::RenewedAfterRelease => {
            tr!(
                "Stop the renewal when the client gives up the lock, even if the release fails or a renewal is in flight."
            )
        }
        CauseKind::FailedNode => tr!(
            "Count a connection error as one missing vote and go on to the other nodes, without waiting to reconnect."
        ),
        CauseKind::SilentNode => {
            tr!("Give each node a timeout far below the TTL, and check that the Redis client applies it to reads.")
        }
        CauseKind::AcquireError => {
            tr!("Handle every reply that the server can send, and block for less than the client's socket timeout.")
        }
        CauseKind::MissedWakeup => tr!(
            "Wait for only a small part of the TTL and then try again: an expiry sends no signal, and a signal can be missed."
        ),
        CauseKind::Stalled => {
            tr!("Retry after a short, random delay, and clear what failed attempts and dead waiters leave behind.")
        }
        CauseKind::NoValidityCheck => {
            tr!("Measure how long the acquire took, and treat it as failed if that has used up the TTL.")
        }
        CauseKind::UnreportedLoss => {
            tr!("Tell the application that the lock is lost, so that it stops.")
        }
        CauseKind::NoTimeout => tr!("Set a request timeout well below the TTL."),
        CauseKind::Pause => tr!("No lease survives an unbounded pause; a longer TTL only makes this rarer."),
        CauseKind::Delay => {
            tr!(
                "Subtract the acquire latency from the lease, and give up if too little is left; a request can still arrive late."
            )
        }
        CauseKind::CutOff => {
            tr!("Stop the work as soon as the lock can no longer be confirmed, before the lease ends.")
        }
        CauseKind::Failover | CauseKind::Restart => {
            tr!(
                "Persist every write, or keep a restarted server out of service until the earlier holders have finished."
            )
        }
        CauseKind::ServerClock => tr!("Keep server clocks synchronized, and slew them instead of stepping them."),
        CauseKind::Eviction => tr!("Keep locks on a server with maxmemory-policy noeviction."),
        CauseKind::Abandoned => {
            tr!("Use a shorter TTL with renewal, and let other clients retry for longer than one TTL.")
        }
        CauseKind::Outage => tr!("Add failover or more nodes, and retry for longer than an outage lasts."),
        CauseKind::Overtaking => {
            tr!("Do not rely on the order: a queue can order only the requests that reach it in time.")
        }
        CauseKind::LongWork => {
            tr!("Renew the lease for as long as the work runs, or use a TTL above the longest work time.")
        }
        CauseKind::NoUnlock => {
            tr!(
                "Unlock in a finally block, once for each acquire. Give the work a timeout, or limit the number of renewals."
            )
        }
        CauseKind::Unprotected => {
            tr!("Hold one exclusive lock from the read to the write, or use an atomic update or a version check.")
        }
        CauseKind::UnprotectedWork => {
            tr!("Have every run hold the same exclusive lock, from the start of its work to the end.")
        }
        CauseKind::OrphanedStatement => tr!(
            "Use the database's advisory lock on the connection that does the work, and take it again on any new connection."
        ),
        CauseKind::RepeatedRequest => tr!("Send an idempotency key with every update and call."),
        CauseKind::RepeatedWork => tr!(
            "Hold one exclusive lock until the result is stored, and `read` under it to see whether the work is done."
        ),
        CauseKind::HalfDone => tr!("Use one transaction, or redeliver the operation with idempotency keys."),
        CauseKind::DataLoss => {
            tr!("Keep the data in a database that commits it durably (`stored_in = \"postgresql\"`).")
        }
        CauseKind::UnlockBeforeCommit | CauseKind::EarlySnapshot => tr!(
            "Put the whole transaction inside the lock: `lock` before `begin`, and `commit` before `unlock`. Or lock the row with `read for-update`."
        ),
        CauseKind::UnfencedRead => tr!(
            "Store the token with the read, so that an older holder can no longer write (`fence_reads = true` in [resource])."
        ),
        CauseKind::CircularWait => tr!("Acquire locks in the same order everywhere, and limit the wait."),
        CauseKind::GaveUp => tr!("Retry the job until it is recorded as done."),
        CauseKind::Operator => {
            tr!("Stop the holder before changing its lock by hand, and store nothing else in the lock's key.")
        }
        CauseKind::Unexplained => {
            tr!("Read the timeline up to this point.")
        }
    }
}
