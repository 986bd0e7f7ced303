//! Timeline interaction: zoom, tooltips and the keyboard. Also covers embedding and offline use.

use locklab_e2e::{
    Appearance, By, ElementQueryable, Page, PageServer, Scheme, Size, StaticServer, WebElement, visit, with_browser,
};
use serde_json::json;

/// Sends keys to the document body.
async fn press(page: &Page<'_>, keys: &str) -> anyhow::Result<()> {
    Ok(page.element("body").await?.send_keys(keys).await?)
}

async fn element_count(page: &Page<'_>) -> anyhow::Result<usize> {
    Ok(page.find_all(By::Css(".timeline .element")).await?.len())
}

async fn is_zoomed(page: &Page<'_>) -> anyhow::Result<bool> {
    Ok(page.element(".timeline").await?.attr("data-zoomed").await?.as_deref() == Some("true"))
}

/// Drags an element horizontally by its center.
async fn drag(page: &Page<'_>, element: &WebElement, by: i64) -> anyhow::Result<()> {
    let chain = page.action_chain().move_to_element_center(element).click_and_hold();
    Ok(chain.move_by_offset(by / 2, 0).move_by_offset(by - by / 2, 0).release().perform().await?)
}

#[test]
fn only_a_horizontal_swipe_scrubs() -> anyhow::Result<()> {
    visit(Appearance { size: Size::Phone, ..Appearance::default() }, async |page| {
        let axis = page.element(".timeline .axis text").await?.rect().await?;
        let (from, before) = ((150, (axis.y + axis.height / 2.0) as i64), page.text_of("output.at").await?);
        page.browser().swipe(from, (8, -100)).await?;
        assert_eq!(page.text_of("output.at").await?, before);
        page.browser().swipe(from, (120, 5)).await?;
        assert_ne!(page.text_of("output.at").await?, before);
        page.ensure_clean_console().await
    })
}

#[test]
fn buttons_keys_and_the_wheel_zoom() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        let total = element_count(page).await?;
        page.click(".view-menu").await?;
        page.click(".control.zoom-in").await?;
        page.click(".control.zoom-in").await?;
        page.click(".control.zoom-in").await?;
        assert!(is_zoomed(page).await? && element_count(page).await? < total);
        assert!(page.text_of(".timeline .names").await?.contains('A'), "the lanes keep their names");
        press(page, "0").await?;
        assert!(!is_zoomed(page).await? && element_count(page).await? == total);
        press(page, "+").await?;
        assert!(is_zoomed(page).await?);
        press(page, "-").await?;
        assert!(!is_zoomed(page).await?);
        let timeline = page.element(".timeline").await?.rect().await?;
        let (x, y) = (timeline.x + timeline.width / 2.0, timeline.y + 60.0);
        for _ in 0..4 {
            let wheel = json!({ "type": "mouseWheel", "x": x, "y": y, "deltaX": 0, "deltaY": -100, "modifiers": 2 });
            page.cdp().send_raw("Input.dispatchMouseEvent", wheel).await?;
        }
        page.query(By::Css(".timeline[data-zoomed=true]")).first().await?;
        page.save_screenshot("zoomed").await?;
        page.ensure_no_overflow().await?;
        page.ensure_clean_console().await
    })
}

#[test]
fn dragging_pans_and_the_viewport_follows_the_cursor() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        page.click(".show-commands").await?;
        press(page, "\u{e011}++").await?;
        let at = page.text_of("output.at").await?;
        let visible_from = "const style = document.querySelector('.time-slider').style; return style.getPropertyValue('--visible-from')";
        let before: String = page.execute(visible_from, vec![]).await?.convert()?;
        // Zooming triggers a delayed re-render. Wait for it, or the element reference goes stale.
        let wait_for_render = "return new Promise((done) => {
            const poll = (before) => setTimeout(() => {
                const now = document.querySelector('.timeline svg');
                if (now === before) { done(true); } else { poll(now); }
            }, 300);
            poll(document.querySelector('.timeline svg'));
        })";
        page.execute(wait_for_render, vec![]).await?;
        let svg = page.element(".timeline svg").await?;
        let rect = svg.rect().await?;
        let legend_y = (rect.height / 2.0) as i64 - 20;
        let chain = page.action_chain().move_to_element_with_offset(&svg, 0, legend_y).click_and_hold();
        chain.move_by_offset(-150, 0).move_by_offset(-150, 0).release().perform().await?;
        let after: String = page.execute(visible_from, vec![]).await?.convert()?;
        assert_ne!(after, before, "the view has moved");
        assert_eq!(page.text_of("output.at").await?, at, "the cursor has not moved");
        press(page, "\u{e010}").await?;
        let last: String = page.execute(visible_from, vec![]).await?.convert()?;
        assert_ne!(last, after, "the view follows the cursor");
        page.ensure_clean_console().await
    })
}

