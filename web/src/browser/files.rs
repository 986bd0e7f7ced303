//! Fetching, uploads, downloads and the clipboard.

use gloo::events::EventListener;
use gloo::file::{Blob, File, ObjectUrl};
use gloo::utils::{document, document_element, window};
use js_sys::{Array, Reflect};
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{DragEvent, Event, FileList, HtmlAnchorElement, HtmlInputElement};

use super::{event_target, listen};

/// Copies text to the clipboard.
pub fn copy_to_clipboard(text: &str) {
    let write = JsFuture::from(window().navigator().clipboard().write_text(text));
    // The browser itself notifies the user if permission is denied.
    spawn_local(async { drop(write.await) });
}

/// Downloads `text` as a file.
pub fn download(name: &str, mime: &str, text: &str) {
    let Ok(link) = document().create_element("a") else { return };
    let link: HtmlAnchorElement = link.unchecked_into();
    let url = ObjectUrl::from(Blob::new_with_options(text, Some(mime)));
    link.set_href(&url);
    link.set_download(name);
    link.click();
}

/// Returns the file selected in the input that fired `event`.
pub fn selected_file(event: &Event) -> Option<File> {
    event_target::<HtmlInputElement>(event)?.files()?.get(0).map(File::from)
}

/// Calls `handler` with the first file dropped anywhere on the page, and highlights the page during the drag.
pub fn on_drop(handler: impl Fn(File) + 'static) -> [EventListener; 3] {
    let highlight = |active| drop(document_element().class_list().toggle_with_force("dropping", active));
    [
        listen(&window(), "dragover", move |event: &DragEvent| {
            if dragged_files(event).is_some() {
                event.prevent_default();
                highlight(true);
            }
        }),
        listen(&window(), "dragleave", move |event: &DragEvent| {
            if event.related_target().is_none() {
                highlight(false);
            }
        }),
        listen(&window(), "drop", move |event: &DragEvent| {
            let Some(files) = dragged_files(event) else { return };
            event.prevent_default();
            highlight(false);
            if let Some(file) = files.get(0) {
                handler(file.into());
            }
        }),
    ]
}

/// Returns `None` unless the drag carries files. The list is empty until they are dropped.
fn dragged_files(event: &DragEvent) -> Option<FileList> {
    let transfer = Reflect::get(event, &"dataTransfer".into()).ok().filter(|transfer| transfer.is_truthy())?;
    let types = Array::from(&Reflect::get(&transfer, &"types".into()).ok()?);
    types.includes(&"Files".into(), 0).then_some(())?;
    Reflect::get(&transfer, &"files".into()).ok()?.dyn_into().ok()
}
