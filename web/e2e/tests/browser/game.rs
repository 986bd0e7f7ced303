//! The "Break this lock" game.

use locklab_core::teach::game::{LEVELS, Level};
use locklab_e2e::{Appearance, Page, Size, visit};
use thirtyfour::Key;

use crate::accessibility::ensure_accessible;
use crate::workbench::ensure_in_viewport;

async fn win(page: &Page<'_>, level: &Level) -> anyhow::Result<()> {
    let Some(moves) = level.solution() else {
        page.click("[data-move=s0]").await?;
        return page.click(".declare-unbreakable[aria-disabled=false]").await;
    };
    for next in moves {
        page.click(&format!("[data-move={next}][aria-disabled=false]")).await?;
    }
    Ok(())
}

/// Goes from the lesson list through every level, by clicks alone.
pub async fn win_every_level(page: &Page<'_>) -> anyhow::Result<()> {
    page.click("a[href='#game']").await?;
    page.click(".game .course a").await?;
    for level in &LEVELS {
        page.element(".level .undo[aria-disabled=true] ~ .hint").await?;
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

/// Makes moves with the keyboard. After each, the focus must be on the same button or on the result.
async fn press(page: &Page<'_>, moves: &[&str]) -> anyhow::Result<()> {
    for next in moves {
        let button = page.element(&format!("[data-move={next}][aria-disabled=false]")).await?;
        button.send_keys(Key::Enter).await?;
        let focused = page.element(".level :focus").await?;
        assert!(focused == button || focused.id().await?.as_deref() == Some("level-result"), "{next}");
    }
    Ok(())
}

#[test]
fn a_level_obeys_the_keyboard_and_keeps_its_focus() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.open("?lang=en#game/v1").await?;
        press(page, &["s0"]).await?;
        page.action_chain().send_keys(Key::PageDown).perform().await?;
        press(page, &["c0", "s1"]).await?;
        page.element(".level-result:focus").await?;
        page.action_chain().send_keys(Key::Tab + Key::Tab + Key::Enter).perform().await?;
        assert!(page.text_of(".repaired figcaption").await?.contains("beats this repair too"));
        page.element(".next-level.primary[href='#game/v2']").await?.send_keys(Key::Enter).await?;
        page.element("[data-move=s0]:focus").await?;

        page.open("?lang=en#game/v5").await?;
        page.element(".watchdog").await?;
        press(page, &["s0", "s0", "w", "w", "w", "s1"]).await?;
        assert!(page.text_of(".remark").await?.contains("its watchdog renews"));
        assert!(page.text_of(".box [aria-current]").await?.contains("write_stock(n - 1)"));
        press(page, &["p0", "w", "w", "w", "s1", "s1", "s1", "r0", "s0"]).await?;
        page.element(".level-result:focus").await?;
        page.ensure_clean_console().await
    })
}

#[test]
fn a_level_fits_every_screen_and_can_be_presented() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        for appearance in Appearance::varied() {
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

#[test]
fn the_levels_and_the_first_timeline_continue_the_story() -> anyhow::Result<()> {
    const PAUSE: [&str; 11] = ["s0", "s0", "p0", "w", "w", "w", "s1", "s1", "s1", "r0", "s0"];
    visit(Appearance::default(), async |page| {
        page.goto(page.current_url().await?.join("story.html")?.to_string()).await?;
        assert!(page.text_of("#fencing").await?.contains("This game has one Redis and no failover."));
        page.click("#redlock a[href$='#game/redlock']").await?;
        let board = page.text_of(".board").await?;
        assert!(board.contains("SET lock my_id NX EX 10") && board.contains("node-5"), "{board}");
        press(page, &PAUSE).await?;
        assert!(page.text_of(".level-result").await?.contains("Five keys expire"));

        page.click(".next-level").await?;
        page.element(".to-article[href$='#fencing']").await?;
        press(page, &PAUSE).await?;
        assert!(page.text_of(".remark.is-success").await?.contains("The token saved the stock"));

        page.click(".views a[href='#timeline']").await?;
        assert!(page.text_of(".verdict").await?.contains("oversold"));
        page.ensure_clean_console().await
    })
}
