//! A dismissible error notice.

use locklab_core::api::Error;
use locklab_core::i18n::Language;
use yew::{Callback, Html, html};

use crate::messages::messages;
use crate::state::Action;

pub fn notice(language: Language, error: &Error, dispatch: &Callback<Action>) -> Html {
    html! {
        <section class="card notice" role="alert">
            { error_message(error, language) }
            <button type="button" onclick={dispatch.reform(|_| Action::DismissError)}>
                { messages(language).close }
            </button>
        </section>
    }
}

/// Renders an error with its hint or source snippets.
pub fn error_message(error: &Error, language: Language) -> Html {
    match error {
        Error::File(errors) => html! { <pre class="diagnostics" tabindex="0">{ errors.render(language) }</pre> },
        Error::Invalid { message, hint } | Error::Server { message, hint } => html! {
            <div tabindex="0">
                <p>{ message.in_language(language) }</p>
                if let Some(hint) = hint {
                    <p class="muted">{ hint.in_language(language) }</p>
                }
            </div>
        },
    }
}
