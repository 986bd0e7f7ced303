//! The main story: a short path through the lessons, from `SETNX` to fencing tokens.

use std::sync::LazyLock;

use crate::check::Property;
use crate::i18n::Text;

/// A run in which a lock fails.
#[derive(Debug, PartialEq, Eq)]
pub struct Stop {
    /// The short name, such as `v3`.
    pub name: Text,
    /// What this version of the lock adds. Empty if the name says it.
    pub idea: Text,
    /// The file stem of the lesson that discusses the run.
    pub lesson: &'static str,
    /// The name of a built-in scenario.
    pub scenario: &'static str,
    /// The lock that fails.
    pub lock: &'static str,
    /// The property that the stop is about. It holds with the fix.
    pub violates: Property,
    /// A title for the failing run, if the scenario's title describes the fix.
    pub title: Option<Text>,
    /// What goes wrong.
    pub problem: Text,
    /// The remedy, or `None` if no lock has one.
    pub fix: Option<Fix>,
}

/// Another lock for the same scenario and faults.
#[derive(Debug, PartialEq, Eq)]
pub struct Fix {
    /// The lock.
    pub lock: &'static str,
    /// The label of the button that applies the fix.
    pub action: Text,
    /// What the fix achieves, and what it does not.
    pub result: Text,
}

