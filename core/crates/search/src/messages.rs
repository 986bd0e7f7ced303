//! User-visible text for search bounds, search coverage and fault budgets.

use locklab_i18n::{Text, tr};
use locklab_scenario::FaultType;
use locklab_simulator::{BudgetError, FaultClass, POLLING_ROUNDS, TimingProfile};

use super::{Bound, Cost};

impl Bound {
    /// Describes the bound as a list item.
    pub fn description(&self) -> Text {
        match self {
            Bound::Clients(names) => {
                tr!("Clients: only {names}, with the steps in the scenario", names = Text::list(names))
            }
            Bound::ScriptedStarts => tr!("Start times: only those in the scenario"),
            Bound::FreeArrivals => tr!(
                "Start times: those in the scenario, and any order of arrival: together with or 1 µs after any event, \
                 around each lease expiry, or so that a timer meets an expiry or another client's timer"
            ),
            Bound::ThreadStarts => tr!("Threads: those of one process start at the same distances as in the scenario"),
            Bound::RedeliveryAfterFailure => tr!(
                "Redelivery: `redeliver_after` waits for a failure; only `visibility_timeout` delivers while a worker is running"
            ),
            Bound::EventOrder => tr!("Event order: every order of simultaneous events on different machines"),
            Bound::SendOrder => tr!(
                "Message order: one client's simultaneous requests reach the nodes in the order in which it sent them"
            ),
            Bound::EndlessRunsTruncated(steps) => tr!(
                "Warning: runs that only kept retrying or renewing were cut off after {steps} steps, so later faults \
                 were not tried",
                steps = *steps
            ),
            Bound::Unconfirmed(property) => tr!(
                "Warning: a suspected violation of {name} was not reproduced within the step limit of a replay",
                name = property.name()
            ),
            Bound::NoFaults => tr!("Faults: none"),
            Bound::Faults(budget) => {
                tr!("Faults: at most {budget} per run, and no other kinds", budget = budget.to_string())
            }
            Bound::FaultStarts => tr!(
                "Fault start times: after each client milestone (such as acquiring the lock), command sent, command \
                 executed or reply received, and just before each event on the affected machine"
            ),
            Bound::FaultEnds => tr!(
                "Fault end times: at, or 1 µs after, each later event (only the first {rounds} rounds of a retry \
                 loop); 1 µs before each lease expiry; and the times that make a client's next timer fire 1 µs before \
                 or after a lease expiry or another client's timer. Times in between are not tried",
                rounds = POLLING_ROUNDS.to_string()
            ),
            Bound::PermanentFaults => tr!("Long faults: a fault can also end 1 ms after all other activity, or never"),
            Bound::UnavailableFaults => tr!(
                "Faults that only a scenario can inject: {types}, a slow server that has only the lock, clock drift, \
                 duplicated replies, and partitions of other links",
                types = Text::list(unavailable_faults().map(FaultType::name))
            ),
            Bound::ClientPartitions => {
                tr!("Partitions: only between a client and a server")
            }
            Bound::ClientAndMasterPartitions => tr!(
                "Partitions: each cuts one link, from a client to a server, or from a master to another server or the Sentinels"
            ),
            Bound::AutomaticFailover(down_after) => tr!(
                "Failover: a failure is detected after exactly {down_after}, and the replica with the most data is promoted",
                down_after
            ),
            Bound::ClockSteps(size) => tr!(
                "Clock jumps: to each pending lease expiry, to 1 ms before or after it, or by {size} in either direction",
                size
            ),
            Bound::Slowdowns(size) => tr!(
                "Slowdowns: start at a request to the data or the third party, and add {size}, the time in the scenario, \
                 or a time that just meets or just misses a deadline, such as a timeout or a lease expiry",
                size
            ),
            Bound::MaxDependencyFault(max) => {
                tr!("Faults of a dependency: always end within {max}, because a client retries until then", max)
            }
            Bound::MaxDelay(max) => tr!("Message delays: until one of the fault end times, and at most {max}", max),
            Bound::FixedDuration(FaultClass::ClockStep, size) => {
                tr!("Clock jumps: exactly {size} in either direction", size)
            }
            Bound::FixedDuration(class, duration) => {
                tr!("Duration of {name}: exactly {duration}", name = class.name(), duration)
            }
            Bound::LatencyExtremes => {
                tr!("Latency: only the minimum and maximum of each link")
            }
            Bound::JitterExtremes => tr!("Retry jitter: only zero and the maximum"),
            Bound::ProfileStepsTruncated => tr!(
                "Warning: client timers were measured only in the first {steps} steps of the fault-free run, so some \
                 fault end times may be missing",
                steps = TimingProfile::MAX_STEPS as u64
            ),
            Bound::ProfileTimingsTruncated => tr!(
                "Warning: only the first {count} distinct timer durations and lease safety margins were used, so some \
                 fault end times may be missing",
                count = TimingProfile::MAX_TIMINGS as u64
            ),
        }
    }
}

impl Cost {
    /// Describes the runs that a search has fully explored once it reaches this cost layer.
    pub fn coverage(self) -> Text {
        let fewer_faults = match self.faults() {
            0 => None,
            1 => Some(tr!("all fault-free runs")),
            faults => Some(tr!("all runs with fewer than {faults} faults", faults)),
        };
        let faults = self.fault_summary();
        let fewer_choices = match self.choices() {
            0 => None,
            1 => Some(tr!("runs with {faults} and the usual order of events", faults)),
            choices => {
                Some(tr!("runs with {faults} and fewer than {choices} changes of order or timing", faults, choices))
            }
        };
        match (fewer_faults, fewer_choices) {
            (Some(first), Some(second)) => tr!("{first}, and {second}", first, second),
            (Some(runs), None) | (None, Some(runs)) => runs,
            (None, None) => tr!("no runs yet"),
        }
    }

    /// Formats the number of faults, such as "1 fault".
    pub fn fault_summary(self) -> Text {
        tr!("{faults} fault" | "{faults} faults", faults = self.faults())
    }
}

/// Returns the fault types of which a search injects no case.
fn unavailable_faults() -> impl Iterator<Item = FaultType> {
    FaultType::ALL.into_iter().filter(|fault| FaultClass::ALL.iter().all(|class| class.case().0 != *fault))
}

pub(super) fn unsupported_fault(number: u32, kind: FaultType) -> BudgetError {
    BudgetError {
        message: tr!("the search cannot inject fault {number} of this scenario (`{kind}`)", number, kind = kind.name()),
        hint: tr!(
            "choose the faults explicitly, such as --faults pause=1; supported kinds: {all}",
            all = Text::list(FaultClass::ALL.map(FaultClass::name))
        ),
    }
}
