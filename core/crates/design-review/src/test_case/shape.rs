//! Recognizes tests that differ only in names.

use locklab_history::CellId;
use locklab_history::wire::{ClientId, LockId};
use locklab_scenario::{ClientSettings, Scenario};

use super::rival::has_one_operation;

/// What a test is without its names, and without the choice among keys and among the cells of one resource. Those are
/// numbered by their first use.
#[derive(PartialEq)]
pub(super) struct Shape {
    clients: Vec<ClientSettings>,
    /// The index of the resource of each cell that is used.
    resources: Vec<usize>,
    is_one_operation: bool,
    is_one_process: bool,
}

impl Shape {
    /// Returns the shape of a test, and that of the same test with holder and rival exchanged.
    pub fn in_both_orders(scenario: &Scenario, has_lock: bool) -> [Shape; 2] {
        let scenario = &*scenario.with_expanded_keys();
        let mut clients = Vec::from_iter((0..).map(ClientId).zip(&scenario.clients));
        let shape = Shape::new(scenario, &clients, has_lock);
        clients.reverse();
        [shape, Shape::new(scenario, &clients, has_lock)]
    }

    fn new(scenario: &Scenario, clients: &[(ClientId, &ClientSettings)], has_lock: bool) -> Shape {
        let cells = Vec::from_iter(clients.iter().flat_map(|(_, client)| scenario.cells_of(client)));
        let keys = Vec::from_iter(clients.iter().flat_map(|(_, client)| &client.locks).map(|(key, _)| *key));
        let blank = |(id, client): &(ClientId, &ClientSettings)| {
            let mut blank = client.with_cells(|cell| CellId(first_use(&cells, &cell)));
            for (key, _) in &mut blank.locks {
                *key = LockId(if has_lock { first_use(&keys, key) } else { 0 });
            }
            // A client's clock and links go with its name.
            if !scenario.has_own_clock_or_link(*id) {
                blank.name = Default::default();
            }
            if !client.does_work(&scenario.resources) && client.cells().next().is_some() {
                blank.cell = CellId::default();
            }
            ClientSettings { operation: None, process: None, ..blank }
        };
        Shape {
            clients: clients.iter().map(blank).collect(),
            resources: cells.iter().map(|cell| scenario.resource_index(*cell)).collect(),
            is_one_operation: has_one_operation(scenario),
            is_one_process: matches!(clients, [(_, one), (_, other)] if one.process.is_some() && one.process == other.process),
        }
    }
}

fn first_use<T: PartialEq>(uses: &[T], item: &T) -> u8 {
    uses.iter().take_while(|other| *other != item).count() as u8
}
