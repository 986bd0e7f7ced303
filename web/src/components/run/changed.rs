//! What is otherwise in the run that is shown than its scenario's title and question say, and the way back to that scenario.

use locklab_core::i18n::Language;
use yew::{Callback, Html, html};

use crate::state::{Action, Played};
use crate::messages::words;

/// A note below the title; nothing where all is as it was.
pub fn changed_here(played: &Played, language: Language, dispatch: &Callback<Action>) -> Html {
    let Some(changes) = &played.changes else { return Html::default() };
    html! {
        <p class="changed-here">
            <strong>{ changes.in_language(language).to_owned() }</strong>
            <button type="button" class="original" onclick={dispatch.reform(|_| Action::Restore)}>
                { words(language).restore }
            </button>
        </p>
    }
}
