//! Slides, a presenter's remote and the teacher's notes.

use locklab_e2e::{Appearance, By, ElementQueryable, Language, Page, Scheme, Size, visit, visit_in_firefox};

use crate::accessibility::ensure_accessible;
use crate::workbench::{ensure_in_viewport, ensure_legible};

const ESCAPE: &str = "\u{e00c}";
const PAGE_UP: &str = "\u{e00e}";
const PAGE_DOWN: &str = "\u{e00f}";

/// Presses Page Down until a slide has an element that matches the argument. A second press skips the animation.
const ADVANCE: &str = "return (async () => {
    do {
        dispatchEvent(new KeyboardEvent('keydown', { key: 'PageDown' }));
        await new Promise((done) => setTimeout(done));
    } while (!document.querySelector(`.narrator:not(.is-moving) :is(${arguments[0]})`));
})()";

pub async fn advance_to(page: &Page<'_>, selector: &str) -> anyhow::Result<()> {
    page.execute(ADVANCE, vec![selector.into()]).await?;
    Ok(())
}

/// Takes the first lesson as a new visitor would, and then skips to the workbench.
async fn first_visit(page: &Page<'_>) -> anyhow::Result<()> {
    page.open("#lessons/no-lock").await?;
    assert!(page.text_of(".slide").await?.contains("one item left"));
    for slide in 2..=5 {
        page.click(".continue").await?;
        page.query(By::Css(".slide-number")).with_text(format!("{slide} / 7")).first().await?;
    }
    assert!(!page.text_of(".timeline svg").await?.contains("sold of 1"));
    page.click(".answer").await?;
    assert!(page.text_of(".findings .is-incorrect").await?.contains("refuses the second sale"));
    assert!(page.text_of(".timeline svg").await?.contains("sold of 1"));
    page.click(".to-workbench").await?;
    page.element(".workbench .verdict-error").await?;

    Ok(())
}

#[test]
fn a_lesson_asks_a_question_and_leads_to_its_run() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        first_visit(page).await?;
        page.ensure_clean_console().await
    })
}

#[test]
fn a_lesson_and_a_search_work_in_firefox() -> anyhow::Result<()> {
    visit_in_firefox(async |page| {
        first_visit(page).await?;
        ensure_in_viewport(page, &[".timeline svg", ".diagram", ".control.play"], "Firefox").await?;
        page.save_screenshot("firefox").await?;
        page.select_scenario("expiry/short-pause").await?;
        page.click(".find-failure").await?;
        page.element(".verdict.verdict-error").await?;
        Ok(())
    })
}

#[test]
fn the_question_and_its_verdict_in_each_part_of_the_story_fit_one_screen() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        let screens = [(Size::Desktop, Language::English), (Size::Phone, Language::Chinese)];
        for (size, language) in screens {
            page.browser().emulate(Appearance { size, scheme: Scheme::Light, language }).await?;
            for stem in locklab_web::STORY.iter().map(|part| &part.stem) {
                page.open(&format!("?lang={}#lessons/{stem}", language.tag())).await?;
                page.element(&format!(".notes-link[href*='{stem}']")).await?;
                for slide in [".answers", ".outcome"] {
                    advance_to(page, slide).await?;
                    let context = format!("{stem}, {slide}, {size:?}");
                    let visible =
                        [".lesson-nav", ".slide", ".continue", ".timeline svg", ".diagram", ".slide-code", "body"];
                    ensure_in_viewport(page, &visible[..if size == Size::Phone { 4 } else { 7 }], &context).await?;
                    ensure_legible(page, &context).await?;
                }
            }
        }
        page.ensure_clean_console().await
    })
}

#[test]
fn a_remote_presents_a_lesson_in_large_labels_without_scrolling() -> anyhow::Result<()> {
    visit(Appearance { language: Language::Chinese, size: Size::Projector, scheme: Scheme::Light }, async |page| {
        page.browser().reduce_motion().await?;
        page.open("#lessons/10-sentinel-and-cluster").await?;
        page.click("button.present").await?;
        page.element(".projector").await?;
        page.refresh().await?;
        page.element(".projector").await?;
        for (key, slide) in [(PAGE_DOWN, 2), (" ", 3), (PAGE_DOWN, 4), (PAGE_UP, 3)] {
            page.active_element().await?.send_keys(key).await?;
            page.element(".narrator:not(.is-moving)").await?;
            let number = page.element(".slide-number").await?.prop("textContent").await?.unwrap_or_default();
            assert!(number.starts_with(&format!("{slide} /")), "{number}");
            ensure_in_viewport(page, &["body", ".slide", ".timeline svg"], "presentation mode").await?;
        }
        let scale = "return document.querySelector('.timeline text').getScreenCTM().a";
        assert!(page.execute(scale, vec![]).await?.convert::<f64>()? >= 2.0, "labels of 12 pixels are doubled");
        page.click(".picture[aria-pressed=false]").await?;
        ensure_in_viewport(page, &["body", ".diagram"], "the presented diagram").await?;
        ensure_accessible(page, "presentation mode").await?;
        page.active_element().await?.send_keys(ESCAPE).await?;
        page.element("main.lesson").await?;
        page.ensure_clean_console().await
    })
}

#[test]
fn a_long_slide_is_presented_in_full_and_a_finger_finds_next_and_leave() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.browser().resize(1_280, 720).await?;
        page.open("#lessons/03-token-requirements/11").await?;
        page.click("button.present").await?;
        let text = page.element(".projected .narrator").await?;
        assert_eq!(text.prop("scrollHeight").await?, text.prop("clientHeight").await?);

        page.cdp().send_raw("Emulation.setTouchEmulationEnabled", serde_json::json!({ "enabled": true })).await?;
        page.browser().set_width(390).await?;
        let options = page.element(".projector:not(.is-pointing) .projector-options").await?;
        assert_eq!(options.css_value("opacity").await?, "1");
        ensure_in_viewport(page, &["body", ".projector-options .next", ".leave"], "a phone").await
    })
}

#[test]
fn teachers_notes_follow_the_presenting_window() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.open("#lessons/v1").await?;
        let link = page.element(".notes-link").await?.prop("href").await?.unwrap_or_default();
        let (presenter, notes) = (page.window().await?, page.new_tab().await?);
        page.switch_to_window(notes.clone()).await?;
        page.goto(link).await?;
        assert!(page.text_of(".answer-key[aria-current=step] .is-correct").await?.contains("Never."));
        for (slide, lesson, section) in
            [(".is-correct", "v1", ".card:not(.answer-key)"), (".answers", "v2", ".answer-key")]
        {
            page.switch_to_window(presenter.clone()).await?;
            advance_to(page, slide).await?;
            page.switch_to_window(notes.clone()).await?;
            page.element(&format!("main:has({section}[aria-current=step]) a[href^='#lessons/{lesson}']")).await?;
        }
        page.ensure_clean_console().await
    })
}

#[test]
fn the_list_scrolls_to_the_previous_lesson() -> anyhow::Result<()> {
    visit(Appearance { size: Size::Phone, ..Appearance::default() }, async |page| {
        page.open("#lessons").await?;
        for by_link in [true, false] {
            page.click(".course a[href='#lessons/04-redlock']").await?;
            page.element(".narrator").await?;
            if by_link {
                page.click(".all-lessons").await?
            } else {
                page.back().await?
            }
            page.element(".course").await?;
            ensure_in_viewport(page, &["[href='#lessons/04-redlock']"], &format!("by a link: {by_link}")).await?;
            page.ensure_no_overflow().await?;
        }
        page.ensure_clean_console().await
    })
}
