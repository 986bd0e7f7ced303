//! The locks that Locklab brings, in the order of the ladder: each is there because the one before it is not enough.

use super::libraries::LIBRARIES;
use crate::history::Promises;
use crate::i18n::Text;
use crate::locks::explanation::explanation;
use crate::locks::{Kind, consul, etcd, kubernetes, redisson, redlock, zookeeper};

/// Every lock. A lock that is a state machine in Rust adds its own `kind()` here.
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
        kinds.push(library.kind(base.expect("a test builds every preset")));
    }
    kinds.extend(databases);
    kinds
}

/// A lock that is a listing.
struct ShippedListing {
    name: &'static str,
    aliases: &'static [&'static str],
    code: &'static str,
    summary: [&'static str; 2],
    explanation: [&'static str; 2],
}

impl ShippedListing {
    fn kind(&self) -> Kind {
        let kind = Kind::from_listing(self.name, self.code).expect("a test parses every shipped listing");
        let text = |[en, zh]: [&str; 2]| Text::new(en, zh);
        Kind { aliases: self.aliases, summary: text(self.summary), explanation: text(self.explanation), ..kind }
    }
}

const LISTINGS: &[ShippedListing] = &[
    ShippedListing {
        name: "none",
        aliases: &["no-lock"],
        code: include_str!("definitions/none.lock"),
        summary: ["No lock at all, for contrast.", "没有锁，作为对照。"],
        explanation: explanation!("none"),
    },
    ShippedListing {
        name: "setnx-unchecked",
        aliases: &["v0"],
        code: include_str!("definitions/setnx-unchecked.lock"),
        summary: [
            "SETNX whose reply nobody looks at, then DEL: it locks nobody out.",
            "SETNX 之后不看返回值，最后 DEL：谁也没有被挡住。",
        ],
        explanation: explanation!("setnx-unchecked"),
    },
    ShippedListing {
        name: "setnx-del",
        aliases: &["v1", "setnx"],
        code: include_str!("definitions/setnx-del.lock"),
        summary: [
            "SETNX, work, DEL: the lock stays for ever when its holder dies.",
            "SETNX、干活、DEL：持有者一死，锁就永远留在那里。",
        ],
        explanation: explanation!("setnx-del"),
    },
    ShippedListing {
        name: "setnx-expire",
        aliases: &["v2"],
        code: include_str!("definitions/setnx-expire.lock"),
        summary: [
            "SETNX, then EXPIRE: two commands, and a holder can die between them.",
            "先 SETNX 再 EXPIRE：两条命令，持有者可能死在中间。",
        ],
        explanation: explanation!("setnx-expire"),
    },
    ShippedListing {
        name: "set-nx-ex",
        aliases: &["v3"],
        code: include_str!("definitions/set-nx-ex.lock"),
        summary: [
            "SET NX EX in one step, plain DEL: whoever is late frees somebody else's lock.",
            "SET NX EX 一步完成，释放用普通 DEL：迟到的人会删掉别人的锁。",
        ],
        explanation: explanation!("set-nx-ex"),
    },
    ShippedListing {
        name: "get-then-del",
        aliases: &[],
        code: include_str!("definitions/get-then-del.lock"),
        summary: [
            "Compares in the client before it deletes: the lease can end between the two.",
            "在客户端先比较再删除：租约可能正好在两步之间到期。",
        ],
        explanation: explanation!("get-then-del"),
    },
    ShippedListing {
        name: "fixed-value",
        aliases: &[],
        code: include_str!("definitions/fixed-value.lock"),
        summary: [
            "Compares and deletes in one script, but everybody writes the same value.",
            "用一个脚本比较并删除，但所有人写的是同一个值。",
        ],
        explanation: explanation!("fixed-value"),
    },
    ShippedListing {
        name: "token-lua",
        aliases: &["v4"],
        code: include_str!("definitions/token-lua.lock"),
        summary: [
            "A unique token, compared and deleted in one script: the key is safe, the resource is not.",
            "唯一令牌，用一个脚本比较并删除：键安全了，资源并没有。",
        ],
        explanation: explanation!("token-lua"),
    },
    ShippedListing {
        name: "watchdog",
        aliases: &["v5"],
        code: include_str!("definitions/watchdog.lock"),
        summary: [
            "token-lua, and a timer in the client that extends the lease every third of it.",
            "在 token-lua 之上，客户端用定时器每隔三分之一租约续期一次。",
        ],
        explanation: explanation!("watchdog"),
    },
    ShippedListing {
        name: "watchdog-as-printed",
        aliases: &[],
        code: include_str!("definitions/watchdog-as-printed.lock"),
        summary: [
            "A watchdog whose timer dies at its first error, as often printed.",
            "常见写法的看门狗：定时器遇到第一个错误就死掉。",
        ],
        explanation: explanation!("watchdog-as-printed"),
    },
    ShippedListing {
        name: "wait",
        aliases: &[],
        code: include_str!("definitions/wait.lock"),
        summary: [
            "token-lua that waits until so many replicas have the key: better odds, no guarantee.",
            "在 token-lua 之上用 WAIT 等待若干副本确认：概率更好，仍无保证。",
        ],
        explanation: explanation!("wait"),
    },
    ShippedListing {
        name: "fenced",
        aliases: &["v6", "fencing"],
        code: include_str!("definitions/fenced.lock"),
        summary: [
            "Every grant hands out a greater number, with which the resource can refuse latecomers.",
            "每次加锁都发一个更大的号码，资源可以凭它拒绝迟到者。",
        ],
        explanation: explanation!("fenced"),
    },
    ShippedListing {
        name: "setnx-timestamp",
        aliases: &["getset", "timestamp"],
        code: include_str!("definitions/setnx-timestamp.lock"),
        summary: [
            "SETNX of the instant at which the lock ends, and GETSET once it is past: clients' clocks decide.",
            "SETNX 写入锁的到期时刻，过了就用 GETSET 抢：由各客户端自己的时钟说了算。",
        ],
        explanation: explanation!("setnx-timestamp"),
    },
];

/// Those of a session, of a transaction, and of a row.
const DATABASE_LOCKS: &[ShippedListing] = &[
    ShippedListing {
        name: "advisory-lock",
        aliases: &["advisory", "pg-advisory-lock"],
        code: include_str!("definitions/advisory-lock.lock"),
        summary: [
            "PostgreSQL's session-level advisory lock: it lasts as long as the session that took it.",
            "PostgreSQL 的会话级 advisory lock：加锁的会话活多久，锁就活多久。",
        ],
        explanation: explanation!("advisory-lock"),
    },
    ShippedListing {
        name: "advisory-xact",
        aliases: &["pg-advisory-xact-lock"],
        code: include_str!("definitions/advisory-xact.lock"),
        summary: [
            "PostgreSQL's transaction-level advisory lock: it ends with COMMIT, and a pooler cannot tear it apart.",
            "PostgreSQL 的事务级 advisory lock：随 COMMIT 结束，连接池也拆不散它。",
        ],
        explanation: explanation!("advisory-xact"),
    },
    ShippedListing {
        name: "for-update",
        aliases: &["pessimistic", "select-for-update", "row-lock"],
        code: include_str!("definitions/for-update.lock"),
        summary: [
            "SELECT ... FOR UPDATE in a transaction: whoever wants the row waits for COMMIT.",
            "事务里的 SELECT ... FOR UPDATE：谁要这一行，谁就等到 COMMIT。",
        ],
        explanation: explanation!("for-update"),
    },
    ShippedListing {
        name: "for-update-range",
        aliases: &["range-lock"],
        code: include_str!("definitions/for-update-range.lock"),
        summary: [
            "FOR UPDATE with a WHERE that is too wide: it locks rows of others, too.",
            "WHERE 写得太宽的 FOR UPDATE：把别人的行也锁住。",
        ],
        explanation: explanation!("for-update-range"),
    },
    ShippedListing {
        name: "lock-row",
        aliases: &["unique-key-lock", "lock-table"],
        code: include_str!("definitions/lock-row.lock"),
        summary: [
            "INSERT of a row with a unique key is the lock, DELETE its release: it stays when its holder dies.",
            "插入一行带唯一键的记录就是加锁，DELETE 就是解锁：持有者死了它还在。",
        ],
        explanation: explanation!("lock-row"),
    },
    ShippedListing {
        name: "lease-row",
        aliases: &["shedlock-jdbc", "lease-table"],
        code: include_str!("definitions/lease-row.lock"),
        summary: [
            "A row with lock_until, taken by a conditional UPDATE and judged by the database's clock, as ShedLock does with usingDbTime.",
            "带 lock_until 的一行，用条件 UPDATE 抢占，按数据库的时钟判断，即 ShedLock 的 usingDbTime 用法。",
        ],
        explanation: explanation!("lease-row"),
    },
];
