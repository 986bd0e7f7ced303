//! Owner tokens: what a lease is stored with, and which commands present or read it.
//!
//! A command *presents* a token by sending it for the server to compare, as a release script does. The *creator* of a
//! lease is the command that stored it.

use std::collections::BTreeMap;

use locklab_history::wire::{Record, RecordValue, Reply};
use locklab_history::{Lease, Machine, Phase};
use locklab_i18n::tr;

use super::clock::has_timestamp;
use super::preceding::preceding_calls;
use crate::finding::TracedCause;
use crate::tolerance::CLIENT_ROUNDING;
use crate::trace::{Call, Trace};
use crate::{CauseKind, names};

/// The maximum number of acquire commands, or of leases, that are searched for a token.
const MAX_SEARCHED: usize = 256;

/// The index of the argument after the key in `SET key value`.
const AFTER_KEY: usize = 2;

/// The index of the argument after the first key in `EVAL script numkeys key value`.
const AFTER_SCRIPT_KEY: usize = 4;

/// Finds that `call` relied on a token that identifies both its sender and the holder of `lease`.
pub fn shared_token<'a>(trace: &Trace<'a>, lease: &Lease, call: Call<'a>) -> Option<TracedCause<'a>> {
    shared_token_with(trace, trace.creator(lease)?, call)
}

/// Like [`shared_token`], given the command that created the lease.
pub fn shared_token_with<'a>(trace: &Trace<'a>, creator: Call<'a>, call: Call<'a>) -> Option<TracedCause<'a>> {
    let mut stored = stored_tokens(trace, creator);
    // Two acquires or renewals can send the same timestamp by chance, so it counts as a token only in a release.
    if call.phase != Phase::Release {
        stored.retain(|token| !is_timestamp(trace, &creator, token));
    }
    let preceding = preceding_calls(trace, call);
    let token = *stored.iter().find(|token| presents(trace, &call, token) || find_read(&preceding, token).is_some())?;
    let read = find_read(&preceding, token);
    // If the creator had merely copied the token from an earlier lease, that copy is the mistake.
    if let Some(finding) = stale_write_back(trace, creator) {
        return Some(TracedCause { event: call.position(), ..finding.citing([call]) });
    }

    // Threads that share a lock object present a token that they have neither stored nor read, so a release or a
    // renewal that did not read the token need not have stored it either.
    let is_borrowed = call.phase != Phase::Acquire && read.is_none();
    // An owner can consist of several values, such as a host and a thread. The sender must share all of them.
    let mut identity = stored.iter().filter(|other| **other == token || !is_timestamp(trace, &creator, other));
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

/// Finds that `creator` wrote back another client's token, which it had read before that client's lease ended.
pub fn stale_write_back<'a>(trace: &Trace<'a>, creator: Call<'a>) -> Option<TracedCause<'a>> {
    let preceding = preceding_calls(trace, creator);
    let read = stored_tokens(trace, creator).into_iter().find_map(|token| {
        find_read(&preceding, token)
            .filter(|read| !is_own_token(trace, read, token) && !is_timestamp(trace, &creator, token))
    })?;
    // The lease that the read saw, and that ended before the write.
    let seen = trace
        .leases
        .iter()
        .find(|lease| lease.start < read.executed && (read.executed..creator.executed).contains(&lease.end))?;
    // If both clients have sent the same command from the same line, its value is a constant and not what was read.
    let seen_command = trace.creator(seen).map(|call| (call.location, call.command));
    if preceding.iter().chain([&creator]).any(|own| Some((own.location, own.command)) == seen_command) {
        return None;
    }
    let claim = tr!(
        "{name}'s {operation} read {holder}'s lock and wrote it back in a separate command, although it had ended in between, at {at}.",
        name = trace.name(creator.client),
        operation = names::phase(creator.phase),
        holder = trace.name(seen.holder),
        at = trace.time(seen.end)
    );
    Some(CauseKind::CheckThenAct.at_call(creator, claim).citing([read]))
}

