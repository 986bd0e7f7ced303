//! The rules of `[[client]]` tables.

use std::sync::Arc;

use locklab_application::Reaction;
use locklab_history::{CellId, ClientStep};
use locklab_i18n::{Text, tr};

use super::limits::{COUNT, MAX_CLIENTS};
use super::name::{self, RESOURCE};
use super::{steps, update, work};
use crate::config::{Place, Problem, excerpt};
use crate::resources::cells;
use crate::{ClientSettings, KeyTemplate, Placeholder, ResourceSettings};

/// Checks the number of clients in the scenario.
pub(crate) fn count(clients: usize) -> Option<Problem> {
    (clients > MAX_CLIENTS).then(|| {
        Problem::at_key("client", tr!("too many clients")).allowed(tr!("at most {max}", max = MAX_CLIENTS.to_string()))
    })
}

/// Checks that there is room for the [standbys](crate::standby) of `clients`, and that their names are free.
pub(crate) fn standbys(clients: &[ClientSettings]) -> Option<Problem> {
    let names: Vec<Arc<str>> = clients.iter().flat_map(ClientSettings::standby_names).collect();
    if !names.is_empty() && clients.len() + names.len() > MAX_CLIENTS {
        let problem = Problem::new(tr!("too many workers: `visibility_timeout` needs one for each delivery"));
        let allowed = tr!("at most {max}", max = MAX_CLIENTS.to_string());
        return Some(problem.allowed(allowed).hint(tr!("lower `runs`, `deliveries` or `count`")));
    }
    let name = &clients.iter().find(|client| names.contains(&client.name))?.name;
    Some(Problem::new(tr!("the name \"{name}\" is reserved for a worker that gets a redelivery", name)))
}

/// Checks a client's name. A suffix such as `-12`, which `count` generates, does not count towards the length limit, so
/// that a generated client can also be written as a table of its own. A table with a `count` gets no such allowance.
pub(crate) fn name(name: &str, has_count: bool) -> Option<Problem> {
    let stem = match name.rsplit_once('-') {
        Some((stem, number)) if !has_count && COUNT.range.into_iter().any(|count| count.to_string() == number) => stem,
        _ => name,
    };
    let is_reserved = (name == RESOURCE).then(|| tr!("any other name; this one stands for the data store"));
    let rule = is_reserved.or_else(|| name::broken_rule(stem))?;
    let message = tr!("invalid client name \"{given}\"", given = excerpt(name));
    Some(Problem::at_value("name", message).allowed(rule))
}

/// Checks that no server or `earlier` client has one of the names that the table with the name `table` has `declared`.
pub(crate) fn unique_names(
    table: &str,
    declared: &[Arc<str>],
    earlier: &[Arc<str>],
    servers: &[Arc<str>],
) -> Vec<Problem> {
    let mut problems = Vec::new();
    if let Some(name) = declared.iter().find(|name| servers.contains(name)) {
        let hint = tr!("rename the client, for example to \"{free}\"", free = format!("app-{table}"));
        problems.push(Problem::new(tr!("the name \"{name}\" is reserved for a server", name)).hint(hint));
    }
    if let Some(name) = declared.iter().find(|name| earlier.contains(name)) {
        problems.push(Problem::new(tr!("the name \"{name}\" is already in use", name = excerpt(name))));
    }
    problems
}

/// Checks that a client's settings go with each other and with the resources. The client has no steps if the parser
/// could not read them.
pub(crate) fn settings(client: &ClientSettings, states_amount: bool, resources: &[ResourceSettings]) -> Vec<Problem> {
    let mut problems = Vec::new();
    problems.extend(client.process.as_ref().and_then(|process| name::check("process", process)));
    if client.shares_token && client.process.is_none() {
        let problem = Problem::at_key("shares_token", tr!("`shares_token` requires `process`"));
        problems.push(problem.hint(tr!("give the threads the same `process = \"app\"`")));
    }
    if states_amount && resources.iter().all(|resource| !resource.kind.takes_amount()) {
        problems.push(steps::amount_without_ledger());
    }
    if client.write_attempts.is_some() && !client.on_write_rejected.is_retry() {
        let problem = Problem::at_key("write_attempts", tr!("`write_attempts` has no effect without retries"));
        problems.push(problem.hint(tr!("set `on_write_rejected = \"retry\"`")));
    }
    for (key, reaction) in
        [("on_acquire_failure", Some(client.on_acquire_failure)), ("on_acquire_error", client.on_acquire_error)]
    {
        if reaction == Some(Reaction::Requeue) && client.redelivery.is_none() {
            let problem = Problem::at_value(key, tr!("\"requeue\" needs a queue"));
            problems.push(problem.hint(tr!("set `redeliver_after` or `visibility_timeout`")));
        }
    }
    problems.extend(job(client, resources));
    problems.extend(client.operation.as_deref().and_then(|text| operation(text, resources)));
    problems.extend(debit_has_minimum(client, resources));
    problems.extend(claim_has_effect(&client.steps));
    if client.skip_if_done && !client.steps.is_empty() && !client.steps.iter().any(|step| step.is_read()) {
        let problem = Problem::at_key("skip_if_done", tr!("`skip_if_done` has no effect without a \"read\" step"));
        let hint = tr!("add \"read\" where the client checks whether the job is done, usually right after \"lock\"");
        problems.push(problem.hint(hint));
    }
    problems.extend(work::client(client, resources));
    problems.extend(steps::ends_outside_transaction(&client.steps));
    problems
}

