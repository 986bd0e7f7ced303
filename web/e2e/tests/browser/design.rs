//! The design review: its form, and its agreement with the CLI.

use locklab_e2e::{Appearance, By, ElementQueryable, Language, Page, visit};
use serde_json::Value;

use crate::accessibility::ensure_accessible;
use crate::parity::cli;

const ORDERS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/examples/orders.toml");

pub async fn verdict(page: &Page<'_>) -> anyhow::Result<String> {
    let (limit, interval) = (std::time::Duration::from_secs(180), std::time::Duration::from_millis(200));
    Ok(page.query(By::Css(".recommendation h1")).wait(limit, interval).first().await?.text().await?)
}

/// Opens the review in a tab that has shown no scenario yet.
async fn open_starter(page: &Page<'_>) -> anyhow::Result<()> {
    page.goto("about:blank").await?;
    page.open("#design").await
}

#[test]
fn the_readmes_question_is_answered_and_shared_in_eight_actions() -> anyhow::Result<()> {
    const FORGET: &str = "localStorage.clear(); sessionStorage.clear(); return copied";
    const FILL_STORAGE: &str = "Storage.prototype.setItem = () => { throw new DOMException('', 'QuotaExceededError') }";
    let report: Value = cli(&format!("review {ORDERS}"));
    for language in Language::ALL {
        visit(Appearance { language, ..Appearance::default() }, async |page| {
            page.goto("about:blank").await?;
            page.open("#compare").await?;
            page.execute("navigator.clipboard.writeText = async (text) => window.copied = text", vec![]).await?;
            page.click(".views a[href='#design']").await?;
            page.click("[data-task=edit-value]").await?;
            page.choose("lock", "redisson").await?;
            page.choose("servers.redis", "sentinel").await?;
            for (name, seconds) in [("ttl", 30), ("work", 2), ("pause", 5)] {
                page.element(&format!("[name={name}]"))
                    .await?
                    .send_keys(format!("\u{e009}a\u{e000}{seconds}\n"))
                    .await?;
            }
            page.click(".copy").await?;
            let link: String = page.execute(FORGET, vec![]).await?.convert()?;
            page.goto("about:blank").await?;
            page.goto(link).await?;
            page.execute(WATCH, vec![]).await?;
            page.execute(FILL_STORAGE, vec![]).await?;
            // The form has its own name for the data.
            let expected =
                report["summary"][language.tag()].as_str().expect("a verdict").replace("`orders`", "document");
            assert_eq!(verdict(page).await?, expected);
            let fix = report["steps"][0]["summary"][language.tag()].as_str().expect("a fix");
            assert!(provisional_answer(page).await?.contains(&fix.to_lowercase()), "{fix}");
            assert_eq!(page.element("[name=pause]").await?.value().await?.as_deref(), Some("5s"));
            assert!(page.find_all(By::Css("textarea")).await?.is_empty());
            for appearance in Appearance::varied().into_iter().filter(|it| it.language == language) {
                page.browser().emulate(appearance).await?;
                page.ensure_no_overflow().await?;
                ensure_accessible(page, &appearance.name()).await?;
            }
            page.click(".report td a:has(.error), .report td .error a").await?;
            page.element(".workbench .verdict-error").await?;
            page.back().await?;
            page.click(".apply").await?;
            page.element("[name='resource.guard'][data-value=version]").await?;
            page.ensure_clean_console().await
        })?;
    }
    Ok(())
}

#[test]
fn a_pasted_file_gives_the_same_results_as_the_cli() -> anyhow::Result<()> {
    let [run, review]: [Value; 2] = ["run", "review"].map(|command| cli(&format!("{command} {ORDERS}")));
    visit(Appearance::default(), async |page| {
        page.choose("lock", "fenced").await?;
        page.paste(&std::fs::read_to_string(ORDERS)?).await?;
        let command = page.element("code.command").await?.prop("textContent").await?.unwrap_or_default();
        let replayed: Value = cli(command.trim_start_matches("locklab "));
        for field in ["lock", "verdict", "properties", "metrics"] {
            assert_eq!(replayed["runs"][0].get(field), Some(&run["runs"][0][field]), "{field}");
        }
        // A later visit still has the file.
        page.goto("about:blank").await?;
        page.open("#timeline").await?;
        page.show_panel("explanation").await?;
        page.click(".review-run").await?;
        for language in Language::ALL {
            assert_eq!(
                verdict(page).await?,
                review["summary"][language.tag()].as_str().expect("a verdict").replace('`', "")
            );
            page.click("button.language").await?;
        }
        page.ensure_clean_console().await
    })
}

