//! Verified fixes. [`patch`] proposes edits, smallest first, and experiments decide.
//!
//! An edit passes if the lock keeps its [`Behavior`], and if its review lacks the finding, runs every command that ran
//! before and finds nothing new. A report omits the consequences of a finding, so one that remains counts as new.

mod behavior;
mod lease;
mod patch;
mod script;
mod source;

use locklab_explain::{CauseClass, CauseKind};
use locklab_history::Phase;
use locklab_i18n::tr;
use locklab_locks::dsl::Statement;
use similar::TextDiff;

use self::behavior::Behavior;
use self::lease::Lease;
use self::source::Source;
use super::assembly::assemble;
use super::evidence::Entry;
use super::extent::ReviewExtent;
use super::messages;
use super::report::{Finding, FindingClass, Patched, ReviewReport, finding_key};
use super::request::{ReviewRequest, ReviewedLock};
use super::runner::Runner;
use super::state::Review;

/// Runs the review of an edited definition. Returns `None` if that fails.
pub(super) type Reviewer<'a> = &'a mut dyn FnMut(&ReviewRequest) -> Option<Review>;

/// What a fix is meant to remove.
#[derive(Clone, Copy)]
pub(super) enum FixTarget {
    /// The finding with this index in the report.
    Finding(usize),
    /// As many of the failing findings as possible.
    All,
}

/// A verified fix.
pub(super) struct Fix {
    target: FixTarget,
    diff: String,
    patched: Patched,
    /// The stored value that the edit replaces with the token, if that had any data.
    dropped_value: Option<String>,
    /// The keys of the findings that it is meant to remove.
    pub edited: Vec<String>,
    /// The keys of the defects in any run of the edited lock.
    pub defects: Vec<String>,
    /// How far the review of that lock went.
    pub extent: ReviewExtent,
}

/// A definition with what its experiments have shown.
struct Reviewed {
    text: String,
    source: Source,
    lease: Option<Lease>,
    behavior: Behavior,
    report: ReviewReport,
    /// The keys of the defects in any run, including those that the report omits.
    defects: Vec<String>,
    extent: ReviewExtent,
    /// The keys of the findings that have been edited away.
    edited: Vec<String>,
}

impl Fix {
    /// Looks for a verified fix. For [`FixTarget::All`] there always is one, although it may change nothing.
    pub fn find(review: &Review, report: &ReviewReport, target: FixTarget, reviewer: Reviewer<'_>) -> Option<Fix> {
        let text = review.patchable_definition()?;
        let original = Reviewed::new(text, review, report.clone(), Behavior::observe(&review.runner, review.settings));
        let value = original.stored_value();
        let fixed = match target {
            FixTarget::Finding(index) => original.without(&report.findings[index], review, reviewer)?,
            FixTarget::All => original.without_all(review, reviewer),
        };
        let remaining = fixed.failing_findings().map(Finding::key).collect();
        Some(Fix {
            target,
            diff: diff(text, &fixed.text),
            dropped_value: value
                .filter(|value| value.contains('{') && fixed.stored_value().is_some_and(|new| new != *value)),
            patched: Patched { definition: fixed.text, remaining },
            edited: fixed.edited,
            defects: fixed.defects,
            extent: fixed.extent,
        })
    }

    pub fn add_to(&self, report: &mut ReviewReport) {
        let caveat = self.dropped_value.as_deref().map(messages::replaced_value);
        match self.target {
            FixTarget::Finding(index) => {
                let finding = &mut report.findings[index];
                finding.patch = Some(self.diff.clone());
                finding.patched = Some(self.patched.definition.clone());
                finding.fix =
                    caveat.iter().fold(finding.fix.clone(), |first, second| tr!("{first} {second}", first, second));
            }
            FixTarget::All => {
                report.patched = Some(self.patched.clone());
                report.notes.extend(caveat.map(Into::into));
            }
        }
    }
}

impl Reviewed {
    fn new(text: &str, review: &Review, report: ReviewReport, behavior: Behavior) -> Reviewed {
        let source = Source { lines: Statement::all(text) };
        let causes = review.entries.iter().flat_map(Entry::causes).filter(|cause| cause.class == CauseClass::Defect);
        let defects = causes.map(|cause| finding_key(cause.kind, cause.operation)).collect();
        Reviewed {
            text: text.to_owned(),
            lease: Lease::observe(review, &source),
            source,
            behavior,
            report,
            defects,
            extent: review.extent,
            edited: Vec::new(),
        }
    }

    /// Returns what the acquire stores for the owner, as the definition spells it.
    fn stored_value(&self) -> Option<String> {
        self.lease.as_ref()?.owner.clone()
    }

