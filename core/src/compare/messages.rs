//! Localized messages for the comparison.

use super::baseline::Baseline;
use super::setup::{Setup, Variant};
use super::timing::REQUEST_TIMEOUT;
use super::{
    CellResult, CellVerdict, FailureMode, Inapplicable, Mechanism, Protection, Threshold, Timing, UnknownMechanism,
};
use crate::check::Property;
use crate::history::{EndReason, Header};
use crate::i18n::{Text, suggest_or_list};
use crate::tr;

/// Describes the workloads that the verdicts cover. Show this with every comparison.
pub fn workload_note(timing: Timing) -> Text {
    let work = match timing.work() {
        Some(work) => tr!("work of up to {work}", "工作时间最长 {work}", work),
        None => tr!("short and long work", "长短两种工作时间"),
    };
    tr!(
        "Tested: a {ttl} TTL, {work}, staggered and simultaneous starts, one fault per run.",
        "测试范围：TTL {ttl}，{work}，先后启动和同时启动，每次运行一个故障。",
        ttl = timing.ttl(),
        work
    )
}

impl FailureMode {
    /// Returns a short label for tables.
    pub fn title(self) -> Text {
        match self {
            FailureMode::CrashHolding => tr!("client crashes holding the lock", "客户端持锁时崩溃"),
            FailureMode::CrashMidCall => tr!("client crashes between commands", "客户端在命令之间崩溃"),
            FailureMode::LongWork => tr!("work outlasts the lease", "工作时间超过租约"),
            FailureMode::Pause => tr!("client pauses (GC)", "客户端暂停（GC）"),
            FailureMode::PauseAfterCheck => tr!("pause between check and write", "检查与写入之间暂停"),
            FailureMode::DelayRequest => tr!("write or lock command delayed", "写入或锁命令延迟"),
            FailureMode::DelayRelease => tr!("release is delayed", "释放请求延迟"),
            FailureMode::DropReply => tr!("reply is lost", "回复丢失"),
            FailureMode::Partition => tr!("client is partitioned", "客户端网络分区"),
            FailureMode::PartitionSilent => tr!("client's packets are dropped", "客户端静默丢包"),
            FailureMode::Reset => tr!("connection is reset", "连接被重置"),
            FailureMode::Failover => tr!("failover before replication", "复制完成前故障转移"),
            FailureMode::CrashDataLoss => tr!("servers restart without data", "服务器重启并丢失数据"),
            FailureMode::ClockServer => tr!("clock jumps on one server", "一台服务器时钟跳变"),
            FailureMode::ClockMajority => tr!("clock jumps on most servers", "多数服务器时钟跳变"),
            FailureMode::ClockClient => tr!("clock jumps on the client", "客户端时钟跳变"),
            FailureMode::CrashServer => tr!("one server is down", "一台服务器宕机"),
            FailureMode::CrashMajority => tr!("most servers are down", "多数服务器宕机"),
            FailureMode::Evict => tr!("key is evicted", "键被淘汰"),
            FailureMode::CommandDelete => tr!("operator deletes the key", "键被手工删除"),
            FailureMode::Reentry => tr!("holder locks again (reentry)", "持有者再次加锁（重入）"),
            FailureMode::Duplicate => tr!("request is delivered twice", "请求重复投递"),
        }
    }

