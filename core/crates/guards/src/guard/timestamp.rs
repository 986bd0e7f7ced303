//! A timestamp check: every update stores its client's time, and a write is rejected if a later time than the one that
//! it read is stored, as with HTTP's `If-Unmodified-Since`.
//!
//! Unlike a version, the time need not advance. If A read 1,000 and B's clock says 900 when it writes, A's write passes
//! and overwrites B's.

use locklab_i18n::{msg, tr};

use crate::definition::{Decision, Definition, Rejects, Request, Stamp, Stored, TokenType};
use crate::sql::{Assignment, Clauses, Comparison, Condition};
use crate::value::{Parameter, Scope, Value};
use crate::wording::{Page, Rejection, RejectionWording, Wording};

const COLUMN: &str = "changed_ms";

pub(super) struct Timestamp;

impl Definition for Timestamp {
    fn name(&self) -> &'static str {
        "timestamp"
    }

    fn rejects(&self) -> Rejects {
        Rejects::Conflicts
    }

    fn stamp(&self, _tokens: TokenType) -> Option<Stamp> {
        Some(Stamp { name: COLUMN, initial: Value::Integer(0) })
    }

    fn check(&self, stored: &Stored, request: &Request) -> Decision {
        if time_read(request).is_some_and(|time| stored.stamp > time.value) {
            return Decision::Reject;
        }
        Decision::AcceptAndStamp(Value::Integer(request.now_ms))
    }

    fn sql(&self, request: &Request) -> Clauses {
        let now = Parameter::new("now_ms", Value::Integer(request.now_ms)).with_scope(Scope::Client);
        let is_unchanged = time_read(request).map(|time| Condition::new(COLUMN, Comparison::AtMost, time));
        Clauses { assignments: vec![Assignment::new(COLUMN, now)], conditions: Vec::from_iter(is_unchanged) }
    }

    fn needs_database(&self) -> bool {
        true
    }

    fn uses_clock(&self) -> bool {
        true
    }

    fn wording(&self) -> Wording {
        Wording {
            title: msg!("a timestamp check"),
            lane: msg!(
                "The protected resource. It rejects a write if the last-modified time is later than the one the writer read."
            ),
            form_answer: None,
            missed_conflict: Some(msg!("the timestamps did not reveal the conflict")),
            page: Some(Page {
                aliases: &["if-unmodified-since", "updated-at"],
                summary: msg!(
                    "Uses the modification time as a version, which misses conflicts within one tick or under clock skew."
                ),
                explanation: [
                    include_str!("../../content/timestamp.en.md"),
                    include_str!("../../content/timestamp.zh.md"),
                ],
            }),
        }
    }

    fn describe(&self, rejection: &Rejection) -> RejectionWording {
        let conflict = &rejection.conflict;
        RejectionWording {
            reason: tr!("the last-modified time, {conflict}, is later than the write's timestamp", conflict),
            reply: tr!("rejected: last modified at {conflict} (writer's clock)", conflict),
            ..RejectionWording::plain(rejection)
        }
    }
}

/// Returns the modification time that the client read, rounded down to the precision with which it keeps it.
fn time_read(request: &Request) -> Option<Parameter> {
    let exact = request.base.as_ref()?.stamp.integer()?;
    Some(Parameter::new("changed_ms", Value::Integer(exact / request.resolution_ms * request.resolution_ms)))
}
