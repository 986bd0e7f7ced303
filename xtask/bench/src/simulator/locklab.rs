//! The workload as an ordinary Locklab scenario.

use std::sync::Arc;

use anyhow::{Context, anyhow, ensure};
use locklab_core::choices::Choices;
use locklab_core::history::{EndReason, EventKind, GrantEvent};
use locklab_core::i18n::Language;
use locklab_core::locks;
use locklab_core::scenario::Scenario;
use locklab_core::sim::{Model, NullSink, Plan, Recorder, Sink, World};

use super::workload::{Counts, Workload};

const LOCK: &str = "token-lua";

/// The prepared workload.
///
/// Runs share one plan, as they do in a search, so later runs reuse its cache of Lua script results.
pub struct Locklab {
    plan: Arc<Plan>,
}

impl Locklab {
    /// Builds the workload's scenario.
    pub fn new(workload: &Workload) -> anyhow::Result<Locklab> {
        let scenario = Scenario::parse("bench", &scenario(workload));
        let scenario = scenario.map_err(|errors| anyhow!(errors.render(Language::English)))?;
        let lock = locks::find(LOCK).ok().context("unknown lock")?;
        let plan = Plan::new(&scenario, lock).map_err(|error| anyhow!("{error:?}"))?;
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

fn scenario(workload: &Workload) -> String {
    let Workload { clients, ttl_ms, work_ms, retry_ms, latency_ms, simulated_ms } = workload;
    format!(
        r#"
title      = "Clients contend for one lock"
time_limit = "{simulated_ms}ms"

[servers]
redis = "single"

[lock]
kind = "{LOCK}"
ttl = "{ttl_ms}ms"
retry = "{retry_ms}ms"

[network]
latency = "{latency_ms}ms"

[[client]]
name = "client"
count = {clients}
runs = 100000
steps = ["lock", "{work_ms}ms", "unlock"]

[expect.{LOCK}]
violated = []
events = ["client-1.acquired"]
"#
    )
}
