//! Works out, before a run, which request each step sends and which effect it stands for.

use std::sync::Arc;

use locklab_history::wire::ClientId;
use locklab_history::{Access, CellId, ClientStep, EffectStep, OperationId, PlannedEffect, ResourceKind};
use locklab_resource::{CellSpec, KeyUse, ResourceStore};

use crate::Progress;

/// The requests of one client's steps.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Requests {
    client: ClientId,
    specs: Arc<[CellSpec]>,
    /// The job whose scheduled runs are the client's operations, if it works on one.
    job: Option<CellId>,
    /// One entry for each step.
    pub(crate) by_step: Vec<Option<StepRequest>>,
}

/// The part of a request that is the same in every operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct StepRequest {
    pub access: Access,
    pub cell: CellId,
    /// The step's own effect or, for a read, that of the next update of the cell.
    pub effect: EffectStep,
    pub amount: i64,
}

impl Requests {
    /// Resolves the steps of a client. `own` and `amount` apply to the steps that state no cell or amount.
    pub fn new(client: ClientId, steps: &[ClientStep], own: CellId, amount: i64, specs: Arc<[CellSpec]>) -> Requests {
        let mut cells: Vec<CellId> = steps.iter().filter_map(|step| step.cell(own)).collect();
        if cells.is_empty() {
            cells.push(own);
        }
        let job = cells.into_iter().find(|cell| specs[usize::from(cell.0)].kind == ResourceKind::Job);
        let mut requests = Requests { client, specs, job, by_step: Vec::new() };
        for step in steps {
            let request = requests.resolve(*step, step.cell(own).or(job).unwrap_or(own), amount);
            requests.by_step.push(request);
        }
        requests
    }

    /// Returns the effects of each operation, in order.
    pub fn effects(&self) -> Vec<PlannedEffect> {
        let effects = self.by_step.iter().flatten().filter(|request| request.access.is_effect());
        effects
            .map(|&StepRequest { access, effect, amount, .. }| PlannedEffect { step: effect, access, amount })
            .collect()
    }

    /// Returns the kind and the target of the request that the step with this index sends, if it sends one.
    pub fn of_step(&self, index: usize) -> Option<(Access, &CellSpec)> {
        self.by_step[index].map(|request| (request.access, self.spec(request.cell)))
    }

    pub(crate) fn spec(&self, cell: CellId) -> &CellSpec {
        &self.specs[usize::from(cell.0)]
    }

    pub(crate) fn goes_to_database(&self, request: StepRequest) -> bool {
        request.access != Access::Call && self.spec(request.cell).store == ResourceStore::Database
    }

    pub(crate) fn operation(&self, progress: Progress) -> OperationId {
        match self.job {
            Some(cell) => OperationId::Job { cell, run: progress.run },
            None => OperationId::Pass { client: self.client, number: progress.operations },
        }
    }

    /// Returns the request that begins or ends a transaction.
    pub(crate) fn transaction_control(&self, access: Access) -> StepRequest {
        let cell = self.specs.iter().position(|spec| spec.store == ResourceStore::Database);
        let cell = CellId(cell.expect("a valid scenario with transactions has a database") as u8);
        StepRequest { access, cell, effect: EffectStep { cell: None, ordinal: 0 }, amount: 0 }
    }

    /// Resolves the step that follows those in `by_step`.
    fn resolve(&self, step: ClientStep, cell: CellId, amount: i64) -> Option<StepRequest> {
        let earlier = self.by_step.iter().flatten();
        let was_read = earlier.clone().any(|request| request.access == Access::Read && request.cell == cell);
        let spec = self.spec(cell);
        // Under a unique constraint, recording a job inserts a row, which does not depend on what was read.
        let inserts_row =
            (spec.kind, spec.store, spec.keys) == (ResourceKind::Job, ResourceStore::Database, KeyUse::Unique);
        let access = match step {
            ClientStep::Write { .. } if inserts_row => Access::Atomic,
            ClientStep::Read { .. } => Access::Read,
            ClientStep::Write { .. } if was_read => Access::Write,
            ClientStep::Write { .. } => Access::Replace,
            ClientStep::Atomic { .. } => Access::Atomic,
            ClientStep::Call => Access::Call,
            ClientStep::Begin => return Some(self.transaction_control(Access::Begin)),
            ClientStep::Commit => return Some(self.transaction_control(Access::Commit)),
            ClientStep::Lock { .. }
            | ClientStep::Unlock { .. }
            | ClientStep::Extend { .. }
            | ClientStep::Check { .. }
            | ClientStep::Work(_) => return None,
        };
        let target = (access != Access::Call).then_some(cell);
        let ordinal = earlier.filter(|request| request.access.is_effect() && request.effect.cell == target).count();
        let amount = match spec.kind {
            _ if !access.is_update() => 0,
            ResourceKind::Register => 0,
            ResourceKind::Stock => -1,
            ResourceKind::Ledger => step.amount().unwrap_or(amount),
            ResourceKind::Job => 1,
        };
        Some(StepRequest { access, cell, effect: EffectStep { cell: target, ordinal: ordinal as u16 }, amount })
    }
}
