//! Tests of `locklab envelope`.

use super::{GC_PAUSE, locklab, locklab_with};

/// Varies the scripted pause in a narrow range around its threshold.
const NEAR_THRESHOLD: [&str; 10] = [
    "envelope",
    GC_PAUSE,
    "--vary",
    "pause",
    "--scripted-faults",
    "--property",
    "no-overrun",
    "--from=7900ms",
    "--to=8100ms",
    "--step=50ms",
];

fn envelope(extra: &[&str]) -> super::CommandOutput {
    locklab(&[&NEAR_THRESHOLD[..], extra].concat())
}

#[test]
fn reports_the_threshold_to_the_millisecond_with_a_replay_code() {
    let output = envelope(&[]);
    assert_eq!((output.code, output.stderr.as_str()), (Some(0), ""), "{}", output.stdout);
    let intervals = "no-overrun: holds from 7.9s to 8.001s, violated from 8.002s to 8.1s";
    assert!(output.stdout.starts_with(&format!("Verdicts by pause duration\n  {intervals}")), "{}", output.stdout);
    let code =
        output.stdout.lines().find_map(|line| line.trim().strip_prefix("locklab replay ")).expect("a replay code");
    let replayed = locklab(&["replay", code, "-v"]);
    assert!(replayed.stdout.contains("lease overrun [no-overrun]"), "{}", replayed.stdout);
    let chinese = locklab_with(&NEAR_THRESHOLD, &[("LOCKLAB_LANG", "zh")], b"");
    assert!(chinese.stdout.contains("7.9 秒到 8.001 秒成立，8.002 秒到 8.1 秒违反"), "{}", chinese.stdout);
}

#[test]
fn second_parameter_gives_one_row_per_value() {
    let output = envelope(&["--also-vary", "ttl=10s..10200ms", "--rows", "3", "--format", "json"]);
    let document: serde_json::Value = serde_json::from_str(&output.stdout).expect("valid JSON");
    let rows = document["rows"].as_array().expect("rows");
    let thresholds: Vec<(u64, u64)> = rows
        .iter()
        .map(|row| {
            let interval = &row["properties"][0]["intervals"][0];
            (row["second_axis"]["value"].as_u64().unwrap_or(0), interval["to"].as_u64().unwrap_or(0))
        })
        .collect();
    // A longer TTL raises the threshold by the same amount, up to the end of the range.
    assert_eq!(thresholds, [(10_000_000, 8_001_000), (10_100_000, 8_100_000), (10_200_000, 8_100_000)]);
}

#[test]
fn svg_extension_selects_the_chart() {
    let dir = tempfile::tempdir().expect("temporary directory");
    let file = dir.path().join("envelope.svg");
    let output = envelope(&["-o", &file.display().to_string()]);
    assert_eq!((output.code, output.stdout.as_str()), (Some(0), ""), "{}", output.stderr);
    let svg = std::fs::read_to_string(file).expect("readable file");
    assert!(svg.starts_with("<svg ") && svg.contains(">8.002s<"), "{svg}");
}

#[test]
fn rejects_invalid_parameters_with_a_hint() {
    for (arguments, hint) in [
        (&["--vary", "patience"][..], "pause, ttl, latency"),
        (&["--vary", "lag"], "failover/before-replication"),
        (&["--vary", "drift", "--to", "3s"], "200000ppm"),
        (&["--vary", "pause", "--from", "3s", "--to", "1s"], "the range is empty"),
        (&["--vary", "pause", "--step", "0s"], "this step gives more than 10,000 points"),
        (&["--vary", "clock-step", "--scripted-faults"], "--scripted-faults"),
        (&["--vary", "pause", "--also-vary", "pause"], "the same"),
        (&["--vary", "puase"], "did you mean \"pause\"?"),
        (&["--vary", "pause", "--faults", "none"], "add pause=1 to the faults"),
        (&["--vary", "ttl", "--from", "0s"], "allowed: 1ms to 2400h"),
        (&["--vary", "latency", "--to", "2h"], "allowed: 0s to 1h"),
    ] {
        let output = locklab(&[&["envelope", GC_PAUSE][..], arguments].concat());
        assert_eq!(output.code, Some(2), "{arguments:?} {}", output.stdout);
        assert!(output.stderr.contains(hint), "{arguments:?} {}", output.stderr);
    }
}

#[test]
fn time_limit_gives_unknown_intervals() {
    let output = envelope(&["--timeout", "1us"]);
    assert_eq!(output.code, Some(1));
    assert!(output.stdout.contains("no-overrun: unknown from 7.9s to 8.1s"), "{}", output.stdout);
    assert!(output.stdout.contains("\nChecked 0 points"), "{}", output.stdout);
}
