//! A setting reaches everything that it is meant for, and a default is not shown as a setting.

use locklab_core::api::explore::{ExploreRequest, explore};
use locklab_core::api::{RunSpec, ScenarioSource};
use locklab_core::checker::{Property, RunVerdict, check};
use locklab_core::design_review::{Budget, DesignReport, DesignRequest, review_design};
use locklab_core::scenario::{set, step_names};
use locklab_core::search::Arrivals;
use locklab_core::time::Span;

use crate::support;

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn every_lane_of_a_search_tries_the_stated_slowdown() {
    let source = ScenarioSource::new("lanes", include_str!("../data/literal/lanes-forget-slowdown.toml"));
    let request = ExploreRequest {
        arrivals: Arrivals::Scripted,
        properties: vec![Property::NoLostUpdate],
        ..ExploreRequest::new(RunSpec::new(source))
    };
    assert_eq!(explore(&request).unwrap().run_verdict, RunVerdict::DataCorrupted);
}

#[test]
fn work_reaches_a_client_that_keeps_its_key() {
    let text = set(include_str!("../data/literal/work-flag-skips-a-client.toml"), "work=30s").unwrap();
    let report = check(&support::run(&support::scenario("work", &text), "token-lua").history);
    let overlap = report.verdict(Property::NoOverlap).violations()[0].duration();
    assert_eq!(overlap, Some(Span::from_millis(19_900)));
}

#[test]
fn work_replaces_the_main_duration_of_every_client_that_has_one() {
    for (steps, expected) in [
        ("['5s', 'lock', '2s']", "5s, lock, 30s"),
        ("['lock', '1s', 'write', '2s', 'unlock', '9s']", "lock, 1s, write, 30s, unlock, 9s"),
        ("['9s', 'read', '1s', 'write', '9s']", "9s, read, 30s, write, 9s"),
        ("['2s', 'call']", "30s, call"),
        ("['2s']", "30s"),
        ("'2s'", "30s"),
        ("['atomic']", "atomic"),
    ] {
        let clients = format!("client = [{{ name = 'A', steps = {steps} }}, {{ name = 'B', work = '1s' }}]");
        let text = set(&format!("title = 'T'\nlock = {{ kind = 'token-lua' }}\n{clients}"), "work=30s").unwrap();
        let scenario = support::scenario("work", &text);
        assert_eq!(step_names(&scenario.clients[0], &scenario).join(", "), expected);
    }
}

#[test]
fn wait_reaches_a_client_that_has_its_own() {
    let text = "title = 'T'\nlock = { kind = 'token-lua' }\n\
        client = [{ name = 'A', work = '1s', wait = '5s' }, { name = 'B', work = '1s' }]";
    let waits = |setting| {
        Vec::from_iter(support::scenario("wait", &set(text, setting).unwrap()).clients.iter().map(|it| it.wait))
    };
    assert_eq!(waits("wait=0s"), [Some(Span::ZERO); 2]);
    assert_eq!(waits("wait="), [None; 2]);
    assert_eq!(waits("lock.wait=0s"), [Some(Span::from_secs(5)), Some(Span::ZERO)]);
}

/// The description of a system needs no test, so the review gets no budget.
fn untested_review(text: &str) -> DesignReport {
    let request = DesignRequest::new(RunSpec::new(ScenarioSource::new("defaults", text)));
    review_design(&DesignRequest { budget: Budget { runs: 0, ..Budget::default() }, ..request }).unwrap()
}

fn understood(report: &DesignReport) -> String {
    String::from_iter(report.understood.iter().map(|(_, text)| format!("{}\n", text.english())))
}

#[test]
fn a_default_is_marked_although_another_resource_states_that_key() {
    let text = understood(&untested_review(include_str!("../data/literal/default-shown-as-stated.toml")));
    assert!(text.contains("orders, a balance, in a SQL database, "), "{text}");
    assert!(text.contains("points, a balance, on its own server*, "), "{text}");
}

#[test]
fn a_default_is_marked_although_another_client_states_that_key() {
    let report = untested_review(
        "title = 'T'\nlock = { kind = 'token-lua' }\n\
        resource = [{ name = 'mail', kind = 'job', duplicate = 'wastes-work' }, { name = 'bill', kind = 'job' }]\n\
        client = [\
            { name = 'A', count = 2, cell = 'mail', work = '1s', wait = 'forever', skip_if_done = false },\
            { name = 'B', cell = 'bill', work = '1s' }]",
    );
    let text = understood(&report);
    assert!(text.contains("waits for the lock, does not check whether the job is done; B:"), "{text}");
    assert!(text.contains("waits for the lock*, does not check whether the job is done*\n"), "{text}");
    let assumed = Vec::from_iter(report.relies_on.iter().map(|clause| clause.english()));
    assert!(assumed.contains(&"client B waits for the lock"), "{assumed:?}");
    assert!(assumed.contains(&"a duplicate run does real harm"), "{assumed:?}");
}
