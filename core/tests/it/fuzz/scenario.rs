//! Fuzzes the scenario parser, and the simulator and checker with the inputs that parse.

use std::sync::Arc;

use locklab_core::check::check;
use locklab_core::choices::Choices;
use locklab_core::history::History;
use locklab_core::i18n::Language;
use locklab_core::locks::{self, LockSpec};
use locklab_core::scenario::{Scenario, decode, library};
use locklab_core::sim::{Model, Plan, Recorder, World};

/// The maximum number of simulator steps per run.
const MAX_STEPS: u64 = 1_000;

/// To save time, each input runs with every 12th lock, starting at an offset derived from the input's length.
const LOCK_STRIDE: usize = 12;

#[test]
fn a_scenario_runs_or_is_rejected_with_a_message() {
    super::fuzz(&samples(), DICTIONARY, run);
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
];

fn samples() -> Vec<Vec<u8>> {
    library::all().iter().map(|scenario| scenario.text.as_bytes().to_vec()).collect()
}

fn run(input: &[u8]) {
    let scenario = match decode("fuzz", input).and_then(|text| Scenario::parse("fuzz", text)) {
        Ok(scenario) => scenario,
        Err(errors) => {
            for language in Language::ALL {
                assert!(!errors.render(language).is_empty(), "empty error message");
            }
            return;
        }
    };
    for lock in locks::all_specs().iter().skip(input.len() % LOCK_STRIDE).step_by(LOCK_STRIDE) {
        if let Some(history) = simulate(&scenario, lock) {
            check(&history);
        }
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
