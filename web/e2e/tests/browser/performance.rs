//! Browser benchmarks. `cargo xtask bench web` runs them and writes the results to the docs.

use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::Context;
use locklab_core::i18n::Text;
use locklab_core::scenario::Scenario;
use locklab_core::tr;
use locklab_e2e::{By, ElementQueryable, Language, Page, visit_for_benchmark};
use serde_json::json;

/// Two clients contend for a lock 900 times, producing about 20,000 events that the timeline cannot collapse.
const LONG_RUN: &str = r#"
title = "A busy lock"
question = "How long does it take to draw?"
takeaway = "Draw only the visible range."
[servers]
redis = "single"
[lock]
kind = "token-lua"
ttl = "10s"
retry = "3ms"
[[client]]
name = "A"
work = "2ms"
runs = 450
every = "7ms"
[[client]]
name = "B"
starts = "1ms"
work = "3ms"
runs = 450
every = "9ms"
[expect.token-lua]
events = ["A.wrote", "B.wrote"]
"#;

/// Two clients, five nodes and one clock jump. The native search benchmark uses the same scenario.
const REDLOCK: &str = include_str!("../../../../xtask/bench/src/redlock.toml");

const SEARCH_SAMPLES: usize = 5;

/// Measures the milliseconds from starting a search to displaying its result.
const SEARCH: &str = "return new Promise((done) => {
    const start = performance.now();
    const observer = new MutationObserver(() => {
        if (document.querySelector('.verdict.verdict-error')) {
            observer.disconnect();
            requestAnimationFrame(() => setTimeout(() => done(performance.now() - start)));
        }
    });
    observer.observe(document.body, { childList: true, attributes: true, subtree: true });
    document.querySelector('.find-failure').click();
})";

const LOAD_SAMPLES: usize = 5;

/// Markers around the results in `docs/performance.md` and its translation.
const OPEN: &str = "<!-- measured in the browser -->\n";
const CLOSE: &str = "<!-- end of what was measured in the browser -->";

/// Measures the time until the first timeline is painted, in milliseconds.
const FIRST_PAINT: &str = "return new Promise((done) => {
    new PerformanceObserver((paints, observer) => {
        paints.getEntriesByName('first-timeline').forEach((paint) => {
            observer.disconnect();
            done(paint.startTime);
        });
    }).observe({ type: 'mark', buffered: true });
})";

/// Measures the time from an edit by the keyboard to the next paint. Returns sorted milliseconds.
const EDITS: &str = "return (async () => {
    const frame = () => new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
    const samples = [];
    for (let i = 0; i < 40; i += 1) {
        const handle = document.querySelector('.client-handle');
        await frame();
        const start = performance.now();
        const key = i % 10 < 5 ? 'ArrowRight' : 'ArrowLeft';
        handle.dispatchEvent(new KeyboardEvent('keydown', { key, shiftKey: true, bubbles: true }));
        do await frame(); while (document.querySelector('.run-status'));
        samples.push(performance.now() - start);
    }
    return samples.sort((a, b) => a - b);
})()";

/// Builds a script that runs `step` once per frame and returns 240 sorted frame times in milliseconds.
fn frames(step: &str) -> String {
    format!(
        "return (async () => {{
            const frame = () => new Promise((done) => requestAnimationFrame(done));
            const samples = [];
            let last = await frame();
            for (let i = 0; i < 240; i += 1) {{
                {step}
                const now = await frame();
                samples.push(now - last);
                last = now;
            }}
            return samples.sort((a, b) => a - b);
        }})()"
    )
}

const SCRUB: &str = "const slider = document.querySelector('input.time-slider');
    slider.value = Number(slider.max) * i / 240;
    slider.dispatchEvent(new Event('input', { bubbles: true }));";

const PAN: &str = "const timeline = document.querySelector('.timeline'), rect = timeline.getBoundingClientRect();
    timeline.dispatchEvent(new WheelEvent('wheel',
        { deltaX: i < 120 ? 40 : -40, clientX: rect.left + 400, clientY: rect.top + 50, bubbles: true, cancelable: true }));";

struct Measurement {
    name: Text,
    timings: Timings,
}

/// Timings of a repeated operation, in milliseconds.
struct Timings {
    /// Wall-clock times, sorted.
    samples: Vec<f64>,
    /// Mean CPU time of the UI thread, which is less sensitive to machine load.
    cpu_time: f64,
}

impl Measurement {
    fn row(&self, language: Language) -> String {
        let name = self.name.in_language(language);
        let Timings { samples, cpu_time } = &self.timings;
        let at = |percent: usize| samples[samples.len() * percent / 100];
        format!("| {name} | {:.0} ms | {:.0} ms | {cpu_time:.0} ms |\n", at(50), at(95))
    }
}

fn table(measurements: &[Measurement], steps: &str, language: Language) -> String {
    let head = tr!("|  | median | p95 | CPU time |\n| --- | --- | --- | --- |\n");
    let note = tr!("\nThe long run has {steps} steps.\n", steps);
    let rows = measurements.iter().map(|measurement| measurement.row(language)).collect::<String>();
    format!("{}{rows}{}", head.in_language(language), note.in_language(language))
}

