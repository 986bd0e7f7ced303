//! The controls for the form's questions.

use locklab_core::api::Error;
use locklab_core::i18n::Language;
use web_sys::HtmlInputElement;
use yew::{
    Callback, Event, Html, InputEvent, NodeRef, Properties, component, hook, html, use_effect, use_effect_with,
    use_mut_ref, use_node_ref,
};

use crate::browser::{dom, input, storage};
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
    /// Tells the fields with one name apart.
    #[prop_or_default]
    pub place: usize,
    pub value: String,
    pub onchange: Callback<Event>,
}

/// A field that follows the state, but keeps what is being typed in it.
#[component]
pub fn TextField(TextFieldProperties { name, label, place, value, onchange }: &TextFieldProperties) -> Html {
    let (element, last_value) = (use_node_ref(), use_mut_ref(|| None));
    use_effect({
        let (element, value) = (element.clone(), value.clone());
        move || {
            let has_changed = last_value.replace(Some(value.clone())).as_ref() != Some(&value);
            let field = element.cast::<HtmlInputElement>();
            field.filter(|it| has_changed || !dom::is_focused(it)).inspect(|it| it.set_value(&value));
        }
    });
    let oninput = use_typing_across_reload(element.clone(), format!("{name} {place} {value}"));
    let onchange = onchange.reform(|event| {
        storage::save_typing(None);
        event
    });
    html! {
        <input ref={element} name={*name} aria-label={label.clone()} data-value={value.clone()} placeholder="–"
            autocomplete="off" autocapitalize="off" {oninput} {onchange} />
    }
}

/// Enters what was being typed in a field before a reload, and returns the handler that saves it.
///
/// A field reports its text when it is left. A reload does not wait for that, so the text is reported after it.
#[hook]
fn use_typing_across_reload(element: NodeRef, id: String) -> Callback<InputEvent> {
    use_effect_with((), {
        let id = id.clone();
        move |()| {
            if let Some((field, text)) = element.cast::<HtmlInputElement>().zip(storage::typing_in(&id)) {
                input::enter(&field, &text);
            }
            || storage::save_typing(None)
        }
    });
    Callback::from(move |event: InputEvent| storage::save_typing(Some((&id, &typed(event.into())))))
}
