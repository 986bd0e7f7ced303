//! An audit as a document: the verdict, then each lock family with its commands, measurements and findings.

use super::{AuditFinding, AuditReport, FamilyReport, LogSummary, Quantiles, Statistics, Status};
use crate::api::review::{FindingClass, write_timeline};
use crate::history::Phase;
use crate::i18n::Text;
use crate::tr;
use crate::view::document::{Document, Tone};

/// The length of the longest bar of a plot, in characters. It fits a phone.
const BAR_LENGTH: u64 = 24;

/// The number of other families that a report names.
const MAX_NAMED: usize = 5;

impl AuditReport {
    /// Builds the report. Unless `verbose` is set, it has no plots and no timelines.
    pub fn document(&self, verbose: bool) -> Document {
        let mut doc = Document::default();
        let [defects, warnings] = [FindingClass::Defect, FindingClass::Warning].map(|class| self.count(class));
        let families = self.families.len() as u64;
        let unexamined = self.families.iter().filter(|family| !family.unexamined.is_empty()).count() as u64;
        let totals = tr!("lock families: {families}, warnings: {warnings}", families, warnings);
        let totals = Text::join_clauses([totals].into_iter().chain(counts([(unexamined, tr!("not examined"))])));
        doc.title(match (defects, unexamined) {
            (0, 0) => Tone::Warning.text(tr!("No defect in this log ({totals})", totals)),
            (0, _) => Tone::Warning.text(tr!("Incomplete: no defect seen, but one may be possible ({totals})", totals)),
            _ => Tone::Error.text(tr!("Defects: {defects} ({totals})", defects, totals)),
        });
        doc.paragraph(self.log.description());
        for family in &self.families {
            doc.section(family.heading(), |doc| family.write(doc, verbose));
        }
        doc.gap();
        if !self.other_families.is_empty() {
            let names = list(&self.other_families);
            let text = tr!(
                "{names}. They are not released by their writer, or their values are read. If one is a lock, use `--key`.",
                names
            );
            doc.field(Tone::Muted.text(tr!("Not locks")), text);
        }
        doc.field(
            Tone::Muted.text(tr!("Not in a log")),
            tr!(
                "Replies, expiries, failovers, and whether data was damaged. A holder is taken to work until its release, \
                 so a pause looks like long work. One that is not seen again may have crashed or gone on working. No log \
                 shows that a lock is safe: use `--draft DIR` and `locklab review` to try it under faults."
            ),
        );
        doc
    }
}

/// Names the first few families.
pub(super) fn list(names: &[String]) -> Text {
    let more = (names.len() > MAX_NAMED).then(|| "...".to_owned());
    Text::list(names.iter().take(MAX_NAMED).map(|name| format!("`{name}`")).chain(more))
}

impl LogSummary {
    pub(super) fn description(&self) -> Text {
        let flaws = [
            (self.skipped_lines, tr!("unreadable lines")),
            (self.scripts_without_lines, tr!("scripts whose `[0 lua]` lines are missing")),
            (self.unknown_commands, tr!("unknown commands")),
            (self.backward_steps, tr!("steps back in time")),
            (self.forgotten_keys, tr!("keys forgotten early")),
        ];
        let size = tr!("Commands: {commands} in {duration}", commands = self.commands, duration = self.duration);
        Text::join_clauses([size].into_iter().chain(counts(flaws)))
    }
}

impl FamilyReport {
    fn heading(&self) -> Text {
        let mut name = Text::same(format!("`{}`", self.name));
        if self.database > 0 {
            name = tr!("{name} in database {database}", name, database = self.database);
        }
        if self.is_certain { name } else { tr!("{name} (probably a lock)", name) }
    }

    fn write(&self, doc: &mut Document, verbose: bool) {
        if self.is_doubtful {
            doc.paragraph(tr!(
                "The log shows no token, and no waiter that got a key after its release. These keys may be ordinary data, \
                 so all findings are warnings. If they are locks, name them with `--key`."
            ));
        }
        for (phase, commands) in &self.commands {
            let label = match phase {
                Phase::Acquire => tr!("Acquire"),
                Phase::Renew => tr!("Renew"),
                _ => tr!("Release"),
            };
            doc.field(Tone::Muted.text(label), Text::list(commands.iter().map(|command| format!("`{command}`"))));
        }
        for (label, text) in self.statistics.fields() {
            doc.field(Tone::Muted.text(label), text);
        }
        if let Some(plot) = self.statistics.plot().filter(|_| verbose) {
            doc.field_with(Tone::Muted.text(tr!("Hold time / TTL")), |doc| doc.figure(&plot));
        }
        doc.field_with(Tone::Warning.text(tr!("Not examined")), |doc| {
            self.unexamined.iter().for_each(|reason| doc.paragraph(reason));
        });
        for finding in &self.findings {
            let tone = if finding.class == FindingClass::Defect { Tone::Error } else { Tone::Warning };
            doc.details(tone.text(finding.heading()), true, |doc| finding.write(doc, verbose));
        }
    }
}

