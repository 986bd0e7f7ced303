//! User-visible text for search bounds, search coverage and fault budgets.

use super::{Bound, BudgetError, Cost};
use crate::i18n::{Text, suggest_or_list};
use crate::sim::{FaultClass, POLLING_ROUNDS, TimingProfile};
use crate::tr;

impl Bound {
    /// Describes the bound as a list item.
    pub fn description(&self) -> Text {
        match self {
            Bound::Clients(names) => tr!(
                "Clients: only {names}, with the steps and start times in the scenario",
                "客户端：仅 {names}，步骤和启动时间与场景一致",
                names = Text::list(names)
            ),
            Bound::EventOrder => tr!(
                "Event order: every order of simultaneous events on different machines",
                "事件顺序：不同机器上同时发生的事件的所有顺序"
            ),
            Bound::SendOrder => tr!(
                "Message order: one client's simultaneous requests reach the nodes in the order in which it sent them",
                "消息顺序：同一客户端同时发出的请求按发送顺序到达各节点"
            ),
            Bound::EndlessRunsTruncated(steps) => tr!(
                "Warning: runs that only kept retrying or renewing were cut off after {steps} steps, so later faults \
                 were not tried",
                "注意：只剩重试或续期的运行在 {steps} 步后被截断，未尝试在此之后注入故障",
                steps = *steps
            ),
            Bound::Unconfirmed(property) => tr!(
                "Warning: a suspected violation of {name} was not reproduced within the step limit of a replay",
                "注意：{name} 的疑似违例未能在重放的步数上限内复现",
                name = property.name()
            ),
            Bound::ScriptedFaults => tr!(
                "Faults: only the scenario's faults, at their scripted times",
                "故障：仅场景中的故障，按场景指定的时间注入"
            ),
            Bound::NoFaults => tr!("Faults: none", "故障：无"),
            Bound::Faults(budget) => tr!(
                "Faults: at most {budget} per run, and no other kinds",
                "故障：每次运行最多 {budget}，不含其他类型",
                budget = budget.to_string()
            ),
            Bound::FaultStarts => tr!(
                "Fault start times: after each client milestone (such as acquiring the lock), command sent, command \
                 executed or reply received, and just before each event on the affected machine",
                "故障开始时间：每个客户端里程碑（如获取到锁）、发送命令、执行命令或收到回复之后，以及受影响机器上的每个事件之前"
            ),
            Bound::FaultEnds => tr!(
                "Fault end times: at, or 1 µs after, each later event (only the first {rounds} rounds of a retry \
                 loop); 1 µs before each lease expiry; and the times that make a client's next timer fire 1 µs before \
                 or after a lease expiry or another client's timer. Times in between are not tried",
                "故障结束时间：之后每个事件发生时或其后 1 微秒（重试循环只取前 {rounds} 轮）；每次租约到期前 1 微秒；\
                 以及使客户端的下一个定时器恰在租约到期或其他客户端的定时器前后 1 微秒触发的时间。不尝试介于其间的时间",
                rounds = POLLING_ROUNDS.to_string()
            ),
            Bound::PermanentFaults => tr!(
                "Long faults: a fault can also end 1 ms after all other activity, or never",
                "长时间故障：故障也可以在其他活动全部结束 1 毫秒后结束，或永不结束"
            ),
            Bound::ProcessPauses => tr!(
                "Pauses: the whole client process is paused, including any watchdog",
                "暂停：暂停整个客户端进程，包括看门狗"
            ),
            Bound::PermanentCrashes => tr!("Crashes: a crashed client never restarts", "崩溃：崩溃的客户端不会重启"),
            Bound::ClientPartitions => {
                tr!("Partitions: only between a client and a server", "网络分区：仅发生在客户端与服务器之间")
            }
            Bound::ClientAndMasterPartitions => tr!(
                "Partitions: each cuts one link, from a client to a server, or from a master to another server or the Sentinels",
                "网络分区：每次切断一条链路，位于客户端与服务器之间，或主节点与另一个服务器或 Sentinel 之间"
            ),
            Bound::AutomaticFailover(down_after) => tr!(
                "Failover: a failure is detected after exactly {down_after}, and the replica with the most data is promoted",
                "故障转移：恰好在 {down_after}后判定故障，并提升数据最多的副本",
                down_after
            ),
            Bound::ClockSteps(size) => tr!(
                "Clock jumps: to each pending lease expiry, to 1 ms before or after it, or by {size} in either direction",
                "时钟跳变：跳到每个租约的到期时间或其前后 1 毫秒，或向前、向后跳 {size}",
                size
            ),
            Bound::MaxDelay(max) => tr!(
                "Message delays: until one of the fault end times, and at most {max}",
                "消息延迟：延迟到上述某个故障结束时间，最多 {max}",
                max
            ),
            Bound::FixedDuration(FaultClass::ClockStep, size) => {
                tr!("Clock jumps: exactly {size} in either direction", "时钟跳变：向前或向后恰好 {size}", size)
            }
            Bound::FixedDuration(class, duration) => {
                tr!(
                    "Duration of {name}: exactly {duration}",
                    "{name} 的时长：恰好 {duration}",
                    name = class.name(),
                    duration
                )
            }
            Bound::LatencyExtremes => {
                tr!("Latency: only the minimum and maximum of each link", "网络延迟：只取每条链路的最小值和最大值")
            }
            Bound::JitterExtremes => tr!("Retry jitter: only zero and the maximum", "重试抖动：只取零和最大值"),
            Bound::Varied(axis) => tr!(
                "Varied parameter: {title}, fixed at the value of each point",
                "扫描参数：{title}，固定为各点的取值",
                title = axis.title()
            ),
            Bound::ShortWait { client, wait, ttl } => tr!(
                "Warning: {client} waits at most {wait} for the lock, so it may give up before a {ttl} lease expires",
                "注意：{client} 最多等锁 {wait}，可能在 {ttl}的租约到期前就放弃",
                client,
                wait,
                ttl
            ),
            Bound::NoRenewal => tr!(
                "Warning: no lease is renewed in the fault-free run; increase a client's work time to test renewals",
                "注意：无故障运行中没有发生续期；要检验续期，请延长客户端的工作时间"
            ),
            Bound::ProfileStepsTruncated => tr!(
                "Warning: client timers were measured only in the first {steps} steps of the fault-free run, so some \
                 fault end times may be missing",
                "注意：只测量了无故障运行前 {steps} 步中的客户端定时器，可能遗漏部分故障结束时间",
                steps = TimingProfile::MAX_STEPS as u64
            ),
            Bound::ProfileTimingsTruncated => tr!(
                "Warning: only the first {count} distinct timer durations and lease safety margins were used, so some \
                 fault end times may be missing",
                "注意：只采用了前 {count} 种定时器时长和租约安全余量，可能遗漏部分故障结束时间",
                count = TimingProfile::MAX_TIMINGS as u64
            ),
        }
    }
}

