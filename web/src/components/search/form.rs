//! The search form: fault budget, property and the start or cancel button.

use locklab_core::checker::Property;
use locklab_core::i18n::Language;
use locklab_core::search::Arrivals;
use locklab_core::simulator::FaultClass;
use yew::{Callback, Event, Html, Properties, component, html};

use crate::browser;
use crate::messages::{fault_class, messages};
use crate::state::{Action, SearchAction, SearchState};

/// Larger budgets are impractical in a browser. They are offered only if the scenario already has that many faults.
const MAX_FAULTS_PER_CLASS: u8 = 3;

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
    let on_property_change = {
        let dispatch = dispatch.clone();
        Callback::from(move |event: Event| {
            let choice = browser::input::value(&event).and_then(|name| name.parse::<Property>().ok());
            dispatch.emit(Action::Search(SearchAction::SetProperty(choice)));
        })
    };
    let (class, label, action) = match is_running {
        true => ("stop", messages.stop_search, SearchAction::Cancel),
        false => ("primary start", messages.start_search, SearchAction::Start),
    };
    // With free arrivals, the search also chooses when each client starts.
    let is_free = search.arrivals == Arrivals::Free;
    let toggle = SearchAction::SetArrivals(if is_free { Arrivals::Scripted } else { Arrivals::Free });
    html! {
        <section class="card search-form">
            <fieldset class="fault-budget">
                <legend>{ messages.fault_budget }</legend>
                { for FaultClass::ALL.map(|class| budget_select(properties, class)) }
            </fieldset>
            <p class="form-row">
                <label>
                    <span class="muted label">{ messages.property }</span>
                    <select key={search.property.map_or("all", Property::name)} class="property"
                        onchange={on_property_change}>
                        <option value="all" selected={search.property.is_none()}>{ messages.all_properties }</option>
                        { for Property::ALL.map(|property| html! {
                            <option value={property.name()} selected={search.property == Some(property)}>
                                { property.title().in_language(*language) }
                            </option>
                        }) }
                    </select>
                </label>
                <label>
                    <input type="checkbox" class="free-arrivals" checked={is_free}
                        onchange={dispatch.reform(move |_| Action::Search(toggle.clone()))} />
                    { messages.free_arrivals }
                </label>
                <button type="button" {class} onclick={dispatch.reform(move |_| Action::Search(action.clone()))}>
                    { label }
                </button>
            </p>
        </section>
    }
}

/// Renders the budget selector for one fault class.
fn budget_select(properties: &FormProperties, class: FaultClass) -> Html {
    let name = class.name();
    let FormProperties { language, search, dispatch } = properties;
    let count = search.faults.count(class);
    let on_change = {
        let dispatch = dispatch.clone();
        Callback::from(move |event: Event| {
            if let Some(count) = browser::input::value(&event).and_then(|count| count.parse().ok()) {
                dispatch.emit(Action::Search(SearchAction::SetBudget(class, count)));
            }
        })
    };
    html! {
        <label class={if count > 0 { "budget-item is-nonzero" } else { "budget-item" }}>
            <span>{ fault_class(class, *language) }</span>
            <select key={count} data-fault={name} onchange={on_change}>
                { for (0..=count.max(MAX_FAULTS_PER_CLASS)).map(|option| html! {
                    <option value={option.to_string()} selected={option == count}>{ option }</option>
                }) }
            </select>
        </label>
    }
}
