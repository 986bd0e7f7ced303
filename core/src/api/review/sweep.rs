//! Plans the trials with a fault, simplest first. Client A is the holder of the lock, and client B waits for it.

use super::command::{LockCommand, Operation};
use super::thresholds::sets_ttl_later;
use super::timing::{
    CLOCK_SKEW, CONTENDED_WORK, DOWNTIME, FAULTY_NODE_WAIT, FULL_LEASE_WORK, HOLDER_FAULT_START, HOLDER_PAUSE,
    LONG_FAULT_END, LONG_LAG, LONG_WORK, PAST_SOCKET_TIMEOUT, REFUSED_WRITES, SHORT_LAG, SHORT_PAUSE, SHORT_WORK,
    SLOW_CLOCK_START, SLOW_COMMAND, WAITER_START, WAITER_START_AFTER_FAILOVER, WORK_PAST_PAUSE,
    WORK_PAST_RENEWAL_FAULT,
};
use super::trial::{Client, HOLDER, Measurement, Trial, TrialKind, WAITER};
use super::{Settings, workloads};
use crate::history::{History, WriteError};
use crate::i18n::Text;
use crate::planner::{Fraction, faults};
use crate::scenario::MessageDirection::{Reply, Request};
use crate::scenario::{Fault, FaultKind, FaultTime, FaultType, Milestone};
use crate::time::{Span, Time};
use crate::tr;
use crate::wire::NodeId;

/// The only server, the master, or the first node of a quorum.
const SERVER: NodeId = NodeId(0);
const REPLICA: NodeId = NodeId(1);

/// The smallest number of nodes that still has a majority when one of them fails.
const FAULT_TOLERANT_NODES: u8 = 3;

/// The histories of the [baseline trials](workloads::baseline).
pub(super) struct Baseline<'a> {
    pub alone: &'a History,
    pub contended: &'a History,
    pub long_work: &'a History,
}

/// Returns the scripted trials that follow the baseline.
pub(super) fn sweep(settings: Settings, baseline: &Baseline<'_>, is_redis: bool) -> Vec<Trial> {
    let operations = [
        (Operation::Acquire, baseline.alone),
        (Operation::Release, baseline.alone),
        (Operation::Renew, baseline.long_work),
        (Operation::Wait, baseline.contended),
    ];
    let commands = operations.map(|(operation, history)| operation.commands(history, settings.nodes)).concat();
    let renews = commands.iter().any(|command| command.operation == Operation::Renew);
    let sweep = Sweep { settings, is_redis, renews };
    let mut trials = workloads::variations(settings, renews);
    trials.extend(sweep.holder_faults());
    if is_redis && settings.nodes == 1 {
        trials.extend(sweep.server_faults());
    }
    if settings.nodes >= FAULT_TOLERANT_NODES {
        for first in commands.iter().filter(|command| command.operation == Operation::Acquire && command.position == 1)
        {
            trials.extend(sweep.node_faults(&baseline.alone.header.nodes[usize::from(first.node.0)].name, first));
        }
    }
    trials.extend(commands.iter().flat_map(|command| sweep.command_faults(command)));
    trials.extend(sweep.skewed_clocks());
    let sets_ttl_later = sets_ttl_later(baseline.alone);
    trials.into_iter().map(|trial| Trial { sets_ttl_later, ..trial }).collect()
}

/// The properties of the lock that determine which faults are tried.
struct Sweep {
    settings: Settings,
    is_redis: bool,
    /// Whether the lock has a watchdog.
    renews: bool,
}

impl Sweep {
    /// Returns the trials in which A fails soon after it has acquired the lock.
    fn holder_faults(&self) -> [Trial; 3] {
        let trial = |fault, title| self.trial("holding", fault, "", &self.while_holding(), title);
        let pause = faults::pause(HOLDER, self.of_ttl(HOLDER_PAUSE));
        let reset = FaultKind::Reset { client: HOLDER, node: Some(SERVER) };
        [
            trial(faults::crash(HOLDER, None), tr!("The holder crashes")).measuring(Measurement::HolderCrash),
            trial(pause, tr!("The holder is paused for longer than the TTL"))
                .working(self.work_if_renewed(WORK_PAST_PAUSE)),
            trial(reset, tr!("The holder's idle connection is reset")).working(self.work_if_renewed(LONG_WORK)),
        ]
    }

