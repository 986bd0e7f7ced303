//! Converts Markdown to a document.

use std::mem::take;

use locklab_core::view::document::{Document, Inline, Priority, TextTone};
use pulldown_cmark::{Event, Parser, Tag, TagEnd};
use unicode_width::UnicodeWidthChar;

/// Appends headings, paragraphs, lists and code. Emphasis becomes strong, and links keep only their text.
///
/// Output that must fit on a screen has the first section, and as many of the following ones as there is room for.
pub fn append(doc: &mut Document, markdown: &str) {
    let events = Parser::new(markdown).into_offset_iter();
    let headings = events.filter(|(event, _)| matches!(event, Event::Start(Tag::Heading { .. })));
    // A section ends at the next heading. The first section also includes any text before the first heading.
    let ends: Vec<usize> = headings.map(|(_, range)| range.start).skip(1).chain([markdown.len()]).collect();
    append_blocks(doc, &mut Parser::new(&markdown[..ends[0]]), false);
    for bounds in ends.windows(2) {
        let section = &markdown[bounds[0]..bounds[1]];
        doc.if_room(Priority::High, |doc| append_blocks(doc, &mut Parser::new(section), false));
    }
}

/// Consumes events up to the end of the enclosing list or list item.
fn append_blocks(doc: &mut Document, events: &mut Parser, is_numbered: bool) {
    // The current block is `finished` followed by `text`, which becomes bold if an emphasis ends after it.
    let (mut finished, mut text) = (Inline::default(), String::new());
    while let Some(event) = events.next() {
        let ends_paragraph = matches!(
            event,
            Event::Start(Tag::List(_) | Tag::CodeBlock(_)) | Event::End(TagEnd::Paragraph | TagEnd::Item)
        );
        if ends_paragraph {
            doc.paragraph(take(&mut finished) + take(&mut text).trim_end());
        }
        match event {
            // Placeholders such as `<key>` parse as HTML, so HTML is kept as text.
            Event::Text(fragment) | Event::InlineHtml(fragment) | Event::Html(fragment) => text.push_str(&fragment),
            Event::Code(code) => text.push_str(&format!("`{code}`")),
            // Chinese lines, whose characters are two columns wide, are joined without a space.
            Event::SoftBreak if !text.ends_with(|last: char| last.width() == Some(2)) => text.push(' '),
            Event::HardBreak => text.push('\n'),
            Event::Start(Tag::Emphasis | Tag::Strong) => finished = finished + take(&mut text),
            Event::End(TagEnd::Emphasis | TagEnd::Strong) => {
                finished = finished + TextTone::Strong.text(take(&mut text))
            }
            Event::Start(Tag::List(first_number)) => append_blocks(doc, events, first_number.is_some()),
            Event::Start(Tag::Item) if is_numbered => doc.step(|doc| append_blocks(doc, events, false)),
            Event::Start(Tag::Item) => doc.bullet(|doc| append_blocks(doc, events, false)),
            Event::End(TagEnd::List(_) | TagEnd::Item) => return,
            Event::End(TagEnd::Heading(_)) => doc.heading(take(&mut finished) + take(&mut text)),
            Event::End(TagEnd::CodeBlock) => doc.code(&take(&mut text)),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use locklab_core::i18n::Language;

    use super::*;

    #[test]
    fn renders_headings_nested_lists_and_code() {
        let doc =
            Document::build(|doc| append(doc, "## Steps\n1. *Send*\n`SET`\n   - <key>\n1. 释\n放\n```\nDEL\n```"));
        let text = anstream::adapter::strip_str(&doc.terminal(Language::English, 80)).to_string();
        assert_eq!(text, "Steps\n1. Send `SET`\n   - <key>\n2. 释放\n    DEL\n");
    }
}
