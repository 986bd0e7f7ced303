//! The one-screen layout and the main story.

use anyhow::ensure;
use locklab_core::teach::story::STORY;
use locklab_e2e::{Appearance, By, ElementQueryable, Language, Page, Scheme, Size, visit};
use serde_json::json;

/// Returns the selectors whose element is missing, outside the window or clipped by an ancestor.
const HIDDEN: &str = "return Promise.all(arguments[0].map((selector) => new Promise((done) => {
    const element = document.querySelector(selector);
    if (!element?.checkVisibility()) return done([selector]);
    new IntersectionObserver(([entry]) => done(entry.intersectionRatio > 0.995 ? [] : [selector])).observe(element);
}))).then((hidden) => hidden.flat())";

/// Returns the pairs of texts that overlap as the browser renders them.
const OVERLAPS: &str = "const texts = [...document.querySelectorAll('.timeline [role=img] text, .diagram text')]
        .map((text) => [text.textContent, text.getBoundingClientRect()]);
    const overlap = (a, b) => a.left + 1 < b.right && b.left + 1 < a.right && Math.abs(a.y - b.y) < a.height * 0.7;
    return texts.flatMap(([text, a], index) =>
        texts.slice(0, index).filter(([, b]) => overlap(a, b)).map(([other]) => `${text} / ${other}`))";

const ON_EVERY_SCREEN: [&str; 5] = [".story", ".outcome", ".timeline svg", ".control.play", ".step-description"];
const ON_WIDE_SCREENS: [&str; 6] = ["body", ".parameters", ".tabs", ".diagram", ".lock-source", ".share-button"];

/// Fails unless the elements are entirely visible without scrolling.
pub async fn ensure_in_viewport(page: &Page<'_>, selectors: &[&str], context: &str) -> anyhow::Result<()> {
    let hidden: Vec<String> = page.execute(HIDDEN, vec![json!(selectors)]).await?.convert()?;
    ensure!(hidden.is_empty(), "{context}: not entirely visible: {hidden:?}");
    Ok(())
}

async fn ensure_one_screen(page: &Page<'_>, size: Size, context: &str) -> anyhow::Result<()> {
    let excess = "scrollTo(0, 0); return document.documentElement.scrollHeight - innerHeight";
    let excess: i64 = page.execute(excess, vec![]).await?.convert()?;
    ensure_in_viewport(page, &ON_EVERY_SCREEN, context).await?;
    ensure_in_viewport(page, &[".narration .question", ".narration .primary"], context).await?;
    if size != Size::Phone {
        ensure!(excess <= 0, "{context}: the page scrolls by {excess} pixels");
        ensure_in_viewport(page, &ON_WIDE_SCREENS, context).await?;
    }
    let overlaps: Vec<String> = page.execute(OVERLAPS, vec![]).await?.convert()?;
    ensure!(overlaps.is_empty(), "{context}: {overlaps:?}");
    page.ensure_no_overflow().await
}

#[test]
fn every_stop_and_its_fix_fit_one_screen() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        for size in [Size::Desktop, Size::Projector, Size::Phone] {
            for (language, scheme) in [(Language::English, Scheme::Light), (Language::Chinese, Scheme::Dark)] {
                let appearance = Appearance { size, scheme, language };
                page.browser().emulate(appearance).await?;
                page.open(&format!("?lang={}", language.tag())).await?;
                for stop in STORY.iter() {
                    let context = format!("{}, {}", stop.name.english(), appearance.name());
                    page.click(&format!("[data-stop='{}']", stop.name.english())).await?;
                    ensure_one_screen(page, size, &context).await?;
                    if let Some(fix) = &stop.fix {
                        page.click(".apply-fix").await?;
                        page.element(&format!("[data-lock={}][aria-pressed=true]", fix.lock)).await?;
                        ensure_one_screen(page, size, &format!("{context}, fixed")).await?;
                    }
                }
            }
        }
        page.ensure_clean_console().await
    })
}

#[test]
fn the_timeline_stays_in_view_beside_every_panel() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.click("[data-stop=Redlock]").await?;
        for panel in ["explanation", "editor", "state"] {
            page.show_panel(panel).await?;
            let selectors = [".timeline svg", ".panel:not([hidden])", "[data-key='fault.2.step']"];
            ensure_in_viewport(page, &selectors, panel).await?;
        }
        page.click(".stretch").await?;
        assert!(page.text_of(".timeline .legend").await?.contains("not to scale"));
        ensure_one_screen(page, Size::Desktop, "spread out").await
    })
}

#[test]
fn clicking_a_sentence_moves_the_cursor() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.click("button.why").await?;
        page.click(".cause li:nth-child(1) .sentence").await?;
        assert_eq!(page.text_of("output.at").await?, "0s");
        page.query(By::XPath("//ol/li/button[contains(., 'was paused')]")).first().await?.click().await?;
        assert_eq!(page.text_of(".step-description").await?, "A is paused for 15s");
        ensure_in_viewport(page, &ON_EVERY_SCREEN, "after a click").await
    })
}
