//! Tests of `locklab replay`.

use super::{CommandOutput, GC_PAUSE, locklab, locklab_with, replay_code};

/// Returns the report without its headline, which depends on the expectation, and the command that needs the file.
fn report_body(result: &CommandOutput) -> String {
    result.stdout.lines().skip(1).filter(|line| !line.starts_with("Next: ")).collect::<Vec<_>>().join("\n")
}

#[test]
fn replay_reproduces_the_run() {
    for extra_args in [&["--seed", "42"][..], &["--set", "ttl=12s", "--set", "B.starts=3s"]] {
        let args = [&["run", GC_PAUSE, "--lock", "fenced"], extra_args].concat();
        let run = locklab(&[&args[..], &["-v"]].concat());
        let replayed = locklab(&["replay", &replay_code(&run), "-v"]);
        assert_eq!((replayed.code, replayed.stderr.as_str()), (run.code, ""));
        assert_eq!(report_body(&replayed), report_body(&run).trim_end());
    }
}

#[test]
fn replay_code_embeds_a_custom_scenario() {
    let text = std::fs::read_to_string(super::workspace().join(GC_PAUSE)).unwrap().replace("2s", "2500ms");
    let run = locklab_with(&["run", "-", "--lock", "fenced", "--set", "ttl=11s", "-v"], &[], text.as_bytes());
    let replayed = locklab(&["replay", &replay_code(&run), "-v"]);
    assert_eq!((replayed.code, replayed.stderr.as_str()), (Some(0), ""));
    // Only the run knows the file, and so can offer to review it.
    assert_eq!(replayed.stdout, run.stdout.split_once("\nTested: only").unwrap().0);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_code_in_a_report_has_neither_the_comments_nor_the_folder() {
    use locklab_core::replay::ReplayCode;
    let folder = tempfile::Builder::new().prefix("secret").tempdir().unwrap();
    let text = std::fs::read_to_string(super::workspace().join("docs/examples/our-lock.toml")).unwrap();
    let text = text.replace("release:", "# secret\nrelease:  # secret").replace("nil: retry", "nil: retry # secret");
    let file = folder.path().join("ours.toml");
    std::fs::write(&file, format!("# secret\nseed = 1 # secret\n{text}")).unwrap();
    for command in ["run", "review", "explore"] {
        let report = locklab(&[command, file.to_str().unwrap(), "--format", "json"]).stdout;
        let codes: Vec<&str> = report.split('"').filter(|text| text.starts_with("L1-")).collect();
        for code in &codes {
            let contents = format!("{:?}", code.parse::<ReplayCode>().unwrap());
            assert!(!contents.contains("secret"), "{command}: {contents}");
        }
        assert_eq!(locklab(&["replay", codes[0]]).stderr, "", "{command}");
    }
}

#[test]
fn diverging_replay_is_reported_with_a_note() {
    use locklab_core::replay::{Checksum, ReplayCode};
    let run = locklab(&["run", GC_PAUSE, "--lock", "fenced"]);
    let mut tampered: ReplayCode = replay_code(&locklab(&["run", GC_PAUSE, "--lock", "fenced", "-v"])).parse().unwrap();
    tampered.checksum = Checksum::new("another history");
    let replayed = locklab(&["replay", &tampered.to_string()]);
    assert_eq!(replayed.code, Some(0));
    assert!(replayed.stderr.starts_with("note: the replay differs from the original run"), "{}", replayed.stderr);
    assert_eq!(report_body(&replayed), report_body(&run));
}

#[test]
fn a_saved_scenario_comes_with_the_lock_and_the_seed_of_its_run() {
    let code = super::replay_code(&locklab(&["run", "gc-pause", "--lock", "etcd", "--seed", "7", "-v"]));
    let folder = tempfile::tempdir().unwrap();
    let output = super::command(&["replay", &code, "-o", "saved.toml"]).current_dir(&folder).output().unwrap();
    let notes = String::from_utf8(output.stderr).unwrap();
    assert!(notes.contains("run saved.toml --lock etcd --seed 7"), "{notes}");
}
