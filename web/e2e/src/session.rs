//! Runs a test in the shared Chromium, or in a browser of its own.

use std::sync::{LazyLock, Mutex, PoisonError};
use std::thread;

use tokio::runtime::{Builder, Runtime};

use crate::appearance::Appearance;
use crate::browser::Browser;

/// Chromium optimizes the module anew for each test, and inlining makes that slow.
const CHEAP_COMPILATION: &str = "--js-flags=--no-wasm-inlining";

/// Owns the connections to the browsers. Dropping a browser blocks on its connection, so this needs a worker thread.
static RUNTIME: LazyLock<Runtime> =
    LazyLock::new(|| Builder::new_multi_thread().worker_threads(1).enable_all().build().expect("the runtime starts"));

/// The Chromium that the tests share, one at a time. The first test starts it.
static CHROMIUM: Mutex<Option<Browser>> = Mutex::new(None);

/// Runs `test` in the shared Chromium, in a new tab and with empty storage.
pub fn with_browser(
    appearance: Appearance,
    test: impl AsyncFnOnce(&Browser) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    // A test that has panicked leaves nothing that the reset would not remove.
    let mut shared = CHROMIUM.lock().unwrap_or_else(PoisonError::into_inner);
    let browser = match &mut *shared {
        Some(browser) => browser,
        None => shared.insert(RUNTIME.block_on(Browser::start(&[CHEAP_COMPILATION]))?),
    };
    RUNTIME.block_on(async {
        browser.reset().await?;
        browser.emulate(appearance).await?;
        test(browser).await
    })
}

/// Runs `test` in the browser that `start` returns, and then closes it.
pub(crate) fn with_own_browser(
    start: impl Future<Output = anyhow::Result<Browser>>,
    test: impl AsyncFnOnce(&Browser) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    RUNTIME.block_on(async {
        let browser = start.await?;
        let outcome = test(&browser).await;
        browser.driver().clone().quit().await?;
        outcome
    })
}

/// Closes the shared Chromium when the process exits, because a static is never dropped.
#[dtor::dtor(unsafe)]
fn close_chromium() {
    let browser = CHROMIUM.lock().unwrap_or_else(PoisonError::into_inner).take();
    // The exiting thread has lost its thread-local storage, which the runtime needs.
    let _ = thread::spawn(|| drop(browser)).join();
}
