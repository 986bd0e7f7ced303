//! The kinds of root cause, each with its class and its fix.

use serde::{Deserialize, Serialize};

use crate::i18n::Text;

/// What has to change to remove a cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CauseClass {
    /// A flaw in this lock.
    Defect,
    /// A limit of any lease on such servers.
    Inherent,
    /// The way in which the application uses or configures the lock.
    Usage,
}

macro_rules! kinds {
    ($($kind:ident: $id:literal, $class:ident, $en:literal, $zh:literal, $fix_en:literal, $fix_zh:literal;)*) => {
        /// The mechanism behind a violation. Serializes as its id.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        pub enum CauseKind {
            $(#[doc = $en] #[serde(rename = $id)] $kind,)*
        }

        impl CauseKind {
            /// All kinds.
            pub const ALL: &[CauseKind] = &[$(CauseKind::$kind),*];

            /// Returns the stable id, such as `check-then-act`.
            pub const fn id(self) -> &'static str {
                match self { $(CauseKind::$kind => $id,)* }
            }

            /// Returns what has to change.
            pub const fn class(self) -> CauseClass {
                match self { $(CauseKind::$kind => CauseClass::$class,)* }
            }

            /// Returns a heading.
            pub fn title(self) -> Text {
                Text::from(match self { $(CauseKind::$kind => [$en, $zh],)* })
            }

            /// Returns the usual remedy.
            pub fn fix(self) -> Text {
                Text::from(match self { $(CauseKind::$kind => [$fix_en, $fix_zh],)* })
            }
        }
    };
}

