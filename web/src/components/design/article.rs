//! A part of a design review that the worker has laid out.

use locklab_core::i18n::{Language, Text};
use yew::{Html, html};

/// Renders `markup`, in which the worker has escaped everything that comes from the scenario.
pub fn article(class: &'static str, markup: &Text, language: Language) -> Html {
    html! { <div {class}>{ Html::from_html_unchecked(markup.in_language(language).to_owned().into()) }</div> }
}
