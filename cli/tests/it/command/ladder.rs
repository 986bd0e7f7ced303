//! Tests the ladder, which `run` prints for one scenario with several locks.

use super::locklab;

/// Returns the row of each lock.
fn rows(scenario: &str, locks: &str) -> Vec<String> {
    let report = locklab(&["run", scenario, "--lock", locks]).stdout;
    let (ladder, _cost) = report.split_once("total time").unwrap_or((&report, ""));
    let rows: Vec<_> = ladder.lines().filter(|line| line.starts_with('v')).map(str::to_owned).collect();
    assert_eq!(rows.len(), locks.split(',').count(), "{report}");
    rows
}

#[test]
fn the_rows_are_in_the_order_typed() {
    let names = ["v5 watchdog", "v1 SETNX", "v4 Lua release"];
    for (row, name) in rows("gc-pause", "v5,v1,token-lua").iter().zip(names) {
        assert!(row.starts_with(name), "{row}");
    }
}

#[test]
fn a_lock_without_a_ttl_makes_the_other_client_wait_for_the_whole_pause() {
    let rows = rows("gc-pause", "v1,v4");
    assert!(rows[0].contains("aAB") && rows[0].ends_with("✓ No damage: B waited 16 s for the lock"), "{rows:#?}");
    assert!(!rows[0].contains('#') && rows[1].contains("a#"), "{rows:#?}");
}

#[test]
fn a_lock_without_a_ttl_stays_blocked_after_a_crash() {
    let rows = rows("holder-crash", "v1,v3");
    assert!(rows[0].contains("✗ Lock stuck: A crashed") && !rows[0].contains("BB"), "{rows:#?}");
    assert!(rows[1].contains("BB") && rows[1].contains('✓'), "{rows:#?}");
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_mark_follows_the_verdict_of_the_single_run_and_not_the_expectation() {
    let cases = [
        ("v1", "no-damage", '✓'),
        ("v3", "data-corrupted", '✗'),
        ("v4", "data-corrupted", '✗'),
        ("fenced", "no-damage", '✓'),
        ("fenced+none", "data-corrupted", '✗'),
    ];
    let rows = rows("gc-pause", &cases.map(|(lock, ..)| lock).join(","));
    for (row, (lock, verdict, mark)) in rows.iter().zip(cases) {
        let single = locklab(&["run", "gc-pause", "--lock", lock, "--format", "json"]).stdout;
        let single: serde_json::Value = serde_json::from_str(&single).unwrap();
        assert_eq!(single["runs"][0]["verdict"], verdict, "{lock}");
        assert!(row.contains(mark), "{row}");
    }
}

#[test]
fn a_picture_has_the_same_rows_and_frames_only_the_overlap() {
    for format in ["svg", "html"] {
        let file = locklab(&["run", "gc-pause", "--lock", "v4,v1", "--format", format]).stdout;
        let (_, picture) = file.split_once(r#"class="locklab ladder""#).expect(format);
        let (picture, _) = picture.split_once("</svg>").unwrap();
        let (first, second) = picture.split_once("v1 SETNX").unwrap();
        assert!(first.contains("v4 Lua release") && first.contains("✗ Data corrupted"), "{first}");
        assert!(second.contains("✓ No damage: B waited 16 s for the lock"), "{second}");
        let (second, _legend) = second.split_once(r#"class="axis""#).unwrap();
        for shown in [r#""overlap""#, ">expires<", ">lost update<"] {
            assert!(first.contains(shown) && !second.contains(shown), "{shown}: {picture}");
        }
    }
}

#[test]
fn a_run_that_ends_before_its_fault_has_no_verdict_but_a_true_axis() {
    let report = locklab(&["run", "gc-pause", "--lock", "v4,fenced", "--set", "time_limit=500ms"]).stdout;
    assert!(report.starts_with("Not judged with 2 of 2 locks\n") && !report.contains('✓'), "{report}");
    assert!(report.contains(" 0.2s"), "{report}");
}

#[test]
fn a_rejection_by_tokens_without_an_order_is_not_credited() {
    let report = locklab(&["run", "gc-pause", "--lock", "v4,v5", "--set", "guard=fencing"]).stdout;
    assert!(report.contains("stayed intact") && !report.contains("store rejected"), "{report}");
    assert!(report.contains("! No damage") && !report.contains("by luck"), "{report}");
}

#[test]
fn a_guard_is_named_in_its_own_row() {
    let report = locklab(&["run", "gc-pause", "--lock", "v6+fencing,v4+version"]).stdout;
    assert!(report.contains("v4 Lua release + version") && !report.contains("Overrides"), "{report}");
    let report = locklab(&["run", "gc-pause", "--lock", "v6,v4", "--set", "guard=none"]).stdout;
    assert!(report.contains("v6 fencing token, tokens unchecked") && report.contains("Overrides"), "{report}");
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_quorum_lock_is_not_judged_on_the_servers_of_another_lock() {
    let report = locklab(&["run", "failover/before-replication", "--lock", "v4,redlock"]).stdout;
    assert!(report.contains("Redlock: Adapted:") && !report.contains("Cannot run"), "{report}");
    let report = locklab(&["run", "fail-closed", "--lock", "v4,redlock"]).stdout;
    assert!(report.contains("the lock runs on node-1"), "{report}");
}

#[test]
fn holders_of_different_keys_are_not_drawn_as_a_conflict() {
    assert!(rows("lock-per-order", "v1,v4").iter().all(|row| row.contains('=') && !row.contains('#')));
}
