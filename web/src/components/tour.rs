//! The stops of the tour, as a row of links.

use locklab_core::i18n::Language;
use yew::{Html, html};

use crate::messages::messages;
use crate::state::{Chapter, TourLength};

/// Renders the stops, and marks the one with the stem `current`.
pub fn stops(length: TourLength, current: Option<&str>, language: Language) -> Html {
    html! {
        <nav class="tour" aria-label={messages(language).tour}>
            { for length.stops().iter().map(|stop| html! {
                <a href={format!("#{}/{}", length.slug(), stop.stem)} data-stop={stop.name.english()}
                    title={Chapter::find(stop.stem).map(|chapter| chapter.lesson(language).title.as_str())}
                    aria-current={(current == Some(stop.stem)).then_some("step")}>
                    { stop.name.in_language(language) }
                </a>
            }) }
        </nav>
    }
}

/// Renders how long the tour takes, with a link to its other length. That stays at the stop `stem` if it has it.
pub fn lengths(current: TourLength, stem: &str, language: Language) -> Html {
    let link = |length: TourLength| match length.has_stop(stem) {
        true => format!("#{}/{stem}", length.slug()),
        false => format!("#{}", length.slug()),
    };
    html! {
        for length in TourLength::ALL {
            <a class="tour-length" href={(length != current).then(|| link(length))}>
                { length.label().in_language(language).to_owned() }
            </a>
        }
    }
}
