//! Checks each number and duration of a scenario against its [limit](limits), as the parser does when it reads one.

use locklab_checker::Amount;
use locklab_history::MessageFault;
use locklab_history::time::{Span, Time};

use super::error::{InvalidScenario, Section};
use crate::rules::limits;
use crate::{
    ClientSettings, Expectation, Fault, FaultKind, LinkSettings, LockSettings, Scenario, ServerSettings, Topology,
};

pub(super) fn check(scenario: &Scenario) -> Result<(), InvalidScenario> {
    Section::TopLevel.check(limits::TIME_LIMIT.check(scenario.time_limit.map(|limit| limit.since(Time::START))))?;
    Section::TopLevel.check(limits::LIVENESS_TIMEOUT.check(scenario.liveness_timeout))?;
    check_servers(&scenario.servers)?;
    for (_, offset, ppm) in &scenario.servers.clocks {
        Section::Clocks.check(limits::CLOCK_STEP.check(Span(offset.unsigned_abs())))?;
        Section::Clocks.check(limits::DRIFT.check(*ppm))?;
    }
    check_lock(&scenario.lock)?;
    for (index, resource) in scenario.resources.iter().enumerate() {
        let section = Section::Resource(index);
        section.check(limits::initial(resource.kind).and_then(|limit| limit.check(resource.initial)))?;
        section.check(limits::bound(resource.kind).check(resource.bound_value()))?;
        section.check(limits::EXPIRES_AFTER.check(resource.expires_after))?;
        section.check(limits::RESOLUTION.check(resource.resolution))?;
    }
    check_link(Section::Network, &scenario.network.default)?;
    for (index, (.., link)) in scenario.network.links.iter().enumerate() {
        check_link(Section::Link(index), link)?;
    }
    for (index, client) in scenario.clients.iter().enumerate() {
        check_client(Section::Client(index), client)?;
    }
    for (index, fault) in scenario.faults.iter().enumerate() {
        check_fault(Section::Fault(index), fault)?;
    }
    for (index, expectation) in scenario.expectations.iter().enumerate() {
        check_expectation(Section::Expect(index), expectation, scenario.faults.len())?;
    }
    Ok(())
}

fn check_servers(servers: &ServerSettings) -> Result<(), InvalidScenario> {
    let section = Section::Servers;
    if let Some(Topology::Independent { nodes }) = servers.topology {
        section.check(limits::NODES.check(i64::from(nodes)))?;
    }
    if let Some(Topology::Replicated { lags, replication }) = &servers.topology {
        section.check(limits::replicas(replication).check(lags.len() as i64))?;
        section.check(lags.iter().find_map(|lag| limits::LAG.check(*lag)))?;
        if replication.is_cluster() {
            section.check(limits::SHARDS.check(replication.shards as i64))?;
        }
        section.check(limits::DOWN_AFTER.check(replication.down_after))?;
        section.check(limits::MIN_REPLICAS_TO_WRITE.check(i64::from(replication.min_replicas_to_write)))?;
        section.check(limits::MIN_REPLICAS_MAX_LAG.check(replication.min_replicas_max_lag))?;
    }
    section.check(limits::DELAYED_RESTART.check(servers.delayed_restart))?;
    section.check(limits::POOL_LIFETIME.check(servers.database.pool_lifetime))?;
    section.check(limits::MIN_SESSION_TIMEOUT.check(servers.limits.session.min))?;
    section.check(limits::MAX_SESSION_TIMEOUT.check(servers.limits.session.max))?;
    section.check(limits::INNODB_LOCK_WAIT_TIMEOUT.check(servers.limits.innodb_lock_wait_timeout))?;
    section.check(limits::KEEP_ALIVE.check(servers.database.keep_alive))
}

fn check_lock(lock: &LockSettings) -> Result<(), InvalidScenario> {
    let (section, stated) = (Section::Lock, lock.stated());
    section.check(limits::TTL.check(stated.ttl))?;
    section.check(limits::RETRY.check(stated.retry))?;
    if lock.backoff > Span::ZERO {
        section.check(limits::backoff(lock.retry).check(lock.backoff))?;
    }
    section.check(limits::JITTER.check(stated.jitter))?;
    section.check(limits::TIMEOUT.check(stated.timeout.flatten()))?;
    section.check(limits::READ_TIMEOUT.check(lock.connection.read_timeout.flatten()))?;
    section.check(limits::RECONNECTS.check(lock.connection.reconnects.map(i64::from)))?;
    section.check(limits::RESENDS.check(lock.connection.resends.map(i64::from)))?;
    section.check(limits::RECONNECT_DELAY.check(lock.connection.reconnect_delay))
}