/// The stops in order. Each has its own scenario.
pub static STORY: LazyLock<[Stop; 9]> = LazyLock::new(|| {
    [
        Stop {
            name: Text::same("v1"),
            idea: Text::same("SETNX"),
            lesson: "01-setnx",
            scenario: "crash/holder-crash",
            lock: "setnx-del",
            violates: Property::NoDeadlock,
            title: None,
            problem: Text::new(
                "A crashes before DEL. Its key has no TTL, so B waits forever.",
                "A 在 DEL 之前崩溃。键没有 TTL，B 将永远等待。",
            ),
            fix: Some(Fix {
                lock: "setnx-expire",
                action: Text::new("Fix: add a TTL", "修复：加上 TTL"),
                result: Text::new(
                    "Same crash, but the key now expires and B acquires the lock.",
                    "同样的崩溃，但键会过期，B 获得了锁。",
                ),
            }),
        },
        Stop {
            name: Text::same("v2"),
            idea: Text::same("EXPIRE"),
            lesson: "02-setnx-and-expire",
            scenario: "crash/between-setnx-and-expire",
            lock: "setnx-expire",
            violates: Property::NoDeadlock,
            title: None,
            problem: Text::new(
                "A crashes after SETNX and before EXPIRE, so the key never gets its TTL.",
                "A 在 SETNX 之后、EXPIRE 之前崩溃，键始终没有 TTL。",
            ),
            fix: Some(Fix {
                lock: "set-nx-ex",
                action: Text::new("Fix: one atomic SET", "修复：一条原子 SET"),
                result: Text::new(
                    "Same crash, but SET NX EX creates the key and its TTL in one command.",
                    "同样的崩溃，但 SET NX EX 用一条命令同时设置键和 TTL。",
                ),
            }),
        },
        Stop {
            name: Text::same("v3"),
            idea: Text::same("SET NX"),
            lesson: "03-foreign-release",
            scenario: "release/deletes-next-holder",
            lock: "set-nx-ex",
            violates: Property::NoForeignRelease,
            title: None,
            problem: Text::new(
                "A outlasts its lease. Its DEL does not check the owner, so it deletes B's lock \
                 and lets C in.",
                "A 的工作超过了租约。它的 DEL 不检查持有者，删掉了 B 的锁，C 随即进入。",
            ),
            fix: Some(Fix {
                lock: "token-lua",
                action: Text::new("Fix: check the owner", "修复：检查持有者"),
                result: Text::new(
                    "A no longer deletes B's lock. It still outlasts its lease, which is the next problem.",
                    "A 不再误删 B 的锁。但它的工作仍然超过租约，这是下一个问题。",
                ),
            }),
        },
        Stop {
            name: Text::same("v4"),
            idea: Text::new("owner", "持有者"),
            lesson: "07-the-watchdog",
            scenario: "renewal/long-work",
            lock: "token-lua",
            violates: Property::MutualExclusion,
            title: Some(Text::new("Work outlasts the lease", "工作时长超过租约")),
            problem: Text::new(
                "The release is safe now, but 35 s of work outlasts a 10 s lease, and B enters \
                 while A is working.",
                "释放已经安全，但 35 秒的工作超过了 10 秒的租约，B 在 A 工作时进入。",
            ),
            fix: Some(Fix {
                lock: "watchdog",
                action: Text::new("Fix: renew the lease", "修复：自动续期"),
                result: Text::new(
                    "Same work, but a watchdog renews the lease, and B waits until A finishes.",
                    "同样的工作，但看门狗不断续期，B 一直等到 A 完成。",
                ),
            }),
        },
        Stop {
            name: Text::same("v5"),
            idea: Text::new("watchdog", "看门狗"),
            lesson: "08-watchdog-limits",
            scenario: "renewal/partition",
            lock: "watchdog",
            violates: Property::NoStaleWrite,
            title: None,
            problem: Text::new(
                "A cannot reach Redis to renew, but it can still write. No lock can stop that \
                 write; only the resource can.",
                "A 连不上 Redis，无法续期，却仍能写入。任何锁都拦不住这次写入，只有资源可以。",
            ),
            fix: Some(Fix {
                lock: "fenced",
                action: Text::new("Add fencing", "加上防护令牌"),
                result: Text::new(
                    "Same partition, and A and B still overlap. But the resource rejects A's stale write.",
                    "同样的分区，A 和 B 仍然重叠，但资源拒绝了 A 的过期写入。",
                ),
            }),
        },
        Stop {
            name: Text::new("GC pause", "GC 暂停"),
            idea: Text::default(),
            lesson: "05-a-lease-is-not-a-mutex",
            scenario: "expiry/gc-pause",
            lock: "token-lua",
            violates: Property::NoStaleWrite,
            title: None,
            problem: Text::new(
                "A is paused for 15 s during a 10 s lease, then overwrites B's update. No lock \
                 that expires can prevent this.",
                "A 在 10 秒的租约内暂停了 15 秒，随后覆盖了 B 的更新。任何会过期的锁都无法避免。",
            ),
            fix: Some(Fix {
                lock: "fenced",
                action: Text::new("Add fencing", "加上防护令牌"),
                result: Text::new(
                    "Same pause, and A and B still overlap. But the resource rejects A's stale write.",
                    "同样的暂停，A 和 B 仍然重叠，但资源拒绝了 A 的过期写入。",
                ),
            }),
        },
        Stop {
            name: Text::new("Failover", "故障转移"),
            idea: Text::default(),
            lesson: "11-failover",
            scenario: "failover/before-replication",
            lock: "token-lua",
            violates: Property::MutualExclusion,
            title: None,
            problem: Text::new(
                "The master crashes before it replicates A's key, so the new master grants the lock to B too. No lock \
                 on one master is immune, and WAIT only lowers the risk. Redlock does without replicas.",
                "主节点在复制 A 的键之前崩溃，新的主节点又把锁授予了 B。\
                 单个主节点上的锁都无法幸免，WAIT 只能降低风险。Redlock 则不使用副本。",
            ),
            fix: None,
        },
        Stop {
            name: Text::same("Redlock"),
            idea: Text::default(),
            lesson: "14-redlock-clocks",
            scenario: "redlock/clock-jump-on-one-node",
            lock: "redlock",
            violates: Property::MutualExclusion,
            title: None,
            problem: Text::new(
                "A holds 3 of 5 nodes. One node's clock jumps, its key expires early, and B also \
                 gets 3 of 5. No lock that trusts these clocks can rule this out; the resource needs its own check.",
                "A 持有 5 个节点中的 3 个。一个节点的时钟跳变使键提前过期，B 也获得了 3 个。\
                 依赖这些时钟的锁都无法杜绝这种情况，资源必须自己检查。",
            ),
            fix: None,
        },
        Stop {
            name: Text::new("Fencing", "防护令牌"),
            idea: Text::default(),
            lesson: "09-fencing",
            scenario: "fencing/stale-token-rejected",
            lock: "token-lua",
            violates: Property::NoStaleWrite,
            title: Some(Text::new("The resource accepts a stale write", "资源接受了过期写入")),
            problem: Text::new(
                "Any lease can end too early, and the resource cannot tell that A's write is stale.",
                "任何租约都可能提前结束，而资源无法分辨 A 的写入已经过期。",
            ),
            fix: Some(Fix {
                lock: "fenced",
                action: Text::new("Fix: fencing tokens", "修复：防护令牌"),
                result: Text::new(
                    "The resource has seen B's token 34, so it rejects A's 33. The lock fails, but \
                 the data stays correct.",
                    "资源已见过 B 的令牌 34，因此拒绝 A 的 33。锁失效了，数据依然正确。",
                ),
            }),
        },
    ]
});
