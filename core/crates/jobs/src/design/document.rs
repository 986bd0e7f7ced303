//! Lays out a design review as a document: the recommendation first, and then its evidence.
//!
//! A full document (`-v`, Markdown or HTML) has a section for each part. Otherwise the report must fit on one screen,
//! and each part is a labelled field, often with a brief form for when there is no room.
//!
//! In the tables, a row is a *condition* (no fault, the user's faults, or a standard failure mode), and a column is a
//! *system* (a lock with a guard and settings). `systems[0]` is the user's current system.

use locklab_checker::{Amount, RunVerdict};
use locklab_compare::design::Standard;
use locklab_compare::{CellResult, CellVerdict};
use locklab_history::time::Span;
use locklab_i18n::{Text, tr};
use locklab_scenario::DuplicateCost;
use locklab_view::document::{Document, Inline, Priority, Table, TextTone};

use super::wording::{is_damaged, list, paragraph};
use super::{DesignCell, DesignReport, ListSentence, RecommendationKind, SystemReport};
use crate::CheckedRun;

/// The number of sentences about margins that are shown when the screen has no room for all.
const BRIEF_MARGINS: usize = 2;

/// The word in a cell of the table.
type Label = (Text, TextTone);

impl DesignReport {
    /// Adds the report to `doc`.
    pub fn write(&self, doc: &mut Document) {
        let headline = self.tone().text(&self.recommendation.summary);
        doc.title(headline.clone());
        // Partial results would make a system look better than it is, so a stopped review shows only its headline.
        if self.stopped.is_some() {
            return;
        }
        doc.paragraph(paragraph(self.recommendation.reasons.clone()));
        doc.gap();
        self.write_system(doc);
        self.write_damage(doc);
        write_part(doc, tr!("Margins"), &statements(&self.margins), BRIEF_MARGINS);
        write_part(doc, tr!("Outages"), &self.outages, 1);
        self.write_alternatives(doc);
        write_part(doc, tr!("Still to do"), &statements(&self.duties), 1);
        self.write_limits(doc);
        doc.in_full(|doc| self.write_evidence(doc));
        doc.conclude(headline);
    }

    /// Returns every result, with a row for each condition and a column for each system that could run.
    pub fn table(&self) -> Table {
        let mut table = self.empty_table();
        for (row, cell) in self.systems[0].cells.iter().enumerate() {
            table.row_with_id(&cell.condition, &cell.title, self.labels(row).into_iter().map(inline));
        }
        table
    }

    /// Returns the colour of the headline. It is an error if no system is known to be safe under every fault.
    fn tone(&self) -> TextTone {
        let is_strictest =
            matches!(self.recommendation.standard, Some(Standard::AlwaysIntact | Standard::WorksWithoutFaults));
        match self.recommendation.action {
            _ if !is_strictest => TextTone::Error,
            RecommendationKind::Stay => TextTone::Success,
            _ => TextTone::Warning,
        }
    }

    fn write_system(&self, doc: &mut Document) {
        let fields = |doc: &mut Document| self.understood.iter().for_each(|(label, text)| doc.field(label, text));
        let heading = tr!("Your system: {title} (* = assumed)", title = self.title);
        if doc.is_full() {
            return doc.section(heading, |doc| {
                doc.paragraph(&self.question);
                fields(doc);
            });
        }
        doc.line(TextTone::Strong.text(heading));
        fields(doc);
        doc.gap();
    }

    fn write_damage(&self, doc: &mut Document) {
        let (heading, label) = match self.duplicate {
            DuplicateCost::CorruptsData if self.systems[0].has_half_done() => {
                (tr!("What damages the data"), tr!("Damage"))
            }
            DuplicateCost::CorruptsData => (tr!("What corrupts the data"), tr!("Corruption")),
            DuplicateCost::WastesWork => (tr!("What causes duplicate work"), tr!("Duplicates")),
        };
        let example = self.example.as_deref().filter(|run| shows_damage(run));
        let cause = example.and_then(|run| run.explanation.causes.first());
        let cause = cause.map(|cause| tr!("For example: {summary}", summary = cause.summary)).unwrap_or_default();
        if doc.is_full() {
            return doc.section(heading, |doc| {
                doc.paragraph(&self.damage.text);
                doc.paragraph(cause);
                example.into_iter().for_each(|run| doc.timeline(run.scene()));
            });
        }
        let full = paragraph([self.damage.text.clone(), cause]);
        doc.shortenable(Priority::Low, |doc| doc.field(&label, &self.damage.brief), |doc| doc.field(&label, full));
        // The timeline takes a third of the screen, so omit it if the current system passes anyway.
        if !self.systems[0].passes
            && let Some(run) = example
        {
            doc.timeline(run.scene());
        }
    }

