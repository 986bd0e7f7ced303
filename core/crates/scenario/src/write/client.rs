//! Writes `[[client]]` tables.

use std::ops::Range;

use locklab_application::Redelivery;
use locklab_history::time::{Span, Time};
use locklab_history::{CellId, ClientStep};

use super::lock::time_limit;
use super::table::{Table, ToToml, keyword};
use crate::parse::client::{ACQUIRE_REACTIONS, WRITE_REACTIONS};
use crate::parse::steps::MODES;
use crate::resources::has_work;
use crate::{ClientSettings, Placeholder, Scenario};

/// Returns a table for each group of clients, with its name.
pub(super) fn clients(scenario: &Scenario) -> Vec<(String, Table)> {
    scenario.client_groups().into_iter().map(|(name, members)| group(scenario, name, members)).collect()
}

/// Returns the table of clients that are alike, with its name.
pub(super) fn group(scenario: &Scenario, name: &str, members: Range<usize>) -> (String, Table) {
    let mut table = Table::default();
    table.add("name", name);
    table.add_with_default("count", members.len(), 1);
    add_settings(&mut table, &scenario.clients[members.start], scenario);
    (name.to_owned(), table)
}

fn add_settings(table: &mut Table, client: &ClientSettings, scenario: &Scenario) {
    let default = ClientSettings::default();
    table.add_some("process", client.process.as_ref());
    table.add_with_default("shares_token", client.shares_token, default.shares_token);
    table.add_with_default("starts", client.starts.since(Time::START), Span::ZERO);
    // `every` requires `runs`, even if that has its default value.
    let omits_runs = client.runs == default.runs && client.every == default.every;
    table.add_entry("runs", client.runs, omits_runs);
    table.add_with_default("every", client.every, default.every);
    // With several resources, a step that names no cell needs the client's.
    let uses_own_cell =
        has_work(&scenario.resources) || client.steps.iter().any(|step| step.named_cell() != step.cell(client.cell));
    let omits_cell = client.cell == default.cell && (scenario.resources.len() == 1 || !uses_own_cell);
    let is_in_key = scenario.cells().count() > 1 && scenario.keys_of(client).any(|key| key.has(&Placeholder::OwnCell));
    table.add_entry("cell", cell_name(scenario, client.cell), omits_cell && !is_in_key);
    table.add_with_default("amount", client.amount, default.amount);
    table.add_some("operation", client.operation.as_ref());
    table.add_keyword("mode", &MODES, client.mode(), default.mode());
    add_steps(table, client, scenario);
    table.add_with_default("skip_if_done", client.skip_if_done, default.skip_if_done);
    table.add_entry("wait", time_limit(client.wait), client.stated_wait(&scenario.lock).is_none());
    // Write even a reaction that its key does not allow, so that the parser can reject it.
    let reactions = [&ACQUIRE_REACTIONS[..], &WRITE_REACTIONS].concat();
    table.add_keyword("on_acquire_failure", &reactions, client.on_acquire_failure, default.on_acquire_failure);
    table.add_some("on_acquire_error", client.on_acquire_error.map(|reaction| keyword(&reactions, &reaction)));
    table.add_keyword("on_lock_lost", &reactions, client.on_lock_lost, default.on_lock_lost);
    table.add_keyword("on_write_rejected", &reactions, client.on_write_rejected, default.on_write_rejected);
    table.add_some("write_attempts", client.write_attempts);
    table.add_keyword("on_resource_timeout", &reactions, client.on_resource_timeout, default.on_resource_timeout);
    if let Some(Redelivery { timing, after, deliveries }) = client.redelivery {
        table.add(timing.key(), after);
        table.add_with_default("deliveries", deliveries, Redelivery::DEFAULT_DELIVERIES);
    }
}

fn cell_name(scenario: &Scenario, cell: CellId) -> &str {
    scenario.cell(cell).map_or("?", |(name, _)| name)
}

/// Adds `steps`. If the shorthand `work` can express them, it is added too, and the file omits `steps`.
fn add_steps(table: &mut Table, client: &ClientSettings, scenario: &Scenario) {
    let has_one_lock = client.locks.len() == 1 && scenario.lock.keys.len() == 1;
    let shorthand = if has_one_lock { ClientStep::usual_work(&client.steps) } else { None };
    table.add_some("work", shorthand);
    table.add_entry("steps", step_names(client, scenario), shorthand.is_some());
}

/// Formats the steps of one of the scenario's clients as a value for `--set NAME.steps`.
pub fn format_steps(client: &ClientSettings, scenario: &Scenario) -> String {
    step_names(client, scenario).to_toml().to_string()
}

/// Returns each step of one of the scenario's clients as a file has it, as in `lock orders shared`. The key appears
/// only if the scenario lists `keys`, and the mode only if it is not the client's.
pub fn step_names(client: &ClientSettings, scenario: &Scenario) -> Vec<String> {
    let names_keys = scenario.lock.keys.len() > 1;
    let format = |step: &ClientStep| {
        let slot = step.slot().and_then(|slot| client.locks.get(usize::from(slot)));
        let key =
            if names_keys { slot.and_then(|(lock, _)| scenario.lock.keys.get(usize::from(lock.0))) } else { None };
        let mode = slot.filter(|(_, mode)| *mode != client.mode()).map(|(_, mode)| keyword(&MODES, mode));
        let cell = step.named_cell().map(|cell| cell_name(scenario, cell).to_owned());
        let states = step.cell(client.cell).and_then(|cell| scenario.cell(cell)).map_or(&[][..], |(_, it)| &it.states);
        step.format(key.map(ToString::to_string).or(cell).into_iter().chain(mode.map(str::to_owned)), states)
    };
    client.steps.iter().map(format).collect()
}
