use locklab_core::api::Error;
use locklab_core::i18n::Language;
use locklab_core::replay::Override;
use locklab_core::scenario::{Scenario, library, set};
use locklab_core::time::Span;
use locklab_web::{Action, Edit, Item, LoadedRun, ParameterValue, RunSource, State, View};

use crate::{render, with_run};

fn violation_count(state: &State) -> usize {
    state.loaded.run().expect("the lock is applicable").report.violated().count()
}

fn is_built_in(state: &State) -> bool {
    state.loaded.source.spec().is_some_and(|spec| spec.scenario.is_built_in())
}

fn edited(state: &State, from: &str, to: &str) -> State {
    let text = state.draft.as_ref().map_or(&state.loaded.text, |draft| &draft.text);
    assert!(text.contains(from), "{from}");
    state.apply(Action::EditText(text.replace(from, to)))
}

#[test]
fn durations_are_adjustable() {
    let state = with_run("expiry/gc-pause", "token-lua");
    let parameters = state.loaded.parameters();
    let keys: Vec<&str> = parameters.iter().map(|parameter| &*parameter.key).collect();
    assert_eq!(keys, ["ttl", "fault.1.for", "A.work", "B.work", "B.starts", "network.latency"]);
    let pause = &parameters[1];
    let fifteen = ParameterValue::Span(Span::from_secs(15));
    assert_eq!((pause.value, pause.stops[pause.position()]), (fifteen, fifteen));
    // A pause that ends within the lease causes no violation.
    let shorter = pause
        .stops
        .iter()
        .position(|stop| *stop == ParameterValue::Span(Span::from_secs(5)))
        .expect("5 s is a slider stop");
    let state = state.apply(Action::Override(pause.override_at(shorter)));
    assert_eq!((violation_count(&state), state.error.clone()), (0, None));
    assert_eq!(state.loaded.parameters()[1].value, ParameterValue::Span(Span::from_secs(5)));
    assert!(state.loaded.is_changed() && render(state.clone()).contains("class=\"restore\""));
    let state = state.apply(Action::Reset);
    assert!(!state.loaded.is_changed() && violation_count(&state) == 4);
}

