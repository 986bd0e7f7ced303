//! What only a browser can tell, keep or do. Nothing else on the page calls it, so the rest is tested natively.
//!
//! A browser that keeps nothing (private, full) or forbids something still shows the page: what fails here is left out.

mod storage;
mod location;
pub mod worker;

use std::rc::Rc;

use locklab_core::i18n::Language;
use locklab_core::view::svg::Theme;
use wasm_bindgen::JsCast;
use wasm_bindgen::closure::Closure;
use web_sys::{Document, Element, Event, HashChangeEvent, HtmlElement, KeyboardEvent, Window};

use self::storage::{LANGUAGE_KEY, THEME_KEY, keep};
pub use self::storage::{hear_class, keep_game, kept_game, preferred_language, preferred_theme, tell_notes};
use self::location::has_been_there;
pub use self::location::{address, embed_link, link, write_address};
use crate::state::Hold;

/// Where the loading script leaves its request for the texts of the scenarios.
const SCENARIOS: &str = "scenarios";

/// The width that a drawing will have, before anybody has measured it: that of the window without what the style sheet puts around a drawing. What
/// is drawn first is then not drawn twice.
pub fn likely_width() -> u32 {
    let root = document().and_then(|document| document.document_element());
    let window = root.map_or(1_280, |root| root.client_width()).max(200) as u32;
    let (border, margin) = (1, (window * 3 / 100).clamp(12, 32));
    window.min(1_312) - 2 * (border + margin)
}

/// Tells document and browser of the language that the page speaks now and of what is open, and keeps the language for the next visit.
pub fn announce(language: Language, title: &str) {
    let Some(document) = document() else { return };
    document.set_title(title);
    if let Some(root) = document.document_element() {
        let _ = root.set_attribute("lang", language.tag());
    }
    keep(LANGUAGE_KEY, language.tag());
}

/// Paints the document in these colours, and keeps them for the next visit.
pub fn paint(theme: Theme) {
    let Some(root) = document().and_then(|document| document.document_element()) else { return };
    let (class, kept) = match theme {
        Theme::Auto => ("locklab", "auto"),
        Theme::Light => ("locklab light", "light"),
        Theme::Dark => ("locklab dark", "dark"),
    };
    root.set_class_name(class);
    keep(THEME_KEY, kept);
}

/// Scrolls to an element, and to the page's beginning where there is none.
pub fn show(selector: &str) {
    let Some(document) = document() else { return };
    let element = document.query_selector(selector).ok().flatten();
    element.or_else(|| document.document_element()).iter().for_each(Element::scroll_into_view);
}

/// Scrolls until the end of an element is seen; false: it is seen already, or there is no such element.
pub fn bring(selector: &str) -> bool {
    let Some(document) = document() else { return false };
    let height = document.document_element().map_or(0, |root| root.client_height());
    let hidden = |element: &Element| element.get_bounding_client_rect().bottom() > f64::from(height + 1);
    let element = document.query_selector(selector).ok().flatten().filter(hidden);
    element.map(|element| element.scroll_into_view_with_bool(false)).is_some()
}

/// Scrolls as little as an element needs to be seen.
pub fn bring_near(selector: &str) {
    let element = document().and_then(|document| document.query_selector(selector).ok()?);
    let options = web_sys::ScrollIntoViewOptions::new();
    options.set_block(web_sys::ScrollLogicalPosition::Nearest);
    element.iter().for_each(|element| element.scroll_into_view_with_scroll_into_view_options(&options));
}

/// Takes the focus from whatever has it.
pub fn release_focus() {
    let active = document().and_then(|document| document.active_element()?.dyn_into::<HtmlElement>().ok());
    let _ = active.map(|active| active.blur());
}

/// Puts a text into the reader's clipboard.
pub fn copy(text: &str) {
    let Some(window) = window() else { return };
    // A browser that refuses has told its reader so already.
    let refused = Closure::once(|_: wasm_bindgen::JsValue| {});
    let _ = window.navigator().clipboard().write_text(text).catch(&refused);
    refused.forget();
}

