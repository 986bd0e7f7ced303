//! Every edit that a review suggests must work on a real Redis. `contract::corpus` keeps the edits up to date.

use std::collections::BTreeMap;
use std::fs;

use crate::exact::events;
use crate::support::workspace;

/// Guards against a change of the golden files' format that silently skips the edits.
const MIN_EDITS: usize = 60;

/// A holds the lock past its first renewal, B competes with it, and C comes after the release.
const SCENARIO: &str = r#"
title = "Acquire, contention and release"
lock = { kind = "token-lua", ttl = "6s", retry = "1s" }
client = [
    { name = "A", steps = ["lock", "2s", EXTEND "2s", "unlock"] },
    { name = "B", starts = "1500ms", work = "100ms", wait = "4s" },
    { name = "C", starts = "5s", work = "100ms", wait = "1s" },
]
"#;

/// Applies a unified diff.
fn apply(original: &str, diff: &str) -> String {
    let mut lines: Vec<&str> = original.lines().collect();
    let mut index = 0;
    for line in diff.lines() {
        match line.split_at(1) {
            ("@", ranges) => {
                let (_, new_range) = ranges.split_once('+').unwrap();
                index = new_range.split([',', ' ']).next().unwrap().parse::<usize>().unwrap() - 1;
            }
            ("-", text) => assert_eq!(lines.remove(index), text),
            ("+", text) => {
                lines.insert(index, text);
                index += 1;
            }
            _ => index += 1,
        }
    }
    lines.join("\n")
}

/// Returns each edited definition, with its file name and finding.
fn edited_locks() -> BTreeMap<String, String> {
    let mut locks = BTreeMap::new();
    for folder in ["core/tests/corpus", "core/tests/fixes"].map(|folder| workspace().join(folder)) {
        let golden = fs::read_to_string(folder.with_extension("diff")).unwrap();
        let entries = golden.split("=== ").filter_map(|entry| entry.split_once('\n'));
        for (title, diff) in entries.filter(|(_, diff)| diff.starts_with("@@")) {
            let (file, _finding) = title.split_once(' ').unwrap();
            locks.insert(apply(&fs::read_to_string(folder.join(file)).unwrap(), diff), title.to_owned());
        }
    }
    locks
}

#[test]
fn every_suggested_edit_works_on_redis_as_in_the_simulator() {
    let dir = tempfile::tempdir().unwrap();
    let scenario = format!("{}/edit.toml", dir.path().display());
    let lock = format!("{}/edited.lock", dir.path().display());
    let locks = edited_locks();
    assert!(locks.len() >= MIN_EDITS, "only {} edits", locks.len());
    for (text, title) in locks {
        let extend = if text.contains("\nrenew ") { "\"extend\"," } else { "" };
        fs::write(&scenario, SCENARIO.replace("EXTEND", extend)).unwrap();
        fs::write(&lock, text).unwrap();
        let live = events(&["run", &scenario, "--lock", &lock, "--live"]);
        for result in ["\"acquired\"", "\"released\""] {
            assert!(live.iter().any(|event| event.contains(result)), "{title}: never {result}");
        }
        let error = live.iter().find(|event| event.contains("\"error\"") && !event.contains("NOSCRIPT"));
        assert_eq!(error, None, "{title}");
        // An edit leaves the lock's other mistakes in place, so only the simulation can say who should get in.
        assert_eq!(live, events(&["run", &scenario, "--lock", &lock]), "{title}");
    }
}
