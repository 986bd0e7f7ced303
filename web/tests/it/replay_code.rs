use locklab_core::api::{Error, RunSpec};
use locklab_core::i18n::Language;
use locklab_core::replay::Override;
use locklab_core::scenario::library;
use locklab_web::{Action, LoadedRun, RunSource, State};

use crate::with_run;

fn replay_code(state: &State) -> String {
    state.loaded.replay_code().expect("the lock is applicable")
}

fn overrides(state: &State) -> &[Override] {
    &state.loaded.source.spec().expect("the run is simulated").overrides
}

#[test]
fn a_replay_code_reopens_its_run() {
    let shown = with_run("expiry/gc-pause", "fenced");
    let opened = State::new(Language::Chinese).apply(Action::Navigate(replay_code(&shown)));
    assert_eq!(opened.error, None);
    assert_eq!((replay_code(&opened), &*opened.loaded.lock), (replay_code(&shown), "fenced"));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn every_built_in_spec_round_trips() {
    for scenario in library::all() {
        let source = RunSource::built_in(scenario.name).expect("built-in scenario");
        let loaded = LoadedRun::new(&source).expect("valid scenario");
        let run = loaded.run().expect("the lock is applicable");
        let replay_code = run.replay_code.as_deref().expect("the lock is applicable");
        let (opened, checksum, warning) = RunSource::from_replay_code(replay_code).expect("valid replay code");
        let spec = loaded.source.spec().expect("the run is simulated");
        let choices = spec.resolve_choices(&spec.load().expect("valid spec").0);
        assert_eq!(opened.spec(), Some(&RunSpec { choices: Some(choices), ..spec.clone() }));
        assert_eq!((Some(checksum), warning), (run.checksum, None));
    }
}

#[test]
fn replay_codes_include_overrides() {
    let change = |key: &str, value: &str| Action::Override(Override { key: key.into(), value: value.into() });
    let state = with_run("expiry/gc-pause", "token-lua").apply(change("ttl", "20s")).apply(change("ttl", "30s"));
    assert_eq!(overrides(&state).len(), 1, "a later override replaces an earlier one");
    assert_eq!(
        state.loaded.run().expect("the lock is applicable").report.violated().count(),
        0,
        "a 30 s lease outlasts the pause"
    );
    let opened = State::new(Language::English).apply(Action::Navigate(replay_code(&state)));
    assert_eq!(
        opened.loaded.run().expect("the lock is applicable").digest,
        state.loaded.run().expect("the lock is applicable").digest
    );
    let restored = opened.apply(Action::Reset);
    assert!(
        overrides(&restored).is_empty()
            && restored.loaded.run().expect("the lock is applicable").report.violated().count() > 0
    );
}

#[test]
fn overrides_are_validated_only_for_the_selected_lock() {
    let change = Override { key: "ttl".into(), value: "1500ms".into() };
    let scenario = "crash/between-setnx-and-expire";
    let loaded = with_run(scenario, "token-lua").apply(Action::Override(change.clone()));
    assert_eq!(loaded.error, None, "the whole-second limit of set-nx-ex does not apply to token-lua");
    let opened = State::new(Language::English).apply(Action::Navigate(replay_code(&loaded)));
    assert_eq!((opened.error.clone(), overrides(&opened).to_vec()), (None, vec![change.clone()]));
    assert!(with_run(scenario, "set-nx-ex").apply(Action::Override(change)).error.is_some());
}

#[test]
fn invalid_overrides_are_rejected() {
    let state = with_run("expiry/gc-pause", "token-lua");
    for (key, value) in [("ttl", "0s"), ("tll", "5s"), ("A.work", "soon"), ("fault.9.for", "1s")] {
        let after = state.apply(Action::Override(Override { key: key.into(), value: value.into() }));
        assert!(after.error.is_some(), "{key}");
        assert_eq!(after.loaded, state.loaded, "{key}");
    }
}

#[test]
fn replay_codes_embed_custom_scenarios() {
    let text = library::find("expiry/gc-pause").expect("built-in scenario").text.replace("15s", "16s");
    let source = RunSource::from_text("mine", &text);
    let loaded = LoadedRun::new(&source).expect("valid scenario");
    let replay_code = loaded.replay_code().expect("the lock is applicable");
    let opened = State::new(Language::Chinese).apply(Action::Navigate(replay_code));
    assert_eq!(opened.error, None);
    assert_eq!(opened.loaded.text, loaded.text);
}

#[test]
fn an_invalid_replay_code_keeps_the_current_run() {
    let state = with_run("expiry/gc-pause", "fenced");
    let mut truncated = replay_code(&state);
    truncated.truncate(truncated.len() - 3);
    for text in ["", "nonsense", "L1-", "L9-AAAA", "<script>alert(1)</script>", &truncated, &"L1-A".repeat(100_000)] {
        let after = state.apply(Action::Navigate(text.to_owned()));
        assert!(matches!(after.error, Some(Error::Invalid { .. })), "{text:.20}");
        assert_eq!(after.loaded, state.loaded);
    }
}
