//! Runs the sections of a lock definition, such as `acquire` and `release`, on each node of a quorum.
//!
//! Every node executes a section independently, with its own variables, and votes in favor if the section succeeds.

use std::sync::Arc;

use locklab_history::CodeLocation;
use locklab_history::wire::Command;

use super::lease::Lease;
use crate::dsl::interpreter::program::{Bindings, Program, Variables};
use crate::dsl::interpreter::transaction::Transaction;
use crate::machine::Context;

/// A node's progress through a section.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Cursor {
    /// An index into the definition's lines.
    pub line: u16,
    pub variables: Variables,
    pub transaction: Transaction,
}

impl Cursor {
    /// Builds the command of the current line or, if a transaction must be closed first, `DISCARD` or `UNWATCH`.
    pub fn command(&self, program: &Program, lease: &Lease, cx: &Context) -> (CodeLocation, Arc<Command>) {
        let bindings = bindings(lease, cx).with(&self.variables);
        let render = || Arc::new(program.command(self.line.into(), bindings, &program.bound_token(bindings).into()));
        (program.line(self.line).location(), self.transaction.closing_command().unwrap_or_else(render))
    }
}

/// Returns the values of placeholders such as `{ttl_ms}`. The caller adds the variables, which differ by node.
pub(super) fn bindings<'a>(lease: &'a Lease, cx: &Context) -> Bindings<'a> {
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
