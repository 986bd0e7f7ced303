//! A reader compares, changes and takes away.

use locklab_core::scenario::Scenario;
use locklab_core::scenario::library;
use locklab_core::scenario::set;
use locklab_core::{choices::Choices, locks, sim};
use locklab_e2e::{By, ElementQueryable, Look, Page, Scheme, Size, visit};

const HOME: &str = "\u{e011}";
const RIGHT: &str = "\u{e014}";

async fn count(page: &Page<'_>, selector: &str) -> anyhow::Result<usize> {
    Ok(page.find_all(By::Css(selector)).await?.len())
}

/// Where the cursors of all drawings stand.
async fn cursors(page: &Page<'_>) -> anyhow::Result<Vec<Option<String>>> {
    let mut places = Vec::new();
    for line in page.find_all(By::Css(".stage .cursor.shown")).await? {
        places.push(line.attr("style").await?);
    }
    Ok(places)
}

#[test]
fn locks_are_compared_on_one_time_axis_and_one_cursor_walks_through_all() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        page.click("select.compare option[value=fenced]").await?;
        page.query(By::Css("[data-compared=fenced]")).first().await?;
        page.click("select.compare option[value=watchdog]").await?;
        page.query(By::Css("[data-compared=watchdog]")).first().await?;
        assert_eq!(count(page, ".stage svg[role=img]").await?, 3);
        let before = cursors(page).await?;
        assert!(before.len() == 3 && before.iter().all(|place| *place == before[0]), "{before:?}");
        page.element("input.instant").await?.send_keys(RIGHT).await?;
        let after = cursors(page).await?;
        assert!(after[0] != before[0] && after.iter().all(|place| *place == after[0]), "{after:?}");
        for look in [Look::default(), Look { scheme: Scheme::Dark, size: Size::Phone, ..Look::default() }] {
            page.browser().take_on(look).await?;
            page.ensure_it_fits().await?;
            page.execute("document.querySelector('.stage-card').scrollIntoView()", vec![]).await?;
            page.picture(&format!("compare-{}", look.name())).await?;
        }
        page.browser().take_on(Look::default()).await?;
        page.click("[data-compared=fenced] .remove").await?;
        page.click("[data-compared=watchdog] .remove").await?;
        assert_eq!(count(page, "[data-compared]").await?, 0);
        page.ensure_no_complaints().await
    })
}

#[test]
fn what_differs_is_marked_on_the_drawings_told_and_led_to() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        page.click("select.compare option[value=fenced]").await?;
        let apart = page.text_of("[data-compared=fenced] .apart").await?;
        assert!(apart.contains("kept, unlike with token-lua: no stale write"), "{apart}");
        assert!(count(page, ".stage g.differs[aria-hidden] circle").await? >= 2, "both drawings have their marks");
        assert_eq!(count(page, ".stage .legend .differs").await?, 1, "one legend explains all drawings");
        page.click("[data-compared=fenced] .part").await?;
        assert_eq!(page.text_of("output.at").await?, "17s");
        page.click("[data-compared=fenced] .remove").await?;
        assert_eq!(count(page, ".stage .differs circle").await?, 0);
        page.ensure_no_complaints().await
    })
}

#[test]
fn an_exact_figure_is_typed_and_a_slip_is_told() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        let write = async |text: &str| -> anyhow::Result<()> {
            let field = page.element("input[data-exact='fault.1.for']").await?;
            field.send_keys("\u{e009}a").await?;
            Ok(page
                .find(By::Css("input[data-exact='fault.1.for']"))
                .await?
                .send_keys(format!("{text}\u{e007}"))
                .await?)
        };
        write("7.5s").await?;
        page.query(By::Css("button.restore")).first().await?;
        assert!(
            page.element("input[data-key='fault.1.for']")
                .await?
                .attr("aria-valuetext")
                .await?
                .is_some_and(|says| says == "7.5 s")
        );
        write("soon").await?;
        assert!(page.text_of(".notice[role=alert]").await?.contains("soon"));
        page.ensure_no_complaints().await
    })
}

#[test]
fn a_turned_slider_plays_the_run_anew_and_can_be_taken_back() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        page.element("input[data-key='fault.1.for']").await?.send_keys(HOME).await?;
        page.query(By::Css("button.restore")).first().await?;
        assert!(page.text_of(".outcome").await?.contains("Held"));
        // The very same run as with `--set` on the command line.
        let text = library::find("expiry/gc-pause").expect("it is built in").text;
        let text = set(text, "fault.1.for=1ms").expect("it is a fault's length");
        let scenario = Scenario::parse("expiry/gc-pause", &text).expect("it is right");
        let run = sim::run(&scenario, locks::find("token-lua").expect("it is known"), Choices::scripted());
        assert_eq!(page.text_of("code.digest").await?, run.expect("it can be told").history.digest().to_string());
        page.refresh().await?;
        assert!(page.text_of(".outcome").await?.contains("Held"), "the change is in the address");
        page.click("button.restore").await?;
        assert!(page.text_of(".outcome").await?.contains("Broken"));
        page.ensure_no_complaints().await
    })
}

