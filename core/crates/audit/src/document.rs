//! An audit as a document: the verdict, then each lock [family](crate::family::Family) with its commands, measurements
//! and findings.
//!
//! The short report has to fit on one terminal screen.

use locklab_explain::CauseKind;
use locklab_history::Phase;
use locklab_i18n::{Text, tr};
use locklab_lock_review::{FindingClass, write_timeline};
use locklab_view::document::{
    Bucket, Document, Extent, FindingHeading, Histogram, Inline, Medium, Priority, Remark, TextTone,
};

use super::clock::{date_and_time, time_of_day};
use super::durations::Quantiles;
use super::excerpt::LogLine;
use super::finding::{AuditFinding, Certainty};
use super::report::{AuditReport, AuditVerdict, FamilyReport, LogSummary, NotUnderstood};
use super::statistics::{BUCKETS_PER_TTL, HoldTime, Longest, Margin, Statistics};

/// The share of the TTL that one bar of a plot covers.
const PERCENT_PER_BUCKET: usize = 100 / BUCKETS_PER_TTL;

/// The number of names that a list shows before `...`.
const MAX_NAMED: usize = 5;

/// The number of locks for which the short report says why they were not understood.
const MAX_NOT_UNDERSTOOD: usize = 3;

/// The limit on families, findings and "Not examined" reasons in the short report. Each takes about two lines.
const MAX_SCREEN_ITEMS: usize = 8;

impl AuditReport {
    /// Builds the report. Only the full one has plots and timelines.
    pub fn document(&self, extent: Extent) -> Document {
        let mut doc = Document::new(extent);
        doc.title(self.headline());
        let size = self.log.description();
        let with_totals = TextTone::Muted.text(tr!("{text} ({totals})", text = size, totals = self.totals()));
        doc.paragraph(Inline::from(size).or_on_web(with_totals));
        let count = if doc.is_full() { self.families.len() } else { self.families_on_screen() };
        let (first, others) = self.families.split_at(count);
        let (omitted, with_findings): (Vec<_>, Vec<_>) = others
            .iter()
            .partition(|family| !family.has_unknown_clients && family.findings.iter().all(|finding| finding.accepted));
        for family in first.iter().chain(with_findings) {
            doc.section(family.heading(), |doc| family.write(doc));
        }
        doc.gap();
        doc.only(Medium::Web, |doc| doc.heading(tr!("Scope of this audit")));
        let limit = if doc.is_full() { usize::MAX } else { MAX_NOT_UNDERSTOOD };
        doc.field_with(TextTone::Warning.text(tr!("Not understood")), |doc| {
            for lock in self.not_understood.iter().take(limit) {
                doc.paragraph(lock.description());
            }
        });
        doc.field_with(TextTone::Warning.text(tr!("Gaps")), |doc| {
            self.incomplete.iter().for_each(|reason| doc.paragraph(reason));
        });
        for note in &self.notes {
            doc.field(TextTone::Muted.text(tr!("Note")), note);
        }
        if !omitted.is_empty() {
            let names: Vec<String> = omitted.iter().map(|family| family.name.clone()).collect();
            let text = tr!(
                "{count} more family: {names}" | "{count} more families: {names}",
                count = names.len() as u64,
                names = list_names(&names)
            );
            doc.field(TextTone::Muted.text(tr!("Not shown")), text);
        }
        if !self.other_families.is_empty() {
            let names = list_names(&self.other_families);
            let text = if self.log.socket_commands > 0 {
                tr!("{names}. They look like data, but a Unix socket hides whether their writer releases them.", names)
            } else {
                tr!("{names}. They are not released by their writer, or their values are read.", names)
            };
            doc.field(TextTone::Muted.text(tr!("Not locks")), Remark::new(text, tr!("If one is a lock, use `--key`.")));
        }
        let limits = tr!(
            "Replies, expiries, failovers, and whether data was damaged. A holder is taken to work until its release, \
             so a pause looks like long work. One that is not seen again may have crashed or gone on working. No log \
             shows that a lock is safe"
        );
        let advice =
            Inline::from(tr!("{limits}: use `--draft DIR` and `locklab review` to try it under faults.", limits))
                .or_on_web(tr!("{limits}: a review tries it under faults.", limits));
        doc.field(TextTone::Muted.text(tr!("Not in a log")), advice);
        doc.conclude(self.conclusion());
        doc
    }