    /// Returns a one-sentence description.
    pub fn description(self) -> Text {
        match self {
            FailureMode::CrashHolding => {
                tr!("The holder crashes at any point in its critical section.", "持有者在临界区内的任意时刻崩溃。")
            }
            FailureMode::CrashMidCall => tr!(
                "A client crashes between any two commands of an acquisition or a release.",
                "客户端在获取或释放锁的任意两条命令之间崩溃。"
            ),
            FailureMode::LongWork => {
                tr!("The work takes longer than the lease. No fault is injected.", "工作时间超过租约，不注入任何故障。")
            }
            FailureMode::Pause => tr!(
                "A client is paused at any point, as by garbage collection, for less or more time than the lease.",
                "客户端进程在任意时刻暂停（垃圾回收、虚拟机挂起），时长短于或长于租约。"
            ),
            FailureMode::PauseAfterCheck => tr!(
                "A client confirms that it still holds the lock, and is paused before it writes.",
                "客户端确认自己仍持有锁，随后在写入之前暂停。"
            ),
            FailureMode::DelayRequest => tr!(
                "A write, a read or a lock command is delayed until its sender no longer holds the lock.",
                "读写请求或锁命令被延迟，到达时发送者已不再持有锁。"
            ),
            FailureMode::DelayRelease => tr!(
                "A release is delayed until another client holds the lock, while a third client is waiting.",
                "释放请求被延迟，到达时锁已由另一个客户端持有，且第三个客户端正在等待。"
            ),
            FailureMode::DropReply => tr!(
                "A server executes a request, but the reply is lost, so the client does not know the outcome.",
                "服务器执行了请求，但回复丢失，客户端无法得知结果。"
            ),
            FailureMode::Partition => tr!(
                "A client is partitioned from the lock servers, but can still reach a separate resource.",
                "客户端与锁服务之间发生网络分区，但仍能访问独立部署的资源。"
            ),
            FailureMode::PartitionSilent => tr!(
                "All packets between a client and the lock servers are dropped, so its requests hang.",
                "客户端与锁服务之间的数据包全部被丢弃，请求一直得不到响应。"
            ),
            FailureMode::Reset => tr!(
                "A client's connections are reset, which fails the requests in flight.",
                "客户端的连接被重置，进行中的请求随之失败。"
            ),
            FailureMode::Failover => tr!(
                "The master crashes before replicating its latest writes, and a replica is promoted.",
                "主节点在复制最近的写入之前崩溃，副本被提升为主节点。"
            ),
            FailureMode::CrashDataLoss => {
                tr!("One or all servers restart and lose their data.", "一台或全部服务器重启，数据全部丢失。")
            }
            FailureMode::ClockServer => {
                tr!("The wall clock of one server jumps forward or backward.", "一台服务器的时钟向前或向后跳变。")
            }
            FailureMode::ClockMajority => {
                tr!("The wall clocks of a majority of the servers jump at the same time.", "多数服务器的时钟同时跳变。")
            }
            FailureMode::ClockClient => {
                tr!("A client's wall clock jumps forward or backward.", "客户端的时钟向前或向后跳变。")
            }
            FailureMode::CrashServer => tr!(
                "One server is down, temporarily or permanently. This blocks a single-server lock, but not a quorum.",
                "一台服务器暂时或永久宕机。单节点锁因此不可用，多数派锁不受影响。"
            ),
            FailureMode::CrashMajority => tr!(
                "More than half of the servers are down, temporarily or permanently.",
                "超过半数的服务器暂时或永久宕机。"
            ),
            FailureMode::Evict => {
                tr!("A server runs out of memory and evicts a key.", "服务器内存不足，淘汰了一个键。")
            }
            FailureMode::CommandDelete => tr!(
                "An operator deletes the key of a lock that appears to be stuck.",
                "运维人员误以为锁已卡住，手工删除了锁的键。"
            ),
            FailureMode::Reentry => tr!(
                "The holder acquires the same lock again, as in a nested function call.",
                "持有者再次获取同一把锁，例如在嵌套的函数调用中。"
            ),
            FailureMode::Duplicate => tr!(
                "A request arrives twice, as with a double click or a redelivery from a queue.",
                "同一个请求到达两次，例如用户重复点击或消息队列重复投递。"
            ),
        }
    }
}

impl Protection {
    /// Returns a noun phrase for the protection, such as "a version check".
    pub fn title(self) -> Text {
        match self {
            Protection::Nothing => tr!("no check at the resource", "资源不做校验"),
            Protection::Fencing => tr!("a fencing token check", "校验防护令牌"),
            Protection::Version => tr!("a version check", "校验版本号"),
            Protection::UniqueKey => tr!("a unique key", "唯一键去重"),
            Protection::Transaction => tr!("writes in the lock's transaction", "在锁所在的事务中写入"),
            Protection::Atomic => tr!("an atomic conditional update", "原子条件更新"),
            Protection::Script => tr!("an atomic Redis script", "Redis 原子脚本"),
        }
    }
}

