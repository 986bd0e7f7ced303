//! The worker beside the page: the same script and the same module, which finds that it has no window.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use locklab_core::tr;
use wasm_bindgen::JsCast;
use wasm_bindgen::closure::Closure;
use web_sys::{DedicatedWorkerGlobalScope, Event, MessageEvent, Worker, WorkerOptions};

use super::Ongoing;
use crate::worker::{Errand, Report};

/// The script that loads the module, here as in the page.
const SCRIPT: &str = "./start.js";

/// What a worker says first. What is said to it before is lost: it hears nothing until its module is loaded.
const READY: &str = "ready";

/// Where this is a worker and no page, waits for an errand and does it; else false.
pub fn serve() -> bool {
    let Ok(scope) = js_sys::global().dyn_into::<DedicatedWorkerGlobalScope>() else { return false };
    let page = scope.clone();
    let heard = Closure::<dyn Fn(MessageEvent)>::new(move |event: MessageEvent| {
        let errand = event.data().as_string().and_then(|text| Errand::parse(&text));
        if let Some(errand) = errand {
            errand.run(js_sys::Date::now, |report| drop(page.post_message(&report.to_text().into())));
        }
    });
    scope.set_onmessage(Some(heard.as_ref().unchecked_ref()));
    heard.forget();
    let _ = scope.post_message(&READY.into());
    true
}

/// A worker without an errand.
struct Idle {
    worker: Worker,
    module: Rc<Cell<Module>>,
    _heard: Heard,
}

/// What has become of a worker's module.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Module {
    Loading,
    Ready,
    Failed,
}

type Heard = Closure<dyn Fn(Event)>;

thread_local! {
    /// The one that has been started ahead.
    static AHEAD: RefCell<Option<Idle>> = const { RefCell::new(None) };
}

impl Idle {
    fn start() -> Option<Idle> {
        let options = WorkerOptions::new();
        let _ = js_sys::Reflect::set(&options, &"type".into(), &"module".into());
        let worker = Worker::new_with_options(SCRIPT, &options).ok()?;
        let module = Rc::new(Cell::new(Module::Loading));
        let becomes = module.clone();
        let heard = hear(&worker, move |said| becomes.set(said.map_or(Module::Failed, |_| Module::Ready)));
        Some(Idle { worker, module, _heard: heard })
    }
}

/// Starts a worker ahead of its errand: to load the module takes longer than many a search.
pub fn prepare() {
    AHEAD.with_borrow_mut(|ahead| {
        if ahead.is_none() {
            *ahead = Idle::start();
        }
    });
}

/// Has an errand done in a worker of its own, which ends when this is dropped, wherever it is.
pub fn send(errand: Errand, told: impl Fn(Report) + 'static) -> Ongoing {
    let ahead = AHEAD.take().filter(|idle| idle.module.get() != Module::Failed);
    let Some(Idle { worker, module, .. }) = ahead.or_else(Idle::start) else {
        told(ended());
        return Ongoing(None);
    };
    let begin = {
        let worker = worker.clone();
        move || drop(worker.post_message(&errand.to_text().into()))
    };
    if module.get() == Module::Ready {
        begin();
    }
    let heard = hear(&worker, move |said| match said.as_deref() {
        Some(READY) => begin(),
        Some(said) => Report::parse(said).into_iter().for_each(&told),
        None => told(ended()),
    });
    Ongoing(Some(Box::new(move || {
        worker.terminate();
        drop(heard);
    })))
}

/// Hears what a worker says, and nothing where it has failed.
fn hear(worker: &Worker, heard: impl Fn(Option<String>) + 'static) -> Heard {
    let heard = Heard::new(move |event: Event| {
        heard(event.dyn_ref::<MessageEvent>().map(|message| message.data().as_string().unwrap_or_default()));
    });
    worker.set_onmessage(Some(heard.as_ref().unchecked_ref()));
    worker.set_onerror(Some(heard.as_ref().unchecked_ref()));
    heard
}

/// The browser would not start the worker, or has ended it.
fn ended() -> Report {
    Report::Failed(tr!(
        "the browser ended the work: too little memory, perhaps",
        "浏览器终止了这项工作，可能是内存不足"
    ))
}