    /// Returns how many of the first families the short report lists even if they have no finding.
    fn families_on_screen(&self) -> usize {
        let mut items = 0;
        let fitting = self.families.iter().take_while(|family| {
            items += 1 + family.findings.len() + family.unexamined.len();
            items <= MAX_SCREEN_ITEMS
        });
        fitting.count().max(1).min(self.families.len())
    }

    /// Returns the headline, followed by the first finding that the log itself shows.
    fn conclusion(&self) -> Inline {
        for family in &self.families {
            if let Some(finding) =
                family.findings.iter().find(|finding| finding.status != Certainty::Possible && !finding.accepted)
            {
                let seen = tr!(
                    ". In `{name}`: {title} ({status})",
                    name = family.name,
                    title = finding.title(),
                    status = finding.status.description()
                );
                return self.headline() + TextTone::Warning.text(seen);
            }
        }
        self.headline()
    }

    fn headline(&self) -> Inline {
        let defects = self.count(FindingClass::Defect);
        let totals = self.totals();
        let has_overlaps = self.sum(|family| family.statistics.overlaps) > 0;
        let text = match self.verdict {
            AuditVerdict::Defects => {
                let sentence = tr!("The audit found {defects} defect" | "The audit found {defects} defects", defects);
                let counts = tr!("Defects: {defects} ({totals})", defects, totals);
                return Inline::from(counts).or_on_web(sentence).with_tone(TextTone::Error);
            }
            AuditVerdict::NotUnderstood => tr!("No verdict: a lock was not understood"),
            AuditVerdict::UnknownClients => tr!("No verdict: the log cannot tell the clients apart"),
            AuditVerdict::Incomplete if has_overlaps => {
                tr!("Incomplete: holders overlapped, and a defect may be hidden")
            }
            AuditVerdict::Incomplete => tr!("Incomplete: no defect seen, but one may be possible"),
            AuditVerdict::NoDefect if has_overlaps => tr!("Holders overlapped"),
            AuditVerdict::NoDefect if self.accepted_count() > 0 => tr!("No new defect seen"),
            AuditVerdict::NoDefect => tr!("No defect in this log"),
        };
        Inline::from(tr!("{text} ({totals})", text, totals)).or_on_web(text).with_tone(TextTone::Warning)
    }

    fn totals(&self) -> Text {
        let warnings = self.count(FindingClass::Warning);
        let not_understood = self.not_understood.len() as u64;
        let families = self.families.len() as u64 + not_understood;
        clauses([
            nonzero(tr!("overlaps"), self.sum(|family| family.statistics.overlaps)),
            Some(tr!("lock families: {families}, warnings: {warnings}", families, warnings)),
            nonzero(tr!("accepted"), self.accepted_count()),
            nonzero(tr!("expired unreleased"), self.sum(|family| family.statistics.expired_unreleased)),
            nonzero(tr!("not understood"), not_understood),
            nonzero(tr!("not examined"), self.sum(|family| u64::from(!family.unexamined.is_empty()))),
        ])
    }

    fn accepted_count(&self) -> u64 {
        self.sum(|family| family.findings.iter().filter(|finding| finding.accepted).count() as u64)
    }

    fn sum(&self, figure: impl Fn(&FamilyReport) -> u64) -> u64 {
        self.families.iter().map(figure).sum()
    }
}

impl NotUnderstood {
    fn description(&self) -> Text {
        let text = tr!("`{name}` has no figures. {reason}", name = self.name, reason = self.reason);
        if self.commands.is_empty() {
            return text;
        }
        tr!("{text} Commands: {names}.", text, names = list_names(&self.commands))
    }
}

/// Names the first few families or commands.
pub(super) fn list_names(names: &[String]) -> Text {
    let mut shown: Vec<String> = names.iter().take(MAX_NAMED).map(|name| format!("`{name}`")).collect();
    if names.len() > MAX_NAMED {
        shown.push("...".to_owned());
    }
    Text::list(shown)
}

