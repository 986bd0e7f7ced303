//! What the rules of the settlement find.

use std::collections::BTreeMap;

use locklab_history::time::Time;
use locklab_history::wire::ClientId;
use locklab_history::{EffectId, OperationId};

use super::versions::Moment;
use crate::{Property, Violation};

/// The violations and counts of one settlement.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Findings {
    pub violations: Vec<Violation>,
    /// The properties that are unknown unless they are violated.
    pub undecided: Vec<Property>,
    pub job_executions: u64,
    /// When each missed run of a job started, or else was due.
    pub missed_runs: Vec<Time>,
    /// Those of them that started, in order.
    pub missed_operations: Vec<OperationId>,
    pub acceptable_skips: u64,
    /// Whether a time limit came while a run of a job or a message could still be done.
    pub has_open_run: bool,
    /// The runs without an effect whose work a later run would do.
    pub deferred_runs: Vec<OperationId>,
}

impl Findings {
    /// Adds a violation that concerns the effect `id`. Its clients are that of `moment`, and `other`.
    pub fn report(&mut self, property: Property, id: EffectId, moment: Moment, other: Option<ClientId>) {
        let clients = moment.client.into_iter().chain(other).collect();
        let violation = Violation::at(property, moment.at, moment.event, clients);
        self.violations.push(Violation { cell: id.step.cell, effect: Some(id), ..violation });
    }
}

/// For each effect, one moment for each time that it is present.
pub(super) type Presence = BTreeMap<EffectId, Vec<Moment>>;
