//! The form's lists of steps, with the controls that add, remove and exchange them.

use locklab_core::history::{ClientStep, UnlockOn};
use locklab_core::i18n::{Language, Text};
use locklab_core::scenario::{ClientSettings, Scenario, step_names};
use locklab_core::tr;
use yew::{Callback, Html, MouseEvent, html};

use super::field::{OnEdit, TextField, typed};
use crate::browser::dom;
use crate::components::select::Select;
use crate::messages::messages;
use crate::state::{FormEdit, Program, StepEdit, parse_duration};

/// Renders the steps of each program.
pub fn programs(scenario: &Scenario, language: Language, edit: &OnEdit<FormEdit>) -> Html {
    let programs = Program::all(scenario);
    let lists = programs.iter().enumerate().map(|(index, program)| {
        let edit = edit.reform(move |change: Result<_, _>| change.map(|change| FormEdit::Steps(index, change)));
        let names = Text::list(program.clients.iter().map(|client| &*scenario.clients[*client].name));
        let (client, id) = (program.first(scenario), format!("program-{index}"));
        let labels = labels(client, scenario);
        html! {
            <div class="form-steps">
                if programs.len() > 1 {
                    <h3>{ names.in_language(language) }</h3>
                }
                <ol id={id.clone()} tabindex="-1">
                    for (place, step) in client.steps.iter().enumerate() {
                        { row(*step, place, &labels, id.clone(), language, &edit) }
                    }
                </ol>
                { additions(program, scenario, language, &edit) }
            </div>
        }
    });
    lists.collect()
}

/// Renders the step at `place` in the list that has the id `list`.
fn row(
    step: ClientStep,
    place: usize,
    labels: &[Text],
    list: String,
    language: Language,
    edit: &OnEdit<StepEdit>,
) -> Html {
    let label = labels[place].in_language(language).to_owned();
    let remove = edit.reform(move |_| {
        // The button may disappear, and would take the focus with it.
        dom::focus(&list);
        Ok(StepEdit::Remove(place))
    });
    let remove = button("remove-step", "×", &tr!("Remove: {step}", step = labels[place]), language, remove);
    let swap = labels.get(place + 1).map(|second| {
        let title = tr!("Exchange {first} and {second}", first = labels[place], second);
        button("swap-steps", "⇅", &title, language, edit.reform(move |_| Ok(StepEdit::Swap(place))))
    });
    let set_work = edit.reform(move |event| Ok(StepEdit::SetWork(place, parse_duration(&typed(event))?)));
    html! {
        <li>
            <span>{ label.clone() }</span>
            if let ClientStep::Work(time) = step {
                <TextField name="step-time" {label} {place} value={time.to_string()} onchange={set_work} />
            }
            { remove }{ swap }
        </li>
    }
}

fn button(
    class: &'static str,
    symbol: &'static str,
    title: &Text,
    language: Language,
    onclick: Callback<MouseEvent>,
) -> Html {
    let title = title.in_language(language).to_owned();
    html! { <button type="button" {class} aria-label={title.clone()} {title} {onclick}>{ symbol }</button> }
}

fn additions(program: &Program, scenario: &Scenario, language: Language, edit: &OnEdit<StepEdit>) -> Html {
    let offered = ClientSettings { steps: program.additions(scenario), ..program.first(scenario).clone() };
    let on_select = edit.reform(|step: String| Ok(StepEdit::Add(step.try_into().expect("each option is a step"))));
    let label = messages(language).add_step;
    html! {
        <Select name="add-step" {label} value="" {on_select}>
            <option value="" disabled=true>{ label }</option>
            for (step, label) in offered.steps.iter().zip(labels(&offered, scenario)) {
                <option value={step.to_string()}>{ label.in_language(language).to_owned() }</option>
            }
        </Select>
    }
}

/// Puts a client's steps into words. One that words would not tell from another keeps its form in a file.
fn labels(client: &ClientSettings, scenario: &Scenario) -> Vec<Text> {
    let named = client.steps.iter().zip(step_names(client, scenario));
    named.map(|(step, name)| label(*step, client, scenario).unwrap_or_else(|| Text::same(name))).collect()
}

fn label(step: ClientStep, client: &ClientSettings, scenario: &Scenario) -> Option<Text> {
    let (_, data) = scenario.cell(client.cell)?;
    let has_several_cells = scenario.resources.len() > 1 || data.cells.len() > 1;
    if (step.named_cell().is_some() && has_several_cells) || (step.slot().is_some() && client.locks.len() > 1) {
        return None;
    }
    if let Some(state) = step.options().to.and_then(|to| data.states.get(usize::from(to))) {
        return Some(match step {
            ClientStep::Atomic { .. } => tr!("Set to {state}, if still {first}", state, first = data.states[0]),
            _ => tr!("Set the status to {state}", state),
        });
    }
    let is_call_the_job = data.kind.has_shared_runs() && client.has_call();
    Some(match step {
        ClientStep::Work(_) => tr!("Do the work"),
        ClientStep::Lock { ttl: None, cancel: None, .. } => tr!("Take the lock"),
        ClientStep::Unlock { cancel: None, on: UnlockOn::Always, .. } => tr!("Release the lock"),
        ClientStep::Unlock { cancel: None, on: UnlockOn::Success, .. } => tr!("Release the lock, unless a step failed"),
        ClientStep::Unlock { cancel: None, on: UnlockOn::Error, .. } => tr!("Release the lock only if a step failed"),
        ClientStep::Read { for_update: true, .. } => Text::same("SELECT … FOR UPDATE"),
        ClientStep::Read { .. } if data.kind.is_filled_on_miss() => tr!("Read the cache; return on a hit"),
        ClientStep::Read { .. } if data.kind.inserts_rows() => tr!("Count the existing rows"),
        ClientStep::Read { .. } if client.skip_if_done => tr!("Check whether it is done"),
        ClientStep::Read { .. } => tr!("Read the data"),
        ClientStep::Write { .. } if data.kind.is_filled_on_miss() => tr!("Fill the cache"),
        ClientStep::Write { options, .. } if is_call_the_job && !options.stores_call_result => tr!("Mark it as done"),
        ClientStep::Write { .. } => tr!("Write the result"),
        ClientStep::Atomic { is_checked: false, .. } => tr!("Update without a condition"),
        ClientStep::Atomic { .. } => tr!("Update atomically"),
        ClientStep::Insert { is_checked: false, .. } => tr!("Insert a row"),
        ClientStep::Claim { .. } => tr!("Claim the job"),
        ClientStep::CALL => tr!("Call an outside service"),
        ClientStep::Begin => tr!("Begin the transaction"),
        ClientStep::Commit => tr!("Commit"),
        _ => return None,
    })
}
