//! Renders Markdown as terminal text.

use std::mem::take;

use locklab_core::i18n::Text;
use pulldown_cmark::{Event, Parser, Tag, TagEnd};
use unicode_width::UnicodeWidthChar;

use crate::output::document::Document;
use crate::output::terminal::BOLD;

/// Appends headings, paragraphs, lists and code. Emphasis becomes bold, and links keep only their text.
pub fn append(doc: &mut Document, markdown: &Text) {
    let mut text = String::new();
    let mut marker = String::new();
    // The next item number of each open list, or `None` for a bullet list.
    let mut lists: Vec<Option<u64>> = Vec::new();
    for event in Parser::new(doc.localize(markdown)) {
        if matches!(
            event,
            Event::Start(Tag::List(_) | Tag::CodeBlock(_)) | Event::End(TagEnd::Paragraph | TagEnd::Item)
        ) {
            doc.item(&take(&mut marker), &Text::same(take(&mut text).trim_end()));
        }
        match event {
            // Placeholders such as `<key>` parse as HTML.
            Event::Text(fragment) | Event::InlineHtml(fragment) | Event::Html(fragment) => text.push_str(&fragment),
            Event::Code(code) => text.push_str(&format!("`{code}`")),
            // Chinese lines are joined without a space.
            Event::SoftBreak if !text.ends_with(|last: char| last.width() == Some(2)) => text.push(' '),
            Event::HardBreak => text.push('\n'),
            Event::Start(Tag::Emphasis | Tag::Strong) => text.push_str(&format!("{BOLD}")),
            Event::End(TagEnd::Emphasis | TagEnd::Strong) => text.push_str(&format!("{BOLD:#}")),
            Event::Start(Tag::List(first_number)) => lists.push(first_number),
            Event::End(TagEnd::List(_)) => _ = lists.pop(),
            Event::Start(Tag::Item) => marker = next_marker(&mut lists),
            Event::End(TagEnd::Heading(_)) => doc.heading(&Text::same(take(&mut text))),
            Event::End(TagEnd::CodeBlock) => doc.code(&take(&mut text)),
            _ => {}
        }
    }
}

fn next_marker(lists: &mut [Option<u64>]) -> String {
    let indent = "  ".repeat(lists.len() - 1);
    let Some(Some(number)) = lists.last_mut() else { return format!("{indent}- ") };
    let marker = format!("{indent}{number}. ");
    *number += 1;
    marker
}

#[cfg(test)]
mod tests {
    use locklab_core::i18n::Language;

    use super::*;

    #[test]
    fn renders_headings_nested_lists_and_code() {
        let mut doc = Document::new(Language::English);
        append(&mut doc, &Text::same("## Steps\n1. *Send*\n`SET`\n   - <key>\n1. 释\n放\n```\nDEL\n```"));
        let text = anstream::adapter::strip_str(&doc.finish()).to_string();
        assert_eq!(text, "Steps\n1. Send `SET`\n  - <key>\n2. 释放\n    DEL\n");
    }
}
