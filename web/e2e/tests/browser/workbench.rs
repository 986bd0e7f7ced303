//! The one-screen layout, alone and side by side.

use anyhow::ensure;
use locklab_e2e::{Appearance, By, Language, Page, Scheme, Size, sample, visit};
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

/// Returns the texts of the timelines that are less than 12 pixels high on the screen, or 10 on a phone.
const SMALL: &str = "return [...document.querySelectorAll('.timeline [role=img] text')]
    .filter((text) => parseFloat(getComputedStyle(text).fontSize) * text.getScreenCTM().a < (innerWidth < 600 ? 10 : 11.95))
    .map((text) => text.textContent)";

const ON_EVERY_SCREEN: [&str; 4] = [".outcome", ".timeline svg", ".control.play", ".step-description"];
const ON_WIDE_SCREENS: [&str; 6] = ["body", ".add-buttons", ".tabs", ".diagram", ".programs", ".share-button"];

/// Fails unless the elements are entirely visible without scrolling.
pub async fn ensure_in_viewport(page: &Page<'_>, selectors: &[&str], context: &str) -> anyhow::Result<()> {
    let hidden: Vec<String> = page.execute(HIDDEN, vec![json!(selectors)]).await?.convert()?;
    ensure!(hidden.is_empty(), "{context}: not entirely visible: {hidden:?}");
    Ok(())
}

async fn ensure_one_screen(page: &Page<'_>, size: Size, context: &str) -> anyhow::Result<()> {
    let excess = "scrollTo(0, 0); return document.documentElement.scrollHeight - innerHeight";
    let excess: i64 = page.execute(excess, vec![]).await?.convert()?;
    ensure_in_viewport(page, &ON_EVERY_SCREEN[..if size == Size::Phone { 2 } else { 4 }], context).await?;
    if size != Size::Phone {
        ensure!(excess <= 0, "{context}: the page scrolls by {excess} pixels");
        ensure_in_viewport(page, &ON_WIDE_SCREENS, context).await?;
    }
    ensure_legible(page, context).await
}

/// Fails if a text of the pictures overlaps another or is too small, or if the page is wider than its window.
pub async fn ensure_legible(page: &Page<'_>, context: &str) -> anyhow::Result<()> {
    for script in [OVERLAPS, SMALL] {
        let texts: Vec<String> = page.execute(script, vec![]).await?.convert()?;
        ensure!(texts.is_empty(), "{context}: {texts:?}");
    }
    page.ensure_no_overflow().await
}

#[test]
fn the_workbench_fits_one_screen() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        for (size, language) in
            [(Size::Desktop, Language::English), (Size::Projector, Language::Chinese), (Size::Phone, Language::English)]
        {
            page.browser().emulate(Appearance { size, scheme: Scheme::Light, language }).await?;
            page.open(&format!("?lang={}", language.tag())).await?;
            ensure_one_screen(page, size, &format!("{size:?}")).await?;
            for name in ["release/deletes-next-holder", "tour/redlock", "sentinel/split-brain"] {
                page.select_scenario(name).await?;
                match size {
                    Size::Phone => ensure_legible(page, name).await?,
                    Size::Desktop | Size::Projector => {
                        ensure_one_screen(page, size, &format!("{name}, {size:?}")).await?
                    }
                }
            }
        }
        page.ensure_clean_console().await
    })
}

#[test]
fn two_locks_side_by_side_fit_a_projector() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        for language in Language::ALL {
            for (name, lock) in
                [("expiry/gc-pause", "fenced"), ("expiry/gc-pause", "redlock"), ("tour/redlock", "redsync")]
            {
                page.open(&format!("?lang={}", language.tag())).await?;
                page.select_scenario(name).await?;
                page.choose("compare", lock).await?;
                // Redlock fails in the same way as one Redis.
                let mark = if lock == "redlock" { "svg" } else { ".first-difference" };
                page.element(&format!(".timelines > * + * {mark}")).await?;
                ensure_in_viewport(page, &[".compared", ".timelines > * + * svg", ".control.play"], name).await?;
                // Two runs on five nodes each shrink, so that both stay in view.
                if name != "tour/redlock" {
                    ensure_legible(page, name).await?;
                }
                assert!(page.find_all(By::Css(".timelines > :not(:last-child) .axis text")).await?.is_empty());
            }
        }
        page.ensure_clean_console().await
    })
}

#[test]
fn the_timeline_stays_in_view_beside_every_panel() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.select_scenario("redlock/clock-jump-on-one-node").await?;
        for panel in ["explanation", "editor", "state"] {
            page.show_panel(panel).await?;
            let selectors = [".timeline svg", ".panel:not([hidden])", ".add-buttons"];
            ensure_in_viewport(page, &selectors, panel).await?;
        }
        page.click(".view-menu").await?;
        page.click(".stretch").await?;
        assert!(page.text_of(".timeline .legend").await?.contains("not to scale"));
        ensure_one_screen(page, Size::Desktop, "spread out").await
    })
}

#[test]
fn each_lock_of_the_short_menu_is_legible_under_each_button() -> anyhow::Result<()> {
    const VALUES: &str = "return [...document.querySelectorAll(arguments[0])].map((it) => it.dataset.add ?? it.value)";
    visit(Appearance::default(), async |page| {
        page.open("#timeline").await?;
        page.select_scenario("tour/paused-seller").await?;
        let values = async |selector: &str| page.execute(VALUES, vec![json!(selector)]).await?.convert::<Vec<String>>();
        let (locks, mut illegible) = (values("[name=lock] option:not([value='*'])").await?, Vec::new());
        assert_eq!(locks.len(), 10);
        for lock in sample(locks) {
            page.choose("lock", &lock).await?;
            for fault in values(".add-buttons [data-add]:enabled").await? {
                let name = format!("button-{lock}-{fault}");
                page.click(&format!("[data-add={fault}]")).await?;
                page.save_screenshot(&name).await?;
                illegible.extend(ensure_legible(page, &name).await.err().map(|error| error.to_string()));
            }
        }
        assert!(illegible.is_empty(), "{illegible:#?}");
        Ok(())
    })
}
