//! Chooses how much is left of each stock, balance and limit on rows. That amount is its *room*.
//!
//! A limit is exceeded only when it is nearly reached. But the last item hides a sale that is applied twice, and a race
//! in the steps that follow a sale, so such clients also run with plenty.
//!
//! A test starts only from room that earlier requests can have left. Those are like the test's own, so they take from
//! everything that its requests share. If each takes a seat and adds a booking, 9 seats and room for 10 bookings can
//! become 1 and 2, but not 1 and 1. A balance that the file also credits can go up again, so it moves by itself.

use locklab_edits::{Design, can_repeat, effect_steps};
use locklab_history::{CellId, ClientStep, LimitRule};
use locklab_scenario::{Bound, ClientSettings, ResourceSettings, Scenario};

use super::rival::has_one_operation;
use crate::expected::Expected;

/// The operations for which a plentiful balance has room: each client of a run, and repeats.
const PLENTY: i64 = 5;

/// Which of the shared resources have as little room as still lets each request succeed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scarce {
    All,
    /// The resource with this index, and those that run out together with it.
    Only(usize),
    None,
    /// All have room for one operation and nearly a second, which then stops between two updates of one cell.
    Partly,
}

/// A resource that the requests of a test take from.
struct Supply {
    /// The index of the resource.
    index: usize,
    room: i64,
    /// The most that one of the test's requests needs.
    need: i64,
    is_shared: bool,
    /// If the file's operations both raise and lower it, the least change that they can make together.
    step: Option<i64>,
}

/// Returns a test's scenario with each different supply that its clients need.
pub(super) fn supplies(design: &Design, scenario: &Scenario) -> Vec<(Scarce, Scenario)> {
    let mut choices = vec![Scarce::All];
    if needs_plenty(design, scenario) {
        choices.extend([Scarce::None].into_iter().chain((0..scenario.resources.len()).map(Scarce::Only)));
    }
    choices.extend(scenario.clients.iter().any(updates_cell_twice).then_some(Scarce::Partly));

    let mut supplies: Vec<(Scarce, Scenario)> = Vec::new();
    for scarce in choices {
        let supplied = supplied(&design.scenario, scenario, scarce);
        if supplies.iter().all(|(_, known)| known.resources != supplied.resources) {
            supplies.push((scarce, supplied));
        }
    }
    supplies
}

/// Returns the stocks and balances that should be tested with plenty, but never have room for a second operation.
pub(crate) fn never_plentiful(design: &Design) -> Vec<&ResourceSettings> {
    let file = &design.scenario;
    let mut supplies = Supply::all(file, file);
    supplies.retain(|supply| supply.step.is_none() && supply.room < 2 * supply.need && needs_plenty(design, file));
    // A limit on rows is the rule itself, and not an amount that happens to be left.
    supplies.iter().map(|supply| &file.resources[supply.index]).filter(|it| it.kind.is_balance()).collect()
}

/// Returns a resource whose limit the requests of `tests` use up together, although it has room for both in all of
/// them.
pub(crate) fn unreached_limit<'a>(
    file: &Scenario,
    tests: impl Iterator<Item = &'a Scenario>,
) -> Option<&ResourceSettings> {
    let mut shared =
        Vec::from_iter(tests.filter(|test| test.clients.len() > 1).flat_map(|test| Supply::all(file, test)));
    shared.retain(|supply| supply.is_shared && supply.step.is_none());
    let is_reached = |index| shared.iter().any(|supply| supply.index == index && supply.room < 2 * supply.need);
    shared.iter().find(|supply| !is_reached(supply.index)).map(|supply| &file.resources[supply.index])
}

fn needs_plenty(design: &Design, scenario: &Scenario) -> bool {
    Expected(&design.scenario).has_duplicates()
        || scenario.lock.connection_policy(&design.lock).resends > 0
        || (scenario.clients.len() > 1 && has_one_operation(scenario))
        || scenario.clients.iter().any(|client| can_repeat(client) || effect_steps(client).len() > 1)
}

fn supplied(file: &Scenario, scenario: &Scenario, scarce: Scarce) -> Scenario {
    let is_scarce = |supply: &Supply| match scarce {
        Scarce::All | Scarce::Partly => supply.is_shared,
        Scarce::Only(index) => supply.is_shared && supply.index == index,
        Scarce::None => false,
    };
    let (mut refilled, mut consumed): (Vec<Supply>, Vec<Supply>) =
        Supply::all(file, scenario).into_iter().partition(|supply| supply.step.is_some());
    for supply in &mut refilled {
        supply.room = match is_scarce(supply) {
            true if scarce == Scarce::Partly => supply.at_least(2 * supply.need) - supply.step.unwrap_or_default(),
            true => supply.at_least(supply.need),
            false => supply.at_least(supply.need * PLENTY).max(supply.room),
        };
    }
    consumed.retain(|supply| supply.is_shared);
    if consumed.iter().any(is_scarce) {
        scenario.clients.iter().for_each(|client| consume(&mut consumed, client, scenario));
    }
    let mut supplied = scenario.clone();
    for supply in refilled.iter().chain(&consumed) {
        set_room(&mut supplied.resources[supply.index], supply.room);
    }
    supplied
}

