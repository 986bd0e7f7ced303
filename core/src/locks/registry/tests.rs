//! Tests of lock lookup, parameter validation and presets.

use std::collections::BTreeSet;

use super::*;
use crate::locks::{ParamError, TokenForm, Value};
use crate::time::Span;
use crate::wire::NodeId;

#[test]
fn a_lock_answers_to_its_name_its_aliases_and_no_other() {
    for (name, canonical) in [("v1", "setnx-del"), ("V4", "token-lua"), ("token-lua", "token-lua"), ("none", "none")] {
        assert_eq!(&*find(name).expect("the lock is built in").name, canonical);
    }
    let error = find("tokn-lua").expect_err("the name is misspelled");
    assert_eq!(error.nearest, Some("token-lua"));
    assert_eq!(find("something else entirely").expect_err("no lock has this name").nearest, None);
}

#[test]
fn no_name_stands_for_two_locks() {
    let all: Vec<&str> = kinds().iter().flat_map(names).collect();
    assert_eq!(all.iter().collect::<BTreeSet<_>>().len(), all.len());
}

#[test]
fn every_lock_is_explained_in_both_languages() {
    for kind in kinds() {
        for text in [&kind.summary, &kind.explanation] {
            assert!(!text.en.is_empty() && !text.zh.is_empty(), "{}", kind.name);
        }
        assert!(!kind.code.is_empty());
    }
}

#[test]
fn default_parameters_pass_the_locks_own_check() {
    for kind in kinds() {
        let params = kind.default_params("lock".into(), vec![NodeId(0)]);
        assert_eq!(kind.check(&params), Ok(()), "{}", kind.name);
    }
}

#[test]
fn parameters_that_a_lock_cannot_use_are_refused_with_what_it_can() {
    let check = |name: &str, change: &dyn Fn(&mut crate::locks::Params)| {
        let kind = find(name).expect("the lock is built in");
        let mut params = kind.default_params("lock".into(), vec![NodeId(0)]);
        change(&mut params);
        kind.check(&params).map_err(|error: ParamError| error.to_string())
    };
    let extra = |name: &str, value: Value| {
        let name = name.to_owned();
        move |params: &mut crate::locks::Params| drop(params.extra.insert(name.clone(), value.clone()))
    };
    assert_eq!(check("token-lua", &|params| params.ttl = Span::from_millis(1_500)), Ok(()));
    assert_eq!(check("watchdog", &extra("renew_every", Value::Span(Span::from_secs(1)))), Ok(()));
    let errors = [
        check("set-nx-ex", &|params| params.ttl = Span::from_millis(1_500)),
        check("token-lua", &|params| params.ttl = Span::ZERO),
        check("token-lua", &|params| params.ttl = Span(1_001)),
        check("token-lua", &|params| params.retry = Span::ZERO),
        check("token-lua", &extra("renew_every", Value::Number(1))),
        check("wait", &extra("wait_replica", Value::Number(1))),
        check("wait", &extra("wait_replicas", Value::Switch(true))),
    ];
    let errors: Vec<String> = errors.into_iter().map(|result| result.expect_err("the parameter is invalid")).collect();
    expect_test::expect![[r#"
        "ttl" must be whole seconds, because this lock sets its TTL in seconds
        "ttl" must be a duration from 1ms to 2400h
        "ttl" must be whole milliseconds, the finest TTL resolution that servers support
        "retry" must be a duration from 1us to 1h
        lock token-lua has no parameter "renew_every"; it takes no lock-specific parameters
        lock wait has no parameter "wait_replica"; expected one of wait_replicas, wait_timeout
        "wait_replicas" must be an integer"#]]
    .assert_eq(&errors.join("\n"));
}

#[test]
fn a_value_is_read_as_set_writes_it() {
    let wait = find("wait").expect("the lock is built in");
    assert_eq!(wait.parameter("wait_replicas").expect("the parameter exists").parse("2"), Ok(Value::Number(2)));
    assert_eq!(
        wait.parameter("wait_timeout").expect("the parameter exists").parse("1s"),
        Ok(Value::Span(Span::from_secs(1)))
    );
    assert!(wait.parameter("wait_timeout").expect("the parameter exists").parse("1").is_err());
    assert_eq!(wait.defaults.token, TokenForm::Unique);
}

#[test]
fn every_preset_differs_from_the_lock_that_it_stands_on_or_says_that_it_does_not() {
    for preset in LIBRARIES {
        let (kind, base) = (
            find(preset.name).expect("the preset is registered"),
            find(preset.stands_on).expect("its base is registered"),
        );
        assert_eq!(*base.name, *preset.stands_on, "a preset must use the canonical name of its base");
        for difference in preset.differences() {
            let own = |kind: &Kind| kind.parameters.iter().find(|other| other.name == difference.name).cloned();
            assert!(
                own(kind).is_none() || own(kind) != own(base),
                "{} overrides {} with the default of {}",
                preset.name,
                difference.name,
                preset.stands_on
            );
        }
    }
}

#[test]
fn the_code_of_a_preset_names_what_it_sets_and_keeps_its_lines() {
    let (preset, base) =
        (find("redsync").expect("the preset is built in"), find("redlock").expect("the lock is built in"));
    let line = |kind: &Kind, number: usize| kind.code.lines().nth(number).expect("the line exists").to_owned();
    assert_eq!(line(preset, 1), "    redlock defaults, except drift_base = 0ms");
    assert!((0..base.code.lines().count()).all(|number| number == 1 || line(preset, number) == line(base, number)));
}

#[test]
fn the_tokens_of_a_preset_are_those_that_it_names() {
    assert_eq!(find("spring-registry").expect("the preset is built in").defaults.token, TokenForm::PerClient);
    assert!(
        LIBRARIES
            .iter()
            .flat_map(|preset| preset.settings)
            .all(|(name, value)| { *name != "token" || *value == "per-client" })
    );
}
//@ a_lock_answers_to_its_name_its_aliases_and_no_other finds_locks_by_name_or_alias, no_name_stands_for_two_locks names_and_aliases_are_unique, default_parameters_pass_the_locks_own_check default_parameters_are_valid, parameters_that_a_lock_cannot_use_are_refused_with_what_it_can parameter_errors_describe_the_valid_values, a_value_is_read_as_set_writes_it parses_command_line_values, every_preset_differs_from_the_lock_that_it_stands_on_or_says_that_it_does_not presets_have_no_redundant_overrides, the_code_of_a_preset_names_what_it_sets_and_keeps_its_lines preset_pseudocode_lists_overrides_and_preserves_line_numbers, the_tokens_of_a_preset_are_those_that_it_names presets_only_override_the_token_format_with_per_client, own parameter, change configure, kind spec