/// Brings the text of one of the page's own files; where it cannot be brought, nothing comes.
pub fn fetch(path: &str, then: impl FnOnce(String) + 'static) {
    let Some(answer) = window().map(|window| window.fetch_with_str(path)) else { return };
    wasm_bindgen_futures::spawn_local(async move {
        if let Some(text) = body(answer).await {
            then(text);
        }
    });
}

async fn body(answer: js_sys::Promise) -> Option<String> {
    let response: web_sys::Response = wasm_bindgen_futures::JsFuture::from(answer).await.ok()?.dyn_into().ok()?;
    if !response.ok() {
        return None;
    }
    wasm_bindgen_futures::JsFuture::from(response.text().ok()?).await.ok()?.as_string()
}

/// Begins when the texts of the scenarios are there, in the page or in a worker: the script that loads the module has asked for them before it.
/// A page whose server has lost them does not begin.
pub fn start(begin: impl FnOnce(String) + 'static) {
    let asked = js_sys::Reflect::get(&js_sys::global(), &SCENARIOS.into());
    let Some(asked) = asked.ok().and_then(|asked| asked.dyn_into::<js_sys::Promise>().ok()) else { return };
    wasm_bindgen_futures::spawn_local(async move {
        if let Some(scenarios) = body(asked).await {
            begin(scenarios);
        }
    });
}

/// Gives the reader a file.
pub fn save(name: &str, mime: &str, text: &str) {
    let _ = try_save(name, mime, text);
}

fn try_save(name: &str, mime: &str, text: &str) -> Option<()> {
    let parts = js_sys::Array::of1(&text.into());
    let options = web_sys::BlobPropertyBag::new();
    options.set_type(mime);
    let blob = web_sys::Blob::new_with_str_sequence_and_options(&parts, &options).ok()?;
    let url = web_sys::Url::create_object_url_with_blob(&blob).ok()?;
    let link: web_sys::HtmlAnchorElement = document()?.create_element("a").ok()?.dyn_into().ok()?;
    link.set_href(&url);
    link.set_download(name);
    link.click();
    web_sys::Url::revoke_object_url(&url).ok()
}

/// Shows the cursor of a drawing, this many pixels from the left edge of its plot, and below it a copy of the element that is told, which glows.
pub fn point(stage: &Element, x: i64, element: Option<&str>) {
    let Some(line) = cursor_of(stage) else { return };
    push(&line, x);
    let _ = line.class_list().add_1("shown");
    if let Some(before) = line.previous_element_sibling() {
        before.remove();
    }
    let told = element.and_then(|id| document()?.get_element_by_id(id)).filter(|told| stage.contains(Some(told)));
    let copy = told.and_then(|told| told.clone_node_with_deep(true).ok()?.dyn_into::<Element>().ok());
    if let Some(glow) = copy {
        let _ = glow.remove_attribute("id");
        let _ = glow.class_list().add_1("glow");
        let _ = line.before_with_node_1(&glow);
    }
}

/// The cursor of a drawing. It lies on a sheet above, where it is put as soon as the drawing is new: moving it paints nothing anew, however much is
/// drawn.
fn cursor_of(stage: &Element) -> Option<Element> {
    let sheet = stage.query_selector("svg.sheet").ok()??;
    if let Some(cursor) = stage.query_selector("svg[role=img] > .pointing").ok()? {
        let drawing = cursor.parent_element()?;
        for name in ["class", "viewBox", "width", "height"] {
            sheet.set_attribute(name, &drawing.get_attribute(name)?).ok()?;
        }
        sheet.class_list().add_1("sheet").ok()?;
        sheet.replace_children_with_node_1(&cursor);
    }
    sheet.query_selector(".cursor").ok()?
}

/// Marks the element of a drawing that stays explained, and no other.
pub fn mark(stage: &Element, element: Option<&str>) {
    while let Ok(Some(old)) = stage.query_selector(".element.pinned") {
        let _ = old.class_list().remove_1("pinned");
    }
    let marked = element.and_then(|id| document()?.get_element_by_id(id));
    if let Some(marked) = marked.filter(|marked| stage.contains(Some(marked))) {
        let _ = marked.class_list().add_1("pinned");
    }
}

