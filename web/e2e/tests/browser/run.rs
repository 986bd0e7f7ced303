//! Selecting a scenario and a lock, and playing back the run.

use locklab_core::catalog::MAIN_SCENARIOS;
use locklab_core::choices::Choices;
use locklab_core::scenario::{Scenario, library};
use locklab_core::{locks, simulator};
use locklab_e2e::{Appearance, By, ElementQueryable, Language, Page, Scheme, Size, visit};

use crate::lessons::advance_to;

/// Computes a run's digest natively.
fn digest(scenario: &str, lock: &str) -> String {
    let text = library::find(scenario).expect("built-in scenario").text;
    let parsed = Scenario::parse(scenario, text).expect("valid scenario");
    let spec = locks::find(lock).expect("built-in lock");
    simulator::run(&parsed, spec, Choices::defaults()).expect("the lock is applicable").history.digest().to_string()
}

/// Sends keys to the document body.
async fn press(page: &Page<'_>, keys: &str) -> anyhow::Result<()> {
    page.element("body").await?.send_keys(keys).await?;
    Ok(())
}

const LEFT: &str = "\u{e012}";
const RIGHT: &str = "\u{e014}";
const HOME: &str = "\u{e011}";
const END: &str = "\u{e010}";

#[test]
fn browser_digests_match_native_digests() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.wait_for_digest(digest("expiry/gc-pause", "token-lua")).await?;
        page.choose("lock", "fenced").await?;
        page.wait_for_digest(digest("expiry/gc-pause", "fenced")).await?;
        page.select_scenario("release/get-then-del").await?;
        page.query(By::Css("[name=lock][data-value=get-then-del]")).first().await?;
        page.wait_for_digest(digest("release/get-then-del", "get-then-del")).await?;
        page.choose("lock", "watchdog").await?;
        page.wait_for_digest(digest("release/get-then-del", "watchdog")).await?;
        assert!(page.find_all(By::Css(".topics")).await?.is_empty(), "a selection closes the picker");
        page.ensure_clean_console().await
    })
}

#[test]
fn the_verdict_and_explanation_are_shown() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        assert!(page.text_of(".outcome").await?.contains("Data corrupted"));
        page.show_panel("explanation").await?;
        page.click(".show-commands").await?;
        let mut violated = Vec::new();
        for tag in page.find_all(By::Css(".tags.is-violated li")).await? {
            violated.push(tag.attr("data-property").await?.unwrap_or_default());
        }
        assert_eq!(violated, ["mutual-exclusion", "no-overrun", "no-stale-write", "no-lost-update"]);
        let overlap = page.text_of(".violation-list [data-property=mutual-exclusion]").await?;
        assert!(overlap.contains("A and B overlap for 2s"), "the badge describes the violation: {overlap}");
        assert!(page.text_of(".explanation").await?.contains("lease expired"));
        Ok(())
    })
}

#[test]
fn buttons_and_keys_step_through_the_run() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.click(".show-commands").await?;
        press(page, HOME).await?;
        assert_eq!(page.text_of("output.at").await?, "0s");
        assert!(page.text_of(".programs .current-line").await?.contains("SET lock my_id NX PX 10000"));
        let first = page.text_of(".step-description").await?;
        assert!(first.contains("SET lock A-1 NX PX 10000"), "{first}");
        assert!(page.text_of(".lock-source li.current-line").await?.contains("SET {key} {token} NX PX {ttl_ms}"));
        assert!(page.text_of(".diagram").await?.contains("lock = A-1"));
        page.click(".control.next").await?;
        let second = page.text_of(".step-description").await?;
        assert_ne!(second, first);
        assert!(page.text_of(".diagram").await?.contains("in critical section"));
        press(page, RIGHT).await?;
        assert_ne!(page.text_of(".step-description").await?, second);
        press(page, LEFT).await?;
        assert_eq!(page.text_of(".step-description").await?, second);
        press(page, END).await?;
        let (count, last) = (page.text_of(".count").await?, page.text_of("output.at").await?);
        let (current, total) = count.split_once(" / ").expect("the counter reads `current / total`");
        assert_eq!((current, last.as_str()), (total, "17s"));
        press(page, HOME).await?;
        assert_eq!(page.text_of(".step-description").await?, first);
        page.ensure_clean_console().await
    })
}

