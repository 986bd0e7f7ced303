//! The way back to a design that has been replaced.

use locklab_core::i18n::{Language, Text};
use locklab_core::{locks, tr};
use yew::{Callback, Html, html};

use crate::state::{Action, DesignAction, Input, Question, Shelf, Task, Work};

/// Renders a button for each design on the shelf, apart from the `current` one.
pub fn earlier_designs(shelf: &Shelf, current: &Work, language: Language, dispatch: &Callback<Action>) -> Html {
    let designs = Vec::from_iter(shelf.designs().iter().filter(|design| design.text != current.text));
    if designs.is_empty() {
        return Html::default();
    }
    let heading = tr!("Your earlier designs ({count})", count = designs.len() as u64);
    html! {
        <details class="shelf">
            <summary>{ heading.in_language(language) }</summary>
            <p class="buttons">{ for designs.into_iter().map(|design| button(design, language, dispatch)) }</p>
        </details>
    }
}

fn button(design: &Work, language: Language, dispatch: &Callback<Action>) -> Html {
    let restore = Action::Design(DesignAction::Restore(design.clone()));
    let onclick = dispatch.reform(move |_| restore.clone());
    html! { <button type="button" {onclick}>{ label(design).in_language(language) }</button> }
}

/// Designs from the form all have one title, so the label has their task, their lock and the answers that
/// differ from those of the task's starter.
fn label(design: &Work) -> Text {
    let Ok(scenario) = design.scenario() else { return tr!("A text with errors") };
    let (task, lock) = (Task::of(&scenario), Text::same(locks::display_name(&scenario.lock.kind)));
    let (given, mut own) = (Question::all(task.design()), Question::all(&scenario));
    own.retain(|own| !given.iter().any(|it| it.key == own.key && it.value == own.value));
    Text::join_clauses([scenario.title, task.label(), lock].into_iter().chain(own.iter().filter_map(short_answer)))
}

/// Returns an answer, unless it means nothing without its question.
fn short_answer(question: &Question) -> Option<Text> {
    match &question.input {
        _ if matches!(question.value.as_str(), "" | "true" | "false") => None,
        Input::Choice(choices) => {
            choices.iter().find(|(value, _)| *value == question.value).map(|(_, label)| label.text())
        }
        Input::Duration | Input::Name => Some(Text::same(&question.value)),
    }
}