#[test]
fn a_design_survives_experiments_other_locks_and_another_task() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        open_starter(page).await?;
        page.choose("servers.redis", "sentinel").await?;
        page.choose("lock", "redlock").await?;
        page.execute("location.hash = 'compare/pause/13/v4'", vec![]).await?;
        page.element(".workbench").await?;
        page.choose("lock", "fenced").await?;
        page.click(".views a[href='#design']").await?;
        page.click("[data-task=pending-item]").await?;
        page.refresh().await?;
        page.click(".documents-button").await?;
        page.element(".documents .open").await?;
        ensure_accessible(page, "documents").await?;
        page.save_screenshot("documents").await?;
        page.click(".documents .open").await?;
        page.element("[data-task=spend][aria-pressed=true]").await?;
        page.element("[name=lock][data-value=redlock]").await?;
        page.ensure_clean_console().await
    })
}

#[test]
fn a_value_that_is_still_being_typed_is_linked_reloaded_and_presented() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        let type_ttl = async |seconds: u32| {
            anyhow::Ok(page.element("[name=ttl]").await?.send_keys(format!("\u{e009}a\u{e000}{seconds}")).await?)
        };
        open_starter(page).await?;
        verdict(page).await?;
        page.execute("navigator.clipboard.writeText = async (text) => window.copied = text", vec![]).await?;
        type_ttl(41).await?;
        page.click(".copy").await?;
        assert!(page.execute("return copied", vec![]).await?.convert::<String>()?.contains("41s"));
        type_ttl(42).await?;
        page.refresh().await?;
        page.element("[name=ttl][data-value='42s']").await?;
        verdict(page).await?;
        type_ttl(43).await?;
        page.click("#present-review").await?;
        page.element(".review-slides").await?;
        page.ensure_clean_console().await
    })
}

/// Records what the page shows of a review before its report.
const WATCH: &str = "window.seen = { wasDiagnosed: false, answer: '', positions: [] };
    new MutationObserver(() => {
        const bar = document.querySelector('.design-result progress');
        if (!bar) return;
        seen.positions.push(bar.position);
        seen.wasDiagnosed ||= !!document.querySelector('.diagnosis svg');
        seen.answer = document.querySelector('.provisional')?.textContent ?? '';
    }).observe(document.body, { childList: true, attributes: true, subtree: true })";

/// Checks what [`WATCH`] has recorded of a finished review, and returns the last provisional answer.
async fn provisional_answer(page: &Page<'_>) -> anyhow::Result<String> {
    let seen: Value = page.execute("return seen", vec![]).await?.convert()?;
    assert_eq!(seen["wasDiagnosed"], true);
    let positions: Vec<f64> = serde_json::from_value(seen["positions"].clone())?;
    assert!(positions.is_sorted() && positions.first() < positions.last(), "{positions:?}");
    assert!(positions.iter().all(|position| (0.0..1.0).contains(position)), "{positions:?}");
    assert!(page.find_all(By::Css(".provisional, .design-result progress")).await?.is_empty());
    Ok(serde_json::from_value(seen["answer"].clone())?)
}

/// Reloads the page, and returns whether it runs the review again.
async fn reviews_again_after_reload(page: &Page<'_>) -> anyhow::Result<bool> {
    page.refresh().await?;
    page.element(".recommendation, .design-result progress[max]").await?;
    Ok(page.find_all(By::Css(".recommendation")).await?.is_empty())
}

/// Goes through the slides of a review, each of which must fit and fill most of the window. Returns their headings.
async fn present(page: &Page<'_>, name: &str) -> anyhow::Result<Vec<String>> {
    const USED_HEIGHT: &str = "const slide = document.activeElement;
        return Math.max(...[...slide.children].map((it) => it.getBoundingClientRect().bottom)) / slide.clientHeight";
    let right = "\u{e014}";
    page.click("#present-review").await?;
    let (count, mut headings) = (page.text_of(".review-slides nav span").await?, Vec::new());
    let (mut number, count) = (0, count.trim_start_matches("1 / ").parse::<usize>()?);
    while number < count {
        let (slide, heading) = (page.element("#review-slide:focus").await?, page.text_of("h1").await?);
        page.save_screenshot(&format!("{name}-{number}")).await?;
        let used = page.execute(USED_HEIGHT, vec![]).await?.convert::<f64>()?;
        assert!((0.6..=1.0).contains(&used), "{heading}: {used}");
        ensure_accessible(page, &heading).await?;
        headings.push(heading);
        slide.send_keys(right).await?;
        if number == 0 {
            page.element(".projector .timeline svg").await?;
            while page.find_all(By::Css(".review-slides")).await?.is_empty() {
                page.action_chain().send_keys(right).perform().await?;
            }
            // The counter includes the slides of the failure.
            let counter = page.text_of(".review-slides nav span").await?;
            number = counter.trim_end_matches(&format!(" / {count}")).parse::<usize>()? - 2;
            assert!(number > 1, "{counter}");
        }
        number += 1;
    }
    Ok(headings)
}

