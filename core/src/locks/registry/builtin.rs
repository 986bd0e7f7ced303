//! The built-in locks, in teaching order: later locks fix the flaws of earlier ones.

use super::libraries::PRESETS;
use crate::history::Guarantees;
use crate::locks::explanation::explanation;
use crate::locks::{LockSpec, etcd, kubernetes, redisson, redlock, zookeeper};

/// Builds the specs of all built-in locks and presets.
pub(super) fn build_specs() -> Vec<LockSpec> {
    let mut specs: Vec<LockSpec> = REDIS_LOCKS.iter().map(BuiltInLock::spec).collect();
    if let Some(none) = specs.first_mut() {
        none.guarantees = Guarantees::default();
    }
    specs.push(redlock::spec());
    specs.extend(redisson::specs());
    specs.extend([zookeeper::spec(), etcd::spec(), kubernetes::spec()]);
    let databases: Vec<LockSpec> = DATABASE_LOCKS.iter().map(BuiltInLock::spec).collect();
    for preset in PRESETS {
        let base = specs.iter().chain(&databases).find(|spec| *spec.name == *preset.base);
        specs.push(preset.spec(base.expect("built-in presets are valid")));
    }
    specs.extend(databases);
    specs
}

/// A built-in lock written as a lock definition.
struct BuiltInLock {
    name: &'static str,
    aliases: &'static [&'static str],
    source: &'static str,
    summary: [&'static str; 2],
    explanation: [&'static str; 2],
}

impl BuiltInLock {
    fn spec(&self) -> LockSpec {
        let spec = LockSpec::from_definition(self.name, self.source).expect("built-in definitions are valid");
        LockSpec { aliases: self.aliases, summary: self.summary.into(), explanation: self.explanation.into(), ..spec }
    }
}

const REDIS_LOCKS: &[BuiltInLock] = &[
    BuiltInLock {
        name: "none",
        aliases: &["no-lock"],
        source: include_str!("definitions/none.lock"),
        summary: ["No locking: a baseline for comparison.", "没有锁，作为对照。"],
        explanation: explanation!("none"),
    },
    BuiltInLock {
        name: "setnx-unchecked",
        aliases: &["v0"],
        source: include_str!("definitions/setnx-unchecked.lock"),
        summary: [
            "SETNX without checking the reply, then DEL. Provides no mutual exclusion.",
            "SETNX 之后不检查回复，最后 DEL：无法保证互斥。",
        ],
        explanation: explanation!("setnx-unchecked"),
    },
    BuiltInLock {
        name: "setnx-del",
        aliases: &["v1", "setnx"],
        source: include_str!("definitions/setnx-del.lock"),
        summary: [
            "SETNX to acquire, DEL to release. If the holder crashes, the lock is never released.",
            "用 SETNX 获取、DEL 释放：持有者崩溃后，锁永远不会释放。",
        ],
        explanation: explanation!("setnx-del"),
    },
    BuiltInLock {
        name: "setnx-expire",
        aliases: &["v2"],
        source: include_str!("definitions/setnx-expire.lock"),
        summary: [
            "SETNX, then EXPIRE. A crash between the two commands leaves a lock that never expires.",
            "先 SETNX 再 EXPIRE：持有者在两条命令之间崩溃，锁就永不过期。",
        ],
        explanation: explanation!("setnx-expire"),
    },
    BuiltInLock {
        name: "set-nx-ex",
        aliases: &["v3"],
        source: include_str!("definitions/set-nx-ex.lock"),
        summary: [
            "Atomic SET NX EX, released with DEL. A client whose lease has expired can delete another client's lock.",
            "用原子的 SET NX EX 获取、DEL 释放：租约已过期的客户端会误删他人的锁。",
        ],
        explanation: explanation!("set-nx-ex"),
    },
    BuiltInLock {
        name: "get-then-del",
        aliases: &[],
        source: include_str!("definitions/get-then-del.lock"),
        summary: [
            "Checks the owner with GET before DEL. The lease can expire between the two commands.",
            "在客户端先比较再删除：租约可能正好在两步之间到期。",
        ],
        explanation: explanation!("get-then-del"),
    },
    BuiltInLock {
        name: "constant-token",
        aliases: &[],
        source: include_str!("definitions/constant-token.lock"),
        summary: [
            "Atomic compare-and-delete, but all clients use the same value, so the owner check always passes.",
            "用脚本原子地比较并删除，但所有客户端写入同一个值，持有者校验不起作用。",
        ],
        explanation: explanation!("constant-token"),
    },
    BuiltInLock {
        name: "token-lua",
        aliases: &["v4"],
        source: include_str!("definitions/token-lua.lock"),
        summary: [
            "A unique owner token with atomic compare-and-delete. Release is safe, but stale writes are still possible.",
            "唯一的持有者令牌，用脚本原子地比较并删除：不会误删他人的锁，但仍可能发生过期写入。",
        ],
        explanation: explanation!("token-lua"),
    },
    BuiltInLock {
        name: "watchdog",
        aliases: &["v5"],
        source: include_str!("definitions/watchdog.lock"),
        summary: [
            "token-lua with a watchdog that renews the lease every TTL/3.",
            "在 token-lua 之上增加看门狗，每隔 TTL/3 续期一次。",
        ],
        explanation: explanation!("watchdog"),
    },
    BuiltInLock {
        name: "watchdog-naive",
        aliases: &[],
        source: include_str!("definitions/watchdog-naive.lock"),
        summary: [
            "The watchdog as commonly published: it stops renewing after its first error.",
            "常见写法的看门狗：第一次出错后就停止续期。",
        ],
        explanation: explanation!("watchdog-naive"),
    },
    BuiltInLock {
        name: "wait-replicas",
        aliases: &[],
        source: include_str!("definitions/wait-replicas.lock"),
        summary: [
            "token-lua with WAIT for replica acknowledgments. A failover is less likely to lose the lock, but still can.",
            "在 token-lua 之上用 WAIT 等待副本确认：降低故障转移丢锁的概率，但不能杜绝。",
        ],
        explanation: explanation!("wait-replicas"),
    },
    BuiltInLock {
        name: "fenced",
        aliases: &["v6", "fencing"],
        source: include_str!("definitions/fenced.lock"),
        summary: [
            "Issues an increasing fencing token with each grant, so the resource can reject stale writes.",
            "每次授予锁都发放递增的防护令牌，资源可据此拒绝过期写入。",
        ],
        explanation: explanation!("fenced"),
    },
    BuiltInLock {
        name: "setnx-timestamp",
        aliases: &["getset", "timestamp"],
        source: include_str!("definitions/setnx-timestamp.lock"),
        summary: [
            "SETNX stores an expiry timestamp, and GETSET takes over an expired lock. Depends on the clients' clocks.",
            "用 SETNX 写入到期时间，过期后用 GETSET 接管：依赖各客户端的时钟。",
        ],
        explanation: explanation!("setnx-timestamp"),
    },
];

/// Database locks: session-scoped, transaction-scoped and row-based.
const DATABASE_LOCKS: &[BuiltInLock] = &[
    BuiltInLock {
        name: "advisory-lock",
        aliases: &["advisory", "pg-advisory-lock"],
        source: include_str!("definitions/advisory-lock.lock"),
        summary: [
            "PostgreSQL's session-level advisory lock, held until it is released or the session ends.",
            "PostgreSQL 的会话级 advisory lock：一直持有到主动释放或会话结束。",
        ],
        explanation: explanation!("advisory-lock"),
    },
    BuiltInLock {
        name: "advisory-xact",
        aliases: &["pg-advisory-xact-lock"],
        source: include_str!("definitions/advisory-xact.lock"),
        summary: [
            "PostgreSQL's transaction-level advisory lock, released by COMMIT. Safe behind a connection pooler.",
            "PostgreSQL 的事务级 advisory lock：随 COMMIT 释放，可安全地配合连接池使用。",
        ],
        explanation: explanation!("advisory-xact"),
    },
    BuiltInLock {
        name: "for-update",
        aliases: &["pessimistic", "select-for-update", "row-lock"],
        source: include_str!("definitions/for-update.lock"),
        summary: [
            "SELECT ... FOR UPDATE in a transaction. Other clients block on the row until COMMIT.",
            "事务中的 SELECT ... FOR UPDATE：其他客户端在该行上阻塞，直到 COMMIT。",
        ],
        explanation: explanation!("for-update"),
    },
    BuiltInLock {
        name: "for-update-range",
        aliases: &["range-lock"],
        source: include_str!("definitions/for-update-range.lock"),
        summary: [
            "FOR UPDATE with an overly broad WHERE clause, which also locks unrelated rows.",
            "WHERE 条件过宽的 FOR UPDATE：无关的行也会被锁住。",
        ],
        explanation: explanation!("for-update-range"),
    },
    BuiltInLock {
        name: "lock-row",
        aliases: &["unique-key-lock", "lock-table"],
        source: include_str!("definitions/lock-row.lock"),
        summary: [
            "INSERT a row with a unique key to acquire, DELETE it to release. The row remains if the holder crashes.",
            "插入带唯一键的行即获取锁，DELETE 即释放：持有者崩溃后该行仍然存在。",
        ],
        explanation: explanation!("lock-row"),
    },
    BuiltInLock {
        name: "lease-row",
        aliases: &["shedlock-jdbc", "lease-table"],
        source: include_str!("definitions/lease-row.lock"),
        summary: [
            "A conditional UPDATE of a row's lock_until column, using the database clock (ShedLock with usingDbTime).",
            "用条件 UPDATE 更新行的 lock_until 列，以数据库时钟为准（即 ShedLock 的 usingDbTime）。",
        ],
        explanation: explanation!("lease-row"),
    },
];
