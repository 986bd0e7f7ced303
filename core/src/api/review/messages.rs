//! The wording of a review, which all output formats share.

use std::collections::{BTreeMap, BTreeSet};

use super::command::MAX_COMMANDS;
use super::{Fencing, Finding, FindingClass, Repeats, ReviewReport, ReviewVerdict, Settings, Thresholds, TrialStatus};
use crate::api::Error;
use crate::explain::CauseClass;
use crate::history::Environment;
use crate::i18n::Text;
use crate::time::Span;
use crate::tr;

/// The number of trial ids that a sentence lists before it says "and N more".
const MAX_LISTED: usize = 4;

impl ReviewReport {
    /// Returns the verdict in one line.
    pub fn headline(&self) -> Text {
        let count = self.findings.iter().filter(|finding| finding.is_new_defect()).count() as u64;
        let has_accepted = self.findings_of(FindingClass::Defect).any(|finding| finding.accepted);
        let verdict = match self.verdict {
            ReviewVerdict::Defects => tr!("{count} defect" | "{count} defects", count),
            ReviewVerdict::NoDefects if has_accepted => tr!("No new defects"),
            ReviewVerdict::NoDefects => tr!("No defects found"),
            ReviewVerdict::Incomplete => tr!("Incomplete review"),
        };
        tr!("{verdict}: {subject}", verdict, subject = self.subject)
    }

    /// Describes the workload and the servers.
    pub fn setup(&self) -> Text {
        let Settings { ttl, work, nodes, replicas } = self.settings;
        let count = self.trials.iter().filter(|trial| trial.status == TrialStatus::Checked).count() as u64;
        let mut parts = vec![tr!("TTL {ttl}, work {work}", ttl, work)];
        parts.extend((nodes > 1).then(|| tr!("{nodes} node" | "{nodes} nodes", nodes = u32::from(nodes))));
        parts.extend((replicas > 0).then(|| tr!("replicas: {count}", count = u32::from(replicas))));
        tr!(
            "{parts}. Trials: {count}, on {environment}.",
            parts = Text::join_clauses(parts),
            count,
            environment = self.environment.description()
        )
    }

    /// Returns the one-screen summary as headings with their items.
    pub fn summary(&self) -> Vec<(Text, Vec<Text>)> {
        let groups = self.findings.chunk_by(|left, right| left.group() == right.group());
        let lists = groups.map(|group| (group[0].group_heading(), group.iter().map(Finding::label).collect()));
        let conclusion = self.thresholds.iter().map(Thresholds::pause).chain([self.fencing.description()]);
        let mut sections = vec![(tr!("Why the review is incomplete"), self.incomplete.clone())];
        sections.extend(lists);
        sections.push((tr!("In short"), conclusion.chain(self.notes.iter().cloned()).collect()));
        sections.retain(|(_, items)| !items.is_empty());
        sections
    }

    /// Returns the sections that follow the findings: thresholds, fencing, and what was and was not tried.
    pub fn sections(&self) -> Vec<(Text, Vec<Text>)> {
        let corrupting: Vec<&str> =
            self.findings.iter().filter(|finding| finding.corrupts_data).map(|finding| finding.id.as_str()).collect();
        let mut fencing = vec![self.fencing.description()];
        if !corrupting.is_empty() {
            fencing.push(tr!("Findings that corrupted the data: {ids}.", ids = Text::list(corrupting)));
        }
        let mut sections = vec![
            (tr!("Thresholds"), self.thresholds.map(|limits| limits.describe(self.settings)).unwrap_or_default()),
            (tr!("Fencing"), fencing),
            (tr!("Tried"), self.tried()),
            (tr!("Not tried"), self.not_tried()),
        ];
        sections.retain(|(_, items)| !items.is_empty());
        sections
    }

    /// Lists the checked trials, whose ids are `place/name`, as `place: name, name`. Adjacent places with the same
    /// names share a line. Each search gets its own line.
    fn tried(&self) -> Vec<Text> {
        let checked = || self.trials.iter().filter(|trial| trial.status == TrialStatus::Checked);
        let ids: Vec<_> =
            checked().filter(|trial| trial.note.is_none()).filter_map(|trial| trial.id.split_once('/')).collect();
        let by_place = ids.chunk_by(|(place, _), (next_place, _)| place == next_place).map(|ids| {
            let (place, _) = ids[0];
            (place, Text::list(ids.iter().map(|(_, name)| name)))
        });
        let places: Vec<_> = by_place.collect();
        let rows = places.chunk_by(|(_, names), (_, next_names)| names == next_names).map(|row| {
            let (_, names) = &row[0];
            (Text::list(row.iter().map(|(place, _)| place)), names.clone())
        });
        let searches = checked().filter_map(|trial| Some((Text::same(&trial.id), trial.note.clone()?)));
        rows.chain(searches).map(|(places, names)| tr!("{places}: {names}", places, names)).collect()
    }

