//! Opens a file: a history, simulated or live, or a scenario.

use locklab_core::i18n::Language;
use yew::{Callback, Event, Html, html};

use crate::browser;
use crate::components::effects::bring;
use crate::state::Action;
use crate::messages::words;

/// The button that opens a file; `reading` is the name of the one that is being read.
pub fn open_file(language: Language, reading: Option<&str>, dispatch: &Callback<Action>) -> Html {
    let words = words(language);
    let chosen = {
        let dispatch = dispatch.clone();
        Callback::from(move |event: Event| {
            browser::chosen_files(&event).iter().for_each(|files| bring(files, &dispatch));
        })
    };
    html! {
        <>
            <label class="open-file" title={words.open_hint}>
                <input type="file" class="visually-hidden" accept=".jsonl,.json,.ndjson,.toml" onchange={chosen} />
                { words.open_file }
            </label>
            <span class="quiet small" role="status">
                if let Some(name) = reading { { words.reading }{ " " }{ name.to_owned() } }
            </span>
        </>
    }
}