impl LogSummary {
    /// Returns the size of the log, and each flaw that it has.
    pub(super) fn description(&self) -> Text {
        clauses([
            Some(tr!("Commands: {commands} in {duration}", commands = self.commands, duration = self.duration)),
            self.start.map(|start| tr!("from {time}", time = date_and_time(start))),
            nonzero(tr!("unreadable lines"), self.skipped_lines),
            nonzero(tr!("scripts whose `[0 lua]` lines are missing"), self.scripts_without_lines),
            nonzero(tr!("scripts whose call is missing"), self.scripts_without_calls),
            nonzero(tr!("on a Unix socket"), self.socket_commands),
            nonzero(tr!("unknown commands"), self.unknown_commands),
            nonzero(tr!("steps back in time"), self.backward_steps),
            nonzero(tr!("keys forgotten early"), self.forgotten_keys),
        ])
    }
}

impl FamilyReport {
    fn heading(&self) -> Text {
        let mut name = Text::same(format!("`{}`", self.name));
        if self.database > 0 {
            name = tr!("{name} in database {database}", name, database = self.database);
        }
        if self.evidence.is_certain() { name } else { tr!("{name} (probably a lock)", name) }
    }

    fn write(&self, doc: &mut Document) {
        if self.has_unknown_clients {
            doc.paragraph(tr!(
                "The log cannot tell the clients apart: they share the address of a Unix socket, and some commands \
                 have no owner token. Defects may be missing. Capture the same traffic over TCP."
            ));
        }
        if self.evidence.is_doubtful() {
            let hint = tr!("If they are locks, name them with `--key`.");
            let short = Remark::new(tr!("These keys may be ordinary data."), hint.clone());
            let full = tr!(
                "The log does not show clients taking turns. These keys may be ordinary data, so all findings are \
                 warnings."
            );
            // On a Unix socket, clients may well have taken turns.
            let full = if self.has_unknown_clients { short.clone() } else { Remark::new(full, hint) };
            doc.shortenable(Priority::Low, |doc| doc.paragraph(short), |doc| doc.paragraph(full));
        }
        doc.if_room(Priority::Low, |doc| self.write_measurements(doc));
        self.write_unexamined(doc);
        for finding in &self.findings {
            let tone = if finding.class == FindingClass::Defect && !finding.accepted {
                TextTone::Error
            } else {
                TextTone::Warning
            };
            let heading = finding.heading(tone);
            let write = |doc: &mut Document| {
                doc.finding(heading.clone(), true, |doc| finding.write(doc));
                doc.gap();
            };
            if finding.accepted {
                doc.shortenable(Priority::Low, |doc| doc.paragraph(heading.title.clone()), write);
            } else {
                write(doc);
            }
        }
    }

    fn write_unexamined(&self, doc: &mut Document) {
        if self.unexamined.is_empty() {
            return;
        }
        let label = TextTone::Warning.text(tr!("Not examined"));
        doc.shortenable(
            Priority::Low,
            |doc| doc.field(label.clone(), tr!("Whether the commands allow other defects. `-v` says why.")),
            |doc| {
                doc.field_with(label.clone(), |doc| {
                    self.unexamined.iter().for_each(|reason| doc.paragraph(reason.clone()))
                })
            },
        );
    }

    fn write_measurements(&self, doc: &mut Document) {
        for (phase, commands) in &self.commands {
            let label = match phase {
                Phase::Acquire => tr!("Acquire"),
                Phase::Renew => tr!("Renew"),
                Phase::Release | Phase::Check | Phase::Resource => tr!("Release"),
            };
            doc.field(TextTone::Muted.text(label), Text::list(commands.iter().map(|command| format!("`{command}`"))));
        }
        self.statistics.write(doc);
        if let Some(plot) = self.statistics.plot() {
            doc.in_full(|doc| doc.field_with(TextTone::Muted.text(tr!("Hold time / TTL")), |doc| doc.histogram(plot)));
        }
    }
}

