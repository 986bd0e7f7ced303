//! Measures single-threaded search throughput against stateright.
//!
//! The workload is `token-lua` with two clients, one pause and one crash. The checked property holds, so no search
//! stops early. Locklab's reductions are off, and stateright must find the same number of states in the same model.

mod adapter;
mod handwritten;

use anyhow::{Context, anyhow, ensure};
use locklab_core::check::Property;
use locklab_core::explore::{Adversity, Answer, Progress, Reductions, Search, parse_allowance};
use locklab_core::i18n::Language;
use locklab_core::locks::{self, Kind};
use locklab_core::scenario::{Scenario, library};
use locklab_core::sim::{Allowance, Lengths, Plan};
use serde::Serialize;

use crate::stopwatch::Stopwatch;
use adapter::InStateright;
use handwritten::TokenLua;

/// Each search repeats for at least this many seconds, and the fastest round is reported.
const AT_LEAST: f64 = 2.0;

/// The input of a search benchmark.
#[derive(Clone)]
pub struct Question {
    scenario: Scenario,
    lock: Kind,
    pub allowance: Allowance,
    /// The property to check.
    pub property: Property,
}

/// The throughput of one search implementation.
#[derive(Clone, Debug, Serialize)]
pub struct Searched {
    /// The number of distinct states.
    pub states: u64,
    /// States per CPU second.
    pub per_second: f64,
}

/// The results for all three implementations.
#[derive(Clone, Debug, Serialize)]
pub struct Figures {
    /// Locklab's search.
    pub locklab: Searched,
    /// Memory per state at the end of Locklab's search.
    pub bytes_a_state: f64,
    /// Peak memory use, including the frontier.
    pub most_bytes: usize,
    /// Locklab's model, searched by stateright.
    pub world_in_stateright: Searched,
    /// The hand-written stateright model.
    pub by_hand_in_stateright: Searched,
}

impl Question {
    /// Parses a scenario and a fault budget.
    pub fn new(name: &str, text: &str, lock: &str, faults: &str, property: Property) -> anyhow::Result<Question> {
        let scenario = Scenario::parse(name, text).map_err(|errors| anyhow!(errors.render(Language::English)))?;
        let lock = locks::find(lock).ok().context("unknown lock")?.clone();
        let allowance = parse_allowance(faults).map_err(|error| anyhow!(error.message.en))?;
        Ok(Question { scenario, lock, allowance, property })
    }

    /// Starts Locklab's search with the default settings.
    pub fn search(&self) -> anyhow::Result<Search> {
        Search::new(&self.scenario, &self.lock, self.allowance, &[self.property]).map_err(|error| anyhow!(error.why.en))
    }

    /// Starts the search without reductions, for comparison with stateright.
    fn plain_search(&self) -> anyhow::Result<Search> {
        let adversity = Adversity::Placed(self.allowance, Lengths::default());
        Search::with(&self.scenario, &self.lock, adversity, &[self.property], Reductions::Off)
            .map_err(|error| anyhow!(error.why.en))
    }

    fn plan(&self) -> anyhow::Result<Plan> {
        let scenario = Scenario { faults: Vec::new(), until: None, ..self.scenario.clone() };
        Plan::new(&scenario, &self.lock).map_err(|error| anyhow!(error.why.en))
    }
}

/// Runs the benchmark.
pub fn measure() -> anyhow::Result<Figures> {
    let question = headline()?;
    let (mut most_bytes, mut last_bytes) = (0, 0);
    let locklab = searched(|| {
        let mut search = question.plain_search()?;
        while search.advance(64) == Progress::Going {
            most_bytes = most_bytes.max(search.bytes());
        }
        last_bytes = search.bytes();
        let holds = search.answers().all(|(_, answer)| answer == Answer::Holds);
        Ok((search.states() as u64, holds))
    })?;
    let world_in_stateright = searched(|| Ok(InStateright::new(question.clone())?.search()))?;
    let (own, others) = (locklab.states, world_in_stateright.states);
    ensure!(own == others, "state counts differ: Locklab found {own}, stateright {others}");
    Ok(Figures {
        bytes_a_state: last_bytes as f64 / locklab.states as f64,
        most_bytes,
        locklab,
        world_in_stateright,
        by_hand_in_stateright: searched(|| Ok(TokenLua { faults: (1, 1) }.search()))?,
    })
}

fn headline() -> anyhow::Result<Question> {
    let found = library::find("expiry/gc-pause").context("a built-in scenario")?;
    Question::new(found.name, found.text, "token-lua", "pause=1,crash=1", Property::NoForeignRelease)
}

fn searched(mut search: impl FnMut() -> anyhow::Result<(u64, bool)>) -> anyhow::Result<Searched> {
    let stopwatch = Stopwatch::start();
    let (mut states, mut quickest) = (0, f64::INFINITY);
    while stopwatch.seconds() < AT_LEAST {
        let round = Stopwatch::start();
        let (met, holds) = search()?;
        ensure!(holds, "the search stopped early at a violation");
        (states, quickest) = (met, quickest.min(round.seconds()));
    }
    Ok(Searched { states, per_second: states as f64 / quickest })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stateright_meets_exactly_as_many_states_as_the_search() -> anyhow::Result<()> {
        for faults in ["none", "crash=1", "pause=1"] {
            let question = Question { allowance: parse_allowance(faults).expect("valid fault budget"), ..headline()? };
            let mut search = question.plain_search()?;
            while search.advance(10_000) == Progress::Going {}
            let (states, holds) = InStateright::new(question)?.search();
            assert!(holds);
            assert_eq!(search.states() as u64, states, "{faults}");
        }
        Ok(())
    }
}
//@ AT_LEAST MIN_SECONDS, Question Case, question case, allowance fault_budget, Searched Throughput, searched measure_throughput, Figures Results, bytes_a_state bytes_per_state, most_bytes peak_bytes, adversity fault_model, plain_search unreduced_search, headline default_case, own ours, others theirs, met explored, quickest fastest, world_in_stateright adapter, by_hand_in_stateright handwritten, stateright_meets_exactly_as_many_states_as_the_search stateright_finds_the_same_number_of_states