impl Mechanism<'_> {
    /// Describes the lock and its protection.
    pub fn title(&self) -> Text {
        let (lock, protection) = (&*self.lock.name, self.protection.title());
        match (self.lock.guarantees.exclusion, self.protection) {
            (false, Protection::Nothing) => tr!("no lock", "无锁"),
            (false, _) => tr!("no lock, with {protection}", "无锁（{protection}）", protection),
            (true, Protection::Nothing) if !self.has_variants() => Text::same(lock),
            (true, _) => tr!("{lock} with {protection}", "{lock}（{protection}）", lock, protection),
        }
    }
}

impl CellVerdict {
    /// Returns the word to show in a table cell.
    pub fn title(&self) -> Text {
        match self {
            CellVerdict::Safe => tr!("ok", "正常"),
            CellVerdict::Corrupted => tr!("unsafe", "不安全"),
            CellVerdict::Unavailable => tr!("blocked", "阻塞"),
            CellVerdict::NotApplicable { .. } => tr!("n/a", "不适用"),
            CellVerdict::Unknown => tr!("unknown", "无法判定"),
        }
    }
}

impl Inapplicable {
    /// Returns the reason as a clause.
    pub fn message(&self) -> Text {
        match self {
            Inapplicable::NoServer => tr!("no lock server is used", "不使用锁服务器"),
            Inapplicable::NoLock => tr!("no lock is used", "不使用锁"),
            Inapplicable::NoReplicas => {
                tr!("the nodes are independent and have no replicas", "各节点相互独立，没有副本")
            }
            Inapplicable::Durable => tr!(
                "the service persists writes before it replies, and is modelled as never losing data",
                "该服务先持久化再回复，模型中不会丢失数据"
            ),
            Inapplicable::NoRedisKeys => tr!("no keys are stored in Redis", "不在 Redis 中保存键"),
            Inapplicable::Cluster => tr!(
                "the cluster tolerates the loss of one server, and is modelled as a single service",
                "集群可以容忍一台服务器宕机，模型将其视为一个整体"
            ),
            Inapplicable::SingleServer => {
                tr!("there is only one server (see crash-server)", "只有一台服务器（见 crash-server）")
            }
            Inapplicable::NoOwnershipCheck => tr!("the lock has no ownership check", "该锁不支持检查是否仍被持有"),
            Inapplicable::NoInjectionPoint => {
                tr!("the run has no event at which to inject this fault", "运行中没有可注入该故障的事件")
            }
            Inapplicable::NoEffect => tr!("the fault took effect in none of the runs", "该故障在所有运行中均未生效"),
            Inapplicable::ShortWork => tr!("the work fits in the lease", "工作时间未超过租约"),
            Inapplicable::Incompatible(reason) => reason.clone(),
        }
    }
}

impl CellResult {
    /// Returns the verdict with its run counts, such as "data corrupted in 3 of 60 runs".
    pub fn summary(&self) -> Text {
        let runs = self.runs;
        match &self.verdict {
            CellVerdict::Safe if runs == 1 => tr!("ok in 1 run", "运行 1 次，结果正常"),
            CellVerdict::Safe => tr!("ok in all {runs} runs", "{runs} 次运行均正常", runs),
            CellVerdict::Corrupted => {
                tr!("data corrupted in {share}", "{share}数据损坏", share = self.share(self.corrupted))
            }
            CellVerdict::Unavailable => tr!(
                "blocked in {share}, but the data is safe",
                "{share}阻塞，但数据安全",
                share = self.share(self.unavailable)
            ),
            CellVerdict::NotApplicable { reason } => {
                tr!("not applicable: {cause}", "不适用：{cause}", cause = reason.message())
            }
            CellVerdict::Unknown => match &self.undecided {
                Some(cause) => tr!("unknown: {cause}", "无法判定：{cause}", cause),
                None => tr!("skipped", "未运行"),
            },
        }
    }

