//! Works out, before a run, which request each step sends and which effect it stands for.

use std::sync::Arc;

use locklab_history::{Access, CellId, ClientStep, EffectStep, OperationId, PlannedEffect};
use locklab_resource::{CellSpec, KeyUse, ResourceStore};

use crate::Progress;

/// The requests of one client's steps.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Requests {
    specs: Arc<[CellSpec]>,
    /// The client's operations.
    pub series: Series,
    /// One entry for each step.
    pub(crate) by_step: Vec<Option<StepRequest>>,
}

/// The operations that a client works on, one in each run.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Series {
    /// The first of them.
    pub first: OperationId,
    /// The name of their client or job, or their own. Their keys begin with it.
    pub name: Arc<str>,
    /// Whether the scenario states that name, as in `pay:{order}`. A new process then computes the same keys.
    pub is_stated: bool,
}

/// The part of a request that is the same in every operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct StepRequest {
    /// The kind of request.
    pub access: Access,
    /// Its target.
    pub cell: CellId,
    /// The step's own effect or, for a read, that of the next update of the cell.
    pub effect: EffectStep,
    /// What it adds to the cell.
    pub amount: i64,
    /// The new state of a status, as an index into its states.
    pub to: Option<u8>,
}

impl StepRequest {
    /// Returns what follows the operation in the request's key. The second update of a cell in `A-1` has `A-1.2`.
    pub fn key_suffix(self) -> String {
        match self.effect.ordinal {
            _ if self.effect.is_claim => ".claim".to_owned(),
            0 => String::new(),
            ordinal => format!(".{}", ordinal + 1),
        }
    }
}

impl Requests {
    /// Resolves the steps of a client. `own` and `amount` apply to the steps that state no cell or amount.
    pub fn new(series: Series, steps: &[ClientStep], own: CellId, amount: i64, specs: Arc<[CellSpec]>) -> Requests {
        let job = series.first.job();
        let mut requests = Requests { specs, series, by_step: Vec::new() };
        for step in steps {
            let request = match step {
                ClientStep::Work(_) => requests.work_statement(own),
                _ => requests.resolve(*step, step.cell(own).or(job).unwrap_or(own), amount),
            };
            requests.by_step.push(request);
        }
        requests
    }

    /// Returns the effects of each operation, in order. Filling a cache is none: it may be lost or left undone.
    pub fn effects(&self, steps: &[ClientStep]) -> Vec<PlannedEffect> {
        let owed = steps.iter().enumerate().filter(|(index, _)| !self.is_part_of_fill(*index));
        let effects = owed.filter_map(|(index, step)| {
            let StepRequest { access, effect, amount, to, .. } = self.by_step[index]?;
            let stores_call_result = step.options().stores_call_result;
            access.is_effect().then_some(PlannedEffect { step: effect, access, amount, to, stores_call_result })
        });
        effects.collect()
    }

    /// Returns the request that the step with this index sends, if it sends one.
    pub fn of_step(&self, index: usize) -> Option<StepRequest> {
        self.by_step[index]
    }

    pub(crate) fn spec(&self, cell: CellId) -> &CellSpec {
        &self.specs[usize::from(cell.0)]
    }

    pub(crate) fn meets_owner_check(&self) -> bool {
        self.specs.iter().any(|spec| spec.guard.checks_owner())
    }

    pub(crate) fn goes_to_database(&self, request: StepRequest) -> bool {
        request.access != Access::Call && self.spec(request.cell).store == ResourceStore::Database
    }

    pub(crate) fn operation(&self, progress: Progress) -> OperationId {
        self.series.first.with_number(match self.series.first {
            _ if self.series.is_stated => progress.run,
            // A new process begins the schedule of a job again. Any other operation comes back only from a queue.
            OperationId::Job { .. } | OperationId::Named { job: Some(_), .. } => progress.run,
            OperationId::Pass { .. } | OperationId::Named { job: None, .. } => progress.operations,
        })
    }

