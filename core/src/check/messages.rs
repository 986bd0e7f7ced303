//! User-visible text for properties, verdicts and reports.

use super::{IneffectiveFault, Property, Report, RunVerdict, Verdict};
use crate::history::{Guard, History};
use crate::i18n::{Language, Text};
use crate::tr;

impl Report {
    /// Returns the one-line conclusion that every output format starts with.
    pub fn headline(&self) -> Text {
        let title = self.run_verdict.title();
        match self.run_verdict {
            RunVerdict::DataCorrupted | RunVerdict::DataSafe | RunVerdict::LockViolated => title,
            RunVerdict::Unknown if self.untracked.is_some() => {
                tr!("{title} (cannot tell who holds the lock)", "{title}（无法确定锁的持有者）", title)
            }
            RunVerdict::Unknown => tr!("{title} (the run ended too early)", "{title}（运行过早结束）", title),
            RunVerdict::NotTested => {
                tr!("{title} (no client acquired the lock)", "{title}（没有客户端获取到锁）", title)
            }
            RunVerdict::NoViolations => {
                let faults = Text::list(self.ineffective_faults.iter().map(|fault| fault.fault.to_string()));
                match self.ineffective_faults.len() {
                    0 if self.still_waiting => {
                        tr!("{title} (a client is still waiting)", "{title}（仍有客户端在等待）", title)
                    }
                    0 => title,
                    1 => {
                        tr!("{title} (fault {faults} had no effect)", "{title}（故障 {faults} 未生效）", title, faults)
                    }
                    _ => {
                        tr!("{title} (faults {faults} had no effect)", "{title}（故障 {faults} 未生效）", title, faults)
                    }
                }
            }
        }
    }

    /// Lists the kinds of violation in this run, such as "lease overrun, stale write". Empty if there are none.
    pub fn violation_names(&self) -> Text {
        Text::join_clauses(self.violated().map(Property::violation))
    }

    /// Summarizes how the data was corrupted ("1 update lost") or protected ("1 stale write rejected").
    ///
    /// Returns `None` if there is nothing to add to the headline.
    pub fn data_summary(&self, history: &History) -> Option<Text> {
        let parts = match self.run_verdict {
            RunVerdict::DataCorrupted => {
                let leak = self.violated().filter(|property| *property == Property::NoLeak).map(Property::violation);
                self.corrupting_properties(history)
                    .into_iter()
                    .map(|property| self.damage(property))
                    .chain(leak)
                    .collect()
            }
            RunVerdict::DataSafe => self.protection(history.header.resource.guard),
            RunVerdict::LockViolated | RunVerdict::Unknown | RunVerdict::NotTested | RunVerdict::NoViolations => {
                Vec::new()
            }
        };
        (!parts.is_empty()).then(|| Text::join_clauses(parts))
    }

    fn damage(&self, property: Property) -> Text {
        match property {
            Property::NoStaleWrite => {
                let n = self.metrics.stale_writes;
                tr!("{n} stale write{s} accepted", "接受了 {n} 次过期写入", n, s = plural(n))
            }
            Property::NoLostUpdate => {
                let n = self.metrics.lost_updates;
                tr!("{n} update{s} lost", "丢失了 {n} 次更新", n, s = plural(n))
            }
            Property::NoOversell => {
                let n = self.metrics.oversold;
                tr!("{n} item{s} oversold", "超卖了 {n} 件", n, s = plural(n))
            }
            _ => match self.metrics.missed_runs {
                0 => tr!("a job ran more than once", "任务被重复执行"),
                n if n == self.verdict(property).violations().len() as u64 => {
                    tr!("{n} job run{s} missed", "遗漏了 {n} 次任务执行", n, s = plural(n))
                }
                _ => tr!("job runs duplicated and missed", "任务既有重复执行，也有遗漏"),
            },
        }
    }

