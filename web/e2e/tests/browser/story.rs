//! The story as an article.

use locklab_e2e::{Appearance, Language, Page, Scheme, Size, visit};
use serde_json::json;

use crate::accessibility::ensure_accessible;

/// Answers the first question wrongly, and steps back to the first read.
pub async fn predict_and_step(page: &Page<'_>) -> anyhow::Result<()> {
    let picture = async || page.text_of("#no-lock .laptop svg").await;
    assert!(!picture().await?.contains("2 sold of 1"));
    assert!(!page.text_of("#no-lock").await?.contains("take turns"));
    page.click("#no-lock .guess").await?;
    page.element("#no-lock .is-incorrect[aria-pressed=true]").await?;
    assert!(picture().await?.contains("2 sold of 1"));
    assert!(page.active_element().await?.text().await?.contains("take turns"));
    for _ in 0..3 {
        page.click("#no-lock [data-step='-1']").await?;
    }
    assert!(page.text_of("#no-lock output").await?.contains("A reads the stock"));
    assert_eq!(picture().await?.matches("read").count(), 1);
    Ok(())
}

#[test]
fn the_front_page_leads_to_a_story_that_needs_no_module() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.open("#compare").await?;
        page.click(".showcase a.primary").await?;
        page.element("story-run:defined").await?;
        assert_eq!(page.title().await?, "Is a Redis lock safe? · Locklab");
        predict_and_step(page).await?;
        let files = "return performance.getEntriesByType('resource').map((file) => file.name).join()";
        let files: String = page.execute(files, vec![]).await?.convert()?;
        assert!(files.contains("story.js") && !files.contains(".wasm"), "{files}");
        page.click("#v3 .onward a").await?;
        page.click(".level .to-article").await?;
        page.element("#v3:target").await?;

        page.browser()
            .emulate(Appearance { size: Size::Phone, scheme: Scheme::Dark, language: Language::Chinese })
            .await?;
        page.click("a[lang=zh]").await?;
        page.element(":lang(zh) story-run:defined").await?;
        page.click(".reveal-all").await?;
        assert!(page.text_of("#v1").await?.contains("连接断了"));
        page.ensure_no_overflow().await?;
        ensure_accessible(page, "the story").await?;

        page.cdp().send_raw("Emulation.setEmulatedMedia", json!({ "media": "print" })).await?;
        assert!(!page.text_of("#v1").await?.contains("连接断了"));
        assert!(page.text_of(".printed-answers").await?.contains("连接断了"));
        page.ensure_clean_console().await
    })
}
