//! Splits a lesson into its top-level Markdown blocks.

use locklab_i18n::tr;
use pulldown_cmark::{CodeBlockKind, Event, HeadingLevel, Parser, Tag};

use super::LessonError;

/// A top-level Markdown block, or an item of a top-level list.
#[derive(Clone)]
pub(super) struct Block<'t> {
    pub kind: BlockKind,
    pub line: usize,
    pub source: &'t str,
}

/// The role of a block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum BlockKind {
    Heading(HeadingLevel),
    Item,
    /// An HTML comment on a line of its own.
    Comment,
    /// A code block with a `locklab run` command.
    Run,
    /// A code block that starts with `toml` and this file name.
    Scenario(String),
    /// Anything else, which is shown as it is.
    Prose,
}

impl<'t> Block<'t> {
    /// Returns the source of a heading, a list item or a quote without its marker.
    pub fn content(&self) -> &'t str {
        self.source.split_once([' ', '\t']).map_or("", |(_, content)| content.trim())
    }

    /// Returns the text of a block quote, on one line.
    pub fn quote(&self) -> Option<String> {
        self.source.starts_with("> ").then(|| self.content().replace("\n>", ""))
    }

    /// Returns the lines between the fences of a code block.
    pub fn code(&self) -> &'t str {
        self.source.split_once('\n').map_or("", |(_, code)| code.trim_end_matches(['`', '~']))
    }

    /// Returns whether this is a code block that starts with `diff`.
    pub fn is_listing(&self) -> bool {
        self.source.starts_with("```diff")
    }

    /// Returns the block's text, and the HTML comment that ends it.
    pub fn text_and_comment(&self) -> (&'t str, Option<&'t str>) {
        let source = if self.kind == BlockKind::Item { self.content() } else { self.source };
        match source.strip_suffix("-->").and_then(|source| source.rsplit_once("<!--")) {
            Some((text, comment)) => (text.trim(), Some(comment.trim())),
            None => (source, None),
        }
    }

    /// Returns the number of its last line, on which a comment ends.
    pub fn last_line(&self) -> usize {
        self.line + self.source.matches('\n').count()
    }
}

/// Fails on a link definition, which Markdown hides, a comment that would be shown as text, or an open code block.
pub(super) fn blocks(text: &str) -> Result<Vec<Block<'_>>, LessonError> {
    let error_at = |offset: usize, message| LessonError::new(text[..offset].matches('\n').count() + 1, message);
    let parser = Parser::new(text);
    if let Some(start) = parser.reference_definitions().iter().map(|(_, definition)| definition.span.start).min() {
        return Err(error_at(start, tr!("no slide would show this")));
    }
    let mut blocks = Vec::new();
    let (mut previous, mut line) = (0..0, 1);
    for (event, range) in parser.into_offset_iter() {
        match event {
            Event::Start(tag) if range.start >= previous.end && !matches!(tag, Tag::List(_)) => {
                line += text[previous.start..range.start].matches('\n').count();
                let source = text[range.clone()].trim();
                if matches!(tag, Tag::CodeBlock(CodeBlockKind::Fenced(_))) && !is_closed(source) {
                    let message = tr!("this code block is not closed");
                    return Err(LessonError { line, message, hint: Some(tr!("end it with a line that has only ```")) });
                }
                blocks.push(Block { kind: kind(&tag, source), line, source });
                previous = range;
            }
            Event::Html(html) | Event::InlineHtml(html) if html.trim_start().starts_with("<!--") => {
                let rest = text.get(range.start..previous.end).and_then(|rest| rest.split_once("-->"));
                if rest.is_none_or(|(_, after)| !after.trim().is_empty()) {
                    return Err(error_at(
                        range.start,
                        tr!("a paragraph or list item may have one comment, at its very end"),
                    ));
                }
            }
            _ => {}
        }
    }
    Ok(blocks)
}

/// Returns whether the next fence in a code block ends it. Markdown takes one that opens another block for code.
fn is_closed(source: &str) -> bool {
    let is_mark = |letter: char| letter == '`' || letter == '~';
    let fence = &source[..source.len() - source.trim_start_matches(is_mark).len()];
    let next = source.lines().skip(1).map(str::trim).find(|line| line.starts_with(fence));
    next.is_some_and(|line| line.chars().all(is_mark))
}

fn kind(tag: &Tag<'_>, source: &str) -> BlockKind {
    match tag {
        Tag::Heading { level, .. } => BlockKind::Heading(*level),
        Tag::Item => BlockKind::Item,
        Tag::HtmlBlock if source.starts_with("<!--") && source.ends_with("-->") => BlockKind::Comment,
        Tag::CodeBlock(CodeBlockKind::Fenced(info)) => match info.strip_prefix("toml ") {
            Some(name) => BlockKind::Scenario(name.trim().to_owned()),
            None if source.contains("\nlocklab run") => BlockKind::Run,
            None => BlockKind::Prose,
        },
        _ => BlockKind::Prose,
    }
}
