//! Asks for the lock key, and says which data the requests of a test shared.

use locklab_edits::Design;
use locklab_edits::wording::join_with_and;
use locklab_history::CellId;
use locklab_i18n::{Text, tr};
use locklab_scenario::{KeyTemplate, Placeholder, Scenario};

use crate::TestRun;
use crate::test_case::{Rival, SharedCell};

/// Asks for the key of a design with several resources. A key that the file omits is the usual reason for a wrong pass.
pub(super) fn key_hint(design: &Design) -> Option<Text> {
    let [data, _, ..] = design.updated_resources()[..] else { return None };
    let key = KeyTemplate::named_after(Placeholder::Cell(data.cells[0].clone())).to_string();
    design
        .takes_lock()
        .then(|| tr!("If your lock key is named after some of the data, say so, as in `key = \"{key}\"`.", key))
}

/// Says how the cells of a test run's rival differ from the file's, as a clause.
pub(super) fn shared_cells(file: &Scenario, test_run: &TestRun) -> Option<Text> {
    let (holder, rival) = (test_run.scenario.clients.first()?, test_run.scenario.clients.get(1)?);
    let other_roles = match test_run.rival()? {
        Rival::Crossing { shared: [one, other], .. } if (one.cell, other.cell) == (other.known_as, one.known_as) => {
            return Some(tr!(
                "two requests swap {one} and {other}",
                one = quoted(file, one.cell),
                other = quoted(file, other.cell)
            ));
        }
        rival => Vec::from_iter(partly_shared(rival)?.into_iter().filter(|it| it.cell != it.known_as)),
    };
    if other_roles.is_empty() {
        let theirs = test_run.scenario.cells_of(rival);
        let common = test_run.scenario.cells_of(holder).into_iter().filter(|cell| theirs.contains(cell));
        let name = join_with_and(common.map(|cell| quoted(&test_run.scenario, cell)).collect());
        return Some(tr!("two requests have only {name} in common", name));
    }
    let clauses = other_roles.into_iter().map(|SharedCell { cell, known_as }| {
        tr!(
            "{holder}'s {shared} is {rival}'s {known_as}",
            holder = &holder.name,
            shared = quoted(file, cell),
            rival = &rival.name,
            known_as = quoted(file, known_as)
        )
    });
    Some(join_with_and(clauses.collect()))
}

/// Returns the cells of a rival that may not share all of them.
fn partly_shared(rival: Rival) -> Option<Vec<SharedCell>> {
    match rival {
        Rival::Neighbor { shared, .. } => Some(vec![shared]),
        Rival::Crossing { shared, .. } => Some(shared.to_vec()),
        Rival::Peer(_) | Rival::Different | Rival::Repeat | Rival::Faster | Rival::Nobody => None,
    }
}

/// Names a resource of which a test run's requests had different cells, and that the shared one could belong to.
pub(super) fn split(file: &Scenario, test_run: &TestRun) -> Option<Text> {
    let shared = file.with_parents(partly_shared(test_run.rival()?)?[0].cell);
    let test = &test_run.scenario;
    let (holder, theirs) = (&test.clients[0], test.cells_of(test.clients.get(1)?));
    // It is most often what the key is named after.
    let in_keys = test.keys_of(holder).flat_map(|key| test.cells_named_in(key));
    let own = in_keys.chain(test.cells_of(holder)).find(|cell| {
        let resource = test.resource_index(*cell);
        let has_other_cell = theirs.iter().any(|other| test.resource_index(*other) == resource);
        let is_related = shared.iter().any(|it| file.resource_index(*it) == resource);
        has_other_cell && !theirs.contains(cell) && !is_related && !test.resources[resource].kind.has_shared_runs()
    })?;
    Some(tr!(
        "The tests let two requests share {shared} but use different {other}. If that cannot happen, add `belongs_to = \"{name}\"` to the resource of {shared}.",
        shared = quoted(file, *shared.last()?),
        other = quoted(test, own),
        name = test.cell(own)?.0
    ))
}

fn quoted(scenario: &Scenario, cell: CellId) -> Text {
    Text::same(format!("`{}`", scenario.cell(cell).expect("a test's cells exist").0))
}
