//! The trials that vary the workload. They do not depend on the lock's commands.
//!
//! Client A (the holder) gets the lock first, and client B (the waiter) waits for it.

use std::sync::Arc;

use locklab_history::time::Span;
use locklab_history::wire::NodeId;
use locklab_history::{ClientStep, Mode};
use locklab_i18n::{Text, tr};
use locklab_scenario::{FaultKind, FaultTime, Milestone};
use locklab_simulator::planner::faults;

use super::client::{Client, HOLDER, LOCK_SLOT, MiddleStep};
use super::model_only::ModelOnly;
use super::precondition::Precondition;
use super::profile::LockProfile;
use super::settings::ReviewSettings;
use super::timing::{
    CONTENDED_WORK, ExtendedWork, IMPATIENT_WAIT, LATE_EXTENSION, LATE_READER, LONG_IDLE_TIME, LONG_LEASE,
    LONG_LEASE_WAITER_TIME, LONG_READER, LONG_WORK, MAX_RACE_LATENCY, NETWORK_LATENCY, PAST_SOCKET_TIMEOUT,
    RACE_LATENCY, SHORT_READER, SHORT_WORK, SUBSECOND_TTL, Schedule, TIMELY_EXTENSION, VERY_LONG_WORK, WRITER,
};
use super::trial::{Trial, TrialRole};

/// The most clients that a trial can have, since each is named by a letter.
const MAX_CLIENTS: usize = 26;
/// The number of clients that a full semaphore has beyond its permits.
const EXCESS_CLIENTS: usize = 2;

/// Returns the trials from whose histories the others are planned.
pub(super) fn fault_free_trials(settings: ReviewSettings) -> [Trial; 3] {
    let alone = fault_free("alone", tr!("One client, no fault"), settings).without_waiter();
    let contended = fault_free("contended", tr!("Two clients compete, no fault"), settings);
    let long_work = fault_free("long-work", tr!("The work takes 1.5 TTLs"), settings);
    [
        alone.working_for(settings.work).with_role(TrialRole::Alone),
        contended.working(CONTENDED_WORK).with_role(TrialRole::Contended),
        long_work.working(LONG_WORK).with_role(TrialRole::LongWork),
    ]
}

/// Returns the other fault-free trials that every lock gets.
pub(super) fn common(profile: &LockProfile) -> Vec<Trial> {
    let LockProfile { settings, renews, .. } = *profile;
    let mut trials = vec![long_wait(settings), give_up(settings), race(settings), again(settings)];
    if renews {
        let title = tr!("The work takes three TTLs");
        trials.push(fault_free("renewals", title, settings).working(VERY_LONG_WORK));
    }
    trials
}

/// Returns the trials of a lock whose lease the application must extend itself.
pub(super) fn extensions(settings: ReviewSettings) -> [Trial; 3] {
    let brief_waiter = Client { work: SHORT_WORK.of(settings.ttl), ..Client::waiter(settings.ttl) };
    let in_time = extension("in-time", TIMELY_EXTENSION, tr!("The holder extends its lease"), settings);
    let too_late = extension("too-late", LATE_EXTENSION, tr!("The holder extends a lease that has expired"), settings);
    let title = tr!("The holder extends its lease after a rival has had the lock");
    let after_rival = extension("after-rival", LATE_EXTENSION, title, settings);
    [in_time.with_role(TrialRole::Extension), too_late, after_rival.with_waiter(brief_waiter)]
}

fn extension(name: &str, work: ExtendedWork, title: Text, settings: ReviewSettings) -> Trial {
    let mut trial = Trial::new("extend", name, title, settings).working(work.before);
    let step = ClientStep::Extend { slot: LOCK_SLOT, ttl: None };
    trial.client_mut(HOLDER).middle = Some(MiddleStep { step, work_after: work.after.of(settings.ttl) });
    trial
}

/// Returns the trial in which B arrives long after A has left.
pub(super) fn idle(settings: ReviewSettings) -> Trial {
    let idle = fault_free("idle", tr!("The next client comes weeks later"), settings);
    let late = Client { starts: LONG_IDLE_TIME, ..Client::waiter(settings.ttl) };
    Trial { extra_time: LONG_IDLE_TIME, ..idle.with_waiter(late) }.for_models(ModelOnly::LongIdle)
}

/// Returns the extra trials of a real program, including its optional calls. `key` is the key of its lease.
pub(super) fn program(profile: &LockProfile, key: Option<Arc<str>>) -> Vec<Trial> {
    let LockProfile { settings, renews, calls, .. } = *profile;
    let mut trials = vec![crowd(profile), subsecond_ttl(settings)];
    if calls.extend {
        trials.extend(extensions(settings));
    }
    if calls.reenter {
        let title = tr!("The holder locks and unlocks again, and then goes on working");
        let mut trial = fault_free("reenter", title, settings).working(if renews { LONG_WORK } else { CONTENDED_WORK });
        trial.client_mut(HOLDER).reenters = true;
        trials.push(trial);
    }
    if calls.threads {
        trials.extend(threads(profile, key));
    }
    trials
}

/// Returns the trial in which three clients start together, and each checks its lease before it writes.
pub(super) fn crowd(profile: &LockProfile) -> Trial {
    let check = MiddleStep { step: ClientStep::Check { slot: LOCK_SLOT }, work_after: Span::ZERO };
    let client = Client { retries: true, middle: Some(check), ..Client::holder(profile.settings.ttl) };
    let trial = fault_free("crowd", tr!("Three clients, and a network with latency"), profile.settings);
    Trial { clients: vec![client; 3], latency: NETWORK_LATENCY, ..trial }.working(profile.work_if_renewed(LONG_WORK))
}

