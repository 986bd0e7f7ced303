//! Chooses who meets whom in the runs of a design review.
//!
//! Each [`Role`] is in turn the *holder*, which suffers the faults, and meets each of its [`Rival`]s. A copy of the
//! holder is not enough: it finishes the job of a holder that crashes, never overtakes it, and never brings another
//! order to the same balance.

use std::collections::BTreeSet;

use locklab_application::RedeliveryTiming;
use locklab_edits::role::{Role, scenario_with};
use locklab_edits::{System, replace_cell, work_time};
use locklab_history::time::Span;
use locklab_history::wire::{ClientId, LockId};
use locklab_history::{CellId, ClientStep, ResourceKind};
use locklab_scenario::{ClientSettings, Scenario};

/// How many times faster than the holder a [`Rival::Faster`] works.
const SPEED_UP: u64 = 10;

/// The client that competes with the holder.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Rival {
    /// Another kind of client in the file.
    Peer(ClientId),
    /// The same steps for a different operation on the same data.
    Different,
    /// Like `Different`, but it shares only the resource with this index, as two buyers share a stock but not a wallet.
    /// With one wallet, its row lock would keep them from racing for the stock.
    Neighbor(usize),
    /// A second request for the holder's own operation.
    Repeat,
    /// Like `Different` or, if operations share no data, like `Repeat`, but with much less work.
    Faster,
    /// Nobody, so nobody finishes what the holder leaves.
    Nobody,
}

/// A holder and its rival. Edits keep the ids of the clients, so it means the same in every design.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Pairing {
    pub holder: ClientId,
    pub rival: Rival,
}

/// Returns each pairing with its scenario, in which the holder is the first client. Equivalent ones are returned only
/// once: two buyers of item 1 would test the same as two buyers of item 2.
pub(super) fn pairings(system: &System, roles: &[Role]) -> Vec<(Pairing, Scenario)> {
    let peers = roles.iter().map(|role| Rival::Peer(role.id));
    let neighbors = (0..system.scenario.resources.len()).map(Rival::Neighbor);
    let (mut pairings, mut shapes) = (Vec::new(), Vec::new());
    for rival in peers.chain([Rival::Different, Rival::Repeat, Rival::Faster, Rival::Nobody]).chain(neighbors) {
        for holder in roles {
            let Some(mut scenario) = scenario(system, roles, holder, rival) else { continue };
            // A visibility timeout needs a worker for each delivery. Beside a rival, `Repeat` stands in for those.
            if rival != Rival::Nobody {
                let queues = scenario.clients.iter_mut().filter_map(|client| client.redelivery.as_mut());
                queues.for_each(|queue| queue.timing = RedeliveryTiming::AfterFailure);
            }
            let shape = shape(&scenario);
            if !shapes.contains(&shape) {
                shapes.push(shape);
                pairings.push((Pairing { holder: holder.id, rival }, scenario));
            }
        }
    }
    pairings
}

/// Returns whether all clients of a scenario ask for the same operation.
pub(super) fn has_one_operation(scenario: &Scenario) -> bool {
    let operation = |client: &ClientSettings| (scenario.job_of(client), client.operation_name().cloned());
    scenario
        .clients
        .windows(2)
        .all(|pair| operation(&pair[0]) == operation(&pair[1]) && operation(&pair[0]) != (None, None))
}

/// Returns whether a client runs a job on a schedule.
pub(super) fn is_scheduled(scenario: &Scenario, job: CellId) -> bool {
    scenario.cell(job).is_some_and(|(_, resource)| resource.catches_up)
        || scenario.clients.iter().any(|client| scenario.job_of(client) == Some(job) && client.every > Span::ZERO)
}

/// Returns the keys that belong to a client's operation alone. A file says so by naming the key after the operation or
/// after its one-off job, as in `lock:order-1`.
fn own_keys(scenario: &Scenario, client: &ClientSettings) -> Vec<LockId> {
    let job = scenario.job_of(client).filter(|job| !is_scheduled(scenario, *job));
    let names = [client.operation_name(), job.and_then(|job| scenario.cell(job)).map(|(name, _)| name)];
    let keys = client.locks.iter().map(|(key, _)| *key);
    keys.filter(|key| names.into_iter().flatten().any(|name| has_word(&scenario.lock.keys[usize::from(key.0)], name)))
        .collect()
}

