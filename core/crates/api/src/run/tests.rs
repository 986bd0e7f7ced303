//! Tests of the run API.

use super::*;
use crate::replay::{Checksum, ChoiceSpec, ReplayCode, ScenarioRef};

fn spec(name: &str) -> RunSpec {
    RunSpec::new(ScenarioSource::built_in(name).unwrap())
}

fn replay(code: &ReplayCode) -> (RunResult, Option<ReplayWarning>) {
    let (spec, warning) =
        RunSpec::from_replay_code::<Error>(code, |_| unreachable!("the scenario is built in")).unwrap();
    (run(&spec).unwrap(), warning)
}

#[test]
fn spec_and_result_round_trip_through_json() {
    let spec = spec("expiry/gc-pause");
    let original = (run(&spec).unwrap(), spec);
    let json = serde_json::to_string(&original).unwrap();
    assert_eq!(serde_json::from_str::<(RunResult, RunSpec)>(&json).unwrap(), original);
}

#[test]
fn replay_code_reproduces_overrides_and_seed() {
    let overrides = parse_overrides(&["ttl = 5s".into()]).unwrap();
    let result = run(&RunSpec { overrides, choices: Some(ChoiceSpec::Seed(7)), ..spec("expiry/gc-pause") }).unwrap();
    assert_eq!(result.as_expected(), None, "overrides disable the expectation");
    assert_eq!(replay(result.replay_code().unwrap()), (result, None));
}

#[test]
fn replay_warns_about_a_changed_scenario_or_history() {
    let mut code = run(&spec("expiry/gc-pause")).unwrap().replay_code().unwrap().clone();
    code.scenario = ScenarioRef::built_in("expiry/gc-pause", "an older version");
    code.checksum = Checksum::new("another history");
    let (result, warning) = replay(&code);
    assert_eq!(warning, Some(ReplayWarning::ScenarioChanged("expiry/gc-pause".into())));
    assert_eq!(result.verify_replay(&code), Some(ReplayWarning::HistoryChanged));
}

#[test]
fn a_forged_replay_code_shows_nothing_of_the_file_that_it_names() {
    let mut code = run(&spec("expiry/gc-pause")).unwrap().replay_code().unwrap().clone();
    code.scenario = ScenarioRef::File { path: "passwords".into(), checksum: Checksum::new("a guess") };
    let error = RunSpec::from_replay_code::<Error>(&code, |path| Ok(ScenarioSource::new(path, "secret"))).unwrap_err();
    assert!(!format!("{error:?}").contains("secret"), "{error:?}");
}
