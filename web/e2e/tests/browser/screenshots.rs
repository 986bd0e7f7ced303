//! Generates the screenshots for the README and docs. Run with `cargo xtask screenshots [NAME]`.
//!
//! Each test takes the picture of its name, in both languages.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, ensure};
use base64::prelude::{BASE64_STANDARD, Engine};
use locklab_e2e::{Appearance, By, ElementQueryable, Language, Page, visit};
use serde_json::{Value, json};

fn picture(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../../docs/pictures/{name}.webp"))
}

/// Saves the viewport as WebP, which is about a third of the size of PNG.
async fn save(page: &Page<'_>, name: &str) -> anyhow::Result<()> {
    let options = json!({ "format": "webp", "quality": 88 });
    let response = page.browser().driver().cdp().send_raw("Page.captureScreenshot", options).await?;
    let encoded = response.get("data").and_then(Value::as_str).context("the browser returned no image")?;
    Ok(fs::write(picture(name), BASE64_STANDARD.decode(encoded)?)?)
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
    capture("page", "", &[], ".timeline svg")
}

#[test]
#[ignore = "overwrites docs/pictures; run with cargo xtask screenshots"]
fn compare() -> anyhow::Result<()> {
    capture("compare", "", &["select.compare option[value=fenced]"], ".timelines > * + * svg")
}

#[test]
#[ignore = "overwrites docs/pictures; run with cargo xtask screenshots"]
fn review() -> anyhow::Result<()> {
    capture("review", "#review", &["button.start"], ".finding")
}

#[test]
#[ignore = "overwrites docs/pictures; run with cargo xtask screenshots"]
fn lesson() -> anyhow::Result<()> {
    capture("lesson", "#tour/03-foreign-release/6", &[], ".answers")
}

/// Moves the time slider of a lesson to this many thousandths of the run.
const SEEK: &str = "const slider = document.querySelector('.time-slider');
    slider.value = Math.floor(slider.max * arguments[0] / 1000);
    slider.dispatchEvent(new Event('input', { bubbles: true }));";

const HIDE_CONTROLS: &str =
    "document.querySelectorAll('.lesson-nav > *, .enlarge, .notes-link, .slide-controls, .player')
    .forEach((control) => control.style.display = 'none')";

/// Records the first run of the lesson on the GC pause. It lingers wherever the sentence changes.
#[test]
#[ignore = "overwrites docs/pictures; run with cargo xtask screenshots"]
fn gc_pause() -> anyhow::Result<()> {
    let frames = tempfile::tempdir()?;
    visit(Appearance::default(), async |page| {
        page.browser().resize(1_100, 660).await?;
        for language in Language::ALL {
            page.open(&format!("?lang={}#lessons/05-a-lease-is-not-a-mutex", language.tag())).await?;
            page.execute(HIDE_CONTROLS, vec![]).await?;
            let mut encoder = Command::new("img2webp");
            encoder.args(["-min_size", "-loop", "0"]);
            let mut previous = String::new();
            for position in (60..=1_000).step_by(20) {
                page.execute(SEEK, vec![position.into()]).await?;
                let sentence = page.text_of(".slide").await?;
                let millis = match (position, sentence == previous) {
                    (1_000, _) => "5000",
                    (_, false) => "2200",
                    (_, true) => "80",
                };
                let frame = frames.path().join(format!("{position}.png"));
                fs::write(&frame, page.element("main").await?.screenshot_as_png().await?)?;
                encoder.args(["-d", millis]).arg(frame);
                previous = sentence;
            }
            let status = encoder.arg("-o").arg(picture(&format!("gc-pause-{}", language.tag()))).status()?;
            ensure!(status.success(), "img2webp failed");
        }
        Ok(())
    })
}
