//! Client name badges.

use yew::{Html, html};

/// Renders a client's name in its timeline color.
pub fn chip(index: usize, name: &str) -> Html {
    html! { <span class={format!("chip client-{}", index % 6)}>{ name.to_owned() }</span> }
}
