//! `locklab audit` on a saved log.

use std::fs;

use serde_json::Value;

use super::{locklab, locklab_with, workspace};

const LOG: &str = "core/tests/it/data/monitor/get-then-del.txt";

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_log_gives_reports_and_a_draft_that_can_be_reviewed() {
    let dir = tempfile::tempdir().unwrap();
    let [html, drafts] = ["report.html", "drafts"].map(|name| dir.path().join(name).display().to_string());
    let result = locklab(&["audit", LOG, "-o", &html, "--draft", &drafts]);
    assert_eq!(result.code, Some(1), "{}", result.stderr);
    let page = fs::read_to_string(html).unwrap();
    assert!(page.contains("<svg") && page.contains("check-then-act:release"));

    let command = result.stderr.split_once("locklab ").expect("a review command").1;
    let review: Vec<&str> = command.split_whitespace().chain(["--faults", "release-1/pause"]).collect();
    assert!(locklab(&review).stdout.contains("defect[check-then-act:release]"), "{review:?}");

    fs::write(review[1], "edited").unwrap();
    assert!(locklab(&["audit", LOG, "--draft", &drafts]).stderr.contains("order-2.lock"));
    assert_eq!(fs::read_to_string(review[1]).unwrap(), "edited");
}

#[test]
fn an_unfinished_draft_is_not_reviewed() {
    let dir = tempfile::tempdir().unwrap();
    locklab(&[
        "audit",
        "core/tests/it/data/audit/redsync-draft-no-release.txt",
        "--draft",
        dir.path().to_str().unwrap(),
    ]);
    let result = locklab(&["review", dir.path().join("leader.lock").to_str().unwrap()]);
    assert!(result.code == Some(2) && result.stderr.contains("draft is unfinished"), "{}", result.stderr);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn only_accepted_defects_of_understood_locks_pass() {
    for (options, code, expected) in [
        // The log lacks the sources of the lock's scripts.
        (&["--accept", "no-expiry"][..], 3, "(happened, accepted)"),
        (&["--accept", "no-expiry:release"], 1, "did not occur"),
        (&["--accept", "no-such-id"], 2, "unknown finding"),
        (&["--key", "lock.event:*"], 2, "No verdict"),
        (&["--key", "lock:*", "--key", "typo", "--accept", "no-expiry"], 2, "no command for these keys"),
    ] {
        let result = locklab(&[&["audit", "core/tests/it/data/audit/walrus-no-ttl.txt"], options].concat());
        let output = result.stdout + &result.stderr;
        assert!(result.code == Some(code) && output.contains(expected), "{options:?}: {output}");
    }
    let result = locklab(&["audit", "docs/examples/monitor-ttl-1s.txt", "--accept", "work-outlasts-lease"]);
    assert_eq!(result.code, Some(0), "{}", result.stdout);
}

#[test]
fn a_log_that_cannot_tell_the_clients_apart_says_so_and_does_not_pass() {
    let log = |commands: &[&str]| -> String {
        let line = |(index, command): (usize, &&str)| {
            format!("1700000000.{index:06} [0 unix:/run/redis.sock] \"{}\"\n", command.replace(' ', "\" \""))
        };
        commands.iter().enumerate().map(line).collect()
    };
    let set_nx = log(&["SET job 1 NX EX 9", "SET job 1 NX EX 9", "DEL job", "SET job 1 NX EX 9", "DEL job"]);
    let get_then_set = log(&["GET job", "SET job 1 EX 9", "GET job", "DEL job"].repeat(3));
    for (log, start) in [(set_nx, "No verdict: the log cannot tell the clients apart"), (get_then_set, "")] {
        let result = locklab_with(&["audit", "-"], &[], log.as_bytes());
        let error = result.stderr.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(result.code == Some(2) && result.stdout.starts_with(start), "{}{error}", result.stdout);
        assert!(error.contains("cannot tell the clients of a Unix socket apart"), "{error}");
    }
}

/// Returns the log of the guide's example in which no lease expires.
fn sound_log() -> String {
    fs::read_to_string(workspace().join("docs/examples/monitor-ttl-10s.txt")).unwrap()
}

/// Returns a line that can follow [`sound_log`].
fn later(second: u32, command: &str) -> String {
    format!("17985962{second:02}.000000 [0 127.0.0.1:1] \"{}\"\n", command.replace(' ', "\" \""))
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn unreadable_lines_make_the_audit_incomplete_in_every_format() {
    let dir = tempfile::tempdir().unwrap();
    let files = ["r.txt", "r.md", "r.html", "r.json"].map(|name| dir.path().join(name).display().to_string());
    let mut arguments = vec!["audit", "cli/tests/it/command/inputs/unreadable-lines.txt"];
    arguments.extend(files.iter().flat_map(|file| ["-o", file]));
    assert_eq!(locklab(&arguments).code, Some(3));
    let [documents @ .., json] = files.map(|file| fs::read_to_string(file).unwrap());
    for document in documents {
        assert!(document.contains("Incomplete: no defect seen") && document.contains("from line 13"), "{document}");
    }
    assert_eq!(json.parse::<Value>().unwrap()["verdict"], "incomplete");
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn whatever_can_hide_a_defect_gives_exit_code_3() {
    let (log, held) = (sound_log(), later(0, "SET order:9 9f86d0819f86d081 NX PX 10000"));
    for (addition, reason) in [
        ("1798596200.000000 [0 127.0.0.1:1] \"SET\" \"ord".to_owned(), "could not be read"),
        (later(0, "PING").replace('\n', " ") + &held, "could not be read"),
        (later(0, &format!("SET {} 1 NX EX 9", "k".repeat(2_000))), "were not followed"),
        (held.clone() + &later(1, "SWAPDB 0 1"), "were forgotten"),
        (held.clone() + &later(30, "PING"), "stopped working"),
    ] {
        let result = locklab_with(&["audit", "-"], &[], (log.clone() + &addition).as_bytes());
        let text = result.stdout;
        assert!(result.code == Some(3) && text.starts_with("Incomplete") && text.contains(reason), "{reason}: {text}");
    }
    let lock = later(0, "SET job 9f86d0819f86d081 NX PX 10000");
    let filtered = lock.clone() + &later(1, "DEL job") + &later(2, "EVALSHA 6fbe84d1 1 other");
    for (log, options, reason) in [
        (lock, &["--key", "job"][..], "Not fully examined"),
        (filtered, &["--accept", "no-owner-check"], "`[0 lua]` lines of its scripts"),
    ] {
        let result = locklab_with(&[&["audit", "-"], options].concat(), &[], log.as_bytes());
        assert!(result.code == Some(3) && result.stdout.contains(reason), "{reason}: {}", result.stdout);
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_defect_outranks_unreadable_lines_and_harmless_lines_do_not_count() {
    let damaged = fs::read_to_string(workspace().join(LOG)).unwrap() + "damaged\n";
    let pasted = format!(
        "$ redis-cli monitor\nWarning: Using a password with '-a'\n\n# staging\r\n+OK\n{}  \n^C\n",
        sound_log()
    );
    for (log, code, verdict, reasons) in [(damaged, 1, "defects", 1), (pasted, 0, "no-defect", 0)] {
        let result = locklab_with(&["audit", "-", "--format", "json"], &[], log.as_bytes());
        let report: Value = result.stdout.parse().expect(&result.stderr);
        assert_eq!((result.code, report["verdict"].as_str()), (Some(code), Some(verdict)));
        assert_eq!(report["incomplete"].as_array().unwrap().len(), reasons, "{}", report["incomplete"]);
    }
}

#[test]
fn input_without_a_lock_is_an_error() {
    let stuck = br#"1700000000.000000 [0 10.0.0.1:1] "SET" "job" "1" "NX" "EX" "30""#;
    for (input, expected) in [(&b"\xff\x00 binary"[..], "redis-cli MONITOR"), (stuck, "--key")] {
        let result = locklab_with(&["audit", "-"], &[], input);
        assert!(result.code == Some(2) && result.stderr.contains(expected), "{}", result.stderr);
    }
    let result = locklab_with(&["audit", "-", "--key", "jo?"], &[], stuck);
    assert!(result.stdout.contains("still held: 1") && result.stdout.contains("no release"), "{}", result.stdout);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_report_shows_every_finding_of_many_families_and_ends_with_what_happened() {
    let names = ["order", "stock", "invoice", "payment", "report", "export", "import", "mail", "refund", "coupon"];
    let mut log = String::new();
    for (index, name) in names.iter().enumerate() {
        let start = 1_700_000_000 + 10 * index;
        log += &format!("{start}.000000 [0 10.0.0.1:1] \"SET\" \"{name}\" \"9f86d081\" \"NX\" \"EX\" \"1\"\n");
        log += &format!("{}.000000 [0 10.0.0.2:1] \"SET\" \"{name}\" \"60303ae2\" \"NX\" \"EX\" \"1\"\n", start + 2);
        log += &format!("{}.500000 [0 10.0.0.1:1] \"DEL\" \"{name}\"\n", start + 2);
    }
    let report = locklab_with(&["audit", "-"], &[], log.as_bytes()).stdout;
    assert!(report.matches("[no-owner-check").count() == names.len(), "{report}");
    assert!(report.lines().next().unwrap_or_default().contains("lock families: 10"), "{report}");
}
