//! Plans the sweep: the faults and workloads to try once the fault-free trials have run.
//!
//! Client A is the holder of the lock, and client B waits for it.

use locklab_history::time::{Span, Time};
use locklab_history::wire::NodeId;
use locklab_history::{Machine, WriteError};
use locklab_i18n::{Text, tr};
use locklab_scenario::{FaultKind, FaultTime, FaultType, MessageDirection, Milestone};
use locklab_simulator::planner::faults;

use super::client::{HOLDER, WAITER};
use super::extent::ReviewExtent;
use super::fault_free_runs::FaultFreeRuns;
use super::model_only::ModelOnly;
use super::point::{Operation, Point};
use super::precondition::Precondition;
use super::profile::LockProfile;
use super::timing::{
    CLOCK_SKEW, CONTENDED_WORK, CRASH_AFTER_WRITE, HOLDER_PAUSE, LATE_WRITE, LONG_WORK, REFUSED_RENEWAL,
    RENEWAL_IN_FLIGHT, SLOW_RENEWAL_LATENCY, WORK_PAST_PAUSE, WORK_WITH_SLOW_RENEWALS,
};
use super::trial::{ClockOffset, Trial, TrialRole};
use super::{point_faults, server_faults, workloads};

/// Returns the trials of the sweep, simplest first. `points` are the commands at which to inject faults.
pub(super) fn trials(profile: &LockProfile, fault_free: &FaultFreeRuns<'_>, points: &[Point]) -> Vec<Trial> {
    let mut trials = workloads::common(profile);
    // A program gets this trial below, among those whose outcome depends on timing.
    if profile.is_simulated {
        trials.push(workloads::crowd(profile));
    }
    trials.push(workloads::idle(profile.settings));
    trials.extend(holder_faults(profile));
    trials.push(late_write(profile).for_models(ModelOnly::LateWrite));
    if profile.is_single_redis() {
        trials.extend(server_faults::replication(profile, fault_free));
    }
    trials.extend(server_faults::faulty_nodes(profile, &fault_free.alone.header, points));
    trials.extend(points.iter().flat_map(|point| point_faults::trials(profile, point)));
    trials.extend(server_faults::lost_leases(profile, fault_free.lease_key()));
    trials.extend(server_faults::diverging_counters(profile, fault_free));
    trials.extend(skewed_clocks(profile));
    if !profile.is_simulated {
        let mut program_only = workloads::program(profile, fault_free.lease_key());
        if let Some(renewal) = points.iter().find(|point| point.operation == Operation::Renew) {
            program_only.extend(watchdog_faults(profile));
            program_only.push(failed_release_during_renewal(profile, renewal));
        }
        trials.extend(program_only.into_iter().map(|trial| Trial { extent: ReviewExtent::Coverage, ..trial }));
    }
    trials
}

/// Returns the trials in which A fails soon after it has acquired the lock.
fn holder_faults(profile: &LockProfile) -> [Trial; 4] {
    let long = profile.of_ttl(HOLDER_PAUSE);
    let crash = faults::crash(HOLDER, None);
    let pause = faults::pause(HOLDER, long);
    let reset = FaultKind::Reset { client: HOLDER, node: Some(profile.server) };
    let partition = faults::partition(HOLDER, profile.server, Some(long));
    let other_partitions = (1..profile.settings.nodes).map(|node| faults::partition(HOLDER, NodeId(node), Some(long)));
    [
        profile.trial_while_holding(crash, "", tr!("The holder crashes")).with_role(TrialRole::HolderCrash),
        profile
            .trial_while_holding(pause, "", tr!("The holder is paused for longer than the TTL"))
            .working(profile.work_if_renewed(WORK_PAST_PAUSE)),
        profile
            .trial_while_holding(reset, "", tr!("The holder's idle connection is reset"))
            .working(profile.work_if_renewed(LONG_WORK)),
        profile
            .trial_while_holding(partition, "", tr!("The holder is cut off for longer than the TTL"))
            .with_faults(other_partitions, &profile.while_holding())
            .working(profile.work_if_renewed(WORK_PAST_PAUSE)),
    ]
}

/// Returns the trial in which A crashes, and its last write reaches the resource while B holds the lock.
fn late_write(profile: &LockProfile) -> Trial {
    let sent = FaultTime::milestone(HOLDER, Milestone::WriteSent);
    let delay = faults::delay(HOLDER, MessageDirection::Request, profile.of_ttl(LATE_WRITE));
    let trial = profile.trial("write", delay, "", &sent, tr!("The holder crashes, and its write arrives late"));
    trial.with_faults([faults::crash(HOLDER, None)], &sent.plus(CRASH_AFTER_WRITE))
}

/// Returns the trials in which a client's clock is wrong from the start.
fn skewed_clocks(profile: &LockProfile) -> [Trial; 2] {
    let skew = profile.of_ttl(CLOCK_SKEW);
    let ahead = ClockOffset { client: WAITER, micros: skew.0.cast_signed() };
    let behind = ClockOffset { client: HOLDER, micros: -skew.0.cast_signed() };
    [
        skewed_clock(profile, ahead, "ahead", tr!("The waiter's clock is {skew} ahead", skew)),
        skewed_clock(profile, behind, "behind", tr!("The holder's clock is {skew} behind", skew)),
    ]
}

fn skewed_clock(profile: &LockProfile, offset: ClockOffset, qualifier: &str, title: Text) -> Trial {
    let trial = Trial::new("client", &FaultType::Clock.qualified(qualifier), title, profile.settings);
    Trial { clock_offset: Some(offset), ..trial.working(CONTENDED_WORK) }
}

/// Returns the trials that test a real program's lease renewal, with a slow server and with an error reply.
fn watchdog_faults(profile: &LockProfile) -> [Trial; 2] {
    let node = profile.server;
    let acquired = FaultTime::milestone(HOLDER, Milestone::Acquired);
    let slow =
        FaultKind::Slow { machine: Machine::Node(node), by: profile.of_ttl(SLOW_RENEWAL_LATENCY), duration: None };
    let duration = Some(profile.of_ttl(REFUSED_RENEWAL));
    let refuse_writes = FaultKind::RefuseWrites { node, error: WriteError::NoReplicas, duration };
    [
        profile
            .trial("holding", slow, "", &acquired, tr!("Every renewal takes a little longer"))
            .working(WORK_WITH_SLOW_RENEWALS)
            .without_waiter()
            .reaching(Precondition::Acquired),
        profile
            .trial("holding", refuse_writes, "", &acquired, tr!("The server answers a renewal with an error"))
            .working(LONG_WORK),
    ]
}

/// Returns the trial in which A's release fails while its first `renewal` is in flight.
///
/// A model gets there in three steps: a brief delay, its variation `handover`, and a fault at the release that this
/// reveals. A program's time budget does not reach that far.
fn failed_release_during_renewal(profile: &LockProfile, renewal: &Point) -> Trial {
    let in_flight = profile.of_ttl(RENEWAL_IN_FLIGHT);
    let delay = faults::delay(HOLDER, MessageDirection::Request, in_flight);
    let reset = FaultKind::Reset { client: HOLDER, node: Some(profile.server) };
    let title = tr!("A connection reset before A's release, while a renewal is in flight");
    Trial::new("renewing", "failed-release", title, profile.settings)
        .working_for(renewal.time.since(Time::START) + Span(in_flight.0 / 2))
        .with_faults([delay], &renewal.sent)
        .with_faults([reset], &FaultTime::milestone(HOLDER, Milestone::ReleaseSent))
        .reaching(Precondition::ReleaseDuringStall)
}
