//! Measures simulated Redis commands per second against the same workload on turmoil.
//!
//! The configurations are interleaved so that background load affects them equally, and the fastest round of each is
//! reported. The run with a history comes last: the cost of reclaiming its memory then falls on the long turmoil run,
//! where it is negligible.

mod locklab;
mod on_turmoil;
mod results;
mod workload;

use anyhow::Context;

use locklab::Locklab;
use results::Measurement;
pub use results::Results;
use workload::WORKLOAD;

const ROUNDS: u32 = 3;

/// Runs the benchmark.
pub fn measure() -> anyhow::Result<Results> {
    let locklab = Locklab::new(&WORKLOAD)?;
    let mut best: Option<[Measurement; 3]> = None;
    for _ in 0..ROUNDS {
        let round = [
            Measurement::time(|| on_turmoil::run(&WORKLOAD))?,
            Measurement::time(|| locklab.run_without_history())?,
            Measurement::time(|| locklab.run_with_history())?,
        ];
        best = Some(match best {
            None => round,
            Some([a, b, c]) => [a.faster(round[0]), b.faster(round[1]), c.faster(round[2])],
        });
    }
    let [turmoil, without_history, with_history] = best.context("no round was run")?;
    Ok(Results::new(WORKLOAD, turmoil, with_history, without_history))
}

#[cfg(test)]
mod tests {
    use super::workload::Workload;
    use super::*;

    /// The counts differ slightly: Locklab stops at the deadline, while turmoil's clients finish their current cycle.
    #[test]
    fn both_simulators_do_the_same_work() -> anyhow::Result<()> {
        let short = Workload { simulated_ms: 1_000, ..WORKLOAD };
        let locklab = Locklab::new(&short)?;
        let (ours, theirs) = (locklab.run_with_history()?, on_turmoil::run(&short)?);
        let tolerance = u64::from(short.clients) * 2;
        assert!(ours.commands.abs_diff(theirs.commands) <= tolerance, "{ours:?} {theirs:?}");
        assert!(
            ours.grants.zip(theirs.grants).is_some_and(|(ours, theirs)| ours.abs_diff(theirs) <= 1),
            "{ours:?} {theirs:?}"
        );
        assert_eq!(ours.commands, locklab.run_without_history()?.commands);
        Ok(())
    }
}