    fn write_alternatives(&self, doc: &mut Document) {
        let notes = self.systems.iter().filter_map(SystemReport::note);
        if doc.is_full() {
            return doc.section(tr!("Alternatives"), |doc| {
                doc.table(self.difference_table(false));
                doc.paragraph(self.legend());
                doc.bullets(notes);
            });
        }
        let notes = paragraph(notes);
        let matrix = |doc: &mut Document| {
            doc.gap();
            doc.table(self.difference_table(true));
            doc.paragraph(&notes);
            doc.gap();
        };
        let summaries = list(self.systems[1..].iter().map(|system| self.summarize(system)));
        doc.shortenable(Priority::High, |doc| doc.field(tr!("Others"), summaries), matrix);
    }

    fn write_limits(&self, doc: &mut Document) {
        let label = tr!("Not modelled");
        if doc.is_full() {
            return doc.section(label, |doc| doc.bullets(&self.not_modelled));
        }
        let brief = list(self.not_modelled.iter().take(1).cloned());
        let full = list(self.not_modelled.clone());
        doc.shortenable(Priority::Low, |doc| doc.field(&label, brief), |doc| doc.field(&label, full));
    }

    /// Adds the collapsed parts: a run with a rejected write, every result, and the commands that replay them.
    fn write_evidence(&self, doc: &mut Document) {
        if let Some(run) =
            self.example.as_deref().filter(|run| !shows_damage(run) && run.report.metrics.rejected_writes > 0)
        {
            doc.details(tr!("A run in which the guard rejects a write"), false, |doc| doc.timeline(run.scene()));
        }
        doc.details(tr!("All results"), false, |doc| doc.table(self.table()));
        for system in self.columns() {
            doc.details(tr!("Runs of {name}, and how to replay them", name = system.name), false, |doc| {
                system.cells.iter().for_each(|cell| cell.write(doc));
            });
        }
    }

    /// Returns a table of the conditions under which the systems differ, followed by what each system costs to run.
    /// If `merges_rows` is set, conditions with the same outcomes share a row.
    fn difference_table(&self, merges_rows: bool) -> Table {
        let mut rows: Vec<(Vec<&DesignCell>, Vec<Label>)> = Vec::new();
        for (row, cell) in self.systems[0].cells.iter().enumerate() {
            let labels = self.labels(row);
            let is_same_for_all = outcomes(&labels).windows(2).all(|pair| pair[0] == pair[1]);
            if is_same_for_all {
                continue;
            }
            match rows.iter_mut().find(|(_, known)| merges_rows && outcomes(known) == outcomes(&labels)) {
                Some((cells, _)) => cells.push(cell),
                None => rows.push((vec![cell], labels)),
            }
        }
        let mut table = self.empty_table();
        for (cells, labels) in rows {
            let title = match cells.len() as u64 - 1 {
                0 => cells[0].title.clone(),
                count => tr!("{title} (+{count} more)", title = cells[0].title, count),
            };
            table.row(title, labels.into_iter().map(inline));
        }
        let passes = |system: &SystemReport| match system.passes {
            true => TextTone::Success.text(tr!("yes")),
            false => TextTone::Error.text(tr!("no")),
        };
        table.row(tr!("table row" => "passes"), self.columns().map(passes));
        table.row(tr!("lock servers"), self.columns().map(|system| system.servers.to_string()));
        let messages = |system: &SystemReport| {
            system.messages_per_acquisition.map_or("-".into(), |it| Inline::from(Amount::from(it)))
        };
        table.row(tr!("messages per acquisition"), self.columns().map(messages));
        table
    }

    /// Returns a table with only the column headings: the lock, the guard, and a line for each changed setting.
    fn empty_table(&self) -> Table {
        let mut table = Table::matrix();
        let lock = |(index, system): (usize, &SystemReport)| match index {
            0 => tr!("{lock} (now)", lock = system.lock),
            _ => Text::same(&system.lock),
        };
        table.header(Text::default(), self.columns().enumerate().map(lock));
        table.header(Text::default(), self.columns().map(|system| format!("+{}", system.guard)));
        let lines = self.columns().map(|system| system.settings.len()).max().unwrap_or(0);
        for line in 0..lines {
            table.header(Text::default(), self.columns().map(|it| it.settings.get(line).cloned().unwrap_or_default()));
        }
        table
    }

    fn columns(&self) -> impl Iterator<Item = &SystemReport> {
        self.systems.iter().filter(|system| system.unsupported.is_none())
    }

    fn labels(&self, row: usize) -> Vec<Label> {
        self.columns().map(|system| self.label(&system.cells[row].result)).collect()
    }

    /// If a duplicate only wastes work, damage is a mere warning, so a stuck lock takes precedence over it.
    fn label(&self, result: &CellResult) -> Label {
        let is_waste = self.duplicate == DuplicateCost::WastesWork;
        match &result.verdict {
            _ if is_waste && result.stuck > 0 => (CellVerdict::Stuck.title(), TextTone::Error),
            _ if is_waste && is_damaged(result, self.duplicate) => (tr!("duplicate"), TextTone::Warning),
            verdict @ CellVerdict::Safe => (verdict.title(), TextTone::Success),
            verdict @ (CellVerdict::Corrupted | CellVerdict::HalfDone | CellVerdict::Stuck) => {
                (verdict.title(), TextTone::Error)
            }
            verdict @ CellVerdict::NotApplicable { .. } => (verdict.title(), TextTone::Muted),
            verdict => (verdict.title(), TextTone::Warning),
        }
    }

