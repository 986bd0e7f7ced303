//! The edit that has clients claim their work before they do it.

use std::sync::Arc;

use locklab_history::{CellId, ClientStep, Guard, ResourceKind};
use locklab_scenario::{ClientSettings, Placeholder, ResourceSettings, Scenario};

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

    /// Makes all requests that give the status of this name one state the same operation, such as `paid:{invoice}`.
    /// The id alone would make a provider take a later refund for a repeat of the payment.
    pub(super) fn name_operations_after(&mut self, status: Arc<str>) {
        let old = self.scenario.clone();
        self.edit_writers(&|client| {
            let action = new_state(client, &old, &status).unwrap_or("change");
            client.operation = Some(format!("{action}:{}", Placeholder::Cell(status.clone())).into());
        });
    }
}

/// Returns the state that a client gives to the status of this name.
fn new_state<'a>(client: &ClientSettings, scenario: &'a Scenario, status: &str) -> Option<&'a str> {
    let cell = scenario.cell_named(status)?;
    let state = client.steps.iter().filter(|step| step.cell(client.cell) == Some(cell)).find_map(|step| match step {
        ClientStep::Write { options, .. } | ClientStep::Atomic { options, .. } => options.to,
        _ => None,
    });
    scenario.cell(cell)?.1.states.get(usize::from(state.unwrap_or(1))).map(|state| &**state)
}
