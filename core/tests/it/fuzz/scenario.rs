//! Fuzzes the scenario parser, and the simulator and checker with the inputs that parse.

use std::sync::Arc;
use std::time::Duration;

use locklab_core::checker::check;
use locklab_core::choices::Choices;
use locklab_core::history::History;
use locklab_core::i18n::Language;
use locklab_core::locks::{self, LockSpec};
use locklab_core::scenario::{FileErrors, Scenario, decode, library, set};
use locklab_core::simulator::{Model, Plan, Recorder, World};

const GC_PAUSE: &str = include_str!("../../../../scenarios/expiry/gc-pause.toml");

/// The maximum number of simulator steps per run.
const MAX_STEPS: u64 = 1_000;

/// To save time, each input runs with every 12th lock, starting at an offset derived from the input's length.
const LOCK_STRIDE: usize = 12;

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_scenario_runs_or_is_rejected_with_a_message() {
    super::fuzz(&samples(), DICTIONARY, run);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn an_override_applies_or_is_rejected_with_a_message() {
    let samples = ["ttl=5s", "A.work=12s", "fault.1.at=A.acquired + 2s", "network.latency=1ms..5ms"];
    super::fuzz(&samples.map(|sample| sample.as_bytes().to_vec()), DICTIONARY, |input| {
        if let Ok(text) = set(GC_PAUSE, &String::from_utf8_lossy(input))
            && let Err(errors) = Scenario::parse("fuzz", &text)
        {
            assert_well_formed(&errors, text.as_bytes());
        }
    });
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_ttl_override_round_trips() {
    bolero::check!()
        .with_iterations(super::ITERATIONS)
        .with_test_time(Duration::MAX)
        .with_generator(1..8_640_000_000_u64)
        .for_each(|millis| {
            let text = set(GC_PAUSE, &format!("ttl={millis}ms")).expect("ttl can be set");
            let scenario = Scenario::parse("fuzz", &text).expect("the lease is in range");
            assert_eq!(scenario.lock.ttl.as_millis(), *millis);
        });
}

const DICTIONARY: &[&str] = &[
    "[[fault]]\n",
    "[[client]]\n",
    "[expect.token-lua]\n",
    "[lock]\n",
    "[servers]\n",
    "[resource]\n",
    "[network]\n",
    "pause = \"A\"\n",
    "crash = \"A\"\n",
    "at = \"A.acquired + 2s\"\n",
    "for = \"15s\"\n",
    "kind = \"watchdog\"\n",
    "steps = [\"lock\", \"read\", \"3s\", \"check\", \"write\", \"unlock\"]\n",
    "violated = [\"mutual-exclusion\"]\n",
    "time_limit = \"1h\"\n",
    "runs = 100\n",
    "count = 64\n",
    "every = \"1ms\"\n",
    "latency = \"1ms..5ms\"\n",
    "loss = \"1%\"\n",
    "\"\"\"",
    "'''",
    "{",
    "}",
    "[",
    "]",
    "=",
    "#2",
    "10s",
    "250ms",
    "1us",
    "停顿",
    "\u{202e}",
    "\"",
    "\\",
    "\n",
    ".",
    "+",
    "redis.executed SET by A",
];

fn samples() -> Vec<Vec<u8>> {
    library::all().iter().map(|scenario| scenario.text.as_bytes().to_vec()).collect()
}

fn run(input: &[u8]) {
    let scenario = match decode("fuzz", input).and_then(|text| Scenario::parse("fuzz", text)) {
        Ok(scenario) => scenario,
        Err(errors) => return assert_well_formed(&errors, input),
    };
    for lock in locks::all_specs().iter().skip(input.len() % LOCK_STRIDE).step_by(LOCK_STRIDE) {
        if let Some(history) = simulate(&scenario, lock) {
            check(&history);
        }
    }
}

/// Asserts that each error is located in `input` and has a readable message in both languages.
fn assert_well_formed(errors: &FileErrors, input: &[u8]) {
    assert!(!errors.diagnostics.is_empty());
    let line_count = input.split(|byte| *byte == b'\n').count();
    for diagnostic in &errors.diagnostics {
        assert!((1..=line_count).contains(&diagnostic.line), "{diagnostic:?}");
        assert!(diagnostic.column >= 1 && diagnostic.length >= 1, "{diagnostic:?}");
        assert!(!diagnostic.message.english().is_empty() && !diagnostic.message.chinese().is_empty());
    }
    for language in Language::ALL {
        let message = errors.render(language);
        assert!(!message.is_empty(), "empty error message");
        assert!(message.lines().all(|line| line.chars().count() < 2_000), "{message}");
    }
}

/// Simulates up to [`MAX_STEPS`] steps. Returns `None` if the lock does not apply to the scenario.
pub fn simulate(scenario: &Scenario, lock: &LockSpec) -> Option<History> {
    let plan = Arc::new(Plan::new(scenario, lock).ok()?);
    let header = plan.header.clone();
    let backend = Model::new(Arc::clone(&plan));
    let Ok(mut world) = World::new(plan, backend, Recorder::default(), Choices::seeded(1));
    let _ = world.run_to_end(MAX_STEPS);
    Some(History { header, events: world.into_sink().events })
}
