//! Starts and terminates web workers. A worker loads the same wasm module as the page and runs [`JobRequest`]s.
//!
//! `gloo-worker` is not used because cancelling a busy worker requires `Worker::terminate`.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use gloo::events::EventListener;
use wasm_bindgen::prelude::wasm_bindgen;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{DedicatedWorkerGlobalScope, MessageEvent, Worker};

use super::listen;
use crate::worker::{self, JobError, JobRequest, WorkerMessage};

#[wasm_bindgen]
extern "C" {
    /// Starts a worker and sends it the compiled module; see `static/start.js`.
    #[wasm_bindgen(catch, js_name = startWorker)]
    fn start_worker() -> Result<Worker, JsValue>;
}

/// A worker's first message. Jobs posted earlier would be lost, because the module has no listener yet.
const READY: &str = "ready";

thread_local! {
    static PRELOADED: RefCell<Option<WorkerHandle>> = const { RefCell::new(None) };
}

/// A running job. Dropping it terminates its worker or, if the job has finished, keeps that for the next.
pub struct RunningJob(Option<WorkerHandle>);

/// A worker that is terminated when dropped.
struct WorkerHandle {
    worker: Worker,
    status: Rc<Cell<Status>>,
    listeners: [EventListener; 2],
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Status {
    Loading,
    Ready,
    Busy,
    Failed,
}

impl WorkerHandle {
    fn start() -> Option<WorkerHandle> {
        let worker = start_worker().ok()?;
        let status = Rc::new(Cell::new(Status::Loading));
        let listeners = subscribe(&worker, {
            let status = status.clone();
            move |data| status.set(if data.is_some() { Status::Ready } else { Status::Failed })
        });
        Some(WorkerHandle { worker, status, listeners })
    }
}

impl Drop for RunningJob {
    fn drop(&mut self) {
        if let Some(idle) = self.0.take().filter(|handle| handle.status.get() == Status::Ready) {
            PRELOADED.set(Some(idle));
        }
    }
}

impl Drop for WorkerHandle {
    fn drop(&mut self) {
        self.worker.terminate();
    }
}

/// Starts listening for jobs if called in a worker. Returns `false` on the UI thread.
pub fn serve() -> bool {
    let Ok(scope) = js_sys::global().dyn_into::<DedicatedWorkerGlobalScope>() else { return false };
    let sender = scope.clone();
    let listener = listen(&scope, "message", move |event: &MessageEvent| {
        let job = event.data().as_string().unwrap_or_default();
        worker::execute(&job, || js_sys::Date::now() as u64, |message| drop(sender.post_message(&message.into())));
    });
    listener.forget();
    let _ = scope.post_message(&READY.into());
    true
}

/// Starts a worker ahead of the next job, because loading the module takes longer than many searches.
pub fn preload() {
    PRELOADED.set(PRELOADED.take().or_else(WorkerHandle::start));
}

/// Runs `job` in a worker.
///
/// If the worker cannot start or crashes, `on_message` receives [`WorkerMessage::Failed`].
pub fn spawn(job: &JobRequest, on_message: impl Fn(WorkerMessage) + 'static) -> RunningJob {
    let preloaded = PRELOADED.take().filter(|handle| handle.status.get() != Status::Failed);
    let Some(mut handle) = preloaded.or_else(WorkerHandle::start) else {
        on_message(JobError::Terminated.into());
        return RunningJob(None);
    };
    let (worker, json) = (handle.worker.clone(), serde_json::to_string(job).expect("jobs are serializable"));
    let post_job = move || drop(worker.post_message(&json.as_str().into()));
    // A worker that is still loading gets the job when it sends `READY`.
    let status = handle.status.clone();
    if status.replace(Status::Busy) == Status::Ready {
        post_job();
    }
    handle.listeners = subscribe(&handle.worker, move |data| match data.as_deref() {
        Some(READY) => post_job(),
        Some(json) => {
            let message: WorkerMessage =
                serde_json::from_str(json).unwrap_or_else(|error| JobError::Protocol(error).into());
            status.set(if message.is_last() { Status::Ready } else { Status::Busy });
            on_message(message);
        }
        None => on_message(JobError::Terminated.into()),
    });
    RunningJob(Some(handle))
}

/// Calls `handler` with the text of each message, or with `None` on an error.
fn subscribe(worker: &Worker, handler: impl Fn(Option<String>) + 'static) -> [EventListener; 2] {
    let handler = Rc::new(handler);
    ["message", "error"].map(|name| {
        let handler = handler.clone();
        EventListener::new(worker, name, move |event| {
            handler(event.dyn_ref::<MessageEvent>().and_then(|message| message.data().as_string()));
        })
    })
}
