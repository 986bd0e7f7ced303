//! A harmless rewrite of a lock, or a fault that changes nothing, never changes the findings.

use locklab_core::checker::check;
use locklab_core::choices::Choices;
use locklab_core::explain::findings;
use locklab_core::locks::LockSpec;
use locklab_core::review::{Extent, FindingClass};
use locklab_core::simulator;
use locklab_core::time::Span;

use super::generator::{Lock, Spelling};
use super::{assert_none, keys, review};
use crate::support;

/// Returns two complementary spellings, so that every lock gets every rewrite, each lock in another combination.
fn spellings(number: usize) -> [Spelling; 2] {
    [number, !number].map(|bits| {
        let [other_layout, equivalent_commands, in_scripts, unrelated_commands] =
            [1, 2, 4, 8].map(|bit| bits & bit > 0);
        let shortest = if equivalent_commands { 1_000 } else { 100 };
        let ttl = Some(Span::from_millis([shortest, 86_400_000, 30_000, 3_600_000][bits % 7 % 4]));
        Spelling { other_layout, equivalent_commands, in_scripts, unrelated_commands, ttl }
    })
}

#[test]
#[ignore = "slow; run by cargo xtask test --all"]
fn findings_do_not_depend_on_the_spelling() {
    assert_none(Lock::singles().enumerate().flat_map(|(number, lock)| {
        let findings = move |spelling| {
            let report = review(&lock.request(spelling), Extent::Coverage);
            [FindingClass::Defect, FindingClass::Warning].map(|class| keys(&report, class))
        };
        let plain = findings(Spelling::default());
        spellings(number).into_iter().filter_map(move |spelling| {
            let found = findings(spelling);
            (found != plain).then(|| format!("{}{spelling:?}\ngives {found:?}\n  not {plain:?}", lock.text(spelling)))
        })
    }));
}

#[test]
fn root_causes_do_not_depend_on_the_spelling_or_an_irrelevant_fault() {
    const SHORT_PAUSE: &str = r#", { pause = "B", for = "1ms", at = "2500ms" }"#;
    let faults =
        [r#"{ pause = "A", for = "15s", at = "A.acquired + 1s" }"#, r#"{ crash = "A", at = "A.acquired + 1s" }"#];
    assert_none(Lock::singles().enumerate().flat_map(|(number, lock)| {
        faults.into_iter().filter_map(move |fault| {
            let causes = |spelling, irrelevant| {
                let text = format!(
                    r#"title = "trial"
                    time_limit = "90s"
                    lock = {{ kind = "token-lua", ttl = "10s", retry = "1s" }}
                    client = [{{ name = "A", work = "22s" }}, {{ name = "B", starts = "1s", work = "9s" }}]
                    fault = [{fault}{irrelevant}]"#
                );
                let lock = LockSpec::from_definition("generated", &lock.text(spelling)).expect("a valid definition");
                let history =
                    simulator::run(&support::scenario("trial", &text), &lock, Choices::defaults()).unwrap().history;
                let causes = findings(&history, &check(&history)).into_iter();
                causes.map(|cause| (cause.kind, cause.operation, cause.properties)).collect::<Vec<_>>()
            };
            let (plain, rewritten) = (causes(Spelling::default(), ""), causes(spellings(number)[0], SHORT_PAUSE));
            (plain != rewritten)
                .then(|| format!("{}{fault}\n{plain:?}\n{rewritten:?}", lock.text(spellings(number)[0])))
        })
    }));
}
