//! The results of the simulator benchmark.

use std::fmt;

use anyhow::ensure;
use locklab_core::i18n::Text;
use locklab_core::tr;
use serde::Serialize;

use super::workload::{Counts, Workload};
use crate::stopwatch::Stopwatch;

/// One simulator's run of the workload.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Measurement {
    commands: u64,
    grants: Option<u64>,
    seconds: f64,
    commands_per_second: f64,
}

impl Measurement {
    /// Measures a run.
    pub fn time(run: impl FnOnce() -> anyhow::Result<Counts>) -> anyhow::Result<Measurement> {
        let stopwatch = Stopwatch::start();
        let Counts { commands, grants } = run()?;
        let seconds = stopwatch.cpu_seconds();
        ensure!(commands > 0 && grants != Some(0), "no client acquired the lock");
        Ok(Measurement { commands, grants, seconds, commands_per_second: commands as f64 / seconds })
    }

    /// Returns the faster measurement.
    pub fn faster(self, other: Measurement) -> Measurement {
        if other.commands_per_second > self.commands_per_second { other } else { self }
    }
}

/// The results for all configurations, as written by `--json`.
#[derive(Clone, Debug, Serialize)]
pub struct Results {
    version: u32,
    workload: Workload,
    turmoil: Measurement,
    with_history: Measurement,
    without_history: Measurement,
    /// Throughput relative to turmoil.
    ratio_with_history: f64,
    ratio_without_history: f64,
}

impl Results {
    /// Returns each configuration's label, commands per second, and throughput relative to turmoil.
    pub fn rows(&self) -> [(Text, f64, f64); 3] {
        [
            (Text::same("turmoil"), self.turmoil.commands_per_second, 1.0),
            (tr!("Locklab, with history"), self.with_history.commands_per_second, self.ratio_with_history),
            (tr!("Locklab, without history"), self.without_history.commands_per_second, self.ratio_without_history),
        ]
    }

    /// Combines the three measurements and computes the ratios.
    pub fn new(
        workload: Workload,
        turmoil: Measurement,
        with_history: Measurement,
        without_history: Measurement,
    ) -> Results {
        Results {
            version: 1,
            workload,
            turmoil,
            with_history,
            without_history,
            ratio_with_history: with_history.commands_per_second / turmoil.commands_per_second,
            ratio_without_history: without_history.commands_per_second / turmoil.commands_per_second,
        }
    }
}

impl fmt::Display for Results {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Workload { clients, ttl_ms, work_ms, retry_ms, latency_ms, simulated_ms } = self.workload;
        writeln!(formatter, "{clients} clients, one token-lua lock, {} s simulated on one core", simulated_ms / 1000)?;
        writeln!(formatter, "ttl {ttl_ms} ms, work {work_ms} ms, retry {retry_ms} ms, latency {latency_ms} ms\n")?;
        let rows = [
            ("turmoil", self.turmoil, 1.0),
            ("locklab, with history", self.with_history, self.ratio_with_history),
            ("locklab, without", self.without_history, self.ratio_without_history),
        ];
        writeln!(formatter, "{:<24}{:>10}{:>9}{:>14}{:>9}", "", "commands", "grants", "commands/s", "ratio")?;
        for (name, Measurement { commands, grants, commands_per_second, .. }, ratio) in rows {
            let grants = grants.map_or("-".to_owned(), |grants| grants.to_string());
            writeln!(formatter, "{name:<24}{commands:>10}{grants:>9}{commands_per_second:>14.0}{ratio:>9.1}")?;
        }
        Ok(())
    }
}
