//! Evaluates a matrix of mechanisms and failure modes, with one task per cell.

use serde::{Deserialize, Serialize};

use super::{Checkpoint, Error, Job, RunSpec, ScenarioSource, Step, StopReason};
use crate::compare::{self, Answer, Cell, Cost, Found, Means, Mechanism, Threat};
use crate::i18n::Text;
use crate::replay::{Change, ChoicesAddress};
use crate::scenario;

/// The mechanisms and failure modes to compare. The default is the full matrix.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompareRequest {
    /// The locks. Empty selects all mechanisms.
    pub locks: Vec<LockSelector>,
    /// The failure modes. Empty selects all of them.
    pub against: Vec<Threat>,
}

impl CompareRequest {
    /// The mechanisms of the summary, as `(name, label, technique)`.
    pub const SUMMARY_LOCKS: [(&str, &str, &str); 7] = [
        ("setnx-del", "v1", "SETNX"),
        ("setnx-expire", "v2", "+EXPIRE"),
        ("set-nx-ex", "v3", "SET NX EX"),
        ("token-lua", "v4", "token+Lua"),
        ("watchdog", "v5", "watchdog"),
        ("redlock", "Redlock", ""),
        ("fenced+fencing", "fencing", ""),
    ];

    /// Selects the classic Redis locks and the main failure modes.
    pub fn summary() -> CompareRequest {
        CompareRequest {
            locks: Self::SUMMARY_LOCKS.map(|(name, ..)| LockSelector::BuiltIn(name.to_owned())).to_vec(),
            against: vec![
                Threat::CrashHolding,
                Threat::CrashBetween,
                Threat::LateRelease,
                Threat::LongWork,
                Threat::Pause,
                Threat::LateRequest,
                Threat::Failover,
                Threat::RestartEmpty,
                Threat::ClockMajority,
                Threat::OneDown,
            ],
        }
    }
}

/// Selects one or more mechanisms.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum LockSelector {
    /// A lock name or alias, optionally with a protection: `fenced`, `fenced+fencing`.
    BuiltIn(String),
    /// A user-defined lock.
    Custom {
        /// The lock's name.
        name: String,
        /// The lock definition.
        definition: String,
    },
}

impl LockSelector {
    fn resolve(&self) -> Result<Vec<Mechanism>, Error> {
        match self {
            LockSelector::BuiltIn(name) => compare::mechanisms_named(name)
                .map_err(|error| Error::Invalid { message: error.message, hint: error.hint }),
            LockSelector::Custom { name, definition } => {
                // Mechanisms borrow their locks from the static registry, so a custom lock is leaked, once per job.
                let lock = Box::leak(Box::new(scenario::own_lock(name, name, definition)?));
                Ok(compare::rows(lock).collect())
            }
        }
    }
}

/// The result of a comparison. See `docs/compare.md` for its JSON form.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompareReport {
    /// The failure modes.
    pub against: Vec<Threat>,
    /// The results, one per mechanism.
    pub rows: Vec<CompareRow>,
    /// The reason that some cells were skipped, if any were.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stopped: Option<StopReason>,
}

impl CompareReport {
    /// Returns every cell with its row.
    pub fn cells(&self) -> impl Iterator<Item = (&CompareRow, &CompareCell)> {
        self.rows.iter().flat_map(|row| row.cells.iter().map(move |cell| (row, cell)))
    }
}

/// The results for one mechanism.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompareRow {
    /// The mechanism's name, such as `fenced+fencing`.
    pub mechanism: String,
    /// The lock's canonical name.
    pub lock: String,
    /// The protection at the resource.
    pub resource: Means,
    /// A description of the mechanism.
    pub title: Text,
    /// The overhead without faults, or `None` if the lock cannot run the workload.
    pub cost: Option<Cost>,
    /// The cells, in the order of [`CompareReport::against`].
    pub cells: Vec<CompareCell>,
}

/// The result for one mechanism and one failure mode.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompareCell {
    /// The failure mode.
    pub against: Threat,
    /// The verdict, statistics and witness.
    #[serde(flatten)]
    pub result: Found,
    /// The replay code of the witness, if there is one.
    pub replay_code: Option<String>,
    /// The explanation of the witness.
    pub explanation: Vec<Text>,
}

impl CompareCell {
    /// Evaluates a cell, and reruns its witness to obtain a replay code and an explanation.
    ///
    /// # Errors
    /// Fails if the witness cannot be run, for example because a custom lock sends a command that is not modeled.
    pub fn evaluate(cell: Cell) -> Result<CompareCell, Error> {
        let mut output = CompareCell { result: cell.play(), ..CompareCell::skipped(cell.threat) };
        if let Some(witness) = &output.result.witness {
            let run = super::run(&RunSpec {
                scenario: ScenarioSource::built_in(&witness.scenario)?.with_lock(cell.mechanism.lock)?,
                lock: Some(witness.lock.clone()),
                overrides: witness.changes.iter().cloned().map(|(key, value)| Change { key, value }).collect(),
                choices: Some(ChoicesAddress::Defaults),
            })?;
            output.replay_code = run.replay_code().map(ToString::to_string);
            output.explanation = run.checked().map(|checked| checked.explanation.clone()).unwrap_or_default();
        }
        Ok(output)
    }

    /// Returns whether the job was stopped before it evaluated this cell.
    pub fn is_skipped(&self) -> bool {
        self.result.answer == Answer::Unknown
    }

    fn skipped(against: Threat) -> CompareCell {
        CompareCell { against, result: Found::default(), replay_code: None, explanation: Vec::new() }
    }
}