/// Checks that an operation is a name, in which placeholders and colons may stand.
fn operation(text: &str, resources: &[ResourceSettings]) -> Option<Problem> {
    let Some(template) = KeyTemplate::parse(text) else { return name::check("operation", text) };
    let of_cells = cells(resources).map(|(name, _)| Placeholder::Cell(name.clone()));
    let known = Vec::from_iter(of_cells.chain([Placeholder::OwnCell, Placeholder::Client]));
    if let Some(unknown) = template.placeholders().find(|placeholder| !known.contains(placeholder)) {
        let message = tr!("unknown placeholder `{given}` in the operation", given = unknown.to_string());
        return Some(
            Problem::at_value("operation", message).allowed(Text::list(known.iter().map(Placeholder::to_string))),
        );
    }
    Some(name::invalid("operation", text, name::broken_rule(&template.expand(|_| "x").replace(':', "-"))?))
}

/// Checks that there is a job if the client needs one, and no second one: an operation is a run of one job.
pub(crate) fn job(client: &ClientSettings, resources: &[ResourceSettings]) -> Option<Problem> {
    if client.skip_if_done && resources.iter().all(|resource| !resource.kind.has_shared_runs()) {
        let problem = Problem::at_key("skip_if_done", tr!("`skip_if_done` requires a job resource"));
        return Some(problem.hint(tr!("set `kind = \"job\"` in [resource]")));
    }
    let used = client.cells().filter_map(|cell| cells(resources).nth(cell.0.into()));
    let mut jobs = used.filter(|(_, resource)| resource.kind.has_shared_runs()).map(|(name, _)| &**name);
    let first = jobs.next()?;
    let second = jobs.find(|name| *name != first)?;
    let message = tr!("a client can run only one job, but these steps use \"{first}\" and \"{second}\"", first, second);
    Some(Problem::at_key("steps", message).hint(tr!("use a separate client for each job")))
}

/// Checks that a client asks for the same changes as the `earlier` clients that share its operation.
pub(crate) fn shared_operation(
    client: &ClientSettings,
    earlier: &[ClientSettings],
    resources: &[ResourceSettings],
) -> Option<Problem> {
    let operation = client.operation_name(resources)?;
    let mut sharers = earlier.iter().filter(|other| other.operation_name(resources).as_ref() == Some(&operation));
    let other = sharers.find(|other| {
        client.cells().any(|cell| {
            changes(client, cell, resources).zip(changes(other, cell, resources)).any(|(own, theirs)| own != theirs)
        })
    })?;
    let message = tr!(
        "{other} has the operation \"{operation}\" too, but with another amount or state",
        other = &other.name,
        operation
    );
    Some(
        Problem::at_value("operation", message).hint(tr!("rivals are different operations, so give each its own name")),
    )
}

/// Iterates over the amount and the new state of each of a client's updates of a cell.
fn changes(
    client: &ClientSettings,
    cell: CellId,
    resources: &[ResourceSettings],
) -> impl Iterator<Item = (Option<i64>, Option<u8>)> {
    let takes_amount = cells(resources).nth(cell.0.into()).is_some_and(|(_, it)| it.kind.takes_amount());
    let updates = client.steps.iter().filter(move |step| step.is_update() && step.cell(client.cell) == Some(cell));
    updates.map(move |step| (takes_amount.then(|| step.amount().unwrap_or(client.amount)), step.options().to))
}

/// Checks that the file says how low a balance may go. Otherwise an overdraft would pass unnoticed.
fn debit_has_minimum(client: &ClientSettings, resources: &[ResourceSettings]) -> Option<Problem> {
    client.steps.iter().enumerate().filter(|(_, step)| step.is_update()).find_map(|(index, step)| {
        let (name, resource) = cells(resources).nth(step.cell(client.cell)?.0.into())?;
        let is_debit = resource.kind.takes_amount() && step.amount().unwrap_or(client.amount) < 0;
        (is_debit && resource.bound.is_none()).then(|| {
            let place = if step.amount().is_some() { Place::Item("steps", index) } else { Place::Value("amount") };
            Problem::new(tr!("{name} is debited, but the file does not say whether it may go below zero", name))
                .at(place)
                .hint(tr!("set `minimum = 0` in its [resource] table, or `minimum = \"none\"`"))
        })
    })
}

fn claim_has_effect(steps: &[ClientStep]) -> Option<Problem> {
    let last = steps.iter().rposition(|step| step.is_effect())?;
    matches!(steps[last], ClientStep::Claim { .. }).then(|| {
        Problem::new(tr!("no call or update follows this \"claim\""))
            .at(Place::Item("steps", last))
            .hint(update::claim_order())
    })
}
