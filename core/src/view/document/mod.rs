//! A report as a tree of blocks, and its writers for terminals, Markdown and HTML.
//!
//! A report builds its [`Document`] once, without markup or escaping, and each writer lays it out. Backticks in a text
//! mark code. Empty paragraphs, list items and sections are left out, so a report need not check for them.
//!
//! ```
//! use locklab_core::i18n::Language;
//! use locklab_core::view::document::{Document, Tone};
//!
//! let mut doc = Document::default();
//! doc.title(Tone::Error.text("1 defect"));
//! doc.section("No expiry", |doc| doc.field("Fix", "Use `SET` with `PX`."));
//! doc.section("Warnings", |_| {});
//! assert_eq!(doc.markdown(Language::English), "# 1 defect\n\n## No expiry\n\n- **Fix**: Use `SET` with `PX`.\n");
//! ```

mod html;
mod inline;
mod markdown;
mod player;
mod table;
mod terminal;
#[cfg(test)]
mod tests;

pub use inline::{Inline, Tone};
pub use table::Table;
pub use terminal::escape_controls;

use super::Scene;
use crate::history::History;
use crate::view::Extent;

/// A sequence of blocks, in every language.
#[derive(Clone, Debug, Default)]
pub struct Document {
    blocks: Vec<Block>,
    /// How much of its timelines a terminal shows, including those of nested documents.
    pub extent: Extent,
}

/// Each variant is described at the method of [`Document`] that adds it.
#[derive(Clone, Debug)]
enum Block {
    Title(Inline),
    Heading(Inline),
    Section { heading: Inline, body: Document },
    Details { heading: Inline, body: Document, is_open: bool },
    Paragraph(Inline),
    Line(Inline),
    List { kind: ListKind, items: Vec<Item> },
    Table(Table),
    Code(String),
    Command(String),
    Figure(String),
    Timeline(Box<Scene>),
    Player(Box<Scene>, Box<History>),
    Anchor(String),
    Gap,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ListKind {
    Bullets,
    Steps,
    Fields,
}

#[derive(Clone, Debug)]
struct Item {
    /// Empty except in a list of fields.
    label: Inline,
    body: Document,
}

impl Document {
    /// Returns the document that `build` writes.
    pub fn build(build: impl FnOnce(&mut Document)) -> Document {
        let mut document = Document::default();
        build(&mut document);
        document
    }

    /// Adds the blocks of another document.
    pub fn append(&mut self, other: Document) {
        self.blocks.extend(other.blocks);
    }

    /// Adds the first line of a report, which is usually its conclusion. It also names an HTML page.
    pub fn title(&mut self, text: impl Into<Inline>) {
        self.blocks.push(Block::Title(text.into()));
    }

    /// Adds a heading for the blocks that follow.
    pub fn heading(&mut self, text: impl Into<Inline>) {
        self.blocks.push(Block::Heading(text.into()));
    }

    /// Adds a heading with a body, which a terminal indents.
    pub fn section(&mut self, heading: impl Into<Inline>, body: impl FnOnce(&mut Document)) {
        let body = Document::build(body);
        if !body.blocks.is_empty() {
            self.blocks.push(Block::Section { heading: heading.into(), body });
        }
    }

    /// Adds a section that the reader of an HTML page can expand and collapse.
    pub fn details(&mut self, heading: impl Into<Inline>, is_open: bool, body: impl FnOnce(&mut Document)) {
        self.blocks.push(Block::Details { heading: heading.into(), body: Document::build(body), is_open });
    }

    /// Adds a paragraph.
    pub fn paragraph(&mut self, text: impl Into<Inline>) {
        let text = text.into();
        if !text.is_empty() {
            self.blocks.push(Block::Paragraph(text));
        }
    }

    /// Adds a paragraph that a terminal does not wrap.
    pub fn line(&mut self, text: impl Into<Inline>) {
        self.blocks.push(Block::Line(text.into()));
    }

    /// Adds a bullet for each text. Consecutive bullets form one list, as do steps and fields.
    pub fn bullets(&mut self, texts: impl IntoIterator<Item = impl Into<Inline>>) {
        texts.into_iter().for_each(|text| self.bullet(|doc| doc.paragraph(text)));
    }

    /// Adds an item of a bulleted list.
    pub fn bullet(&mut self, body: impl FnOnce(&mut Document)) {
        self.item(ListKind::Bullets, Inline::default(), Document::build(body));
    }

    /// Adds an item of a numbered list.
    pub fn step(&mut self, body: impl FnOnce(&mut Document)) {
        self.item(ListKind::Steps, Inline::default(), Document::build(body));
    }

    /// Adds a labeled paragraph, such as `Fix: ...`. The writers supply the colon.
    pub fn field(&mut self, label: impl Into<Inline>, text: impl Into<Inline>) {
        self.field_with(label, |doc| doc.paragraph(text));
    }

    /// Adds a field that holds any blocks.
    pub fn field_with(&mut self, label: impl Into<Inline>, body: impl FnOnce(&mut Document)) {
        self.item(ListKind::Fields, label.into(), Document::build(body));
    }

    /// Adds a table.
    pub fn table(&mut self, table: Table) {
        if !table.rows.is_empty() {
            self.blocks.push(Block::Table(table));
        }
    }

    /// Adds source code or a log, which a terminal indents.
    pub fn code(&mut self, code: &str) {
        self.blocks.push(Block::Code(code.trim_end().to_owned()));
    }

    /// Adds a shell command. It is never wrapped, so that it can be pasted.
    pub fn command(&mut self, command: &str) {
        self.blocks.push(Block::Command(command.to_owned()));
    }

    /// Adds a picture that is drawn with characters, such as a chart.
    pub fn figure(&mut self, figure: &str) {
        self.blocks.push(Block::Figure(figure.trim_end().to_owned()));
    }

    /// Adds a timeline: an image in HTML, and text otherwise.
    pub fn timeline(&mut self, scene: Scene) {
        self.blocks.push(Block::Timeline(Box::new(scene)));
    }

    /// Adds a timeline that has playback controls in HTML. A page supports only one.
    pub fn player(&mut self, scene: Scene, history: History) {
        self.blocks.push(Block::Player(Box::new(scene), Box::new(history)));
    }

    /// Makes the next block the target of an [`Inline::link`].
    pub fn anchor(&mut self, name: String) {
        self.blocks.push(Block::Anchor(name));
    }

    /// Ends a list, and adds a blank line in a terminal, where only headings have one by default.
    pub fn gap(&mut self) {
        self.blocks.push(Block::Gap);
    }

    fn item(&mut self, kind: ListKind, label: Inline, body: Document) {
        if body.blocks.is_empty() {
            return;
        }
        let item = Item { label, body };
        match self.blocks.last_mut() {
            Some(Block::List { kind: last_kind, items }) if *last_kind == kind => items.push(item),
            _ => self.blocks.push(Block::List { kind, items: vec![item] }),
        }
    }
}
