//! The edit that has clients claim their work before they do it.

use std::sync::Arc;

use locklab_history::{CellId, Guard, ResourceKind};
use locklab_scenario::{Placeholder, ResourceSettings, Scenario};

use super::{Design, steps};

impl Design {
    /// Only a job can be claimed. So timed work gets a record, and the call for a status becomes a job.
    pub(super) fn add_claims(&mut self) {
        let added_job = self.status_behind_calls().filter(|_| !self.is_job()).map(|name| self.add_job_for(name));
        let (old, is_lock_transaction) = (&self.scenario.clone(), self.lock.is_transaction_scoped());
        self.edit_writers(&|client| {
            if let Some(job) = added_job.or_else(|| old.job_of(client)) {
                steps::claim_first(client, job, old, is_lock_transaction);
            }
        });
        let timed = self.scenario.resources.iter_mut().filter(|resource| resource.kind.is_timed_job());
        timed.for_each(|resource| resource.kind = ResourceKind::Job);
    }

    /// Adds a job beside the status of this name, which all requests for that status share.
    fn add_job_for(&mut self, status: Arc<str>) -> CellId {
        let Scenario { resources, clients, .. } = &mut self.scenario;
        let beside = resources.iter().find(|it| it.cells.contains(&status)).expect("the status is in the scenario");
        resources.push(ResourceSettings {
            kind: ResourceKind::Job,
            cells: vec![format!("{status}_job").into()],
            belongs_to: vec![status.clone()],
            guard: Some(Guard::None),
            stored_in: beside.stored_in,
            engine: beside.engine,
            ..ResourceSettings::default()
        });
        // With several resources, every step must name its cell.
        clients.iter_mut().for_each(|client| *client = client.with_cells(|cell| cell));
        self.name_operations_after(status);
        CellId(self.scenario.cells().count() as u8 - 1)
    }

    /// Makes all requests for the cell of this name one operation.
    pub(super) fn name_operations_after(&mut self, cell: Arc<str>) {
        let operation: Arc<str> = Placeholder::Cell(cell).to_string().into();
        self.edit_writers(&|client| client.operation = Some(operation.clone()));
    }
}
