//! Writes a document as GitHub-flavored Markdown.

use locklab_i18n::{Language, Localize, tr};

use super::figure::Figure;
use super::inline::{Span, map_code_spans};
use super::table::Grid;
use super::{Block, Document, FindingHeading, Inline, Item, ListKind, Medium, Table, TextTone};
use crate::markup;

/// The width of a timeline, in characters.
const TIMELINE_WIDTH: usize = 110;

/// The width, in characters, above which a table is split.
const TABLE_WIDTH: usize = 180;

impl Document {
    /// Renders the document as Markdown.
    pub fn markdown(&self, language: Language) -> String {
        let blocks: Vec<String> = self.blocks.iter().filter_map(|block| render(block, language)).collect();
        blocks.join("\n")
    }
}

/// Returns the lines of a block, each with its newline.
fn render(block: &Block, language: Language) -> Option<String> {
    let plain = |text: &Inline| escape(&text.plain(language));
    Some(match block {
        Block::Title(text) => format!("# {}\n", plain(text)),
        Block::Heading(text) => format!("## {}\n", plain(text)),
        Block::Details { heading, body, is_open: false } => {
            let summary = without_references(&heading.plain(language), markup::escape);
            format!("<details>\n<summary>{summary}</summary>\n\n{}\n</details>\n", body.markdown(language))
        }
        Block::Section { heading, body }
        | Block::Details { heading, body, .. }
        | Block::Finding { heading: FindingHeading { title: heading, .. }, body, .. } => {
            format!("## {}\n\n{}", plain(heading), body.markdown(language))
        }
        Block::Paragraph(text) | Block::Line(text) => inline(text, language) + "\n",
        Block::List { kind, items } => items.iter().map(|entry| item(*kind, entry, language)).collect(),
        Block::Table(content) => table(content, language),
        Block::Code(text) => fenced("text", text),
        Block::Figure(figure @ Figure::Diff(_)) => fenced("diff", &figure.text(language)),
        Block::Figure(figure) => fenced("text", &figure.text(language)),
        Block::Ladder(ladder) => fenced("text", ladder.text(language, TIMELINE_WIDTH).to_string().trim_end()),
        Block::Command(command) => fenced("sh", command),
        Block::Timeline(run) | Block::Player(run) => {
            fenced("text", run.table().text(language, TIMELINE_WIDTH).to_string().trim_end())
        }
        Block::Shortenable { full, .. } => full.markdown(language),
        Block::Only(Medium::CommandLine, body) => body.markdown(language),
        Block::Only(Medium::Web, _) | Block::Picture(_) | Block::Moment(..) | Block::Anchor(_) | Block::Gap => {
            return None;
        }
    })
}

fn item(kind: ListKind, Item { label, body }: &Item, language: Language) -> String {
    let marker = if kind == ListKind::Steps { "1. " } else { "- " };
    let mut text = body.markdown(language);
    if matches!(kind, ListKind::Fields { .. }) {
        let label = tr!("**{label}**: ", label = escape(&label.plain(language))).localize(language);
        text = match body.blocks.first() {
            Some(Block::Paragraph(_)) => label + &text,
            _ => format!("{}\n{text}", label.trim_end()),
        };
    }
    let indent = " ".repeat(marker.len());
    let margins = [marker].into_iter().chain(std::iter::repeat(indent.as_str()));
    margins.zip(text.lines()).map(|(margin, line)| format!("{margin}{line}").trim_end().to_owned() + "\n").collect()
}

fn table(table: &Table, language: Language) -> String {
    let cell = |text: &Inline| inline(text, language).replace('|', "\\|");
    let rows: Vec<Vec<String>> = table.rows.iter().map(|row| row.columns().iter().map(cell).collect()).collect();
    // Markdown requires exactly one line of headings.
    let heading = |column: usize| {
        let lines: Vec<String> = table.header.iter().map(|headings| cell(&headings[column])).collect();
        lines.join(" ").trim().to_owned()
    };
    let header = (0..rows[0].len()).map(heading).collect();
    let part = |Grid(mut rows): Grid| -> String {
        rows.insert(1, vec!["---".to_owned(); rows[0].len()]);
        rows.iter().map(|row| format!("| {} |\n", row.join(" | "))).collect()
    };
    let parts: Vec<String> = Grid([vec![header], rows].concat()).split(TABLE_WIDTH).into_iter().map(part).collect();
    parts.join("\n")
}

/// Returns a fenced block that its content cannot close.
fn fenced(syntax: &str, content: &str) -> String {
    let longest = content.split(|char| char != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat(longest.max(2) + 1);
    format!("{fence}{syntax}\n{content}\n{fence}\n")
}

fn inline(text: &Inline, language: Language) -> String {
    let span = |span: &Span| {
        let text = escape(span.text.in_language(language));
        if matches!(span.tone, TextTone::Strong | TextTone::Error) { format!("**{text}**") } else { text }
    };
    text.spans.iter().map(span).collect()
}

/// Escapes everything outside code spans.
fn escape(text: &str) -> String {
    let prose = |text: &str| without_references(text, escape_prose);
    map_code_spans(&text.replace(['\n', '\r'], " "), prose, |code| format!("`{code}`"))
}

fn escape_prose(text: &str) -> String {
    let special = ["\\", "*", "<", "`", "~", "&"].into_iter();
    let text = special.fold(text.to_owned(), |text, char| text.replace(char, &format!("\\{char}")));
    // An underscore inside a word, as in `renew_every`, cannot open emphasis.
    let escape_underscore = |part: &str| match part.strip_suffix('_') {
        Some(before) if !before.ends_with(char::is_alphanumeric) => format!("{before}\\_"),
        _ => part.to_owned(),
    };
    text.split_inclusive('_').map(escape_underscore).collect::<String>().replace("](", "]\\(")
}

/// Escapes text, and keeps GitHub from notifying a user (`@name`) or an issue (`#12`, `GH-12`, a URL) that it names. A
/// backslash does not prevent that, but a zero-width space does.
fn without_references(text: &str, escape: fn(&str) -> String) -> String {
    let is_reference = |at: &usize| {
        let (before, after) = text.split_at(*at);
        let follows = |mark: &str| {
            at.checked_sub(mark.len())
                .and_then(|start| before.get(start..))
                .is_some_and(|it| it.eq_ignore_ascii_case(mark))
        };
        (follows("@") && after.starts_with(|first: char| first.is_ascii_alphanumeric()))
            || (after.starts_with(|first: char| first.is_ascii_digit())
                && ["#", "GH-", "/issues/", "/pull/"].into_iter().any(follows))
    };
    let cuts = text.char_indices().map(|(at, _)| at).filter(is_reference);
    let bounds = Vec::from_iter([0].into_iter().chain(cuts).chain([text.len()]));
    Vec::from_iter(bounds.windows(2).map(|part| escape(&text[part[0]..part[1]]))).join("&#8203;")
}
