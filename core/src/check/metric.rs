//! The named metrics of a run.

use serde::{Deserialize, Serialize};

use super::UnknownName;
use crate::i18n::{Language, Localize, Text};
use crate::time::{Span, Time};

/// The value of a metric.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Amount {
    /// A duration.
    Span(Span),
    /// A count.
    Count(u64),
    /// A list of time intervals.
    Intervals(Vec<Interval>),
    /// A ratio of two counts.
    Ratio(Ratio),
}

/// A half-open interval `[start, end)`. The end is [`Time::NEVER`] if it has none, or none within the run.
pub type Interval = (Time, Time);

/// An exact, unreduced ratio.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ratio {
    /// The numerator.
    pub numerator: u64,
    /// The denominator, which may be zero.
    pub denominator: u64,
}

impl Amount {
    /// Returns whether the value is zero or empty.
    pub fn is_zero(&self) -> bool {
        match self {
            Amount::Span(span) => *span == Span::ZERO,
            Amount::Count(count) => *count == 0,
            Amount::Intervals(intervals) => intervals.is_empty(),
            Amount::Ratio(ratio) => ratio.numerator == 0,
        }
    }
}

/// Formats as `2 s`, `3`, `[5s, 8s)` or `2.5`.
impl Localize for Amount {
    fn localize(&self, language: Language) -> String {
        match self {
            Amount::Span(span) => span.localize(language),
            Amount::Count(count) => count.localize(language),
            Amount::Intervals(intervals) if intervals.is_empty() => match language {
                Language::English => "none".into(),
                Language::Chinese => "无".into(),
            },
            Amount::Intervals(intervals) => {
                let never = match language {
                    Language::English => "open",
                    Language::Chinese => "未结束",
                };
                let end = |until: Time| if until == Time::NEVER { never.to_owned() } else { until.localize(language) };
                let formatted =
                    intervals.iter().map(|(from, until)| format!("[{}, {})", from.localize(language), end(*until)));
                formatted.collect::<Vec<_>>().join(" ")
            }
            Amount::Ratio(Ratio { numerator: _, denominator: 0 }) => "-".into(),
            Amount::Ratio(Ratio { numerator, denominator }) => {
                let hundredths =
                    (u128::from(*numerator) * 100 + u128::from(*denominator) / 2) / u128::from(*denominator);
                let text = format!("{}.{:02}", hundredths / 100, hundredths % 100);
                text.trim_end_matches('0').trim_end_matches('.').to_owned()
            }
        }
    }
}

impl From<Span> for Amount {
    fn from(span: Span) -> Amount {
        Amount::Span(span)
    }
}

impl From<u64> for Amount {
    fn from(count: u64) -> Amount {
        Amount::Count(count)
    }
}

impl From<Vec<Interval>> for Amount {
    fn from(intervals: Vec<Interval>) -> Amount {
        Amount::Intervals(intervals)
    }
}

impl From<Ratio> for Amount {
    fn from(ratio: Ratio) -> Amount {
        Amount::Ratio(ratio)
    }
}

/// The name and one-line definition of a metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MetricInfo {
    /// The name.
    pub name: &'static str,
    /// The English definition.
    pub en: &'static str,
    /// The Chinese definition.
    pub zh: &'static str,
}

impl MetricInfo {
    /// Looks up a metric by name.
    pub fn find(name: &str) -> Option<&'static MetricInfo> {
        METRICS.iter().find(|metric| metric.name == name)
    }

    /// Returns the definition.
    pub fn description(&self) -> Text {
        Text::new(self.en, self.zh)
    }
}

