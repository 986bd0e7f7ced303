//! The comparison matrix.

use locklab_e2e::{Appearance, By, ElementQueryable, Size, visit};

const RIGHT: &str = "\u{e014}";

#[test]
fn the_matrix_fills_in_and_cells_link_to_runs() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.click(".views a[href='#compare']").await?;
        page.click("a[href='#compare/all']").await?;
        page.element("input.filter").await?.send_keys("token-lua").await?;
        let cell = page.query(By::Css("[data-cell='token-lua-crash-holding']")).first().await?;
        page.query(By::Css("[data-cell='token-lua-pause']")).first().await?;
        // The columns are crash-holding, crash-mid-call, long-work and pause.
        cell.send_keys(RIGHT).await?;
        page.active_element().await?.send_keys(RIGHT).await?;
        page.active_element().await?.send_keys(RIGHT).await?;
        let reached = page.active_element().await?;
        assert_eq!(reached.attr("data-cell").await?.as_deref(), Some("token-lua-pause"));
        assert!(
            reached
                .prop("textContent")
                .await?
                .is_some_and(|label| label.contains("client pauses (GC): data corrupted in"))
        );
        reached.click().await?;
        assert!(page.text_of(".detail .cell-result").await?.contains("data corrupted in"));
        page.save_screenshot("matrix").await?;
        page.click(".detail .open-run").await?;
        page.query(By::Css(".verdict.verdict-error")).first().await?;
        assert!(page.find_all(By::Css(".notice")).await?.is_empty(), "the replay reproduces the cell's run");
        page.back().await?;
        page.query(By::Css("[data-cell='token-lua-pause']")).first().await?;
        page.ensure_clean_console().await
    })
}

#[test]
fn cell_details_do_not_cover_other_rows() -> anyhow::Result<()> {
    for size in [Size::Desktop, Size::Phone] {
        visit(Appearance { size, ..Appearance::default() }, async |page| {
            page.open("#compare/all").await?;
            // Rows that match the filter are computed first.
            page.element("input.filter").await?.send_keys("token-lua").await?;
            for cell in ["token-lua-crash-holding", "token-lua-pause", "token-lua-long-work"] {
                let button = page.query(By::Css(format!("[data-cell='{cell}']"))).first().await?;
                let show = "arguments[0].scrollIntoView({ block: 'center', inline: 'center' })";
                page.execute(show, vec![button.to_json()?]).await?;
                button.click().await?;
                page.query(By::Css(format!("[data-cell='{cell}'][aria-pressed=true]"))).first().await?;
                let covered = "const rect = (target) => target.getBoundingClientRect(); \
                    const detail = rect(document.querySelector('.detail')); \
                    const rows = [...document.querySelectorAll('tbody tr:not(:has(.detail))')].map(rect); \
                    return rows.some((row) => row.top < detail.bottom - 1 && row.bottom > detail.top + 1)";
                let covered: bool = page.execute(covered, vec![]).await?.convert()?;
                assert!(!covered, "{cell}");
                let is_visible = "const rect = (target) => document.querySelector(target).getBoundingClientRect(); \
                    const [cell, head] = [rect('[aria-pressed=true][data-cell]'), rect('.matrix-card thead th')]; \
                    return cell.top >= head.bottom - 1 && cell.bottom <= innerHeight";
                let is_visible: bool = page.execute(is_visible, vec![]).await?.convert()?;
                assert!(is_visible, "{cell} stays visible after the click");
            }
            page.save_screenshot(&format!("matrix-explained-{size:?}")).await?;
            Ok(())
        })?;
    }
    Ok(())
}
