//! A lock definition that is drafted from a log, with the TTL and the [hold](crate::hold::Hold) time at which to review
//! it. There is one for each [`Family`] of similar keys, such as `order:*`.

use std::collections::BTreeMap;

use locklab_history::time::Span;
use locklab_i18n::Text;
use locklab_lock_review::quote;
use locklab_view::document::Remark;
use serde::Serialize;

use super::definition::Definition;
use super::family::Family;
use super::hold::Hold;
use super::statistics::Longest;

/// A *draft*: the lock definition that an audit writes from the logged commands, for `locklab review`.
#[derive(Clone, Debug, Serialize)]
pub struct DraftDefinition {
    /// The definition, with its comments in each language. Reports omit it, because it can contain scripts.
    #[serde(skip)]
    pub definition: Text,
    /// The median TTL, if the lock has one.
    pub ttl: Option<Span>,
    /// The longest hold time, in whole milliseconds and at least one. `None` if it is unknown.
    pub work: Option<Span>,
    /// What has to be added by hand. Only a draft without gaps is reviewed for the audit.
    pub gaps: Vec<Remark>,
}

impl DraftDefinition {
    /// Drafts a lock from `hold`. `sources` has the scripts of the log, by digest.
    pub(super) fn new(
        family: &Family,
        hold: &Hold,
        longest_hold: Longest,
        sources: &BTreeMap<String, String>,
    ) -> DraftDefinition {
        let Definition { text, gaps } = Definition::write(family, hold, sources);
        let work = match longest_hold {
            Longest::Exactly(time) | Longest::AtLeast(time) => Some(time),
            // Fall back on the longest hold that outlasted its lease. It is a lower bound, but shows the overrun.
            Longest::Unknown => family.late_holders().hold_times.maximum(),
        };
        let work = work.map(|time| Span::from_millis(time.as_millis().max(1)));
        DraftDefinition { definition: text, ttl: family.ttls.median(), work, gaps }
    }

    /// Returns the shell command that reviews the draft in `file`, with the observed times.
    pub fn review_command(&self, file: &str) -> String {
        let mut command = format!("locklab review {}", quote(file));
        if let Some(ttl) = self.ttl {
            command += &format!(" --ttl {ttl}");
        }
        if let Some(work) = self.work {
            command += &format!(" --work {work}");
        }
        command
    }
}