#[test]
fn on_a_phone_the_verdict_is_in_sight_while_a_slider_is_turned_and_moves_nothing() -> anyhow::Result<()> {
    visit(Look { size: Size::Phone, ..Look::default() }, async |page| {
        page.browser().narrow(360).await?;
        let slider = page.element("input[data-key='fault.1.for']").await?;
        page.execute("document.querySelector('.tune-card').scrollIntoView()", vec![]).await?;
        let place = "const room = (what) => document.querySelector(what).getBoundingClientRect(); \
            return [room('.upshot').top, room('.upshot').bottom, room('.tune').top, room('.tune-card').top]";
        let before: [f64; 4] = page.execute(place, vec![]).await?.convert()?;
        assert!(before[0] >= 0.0 && page.text_of(".upshot").await?.contains("Broken"));
        slider.send_keys(HOME).await?;
        assert!(page.text_of(".upshot").await?.contains("Held"));
        let after: [f64; 4] = page.execute(place, vec![]).await?.convert()?;
        assert_eq!(after.map(|at| at - after[3]), before.map(|at| at - before[3]));
        assert!(after[0] >= 0.0 && after[1] <= 740.0, "{after:?}");
        page.ensure_no_complaints().await
    })
}

#[test]
fn the_text_is_edited_in_place_and_a_slip_is_shown_at_its_line() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        page.click(".editor summary").await?;
        let field = page.element("textarea.toml").await?;
        field.send_keys("\nnonsense = 1").await?;
        let wrong = page.query(By::Css(".numbers .is-broken")).first().await?;
        let last = page.find_all(By::Css(".numbers li")).await?.len();
        assert_eq!(wrong.text().await?.trim(), last.to_string());
        assert!(page.text_of(".wrong").await?.contains("nonsense"));
        assert!(page.text_of(".outcome").await?.contains("Broken"), "the run before is still there");
        page.execute("document.querySelector('.editor').scrollIntoView()", vec![]).await?;
        page.picture("editor").await?;
        field.send_keys("\u{e003}".repeat("\nnonsense = 1".len())).await?;
        page.ensure_no_complaints().await?;
        assert_eq!(count(page, ".numbers .is-broken").await?, 0);
        assert_eq!(count(page, ".changed").await?, 0, "the text is the built-in one again");
        Ok(())
    })
}

#[test]
fn the_text_takes_no_clients_hue() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        page.click(".editor summary").await?;
        page.element(".painted .quoted").await?;
        let hues = "const hue = (what) => getComputedStyle(what).color; \
            const plain = ['body', '.quiet'].map((what) => hue(document.querySelector(what))); \
            return [...document.querySelectorAll('.painted span')].every((word) => plain.includes(hue(word)))";
        let are_plain: bool = page.execute(hues, vec![]).await?.convert()?;
        assert!(are_plain, "a hue means a client");
        Ok(())
    })
}

#[test]
fn a_change_after_an_undo_is_a_branch_and_the_other_one_stays_within_reach() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        page.element("input[data-key='A.work']").await?.send_keys(HOME).await?;
        let first = page.text_of("code.digest").await?;
        page.click("button.undo").await?;
        page.element("input[data-key='B.work']").await?.send_keys(HOME).await?;
        let second = page.text_of("code.digest").await?;
        assert_ne!(first, second);
        page.click("button.branch").await?;
        page.query(By::Css("code.digest")).with_text(first).first().await?;
        page.click("button.branch").await?;
        page.query(By::Css("code.digest")).with_text(second).first().await?;
        page.ensure_no_complaints().await
    })
}

#[test]
fn the_editor_offers_the_names_that_are_allowed_there() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        page.click(".editor summary").await?;
        let field = page.element("textarea.toml").await?;
        field.send_keys("\u{e009}\u{e010}").await?;
        field.send_keys("\n[[fault]]\npau").await?;
        assert_eq!(page.text_of(".offer li").await?, "pause");
        field.send_keys("\u{e007}").await?;
        field.send_keys("\"A\"").await?;
        let text: String =
            page.execute("return document.querySelector('textarea.toml').value", vec![]).await?.convert()?;
        assert!(text.ends_with("[[fault]]\npause = \"A\""), "{text}");
        assert!(page.find_all(By::Css(".offer")).await?.is_empty());
        page.ensure_no_complaints().await
    })
}