    fn not_tried(&self) -> Vec<Text> {
        let skipped = self.trials.iter().filter(|trial| trial.status != TrialStatus::Checked);
        let mut items = by_reason(skipped.filter_map(|trial| Some((trial.id.as_str(), trial.note.as_ref()?))));
        items.push(tr!(
            "Several faults in one run, more than two clients, reentrant and shared locking, server clock jumps, eviction, Sentinel and Cluster."
        ));
        if self.settings.nodes == 2 {
            items.push(tr!("A node that stays down: with two nodes, a quorum requires both."));
        }
        if self.settings.nodes > 2 {
            items.push(tr!("Faults on the nodes between the first and the last."));
            items.push(tr!(
                "A restart while the holder has only a bare majority, which takes two faults. See the scenario redlock/restart-without-persistence."
            ));
        }
        // An id such as `acquire-8@node-1/pause` has the command's position before the `@` or the `/`.
        let last_position = format!("-{MAX_COMMANDS}");
        if self.trials.iter().any(|trial| trial.id.split(['@', '/']).any(|part| part.ends_with(&last_position))) {
            items.push(tr!("Faults after the first {max} commands of an operation.", max = MAX_COMMANDS as u64));
        }
        if self.environment != Environment::Simulator {
            items.push(tr!(
                "Extending the lease by hand, faults during a connection's handshake, and races between the program's own threads."
            ));
        }
        items
    }
}

impl Finding {
    /// Returns the heading of the finding's [group](Finding::group).
    pub fn group_heading(&self) -> Text {
        match self.group() {
            CauseClass::Defect => tr!("Defects of this lock"),
            CauseClass::Usage => tr!("Limits that your settings can avoid"),
            CauseClass::Inherent => tr!("Limits inherent in any lease"),
        }
    }

    /// Returns the title with the id.
    pub fn label(&self) -> Text {
        let suffix = if self.accepted { tr!(" (accepted)") } else { Text::default() };
        tr!("{title} [{id}]{suffix}", title = self.title, id = self.id, suffix)
    }

    /// Returns the class, the title and the id.
    pub fn heading(&self) -> Text {
        match self.class {
            FindingClass::Defect => tr!("Defect: {label}", label = self.label()),
            FindingClass::Inherent if self.is_avoidable() => {
                tr!("Avoidable limit: {label}", label = self.label())
            }
            FindingClass::Inherent => tr!("Inherent limit: {label}", label = self.label()),
        }
    }

    /// Returns the root cause, the trigger, the violations and the fix, each with its label.
    pub fn details(&self) -> Vec<(Text, Text)> {
        let mut trigger = self.history.header.title.clone();
        if let Some(Repeats { seen, runs }) = self.repeats {
            trigger = tr!(
                "{trigger}; seen in {seen} of {runs} run" | "{trigger}; seen in {seen} of {runs} runs",
                runs,
                trigger,
                seen
            );
        }
        let violations = Text::join_clauses(self.properties.iter().map(|property| property.violation()));
        let details = [
            (tr!("Root cause"), self.cause.clone()),
            (tr!("Trigger"), trigger),
            (tr!("Violations"), violations),
            (tr!("Fix"), self.fix.clone()),
        ];
        details.into_iter().filter(|(_, detail)| !detail.english().is_empty()).collect()
    }
}

impl Fencing {
    fn description(self) -> Text {
        match self {
            Fencing::Needed => {
                tr!("The resource needs fencing or a version check: this lock issues no fencing tokens.")
            }
            Fencing::Provided => {
                tr!("This lock issues fencing tokens. The resource must check them, as it did in these trials.")
            }
            Fencing::Unreliable => {
                tr!("This lock's fencing tokens do not always increase, so the resource cannot rely on them.")
            }
            Fencing::NotShown => {
                tr!("This lock issues no fencing tokens. No trial showed that the resource needs them.")
            }
        }
    }
}

impl Thresholds {
    fn pause(&self) -> Text {
        match self.longest_pause {
            Some(Span::ZERO) => tr!("There is no margin for a pause: the work alone uses up the lease."),
            Some(pause) => tr!("The lease survives a pause of up to {pause}.", pause),
            None => {
                tr!("The lock does not expire, so it survives any pause.")
            }
        }
    }

    fn describe(&self, Settings { ttl, .. }: Settings) -> Vec<Text> {
        let mut items = vec![self.pause()];
        if let Some(lease) = self.lease {
            items.push(tr!("The server granted a lease of {lease} for a TTL of {ttl}.", lease, ttl));
            items.push(match self.renews {
                true => tr!("The lease is renewed, so the work can take longer than the TTL."),
                false => tr!("The work must take less than {lease}.", lease),
            });
        }
        items.extend(
            self.takeover.map(|time| tr!("After the holder crashed, the waiter got the lock in {time}.", time)),
        );
        items
    }
}

