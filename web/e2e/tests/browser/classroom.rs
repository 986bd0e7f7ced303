//! Teaching: the single file from disk, a teacher's lesson, handouts and plain HTTP.

use std::fs;
use std::path::{Path, PathBuf};

use locklab_e2e::{
    Appearance, By, ElementQueryable, INSECURE_HOST, Language, Page, StaticServer, sample, visit, visit_in_firefox,
};
use serde_json::json;
use thirtyfour::Key;
use thirtyfour::common::print::PrintParameters;

use crate::game::win_every_level;
use crate::lessons::advance_to;
use crate::workbench::ensure_in_viewport;

pub fn built(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../dist").join(name)
}

async fn printed_pages(page: &Page<'_>) -> anyhow::Result<usize> {
    let pdf = page.print_page(PrintParameters::default()).await?;
    Ok(String::from_utf8_lossy(&pdf).matches("/Type /Page\n").count())
}

/// Opens a copy of the single file, with no other file of the site beside it, and with the network off.
async fn teach_from_disk(page: &Page<'_>) -> anyhow::Result<()> {
    let stick = tempfile::tempdir()?;
    let (file, lesson) = (stick.path().join("class.html"), stick.path().join("seats.md"));
    fs::copy(built("locklab.html"), &file)?;
    page.browser().go_offline().await?;
    page.goto(format!("file://{}#lessons", file.display())).await?;
    assert!(!page.execute("return navigator.onLine", vec![]).await?.convert::<bool>()?);

    page.click("a[href$='story.html']").await?;
    crate::story::predict_and_scrub(page).await?;
    page.click("#v1 .onward a").await?;
    page.element(".board").await?;
    page.back().await?;
    page.element("dialog #no-lock .is-revealed").await?;
    page.execute("document.querySelector('#v3').scrollIntoView()", vec![]).await?;
    page.refresh().await?;
    page.element("dialog #v3").await?;
    ensure_in_viewport(page, &["#v3 h2"], "the story after a reload").await?;
    page.click("dialog .masthead a").await?;
    page.click(".views a[href='#lessons']").await?;

    page.click("a[href$='teaching.html']").await?;
    fs::write(&lesson, page.text_of("dialog .language-markdown").await?)?;
    page.click("dialog .masthead a").await?;
    // Only a worker runs a teacher's scenario.
    page.element(".open-file input").await?.send_keys(lesson.display().to_string()).await?;
    assert!(page.text_of(".slide").await?.contains("the last seat"));
    advance_to(page, ".answers").await?;
    page.click(".answer").await?;
    assert!(page.text_of(".findings .is-correct").await?.contains("Two."));

    page.click(".all-lessons").await?;
    win_every_level(page).await
}

#[test]
fn a_class_works_from_disk_in_chromium() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.goto("about:blank").await?;
        teach_from_disk(page).await?;
        page.ensure_clean_console().await?;
        page.goto(format!("file://{}", built("index.html").display())).await?;
        assert!(page.text_of(".loading:not(:has(progress))").await?.contains("open locklab.html"));
        Ok(())
    })
}

#[test]
fn a_class_works_from_disk_in_firefox() -> anyhow::Result<()> {
    visit_in_firefox(teach_from_disk)
}

#[test]
fn a_guide_prints_in_full_from_the_single_file() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        let mut lengths = Vec::new();
        for (file, query) in [("guide-docs-page.html", ""), ("locklab.html", "?guide=guide-docs-page.html#timeline")] {
            page.goto(format!("file://{}{query}", built(file).display())).await?;
            page.element("main.guide").await?;
            lengths.push(printed_pages(page).await?);
        }
        assert!(lengths[0] > 2 && lengths[0] == lengths[1], "{lengths:?}");
        Ok(())
    })
}

#[test]
fn a_link_is_copied_over_plain_http() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        let link = format!("{}#game/v1", StaticServer::start("/")?.url().replace("127.0.0.1", INSECURE_HOST));
        page.goto(&link).await?;
        assert!(!page.execute("return isSecureContext", vec![]).await?.convert::<bool>()?);
        page.click("[data-move=s0]").await?;
        page.click("button.copy").await?;
        let field = page
            .execute("return document.body.appendChild(document.createElement('input'))", vec![])
            .await?
            .element()?;
        field.send_keys(Key::Control + "v").await?;
        assert_eq!(field.value().await?, Some(format!("{link}/s0")));
        page.ensure_clean_console().await
    })
}

#[test]
fn the_answers_of_each_handout_are_its_last_page() -> anyhow::Result<()> {
    const HIDE_ANSWERS: &str = "document.querySelector('.handout-answers').style.display = 'none'";
    visit(Appearance::default(), async |page| {
        let mut too_long = Vec::new();
        for language in ["en", "zh"] {
            for chapter in sample(locklab_web::STORY.iter().chain(locklab_web::COURSE.iter())) {
                page.open(&format!("?lang={language}#lessons/{}", chapter.stem)).await?;
                page.query(By::XPath(format!(
                    "//article[contains(@class, 'handout')]/h2[. = \"{}\"]",
                    chapter.lesson(Language::from_tag(language).unwrap()).title
                )))
                .first()
                .await?;
                page.execute("document.querySelector('.handout-answers').style.display = ''", vec![]).await?;
                let all = printed_pages(page).await?;
                page.execute(HIDE_ANSWERS, vec![]).await?;
                let first_answers = printed_pages(page).await? + 1;
                too_long.extend(
                    (first_answers != all).then(|| format!("{language} {}: {first_answers} of {all}", chapter.stem)),
                );
            }
        }
        assert!(too_long.is_empty(), "{too_long:?}");
        page.cdp().send_raw("Emulation.setEmulatedMedia", json!({ "media": "print" })).await?;
        assert_eq!(page.text_of("body").await?, page.text_of(".handout").await?);
        Ok(())
    })
}