#[test]
fn hovering_shows_a_tooltip_and_clicking_pins_it() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        let pause = page.element(".timeline .paused").await?;
        page.action_chain().move_to_element_center(&pause).perform().await?;
        let text = page.text_of(".tooltip.positioned").await?;
        assert!(text.contains("15s"), "{text}");
        let lease = page.element(".timeline .bars .lease").await?;
        page.action_chain().move_to_element_center(&lease).click().perform().await?;
        page.query(By::Css(".tooltip.pinned")).first().await?;
        for appearance in [Appearance::default(), Appearance { scheme: Scheme::Dark, ..Appearance::default() }] {
            page.browser().emulate(appearance).await?;
            page.save_screenshot(&format!("pinned-{}", appearance.name())).await?;
        }
        page.click(".tooltip .unpin").await?;
        assert!(page.find_all(By::Css(".tooltip.pinned")).await?.is_empty());
        page.ensure_clean_console().await
    })
}

#[test]
fn dragging_a_pause_can_be_undone() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        let digest = page.digest().await?;
        let pause = page.element(".timeline .bars .paused").await?;
        drag(page, &pause, -60).await?;
        page.query(By::Css("button.restore")).first().await?;
        let dragged = page.digest().await?;
        assert_ne!(dragged, digest, "the drag changed the run");
        press(page, "\u{e009}z").await?;
        page.wait_for_digest(digest.clone()).await?;
        page.click("button.redo").await?;
        page.wait_for_digest(dragged).await?;
        page.click("button.undo").await?;
        let pause = page.element(".timeline .bars .paused").await?;
        page.action_chain().move_to_element_center(&pause).click().perform().await?;
        page.click(".selected-item .delete").await?;
        assert!(page.find_all(By::Css(".timeline .bars .paused")).await?.is_empty());
        assert!(page.text_of(".outcome").await?.contains("No damage"));
        page.ensure_clean_console().await
    })
}

#[test]
fn pinching_zooms_in() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        let timeline = page.element(".timeline").await?.rect().await?;
        let (x, y) = (timeline.x + timeline.width / 2.0, timeline.y + 120.0);
        let fingers =
            |distance: f64| json!([{ "x": x - distance, "y": y, "id": 0 }, { "x": x + distance, "y": y, "id": 1 }]);
        let touch = async |kind: &str, points: serde_json::Value| {
            let event = json!({ "type": kind, "touchPoints": points });
            page.cdp().send_raw("Input.dispatchTouchEvent", event).await
        };
        touch("touchStart", fingers(30.0)).await?;
        for distance in [60.0, 90.0, 120.0] {
            touch("touchMove", fingers(distance)).await?;
        }
        touch("touchEnd", json!([])).await?;
        page.query(By::Css(".timeline[data-zoomed=true]")).first().await?;
        page.ensure_clean_console().await
    })
}

#[test]
fn steps_and_faults_are_keyboard_accessible() -> anyhow::Result<()> {
    const ENTER: &str = "\u{e007}";
    const DOWN: &str = "\u{e015}";
    visit(Appearance::default(), async |page| {
        page.show_panel("explanation").await?;
        page.element(".steps summary").await?.send_keys(ENTER).await?;
        let current = page.query(By::Css(".step[aria-current=step]")).first().await?;
        current.focus().await?;
        current.send_keys(DOWN).await?;
        let focused = page.active_element().await?;
        assert_eq!(focused.attr("aria-current").await?.as_deref(), Some("step"), "the focus follows the cursor");
        assert!(focused.text().await?.contains(&page.text_of(".step-description").await?));
        press(page, "p").await?;
        page.query(By::Css(".tooltip.pinned")).first().await?;
        page.active_element().await?.send_keys("\u{e00c}").await?;
        assert!(page.find_all(By::Css(".tooltip.pinned")).await?.is_empty());
        page.element("[data-add=crash]").await?.send_keys(ENTER).await?;
        let (crash, added) = (page.element(".fault-handle[aria-label*=crash]").await?, page.digest().await?);
        page.execute("arguments[0].focus()", vec![crash.to_json()?]).await?;
        page.action_chain().send_keys("\u{e014}").perform().await?;
        page.settle().await?;
        assert_ne!(page.digest().await?, added, "the arrow key moves the crash");
        page.action_chain().send_keys("\u{e017}").perform().await?;
        page.element(".handles:not(:has(.fault-handle))").await?;
        page.ensure_clean_console().await
    })
}

