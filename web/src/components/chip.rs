//! Client names and lock names.

use locklab_core::i18n::{Language, Localize};
use locklab_core::locks;
use locklab_core::view::svg::client_class;
use yew::{Html, html};

/// Renders a client's name in its timeline color.
pub fn chip(index: usize, name: &str) -> Html {
    html! { <span class={format!("chip {}", client_class(index))}>{ name.to_owned() }</span> }
}

/// Returns the display name of the lock with this id.
pub fn lock_name(id: &str, language: Language) -> String {
    locks::display_name(id).localize(language)
}
