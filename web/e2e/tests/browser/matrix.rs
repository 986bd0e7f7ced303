//! A reader looks at the matrix of mechanisms and faults.

use locklab_e2e::{By, ElementQueryable, Look, Size, visit};

const RIGHT: &str = "\u{e014}";

#[test]
fn the_matrix_fills_by_itself_and_a_cell_opens_its_witness() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        page.click(".views a[href='#matrix']").await?;
        page.element("input.filter").await?.send_keys("token-lua").await?;
        let cell = page.query(By::Css("[data-cell='token-lua-crash-holding']")).first().await?;
        page.query(By::Css("[data-cell='token-lua-pause']")).first().await?;
        // The arrow keys walk: crash-holding, crash-between, long-work, pause.
        cell.send_keys(RIGHT).await?;
        page.active_element().await?.send_keys(RIGHT).await?;
        page.active_element().await?.send_keys(RIGHT).await?;
        let reached = page.active_element().await?;
        assert_eq!(reached.attr("data-cell").await?.as_deref(), Some("token-lua-pause"));
        assert!(reached.prop("textContent").await?.is_some_and(|label| label.contains("client pauses: broken in")));
        reached.click().await?;
        assert!(page.text_of(".detail .found").await?.contains("broken in"));
        page.picture("matrix").await?;
        page.click(".detail .open-witness").await?;
        page.query(By::Css(".verdict.is-broken")).first().await?;
        assert!(page.find_all(By::Css(".notice")).await?.is_empty(), "it is the very run of the cell");
        page.back().await?;
        page.query(By::Css("[data-cell='token-lua-pause']")).first().await?;
        page.ensure_no_complaints().await
    })
}

#[test]
fn the_key_of_the_matrix_stands_before_it_and_says_what_the_numbers_count() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        page.go("#matrix").await?;
        page.element(".sheet td").await?;
        let order = "const top = (what) => document.querySelector(what).getBoundingClientRect().top; \
            return top('.signs') < top('.sheet')";
        let is_first: bool = page.execute(order, vec![]).await?.convert()?;
        assert!(is_first, "a reader sees the signs' meaning before the signs");
        assert!(page.text_of(".signs").await?.contains("6/14: in 6 of 14 runs"));
        page.ensure_no_complaints().await
    })
}

#[test]
fn the_matrix_scrolls_inside_its_card_on_the_narrowest_phone() -> anyhow::Result<()> {
    visit(Look { size: Size::Phone, ..Look::default() }, async |page| {
        page.browser().narrow(360).await?;
        for language in ["en", "zh"] {
            page.go(&format!("?lang={language}#matrix")).await?;
            page.query(By::Css(".sheet td button")).first().await?;
            page.ensure_it_fits().await?;
            page.picture(&format!("matrix-phone-{language}")).await?;
        }
        Ok(())
    })
}

#[test]
fn the_explanation_of_a_cell_covers_no_row() -> anyhow::Result<()> {
    for size in [Size::Desktop, Size::Phone] {
        visit(Look { size, ..Look::default() }, async |page| {
            page.go("#matrix").await?;
            // What is filtered is played first.
            page.element("input.filter").await?.send_keys("token-lua").await?;
            for cell in ["token-lua-crash-holding", "token-lua-pause", "token-lua-long-work"] {
                let button = page.query(By::Css(format!("[data-cell='{cell}']"))).first().await?;
                let show = "arguments[0].scrollIntoView({ block: 'center', inline: 'center' })";
                page.execute(show, vec![button.to_json()?]).await?;
                button.click().await?;
                page.query(By::Css(format!("[data-cell='{cell}'][aria-pressed=true]"))).first().await?;
                let covered = "const room = (what) => what.getBoundingClientRect(); \
                    const detail = room(document.querySelector('.detail')); \
                    const rows = [...document.querySelectorAll('tbody tr:not(:has(.detail))')].map(room); \
                    return rows.some((row) => row.top < detail.bottom - 1 && row.bottom > detail.top + 1)";
                let covered: bool = page.execute(covered, vec![]).await?.convert()?;
                assert!(!covered, "{cell}");
                let seen = "const room = (what) => document.querySelector(what).getBoundingClientRect(); \
                    const [cell, head] = [room('[aria-pressed=true][data-cell]'), room('.sheet thead th')]; \
                    return cell.top >= head.bottom - 1 && cell.bottom <= innerHeight";
                let seen: bool = page.execute(seen, vec![]).await?.convert()?;
                assert!(seen, "whoever has clicked {cell} still sees it");
            }
            page.picture(&format!("matrix-explained-{size:?}")).await?;
            Ok(())
        })?;
    }
    Ok(())
}
