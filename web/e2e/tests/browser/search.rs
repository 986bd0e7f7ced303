//! Counterexample search and envelope.

use std::time::Duration;

use locklab_e2e::{Appearance, By, ElementQueryable, Size, visit};

/// Long enough for an envelope sweep on a slow machine.
const TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

#[test]
fn a_counterexample_opens_as_a_timeline() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.click(".views a[href='#search']").await?;
        page.element("select[data-fault=pause]").await?;
        page.click("select.property option[value=no-stale-write]").await?;
        page.click("button.start").await?;
        page.query(By::Css(".verdict.verdict-error .tags.is-violated [data-property=no-stale-write]")).first().await?;
        assert!(page.text_of(".cause").await?.contains("The resource has no fencing check"));
        page.save_screenshot("search-violated").await?;
        page.click("a.open-counterexample").await?;
        page.query(By::Css(".timeline svg")).first().await?;
        page.query(By::Css(".tags.is-violated [data-property=no-stale-write]")).first().await?;
        assert!(page.find_all(By::Css(".notice")).await?.is_empty(), "the replay reproduces the counterexample");
        page.back().await?;
        page.query(By::Css("a.open-counterexample")).first().await?;
        page.ensure_clean_console().await
    })
}

#[test]
fn a_search_can_be_cancelled_and_restarted() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.click("button[data-lock=fenced]").await?;
        page.click(".views a[href='#search']").await?;
        for class in ["pause", "crash", "clock-step", "delay"] {
            page.click(&format!("select[data-fault={class}] option[value='3']")).await?;
        }
        page.click("button.start").await?;
        page.query(By::Css(".search-progress progress")).first().await?;
        page.save_screenshot("search-running").await?;
        page.click("button.stop").await?;
        assert!(page.find_all(By::Css(".search-progress")).await?.is_empty());
        for class in ["pause", "crash", "clock-step", "delay"] {
            page.click(&format!("select[data-fault={class}] option[value='0']")).await?;
        }
        page.click("select.property option[value=no-stale-write]").await?;
        page.click("button.start").await?;
        page.query(By::Css(".tags.is-ok [data-property=no-stale-write]")).first().await?;
        assert!(page.text_of(".outcome").await?.contains("No violations within the search bounds"));
        page.ensure_clean_console().await
    })
}

#[test]
fn the_envelope_runs_in_a_cancellable_worker() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.click(".views a[href='#search']").await?;
        page.click("select.property option[value=no-overrun]").await?;
        page.click("select.against option[value=ttl]").await?;
        page.click(".envelope .start-analysis").await?;
        page.query(By::Css(".envelope progress")).first().await?;
        page.click(".envelope .cancel-analysis").await?;
        assert!(page.find_all(By::Css(".envelope progress")).await?.is_empty());
        page.click("select.against option[value='']").await?;
        page.click(".envelope .start-analysis").await?;
        page.query(By::Css(".envelope-results svg")).wait(TIMEOUT, POLL_INTERVAL).first().await?;
        assert!(
            page.text_of(".envelope-text").await?.contains("violated from 7.001s"),
            "the threshold is the lease minus the work time"
        );
        page.click(".envelope .counterexamples a").await?;
        page.query(By::Css(".tags.is-violated [data-property=no-overrun]")).first().await?;
        page.ensure_clean_console().await
    })
}

#[test]
fn the_envelope_chart_resizes_with_the_window() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.open("#search").await?;
        page.click(".envelope .start-analysis").await?;
        page.query(By::Css(".envelope-results svg")).wait(TIMEOUT, POLL_INTERVAL).first().await?;
        // The resize event fires in the next frame.
        let excess = "return new Promise((resolve) => requestAnimationFrame(() => setTimeout(() => { \
            const container = document.querySelector('.chart-scroll'); \
            resolve(Math.abs(container.clientWidth - Number(container.querySelector('svg').getAttribute('width')))); }, 100)))";
        for width in [1_200, 700, 360, 1_000] {
            page.browser().set_width(width).await?;
            let difference: i64 = page.execute(excess, vec![]).await?.convert()?;
            assert!(difference <= 16, "chart and container differ by {difference} pixels at width {width}");
        }
        page.ensure_clean_console().await
    })
}

#[test]
fn the_search_view_fits_a_narrow_phone() -> anyhow::Result<()> {
    visit(Appearance { size: Size::Phone, ..Appearance::default() }, async |page| {
        page.browser().set_width(360).await?;
        page.open("?lang=zh#search").await?;
        page.query(By::Css(".fault-budget")).first().await?;
        page.ensure_no_overflow().await?;
        page.save_screenshot("search-phone").await?;
        Ok(())
    })
}
