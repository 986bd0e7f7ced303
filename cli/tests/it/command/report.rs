//! Tests of `locklab run` in every output format.

use std::fs;

use expect_test::expect_file;
use serde_json::Value;

use super::{GC_PAUSE, locklab, locklab_with, workspace};

#[test]
fn english_report_matches_the_snapshot() {
    let result = locklab(&["run", GC_PAUSE]);
    assert_eq!(result.code, Some(0), "{}", result.stderr);
    expect_file!["gc-pause.en.txt"].assert_eq(&result.stdout);
}

#[test]
fn verbose_report_matches_the_snapshot() {
    expect_file!["gc-pause.verbose.txt"].assert_eq(&locklab(&["run", GC_PAUSE, "-v"]).stdout);
}

#[test]
fn chinese_report_matches_the_snapshot() {
    let result = locklab_with(&["run", GC_PAUSE], &[("LOCKLAB_LANG", "zh")], b"");
    assert_eq!(result.code, Some(0), "{}", result.stderr);
    expect_file!["gc-pause.zh.txt"].assert_eq(&result.stdout);
}

/// Returns the (property, verdict) pairs of the first run in a JSON report.
fn verdicts(report: &Value) -> Vec<(String, String)> {
    let string = |value: &Value| value.as_str().unwrap().to_owned();
    let verdicts = report["runs"][0]["properties"].as_array().unwrap();
    verdicts.iter().map(|verdict| (string(&verdict["property"]), string(&verdict["verdict"]))).collect()
}

fn json(args: &[&str]) -> Value {
    let result = locklab(args);
    assert_eq!((result.code, result.stderr.as_str()), (Some(0), ""));
    serde_json::from_str(&result.stdout).unwrap()
}

#[test]
fn json_lists_the_violations_caused_by_a_pause() {
    let report = json(&["run", GC_PAUSE, "--lock", "token-lua", "--format", "json"]);
    let violated: Vec<String> =
        verdicts(&report).into_iter().filter(|(_, verdict)| verdict == "violated").map(|(name, _)| name).collect();
    assert_eq!(violated, ["mutual-exclusion", "no-overrun", "no-stale-write", "no-lost-update"]);
    let run = &report["runs"][0];
    assert_eq!((report["version"].as_u64(), run["expected"].as_bool()), (Some(2), Some(true)));
    assert_eq!((run["scenario"].as_str(), run["lock"].as_str()), (Some("expiry/gc-pause"), Some("token-lua")));
    assert_eq!(run["metrics"]["overlap"].as_u64(), Some(2_000_000));
    assert_eq!(run["properties"][0]["evidence"][0]["from"].as_u64(), Some(10_100_000));
}

#[test]
fn json_shows_that_fencing_rejects_the_stale_write() {
    let report = json(&["run", GC_PAUSE, "--lock", "fenced", "--format", "json"]);
    let run = &report["runs"][0];
    assert_eq!(run["metrics"]["overlap"].as_u64(), Some(2_000_000));
    assert_eq!(run["metrics"]["rejected_writes"].as_u64(), Some(1));
    assert_eq!(run["metrics"]["lost_updates"].as_u64(), Some(0));
}

#[test]
fn stale_write_based_on_the_latest_value_does_not_corrupt_data() {
    let args = [
        "run",
        GC_PAUSE,
        "--lock",
        "token-lua",
        "--set",
        "resource.guard=version",
        "--set",
        "A.on_write_rejected=retry",
        "-v",
    ];
    let result = locklab(&args).stdout;
    let unwrapped = result.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(
        unwrapped.contains("Data: 1 write rejected, 1 stale write accepted but based on the latest value"),
        "{result}"
    );
    assert!(unwrapped.contains("Violation: stale write [no-stale-write]"), "{result}");
}

#[test]
fn overrides_disable_the_expectation() {
    let report = json(&["run", GC_PAUSE, "--lock", "token-lua", "--set", "ttl=60s", "--format", "json"]);
    assert_eq!(report["runs"][0]["expected"], Value::Null);
    assert!(verdicts(&report).iter().all(|(_, verdict)| verdict != "violated"));
}

#[test]
fn unmet_expectation_exits_with_1_and_lists_the_mismatch() {
    let text = fs::read_to_string(workspace().join(GC_PAUSE)).unwrap();
    let text = text.replacen("violated = [\"mutual-exclusion\", ", "violated = [", 1);
    let result = locklab_with(&["run", "-", "--lock", "token-lua"], &[], text.as_bytes());
    assert_eq!(result.code, Some(1), "{}", result.stderr);
    assert!(
        result.stdout.starts_with("Data corrupted: B's deposit was lost (the scenario expects a different result)\n"),
        "{}",
        result.stdout
    );
    assert!(
        result.stdout.contains("Mismatch: expected mutual-exclusion to hold, but it was violated\n"),
        "{}",
        result.stdout
    );
    let result = locklab_with(&["run", "-", "--lock", "token-lua", "--format", "junit"], &[], text.as_bytes());
    let failure = "<failure message=\"expected mutual-exclusion to hold, but it was violated\">Why: A was paused";
    assert!(result.stdout.contains(failure), "missing mismatch or cause: {}", result.stdout);
}

