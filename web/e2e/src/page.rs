//! Helpers for interacting with the page.

use std::fs;
use std::ops::Deref;
use std::path::PathBuf;

use anyhow::{Context, ensure};
use locklab_core::api::{self, RunSpec, ScenarioSource};
use thirtyfour::error::{WebDriverErrorInner, WebDriverResult};
use thirtyfour::extensions::query::ElementQueryable;
use thirtyfour::{By, WebDriver, WebElement};

use crate::appearance::Appearance;
use crate::browser::{Browser, target_directory};
use crate::server::PageServer;
use crate::session::{with_browser, with_own_browser};

/// The page open in a browser. Dereferences to the [`WebDriver`].
#[derive(Debug)]
pub struct Page<'a> {
    browser: &'a Browser,
    server: &'a PageServer,
}

/// Starts a server, opens the workbench in the shared Chromium and runs `test`.
pub fn visit(appearance: Appearance, test: impl AsyncFnOnce(&Page) -> anyhow::Result<()>) -> anyhow::Result<()> {
    with_browser(appearance, async |browser| visit_with(browser, test).await)
}

/// Like [`visit`], but in a new Chromium that compiles the module as it does for a user.
pub fn visit_for_benchmark(test: impl AsyncFnOnce(&Page) -> anyhow::Result<()>) -> anyhow::Result<()> {
    with_own_browser(Browser::start(&[]), async |browser| visit_with(browser, test).await)
}

/// Starts a server and Firefox, opens the workbench and runs `test`.
pub fn visit_in_firefox(test: impl AsyncFnOnce(&Page) -> anyhow::Result<()>) -> anyhow::Result<()> {
    with_own_browser(Browser::start_firefox(), async |browser| visit_with(browser, test).await)
}

/// Starts a server and WebKit, opens the workbench and runs `test`.
pub fn visit_in_webkit(test: impl AsyncFnOnce(&Page) -> anyhow::Result<()>) -> anyhow::Result<()> {
    with_own_browser(Browser::start_webkit(), async |browser| visit_with(browser, test).await)
}

async fn visit_with(browser: &Browser, test: impl AsyncFnOnce(&Page) -> anyhow::Result<()>) -> anyhow::Result<()> {
    let server = PageServer::start()?;
    let page = Page { server: &server, browser };
    page.open("").await?;
    test(&page).await
}