#[test]
fn the_slider_and_timeline_move_the_cursor() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.click(".show-commands").await?;
        press(page, HOME).await?;
        let line = page.query(By::Css(".timeline .cursor.shown")).first().await?;
        let start = line.attr("style").await?;
        let highlighted = page.element(".timeline .glow").await?.attr("data-at").await?;
        // Drag on the axis. On A's lane, that would move its pause.
        let timeline = page.element(".timeline .axis text:nth-of-type(6)").await?;
        page.action_chain()
            .move_to_element_center(&timeline)
            .click_and_hold()
            .move_by_offset(60, 0)
            .release()
            .perform()
            .await?;
        let middle = line.attr("style").await?;
        assert_ne!(middle, start);
        assert_ne!(
            page.element(".timeline .glow").await?.attr("data-at").await?,
            highlighted,
            "the highlight follows the cursor"
        );
        let description = page.text_of(".step-description").await?;
        // Arrow keys move the focused slider by whole steps.
        let slider = page.element("input.time-slider").await?;
        slider.send_keys(RIGHT).await?;
        assert_ne!(page.text_of(".step-description").await?, description);
        assert_ne!(line.attr("style").await?, middle);
        assert!(slider.attr("aria-valuetext").await?.is_some_and(|text| text.contains(": ")));
        page.ensure_clean_console().await
    })
}

#[test]
fn play_unfolds_the_run_from_the_start_and_asks_for_a_prediction() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.click(".view-menu").await?;
        page.choose("speed", "4×").await?;
        page.click(".control.play").await?;
        for sentence in ["A enters the critical section.", "A is paused for 15s.", "A's lease expires."] {
            page.query(By::Css(".narrator:not(.is-moving) .prose")).with_text(sentence).first().await?;
            let stage = page.text_of(".stage").await?;
            assert!(!stage.contains("corrupted") && !stage.contains("writes"), "{stage}");
            press(page, " ").await?;
        }
        advance_to(page, ".answers").await?;
        page.click(".answer:last-child").await?;
        advance_to(page, ".outcome").await?;
        assert!(page.text_of(".findings").await?.contains("You were right"));
        page.click(".continue").await?;
        page.element(".stage .verdict-error").await?;
        page.ensure_clean_console().await
    })
}

#[test]
fn a_long_error_fits_and_can_be_closed() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let file = directory.path().join(format!("{}.jsonl", "y".repeat(200)));
    std::fs::write(&file, "{\"version\"")?;
    visit(Appearance { size: Size::Phone, ..Appearance::default() }, async |page| {
        page.browser().set_width(360).await?;
        page.element(".open-file input").await?.send_keys(file.display().to_string()).await?;
        let button = page.query(By::Css(".notice button")).first().await?;
        let rect = button.rect().await?;
        assert!(rect.x + rect.width <= 360.0, "the close button is on screen: {rect:?}");
        page.ensure_no_overflow().await?;
        button.click().await?;
        assert!(page.find_all(By::Css(".notice")).await?.is_empty());
        Ok(())
    })
}

#[test]
fn switching_language_keeps_the_cursor() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.click(".show-commands").await?;
        let count = page.text_of(".count").await?;
        page.click("button.language").await?;
        page.query(By::Css("html[lang=zh]")).first().await?;
        assert_eq!(page.text_of(".intro h2").await?, "GC 暂停超过租约");
        assert!(page.text_of(".outcome").await?.contains("数据已损坏"));
        assert!(page.text_of(".timeline svg").await?.contains("锁（服务端视角）"));
        assert!(page.text_of(".diagram").await?.contains("在临界区内"));
        assert_eq!(page.text_of(".count").await?, count);
        page.wait_for_digest(digest("expiry/gc-pause", "token-lua")).await
    })
}

#[test]
fn the_chinese_timeline_uses_chinese_time_units() -> anyhow::Result<()> {
    visit(Appearance { language: Language::Chinese, ..Appearance::default() }, async |page| {
        page.click(".show-commands").await?;
        let labels = page.text_of(".timeline svg").await?;
        assert!(labels.contains("持续 7 秒") && labels.contains("16 秒"), "{labels}");
        let is_latin = |word: &str| word.strip_suffix('s').is_some_and(|digits| digits.parse::<f64>().is_ok());
        assert!(!labels.split_whitespace().any(is_latin), "{labels}");
        let state = page.text_of(".diagram").await?;
        assert!(!state.split_whitespace().any(is_latin), "{state}");
        page.ensure_clean_console().await
    })
}

