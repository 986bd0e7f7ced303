//! Measures one client of a test while the others idle.

use locklab_edits::Design;
use locklab_history::time::{Span, Time};
use locklab_history::{Access, ClientStep, EventKind, Phase};
use locklab_i18n::Text;
use locklab_locks::LockSpec;
use locklab_scenario::Scenario;
use locklab_sweep::{FIRST_START, run_once};

/// Runs the client with this index while the other idles. Returns its reads, updates and calls, with their times since
/// its start.
pub(super) fn effects_alone(design: &Design, scenario: &Scenario, client: usize) -> Result<Vec<(Span, Access)>, Text> {
    let history = design.simulate_alone(&with_others_idle(scenario, client))?;
    let effects = history.events.iter().filter_map(|event| match &event.kind {
        EventKind::Effect(effect) if !effect.access.is_transaction_control() => {
            Some((event.at.since(Time::START + FIRST_START), effect.access))
        }
        _ => None,
    });
    Ok(effects.collect())
}

fn with_others_idle(scenario: &Scenario, client: usize) -> Scenario {
    let mut alone = scenario.clone();
    let others = alone.clients.iter_mut().enumerate().filter(|(index, _)| *index != client);
    others.for_each(|(_, other)| other.steps = vec![ClientStep::Work(Span::from_millis(1))]);
    alone
}

/// Measures the time between two renewals of a holder that works for two leases.
pub(super) fn renewal_period(scenario: &Scenario, lock: &LockSpec) -> Option<Span> {
    let mut alone = with_others_idle(scenario, 0);
    let steps = &mut alone.clients[0].steps;
    let first_lock = steps.iter().position(|step| matches!(step, ClientStep::Lock { .. }))?;
    steps.insert(first_lock + 1, ClientStep::Work(scenario.lock.ttl + scenario.lock.ttl));
    let history = run_once(&alone, lock).ok().filter(|history| history.header.has_watchdog)?;
    let mut renewals =
        history.events.iter().filter(|event| matches!(event.kind, EventKind::Sent { phase: Phase::Renew, .. }));
    let first = renewals.next()?.at;
    renewals.find(|event| event.at > first).map(|second| second.at.since(first))
}
