//! Lessons: a multiple-choice question, two runs and the key points.
//!
//! Each lesson is a Markdown file in `docs/lessons` or `docs/zh/lessons`, and its console blocks specify the runs. Each
//! answer has a [`Claim`] in an HTML comment; checking the claims against the first run determines the correct answer.

mod claim;
mod parse;

pub use claim::{Claim, ClaimError};
pub use parse::{LessonError, LessonErrorKind};

/// The file stems of the lessons, in course order.
pub const COURSE: &[&str] = &[
    "01-setnx",
    "02-setnx-and-expire",
    "03-foreign-release",
    "04-get-then-del",
    "05-a-lease-is-not-a-mutex",
    "06-check-then-act",
    "07-the-watchdog",
    "08-watchdog-limits",
    "09-fencing",
    "10-token-requirements",
    "11-failover",
    "12-redlock",
    "13-redlock-pauses",
    "14-redlock-clocks",
    "15-zookeeper",
    "16-database-locks",
    "17-deadlock",
    "18-do-you-need-a-lock",
    "19-sentinel-and-cluster",
];

/// A lesson in one language.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lesson {
    /// The title.
    pub title: String,
    /// The introduction, in Markdown.
    pub introduction: String,
    /// The question, in Markdown.
    pub question: String,
    /// The possible answers; at least two.
    pub answers: Vec<Answer>,
    /// The run that answers the question.
    pub reveal: Demo,
    /// A second run with one change, usually the fix.
    pub variation: Demo,
    /// The key points, each in Markdown.
    pub key_points: Vec<String>,
    /// Notes that are shown only to the teacher.
    pub teacher_notes: String,
}

/// One option of a multiple-choice question.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// The text shown to the student.
    pub text: String,
    /// The condition on the first run under which this answer is correct.
    pub claim: Claim,
}

/// A run with commentary.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Demo {
    /// The name of a built-in scenario.
    pub scenario: String,
    /// The name of a built-in lock.
    pub lock: String,
    /// The commentary, in Markdown.
    pub text: String,
}
