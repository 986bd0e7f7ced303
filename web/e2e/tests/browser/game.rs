//! The "Break this lock" game.

use locklab_core::teach::game::{LEVELS, Level};
use locklab_e2e::{Appearance, Page, Size, visit};

use crate::accessibility::ensure_accessible;
use crate::workbench::ensure_in_viewport;

async fn win(page: &Page<'_>, level: &Level) -> anyhow::Result<()> {
    let Some(moves) = level.solution() else {
        page.click("[data-move=s0]").await?;
        return page.click(".declare-unbreakable:enabled").await;
    };
    for next in moves {
        page.click(&format!("[data-move={next}]:enabled")).await?;
    }
    Ok(())
}

/// Goes from the lesson list through every level, by clicks alone.
pub async fn win_every_level(page: &Page<'_>) -> anyhow::Result<()> {
    page.click("a[href='#game']").await?;
    page.click(".game .course a").await?;
    for level in &LEVELS {
        page.element(".level .undo:disabled ~ .hint").await?;
        win(page, level).await?;
        assert!(page.text_of(".level-result").await?.starts_with('✓'), "{}", level.name);
        if !level.repairs.is_empty() {
            page.click(".repair").await?;
            page.element(".repaired svg").await?;
        }
        page.click(".next-level").await?;
    }
    page.element(".game .course").await?;
    page.refresh().await?;
    assert_eq!(page.text_of(".game .course").await?.matches("✓ solved").count(), LEVELS.len());
    Ok(())
}

#[test]
fn a_level_fits_every_screen_and_can_be_presented() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        for appearance in Appearance::pairwise() {
            page.browser().emulate(appearance).await?;
            page.goto("about:blank").await?;
            page.open(&format!("?lang={}#game/redlock", appearance.language.tag())).await?;
            if appearance.size != Size::Phone {
                page.click("button.present").await?;
                ensure_in_viewport(page, &[".projector .board", ".level-pictures"], &appearance.name()).await?;
            }
            win(page, Level::find("redlock").unwrap()).await?;
            ensure_in_viewport(page, &[".next-level"], &appearance.name()).await?;
            page.ensure_no_overflow().await?;
            ensure_accessible(page, &appearance.name()).await?;
            page.save_screenshot(&format!("level-{}", appearance.name())).await?;
            page.execute("sessionStorage.clear()", vec![]).await?;
        }
        page.ensure_clean_console().await
    })
}
