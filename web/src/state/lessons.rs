//! The user's position among the lessons, the levels or the stops of the tour.
//!
//! A lesson is identified by the stem of its file name, such as `01-setnx`. The slides of the open lesson are in
//! [`State::presentation`].

use std::rc::Rc;
use std::sync::Arc;

use locklab_core::api::Error;
use locklab_core::teach::game::{LEVELS, Level};
use serde::{Deserialize, Serialize};

use super::{COURSE, Chapter, Deck, NotLoaded, Runner, SlideCode, State, TABLE, TOUR, TOUR_ROUTE, TourStop, View};

/// The open lesson, and how it is shown.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LessonsState {
    /// The open lesson, or `None` for the lesson list.
    pub chapter: Option<Arc<Chapter>>,
    /// All of its slides. The tour presents only some.
    pub deck: Option<Rc<Deck>>,
    /// The previously open lesson, which the list scrolls to.
    pub previous: Option<Arc<Chapter>>,
    /// Whether the user follows the tour instead of the whole course.
    pub is_tour: bool,
    /// `Some` if this window shows the teacher's notes, with the stage that the presenting window has reached.
    pub notes: Option<Stage>,
}

/// A part of a lesson.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Stage {
    /// The first run, up to the question.
    Question,
    /// The rest of the first run.
    Reveal,
    /// The further runs and the key points.
    Variation,
}

/// An action in the lessons view.
#[derive(Clone, Debug, PartialEq)]
pub enum LessonAction {
    /// Moves the teacher's notes to the lesson (by its stem) and stage presented in another window.
    Follow(String, Stage),
}

impl State {
    /// Returns the stem of the open lesson, level or stop.
    pub fn open_stem(&self) -> Option<&str> {
        match self.view {
            View::Lessons => self.lessons.chapter.as_ref().map(|chapter| chapter.stem.as_str()),
            View::Game => self.game.level().map(|level| level.name),
            View::Compare => self.lessons.is_tour.then_some(TABLE),
            View::Run | View::Embed | View::Review | View::Design => None,
        }
    }

    /// Returns whether the slides of a lesson, a level or the tour's table are shown.
    pub fn is_in_lesson(&self) -> bool {
        self.open_stem().is_some() && self.lessons.notes.is_none()
    }

    /// Returns the route of the following or the preceding lesson, in the tour if the user is on it.
    pub fn neighbor_route(&self, is_forward: bool) -> Option<String> {
        let stems: Vec<&str> = match self.view {
            _ if self.lessons.is_tour => TOUR.iter().map(|stop| stop.stem).collect(),
            View::Game => LEVELS.iter().map(|level| level.name).collect(),
            _ => COURSE.iter().map(|chapter| chapter.stem.as_str()).collect(),
        };
        let index = stems.iter().position(|stem| Some(*stem) == self.open_stem())?;
        let stem = stems.get(index.checked_add_signed(if is_forward { 1 } else { -1 })?)?;
        Some(format!("{}/{stem}", self.course_slug()))
    }

    /// Returns the lesson and stage being presented, for the teacher's notes in another window.
    pub fn presented_stage(&self) -> Option<(String, Stage)> {
        if self.view != View::Lessons || self.lessons.notes.is_some() {
            return None;
        }
        let stage = self.lessons.deck.as_ref()?.stage_of(self.presentation.as_ref()?.slide());
        Some((self.open_stem()?.to_owned(), stage))
    }

    /// Returns the code of the current slide, as a diff against the code of the previous run.
    pub fn excerpt(&self) -> Option<SlideCode> {
        let shown = self.presentation.as_ref()?;
        let mut earlier = shown.deck.slides[..shown.index].iter().map(|slide| &slide.loaded);
        let previous = earlier.rfind(|loaded| !Rc::ptr_eq(loaded, &shown.slide().loaded));
        let previous = previous.or(shown.deck.preceding_run.as_ref());
        SlideCode::new(&self.loaded, previous.map(Rc::as_ref), self.cursor.events, self.focus(), self.language)
    }