    fn failing_findings(&self) -> impl Iterator<Item = &Finding> {
        self.report.findings.iter().filter(|finding| self.report.fails(finding))
    }

    /// Applies one edit after another. Each is verified together with the earlier ones.
    fn without_all(mut self, review: &Review, reviewer: Reviewer<'_>) -> Reviewed {
        loop {
            let next = self
                .failing_findings()
                .filter(|finding| !self.edited.contains(&finding.key()))
                .find_map(|finding| self.without(finding, review, reviewer));
            let Some(edited) = next else { return self };
            self = edited;
        }
    }

    /// Returns the result of the smallest edit for `target` that passes, with the options of `review`.
    fn without(&self, target: &Finding, review: &Review, reviewer: Reviewer<'_>) -> Option<Reviewed> {
        let line_ending = if self.text.contains("\r\n") { "\r\n" } else { "\n" };
        let candidates = patch::candidates(&self.source, self.lease.as_ref()?, target);
        candidates.iter().find_map(|text| self.verify(&text.replace('\n', line_ending), target, review, reviewer))
    }

    fn verify(&self, text: &str, target: &Finding, review: &Review, reviewer: Reviewer<'_>) -> Option<Reviewed> {
        let request = ReviewRequest {
            subject: ReviewedLock::Definition { name: "patched.lock".to_owned(), text: text.to_owned() },
            ttl: Some(review.settings.ttl),
            patches: false,
            ..review.request.clone()
        };
        let mut runner = Runner::simulator(request.lock().ok()??, &request.overrides);
        runner.assumes_timeout = review.runner.assumes_timeout;
        let behavior = Behavior::observe(&runner, review.settings);
        if !behavior.keeps(&self.behavior, target) {
            return None;
        }
        let nested = reviewer(&request)?;
        let edited = Reviewed::new(text, &nested, assemble(&nested), behavior);
        let findings = &edited.report.findings;
        let has_target = edited.defects.contains(&target.key()) || findings.iter().any(|new| new.key() == target.key());
        let has_new_finding = findings.iter().any(|new| !self.has(new) && !self.has_masked(new, &edited));
        let idle = self.quote(&self.report.coverage.lines_not_run);
        let has_dead_line = edited.quote(&edited.report.coverage.lines_not_run).iter().any(|line| !idle.contains(line));
        let passes = edited.report.incomplete.is_empty() && !has_target && !has_new_finding && !has_dead_line;
        passes.then(|| Reviewed { edited: [self.edited.clone(), vec![target.key()]].concat(), ..edited })
    }

    /// Returns whether this lock has a finding too, in the same class or a worse one. Every lock has the inherent ones.
    fn has(&self, new: &Finding) -> bool {
        // Classes are ordered most severe first.
        let is_known = self.report.findings.iter().any(|old| old.key() == new.key() && old.class <= new.class);
        is_known || new.class == FindingClass::Inherent
    }

    /// Returns whether a finding of `edited` was only hidden by the mistake, as a lease that never ends hides the lack
    /// of a watchdog. It must be a warning that blames nothing which the edit wrote.
    fn has_masked(&self, new: &Finding, edited: &Reviewed) -> bool {
        // These cite a command, but blame what the client does with its result, which an edit has to keep.
        let blames_outcomes = matches!(
            (new.id, new.operation),
            (CauseKind::NoRollback | CauseKind::OwnKey, _) | (CauseKind::UnreportedLoss, Phase::Release)
        );
        let lacks_watchdog = !edited.source.lines.iter().any(|line| line.is_header && line.code.word(1) == "every");
        let blames_omission = blames_outcomes || (new.rule.is_none() && lacks_watchdog);
        let blames_old_lines = edited.quote(&new.lines).iter().all(|line| self.text.lines().any(|old| old == line));
        new.class == FindingClass::Warning && (blames_omission || (blames_old_lines && !new.lines.is_empty()))
    }

    fn quote(&self, numbers: &[u16]) -> Vec<String> {
        self.source.lines.iter().filter(|line| numbers.contains(&line.number)).map(Statement::to_string).collect()
    }
}

/// Returns the changes as a unified diff, without the file names.
fn diff(old: &str, new: &str) -> String {
    let old = with_unix_line_endings(old);
    let new = with_unix_line_endings(new);
    TextDiff::from_lines(&old, &new).unified_diff().context_radius(1).to_string()
}

fn with_unix_line_endings(text: &str) -> String {
    text.lines().map(|line| format!("{line}\n")).collect()
}
