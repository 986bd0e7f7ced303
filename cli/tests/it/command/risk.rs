//! Tests of `locklab risk`.

use super::{GC_PAUSE, locklab, locklab_with};

/// Frequent long pauses, so that 1,000 runs include violations.
const MODEL: &str = "title = \"a test\"\nsource = \"synthetic\"\n[pause]\nper_minute = 0.5\n\
                     percentiles = { p50 = \"1s\", p90 = \"9s\", max = \"20s\" }\n[load]\nacquisitions_per_second = 2\n";

fn with_model(model: &str, extra: &[&str]) -> super::CommandOutput {
    let dir = tempfile::tempdir().expect("temporary directory");
    let file = dir.path().join("model.toml");
    std::fs::write(&file, model).expect("writable file");
    std::fs::write(dir.path().join("gc.log"), "GC(1) Pause Full 12000.5ms\nGC(2) Pause Young 8ms\n")
        .expect("writable file");
    let model = file.display().to_string();
    locklab(&[&["risk", GC_PAUSE, "--set", "retry=2s", "--runs", "1000", "--model", &model][..], extra].concat())
}

#[test]
fn estimate_is_independent_of_threads_and_has_a_replayable_counterexample() {
    let extra = ["--property", "no-stale-write", "--format", "json"];
    let one = with_model(MODEL, &[&extra[..], &["--threads", "1"]].concat());
    let three = with_model(MODEL, &[&extra[..], &["--threads", "3"]].concat());
    assert_eq!((one.code, one.stderr.as_str()), (Some(0), ""));
    assert_eq!(one.stdout, three.stdout);
    let document: serde_json::Value = serde_json::from_str(&one.stdout).expect("valid JSON");
    let estimate = &document["properties"][0]["acquisition"];
    let field = |name: &str| estimate[name].as_f64().expect("a number");
    assert!(
        0.0 < field("low")
            && field("low") < field("estimate")
            && field("estimate") < field("high")
            && field("high") < 0.05,
        "{estimate}"
    );
    let code = document["properties"][0]["replay_code"].as_str().expect("a replay code");
    let replayed = locklab(&["replay", code]);
    assert!(replayed.stdout.contains("stale write [no-stale-write]"), "{}{}", replayed.stdout, replayed.stderr);
}

#[test]
fn reports_the_sources_of_risk_and_its_decrease_with_the_ttl() {
    let output = with_model(MODEL, &["--property", "no-stale-write"]);
    assert!(output.stdout.starts_with("Risk of stale write"), "{}", output.stdout);
    assert!(
        output.stdout.contains("one pause of 9 s to 20 s") && output.stdout.contains("ruled out by exhaustive search"),
        "{}",
        output.stdout
    );
    let document = with_model(MODEL, &["--property", "no-stale-write", "--format", "json"]).stdout;
    let document: serde_json::Value = serde_json::from_str(&document).expect("valid JSON");
    let curve = document["properties"][0]["ttl"].as_array().expect("a curve");
    let estimates: Vec<f64> = curve.iter().filter_map(|point| point["acquisition"]["estimate"].as_f64()).collect();
    assert!(estimates.len() >= 3 && estimates.is_sorted_by(|shorter, longer| shorter > longer), "{curve:?}");
}

#[test]
fn reads_pauses_from_a_log() {
    let log = "[pause]\nlog = \"gc.log\"\nlog_covers = \"1h\"\n[load]\nacquisitions_per_second = 2\n";
    let output = with_model(log, &["--property", "no-stale-write"]);
    assert_eq!((output.code, output.stderr.as_str()), (Some(0), ""));
    assert!(output.stdout.contains("to 12.0005 s"), "{}", output.stdout);
}

#[test]
fn rejects_invalid_models() {
    for (model, expected) in [
        ("[load]\n", "missing `acquisitions_per_second`"),
        ("[pause]\nlog = \"none.log\"\n[load]\nacquisitions_per_second = 2\n", "none.log: no such file"),
        ("\n[[", "invalid TOML"),
        (&"\0".repeat(100_000), "invalid TOML"),
        (&"#".repeat(2 << 20), "is too large (limit: 1,048,576 bytes)"),
    ] {
        let output = with_model(model, &[]);
        assert_eq!(output.code, Some(2), "{}", output.stdout);
        assert!(output.stderr.contains(expected) && output.stderr.len() < 1_000, "{}", output.stderr);
    }
    let output = locklab_with(&["risk", GC_PAUSE, "--model", "nowhere.toml"], &[("LOCKLAB_LANG", "zh")], b"");
    assert_eq!(output.code, Some(2));
    assert!(output.stderr.contains("文件或目录不存在"), "{}", output.stderr);
}
