//! The way back to a design that has been replaced.

use locklab_core::i18n::{Language, Text};
use locklab_core::scenario::Scenario;
use locklab_core::{locks, tr};
use yew::{Callback, Html, html};

use crate::state::{Action, DesignAction, Input, Question, Shelf, Task, Work};

/// Renders a button for each design on the shelf, apart from the `current` one.
pub fn earlier_designs(shelf: &Shelf, current: &Work, language: Language, dispatch: &Callback<Action>) -> Html {
    let designs = Vec::from_iter(shelf.designs().iter().filter(|design| design.text != current.text));
    if designs.is_empty() {
        return Html::default();
    }
    let scenarios = Vec::from_iter(designs.iter().copied().chain([current]).filter_map(|it| it.scenario().ok()));
    let heading = tr!("Your earlier designs ({count})", count = designs.len() as u64);
    html! {
        <details class="shelf">
            <summary>{ heading.in_language(language) }</summary>
            <p class="buttons">
                { for designs.into_iter().map(|design| button(design, &scenarios, language, dispatch)) }
            </p>
        </details>
    }
}

fn button(design: &Work, others: &[Scenario], language: Language, dispatch: &Callback<Action>) -> Html {
    let restore = Action::Design(DesignAction::Restore(design.clone()));
    let onclick = dispatch.reform(move |_| restore.clone());
    html! {
        <button type="button" {onclick}>
            if let Ok(scenario) = design.scenario() {
                { name(&scenario).in_language(language) }
                for question in differences(&scenario, others) {
                    <small>{ question.label.in_language(language) }{ " " }{ answer(&question, language) }</small>
                }
            } else {
                { tr!("A text with errors").in_language(language) }
            }
        </button>
    }
}

/// Returns a name such as "Sign-up with Redisson". Designs from the form all have one title, so they go by their task.
fn name(scenario: &Scenario) -> Text {
    let task = Task::of(scenario);
    let title = if scenario.title == task.design().title { task.label() } else { scenario.title.clone() };
    match scenario.lock.spec() {
        Some(lock) if lock.is_no_op() => tr!("{title} without a lock", title),
        _ => tr!("{title} with {lock}", title, lock = locks::display_name(&scenario.lock.kind)),
    }
}

/// Returns the questions that another design of the same name answers differently.
fn differences(scenario: &Scenario, others: &[Scenario]) -> Vec<Question> {
    let own_name = name(scenario);
    let answers = Vec::from_iter(others.iter().filter(|other| name(other) == own_name).flat_map(Question::all));
    let mut questions = Question::all(scenario);
    questions.retain(|own| answers.iter().any(|other| other.answer.contradicts(&own.answer)));
    questions
}

/// Returns an answer as the form shows it.
fn answer(question: &Question, language: Language) -> String {
    if let Input::Choice(choices) = &question.input
        && let Some((_, label)) = choices.iter().find(|(choice, _)| *choice == question.answer)
    {
        return label.in_language(language).to_owned();
    }
    let value = question.answer.value();
    if value.is_empty() { "–".to_owned() } else { value }
}