kinds! {
    Overwrite: "acquire-overwrites", Defect, "The acquire takes a lock that is held", "获取操作抢占了他人持有的锁",
        "Grant the lock only if it is free, and test that in the same atomic step, as SET with NX does.",
        "只在锁空闲时才授予，并在同一个原子操作中完成判断，例如带 NX 的 SET。";
    FalseSuccess: "success-without-lease", Defect, "Success is reported without a lease", "没有租约却返回成功",
        "Check every reply, and report success only if the lock service has stored a lease for this client.",
        "检查每一个回复，只有锁服务确实为本客户端保存了租约时才返回成功。";
    NoOwnerCheck: "no-owner-check", Defect, "The lock is changed without an owner check", "修改锁之前没有校验持有者",
        "Store a unique token in the lock, and delete or extend the lock only if it still has that token, in one script.",
        "在锁中保存唯一令牌，并在同一个脚本中确认令牌一致后再删除或续期。";
    CheckThenAct: "check-then-act", Defect, "The check and the change are not atomic", "检查与修改不是原子操作",
        "Do the check and the change in one atomic step, such as a Lua script.",
        "把检查和修改放进同一个原子操作，例如 Lua 脚本。";
    SharedToken: "shared-token", Defect, "Clients share an owner token", "多个客户端共用同一个持有者令牌",
        "Generate a random token for each acquisition, and do not share it between threads.",
        "每次获取锁都生成随机令牌，且不要在线程之间共用。";
    SharedEntry: "shared-entry", Defect, "Several holders share one entry", "多个持有者共用一条记录",
        "Give each holder its own entry and expiry, such as a member of a sorted set, and release only that entry.",
        "为每个持有者单独保存记录和到期时间（例如有序集合的成员），释放时只删除自己的记录。";
    NoExpiry: "no-expiry", Defect, "The lock has no TTL", "锁没有 TTL",
        "Give the lock a TTL in the command that creates it, as SET with NX and PX does, and keep one on every later write.",
        "在创建锁的命令中同时设置 TTL（例如带 NX 和 PX 的 SET），之后的写入也要保留 TTL。";
    SeparateExpiry: "separate-expiry", Defect, "The TTL is set by a separate command", "TTL 由另一条命令单独设置",
        "Create the lock and set its TTL in one atomic command, such as SET with NX and PX.",
        "用一条原子命令创建锁并设置 TTL，例如带 NX 和 PX 的 SET。";
    WrongTtl: "wrong-ttl", Defect, "The TTL is in the wrong unit", "TTL 的单位有误",
        "Pass seconds to EX and EXPIRE, and milliseconds to PX and PEXPIRE.",
        "EX 和 EXPIRE 应传入秒数，PX 和 PEXPIRE 应传入毫秒数。";
    ClientClock: "client-clock", Defect, "Expiry depends on the clients' clocks", "到期判断依赖客户端时钟",
        "Let one clock decide: use the server's TTL or the server's time, not a timestamp from a client.",
        "只用一个时钟判断到期：使用服务器的 TTL 或服务器时间，不要使用客户端的时间戳。";
    IneffectiveRelease: "ineffective-release", Defect, "The release leaves the lock in place", "释放后锁仍被占用",
        "Release with the same key, owner and session as the acquire, and handle a release that fails.",
        "释放时使用与获取时相同的键、持有者标识和会话，并处理释放失败的情况。";
    CrossSlot: "cross-slot", Defect, "A command's keys are in different hash slots", "命令的键位于不同的哈希槽",
        "Give all keys of the command the same hash tag. In a lock definition, build related keys from {key_tag}.",
        "让该命令的所有键使用相同的哈希标签。在锁定义中，请用 {key_tag} 构造相关的键。";
    ReplicaRead: "replica-read", Usage, "The lock is read from a replica", "从副本读取锁的状态",
        "Send all of the lock's commands to the master, or check and change the lock in one script.",
        "把锁的所有命令都发往主节点，或在同一个脚本中检查并修改锁。";
    RepeatedCommand: "not-idempotent", Defect, "A repeated command takes effect twice", "重复的命令生效了两次",
        "Make the command idempotent, for example with a request id, or do not send it again.",
        "让命令具有幂等性（例如带上请求 ID），或者不要重发。";
    OwnKey: "blocked-by-own-key", Defect, "The acquire is refused by its own key", "获取操作被自己的键拒绝",
        "Store a unique token, and treat a key that has the caller's own token as acquired. Or release it, with an owner check, before trying again.",
        "保存唯一令牌，键中是自己的令牌时应视为获取成功；或者先校验持有者并释放，再重试。";
    NoRollback: "no-rollback", Defect, "A failed acquire leaves the lock held", "获取失败后锁仍被占用",
        "Release the lock on every node whenever an acquire fails or is cancelled.",
        "获取失败或被取消时，在所有节点上释放锁。";
    RenewedAfterRelease: "renewed-after-release", Defect, "Renewal outlives the release", "释放之后仍在续期",
        "Stop the renewal when the client gives up the lock, even if the release fails or a renewal is in flight.",
        "客户端放弃锁时就停止续期，即使释放失败或仍有续期请求未返回。";
    RenewalStopped: "renewal-stopped", Defect, "One error stops the renewal", "一次错误就终止了续期",
        "Retry a failed renewal while the lease lasts, and tell the application to stop if none succeeds.",
        "在租约有效期内重试续期；若始终失败，应通知应用停止工作。";
    IneffectiveRenewal: "ineffective-renewal", Defect, "Renewal does not keep the lease alive", "续期没能维持租约",
        "Renew about every third of the TTL, with the key and token of the acquire, and check the reply.",
        "大约每隔 TTL 的三分之一续期一次，使用获取时的键和令牌，并检查回复。";
    GrowingLease: "growing-lease", Defect, "Each renewal makes the lease longer", "每次续期都让租约变得更长",
        "Reset the TTL on each renewal instead of adding to the remaining time.",
        "续期时应重置 TTL，而不是在剩余时间上累加。";
    Resurrection: "renewal-recreates", Defect, "Renewal re-creates a lost lock", "续期重建了已丢失的锁",
        "Extend only a lease that still exists; otherwise report the lock as lost.",
        "只延长仍然存在的租约，否则应报告锁已丢失。";
    SelfRemoval: "self-removal", Defect, "The holder removes its own lock too early", "持有者过早删除了自己的锁",
        "Use a new token for each attempt and count nested holds, so that only the final release removes the lock.",
        "每次尝试都使用新令牌并记录重入次数，确保只有最后一次释放才会删除锁。";
    TokenOrder: "token-order", Defect, "Fencing tokens do not increase", "防护令牌没有递增",
        "Take the token from a counter that never expires, in the same atomic step as the grant.",
        "在授予锁的同一个原子操作中，从永不过期的计数器取得令牌。";
    Stalled: "acquire-stalls", Defect, "A free lock is not acquired", "锁空闲却无法获取",
        "Retry after a bounded, random delay, and clear what failed attempts leave behind. A quorum must tolerate a minority of failed nodes.",
        "以有上限的随机延迟重试，并清理失败的尝试遗留的数据。多数派锁还必须容忍少数节点故障。";
    MissedWakeup: "missed-wakeup", Defect, "A waiter is not woken when the lock is free", "锁已空闲，等待者却未被唤醒",
        "Block for at most the lock's remaining TTL and then try again: an expiry sends no signal, and a signal can be missed.",
        "每次阻塞不超过锁的剩余 TTL，然后重试：键过期不会发出信号，信号也可能被错过。";
    Unfair: "overtaking", Defect, "A waiter is overtaken", "等待者被插队",
        "Grant the lock in queue order, and keep a live waiter's place in the queue.",
        "按排队顺序授予锁，并为仍在等待的客户端保留位置。";
    LongWork: "work-outlasts-lease", Usage, "The work outlasts the lease", "工作耗时超过租约",
        "Renew the lease for as long as the work runs, or use a TTL above the longest work time.",
        "在工作期间持续续期，或把 TTL 设得比最长的工作时间更长。";
    NoUnlock: "missing-unlock", Usage, "The application never unlocks", "应用没有释放锁",
        "Unlock in a finally block, once for each acquire, and limit the number of renewals.",
        "在 finally 块中释放锁（每次获取对应一次释放），并限制续期次数。";
    HungHolder: "hung-holder", Usage, "The watchdog renews for work that hangs", "看门狗为挂起的工作续期",
        "Give the work a timeout, or limit the renewals and have the resource check a fencing token.",
        "为工作设置超时；或者限制续期次数，并让资源校验防护令牌。";
    FailOpen: "fail-open", Usage, "The application ignores a failed acquire", "应用忽略了获取失败",
        "Skip both the work and the unlock if the acquire fails.",
        "获取失败时，既不要执行工作，也不要释放锁。";
    GaveUp: "gave-up", Usage, "The job is not retried", "任务没有重试",
        "Retry the job until it is recorded as done.",
        "重试任务，直到它被记录为已完成。";
    Unprotected: "unprotected-access", Usage, "No lock covers the update", "更新没有受到锁的保护",
        "Hold one exclusive lock from the read to the write, or use an atomic update or a version check.",
        "从读取到写入全程持有同一把排他锁，或者使用原子更新或版本校验。";
    RepeatedJob: "repeated-effect", Usage, "Nothing detects that the work was already done", "没有机制发现工作已经完成",
        "Make the effect idempotent, for example with a unique key that its receiver checks.",
        "让操作具有幂等性，例如由接收方校验唯一键。";
    Reentry: "reentry", Usage, "A client waits for a lock that it holds", "客户端等待自己持有的锁",
        "Release the lock before acquiring it again, or use a lock that is reentrant in this mode.",
        "先释放再重新获取，或改用在该模式下可重入的锁。";
    LockOrder: "lock-order", Usage, "Locks are taken in different orders", "加锁顺序不一致",
        "Acquire locks in the same order everywhere, and limit the wait.",
        "在所有地方按相同顺序加锁，并限制等待时间。";
    NoTimeout: "no-timeout", Usage, "A request is never answered", "请求始终没有得到回复",
        "Set a request timeout well below the TTL, and retry.",
        "设置远小于 TTL 的请求超时，并进行重试。";
    RenewalStarved: "renewal-starved", Usage, "The renewal timer does not get to run", "续期定时器未被调度",
        "Give the watchdog its own thread, and stop the work when the lease ends by the local clock.",
        "让看门狗使用独立的线程，并在本地时钟显示租约到期时停止工作。";
    ShortenedLease: "shortened-lease", Usage, "The holder shortens its own lease", "持有者缩短了自己的租约",
        "A key has one TTL: never request less in a nested acquire or an extension than the remaining work needs.",
        "一个键只有一个 TTL：嵌套获取或续期时，请求的时长不得短于剩余工作所需。";
    OpaqueToken: "opaque-token", Usage, "An owner token is used for fencing", "把持有者令牌当作防护令牌",
        "Use a lock that issues increasing fencing tokens.",
        "改用能颁发递增防护令牌的锁。";
    Operator: "operator", Usage, "An operator removes a lock in use", "运维操作删除了使用中的锁",
        "Stop the holder before deleting its lock, or let the TTL free it.",
        "先停止持有者再删除它的锁，或者等待 TTL 到期。";
    KeyInUse: "key-in-use", Usage, "The lock's key holds other data", "锁的键被其他数据占用",
        "Give the lock a key of its own, for example with the prefix lock:.",
        "为锁使用单独的键，例如加上 lock: 前缀。";
    Eviction: "eviction", Usage, "The server evicts the lock", "服务器淘汰了锁",
        "Keep locks on a server with maxmemory-policy noeviction.",
        "把锁放在 maxmemory-policy 为 noeviction 的服务器上。";
    Pause: "pause", Inherent, "A pause outlasts the lease", "暂停期间租约到期",
        "No lease survives an unbounded pause; a longer TTL only makes this rarer.",
        "任何租约都无法承受无限长的暂停，加长 TTL 只能降低概率。";
    Delay: "delay", Inherent, "A delay outlasts the lease", "延迟期间租约结束",
        "Subtract the acquire latency from the lease, and give up if too little is left; a request can still arrive late.",
        "从租约中扣除获取锁的耗时，剩余不足时应放弃；但请求仍可能迟到。";
    CutOff: "holder-cut-off", Inherent, "The holder loses contact with the lock service", "持有者与锁服务失去联系",
        "Stop the work as soon as the lock can no longer be confirmed, before the lease ends.",
        "一旦无法确认仍持有锁，就应在租约结束前停止工作。";
    Failover: "failover", Inherent, "A failover loses the lock's state", "故障转移丢失了锁的状态",
        "Asynchronous replication can lose any write, and WAIT only narrows the window. Keep the lock and its fencing counter in a consensus store, or check versions at the resource.",
        "异步复制可能丢失任何写入，WAIT 只能缩小窗口。请把锁及其防护计数器放在共识存储中，或在资源端校验版本。";
    SplitBrain: "split-brain", Inherent, "A replaced master still grants the lock", "已被取代的主节点仍在授予锁",
        "Set min-replicas-to-write, or confirm each acquire with WAIT. Both only narrow the window, so also check versions at the resource.",
        "请设置 min-replicas-to-write，或在每次获取后用 WAIT 确认。两者都只能缩小窗口，因此还应在资源端校验版本。";
    Restart: "server-restart", Inherent, "A server crash loses the lock's state", "服务器宕机丢失了锁的状态",
        "Persist every write, or keep a restarted server out of service until the earlier holders have finished.",
        "持久化每一次写入，或让重启的服务器等到原持有者结束后再提供服务。";
    ServerClock: "server-clock", Inherent, "A server's clock ends the lease early", "服务器时钟使租约提前到期",
        "Keep server clocks synchronized, and slew them instead of stepping them.",
        "保持服务器时钟同步，并采用平滑校时而不是跳变。";
    Abandoned: "abandoned-lease", Inherent, "An abandoned lease blocks others until it expires", "遗留的租约在到期前阻塞其他客户端",
        "Use a shorter TTL with renewal, and let other clients retry for longer than one TTL.",
        "使用较短的 TTL 并配合续期，同时让其他客户端的重试时间超过一个 TTL。";
    LostPlace: "lost-place", Inherent, "A fault costs a waiter its place", "故障使等待者失去排队位置",
        "Do not rely on the order: a queue can order only the requests that reach it in time.",
        "不要依赖获取顺序：队列只能为及时到达的请求排序。";
    Outage: "outage", Inherent, "The lock service is unavailable", "锁服务不可用",
        "Add failover or more nodes, and retry for longer than an outage lasts.",
        "增加故障转移或更多节点，并让重试时间超过故障的持续时间。";
    Undetermined: "undetermined", Defect, "The history does not show the cause", "历史记录未能表明原因",
        "Read the timeline up to this point; locklab shrink can make a simulated run shorter.",
        "请查看此前的时间线；模拟运行可以用 locklab shrink 缩短。";
}