/// Repeats a client's operation for as long as each request of the test would still have room afterwards.
fn consume(supplies: &mut [Supply], client: &ClientSettings, scenario: &Scenario) {
    let taken = |supply: &Supply| most(scenario, supply.index, |cell| -amounts(client, cell, scenario).sum::<i64>());
    let repeats = supplies.iter().filter_map(|supply| (supply.room - supply.need).checked_div(taken(supply)));
    let repeats = repeats.min().unwrap_or(0).max(0);
    supplies.iter_mut().for_each(|supply| supply.room -= repeats * taken(supply));
}

impl Supply {
    /// Returns the resources of a test's `scenario` that have a limit, and that its requests take from.
    fn all(file: &Scenario, scenario: &Scenario) -> Vec<Supply> {
        let supplies = scenario.resources.iter().enumerate().filter_map(|(index, resource)| {
            let debits = |client, cell| -amounts(client, cell, scenario).map(|amount| amount.min(0)).sum::<i64>();
            let needs = scenario.clients.iter().map(|client| most(scenario, index, |cell| debits(client, cell)));
            let is_shared = |cell: CellId| scenario.clients.iter().all(|it| scenario.cells_of(it).contains(&cell));
            Some(Supply {
                index,
                room: room(resource)?,
                need: needs.max().filter(|need| *need > 0)?,
                is_shared: cells(scenario, index).any(is_shared),
                step: step(file, index),
            })
        });
        supplies.collect()
    }

    /// Returns the least room, of at least `wanted`, that whole steps lead to.
    fn at_least(&self, wanted: i64) -> i64 {
        wanted + (self.room - wanted).rem_euclid(self.step.unwrap_or(1))
    }
}

/// Computes [`Supply::step`] for the resource with this index. Any cell can take the role of any other.
fn step(file: &Scenario, resource: usize) -> Option<i64> {
    let uses = cells(file, resource).flat_map(|cell| file.clients.iter().map(move |client| (client, cell)));
    let totals = Vec::from_iter(uses.map(|(client, cell)| amounts(client, cell, file).sum::<i64>()));
    let goes_both_ways = totals.iter().any(|total| *total > 0) && totals.iter().any(|total| *total < 0);
    goes_both_ways.then(|| totals.into_iter().fold(0, greatest_common_divisor))
}

/// Iterates over what each of a client's updates adds to the room of a cell.
fn amounts(client: &ClientSettings, cell: CellId, scenario: &Scenario) -> impl Iterator<Item = i64> {
    let takes_amount = scenario.resources[scenario.resource_index(cell)].kind.takes_amount();
    let updates = client.steps.iter().filter(move |step| step.is_update() && step.cell(client.cell) == Some(cell));
    updates.map(move |step| if takes_amount { step.amount().unwrap_or(client.amount) } else { -1 })
}

/// Returns the highest `amount` among the cells of a resource, and at least zero. They all start with the same room.
fn most(scenario: &Scenario, resource: usize, amount: impl Fn(CellId) -> i64) -> i64 {
    cells(scenario, resource).map(amount).fold(0, i64::max)
}

fn cells(scenario: &Scenario, resource: usize) -> impl Iterator<Item = CellId> {
    (0..scenario.cells().count() as u8).map(CellId).filter(move |cell| scenario.resource_index(*cell) == resource)
}

/// Returns `None` for a resource without a limit on an amount.
fn room(resource: &ResourceSettings) -> Option<i64> {
    match resource.kind.limit_rule() {
        LimitRule::SellsOut => Some(resource.initial),
        LimitRule::StatedMinimum => Some(resource.initial - resource.bound_value()?),
        LimitRule::StatedMaximum => resource.bound_value(),
        LimitRule::None | LimitRule::OneTransition => None,
    }
}

/// Returns a test's resources with room for one more request before its rivals.
///
/// A stock or a balance had that much one request earlier, even if the file starts with less. A limit on rows did not.
pub(crate) fn with_room_for_another(design: &Design, test: &Scenario) -> Vec<ResourceSettings> {
    let mut resources = test.resources.to_vec();
    for supply in Supply::all(&design.scenario, test).into_iter().filter(|supply| supply.room < 2 * supply.need) {
        let (stated, wanted) = (&design.scenario.resources[supply.index], supply.room + supply.need);
        let most = room(stated).filter(|_| !stated.kind.is_balance());
        set_room(&mut resources[supply.index], most.map_or(wanted, |most| most.min(wanted)));
    }
    resources
}

fn set_room(resource: &mut ResourceSettings, room: i64) {
    match resource.kind.limit_rule() {
        LimitRule::StatedMaximum => resource.bound = Some(Bound::At(room)),
        _ => resource.initial = room.saturating_add(resource.bound_value().unwrap_or(0)),
    }
}

fn updates_cell_twice(client: &ClientSettings) -> bool {
    let updates = client.steps.iter().filter(|step| step.is_update() && !matches!(step, ClientStep::Claim { .. }));
    let cells = Vec::from_iter(updates.map(|step| step.cell(client.cell)));
    (1..cells.len()).any(|index| cells[..index].contains(&cells[index]))
}

fn greatest_common_divisor(one: i64, other: i64) -> i64 {
    if other == 0 { one.abs() } else { greatest_common_divisor(other, one % other) }
}
