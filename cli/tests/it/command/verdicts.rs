//! A run's label, JSON value and exit code agree, and its sentences agree with its history.

use locklab_core::api::{self, RunSpec, ScenarioSource};
use locklab_core::history::choices::{ChoiceKind, Choices};
use locklab_core::history::{ClientEvent, EventKind, FaultEvent, GrantEnd, GrantEvent, History, LockEvent};
use locklab_core::scenario::library;
use locklab_core::time::{Span, Time};
use rayon::prelude::*;

use super::{is_full_tier, locklab};

/// The label, the JSON value, the exit code and the JUnit element of each verdict, as `docs/reports.md` gives them.
const VERDICTS: [(&str, &str, i32, Option<&str>); 7] = [
    ("Data corrupted", "data-corrupted", 1, Some("<failure")),
    ("Lock stuck", "lock-stuck", 1, Some("<failure")),
    ("Work repeated", "work-repeated", 1, Some("<failure")),
    ("Work not done", "work-not-done", 1, Some("<failure")),
    ("Lock failed", "lock-failed", 1, Some("<failure")),
    ("Not judged", "not-judged", 3, Some("<error")),
    ("No damage", "no-damage", 0, None),
];

/// Returns the built-in scenarios without their expectations.
pub(super) fn built_in_scenarios() -> impl Iterator<Item = String> {
    library::all().iter().map(|built_in| built_in.text.split("\n[expect").next().unwrap().to_owned())
}

/// Returns a scenario of three clients with up to two faults.
pub(super) fn random_scenario(seed: u64) -> String {
    let mut random = Choices::seeded(seed);
    let mut pick = |options: &[&'static str]| options[random.choose(ChoiceKind::Order, options.len() as u32) as usize];
    let lock = pick(&["setnx-del", "set-nx-ex", "token-lua", "watchdog", "fenced", "redisson"]);
    let (ttl, resource) = (pick(&["2s", "5s", "30s"]), pick(&["ledger", "stock", "job", "work", "register"]));
    let clients = ["A", "B", "C"].map(|name| {
        let (starts, work) = (pick(&["0s", "500ms", "2s", "9s"]), pick(&["100ms", "1s", "4s"]));
        format!("{{ name = '{name}', starts = '{starts}', work = '{work}', wait = '{}' }}", pick(&["0s", "3s", "2m"]))
    });
    let faults = [(); 2].map(|()| {
        pick(&[
            "",
            "",
            "{ pause = 'A', at = 'A.acquired', for = '8s' },",
            "{ pause = 'B', at = '3s', for = '1s' },",
            "{ pause = 'A', at = 'A.acquired', scope = 'work' },",
            "{ crash = 'A', at = 'A.acquired + 50ms' },",
            "{ crash = 'B', at = '1s', restart_after = '2s' },",
            "{ drop = 'request', at = 'A.before-unlock' },",
            "{ partition = 'B', at = '2s', for = '4s' },",
            "{ failover = 'replica-1', at = '700ms' },",
        ])
    });
    let faults = if faults[0] == faults[1] { faults[0].to_owned() } else { faults.concat() };
    format!(
        "title = 'Random'
         time_limit = '1m'
         servers = {{ redis = 'replicated', lag = '1s' }}
         lock = {{ kind = '{lock}', ttl = '{ttl}' }}
         resource.kind = '{resource}'
         client = [{}]
         fault = [{faults}]",
        clients.join(", ")
    )
}

/// Runs a scenario, and returns its label.
fn check_label(text: &str) -> &'static str {
    let dir = tempfile::tempdir().unwrap();
    let [file, json, junit] = ["s.toml", "r.json", "r.xml"].map(|name| dir.path().join(name).display().to_string());
    std::fs::write(&file, text).unwrap();
    let output = locklab(&["run", &file, "-o", &json, "-o", &junit]);
    let first_line = output.stdout.lines().next().unwrap_or_else(|| panic!("{}\n{text}", output.stderr));
    let row = VERDICTS.iter().find(|(label, ..)| first_line.split(':').next() == Some(label));
    let &(label, value, code, element) = row.unwrap_or_else(|| panic!("{first_line}\n{text}"));

    let json: serde_json::Value = serde_json::from_str(&std::fs::read_to_string(json).unwrap()).unwrap();
    let junit = std::fs::read_to_string(junit).unwrap();
    let found = ["<failure", "<error"].into_iter().find(|element| junit.contains(element));
    let run = &json["runs"][0];
    assert_eq!((run["verdict"].as_str(), output.code, found), (Some(value), Some(code), element), "{text}");
    assert_eq!(run["passed"], code == 0, "{text}");
    label
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn label_json_and_exit_code_agree() {
    let random = if is_full_tier() { 150 } else { 40 };
    let scenarios = Vec::from_iter(built_in_scenarios().chain((0..random).map(random_scenario)));
    let labels: Vec<&str> = scenarios.par_iter().map(|text| check_label(text)).collect();
    for (label, ..) in VERDICTS {
        assert!(labels.contains(&label), "no run is labelled {label}");
    }
}

/// Reads a duration such as `1 min 5 s` from the start of `words`.
fn duration(words: &[&str]) -> Option<Span> {
    let parts = words.chunks_exact(2).map_while(|pair| pair.concat().replace("min", "m").parse::<Span>().ok());
    parts.reduce(|sum, part| sum + part)
}

/// Returns the lengths of the client's waits, each from a request for the lock to any later answer, or the end.
fn waits(history: &History, name: &str) -> Vec<Span> {
    let (mut requests, mut waits) = (Vec::<Time>::new(), Vec::new());
    for event in &history.events {
        let is_own = |client| history.header.client_name(client) == name;
        let is_over = match event.kind {
            EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::Acquiring, .. } } => {
                requests.extend(is_own(client).then_some(event.at));
                false
            }
            EventKind::Client { client, event: ClientEvent::Lock { .. } | ClientEvent::Entered { .. } }
            | EventKind::Fault(FaultEvent::Crashed { client }) => is_own(client),
            _ => matches!(event.kind, EventKind::End(_)),
        };
        waits.extend(requests.iter().filter(|_| is_over).map(|request| event.at.since(*request)));
    }
    waits
}