impl Statistics {
    fn write(&self, doc: &mut Document) {
        doc.field(TextTone::Muted.text(tr!("Times held")), self.describe_holds());
        doc.field(TextTone::Muted.text(tr!("Hold time")), self.hold_time.description());
        if self.wait_time.is_some() || self.refused > 0 {
            let times = self.wait_time.map_or_else(|| tr!("the longest wait is unknown"), describe_times);
            let waits = clauses([Some(times), nonzero(tr!("refused attempts"), self.refused)]);
            doc.field(TextTone::Muted.text(tr!("Wait time")), waits);
        }
        doc.field(TextTone::Muted.text(tr!("Lease")), self.describe_lease());
        if self.renewals + self.failed_renewals > 0 {
            let renewals = tr!(
                "{count} (late: {late}), failed: {failed}",
                count = self.renewals,
                late = self.late_renewals,
                failed = self.failed_renewals
            );
            doc.field(TextTone::Muted.text(tr!("Renewals")), renewals);
        }
    }

    /// Returns the number of holds, and how they ended.
    fn describe_holds(&self) -> Text {
        let ends = clauses([
            nonzero(tr!("begun before the log"), self.begun_earlier),
            nonzero(tr!("released in time"), self.released),
            nonzero(tr!("came back after expiry"), self.came_back),
            nonzero(tr!("overlapped the next holder"), self.overlaps),
            nonzero(tr!("changed another's lock"), self.foreign_changes),
            nonzero(tr!("expired unreleased"), self.expired_unreleased),
            nonzero(tr!("still held"), self.still_held),
            nonzero(tr!("left out as contradictory"), self.resynchronized),
        ]);
        if ends.english().is_empty() {
            return Text::same(self.holds.to_string());
        }
        tr!("{holds} ({ends})", holds = self.holds, ends)
    }

    /// Returns the TTL, and how close the holders came to it.
    fn describe_lease(&self) -> Text {
        let ttl = match self.ttl {
            None => tr!("no TTL"),
            Some(Quantiles { minimum, maximum, .. }) if minimum == maximum => tr!("TTL {ttl}", ttl = minimum),
            Some(Quantiles { minimum, maximum, .. }) => tr!("TTL {minimum} to {maximum}", minimum, maximum),
        };
        let margin = match self.margin {
            Margin::Exceeded(overrun) if self.unordered_releases > 0 => {
                Some(tr!("exceeded by at least {overrun}", overrun))
            }
            Margin::Exceeded(overrun) => Some(tr!("exceeded by {overrun}", overrun)),
            Margin::Left(margin) => Some(tr!("smallest margin {margin}", margin)),
            Margin::Unknown => self.ttl.map(|_| tr!("margin unknown")),
        };
        let open = self.longest_open.map(|age| tr!("oldest unreleased lock {age}", age));
        clauses([Some(ttl), margin, open])
    }

    /// Draws the histogram of hold times, with a line at the TTL. `None` if the longest holds are unknown.
    fn plot(&self) -> Option<Histogram> {
        if self.margin == Margin::Unknown {
            return None;
        }
        let ttl = self.ttl?.median;
        let mut within = Vec::new();
        for (index, count) in self.histogram.into_iter().take(BUCKETS_PER_TTL).enumerate() {
            let label = format!("{}-{}%", index * PERCENT_PER_BUCKET, (index + 1) * PERCENT_PER_BUCKET);
            within.push(Bucket { label, count });
        }
        let beyond = Bucket { label: ">100%".to_owned(), count: self.histogram[BUCKETS_PER_TTL] };
        let has_holds = self.histogram.iter().any(|count| *count > 0);
        has_holds.then(|| Histogram { within, limit: format!("TTL {ttl}"), beyond })
    }
}

impl HoldTime {
    fn description(self) -> Text {
        let maximum = match self.maximum {
            Longest::Exactly(time) => tr!("maximum {time}", time),
            Longest::AtLeast(time) => tr!("maximum at least {time}", time),
            Longest::Unknown => tr!("the longest hold is unknown"),
        };
        let median = self.median.map(|time| tr!("median {time}", time));
        clauses([median, self.p99.map(|time| tr!("p99 {time}", time)), Some(maximum)])
    }
}