/// Moves what moves on a drawing, this many pixels to the right of where it was drawn.
pub fn shift(stage: &Element, x: i64) {
    let Ok(moving) = stage.query_selector_all(".moving") else { return };
    for index in 0..moving.length() {
        moving.item(index).and_then(|node| node.dyn_into::<Element>().ok()).iter().for_each(|group| push(group, x));
    }
}

/// Moves a part of a drawing, this many pixels to the right of where it was drawn.
fn push(part: &Element, x: i64) {
    if let Some(part) = part.dyn_ref::<web_sys::SvgElement>() {
        let _ = part.style().set_property("transform", &format!("translateX({x}px)"));
    }
}

/// Where a pointer is, in the element's own pixels from its left and its top edge: large type makes them larger than the window's.
pub fn place_in(element: &Element, event: &web_sys::MouseEvent) -> (i64, i64) {
    let room = element.get_bounding_client_rect();
    let own = f64::from(element.client_width()) / room.width().max(1.0);
    let place = |at: i32, edge: f64| ((f64::from(at) - edge.floor()) * own) as i64;
    (place(event.client_x(), room.left()), place(event.client_y(), room.top()))
}

/// The id of the drawn element under a pointer, also while another element has captured the pointer.
pub fn id_under(event: &web_sys::PointerEvent) -> Option<String> {
    let under = document()?.element_from_point(event.client_x() as f32, event.client_y() as f32)?;
    Some(under.closest(".element[id], .lane[id]").ok()??.id())
}

/// The ids of all drawn elements under a pointer, the topmost first.
pub fn ids_under(event: &web_sys::PointerEvent) -> Vec<String> {
    let (x, y) = (event.client_x() as f32, event.client_y() as f32);
    let under = document().map(|document| document.elements_from_point(x, y)).unwrap_or_default();
    let elements =
        under.iter().filter_map(|element| element.dyn_into::<Element>().ok()?.closest(".element[id]").ok()?);
    let mut ids: Vec<String> = elements.map(|element| element.id()).collect();
    ids.dedup();
    ids
}

/// Shows a reader by the pointer's form what can be taken hold of.
pub fn can_hold(stage: &Element, hold: Option<Hold>) {
    let _ = match hold {
        None => stage.remove_attribute("data-hold"),
        Some(Hold::All) => stage.set_attribute("data-hold", "all"),
        Some(Hold::End) => stage.set_attribute("data-hold", "end"),
    };
}

/// Whether a pointer is on a card that lies over a drawing.
pub fn is_on_card(event: &web_sys::PointerEvent) -> bool {
    let target = event.target().and_then(|target| target.dyn_into::<Element>().ok());
    target.is_some_and(|target| target.closest(".explain").ok().flatten().is_some())
}

/// An element hears of a pointer until it goes up, wherever it goes.
pub fn capture(element: &Element, event: &web_sys::PointerEvent) {
    let _ = element.set_pointer_capture(event.pointer_id());
}

/// Puts a card beside a place of the element that it lies in, where there is room for it.
pub fn put(card: &HtmlElement, x: i64, y: i64) {
    let Some(around) = card.parent_element() else { return };
    let (width, height) = (i64::from(card.offset_width()), i64::from(card.offset_height()));
    let left = (x - width / 2).clamp(4, (i64::from(around.client_width()) - width - 4).max(4));
    let top = if y > height + 24 { y - height - 16 } else { y + 20 };
    let _ = card.style().set_property("transform", &format!("translate({left}px, {top}px)"));
    let _ = card.class_list().add_1("placed");
}

/// Lays the slider out under the plot of the drawing in its card, and shows on it which part of the axis is seen. A style that a script sets is no
/// inline style to a content security policy. Only the slider has it: on the card it would be that of everything drawn.
pub fn align(card: &Element, left: i64, width: i64, seen: (i64, i64)) {
    let slider = card.query_selector(".instant").ok().flatten();
    let Some(slider) = slider.and_then(|slider| slider.dyn_into::<HtmlElement>().ok()) else { return };
    let percent = |units: i64| format!("{}%", units as f64 * 100.0 / f64::from(crate::state::TRACK));
    let _ = slider.style().set_property("--plot-left", &format!("{left}px"));
    let _ = slider.style().set_property("--plot-width", &format!("{width}px"));
    let _ = slider.style().set_property("--seen-from", &percent(seen.0));
    let _ = slider.style().set_property("--seen-until", &percent(seen.0 + seen.1));
}

