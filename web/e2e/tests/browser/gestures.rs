//! Playing with the first timeline, without the editor.

use locklab_e2e::{Appearance, Page, Size, visit};

const PAUSE: &str = "A's pause: 15 s";

/// Returns the center of an element, in pixels from the window's top left corner.
pub async fn center(page: &Page<'_>, selector: &str) -> anyhow::Result<(i64, i64)> {
    // WebKit divides the rectangles in a zoomed timeline by its zoom.
    let script = "const { x, y, width, height } = arguments[0].getBoundingClientRect();
        const timeline = arguments[0].closest('.timeline');
        const zoom = timeline ? timeline.parentElement.clientWidth / timeline.getBoundingClientRect().width : 1;
        return [Math.round(zoom * (x + width / 2)), Math.round(zoom * (y + height / 2))]";
    Ok(page.execute(script, vec![page.element(selector).await?.to_json()?]).await?.convert()?)
}

/// Returns the label of a handle, such as "A's pause: 15 s".
pub async fn label(page: &Page<'_>, selector: &str) -> anyhow::Result<String> {
    Ok(page.element(selector).await?.attr("aria-label").await?.unwrap_or_default())
}

/// Presses the mouse on a drag handle and moves it, without releasing it.
pub async fn pull(page: &Page<'_>, handle: &str, by: i64) -> anyhow::Result<()> {
    let (x, y) = center(page, &format!(":is(.body, .drag-area)[data-handle='{handle}']")).await?;
    let chain = page.action_chain().move_to(x, y).click_and_hold();
    chain.move_by_offset(by / 2, 0).move_by_offset(by - by / 2, 0).perform().await?;
    page.settle().await
}

pub async fn release(page: &Page<'_>) -> anyhow::Result<()> {
    page.action_chain().release().perform().await?;
    page.settle().await
}

#[test]
fn a_handle_stays_under_the_pointer_and_a_fault_without_effect_stays_in_view() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.open("#timeline").await?;
        for (handle, text) in
            [(".fault-handle", PAUSE), (".client-handle.client-1", "B starts at 1s"), (".lease-handle", "Lease: 10 s")]
        {
            assert_eq!(label(page, handle).await?, text);
        }
        let (axis, (before, _)) = (page.text_of(".axis").await?, center(page, "[data-handle='end 0']").await?);
        pull(page, "end 0", -250).await?;
        let (after, _) = center(page, "[data-handle='end 0']").await?;
        assert!((after - (before - 250)).abs() <= 4 && page.text_of(".axis").await? == axis, "{before} to {after}");
        release(page).await?;
        assert_ne!(label(page, ".fault-handle").await?, PAUSE);
        page.click("button.undo").await?;

        pull(page, "fault 0", 130).await?;
        release(page).await?;
        assert!(page.text_of(".has-no-effect").await?.contains("no effect"));
        page.save_screenshot("no-effect").await?;
        pull(page, "fault 0", -330).await?;
        release(page).await?;
        page.element(".verdict-error .apply-fix").await?;

        pull(page, "client 1", 40).await?;
        release(page).await?;
        assert_ne!(label(page, ".client-handle.client-1").await?, "B starts at 1s");

        pull(page, "lease 0", 100).await?;
        release(page).await?;
        assert_ne!(label(page, ".lease-handle").await?, "Lease: 10 s");
        page.ensure_clean_console().await
    })
}

#[test]
fn a_finger_resizes_a_fault() -> anyhow::Result<()> {
    visit(Appearance { size: Size::Phone, ..Appearance::default() }, async |page| {
        page.open("#timeline").await?;
        let ((_, lock), (x, y)) = (center(page, "[name=lock]").await?, center(page, "[data-handle='end 0']").await?);
        assert!(lock < y, "the lock is named above its picture");
        page.browser().swipe((x as _, y as _), (-120, 3)).await?;
        assert_ne!(label(page, ".fault-handle").await?, PAUSE);
        page.ensure_no_overflow().await?;
        page.ensure_clean_console().await
    })
}

#[test]
fn the_run_before_a_fix_stands_above_the_run_after_it() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.open("#timeline").await?;
        page.click(".apply-fix").await?;
        let (before, after) = (".fix-heading.verdict-error", ".fix-heading.verdict-ok");
        assert!(center(page, before).await?.1 < center(page, after).await?.1);
        assert!(page.text_of(".outcome").await?.contains("No damage"));
        page.save_screenshot("repaired").await?;
        page.ensure_clean_console().await
    })
}
