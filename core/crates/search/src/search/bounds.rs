//! The bounds of a search, which define the runs that its verdict covers.

use locklab_checker::Property;
use locklab_history::time::Span;
use locklab_simulator::{FaultBudget, FaultClass, FaultDurations, Plan, ProfileTruncation};
use serde::{Deserialize, Serialize};

use super::SearchOptions;

/// One limit on the runs that a search explores. See [`Bound::description`] for the precise meaning.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "bound", content = "value", rename_all = "kebab-case")]
pub enum Bound {
    /// Only these clients run, with the steps of the scenario.
    Clients(Vec<String>),
    /// The clients start at the scenario's times.
    ScriptedStarts,
    /// The clients also start at a finite set of candidate times.
    FreeArrivals,
    /// The threads of a process start as far apart as in the scenario.
    ThreadStarts,
    /// An operation is never delivered again while its worker is running.
    RedeliveryAfterFailure,
    /// Simultaneous events on different machines occur in every order.
    EventOrder,
    /// The simultaneous messages of one client reach several servers in the order in which they were sent.
    SendOrder,
    /// No fault is injected.
    NoFaults,
    /// Each run has at most these faults.
    Faults(FaultBudget),
    /// Faults start only just before or after an event.
    FaultStarts,
    /// Faults end, and delayed messages arrive, at a finite set of candidate times.
    FaultEnds,
    /// Faults can also outlast all other activity.
    PermanentFaults,
    /// Scenarios can have some faults that a search cannot inject.
    UnavailableFaults,
    /// Partitions separate a client from a server.
    ClientPartitions,
    /// Partitions separate a client from a server, or a master from another server or the Sentinels.
    ClientAndMasterPartitions,
    /// Sentinel or Cluster fails over after this detection time.
    AutomaticFailover(Span),
    /// Clocks jump to lease expiries, or by this amount.
    ClockSteps(Span),
    /// Messages are delayed by at most this amount.
    MaxDelay(Span),
    /// Slowdowns have a finite set of sizes: this one, the scenario's, and those around deadlines.
    Slowdowns(Span),
    /// A fault of a dependency lasts at most this long, because a client retries until it ends.
    MaxDependencyFault(Span),
    /// Faults of this class have a fixed duration or size.
    FixedDuration(FaultClass, Span),
    /// Only the ends of latency ranges are tried.
    LatencyExtremes,
    /// Only the ends of jitter ranges are tried.
    JitterExtremes,
    /// The clients' timers were measured only at the start of the fault-free run.
    ProfileStepsTruncated,
    /// Some of the measured timer durations or lease margins were not used.
    ProfileTimingsTruncated,
    /// A run that only retried or renewed, without revisiting a state, was abandoned after this many steps.
    EndlessRunsTruncated(u32),
    /// A suspected violation of this property was not confirmed.
    Unconfirmed(Property),
}

impl Bound {
    /// Appends the bounds in `more` that are not in `bounds` yet.
    pub fn union(mut bounds: Vec<Bound>, mut more: Vec<Bound>) -> Vec<Bound> {
        more.retain(|bound| !bounds.contains(bound));
        bounds.append(&mut more);
        bounds
    }
}