#[test]
fn a_system_is_entered_reviewed_reloaded_and_presented() -> anyhow::Result<()> {
    let escape = "\u{e00c}";
    visit(Appearance::default(), async |page| {
        open_starter(page).await?;
        page.choose("lock", "redisson").await?;
        page.choose("has_lease", "true").await?;
        page.click("[name=add-step] [value=call]").await?;
        page.element("[name=call_key]").await?;
        page.click(".form-steps li:nth-child(4) .remove-step").await?;
        page.element("[name=has_call][data-value=false]").await?;
        assert!(!verdict(page).await?.starts_with("Safe"));
        assert!(page.text_of(".recommendation").await?.contains("conditional update"));

        assert!(!reviews_again_after_reload(page).await?);
        let spy = "const create = URL.createObjectURL; URL.createObjectURL = (blob) => create(window.saved = blob)";
        page.execute(spy, vec![]).await?;
        for file in ["design-review.html", "design-review.md"] {
            page.click(&format!("[data-file='{file}']")).await?;
            let saved: String = page.execute("return saved.text()", vec![]).await?.convert()?;
            assert!(saved.contains("conditional update"), "{file}");
        }

        let headings = present(page, "review-slide").await?;
        let mut rest = headings.iter();
        for part in ["Our design", "Remedy 1", "after the fix", "assumes"] {
            assert!(rest.any(|heading| heading.contains(part)), "{part}: {headings:?}");
        }
        page.element("#review-slide:focus").await?.send_keys(escape).await?;
        page.element("#present-review:focus").await?;

        let damage = "sessionStorage['locklab.review'] = sessionStorage['locklab.review'].replace('update', 'delete')";
        page.execute(damage, vec![]).await?;
        assert!(reviews_again_after_reload(page).await?);
        page.ensure_clean_console().await
    })
}

#[test]
fn the_slides_of_a_scheduled_job_fill_the_window() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        open_starter(page).await?;
        page.click("[data-task=pending-item]").await?;
        page.choose("lock", "shedlock").await?;
        for (name, value) in [("ttl", "5m"), ("work", "8m")] {
            let field = page.element(&format!("[name={name}]")).await?;
            field.send_keys(format!("\u{e009}a\u{e000}{value}\n")).await?;
        }
        page.element("[name=work][data-value='8m']").await?;
        assert!(verdict(page).await?.starts_with("Broken"));
        assert!((4..=8).contains(&present(page, "job-slide").await?.len()));
        Ok(())
    })
}

#[test]
fn the_end_of_a_review_keeps_what_is_being_typed() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        open_starter(page).await?;
        page.element("[name=work]").await?.send_keys("\u{e009}a\u{e000}2\t").await?;
        page.action_chain().send_keys("1").perform().await?;
        verdict(page).await?;
        page.action_chain().send_keys("20\n").perform().await?;
        page.element("[name=pause][data-value='2m']").await?;
        Ok(())
    })
}

#[test]
fn old_work_is_migrated_and_two_tabs_keep_their_own() -> anyhow::Result<()> {
    const OLD: &str = "localStorage['locklab.work'] = JSON.stringify({ name: 'old', text: '# precious' })";
    const HAS_ALL: &str = "const has = (text) => Object.entries(localStorage)
            .some(([key, json]) => key.includes('.document.') && JSON.parse(json).text === text);
        const poll = () => arguments[0].every(has) || new Promise((done) => setTimeout(done, 20)).then(poll);
        return poll()";
    visit(Appearance::default(), async |page| {
        page.execute(OLD, vec![]).await?;
        page.refresh().await?;
        page.show_panel("editor").await?;
        page.paste("# first").await?;
        let (first, address) = (page.window().await?, page.current_url().await?.join("#timeline")?);
        page.switch_to_window(page.new_tab().await?).await?;
        page.goto(address.as_str()).await?;
        page.element(".errors pre").await?;
        page.paste("# second").await?;
        page.execute(HAS_ALL, vec![serde_json::json!(["# precious", "# first", "# second"])]).await?;
        page.close_window().await?;
        page.switch_to_window(first).await?;
        page.refresh().await?;
        assert_eq!(page.element("textarea.toml").await?.value().await?.as_deref(), Some("# first"));

        page.execute("Storage.prototype.setItem = () => { throw new DOMException('', 'QuotaExceededError') }", vec![])
            .await?;
        page.paste("# third").await?;
        page.element(".unstored").await?;
        Ok(())
    })
}
