//! The list of remedies: what it has for some designs, and that a review of each remedy gives what its lines say.

use expect_test::expect;
use locklab_core::Language;
use locklab_core::api::{self, RunSpec, ScenarioSource};
use locklab_core::design_review::{Budget, Condition, DesignReport, DesignRequest, Verdict, review_design};
use locklab_core::scenario::{Scenario, Starter};
use locklab_core::sweep::FailureMode::{self, CrashHolding, Pause};

use super::baseline::compare;
use super::search::{design, remedies, text};
use crate::support::is_full_tier;

/// Returns the name and the text of each scenario in a folder of the tests' data.
#[expect(clippy::disallowed_methods, reason = "the test reads its inputs")]
pub fn files(folder: &str) -> Vec<(String, String)> {
    let entries = std::fs::read_dir(format!("{}/tests/it/data/{folder}", env!("CARGO_MANIFEST_DIR"))).unwrap();
    let mut files = Vec::from_iter(entries.map(|entry| {
        let path = entry.unwrap().path();
        (path.file_stem().unwrap().to_str().unwrap().to_owned(), std::fs::read_to_string(path).unwrap())
    }));
    files.sort();
    files
}

fn input(name: &str) -> String {
    files("remedies").into_iter().find(|(known, _)| known == name).unwrap().1
}

fn request(text: &str) -> DesignRequest {
    DesignRequest { has_other_locks: false, ..DesignRequest::new(RunSpec::new(ScenarioSource::new("design", text))) }
}

fn review_under(text: &str, only: &[FailureMode]) -> DesignReport {
    let only = only.iter().copied().map(Condition::Mode).collect();
    review_design(&DesignRequest { only, budget: Budget::per_search(300), ..request(text) }).unwrap()
}

/// Returns what a report gets wrong, by reviews of its remedies and by the baseline of what `--fix` writes.
fn contradictions(file: &str, report: &DesignReport) -> Vec<String> {
    let mut wrong = Vec::new();
    for remedy in &report.remedies {
        let own = super::relations::diagnosis(&request(&remedy.scenario)).unwrap();
        let (line, headline) = (remedy.outcome.english(), own.summary.english());
        let claim = match own.verdict {
            Verdict::Safe => headline.strip_prefix("Safe").and_then(|rest| rest.split(": ").next()),
            Verdict::Broken | Verdict::AtRisk => headline.rsplit(" can ").next(),
            Verdict::NotJudged | Verdict::Undecided => headline.split(": ").nth(1),
        };
        if own.verdict != remedy.verdict || !claim.is_some_and(|claim| line.contains(claim)) {
            wrong.push(format!("{:?} says \"{line}\", but its review \"{headline}\"", remedy.edits));
        }
    }
    if report.has_fix() {
        let [old, new] = [file, &report.fixed_scenario].map(|text| Scenario::parse("design", text).unwrap());
        let comparison = compare(&old, &new, &[]);
        let fails = comparison.change.is_worse() || !comparison.doubts.is_empty();
        wrong.extend(fails.then(|| format!("--fix: {} {:?}", comparison.summary.english(), comparison.doubts)));
    }
    wrong
}