    /// Returns the lines of the cell's detail view. Empty if the cell has no runs.
    pub fn details(&self, failure_mode: FailureMode) -> Vec<Text> {
        if self.runs == 0 {
            return Vec::new();
        }
        let mut lines = vec![tr!("Tested: {coverage}", "测试范围：{coverage}", coverage = self.coverage)];
        lines.extend(self.threshold.map(|threshold| threshold.describe(failure_mode)));
        if self.overlapped > 0 {
            lines.push(tr!(
                "Overlap: two clients were in the critical section together in {share}",
                "临界区重叠：{share}，两个客户端同时处于临界区",
                share = self.share(self.overlapped)
            ));
        }
        lines.push(tr!(
            "Progress: the healthy client's work was completed in {share} (longest wait: {wait})",
            "活性：{share}，无故障客户端的工作得以完成（最长等待 {wait}）",
            share = self.share(self.completed),
            wait = self.longest_wait
        ));
        let Some(witness) = &self.witness else { return lines };
        if let Some(faults) = &witness.faults {
            lines.push(tr!("Example: fault = {faults}", "示例：fault = {faults}", faults));
        }
        if !witness.violated.is_empty() {
            let violations = Text::join_clauses(witness.violated.iter().map(|property| property.violation()));
            lines.push(tr!("Violations in the example: {violations}", "示例中的违例：{violations}", violations));
        }
        lines
    }

    /// Formats `count` as a share of the cell's runs.
    fn share(&self, count: u32) -> Text {
        match self.runs {
            1 if count == 1 => tr!("the only run", "唯一一次运行中"),
            1 => tr!("no run", "1 次运行中有 0 次"),
            runs => tr!("{count} of {runs} runs", "{runs} 次运行中有 {count} 次", count, runs),
        }
    }
}

impl Threshold {
    /// Describes the threshold in terms of the quantity that `failure_mode` varies.
    pub fn describe(&self, failure_mode: FailureMode) -> Text {
        let quantity = match failure_mode {
            FailureMode::LongWork => tr!("work", "工作时间"),
            FailureMode::DelayRequest | FailureMode::DelayRelease => tr!("delays", "延迟"),
            FailureMode::ClockServer | FailureMode::ClockMajority | FailureMode::ClockClient => {
                tr!("clock jumps", "时钟跳变")
            }
            _ => tr!("pauses", "暂停"),
        };
        tr!(
            "Threshold: safe for {quantity} of up to {safe}; data is corrupted at {corrupting}",
            "阈值：{quantity}不超过 {safe}时安全，达到 {corrupting}时数据损坏",
            quantity,
            safe = self.safe,
            corrupting = self.corrupting
        )
    }
}

pub(super) fn undecided(property: Property, header: &Header, end: Option<EndReason>) -> Text {
    if let Some(reason) = header.untracked().filter(|_| property.is_untracked(header)) {
        return reason.clone();
    }
    match end {
        Some(EndReason::EventLimit) => {
            tr!("a run was cut off after {steps} steps", "有运行在 {steps} 步后被截断", steps = Baseline::MAX_STEPS)
        }
        _ => tr!("{name} could not be checked", "无法检查 {name}", name = property.name()),
    }
}

/// Describes the workloads and the faults that were tried.
pub(super) fn coverage(setup: &Setup, variants: &[Variant]) -> Text {
    let workloads = variants.chunk_by(|left, right| left.work == right.work).map(|variants| {
        let mut staggers: Vec<_> = variants.iter().map(|variant| variant.stagger).collect();
        staggers.sort();
        staggers.dedup();
        match setup.cell.failure_mode {
            FailureMode::Duplicate => tr!("A works alone for {work}", "A 单独工作 {work}", work = variants[0].work),
            _ => tr!(
                "A works for {work} (B starts {staggers} after A)",
                "A 工作 {work}（B 晚 {staggers}启动）",
                work = variants[0].work,
                staggers
            ),
        }
    });
    let (workloads, faults) = (Text::join_clauses(workloads), faults(setup));
    let longer = variants.iter().filter_map(|variant| variant.timeout);
    let timeouts: Vec<_> = [REQUEST_TIMEOUT.of(setup.timing.ttl())].into_iter().chain(longer).collect();
    tr!(
        "{faults}; TTL {ttl}; request timeout {timeouts}; {workloads}",
        "{faults}；TTL {ttl}；请求超时 {timeouts}；{workloads}",
        faults,
        ttl = setup.ttl,
        timeouts,
        workloads
    )
}