impl Page<'_> {
    /// Opens the page with `suffix` appended to its URL and waits for the first render.
    ///
    /// Without a fragment, this loads the timeline of `expiry/gc-pause`, and forgets the user's work.
    pub async fn open(&self, suffix: &str) -> anyhow::Result<()> {
        let route = if suffix.contains('#') { String::new() } else { link_to("expiry/gc-pause") };
        if !route.is_empty() {
            self.execute(
                "if (location.protocol === 'http:') \
                 for (const key of Object.keys(localStorage)) if (key.includes('.document.')) delete localStorage[key]",
                vec![],
            )
            .await?;
            self.goto("about:blank").await?;
        }
        self.goto(format!("{}{suffix}{route}", self.server.url())).await?;
        wait_for_render(self).await?;
        self.settle().await
    }

    /// Waits until no change is waiting for its run, and no button for its answer.
    pub async fn settle(&self) -> anyhow::Result<()> {
        self.query(By::Css("body:not(:has(.run-status, .verdict .stop))"))
            .first()
            .await
            .context("the run did not end")?;
        Ok(())
    }

    /// Chooses an option of the menu with this name. A short menu of locks is first extended, if it lacks that.
    pub async fn choose(&self, name: &str, value: &str) -> anyhow::Result<()> {
        let (menu, option) = (format!("select[name='{name}']"), format!("option[value='{value}']"));
        self.element(&menu).await?;
        let more = format!("{menu}:not(:has({option})) option[value='*']");
        if !self.find_all(By::Css(&more)).await?.is_empty() {
            self.click(&more).await?;
        }
        self.click(&format!("{menu} {option}")).await
    }

    /// Opens the sheet that has the run view's controls, if the window is so narrow that it is closed.
    pub async fn open_sheet(&self) -> anyhow::Result<()> {
        let script = "const toggle = document.querySelector('.sheet-toggle[aria-expanded=false]');
            if (toggle?.checkVisibility()) toggle.click();";
        self.execute(script, vec![]).await?;
        Ok(())
    }

    /// Opens a built-in scenario.
    pub async fn select_scenario(&self, name: &str) -> anyhow::Result<()> {
        self.open_sheet().await?;
        self.click(".browse-button").await?;
        self.execute("document.querySelector('.show-all').click()", vec![]).await?;
        self.click(&format!("button[data-name='{name}']")).await
    }

    /// Replaces the text in the editor, without waiting for its run.
    pub async fn paste(&self, text: &str) -> anyhow::Result<()> {
        let script = "const field = document.querySelector('textarea.toml');
            field.value = arguments[0];
            field.dispatchEvent(new Event('input', { bubbles: true }));";
        self.execute(script, vec![text.into()]).await?;
        Ok(())
    }

    /// Returns the browser.
    pub fn browser(&self) -> &Browser {
        self.browser
    }

    /// Waits for any run to end, and for an element that matches a CSS selector.
    pub async fn element(&self, selector: &str) -> anyhow::Result<WebElement> {
        self.query(By::Css(format!(":is({selector}):not(body:has(.run-status) *)")))
            .first()
            .await
            .with_context(|| format!("no element matches {selector}"))
    }

    /// Waits for an element and returns its text.
    pub async fn text_of(&self, selector: &str) -> anyhow::Result<String> {
        self.with_element(selector, async |element| element.text().await).await
    }

    /// Waits for an element and clicks it.
    pub async fn click(&self, selector: &str) -> anyhow::Result<()> {
        self.with_element(selector, async |element| element.click().await).await?;
        self.settle().await
    }

    /// Returns the digest of the run, from the closed share menu.
    pub async fn digest(&self) -> anyhow::Result<String> {
        Ok(self
            .with_element("code.digest", async |element| element.prop("textContent").await)
            .await?
            .unwrap_or_default())
    }

    /// Waits until the page shows the run with this digest.
    pub async fn wait_for_digest(&self, digest: String) -> anyhow::Result<()> {
        self.query(By::Css("code.digest")).with_property("textContent", digest).first().await?;
        Ok(())
    }

    /// Shows a side panel of the run view: `state`, `explanation` or `editor`.
    pub async fn show_panel(&self, name: &str) -> anyhow::Result<()> {
        self.open_sheet().await?;
        self.click(&format!("[data-panel={name}]")).await
    }

    /// Applies `action` to an element, retrying if a render has replaced the element.
    async fn with_element<T>(
        &self,
        selector: &str,
        action: impl AsyncFn(WebElement) -> WebDriverResult<T>,
    ) -> anyhow::Result<T> {
        loop {
            match action(self.element(selector).await?).await {
                Err(error) if matches!(*error, WebDriverErrorInner::StaleElementReference(_)) => {}
                done => return Ok(done?),
            }
        }
    }

    /// Saves a screenshot to `target/screenshots/NAME.png` for manual review.
    pub async fn save_screenshot(&self, name: &str) -> anyhow::Result<PathBuf> {
        let directory = target_directory()?.join("screenshots");
        fs::create_dir_all(&directory)?;
        let file = directory.join(format!("{name}.png"));
        fs::write(&file, self.screenshot_as_png().await?)?;
        Ok(file)
    }

    /// Fails if the console has errors or warnings.
    pub async fn ensure_clean_console(&self) -> anyhow::Result<()> {
        let console_errors = self.browser.console_errors().await?;
        ensure!(console_errors.is_empty(), "browser console errors:\n{}", console_errors.join("\n"));
        Ok(())
    }

    /// Fails if the page overflows horizontally.
    pub async fn ensure_no_overflow(&self) -> anyhow::Result<()> {
        let script = "return document.documentElement.scrollWidth - document.documentElement.clientWidth";
        let excess: i64 = self.execute(script, vec![]).await?.convert()?;
        ensure!(excess <= 0, "the page is {excess} pixels wider than its window");
        Ok(())
    }
}

impl Deref for Page<'_> {
    type Target = WebDriver;

    fn deref(&self) -> &WebDriver {
        self.browser.driver()
    }
}

/// Returns the URL fragment that opens a built-in scenario.
fn link_to(scenario: &str) -> String {
    let spec = RunSpec::new(ScenarioSource::built_in(scenario).expect("a built-in scenario"));
    let result = api::run(&spec).expect("built-in scenarios are valid");
    let code = result.checked().and_then(|run| run.replay_code.as_ref()).expect("a simulated run has a replay code");
    format!("#{code}")
}

async fn wait_for_render(driver: &WebDriver) -> anyhow::Result<()> {
    driver.query(By::Css("body:not(:has(.loading)) h1")).first().await.context("the page did not render")?;
    Ok(())
}
