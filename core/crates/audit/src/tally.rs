//! What the logs of all servers have shown: the scripts, a summary, and the statistics of each
//! [family](crate::family::Family). The user gives their key patterns, or [`Names`] derives them.

use std::collections::BTreeMap;

use locklab_history::wire::{Bytes, script_digest};
use locklab_servers::redis::glob;

use super::candidate::Candidate;
use super::family::{Family, FamilyId};
use super::line::{Line, is_socket};
use super::names::Names;
use super::report::LogSummary;
use super::request::Request;
use super::syntax::{Verb, is_known};

/// A longer key is not followed.
pub(super) const MAX_KEY_BYTES: usize = 1_024;

/// The limits on the remembered scripts.
const MAX_SCRIPTS: usize = 500;
const MAX_SCRIPT_BYTES: usize = 64 << 10;

/// The state that the servers share.
#[derive(Debug, Default)]
pub(super) struct Tally {
    /// The key patterns that the user has named as locks.
    pub patterns: Vec<String>,
    /// The derived patterns, by `is_read_then_set`. Keys that are written with `GET` and then `SET` are mostly caches,
    /// so they are grouped separately, where they cannot hide a lock with a similar name.
    names: BTreeMap<bool, Names>,
    pub families: BTreeMap<FamilyId, Family>,
    /// The source of each script, by digest.
    pub sources: BTreeMap<String, String>,
    has_script_lines: bool,
    pub log: LogSummary,
}

impl Tally {
    pub fn new(patterns: &[String]) -> Tally {
        Tally { patterns: patterns.to_vec(), ..Tally::default() }
    }

    pub fn has_patterns(&self) -> bool {
        !self.patterns.is_empty()
    }

    pub fn count_line(&mut self, line: &Line) {
        self.log.commands += 1;
        self.log.start.get_or_insert(line.at);
        if !is_known(&line.command.name()) {
            self.log.unknown_commands += 1;
        }
        self.log.socket_commands += u64::from(line.address.as_deref().is_some_and(is_socket));
        let is_from_script = line.address.is_none();
        self.has_script_lines |= is_from_script;
    }

    /// Remembers the source of a script, if `request` has one.
    pub fn add_source(&mut self, request: &Request) {
        let Some(source) = request.command.script_source() else { return };
        if source.len() <= MAX_SCRIPT_BYTES && self.sources.len() < MAX_SCRIPTS {
            self.sources.entry(script_digest(source.as_bytes())).or_insert_with(|| source.to_owned());
        }
    }

    /// Returns the family that the user has named for a key.
    pub fn named_family(&self, database: u32, key: &Bytes) -> Option<FamilyId> {
        let pattern = self.patterns.iter().find(|pattern| glob(pattern.as_bytes(), key))?;
        Some(FamilyId { database, name: pattern.clone(), is_read_then_set: false })
    }

    /// Returns whether a request is for a key that the user has named or, without patterns, writes only if it is free.
    pub fn may_take_lock(&self, request: &Request, key: &Bytes) -> bool {
        if self.has_patterns() {
            return self.named_family(request.database, key).is_some();
        }
        request.calls.iter().any(|call| call.syntax.verb == Verb::Create)
    }

    /// Returns the family of a possible lock, if the user has given no patterns.
    pub fn derived_family(&mut self, database: u32, candidate: &Candidate) -> FamilyId {
        let is_read_then_set = candidate.is_read_then_set;
        let name = self.names.entry(is_read_then_set).or_default().family(&candidate.entry.name());
        FamilyId { database, name, is_read_then_set }
    }

    pub fn family(&mut self, id: &FamilyId) -> &mut Family {
        if !self.families.contains_key(id) {
            self.families.insert(id.clone(), Family::default());
        }
        self.families.get_mut(id).expect("the family has been added")
    }

    /// Merges families whose pattern has since widened, such as `user:ann` into `user:*`, and completes the summary.
    pub fn finish(&mut self) {
        for (mut id, family) in std::mem::take(&mut self.families) {
            if !self.has_patterns() {
                id.name = self.names.entry(id.is_read_then_set).or_default().family(&id.name);
            }
            self.families.entry(id).or_default().merge(family);
        }
        // This count warns that a filter has removed the `[0 lua]` lines, which show the commands of scripts. If the
        // log has any such line, there was no filter, and the counted scripts just failed with `NOSCRIPT`.
        if self.has_script_lines {
            self.log.scripts_without_lines = 0;
        }
    }
}
