//! The search form: fault budget, property and the start or cancel button.

use locklab_core::check::Property;
use locklab_core::i18n::Language;
use locklab_core::sim::FaultClass;
use yew::{Callback, Event, Html, Properties, component, html};

use crate::browser;
use crate::messages::{fault_class, messages};
use crate::state::{Action, SearchAction, SearchState};

/// Larger budgets are impractical in a browser. They are offered only if the scenario already has that many faults.
const MOST: u8 = 3;

#[derive(PartialEq, Properties)]
pub struct FormProperties {
    pub language: Language,
    pub search: SearchState,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn Form(properties: &FormProperties) -> Html {
    let FormProperties { language, search, dispatch } = properties;
    let messages = messages(*language);
    let is_running = search.status.is_running();
    let ask = {
        let dispatch = dispatch.clone();
        Callback::from(move |event: Event| {
            let asked = browser::input::value(&event).and_then(|name| name.parse::<Property>().ok());
            dispatch.emit(Action::Search(SearchAction::SetProperty(asked)));
        })
    };
    let (class, label, seek) = match is_running {
        true => ("stop", messages.stop_search, SearchAction::Cancel),
        false => ("primary start", messages.start_search, SearchAction::Start),
    };
    html! {
        <section class="card search-form">
            <fieldset class="fault-budget">
                <legend>{ messages.fault_budget }</legend>
                { for FaultClass::ALL.map(|(name, class)| allowed(properties, name, class)) }
            </fieldset>
            <p class="form-row">
                <label>
                    <span class="muted label">{ messages.property }</span>
                    <select key={search.property.map_or("all", Property::name)} class="property" onchange={ask}>
                        <option value="all" selected={search.property.is_none()}>{ messages.all_properties }</option>
                        { for Property::ALL.map(|property| html! {
                            <option value={property.name()} selected={search.property == Some(property)}>
                                { property.title().in_language(*language) }
                            </option>
                        }) }
                    </select>
                </label>
                <button type="button" {class} onclick={dispatch.reform(move |_| Action::Search(seek.clone()))}>
                    { label }
                </button>
            </p>
        </section>
    }
}

/// Renders the budget selector for one fault class.
fn allowed(properties: &FormProperties, name: &'static str, class: FaultClass) -> Html {
    let FormProperties { language, search, dispatch } = properties;
    let count = search.faults.of(class);
    let allow = {
        let dispatch = dispatch.clone();
        Callback::from(move |event: Event| {
            let count = browser::input::value(&event).and_then(|count| count.parse().ok());
            count.into_iter().for_each(|count| dispatch.emit(Action::Search(SearchAction::SetBudget(class, count))));
        })
    };
    html! {
        <label class={if count > 0 { "budget-item is-nonzero" } else { "budget-item" }}>
            <span>{ fault_class(class, *language) }</span>
            <select key={count} data-fault={name} onchange={allow}>
                { for (0..=count.max(MOST)).map(|each| html! {
                    <option value={each.to_string()} selected={each == count}>{ each }</option>
                }) }
            </select>
        </label>
    }
}
//@ MOST MAX_FAULTS_PER_CLASS, ask on_property_change, asked choice, seek action, allowed budget_select, allow on_change, each option
