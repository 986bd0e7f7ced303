//! Tests of `locklab risk`.

use super::{GC_PAUSE, locklab, locklab_with};

/// Frequent long pauses, so that 1,000 runs include violations.
const MODEL: &str = "title = \"a test\"\nsource = \"synthetic\"\n[pause]\nper_minute = 0.5\n\
                     percentiles = { p50 = \"1s\", p90 = \"9s\", max = \"20s\" }\n[load]\nacquisitions_per_second = 2\n";

fn with_model(model: &str, more: &[&str]) -> super::Said {
    let folder = tempfile::tempdir().expect("temporary directory");
    let file = folder.path().join("model.toml");
    std::fs::write(&file, model).expect("writable file");
    std::fs::write(folder.path().join("gc.log"), "GC(1) Pause Full 12000.5ms\nGC(2) Pause Young 8ms\n")
        .expect("writable file");
    let model = file.display().to_string();
    locklab(&[&["risk", GC_PAUSE, "--set", "retry=2s", "--runs", "1000", "--model", &model][..], more].concat())
}

#[test]
fn a_risk_is_the_same_on_any_number_of_threads_and_its_example_plays_again() {
    let more = ["--property", "no-stale-write", "--format", "json"];
    let one = with_model(MODEL, &[&more[..], &["--threads", "1"]].concat());
    let three = with_model(MODEL, &[&more[..], &["--threads", "3"]].concat());
    assert_eq!((one.code, one.err.as_str()), (Some(0), ""));
    assert_eq!(one.out, three.out);
    let document: serde_json::Value = serde_json::from_str(&one.out).expect("valid JSON");
    let estimate = &document["properties"][0]["acquisition"];
    let of = |name: &str| estimate[name].as_f64().expect("a number");
    assert!(
        0.0 < of("low") && of("low") < of("estimate") && of("estimate") < of("high") && of("high") < 0.05,
        "{estimate}"
    );
    let address = document["properties"][0]["replay_code"].as_str().expect("a replay code");
    let replayed = locklab(&["replay", address]);
    assert!(replayed.out.contains("stale write [no-stale-write]"), "{}{}", replayed.out, replayed.err);
}

#[test]
fn a_longer_lease_lowers_the_risk_and_the_page_says_from_where_it_comes() {
    let said = with_model(MODEL, &["--property", "no-stale-write"]);
    assert!(
        said.out.contains("one pause of 9 s to 20 s") && said.out.contains("ruled out by exhaustive search"),
        "{}",
        said.out
    );
    let document = with_model(MODEL, &["--property", "no-stale-write", "--format", "json"]).out;
    let document: serde_json::Value = serde_json::from_str(&document).expect("valid JSON");
    let curve = document["properties"][0]["ttl"].as_array().expect("a curve");
    let highs: Vec<f64> = curve.iter().filter_map(|point| point["acquisition"]["estimate"].as_f64()).collect();
    assert!(highs.len() >= 3 && highs.is_sorted_by(|shorter, longer| shorter > longer), "{curve:?}");
}

#[test]
fn pauses_come_from_a_log() {
    let log = "[pause]\nlog = \"gc.log\"\nlog_covers = \"1h\"\n[load]\nacquisitions_per_second = 2\n";
    let said = with_model(log, &["--property", "no-stale-write"]);
    assert_eq!((said.code, said.err.as_str()), (Some(0), ""));
    assert!(said.out.contains("to 12.0005 s"), "{}", said.out);
}

#[test]
fn a_wrong_model_is_told_with_a_hint() {
    for (model, words) in [
        ("[load]\n", "missing `acquisitions_per_second`"),
        ("[pause]\nlog = \"none.log\"\n[load]\nacquisitions_per_second = 2\n", "none.log: no such file"),
        ("\n[[", "invalid TOML"),
        (&"\0".repeat(100_000), "invalid TOML"),
        (&"#".repeat(2 << 20), "is too large (limit: 1,048,576 bytes)"),
    ] {
        let said = with_model(model, &[]);
        assert_eq!(said.code, Some(2), "{}", said.out);
        assert!(said.err.contains(words) && said.err.len() < 1_000, "{}", said.err);
    }
    let said = locklab_with(&["risk", GC_PAUSE, "--model", "nowhere.toml"], &[("LOCKLAB_LANG", "zh")], b"");
    assert_eq!(said.code, Some(2));
    assert!(said.err.contains("文件或目录不存在"), "{}", said.err);
}
//@ said output, more extra, of field, address code, highs estimates, words expected, a_risk_is_the_same_on_any_number_of_threads_and_its_example_plays_again estimate_is_independent_of_threads_and_has_a_replayable_counterexample, a_longer_lease_lowers_the_risk_and_the_page_says_from_where_it_comes reports_the_sources_of_risk_and_its_decrease_with_the_ttl, pauses_come_from_a_log reads_pauses_from_a_log, a_wrong_model_is_told_with_a_hint rejects_invalid_models
