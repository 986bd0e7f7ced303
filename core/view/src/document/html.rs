//! Writes a document as an HTML page that loads nothing. Only a page with a player has a script.

use locklab_i18n::Language;

use super::inline::{Link, Span, map_code_spans};
use super::table::Layout;
use super::{Block, Document, Inline, Item, ListKind, Table, Tone, player};
use crate::markup::{Markup, escape};
use crate::{AxisMode, Scene, svg};

const HEAD: &str = r#"<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'">
"#;

/// The width of a timeline, in pixels.
const TIMELINE_WIDTH: u32 = 1_120;

impl Document {
    /// Renders the document as a self-contained HTML page.
    pub fn html(&self, language: Language) -> String {
        let title = self.blocks.iter().find_map(|block| match block {
            Block::Title(text) => Some(text.plain(language)),
            _ => None,
        });
        let mut page = Markup::default();
        page.raw("<!doctype html>\n");
        page.open("html", &[("lang", &language.tag())]);
        page.open("head", &[]);
        page.raw(HEAD);
        page.text("title", &[], title.as_deref().unwrap_or("Locklab"));
        page.raw(&format!("<style>\n{}{}</style>\n", svg::STYLE, include_str!("style.css")));
        page.close();
        page.open("body", &[]);
        let mut writer = Writer { language, page, timelines: 0 };
        writer.container("main", self);
        writer.page.finish()
    }

    /// Renders the document as an `article` element, for a page that has its own styles.
    pub fn html_article(&self, language: Language) -> String {
        let mut writer = Writer { language, page: Markup::default(), timelines: 0 };
        writer.container("article", self);
        writer.page.finish()
    }
}

struct Writer {
    language: Language,
    page: Markup,
    /// The number of timelines so far, which keeps their ids apart.
    timelines: usize,
}

impl Writer {
    fn document(&mut self, document: &Document) {
        for block in &document.blocks {
            match block {
                Block::Title(text) => self.element("h1", text),
                Block::Heading(text) => self.element("h2", text),
                Block::Section { heading, body } => {
                    self.page.open("section", &[]);
                    self.element("h2", heading);
                    self.document(body);
                    self.page.close();
                }
                Block::Details { heading, body, is_open } => {
                    self.page.open("details", if *is_open { &[("open", &"")] } else { &[] });
                    self.element("summary", heading);
                    self.document(body);
                    self.page.close();
                }
                Block::Paragraph(text) | Block::Line(text) => self.element("p", text),
                Block::List { kind, items } => self.list(*kind, items),
                Block::Table(table) => self.table(table),
                Block::Code(text) | Block::Command(text) | Block::Figure(text) => self.page.text("pre", &[], text),
                Block::Timeline(scene) => self.timeline(scene),
                Block::Player(scene, history) => player::write(&mut self.page, scene, history, self.language),
                Block::Anchor(name) => self.page.text("div", &[("id", name)], ""),
                Block::Gap => {}
                Block::Shortenable { full, .. } => self.document(full),
            }
        }
    }

    fn list(&mut self, kind: ListKind, items: &[Item]) {
        let (list_tag, item_tag) = match kind {
            ListKind::Bullets => ("ul", "li"),
            ListKind::Steps => ("ol", "li"),
            ListKind::Fields => ("dl", "dd"),
        };
        self.page.open(list_tag, &[]);
        for Item { label, body } in items {
            if kind == ListKind::Fields {
                self.element("dt", label);
            }
            self.container(item_tag, body);
        }
        self.page.close();
    }

    fn table(&mut self, table: &Table) {
        let class = match table.layout {
            Layout::Listing => "listing",
            Layout::Matrix => "matrix",
        };
        self.page.open("div", &[("class", &class)]);
        self.page.open("table", &[]);
        self.page.open("thead", &[]);
        table.header.iter().for_each(|headings| self.row(headings, "th"));
        self.page.close();
        table.rows.iter().for_each(|row| self.row(&row.columns(), "td"));
        self.page.close();
        self.page.close();
    }

    /// Writes a label, and then the other columns as `tag` elements.
    fn row(&mut self, columns: &[Inline], tag: &'static str) {
        self.page.open("tr", &[]);
        for (index, text) in columns.iter().enumerate() {
            self.element(if index == 0 { "th" } else { tag }, text);
        }
        self.page.close();
    }

    fn timeline(&mut self, scene: &Scene) {
        self.timelines += 1;
        let (language, style, prefix) =
            (self.language, svg::StyleSheet::External, format!("timeline-{}-", self.timelines));
        let axis = if scene.is_about_order { AxisMode::Adaptive } else { AxisMode::Linear };
        let options = svg::Options { language, axis, width: TIMELINE_WIDTH, style, prefix, ..svg::Options::default() };
        self.page.open("div", &[("class", &"drawing scrolling"), ("tabindex", &0)]);
        self.page.raw(&svg::svg(scene, &options));
        self.page.close();
    }

    fn container(&mut self, tag: &'static str, content: &Document) {
        self.page.open(tag, &[]);
        self.document(content);
        self.page.close();
    }

    fn element(&mut self, tag: &'static str, text: &Inline) {
        self.page.open(tag, &[]);
        text.spans.iter().for_each(|part| self.page.raw(&span(part, self.language)));
        self.page.close();
    }
}

fn span(Span { text, tone, link }: &Span, language: Language) -> String {
    let mut html = map_code_spans(text.in_language(language), escape, |code| format!("<code>{}</code>", escape(code)));
    if let Some(Link { anchor, tooltip }) = link {
        html =
            format!("<a href=\"#{}\" title=\"{}\">{html}</a>", escape(anchor), escape(tooltip.in_language(language)));
    }
    let class = match tone {
        Tone::Plain => return html,
        Tone::Strong => "strong",
        Tone::Muted => "muted",
        Tone::Success => "success",
        Tone::Warning => "warning",
        Tone::Error => "error",
        Tone::Hint => "hint",
    };
    format!("<span class=\"{class}\">{html}</span>")
}
