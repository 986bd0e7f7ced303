//! Views and URL routing.
//!
//! The URL fragment is either a replay code (`L1-…`, optionally followed by `&step=…` or `&at=…`, `&with=…` or
//! `&before=…`, `&axis=events`, `&from=…` and `&draft=…`) or the name of a view with an optional path, such as
//! `lessons/v1`. Either kind of fragment is called a route.

use std::rc::Rc;

use locklab_core::api::{Error, RunSpec, ScenarioSource};
use locklab_core::i18n::Language;
use locklab_core::replay::{ChoiceSpec, Override, ReplayCode, pack_text, unpack_text};
use locklab_core::time::{Span, Time};
use locklab_core::view::AxisMode;
use locklab_core::{msg, tr};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use serde::{Deserialize, Serialize};

use super::messages;
use crate::state::{
    Action, Choice, Cursor, DesignAction, DocumentAction, GameAction, ImportAction, MAX_COMPARED, Move, NewFault,
    ReviewAction, RunSource, State, Work,
};

/// A longer text is left out of the URL.
pub(in crate::state) const MAX_LINKED_BYTES: usize = 16 << 10;

/// A link has at most a position, compared locks, an axis, choices and a draft. More would only cause more runs.
const MAX_OPTIONS: usize = 5;

/// A top-level view.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum View {
    /// A run with its timeline and controls.
    #[default]
    Run,
    /// Only the timeline, for embedding in articles and slides. Selected by `?embed`.
    Embed,
    /// The course.
    Lessons,
    /// The front page: the ladder, or the full tables.
    Compare,
    /// The review of one lock.
    Review,
    /// The design review of the user's work.
    Design,
    /// The "Break this lock" game.
    Game,
}

/// A side panel of the run view.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Panel {
    /// The state diagram and the lock definition.
    #[default]
    State,
    /// The explanation, properties, metrics and steps.
    Explanation,
    /// The fault list and the scenario's text.
    Editor,
}

/// The route that shows whichever run is loaded. An imported history needs it, having no replay code.
pub const LOADED_RUN_ROUTE: &str = "file";

/// The route that shows the user's work on the timeline.
pub const WORK_ROUTE: &str = "timeline";

impl View {
    /// The places in the navigation bar, each with its route.
    pub const NAVIGATION: [(View, &'static str); 4] =
        [(View::Compare, "compare"), (View::Lessons, "lessons"), (View::Run, WORK_ROUTE), (View::Design, "design")];

    /// Returns the place in the navigation bar that the view belongs to.
    pub fn place(self) -> View {
        match self {
            View::Game => View::Lessons,
            View::Review => View::Design,
            other => other,
        }
    }
}

impl Action {
    /// Returns whether this action adds an entry to the browser's history. Smaller changes are left to undo.
    pub(in crate::state) fn opens_page(&self) -> bool {
        matches!(
            self,
            Action::SelectScenario(_)
                | Action::Choose(_)
                | Action::Document(DocumentAction::Open(_))
                | Action::Game(GameAction::OpenTimeline)
                | Action::Import(ImportAction::File { .. } | ImportAction::Worker(_))
                | Action::Review(ReviewAction::SelectLock(_) | ReviewAction::ApplyFix(_))
                | Action::Design(DesignAction::ReviewRun | DesignAction::StartTask(_))
        )
    }
}

impl View {
    /// Returns the view's name in the navigation bar.
    pub fn name(self, language: Language) -> &'static str {
        let message = match self {
            View::Run | View::Embed => msg!("Timeline"),
            View::Lessons => msg!("Learn"),
            View::Compare => msg!("Compare"),
            View::Review | View::Design => msg!("view" => "Review"),
            View::Game => msg!("Break it"),
        };
        message.in_language(language)
    }
}

impl State {
    /// Returns the URL fragment for the current state, or `None` if there is no run to link to.
    pub fn route(&self) -> Option<String> {
        match self.view {
            View::Run if matches!(self.runner.waiting(), Some(Action::EditText(_))) => {
                Some(format!("{WORK_ROUTE}/editor"))
            }
            _ if self.runner.waiting().is_some() => None,
            View::Run | View::Embed => self.run_route(),
            View::Review => Some(format!("review{}", self.review.route())),
            View::Lessons | View::Game => Some(self.lessons_route()),
            View::Design => self.design_link().or(Some("design".to_owned())),
            View::Compare => Some(if self.shows_tables { "compare/all".to_owned() } else { self.showcase.route() }),
        }
    }

    /// Returns the document title.
    pub fn title(&self) -> String {
        format!("{} · Locklab", self.content_title())
    }

    /// Returns the title of an exported or projected picture. It says if the scenario was changed, because its
    /// own title may then no longer be true.
    pub fn picture_title(&self) -> String {
        // In a lesson, the change is the label of the button that led to this run.
        let changes = match &self.presentation {
            _ if !self.loaded.is_lesson => self.loaded.is_changed.then(|| tr!("changed")),
            Some(shown) => shown.run_so_far().find_map(|slide| slide.action.clone()),
            None => None,
        };
        match changes {
            Some(changes) => format!("{} · {}", self.content_title(), changes.in_language(self.language)),
            None => self.content_title(),
        }
    }