    /// Returns the trials in which a single Redis fails.
    fn server_faults(&self) -> [Trial; 2] {
        let title = tr!("The master fails before it has replicated the lock");
        let mut failover = self.trial("holding", self.failover(), "", &self.while_holding(), title);
        let starts = self.of_ttl(WAITER_START_AFTER_FAILOVER);
        failover.waiter = Some(Client { starts, ..Client::waiter(self.settings.ttl) });

        let title = tr!("The server answers writes with an error");
        let duration = Some(self.of_ttl(REFUSED_WRITES));
        let refuse_writes = FaultKind::RefuseWrites { node: SERVER, error: WriteError::NoReplicas, duration };
        [
            failover.working(FULL_LEASE_WORK).with_replica(LONG_LAG),
            self.trial("server", refuse_writes, "", &FaultTime::at(Span::ZERO), title),
        ]
    }

    /// Returns the trials in which one node of a quorum fails. `first` is the first command that the node gets.
    fn node_faults(&self, node: &str, first: &LockCommand) -> [Trial; 6] {
        let start = FaultTime::at(Span::ZERO);
        let holder = Client { wait: self.of_ttl(FAULTY_NODE_WAIT), ..Client::holder(self.settings.ttl) };
        let alone = |kind, fault, qualifier, at, title| Trial {
            kind,
            holder,
            waiter: None,
            ..self.trial(node, fault, qualifier, at, title)
        };
        let crash = FaultKind::Down { node: first.node, restart: None, data_kept: None };
        let reset = FaultKind::Reset { client: HOLDER, node: Some(first.node) };
        let slow = FaultKind::Slow { node: first.node, by: self.of_ttl(SLOW_COMMAND), duration: None };
        let silence = |client| faults::partition_silent(client, first.node, None);

        let title = tr!("{node} does not answer a waiter", node);
        let silent_to_waiter = Trial {
            kind: TrialKind::SilentNode,
            waiter: Some(Client { starts: self.of_ttl(WAITER_START), ..holder }),
            ..self.trial(node, silence(WAITER), "silent-waiter", &start, title)
        };
        let title = tr!("{node} goes down while A holds the lock", node);
        let crash_while_held = Trial {
            kind: TrialKind::NodeCrashWhileHeld,
            ..self.trial(node, crash.clone(), "server-holding", &self.while_holding(), title)
        };
        let (failed, silent) = (TrialKind::FailedNode, TrialKind::SilentNode);
        [
            alone(failed, crash, "server", &start, tr!("{node} is down", node)),
            alone(failed, reset, "", &first.executed, tr!("{node} resets one connection", node)),
            alone(silent, silence(HOLDER), "silent", &start, tr!("{node} does not answer", node)),
            silent_to_waiter,
            alone(silent, slow, "", &start, tr!("{node} is slow", node)),
            crash_while_held.working(self.work_if_renewed(LONG_WORK)),
        ]
    }

    /// Returns the trials with a fault just before or after one command.
    fn command_faults(&self, command: &LockCommand) -> Vec<Trial> {
        let LockCommand { operation, title, node, .. } = command;
        let (client, node) = (operation.client(), *node);
        let trial = |fault, qualifier, at, title| {
            self.trial(&command.id, fault, qualifier, at, title).working_for(self.work_for_operation(*operation))
        };
        let before = |fault, qualifier, title| trial(fault, qualifier, &command.sent, title);
        let after = |fault, qualifier, title| trial(fault, qualifier, &command.executed, title);
        let (long_before, long_after) = self.long_fault_durations(command);
        let reset = FaultKind::Reset { client, node: Some(node) };
        let mut trials = vec![
            after(faults::crash(client, None), "", tr!("A crash after {title}", title)),
            after(faults::pause(client, long_after), "", tr!("A long pause after {title}", title)),
            before(reset.clone(), "request", tr!("A connection reset before {title}", title)),
            after(reset, "reply", tr!("A connection reset after {title}", title)),
            before(faults::delay(client, Request, long_before), "request", tr!("{title} arrives late", title)),
            after(faults::delay(client, Reply, long_after), "reply", tr!("The reply to {title} arrives late", title)),
        ];
        // Services other than Redis tie the lock to a session, which cannot lose one message and then continue.
        if self.is_redis {
            trials.extend([
                before(faults::drop(client, Request), "request", tr!("{title} is lost", title)),
                after(faults::drop(client, Reply), "reply", tr!("The reply to {title} is lost", title)),
            ]);
        }
        if *operation == Operation::Acquire {
            let title = tr!("A short pause after {title}", title);
            trials.push(after(faults::pause(client, self.of_ttl(SHORT_PAUSE)), "short", title));
        }
        if command.uses_script_cache {
            let title = tr!("The script cache is flushed before {title}", title);
            trials.push(before(FaultKind::FlushScripts { node }, "", title));
        }
        if self.settings.nodes > 1 {
            let title = tr!("The node restarts empty after {title}", title);
            trials.push(after(faults::crash_data_loss(node, self.of_ttl(DOWNTIME)), "data-loss", title));
        } else if self.is_redis {
            let title = tr!("A failover after {title}", title);
            trials.push(after(self.failover(), "", title).with_replica(SHORT_LAG));
        }
        trials
    }