fn check_link(section: Section, link: &LinkSettings) -> Result<(), InvalidScenario> {
    section.check(limits::LATENCY.check(link.latency.max(link.latency_max)))?;
    section.check(limits::LOSS.check(i64::from(link.loss_ppm)))?;
    section.check(limits::DUPLICATION.check(i64::from(link.duplicate_ppm)))
}

fn check_client(section: Section, client: &ClientSettings) -> Result<(), InvalidScenario> {
    section.check(limits::STARTS.check(client.starts.since(Time::START)))?;
    section.check(limits::RUNS.check(i64::from(client.runs)))?;
    if client.every > Span::ZERO {
        section.check(limits::EVERY.check(client.every))?;
    }
    section.check(limits::WAIT.check(client.wait))?;
    section.check(limits::AMOUNT.check(client.amount))?;
    section.check(limits::WRITE_ATTEMPTS.check(client.write_attempts.map(i64::from)))?;
    if let Some(redelivery) = client.redelivery {
        let limit = if client.has_visibility_timeout() { limits::VISIBILITY_TIMEOUT } else { limits::REDELIVER_AFTER };
        section.check(limit.check(redelivery.after))?;
        section.check(limits::DELIVERIES.check(i64::from(redelivery.deliveries)))?;
    }
    for step in &client.steps {
        section.check(limits::WORK.check(step.duration()))?;
        section.check(limits::STEP_TTL.check(step.ttl()))?;
        section.check(limits::STEP_CANCEL.check(step.cancel()))?;
        section.check(limits::AMOUNT.check(step.amount()))?;
    }
    Ok(())
}

fn check_fault(section: Section, fault: &Fault) -> Result<(), InvalidScenario> {
    section.check(limits::FAULT_DELAY.check(fault.at.delay))?;
    section.check(limits::OCCURRENCE.check(i64::from(fault.at.occurrence)))?;
    section.check(match fault.kind {
        FaultKind::Pause { duration, .. }
        | FaultKind::Partition { duration, .. }
        | FaultKind::SilentPartition { duration, .. }
        | FaultKind::StarveRenewal { duration, .. }
        | FaultKind::RefuseWrites { duration, .. } => limits::FOR.check(duration),
        FaultKind::Crash { restart, .. } | FaultKind::Down { restart, .. } => limits::RESTART_AFTER.check(restart),
        FaultKind::Failover { after, .. } => limits::AFTER.check(after),
        FaultKind::Message { fault: MessageFault::Delayed(by), .. } => limits::BY.check(by),
        FaultKind::ClockJump { by, .. } => limits::CLOCK_STEP.check(Span(by.unsigned_abs())),
        FaultKind::ClockDrift { ppm, duration, .. } => limits::DRIFT.check(ppm).or(limits::FOR.check(duration)),
        FaultKind::Slow { by, duration, .. } => limits::BY.check(by).or(limits::FOR.check(duration)),
        FaultKind::Message { .. }
        | FaultKind::Promote { .. }
        | FaultKind::Reset { .. }
        | FaultKind::Error { .. }
        | FaultKind::Evict { .. }
        | FaultKind::FlushScripts { .. }
        | FaultKind::Operator { .. } => None,
    })
}

fn check_expectation(section: Section, expectation: &Expectation, fault_count: usize) -> Result<(), InvalidScenario> {
    for number in &expectation.ineffective_faults {
        section.check(limits::ineffective_faults(fault_count).check(i64::from(*number)))?;
    }
    for (_, amount) in &expectation.metrics {
        match amount {
            Amount::Span(span) => section.check(limits::METRIC_DURATION.check(*span))?,
            Amount::Intervals(intervals) => {
                for (start, end) in intervals {
                    let start = start.since(Time::START);
                    section.check(limits::METRIC_DURATION.check(start))?;
                    if *end != Time::NEVER {
                        section.check(limits::interval_end(start).check(end.since(Time::START)))?;
                    }
                }
            }
            Amount::Count(_) | Amount::Ratio(_) => {}
        }
    }
    Ok(())
}
