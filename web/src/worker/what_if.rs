//! Answers "What if?" for one fault, and "Find a failure" for all of them.

use locklab_core::api::{Error, LoadedScenario, ScenarioSource};
use locklab_core::checker::RunVerdict;
use locklab_core::design_review::what_if;
use locklab_core::edits::Design;
use locklab_core::i18n::Text;
use locklab_core::scenario::Scenario;
use locklab_core::sweep::FailureMode;
use serde::{Deserialize, Serialize};

/// A scenario, and the faults to try in it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WhatIfRequest {
    /// The text of the scenario.
    pub text: String,
    /// Whether a new fault comes on top of the scenario's own.
    pub keeps_faults: bool,
    /// The failure modes of each fault. The job ends at the first run that fails.
    pub faults: Vec<Vec<FailureMode>>,
}

/// What the faults of a [`WhatIfRequest`] did.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WhatIfReport {
    /// For each fault that was tried, the scenario's text with it, or the reason that it cannot happen.
    pub runs: Vec<Result<String, Text>>,
    /// The worst verdict of those runs. A failure is that of the last.
    pub verdict: RunVerdict,
}

impl WhatIfRequest {
    pub(crate) fn answer(&self) -> Result<WhatIfReport, Error> {
        let loaded = LoadedScenario::new(&ScenarioSource::new("scenario", &self.text), Vec::new(), &[""; 0])?;
        let design = Design::new(loaded.scenario.clone(), loaded.lock(&loaded.scenario.lock.kind)?);
        let design = if self.keeps_faults { design } else { design.without_faults() };
        let mut report = WhatIfReport { runs: Vec::new(), verdict: RunVerdict::NoDamage };
        for modes in &self.faults {
            let found = what_if(&design, modes);
            report.verdict = found.as_ref().map_or(report.verdict, |found| found.verdict.min(report.verdict));
            report.runs.push(found.map(|found| with_guards_of(&loaded.scenario, found.scenario).rewrite(&self.text)));
            if report.verdict.is_failure() {
                break;
            }
        }
        Ok(report)
    }
}

/// A [`Design`] states every guard. One that `original` left out must stay out, so that another lock can bring its own.
fn with_guards_of(original: &Scenario, mut scenario: Scenario) -> Scenario {
    for (resource, original) in scenario.resources.iter_mut().zip(&original.resources) {
        resource.guard = original.guard;
    }
    Scenario { expectations: Vec::new(), ..scenario }
}