#[test]
fn ineffective_fault_is_reported_in_every_format() {
    let run = |extra_args: &[&str]| {
        let args = ["run", GC_PAUSE, "--lock", "token-lua", "--set", "fault.1.at=\"A.renewed\""];
        locklab(&[&args[..], extra_args].concat()).stdout
    };
    let text = run(&[]);
    let line = "Not judged: A's pause never came, because the run did not reach \"A.renewed\"\n";
    assert!(text.starts_with(line), "{text}");
    assert!(run(&["--lang", "zh"]).contains("A 的暂停没有发生"));
    assert!(run(&["--format", "junit"]).contains("<error "));
    let json: Value = serde_json::from_str(&run(&["--format", "json"])).unwrap();
    assert_eq!(json["runs"][0]["ineffective_faults"][0]["fault"], 1);
}

#[test]
fn batch_has_one_line_and_one_test_case_per_run() {
    let result = locklab(&["run", GC_PAUSE, "expiry/gc-pause", "--runs", "2"]);
    assert_eq!(result.code, Some(0));
    assert_eq!(
        ["✗ expiry/gc-pause  v4 Lua release", "✓ expiry/gc-pause  v6"].map(|row| result.stdout.matches(row).count()),
        [4, 4],
        "{}",
        result.stdout
    );
    assert!(
        result.stdout.ends_with("\nData corrupted in 4 of 8 runs (No damage: 4). Expectations: all 8 met\n"),
        "{}",
        result.stdout
    );
    let result = locklab(&["run", GC_PAUSE, "--format", "junit"]);
    assert_eq!(result.stdout.matches(" classname=\"expiry/gc-pause\"").count(), 2);
    assert!(result.stdout.contains("tests=\"2\" skipped=\"0\" errors=\"0\" failures=\"0\""), "{}", result.stdout);
}

#[test]
fn history_output_is_deterministic() {
    let args = ["run", GC_PAUSE, "--lock", "fenced", "--seed", "7", "--format", "history"];
    assert_eq!(locklab(&args).stdout, locklab(&args).stdout);
}

#[test]
fn check_history_matches_the_original_run() {
    let history = locklab(&["run", GC_PAUSE, "--lock", "token-lua", "--format", "history"]).stdout;
    let result = locklab_with(&["run", "-", "-v"], &[], history.as_bytes());
    assert_eq!(result.code, Some(1), "{}", result.stderr);
    let run = locklab(&["run", GC_PAUSE, "--lock", "token-lua", "-v"]).stdout;
    let timeline = |text: &str| {
        text[text.find("\nWhy: ").unwrap()..text.find("\n\nFix: ").or(text.find("\n\nRoot cause: ")).unwrap()]
            .to_owned()
    };
    assert_eq!(timeline(&result.stdout), timeline(&run));
}

#[test]
fn output_extension_selects_the_format() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("timeline.svg");
    let result = locklab(&["run", GC_PAUSE, "--lock", "fenced", "-o", file.to_str().unwrap()]);
    assert_eq!((result.code, result.stderr), (Some(0), format!("note: wrote {} (svg)\n", file.display())));
    assert_eq!(result.stdout, locklab(&["run", GC_PAUSE, "--lock", "fenced"]).stdout);
    assert!(fs::read_to_string(&file).unwrap().starts_with("<svg "));
    let remaining: Vec<_> = fs::read_dir(dir.path()).unwrap().map(|entry| entry.unwrap().file_name()).collect();
    assert_eq!(remaining, ["timeline.svg"]);
}

#[test]
fn html_report_is_self_contained() {
    let result = locklab(&["run", GC_PAUSE, "--lock", "token-lua", "--format", "html"]);
    assert_eq!((result.code, result.stderr.as_str()), (Some(0), ""));
    assert!(
        result.stdout.starts_with("<!DOCTYPE html>") || result.stdout.starts_with("<!doctype html>"),
        "{}",
        &result.stdout[..80]
    );
    assert!(result.stdout.contains("<svg "));
}

#[test]
fn mermaid_export_shows_messages_and_violations_and_escapes_text() {
    let diagram = locklab(&["run", GC_PAUSE, "--lock", "token-lua", "--format", "mermaid"]).stdout;
    assert!(diagram.starts_with("sequenceDiagram\n"), "{diagram}");
    for expected in [
        "participant p3 as redis",
        "p1->>p3: [0s] A: SET lock A-1 NX PX 10000 → OK (granted)#59;",
        "rect ",
        "stale write",
    ] {
        assert!(diagram.contains(expected), "{expected}: {diagram}");
    }
}

#[test]
fn failed_command_preserves_the_existing_output_file() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("report.json");
    fs::write(&file, "old").unwrap();
    let result = locklab(&["run", GC_PAUSE, "nope", "-o", file.to_str().unwrap()]);
    assert_eq!(result.code, Some(2));
    assert_eq!(fs::read_to_string(&file).unwrap(), "old");
    assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn colors_are_disabled_without_a_terminal() {
    assert!(!locklab(&["run", GC_PAUSE]).stdout.contains('\u{1b}'));
    assert!(locklab_with(&["run", GC_PAUSE], &[("CLICOLOR_FORCE", "1")], b"").stdout.contains('\u{1b}'));
    let both = [("CLICOLOR_FORCE", "1"), ("NO_COLOR", "1")];
    assert!(!locklab_with(&["run", GC_PAUSE], &both, b"").stdout.contains('\u{1b}'));
}