/// Returns whether `call` sent the token with which `lease` is stored.
pub fn sends_token_of(trace: &Trace, lease: &Lease, call: Call) -> bool {
    let Some(creator) = trace.creator(lease) else { return false };
    stored_tokens(trace, creator).iter().any(|token| !is_timestamp(trace, &creator, token) && sends(&call, token))
}

/// Returns whether a Redis lease is stored with a token that the sender of `call` has never used.
pub fn has_distinct_tokens(trace: &Trace, lease: &Lease, call: Call) -> bool {
    let Some(creator) = trace.creator(lease).filter(|creator| !creator.command.is_sql()) else { return false };
    let tokens = stored_tokens(trace, creator);
    // In a transaction, the creator is the `EXEC` and an earlier command has the token, so search the whole attempt.
    let attempt = preceding_calls(trace, creator);
    let mut sent = tokens.iter().filter(|token| attempt.iter().chain([&creator]).any(|call| sends(call, token)));
    sent.any(|token| !is_timestamp(trace, &creator, token) && !is_own_token(trace, &call, token))
}

/// Returns whether a `value` that `creator` stored is a timestamp, rather than a constant that looks like one.
///
/// It is a constant if another lease was created with the same value at a different time.
fn is_timestamp(trace: &Trace, creator: &Call, value: &str) -> bool {
    let clock = |call: &Call| {
        trace.time(call.sent).0.saturating_add_signed(trace.clock_offset(Machine::Client(call.client), call.sent))
    };
    let others = trace.leases.iter().take(MAX_SEARCHED).filter_map(|lease| trace.creator(lease));
    let mut alike = others.filter(|other| stored_tokens(trace, *other).contains(&value));
    has_timestamp(trace, creator, value)
        && alike.all(|other| clock(&other).abs_diff(clock(creator)) <= CLIENT_ROUNDING.0)
}

/// Returns whether the reply to `call` is a value that its own client has stored, even if its lease has ended since.
pub fn reads_own_token(trace: &Trace, call: &Call) -> bool {
    let value = call.reply.filter(|reply| matches!(reply, Reply::Bulk(_))).and_then(Reply::text);
    value.is_some_and(|value| is_own_token(trace, call, &value))
}

/// Returns whether `call` sends `token` for the server to compare. A plain command only stores it if it belongs to an
/// acquire, or if its one mention of the token becomes the value of the key.
fn presents(trace: &Trace, call: &Call, token: &str) -> bool {
    let can_compare = call.phase != Phase::Acquire || (call.wrote && call.is_script());
    let mentions = call.command.args().iter().filter(|arg| ***arg == *token.as_bytes()).count();
    let mut records = trace.changes(*call).filter_map(|change| change.record);
    let is_value = records.any(|record| matches!(&record.value, RecordValue::Text(text) if text == token));
    let only_stores = !call.is_script() && mentions == 1 && is_value;
    can_compare && !only_stores && sends(call, token)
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
    is_argument(call, value) || call.command.str_args().unwrap_or_default().iter().any(|arg| has_literal(arg, value))
}

fn is_argument(call: &Call, value: &str) -> bool {
    let first_value = if call.is_script() { AFTER_SCRIPT_KEY } else { AFTER_KEY };
    call.command.args().iter().skip(first_value).any(|arg| **arg == *value.as_bytes())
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
        RecordValue::Fields(fields) if call.command.is_sql() => fields.values().collect(),
        RecordValue::Fields(fields) => hash_tokens(&call, fields),
    };
    let unquoted = texts.into_iter().map(|text| text.trim_matches('\''));
    // The name of a lock is the same for every client.
    unquoted.filter(|text| trace.header.locks.iter().all(|lock| lock.key != *text)).collect()
}

/// Returns the value or else the name of each hash field, if the client sent it: `A-1` in `owner: A-1` or `A-1: 2`.
///
/// What a script adds itself, such as a mode, identifies nobody. If the client sent none, returns all values.
fn hash_tokens<'a>(call: &Call, fields: &'a BTreeMap<String, String>) -> Vec<&'a String> {
    let supplied =
        fields.iter().filter_map(|(name, value)| [value, name].into_iter().find(|text| is_argument(call, text)));
    let supplied: Vec<&String> = supplied.collect();
    if supplied.is_empty() { fields.values().collect() } else { supplied }
}