/// Returns the trial in which A crashes with a TTL of under a second, which code that counts seconds may round to zero.
fn subsecond_ttl(settings: ReviewSettings) -> Trial {
    let title = tr!("The holder crashes, and the TTL is under a second");
    let trial = Trial::new("holding", "crash-subsecond", title, ReviewSettings { ttl: SUBSECOND_TTL, ..settings });
    let acquired = FaultTime::milestone(HOLDER, Milestone::Acquired);
    trial.with_faults([faults::crash(HOLDER, None)], &acquired).reaching(Precondition::ExactLease)
}

/// Returns the trials in which two threads share a lock object. B tries once, while A has the lease or has lost it.
fn threads(profile: &LockProfile, key: Option<Arc<str>>) -> Vec<Trial> {
    let LockProfile { settings, server, .. } = *profile;
    let mut trials = vec![two_threads("contended", tr!("Two threads compete through one lock object"), settings)];
    if let Some(key) = key {
        let nodes = if settings.nodes > 1 { (0..settings.nodes).map(NodeId).collect() } else { vec![server] };
        let evictions = nodes.into_iter().map(|node| FaultKind::Evict { node, key: key.clone() });
        let title = tr!("A thread loses the lease, and another one gets it through the same lock object");
        let trial = two_threads("evict", title, settings).with_faults(evictions, &profile.while_holding());
        trials.push(trial.reaching(Precondition::Acquired));
    }
    trials
}

fn two_threads(name: &str, title: Text, settings: ReviewSettings) -> Trial {
    let mut trial = Trial::new("threads", name, title, settings).working(CONTENDED_WORK);
    for client in &mut trial.clients {
        client.is_thread = true;
        client.wait = Span::ZERO;
        client.retries = false;
    }
    trial
}

/// Returns the trial in which a semaphore has more clients than `permits`, and one of them outlasts its lease.
pub(super) fn full_semaphore(settings: ReviewSettings, permits: usize) -> Trial {
    let mut trial = fault_free("full", tr!("More clients than permits"), settings).working(LONG_WORK);
    trial.clients.resize((permits + EXCESS_CLIENTS).min(MAX_CLIENTS), Client::waiter(settings.ttl));
    staggered(trial)
}

/// Returns the trial in which a writer arrives after one of two readers has left, and a reader while the writer works.
pub(super) fn readers(settings: ReviewSettings) -> Trial {
    let clients = vec![
        scheduled_client(LONG_READER, Mode::Shared, settings.ttl),
        scheduled_client(SHORT_READER, Mode::Shared, settings.ttl),
        scheduled_client(WRITER, Mode::Exclusive, settings.ttl),
        scheduled_client(LATE_READER, Mode::Shared, settings.ttl),
    ];
    staggered(Trial { clients, ..fault_free("readers", tr!("Readers and a writer"), settings) })
}

/// Starts the clients one microsecond apart. Some locks use the server's clock as the holder's token, which is unique
/// only because a real server never runs two commands in the same microsecond.
fn staggered(mut trial: Trial) -> Trial {
    for (micros, client) in (0..).zip(&mut trial.clients) {
        client.starts += Span(micros);
    }
    trial
}

fn scheduled_client(schedule: Schedule, mode: Mode, ttl: Span) -> Client {
    Client { starts: schedule.starts.of(ttl), work: schedule.work.of(ttl), mode, ..Client::waiter(ttl) }
}

/// Returns the trial in which the waiter waits for longer than common socket timeouts.
fn long_wait(settings: ReviewSettings) -> Trial {
    let title = tr!("A long lease and a long wait");
    let mut trial = fault_free("long-wait", title, settings).working_for(PAST_SOCKET_TIMEOUT);
    trial.settings.ttl = settings.ttl.max(LONG_LEASE);
    trial.with_waiter(Client {
        starts: LONG_LEASE_WAITER_TIME,
        work: LONG_LEASE_WAITER_TIME,
        wait: LONG_LEASE,
        ..Client::holder(settings.ttl)
    })
}

/// Returns the trial in which the wait of B ends while A still holds the lock.
pub(super) fn give_up(settings: ReviewSettings) -> Trial {
    let waiter = Client { wait: IMPATIENT_WAIT.of(settings.ttl), retries: false, ..Client::waiter(settings.ttl) };
    let trial = fault_free("give-up", tr!("A waiter gives up"), settings);
    trial.working(CONTENDED_WORK).with_waiter(waiter)
}

/// Returns the trial in which two clients start at the same time, so that their first commands interleave.
fn race(settings: ReviewSettings) -> Trial {
    let title = tr!("Two clients start together and lock twice");
    let client = Client { runs: 2, retries: true, ..Client::holder(settings.ttl) };
    let latency = RACE_LATENCY.of(settings.ttl).min(MAX_RACE_LATENCY);
    Trial { clients: vec![client; 2], latency, ..fault_free("race", title, settings) }
}

/// Returns the trial in which A locks again right after its release, and then works for half a TTL.
fn again(settings: ReviewSettings) -> Trial {
    let mut trial = fault_free("again", tr!("The client locks again right after its release"), settings);
    let holder = trial.client_mut(HOLDER);
    holder.second_work = Some(CONTENDED_WORK.of(settings.ttl));
    holder.retries = true;
    trial
}

fn fault_free(name: &str, title: Text, settings: ReviewSettings) -> Trial {
    Trial::new("no-fault", name, title, settings)
}