/// Returns the kinds of claim that `sentence` makes, and panics if `history` does not bear one out.
fn check_sentence(sentence: &str, history: &History) -> Vec<&'static str> {
    let has = |is_meant: &dyn Fn(&EventKind) -> bool| history.events.iter().any(|event| is_meant(&event.kind));
    let words = Vec::from_iter(sentence.split(' ').map(|word| word.trim_end_matches([',', '.', ':'])));
    let is_client = |name: &&str| history.header.clients.iter().any(|client| client.name == *name);
    let mut claims = Vec::new();
    let mut claim = |kind, is_true: bool| {
        assert!(is_true, "{}: no such {kind}: {sentence}", history.header.scenario);
        claims.push(kind);
    };
    if sentence.contains("lease expired") {
        let is_expiry = |kind: &EventKind| {
            matches!(kind, EventKind::Grant { event: GrantEvent::Ended { reason: GrantEnd::Expired, .. }, .. })
        };
        claim("expiry", has(&is_expiry));
    }
    if ["failover", "failed over", "promoted", "new master"].iter().any(|phrase| sentence.contains(phrase)) {
        claim("failover", has(&|kind| matches!(kind, EventKind::Fault(FaultEvent::Promoted { .. }))));
    }
    for (index, name) in words.iter().enumerate().filter(|(_, word)| is_client(word)) {
        match words[index + 1..] {
            ["crashed", ..] | ["had", "crashed", ..] => {
                let is_crash = |kind: &EventKind| matches!(*kind, EventKind::Fault(FaultEvent::Crashed { client }) if history.header.client_name(client) == *name);
                claim("crash", has(&is_crash));
            }
            ["waited", ref rest @ ..] | ["was", "still", "waiting", "for", "the", "lock", "after", ref rest @ ..] => {
                let Some(told) = duration(rest).filter(|_| sentence.contains("for the lock")) else { continue };
                // Rounding keeps two or three digits.
                claim("wait", waits(history, name).iter().any(|wait| wait.0.abs_diff(told.0) <= told.0 / 20));
            }
            _ => {}
        }
    }
    claims
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_history_confirms_every_sentence() {
    let random = if is_full_tier() { 1000 } else { 250 };
    let scenarios = Vec::from_iter(built_in_scenarios().chain((0..random).map(random_scenario)));
    let check = |text: &String| {
        let result = api::run(&RunSpec::new(ScenarioSource::new(text, text))).unwrap();
        let run = result.checked().unwrap();
        let headline = run.report.headline(&run.history);
        let sentences =
            headline.event.into_iter().chain(headline.notes).chain(run.explanation.why.sentences().cloned());
        Vec::from_iter(sentences.flat_map(|sentence| check_sentence(sentence.english(), &run.history)))
    };
    let claims: Vec<&str> = scenarios.par_iter().flat_map(check).collect();
    for kind in ["expiry", "crash", "failover", "wait"] {
        let count = claims.iter().filter(|claim| **claim == kind).count();
        assert!(count >= 10, "only {count} sentences claim a {kind}");
    }
}

#[test]
#[should_panic(expected = "no such expiry")]
fn a_false_claim_is_caught() {
    let result = api::run(&RunSpec::new(ScenarioSource::built_in("expiry/short-pause").unwrap())).unwrap();
    check_sentence("A was paused, and its lease expired.", &result.checked().unwrap().history);
}