    /// Returns the route of the list, of the open lesson with its slide number, or of the level with its moves.
    pub(super) fn lessons_route(&self) -> String {
        let Some(stem) = self.open_stem() else { return self.course_slug().to_owned() };
        let suffix = match self.presentation.as_ref().map_or(0, |shown| shown.index) {
            _ if self.view == View::Game && !self.game.moves().is_empty() => format!("/{}", self.game.moves()),
            _ if self.lessons.notes.is_some() => "/notes".to_owned(),
            0 => String::new(),
            index => format!("/{}", index + 1),
        };
        format!("{}/{stem}{suffix}", self.course_slug())
    }

    fn course_slug(&self) -> &'static str {
        match self.view {
            _ if self.lessons.is_tour => TOUR_ROUTE,
            View::Game => "game",
            _ => "lessons",
        }
    }

    pub(super) fn apply_lesson_action(mut self, action: LessonAction) -> State {
        match action {
            LessonAction::Follow(stem, stage) if self.view == View::Lessons && self.lessons.notes.is_some() => {
                if self.open_stem() != Some(&stem) {
                    self = self.navigate(&format!("lessons/{stem}/notes"));
                }
                // Navigation resets the notes to the first stage.
                if self.lessons.notes.is_some() {
                    self.lessons.notes = Some(stage);
                }
            }
            LessonAction::Follow(..) => {}
        }
        self
    }

    /// Opens the next lesson, or the last slide of the previous one. After the last lesson, it opens the lesson list,
    /// except in presentation mode.
    pub(super) fn open_neighbor_lesson(self, is_forward: bool) -> State {
        let route = match (self.neighbor_route(is_forward), is_forward) {
            (Some(route), true) => route,
            (Some(route), false) if route.rsplit('/').next().and_then(Level::find).is_some() => route,
            // A slide number that is too high selects the last slide.
            (Some(route), false) => format!("{route}/{}", usize::MAX),
            (None, true) if self.open_stem().is_some() && self.projected.is_none() => "lessons".to_owned(),
            (None, _) => return self,
        };
        // Counting a visit adds an entry to the browser's history.
        State { visits: self.visits + 1, ..self }.navigate(&route)
    }

    /// Opens a stop of the tour. A lesson that is not a stop opens outside the tour.
    pub(super) fn navigate_to_tour(mut self, path: &str) -> State {
        let path = if path.is_empty() { TOUR[0].stem } else { path };
        let stem = path.split('/').next().unwrap_or_default();
        self.lessons.is_tour = TourStop::find(stem).is_some();
        match stem {
            TABLE => self.navigate_to_matrix(false),
            _ if Level::find(stem).is_some() => self.navigate_to_game(path),
            _ => self.navigate_to_lessons(path),
        }
    }

    /// Opens a `path` such as `01-setnx/3` (a slide) or `01-setnx/notes`.
    pub(super) fn navigate_to_lessons(mut self, path: &str) -> State {
        let (stem, rest) = path.split_once('/').unwrap_or((path, ""));
        (self.lessons.previous, self.lessons.deck) = (self.lessons.chapter.take(), None);
        let state = State { view: View::Lessons, ..self };
        match Chapter::find(stem).transpose() {
            Some(chapter) => state.open_lesson(chapter, rest),
            None => state,
        }
    }

    /// Runs a lesson and shows the slide with the number `place`, or its `notes`. On failure, only shows the error.
    pub(super) fn open_lesson(mut self, chapter: Result<Arc<Chapter>, Error>, place: &str) -> State {
        let chapter = match chapter {
            Ok(chapter) => chapter,
            Err(error) => return State { error: Some(error), ..self },
        };
        let runner = if chapter.is_own() { &mut self.runner } else { &mut Runner::default() };
        let deck = match Deck::of_lesson(&chapter, runner) {
            Ok(deck) => deck,
            Err(NotLoaded::Pending) => return self,
            Err(NotLoaded::Failed(error)) => return State { error: Some(chapter.locate(error)), ..self },
        };
        let stop = TourStop::find(&chapter.stem).filter(|_| self.lessons.is_tour);
        let shown = stop.map_or_else(|| deck.clone(), |stop| deck.excerpt(stop.slides));
        let notes = (place == "notes").then_some(Stage::Question);
        let lessons = LessonsState {
            chapter: Some(chapter),
            deck: Some(Rc::new(deck)),
            is_tour: stop.is_some(),
            notes,
            ..self.lessons
        };
        State { view: View::Lessons, lessons, ..self }
            .present(shown, place.parse::<usize>().unwrap_or(0).saturating_sub(1))
    }
}