    /// Returns the title of the open scenario, lesson or level, or else the view name.
    fn content_title(&self) -> String {
        let language = self.language;
        let title = match self.view {
            View::Run | View::Embed => Some(self.loaded.scenario.title.in_language(language).to_owned()),
            View::Lessons => self.lesson_title(),
            View::Game => self.game.level().map(|level| level.title.in_language(language).to_owned()),
            View::Compare | View::Review | View::Design => None,
        };
        title.unwrap_or_else(|| self.view.name(language).to_owned())
    }

    /// Returns the route of the timeline view for the current run.
    pub fn run_route(&self) -> Option<String> {
        if self.loaded.is_imported() {
            return Some(LOADED_RUN_ROUTE.to_owned());
        }
        // A replay code holds only a valid scenario. Append invalid editor text, so that Back and reload keep it.
        let draft = self.invalid_draft().filter(|draft| draft.text.len() <= MAX_LINKED_BYTES);
        let Some(link) = self.permalink() else { return self.invalid_draft().map(|_| format!("{WORK_ROUTE}/editor")) };
        Some(link + &draft.map_or_else(String::new, |draft| format!("&draft={}", escape(&draft.text))))
    }

    /// Returns the replay code, followed by the cursor position and the compared locks.
    pub fn permalink(&self) -> Option<String> {
        let mut link = self.loaded.replay_code()?;
        // Leave out the cursor if it is where the run opens anyway, or if a lesson's slide has placed it.
        if !self.loaded.is_lesson && self.cursor != Cursor::at_first_violation(&self.loaded) {
            let is_at_step = self.cursor == self.cursor.apply(&self.loaded, Move::To(self.cursor.step));
            link.push_str(&match is_at_step {
                true => format!("&step={}", self.cursor.step + 1),
                false => format!("&at={}", Span(self.cursor.at.0)),
            });
        }
        if let Some(before) = self.compared.first().filter(|_| self.shows_fix) {
            link.push_str(&format!("&before={}", before.replay_code()?));
        } else if !self.compared.is_empty() {
            let locks: Vec<&str> = self.compared.iter().map(|other| &*other.lock).collect();
            link.push_str(&format!("&with={}", locks.join(",")));
        }
        if self.axis == AxisMode::Adaptive {
            link.push_str("&axis=events");
        }
        let drawn = self.drawn.as_ref().filter(|(_, run)| Rc::ptr_eq(run, &self.loaded));
        if let Some((work, _)) = drawn.filter(|(work, _)| work.choice != work.choice.only_lock()) {
            link.push_str(&format!("&from={}", work.packed()));
        }
        Some(link)
    }

    /// Opens a URL fragment.
    pub(in crate::state) fn navigate(mut self, route: &str) -> State {
        self = self.leave_page();
        let (slug, rest) = route.split_once('/').unwrap_or((route, ""));
        match slug {
            LOADED_RUN_ROUTE if self.loaded.is_imported() => State { view: View::Run, ..self },
            LOADED_RUN_ROUTE if self.drawn.is_none() => {
                State { view: View::Compare, error: Some(messages::history_not_kept()), ..self }
            }
            WORK_ROUTE if rest == "editor" => {
                State { work: Some(self.shown_work()), view: View::Run, panel: Panel::Editor, ..self }.show()
            }
            LOADED_RUN_ROUTE | WORK_ROUTE => State { view: View::Run, ..self }.show(),
            "compare" => self.navigate_to_compare(rest),
            "lessons" => self.navigate_to_lessons(rest),
            "game" => self.navigate_to_game(rest),
            "design" => self.navigate_to_design(rest),
            "review" => self.navigate_to_review(rest),
            _ => self.open_permalink(route),
        }
    }

    /// Returns to an entry of the browser's history, in which the tab had `work`.
    pub(in crate::state) fn return_to(mut self, route: &str, work: Work) -> State {
        let (page, options) = route.split_once('&').unwrap_or((route, ""));
        let view = match page.split('/').next() {
            Some("design") => View::Design,
            _ if page.starts_with(WORK_ROUTE) || page.parse::<ReplayCode>().is_ok() => self.timeline_view(),
            _ => return self.navigate(route),
        };
        let (text, work) = (work.text(), self.current_form_of(work));
        // The options are about the text that the document had then.
        let options = if text == work.text() { options } else { "" };
        let state = State { view, ..self.leave_page() };
        let state = match spec_of(page) {
            // The address has the last run before the errors.
            Ok((spec, _)) if options.contains("draft=") => state.open(Work::new(spec)).open_typed(work),
            _ => state.open(work),
        };
        state.with_options(options, /* takes_draft */ false)
    }

    fn leave_page(mut self) -> State {
        if let (View::Lessons, Some(shown)) = (self.view, &self.presentation) {
            self.lessons.left_at = shown.index;
        }
        (self.lessons.notes, self.note) = (None, None);
        self.undo_history.stop_merging();
        self.design.iter_mut().for_each(|design| design.slide = None);
        self.end_presentation()
    }

