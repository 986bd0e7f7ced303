//! A story: several lessons in one file, which share their scenarios.

use locklab_api::RunSpec;
use locklab_i18n::tr;
use pulldown_cmark::HeadingLevel::H1;

use super::LessonError;
use super::block::{Block, BlockKind, blocks};
use super::scenarios::{Scenarios, expected_command};

/// A story in one language. Its first `# heading` is the title, and each further one starts a part.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Story {
    /// The title.
    pub title: String,
    /// The block quote under the title, as plain text.
    pub summary: String,
    /// The paragraphs before the opening run, in Markdown.
    pub introduction: String,
    /// The run that the article opens on.
    pub opening: RunSpec,
    /// The paragraph after that run's command, which sets it up.
    pub situation: String,
    /// The other paragraphs before the first part.
    pub preface: String,
    /// The source of each part, as a [lesson](super::Lesson) that contains the scenarios which it runs.
    pub parts: Vec<String>,
}

impl Story {
    /// Splits a story into its parts, without parsing them.
    ///
    /// # Errors
    /// Fails if it does not start with a title, a summary and a run, or has a misplaced comment.
    pub fn split(text: &str) -> Result<Story, LessonError> {
        let (scenarios, blocks): (Vec<Block>, Vec<Block>) =
            blocks(text)?.into_iter().partition(|block| matches!(block.kind, BlockKind::Scenario(_)));
        let mut sections = blocks.chunk_by(|_, next| next.kind != BlockKind::Heading(H1));
        let no_opening = || LessonError::new(1, tr!("expected a title and a `> summary`"));
        let Some([title, summary, rest @ ..]) = sections.next() else { return Err(no_opening()) };
        let before_run = rest.iter().take_while(|block| block.kind != BlockKind::Run).count();
        let (introduction, [run, situation, preface @ ..]) = rest.split_at(before_run) else {
            return Err(expected_command(summary.last_line()));
        };
        Ok(Story {
            title: title.content().to_owned(),
            summary: summary.quote().ok_or_else(no_opening)?,
            introduction: join(introduction.iter()),
            opening: Scenarios::extract(&mut scenarios.clone())?.parse_command(run.code(), run.line + 1)?,
            situation: situation.source.to_owned(),
            preface: join(preface.iter()),
            parts: sections.map(|part| join(part.iter().chain(scenarios.iter().filter(|it| runs(part, it))))).collect(),
        })
    }
}

fn runs(part: &[Block], scenario: &Block) -> bool {
    let mut words =
        part.iter().filter(|block| block.kind == BlockKind::Run).flat_map(|run| run.code().split_whitespace());
    matches!(&scenario.kind, BlockKind::Scenario(name) if words.any(|word| word == name))
}

fn join<'t>(blocks: impl Iterator<Item = &'t Block<'t>>) -> String {
    blocks.flat_map(|block| [block.source, "\n\n"]).collect()
}