#[test]
fn a_run_can_be_taken_away_in_four_forms_and_as_a_link() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        let watch = "window.saved = []; const old = URL.createObjectURL;
            URL.createObjectURL = (blob) => { blob.text().then((text) => saved.push(text)); return old(blob); };";
        page.execute(watch, vec![]).await?;
        for (form, opening) in
            [("svg", "<svg"), ("html", "<!doctype html>"), ("jsonl", "{\"version\""), ("toml", "title")]
        {
            page.click(&format!("button[data-form={form}]")).await?;
            let newest = "return new Promise((done) => setTimeout(() => done(saved.at(-1)), 200))";
            let text: String = page.execute(newest, vec![]).await?.convert()?;
            assert!(text.starts_with(opening), "{form}: {:.40}", text);
        }
        page.click("button.copy").await?;
        assert_eq!(page.text_of("button.copy").await?, "Copied");
        let watch = "window.copied = []; navigator.clipboard.writeText = (text) => Promise.resolve(copied.push(text));";
        page.execute(watch, vec![]).await?;
        page.click("button.copy-embed").await?;
        let code: String = page.execute("return copied.at(-1)", vec![]).await?.convert()?;
        assert!(
            code.starts_with("<iframe src=\"http") && code.contains("title=\"A pause outlives the lease\""),
            "{code}"
        );
        let link = code.split('"').nth(1).expect("the address of the frame").replace("&amp;", "&");
        page.goto(link).await?;
        page.query(By::Css("main.embed .stage svg")).first().await?;
        // An article on any screen shows all of it.
        let heights = code.split_once("clamp(").and_then(|(_, rest)| rest.split_once(")\"")).expect("heights").0;
        let px = |part: Option<&str>| part.and_then(|part| part.strip_suffix("px")?.parse::<u32>().ok());
        let (least, most) = (px(heights.split(',').next()), px(heights.split(',').next_back()));
        for (width, height) in [(360, most), (640, least), (1_040, least)] {
            page.browser().resize(width, height.expect("a height in pixels")).await?;
            let hidden = "return new Promise((done) => setTimeout(() => \
                done(document.documentElement.scrollHeight - innerHeight), 300))";
            let hidden: i64 = page.execute(hidden, vec![]).await?.convert()?;
            assert!(hidden <= 0, "{hidden} pixels are not seen at {width} x {height:?}");
        }
        page.ensure_no_complaints().await
    })
}

#[test]
fn a_link_to_a_changed_run_says_what_its_title_does_not_know_and_leads_back() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        page.element("input[data-key='fault.1.for']").await?.send_keys(HOME).await?;
        assert!(page.text_of(".changed-here").await?.contains("Changed here: fault.1.for = 1ms"));
        page.refresh().await?;
        assert!(page.text_of(".changed-here").await?.contains("Changed here: fault.1.for = 1ms"));
        page.click(".changed-here button").await?;
        assert!(page.text_of(".outcome").await?.contains("Broken"));
        assert_eq!(count(page, ".changed-here").await?, 0);
        page.ensure_no_complaints().await
    })
}

#[test]
fn a_slip_in_the_text_outlives_a_look_at_another_view_and_comes_back_after_it_was_replaced() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        let written = async || -> anyhow::Result<bool> {
            let script = "return document.querySelector('textarea.toml').value.includes('nonsense = 1')";
            Ok(page.execute(script, vec![]).await?.convert()?)
        };
        page.click(".editor summary").await?;
        page.element("textarea.toml").await?.send_keys("\nnonsense = 1").await?;
        page.click(".views a[href='#matrix']").await?;
        page.query(By::Css(".sheet")).first().await?;
        page.click(".views a:first-child").await?;
        page.query(By::Css("textarea.toml")).first().await?;
        assert!(written().await?, "another view has thrown it away");
        page.element("input[data-key='fault.1.for']").await?.send_keys(HOME).await?;
        assert!(page.text_of(".notice[role=alert]").await?.contains("mend the text"));
        assert!(written().await? && page.text_of(".outcome").await?.contains("Broken"));
        page.click("button.restore").await?;
        page.query(By::Css("textarea[aria-invalid=false]")).first().await?;
        assert!(!written().await?);
        page.element("body").await?.send_keys("\u{e009}z").await?;
        page.query(By::Css("textarea[aria-invalid=true]")).first().await?;
        assert!(written().await?, "Ctrl Z brings it back");
        page.ensure_no_complaints().await
    })
}

#[test]
fn a_refused_figure_does_not_stay_in_its_field() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        let field = page.element("input[data-exact=ttl]").await?;
        field.send_keys("\u{e009}a").await?;
        field.send_keys("7.2\u{e007}").await?;
        assert!(page.text_of(".notice[role=alert]").await?.contains("add a unit: 7.2s"));
        page.click(".notice button").await?;
        let value: String =
            page.execute("return document.querySelector('[data-exact=ttl]').value", vec![]).await?.convert()?;
        assert_eq!(value, "10s");
        page.ensure_no_complaints().await
    })
}

#[test]
fn a_fence_that_refuses_the_late_write_is_told_apart_from_harm() -> anyhow::Result<()> {
    visit(Look::default(), async |page| {
        assert!(page.text_of(".verdict .consequence").await?.starts_with("data harmed"));
        page.click("select.compare option[value=fenced]").await?;
        let told = page.text_of("[data-compared=fenced] .consequence").await?;
        assert_eq!(told, "data unharmed: 1 late write refused");
        page.click("button[data-lock=fenced]").await?;
        page.query(By::Css(".verdict.is-unharmed")).first().await?;
        page.ensure_no_complaints().await
    })
}
