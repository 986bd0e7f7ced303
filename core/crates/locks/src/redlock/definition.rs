//! Runs the sections of a lock definition on each node of a quorum.
//!
//! Every node executes a section independently, with its own variables, and votes in favor if the section succeeds.

use std::sync::Arc;

use locklab_history::wire::Command;
use locklab_history::{CodeLocation, LockFailure};

use super::config::Vote;
use super::round::{PendingRequest, QuorumRound};
use super::state::Lease;
use crate::dsl::Outcome;
use crate::dsl::interpreter::execution::{Execution, Step};
use crate::dsl::interpreter::program::{Bindings, Program, Variables};
use crate::dsl::interpreter::transaction::Transaction;
use crate::machine::{Context, Response};

/// A node's progress through a section.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Cursor {
    /// An index into the definition's lines.
    pub line: u16,
    pub variables: Variables,
    pub transaction: Transaction,
}

impl Cursor {
    /// Renders the current line.
    pub fn command(&self, program: &Program, lease: &Lease, cx: &Context) -> (CodeLocation, Arc<Command>) {
        let bindings = bindings(lease, cx).with(&self.variables);
        let render = || Arc::new(program.command(self.line.into(), bindings, &program.bound_token(bindings).into()));
        (program.line(self.line).location(), self.transaction.closing_command().unwrap_or_else(render))
    }
}

fn bindings<'a>(lease: &'a Lease, cx: &Context) -> Bindings<'a> {
    Bindings {
        number: lease.number,
        shared_token: lease.shared_token.as_deref(),
        ttl: lease.ttl,
        wait: lease.wait,
        now_ms: cx.wall.millis(),
        expires_at: lease.until_ms,
        ..Bindings::default()
    }
}

/// Applies a node's response. Returns its vote, or `None` after moving its cursor to the next command.
pub(super) fn advance(
    program: &Program,
    round: &mut QuorumRound,
    pending: &mut PendingRequest,
    response: &Response,
    cx: &mut Context,
) -> Option<Vote> {
    let cursor = &mut pending.cursor;
    let execution = Execution { program, bindings: bindings(&round.lease, cx), variables: &mut cursor.variables };
    let Step { outcome, reason, transaction, .. } = execution.resume(cx, cursor.line, &cursor.transaction, response);
    if let Outcome::Goto(next) = outcome {
        cursor.line = next;
        cursor.transaction = transaction;
        return None;
    }
    if outcome != Outcome::Done {
        let is_rejection = matches!(reason, LockFailure::Held | LockFailure::NotHolder);
        // An unreachable node is outvoted, so it does not decide whether the client gives up.
        if is_rejection || outcome == Outcome::Stop {
            round.outcome = round.outcome.max(Some(outcome));
        }
        return Some(if is_rejection { Vote::Against } else { Vote::Unknown(reason) });
    }
    if cursor.variables.is_some() {
        round.lease.variables.push((pending.node, cursor.variables.take()));
    }
    Some(Vote::For)
}
