//! Reviewing a lock.

use std::time::Duration;

use locklab_e2e::{Appearance, By, ElementQueryable, visit};

use crate::accessibility::ensure_accessible;
use crate::import::drop_file;

#[test]
fn a_review_can_be_explored_downloaded_and_dropped_back() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let file = directory.path().join("review.json");
    visit(Appearance::default(), async |page| {
        page.open("#review").await?;
        page.click("button.start").await?;
        page.query(By::Css(".finding")).wait(Duration::from_secs(120), Duration::from_millis(200)).first().await?;
        let headline = page.text_of(".report h1 .error").await?;
        for appearance in Appearance::varied() {
            page.browser().emulate(appearance).await?;
            page.ensure_no_overflow().await?;
            ensure_accessible(page, &appearance.name()).await?;
        }
        page.browser().emulate(Appearance::default()).await?;

        page.click(".finding a").await?;
        page.click(".show-commands").await?;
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
