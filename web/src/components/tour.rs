//! The navigation of the guided tour: a link to each of its stops, which are lessons or the comparison table.

use locklab_core::i18n::Language;
use yew::{Html, html};

use crate::messages::messages;
use crate::state::{Chapter, TourLength};

/// Renders the stops, and marks `current`, which is the stem of a lesson's file name such as `01-setnx`.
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

/// Renders the durations of the full and the short tour, with a link to the one that is not `current`.
///
/// The link opens the stop `stem` if the other tour has that stop, and its first stop otherwise.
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
