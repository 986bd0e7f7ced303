//! A headless browser session.

use std::net::{Ipv4Addr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use serde_json::json;
use tempfile::TempDir;
use thirtyfour::common::command::FormatRequestData;
use thirtyfour::extensions::query::ElementPollerWithTimeout;
use thirtyfour::{
    CapabilitiesHelper, ChromiumLikeCapabilities, DesiredCapabilities, LoggingPrefsLogLevel, RequestData, SessionId,
    WebDriver,
};

use crate::appearance::{Appearance, locale};
use crate::process::Process;

/// How long a test waits for an element, and how often it looks. The library's default interval is half a second.
const WAIT_TIMEOUT: Duration = Duration::from_secs(20);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Debian's Chromium without the browser's own windows, which starts much faster. Elsewhere the driver finds Chrome.
const HEADLESS_SHELL: &str = "/usr/lib/chromium/chromium-headless-shell";

/// A name that Chromium resolves to the loopback address, but does not treat as a secure context.
pub const INSECURE_HOST: &str = "classroom.test";

/// Flags for running without a display, as root and without background network traffic.
const FLAGS: [&str; 11] = [
    "--headless",
    "--no-sandbox",
    "--disable-gpu",
    "--disable-dev-shm-usage",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--disable-search-engine-choice-screen",
    "--hide-scrollbars",
];

/// A browser with a fresh profile and a dedicated driver process.
///
/// Field order is drop order: the session must close before the driver exits, and the profile is deleted last.
#[derive(Debug)]
pub struct Browser {
    driver: WebDriver,
    /// The driver, followed by its display if it needs one.
    _processes: Vec<Process>,
    _profile: TempDir,
}

impl Browser {
    /// Starts Chromium with further command-line `flags`.
    pub(crate) async fn start(flags: &[&str]) -> anyhow::Result<Browser> {
        let profile = tempfile::Builder::new().prefix("locklab-browser-").tempdir()?;
        let (process, port) = start_driver()?;
        let driver = connect(port, capabilities(&profile, flags)?).await?;
        let browser = Browser { driver, _processes: vec![process], _profile: profile };
        browser.emulate(Appearance::default()).await?;
        Ok(browser)
    }

    /// Replaces Chromium's tabs with a new one, and clears the storage of every site, the cache and the console log.
    ///
    /// Emulated settings and network conditions belong to a tab, so they end with it.
    pub(crate) async fn reset(&self) -> anyhow::Result<()> {
        let old_tabs = self.driver.windows().await?;
        let new_tab = self.driver.new_tab().await?;
        for tab in old_tabs {
            self.driver.switch_to_window(tab).await?;
            self.driver.close_window().await?;
        }
        self.driver.switch_to_window(new_tab).await?;
        let cdp = self.driver.cdp();
        cdp.send_raw("Storage.clearDataForOrigin", json!({ "origin": "*", "storageTypes": "all" })).await?;
        cdp.send_raw("Network.clearBrowserCache", json!({})).await?;
        // The driver lets a new tab save its downloads in the working directory. Tests read them from the page.
        cdp.send_raw("Browser.setDownloadBehavior", json!({ "behavior": "deny" })).await?;
        self.driver.browser_log().await?;
        Ok(())
    }

    /// Starts Firefox, which lacks the emulation and the console log that the other methods need.
    pub(crate) async fn start_firefox() -> anyhow::Result<Browser> {
        let profile = tempfile::Builder::new().prefix("locklab-browser-").tempdir()?;
        let mut command = Command::new(target_directory()?.join("servers/geckodriver/bin/geckodriver"));
        command
            .args(["--port=0", "--websocket-port=0", "--allow-system-access", "--profile-root"])
            .arg(profile.path())
            .stderr(Stdio::null());
        let (process, port) =
            Process::start(command, |line| line.split_once("Listening on 127.0.0.1:")?.1.parse().ok())?;
        let mut capabilities = DesiredCapabilities::firefox();
        capabilities.set_headless()?;
        let driver = connect(port, capabilities).await?;
        driver.set_window_rect(0, 0, 1_366, 900).await?;
        Ok(Browser { driver, _processes: vec![process], _profile: profile })
    }

    /// Starts WebKitGTK's MiniBrowser on a virtual display. It lacks what Firefox lacks, and cannot go offline.
    pub(crate) async fn start_webkit() -> anyhow::Result<Browser> {
        let profile = tempfile::Builder::new().prefix("locklab-browser-").tempdir()?;
        let mut command = Command::new("Xvfb");
        command.args("-displayfd 1 -screen 0 1366x900x24 -nolisten tcp -nolisten unix".split(' '));
        let (display, number) = Process::start(command, |line| line.parse::<u16>().ok())?;
        // The driver cannot choose a port and tell it.
        let port = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?.local_addr()?.port();
        let mut command = Command::new("WebKitWebDriver");
        command.arg(format!("--port={port}")).stderr(Stdio::null());
        command.env("DISPLAY", format!(":{number}")).env("GDK_BACKEND", "x11").env("HOME", profile.path());
        let process = Process::start_on_port(command, port)?;
        let driver = connect(port, thirtyfour::Capabilities::new()).await?;
        driver.set_window_rect(0, 0, 1_366, 900).await?;
        Ok(Browser { driver, _processes: vec![process, display], _profile: profile })
    }

    /// Makes the page believe that the user's system asks for reduced motion.
    pub async fn reduce_motion(&self) -> anyhow::Result<()> {
        let features = json!({ "features": [{ "name": "prefers-reduced-motion", "value": "reduce" }] });
        self.driver.cdp().send_raw("Emulation.setEmulatedMedia", features).await?;
        Ok(())
    }

    /// Turns the browser's network off.
    pub async fn go_offline(&self) -> anyhow::Result<()> {
        if self.driver.execute("return navigator.userAgent.includes('Firefox')", vec![]).await?.convert()? {
            self.driver.handle().cmd(FirefoxContext("chrome")).await?;
            self.driver.execute("Services.io.offline = true", vec![]).await?;
            self.driver.handle().cmd(FirefoxContext("content")).await?;
            return Ok(());
        }
        let conditions = json!({ "offline": true, "latency": 0, "downloadThroughput": -1, "uploadThroughput": -1 });
        self.driver.cdp().send_raw("Network.enable", json!({})).await?;
        self.driver.cdp().send_raw("Network.emulateNetworkConditions", conditions).await?;
        Ok(())
    }

    /// Returns the WebDriver session.
    pub fn driver(&self) -> &WebDriver {
        &self.driver
    }

    /// Changes the window size and color scheme immediately, and the language from the next page load.
    pub async fn emulate(&self, appearance: Appearance) -> anyhow::Result<()> {
        let cdp = self.driver.cdp();
        let (width, height) = appearance.size.pixels();
        let metrics = json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": false });
        cdp.send_raw("Emulation.setDeviceMetricsOverride", metrics).await?;
        let scheme = json!({ "features": [{ "name": "prefers-color-scheme", "value": appearance.scheme.name() }] });
        cdp.send_raw("Emulation.setEmulatedMedia", scheme).await?;
        let agent = self.driver.execute("return navigator.userAgent", vec![]).await?;
        let language = json!({ "userAgent": agent.json(), "acceptLanguage": locale(appearance.language) });
        cdp.send_raw("Emulation.setUserAgentOverride", language).await?;
        Ok(())
    }

    /// Sets the window width in CSS pixels, with the height of a phone.
    pub async fn set_width(&self, width: u32) -> anyhow::Result<()> {
        self.resize(width, 740).await
    }

    /// Sets the window size in CSS pixels.
    pub async fn resize(&self, width: u32, height: u32) -> anyhow::Result<()> {
        let metrics = json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": false });
        self.driver.cdp().send_raw("Emulation.setDeviceMetricsOverride", metrics).await?;
        Ok(())
    }

    /// Performs a touch swipe. Coordinates are CSS pixels relative to the window.
    pub async fn swipe(&self, from: (i64, i64), by: (i64, i64)) -> anyhow::Result<()> {
        let cdp = self.driver.cdp();
        let touch = async |kind: &str, points: serde_json::Value| {
            cdp.send_raw("Input.dispatchTouchEvent", json!({ "type": kind, "touchPoints": points })).await
        };
        for step in 0..=10 {
            let points = json!([{ "x": from.0 + by.0 * step / 10, "y": from.1 + by.1 * step / 10 }]);
            touch(if step == 0 { "touchStart" } else { "touchMove" }, points).await?;
        }
        touch("touchEnd", json!([])).await?;
        Ok(())
    }

    /// Returns the console errors and warnings logged since the last call.
    pub async fn console_errors(&self) -> anyhow::Result<Vec<String>> {
        let entries = self.driver.browser_log().await?;
        let console_errors = entries.into_iter().filter(|entry| ["SEVERE", "WARNING"].contains(&entry.level.as_str()));
        Ok(console_errors.map(|entry| format!("{}: {}", entry.level, entry.message)).collect())
    }
}

/// Selects where Firefox runs scripts: in the page (`content`) or in the browser itself (`chrome`).
#[derive(Debug)]
struct FirefoxContext(&'static str);

impl FormatRequestData for FirefoxContext {
    fn format_request(&self, session: &SessionId) -> RequestData {
        let post = "POST".parse().expect("an HTTP method");
        RequestData::new(post, format!("session/{session}/moz/context")).add_body(json!({ "context": self.0 }))
    }
}

async fn connect(port: u16, capabilities: impl Into<thirtyfour::Capabilities>) -> anyhow::Result<WebDriver> {
    let poller = Arc::new(ElementPollerWithTimeout::new(WAIT_TIMEOUT, POLL_INTERVAL));
    Ok(WebDriver::builder(format!("http://127.0.0.1:{port}"), capabilities).poller(poller).await?)
}

/// Returns Cargo's target directory, which contains the running test.
pub(crate) fn target_directory() -> anyhow::Result<PathBuf> {
    let test = std::env::current_exe()?;
    Ok(test.ancestors().nth(3).context("the test binary is not in the target directory")?.to_owned())
}

/// Starts chromedriver and returns its port.
///
/// chromedriver picks a free IPv6 port and exits if the same IPv4 port is taken, so that failure is retried.
fn start_driver() -> anyhow::Result<(Process, u16)> {
    let start = || {
        let mut command = Command::new("chromedriver");
        command.arg("--port=0").stderr(Stdio::null());
        Process::start(command, |line| {
            line.split_once("started successfully on port ")?.1.trim_end_matches('.').parse::<u16>().ok()
        })
    };
    for _ in 0..4 {
        match start() {
            Err(error) if error.to_string().contains("port not available") => {}
            started => return started.context("failed to start chromedriver"),
        }
    }
    start().context("failed to start chromedriver")
}

fn capabilities(profile: &TempDir, flags: &[&str]) -> anyhow::Result<impl Into<thirtyfour::Capabilities> + use<>> {
    let mut capabilities = DesiredCapabilities::chrome();
    if Path::new(HEADLESS_SHELL).exists() {
        capabilities.set_binary(HEADLESS_SHELL)?;
        capabilities.set("browserName", "chrome-headless-shell")?;
    }
    for flag in FLAGS.iter().chain(flags) {
        capabilities.add_arg(flag)?;
    }
    capabilities.add_arg(&format!("--user-data-dir={}", profile.path().display()))?;
    capabilities.add_arg(&format!("--lang={}", locale(Appearance::default().language)))?;
    capabilities.add_arg(&format!("--host-resolver-rules=MAP {INSECURE_HOST} 127.0.0.1"))?;
    capabilities.add_arg("--no-proxy-server")?;
    capabilities.set_browser_log_level(LoggingPrefsLogLevel::All)?;
    Ok(capabilities)
}
