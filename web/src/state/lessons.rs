//! State of the lessons view: the open lesson and its current stage.

use std::collections::BTreeMap;
use std::rc::Rc;

use locklab_core::api::{Error, RunSpec, ScenarioSource};
use locklab_core::i18n::Language;
use locklab_core::teach::lesson::{COURSE, Demo, Lesson};
use serde::{Deserialize, Serialize};

use super::{LoadedRun, RunSource, State, View, messages};

/// The user's position in the course, and the lessons loaded so far.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LessonsState {
    /// Index of the open lesson in [`COURSE`], or `None` for the lesson list.
    pub lesson: Option<usize>,
    /// The previously open lesson, which the list scrolls to.
    pub previous: Option<usize>,
    /// The current stage of the open lesson.
    pub stage: Stage,
    /// Index of the selected answer.
    pub selected_answer: Option<usize>,
    /// Whether the teacher's notes are shown in place of the lesson.
    pub shows_notes: bool,
    /// Whether to use large text, for a projector.
    pub uses_large_text: bool,
    content: BTreeMap<(usize, Language), Rc<LessonContent>>,
    errors: BTreeMap<(usize, Language), Error>,
}

/// A stage of a lesson. Each stage reveals more of it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Stage {
    /// The question is open for answers.
    #[default]
    Question,
    /// The answers are marked as correct or incorrect.
    Answer,
    /// The run is shown.
    Run,
    /// The run is explained.
    Explanation,
    /// A variation of the run is shown.
    Variation,
    /// The key points are shown.
    KeyPoints,
}

impl Stage {
    /// All stages, in presentation order.
    const ALL: [Stage; 6] =
        [Stage::Question, Stage::Answer, Stage::Run, Stage::Explanation, Stage::Variation, Stage::KeyPoints];
}

/// A parsed lesson with its answer key.
#[derive(Clone, Debug, PartialEq)]
pub struct LessonContent {
    /// The lesson.
    pub lesson: Lesson,
    /// Whether each answer is correct.
    pub correct: Vec<bool>,
}

/// An action in the lessons view.
#[derive(Clone, Debug, PartialEq)]
pub enum LessonAction {
    /// A lesson file has been fetched.
    Fetched {
        /// Index in [`COURSE`].
        lesson: usize,
        /// The language of the file.
        language: Language,
        /// The Markdown source.
        text: String,
    },
    /// A lesson file could not be fetched.
    FetchFailed {
        /// Index in [`COURSE`].
        lesson: usize,
        /// The language of the file.
        language: Language,
    },
    /// Selects an answer.
    SelectAnswer(usize),
    /// Advances to the next stage, or from the last stage to the next lesson.
    Next,
    /// Returns to the previous stage, or from the first stage to the previous lesson.
    Previous,
    /// Jumps to a stage.
    GoTo(Stage),
    /// Moves the teacher's notes to the lesson and stage presented in another window.
    Follow(usize, Stage),
    /// Toggles large text.
    ToggleLargeText,
}

impl LessonsState {
    /// Returns the open lesson, if it has been loaded.
    pub fn current(&self, language: Language) -> Option<&Rc<LessonContent>> {
        self.content.get(&(self.lesson?, language))
    }

    /// Returns the error from the last failed attempt to load the open lesson.
    pub fn error(&self, language: Language) -> Option<&Error> {
        self.errors.get(&(self.lesson?, language))
    }

    /// Returns the lesson at the given index, if it has been loaded.
    pub fn content(&self, lesson: usize, language: Language) -> Option<&Rc<LessonContent>> {
        self.content.get(&(lesson, language))
    }

    /// Returns the lessons that still need to be fetched for the current view.
    pub fn missing(&self, language: Language) -> Vec<usize> {
        let shown = match self.lesson {
            Some(lesson) => lesson..lesson + 1,
            None => 0..COURSE.len(),
        };
        shown.filter(|lesson| !self.content.contains_key(&(*lesson, language))).collect()
    }

    /// Returns the lesson and stage being presented, or `None` in the lesson list and the teacher's notes.
    pub fn position(&self) -> Option<(usize, Stage)> {
        self.lesson.filter(|_| !self.shows_notes).map(|lesson| (lesson, self.stage))
    }

    /// Returns the part of the URL fragment after `lessons`.
    pub(super) fn route(&self) -> String {
        let notes = if self.shows_notes { "/notes" } else { "" };
        self.lesson.and_then(|lesson| COURSE.get(lesson)).map_or(String::new(), |stem| format!("/{stem}{notes}"))
    }

