//! Renders a comparison as a standalone HTML page, in which each cell links to its details.

use locklab_core::api::compare::{CompareCell, CompareRow};
use locklab_core::i18n::{Language, Text};
use locklab_core::tr;
use locklab_core::view::escape;

use super::{View, messages};

/// Wraps the HTML fragment `body` in a complete page.
pub fn page(title: &Text, body: &str, language: Language) -> String {
    let (title, tag, style) = (escape(title.in_language(language)), language.tag(), include_str!("style.css"));
    format!(
        r#"<!doctype html>
<html lang="{tag}">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>{title}</title>
<style>{style}</style>
<h1>{title}</h1>
{body}</html>
"#
    )
}

pub(super) fn render(view: &View) -> String {
    let mut body = elements("p", messages::stopped(view.report).as_slice(), view.language);
    body += &table(view);
    body += &elements("p", &view.notes(), view.language);
    body.extend(view.report.cells().map(|(row, cell)| section(row, cell, view.language)));
    page(&tr!("Lock comparison", "锁的对比"), &body, view.language)
}

fn table(view: &View) -> String {
    let localize = |text: Text| escape(text.in_language(view.language));
    let mut html = String::from("<div class=\"scroll\"><table>\n<thead><tr><td></td>");
    for (name, detail) in view.headings() {
        html += &format!("<th scope=\"col\">{}<br>{}</th>", escape(name), escape(detail));
    }
    html += "</tr></thead>\n<tbody>\n";
    for (index, failure_mode) in view.report.faults.iter().enumerate() {
        html += &format!("<tr><th scope=\"row\">{} <code>{failure_mode}</code></th>", localize(failure_mode.title()));
        for row in &view.report.rows {
            let cell = &row.cells[index];
            let (class, id) = (cell.result.verdict.name(), anchor(row, cell));
            let (label, summary) = (localize(cell.result.verdict.title()), localize(cell.result.summary()));
            html += &format!("<td class=\"{class}\"><a href=\"#{id}\" title=\"{summary}\">{label}</a></td>");
        }
        html += "</tr>\n";
    }
    for (label, cells) in view.overhead_rows() {
        html += &format!("<tr><th scope=\"row\">{label}</th><td>{}</td></tr>\n", cells.join("</td><td>"));
    }
    html + "</tbody></table></div>\n"
}

fn section(row: &CompareRow, cell: &CompareCell, language: Language) -> String {
    let mut html = format!("<section id=\"{}\">\n", anchor(row, cell));
    html += &elements("h2", &[messages::cell_heading(row, cell)], language);
    html += &elements("p", &[cell.result.summary()], language);
    for (tag, items) in [("ul", &cell.result.details(cell.fault)), ("ol", &cell.explanation)] {
        if !items.is_empty() {
            html += &format!("<{tag}>\n{}</{tag}>\n", elements("li", items, language));
        }
    }
    if let Some(code) = &cell.replay_code {
        html += &format!("<p><code>locklab replay {}</code></p>\n", escape(code));
    }
    html + "</section>\n"
}

/// Wraps each text in its own element.
fn elements(tag: &str, texts: &[Text], language: Language) -> String {
    texts.iter().map(|text| format!("<{tag}>{}</{tag}>\n", escape(text.in_language(language)))).collect()
}

fn anchor(row: &CompareRow, cell: &CompareCell) -> String {
    format!("{}-{}", row.mechanism.replace('+', "-"), cell.fault)
}
