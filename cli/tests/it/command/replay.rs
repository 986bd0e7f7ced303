//! Tests of `locklab replay`.

use super::{GC_PAUSE, Said, address, locklab, locklab_with};

/// Returns the report without its headline, which depends on the expectation.
fn told(result: &Said) -> String {
    result.out.lines().skip(1).collect::<Vec<_>>().join("\n")
}

#[test]
fn replay_reproduces_the_run() {
    for more in [&["--seed", "42"][..], &["--set", "ttl=12s", "--set", "B.starts=3s"]] {
        let run = locklab(&[&["run", GC_PAUSE, "--lock", "fenced"], more].concat());
        let replayed = locklab(&["replay", &address(&run)]);
        assert_eq!((replayed.code, replayed.err.as_str()), (Some(0), ""));
        assert_eq!(told(&replayed), told(&run));
    }
}

#[test]
fn replay_code_embeds_a_custom_scenario() {
    let text = std::fs::read_to_string(super::workspace().join(GC_PAUSE)).unwrap().replace("2s", "2500ms");
    let run = locklab_with(&["run", "-", "--lock", "fenced", "--set", "ttl=11s"], &[], text.as_bytes());
    let replayed = locklab(&["replay", &address(&run)]);
    assert_eq!((replayed.code, replayed.err.as_str()), (Some(0), ""));
    assert_eq!(told(&replayed), told(&run));
}

#[test]
fn diverging_replay_is_reported_with_a_note() {
    use locklab_core::replay::{Address, Check};
    let run = locklab(&["run", GC_PAUSE, "--lock", "fenced"]);
    let mut other: Address = address(&run).parse().unwrap();
    other.check = Check::of("another history");
    let replayed = locklab(&["replay", &other.to_string()]);
    assert_eq!(replayed.code, Some(0));
    assert!(replayed.err.starts_with("note: the replay differs from the original run"), "{}", replayed.err);
    assert_eq!(told(&replayed), told(&run));
}
//@ told report_body, more extra_args, other tampered