impl Cost {
    /// Describes the runs that a search has fully explored once it reaches this cost layer.
    pub fn coverage(self) -> Text {
        let fewer_faults = match self.faults() {
            0 => None,
            1 => Some(tr!("all fault-free runs", "所有无故障的运行")),
            faults => Some(tr!("all runs with fewer than {faults} faults", "所有少于 {faults} 次故障的运行", faults)),
        };
        let faults = self.fault_summary();
        let fewer_choices = match self.choices() {
            0 => None,
            1 => Some(tr!("runs with {faults} and default scheduling", "含 {faults}且采用默认调度的运行", faults)),
            choices => Some(tr!(
                "runs with {faults} and fewer than {choices} scheduling changes",
                "含 {faults}且调度变更少于 {choices} 次的运行",
                faults,
                choices
            )),
        };
        match (fewer_faults, fewer_choices) {
            (Some(first), Some(second)) => tr!("{first}, and {second}", "{first}，以及{second}", first, second),
            (Some(runs), None) | (None, Some(runs)) => runs,
            (None, None) => tr!("no runs yet", "暂无"),
        }
    }

    /// Formats the number of faults, such as "1 fault".
    pub fn fault_summary(self) -> Text {
        match self.faults() {
            1 => tr!("1 fault", "1 次故障"),
            faults => tr!("{faults} faults", "{faults} 次故障", faults),
        }
    }
}

pub(super) fn unknown_class(name: &str) -> BudgetError {
    let names = FaultClass::ALL.map(FaultClass::name);
    BudgetError {
        message: tr!("unknown fault kind \"{name}\"", "未知的故障类型 \"{name}\"", name),
        hint: suggest_or_list(name, &names.each_ref().map(String::as_str)),
    }
}

pub(super) fn invalid_count(name: &str, count: &str) -> BudgetError {
    BudgetError {
        message: tr!("invalid fault count \"{count}\"", "无效的故障次数 \"{count}\"", count),
        hint: tr!("use 0 to 9, such as {name}=1", "请使用 0 到 9，例如 {name}=1", name),
    }
}

pub(super) fn none_with_other_faults() -> BudgetError {
    BudgetError {
        message: tr!("\"none\" cannot be combined with other faults", "\"none\" 不能与其他故障同时使用"),
        hint: tr!("use it alone or remove it", "请单独使用或将其删除"),
    }
}

pub(super) fn duplicate_class(name: &str) -> BudgetError {
    BudgetError {
        message: tr!("duplicate fault kind \"{name}\"", "故障类型 \"{name}\" 重复", name),
        hint: tr!("give the total once, such as {name}=2", "请只写一次总数，例如 {name}=2", name),
    }
}

pub(super) fn unsupported_fault() -> BudgetError {
    BudgetError {
        message: tr!(
            "this scenario has a kind of fault that the search cannot inject",
            "此场景包含搜索无法注入的故障类型"
        ),
        hint: tr!(
            "choose the faults explicitly, such as --faults pause=1; supported kinds: {all}",
            "请明确指定故障，例如 --faults pause=1；支持的类型：{all}",
            all = Text::list(FaultClass::ALL.map(FaultClass::name))
        ),
    }
}
