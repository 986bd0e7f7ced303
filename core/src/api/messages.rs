//! User-visible text that is not specific to one report.

use super::{Error, StopReason};
use crate::check::Property;
use crate::i18n::Text;
use crate::tr;

impl StopReason {
    /// Describes the reason as a short phrase.
    pub fn description(self) -> Text {
        match self {
            StopReason::Interrupted => tr!("interrupted", "已中断"),
            StopReason::Time => tr!("time limit reached", "已达到时间上限"),
            StopReason::Memory => tr!("memory limit reached", "已达到内存上限"),
        }
    }
}

pub(super) fn unknown_property(name: &str) -> Error {
    Error::new(tr!("unknown property \"{name}\"", "未知的性质 \"{name}\"", name))
}

pub(super) fn inconsistent_shards() -> Error {
    Error::new(tr!("the shard results are incomplete or inconsistent", "分片结果不完整或不一致"))
        .hint(tr!("rerun all shards with the same version of locklab", "请使用同一版本的 locklab 重新运行所有分片"))
}

pub(super) fn nothing_to_shrink(lock: &str) -> Error {
    Error::new(tr!("the run with lock {lock} has no violations", "使用锁 {lock} 的运行没有违例", lock)).hint(tr!(
        "choose another lock with --lock, or find a counterexample with locklab explore",
        "请用 --lock 选择其他锁，或用 locklab explore 查找反例"
    ))
}

pub(super) fn not_reproduced(lock: &str, property: Property) -> Error {
    Error::new(tr!(
        "the simulated run with lock {lock} does not violate {name}",
        "使用锁 {lock} 的模拟运行没有违反“{name}”",
        lock,
        name = property.label()
    ))
    .hint(tr!("pass the --seed and --set options of the original run", "请使用与原始运行相同的 --seed 和 --set"))
}
