//! Keyboard shortcuts and form controls.

use gloo::events::EventListener;
use gloo::utils::window;
use web_sys::{Element, Event, HtmlElement, HtmlInputElement, HtmlSelectElement, HtmlTextAreaElement, KeyboardEvent};

use super::{event_target, listen};

/// Calls `handler` for keys that the focused control does not use, with names such as `Shift+ArrowLeft` or `Ctrl+z`.
/// If `handler` returns `true`, the default action is prevented.
pub fn on_shortcut(handler: impl Fn(&str) -> bool + 'static) -> EventListener {
    listen(&window(), "keydown", move |event: &KeyboardEvent| {
        let key = event.key();
        let name = match (event.ctrl_key() || event.meta_key(), event.shift_key()) {
            (true, true) => format!("Ctrl+Shift+{}", key.to_ascii_lowercase()),
            (true, false) => format!("Ctrl+{key}"),
            // A printable character already reflects the Shift key.
            (false, true) if key.len() > 1 => format!("Shift+{key}"),
            (false, _) => key,
        };
        let is_reserved = event_target(event).is_some_and(|element| uses_key(&element, &name));
        // Escape keeps its default action, which closes an open menu.
        if !event.alt_key() && !is_reserved && handler(&name) && name != "Escape" {
            event.prevent_default();
        }
    })
}

/// Gives a field a text, as if the user had typed it and left the field.
pub fn enter(field: &HtmlInputElement, text: &str) {
    field.set_value(text);
    let _ = Event::new("change").and_then(|event| field.dispatch_event(&event));
}

/// Returns whether the focused element handles `key` itself, so that it must not act as a shortcut.
fn uses_key(element: &Element, key: &str) -> bool {
    match element.tag_name().as_str() {
        // Page Up and Page Down scroll the side panel and the scenario list.
        _ if key.starts_with("Page") && matches!(element.closest(".panel, .topics"), Ok(Some(_))) => true,
        "TEXTAREA" | "SELECT" => true,
        // Two exceptions: Escape closes the enclosing panel, and shortcuts move the time slider by whole steps.
        "INPUT" => key != "Escape" && !element.class_list().contains("time-slider"),
        "BUTTON" | "SUMMARY" | "A" => key == " ",
        _ => false,
    }
}

/// Returns the value of the input, select or textarea that fired `event`.
pub fn value(event: &Event) -> Option<String> {
    let input = event_target(event).as_ref().map(HtmlInputElement::value);
    input
        .or_else(|| event_target(event).as_ref().map(HtmlSelectElement::value))
        .or_else(|| event_target(event).as_ref().map(HtmlTextAreaElement::value))
}

/// Sets the value of the input that fired `event`.
pub fn set_value(event: &Event, value: &str) {
    if let Some(input) = event_target::<HtmlInputElement>(event) {
        input.set_value(value);
    }
}

/// Returns whether the `<details>` element that fired `event` is open.
pub fn is_open(event: &Event) -> bool {
    event_target::<Element>(event).is_some_and(|element| element.has_attribute("open"))
}

/// Returns the id of the element that fired `event`.
pub fn target_id(event: &Event) -> Option<String> {
    event_target(event).as_ref().map(Element::id)
}

/// Returns the caret position as a UTF-8 byte offset. The DOM counts UTF-16 code units.
pub fn caret(field: &HtmlTextAreaElement) -> usize {
    let caret_units = field.selection_start().ok().flatten().unwrap_or(0) as usize;
    let mut units = 0;
    let text = field.value();
    let before = text.chars().take_while(|char| {
        units += char.len_utf16();
        units <= caret_units
    });
    before.map(char::len_utf8).sum()
}

/// Moves the caret to a UTF-8 byte offset.
pub fn set_caret(field: &HtmlTextAreaElement, offset: usize) {
    let units = field.value().get(..offset).map_or(0, |before| before.encode_utf16().count()) as u32;
    let _ = field.set_selection_range(units, units);
}

/// Positions the autocomplete list below a zero-based line and column of the editor.
pub fn position_suggestions(list: &HtmlElement, line: usize, column: usize) {
    let _ = list.style().set_property("--line", &line.to_string());
    let _ = list.style().set_property("--column", &column.to_string());
}
