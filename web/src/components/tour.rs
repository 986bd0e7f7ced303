//! The stops of the tour, as a row of links.

use locklab_core::i18n::Language;
use yew::{Html, html};

use crate::messages::messages;
use crate::state::{Chapter, TOUR};

/// Renders the stops, and marks the one with the stem `current`.
pub fn stops(current: Option<&str>, language: Language) -> Html {
    html! {
        <nav class="tour" aria-label={messages(language).tour}>
            { for TOUR.iter().map(|stop| html! {
                <a href={format!("#tour/{}", stop.stem)} data-stop={stop.name.english()}
                    title={Chapter::find(stop.stem).map(|chapter| chapter.lesson(language).title.as_str())}
                    aria-current={(current == Some(stop.stem)).then_some("step")}>
                    { stop.name.in_language(language) }
                </a>
            }) }
        </nav>
    }
}
