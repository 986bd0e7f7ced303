//! The next command of a built-in scenario shows the fix that its report names.

use locklab_core::api::{self, RunSpec, ScenarioSource};
use locklab_core::catalog::MAIN_SCENARIOS;
use serde_json::Value;

use super::{command, locklab, locklab_with};

/// Returns the command that `locklab run` suggests.
fn next_command(args: &[&str]) -> String {
    let report = locklab(&[&["run"], args].concat()).stdout;
    report.lines().find_map(|line| line.strip_prefix("Next: ")).unwrap_or_else(|| panic!("{report}")).to_owned()
}

fn first_run(report: &[u8]) -> Value {
    serde_json::from_slice::<Value>(report).expect("a report")["runs"][0].take()
}

/// Executes the commands of a line in an empty folder, and returns the last one's run.
fn follow(line: &str) -> Value {
    let folder = tempfile::tempdir().unwrap();
    let execute = |text: &str, flags: &[&str]| {
        let words = Vec::from_iter(text.split(' ').skip(1).chain(flags.iter().copied()));
        command(&words).current_dir(folder.path()).output().unwrap().stdout
    };
    let mut commands = Vec::from_iter(line.split("; "));
    let last = commands.pop().unwrap();
    for earlier in commands {
        execute(earlier, &[]);
    }
    first_run(&execute(last, &["--format", "json"]))
}

/// Asserts that the next command ends as the scenario `fixed` does.
fn assert_shows(args: &[&str], fixed: &str) {
    let next = next_command(args);
    assert!(next.starts_with("locklab run "), "{args:?}: {next}");
    let wanted = first_run(locklab_with(&["run", "-", "--format", "json"], &[], fixed.as_bytes()).stdout.as_bytes());
    let shown = follow(&next);
    for field in ["verdict", "metrics"] {
        assert!(!wanted[field].is_null(), "{wanted}");
        assert_eq!(shown[field], wanted[field], "{next}");
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_next_command_of_a_main_scenario_shows_its_fix() {
    let mut fixes = 0;
    for name in MAIN_SCENARIOS {
        let result = api::run(&RunSpec::new(ScenarioSource::built_in(name).unwrap())).unwrap();
        match result.checked().unwrap().fix.get().and_then(|fix| fix.scenario.as_deref()) {
            Some(fixed) => {
                assert_shows(&[name], fixed);
                fixes += 1;
            }
            None => assert_eq!(next_command(&[name]), format!("locklab review {name}")),
        }
    }
    assert!(fixes > MAIN_SCENARIOS.len() / 2, "{fixes}");
}

#[test]
fn the_next_command_keeps_the_lock_the_values_and_the_seed() {
    for flags in [["--lock", "etcd"], ["--set", "ttl=5s"], ["--seed", "7"]] {
        let args = [&["expiry/gc-pause"][..], &flags].concat();
        assert_shows(&args, &locklab(&[&["run"][..], &args, &["--fix"]].concat()).stdout);
    }
}

#[test]
fn a_release_script_passes_the_race_between_get_and_del() {
    let report = locklab(&["run", "release/get-then-del", "--lock", "v4"]).stdout;
    assert!(report.starts_with("No damage"), "{report}");
}
