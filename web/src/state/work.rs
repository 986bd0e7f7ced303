//! The user's work: the one scenario text that the editor, the menus, the sliders and the review's form all change.
//!
//! Lessons, levels and links show runs of their own, and leave the work alone.

use locklab_core::api::Error;
use locklab_core::i18n::Text;
use locklab_core::scenario::{Scenario, library};
use locklab_core::tr;
use serde::{Deserialize, Serialize};

use super::{Action, DEFAULT_SCENARIO, Draft, ImportAction, Panel, RunSource, State, View};

/// A scenario file, which may have errors.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Work {
    /// The scenario's name.
    pub name: String,
    /// Its text.
    pub text: String,
}

impl Work {
    /// Parses the text.
    ///
    /// # Errors
    /// Fails if it is not a valid scenario.
    pub fn scenario(&self) -> Result<Scenario, Error> {
        Ok(Scenario::parse(&self.name, &self.text)?)
    }
}

impl Action {
    /// Returns whether the scenario on the timeline is the user's work after this action.
    pub(super) fn edits_work(&self) -> bool {
        use Action::{
            AddFault, EditFault, EditText, Override, Redo, RemoveFault, Reset, SelectLock, SelectScenario, Undo,
        };
        match self {
            Action::Import(ImportAction::File { name, .. }) => name.ends_with(".toml"),
            SelectScenario(_) | SelectLock(_) | Override(_) | EditText(_) | Reset | Undo | Redo => true,
            other => matches!(other, AddFault(..) | EditFault(..) | RemoveFault(_)),
        }
    }
}

impl State {
    /// Returns the text in the editor.
    pub fn editor_text(&self) -> &str {
        self.draft.as_ref().map_or(&self.loaded.text, |draft| &draft.text)
    }

    /// Makes the scenario on the timeline the user's work.
    pub(super) fn keep_work(mut self) -> State {
        if self.view == View::Run && !self.loaded.is_imported() {
            self.is_work_linked = false;
            self.work = Some(Work { name: self.loaded.source.name().to_owned(), text: self.editor_text().to_owned() });
        }
        self
    }

    /// Shows the user's work on the timeline or, if there is none, the last run that was not a lesson's.
    pub(super) fn open_work(self) -> State {
        let is_borrowed = self.loaded.is_lesson;
        let state = State { view: View::Run, ..self };
        let Some(work) = state.work.clone().filter(|work| is_borrowed || work.text != state.editor_text()) else {
            return if is_borrowed { state.select_scenario(DEFAULT_SCENARIO) } else { state };
        };
        let mut state = state.load(Ok(RunSource::from_text(&work.name, &work.text)));
        let Some(error) = state.error.take() else { return state };
        let draft = Some(Draft { text: work.text, error: Some(error) });
        State { draft, panel: Panel::Editor, ..state.select_scenario(DEFAULT_SCENARIO) }
    }

    pub(super) fn select_lock(self, name: &str) -> State {
        let source = self.ensure_valid_draft().map(|()| self.loaded.source.with_lock(name));
        self.load(source)
    }
}

/// Removes what a changed scenario still says about the built-in one that it was made from.
pub(super) fn drop_stale_prose(scenario: &mut Scenario) {
    let Some(original) = library::find(&scenario.name).map(|built_in| built_in.scenario()) else { return };
    if scenario.title == original.title {
        scenario.title = tr!("Your variation of {name}", name = scenario.name);
    }
    for (text, original) in [(&mut scenario.question, original.question), (&mut scenario.takeaway, original.takeaway)] {
        if *text == original {
            *text = Text::default();
        }
    }
}

/// Removes the user's own question if it quotes a number that a setting had in `old_text`, and has no more.
pub(super) fn drop_changed_numbers(scenario: &mut Scenario, old_text: &str) {
    let Ok(old) = Scenario::parse(&scenario.name, old_text) else { return };
    let (before, after) = (old.to_toml(), scenario.to_toml());
    let count = |text: &str, number: &str| numbers(text).filter(|other| *other == number).count();
    let is_stale = |text: &Text| {
        numbers(text.english())
            .chain(numbers(text.chinese()))
            .any(|number| count(&after, number) < count(&before, number))
    };
    if is_stale(&scenario.question) {
        scenario.question = Text::default();
    }
}

fn numbers(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_ascii_digit()).filter(|digits| !digits.is_empty())
}