impl Certainty {
    fn description(self) -> Text {
        match self {
            Certainty::Certain => tr!("happened"),
            Certainty::Probable => tr!("probably happened"),
            Certainty::Possible => tr!("possible with these commands"),
        }
    }
}

impl AuditFinding {
    fn title(&self) -> Text {
        // Use neutral titles: the usual ones blame a crash or an operator, which a log may not show.
        let is_ambiguous = self.class == FindingClass::Warning && self.status == Certainty::Probable;
        match self.id {
            CauseKind::Abandoned => tr!("A lease ran out unreleased"),
            CauseKind::Operator if is_ambiguous => tr!("A lease was ended without its token"),
            _ => self.id.title(),
        }
    }

    fn heading(&self, tone: TextTone) -> FindingHeading {
        let status = clauses([Some(self.status.description()), self.accepted.then(|| tr!("accepted"))]);
        let line =
            tr!("{heading} ({status})", heading = self.class.label(self.id, self.operation, &self.title()), status);
        let tags = vec![tone.text(self.class.title()), status.into()];
        FindingHeading { key: self.key(), title: tone.text(line).or_on_web(self.title()), tags }
    }

    /// Writes the time and line at which the finding's example begins, and the address of its first client.
    fn write_origin(&self, doc: &mut Document) {
        let Some(first) = self.lines.first() else { return };
        let address =
            self.lines.iter().filter(|line| line.client == first.client).find_map(|line| line.address.as_ref());
        let origin = clauses([
            Some(tr!("{time}, line {number}", time = first.time, number = first.number)),
            address.map(|address| tr!("client `{address}`", address = address.as_str())),
        ]);
        doc.field(TextTone::Muted.text(tr!("Began")), origin);
    }

    fn write(&self, doc: &mut Document) {
        doc.paragraph(&self.cause);
        if self.status != Certainty::Possible {
            self.write_origin(doc);
        }
        // If a client repeats a command, such as a renewal, the short report shows only the last repetition.
        let runs = self
            .lines
            .chunk_by(|line, next| !doc.is_full() && line.client == next.client && line.command == next.command);
        let lines: Vec<&LogLine> = runs.filter_map(<[LogLine]>::last).collect();
        if !lines.is_empty() {
            doc.field_with(TextTone::Muted.text(tr!("Log lines")), |doc| doc.figure(&excerpt(&lines)));
        }
        doc.field(TextTone::Hint.text(tr!("Fix")), &self.fix);
        doc.only(Medium::Web, |doc| {
            doc.field(TextTone::Muted.text(tr!("Id")), TextTone::Muted.text(format!("`{}`", self.key())));
            self.simulation.iter().for_each(|history| write_timeline(doc, history, &self.commands));
        });
        if let Some(history) = &self.history {
            doc.in_full(|doc| write_timeline(doc, history, &self.commands));
        }
    }
}

/// Lays out log lines in columns.
fn excerpt(lines: &[&LogLine]) -> String {
    let number_width = lines.iter().map(|line| line.number.to_string().len()).max().unwrap_or(0);
    let address_width = lines.iter().filter_map(|line| line.address.as_ref()).map(String::len).max().unwrap_or(0);
    let mut rows = Vec::new();
    for LogLine { number, at, client, address, command, .. } in lines {
        let time = time_of_day(*at);
        let address = address.as_deref().unwrap_or("lua");
        rows.push(format!("{number:>number_width$}: {time} {address:<address_width$} {client}  {command}"));
    }
    rows.join("\n")
}

fn describe_times(times: Quantiles) -> Text {
    let Quantiles { median, p99, maximum, .. } = times;
    tr!("median {median}, p99 {p99}, maximum {maximum}", median, p99, maximum)
}

/// Returns `label: count`, unless the count is zero.
fn nonzero(label: Text, count: u64) -> Option<Text> {
    if count > 0 { Some(tr!("{label}: {text}", label, text = count)) } else { None }
}

/// Joins the clauses that are present.
fn clauses(parts: impl IntoIterator<Item = Option<Text>>) -> Text {
    Text::join_clauses(parts.into_iter().flatten())
}
