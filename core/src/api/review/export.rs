//! Renders a review as Markdown and as a self-contained HTML page.

use super::{Finding, FindingClass, ReviewReport};
use crate::check::check;
use crate::i18n::{Language, Text};
use crate::tr;
use crate::view::{self, Highlight, Markup, Scene, svg};

const TIMELINE_COLUMNS: usize = 110;

impl Finding {
    /// Lays out the timeline of the finding's trial.
    pub fn scene(&self) -> Scene {
        view::scene(&self.history, Highlight::from_report(&check(&self.history), &self.history.header))
    }
}

impl ReviewReport {
    /// Renders the report as Markdown.
    pub fn markdown(&self, language: Language) -> String {
        let local = |text: &Text| escape_markdown(text.in_language(language));
        let section = |(heading, items): &(Text, Vec<Text>)| {
            let items: String = items.iter().map(|item| format!("- {}\n", local(item))).collect();
            format!("\n## {}\n\n{items}", local(heading))
        };
        let mut text = format!("# {}\n\n{}\n", local(&self.headline()), local(&self.setup()));
        text.extend(self.summary().iter().map(section));
        for finding in &self.findings {
            text += &format!("\n## {}\n\n", local(&finding.heading()));
            for (label, detail) in finding.details() {
                text += &format!("- **{}**{}{}\n", local(&label), local(&tr!(": ", "：")), local(&detail));
            }
            let timeline = view::timeline(&finding.scene(), language, TIMELINE_COLUMNS).to_string();
            text += &code_block("sh", &finding.reproduce);
            text += &code_block("text", &timeline);
            text += &code_block("text", &finding.log);
        }
        text.extend(self.sections().iter().map(section));
        text
    }

    /// Renders the report as an HTML document that loads nothing and has no script.
    pub fn html(&self, language: Language) -> String {
        let headline = self.headline();
        let mut page = view::open_page(headline.in_language(language), include_str!("report.css"), language);
        page.text("h1", &[], headline.in_language(language));
        page.text("p", &[("class", &"meta")], self.setup().in_language(language));
        write_sections(&mut page, &self.summary(), language);
        for (index, finding) in self.findings.iter().enumerate() {
            write_finding(&mut page, finding, index, language);
        }
        write_sections(&mut page, &self.sections(), language);
        page.finish()
    }
}

fn write_sections(page: &mut Markup, sections: &[(Text, Vec<Text>)], language: Language) {
    for (heading, items) in sections {
        page.text("h2", &[], heading.in_language(language));
        page.open("ul", &[]);
        items.iter().for_each(|item| page.text("li", &[], item.in_language(language)));
        page.close();
    }
}

/// Writes a finding. Inherent limits start collapsed, so that they do not bury the defects.
fn write_finding(page: &mut Markup, finding: &Finding, index: usize, language: Language) {
    match finding.class {
        FindingClass::Defect => page.open("details", &[("class", &"finding defect"), ("open", &"")]),
        FindingClass::Inherent => page.open("details", &[("class", &"finding")]),
    }
    page.text("summary", &[], finding.heading().in_language(language));
    page.open("dl", &[]);
    for (label, detail) in finding.details() {
        page.text("dt", &[], label.in_language(language));
        // Commands are quoted with backticks.
        let parts = detail.in_language(language).split('`').zip(["span", "code"].into_iter().cycle());
        let parts: String = parts.map(|(part, tag)| format!("<{tag}>{}</{tag}>", view::escape(part))).collect();
        page.raw(&format!("<dd>{parts}</dd>\n"));
    }
    page.close();
    page.text("pre", &[], &finding.reproduce);
    let (style, prefix) = (svg::StyleSheet::External, format!("finding-{index}-"));
    let options = svg::Options { language, width: 1_120, style, prefix, ..svg::Options::default() };
    page.open("div", &[("class", &"drawing")]);
    page.raw(&svg::svg(&finding.scene(), &options));
    page.close();
    if !finding.log.is_empty() {
        page.text("pre", &[], &finding.log);
    }
    page.close();
}

/// Returns a fenced block that its content cannot close, or nothing if there is no content.
fn code_block(syntax: &str, content: &str) -> String {
    let longest = content.split(|char| char != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat(longest.max(2) + 1);
    if content.is_empty() { String::new() } else { format!("\n{fence}{syntax}\n{}\n{fence}\n", content.trim_end()) }
}

/// Escapes everything outside code spans. Backticks that do not form plain pairs are escaped too.
fn escape_markdown(text: &str) -> String {
    let text = text.replace('\n', " ");
    let escape = |text: &str| text.replace('\\', "\\\\").replace('*', "\\*").replace('<', "\\<").replace("](", "]\\(");
    if text.matches('`').count() % 2 == 1 || text.contains("``") {
        return escape(&text).replace('`', "\\`");
    }
    let parts = text.split('`').zip([false, true].into_iter().cycle());
    parts.map(|(part, is_code)| if is_code { format!("`{part}`") } else { escape(part) }).collect()
}