impl Statistics {
    fn fields(&self) -> Vec<(Text, Text)> {
        let ends = counts([
            (self.released, tr!("released in time")),
            (self.came_back, tr!("came back after expiry")),
            (self.overlaps, tr!("overlapped the next holder")),
            (self.foreign_changes, tr!("changed another's lock")),
            (self.expired_unreleased, tr!("expired unreleased")),
            (self.still_held, tr!("still held")),
            (self.resynchronized, tr!("left out as contradictory")),
        ]);
        let holds = tr!("{holds} ({ends})", holds = self.holds, ends = Text::join_clauses(ends));
        let refused = counts([(self.refused, tr!("refused attempts"))]);
        let ttl = match self.ttl {
            None => tr!("no TTL"),
            Some(Quantiles { minimum, maximum, .. }) if minimum == maximum => tr!("TTL {ttl}", ttl = minimum),
            Some(Quantiles { minimum, maximum, .. }) => tr!("TTL {minimum} to {maximum}", minimum, maximum),
        };
        let margin = match self.longest_overrun {
            Some(overrun) => Some(tr!("exceeded by up to {overrun}", overrun)),
            None => self.smallest_margin.map(|margin| tr!("smallest margin {margin}", margin)),
        };
        let open = self.longest_open.map(|age| tr!("oldest unreleased lock {age}", age));
        let times = |times: Option<Quantiles>| {
            let Quantiles { median, p99, maximum, .. } = times?;
            Some(tr!("median {median}, p99 {p99}, maximum {maximum}", median, p99, maximum))
        };
        let (count, late, failed) = (self.renewals, self.late_renewals, self.failed_renewals);
        let renewals =
            (count + failed > 0).then(|| tr!("{count} (late: {late}), failed: {failed}", count, late, failed));
        let fields = [
            (tr!("Times held"), Some(holds)),
            (tr!("Hold time"), times(self.hold_time)),
            (tr!("Wait time"), Some(Text::join_clauses(times(self.wait_time).into_iter().chain(refused)))),
            (tr!("Lease"), Some(Text::join_clauses([ttl].into_iter().chain(margin).chain(open)))),
            (tr!("Renewals"), renewals),
        ];
        fields.into_iter().filter_map(|(label, text)| Some((label, text?))).collect()
    }

    /// Draws the histogram of hold times, with a rule at the TTL.
    fn plot(&self) -> Option<String> {
        let (ttl, highest) = (self.ttl?.median, self.histogram.into_iter().max().filter(|count| *count > 0)?);
        let row = |(tenth, count): (usize, u64)| {
            let bar = "█".repeat((count * BAR_LENGTH).div_ceil(highest) as usize);
            match tenth {
                10 => format!("{:─<36}\n  >100% │{bar} {count}", format!("────────┼─ TTL {ttl} ")),
                _ => format!("{:>7} │{bar} {count}", format!("{}-{}%", tenth * 10, tenth * 10 + 10)),
            }
        };
        Some(self.histogram.into_iter().enumerate().map(row).collect::<Vec<_>>().join("\n"))
    }
}

impl AuditFinding {
    fn heading(&self) -> Text {
        let status = match self.status {
            Status::Certain => tr!("happened"),
            Status::Probable => tr!("probably happened"),
            Status::Possible => tr!("possible with these commands"),
        };
        tr!("{heading} ({status})", heading = self.class.label(self.id, self.operation, &self.id.title()), status)
    }

    fn write(&self, doc: &mut Document, verbose: bool) {
        doc.paragraph(&self.cause);
        if !self.lines.is_empty() {
            doc.field_with(Tone::Muted.text(tr!("Log lines")), |doc| doc.figure(&self.lines.join("\n")));
        }
        doc.field(Tone::Hint.text(tr!("Fix")), &self.fix);
        if let Some(history) = self.history.as_ref().filter(|_| verbose) {
            write_timeline(doc, history);
        }
    }
}

/// Returns `label: count` for each count that is not zero.
fn counts(counts: impl IntoIterator<Item = (u64, Text)>) -> impl Iterator<Item = Text> {
    counts.into_iter().filter(|(count, _)| *count > 0).map(|(count, label)| tr!("{label}: {text}", label, text = count))
}
