//! Decides which cells a different operation shares with the holder, and gives it cells and keys of its own for the rest.

use std::sync::Arc;

use locklab_history::wire::LockId;
use locklab_history::{CellId, ResourceKind};
use locklab_locks::LockSpec;
use locklab_scenario::{ClientSettings, KeyTemplate, Placeholder, Scenario};

/// The cells that a rival shares: pairs of a cell in its steps, and the holder's cell that takes its place.
///
/// A transfer from `payer` to `payee` with the pair `(payer, payee)` goes from `payee` to a cell of its own.
pub(super) struct Sharing(Vec<(CellId, CellId)>);

impl Sharing {
    /// Shares all of a client's cells that a different operation can. Returns `None` if there is no such cell.
    pub fn all(file: &Scenario, client: &ClientSettings) -> Option<Sharing> {
        let shared = file.cells_of(client).into_iter().filter_map(|cell| Sharing::only(file, &[(cell, cell)]));
        let pairs = Vec::from_iter(shared.flat_map(|sharing| sharing.0));
        (!pairs.is_empty()).then_some(Sharing(pairs))
    }

    /// Shares these pairs, and the cells to which they belong. Returns `None` if a different operation cannot: because
    /// a pair mixes two resources or is the record of a job, or because one cell would have to be two.
    pub fn only(file: &Scenario, pairs: &[(CellId, CellId)]) -> Option<Sharing> {
        let (mut shared, mut open) = (Vec::new(), pairs.to_vec());
        while let Some((theirs, own)) = open.pop() {
            if shared.contains(&(theirs, own)) {
                continue;
            }
            let resource = file.resource_index(own);
            if resource != file.resource_index(theirs)
                || file.resources[resource].kind == ResourceKind::Job
                || shared.iter().any(|pair| pair.0 == theirs || pair.1 == own)
            {
                return None;
            }
            shared.push((theirs, own));
            open.extend(file.parent_of(theirs).zip(file.parent_of(own)));
        }
        Some(Sharing(shared))
    }

    /// Changes the cells and keys of the second client of `scenario`.
    pub fn apply_to_rival(&self, scenario: &mut Scenario) {
        let old = scenario.clone();
        let old_name = |cell: CellId| old.cell(cell).expect("a client's cell exists").0.clone();
        let mut new_names: Vec<(Arc<str>, Arc<str>)> = Vec::new();
        for cell in old.cells_of(&old.clients[1]) {
            let new_name = match self.0.iter().find(|(theirs, _)| *theirs == cell) {
                Some((_, shared)) => old_name(*shared),
                None => add_cell(scenario, old.resource_index(cell), &old_name(cell)),
            };
            new_names.push((old_name(cell), new_name));
        }
        let for_rival = |name: Arc<str>| new_names.iter().find(|(old, _)| *old == name).map_or(name, |it| it.1.clone());
        // A new cell changes the ids of the later ones, but no name.
        let id_of = |name: Arc<str>| scenario.cell_named(&name).expect("no cell was removed");
        scenario.clients = vec![
            old.clients[0].with_cells(|cell| id_of(old_name(cell))),
            old.clients[1].with_cells(|cell| id_of(for_rival(old_name(cell)))),
        ];
        rename_in_keys(scenario, |placeholder| match placeholder {
            Placeholder::Cell(name) => Some(Placeholder::Cell(for_rival(name.clone())).into()),
            Placeholder::OwnCell | Placeholder::Client | Placeholder::Operation => None,
        });
        // It has done its part, and says nothing about the new cells.
        scenario.resources.iter_mut().for_each(|resource| resource.belongs_to.clear());
    }
}

/// Replaces placeholders in the keys of the second client of `scenario`. The first keeps its keys.
pub(super) fn rename_in_keys(scenario: &mut Scenario, replacement: impl Fn(&Placeholder) -> Option<KeyTemplate>) {
    let keys = &mut scenario.lock.keys;
    for (lock, _) in &mut scenario.clients[1].locks {
        let key = keys[usize::from(lock.0)].replace(&replacement);
        let index = keys.iter().position(|known| *known == key).unwrap_or(keys.len());
        if index == keys.len() {
            keys.push(key);
        }
        *lock = LockId(index as u8);
    }
}

/// Returns a valid name such as `other-wallet` that is not taken.
pub(super) fn other_name(name: &str, is_taken: impl Fn(&str) -> bool) -> Arc<str> {
    let prefixes = ["other".to_owned()].into_iter().chain((2..).map(|number| format!("other{number}")));
    let mut names =
        prefixes.map(|prefix| String::from_iter(format!("{prefix}-{name}").chars().take(LockSpec::MAX_NAME_CHARS)));
    names.find(|name| !is_taken(name)).expect("the names never run out").into()
}

/// Adds a cell to the resource with this index, and returns its name.
fn add_cell(scenario: &mut Scenario, resource: usize, like: &str) -> Arc<str> {
    let name = other_name(like, |name| scenario.cell_named(name).is_some());
    scenario.resources[resource].cells.push(name.clone());
    name
}
