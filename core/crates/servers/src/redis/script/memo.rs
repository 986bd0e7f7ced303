//! Memoizes script runs to avoid starting a Lua interpreter.
//!
//! Scripts are deterministic: the keys, arguments and replies so far determine the next command or the result. A
//! [`Trace`] stores the observed runs as a tree whose nodes are commands and whose edges are replies.
//!
//! A cache hit still executes every command on the server and follows the actual reply, so it matches an interpreted
//! run even if the script reads the clock. On an unseen reply, the interpreter starts from the beginning and is fed the
//! replies already received.
//!
//! Strings are stored as [`Term`]s, which can be placeholders such as "the first argument". One trace can therefore
//! serve every lock token that is passed to the script.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use super::pattern::{SymbolicReply, SymbolicResult, Term};
use crate::redis::data::Bytes;

/// The node count at which the cache is cleared.
const MAX_NODES: usize = 50_000;

/// The maximum number of distinct replies stored for one command.
const MAX_BRANCHES: usize = 4_096;

/// The known continuations of a script run.
#[derive(Debug)]
pub(super) enum Trace {
    /// The script ends.
    End(End),
    /// The script executes a command and branches on its reply.
    Command { args: Vec<Term>, branches: BTreeMap<SymbolicReply, Trace> },
}

/// The result of a run and its cost in instructions.
pub(super) type End = (SymbolicResult, u64);

/// One command of a run and its reply.
pub(super) type Step = (Vec<Term>, SymbolicReply);

/// The traces, keyed by script digest and then by the EVAL arguments from `numkeys` onwards.
#[derive(Debug, Default)]
pub(super) struct Memo {
    traces: BTreeMap<Bytes, BTreeMap<Vec<Term>, Trace>>,
    nodes: usize,
}

impl Memo {
    /// Returns the trace for a script and its arguments.
    pub(super) fn find(&self, digest: &Bytes, args: &[Term]) -> Option<&Trace> {
        self.traces.get(digest)?.get(args)
    }

    /// Stores a complete run.
    pub(super) fn insert(&mut self, digest: &Bytes, args: Vec<Term>, steps: Vec<Step>, result: End) {
        if self.nodes >= MAX_NODES {
            *self = Memo::default();
        }
        match self.traces.entry(digest.clone()).or_default().entry(args) {
            Entry::Occupied(known) => self.nodes += extend(known.into_mut(), steps, result),
            Entry::Vacant(entry) => {
                self.nodes += steps.len() + 1;
                entry.insert(linear_trace(steps, result));
            }
        }
    }
}

fn linear_trace(steps: Vec<Step>, result: End) -> Trace {
    steps.into_iter().rev().fold(Trace::End(result), |rest, (args, reply)| Trace::Command {
        args,
        branches: BTreeMap::from([(reply, rest)]),
    })
}

/// Merges a run into a trace and returns the number of new nodes.
fn extend(trace: &mut Trace, steps: Vec<Step>, result: End) -> usize {
    let mut steps = steps.into_iter();
    let Trace::Command { branches, .. } = trace else { return 0 };
    let Some((_, reply)) = steps.next() else { return 0 };
    if let Some(rest) = branches.get_mut(&reply) {
        return extend(rest, steps.collect(), result);
    }
    if branches.len() == MAX_BRANCHES {
        return 0;
    }
    let steps: Vec<Step> = steps.collect();
    let nodes = steps.len() + 1;
    branches.insert(reply, linear_trace(steps, result));
    nodes
}
