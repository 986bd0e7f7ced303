//! Prepares a [`System`] for a design review: measures its lease [`Margins`], and pairs its clients.
//!
//! Each [`Role`] (a kind of client that updates the data) first runs alone and without faults. Then each [`Pairing`]
//! combines a holder, which will suffer the faults, with a rival that competes for the lock.

use std::sync::Arc;

use locklab_history::choices::Choices;
use locklab_history::time::Span;
use locklab_history::{EventKind, History, Margins, Operation, Outcome};
use locklab_i18n::{Text, tr};
use locklab_scenario::Scenario;
use locklab_simulator::{MAX_LONG_RUN_STEPS, Plan};

use super::role::{Role, pairs, roles};
use super::{Pairing, System};
use crate::outcome::Severity;
use crate::setup::Setup;
use crate::timing::LONG_WORK;
use crate::{Cell, FailureMode, Timing};

/// A system that can run, with what its runs without faults show.
#[derive(Clone, Debug)]
pub struct MeasuredSystem {
    /// The system.
    pub system: System,
    /// The margins of the writer that has the least to spare, or `None` if no lease can expire.
    pub margins: Option<Margins>,
    /// The longest time that a writer alone spends in its critical section, including its requests.
    pub longest_hold: Span,
    /// The time to which work steps are cut in the runs with injected faults, or `None` if no step was cut.
    pub work_limit: Option<Span>,
    pub(super) pairings: Vec<Pairing>,
}

impl MeasuredSystem {
    /// Runs each kind of writer alone, and pairs them.
    ///
    /// # Errors
    /// Returns the reason if the system cannot run, or if no write of it is accepted, so that nothing would be tested.
    pub fn new(system: System) -> Result<MeasuredSystem, Text> {
        if !system.changes.is_empty() {
            check_as_file(&system.scenario)?;
        }
        let roles = roles(&system);
        let alone = roles.iter().map(|role| system.simulate(&role.alone(&system)));
        let alone = alone.collect::<Result<Vec<History>, Text>>()?;
        if !alone.iter().any(has_accepted_update) {
            return Err(tr!("no update reaches the resource, even for one client without faults"));
        }
        // The worst margins: a lease that ran out comes first, and then the one that survives the shortest pause.
        let margins = alone.iter().filter_map(Margins::measure).min_by_key(|it| (!it.ran_out, it.longest_pause));
        // Without a lease, the TTL only scales the faults, which must outlast the work.
        let work = system.longest_work();
        let ttl = margins.map_or(system.ttl().max(work + work), |margins| margins.lease);
        Timing::check_longest(ttl)?;

        // Shorten very long work, which only repeats the same renewals, unless the watchdog gives up at some point.
        let gives_up = alone.iter().any(|history| history.header.has_watchdog) && margins.is_some_and(|it| it.ran_out);
        let limit = if gives_up { work } else { LONG_WORK.of(ttl) };
        let shortened: Vec<Role> = roles.iter().map(|role| role.shortened(limit)).collect();
        let is_shortened = roles.iter().zip(&shortened).any(|(role, short)| role.client != short.client);
        let holds = alone.iter().map(|history| locklab_checker::check(history).metrics.longest_hold);
        let longest_hold = holds.max().unwrap_or_default();
        let mut measured = MeasuredSystem {
            system,
            margins,
            longest_hold,
            work_limit: is_shortened.then_some(limit),
            pairings: Vec::new(),
        };
        for pair in pairs(&shortened) {
            measured.pairings.push(measured.pair(pair, ttl)?);
        }
        Ok(measured)
    }

    /// Returns whether the lease runs out during the work, without any fault.
    pub fn is_lease_too_short(&self) -> bool {
        self.margins.is_some_and(|margins| margins.ran_out)
    }

    /// Returns the request timeout that the runs with lost and delayed messages assume, if the scenario has none.
    pub fn assumed_timeout(&self) -> Option<Span> {
        self.setup(&self.pairings[0], FailureMode::DropReply).variants()[0].timeout
    }

    pub(super) fn setup<'a>(&'a self, pairing: &'a Pairing, failure_mode: FailureMode) -> Setup<'a> {
        Setup::of_system(Cell { mechanism: self.system.mechanism(), failure_mode }, pairing)
    }

    /// Pairs a holder with a rival that retries until it gets the lock. The exception is a job that such a rival would
    /// repeat even without a fault: there, the rival behaves as in the scenario.
    fn pair(&self, roles: [&Role; 2], ttl: Span) -> Result<Pairing, Text> {
        let [holder, rival] = roles.map(|role| self.system.simulate(&role.alone(&self.system)));
        let as_written = Pairing::new(&self.system, roles, [&holder?, &rival?], ttl);
        let persistent = as_written.with_persistent_rival();
        if !self.system.is_job() {
            return Ok(persistent);
        }
        let setup = self.setup(&persistent, FailureMode::Pause);
        let repeats_job = setup.baseline(setup.variants()[0]).is_ok_and(|baseline| {
            let outcome = baseline.outcome();
            outcome.severity == Severity::Corrupted || outcome.rejected
        });
        Ok(if repeats_job { as_written } else { persistent })
    }
}

impl System {
    /// Simulates a scenario with this system's lock, as `locklab run` would.
    pub(super) fn simulate(&self, scenario: &Scenario) -> Result<History, Text> {
        let plan = Plan::new(scenario, &self.lock).map_err(|error| error.reason)?;
        let choices = scenario.seed.map_or_else(Choices::defaults, Choices::seeded);
        let run =
            locklab_simulator::simulate(Arc::new(plan), choices, MAX_LONG_RUN_STEPS).map_err(|error| error.reason)?;
        Ok(run.history)
    }
}

/// Validates a changed scenario by the rules for a scenario file, such as which guards a server supports.
fn check_as_file(scenario: &Scenario) -> Result<(), Text> {
    let without_faults = Scenario { faults: Vec::new(), ..scenario.clone() };
    match Scenario::parse(&scenario.name, &without_faults.to_toml()) {
        Ok(_) => Ok(()),
        Err(errors) => Err(errors.diagnostics[0].message.clone()),
    }
}

fn has_accepted_update(history: &History) -> bool {
    history.events.iter().any(|event| match &event.kind {
        EventKind::Effect(effect) => {
            effect.operation != Operation::Read && matches!(effect.outcome, Outcome::Accepted(_))
        }
        _ => false,
    })
}
