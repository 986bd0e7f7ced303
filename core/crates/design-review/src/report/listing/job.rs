//! How a listing shows the record of a job: as one row for each run.
//!
//! A simulation sends two statements to record a run. One updates the job's value, which the accounting follows, and
//! one inserts the run's key. An application needs only one of them, and [`laid_out`] says which. It has both only
//! where the result of the simulation can depend on both.

use locklab_history::time::Span;
use locklab_history::{Access, CellId, ClientStep};
use locklab_resource::{CellSpec, KeyUse, ResourceStore};
use locklab_scenario::SkippedRun;

use super::client::Client;
use super::side::Side;
/// Returns the side with the record of each job [laid out](laid_out).
pub(super) fn with_records(mut side: Side) -> Side {
    side.cells = (0..side.cells.len()).map(|index| laid_out(&side, CellId(index as u8))).collect();
    side
}

/// What the clients on one side of the diff do with a job. The cells of a resource share a table, and so a `Usage`.
#[derive(Clone, Copy, Default)]
pub(super) struct Usage {
    /// Whether a step reads or updates the record.
    pub has_record: bool,
    pub has_claim: bool,
    /// Whether its runs are times in a schedule, for which no row exists beforehand.
    pub is_scheduled: bool,
    /// Whether a client asks which of several runs of one cell are done.
    tells_runs_apart: bool,
    /// Whether the job's row is guarded or locked.
    needs_row: bool,
    /// Whether a mark in that row could not do what the run's key does.
    needs_key: bool,
}

impl Usage {
    pub fn new(side: &Side, cell: CellId) -> Usage {
        let (scenario, spec) = (&side.design.scenario, &side.plan.data.cells[usize::from(cell.0)]);
        let resource = scenario.resource_index(cell);
        let mut usage = Usage {
            needs_row: spec.guard.stores_tokens() || spec.guard.detects_conflicts(),
            needs_key: matches!(spec.keys, KeyUse::Unique | KeyUse::Idempotent),
            ..Usage::default()
        };
        let mut has_other_data = false;
        for (index, client) in scenario.clients.iter().enumerate() {
            let Some(job) = scenario.job_of(client).filter(|job| scenario.resource_index(*job) == resource) else {
                continue;
            };
            let mut sharers = scenario.clients.iter().filter(|other| scenario.job_of(other) == Some(job));
            let has_several_runs = sharers.any(|it| {
                it.runs > 1 || it.operation_name(&scenario.resources) != client.operation_name(&scenario.resources)
            });
            usage.is_scheduled |= client.runs > 1
                && client.every > Span::ZERO
                && scenario.resources[resource].skipped_run != SkippedRun::DoneByNext;
            usage.tells_runs_apart |= has_several_runs && client.skip_if_done;
            usage.add_steps(Client { side, index }, job, has_several_runs);
            has_other_data |= client.cells().any(|other| other != job);
        }
        // All runs share the guard or the lock of the row. That may be what protects their other data.
        usage.needs_key |= usage.tells_runs_apart && (usage.is_scheduled || (usage.needs_row && has_other_data));
        usage
    }

    fn add_steps(&mut self, client: Client, job: CellId, has_several_runs: bool) {
        let worker = client.worker();
        for step in client.steps_on(job) {
            let request = worker.requests.of_step(step).expect("the step uses the job");
            self.has_claim |= request.access == Access::Claim;
            self.has_record |= request.access != Access::Claim && !client.only_names_job(step, job);
            match worker.steps[step] {
                ClientStep::Read { for_update, .. } => {
                    self.needs_row |= for_update;
                    // A mark does not say which of a run's updates has set it.
                    self.needs_key |= worker.skip_if_done && request.effect.ordinal > 0;
                }
                ClientStep::Claim { .. } => {}
                _ => self.needs_row |= has_several_runs && reads_later_in_transaction(client, step),
            }
        }
    }
}

/// Returns what the store holds for a cell. A job has its record and its claims only if a step uses them.
pub(super) fn stored<'s>(side: &'s Side, cell: CellId) -> Vec<&'s CellSpec> {
    if !side.has(cell) {
        return Vec::new();
    }
    let (spec, claims) = (side.spec(cell), &side.claims[usize::from(cell.0)]);
    if !spec.kind.has_shared_runs() {
        return vec![spec];
    }
    let usage = Usage::new(side, cell);
    usage.has_record.then_some(spec).into_iter().chain(usage.has_claim.then_some(claims)).collect()
}

/// Returns a cell with the tables that record the runs of a job:
///
/// - `INSERT INTO report_runs (id) VALUES (:run_id)` adds a row for the run;
/// - `UPDATE invoice SET value = :value WHERE id = :id` marks the row of an item as done;
/// - or the job has both: a row, as for its fencing token, and one for each run.
fn laid_out(side: &Side, cell: CellId) -> CellSpec {
    let mut spec = side.spec(cell).clone();
    if !spec.kind.has_shared_runs() {
        return spec;
    }
    let usage = Usage::new(side, cell);
    if (usage.needs_key || usage.is_scheduled) && !usage.needs_row && spec.store != ResourceStore::Redis {
        spec.table = spec.key_table.clone();
    } else if !usage.needs_key {
        spec.keys = KeyUse::Ignored;
        if usage.tells_runs_apart {
            spec.name = format!("{}:<id>", spec.table).into();
        }
    }
    spec
}

/// In `begin, write job, read wallet, write wallet, commit`, the lock on the job's row also protects the wallet.
fn reads_later_in_transaction(client: Client, step: usize) -> bool {
    let steps = &client.worker().steps;
    let mut rest = (step..steps.len()).take_while(|later| client.is_in_transaction(*later));
    rest.any(|later| matches!(steps[later], ClientStep::Read { .. } | ClientStep::Insert { is_checked: true, .. }))
}