#[test]
fn clicking_a_lane_offers_faults() -> anyhow::Result<()> {
    visit(Appearance { size: Size::Desktop, ..Appearance::default() }, async |page| {
        page.select_scenario("basics/contended").await?;
        let lane = page.query(By::Css(".timeline .lane.client-0 > rect")).first().await?;
        // Click the empty strip above the client's critical section.
        let above = 4 - (lane.rect().await?.height / 2.0) as i64;
        page.action_chain().move_to_element_with_offset(&lane, -250, above).click().perform().await?;
        page.click("[data-add-fault=crash]").await?;
        page.query(By::Css(".timeline .bars .crashed")).first().await?;
        page.click("button.undo").await?;
        assert!(page.find_all(By::Css(".timeline .bars .crashed")).await?.is_empty());
        page.ensure_clean_console().await
    })
}

#[test]
fn the_embedded_view_shows_only_the_timeline() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        let code = page.current_url().await?.fragment().unwrap_or_default().to_owned();
        page.goto("about:blank").await?;
        page.open(&format!("?embed#{code}")).await?;
        page.query(By::Css("main.embed .timeline svg")).first().await?;
        assert!(page.find_all(By::Css(".masthead, textarea")).await?.is_empty());
        // The center of the 16 px thumb must align with the start of the plot.
        let distance = "const [svg, slider] = ['.timeline svg', '.time-slider'].map((css) => document.querySelector(css)); \
            const left = (element) => element.getBoundingClientRect().left; \
            return Math.abs(left(slider) + 8 - left(svg) - Number(svg.dataset.left))";
        for size in [Size::Desktop, Size::Phone] {
            page.browser().emulate(Appearance { size, ..Appearance::default() }).await?;
            page.ensure_no_overflow().await?;
            let distance: f64 = page.execute(distance, vec![]).await?.convert()?;
            assert!(distance <= 2.0, "the slider begins {distance} pixels from the plot");
            page.save_screenshot(&format!("embed-{}", Appearance { size, ..Appearance::default() }.name())).await?;
        }
        page.ensure_clean_console().await
    })
}

#[test]
fn the_page_works_offline_after_the_first_visit() -> anyhow::Result<()> {
    let server = PageServer::start()?;
    with_browser(Appearance::default(), async |browser| {
        let driver = browser.driver();
        driver.goto(server.url()).await?;
        driver.query(By::Css("body:not(:has(.loading)) h1")).first().await?;
        driver.execute("return navigator.serviceWorker.ready.then(() => true)", vec![]).await?;
        drop(server);
        driver.refresh().await?;
        let heading = driver.query(By::Css("body:not(:has(.loading)) h1")).first().await?;
        assert_eq!(heading.text().await?, "Locklab");
        driver.query(By::Css(".ladder-row svg")).first().await?;
        for link in ["a.guides", ".guide a[href$='page.html']"] {
            driver.query(By::Css(link)).first().await?.click().await?;
        }
        driver.query(By::Css(".guide #the-web-page")).first().await?;
        Ok(())
    })
}

#[test]
fn the_service_worker_registers_under_a_subpath() -> anyhow::Result<()> {
    let server = StaticServer::start("/some/where/")?;
    with_browser(Appearance::default(), async |browser| {
        browser.driver().goto(server.url()).await?;
        let scope = "return navigator.serviceWorker.ready.then((ready) => new URL(ready.scope).pathname)";
        let scope: String = browser.driver().execute(scope, vec![]).await?.convert()?;
        assert_eq!(scope, "/some/where/");
        Ok(())
    })
}
