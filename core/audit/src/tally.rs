//! What the logs of all servers have shown: the families, the scripts and the summary.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock};

use locklab_history::wire::{Bytes, script_digest};
use locklab_servers::redis::{command_names, glob};

use super::access::Access;
use super::family::{Family, FamilyId};
use super::hold::Hold;
use super::line::Line;
use super::names::Names;
use super::report::LogSummary;
use super::request::Request;

/// A longer key is not followed.
pub(super) const MAX_KEY_BYTES: usize = 1_024;

/// The limits on the remembered scripts.
const MAX_SCRIPTS: usize = 500;
const MAX_SCRIPT_BYTES: usize = 64 << 10;

/// The commands that the model of Redis has, in upper case.
static KNOWN_COMMANDS: LazyLock<BTreeSet<String>> = LazyLock::new(|| command_names().map(str::to_uppercase).collect());

/// The state that the servers share.
#[derive(Debug, Default)]
pub(super) struct Tally {
    /// The key patterns that the user has named as locks.
    patterns: Vec<String>,
    names: Names,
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
        if !KNOWN_COMMANDS.contains(&line.command.name()) {
            self.log.unknown_commands += 1;
        }
        let is_from_script = line.source.is_none();
        if is_from_script {
            self.has_script_lines = true;
        }
    }

    /// Remembers the source of a script, if `request` has one.
    pub fn add_source(&mut self, request: &Request) {
        let Some(source) = request.command.script_source() else { return };
        if source.len() <= MAX_SCRIPT_BYTES && self.sources.len() < MAX_SCRIPTS {
            self.sources.entry(script_digest(source.as_bytes())).or_insert_with(|| source.to_owned());
        }
    }

    /// Returns the family of a key if `request` may be an attempt to lock it.
    pub fn admit(&mut self, key: &Bytes, request: &Arc<Request>) -> Option<FamilyId> {
        let pattern = self.patterns.iter().find(|pattern| glob(pattern.as_bytes(), key));
        let is_excluded = self.has_patterns() && pattern.is_none();
        if key.len() > MAX_KEY_BYTES || is_excluded || !may_begin_hold(key, request) {
            return None;
        }
        let name = match pattern {
            Some(pattern) => pattern.clone(),
            None => self.names.family(&key.to_string_lossy().replace(char::is_control, "?")),
        };
        Some(FamilyId { database: request.database, name })
    }

    pub fn family(&mut self, id: &FamilyId) -> &mut Family {
        self.families.get_mut(id).expect("a family is added with its first key")
    }

    /// Merges the families that have turned out to be one, and completes the summary.
    pub fn finish(&mut self) {
        for (mut id, family) in std::mem::take(&mut self.families) {
            if !self.has_patterns() {
                id.name = self.names.family(&id.name);
            }
            self.families.entry(id).or_default().merge(family);
        }
        // A log with some `[0 lua]` lines is not filtered: a script without any was unknown to the server.
        if self.has_script_lines {
            self.log.scripts_without_lines = 0;
        }
    }
}

/// Returns whether `request` would leave a lease on `key` if the key were free.
fn may_begin_hold(key: &Bytes, request: &Arc<Request>) -> bool {
    match Access::of(&request.commands_on(key)) {
        Access::Conditional | Access::Checked => Hold::begin(key, request).is_some(),
        Access::Blind => Hold::assigned(key, request).is_some(),
        Access::Read | Access::BulkRead | Access::BulkWrite => false,
    }
}
