//! The form of the design review. It shows what the scenario's text says, and each control edits that text.

use locklab_core::api::Error;
use locklab_core::history::ClientStep;
use locklab_core::i18n::{Language, Text};
use locklab_core::scenario::{Scenario, step_names};
use locklab_core::tr;
use yew::{Callback, Event, Html, Properties, component, html};

use super::shelf::earlier_designs;
use crate::browser::input;
use crate::components::run::lock_select;
use crate::components::select::Select;
use crate::messages::messages;
use crate::state::{Action, DesignAction, FormEdit, Question, Shelf, Task, Work};

#[derive(PartialEq, Properties)]
pub struct FormProperties {
    pub language: Language,
    pub work: Work,
    pub shelf: Shelf,
    /// What the recommendation assumes to be possible.
    pub assumptions: Vec<(String, Text)>,
    /// Why the last answer was rejected. Rendering again restores the previous one.
    pub error: Option<Error>,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn Form(FormProperties { language, work, shelf, assumptions, dispatch, .. }: &FormProperties) -> Html {
    let (language, messages) = (*language, messages(*language));
    let earlier = earlier_designs(shelf, work, language, dispatch);
    let editor_link = html! { <p><a href="#timeline/editor">{ messages.edit_text }</a></p> };
    let Some((lock, scenario)) = work.scenario().ok().and_then(|scenario| Some((scenario.lock.spec()?, scenario)))
    else {
        return html! { <section class="card design-form">{ earlier }{ editor_link }</section> };
    };
    let edit = dispatch.reform(|edit| Action::Design(DesignAction::Edit(edit)));
    let ask = |question| field(question, language, &edit);
    html! {
        <section class="card design-form">
            { earlier }
            <h2>{ messages.which_task }</h2>
            <div class="pills">
                for (task, label) in Task::ALL {
                    <button type="button" data-task={format!("{task:?}")}
                        aria-pressed={(task == Task::of(&scenario)).to_string()}
                        onclick={edit.reform(move |_| FormEdit::Task(task))}>{ label.in_language(language) }</button>
                }
            </div>
            <label>
                { messages.which_lock }
                { lock_select(&lock.name, language, edit.reform(|name| FormEdit::Answer("lock.kind", name))) }
            </label>
            <>{ for Question::main(&scenario, &lock).into_iter().map(ask) }</>
            <h2>{ messages.which_steps }</h2>
            { steps(&scenario, language, &edit) }
            <h2>{ messages.assumed }</h2>
            <>{ for Question::assumed(&scenario, &lock).into_iter().map(ask) }</>
            { possible_edits(&scenario, assumptions, language, &edit) }
            { editor_link }
        </section>
    }
}

fn field(Question { key, label, value, choices }: Question, language: Language, edit: &Callback<FormEdit>) -> Html {
    let label = label.in_language(language);
    let answer = edit.reform(move |value| FormEdit::Answer(key, value));
    let on_duration = answer.reform(|event: Event| {
        let typed = input::value(&event).unwrap_or_default().replace(' ', "");
        if typed.ends_with(|last: char| last.is_ascii_digit()) { typed + "s" } else { typed }
    });
    html! {
        <label {key}>
            { label }
            if choices.is_empty() {
                <input name={key} {value} placeholder="–" autocomplete="off" onchange={on_duration} />
            } else {
                <Select name={key} {label} value={value.clone()} on_select={answer}>
                    for (choice, name) in choices {
                        <option value={*choice}>{ name.in_language(language) }</option>
                    }
                    if choices.iter().all(|(choice, _)| *choice != value) {
                        <option>{ value }</option>
                    }
                </Select>
            }
        </label>
    }
}

/// Renders the first client's steps, with a button between each two that exchanges them.
fn steps(scenario: &Scenario, language: Language, edit: &Callback<FormEdit>) -> Html {
    let client = &scenario.clients[0];
    let named = client.steps.iter().zip(step_names(client, scenario));
    let names: Vec<Text> = named.map(|(step, name)| step_label(*step, name)).collect();
    let swap = |index: usize| {
        let label = tr!("Exchange {first} and {second}", first = names[index], second = names.get(index + 1)?);
        let label = label.in_language(language).to_owned();
        Some(html! {
            <button type="button" aria-label={label.clone()} title={label}
                onclick={edit.reform(move |_| FormEdit::SwapSteps(index))}>{ "⇅" }</button>
        })
    };
    let whose = tr!("The clients differ. These are the steps of {name}.", name = client.name);
    let has_transaction = client.steps.contains(&ClientStep::Begin);
    html! {
        <>
            if scenario.clients.iter().any(|other| other.steps != client.steps) {
                <p class="muted">{ whose.in_language(language) }</p>
            }
            <ol class="form-steps">
                for (index, name) in names.iter().enumerate() {
                    <li>{ name.in_language(language).to_owned() }{ swap(index) }</li>
                }
            </ol>
            { checkbox(messages(language).in_transaction, has_transaction, FormEdit::ToggleTransaction, edit) }
        </>
    }
}

/// Puts a step into words. `name` is its form in a file, which is kept if it has arguments.
fn step_label(step: ClientStep, name: String) -> Text {
    match step {
        ClientStep::Work(time) => tr!("Work for {time}", time),
        _ if name.contains([' ', '-']) => Text::same(name),
        ClientStep::Lock { .. } => tr!("Take the lock"),
        ClientStep::Unlock { .. } => tr!("Release the lock"),
        ClientStep::Read { .. } => tr!("Read the data"),
        ClientStep::Write { .. } => tr!("Write the result"),
        ClientStep::Atomic { .. } => tr!("Update atomically"),
        ClientStep::Insert { .. } => tr!("Insert a row"),
        ClientStep::Claim { .. } => tr!("Claim the job"),
        ClientStep::Call => tr!("Call the provider"),
        ClientStep::Begin => tr!("Begin the transaction"),
        ClientStep::Commit => tr!("Commit"),
        _ => Text::same(name),
    }
}

/// Renders a checkbox for each edit that is recommended or has been ruled out.
fn possible_edits(
    scenario: &Scenario,
    assumed: &[(String, Text)],
    language: Language,
    edit: &Callback<FormEdit>,
) -> Html {
    let ruled_out = scenario
        .ruled_out
        .iter()
        .map(|kind| (kind.name().to_owned(), locklab_core::edits::wording::assumption(*kind), false));
    let all = ruled_out.chain(assumed.iter().map(|(name, text)| (name.clone(), text.clone(), true)));
    all.map(|(name, text, is_possible)| {
        checkbox(text.in_language(language), is_possible, FormEdit::ToggleRuledOut(name), edit)
    })
    .collect()
}

fn checkbox(label: &str, checked: bool, toggle: FormEdit, edit: &Callback<FormEdit>) -> Html {
    html! {
        <label class="check">
            <input type="checkbox" {checked} onchange={edit.reform(move |_| toggle.clone())} />
            <span>{ label.to_owned() }</span>
        </label>
    }
}
