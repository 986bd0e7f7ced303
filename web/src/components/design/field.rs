//! The controls for the form's questions.

use locklab_core::api::Error;
use locklab_core::i18n::Language;
use web_sys::HtmlInputElement;
use yew::{Callback, Event, Html, Properties, component, html, use_effect, use_mut_ref, use_node_ref};

use crate::browser::{dom, input};
use crate::components::select::Select;
use crate::state::{FormEdit, Input, Question};

/// Takes the edit that a control makes, or the reason why its text is invalid.
pub type OnEdit<E> = Callback<Result<E, Error>>;

/// Renders each question with its answer.
pub fn fields(questions: Vec<Question>, language: Language, edit: &OnEdit<FormEdit>) -> Html {
    questions.into_iter().map(|question| field(question, language, edit)).collect()
}

/// Returns the text of the field that has changed.
pub fn typed(event: Event) -> String {
    input::value(&event).unwrap_or_default()
}

fn field(question: Question, language: Language, edit: &OnEdit<FormEdit>) -> Html {
    let Question { label, answer, input } = question.clone();
    let (key, label, value) = (answer.key(), label.in_language(language), answer.value());
    let on_value = edit.reform(move |value: String| question.parse(&value).map(FormEdit::Answer));
    let control = match input {
        Input::Duration(_) | Input::Range(_) | Input::Name(_) => {
            html! { <TextField name={key} {value} onchange={on_value.reform(typed)} /> }
        }
        Input::Choice(choices) => html! {
            <Select name={key} {label} value={value.clone()} on_select={on_value}>
                for (choice, name) in &choices {
                    <option value={choice.value()}>{ name.in_language(language) }</option>
                }
                if choices.iter().all(|(choice, _)| *choice != answer) {
                    <option>{ value }</option>
                }
            </Select>
        },
    };
    html! { <label {key}>{ label }{ control }</label> }
}

#[derive(PartialEq, Properties)]
pub struct TextFieldProperties {
    pub name: &'static str,
    #[prop_or_default]
    pub label: Option<String>,
    pub value: String,
    pub onchange: Callback<Event>,
}

/// A field that follows the state, but keeps what is being typed in it.
#[component]
pub fn TextField(TextFieldProperties { name, label, value, onchange }: &TextFieldProperties) -> Html {
    let (element, last_value) = (use_node_ref(), use_mut_ref(|| None));
    use_effect({
        let (element, value) = (element.clone(), value.clone());
        move || {
            let has_changed = last_value.replace(Some(value.clone())).as_ref() != Some(&value);
            let field = element.cast::<HtmlInputElement>();
            field.filter(|it| has_changed || !dom::is_focused(it)).inspect(|it| it.set_value(&value));
        }
    });
    html! {
        <input ref={element} name={*name} aria-label={label.clone()} data-value={value.clone()} placeholder="–"
            autocomplete="off" autocapitalize="off" {onchange} />
    }
}