/// Replaces the text between the markers in a docs page.
fn write(page: &str, block: &str) -> anyhow::Result<()> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs").join(page);
    let text = fs::read_to_string(&path)?;
    let (before, rest) = text.split_once(OPEN).with_context(|| format!("{page} has no `{OPEN}`"))?;
    let (_, after) = rest.split_once(CLOSE).with_context(|| format!("{page} has no `{CLOSE}`"))?;
    Ok(fs::write(&path, format!("{before}{OPEN}{block}{CLOSE}{after}"))?)
}

/// Returns the UI thread's CPU time since page load, in milliseconds.
async fn cpu_time(page: &Page<'_>) -> anyhow::Result<f64> {
    let response = page.browser().driver().cdp().send_raw("Performance.getMetrics", json!({})).await?;
    let metrics = response["metrics"].as_array().context("missing metrics")?;
    let time = metrics.iter().find(|metric| metric["name"] == "ThreadTime").context("missing ThreadTime")?;
    Ok(time["value"].as_f64().context("ThreadTime is not a number")? * 1_000.0)
}

/// Runs a benchmark script and adds its CPU time.
async fn timings(page: &Page<'_>, script: &str) -> anyhow::Result<Timings> {
    let before = cpu_time(page).await?;
    let samples: Vec<f64> = page.execute(script, vec![]).await?.convert()?;
    let cpu_time = (cpu_time(page).await? - before) / samples.len() as f64;
    Ok(Timings { samples, cpu_time })
}

/// Measures page loads with empty caches.
async fn cold_loads(page: &Page<'_>) -> anyhow::Result<Timings> {
    let origin: String = page.execute("return location.origin", vec![]).await?.convert()?;
    let (mut samples, mut sum) = (Vec::new(), 0.0);
    for _ in 0..LOAD_SAMPLES {
        page.goto("about:blank").await?;
        let cdp = page.browser().driver().cdp();
        cdp.send_raw("Storage.clearDataForOrigin", json!({ "origin": origin, "storageTypes": "all" })).await?;
        cdp.send_raw("Network.clearBrowserCache", json!({})).await?;
        page.open("#timeline").await?;
        page.query(By::Css(".timeline svg")).first().await?;
        samples.push(page.execute(FIRST_PAINT, vec![]).await?.convert()?);
        // Each load starts a new renderer process, which resets the counter.
        sum += cpu_time(page).await?;
    }
    samples.sort_by(f64::total_cmp);
    Ok(Timings { samples, cpu_time: sum / LOAD_SAMPLES as f64 })
}

/// Measures "Find a failure" for a Redlock.
async fn searches(page: &Page<'_>) -> anyhow::Result<Timings> {
    page.paste(REDLOCK).await?;
    let title = Scenario::parse("redlock", REDLOCK).expect("valid scenario").title;
    page.query(By::Css(".intro h2")).with_text(title.english().to_owned()).first().await?;
    let mut samples = Vec::new();
    let before = cpu_time(page).await?;
    for _ in 0..SEARCH_SAMPLES {
        samples.push(page.execute(SEARCH, vec![]).await?.convert()?);
        page.click("button.undo").await?;
    }
    samples.sort_by(f64::total_cmp);
    Ok(Timings { samples, cpu_time: (cpu_time(page).await? - before) / SEARCH_SAMPLES as f64 })
}

#[test]
#[ignore = "benchmark; run with cargo xtask bench web"]
fn measure() -> anyhow::Result<()> {
    visit_for_benchmark(async |page| {
        // On a busy machine, the frame benchmarks exceed the default script timeout.
        page.set_script_timeout(Duration::from_secs(600)).await?;
        let threads = json!({ "timeDomain": "threadTicks" });
        page.browser().driver().cdp().send_raw("Performance.enable", threads).await?;
        let mut measurements = Vec::new();
        let mut record = |name: Text, timings: Timings| {
            let measurement = Measurement { name, timings };
            print!("{}", measurement.row(Language::English));
            measurements.push(measurement);
        };
        record(tr!("first timeline after a cold load"), cold_loads(page).await?);
        record(tr!("edit to redrawn timeline"), timings(page, EDITS).await?);
        record(tr!("Find a failure: five-node Redlock"), searches(page).await?);
        page.open("").await?;
        page.paste(LONG_RUN).await?;
        page.query(By::Css(".intro h2")).with_text("A busy lock").first().await?;
        let count = page.text_of(".count").await?;
        let steps = count.rsplit(' ').next().unwrap_or_default().to_owned();
        record(tr!("frame time: scrubbing the long run, zoomed out"), timings(page, &frames(SCRUB)).await?);
        page.click(".view-menu").await?;
        for _ in 0..4 {
            page.click(".control.zoom-in").await?;
        }
        record(tr!("frame time: scrubbing the long run at 16× zoom"), timings(page, &frames(SCRUB)).await?);
        record(tr!("frame time: panning the long run at 16× zoom"), timings(page, &frames(PAN)).await?);
        for (path, language) in [("performance.md", Language::English), ("zh/performance.md", Language::Chinese)] {
            write(path, &table(&measurements, &steps, language))?;
        }
        Ok(())
    })
}