    pub(super) fn navigate(self, path: &str) -> LessonsState {
        let (stem, rest) = path.split_once('/').unwrap_or((path, ""));
        let lesson = COURSE.iter().position(|known| *known == stem);
        if lesson == self.lesson && !self.shows_notes && rest.is_empty() {
            return self;
        }
        LessonsState {
            lesson,
            previous: self.lesson,
            shows_notes: rest == "notes",
            stage: Stage::Question,
            selected_answer: None,
            ..self
        }
    }
}

impl State {
    pub(super) fn apply_lesson_action(mut self, action: LessonAction) -> State {
        match action {
            LessonAction::Fetched { lesson, language, text } => {
                match Lesson::parse(&text, language) {
                    Ok(parsed) => {
                        let correct = answer_key(&parsed);
                        self.lessons
                            .content
                            .insert((lesson, language), Rc::new(LessonContent { lesson: parsed, correct }));
                    }
                    Err(error) => {
                        self.lessons.errors.insert((lesson, language), messages::invalid_lesson(&error.to_string()));
                    }
                }
                self
            }
            LessonAction::FetchFailed { lesson, language } => {
                self.lessons.errors.insert((lesson, language), messages::lesson_unavailable());
                self
            }
            LessonAction::SelectAnswer(answer) if self.lessons.stage == Stage::Question => {
                self.lessons.selected_answer = Some(answer);
                self
            }
            LessonAction::SelectAnswer(_) => self,
            LessonAction::ToggleLargeText => {
                self.lessons.uses_large_text ^= true;
                self
            }
            LessonAction::Next => self.next_stage(),
            LessonAction::Previous => self.previous_stage(),
            LessonAction::GoTo(stage) => self.set_stage(stage),
            LessonAction::Follow(lesson, stage) => {
                if self.lessons.shows_notes && lesson < COURSE.len() {
                    self.lessons.lesson = Some(lesson);
                    self.lessons.stage = stage;
                }
                self
            }
        }
    }

    fn next_stage(self) -> State {
        match (self.lessons.lesson, Stage::ALL.get(self.lessons.stage as usize + 1)) {
            (None, _) => self.open_lesson(0),
            (Some(_), Some(next)) => self.set_stage(*next),
            (Some(lesson), None) if lesson + 1 < COURSE.len() => self.open_lesson(lesson + 1),
            (Some(_), None) => self,
        }
    }

    fn previous_stage(self) -> State {
        match (self.lessons.lesson, (self.lessons.stage as usize).checked_sub(1)) {
            (_, Some(before)) => self.set_stage(Stage::ALL[before]),
            (Some(lesson), None) if lesson > 0 => self.open_lesson(lesson - 1).set_stage(Stage::KeyPoints),
            _ => self,
        }
    }

    fn open_lesson(mut self, lesson: usize) -> State {
        self.lessons = LessonsState {
            lesson: Some(lesson),
            stage: Stage::Question,
            selected_answer: None,
            shows_notes: false,
            ..self.lessons
        };
        self
    }

    /// Moves to `stage` and loads its run.
    fn set_stage(mut self, stage: Stage) -> State {
        let Some(content) = self.lessons.current(self.language).cloned() else { return self };
        self.lessons.stage = stage;
        self.compared.clear();
        match stage {
            Stage::Question => self,
            Stage::Answer | Stage::Run | Stage::Explanation => self.load(demo_source(&content.lesson.reveal)),
            Stage::Variation | Stage::KeyPoints => self.load(demo_source(&content.lesson.variation)),
        }
    }

    /// Opens the route `lessons/{path}`.
    pub(super) fn navigate_to_lessons(self, path: &str) -> State {
        State { view: View::Lessons, playing: false, lessons: self.lessons.clone().navigate(path), ..self }
    }
}

/// Checks each answer against the lesson's run.
fn answer_key(lesson: &Lesson) -> Vec<bool> {
    let loaded = demo_source(&lesson.reveal).and_then(|source| LoadedRun::new(&source));
    let run = loaded.as_ref().ok().and_then(|loaded| loaded.run().ok());
    let is_correct = |answer: &locklab_core::teach::lesson::Answer| {
        run.is_some_and(|run| answer.claim.is_true(&run.history, &run.report).unwrap_or(false))
    };
    lesson.answers.iter().map(is_correct).collect()
}

fn demo_source(demo: &Demo) -> Result<RunSource, Error> {
    let spec = RunSpec::new(ScenarioSource::built_in(&demo.scenario)?);
    Ok(RunSource::Simulated(spec).with_lock(&demo.lock))
}