/// Returns one sentence per reason, with the ids of the trials that it applies to.
pub(super) fn by_reason<'a>(trials: impl Iterator<Item = (&'a str, &'a Text)>) -> Vec<Text> {
    let mut groups: BTreeMap<&Text, Vec<&str>> = BTreeMap::new();
    trials.for_each(|(id, reason)| groups.entry(reason).or_default().push(id));
    let sentence = |(reason, all): (&Text, Vec<&str>)| {
        let ids = Text::list(all.iter().take(MAX_LISTED));
        match all.len().saturating_sub(MAX_LISTED) as u64 {
            0 => tr!("{ids}: {reason}", ids, reason),
            more => tr!("{ids} and {more} more: {reason}", ids, more, reason),
        }
    };
    groups.into_iter().map(sentence).collect()
}

pub(super) fn search_extent(states: u64, is_complete: bool) -> Text {
    match is_complete {
        true => tr!("explored {states} state (complete)" | "explored {states} states (complete)", states),
        false => tr!(
            "stopped after {states} state; locklab explore can go further"
                | "stopped after {states} states; locklab explore can go further",
            states
        ),
    }
}

pub(super) fn unconfirmed(title: &Text, trial: &str, Repeats { seen, runs }: Repeats) -> Text {
    tr!(
        "Not confirmed: \"{title}\" appeared in {seen} of {runs} run of {trial}."
            | "Not confirmed: \"{title}\" appeared in {seen} of {runs} runs of {trial}.",
        runs,
        title,
        seen,
        trial
    )
}

pub(super) fn unused_acceptance(id: &str) -> Text {
    tr!("The accepted finding {id} did not occur.", id)
}

pub(super) fn only(filters: &[String]) -> Text {
    tr!("This report covers only {filters}.", filters = Text::list(filters))
}

pub(super) fn no_exclusion() -> Text {
    tr!("Even without a fault, two clients were in the critical section at the same time.")
}

pub(super) fn no_handover() -> Text {
    tr!("Even without a fault, two competing clients did not both get the lock.")
}

pub(super) fn stopped() -> Text {
    tr!("the review was stopped")
}

pub(super) fn ineffective_fault() -> Text {
    tr!("the fault had no effect in this run")
}

pub(super) fn event_limit() -> Text {
    tr!("the run reached the event limit; a client may be retrying without a delay")
}

pub(super) fn first_error(error: Error) -> Text {
    match error {
        Error::Invalid { message, .. } | Error::Server { message, .. } => message,
        Error::File(errors) => errors.diagnostics.into_iter().next().map(|first| first.message).unwrap_or_default(),
    }
}

pub(super) fn unknown_trial(filter: &str, ids: &[&str]) -> Error {
    let (places, names): (BTreeSet<&str>, BTreeSet<&str>) = ids.iter().filter_map(|id| id.split_once('/')).unzip();
    Error::new(tr!("this review has no trial \"{filter}\"", filter)).hint(tr!(
        "use WHERE, WHAT or WHERE/WHAT. WHERE: {places}. WHAT: {names}",
        places = Text::list(places),
        names = Text::list(names)
    ))
}

pub(super) fn out_of_range(option: &str, value: Span, min: Span, max: Span) -> Error {
    Error::new(tr!("{option} is out of range: {value}", option, value)).hint(tr!("use {min} to {max}", min, max))
}

pub(super) fn has_own_option(key: &str) -> Error {
    Error::new(tr!("a review cannot change {key} with --set", key)).hint(tr!("use --{key}", key))
}

pub(super) fn topology_requires_redis() -> Error {
    Error::new(tr!("--nodes and --replicas apply only to Redis locks"))
}

pub(super) fn nodes_with_replicas() -> Error {
    Error::new(tr!("the independent nodes of a quorum have no replicas")).hint(tr!("remove --replicas"))
}

pub(super) fn not_a_quorum_lock(lock: &str) -> Error {
    Error::new(tr!("lock {lock} uses only one node", lock))
        .hint(tr!("remove --nodes, or start a definition with `acquire, on a quorum:`"))
}

pub(super) fn program_not_supplied() -> Error {
    Error::new(tr!("a program can only be reviewed with locklab review --exec"))
}

pub(super) fn invalid_report(reason: Text) -> Error {
    Error::new(tr!("invalid review report: {reason}", reason)).hint(tr!("create one with locklab review --format json"))
}

pub(super) fn unsupported_version(version: u32) -> Error {
    invalid_report(tr!("unsupported format version {version}", version))
}
