//! The page header: navigation, theme switch and language switch.

use locklab_core::i18n::Language;
use locklab_core::view::svg::Theme;
use yew::{Callback, Html, Properties, component, html};

use super::icon::{Icon, icon};
use crate::messages::{messages, theme};
use crate::state::{Action, View};

#[derive(PartialEq, Properties)]
pub struct HeaderProperties {
    pub language: Language,
    pub theme: Theme,
    pub view: View,
    /// The URL fragment of the current run. The timeline view links to it, because that view has no slug.
    pub run: Option<String>,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn Header(properties: &HeaderProperties) -> Html {
    let HeaderProperties { language, theme: selected, view, run, dispatch } = properties;
    let messages = messages(*language);
    let other_language = language.other();
    let (next_theme, theme_icon) = match selected {
        Theme::Auto => (Theme::Light, Icon::Auto),
        Theme::Light => (Theme::Dark, Icon::Light),
        Theme::Dark => (Theme::Auto, Icon::Dark),
    };
    let theme_label = format!("{}: {}", messages.theme, theme(*selected, *language));
    html! {
        <header class="masthead">
            <h1>{ "Locklab" }</h1>
            <p>{ messages.tagline }</p>
            <nav class="views" aria-label={messages.views}>
                { for View::NAVIGATION.into_iter().map(|target| {
                    let route = target.slug().or(run.as_deref()).unwrap_or_default();
                    html! {
                        <a href={format!("#{route}")} aria-current={(target == *view).then_some("page")}>
                            { target.name(*language) }
                        </a>
                    }
                }) }
            </nav>
            <button type="button" class="theme" aria-label={theme_label.clone()} title={theme_label}
                onclick={dispatch.reform(move |_| Action::SetTheme(next_theme))}>
                { icon(theme_icon) }
            </button>
            <button type="button" class="language" lang={other_language.tag()}
                onclick={dispatch.reform(move |_| Action::SetLanguage(other_language))}>
                { other_language.native_name() }
            </button>
        </header>
    }
}
