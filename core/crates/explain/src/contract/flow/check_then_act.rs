//! Races between the command that checks a lock and the command that changes it.
//!
//! For example, A's release reads its own token with `GET`, the lease expires, B acquires, and A's `DEL` removes B's
//! lock. Here `GET` is the *check*, B's acquire is the holder's *write*, and `DEL` is the `call` that is judged.

use locklab_history::{FaultEvent, Lease, Phase};
use locklab_i18n::tr;

use super::preceding::preceding_calls;
use super::token::reads_own_token;
use crate::finding::TracedCause;
use crate::statement::Statement;
use crate::trace::{Call, Trace};
use crate::{CauseKind, names};

/// The index of the first argument after the name of a command.
const FIRST_ARGUMENT: usize = 1;

/// The index of the first key in `EVAL script numkeys key...`.
const FIRST_SCRIPT_KEY: usize = 3;

/// Finds that the holder of `lease` wrote a key between another client's check of that key and its `call`.
pub fn race<'a>(trace: &Trace<'a>, lease: &Lease, call: Call<'a>) -> Option<TracedCause<'a>> {
    let terms = lease.terms.iter().filter(|term| term.by == Some(lease.holder) && term.position < call.executed);
    let mut writes: Vec<Call> = terms.filter_map(|term| trace.call_behind(term.position)).collect();
    // A release or a renewal may check another key in which the acquire stored its owner, so add those writes too.
    if call.phase != Phase::Acquire {
        let rest = trace.calls(lease.holder, Phase::Acquire, lease.start..call.executed);
        writes.extend(rest.filter(|write| write.executed < call.executed && write.wrote));
    }
    race_with(trace, &writes, call)
}

/// Like [`race`], given the holder's `writes` before `call`.
pub fn race_with<'a>(trace: &Trace<'a>, writes: &[Call<'a>], call: Call<'a>) -> Option<TracedCause<'a>> {
    let latest_first = preceding_calls(trace, call);
    let attempt_start = latest_first.last()?.sent;
    for check in latest_first.into_iter().filter(|check| !check.is_queued()) {
        // A release or a renewal that goes on after reading a free lock has no owner check, so its read is no check.
        if call.phase != Phase::Acquire && !has_lease_at(trace, check.executed) && !reads_own_token(trace, &check) {
            continue;
        }
        if let Some(write) = writes.iter().find(|write| write.executed > check.executed)
            && trace.changes(*write).any(|change| may_read(&check, change.key))
        {
            return Some(describe(trace, call, write, attempt_start).citing([check]));
        }
    }
    None
}

fn has_lease_at(trace: &Trace, position: usize) -> bool {
    trace.leases.iter().any(|lease| (lease.start..lease.end).contains(&position))
}

/// Returns whether a command names `key`. A script can derive keys from its arguments, and SQL names only tables.
pub fn may_read(call: &Call, key: &str) -> bool {
    let args = call.command.str_args().unwrap_or_default();
    if call.command.is_sql() || args.iter().skip(FIRST_ARGUMENT).any(|arg| *arg == key) {
        return true;
    }
    let mut script_args = args.iter().skip(FIRST_SCRIPT_KEY);
    call.is_script() && script_args.any(|arg| may_derive_key(arg, key))
}

/// Returns whether a script may have built `key` from `arg`.
///
/// An argument without a letter, such as a count or a TTL, is no name, and could be part of a key by chance.
fn may_derive_key(arg: &str, key: &str) -> bool {
    let is_name = arg.contains(char::is_alphabetic);
    is_name && key.contains(arg)
}

/// Describes a race in which the holder's `write` came between `call` and an earlier command of its attempt.
fn describe<'a>(trace: &Trace<'a>, call: Call<'a>, write: &Call, attempt_start: usize) -> TracedCause<'a> {
    let claim = Statement::new(
        tr!(
            "{name}'s {operation} checks the lock and changes it in separate commands, \
         and {holder} {wrote} it in between, at {at}.",
            name = trace.name(call.client),
            operation = names::phase(call.phase),
            holder = trace.name(write.client),
            wrote = if write.phase == Phase::Acquire { tr!("acquired") } else { tr!("updated") },
            at = trace.time(write.executed)
        ),
        tr!(
            "{name}'s {operation} checks the lock and changes it in separate commands, and {holder} {wrote} it in between.",
            name = trace.name(call.client),
            operation = names::phase(call.phase),
            holder = trace.name(write.client),
            wrote = if write.phase == Phase::Acquire { tr!("acquired") } else { tr!("updated") }
        ),
    );
    let finding = CauseKind::CheckThenAct.at_call(call, claim);
    let was_reset = trace
        .faults(attempt_start..call.sent)
        .any(|fault| matches!(fault.event, FaultEvent::Reset { client, .. } if *client == call.client));
    if !was_reset {
        return finding;
    }
    // A reset cancels a WATCH. This is only a warning, because not every client library reconnects silently.
    let fix = tr!(
        "Start again if the connection is reset: that also ends a WATCH. Or use one atomic step, such as a Lua script."
    );
    finding.warning().with_fix(fix)
}
