//! Client names and lock names.

use locklab_core::locks;
use locklab_core::view::svg::client_class;
use yew::{Html, html};

/// Renders a client's name in its timeline color.
pub fn chip(index: usize, name: &str) -> Html {
    html! { <span class={format!("chip {}", client_class(index))}>{ name.to_owned() }</span> }
}

/// Renders the lock's alias from `v1` to `v5`, by which the lessons refer to it. Empty if it has none.
pub fn lock_version(lock: &str) -> Html {
    let aliases = locks::find(lock).map_or(&[][..], |spec| spec.aliases);
    let version = aliases.iter().find(|alias| matches!(alias.as_bytes(), [b'v', b'1'..=b'5']));
    version.map(|version| html! { <><b class="version">{ *version }</b>{ " " }</> }).unwrap_or_default()
}