#[test]
fn typed_values_are_applied_or_rejected() {
    let state = with_run("expiry/gc-pause", "token-lua");
    let pause = &state.loaded.parameters()[1];
    let exact = state.apply(Action::Override(pause.override_with(" 8.0015s ")));
    assert_eq!(exact.loaded.parameters()[1].value, ParameterValue::Span(Span(8_001_500)));
    assert!(render(exact).contains("value=\"8.0015s\""));
    let invalid = state.apply(Action::Override(pause.override_with("soon")));
    assert!(invalid.error.is_some() && invalid.loaded == state.loaded);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn clocks_lag_and_node_count_are_adjustable() {
    let keys_of = |scenario| -> Vec<String> {
        with_default_lock(scenario).loaded.parameters().into_iter().map(|parameter| parameter.key).collect()
    };
    let all: Vec<String> = library::all().iter().flat_map(|scenario| keys_of(scenario.name)).collect();
    for expected in ["servers.lag", "servers.nodes", "clocks.B", "fault.1.step", "network.latency"] {
        assert!(all.iter().any(|key| key == expected), "{expected}: {all:?}");
    }
}

/// Selects a built-in scenario with its default lock.
fn with_default_lock(scenario: &'static str) -> State {
    State::new(locklab_core::i18n::Language::English).apply(Action::SelectScenario(scenario))
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn every_slider_stays_in_its_valid_range() {
    for scenario in library::all() {
        let source = RunSource::built_in(scenario.name).expect("built-in scenario");
        let loaded = LoadedRun::new(&source).expect("valid scenario");
        for parameter in loaded.parameters() {
            // Valid values form a range, so the ends matter most. Parsing every stop takes too long.
            let last = parameter.stops.len() - 1;
            for position in [0, last / 4, last] {
                let Override { key, value } = parameter.override_at(position);
                let text = set(scenario.text, &format!("{key}={value}")).expect("valid key");
                let parsed = Scenario::parse(scenario.name, &text);
                assert!(parsed.is_ok(), "{} {:?} {parsed:?}", scenario.name, parameter.override_at(position));
            }
        }
    }
}

#[test]
fn editing_the_text_reruns_the_scenario() {
    let state = edited(&with_run("expiry/gc-pause", "token-lua"), "for   = \"15s\"", "for   = \"3s\"");
    assert_eq!((violation_count(&state), state.error.clone()), (0, None));
    assert!(!is_built_in(&state) && state.loaded.source.name() == "expiry/gc-pause");
    // Reverting the text selects the built-in scenario again.
    let state = edited(&state, "for   = \"3s\"", "for   = \"15s\"");
    assert!(is_built_in(&state) && violation_count(&state) == 4);
}

#[test]
fn a_pasted_scenario_gets_a_new_name() {
    let state = with_run("expiry/gc-pause", "token-lua");
    let name = |state: &State| state.loaded.source.name().to_owned();
    let renamed = edited(&state, "GC pause longer than the lease", "Our lock");
    assert_eq!(name(&renamed), "scenario");
    let text = "title = \"Ours\"\nquestion = \"Is it right?\"\ntakeaway = \"We shall see.\"\n[servers]\nredis = \"single\"\n\
                [lock]\nkind = \"token-lua\"\nttl = \"2s\"\n[[client]]\nname = \"A\"\nwork = \"3s\"\n\
                [expect.token-lua]\nevents = [\"A.finished\"]\n";
    let pasted = state.apply(Action::EditText(text.to_owned()));
    assert_eq!((name(&pasted), pasted.error.clone()), ("scenario".to_owned(), None));
    let back = pasted.apply(Action::EditText(state.loaded.text.clone()));
    assert_eq!(name(&back), "expiry/gc-pause", "built-in scenarios are recognized by their text");
    assert!(!render(pasted).contains("changes-banner"));
}

#[test]
fn an_error_marks_its_line_and_keeps_the_last_valid_run() {
    let state = with_run("expiry/gc-pause", "token-lua");
    let invalid = edited(&state, "pause = \"A\"", "pasue = \"A\"");
    assert_eq!(invalid.loaded, state.loaded);
    let draft = invalid.draft.as_ref().expect("a draft");
    let Some(Error::File(errors)) = &draft.error else { panic!("{draft:?}") };
    let line = 1 + draft.text.lines().position(|line| line.contains("pasue")).expect("the draft contains the typo");
    assert_eq!(errors.diagnostics[0].line, line);
    let html = render(invalid.clone());
    assert!(html.contains(&format!("<li class=\"has-error\">{line}</li>")), "the line is marked");
    let fixed = edited(&invalid, "pasue", "pause");
    assert_eq!((&fixed.loaded, fixed.draft.and_then(|draft| draft.error)), (&state.loaded, None));
}

#[test]
fn defining_a_lock_in_the_editor_selects_it() {
    let definition = "kind = \"mine\"\ndefinition = '''\nacquire:\n    SETNX {key} {token} -> 1: next, 0: retry\nrelease:\n    DEL {key}\n'''";
    let text =
        library::find("expiry/gc-pause").expect("built-in scenario").text.replace("kind = \"token-lua\"", definition);
    let state = with_run("expiry/gc-pause", "token-lua")
        .apply(Action::EditText(text.replace("[expect.token-lua]", "[expect.mine]")));
    assert_eq!(state.draft.as_ref().and_then(|draft| draft.error.clone()), None);
    assert_eq!(state.loaded.lock, "mine");
    assert!(crate::text_of(&render(state)).contains("SETNX {key} {token}"));
}

#[test]
fn a_modified_run_lists_its_changes() {
    let original = with_run("expiry/gc-pause", "token-lua");
    assert_eq!(original.loaded.changes, None);
    let changes = |state: &State| state.loaded.changes.clone().expect("the scenario is modified");
    let change = |key: &str, value: &str| Action::Override(Override { key: key.to_owned(), value: value.to_owned() });
    let overridden = original.apply(change("A.work", "7s")).apply(change("ttl", "20s"));
    assert_eq!(changes(&overridden).english(), "Changed: lease: 20 s, A's work: 7 s");
    let crash = original.apply(change("fault", r#"[{ crash = "A", at = "1s" }]"#));
    assert_eq!(changes(&crash).english(), "Changed: A's crash, at 1 s, without A's pause");
    let without_pause = original.apply(Action::Edit(Edit::Remove(Item::Fault(0))));
    assert_eq!(changes(&without_pause).english(), "Changed: without A's pause");
    assert_eq!(changes(&without_pause).chinese(), "已修改：去掉 A 的暂停");
    // A link shows the changes in both the full and the embedded view.
    let opened =
        State::new(Language::Chinese).apply(Action::Navigate(without_pause.permalink().expect("the run has a route")));
    for view in [View::Run, View::Embed] {
        assert!(render(State { view, ..opened.clone() }).contains("已修改：去掉 A 的暂停"));
    }
    let moved = edited(&original, "for   = \"15s\"", "for   = \"3s\"");
    assert_eq!(changes(&moved).english(), "Changed: A's pause: 3 s");
    assert_eq!(opened.apply(Action::Reset).loaded.changes, None);
}

#[test]
fn an_invalid_draft_is_never_lost() {
    let state = with_run("expiry/gc-pause", "token-lua");
    let invalid = edited(&state, "pause = \"A\"", "pasue = \"A\"");
    let draft = invalid.draft.clone();
    // The draft survives a visit to another view.
    let away = invalid.apply(Action::Navigate("compare".into()));
    let back = away.apply(Action::Navigate(away.run_route().expect("the run has a route")));
    assert_eq!((back.view, &back.draft), (View::Run, &draft));
    // Other edits are rejected with an error.
    let overridden = Action::Override(Override { key: "ttl".into(), value: "20s".into() });
    for action in [overridden, Action::Edit(Edit::Remove(Item::Fault(0)))] {
        let rejected = invalid.apply(action);
        assert!(rejected.error.is_some() && rejected.loaded == state.loaded && rejected.draft == draft);
    }
    // Replacing the draft can be undone.
    assert!(render(invalid.clone()).contains("class=\"restore\""));
    for action in [Action::Reset, Action::SelectScenario("basics/contended")] {
        let replaced = invalid.apply(action);
        assert_eq!(replaced.invalid_draft(), None);
        let undone = replaced.apply(Action::Undo);
        assert_eq!((&undone.draft, &undone.loaded), (&draft, &state.loaded));
        assert_eq!(undone.apply(Action::Redo).invalid_draft(), None);
    }
}

#[test]
fn a_work_slider_changes_only_the_longest_step() {
    let steps = Override { key: "A.steps".into(), value: "['lock', '1s', 'read', '2s', 'write', 'unlock']".into() };
    let state = with_run("expiry/gc-pause", "token-lua").apply(Action::Override(steps));
    let work = state.loaded.parameters().into_iter().find(|parameter| parameter.key == "A.steps").expect("a slider");
    assert_eq!(work.value, ParameterValue::Span(Span::from_secs(2)));
    assert_eq!(work.override_with("5s").value, r#"["lock", "1s", "read", "5s", "write", "unlock"]"#);
    assert!(state.apply(Action::Override(work.override_with("soon"))).error.is_some());
}

#[test]
fn a_missing_unit_gets_a_hint() {
    let state = with_run("expiry/gc-pause", "token-lua");
    let rejected = state.apply(Action::Override(state.loaded.parameters()[0].override_with("7.2")));
    let Some(Error::Invalid { hint: Some(hint), .. }) = &rejected.error else { panic!("{:?}", rejected.error) };
    assert_eq!(
        (hint.english(), hint.chinese()),
        ("add a unit: us, ms, s, m, h or d", "请加上单位：us、ms、s、m、h 或 d")
    );
    let nodes = Action::Override(Override { key: "servers.nodes".into(), value: "3".into() });
    assert_eq!(with_default_lock("redlock/uncontended").apply(nodes).error, None);
}

#[test]
fn a_fault_after_a_partition_from_several_nodes_is_editable() {
    let state = with_default_lock("redlock/clock-jump-on-one-node");
    let parameters = state.loaded.parameters();
    assert_eq!((&*parameters[2].key, parameters[2].value), ("fault.2.step", ParameterValue::Offset(8_100_000)));
    assert_eq!(parameters[3].name.english(), "A's work");
    for action in [
        Action::Override(parameters[2].override_with("+500ms")),
        Action::Override(parameters[3].override_with("1.5s")),
        Action::Edit(Edit::Remove(Item::Fault(2))),
    ] {
        assert_eq!(violation_count(&state.apply(action.clone())), 0, "{action:?}");
    }
}

#[test]
fn the_route_keeps_an_unfinished_edit() {
    let state = State::new(Language::English).apply(Action::EditText("[[fault]]\npause = \"&A".into()));
    let (route, elsewhere) =
        (state.route().expect("a run has a route"), state.apply(Action::Navigate("lessons/no-lock".into())));
    for from in [State::new(Language::English), elsewhere] {
        assert_eq!(
            from.apply(Action::Navigate(route.clone())).invalid_draft(),
            Some(state.draft.as_ref().expect("a draft"))
        );
    }
}