    /// Returns the request that begins or ends a transaction.
    pub(crate) fn transaction_control(&self, access: Access) -> StepRequest {
        let cell = self.specs.iter().position(|spec| spec.store == ResourceStore::Database);
        let cell = CellId(cell.expect("a valid scenario with transactions has a database") as u8);
        StepRequest { access, cell, effect: EffectStep::default(), amount: 0, to: None }
    }

    /// Returns the request of a duration step, if the client's `cell` is work in the database.
    fn work_statement(&self, cell: CellId) -> Option<StepRequest> {
        self.spec(cell).is_work_in_database().then(|| StepRequest { cell, ..self.transaction_control(Access::Work) })
    }

    /// Returns whether a step writes a cache, or is a call that fetches the entry, as in `read, call, write`. A client
    /// that also updates other data may have other reasons to call.
    fn is_part_of_fill(&self, step: usize) -> bool {
        let Some(request) = &self.by_step[step] else { return false };
        if request.access != Access::Call {
            return self.is_for_cache(request);
        }
        let (before, after) = self.by_step.split_at(step);
        let mut updates = self.by_step.iter().flatten().filter(|other| other.access.is_update());
        before.iter().flatten().any(|other| other.access == Access::Read && self.is_for_cache(other))
            && after.iter().flatten().any(|other| other.access == Access::Write)
            && updates.all(|update| self.is_for_cache(update))
    }

    pub(crate) fn is_for_cache(&self, request: &StepRequest) -> bool {
        self.spec(request.cell).kind.is_filled_on_miss()
    }

    /// Resolves the step that follows those in `by_step`.
    fn resolve(&self, step: ClientStep, cell: CellId, amount: i64) -> Option<StepRequest> {
        let earlier = self.by_step.iter().flatten();
        let was_read = earlier.clone().any(|request| request.access == Access::Read && request.cell == cell);
        let spec = self.spec(cell);
        // Under a unique constraint, recording a job inserts a row, which does not depend on what was read.
        let inserts_row =
            spec.kind.has_shared_runs() && (spec.store, spec.keys) == (ResourceStore::Database, KeyUse::Unique);
        let access = match step {
            ClientStep::Write { .. } if inserts_row => Access::Atomic,
            ClientStep::Read { .. } => Access::Read,
            ClientStep::Write { .. } if was_read => Access::Write,
            ClientStep::Write { .. } => Access::Replace,
            ClientStep::Atomic { is_checked: true, .. } => Access::Atomic,
            ClientStep::Atomic { is_checked: false, .. } => Access::Increment,
            ClientStep::Insert { is_checked: true, .. } => Access::CheckedInsert,
            ClientStep::Insert { is_checked: false, .. } => Access::Insert,
            ClientStep::Claim { .. } => Access::Claim,
            ClientStep::Call(_) => Access::Call,
            ClientStep::Begin => return Some(self.transaction_control(Access::Begin)),
            ClientStep::Commit => return Some(self.transaction_control(Access::Commit)),
            ClientStep::Lock { .. }
            | ClientStep::Unlock { .. }
            | ClientStep::Extend { .. }
            | ClientStep::Check { .. }
            | ClientStep::Work(_) => return None,
        };
        let target = (access != Access::Call).then_some(cell);
        let is_claim = access == Access::Claim;
        let effects = earlier.filter(|request| request.access.is_effect()).map(|request| request.effect);
        let ordinal = effects.filter(|effect| (effect.cell, effect.is_claim) == (target, is_claim)).count() as u16;
        let amount =
            if access.is_update() && !is_claim { spec.kind.added_amount(step.amount().unwrap_or(amount)) } else { 0 };
        let effect = EffectStep { cell: target, ordinal, is_claim };
        Some(StepRequest { access, cell, effect, amount, to: step.options().to })
    }
}
