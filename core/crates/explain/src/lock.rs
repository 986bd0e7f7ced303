//! Sentences about a client's commands and the results of its lock operations.
//!
//! Retries and renewals would repeat a sentence. `Explainer::mention_once` records a topic, and returns true only the
//! first time.

use locklab_checker::refusal;
use locklab_history::time::Span;
use locklab_history::wire::{ClientId, LockId, Reply};
use locklab_history::{ClientEvent, LeaveReason, LockEvent, LockFailure, Phase, WorkEvent, WorkPlace};
use locklab_i18n::{Text, tr};

use super::explainer::{Explainer, HolderBelief, RepeatedTopic};
use super::names;
use super::trace::Call;

/// An acquire that returns later than this after the grant is described as a separate step.
const LATE_REPLY: Span = Span::from_millis(250);

/// What a client did or was told.
struct Action {
    clause: Text,
    /// The operation whose last command is quoted as the reason, or `None` to quote no command.
    phase: Option<Phase>,
}

/// Describes a command that changed no lease. Only two kinds get a sentence: a client's first attempt to take a lock
/// that is held, and a command that a root cause cites as evidence.
pub fn describe_command(explainer: &mut Explainer, call: Call) -> Option<Text> {
    let name = explainer.trace.name(call.client);
    let clause = match describe_contention(explainer, call) {
        Some(clause) => clause,
        None if explainer.scope.commands.contains(&call.executed) => {
            tr!("{name}'s {operation} ran a command", name, operation = names::phase(call.phase))
        }
        None => return None,
    };
    Some(explainer.sentence(call.executed, &clause, Some(call)))
}

/// Describes a client's first attempt on a lock that is held, either by others or by its `own` earlier lease.
fn describe_contention(explainer: &mut Explainer, call: Call) -> Option<Text> {
    if call.phase != Phase::Acquire {
        return None;
    }
    let trace = explainer.trace;
    let client = call.client;
    let lock = explainer.state.client(client)?.waiting?.lock;
    let leases = explainer.state.leases.of(lock);
    let own_lease = leases.iter().find(|lease| lease.holder == client).copied();
    let own = own_lease.and_then(|own| trace.leases.find(lock, own.grant));
    let mut holders: Vec<ClientId> = leases.iter().map(|lease| lease.holder).collect();
    holders.dedup();
    let lock_key = trace.header.locks.get(usize::from(lock.0))?.key.as_str();
    // Not every command of an acquire tries to take the lock: one may open a session. If the client has a lease, an
    // attempt is a repeat of the command that created it. Otherwise, it is any command that names the lock's key.
    let is_attempt = match own {
        Some(own) => {
            trace.creator(own).is_some_and(|first| first.node == call.node && first.command.is_like(call.command))
        }
        None => !holders.is_empty() && call.command.str_args()?.iter().any(|arg| names_key(arg, lock_key)),
    };
    // A write from inside the critical section is a successful re-entry, not contention.
    let is_reentry = call.wrote && explainer.state.section(client, lock).is_some();
    if !is_attempt || is_reentry || !explainer.mention_once(client, RepeatedTopic::Contention { own: own.is_some() }) {
        return None;
    }
    let name = trace.name(client);
    let key = names::key_suffix(trace.header, lock);
    Some(match own {
        Some(_) if own_lease.is_some_and(|lease| lease.holder_crashed_at.is_some()) => {
            tr!("{name}'s acquire met the key{key} of its crashed process", name, key)
        }
        Some(_) => tr!("{name}'s acquire met its own key{key}", name, key),
        None => tr!(
            "{name} tried to acquire the lock{key} while {holders} held it",
            name,
            key,
            holders = names::clients(trace.header, &holders)
        ),
    })
}

/// Returns whether `arg` mentions `key`. Options do not count: etcd's `--lease=7` would match a key named `lease`.
fn names_key(arg: &str, key: &str) -> bool {
    arg.contains(key) && !arg.starts_with('-')
}

