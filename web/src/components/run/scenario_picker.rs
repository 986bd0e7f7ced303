//! The scenario picker: a searchable list grouped by topic.

use std::sync::LazyLock;

use locklab_core::i18n::{Language, Text};
use locklab_core::scenario::{Scenario, library};
use yew::{Callback, Html, InputEvent, KeyboardEvent, Properties, component, html, use_effect_with, use_state_eq};

use crate::browser;
use crate::components::icon::{Icon, icon};
use crate::components::prose::typeset;
use crate::messages::{messages, topic};
use crate::state::Action;

#[derive(PartialEq, Properties)]
pub struct ScenarioPickerProperties {
    pub language: Language,
    pub open: bool,
    pub selected: String,
    pub dispatch: Callback<Action>,
}

struct Entry {
    topic: &'static str,
    name: &'static str,
    title: Text,
    question: Text,
}

/// Parsed when the picker is first opened.
static ENTRIES: LazyLock<Vec<Entry>> = LazyLock::new(|| library::all().iter().filter_map(entry).collect());

fn entry(scenario: &'static library::BuiltIn) -> Option<Entry> {
    let Scenario { title, question, .. } = Scenario::parse(scenario.name, scenario.text).ok()?;
    let topic = scenario.name.split('/').next()?;
    Some(Entry { topic, name: scenario.name, title, question })
}

impl Entry {
    /// Returns whether the name, topic, title or question contains each word of the lowercase `query`, in either
    /// language.
    fn matches(&self, query: &str) -> bool {
        let topic_titles = [Language::English, Language::Chinese].map(|language| topic(self.topic, language));
        let texts = [&self.title, &self.question]
            .into_iter()
            .flat_map(|text| Language::ALL.map(|language| text.in_language(language)));
        let texts: Vec<String> = texts.chain(topic_titles).chain([self.name]).map(str::to_lowercase).collect();
        query.split_whitespace().all(|word| texts.iter().any(|text| text.contains(word)))
    }
}

const SEARCH_INPUT_ID: &str = "scenario-search";

#[component]
pub fn ScenarioPicker(properties: &ScenarioPickerProperties) -> Html {
    let ScenarioPickerProperties { language, open, selected, dispatch } = properties;
    let filter = use_state_eq(String::new);
    let on_input = {
        let filter = filter.setter();
        Callback::from(move |event: InputEvent| filter.set(browser::input::value(&event).unwrap_or_default()))
    };
    use_effect_with(*open, |open| {
        if *open {
            browser::dom::focus(SEARCH_INPUT_ID);
        }
    });
    let query = filter.trim().to_lowercase();
    let entries: Vec<&Entry> = match *open {
        true => ENTRIES.iter().filter(|entry| entry.matches(&query)).collect(),
        false => Vec::new(),
    };
    let first_match = if query.is_empty() { None } else { entries.first().map(|entry| entry.name) };
    let onkeydown = dispatch.filter_reform(move |event: KeyboardEvent| {
        let is_enter = event.key() == "Enter" && !event.is_composing();
        if is_enter { first_match.map(Action::SelectScenario) } else { None }
    });
    let onkeydown = Callback::from(move |event| _ = onkeydown.emit(event));
    html! {
        <nav class="browse" aria-label={messages(*language).scenarios}>
            <button type="button" class="browse-button" aria-expanded={open.to_string()}
                onclick={dispatch.reform(|_| Action::TogglePicker)}>
                { icon(Icon::Search) }
                { messages(*language).scenarios }
            </button>
            if *open {
                <div class="card topics">
                    <label class="search">
                        <span class="muted label">{ messages(*language).filter }</span>
                        <input id={SEARCH_INPUT_ID} type="search" class="filter" value={(*filter).clone()}
                            placeholder={messages(*language).scenario_hint}
                            oninput={on_input} {onkeydown} />
                    </label>
                    if entries.is_empty() {
                        <p class="muted">{ messages(*language).no_scenario }</p>
                    }
                    // Yew matches siblings from the end. Without this fragment, a list of another length would
                    // recreate the input above, which would lose the focus.
                    <>{ for entries.chunk_by(|one, next| one.topic == next.topic).map(|group| html! {
                        <section>
                            <h2>{ topic(group[0].topic, *language) }</h2>
                            { for group.iter().map(|entry| scenario_button(entry, selected == entry.name, properties)) }
                        </section>
                    }) }</>
                </div>
            }
        </nav>
    }
}

fn scenario_button(entry: &'static Entry, is_selected: bool, properties: &ScenarioPickerProperties) -> Html {
    let language = properties.language;
    html! {
        <button type="button" class="scenario" data-name={entry.name} aria-current={is_selected.then_some("true")}
            onclick={properties.dispatch.reform(|_| Action::SelectScenario(entry.name))}>
            <strong>{ entry.title.in_language(language) }</strong>
            <span>{ typeset(entry.question.in_language(language)) }</span>
        </button>
    }
}
