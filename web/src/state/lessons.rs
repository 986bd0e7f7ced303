//! The course: which lesson is open, and how far its class has come.

use std::collections::BTreeMap;
use std::rc::Rc;

use locklab_core::i18n::Language;
use locklab_core::lesson::{COURSE, Lesson, Scene};
use locklab_core::scenario::library;

use super::{Piece, Played, Source, State, Trouble, View};

/// A class that takes the course.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Class {
    /// The lesson that is open, by its place in the course; `None`: the list of them.
    pub lesson: Option<usize>,
    /// The lesson that was open before the list: there the class finds itself again.
    pub left: Option<usize>,
    /// How far it has come.
    pub stage: Stage,
    /// The answer that was picked.
    pub picked: Option<usize>,
    /// Whether the teacher's notes are shown in place of the lesson.
    pub notes: bool,
    /// Whether the letters are large, for a projector.
    pub large: bool,
    /// The lessons that have been loaded.
    loaded: BTreeMap<(usize, Language), Rc<Loaded>>,
}

/// How far a lesson has come.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// The class guesses.
    #[default]
    Asked,
    /// The answers are marked.
    Marked,
    /// The run is shown.
    Revealed,
    /// What is to be seen in it, and why it came to that.
    Explained,
    /// The run with one thing changed is shown.
    Changed,
    /// What to take home.
    Concluded,
}

impl Stage {
    /// Every stage, in order: the stops of a presenter's remote.
    const ALL: [Stage; 6] =
        [Stage::Asked, Stage::Marked, Stage::Revealed, Stage::Explained, Stage::Changed, Stage::Concluded];
}

/// A lesson, and what the run says of its answers.
#[derive(Clone, Debug, PartialEq)]
pub struct Loaded {
    /// The lesson.
    pub lesson: Lesson,
    /// Whether each answer is right.
    pub right: Vec<bool>,
}

/// What a class can do.
#[derive(Clone, Debug, PartialEq)]
pub enum Study {
    /// The text of a lesson has arrived.
    Arrived {
        /// Which lesson.
        lesson: usize,
        /// In which language.
        language: Language,
        /// Its text.
        text: String,
    },
    /// Pick an answer.
    Pick(usize),
    /// On to the next stage, and after the last to the next lesson.
    On,
    /// Back to the stage before, and from the first to the lesson before.
    Back,
    /// To a stage.
    To(Stage),
    /// The notes turn to where the class is, as [`Class::whereabouts`] told it.
    Follow(String),
    /// Large letters, or ordinary ones.
    Enlarge,
}

impl Class {
    /// The open lesson in a language, if it has been loaded.
    pub fn open(&self, language: Language) -> Option<&Rc<Loaded>> {
        self.loaded.get(&(self.lesson?, language))
    }

    /// A lesson by its place in the course, if it has been loaded.
    pub fn loaded(&self, lesson: usize, language: Language) -> Option<&Rc<Loaded>> {
        self.loaded.get(&(lesson, language))
    }

    /// The lessons whose text is needed and not here: the open one, or for the list all of them.
    pub fn wanted(&self, language: Language) -> Vec<usize> {
        let shown = match self.lesson {
            Some(lesson) => lesson..lesson + 1,
            None => 0..COURSE.len(),
        };
        shown.filter(|lesson| !self.loaded.contains_key(&(*lesson, language))).collect()
    }

    /// Where the class is, for the teacher's notes in another window: the lesson and the stage. The notes themselves tell nothing.
    pub fn whereabouts(&self) -> Option<String> {
        let lesson = self.lesson.filter(|_| !self.notes)?;
        Some(format!("{lesson} {}", self.stage as usize))
    }

    fn followed(self, whereabouts: &str) -> Class {
        let place =
            whereabouts.split_once(' ').and_then(|(lesson, stage)| Some((lesson.parse().ok()?, stage.parse().ok()?)));
        let place = place.and_then(|(lesson, stage): (usize, usize)| Some((lesson, *Stage::ALL.get(stage)?)));
        match place.filter(|(lesson, _)| self.notes && *lesson < COURSE.len()) {
            Some((lesson, stage)) => Class { lesson: Some(lesson), stage, ..self },
            None => self,
        }
    }

