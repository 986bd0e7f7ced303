//! The rules of `[[client]]` tables.

use std::sync::Arc;

use locklab_history::ResourceKind;
use locklab_i18n::tr;

use super::limits::{COUNT, MAX_CLIENTS};
use super::name::{self, NAME_RULE, RESOURCE, is_valid_name};
use super::steps;
use crate::config::{Problem, excerpt};
use crate::resources::cells;
use crate::{ClientSettings, ResourceSettings};

/// Checks the number of clients in the scenario.
pub(crate) fn count(clients: usize) -> Option<Problem> {
    (clients > MAX_CLIENTS).then(|| {
        Problem::at_key("client", tr!("too many clients")).allowed(tr!("at most {max}", max = MAX_CLIENTS.to_string()))
    })
}

/// Checks a client's name. A suffix such as `-12`, which `count` generates, does not count towards the length limit, so
/// that a generated client can also be written as a table of its own. A table with a `count` gets no such allowance.
pub(crate) fn name(name: &str, has_count: bool) -> Option<Problem> {
    let stem = match name.rsplit_once('-') {
        Some((stem, number)) if !has_count && COUNT.range.into_iter().any(|count| count.to_string() == number) => stem,
        _ => name,
    };
    if name != RESOURCE && is_valid_name(stem) {
        return None;
    }
    let message = tr!("invalid client name \"{given}\"", given = excerpt(name));
    Some(Problem::at_value("name", message).allowed(NAME_RULE.text()))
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
    if states_amount && resources.iter().all(|resource| resource.kind != ResourceKind::Ledger) {
        problems.push(steps::amount_without_ledger());
    }
    if client.write_attempts.is_some() && !client.on_write_rejected.is_retry() {
        let problem = Problem::at_key("write_attempts", tr!("`write_attempts` has no effect without retries"));
        problems.push(problem.hint(tr!("set `on_write_rejected = \"retry\"`")));
    }
    problems.extend(job(client, resources));
    if client.skip_if_done && !client.steps.is_empty() && !client.steps.iter().any(|step| step.is_read()) {
        let problem = Problem::at_key("skip_if_done", tr!("`skip_if_done` has no effect without a \"read\" step"));
        let hint = tr!("add \"read\" where the client checks whether the job is done, usually right after \"lock\"");
        problems.push(problem.hint(hint));
    }
    problems.extend(steps::ends_outside_transaction(&client.steps));
    problems
}

/// Checks that there is a job if the client needs one, and no second one: an operation is a run of one job.
pub(crate) fn job(client: &ClientSettings, resources: &[ResourceSettings]) -> Option<Problem> {
    if client.skip_if_done && resources.iter().all(|resource| resource.kind != ResourceKind::Job) {
        let problem = Problem::at_key("skip_if_done", tr!("`skip_if_done` requires a job resource"));
        return Some(problem.hint(tr!("set `kind = \"job\"` in [resource]")));
    }
    let used = client.cells().filter_map(|cell| cells(resources).nth(cell.0.into()));
    let mut jobs = used.filter(|(_, resource)| resource.kind == ResourceKind::Job).map(|(name, _)| &**name);
    let first = jobs.next()?;
    let second = jobs.find(|name| *name != first)?;
    let message = tr!("a client can run only one job, but these steps use \"{first}\" and \"{second}\"", first, second);
    Some(Problem::at_key("steps", message).hint(tr!("use a separate client for each job")))
}
