//! Generates the screenshots for the README and docs. Run with `cargo xtask screenshots [NAME]`.
//!
//! Each test takes the picture of its name, in both languages.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context;
use base64::prelude::{BASE64_STANDARD, Engine};
use locklab_e2e::{Appearance, By, ElementQueryable, Language, Page, visit};
use serde_json::{Value, json};

fn picture(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../../docs/pictures/{name}.webp"))
}

/// Saves the viewport as WebP, which is smaller than PNG.
async fn save(page: &Page<'_>, name: &str) -> anyhow::Result<()> {
    Ok(fs::write(picture(name), screenshot(page, json!({ "format": "webp", "quality": 88 })).await?)?)
}

/// Takes a screenshot with the options of the DevTools command `Page.captureScreenshot`.
pub async fn screenshot(page: &Page<'_>, options: Value) -> anyhow::Result<Vec<u8>> {
    let response = page.browser().driver().cdp().send_raw("Page.captureScreenshot", options).await?;
    let encoded = response.get("data").and_then(Value::as_str).context("the browser returned no image")?;
    Ok(BASE64_STANDARD.decode(encoded)?)
}

/// Opens the page at `fragment`, clicks the elements in `clicks`, waits for `shown` and saves the picture.
fn capture(name: &str, fragment: &str, clicks: &[&str], shown: &str) -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        for language in Language::ALL {
            let name = format!("{name}-{}", language.tag());
            page.browser().emulate(Appearance { language, ..Appearance::default() }).await?;
            page.goto("about:blank").await?;
            page.open(&format!("?lang={}{fragment}", language.tag())).await?;
            for selector in clicks {
                page.click(selector).await?;
            }
            page.query(By::Css(shown)).first().await.with_context(|| format!("{name} shows no {shown}"))?;
            // Hide the focus ring.
            page.execute("document.activeElement?.blur(); document.body.scrollIntoView()", vec![]).await?;
            save(page, &name).await?;
        }
        Ok(())
    })
}

#[test]
#[ignore = "overwrites docs/pictures; run with cargo xtask screenshots"]
fn page() -> anyhow::Result<()> {
    capture("page", "#timeline", &[], ".timeline svg")
}

#[test]
#[ignore = "overwrites docs/pictures; run with cargo xtask screenshots"]
fn compare() -> anyhow::Result<()> {
    capture("compare", "#timeline", &["[name=compare] option[value=fenced]"], ".timelines > * + * svg")
}

#[test]
#[ignore = "overwrites docs/pictures; run with cargo xtask screenshots"]
fn review() -> anyhow::Result<()> {
    capture("review", "#review", &["button.start"], ".finding")
}

#[test]
#[ignore = "overwrites docs/pictures; run with cargo xtask screenshots"]
fn lesson() -> anyhow::Result<()> {
    capture("lesson", "#lessons/v3/5", &[], ".answers")
}

#[test]
#[ignore = "overwrites docs/pictures; run with cargo xtask screenshots"]
fn opening() -> anyhow::Result<()> {
    Language::ALL.into_iter().try_for_each(|language| {
        visit(Appearance { language, ..Appearance::default() }, async |page| {
            crate::recording::record_opening(page, language).await
        })
    })
}

#[test]
#[ignore = "overwrites docs/pictures; run with cargo xtask screenshots"]
fn design() -> anyhow::Result<()> {
    capture("design", "#design", &[], ".apply")
}
