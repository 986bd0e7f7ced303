//! Reviewing a lock.

use std::path::Path;
use std::time::Duration;

use locklab_e2e::{Appearance, By, ElementQueryable, visit};
use thirtyfour::stringmatch::StringMatch;

use crate::accessibility::ensure_accessible;
use crate::import::drop_file;

#[test]
fn a_review_can_be_explored_downloaded_and_dropped_back() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let file = directory.path().join("review.json");
    visit(Appearance::default(), async |page| {
        page.click(".views a[href='#review']").await?;
        page.click("button.start").await?;
        page.query(By::Css(".finding")).wait(Duration::from_secs(120), Duration::from_millis(200)).first().await?;
        let headline = page.text_of(".report h1 .error").await?;
        for appearance in Appearance::pairwise() {
            page.browser().emulate(appearance).await?;
            page.ensure_no_overflow().await?;
            ensure_accessible(page, &appearance.name()).await?;
        }
        page.browser().emulate(Appearance::default()).await?;

        page.click(".finding a").await?;
        page.element(".violation-list [data-property=no-foreign-release]").await?;
        page.back().await?;
        let spy = "const create = URL.createObjectURL; URL.createObjectURL = (blob) => create(window.saved = blob)";
        page.execute(spy, vec![]).await?;
        let download = async |name: &str| -> anyhow::Result<String> {
            page.click(&format!("[data-file='{name}']")).await?;
            Ok(page.execute("return saved.text()", vec![]).await?.convert()?)
        };
        assert!(download("review.html").await?.contains(&headline));
        std::fs::write(&file, download("review.json").await?)?;

        page.open("").await?;
        drop_file(page, &file).await?;
        assert_eq!(page.text_of(".report h1").await?, headline);
        page.ensure_clean_console().await
    })
}

#[test]
fn a_dropped_log_is_audited() -> anyhow::Result<()> {
    let log = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../core/tests/it/data/monitor/v3.txt").canonicalize()?;
    visit(Appearance::default(), async |page| {
        drop_file(page, &log).await?;
        assert!(page.text_of(".audit h1").await?.starts_with("The audit found 2 defects"));
        page.element(".audit details svg").await?;
        for appearance in Appearance::pairwise() {
            page.browser().emulate(appearance).await?;
            page.ensure_no_overflow().await?;
            ensure_accessible(page, &appearance.name()).await?;
            page.save_screenshot(&format!("audit-{}", appearance.name())).await?;
        }
        page.click("button.language").await?;
        page.query(By::Css(".audit h1")).with_text(StringMatch::new("缺陷").partial()).first().await?;
        page.click(".review-draft").await?;
        page.element(".review-result progress").await?;
        let definition = page.element("textarea").await?.prop("value").await?;
        assert!(definition.is_some_and(|text| text.contains("DEL {key}")));
        page.ensure_clean_console().await
    })
}