fn has_word(key: &str, word: &str) -> bool {
    key.match_indices(word).any(|(start, _)| {
        !key[..start].ends_with(char::is_alphanumeric) && !key[start + word.len()..].starts_with(char::is_alphanumeric)
    })
}

fn scenario(system: &System, roles: &[Role], holder: &Role, rival: Rival) -> Option<Scenario> {
    match rival {
        Rival::Peer(id) => {
            let peer = roles.iter().find(|peer| peer.id == id && id != holder.id && competes(system, holder, peer))?;
            Some(scenario_with(system, &[holder, peer]))
        }
        Rival::Different => different(system, holder, holder),
        Rival::Neighbor(shared) => neighbor(system, holder, shared),
        Rival::Repeat => repeat(system, holder, holder),
        Rival::Faster if work_time(&holder.client) > Span::ZERO => {
            let fast = holder.with_work(|span| Span(span.0.div_ceil(SPEED_UP)));
            different(system, holder, &fast).or_else(|| repeat(system, holder, &fast))
        }
        Rival::Faster => None,
        Rival::Nobody => holder.has_effects().then(|| holder.scenario_alone(system)),
    }
}

/// Returns whether two roles share data or keys. For a role with effects, one key is tested against its own kind,
/// unless it gives up a job because the other has that key.
fn competes(system: &System, holder: &Role, peer: &Role) -> bool {
    let keys = holder.client.locks.iter().filter(|(key, _)| peer.client.locks.iter().any(|(theirs, _)| theirs == key));
    let theirs = cells(&system.scenario, &peer.client);
    let may_lose_job = holder.client.wait.is_some() && system.scenario.job_of(&holder.client).is_some();
    keys.count() > usize::from(holder.has_effects() && !may_lose_job)
        || cells(&system.scenario, &holder.client).iter().any(|cell| theirs.contains(cell))
}

/// Returns the cells that a client uses. Its own cell stands for its work, or for a job that only calls.
fn cells(scenario: &Scenario, client: &ClientSettings) -> Vec<CellId> {
    let uses_own = client.cells().next().is_none() || client.does_work(&scenario.resources);
    client.cells().chain(uses_own.then_some(client.cell)).collect()
}

/// An operation can come twice if it is a job, if a queue delivers it, or if the file has two requests for it.
fn repeat(system: &System, holder: &Role, rival: &Role) -> Option<Scenario> {
    let (file, client) = (&system.scenario, &holder.client);
    let name = client.operation_name();
    let is_declared = name.is_some() && file.clients.iter().filter(|other| other.operation_name() == name).count() > 1;
    let is_job = file.job_of(client).is_some();
    if !is_job && !is_declared && (client.redelivery.is_none() || !holder.has_effects()) {
        return None;
    }
    let mut scenario = scenario_with(system, &[holder, rival]);
    let name = name.cloned().or_else(|| (!is_job).then(|| client.name.clone()));
    scenario.clients.iter_mut().for_each(|client| client.operation.clone_from(&name));
    Some(scenario)
}

/// Returns `None` for a job that uses nothing but its own record.
fn different(system: &System, holder: &Role, rival: &Role) -> Option<Scenario> {
    let mut scenario = scenario_with(system, &[holder, rival]);
    if let Some(job) = scenario.job_of(&holder.client) {
        if cells(&scenario, &holder.client).iter().all(|cell| *cell == job) {
            return None;
        }
        let other = sibling_cell(&mut scenario, job);
        replace_cell(&mut scenario.clients[1], job, other);
    }
    for key in own_keys(&system.scenario, &holder.client) {
        let keys = &mut scenario.lock.keys;
        keys.push(format!("{}-other", keys[usize::from(key.0)]).into());
        let uses = scenario.clients[1].locks.iter_mut().filter(|(used, _)| *used == key);
        uses.for_each(|(used, _)| *used = LockId((keys.len() - 1) as u8));
    }
    scenario.clients.iter_mut().for_each(|client| client.operation = None);
    Some(scenario)
}

