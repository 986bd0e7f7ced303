//! One run told in full: verdict, timeline, cause, figures, and how to play it again.

use std::fmt::Write as _;

use anstyle::Style;
use locklab_core::check::{Property, TOTALS, Verdict};
use locklab_core::history::Place;
use locklab_core::i18n::{Language, Text};
use locklab_core::replay::Change;
use locklab_core::tr;
use locklab_core::view::{Highlight, scene, timeline};
use unicode_width::UnicodeWidthStr;

use super::{Voice, words};
use crate::output::subject::subject;
use crate::output::terminal::{self, ALARM, FAINT, FINE, STRONG};
use crate::runner::{Judged, Outcome, Played};

/// The page.
pub fn page(played: &Played, voice: Voice) -> String {
    let mut page = Page { voice, text: String::new() };
    page.opening(played);
    match &played.outcome {
        Outcome::NotApplicable { why, .. } => page.paragraph("", "", why),
        Outcome::Judged(judged) => {
            page.verdicts(judged);
            page.unstruck(judged);
            page.differences(judged);
            page.timeline(judged);
            page.cause(judged);
            page.figures(judged);
            page.lesson(played);
            page.again(judged);
        }
    }
    page.text
}

/// A page in the making.
struct Page {
    voice: Voice,
    text: String,
}

impl Page {
    /// The verdict, then what was played.
    fn opening(&mut self, played: &Played) {
        let (verdict, style) = words::verdict(played);
        let (verdict, expected) = (self.localize(&verdict), self.localize(&words::expected(played)));
        let _ = writeln!(self.text, "{style}{verdict}{expected}{style:#}");
        let subject = subject(&played.title, &played.scenario, &played.lock, self.voice.language);
        let _ = writeln!(self.text, "{subject}");
        if let Some(judged) = played.judged() {
            let question = judged.history.header.question.clone();
            self.paragraph("", "", &question);
            self.changes(judged);
            let place = &judged.history.header.played_on;
            if *place != Place::Simulator {
                let on = tr!(
                    "Played on {on}. Each client was a real process.",
                    "运行环境：{on}。每个客户端是一个真实的进程。",
                    on = place.words()
                );
                self.paragraph("", "", &on);
            }
        }
    }

    /// What differs from the scenario, whose title and question speak of the scenario as it was written.
    fn changes(&mut self, judged: &Judged) {
        let changes = judged.address.iter().flat_map(|address| &address.changes);
        let changes: Vec<String> = changes.map(Change::to_string).collect();
        if !changes.is_empty() {
            self.paragraph("", "", &Change::told(&Text::same(changes.join(", "))));
        }
    }

    /// The properties by verdict: what is broken with what it would have meant to keep it. Those that do not apply are not told.
    fn verdicts(&mut self, judged: &Judged) {
        self.text.push('\n');
        if let Some(data) = judged.report.data_summary(&judged.history) {
            self.labelled(&tr!("data", "后果"), STRONG, "", &tr!("{data}", "数据{data}", data));
        }
        self.broken(judged);
        self.with_verdict(judged, &tr!("unknown", "无法判定"), ALARM, |verdict| *verdict == Verdict::Unknown);
        self.with_verdict(judged, &tr!("held", "成立"), FINE, |verdict| *verdict == Verdict::Holds);
    }

    fn broken(&mut self, judged: &Judged) {
        let names: Vec<(Property, String)> =
            judged.report.broken().map(|property| (property, self.localize(&property.called()))).collect();
        let width = names.iter().map(|(_, name)| name.width()).max().unwrap_or(0) + 2;
        for (index, (property, name)) in names.iter().enumerate() {
            let label = if index == 0 { tr!("broken", "被破坏") } else { Text::default() };
            let lead = format!("{name}{}", " ".repeat(width - name.width()));
            self.labelled(&label, ALARM, &lead, &property.sentence());
        }
    }

    fn with_verdict(&mut self, judged: &Judged, label: &Text, style: Style, of: fn(&Verdict) -> bool) {
        if let Some(names) = words::properties(judged, of) {
            self.labelled(label, style, "", &names);
        }
    }

    /// The faults that did nothing: whoever reads only the verdict must not think that the lock withstood them.
    fn unstruck(&mut self, judged: &Judged) {
        for unstruck in &judged.report.unstruck {
            self.labelled(&tr!("unstruck", "未发生"), STRONG, "", &unstruck.why);
        }
    }

    /// What differs from what was expected.
    fn differences(&mut self, judged: &Judged) {
        for difference in judged.comparison.iter().flat_map(|comparison| &comparison.differences) {
            self.labelled(&tr!("differs", "差异"), ALARM, "", difference);
        }
    }

