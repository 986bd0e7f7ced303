//! The front page.

use locklab_e2e::{Appearance, By, Language, Size, visit};

use crate::workbench::ensure_in_viewport;

#[test]
fn a_first_visitor_sees_a_lock_fail_without_a_click() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        for appearance in Appearance::varied() {
            page.browser().emulate(appearance).await?;
            page.open(&format!("?lang={}#", appearance.language.tag())).await?;
            let expected = if appearance.language == Language::English { "Oversold" } else { "超卖" };
            assert!(page.text_of(".front-picture .verdict-error").await?.contains(expected));
            page.element("[data-cell=pause-v4][aria-pressed=true]").await?;
            ensure_in_viewport(page, &["h1", ".about", "front-picture figure"], &appearance.name()).await?;
            if appearance.size != Size::Phone {
                ensure_in_viewport(page, &[".scoreboard table"], &appearance.name()).await?;
            }
            page.ensure_no_overflow().await?;
        }
        page.ensure_clean_console().await
    })
}

#[test]
fn the_slider_changes_the_ladder_and_a_row_opens_its_timeline() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.open("#compare").await?;
        page.element(".showcase .story input").await?.send_keys("\u{e011}").await?;
        page.click(".ladder-row.verdict-ok [data-lock=v5]").await?;
        page.element(".workbench:has(.verdict-ok) [name=lock][data-value=watchdog]").await?;
        page.click(".guides").await?;
        page.click(".guide a[href='guide-docs-page.html']").await?;
        page.element("#the-web-page").await?;
        page.ensure_clean_console().await
    })
}

#[test]
fn equal_runs_share_a_row_and_one_scoreboard_leads_to_the_tables() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.open("#compare").await?;
        assert!(page.text_of(".about").await?.starts_with("Locklab is a simulator"));
        page.element(".ladder-row:has([data-lock=v2]):has([data-lock=v3]):has([data-lock=v4])").await?;
        for fault_preset in ["slow-work", "pause"] {
            page.click(&format!("[data-fault={fault_preset}]")).await?;
            page.element(&format!("[data-fault={fault_preset}][aria-pressed=true]")).await?;
            assert_eq!(page.find_all(By::Css(".ladder-row [data-lock]")).await?.len(), 8);
            assert!(page.text_of(".ladder-row.verdict-ok:has([data-lock=v1]) strong").await?.contains("a wait of"));
            page.element(".ladder-row.verdict-ok [data-lock=fenced]").await?;
        }
        assert_eq!(page.text_of(".story label b").await?, "15 s");
        page.click("[data-cell=crash-v1]").await?;
        page.element("front-picture.is-playing").await?;
        assert!(page.text_of(".front-picture .moral").await?.contains("Locked for ever"));
        page.element("[data-fault=crash][aria-pressed=true]").await?;
        page.click(".scoreboard a").await?;
        page.element(".comparison table").await?;
        page.ensure_clean_console().await
    })
}
