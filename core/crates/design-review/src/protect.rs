//! What the suffix of `NAME+GUARD` does to a scenario, in every command.

use locklab_api::replay::Override;
use locklab_api::{Error, LoadedScenario};
use locklab_edits::{Design, Edit};
use locklab_locks::LockSpec;
use locklab_scenario::Scenario;
use locklab_sweep::Protection;

/// Returns the scenario with the overrides that give its data this protection in a run with `lock`.
///
/// # Errors
/// Fails if the data cannot have the protection.
pub fn with_protection(
    loaded: &LoadedScenario,
    protection: Protection,
    lock: &LockSpec,
) -> Result<LoadedScenario, Error> {
    let design = Design::new(loaded.scenario.clone(), lock.clone());
    let design = protected(&design, protection);
    let Scenario { resources, clients, .. } = design.scenario;
    let edits = Scenario { resources, clients, ..loaded.scenario.clone() }.overrides_from(&loaded.scenario, lock);
    let added = edits.into_iter().filter(|(key, _)| key != "fault").map(|(key, value)| Override { key, value });
    LoadedScenario::new(&loaded.source, loaded.overrides.iter().cloned().chain(added).collect(), &[&lock.name])
}

/// Returns the design with this protection in place of its own, and with the retries that the protection needs.
pub fn protected(design: &Design, protection: Protection) -> Design {
    design.with_only(protection).unwrap_or_else(|| design.with([&Edit::Guard(protection)]))
}
