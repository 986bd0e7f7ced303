//! The scenario editor. It reruns the scenario on every edit and marks the lines that have errors.

use std::rc::Rc;

use locklab_core::api::Error;
use locklab_core::i18n::Language;
use wasm_bindgen::JsCast;
use yew::{
    Callback, FocusEvent, Html, InputEvent, KeyboardEvent, Properties, classes, component, html, use_effect_with,
    use_node_ref, use_state_eq,
};

use super::autocomplete::{LIST_ID, SuggestionList, Suggestions, option_id};
use crate::browser;
use crate::components::code_field::{code_field, error_marks};
use crate::messages::messages;
use crate::state::{Action, Draft, LoadedRun, tokenize};

#[derive(PartialEq, Properties)]
pub struct EditorProperties {
    pub language: Language,
    pub loaded: Rc<LoadedRun>,
    /// The edited text and its error, or `None` if the user has not edited the run's scenario.
    pub draft: Option<Draft>,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn Editor(properties: &EditorProperties) -> Html {
    let EditorProperties { language, loaded, draft, dispatch } = properties;
    let messages = messages(*language);
    let text = draft.as_ref().map_or(&loaded.text, |draft| &draft.text);
    let error = draft.as_ref().and_then(|draft| draft.error.as_ref());
    let lines = text.split('\n').count();
    let suggestions = use_state_eq(|| None::<Suggestions>);
    // The text after a completion, and the caret's offset in it. The caret can only move once that text is rendered.
    let caret = use_state_eq(|| None::<(String, usize)>);
    let field = use_node_ref();
    use_effect_with(((*caret).clone(), text.clone()), {
        let (field, caret) = (field.clone(), caret.setter());
        move |(pending, text)| {
            let field = field.cast::<web_sys::HtmlTextAreaElement>();
            if let (Some((expected, at)), Some(field)) = (pending, field)
                && expected == text
            {
                browser::input::set_caret(&field, *at);
                caret.set(None);
            }
        }
    });
    let on_input = {
        let (dispatch, suggestions) = (dispatch.clone(), suggestions.setter());
        Callback::from(move |event: InputEvent| {
            let field = event.target().and_then(|target| target.dyn_into::<web_sys::HtmlTextAreaElement>().ok());
            let Some(field) = field else { return };
            suggestions
                .set(Suggestions::at(&field.value(), browser::input::caret(&field)).filter(Suggestions::has_prefix));
            dispatch.emit(Action::EditText(field.value()));
        })
    };
    let on_accept = {
        let (dispatch, suggestions, caret, text) =
            (dispatch.clone(), suggestions.clone(), caret.setter(), text.clone());
        Callback::from(move |index: usize| {
            let completed = (*suggestions).as_ref().and_then(|suggestions| suggestions.accept(&text, index));
            suggestions.set(None);
            if let Some((text, at)) = completed {
                caret.set(Some((text.clone(), at)));
                dispatch.emit(Action::EditText(text));
            }
        })
    };
    let on_keydown = {
        let (suggestions, on_accept) = (suggestions.clone(), on_accept.clone());
        Callback::from(move |event: KeyboardEvent| {
            let shown = (*suggestions).clone();
            match (&*event.key(), shown) {
                (" ", _) if event.ctrl_key() => {
                    let field =
                        event.target().and_then(|target| target.dyn_into::<web_sys::HtmlTextAreaElement>().ok());
                    suggestions
                        .set(field.and_then(|field| Suggestions::at(&field.value(), browser::input::caret(&field))));
                }
                ("ArrowDown", Some(shown)) => suggestions.set(Some(shown.cycle(true))),
                ("ArrowUp", Some(shown)) => suggestions.set(Some(shown.cycle(false))),
                ("Enter" | "Tab", Some(shown)) => on_accept.emit(shown.selected),
                ("Escape", Some(_)) => suggestions.set(None),
                ("ArrowLeft" | "ArrowRight" | "Home" | "End", Some(_)) => return suggestions.set(None),
                _ => return,
            }
            event.prevent_default();
        })
    };
    let on_blur = {
        let suggestions = suggestions.setter();
        Callback::from(move |_: FocusEvent| suggestions.set(None))
    };
    let input = html! {
        <>
            <textarea ref={field} class="code-input toml" aria-label={messages.editor}
                aria-invalid={error.is_some().to_string()} wrap="off"
                aria-autocomplete="list" aria-controls={suggestions.as_ref().map(|_| LIST_ID)}
                aria-activedescendant={suggestions.as_ref().map(|suggestions| option_id(suggestions.selected))}
                spellcheck="false" autocapitalize="off" rows={lines.to_string()} value={text.clone()}
                oninput={on_input} onkeydown={on_keydown} onblur={on_blur} />
            if let Some(suggestions) = &*suggestions {
                <SuggestionList label={messages.suggestions} suggestions={suggestions.clone()} {on_accept} />
            }
        </>
    };
    html! {
        <div class="editor">
            { code_field(text, tokenize, &error.map(error_marks).unwrap_or_default(), input) }
            <p class="muted small">{ messages.editor_keys }</p>
            <div class="errors" role="status">
                { match error {
                    Some(Error::File(errors)) => {
                        let rendered = errors.render(*language);
                        html! { <pre tabindex="0">{ for rendered.split_inclusive('\n').map(diagnostic_line) }</pre> }
                    }
                    Some(Error::Invalid { message, .. } | Error::Server { message, .. }) => html! { <p>{ message.in_language(*language) }</p> },
                    None => Html::default(),
                } }
            </div>
            if error.is_some() {
                <button type="button" class="restore" onclick={dispatch.reform(|_| Action::Reset)}>
                    { messages.restore }
                </button>
            }
        </div>
    }
}

/// Renders one line of a diagnostic, emphasizing lines that are not part of the source snippet.
fn diagnostic_line(line: &str) -> Html {
    // A snippet line is indented, or starts with a line number as in `12 | ttl = 10`.
    let is_snippet =
        line.starts_with(' ') || line.trim_start_matches(|char: char| char.is_ascii_digit()).starts_with(" |");
    html! { <span class={classes!((!is_snippet).then_some("message-text"))}>{ line.to_owned() }</span> }
}
