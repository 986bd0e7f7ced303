//! Tests of `locklab envelope`.

use super::{GC_PAUSE, locklab, locklab_with};

/// Varies the scripted pause in a narrow range around its threshold.
const AROUND: [&str; 10] = [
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

fn envelope(more: &[&str]) -> super::Said {
    locklab(&[&AROUND[..], more].concat())
}

#[test]
fn the_edge_of_a_pause_is_told_to_the_millisecond_and_plays_again() {
    let said = envelope(&[]);
    assert_eq!((said.code, said.err.as_str()), (Some(0), ""), "{}", said.out);
    let edge = "no-overrun: holds from 7.9s to 8.001s, violated from 8.002s to 8.1s";
    assert!(said.out.contains(edge), "{}", said.out);
    let address = said.out.lines().find_map(|line| line.trim().strip_prefix("locklab replay ")).expect("a replay code");
    let replayed = locklab(&["replay", address]);
    assert!(replayed.out.contains("lease overrun [no-overrun]"), "{}", replayed.out);
    let chinese = locklab_with(&AROUND, &[("LOCKLAB_LANG", "zh")], b"");
    assert!(chinese.out.contains("7.9 秒到 8.001 秒成立，8.002 秒到 8.1 秒违反"), "{}", chinese.out);
}

#[test]
fn a_map_has_a_line_for_each_value_of_the_second_figure() {
    let said = envelope(&["--against", "ttl=10s..10200ms", "--rows", "3", "--format", "json"]);
    let document: serde_json::Value = serde_json::from_str(&said.out).expect("valid JSON");
    let lines = document["rows"].as_array().expect("rows");
    let edges: Vec<(u64, u64)> = lines
        .iter()
        .map(|line| {
            let stretch = &line["properties"][0]["intervals"][0];
            (line["against"]["value"].as_u64().unwrap_or(0), stretch["to"].as_u64().unwrap_or(0))
        })
        .collect();
    // A longer TTL raises the threshold by the same amount, up to the end of the range.
    assert_eq!(edges, [(10_000_000, 8_001_000), (10_100_000, 8_100_000), (10_200_000, 8_100_000)]);
}

#[test]
fn an_envelope_is_drawn_when_the_file_says_so() {
    let folder = tempfile::tempdir().expect("temporary directory");
    let file = folder.path().join("edge.svg");
    let said = envelope(&["-o", &file.display().to_string()]);
    assert_eq!((said.code, said.out.as_str()), (Some(0), ""), "{}", said.err);
    let svg = std::fs::read_to_string(file).expect("readable file");
    assert!(svg.starts_with("<svg ") && svg.contains(">8.002s<"), "{svg}");
}

#[test]
fn what_cannot_be_varied_is_told_with_a_hint() {
    for (arguments, hint) in [
        (&["--vary", "patience"][..], "pause, ttl, latency"),
        (&["--vary", "lag"], "failover/before-replication"),
        (&["--vary", "drift", "--to", "3s"], "200000ppm"),
        (&["--vary", "pause", "--from", "3s", "--to", "1s"], "the range is empty"),
        (&["--vary", "pause", "--step", "0s"], "this step gives more than 10,000 points"),
        (&["--vary", "clock-step", "--scripted-faults"], "--scripted-faults"),
        (&["--vary", "pause", "--against", "pause"], "the same"),
        (&["--vary", "puase"], "did you mean \"pause\"?"),
        (&["--vary", "pause", "--faults", "none"], "add pause=1 to the faults"),
        (&["--vary", "ttl", "--from", "0s"], "allowed: 1ms to 2400h"),
        (&["--vary", "latency", "--to", "2h"], "allowed: 0s to 1h"),
    ] {
        let said = locklab(&[&["envelope", GC_PAUSE][..], arguments].concat());
        assert_eq!(said.code, Some(2), "{arguments:?} {}", said.out);
        assert!(said.err.contains(hint), "{arguments:?} {}", said.err);
    }
}

#[test]
fn an_envelope_without_time_knows_nothing() {
    let said = envelope(&["--budget", "1us"]);
    assert_eq!(said.code, Some(1));
    assert!(said.out.contains("no-overrun: unknown from 7.9s to 8.1s"), "{}", said.out);
    assert!(said.out.contains("\nChecked 0 points"), "{}", said.out);
}
//@ AROUND NEAR_THRESHOLD, said output, more extra, edge intervals, edges thresholds, address code, lines rows, stretch interval, the_edge_of_a_pause_is_told_to_the_millisecond_and_plays_again reports_the_threshold_to_the_millisecond_with_a_replay_code, a_map_has_a_line_for_each_value_of_the_second_figure second_parameter_gives_one_row_per_value, an_envelope_is_drawn_when_the_file_says_so svg_extension_selects_the_chart, what_cannot_be_varied_is_told_with_a_hint rejects_invalid_parameters_with_a_hint, an_envelope_without_time_knows_nothing time_limit_gives_unknown_intervals