/// Describes a client event.
pub fn describe(explainer: &mut Explainer, position: usize, client: ClientId, event: &ClientEvent) -> Option<Text> {
    let trace = explainer.trace;
    let name = trace.name(client);
    let Action { clause, phase } = match event {
        ClientEvent::Lock { lock, event } => describe_lock_event(explainer, client, *lock, event)?,
        ClientEvent::Entered { .. } if explainer.context(client).belief == HolderBelief::NeverAcquired => {
            Action { clause: tr!("{name} entered the critical section anyway", name), phase: None }
        }
        ClientEvent::ResourceTimeout { .. } => {
            Action { clause: tr!("{name} stopped waiting for the answer to its request", name), phase: None }
        }
        ClientEvent::Started { .. } => {
            let first = trace.name(trace.header.standby_for(client)?);
            Action { clause: tr!("the queue redelivered {first}'s operation to {name}", first, name), phase: None }
        }
        ClientEvent::Requeued { delivery } => Action {
            clause: tr!("{name}'s operation was queued for delivery no. {number}", name, number = *delivery),
            phase: None,
        },
        ClientEvent::Refused { cell } => {
            let reason = refusal(trace.header.resource_of(*cell));
            Action { clause: tr!("{name} refused the operation ({reason})", name, reason), phase: None }
        }
        ClientEvent::Work(WorkEvent::Started { part, place }) => {
            let clause = match place {
                WorkPlace::Database(_) => tr!("the database began to execute {name}'s work", name),
                WorkPlace::Client if part.is_first => tr!("{name} began its work", name),
                WorkPlace::Client => tr!("{name} went on with its work", name),
            };
            Action { clause, phase: None }
        }
        ClientEvent::Work(WorkEvent::JobDone { .. }) => {
            Action { clause: tr!("{name} completed the job", name), phase: None }
        }
        ClientEvent::CacheHit => Action { clause: tr!("{name} found the entry in the cache", name), phase: None },
        ClientEvent::AlreadyDone { .. } => {
            Action { clause: tr!("{name} read that the job was already done, and skipped it", name), phase: None }
        }
        ClientEvent::Left { reason: LeaveReason::Aborted, .. } => match explainer.context(client).belief {
            HolderBelief::Holds if trace.header.guarantees.exclusion => {
                Action { clause: tr!("{name} finished its work without releasing the lock", name), phase: None }
            }
            _ => Action { clause: tr!("{name} stopped working", name), phase: None },
        },
        _ => return None,
    };
    let since = explainer.context(client).requested;
    let call = phase.and_then(|phase| trace.last_attempt(client, phase, since..position).pop());
    // Omit a quote that would mislead. One node's reply does not decide a quorum's result, and an `OK` would make a
    // failed release look successful.
    let quoted = if trace.header.uses_quorum() { None } else { call.filter(|call| !is_ok_in_release(call)) };
    Some(explainer.sentence(position, &clause, quoted))
}

fn is_ok_in_release(call: &Call) -> bool {
    call.phase == Phase::Release && call.reply == Some(&Reply::ok())
}

fn describe_lock_event(explainer: &mut Explainer, client: ClientId, lock: LockId, event: &LockEvent) -> Option<Action> {
    let name = explainer.trace.name(client);
    let has_lease = explainer.state.valid_lease(client, lock).is_some();
    let lacks_lease = !has_lease && explainer.scope.knows_holders;
    let is_inside = explainer.state.section(client, lock).is_some();
    let (clause, phase) = match event {
        LockEvent::Acquired { .. } => (describe_success(explainer, client, lock)?, Phase::Acquire),
        LockEvent::Acquiring if is_inside => {
            let clause = tr!("{name} tried to acquire the lock again while already in the critical section", name);
            return Some(Action { clause, phase: None });
        }
        LockEvent::Reentered { count } => {
            (tr!("{name} re-entered the lock (hold count {count})", name, count), Phase::Acquire)
        }
        LockEvent::AcquireFailed { reason }
            if explainer.mention_once(client, RepeatedTopic::AcquireFailure(reason.clone())) =>
        {
            (failure(&name, Phase::Acquire, reason), Phase::Acquire)
        }
        LockEvent::RenewFailed { reason } if explainer.mention_once(client, RepeatedTopic::RenewFailure) => {
            (failure(&name, Phase::Renew, reason), Phase::Renew)
        }
        LockEvent::Renewed { .. } if lacks_lease && explainer.mention_once(client, RepeatedTopic::FalseRenewal) => {
            (tr!("{name}'s renewal reported success, although it had no lease", name), Phase::Renew)
        }
        LockEvent::OwnershipChecked { is_owner } => {
            let answer = match (is_owner, lacks_lease) {
                (true, false) => tr!("passed"),
                (true, true) => tr!("passed, although it no longer held the lock"),
                (false, _) => tr!("failed"),
            };
            (tr!("{name}'s ownership check {answer}", name, answer), Phase::Check)
        }
        LockEvent::Lost => {
            return Some(Action { clause: tr!("{name} concluded that it had lost the lock", name), phase: None });
        }
        LockEvent::Released | LockEvent::ReleasedNested { .. } | LockEvent::ReleaseFailed { .. }
            if has_lease && !is_inside =>
        {
            (tr!("{name}'s release returned with its lease still in place", name), Phase::Release)
        }
        LockEvent::ReleaseFailed { reason } => (failure(&name, Phase::Release, reason), Phase::Release),
        _ => return None,
    };
    Some(Action { clause, phase: Some(phase) })
}

/// Describes a successful acquire, unless the sentence about its grant has done so.
fn describe_success(explainer: &mut Explainer, client: ClientId, lock: LockId) -> Option<Text> {
    let name = explainer.trace.name(client);
    // Forget any pause during the acquire. Otherwise the client's next write could be described as "resumed and wrote",
    // as if the pause had been in the critical section.
    explainer.clients[usize::from(client.0)].resumed_at = None;
    Some(match explainer.state.valid_lease(client, lock).map(|lease| explainer.state.now.since(lease.since)) {
        Some(delay) if delay <= LATE_REPLY => return None,
        Some(delay) => tr!("{name}'s acquire returned, {delay} after the grant", name, delay),
        None if !explainer.header.guarantees.exclusion => {
            tr!("{name} entered the critical section, which has no lock", name)
        }
        None if !explainer.scope.knows_holders => {
            tr!("{name}'s acquire reported success", name)
        }
        None => tr!("{name}'s acquire reported success, although it had no valid lease", name),
    })
}

fn failure(name: &str, phase: Phase, reason: &LockFailure) -> Text {
    let operation = names::phase(phase);
    let reason = names::lock_failure(reason);
    tr!("{name}'s {operation} failed ({reason})", name, operation, reason)
}