/// Whether the reader's system asks for little motion.
pub fn prefers_stillness() -> bool {
    let query = "(prefers-reduced-motion: reduce)";
    window().and_then(|window| window.match_media(query).ok()?).is_some_and(|list| list.matches())
}

/// Something that goes on until it is dropped.
pub struct Ongoing(Option<Box<dyn FnOnce()>>);

impl Drop for Ongoing {
    fn drop(&mut self) {
        self.0.take().into_iter().for_each(|end| end());
    }
}

/// Hears that the window has another size.
pub fn hear_resize(heard: impl Fn() + 'static) -> Ongoing {
    listen("resize", move |_| heard())
}

/// Hears that the reader goes to another run or view, by a link, a step back or the address bar: where to, whatever the page may have written
/// into the bar since.
pub fn hear_visits(visited: impl Fn(String) + 'static) -> Ongoing {
    listen("hashchange", move |event| {
        let url = event.dyn_ref::<HashChangeEvent>().map(HashChangeEvent::new_url).unwrap_or_default();
        if let Some((_, address)) = url.split_once('#').filter(|(_, address)| !address.is_empty()) {
            visited(address.to_owned());
            // What a link opens begins at its top; a step back leads to where the reader was.
            if !has_been_there() {
                show("html");
            }
        }
    })
}

/// Tells whoever hears of `resize` that there is another room to draw in, though the window is the same.
pub fn tell_of_resize() {
    if let (Some(window), Ok(event)) = (window(), Event::new("resize")) {
        let _ = window.dispatch_event(&event);
    }
}

/// Hears the keys that are pressed outside fields, and takes those that mean something. A key is named as the browser does, after those that
/// are held: `Shift+ArrowLeft`, `Ctrl+z`.
pub fn hear_keys(pressed: impl Fn(&str) -> bool + 'static) -> Ongoing {
    listen("keydown", move |event| {
        let Some(key) = event.dyn_ref::<KeyboardEvent>() else { return };
        let name = match key.ctrl_key() || key.meta_key() {
            true if key.shift_key() => format!("Ctrl+Shift+{}", key.key().to_ascii_lowercase()),
            true => format!("Ctrl+{}", key.key()),
            // A letter says by itself that it is a capital one.
            false if key.shift_key() && key.key().len() > 1 => format!("Shift+{}", key.key()),
            false => key.key(),
        };
        if !key.alt_key() && !is_for(&name, key.target()) && pressed(&name) {
            key.prevent_default();
        }
    })
}

/// Whether a key means something to the element that has the focus.
fn is_for(key: &str, target: Option<web_sys::EventTarget>) -> bool {
    let Some(element) = target.and_then(|target| target.dyn_into::<Element>().ok()) else { return false };
    match element.tag_name().as_str() {
        "TEXTAREA" | "SELECT" => true,
        // The slider of the cursor moves step by step: the page's own keys do that. Escape leaves what the field is in.
        "INPUT" => key != "Escape" && !element.class_list().contains("instant"),
        "BUTTON" | "SUMMARY" | "A" => key == " ",
        _ => false,
    }
}

/// Hears the wheel over an element: where, how far sideways and down in pixels, and whether Ctrl is held. What means something does not scroll
/// the page.
pub fn hear_wheel(element: &Element, turned: impl Fn(i64, (i64, i64), bool) -> bool + 'static) -> Ongoing {
    let place = element.clone();
    listen_on(element.clone().into(), "wheel", move |event| {
        let Some(wheel) = event.dyn_ref::<web_sys::WheelEvent>() else { return };
        let (x, _) = place_in(&place, wheel);
        let scale = if wheel.delta_mode() == web_sys::WheelEvent::DOM_DELTA_PIXEL { 1.0 } else { 16.0 };
        let (sideways, down) = ((wheel.delta_x() * scale) as i64, (wheel.delta_y() * scale) as i64);
        // With Shift a mouse scrolls sideways; browsers differ in whether they say so.
        let turn = if wheel.shift_key() && sideways == 0 { (down, 0) } else { (sideways, down) };
        if turned(x, turn, wheel.ctrl_key() || wheel.meta_key()) {
            wheel.prevent_default();
        }
    })
}