    fn timeline(&mut self, judged: &Judged) {
        let highlights = Highlight::of(&judged.report, &judged.history.header);
        let scene = scene(&judged.history, highlights);
        self.text.push('\n');
        for line in timeline(&scene, self.voice.language, self.voice.width).lines {
            for fragment in line.fragments {
                let style = terminal::style(fragment.style);
                let _ = write!(self.text, "{style}{}{style:#}", fragment.text);
            }
            self.text.push('\n');
        }
    }

    /// Why, as a chain of sentences.
    fn cause(&mut self, judged: &Judged) {
        if locklab_core::explain::explain(&judged.history, &judged.report).is_empty() {
            return;
        }
        self.heading(&tr!("Why", "原因"));
        for (number, sentence) in (1..).zip(&locklab_core::explain::explain(&judged.history, &judged.report)) {
            self.paragraph(&format!("{number:>3}. "), "     ", sentence);
        }
    }

    fn figures(&mut self, judged: &Judged) {
        let figures = words::figures(judged);
        if figures.is_empty() {
            return;
        }
        self.heading(&tr!("Figures", "指标"));
        let names = figures.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
        let values: Vec<String> = figures.iter().map(|(_, value)| self.localize(value)).collect();
        let widest = values.iter().map(|value| value.width()).max().unwrap_or(0).min(24);
        for ((name, _), value) in figures.iter().zip(&values) {
            let gap = " ".repeat(widest.saturating_sub(value.width()));
            let first = format!("  {name:<names$}  {value}{gap}  ");
            let indent = " ".repeat(first.width());
            let meaning =
                TOTALS.iter().find(|total| total.name == *name).map(|total| total.meaning()).unwrap_or_default();
            self.faint_paragraph(&first, &indent, &meaning);
        }
    }

    /// What to take home, where the run has come out as the scenario tells it; of another run only: what the scenario is there to teach.
    fn lesson(&mut self, played: &Played) {
        if !self.localize(&played.lesson).is_empty() {
            self.heading(&match played.as_expected() {
                Some(true) => tr!("Take home", "记住"),
                Some(false) | None => tr!("What this scenario is there to teach", "这个场景要说明的"),
            });
            self.paragraph("  ", "  ", &played.lesson);
        }
    }

    fn again(&mut self, judged: &Judged) {
        let Some(again) = &judged.again else { return };
        let words = self.localize(&tr!("Play it again", "重放"));
        let digest = match judged.is_exact {
            true => tr!(" (digest {digest})", "（摘要 {digest}）", digest = judged.history.digest().short()),
            // No two runs in real time are alike.
            false => Text::default(),
        };
        let digest = self.localize(&digest);
        // One word of a shell, however long: it is never broken into lines.
        let _ = writeln!(self.text, "\n{STRONG}{words}{STRONG:#}{FAINT}{digest}{FAINT:#}\n  {again}");
    }

    fn heading(&mut self, words: &Text) {
        let words = self.localize(words);
        let _ = writeln!(self.text, "\n{STRONG}{words}{STRONG:#}");
    }

    /// A label in a column of its own, and beside it what leads a paragraph, which keeps clear of both.
    fn labelled(&mut self, label: &Text, style: Style, lead: &str, words: &Text) {
        let label = self.localize(label);
        let column = match self.voice.language {
            Language::English => 9,
            Language::Chinese => 10,
        };
        let gap = " ".repeat(column_gap(column, &label));
        let rest = " ".repeat(column + lead.width());
        let body = self.wrapped(&format!("{label}{gap}{lead}"), &rest, words);
        let rest = body.strip_prefix(label.as_str()).unwrap_or(&body);
        let _ = writeln!(self.text, "{style}{label}{style:#}{rest}");
    }

    fn paragraph(&mut self, first: &str, rest: &str, words: &Text) {
        let body = self.wrapped(first, rest, words);
        if !body.is_empty() {
            let _ = writeln!(self.text, "{body}");
        }
    }

    fn faint_paragraph(&mut self, first: &str, rest: &str, words: &Text) {
        let body = self.wrapped(first, rest, words);
        let (head, tail) = body.split_at(first.len().min(body.len()));
        let _ = writeln!(self.text, "{head}{FAINT}{tail}{FAINT:#}");
    }

    fn wrapped(&self, first: &str, rest: &str, words: &Text) -> String {
        terminal::wrapped(first, rest, words.in_language(self.voice.language))
    }

    fn localize(&self, text: &Text) -> String {
        text.in_language(self.voice.language).to_owned()
    }
}

fn column_gap(column: usize, label: &str) -> usize {
    column.saturating_sub(label.width()).max(1)
}