/// Checks every other design, from the one with this index.
fn check_half(first: usize) {
    let starters = Starter::all().map(|starter| (starter.name.to_owned(), starter.text(Language::English)));
    let others = starters.chain(files("questions")).filter(|_| is_full_tier());
    let mut wrong = String::new();
    for (name, file) in files("remedies").into_iter().chain(others).skip(first).step_by(2) {
        let report = review_design(&request(&file)).unwrap();
        let has_failed = matches!(report.diagnosis.verdict, Verdict::Broken | Verdict::AtRisk);
        let is_silent = has_failed && report.remedies.is_empty() && report.leaving.is_none();
        let silence = is_silent.then(|| "it has no remedy, and cannot be left".to_owned());
        wrong.extend(contradictions(&file, &report).into_iter().chain(silence).map(|it| format!("{name}: {it}\n")));
    }
    assert!(wrong.is_empty(), "{wrong}");
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_review_of_each_remedy_gives_what_its_lines_say_in_one_half_of_the_designs() {
    check_half(0);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_review_of_each_remedy_gives_what_its_lines_say_in_the_other_half_of_the_designs() {
    check_half(1);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_usual_answers_are_in_the_list() {
    let lists = files("remedies").into_iter().map(|(name, file)| {
        let report = review_under(&file, &[CrashHolding, Pause]);
        format!("{name}: {}; writes {:?}\n", remedies(&report), report.steps.first().map(|it| it.edits.join(" ")))
    });
    expect![[r#"
        cron-without-lock: lock=token-lua minimum-hold; writes Some("lock=token-lua minimum-hold")
        held-job: look-again, claim; writes Some("look-again")
        last-item: unique-index, lock-parent, lock=advisory-lock; writes Some("lock-parent")
        lock-without-ttl: repair-lock ttl=20s, repair-lock renew; writes None
        long-deposit: renew, ttl=70s, atomic, version; writes Some("renew")
        long-export: renew, ttl=1m, call-key, claim; writes Some("renew")
        long-scheduled-task: renew, ttl=5m; writes Some("renew")
        pay-invoice: call-key key=invoice, claim; writes None
    "#]]
    .assert_eq(&String::from_iter(lists));
}

#[test]
fn a_unique_index_states_its_condition_and_is_not_written_beside_a_safe_remedy() {
    let report = review_under(&input("last-item"), &[CrashHolding]);
    assert!(report.remedies[0].summary.english().contains("if a second row may never exist"), "{}", text(&report));
    assert_eq!(report.steps[0].edits, ["lock-parent"]);
    assert!(report.reason_against_first.unwrap().english().contains("passed over"));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_design_can_be_left_unless_one_crash_does_lasting_harm() {
    let held =
        review_design(&DesignRequest { budget: Budget::per_search(300), ..request(&input("held-job")) }).unwrap();
    let said = held.leaving.as_ref().unwrap().english();
    for part in
        ["more than 14 min late", "a pause of over 10 min 59 s", "leave a run of the job undone", "a minimum hold"]
    {
        assert!(said.contains(part), "{said}");
    }
    assert!(!text(&held).contains("Remedy 1"), "{}", text(&held));
    let stuck = review_under(&input("lock-without-ttl"), &[CrashHolding]);
    assert!(stuck.leaving.is_none() && text(&stuck).contains("Remedy 1"), "{}", text(&stuck));
}

#[test]
fn a_broken_design_without_a_remedy_names_what_was_tried() {
    let evicted =
        design("lock, 5s, unlock", &["resource.kind=work ; lock.kind=watchdog ; fault=[{evict='lock',at='1s'}]"]);
    let report = review_under(&evicted.to_toml(), &[CrashHolding]);
    assert_eq!((report.diagnosis.verdict, remedies(&report)), (Verdict::Broken, String::new()));
    assert!(text(&report).contains("These were tried: stop the work when the lock is lost"), "{}", text(&report));
}

#[test]
fn an_edit_does_only_what_it_says_and_fits_the_file() {
    let fix = |file: &str| {
        let run = api::run(&RunSpec::new(ScenarioSource::new("design", file))).unwrap();
        Scenario::parse("fixed", run.checked().unwrap().fix.get().unwrap().scenario.as_ref().unwrap()).unwrap()
    };
    assert_eq!(&*fix(&input("long-scheduled-task")).lock.kind, "shedlock-app-clock");
    for work in ["10s", "7m", "3h"] {
        let crash = "[[fault]]\ncrash = 'rotator-1'\nat = 'rotator-1.acquired'";
        let fixed = fix(&format!("{}\n{crash}", input("lock-without-ttl").replace("10s", work).replace("1s", "1m")));
        assert!(fixed.lock.ttl.0 >= 2 * work.parse::<locklab_core::time::Span>().unwrap().0, "{}", fixed.to_toml());
    }
    let keyed = &review_under(&input("pay-invoice"), &[CrashHolding]).remedies[0];
    assert!(keyed.scenario.contains("paid:{invoice}"), "{}", keyed.scenario);
}
