//! Autocompletion for the scenario editor.

use locklab_core::scenario::{Completion, complete};
use yew::{Callback, Html, MouseEvent, Properties, classes, component, html, use_effect_with, use_node_ref};

use crate::browser;

const MAX_SUGGESTIONS: usize = 8;

/// The completions available at the caret.
#[derive(Clone, Debug, PartialEq)]
pub struct Suggestions {
    completion: Completion,
    /// Index of the highlighted suggestion.
    pub selected: usize,
    /// The zero-based line and column of the word being completed.
    position: (usize, usize),
}

impl Suggestions {
    /// Returns the suggestions at a byte offset, or `None` if there are none.
    pub fn at(text: &str, at: usize) -> Option<Suggestions> {
        let mut completion = complete(text, at);
        completion.names.truncate(MAX_SUGGESTIONS);
        let before = text.get(..completion.replaces.start)?;
        let line_start = before.rfind('\n').map_or(0, |newline| newline + 1);
        // A Chinese character is as wide as two letters.
        let column = before[line_start..].chars().map(|char| if char.is_ascii() { 1 } else { 2 }).sum();
        let position = (before.matches('\n').count(), column);
        (!completion.names.is_empty()).then_some(Suggestions { completion, selected: 0, position })
    }

    /// Returns whether the user has typed part of a name.
    pub fn has_prefix(&self) -> bool {
        !self.completion.replaces.is_empty()
    }

    /// Highlights the next or previous suggestion, wrapping around.
    pub fn cycle(self, forward: bool) -> Suggestions {
        let count = self.completion.names.len();
        let step = if forward { 1 } else { count - 1 };
        let selected = (self.selected + step) % count;
        Suggestions { selected, ..self }
    }

    /// Inserts a suggestion. Returns the new text and the caret's byte offset.
    pub fn accept(&self, text: &str, index: usize) -> Option<(String, usize)> {
        let Completion { replaces, names, are_keys } = &self.completion;
        let (before, after) = (text.get(..replaces.start)?, text.get(replaces.end..)?);
        let has_equals = after.lines().next().is_some_and(|rest| rest.contains('='));
        let suffix = if *are_keys && !has_equals { " = " } else { "" };
        let completed = format!("{before}{}{suffix}", names.get(index)?);
        Some((format!("{completed}{after}"), completed.len()))
    }
}

#[derive(PartialEq, Properties)]
pub struct SuggestionListProperties {
    pub label: &'static str,
    pub suggestions: Suggestions,
    pub on_accept: Callback<usize>,
}

/// The DOM id of the list.
pub const LIST_ID: &str = "suggestions";

/// Returns the DOM id of a suggestion.
pub fn option_id(index: usize) -> String {
    format!("{LIST_ID}-{index}")
}

#[component]
pub fn SuggestionList(properties: &SuggestionListProperties) -> Html {
    let SuggestionListProperties { label, suggestions, on_accept } = properties;
    let list = use_node_ref();
    use_effect_with(suggestions.position, {
        let list = list.clone();
        move |(line, column)| {
            if let Some(list) = list.cast() {
                browser::input::position_suggestions(&list, *line, *column);
            }
        }
    });
    // Preventing the default action of `mousedown` keeps the focus in the editor.
    html! {
        <ul ref={list} id={LIST_ID} class="suggestions" role="listbox" aria-label={*label}>
            { for suggestions.completion.names.iter().enumerate().map(|(index, name)| html! {
                <li id={option_id(index)} role="option" aria-selected={(index == suggestions.selected).to_string()}
                    class={classes!("mono", (index == suggestions.selected).then_some("is-selected"))}
                    onmousedown={on_accept.reform(move |event: MouseEvent| { event.prevent_default(); index })}>
                    { name.clone() }
                </li>
            }) }
        </ul>
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "title = \"t\"\n[servers]\nredis = \"single\"\n[lock]\nkind = \"token-lua\"\nret\n[[client]]\nname = \"A\"\n[expect]\nviolated = []\n";

    #[test]
    fn accepting_a_suggestion_replaces_the_prefix() {
        let at = TEXT.find("ret\n[[").expect("the text contains the prefix") + 3;
        let suggestions = Suggestions::at(TEXT, at).expect("the prefix matches a key");
        assert!(suggestions.has_prefix() && suggestions.position == (5, 0));
        let (text, caret) = suggestions.accept(TEXT, 0).expect("there is a suggestion");
        assert_eq!(text, TEXT.replace("\nret\n", "\nretry = \n"));
        assert!(text[..caret].ends_with("retry = "));
        assert_eq!(suggestions.clone().cycle(true), suggestions, "a single suggestion wraps to itself");
        assert_eq!(Suggestions::at(TEXT, 3), None, "no other key has this prefix");
    }
}