    /// What the address bar says after `lessons`.
    pub(super) fn place(&self) -> String {
        let notes = if self.notes { "/notes" } else { "" };
        self.lesson.and_then(|lesson| COURSE.get(lesson)).map_or(String::new(), |stem| format!("/{stem}{notes}"))
    }

    /// Opens what the address bar says after `lessons`.
    pub(super) fn visited(self, place: &str) -> Class {
        let (stem, rest) = place.split_once('/').unwrap_or((place, ""));
        let lesson = COURSE.iter().position(|known| *known == stem);
        if lesson == self.lesson && !self.notes && rest.is_empty() {
            return self;
        }
        Class { lesson, left: self.lesson, notes: rest == "notes", stage: Stage::Asked, picked: None, ..self }
    }
}

impl State {
    /// The state after something that a class did.
    pub(super) fn studied(mut self, study: Study) -> State {
        match study {
            Study::Arrived { lesson, language, text } => {
                match Lesson::parse(&text, language) {
                    Ok(parsed) => {
                        let right = right_of(&parsed);
                        self.class.loaded.insert((lesson, language), Rc::new(Loaded { lesson: parsed, right }));
                    }
                    Err(wrong) => self.trouble = Some(Trouble::unreadable(&wrong.to_string())),
                }
                self
            }
            Study::Pick(answer) if self.class.stage == Stage::Asked => {
                self.class.picked = Some(answer);
                self
            }
            Study::Pick(_) => self,
            Study::Enlarge => {
                self.class.large ^= true;
                self
            }
            Study::On => self.on(),
            Study::Back => self.back(),
            Study::To(stage) => self.at_stage(stage),
            Study::Follow(whereabouts) => State { class: self.class.clone().followed(&whereabouts), ..self },
        }
    }

    fn on(self) -> State {
        match (self.class.lesson, Stage::ALL.get(self.class.stage as usize + 1)) {
            (None, _) => self.in_lesson(0),
            (Some(_), Some(next)) => self.at_stage(*next),
            (Some(lesson), None) if lesson + 1 < COURSE.len() => self.in_lesson(lesson + 1),
            (Some(_), None) => self,
        }
    }

    fn back(self) -> State {
        match (self.class.lesson, (self.class.stage as usize).checked_sub(1)) {
            (_, Some(before)) => self.at_stage(Stage::ALL[before]),
            // It is where its class left it, if it has been here.
            (Some(lesson), None) if lesson > 0 => self.in_lesson(lesson - 1).at_stage(Stage::Concluded),
            _ => self,
        }
    }

    fn in_lesson(mut self, lesson: usize) -> State {
        self.class = Class { lesson: Some(lesson), stage: Stage::Asked, picked: None, notes: false, ..self.class };
        self
    }

    /// Shows the run of a stage.
    fn at_stage(mut self, stage: Stage) -> State {
        let Some(loaded) = self.class.open(self.language).cloned() else { return self };
        self.class.stage = stage;
        self.beside.clear();
        match stage {
            Stage::Asked => self,
            Stage::Marked | Stage::Revealed | Stage::Explained => self.with(piece_of(&loaded.lesson.reveal)),
            Stage::Changed | Stage::Concluded => self.with(piece_of(&loaded.lesson.change)),
        }
    }

    /// Shows what the address bar says after `lessons`.
    pub(super) fn in_class(self, place: &str) -> State {
        State { view: View::Lessons, playing: false, class: self.class.clone().visited(place), ..self }
    }
}

/// Whether each answer of a lesson is right: its run says so.
fn right_of(lesson: &Lesson) -> Vec<bool> {
    let played = piece_of(&lesson.reveal).and_then(|piece| Played::of(&piece));
    let run = played.as_ref().ok().and_then(|played| played.run().ok());
    let is_right = |answer: &locklab_core::lesson::Answer| {
        run.is_some_and(|run| answer.claim.is_true(&run.history, &run.report).unwrap_or(false))
    };
    lesson.answers.iter().map(is_right).collect()
}

fn piece_of(scene: &Scene) -> Result<Piece, Trouble> {
    let scenario = library::find(&scene.scenario).ok_or_else(|| Trouble::no_scenario(&scene.scenario))?;
    Ok(Piece { lock: scene.lock.clone(), ..Piece::of(Source::BuiltIn(scenario))? })
}
