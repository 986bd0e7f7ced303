//! A state check: the only transition is from `new` to `done`, so only the first update is accepted.

use locklab_i18n::{msg, tr};

use crate::definition::{Decision, Definition, Lua, Rejects, Request, Stamp, Stored, TokenType};
use crate::sql::{Assignment, Clauses, Comparison, Condition};
use crate::value::Value;
use crate::wording::{Page, Rejection, RejectionWording, Wording};

const COLUMN: &str = "state";

pub(super) struct StateMachine;

impl Definition for StateMachine {
    fn name(&self) -> &'static str {
        "state-machine"
    }

    fn rejects(&self) -> Rejects {
        Rejects::LaterUpdates
    }

    fn stamp(&self, _tokens: TokenType) -> Option<Stamp> {
        Some(Stamp { name: COLUMN, initial: Value::text("new") })
    }

    fn check(&self, stored: &Stored, _request: &Request) -> Decision {
        if stored.stamp == Value::text("new") {
            Decision::AcceptAndStamp(Value::text("done"))
        } else {
            Decision::Reject
        }
    }

    fn sql(&self, _request: &Request) -> Clauses {
        Clauses {
            assignments: vec![Assignment::new(COLUMN, Value::text("done"))],
            conditions: vec![Condition::new(COLUMN, Comparison::Equal, Value::text("new"))],
        }
    }

    fn lua(&self, _request: &Request) -> Lua {
        Lua {
            lines: vec!["if stamp ~= 'new' then return {'rejected', stamp} end", "stamp = 'done'"],
            arguments: Vec::new(),
        }
    }

    fn wording(&self) -> Wording {
        Wording {
            title: msg!("a state check"),
            lane: msg!("The protected resource. It rejects invalid state transitions."),
            form_answer: None,
            missed_conflict: None,
            page: Some(Page {
                aliases: &["status-check"],
                summary: msg!(
                    "Allows only valid state transitions, so that an order cannot be paid twice, for example."
                ),
                explanation: [
                    include_str!("../../content/state-machine.en.md"),
                    include_str!("../../content/state-machine.zh.md"),
                ],
            }),
        }
    }

    fn describe(&self, rejection: &Rejection) -> RejectionWording {
        let mut wording = RejectionWording::plain(rejection);
        if rejection.is_job {
            wording.reason = tr!("the job was already complete ({conflict})", conflict = rejection.conflict);
        }
        wording
    }
}
