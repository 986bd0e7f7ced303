//! No command replaces a file that the user wrote.

use std::fs;

use super::{GC_PAUSE, locklab, replay_code, workspace};

fn read(path: &str) -> String {
    fs::read_to_string(workspace().join(path)).unwrap()
}

#[test]
fn no_command_replaces_an_input_whatever_its_name() {
    let code = replay_code(&locklab(&["run", GC_PAUSE, "--lock", "fenced", "-v"]));
    let dir = tempfile::tempdir().unwrap();
    for (name, text) in [
        ("scenario.toml", "title = \"Unfinished".to_owned()),
        ("OURS.LOCK", "# Unfinished".to_owned()),
        ("adapter.py", "import redis".to_owned()),
        ("scenario", read(GC_PAUSE)),
        ("lock.txt", read("docs/examples/our-lock.lock")),
        ("monitor.log", read("core/tests/it/data/monitor/node-redlock.txt")),
    ] {
        let file = dir.path().join(name);
        fs::write(&file, &text).unwrap();
        for command in [
            &["replay", &code, "-o"][..],
            &["run", "v4", "--format", "json", "-o"],
            &["compare", "v4", "--faults", "pause", "--shard", "1/2", "-o"],
            &["explore", "v3", "--shard", "1/2", "-o"],
            &["review", "v3", "--fix"],
            &["init", "scenario"],
        ] {
            let result = locklab(&[command, &[file.to_str().unwrap()]].concat());
            assert!(result.code == Some(2) && result.stderr.contains(name), "{command:?} {name}: {}", result.stderr);
            assert_eq!(fs::read_to_string(&file).unwrap(), text, "{command:?} {name}");
        }
    }
}

#[test]
fn a_report_is_replaced_even_if_it_quotes_an_input() {
    let dir = tempfile::tempdir().unwrap();
    for (name, old) in [
        ("design.md", format!("# Review\n\n```toml\n{}```\n", read(GC_PAUSE))),
        ("lock.txt", format!("1 defect\n\n{}", read("docs/examples/our-lock.lock"))),
        ("run.jsonl", "{\"version\":1}\n".to_owned()),
    ] {
        let file = dir.path().join(name);
        fs::write(&file, &old).unwrap();
        let result = locklab(&["run", GC_PAUSE, "--lock", "fenced", "-o", file.to_str().unwrap()]);
        assert_eq!(result.code, Some(0), "{}", result.stderr);
        assert_ne!(fs::read_to_string(&file).unwrap(), old);
    }
}
