//! The list of scenarios by topic, each with its title and question.

use std::sync::LazyLock;

use locklab_core::i18n::{Language, Text};
use locklab_core::scenario::{Scenario, library};
use yew::{Callback, Html, InputEvent, Properties, component, html, use_effect_with, use_state_eq};

use crate::browser;
use crate::components::prose::typeset;
use crate::state::Action;
use crate::messages::{topic, words};

#[derive(PartialEq, Properties)]
pub struct BrowseProperties {
    pub language: Language,
    pub open: bool,
    pub chosen: String,
    pub dispatch: Callback<Action>,
}

/// A scenario as the list shows it.
struct Entry {
    topic: &'static str,
    name: &'static str,
    title: Text,
    question: Text,
}

/// The library, read once, when the list is opened first.
static ENTRIES: LazyLock<Vec<Entry>> = LazyLock::new(|| library::all().iter().filter_map(entry).collect());

fn entry(scenario: &'static library::BuiltIn) -> Option<Entry> {
    let Scenario { title, question, .. } = Scenario::parse(scenario.name, scenario.text).ok()?;
    let topic = scenario.name.split('/').next()?;
    Some(Entry { topic, name: scenario.name, title, question })
}

impl Entry {
    /// Whether it speaks of something, in whichever language.
    fn speaks_of(&self, wanted: &str) -> bool {
        let title = [Language::English, Language::Chinese].map(|language| topic(self.topic, language));
        let texts = [&self.title, &self.question].into_iter().flat_map(|text| [&*text.en, &*text.zh]);
        texts.chain(title).chain([self.name]).any(|text| text.to_lowercase().contains(wanted))
    }
}

/// The id of the search.
const SEARCH: &str = "scenario-search";

#[component]
pub fn Browse(properties: &BrowseProperties) -> Html {
    let BrowseProperties { language, open, chosen, dispatch } = properties;
    let filter = use_state_eq(String::new);
    let write = {
        let filter = filter.setter();
        Callback::from(move |event: InputEvent| filter.set(browser::value_of(&event).unwrap_or_default()))
    };
    use_effect_with(*open, |open| {
        if *open {
            browser::focus(SEARCH);
        }
    });
    let wanted = filter.trim().to_lowercase();
    let entries: Vec<&Entry> = match *open {
        true => ENTRIES.iter().filter(|entry| entry.speaks_of(&wanted)).collect(),
        false => Vec::new(),
    };
    html! {
        <nav class="browse" aria-label={words(*language).scenarios}>
            <button type="button" class="browse-button" aria-expanded={open.to_string()}
                onclick={dispatch.reform(|_| Action::Browse)}>
                <span class="sign" aria-hidden="true">{ if *open { "▾" } else { "▸" } }</span>
                { words(*language).scenarios }
                <span class="quiet">{ chosen.clone() }</span>
            </button>
            if *open {
                <div class="card topics">
                    <label class="search">
                        <span class="quiet label">{ words(*language).filter }</span>
                        <input id={SEARCH} type="search" class="filter" value={(*filter).clone()} placeholder={words(*language).scenario_hint}
                            oninput={write} />
                    </label>
                    if entries.is_empty() {
                        <p class="quiet">{ words(*language).no_scenario }</p>
                    }
                    { for entries.chunk_by(|one, next| one.topic == next.topic).map(|group| html! {
                        <section>
                            <h2>{ topic(group[0].topic, *language) }</h2>
                            { for group.iter().map(|entry| link(entry, chosen == entry.name, properties)) }
                        </section>
                    }) }
                </div>
            }
        </nav>
    }
}

fn link(entry: &'static Entry, is_chosen: bool, properties: &BrowseProperties) -> Html {
    let language = properties.language;
    html! {
        <button type="button" class="scenario" data-name={entry.name} aria-current={is_chosen.then_some("true")}
            onclick={properties.dispatch.reform(|_| Action::Choose(entry.name))}>
            <strong>{ entry.title.in_language(language) }</strong>
            <span>{ typeset(entry.question.in_language(language)) }</span>
        </button>
    }
}