/// Lists the bounds of a search, with the warnings last. `truncations` are the limits that were hit while measuring the
/// clients' timers in a fault-free run.
pub(super) fn bounds(
    plan: &Plan,
    options: SearchOptions,
    truncations: impl Iterator<Item = ProfileTruncation>,
) -> Vec<Bound> {
    let mut bounds = vec![Bound::Clients(plan.names.iter().map(ToString::to_string).collect())];
    let has_free_arrivals = options.has_free_arrivals(plan);
    bounds.push(if has_free_arrivals { Bound::FreeArrivals } else { Bound::ScriptedStarts });
    if has_free_arrivals && plan.has_threads() {
        bounds.push(Bound::ThreadStarts);
    }
    if plan.clients.iter().any(|client| client.worker.redelivery_after_failure().is_some()) {
        bounds.push(Bound::RedeliveryAfterFailure);
    }
    bounds.push(Bound::EventOrder);
    if plan.params.iter().any(|params| params.nodes.len() > 1) {
        bounds.push(Bound::SendOrder);
    }
    if options.budget.is_empty() {
        bounds.push(Bound::NoFaults);
    } else {
        bounds.extend(fault_bounds(plan, options.budget, options.durations));
    }
    bounds.push(Bound::UnavailableFaults);
    let mut links = std::iter::once(&plan.network.default).chain(plan.network.links.iter().map(|(_, _, link)| link));
    if links.any(|link| link.latency_max > link.latency) {
        bounds.push(Bound::LatencyExtremes);
    }
    if plan.params.iter().any(|params| params.jitter > Span::ZERO) {
        bounds.push(Bound::JitterExtremes);
    }
    // The measured timers are used only to choose fault times and start times, so a truncation matters only then.
    if bounds.contains(&Bound::FaultStarts) || has_free_arrivals {
        let truncations: Vec<ProfileTruncation> = truncations.collect();
        if truncations.iter().any(|hit| hit.steps) {
            bounds.push(Bound::ProfileStepsTruncated);
        }
        if truncations.iter().any(|hit| hit.waits || hit.margins) {
            bounds.push(Bound::ProfileTimingsTruncated);
        }
    }
    bounds
}

fn fault_bounds(plan: &Plan, budget: FaultBudget, durations: FaultDurations) -> Vec<Bound> {
    use FaultClass::{
        ClockStep, CrashDataLoss, CrashRestart, CrashServer, Delay, Failover, Partition, PartitionDependency,
        PartitionDependencySilent, PartitionSilent, Pause, PauseRenewal, PauseWork, RefuseWrites, SlowDependency,
    };
    let allows = |class| budget.count(class) > 0;
    // The search chooses a fault's duration, or the size of a delay or clock jump, unless the user has limited it.
    let chooses_size = |class| allows(class) && durations.bounds(class).is_none();
    let has_auto_failover = plan.is_replicated && plan.replication.is_automatic();
    let classes_with_duration = [
        Pause,
        PauseWork,
        PauseRenewal,
        CrashRestart,
        CrashServer,
        CrashDataLoss,
        Partition,
        PartitionSilent,
        RefuseWrites,
        SlowDependency,
        PartitionDependency,
        PartitionDependencySilent,
    ];
    let chooses_end =
        classes_with_duration.into_iter().any(chooses_size) || (chooses_size(Failover) && !has_auto_failover);
    let isolates_masters = has_auto_failover && allows(Partition);
    let partitions = if isolates_masters { Bound::ClientAndMasterPartitions } else { Bound::ClientPartitions };
    let general = [
        Some(Bound::Faults(budget)),
        Some(Bound::FaultStarts),
        (chooses_end || chooses_size(Delay)).then_some(Bound::FaultEnds),
        chooses_end.then_some(Bound::PermanentFaults),
        budget.iter().find_map(|(class, _)| plan.retry_limit(class)).map(Bound::MaxDependencyFault),
        (allows(Partition) || allows(PartitionSilent)).then_some(partitions),
        has_auto_failover.then_some(Bound::AutomaticFailover(plan.replication.down_after)),
        chooses_size(ClockStep).then_some(Bound::ClockSteps(plan.max_delay_and_clock_step())),
        allows(SlowDependency).then_some(Bound::Slowdowns(plan.max_delay_and_clock_step())),
        chooses_size(Delay).then_some(Bound::MaxDelay(plan.max_delay_and_clock_step())),
    ];
    let fixed = durations.iter().filter(|(class, _)| allows(*class));
    general.into_iter().flatten().chain(fixed.map(|(class, duration)| Bound::FixedDuration(class, duration))).collect()
}
