//! A harmless rewrite of a lock, or a fault that changes nothing, never changes the findings.

use locklab_core::checker::check;
use locklab_core::choices::Choices;
use locklab_core::explain::findings;
use locklab_core::lock_review::{FindingClass, ReviewExtent};
use locklab_core::locks::LockSpec;
use locklab_core::simulator;
use locklab_core::time::Span;

use super::generator::{ACQUIRES, Lock, RELEASES, RENEWALS, Spelling};
use super::{assert_none, keys, review};
use crate::support;
use crate::support::sample;

/// Returns two complementary spellings, so that every lock gets every rewrite, each lock in another combination.
fn spellings(number: usize) -> [Spelling; 2] {
    [number, !number].map(|bits| {
        let [other_layout, equivalent_commands, in_scripts, unrelated_commands] =
            [1, 2, 4, 8].map(|bit| bits & bit > 0);
        let shortest = if equivalent_commands { 1_000 } else { 100 };
        let ttl = Some(Span::from_millis([shortest, 86_400_000, 30_000, 3_600_000][bits % 7 % 4]));
        Spelling {
            other_layout,
            equivalent_commands,
            in_scripts,
            unrelated_commands,
            side_key: !unrelated_commands,
            ttl,
        }
    })
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn findings_do_not_depend_on_the_spelling() {
    assert_none(sample(Lock::singles().enumerate()).flat_map(|(number, lock)| {
        let findings = move |spelling| {
            let report = review(&lock.request(spelling), ReviewExtent::Coverage);
            [FindingClass::Defect, FindingClass::Warning].map(|class| keys(&report, class))
        };
        let plain = findings(Spelling::default());
        spellings(number).into_iter().filter_map(move |spelling| {
            let found = findings(spelling);
            (found != plain).then(|| format!("{}{spelling:?}\ngives {found:?}\n  not {plain:?}", lock.text(spelling)))
        })
    }));
}

/// Faults that change nothing for A, which holds the lock.
const IRRELEVANT_FAULTS: [&str; 6] = [
    r#"{ pause = "B", for = "1ms", at = "2500ms" }"#,
    r#"{ pause = "A", for = "1ms", at = "500ms" }"#,
    r#"{ reset = "A", at = "500ms" }"#,
    r#"{ reset = "B", at = "2500ms" }"#,
    r#"{ flush_scripts = "redis", at = "500ms" }"#,
    r#"{ command = "SET other 1", at = "500ms" }"#,
];

const LONG_PAUSE: &str = r#"{ pause = "A", for = "15s", at = "A.acquired + 1s" }"#;

/// Lists the causes in a run of a definition, with their classes and the properties that they violate.
fn causes(definition: &str, faults: &[&str]) -> Vec<String> {
    let text = format!(
        r#"title = "trial"
        time_limit = "90s"
        lock = {{ kind = "token-lua", ttl = "10s", retry = "1s" }}
        client = [{{ name = "A", work = "22s" }}, {{ name = "B", starts = "1s", work = "9s" }}]
        fault = [{}]"#,
        faults.join(", ")
    );
    let lock = LockSpec::from_definition("generated", definition).expect("a valid definition");
    let history = simulator::run(&support::scenario("trial", &text), &lock, Choices::defaults()).unwrap().history;
    let causes = findings(&history, &check(&history)).into_iter();
    causes.map(|cause| format!("{:?}", (cause.kind, cause.operation, cause.class, cause.properties))).collect()
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn root_causes_do_not_depend_on_the_spelling_or_an_irrelevant_fault() {
    let mut problems = Vec::new();
    for (number, lock) in Lock::singles().enumerate() {
        for faults in [&[][..], &[LONG_PAUSE], &[r#"{ crash = "A", at = "A.acquired + 1s" }"#]] {
            let plain = causes(&lock.text(Spelling::default()), faults);
            for (irrelevant, spelling) in IRRELEVANT_FAULTS.into_iter().zip(spellings(number).into_iter().cycle()) {
                let faults = [faults, &[irrelevant]].concat();
                let found = causes(&lock.text(spelling), &faults);
                if found != plain {
                    problems.push(format!("{}{faults:?}\n{plain:?}\n{found:?}", lock.text(spelling)));
                }
            }
        }
    }
    assert_none(problems);
}

#[test]
fn an_irrelevant_fault_does_not_excuse_a_false_loss() {
    let sound = Lock([ACQUIRES[0], RENEWALS[0], RELEASES[0]]).text(Spelling::default());
    let misread = sound.replace("{ttl_ms} -> 1: next, 0: lost", "{ttl_ms} -> OK: next, *: lost");
    let plain = causes(&misread, &[]);
    assert!(plain[0].contains("FalseLoss"), "{plain:?}");
    for fault in IRRELEVANT_FAULTS.into_iter().chain([r#"{ slow = "redis", by = "1ms", at = "2s", for = "2s" }"#]) {
        assert_eq!(causes(&misread, &[fault]), plain, "{fault}");
    }
}

#[test]
fn a_constant_token_is_shared_whatever_it_looks_like() {
    let sound = Lock([ACQUIRES[0], RENEWALS[0], RELEASES[0]]).text(Spelling::default());
    let with_token = |token| causes(&sound.replace("{token}", token), &[LONG_PAUSE]);
    let plain = with_token("locked");
    assert!(plain[0].contains("SharedToken"), "{plain:?}");
    for token in ["7", "1234567890", "1700000000", "1700000000000", "2023-11-14", "99999999999999999999999"] {
        assert_eq!(with_token(token), plain, "{token}");
    }
}
