//! One test per built-in scenario: it meets its expectations, is deterministic and matches its `.timeline` file.
//! The files in `field/` reproduce public bug reports and lock implementations. They have no `.timeline`.
//!
//! To run one: `cargo test --test scenarios expiry/gc-pause`.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use expect_test::expect_file;
use libtest_mimic::{Arguments, Trial};
use locklab_allocator as _;
use locklab_core::checker::{METRICS, Report, check};
use locklab_core::choices::Choices;
use locklab_core::history::EndReason;
use locklab_core::i18n::{Language, Localize as _};
use locklab_core::locks::{self, LockSpec};
use locklab_core::scenario::{Expectation, Scenario, library};
use locklab_core::simulator::{self, Run};
use locklab_core::view::{Interleaving, RowDetail};

/// The width of the golden timelines, in columns.
const WIDTH: usize = 100;

fn main() {
    let trials = library::all().iter().map(|built_in| {
        Trial::test(built_in.name, || {
            let golden = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../scenarios/{}.timeline", built_in.name));
            expect_file![golden].assert_eq(&test(&Scenario::parse(built_in.name, built_in.text)?));
            Ok(())
        })
    });
    libtest_mimic::run(&Arguments::from_args(), trials.chain(field_cases()).collect()).exit();
}

#[expect(clippy::disallowed_methods, reason = "the test reads its inputs from files")]
fn field_cases() -> impl Iterator<Item = Trial> {
    let entries = fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/field")).expect("the directory exists");
    entries.map(|entry| {
        let path = entry.expect("the directory is readable").path();
        let name = format!("field/{}", path.file_stem().unwrap_or_default().display());
        Trial::test(name.clone(), move || {
            test(&Scenario::parse(&name, &fs::read_to_string(path)?)?);
            Ok(())
        })
    })
}

/// Checks every expectation and returns the timelines.
fn test(scenario: &Scenario) -> String {
    assert!(!scenario.expectations.is_empty(), "the scenario needs an [expect] table");
    let mut timelines = String::new();
    for expectation in &scenario.expectations {
        let lock = &expectation.lock;
        let (run, report) = run_and_check(scenario, expectation);
        assert_eq!(expectation.compare(&report, &run.history).differences, [], "{lock}");
        assert_eq!(run, run_and_check(scenario, expectation).0, "{lock} is not deterministic");
        timelines.push_str(&render(lock, &run, &report));
    }
    timelines
}

/// Resolves a lock name to the scenario's inline definition or to a built-in lock.
fn resolve_lock(scenario: &Scenario, lock: &str) -> LockSpec {
    match &scenario.lock.definition {
        Some(definition) if *scenario.lock.kind == *lock => {
            LockSpec::from_definition(lock, definition).expect("validated by the parser")
        }
        _ => locks::find(lock).expect("validated by the parser").clone(),
    }
}

fn run_and_check(scenario: &Scenario, expectation: &Expectation) -> (Run, Report) {
    let choices = scenario.seed.map_or_else(Choices::defaults, Choices::seeded);
    let lock = resolve_lock(scenario, &expectation.lock);
    let run = simulator::run(scenario, &lock, choices)
        .unwrap_or_else(|error| panic!("{} with {}: {}", scenario.name, expectation.lock, error.reason.english()));
    assert!(run.end != EndReason::EventLimit, "{} with {} does not end", scenario.name, expectation.lock);
    let report = check(&run.history);
    (run, report)
}

/// Renders one section of a `.timeline` file: violations, explanation, metrics and timeline.
fn render(lock: &str, run: &Run, report: &Report) -> String {
    let violated: Vec<&str> = report.violated().map(|property| property.name()).collect();
    let metrics = METRICS.iter().filter_map(|metric| {
        let amount = report.metrics.by_name(metric.name).expect("the name is from the list");
        (!amount.is_zero()).then(|| format!("{} {}", metric.name, amount.localize(Language::English)))
    });
    let mut output = format!("==== {lock} {}\n\n", "=".repeat(WIDTH - 6 - lock.len()));
    writeln!(output, "violated: {}", if violated.is_empty() { "none".to_owned() } else { violated.join(", ") })
        .expect("writing to a String cannot fail");
    for sentence in &locklab_core::explain::explain(&run.history, report).texts() {
        writeln!(output, "  {}", sentence.english()).expect("writing to a String cannot fail");
    }
    writeln!(output, "metrics: {}\n", metrics.collect::<Vec<_>>().join("; ")).expect("writing to a String cannot fail");
    let table = Interleaving::new(&run.history, report, &[], RowDetail::Whole);
    writeln!(output, "{}", table.text(Language::English, WIDTH)).expect("writing to a String cannot fail");
    output
}
