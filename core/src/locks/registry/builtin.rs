//! The built-in locks, in teaching order: later locks fix the flaws of earlier ones.

use super::libraries::LIBRARIES;
use crate::history::Promises;
use crate::i18n::Text;
use crate::locks::explanation::explanation;
use crate::locks::{Kind, consul, etcd, kubernetes, redisson, redlock, zookeeper};

/// Builds the specs of all built-in locks and presets.
pub(super) fn shipped() -> Vec<Kind> {
    let mut kinds: Vec<Kind> = LISTINGS.iter().map(ShippedListing::kind).collect();
    if let Some(none) = kinds.first_mut() {
        none.promises = Promises::default();
    }
    kinds.push(redlock::kind());
    kinds.extend(redisson::kinds());
    kinds.extend([zookeeper::kind(), etcd::kind(), kubernetes::kind(), consul::kind()]);
    let databases: Vec<Kind> = DATABASE_LOCKS.iter().map(ShippedListing::kind).collect();
    for library in LIBRARIES {
        let base = kinds.iter().chain(&databases).find(|kind| *kind.name == *library.stands_on);
        kinds.push(library.kind(base.expect("built-in presets are valid")));
    }
    kinds.extend(databases);
    kinds
}

/// A built-in lock written as a lock definition.
struct ShippedListing {
    name: &'static str,
    aliases: &'static [&'static str],
    code: &'static str,
    summary: [&'static str; 2],
    explanation: [&'static str; 2],
}

impl ShippedListing {
    fn kind(&self) -> Kind {
        let kind = Kind::from_listing(self.name, self.code).expect("built-in definitions are valid");
        let text = |[en, zh]: [&str; 2]| Text::new(en, zh);
        Kind { aliases: self.aliases, summary: text(self.summary), explanation: text(self.explanation), ..kind }
    }
}

const LISTINGS: &[ShippedListing] = &[
    ShippedListing {
        name: "none",
        aliases: &["no-lock"],
        code: include_str!("definitions/none.lock"),
        summary: ["No locking: a baseline for comparison.", "没有锁，作为对照。"],
        explanation: explanation!("none"),
    },
    ShippedListing {
        name: "setnx-unchecked",
        aliases: &["v0"],
        code: include_str!("definitions/setnx-unchecked.lock"),
        summary: [
            "SETNX without checking the reply, then DEL. Provides no mutual exclusion.",
            "SETNX 之后不检查回复，最后 DEL：无法保证互斥。",
        ],
        explanation: explanation!("setnx-unchecked"),
    },
    ShippedListing {
        name: "setnx-del",
        aliases: &["v1", "setnx"],
        code: include_str!("definitions/setnx-del.lock"),
        summary: [
            "SETNX to acquire, DEL to release. If the holder crashes, the lock is never released.",
            "用 SETNX 获取、DEL 释放：持有者崩溃后，锁永远不会释放。",
        ],
        explanation: explanation!("setnx-del"),
    },
    ShippedListing {
        name: "setnx-expire",
        aliases: &["v2"],
        code: include_str!("definitions/setnx-expire.lock"),
        summary: [
            "SETNX, then EXPIRE. A crash between the two commands leaves a lock that never expires.",
            "先 SETNX 再 EXPIRE：持有者在两条命令之间崩溃，锁就永不过期。",
        ],
        explanation: explanation!("setnx-expire"),
    },
    ShippedListing {
        name: "set-nx-ex",
        aliases: &["v3"],
        code: include_str!("definitions/set-nx-ex.lock"),
        summary: [
            "Atomic SET NX EX, released with DEL. A client whose lease has expired can delete another client's lock.",
            "用原子的 SET NX EX 获取、DEL 释放：租约已过期的客户端会误删他人的锁。",
        ],
        explanation: explanation!("set-nx-ex"),
    },
    ShippedListing {
        name: "get-then-del",
        aliases: &[],
        code: include_str!("definitions/get-then-del.lock"),
        summary: [
            "Checks the owner with GET before DEL. The lease can expire between the two commands.",
            "在客户端先比较再删除：租约可能正好在两步之间到期。",
        ],
        explanation: explanation!("get-then-del"),
    },
    ShippedListing {
        name: "fixed-value",
        aliases: &[],
        code: include_str!("definitions/fixed-value.lock"),
        summary: [
            "Atomic compare-and-delete, but all clients use the same value, so the owner check always passes.",
            "用脚本原子地比较并删除，但所有客户端写入同一个值，持有者校验不起作用。",
        ],
        explanation: explanation!("fixed-value"),
    },
    ShippedListing {
        name: "token-lua",
        aliases: &["v4"],
        code: include_str!("definitions/token-lua.lock"),
        summary: [
            "A unique owner token with atomic compare-and-delete. Release is safe, but stale writes are still possible.",
            "唯一的持有者令牌，用脚本原子地比较并删除：不会误删他人的锁，但仍可能发生过期写入。",
        ],
        explanation: explanation!("token-lua"),
    },
    ShippedListing {
        name: "watchdog",
        aliases: &["v5"],
        code: include_str!("definitions/watchdog.lock"),
        summary: [
            "token-lua with a watchdog that renews the lease every TTL/3.",
            "在 token-lua 之上增加看门狗，每隔 TTL/3 续期一次。",
        ],
        explanation: explanation!("watchdog"),
    },
    ShippedListing {
        name: "watchdog-as-printed",
        aliases: &[],
        code: include_str!("definitions/watchdog-as-printed.lock"),
        summary: [
            "The watchdog as commonly published: it stops renewing after its first error.",
            "常见写法的看门狗：第一次出错后就停止续期。",
        ],
        explanation: explanation!("watchdog-as-printed"),
    },
    ShippedListing {
        name: "wait",
        aliases: &[],
        code: include_str!("definitions/wait.lock"),
        summary: [
            "token-lua with WAIT for replica acknowledgments. A failover is less likely to lose the lock, but still can.",
            "在 token-lua 之上用 WAIT 等待副本确认：降低故障转移丢锁的概率，但不能杜绝。",
        ],
        explanation: explanation!("wait"),
    },
    ShippedListing {
        name: "fenced",
        aliases: &["v6", "fencing"],
        code: include_str!("definitions/fenced.lock"),
        summary: [
            "Issues an increasing fencing token with each grant, so the resource can reject stale writes.",
            "每次授予锁都发放递增的防护令牌，资源可据此拒绝过期写入。",
        ],
        explanation: explanation!("fenced"),
    },
    ShippedListing {
        name: "setnx-timestamp",
        aliases: &["getset", "timestamp"],
        code: include_str!("definitions/setnx-timestamp.lock"),
        summary: [
            "SETNX stores an expiry timestamp, and GETSET takes over an expired lock. Depends on the clients' clocks.",
            "用 SETNX 写入到期时间，过期后用 GETSET 接管：依赖各客户端的时钟。",
        ],
        explanation: explanation!("setnx-timestamp"),
    },
];

/// Database locks: session-scoped, transaction-scoped and row-based.
const DATABASE_LOCKS: &[ShippedListing] = &[
    ShippedListing {
        name: "advisory-lock",
        aliases: &["advisory", "pg-advisory-lock"],
        code: include_str!("definitions/advisory-lock.lock"),
        summary: [
            "PostgreSQL's session-level advisory lock, held until it is released or the session ends.",
            "PostgreSQL 的会话级 advisory lock：一直持有到主动释放或会话结束。",
        ],
        explanation: explanation!("advisory-lock"),
    },
    ShippedListing {
        name: "advisory-xact",
        aliases: &["pg-advisory-xact-lock"],
        code: include_str!("definitions/advisory-xact.lock"),
        summary: [
            "PostgreSQL's transaction-level advisory lock, released by COMMIT. Safe behind a connection pooler.",
            "PostgreSQL 的事务级 advisory lock：随 COMMIT 释放，可安全地配合连接池使用。",
        ],
        explanation: explanation!("advisory-xact"),
    },
    ShippedListing {
        name: "for-update",
        aliases: &["pessimistic", "select-for-update", "row-lock"],
        code: include_str!("definitions/for-update.lock"),
        summary: [
            "SELECT ... FOR UPDATE in a transaction. Other clients block on the row until COMMIT.",
            "事务中的 SELECT ... FOR UPDATE：其他客户端在该行上阻塞，直到 COMMIT。",
        ],
        explanation: explanation!("for-update"),
    },
    ShippedListing {
        name: "for-update-range",
        aliases: &["range-lock"],
        code: include_str!("definitions/for-update-range.lock"),
        summary: [
            "FOR UPDATE with an overly broad WHERE clause, which also locks unrelated rows.",
            "WHERE 条件过宽的 FOR UPDATE：无关的行也会被锁住。",
        ],
        explanation: explanation!("for-update-range"),
    },
    ShippedListing {
        name: "lock-row",
        aliases: &["unique-key-lock", "lock-table"],
        code: include_str!("definitions/lock-row.lock"),
        summary: [
            "INSERT a row with a unique key to acquire, DELETE it to release. The row remains if the holder crashes.",
            "插入带唯一键的行即获取锁，DELETE 即释放：持有者崩溃后该行仍然存在。",
        ],
        explanation: explanation!("lock-row"),
    },
    ShippedListing {
        name: "lease-row",
        aliases: &["shedlock-jdbc", "lease-table"],
        code: include_str!("definitions/lease-row.lock"),
        summary: [
            "A conditional UPDATE of a row's lock_until column, using the database clock (ShedLock with usingDbTime).",
            "带 lock_until 的一行，用条件 UPDATE 抢占，按数据库的时钟判断，即 ShedLock 的 usingDbTime 用法。",
        ],
        explanation: explanation!("lease-row"),
    },
];
//@ shipped build_specs, ShippedListing BuiltInLock, LISTINGS REDIS_LOCKS, code source, kinds specs, kind spec, ends expires_at
