//! Parses a lesson's Markdown file.
//!
//! A lesson has a title, a one-line summary, an introduction, and then six sections with fixed headings. HTML comments
//! hold the machine-readable parts: a [`Cue`] names the events that a sentence is about, and a [`Claim`] says when an
//! answer is correct. A [`Demo`] is a `locklab run` command with the text around it.

use locklab_i18n::{Language, msg};
use pulldown_cmark::{Event, HeadingLevel, Parser, Tag};

use super::{Claim, ClaimError, Cue, Demo, Introduction, Lesson, Narration, Picture, QuizOption};

/// An error in a lesson file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {kind}")]
pub struct LessonError {
    /// The 1-based line number.
    pub line: usize,
    /// The kind of error.
    pub kind: LessonErrorKind,
}

/// The kinds of [`LessonError`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LessonErrorKind {
    /// The title is missing.
    #[error("expected a title: `# ...`")]
    MissingTitle,
    /// The summary is missing.
    #[error("expected one line under the title that says what the lesson teaches: `> ...`")]
    MissingSummary,
    /// A heading is missing or in the wrong place.
    #[error("expected the heading \"## {0}\"")]
    MissingHeading(&'static str),
    /// An answer has no claim.
    #[error("expected a claim after the answer, such as `<!-- violated no-stale-write -->`")]
    MissingClaim,
    /// A claim is invalid.
    #[error(transparent)]
    Claim(#[from] ClaimError),
    /// There are fewer than two answers.
    #[error("expected at least two answers")]
    TooFewAnswers,
    /// An item of a narration has no cue.
    #[error("expected the events that the sentence is about, such as `<!-- at A.read -->`")]
    MissingCue,
    /// The comment after an introduction names no picture.
    #[error("expected `<!-- in timeline -->`, `<!-- in diagram -->` or `<!-- in code -->`")]
    UnknownPicture,
    /// A run is missing.
    #[error("expected a console block with `locklab run SCENARIO --lock LOCK`")]
    MissingRun,
}

/// The headings of a lesson, in order.
fn headings(language: Language) -> [&'static str; 6] {
    [
        msg!("lesson heading" => "Question"),
        msg!("lesson heading" => "Predict"),
        msg!("lesson heading" => "Reveal"),
        msg!("lesson heading" => "Change one thing"),
        msg!("lesson heading" => "Key points"),
        msg!("lesson heading" => "For the teacher"),
    ]
    .map(|heading| heading.in_language(language))
}

impl Lesson {
    /// Parses a lesson whose headings are in `language`.
    ///
    /// # Errors
    /// Fails at the first missing heading, invalid list item or missing `locklab run` command.
    pub fn parse(text: &str, language: Language) -> Result<Lesson, LessonError> {
        let blocks = blocks(text);
        let [title @ Block { tag: Tag::Heading { level: HeadingLevel::H1, .. }, .. }, body @ ..] = &blocks[..] else {
            return Err(LessonError { line: 1, kind: LessonErrorKind::MissingTitle });
        };
        let [summary @ Block { tag: Tag::BlockQuote(_), .. }, body @ ..] = body else {
            return Err(LessonError { line: title.line, kind: LessonErrorKind::MissingSummary });
        };
        let [question_heading, predict_heading, reveal_heading, change_heading, key_points_heading, teacher_heading] =
            headings(language);
        // Each section is read up to the heading of the next one, so the notes for the teacher are what remains.
        let mut rest = Section { blocks: body, end_line: text.lines().count() + 1 };
        let introduction = rest.take_until(question_heading)?;
        let question = rest.take_until(predict_heading)?;
        let answers = rest.take_until(reveal_heading)?.answers()?;
        Ok(Lesson {
            title: title.content().to_owned(),
            summary: summary.content().to_owned(),
            lead_up: introduction.narration()?,
            question: prose(question.blocks),
            question_cue: question.cue()?,
            answers,
            reveal: Demo {
                introduction: introductions(introduction.blocks)?,
                ..rest.take_until(change_heading)?.demo()?
            },
            variations: rest.take_until(key_points_heading)?.demos()?,
            key_points: rest.take_until(teacher_heading)?.list_source(),
            teacher_notes: prose(rest.blocks),
        })
    }
}

/// A top-level Markdown block, or an item of a top-level list.
struct Block<'t> {
    tag: Tag<'t>,
    line: usize,
    source: &'t str,
}

impl Block<'_> {
    /// Returns the source of a heading, a list item or a one-line quote without its marker.
    fn content(&self) -> &str {
        self.source.split_once(' ').map_or("", |(_, content)| content.trim())
    }
}

/// Splits Markdown into its text and the HTML comment that ends it.
fn split_comment(source: &str) -> Option<(String, &str)> {
    let (text, comment) = source.strip_suffix("-->")?.split_once("<!--")?;
    Some((text.trim().to_owned(), comment))
}

/// Splits Markdown into blocks. Anything nested in a block, except the items of a top-level list, is skipped.
fn blocks(text: &str) -> Vec<Block<'_>> {
    let mut blocks = Vec::new();
    let mut previous_end = 0;
    for (event, range) in Parser::new(text).into_offset_iter() {
        if let Event::Start(tag) = event
            && range.start >= previous_end
            && !matches!(tag, Tag::List(_))
        {
            previous_end = range.end;
            blocks.push(Block { tag, line: text[..range.start].matches('\n').count() + 1, source: text[range].trim() });
        }
    }
    blocks
}

