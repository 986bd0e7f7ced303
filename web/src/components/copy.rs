//! The button that copies a link to what is on the screen.

use locklab_core::i18n::Language;
use yew::{Html, Properties, component, html, use_effect_with, use_state_eq};

use crate::browser::{files, location};
use crate::messages::messages;

#[derive(PartialEq, Properties)]
pub struct CopyLinkProperties {
    pub language: Language,
    /// `None` if no link can hold the state.
    pub route: Option<String>,
}

#[component]
pub fn CopyLink(CopyLinkProperties { language, route }: &CopyLinkProperties) -> Html {
    let copied = use_state_eq(|| None);
    let messages = messages(*language);
    let label = if route.is_some() && *copied == *route { messages.copied } else { messages.copy };
    // The click can end the typing in a field, and `route` then changes with the next render. The copy waits for it.
    let is_due = use_state_eq(|| false);
    let onclick = {
        let is_due = is_due.clone();
        move |_| is_due.set(true)
    };
    use_effect_with((*is_due, route.clone()), move |(was_clicked, route)| {
        if let Some(route) = route.as_ref().filter(|_| *was_clicked) {
            // The address bar lags behind the state.
            location::replace_route(route, location::work().as_ref());
            files::copy_to_clipboard(&location::url());
            copied.set(Some(route.clone()));
        }
        is_due.set(false);
    });
    html! { <button type="button" class="copy" disabled={route.is_none()} {onclick}>{ label }</button> }
}
