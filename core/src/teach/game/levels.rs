//! The game's levels, from plain SETNX to fencing tokens.

use super::{Level, Servers};
use crate::check::Property;
use crate::time::Span;

/// The levels in playing order. The last one has no solution, which the player has to discover.
pub const LEVELS: &[Level] = &[
    Level {
        name: "setnx",
        title: ["SETNX without expiry", "没有过期时间的 SETNX"],
        description: [
            "The client runs SETNX, works, then runs DEL. Cause a deadlock.",
            "客户端执行 SETNX，完成工作后执行 DEL。请制造一次死锁。",
        ],
        lock: "setnx-del",
        servers: Servers::Single,
        work: Span::from_secs(3),
        budget: "crash=1",
        goal: Property::NoDeadlock,
    },
    Level {
        name: "two-commands",
        title: ["SETNX, then EXPIRE", "先 SETNX，再 EXPIRE"],
        description: ["The key now gets a TTL. Cause a deadlock anyway.", "现在键带有 TTL。请再制造一次死锁。"],
        lock: "setnx-expire",
        servers: Servers::Single,
        work: Span::from_secs(3),
        budget: "crash=1",
        goal: Property::NoDeadlock,
    },
    Level {
        name: "plain-del",
        title: ["A plain DEL", "一句普通的 DEL"],
        description: [
            "The TTL is 10 s and the work takes 3 s. Make A release B's lock.",
            "TTL 为 10 秒，工作耗时 3 秒。让 A 误删 B 的锁。",
        ],
        lock: "set-nx-ex",
        servers: Servers::Single,
        work: Span::from_secs(3),
        budget: "pause=1",
        goal: Property::NoForeignRelease,
    },
    Level {
        name: "get-then-del",
        title: ["GET, then DEL", "先 GET，再 DEL"],
        description: [
            "A checks that it owns the lock before deleting it. Make it release B's lock anyway.",
            "A 在删除前会检查锁是否属于自己。让它仍然误删 B 的锁。",
        ],
        lock: "get-then-del",
        servers: Servers::Single,
        work: Span::from_secs(3),
        budget: "pause=1",
        goal: Property::NoForeignRelease,
    },
    Level {
        name: "token",
        title: ["The perfect unlock script", "完美的解锁脚本"],
        description: [
            "An atomic Lua script deletes the key only if the owner token matches. Make the resource accept a stale write.",
            "Lua 脚本原子地比较持有者令牌并删除键。让资源接受一次过期写入。",
        ],
        lock: "token-lua",
        servers: Servers::Single,
        work: Span::from_secs(3),
        budget: "pause=1",
        goal: Property::NoStaleWrite,
    },
    Level {
        name: "watchdog",
        title: ["The watchdog", "看门狗"],
        description: [
            "A watchdog renews the lease while A works. Make the resource accept a stale write.",
            "A 工作期间由看门狗续期。让资源接受一次过期写入。",
        ],
        lock: "watchdog",
        servers: Servers::Single,
        work: Span::from_secs(3),
        budget: "pause=1",
        goal: Property::NoStaleWrite,
    },
    Level {
        name: "watchdog-partition",
        title: ["No pauses allowed", "不允许暂停"],
        description: [
            "The same watchdog, but your only fault is a network partition.",
            "同样的看门狗，但你只能使用一次网络分区。",
        ],
        lock: "watchdog",
        servers: Servers::Single,
        work: Span::from_secs(12),
        budget: "partition=1",
        goal: Property::NoStaleWrite,
    },
    Level {
        name: "wait",
        title: ["Waiting for a replica", "等待副本确认"],
        description: [
            "A waits until one of two replicas has the key. One of them is slow.",
            "A 等待两个副本之一确认写入，其中一个副本延迟很高。",
        ],
        lock: "wait-replicas",
        servers: Servers::Replicated(&[Span::from_millis(50), Span::from_secs(5)]),
        work: Span::from_secs(5),
        budget: "failover=1",
        goal: Property::NoStaleWrite,
    },
    Level {
        name: "redlock",
        title: ["Three nodes", "三个节点"],
        description: [
            "The client needs a majority of three independent nodes, and checks the elapsed time after the last reply.",
            "客户端需要获得三个独立节点中的多数派，并在收到最后一个回复后检查耗时。",
        ],
        lock: "redlock",
        servers: Servers::Independent(3),
        work: Span::from_secs(3),
        budget: "pause=1",
        goal: Property::NoStaleWrite,
    },
    Level {
        name: "redlock-servers",
        title: ["Server faults only", "只允许服务器故障"],
        description: [
            "The same three nodes. You may restart one without its data and make one clock jump.",
            "同样的三个节点。你可以让一个节点重启并丢失数据，再制造一次时钟跳变。",
        ],
        lock: "redlock",
        servers: Servers::Independent(3),
        work: Span::from_secs(3),
        budget: "crash-data-loss=1,clock-step=1",
        goal: Property::NoStaleWrite,
    },
    Level {
        name: "counter",
        title: ["A replicated counter", "异步复制的计数器"],
        description: [
            "The resource rejects any fencing token lower than the highest it has seen. The counter is in the same Redis as the lock.",
            "资源会拒绝小于已见最大值的防护令牌。计数器与锁保存在同一个 Redis 中。",
        ],
        lock: "fenced",
        servers: Servers::Replicated(&[Span::from_secs(1)]),
        work: Span::from_secs(5),
        budget: "failover=1",
        goal: Property::NoStaleWrite,
    },
    Level {
        name: "fenced",
        title: ["Fencing tokens", "防护令牌"],
        description: [
            "Fencing tokens from a single Redis that stays up. You have one pause and one crash. If you think it cannot be done, say so.",
            "防护令牌来自一个不会宕机的 Redis。你可以使用一次暂停和一次崩溃。如果认为无解，也可以直接作答。",
        ],
        lock: "fenced",
        servers: Servers::Single,
        work: Span::from_secs(3),
        budget: "pause=1,crash=1",
        goal: Property::NoStaleWrite,
    },
];
