//! The workload as an ordinary Locklab scenario.

use std::sync::Arc;

use anyhow::{Context, anyhow, ensure};
use locklab_core::choices::Choices;
use locklab_core::history::{EndReason, EventKind, GrantEvent, Step};
use locklab_core::locks::{self, LockSpec};
use locklab_core::scenario::{ClientSettings, Scenario};
use locklab_core::sim::{Model, NullSink, Plan, Recorder, Sink, World};
use locklab_core::time::{Span, Time};

use super::workload::{Counts, Workload};

const LOCK: &str = "token-lua";

/// More iterations than a client can finish within the time limit.
const RUNS: u32 = 100_000;

/// The prepared workload.
///
/// Runs share one plan, as they do in a search, so later runs reuse its cache of Lua script results.
pub struct Locklab {
    plan: Arc<Plan>,
}

impl Locklab {
    /// Builds the workload's scenario.
    pub fn new(workload: &Workload) -> anyhow::Result<Locklab> {
        let lock = locks::find(LOCK).ok().context("unknown lock")?;
        let plan = Plan::new(&scenario(workload, lock), lock).map_err(|error| anyhow!("{error:?}"))?;
        Ok(Locklab { plan: Arc::new(plan) })
    }

    /// Runs the workload and records its history.
    pub fn run_with_history(&self) -> anyhow::Result<Counts> {
        let (recorder, commands) = self.run(Recorder::default())?;
        let granted = |kind: &EventKind| matches!(kind, EventKind::Grant { event: GrantEvent::Granted { .. }, .. });
        let grants = recorder.events.iter().filter(|event| granted(&event.kind)).count();
        Ok(Counts { commands, grants: Some(grants as u64) })
    }

    /// Runs the workload and discards its events.
    pub fn run_without_history(&self) -> anyhow::Result<Counts> {
        let (NullSink, commands) = self.run(NullSink)?;
        Ok(Counts { commands, grants: None })
    }

    fn run<S: Sink>(&self, sink: S) -> anyhow::Result<(S, u64)> {
        let backend = Model::new(Arc::clone(&self.plan));
        let Ok(mut world) = World::new(Arc::clone(&self.plan), backend, sink, Choices::defaults());
        let end = world.run_to_end(u64::MAX).expect("supported commands");
        ensure!(end == EndReason::TimeLimit, "the run ended early: {end:?}");
        let commands = world.command_count();
        Ok((world.into_sink(), commands))
    }
}

fn scenario(workload: &Workload, lock: &LockSpec) -> Scenario {
    let Workload { clients, ttl_ms, work_ms, retry_ms, latency_ms, simulated_ms } = *workload;
    let mut scenario = Scenario::new("bench", lock);
    scenario.time_limit = Some(Time::START + Span::from_millis(simulated_ms));
    (scenario.lock.ttl, scenario.lock.retry) = (Span::from_millis(ttl_ms), Span::from_millis(retry_ms));
    scenario.network.set_latency(Span::from_millis(latency_ms));
    let steps = vec![Step::lock(0), Step::Work(Span::from_millis(work_ms)), Step::unlock(0)];
    let client = ClientSettings { runs: RUNS, steps, ..ClientSettings::default() };
    for number in 1..=clients {
        scenario.add_client(ClientSettings { name: format!("client-{number}").into(), ..client.clone() });
    }
    scenario
}