    fn timeline_view(&self) -> View {
        if self.view == View::Embed { View::Embed } else { View::Run }
    }

    /// Opens a replay code and applies its `&` options, with a warning if it no longer reproduces the original run.
    /// A scenario that this release refuses opens in the editor, with its error.
    fn open_permalink(self, route: &str) -> State {
        let (replay_code, options) = route.split_once('&').unwrap_or((route, ""));
        let (spec, code) = match spec_of(replay_code) {
            Ok(opened) => opened,
            Err(error) => return State { error: Some(error), projected: None, ..self },
        };
        let is_work = self.drawn.as_ref().is_some_and(|(work, run)| {
            work.is_like(&self.shown_work()) && run.replay_code().as_deref() == Some(replay_code)
        });
        let tested = (self.view == View::Design).then(|| Box::new(self.shown_work()));
        let mut state = State { view: self.timeline_view(), ..self };
        if is_work && state.invalid_draft().is_none() {
            state = state.show();
        } else {
            // The choices count only if they still lead to the sender's run.
            let packed = options.split('&').find_map(|option| option.strip_prefix("from="));
            let chosen = packed.and_then(Work::unpacked).map(|work| state.clone().open(work));
            let is_same = |it: &State| it.loaded.run().is_ok_and(|run| code.verify(&run.history).is_none());
            state = match chosen.filter(|it| it.runner.job().is_some() || (it.error.is_none() && is_same(it))) {
                Some(chosen) => chosen,
                None => state.open(Work { tested, ..Work::new(spec) }),
            };
        }
        let warning = state.loaded.run().ok().and_then(|run| code.verify(&run.history)).map(Error::new);
        let error = state.invalid_draft().map_or(warning, |draft| draft.error.clone());
        State { error, ..state }.with_options(options, /* takes_draft */ true)
    }

    /// Applies the options of a route. Invalid ones are ignored, and a missing one has its default.
    fn with_options(self, options: &str, takes_draft: bool) -> State {
        let cursor = Cursor::at_first_violation(&self.loaded);
        let state = State { compared: Vec::new(), axis: AxisMode::Linear, cursor, cursor_moved: false, ..self };
        let options = form_urlencoded::parse(options.as_bytes()).take(MAX_OPTIONS);
        options.fold(State { shows_fix: false, ..state }, |mut state, (name, value)| match &*name {
            "step" => match value.parse::<usize>() {
                Ok(step) => state.move_cursor(Move::To(step.saturating_sub(1))),
                Err(_) => state,
            },
            "at" => match value.parse::<Span>() {
                Ok(at) => state.move_cursor(Move::At(Time(at.0))),
                Err(_) => state,
            },
            "draft" if takes_draft => {
                let work = Work::from_text(state.loaded.source.name(), &value);
                state.open_typed(work)
            }
            "axis" if value == "events" => State { axis: AxisMode::Adaptive, ..state },
            "with" => value.split(',').take(MAX_COMPARED).fold(state, State::add_comparison),
            "before" => {
                let before = spec_of(&value).ok().and_then(|it| state.runner.load(&RunSource::Simulated(it.0)).ok());
                State { compared: Vec::from_iter(before.map(Rc::new)), shows_fix: true, ..state }
            }
            _ => state,
        })
    }
}

/// What a link says about the choices that have led to its run.
#[derive(Serialize, Deserialize)]
struct LinkedChoice {
    name: String,
    /// `None` for a built-in scenario.
    text: Option<String>,
    overrides: Vec<Override>,
    choices: Option<ChoiceSpec>,
    choice: Choice,
    is_shop: bool,
}

impl Work {
    fn packed(&self) -> String {
        let Work { spec: RunSpec { scenario, overrides, choices, .. }, choice, is_shop, .. } = self.clone();
        let text = (!scenario.is_built_in()).then(|| scenario.text().into_owned());
        let linked = LinkedChoice { name: scenario.name, text, overrides, choices, choice, is_shop };
        pack_text(&serde_json::to_string(&linked).expect("choices are serializable"))
    }

    fn unpacked(packed: &str) -> Option<Work> {
        let LinkedChoice { name, text, overrides, choices, choice, is_shop } =
            serde_json::from_str(&unpack_text(packed)?).ok()?;
        let scenario =
            text.map_or_else(|| ScenarioSource::built_in(&name).ok(), |text| Some(ScenarioSource::new(&name, &text)))?;
        // Each button costs a search.
        let is_possible = choice.faults.len() <= NewFault::ALL.len();
        is_possible.then(|| Work { choice, is_shop, ..Work::new(RunSpec { scenario, lock: None, overrides, choices }) })
    }
}

pub(in crate::state) fn spec_of(replay_code: &str) -> Result<(RunSpec, ReplayCode), Error> {
    let code: ReplayCode = replay_code.parse()?;
    Ok((RunSpec::from_replay_code(&code, |path| Err(messages::needs_local_file(path)))?, code))
}

/// Encodes text for a route.
pub(in crate::state) fn escape(text: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');
    utf8_percent_encode(text, ESCAPED).to_string()
}

pub(in crate::state) fn unescape(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}
