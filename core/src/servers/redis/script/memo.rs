//! Memoizes script runs to avoid starting a Lua interpreter.
//!
//! Scripts are deterministic: the keys, arguments and replies so far determine the next command or the result. A
//! [`Trace`] stores the observed runs as a tree whose nodes are commands and whose edges are replies.
//!
//! A cache hit still executes every command on the server and follows the actual reply, so it matches an interpreted
//! run even if the script reads the clock. On an unseen reply, the interpreter starts from the beginning and is fed the
//! replies already received. Strings are stored as [`Term`]s, so that one trace can cover many owner tokens.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use super::pattern::{EndShape, Piece, Shape};
use crate::servers::redis::data::Bytes;

/// The node count at which the cache is cleared.
const MOST_NODES: usize = 50_000;

/// The maximum number of distinct replies stored for one command.
const MOST_BRANCHES: usize = 4_096;

/// The known continuations of a script run.
#[derive(Debug)]
pub(super) enum Path {
    /// The script ends with this result.
    End(EndShape),
    /// The script executes a command and branches on its reply.
    Command { words: Vec<Piece>, branches: BTreeMap<Shape, Path> },
}

/// One command of a run and its reply.
pub(super) type Step = (Vec<Piece>, Shape);

/// The traces, keyed by script digest and then by the EVAL arguments from `numkeys` onwards.
#[derive(Debug, Default)]
pub(super) struct Memo {
    paths: BTreeMap<Bytes, BTreeMap<Vec<Piece>, Path>>,
    nodes: usize,
}

impl Memo {
    /// Returns the trace for a script and its arguments.
    pub(super) fn find(&self, digest: &Bytes, words: &[Piece]) -> Option<&Path> {
        self.paths.get(digest)?.get(words)
    }

    /// Stores a complete run.
    pub(super) fn learn(&mut self, digest: &Bytes, words: Vec<Piece>, steps: Vec<Step>, ending: EndShape) {
        if self.nodes >= MOST_NODES {
            *self = Memo::default();
        }
        match self.paths.entry(digest.clone()).or_default().entry(words) {
            Entry::Occupied(known) => self.nodes += extend(known.into_mut(), steps, ending),
            Entry::Vacant(place) => {
                self.nodes += steps.len() + 1;
                place.insert(path_of(steps, ending));
            }
        }
    }
}

fn path_of(steps: Vec<Step>, ending: EndShape) -> Path {
    steps.into_iter().rev().fold(Path::End(ending), |rest, (words, reply)| Path::Command {
        words,
        branches: BTreeMap::from([(reply, rest)]),
    })
}

/// Merges a run into a trace and returns the number of new nodes.
fn extend(path: &mut Path, steps: Vec<Step>, ending: EndShape) -> usize {
    let mut steps = steps.into_iter();
    let Path::Command { branches, .. } = path else { return 0 };
    let Some((_, reply)) = steps.next() else { return 0 };
    if let Some(rest) = branches.get_mut(&reply) {
        return extend(rest, steps.collect(), ending);
    }
    if branches.len() == MOST_BRANCHES {
        return 0;
    }
    let steps: Vec<Step> = steps.collect();
    let nodes = steps.len() + 1;
    branches.insert(reply, path_of(steps, ending));
    nodes
}
//@ MOST_NODES MAX_NODES, MOST_BRANCHES MAX_BRANCHES, Path Trace, path trace, paths traces, learn insert, ending result, path_of linear_trace, place entry, known entry
//@ words args
