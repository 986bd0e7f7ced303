//! A history that was opened from a file: where it is from, and the way back.

use locklab_core::i18n::Language;
use yew::{Callback, Html, html};

use crate::state::{Action, Played};
use crate::messages::words;

pub fn recorded(language: Language, played: &Played, can_go_back: bool, dispatch: &Callback<Action>) -> Html {
    let Ok(run) = played.run() else { return Html::default() };
    let words = words(language);
    let header = &run.history.header;
    html! {
        <p class="recorded">
            <span class="quiet label">{ words.recorded }</span>
            <strong class="mono">{ played.piece.source.name().to_owned() }</strong>
            <span class="quiet label">{ words.lock }</span>
            <strong class="mono">{ header.lock.clone() }</strong>
            <span class="quiet label">{ words.played_on }</span>
            <span class="played-on">
                { header.played_on.words().in_language(language).to_owned() }
            </span>
            if can_go_back {
                <button type="button" class="undo-file" onclick={dispatch.reform(|_| Action::Undo)}>{ words.back_to_run }</button>
            }
        </p>
    }
}
