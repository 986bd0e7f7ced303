//! Wrappers for browser APIs. They are only called from effects and event handlers, so components also render natively.
//!
//! Failures are ignored where possible: the page must work without storage or clipboard access. Functions named `on_*`
//! return a listener that is removed when dropped.

pub mod dom;
pub mod files;
pub mod input;
pub mod location;
pub mod storage;
pub mod timeline;
pub mod worker;

use gloo::events::{EventListener, EventListenerOptions};
use wasm_bindgen::JsCast;
use web_sys::{Event, EventTarget};

/// Listens for events of type `E`. The listener is not passive, so it can call `prevent_default`.
fn listen<E: JsCast>(target: &EventTarget, name: &'static str, handler: impl Fn(&E) + 'static) -> EventListener {
    EventListener::new_with_options(target, name, EventListenerOptions::enable_prevent_default(), move |event| {
        if let Some(event) = event.dyn_ref() {
            handler(event);
        }
    })
}

fn event_target<T: JsCast>(event: &Event) -> Option<T> {
    event.target()?.dyn_into().ok()
}