#[test]
fn lang_flag_overrides_the_environment() {
    let environment = [("LOCKLAB_LANG", "zh")];
    let result = locklab_with(&["run", GC_PAUSE, "--lang", "en"], &environment, b"");
    assert!(result.stdout.starts_with("Data corrupted: B's deposit was lost\n"));
    let result = locklab_with(&["run", GC_PAUSE], &environment, b"");
    assert!(result.stdout.starts_with("数据已损坏：B 的存款丢失了\n"));
}

#[test]
fn report_leads_with_one_of_three_conclusions() {
    let report = |extra: &[&str]| locklab(&[&["run", GC_PAUSE], extra].concat()).stdout;
    let data_safe = "No damage: A and B both held the lock, but the store rejected A's late write";
    assert!(report(&["--lock", "fenced"]).starts_with(data_safe));
    assert!(report(&["--set", "ttl=60s", "--set", "pause=1s"]).starts_with("No damage: B waited"));
    let text = report(&["-v"]);
    let sections = ["Data corrupted", "\nWhy:", " time ", "\nFix:", "\nKey point:", "\nViolation:", "\nMetrics\n"];
    assert!(sections.map(|section| text.find(section).expect(section)).is_sorted(), "{text}");
}

#[test]
fn metrics_and_their_definitions_require_verbose() {
    let fields = |args: &[&str]| {
        let text = locklab(args).stdout;
        text.lines().find(|line| line.starts_with("  lost_updates")).map(|line| line.split_whitespace().count())
    };
    assert_eq!(fields(&["run", GC_PAUSE]), None);
    assert!(fields(&["run", GC_PAUSE, "-v"]) > Some(2));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn without_expectations_only_harm_fails_the_run() {
    let text = fs::read_to_string(workspace().join(GC_PAUSE)).unwrap();
    let (scenario, _) = text.split_once("\n[expect").unwrap();
    for (extra, code) in
        [(&[][..], 1), (&["--lock", "fenced"], 0), (&["--set", "ttl=60s", "--runs", "2", "--seed", "1"], 0)]
    {
        let run = |format| locklab_with(&[&["run", "-", "--format", format], extra].concat(), &[], scenario.as_bytes());
        let result = run("text");
        assert_eq!((result.code, result.stderr.as_str()), (Some(code), ""), "{extra:?}");
        assert!(!result.stdout.contains("expect"), "{}", result.stdout);
        assert_eq!(run("junit").stdout.contains("<failure "), code == 1);
        let report: Value = serde_json::from_str(&run("json").stdout).unwrap();
        assert_eq!(report["runs"][0]["passed"], code == 0);
        assert_eq!(report["runs"][0]["expected"], Value::Null);
    }
}

#[test]
fn headline_names_the_violations() {
    let report = locklab(&["run", "crash/holder-crash"]).stdout;
    assert!(report.starts_with("Lock stuck: A crashed while holding the lock"), "{report}");
}

#[test]
fn end_of_a_drift_is_shown_as_a_recovery() {
    let fault = r#"fault=[{ clock = "redis", drift = "+500000ppm", at = "1s", for = "4s" }]"#;
    let output = locklab(&["run", GC_PAUSE, "--lock", "token-lua", "--set", "A.work=9s", "--set", fault, "-v"]);
    assert!(output.stdout.contains("redis's clock stops drifting"), "{}{}", output.stdout, output.stderr);
    assert!(!output.stdout.contains(" 0 ppm"), "{}", output.stdout);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn every_command_names_the_settings_and_options_without_effect() {
    let lock = "expiry/gc-pause --lock setnx --set ttl=1s --set retry=4s";
    let unused = "lock.ttl (not used by this lock)";
    for (command, message) in [
        (format!("run {lock}"), unused),
        (format!("run {lock} --format json"), "\"reason\": \"not-used-by-lock\""),
        (format!("run --lock fenced {lock}"), unused),
        ("review expiry/gc-pause --lock v4 --set resource.guard=version --set jitter=1s".into(), "lock.jitter ("),
        (format!("explore {lock} --faults none"), unused),
        (format!("run {lock} --runs 2"), "--runs repeats the same run"),
        (format!("explore {lock} --split-after 9"), "--shard"),
    ] {
        let output = locklab(&command.split(' ').collect::<Vec<_>>());
        let text = output.stdout + &output.stderr;
        assert!(text.contains(message), "{command}: {text}");
    }
}

#[test]
fn repeated_runs_increment_the_seed_of_the_scenario() {
    let args = ["run", "redlock/split-vote-with-jitter", "--lock", "redlock", "--runs", "2", "--format", "json"];
    assert_eq!(locklab(&args).stdout, locklab(&[&args[..], &["--seed", "1"]].concat()).stdout);
}