fn paragraphs<'b>(blocks: &'b [Block]) -> impl Iterator<Item = &'b Block<'b>> {
    blocks.iter().filter(|block| block.tag == Tag::Paragraph)
}

/// Parses the paragraphs before a run. Each may end with a comment that selects a picture, such as `<!-- in code -->`.
fn introductions(blocks: &[Block]) -> Result<Vec<Introduction>, LessonError> {
    let introduce = |block: &Block| {
        let Some((text, comment)) = split_comment(block.source) else {
            return Ok(Introduction { text: block.source.to_owned(), picture: Picture::Diagram });
        };
        let picture = comment.trim().strip_prefix("in ").and_then(Picture::from_name);
        let picture = picture.ok_or(LessonError { line: block.line, kind: LessonErrorKind::UnknownPicture })?;
        Ok(Introduction { text, picture })
    };
    paragraphs(blocks).map(introduce).collect()
}

fn prose(blocks: &[Block]) -> String {
    paragraphs(blocks).map(|block| block.source).collect::<Vec<_>>().join("\n\n")
}

/// The blocks between two headings.
struct Section<'t> {
    blocks: &'t [Block<'t>],
    /// The line number of the next heading, or of the end of the file.
    end_line: usize,
}

impl<'t> Section<'t> {
    /// Splits off the blocks before the next `##` heading, which must be `heading`, and skips that heading.
    fn take_until(&mut self, heading: &'static str) -> Result<Section<'t>, LessonError> {
        let missing_at = |line| LessonError { line, kind: LessonErrorKind::MissingHeading(heading) };
        let is_heading = |block: &Block| matches!(block.tag, Tag::Heading { level: HeadingLevel::H2, .. });
        let index = self.blocks.iter().position(is_heading).ok_or(missing_at(self.end_line))?;
        let next_heading = &self.blocks[index];
        if next_heading.content() != heading {
            return Err(missing_at(next_heading.line));
        }
        let section = Section { blocks: &self.blocks[..index], end_line: next_heading.line };
        self.blocks = &self.blocks[index + 1..];
        Ok(section)
    }

    fn items(&self) -> impl Iterator<Item = &Block<'_>> {
        self.blocks.iter().filter(|block| block.tag == Tag::Item)
    }

    fn list_source(&self) -> String {
        self.items().map(|item| item.source).collect::<Vec<_>>().join("\n")
    }

    fn answers(&self) -> Result<Vec<QuizOption>, LessonError> {
        let answers = self.items().map(|item| {
            let error = |kind| LessonError { line: item.line, kind };
            let (text, claim) = split_comment(item.content()).ok_or_else(|| error(LessonErrorKind::MissingClaim))?;
            let claim = Claim::parse(claim).map_err(|cause| error(cause.into()))?;
            Ok(QuizOption { text, claim })
        });
        let answers: Vec<QuizOption> = answers.collect::<Result<_, _>>()?;
        if answers.len() < 2 {
            return Err(LessonError { line: self.end_line, kind: LessonErrorKind::TooFewAnswers });
        }
        Ok(answers)
    }

    /// Parses the comment that ends the section on a line of its own, if there is one.
    fn cue(&self) -> Result<Option<Cue>, LessonError> {
        let Some(comment) = self.blocks.last().filter(|block| block.tag == Tag::HtmlBlock) else { return Ok(None) };
        let cue = Cue::parse(comment.source.trim_start_matches("<!--").trim_end_matches("-->"));
        cue.map(Some).ok_or(LessonError { line: comment.line, kind: LessonErrorKind::MissingCue })
    }

    fn narration(&self) -> Result<Vec<Narration>, LessonError> {
        let narrate = |item: &Block| {
            let narration =
                split_comment(item.content()).and_then(|(text, cue)| Some(Narration { cue: Cue::parse(cue)?, text }));
            narration.ok_or(LessonError { line: item.line, kind: LessonErrorKind::MissingCue })
        };
        self.items().map(narrate).collect()
    }

    /// Parses one run for each subheading.
    fn demos(&self) -> Result<Vec<Demo>, LessonError> {
        if self.blocks.is_empty() {
            return Err(LessonError { line: self.end_line, kind: LessonErrorKind::MissingRun });
        }
        let parts = self.blocks.chunk_by(|_, next| !matches!(next.tag, Tag::Heading { .. }));
        parts.map(|blocks| Section { blocks, end_line: self.end_line }.demo()).collect()
    }

    /// Parses `locklab run SCENARIO --lock LOCK [--set KEY=VALUE]...`, and the text before and after its block.
    fn demo(&self) -> Result<Demo, LessonError> {
        let run = self.blocks.iter().enumerate().find_map(|(index, block)| {
            let arguments = block.source.lines().find_map(|line| line.strip_prefix("locklab run "))?;
            Some((index, arguments.split_once(" --lock ")?))
        });
        let (index, (scenario, rest)) =
            run.ok_or(LessonError { line: self.end_line, kind: LessonErrorKind::MissingRun })?;
        let mut values = rest.split(" --set ").map(|value| value.trim().to_owned());
        let heading = self.blocks.iter().find(|block| matches!(block.tag, Tag::Heading { .. }));
        Ok(Demo {
            scenario: scenario.trim().to_owned(),
            lock: values.next().unwrap_or_default(),
            settings: values.collect(),
            action: heading.map(|heading| heading.content().to_owned()),
            introduction: introductions(&self.blocks[..index])?,
            narration: self.narration()?,
            conclusion: prose(&self.blocks[index..]),
            conclusion_cue: self.cue()?,
        })
    }
}