/// Returns `None` unless the holder both reads and updates the `shared` resource, and has other data that may differ.
fn neighbor(system: &System, holder: &Role, shared: usize) -> Option<Scenario> {
    let mut scenario = different(system, holder, holder)?;
    let (rival, owners, kind) = (&scenario.clients[1], resource_indexes(&scenario), scenario.resources[shared].kind);
    let is_shared = |cell: CellId| owners[usize::from(cell.0)] == shared;
    let steps = Vec::from_iter(rival.steps.iter().filter(|step| step.cell(rival.cell).is_some_and(is_shared)));
    let can_race = steps.iter().any(|step| step.is_read()) && steps.iter().any(|step| step.is_update());
    let own = BTreeSet::from_iter(
        rival.cells().filter(|cell| !is_shared(*cell) && may_differ(&scenario, rival, *cell, kind)),
    );
    if !can_race || own.is_empty() {
        return None;
    }
    // A new cell renumbers only the later ones.
    for cell in own.into_iter().rev() {
        let other = sibling_cell(&mut scenario, cell);
        replace_cell(&mut scenario.clients[1], cell, other);
    }
    Some(scenario)
}

/// Returns whether two requests that share a resource of the kind `shared` may each have a `cell` of their own.
fn may_differ(scenario: &Scenario, client: &ClientSettings, cell: CellId, shared: ResourceKind) -> bool {
    use ResourceKind::{Cache, Job, Ledger, Register, Rows, Status, Stock, Work};
    let kind_of = |cell| scenario.cell(cell).expect("a step's cell exists").1.kind;
    let mut steps = client.steps.iter().filter(|step| step.cell(client.cell) == Some(cell));
    match (shared, kind_of(cell)) {
        // Requests for one order or job concern the same data throughout.
        (Status | Job | Work | Cache, _) | (_, Job | Work | Cache) => false,
        (Rows, Rows) => true,
        // A row that is read for update is the parent of the shared rows, and so is shared too.
        (Rows, Stock | Ledger | Register | Status) => {
            !steps.any(|step| matches!(step, ClientStep::Read { for_update: true, .. }))
        }
        // A row that is only locked is the parent of the client's rows, if it has any, or else of the shared data.
        (Stock | Ledger | Register, _) => {
            steps.any(|step| step.is_update()) || client.cells().any(|other| kind_of(other) == Rows)
        }
    }
}

/// Returns another cell of the same resource. If there is none, adds one, which renumbers the later cells.
fn sibling_cell(scenario: &mut Scenario, cell: CellId) -> CellId {
    let owners = resource_indexes(scenario);
    let owner = owners[usize::from(cell.0)];
    if let Some((sibling, _)) = (0..).map(CellId).zip(&owners).find(|(id, other)| *id != cell && **other == owner) {
        return sibling;
    }
    for client in &mut scenario.clients {
        for later in (cell.0 + 1..owners.len() as u8).rev() {
            replace_cell(client, CellId(later), CellId(later + 1));
        }
        client.cell.0 += u8::from(client.cell > cell);
    }
    let names = &mut scenario.resources[owner].cells;
    names.push(format!("other-{}", names[0]).into());
    CellId(cell.0 + 1)
}

/// Returns the index of each cell's resource.
pub(super) fn resource_indexes(scenario: &Scenario) -> Vec<usize> {
    scenario.resources.iter().enumerate().flat_map(|(index, resource)| vec![index; resource.cells.len()]).collect()
}

/// Returns a scenario without what tells equivalent ones apart: names, and the choice among keys and among the cells
/// of one resource. Those are numbered by their first use.
fn shape(scenario: &Scenario) -> (Scenario, Vec<(usize, usize)>, bool) {
    let owners = resource_indexes(scenario);
    let used: Vec<CellId> = scenario.clients.iter().flat_map(|client| cells(scenario, client)).collect();
    let keys: Vec<LockId> = scenario.clients.iter().flat_map(|client| &client.locks).map(|(key, _)| *key).collect();
    let mut blank = scenario.clone();
    for client in &mut blank.clients {
        used.iter().for_each(|cell| replace_cell(client, *cell, CellId(0)));
        client.locks.iter_mut().for_each(|(key, _)| *key = LockId(first_use(&keys, key) as u8));
        (client.name, client.operation, client.cell) = Default::default();
    }
    let cells = used.iter().map(|cell| (owners[usize::from(cell.0)], first_use(&used, cell))).collect();
    (blank, cells, has_one_operation(scenario))
}

fn first_use<T: PartialEq>(uses: &[T], item: &T) -> usize {
    uses.iter().take_while(|other| *other != item).count()
}
