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
pub use results::Figures;
use results::Measured;
use workload::WORKLOAD;

const ROUNDS: u32 = 3;

/// Runs the benchmark.
pub fn measure() -> anyhow::Result<Figures> {
    let locklab = Locklab::new(&WORKLOAD)?;
    let mut best: Option<[Measured; 3]> = None;
    for _ in 0..ROUNDS {
        let round = [
            Measured::of(|| on_turmoil::play(&WORKLOAD))?,
            Measured::of(|| locklab.play_without_history())?,
            Measured::of(|| locklab.play_with_history())?,
        ];
        best = Some(match best {
            None => round,
            Some([a, b, c]) => [a.better(round[0]), b.better(round[1]), c.better(round[2])],
        });
    }
    let [turmoil, without_history, with_history] = best.context("no round was run")?;
    Ok(Figures::new(WORKLOAD, turmoil, with_history, without_history))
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
        let (here, there) = (locklab.play_with_history()?, on_turmoil::play(&short)?);
        let begun = u64::from(short.clients) * 2;
        assert!(here.commands.abs_diff(there.commands) <= begun, "{here:?} {there:?}");
        assert!(
            here.grants.zip(there.grants).is_some_and(|(here, there)| here.abs_diff(there) <= 1),
            "{here:?} {there:?}"
        );
        assert_eq!(here.commands, locklab.play_without_history()?.commands);
        Ok(())
    }
}
//@ here ours, there theirs, begun tolerance
