//! Chooses how much is left of each stock, balance and limit on rows.
//!
//! A limit is exceeded only when it is nearly reached. But the last item hides a sale that is applied twice, and a race
//! in the steps that follow a sale, so such clients also run with plenty.

use locklab_edits::{can_repeat, effect_steps};
use locklab_history::{CellId, ClientStep, ResourceKind};
use locklab_locks::LockSpec;
use locklab_scenario::{Bound, ClientSettings, ResourceSettings, Scenario};

use super::expected::Expected;
use super::rivals::{has_one_operation, resource_indexes};

/// The operations for which a plentiful resource has room: each client of a run, and repeats.
const PLENTY: i64 = 5;

/// Which of the resources with a limit have room for only one operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Scarce {
    All,
    /// The resource with this index, because any of several may run out first.
    Only(usize),
    None,
    /// All have room for one operation and nearly a second, which then stops between two updates of one cell.
    Partly,
}

/// Returns a scenario with each different supply that its clients need.
pub(super) fn supplies(scenario: &Scenario, lock: &LockSpec, expected: Expected) -> Vec<(Scarce, Scenario)> {
    let needs_plenty = expected.has_duplicates()
        || scenario.lock.connection_policy(lock).resends > 0
        || (scenario.clients.len() > 1 && has_one_operation(scenario))
        || scenario.clients.iter().any(|client| can_repeat(client) || effect_steps(client).len() > 1);
    let others = [Scarce::None].into_iter().chain((0..scenario.resources.len()).map(Scarce::Only));
    let mut supplies: Vec<(Scarce, Scenario)> = Vec::new();
    for scarce in [Scarce::All].into_iter().chain(others.filter(|_| needs_plenty)) {
        let is_scarce = |index| scarce == Scarce::All || scarce == Scarce::Only(index);
        let supplied =
            with_room(scenario, |index, demand| if is_scarce(index) { demand } else { demand.saturating_mul(PLENTY) });
        if supplies.iter().all(|(_, known)| known.resources != supplied.resources) {
            supplies.push((scarce, supplied));
        }
    }
    if scenario.clients.iter().any(updates_cell_twice) {
        supplies.push((Scarce::Partly, with_room(scenario, |_, demand| demand.saturating_mul(2) - 1)));
    }
    supplies
}

/// Gives each resource its `room`, which is a function of its index and of the most that one operation takes from it.
pub(super) fn with_room(scenario: &Scenario, room: impl Fn(usize, i64) -> i64) -> Scenario {
    let mut supplied = scenario.clone();
    let owners = resource_indexes(scenario);
    for (index, resource) in supplied.resources.iter_mut().enumerate() {
        let cells = (0..).map(CellId).zip(&owners).filter(|(_, owner)| **owner == index);
        let uses = cells.flat_map(|(cell, _)| scenario.clients.iter().map(move |client| (client, cell)));
        let most = uses.map(|(client, cell)| demand(client, cell, resource)).max().unwrap_or(0);
        let room = room(index, most);
        match (resource.kind, resource.bound_value()) {
            _ if most == 0 => {}
            (ResourceKind::Stock, _) => resource.initial = room,
            (ResourceKind::Ledger, Some(minimum)) => resource.initial = minimum.saturating_add(room),
            // A limit of one says that the row is unique.
            (ResourceKind::Rows, Some(2..)) => resource.bound = Some(Bound::At(room)),
            _ => {}
        }
    }
    for rows in 0..scenario.resources.len() {
        if let Some(stock) = counter_of(scenario, rows) {
            supplied.resources[rows].bound = Some(Bound::At(supplied.resources[stock].initial));
        }
    }
    supplied
}

/// Returns the stock that counts the free places of some rows, as `seats` does for `bookings`. It starts at their
/// limit, and nothing else enforces that limit: each plain insert takes one item, and nobody counts the rows.
fn counter_of(scenario: &Scenario, rows: usize) -> Option<usize> {
    let (resource, owners) = (&scenario.resources[rows], resource_indexes(scenario));
    if resource.kind != ResourceKind::Rows || resource.unique_index {
        return None;
    }
    let count = |client: &ClientSettings, index: usize, is_wanted: fn(&ClientStep) -> bool| {
        let cells = client.steps.iter().filter(|step| is_wanted(step)).filter_map(|step| step.cell(client.cell));
        cells.filter(|cell| owners[usize::from(cell.0)] == index).count()
    };
    scenario.resources.iter().enumerate().position(|(index, stock)| {
        (stock.kind, Some(stock.initial), stock.cells.len())
            == (ResourceKind::Stock, resource.bound_value(), resource.cells.len())
            && scenario.clients.iter().all(|client| {
                count(client, rows, |step| !matches!(step, ClientStep::Insert { is_checked: false, .. })) == 0
                    && count(client, rows, |_| true) == count(client, index, |step| step.is_update())
            })
    })
}

fn updates_cell_twice(client: &ClientSettings) -> bool {
    let updates = client.steps.iter().filter(|step| step.is_update() && !matches!(step, ClientStep::Claim { .. }));
    let cells = Vec::from_iter(updates.map(|step| step.cell(client.cell)));
    (1..cells.len()).any(|index| cells[..index].contains(&cells[index]))
}

/// Returns the items, funds or rows that one operation takes from a cell.
fn demand(client: &ClientSettings, cell: CellId, resource: &ResourceSettings) -> i64 {
    let updates = client.steps.iter().filter(|step| step.is_update() && step.cell(client.cell) == Some(cell));
    match resource.kind {
        ResourceKind::Ledger => updates.map(|step| -step.amount().unwrap_or(client.amount).min(0)).sum(),
        _ => updates.count() as i64,
    }
}