fn listen(name: &'static str, heard: impl Fn(Event) + 'static) -> Ongoing {
    window().map_or(Ongoing(None), |window| listen_on(window.into(), name, heard))
}

fn listen_on(target: web_sys::EventTarget, name: &'static str, heard: impl Fn(Event) + 'static) -> Ongoing {
    let closure = Rc::new(Closure::<dyn Fn(Event)>::new(heard));
    let options = web_sys::AddEventListenerOptions::new();
    options.set_passive(false);
    let function: &js_sys::Function = closure.as_ref().as_ref().unchecked_ref();
    let _ = target.add_event_listener_with_callback_and_add_event_listener_options(name, function, &options);
    Ongoing(Some(Box::new(move || {
        let _ = target.remove_event_listener_with_callback(name, closure.as_ref().as_ref().unchecked_ref());
    })))
}

/// What an input or a list says now.
pub fn value_of(event: &Event) -> Option<String> {
    let target = event.target()?;
    let select = target.dyn_ref::<web_sys::HtmlSelectElement>().map(web_sys::HtmlSelectElement::value);
    select.or_else(|| target.dyn_ref::<web_sys::HtmlInputElement>().map(web_sys::HtmlInputElement::value))
}

/// Puts something else into the field at which an event happens.
pub fn set_value(event: &Event, value: &str) {
    let field = event.target().and_then(|target| target.dyn_into::<web_sys::HtmlInputElement>().ok());
    field.into_iter().for_each(|field| field.set_value(value));
}

/// Reads the first of some files as text, unless it is larger than so many bytes; then only its name is told.
pub fn read_file(files: &web_sys::FileList, most: usize, told: impl FnOnce(String, Option<String>) + 'static) {
    let Some(file) = files.get(0) else { return };
    if file.size() > most as f64 {
        return told(file.name(), None);
    }
    wasm_bindgen_futures::spawn_local(async move {
        let text = wasm_bindgen_futures::JsFuture::from(file.text()).await.ok().and_then(|text| text.as_string());
        if let Some(text) = text {
            told(file.name(), Some(text));
        }
    });
}

/// The files that a reader has chosen in a field.
pub fn chosen_files(event: &Event) -> Option<web_sys::FileList> {
    let field = event.target()?.dyn_into::<web_sys::HtmlInputElement>().ok()?;
    let files = field.files();
    // The same file, chosen again, is to be read again.
    files.filter(|files| files.length() > 0)
}

/// Hears of files that are dropped anywhere on the page, and shows by a class of the document that they can be.
pub fn hear_drops(dropped: impl Fn(web_sys::FileList) + 'static) -> [Ongoing; 3] {
    let mark = |is_over: bool| {
        let root = document().and_then(|document| document.document_element());
        let _ = root.map(|root| root.class_list().toggle_with_force("dropping", is_over));
    };
    let over = listen("dragover", move |event| {
        if files_of(&event).is_some() {
            event.prevent_default();
            mark(true);
        }
    });
    let left = listen("dragleave", move |event| {
        let is_outside = event.dyn_ref::<web_sys::DragEvent>().is_some_and(|drag| drag.related_target().is_none());
        if is_outside {
            mark(false);
        }
    });
    let drop = listen("drop", move |event| {
        if let Some(files) = files_of(&event) {
            event.prevent_default();
            mark(false);
            dropped(files);
        }
    });
    [over, left, drop]
}

/// The files that are dragged; while they are not dropped, nobody sees what they are.
fn files_of(event: &Event) -> Option<web_sys::FileList> {
    let transfer = js_sys::Reflect::get(event, &"dataTransfer".into()).ok().filter(|transfer| !transfer.is_falsy())?;
    let types = js_sys::Array::from(&js_sys::Reflect::get(&transfer, &"types".into()).ok()?);
    types.includes(&"Files".into(), 0).then_some(())?;
    js_sys::Reflect::get(&transfer, &"files".into()).ok()?.dyn_into().ok()
}