    fn protection(&self, guard: Guard) -> Vec<Text> {
        let mut parts = Vec::new();
        if let n @ 1.. = self.metrics.rejected_writes {
            parts.push(match guard {
                Guard::Fencing => tr!("{n} stale write{s} rejected", "拒绝了 {n} 次过期写入", n, s = plural(n)),
                _ => tr!("{n} write{s} rejected", "拒绝了 {n} 次写入", n, s = plural(n)),
            });
        }
        if let n @ 1.. = self.metrics.stale_writes {
            parts.push(tr!(
                "{n} stale write{s} accepted but based on the latest value",
                "接受了 {n} 次基于最新值的过期写入",
                n,
                s = plural(n)
            ));
        }
        parts
    }
}

impl RunVerdict {
    /// Returns the verdict as a short phrase, without the caveats that [`Report::headline`] adds.
    pub fn title(self) -> Text {
        match self {
            RunVerdict::DataCorrupted => tr!("Data corrupted", "数据已损坏"),
            RunVerdict::DataSafe => tr!("Lock property violated, data safe", "违反锁的性质，数据安全"),
            RunVerdict::LockViolated => tr!("Lock property violated", "违反锁的性质"),
            RunVerdict::Unknown => tr!("Unknown", "无法判定"),
            RunVerdict::NotTested => tr!("Not tested", "未经检验"),
            RunVerdict::NoViolations => tr!("No violations", "未发现违例"),
        }
    }
}

impl Verdict {
    /// Returns the display name.
    pub fn title(&self) -> Text {
        match self {
            Verdict::Holds => tr!("holds", "成立"),
            Verdict::Violated { .. } => tr!("violated", "违反"),
            Verdict::Unknown => tr!("unknown", "无法判定"),
            Verdict::NotApplicable => tr!("not applicable", "不适用"),
        }
    }
}

impl Property {
    /// Returns the display name, such as "no stale write". To report a violation, use [`Property::violation`].
    pub fn title(self) -> Text {
        match self {
            Property::MutualExclusion => tr!("mutual exclusion", "互斥"),
            Property::NoOverrun => tr!("no lease overrun", "无租约超期"),
            Property::NoStaleWrite => tr!("no stale write", "无过期写入"),
            Property::NoLostUpdate => tr!("no lost update", "无丢失更新"),
            Property::NoForeignRelease => tr!("no foreign release", "不误删他人的锁"),
            Property::NoFalseSuccess => tr!("no false success", "无虚假成功"),
            Property::Continuity => tr!("lease continuity", "租约连续"),
            Property::NoDeadlock => tr!("no deadlock", "无死锁"),
            Property::NoLeak => tr!("no leaked lock", "无锁泄漏"),
            Property::Progress => tr!("progress", "活性"),
            Property::Available => tr!("availability", "可用性"),
            Property::FencingMonotonic => tr!("monotonic fencing tokens", "令牌单调递增"),
            Property::NoOversell => tr!("no overselling", "不超卖"),
            Property::ExactlyOnce => tr!("exactly once", "恰好一次"),
            Property::Fairness => tr!("fairness", "公平性"),
        }
    }

    /// Returns the name of a violation of this property, such as "stale write".
    pub fn violation(self) -> Text {
        match self {
            Property::MutualExclusion => tr!("concurrent holders", "同时持锁"),
            Property::NoOverrun => tr!("lease overrun", "租约超期"),
            Property::NoStaleWrite => tr!("stale write", "过期写入"),
            Property::NoLostUpdate => tr!("lost update", "丢失更新"),
            Property::NoForeignRelease => tr!("foreign release", "误删他人的锁"),
            Property::NoFalseSuccess => tr!("false success", "虚假成功"),
            Property::Continuity => tr!("lease gap", "租约中断"),
            Property::NoDeadlock => tr!("deadlock", "死锁"),
            Property::NoLeak => tr!("leaked lock", "锁泄漏"),
            Property::Progress => tr!("stalled waiter", "等待停滞"),
            Property::Available => tr!("lock unavailable", "锁不可用"),
            Property::FencingMonotonic => tr!("non-increasing token", "令牌未递增"),
            Property::NoOversell => tr!("overselling", "超卖"),
            Property::ExactlyOnce => tr!("duplicate or missed job", "任务重复或遗漏"),
            Property::Fairness => tr!("unfair ordering", "不公平插队"),
        }
    }

