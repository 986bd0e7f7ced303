//! Uploads, downloads and the clipboard.

use gloo::events::EventListener;
use gloo::file::{Blob, File, ObjectUrl};
use gloo::utils::{body, document, document_element, window};
use js_sys::{Array, Reflect};
use wasm_bindgen::prelude::wasm_bindgen;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{
    CanvasRenderingContext2d, DragEvent, Event, FileList, HtmlAnchorElement, HtmlCanvasElement, HtmlElement,
    HtmlImageElement, HtmlInputElement, HtmlTextAreaElement,
};

use super::{event_target, listen};

/// The MIME type of SVG.
pub const SVG_TYPE: &str = "image/svg+xml";

/// The width of a PNG file in pixels, which is sharp on a slide.
const PNG_WIDTH: u32 = 2_560;

/// Copies text to the clipboard. A page that is served over plain HTTP has none, and copies a selection.
pub fn copy_to_clipboard(text: &str) {
    if !window().is_secure_context() {
        return drop(copy_selection(text));
    }
    let write = JsFuture::from(window().navigator().clipboard().write_text(text));
    // The browser itself notifies the user if permission is denied.
    spawn_local(async { drop(write.await) });
}

fn copy_selection(text: &str) -> Result<(), JsValue> {
    let focused = document().active_element();
    let field: HtmlTextAreaElement = document().create_element("textarea")?.unchecked_into();
    field.set_class_name("visually-hidden");
    field.set_value(text);
    body().append_child(&field)?;
    field.select();
    let is_copied = exec_command("copy");
    field.remove();
    if !is_copied {
        window().prompt_with_message_and_default("Ctrl+C", text)?;
    }
    focused.map_or(Ok(()), |element| element.unchecked_into::<HtmlElement>().focus())
}

#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(js_namespace = document, js_name = execCommand)]
    fn exec_command(command: &str) -> bool;
}

/// Opens the browser's print dialog.
pub fn print() {
    let _ = window().print();
}

/// Downloads `text` as a file.
pub fn download(name: &str, mime: &str, text: &str) {
    download_url(name, &ObjectUrl::from(Blob::new_with_options(text, Some(mime))));
}

/// Downloads an SVG image as a PNG file.
pub fn download_as_png(name: &str, svg: &str) {
    let name = name.to_owned();
    let source = ObjectUrl::from(Blob::new_with_options(svg, Some(SVG_TYPE)));
    spawn_local(async move {
        if let Ok(url) = rasterize(&source).await {
            download_url(&name, &url);
        }
    });
}

/// Converts the image at `url` to the data URL of a PNG.
async fn rasterize(url: &str) -> Result<String, JsValue> {
    let image = HtmlImageElement::new()?;
    image.set_src(url);
    JsFuture::from(image.decode()).await?;
    let height = image.height() * PNG_WIDTH / image.width().max(1);
    let canvas: HtmlCanvasElement = document().create_element("canvas")?.unchecked_into();
    canvas.set_width(PNG_WIDTH);
    canvas.set_height(height);
    let context: CanvasRenderingContext2d = canvas.get_context("2d")?.ok_or(JsValue::NULL)?.unchecked_into();
    context.draw_image_with_html_image_element_and_dw_and_dh(&image, 0.0, 0.0, PNG_WIDTH.into(), height.into())?;
    canvas.to_data_url()
}

fn download_url(name: &str, url: &str) {
    let Ok(link) = document().create_element("a") else { return };
    let link: HtmlAnchorElement = link.unchecked_into();
    link.set_href(url);
    link.set_download(name);
    link.click();
}

/// Returns the file selected in the input that fired `event`.
pub fn selected_file(event: &Event) -> Option<File> {
    let input = event_target::<HtmlInputElement>(event)?;
    let file = input.files()?.get(0);
    // Otherwise, choosing the same file after an edit would fire no event.
    input.set_value("");
    file.map(File::from)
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
            let has_left_window = event.related_target().is_none();
            if has_left_window {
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

/// Returns the dragged files, or `None` if something else is dragged. The list is empty until the files are dropped.
fn dragged_files(event: &DragEvent) -> Option<FileList> {
    let transfer = Reflect::get(event, &"dataTransfer".into()).ok().filter(|transfer| transfer.is_truthy())?;
    let types = Array::from(&Reflect::get(&transfer, &"types".into()).ok()?);
    if !types.includes(&"Files".into(), 0) {
        return None;
    }
    Reflect::get(&transfer, &"files".into()).ok()?.dyn_into().ok()
}