#[test]
fn reloading_restores_the_run_from_the_url() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.choose("lock", "fenced").await?;
        page.wait_for_digest(digest("expiry/gc-pause", "fenced")).await?;
        let code = page.current_url().await?.fragment().unwrap_or_default().to_owned();
        page.click(".share-button").await?;
        assert!(page.text_of(".command").await?.ends_with(&code), "the CLI uses the same replay code");
        page.refresh().await?;
        page.wait_for_digest(digest("expiry/gc-pause", "fenced")).await?;
        page.query(By::Css("[name=lock][data-value=fenced]")).first().await?;
        page.ensure_clean_console().await
    })
}

#[test]
fn an_invalid_url_shows_an_error() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        for text in ["L1-AAAA", "<img%20src=x%20onerror=alert(1)>", "L7-whatever", "%E4%B8%AD"] {
            page.goto("about:blank").await?;
            page.open(&format!("#{text}")).await?;
            page.query(By::Css(".notice[role=alert]")).first().await?;
            page.element(".showcase").await?;
        }
        page.click(".notice button").await?;
        assert!(page.find_all(By::Css(".notice")).await?.is_empty());
        page.ensure_clean_console().await
    })
}

#[test]
fn the_theme_is_saved() -> anyhow::Result<()> {
    visit(Appearance { scheme: Scheme::Dark, ..Appearance::default() }, async |page| {
        let background = "return getComputedStyle(document.querySelector('.timeline .paper')).fill";
        let dark: String = page.execute(background, vec![]).await?.convert()?;
        page.click("button.theme").await?;
        page.query(By::Css("html.light")).first().await?;
        let light: String = page.execute(background, vec![]).await?.convert()?;
        assert_ne!(dark, light, "the timeline follows the page theme");
        page.open("").await?;
        page.query(By::Css("html.light")).first().await?;
        Ok(())
    })
}

#[test]
fn the_menu_of_locks_shows_the_others_on_request() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.choose("lock", "*").await?;
        page.element("[name=lock][data-value=token-lua] option[value=get-then-del]").await?;
        page.choose("lock", "get-then-del").await?;
        page.element("[name=lock][data-value=get-then-del]").await?;
        page.ensure_clean_console().await
    })
}

#[test]
fn the_picker_filters_scenarios_and_scrolls_to_the_top() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.click(".browse-button").await?;
        assert_eq!(page.find_all(By::Css(".topics .scenario")).await?.len(), MAIN_SCENARIOS.len());
        for (word, name) in [
            ("v1", "crash/holder-crash"),
            ("cron", "jobs/already-done"),
            ("MySQL", "database/lost-update"),
            ("秒杀", "operations/flash-sale"),
        ] {
            let filter = page.element(".topics .filter").await?;
            filter.send_keys(word).await?;
            page.element(&format!(".topics:has(.show-all[hidden]) [data-name='{name}']")).await?;
            filter.send_keys("\u{e003}".repeat(word.len())).await?;
        }
        page.click(".show-all").await?;
        let all = page.find_all(By::Css(".topics .scenario")).await?.len();
        page.element(".topics .filter").await?.send_keys("Clock").await?;
        page.query(By::Css(".topics .scenario[data-name='redlock/small-clock-jump']")).first().await?;
        let found = page.find_all(By::Css(".topics .scenario")).await?;
        assert!(found.len() < all / 2, "{} of {all}", found.len());
        found.last().expect("some scenarios match").click().await?;
        page.query(By::Css(".timeline svg")).first().await?;
        let scrolled: f64 = page.execute("return scrollY", vec![]).await?.convert()?;
        assert_eq!(scrolled, 0.0);
        page.ensure_clean_console().await
    })
}

#[test]
fn the_run_view_fits_every_appearance() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        for appearance in Appearance::varied() {
            page.browser().emulate(appearance).await?;
            page.open(&format!("?lang={}", appearance.language.tag())).await?;
            page.select_scenario("tour/paused-seller").await?;
            page.ensure_no_overflow().await?;
            page.save_screenshot(&format!("run-{}", appearance.name())).await?;
            page.click(".browse-button").await?;
            page.query(By::Css(".topics .scenario[aria-current]")).first().await?;
            page.ensure_no_overflow().await?;
            page.save_screenshot(&format!("scenarios-{}", appearance.name())).await?;
        }
        page.ensure_clean_console().await
    })
}

#[test]
fn the_run_view_fits_a_narrow_phone() -> anyhow::Result<()> {
    visit(Appearance { size: Size::Phone, language: Language::Chinese, ..Appearance::default() }, async |page| {
        page.browser().set_width(360).await?;
        page.open("?lang=zh").await?;
        for scenario in ["expiry/gc-pause", "renewal/partition", "basics/contended"] {
            page.select_scenario(scenario).await?;
            page.ensure_no_overflow().await?;
        }
        Ok(())
    })
}