    /// Returns the label used in lists: the id in English and the display name in Chinese. `FromStr` accepts both.
    pub fn label(self) -> Text {
        Text::new(self.name(), self.title().in_language(Language::Chinese))
    }

    /// Returns a one-sentence definition.
    pub fn description(self) -> Text {
        match self {
            Property::MutualExclusion => tr!(
                "Conflicting clients are never in the critical section at the same time.",
                "互斥的客户端不会同时处于临界区。"
            ),
            Property::NoOverrun => tr!(
                "A client is in the critical section only while its lease is valid.",
                "客户端只在自己的租约有效期间处于临界区。"
            ),
            Property::NoStaleWrite => tr!(
                "After serving a newer holder, the resource accepts no write from an earlier one.",
                "资源处理过新持有者的请求后，不再接受旧持有者的写入。"
            ),
            Property::NoLostUpdate => {
                tr!("The final value reflects every accepted update.", "最终的值包含每一次被接受的更新。")
            }
            Property::NoForeignRelease => tr!(
                "No client releases or extends a lock that another client holds.",
                "客户端不会释放或续期其他客户端持有的锁。"
            ),
            Property::NoFalseSuccess => tr!(
                "An acquire or renewal reports success only if the client has a valid lease.",
                "获取或续期返回成功时，客户端确实持有有效的租约。"
            ),
            Property::Continuity => tr!(
                "A lease never lapses and silently resumes between acquire and release.",
                "从获取到释放，租约不会在客户端不知情时中断后又恢复。"
            ),
            Property::NoDeadlock => tr!(
                "An abandoned lock is eventually freed, and no client waits for itself or in a cycle.",
                "被遗弃的锁最终会释放，且没有客户端等待自己或循环等待。"
            ),
            Property::NoLeak => tr!(
                "A release or failed acquire leaves no lease, renewal ends with the work, and no client waits behind its own key.",
                "释放或获取失败后不留下租约，续期随工作结束，客户端也不会被自己的键挡住。"
            ),
            Property::Progress => tr!(
                "After the last fault, a client waiting for an unused lock acquires it within the time limit.",
                "故障结束后，等待空闲锁的客户端会在时限内获取到锁。"
            ),
            Property::Available => tr!(
                "While servers are unreachable, some client still acquires the lock within the time limit.",
                "部分服务器不可达期间，仍有客户端能在时限内获取到锁。"
            ),
            Property::FencingMonotonic => {
                tr!("Each new holder receives a higher fencing token.", "每个新持有者获得的防护令牌都比之前的大。")
            }
            Property::NoOversell => tr!("Sales never exceed the initial stock.", "售出数量不超过初始库存。"),
            Property::ExactlyOnce => {
                tr!("Each scheduled run of a job takes effect exactly once.", "任务的每次调度恰好生效一次。")
            }
            Property::Fairness => tr!(
                "A waiting client is overtaken no more often than the lock allows.",
                "等待者被插队的次数不超过锁所保证的上限。"
            ),
        }
    }
}

impl IneffectiveFault {
    /// Describes why fault number `fault` had no effect.
    pub(crate) fn describe(fault: u32, trigger: &str, was_triggered: bool) -> Text {
        if was_triggered {
            tr!(
                "fault {fault} had no effect: it had no target at \"{trigger}\"",
                "故障 {fault} 未生效：在“{trigger}”时没有可作用的对象",
                fault,
                trigger
            )
        } else {
            tr!(
                "fault {fault} was not injected: \"{trigger}\" was never reached",
                "故障 {fault} 未注入：触发条件“{trigger}”始终未出现",
                fault,
                trigger
            )
        }
    }
}

/// Returns the English plural suffix for `count`.
fn plural(count: u64) -> &'static str {
    if count == 1 { "" } else { "s" }
}
