//! The page's main tasks in the other browser engines.

use anyhow::Context;
use locklab_e2e::{Page, visit_in_firefox, visit_in_webkit};
use serde_json::Value;

use crate::classroom::built;
use crate::design::verdict;
use crate::gestures::{center, label, pull, release};
use crate::parity::cli;
use crate::story::predict_and_scrub;

/// The pixels by which the pause must shrink, from 15 s to about 3 s.
const DRAG: i64 = 540;

#[test]
#[ignore = "weekly; run by cargo xtask test engines"]
fn the_main_tasks_work_in_firefox() -> anyhow::Result<()> {
    visit_in_firefox(async |page| main_tasks(page, "firefox").await)
}

#[test]
#[ignore = "weekly; run by cargo xtask test engines"]
fn the_main_tasks_work_in_webkit() -> anyhow::Result<()> {
    visit_in_webkit(async |page| main_tasks(page, "webkit").await)
}

async fn main_tasks(page: &Page<'_>, engine: &str) -> anyhow::Result<()> {
    let site = page.current_url().await?.join("./")?;
    open_shared_link(page, site.as_str()).await?;
    let pause = drag_fault(page).await?;
    page.save_screenshot(&format!("{engine}-timeline")).await?;
    restore_document(page, site.as_str(), &pause).await?;
    review_design(page).await?;
    page.save_screenshot(&format!("{engine}-review")).await?;

    let file = format!("file://{}", built("locklab.html").display());
    open_shared_link(page, &file).await?;
    drag_fault(page).await?;
    review_design(page).await?;
    page.click(".views a[href='#lessons']").await?;
    page.click("a[href$='story.html']").await?;
    predict_and_scrub(page).await?;
    page.save_screenshot(&format!("{engine}-story")).await?;
    Ok(())
}

/// Loads the page anew, in a history entry that remembers nothing.
async fn load(page: &Page<'_>, url: String) -> anyhow::Result<()> {
    page.goto("about:blank").await?;
    Ok(page.goto(url).await?)
}

/// A link gives the same run as the CLI.
async fn open_shared_link(page: &Page<'_>, site: &str) -> anyhow::Result<()> {
    let report: Value = cli("run tour/paused-seller --set ttl=8s");
    let [code, digest] = ["replay_code", "digest"].map(|field| report["runs"][0][field].as_str().expect("a text"));
    load(page, format!("{site}#{code}")).await?;
    page.wait_for_digest(digest.to_owned()).await
}

/// Shortens the pause until the lease covers it, and returns its label.
async fn drag_fault(page: &Page<'_>) -> anyhow::Result<String> {
    page.element(".verdict.verdict-error").await?;
    // A timeline is first drawn at a default width, and then fitted to its frame.
    let fitted = "const timeline = document.querySelector('.timeline');
        const isFitted = () => Math.abs(timeline.querySelector('svg').getAttribute('width') - timeline.clientWidth) < 3;
        const poll = () => isFitted() || new Promise(requestAnimationFrame).then(poll);
        return poll()";
    page.execute(fitted, vec![]).await?;
    let end = async || anyhow::Ok(center(page, "[data-handle='end 0']").await?.0);
    let before = end().await?;
    pull(page, "end 0", -DRAG).await?;
    page.element(".verdict.verdict-ok").await?;
    let moved = before - end().await?;
    assert!((moved - DRAG).abs() <= 4, "the handle has moved by {moved} pixels");
    release(page).await?;
    label(page, ".fault-handle").await
}

/// The changed scenario is there after a reload, and among the user's scenarios in a later visit.
async fn restore_document(page: &Page<'_>, site: &str, pause: &str) -> anyhow::Result<()> {
    let digest = page.digest().await?;
    page.refresh().await?;
    page.wait_for_digest(digest.clone()).await.context("the run is not back after a reload")?;

    load(page, format!("{site}#compare/pause/13/v4")).await?;
    page.click(".documents-button").await?;
    page.click(".documents .open").await?;
    page.wait_for_digest(digest).await.context("the stored scenario gives another run")?;
    assert_eq!(label(page, ".fault-handle").await?, pause);
    Ok(())
}

/// A review finds the flaw of a starter, and its remedy is safe.
async fn review_design(page: &Page<'_>) -> anyhow::Result<()> {
    page.click(".views a[href='#design']").await?;
    page.click("[data-task=edit-value]").await?;
    page.element("[data-task=edit-value][aria-pressed=true]").await?;
    let before = verdict(page).await?;
    assert!(!before.starts_with("Safe"), "{before}");
    page.click(".apply").await?;
    page.element("[name='resource.guard'][data-value=version]").await?;
    let after = verdict(page).await?;
    assert!(after.starts_with("Safe"), "{after}");
    Ok(())
}
