//! The trials without a scripted fault. They do not depend on the lock's commands.

use super::Settings;
use super::timing::{
    CONTENDED_WORK, IMPATIENT_WAIT, LATE_EXTENSION, LONG_LEASE, LONG_LEASE_WAITER_TIME, LONG_WORK, MAX_RACE_LATENCY,
    PAST_SOCKET_TIMEOUT, RACE_LATENCY, TIMELY_EXTENSION, VERY_LONG_WORK,
};
use super::trial::{Client, Measurement, Trial, TrialKind};
use crate::i18n::Text;
use crate::planner::Fraction;
use crate::sim::FaultClass;
use crate::tr;

/// Returns the trials from whose histories the others are planned.
pub(super) fn baseline(settings: Settings) -> [Trial; 3] {
    let alone = fault_free("alone", tr!("One client, no fault"), settings).without_waiter();
    let contended = fault_free("contended", tr!("Two clients compete, no fault"), settings);
    let long_work = fault_free("long-work", tr!("The work takes 1.5 TTLs"), settings);
    [
        Trial { kind: TrialKind::OwnWorkload, ..alone }.working_for(settings.work).measuring(Measurement::Alone),
        contended.working(CONTENDED_WORK).measuring(Measurement::Contended),
        long_work.working(LONG_WORK).measuring(Measurement::LongWork),
    ]
}

/// Returns the other fault-free trials that every lock gets. `renews` tells whether it has a watchdog.
pub(super) fn variations(settings: Settings, renews: bool) -> Vec<Trial> {
    let mut trials = vec![long_wait(settings), give_up(settings), race(settings)];
    if renews {
        let title = tr!("The work takes three TTLs");
        trials.push(fault_free("renewals", title, settings).working(VERY_LONG_WORK));
    }
    trials
}

/// Returns the trials of a lock whose lease the application must extend itself.
pub(super) fn extensions(settings: Settings) -> [Trial; 2] {
    let trial = |name, [before, after]: [Fraction; 2], title| {
        let mut trial = Trial::new("extend", name, title, settings).working(before);
        trial.holder.extended_work = Some(after.of(settings.ttl));
        trial
    };
    [
        trial("in-time", TIMELY_EXTENSION, tr!("The holder extends its lease")),
        trial("too-late", LATE_EXTENSION, tr!("The holder extends a lease that has expired")),
    ]
}

/// Returns the model-checking trials of a simulated lock.
pub(super) fn searches(settings: Settings) -> [Trial; 2] {
    let search = |class: FaultClass, title| {
        let trial = Trial::new("search", &class.name(), title, settings).working_for(settings.work);
        Trial { kind: TrialKind::Search(class), waiter: Some(trial.holder), ..trial }
    };
    [
        search(FaultClass::Pause, tr!("Search with one pause")),
        search(FaultClass::Crash, tr!("Search with one client crash")),
    ]
}

/// Returns the trial in which the waiter waits for longer than common socket timeouts.
fn long_wait(settings: Settings) -> Trial {
    let title = tr!("A long lease and a long wait");
    let mut trial = fault_free("long-wait", title, settings).working_for(PAST_SOCKET_TIMEOUT);
    trial.settings.ttl = settings.ttl.max(LONG_LEASE);
    trial.waiter =
        Some(Client { starts: LONG_LEASE_WAITER_TIME, work: LONG_LEASE_WAITER_TIME, wait: LONG_LEASE, ..trial.holder });
    trial
}

fn give_up(settings: Settings) -> Trial {
    let waiter = Client { wait: IMPATIENT_WAIT.of(settings.ttl), retries: false, ..Client::waiter(settings.ttl) };
    let trial = fault_free("give-up", tr!("A waiter gives up"), settings);
    Trial { waiter: Some(waiter), ..trial.working(CONTENDED_WORK) }
}

fn race(settings: Settings) -> Trial {
    let title = tr!("Two clients start together and lock twice");
    let client = Client { runs: 2, retries: true, ..Client::holder(settings.ttl) };
    let latency = RACE_LATENCY.of(settings.ttl).min(MAX_RACE_LATENCY);
    Trial { holder: client, waiter: Some(client), latency, ..fault_free("race", title, settings) }
}

fn fault_free(name: &str, title: Text, settings: Settings) -> Trial {
    Trial::new("no-fault", name, title, settings)
}
