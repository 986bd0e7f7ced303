//! The controls for the form's questions.

use locklab_core::i18n::Language;
use yew::{Callback, Event, Html, html};

use crate::browser::input;
use crate::components::select::Select;
use crate::state::{FormEdit, Input, Question};

/// Renders each question with its answer.
pub fn fields(questions: Vec<Question>, language: Language, edit: &Callback<FormEdit>) -> Html {
    questions.into_iter().map(|question| field(question, language, edit)).collect()
}

/// Returns the duration in the field that has changed. A number alone means seconds.
pub fn typed_duration(event: Event) -> String {
    let typed = typed_word(event);
    if typed.ends_with(|last: char| last.is_ascii_digit()) { typed + "s" } else { typed }
}

fn typed_word(event: Event) -> String {
    input::value(&event).unwrap_or_default().replace(' ', "")
}

fn field(Question { key, label, value, input }: Question, language: Language, edit: &Callback<FormEdit>) -> Html {
    let label = label.in_language(language);
    let answer = edit.reform(move |value| FormEdit::Answer(key, value));
    let control = match input {
        Input::Duration => text_field(key, value, answer.reform(typed_duration)),
        Input::Name => text_field(key, value, answer.reform(typed_word)),
        Input::Choice(choices) => html! {
            <Select name={key} {label} value={value.clone()} on_select={answer}>
                for (choice, name) in &choices {
                    <option value={*choice}>{ name.in_language(language) }</option>
                }
                if choices.iter().all(|(choice, _)| *choice != value) {
                    <option>{ value }</option>
                }
            </Select>
        },
    };
    html! { <label {key}>{ label }{ control }</label> }
}

fn text_field(name: &'static str, value: String, onchange: Callback<Event>) -> Html {
    html! { <input {name} {value} placeholder="–" autocomplete="off" autocapitalize="off" {onchange} /> }
}