macro_rules! metrics {
    ($($name:ident: $type:ty, $en:literal, $zh:literal;)*) => {
        /// The metrics of a run. Field names are the keys of `metrics` in TOML and JSON.
        #[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
        pub struct Metrics {
            $(#[doc = $en] pub $name: $type,)*
        }

        /// All metrics, in display order.
        pub const METRICS: &[MetricInfo] = &[$(MetricInfo { name: stringify!($name), en: $en, zh: $zh }),*];

        impl Metrics {
            /// Returns a metric by name, or an error if there is none.
            pub fn by_name(&self, name: &str) -> Result<Amount, UnknownName> {
                match name {
                    $(stringify!($name) => Ok(self.$name.clone().into()),)*
                    _ => Err(UnknownName::new("metric", name, METRICS.iter().map(|metric| metric.name))),
                }
            }
        }
    };
}

metrics! {
    overlap: Span, "Overlap between conflicting critical sections, summed over client pairs.", "互斥的临界区重叠的时间，按客户端两两累加。";
    peak_holders: u64, "Most clients in the critical section of one lock at the same time.", "同时处于同一把锁的临界区内的最多客户端数。";
    lease_overlap: Span, "Overlap between conflicting leases, summed over pairs.", "互斥的租约同时有效的时间，两两累加。";
    undetected_overlap: Span, "Critical section overlap while both clients considered their leases valid.", "两个客户端同时处于临界区、且都认为自己的租约仍有效的时间。";
    overrun: Span, "Time spent in the critical section without a valid lease.", "在没有有效租约的情况下处于临界区的时间。";
    stale_writes: u64, "Writes accepted from an earlier holder after a newer holder's request.", "资源处理过新持有者的请求后，仍接受旧持有者写入的次数。";
    rejected_writes: u64, "Writes rejected by the resource's guard.", "被资源的防护机制拒绝的写入次数。";
    false_conflicts: u64, "Writes rejected as conflicts although the value was unchanged since the read.", "读取后值未改变、却被当作冲突拒绝的写入次数。";
    lost_updates: u64, "Accepted updates missing from the final value.", "已被接受、但未保留在最终值中的更新次数。";
    foreign_releases: u64, "Locks deleted by a non-holder.", "锁被非持有者删除的次数。";
    foreign_renewals: u64, "Lease expiry times changed by a non-holder.", "租约的到期时间被非持有者修改的次数。";
    false_success: u64, "Acquires and renewals that reported success without a valid lease.", "没有有效租约，获取或续期却返回成功的次数。";
    false_failure: u64, "Operations that reported failure although the caller held the lock or it was free.", "调用方持有锁或锁空闲，操作却返回失败的次数。";
    lease_recreations: u64, "Leases that lapsed and resumed within one critical section.", "在同一次临界区内中断后又恢复的租约数。";
    orphan_intervals: Vec<Interval>, "Intervals in which a lease was valid but its holder was not using, acquiring or releasing it.", "租约有效、但持有者并未使用、获取或释放锁的时段。";
    idle_intervals: Vec<Interval>, "Intervals with a waiting client and an empty critical section, even if the lock was held.", "有客户端等待而临界区为空的时段；锁可能仍被占用。";
    idle_time: Span, "Time with a waiting client and an empty critical section, even if the lock was held.", "有客户端等待而临界区为空的总时间；锁可能仍被占用。";
    grants: u64, "Acquires that reported success.", "获取锁返回成功的次数。";
    attempts: u64, "Acquire attempts sent, or write attempts if there is no lock.", "尝试获取锁的次数；没有锁时为尝试写入的次数。";
    successful_clients: u64, "Clients that completed the last repetition of their steps.", "完成了最后一次工作的客户端数。";
    failed_clients: u64, "Clients that gave up or crashed in their last repetition.", "在最后一次工作中放弃或崩溃的客户端数。";
    runs: u64, "Job executions that took effect.", "任务生效的次数。";
    missed_runs: u64, "Scheduled job runs that started but never took effect.", "已开始但始终未生效的任务调度次数。";
    oversold: u64, "Items sold beyond the initial stock.", "超卖的数量。";
    renewals: u64, "Renewals applied by the lock service.", "在服务端生效的续期次数。";
    failed_renewals: u64, "Renewals that reported failure to the client.", "向客户端返回失败的续期次数。";
    hold_count: u64, "Reentrancy count stored on the server at the end of the run.", "运行结束时服务端记录的重入计数。";
    hold_time: Span, "Time spent in the critical section, summed over clients.", "所有客户端处于临界区的时间之和。";
    longest_hold: Span, "Duration of the longest critical section.", "单次处于临界区的最长时间。";
    wait_time: Span, "Time spent waiting for the lock, summed over clients.", "所有客户端等待锁的时间之和。";
    longest_wait: Span, "Duration of the longest wait for the lock.", "单次等待锁的最长时间。";
    max_overtakes: u64, "Maximum number of times a client was overtaken in one wait.", "单次等待中被插队的最多次数。";
    commands: u64, "Commands sent from clients to servers.", "客户端发往服务器的命令数。";
    messages_per_acquisition: Ratio, "Lock requests and replies per successful acquire.", "平均每次成功获取锁所需的消息数（请求与回复）。";
}

/// Metrics that measure violations, or the guards that prevented them.
const SAFETY_METRICS: [&str; 15] = [
    "overlap",
    "lease_overlap",
    "undetected_overlap",
    "overrun",
    "stale_writes",
    "rejected_writes",
    "false_conflicts",
    "lost_updates",
    "foreign_releases",
    "foreign_renewals",
    "false_success",
    "lease_recreations",
    "oversold",
    "missed_runs",
    "orphan_intervals",
];

/// Metrics that measure performance and load.
const OPERATIONAL_METRICS: [&str; 6] =
    ["hold_time", "wait_time", "idle_time", "failed_renewals", "commands", "messages_per_acquisition"];

impl Metrics {
    /// Returns the nonzero safety metrics followed by the nonzero operational metrics.
    pub fn notable_metrics(&self) -> Vec<(&'static MetricInfo, Amount)> {
        let mut metrics = self.safety_metrics();
        metrics.extend(self.nonzero(&["peak_holders"]).into_iter().filter(|_| self.peak_holders > 1));
        metrics.extend(self.nonzero(&OPERATIONAL_METRICS));
        metrics
    }

    /// Returns the nonzero safety metrics.
    pub fn safety_metrics(&self) -> Vec<(&'static MetricInfo, Amount)> {
        self.nonzero(&SAFETY_METRICS)
    }

    fn nonzero(&self, names: &[&str]) -> Vec<(&'static MetricInfo, Amount)> {
        let is_undefined = |amount: &Amount| matches!(amount, Amount::Ratio(Ratio { denominator: 0, .. }));
        let infos = names.iter().filter_map(|name| METRICS.iter().find(|info| info.name == *name));
        infos
            .filter_map(|info| Some((info, self.by_name(info.name).ok()?)))
            .filter(|(_, amount)| !amount.is_zero() && !is_undefined(amount))
            .collect()
    }
}
