//! Clocks of servers that a run moves.

pub mod shim;
pub mod source;

use std::io;
use std::path::Path;

use locklab_core::history::Machine;
use locklab_core::scenario::FaultKind;
use locklab_core::sim::Plan;
use locklab_core::tr;

use self::shim::{ServerClock, Shim};
use crate::error::LiveError;

/// The calendar instant that clocks call 0 when one of them may be set back before it, in microseconds: the year 2026.
/// Otherwise it is 1970 itself, so that a server answers TIME as the model does.
const LATER_EPOCH: i64 = 1_767_225_600_000_000;

/// Whether the run moves a server's clock.
pub fn moves_clocks(plan: &Plan) -> bool {
    let moves = |kind: &FaultKind| {
        let (FaultKind::Step { machine, .. } | FaultKind::Drift { machine, .. }) = kind else { return false };
        matches!(machine, Machine::Node(_))
    };
    let wrong = plan.wrong_clocks().iter().any(|(machine, _)| matches!(machine, Machine::Node(_)));
    wrong || plan.faults.iter().any(|fault| moves(&fault.kind))
}

/// The calendar instant that the clocks of a run call 0, in microseconds.
pub fn epoch(plan: &Plan) -> i64 {
    if may_go_back(plan) { LATER_EPOCH } else { 0 }
}

/// A clock that runs with real time and can be moved, for a server of the run's own.
pub fn movable_clock(folder: &Path) -> Result<ServerClock, LiveError> {
    let shim = install(folder)?;
    let clock = shim.ok_or_else(immovable)?.clock("server", 0);
    let clock = clock.map_err(no_clock(folder))?;
    clock.run();
    Ok(clock)
}

/// Brings the shim that moves clocks, where this system has one.
pub fn install(folder: &Path) -> Result<Option<Shim>, LiveError> {
    Shim::install(folder).map_err(LiveError::temporary("write the virtual clock to", "写出虚拟时钟，位置：", folder))
}

/// Names the clock that could not be written.
pub fn no_clock(folder: &Path) -> impl FnOnce(io::Error) -> LiveError {
    LiveError::temporary("create a server's clock in", "创建服务器的时钟，位置：", folder)
}

/// Where there is no such shim.
pub fn immovable() -> LiveError {
    LiveError::NotApplicable(tr!(
        "a server's clock can be moved only on Linux, on x86-64 or aarch64; other scenarios are played with --clock wall",
        "只有在 x86-64 或 aarch64 的 Linux 上才能拨动服务器的时钟；其他场景可以用 --clock wall 运行"
    ))
}

/// Whether some server's clock may show an instant before the run's beginning.
fn may_go_back(plan: &Plan) -> bool {
    let steps_back = |kind: &FaultKind| matches!(kind, FaultKind::Step { machine: Machine::Node(_), by } if *by < 0);
    plan.faults.iter().any(|fault| steps_back(&fault.kind)) || plan.wrong_clocks().iter().any(|(_, error)| *error < 0)
}