    fn legend(&self) -> Text {
        let damage = match self.duplicate {
            DuplicateCost::CorruptsData => tr!("unsafe: data is corrupted."),
            DuplicateCost::WastesWork => tr!("duplicate: work is done twice."),
        };
        let half_done = if self.columns().any(SystemReport::has_half_done) {
            tr!("half done: an operation has only some of its effects.")
        } else {
            Text::default()
        };
        let rest = tr!(
            "outage: a client cannot work, but the data is intact. stuck: the lock stays blocked after the fault. n/a: \
             the fault cannot occur. Only the rows that differ are shown. Servers include Sentinels, and messages \
             those of the clients that wait in your scenario."
        );
        paragraph([tr!("Each column is a lock and, after the +, the guard at the resource."), damage, half_done, rest])
    }

    /// Sums up a system and its cost in a few words.
    fn summarize(&self, system: &SystemReport) -> Text {
        let name = &system.name;
        let is_damaged = |cell: &&DesignCell| is_damaged(&cell.result, self.duplicate);
        let modes = system.cells.iter().filter(|cell| cell.is_failure_mode && cell.result.runs > 0);
        let (count, total) = (modes.clone().filter(is_damaged).count() as u64, modes.count() as u64);
        // The first condition is "no fault". A system that cannot run has no cells.
        let result = match system.cells.first() {
            None => return tr!("{name} cannot run", name),
            Some(_) if system.passes => tr!("passes"),
            Some(no_fault) if is_damaged(&no_fault) || no_fault.result.half_done > 0 => tr!("fails without a fault"),
            Some(_) if system.cells.iter().any(|cell| cell.result.stuck > 0) => tr!("can stay stuck"),
            Some(_) if count > 0 => tr!("unsafe in {count} of {total} modes", count, total),
            Some(_) if system.has_half_done() => tr!("can leave an operation half done"),
            Some(_) => tr!("not shown to pass"),
        };
        let count = system.servers as u64;
        tr!("{name}: {result}, {count} server" | "{name}: {result}, {count} servers", count, name, result)
    }
}

impl SystemReport {
    fn has_half_done(&self) -> bool {
        self.cells.iter().any(|cell| cell.result.half_done > 0)
    }

    /// Says why the system has no column, which faults of the file do not apply to it, or that it moves the data.
    fn note(&self) -> Option<Text> {
        let name = &self.name;
        match (&self.unsupported, &self.inapplicable_faults[..]) {
            (Some(reason), _) => Some(tr!("{name} cannot run: {reason}.", name, reason)),
            (None, []) if self.moves_data => {
                Some(tr!("{name} leaves the data on a server of its own, whose failures are not modelled.", name))
            }
            (None, []) => None,
            (None, faults) => Some(tr!("Does not apply to {name}: {faults}.", name, faults = list(faults.to_vec()))),
        }
    }
}

impl DesignCell {
    fn write(&self, doc: &mut Document) {
        doc.field_with(&self.title, |doc| {
            doc.paragraph(self.result.summary());
            let shows_wait = self.result.longest_wait > Span::ZERO && self.result.corrupted == 0;
            let wait = self.result.longest_wait;
            doc.paragraph(if shows_wait { tr!("Longest wait for the lock: {wait}", wait) } else { Text::default() });
            self.replay_code.iter().for_each(|code| doc.command(&format!("locklab replay {code}")));
        });
    }
}

/// Adds one part of the report. In a full document, this is a section with a bullet for each statement. Otherwise it is
/// a field, which is cut to its first `brief` statements if the screen has no room for all.
fn write_part(doc: &mut Document, label: Text, statements: &[ListSentence], brief: usize) {
    if doc.is_full() {
        return doc.section(label, |doc| doc.bullets(statements.iter().map(|statement| &statement.text)));
    }
    let first = |count: usize| paragraph(statements.iter().take(count).map(|statement| statement.brief.clone()));
    doc.shortenable(Priority::Low, |doc| doc.field(&label, first(brief)), |doc| doc.field(&label, first(usize::MAX)));
}

fn shows_damage(run: &CheckedRun) -> bool {
    matches!(run.report.run_verdict, RunVerdict::DataCorrupted | RunVerdict::HalfDone)
}

fn statements(texts: &[Text]) -> Vec<ListSentence> {
    texts.iter().cloned().map(ListSentence::from).collect()
}

/// Returns the labels in a form for comparison, in which "ok" and "n/a" are both `None` and so count as equal.
fn outcomes(labels: &[Label]) -> Vec<Option<&Text>> {
    labels.iter().map(|(text, tone)| (!matches!(tone, TextTone::Success | TextTone::Muted)).then_some(text)).collect()
}

fn inline((text, tone): Label) -> Inline {
    tone.text(text)
}
