//! Lessons: a multiple-choice question, its runs and the key points.
//!
//! A lesson is a Markdown file whose console blocks specify the runs. A list item with a [`Cue`] in an HTML comment
//! narrates one moment of a run. Each answer has a [`Claim`] in such a comment; checking the claims against the run
//! in question determines the correct answer.

mod block;
mod claim;
mod cue;
mod error;
mod parse;
mod picture;
mod scenarios;
mod story;

pub use claim::Claim;
pub use cue::Cue;
pub use error::LessonError;
pub use picture::Picture;
pub use scenarios::with_own_scenarios;
pub use story::Story;

use locklab_api::RunSpec;

/// A lesson in one language. All texts are Markdown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lesson {
    /// The title.
    pub title: String,
    /// What the lesson teaches, in one sentence. It is the block quote under the title.
    pub summary: String,
    /// A run before the one in question, which usually shows the code at work.
    pub prelude: Option<Demo>,
    /// The narration of the run in question, up to the question.
    pub lead_up: Vec<Narration>,
    /// The question.
    pub question: String,
    /// The events to highlight with the question. `None` keeps those of the previous sentence.
    pub question_cue: Option<Cue>,
    /// The possible answers; at least two.
    pub answers: Vec<QuizOption>,
    /// The run that answers the question.
    pub reveal: Demo,
    /// The further runs, each with one change. The last is usually the fix.
    pub variations: Vec<Demo>,
    /// The key points, as a list. May be empty.
    pub key_points: String,
    /// Notes that are shown only to the teacher.
    pub teacher_notes: String,
}

/// A paragraph to read before a run starts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Introduction {
    /// The paragraph.
    pub text: String,
    /// What the page shows in projector mode: the diagram, unless the paragraph ends with, say, `<!-- in code -->`.
    pub picture: Picture,
}

/// A sentence about one moment of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Narration {
    /// The events that it names.
    pub cue: Cue,
    /// The sentence.
    pub text: String,
}

/// One option of a multiple-choice question.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuizOption {
    /// The text shown to the student.
    pub text: String,
    /// The condition on the run in question under which this answer is correct.
    pub claim: Claim,
}

/// A run with commentary.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Demo {
    /// What its command runs.
    pub run: RunSpec,
    /// The line of that command.
    pub line: usize,
    /// The name of the change that this run makes, such as "Fix: add a lock".
    pub action: Option<String>,
    /// The paragraphs to read before the run starts.
    pub introduction: Vec<Introduction>,
    /// The code to show in place of the lock's definition, until the lock changes. `+` and `-` start the changed lines.
    pub listing: Option<String>,
    /// The moments to stop at, in order.
    pub narration: Vec<Narration>,
    /// The commentary on the finished run.
    pub conclusion: String,
    /// The events to highlight with the conclusion. `None` selects the evidence for the verdict.
    pub conclusion_cue: Option<Cue>,
}