/// Gives the focus to an element of an id where something else in its list has it, and scrolls the list so that the element is seen.
pub fn follow(list: &HtmlElement, id: &str) {
    let Some(document) = document() else { return };
    let element = document.get_element_by_id(id).and_then(|element| element.dyn_into::<HtmlElement>().ok());
    let Some(element) = element.filter(|element| list.contains(Some(element))) else { return };
    if document.active_element().is_some_and(|active| list.contains(Some(&active))) {
        let _ = element.focus();
    }
    let (top, bottom) = (element.offset_top(), element.offset_top() + element.offset_height());
    if top < list.scroll_top() || bottom > list.scroll_top() + list.client_height() {
        list.set_scroll_top(top - list.client_height() / 3);
    }
}

/// Where the caret of a field stands, in bytes of its text.
pub fn caret(field: &web_sys::HtmlTextAreaElement) -> usize {
    let units = field.selection_start().ok().flatten().unwrap_or(0) as usize;
    let mut passed = 0;
    let text = field.value();
    let before = text.chars().take_while(|char| {
        passed += char.len_utf16();
        passed <= units
    });
    before.map(char::len_utf8).sum()
}

/// Puts the caret of a field at a byte of its text.
pub fn set_caret(field: &web_sys::HtmlTextAreaElement, at: usize) {
    let units = field.value().get(..at).map_or(0, |before| before.encode_utf16().count()) as u32;
    let _ = field.set_selection_range(units, units);
}

/// Puts a list below a line and a column of the text around it.
pub fn put_in_text(list: &HtmlElement, line: usize, column: usize) {
    let _ = list.style().set_property("--line", &line.to_string());
    let _ = list.style().set_property("--column", &column.to_string());
}

/// Whether a `details` element is open now.
pub fn is_open(event: &Event) -> bool {
    let target = event.target().and_then(|target| target.dyn_into::<Element>().ok());
    target.is_some_and(|element| element.has_attribute("open"))
}

/// What a field of several lines says now.
pub fn text_of(event: &Event) -> Option<String> {
    event.target()?.dyn_into::<web_sys::HtmlTextAreaElement>().ok().map(|field| field.value())
}

/// The id of the element at which an event happens.
pub fn id_at(event: &Event) -> Option<String> {
    Some(event.target()?.dyn_into::<Element>().ok()?.id())
}

/// Gives the focus to the element of an id; false: there is none.
pub fn focus(id: &str) -> bool {
    let element = document().and_then(|document| document.get_element_by_id(id)?.dyn_into::<HtmlElement>().ok());
    element.is_some_and(|element| element.focus().is_ok())
}

/// Does something every so many milliseconds.
pub fn every(millis: u32, tick: impl Fn() + 'static) -> Ongoing {
    let Some(window) = window() else { return Ongoing(None) };
    let closure = Closure::<dyn Fn()>::new(tick);
    let callback = closure.as_ref().unchecked_ref();
    let Ok(id) = window.set_interval_with_callback_and_timeout_and_arguments_0(callback, millis as i32) else {
        return Ongoing(None);
    };
    Ongoing(Some(Box::new(move || {
        window.clear_interval_with_handle(id);
        drop(closure);
    })))
}

/// Whether the address asks for the timeline alone (`?embed`).
pub fn wants_embed() -> bool {
    asked().iter().any(|asked| asked == "embed")
}

/// Does something once, in so many milliseconds.
pub fn soon(millis: u32, act: impl Fn() + 'static) -> Ongoing {
    let Some(window) = window() else { return Ongoing(None) };
    let closure = Closure::<dyn Fn()>::new(act);
    let callback = closure.as_ref().unchecked_ref();
    let Ok(id) = window.set_timeout_with_callback_and_timeout_and_arguments_0(callback, millis as i32) else {
        return Ongoing(None);
    };
    Ongoing(Some(Box::new(move || {
        window.clear_timeout_with_handle(id);
        drop(closure);
    })))
}

/// What stands after the `?` of the address, part by part.
fn asked() -> Vec<String> {
    let query = window().and_then(|window| window.location().search().ok()).unwrap_or_default();
    query.trim_start_matches('?').split('&').map(str::to_owned).collect()
}

fn window() -> Option<Window> {
    web_sys::window()
}

fn document() -> Option<Document> {
    window()?.document()
}
