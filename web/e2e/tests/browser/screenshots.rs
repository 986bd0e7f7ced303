//! Generates the screenshots for the README and docs. Run with `cargo xtask screenshots`.

use std::fs;
use std::path::Path;

use anyhow::Context;
use base64::prelude::{BASE64_STANDARD, Engine};
use locklab_e2e::{Appearance, By, ElementQueryable, Language, Page, Scheme, Size, visit};
use serde_json::{Value, json};

/// The file name, window size, color scheme, URL suffix, and the selectors to click, to wait for and to scroll to.
struct Screenshot(&'static str, Size, Scheme, &'static str, &'static [&'static str], &'static str, &'static str);

const SCREENSHOTS: [Screenshot; 11] = [
    Screenshot("page", Size::Desktop, Scheme::Light, "", &[], ".timeline svg", "body"),
    Screenshot("dark", Size::Desktop, Scheme::Dark, "", &["[data-stop=Redlock]"], ".timeline svg", "body"),
    Screenshot("phone", Size::Phone, Scheme::Light, "", &[], ".timeline svg", "body"),
    Screenshot(
        "compare",
        Size::Desktop,
        Scheme::Light,
        "",
        &["select.compare option[value=fenced]"],
        ".timeline ~ .timeline svg",
        "body",
    ),
    Screenshot("matrix", Size::Desktop, Scheme::Light, "#matrix", &[], ".matrix-card:not(:has(.pending))", "body"),
    Screenshot(
        "search",
        Size::Desktop,
        Scheme::Light,
        "#search",
        &["select.property option[value=no-stale-write]", "button.start"],
        "a.open-counterexample",
        "body",
    ),
    Screenshot("review", Size::Desktop, Scheme::Light, "#review", &["button.start"], ".finding", "body"),
    Screenshot("lesson", Size::Desktop, Scheme::Light, "#lessons/01-setnx", &[], ".quiz", "body"),
    Screenshot(
        "teacher",
        Size::Projector,
        Scheme::Light,
        "#lessons/05-a-lease-is-not-a-mutex",
        &[".answer input", "button.reveal", "button.enlarge"],
        ".timeline svg",
        ".timeline-card",
    ),
    Screenshot("game", Size::Desktop, Scheme::Light, "#game/token", &[], ".fault-panel", "body"),
    Screenshot("embed", Size::Phone, Scheme::Dark, "?embed", &[], "main.embed .timeline svg", "body"),
];

/// Saves the viewport as WebP, which is about a third of the size of PNG.
async fn save(page: &Page<'_>, name: &str) -> anyhow::Result<()> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/pictures");
    let options = json!({ "format": "webp", "quality": 88 });
    let response = page.browser().driver().cdp().send_raw("Page.captureScreenshot", options).await?;
    let encoded = response.get("data").and_then(Value::as_str).context("the browser returned no image")?;
    Ok(fs::write(folder.join(format!("{name}.webp")), BASE64_STANDARD.decode(encoded)?)?)
}

#[test]
#[ignore = "overwrites docs/pictures; run with cargo xtask screenshots"]
fn capture() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        for Screenshot(name, size, scheme, suffix, clicks, shown, top) in SCREENSHOTS {
            for language in Language::ALL {
                let name = format!("{name}-{}", language.tag());
                page.browser().emulate(Appearance { size, scheme, language }).await?;
                page.goto("about:blank").await?;
                let query = format!("lang={}", language.tag());
                page.open(&match suffix.strip_prefix('?') {
                    Some(rest) => format!("?{query}&{rest}"),
                    None => format!("?{query}{suffix}"),
                })
                .await?;
                for selector in clicks {
                    page.click(selector).await?;
                }
                page.query(By::Css(shown)).first().await.with_context(|| format!("{name} shows no {shown}"))?;
                // Hide the focus ring.
                let show = "document.activeElement?.blur(); document.querySelector(arguments[0]).scrollIntoView()";
                page.execute(show, vec![top.into()]).await?;
                save(page, &name).await?;
            }
        }
        Ok(())
    })
}