    /// Returns the trials in which a client's clock is wrong from the start.
    fn skewed_clocks(&self) -> [Trial; 2] {
        let skew = self.of_ttl(CLOCK_SKEW);
        let trial = |qualifier, clock_offset, title| Trial {
            kind: TrialKind::Fault,
            clock_offset: Some(clock_offset),
            ..Trial::new("client", &FaultType::Clock.qualified(qualifier), title, self.settings).working(CONTENDED_WORK)
        };
        let offset = skew.0.cast_signed();
        [
            trial("ahead", (WAITER, offset), tr!("The waiter's clock is {skew} ahead", skew)),
            trial("behind", (HOLDER, -offset), tr!("The holder's clock is {skew} behind", skew))
                .postponed(SLOW_CLOCK_START),
        ]
    }

    /// Creates a trial with one fault. Its id is `place/type-qualifier`, such as `acquire-1/drop-reply`, or
    /// `place/type` if the qualifier is empty.
    fn trial(&self, place: &str, kind: FaultKind, qualifier: &str, at: &FaultTime, title: Text) -> Trial {
        let trial = Trial::new(place, &kind.fault_type().qualified(qualifier), title, self.settings);
        Trial { kind: TrialKind::Fault, fault: Some(Fault { kind, at: at.clone() }), ..trial }
    }

    /// Returns A's work time in the trials of an operation.
    fn work_for_operation(&self, operation: Operation) -> Span {
        match operation {
            Operation::Acquire | Operation::Release => self.of_ttl(SHORT_WORK),
            Operation::Wait => self.of_ttl(CONTENDED_WORK),
            // Work past the client's socket timeout, to see whether renewal resumes after that timeout.
            Operation::Renew => self.of_ttl(WORK_PAST_RENEWAL_FAULT).max(PAST_SOCKET_TIMEOUT),
        }
    }

    /// Returns the durations of two faults that end when the lease's age is [`LONG_FAULT_END`]: one that starts before
    /// the command is executed, and one that starts after it.
    fn long_fault_durations(&self, command: &LockCommand) -> (Span, Span) {
        let (lease_age_before, lease_age_after) = match command.operation {
            Operation::Acquire | Operation::Wait => (Span::ZERO, Span::ZERO),
            Operation::Renew => {
                let first_renewal = command.time.since(Time::START).min(self.settings.ttl);
                (Span::from_millis(first_renewal.as_millis()), Span::ZERO)
            }
            Operation::Release => (self.of_ttl(SHORT_WORK), self.of_ttl(SHORT_WORK)),
        };
        let end = self.of_ttl(LONG_FAULT_END);
        (end - lease_age_before, end - lease_age_after)
    }

    /// Returns `long_work` if the lock has a watchdog, and otherwise work that fits in the lease.
    fn work_if_renewed(&self, long_work: Fraction) -> Fraction {
        if self.renews { long_work } else { SHORT_WORK }
    }

    fn while_holding(&self) -> FaultTime {
        FaultTime::milestone(HOLDER, Milestone::Acquired).plus(self.of_ttl(HOLDER_FAULT_START))
    }

    fn failover(&self) -> FaultKind {
        FaultKind::Failover { to: REPLICA, after: self.of_ttl(DOWNTIME) }
    }

    fn of_ttl(&self, fraction: Fraction) -> Span {
        fraction.of(self.settings.ttl)
    }
}
