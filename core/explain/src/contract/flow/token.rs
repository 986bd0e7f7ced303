//! Owner tokens: what a lease is stored with, and which commands present or read it.

use locklab_history::wire::{Record, RecordValue, Reply};
use locklab_history::{Lease, Phase};
use locklab_i18n::tr;

use super::clock::has_timestamp;
use super::preceding::attempt;
use crate::finding::Finding;
use crate::trace::{Call, Trace};
use crate::{CauseKind, names};

/// How many of a client's latest acquire commands are searched for its token.
const MAX_SEARCHED: usize = 256;

/// The index of the argument after the key in `SET key value`.
const AFTER_KEY: usize = 2;

/// The index of the argument after the first key in `EVAL script numkeys key value`.
const AFTER_SCRIPT_KEY: usize = 4;

/// Finds that `call` relied on a token that identifies both its sender and the holder of `lease`.
pub fn shared_token<'a>(trace: &Trace<'a>, lease: &Lease, call: Call<'a>) -> Option<Finding<'a>> {
    shared_token_with(trace, trace.creator(lease)?, call)
}

/// Like [`shared_token`], given the command that created the lease.
pub fn shared_token_with<'a>(trace: &Trace<'a>, creator: Call<'a>, call: Call<'a>) -> Option<Finding<'a>> {
    let mut stored = stored_tokens(trace, creator);
    // A time is a token only where it is compared, and an acquire or a renewal may merely store the same one.
    if call.phase != Phase::Release {
        stored.retain(|token| !has_timestamp(token));
    }
    let preceding = attempt(trace, call);
    let token = *stored.iter().find(|token| compares(&call, token) || find_read(&preceding, token).is_some())?;
    let read = find_read(&preceding, token);

    // Threads that share a lock object present a token that they have neither stored nor read.
    let is_borrowed = call.phase != Phase::Acquire && read.is_none();
    let mut identity = stored.iter().filter(|other| **other == token || !has_timestamp(other));
    if !is_borrowed && !identity.all(|part| is_own_token(trace, &call, part)) {
        return None;
    }
    let claim = tr!(
        "{name} and {holder} used the same owner token, \"{token}\", \
         so {name}'s {operation} treated {holder}'s lock as its own.",
        name = trace.name(call.client),
        holder = trace.name(creator.client),
        token = names::shorten(token),
        operation = names::phase(call.phase)
    );
    // The mistake is in the acquire, which stored the token.
    let finding = CauseKind::SharedToken.at_call(call, claim).by(call.client, Phase::Acquire);
    Some(finding.citing([creator]).citing(read))
}

/// Returns whether `call` sent the token with which `lease` is stored.
pub fn sends_token_of(trace: &Trace, lease: &Lease, call: Call) -> bool {
    let Some(creator) = trace.creator(lease) else { return false };
    stored_tokens(trace, creator).iter().any(|token| !has_timestamp(token) && sends(&call, token))
}

/// Returns whether `call` sends `token` for the server to compare. A plain command of an acquire only stores it.
fn compares(call: &Call, token: &str) -> bool {
    let can_compare = call.phase != Phase::Acquire || (call.wrote && call.is_script());
    can_compare && sends(call, token)
}

/// Returns the first of `calls` whose reply was `token`. An integer reply is a count or a status, not a token.
fn find_read<'a>(calls: &[Call<'a>], token: &str) -> Option<Call<'a>> {
    calls.iter().copied().find(|call| match call.reply {
        None | Some(Reply::Integer(_)) => false,
        Some(reply) => reply.text().as_deref() == Some(token),
    })
}

/// Returns whether the sender of `call` had itself sent `token` in an acquire, or created a lease with it.
fn is_own_token(trace: &Trace, call: &Call, token: &str) -> bool {
    let up_to_and_including_call = 0..call.sent + 1;
    let mut acquires = trace.calls(call.client, Phase::Acquire, up_to_and_including_call).rev().take(MAX_SEARCHED);
    acquires.any(|acquire| {
        sends(&acquire, token) || (stored_tokens(trace, acquire).contains(&token) && has_created_lease(trace, &acquire))
    })
}

fn has_created_lease(trace: &Trace, call: &Call) -> bool {
    trace.leases.iter().filter_map(|lease| trace.creator(lease)).any(|creator| creator.sent == call.sent)
}

/// Returns whether a command has `value` after its first key, or as a string literal in a script or a statement.
fn sends(call: &Call, value: &str) -> bool {
    let args = call.command.str_args().unwrap_or_default();
    let first_value = if call.is_script() { AFTER_SCRIPT_KEY } else { AFTER_KEY };
    args.iter().skip(first_value).any(|arg| *arg == value) || args.iter().any(|arg| has_literal(arg, value))
}

fn has_literal(source: &str, value: &str) -> bool {
    ['\'', '"'].iter().any(|quote| source.contains(&format!("{quote}{value}{quote}")))
}

/// Returns the texts that can identify an owner in what a command stored: in its first record that has an expiry, or
/// else in its first record.
fn stored_tokens<'a>(trace: &Trace<'a>, call: Call<'a>) -> Vec<&'a str> {
    let records: Vec<&Record> = trace.changes(call).filter_map(|change| change.record).collect();
    let Some(record) = records.iter().find(|record| record.expires_at.is_some()).or(records.first()) else {
        return Vec::new();
    };
    let texts: Vec<&String> = match &record.value {
        RecordValue::Text(text) => vec![text],
        RecordValue::List(members) => members.iter().collect(),
        RecordValue::Scores(members) => members.iter().map(|(member, _)| member).collect(),
        // A field with a small number is a holder with its hold count.
        RecordValue::Fields(fields) => {
            fields.iter().map(|(field, value)| if value.parse::<u8>().is_ok() { field } else { value }).collect()
        }
    };
    let unquoted = texts.into_iter().map(|text| text.trim_matches('\''));
    // The name of a lock is the same for every client.
    unquoted.filter(|text| trace.header.locks.iter().all(|lock| lock.key != *text)).collect()
}
