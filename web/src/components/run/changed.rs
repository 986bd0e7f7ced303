//! A banner for modified scenarios, whose title and question may no longer match the run.

use locklab_core::i18n::Language;
use yew::{Callback, Html, html};

use crate::messages::messages;
use crate::state::{Action, LoadedRun};

/// Renders the list of changes and a reset button, or nothing if the scenario is unmodified.
pub fn changes_banner(loaded: &LoadedRun, language: Language, dispatch: &Callback<Action>) -> Html {
    let Some(changes) = &loaded.changes else { return Html::default() };
    html! {
        <p class="changes-banner">
            <strong>{ changes.in_language(language).to_owned() }</strong>
            <button type="button" class="restore" onclick={dispatch.reform(|_| Action::Reset)}>
                { messages(language).restore }
            </button>
        </p>
    }
}