fn faults(setup: &Setup) -> Text {
    let spans = setup.fault_durations().to_vec();
    let variants = match setup.cell.failure_mode {
        FailureMode::LongWork => return tr!("no fault", "无故障"),
        FailureMode::Reentry => return tr!("a nested acquisition by the holder", "持有者嵌套获取同一把锁"),
        FailureMode::CrashHolding | FailureMode::CrashMidCall => {
            tr!("with and without a restart", "重启或不重启")
        }
        FailureMode::Pause | FailureMode::PauseAfterCheck | FailureMode::DelayRequest | FailureMode::DelayRelease => {
            tr!("durations of {spans}", "时长 {spans}", spans)
        }
        FailureMode::Partition | FailureMode::PartitionSilent => {
            tr!("for {spans}, and permanently", "时长 {spans}，以及永久", spans)
        }
        FailureMode::Reset => tr!("one reset of all connections", "重置一次全部连接"),
        FailureMode::DropReply => tr!("one lost reply", "丢失一条回复"),
        FailureMode::Duplicate => tr!("one duplicated request", "重复一条请求"),
        FailureMode::Failover => tr!(
            "failover to a fast and to a slow replica within {time}",
            "在 {time}内分别切换到低延迟和高延迟的副本",
            time = setup.downtime()
        ),
        FailureMode::CrashDataLoss => {
            tr!(
                "each server, and all together, for {time}",
                "每台服务器分别重启，以及全部同时重启，历时 {time}",
                time = setup.downtime()
            )
        }
        FailureMode::ClockServer | FailureMode::ClockMajority | FailureMode::ClockClient => {
            tr!("{jump} forward and backward", "向前、向后各跳变 {jump}", jump = setup.clock_jump())
        }
        FailureMode::CrashServer => {
            tr!(
                "each server, for {outage}, and permanently",
                "每台服务器，时长 {outage}，以及永久",
                outage = setup.outage_durations().to_vec()
            )
        }
        FailureMode::CrashMajority => {
            tr!("for {outage}, and permanently", "时长 {outage}，以及永久", outage = setup.outage_durations().to_vec())
        }
        FailureMode::Evict | FailureMode::CommandDelete => tr!("each key", "每个键"),
    };
    tr!(
        "{variants}, injected at each applicable event of client A",
        "{variants}；在客户端 A 的各个适用事件处逐一注入",
        variants
    )
}

pub(super) fn never_acquired() -> Text {
    tr!("no client acquires this lock, even without faults", "即使没有故障，也没有客户端能获取该锁")
}

pub(super) fn unknown_protection(name: &str) -> UnknownMechanism {
    UnknownMechanism {
        message: tr!("unknown resource protection \"{name}\"", "未知的资源防护机制 \"{name}\"", name),
        hint: Some(suggest_or_list(name, &Protection::ALL.map(|(name, _)| name))),
    }
}

pub(super) fn no_fencing_tokens(lock: &str) -> UnknownMechanism {
    UnknownMechanism {
        message: tr!("{lock} does not issue fencing tokens", "{lock} 不发放防护令牌", lock),
        hint: Some(tr!("try {lock}+version", "可以改用 {lock}+version", lock)),
    }
}

pub(super) fn not_a_transaction(lock: &str) -> UnknownMechanism {
    UnknownMechanism {
        message: tr!("{lock} is not a transaction-scoped lock", "{lock} 不是事务级的锁", lock),
        hint: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_single_run_is_not_counted_in_the_plural() {
        let result = CellResult { verdict: CellVerdict::Corrupted, runs: 1, corrupted: 1, ..CellResult::default() };
        assert_eq!(result.summary().english(), "data corrupted in the only run");
        assert_eq!(CellResult { runs: 3, ..result }.summary().english(), "data corrupted in 1 of 3 runs");
    }
}
