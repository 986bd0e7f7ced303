//! axe-core audits and keyboard navigation.

use anyhow::ensure;
use locklab_e2e::{Appearance, By, ElementQueryable, Language, Page, Scheme, Size, visit};

use crate::lessons::advance_to;

const AXE: &str = include_str!("../../axe/axe.min.js");

/// Runs all axe-core rules and returns one line per violation.
const RUN_AXE: &str = "return axe.run(document, { resultTypes: ['violations'] }).then((result) =>
    result.violations.map((rule) => `${rule.id}: ${rule.nodes.map((node) => node.html.slice(0, 120)).join(' | ')}`))";

pub async fn ensure_accessible(page: &Page<'_>, context: &str) -> anyhow::Result<()> {
    if !page.execute("return 'axe' in window", vec![]).await?.convert::<bool>()? {
        page.execute(AXE, vec![]).await?;
    }
    let violations: Vec<String> = page.execute(RUN_AXE, vec![]).await?.convert()?;
    ensure!(violations.is_empty(), "{context}:\n{}", violations.join("\n"));
    Ok(())
}

#[test]
fn run_view_passes_axe() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        for appearance in Appearance::varied() {
            page.browser().emulate(appearance).await?;
            page.open(&format!("?lang={}", appearance.language.tag())).await?;
            ensure_accessible(page, &appearance.name()).await?;
            for opener in [".view-menu", ".browse-button", ".share-button", "[data-panel=explanation]"] {
                // On a phone, the open sheet takes the place of the player.
                if opener != ".view-menu" {
                    page.open_sheet().await?;
                }
                page.click(opener).await?;
                ensure_accessible(page, &format!("{}, {opener}", appearance.name())).await?;
                page.active_element().await?.send_keys("\u{e00c}").await?;
            }
            page.show_panel("editor").await?;
            page.execute("document.querySelectorAll('details').forEach((details) => details.open = true)", vec![])
                .await?;
            page.element("textarea.toml").await?.send_keys("nonsense").await?;
            page.query(By::Css(".line-numbers .has-error")).first().await?;
            ensure_accessible(page, &format!("{}, everything open", appearance.name())).await?;
            page.choose("compare", "fenced").await?;
            page.query(By::Css("[data-compared=fenced]")).first().await?;
            ensure_accessible(page, &format!("{}, a comparison", appearance.name())).await?;
        }
        page.open("").await?;
        advance_to(page, ".answers").await?;
        ensure_accessible(page, "a prediction").await?;
        page.open("#L1-broken").await?;
        page.query(By::Css(".notice")).first().await?;
        ensure_accessible(page, "a notice").await
    })
}

#[test]
fn lessons_and_game_pass_axe() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        for appearance in Appearance::varied() {
            page.browser().emulate(appearance).await?;
            if appearance.size == Size::Phone {
                page.browser().set_width(360).await?;
            }
            // Each selector matches once its view has finished loading.
            for (route, selector) in [
                ("lessons", ".course li:last-child .muted:not(:empty)"),
                ("lessons/v1/notes", ".answer-key"),
                ("lessons/v1/5", ".answers"),
                ("game", ".game .course"),
                ("game/v4", ".board"),
            ] {
                page.open(&format!("?lang={}#{route}", appearance.language.tag())).await?;
                page.query(By::Css(selector)).first().await?;
                ensure_accessible(page, &format!("{route}, {}", appearance.name())).await?;
                if route == "lessons/v1/5" {
                    page.click(".answer:last-child").await?;
                    page.click(".continue").await?;
                    page.element(".findings .is-incorrect").await?;
                    ensure_accessible(page, &format!("{route} revealed, {}", appearance.name())).await?;
                }
            }
            page.open("#game/v1/s0c0s1").await?;
            page.click(".repair").await?;
            ensure_accessible(page, &format!("a level with a repair, {}", appearance.name())).await?;
        }
        Ok(())
    })
}

#[test]
fn search_and_comparisons_pass_axe() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        for scheme in [Scheme::Light, Scheme::Dark] {
            for language in [Language::English, Language::Chinese] {
                let appearance = Appearance { size: Size::Desktop, scheme, language };
                page.browser().emulate(appearance).await?;
                if language == Language::Chinese {
                    page.browser().set_width(360).await?;
                }
                for (route, selector) in
                    [("timeline", ".verdict"), ("compare", ".scoreboard"), ("compare/all", ".comparison table")]
                {
                    page.goto("about:blank").await?;
                    page.open(&format!("?lang={}#{route}", language.tag())).await?;
                    page.query(By::Css(selector)).first().await?;
                    if route == "timeline" {
                        page.select_scenario("expiry/short-pause").await?;
                        page.click(".find-failure").await?;
                        page.element(".verdict.verdict-error").await?;
                    }
                    page.ensure_no_overflow().await?;
                    ensure_accessible(page, &format!("{route}, {}", appearance.name())).await?;
                }
            }
        }
        Ok(())
    })
}

#[test]
fn all_controls_are_keyboard_accessible() -> anyhow::Result<()> {
    const TAB: &str = "\u{e004}";
    const SPACE: &str = " ";
    visit(Appearance::default(), async |page| {
        let mut reached = Vec::new();
        for _ in 0..60 {
            page.action_chain().send_keys(TAB).perform().await?;
            let element = page.active_element().await?;
            reached.push(element.class_name().await?.or(element.attr("name").await?).unwrap_or_default());
            if reached.last().is_some_and(|class| class == "share-button" || class == "view-menu") {
                element.send_keys(SPACE).await?;
            }
        }
        for expected in [
            "theme",
            "language",
            "browse-button",
            "lock",
            "compare",
            "time-slider",
            "control play",
            "fault-handle",
            "lease-handle",
            "speed",
            "copy",
            "stretch",
            "save",
        ] {
            assert!(reached.iter().any(|class| class == expected), "Tab does not reach {expected}: {reached:?}");
        }
        Ok(())
    })
}

#[test]
fn menus_keep_the_focus() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.element("[name=lock]").await?.send_keys("\u{e015}").await?;
        page.element("[name=lock][data-value=watchdog]:focus").await?;
        page.select_scenario("failover/before-replication").await?;
        page.element(".browse-button:focus").await?;
        page.element(".skip").await?.send_keys(" \u{e004}").await?;
        page.element("main :focus").await?;
        Ok(())
    })
}
