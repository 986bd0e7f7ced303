//! The navigation of the tour.

use yew::{Html, html};

use crate::messages::messages;
use crate::state::{State, TOUR, TOUR_ROUTE};

/// Renders a link for each name among the stops.
pub fn stops(state: &State) -> Html {
    html! {
        <nav class="tour" aria-label={messages(state.language).tour}>
            for stops in TOUR.chunk_by(|stop, next| stop.name == next.name) {
                <a href={format!("#{TOUR_ROUTE}/{}", stops[0].stem)}
                    aria-current={stops.iter().any(|stop| state.open_stem() == Some(stop.stem)).then_some("step")}>
                    { stops[0].name.in_language(state.language) }
                </a>
            }
        </nav>
    }
}
