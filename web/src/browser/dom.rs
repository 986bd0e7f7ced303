//! Document settings, scrolling and focus.

use gloo::events::EventListener;
use gloo::utils::{document, document_element, window};
use locklab_core::i18n::Language;
use locklab_core::view::svg::Theme;
use wasm_bindgen::JsCast;
use web_sys::js_sys::{Function, Reflect};
use web_sys::{Element, HtmlElement, ScrollIntoViewOptions, ScrollLogicalPosition};

/// Sets the document's language and title.
pub fn set_title(language: Language, title: &str) {
    document().set_title(title);
    let _ = document_element().set_attribute("lang", language.tag());
}

/// Applies a color theme to the document.
pub fn set_theme(theme: Theme) {
    document_element().set_class_name(theme.class());
}

/// Returns whether the user's system requests reduced motion.
pub fn prefers_reduced_motion() -> bool {
    window().match_media("(prefers-reduced-motion: reduce)").ok().flatten().is_some_and(|query| query.matches())
}

/// Calls `handler` when the window is resized.
pub fn on_resize(handler: impl Fn() + 'static) -> EventListener {
    EventListener::new(&window(), "resize", move |_| handler())
}

/// Returns the inner width and height of an element in pixels.
pub fn size_of(selector: &str) -> Option<(u32, u32)> {
    select(selector).map(|element| (element.client_width() as u32, element.client_height() as u32))
}

/// Opens the drop-down list that has the focus, if the browser allows that.
pub fn open_focused_menu() {
    if let Some(menu) = select("select:focus")
        && let Ok(show_picker) = Reflect::get(&menu, &"showPicker".into()).and_then(JsCast::dyn_into::<Function>)
    {
        let _ = show_picker.call0(&menu);
    }
}

/// Scrolls to the first match of `selector`, or to the top of the page if there is none.
pub fn scroll_to(selector: &str) {
    select(selector).unwrap_or_else(document_element).scroll_into_view();
}

/// Scrolls by the shortest distance that makes an element visible.
pub fn reveal(selector: &str) {
    let Some(element) = select(selector) else { return };
    let options = ScrollIntoViewOptions::new();
    options.set_block(ScrollLogicalPosition::Nearest);
    element.scroll_into_view_with_scroll_into_view_options(&options);
}

/// Scrolls an item into view within `list`, and focuses it if the focus is already in the list.
pub fn reveal_list_item(list: &HtmlElement, id: &str) {
    let Some(item) = by_id(id).filter(|item| list.contains(Some(item))) else { return };
    if document().active_element().is_some_and(|active| list.contains(Some(&active))) {
        let _ = item.focus();
    }
    let (top, bottom) = (item.offset_top(), item.offset_top() + item.offset_height());
    if top < list.scroll_top() || bottom > list.scroll_top() + list.client_height() {
        let space_above = list.client_height() / 3;
        list.set_scroll_top(top - space_above);
    }
}

/// Centers the items with the ids `first` to `last` in `list`, unless they are all visible already.
pub fn reveal_list_items(list: &HtmlElement, first: &str, last: &str) {
    let item = |id| by_id(id).filter(|item| list.contains(Some(item)));
    let Some((first, last)) = item(first).zip(item(last)) else { return };
    let top = first.offset_top();
    let bottom = last.offset_top() + last.offset_height();
    if top < list.scroll_top() || bottom > list.scroll_top() + list.client_height() {
        let spare = (list.client_height() - (bottom - top)).max(0);
        list.set_scroll_top(top - spare / 2);
    }
}

/// Focuses an element. Returns `false` if it does not exist.
pub fn focus(id: &str) -> bool {
    by_id(id).is_some_and(|element| element.focus().is_ok())
}

/// Returns whether any element matches a CSS selector.
pub fn matches(selector: &str) -> bool {
    matches!(document().query_selector(selector), Ok(Some(_)))
}

/// Returns whether an element has the page's focus, even while the window has none.
pub fn is_focused(element: &web_sys::Element) -> bool {
    document().active_element().as_ref() == Some(element)
}

/// Returns whether the focus is on an element. It falls to the body when its element is removed.
pub fn has_focus() -> bool {
    document().active_element().is_some_and(|active| active.tag_name() != "BODY")
}

/// Sets an element's CSS variable `--fit` to the largest value from 0.5 to 1.25 at which its content needs no
/// scrolling.
pub fn scale_to_fit(id: &str) {
    let Some(element) = by_id(id) else { return };
    for percent in (50..=125).rev().step_by(5) {
        let _ = element.style().set_property("--fit", &format!("calc({percent} / 100)"));
        if element.scroll_height() <= element.client_height() {
            return;
        }
    }
}

fn select(selector: &str) -> Option<Element> {
    document().query_selector(selector).ok()?
}

fn by_id(id: &str) -> Option<HtmlElement> {
    document().get_element_by_id(id)?.dyn_into().ok()
}

/// Formats a time, in milliseconds since 1970, for the user's time zone.
pub fn local_time(millis: u64, language: Language) -> String {
    let date = js_sys::Date::new(&(millis as f64).into());
    date.to_locale_string(language.tag(), &wasm_bindgen::JsValue::UNDEFINED).into()
}
