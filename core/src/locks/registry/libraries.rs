//! Presets that model real lock libraries. Each lock's explanation cites the library version and sources.

use super::preset::Preset;
use crate::locks::explanation::explanation;

macro_rules! definition {
    ($name:literal) => {
        Some(include_str!(concat!("definitions/", $name, ".lock")))
    };
}

/// All presets: single-server locks first, then Redlock implementations.
pub(super) const PRESETS: &[Preset] = &[
    Preset {
        name: "delex",
        aliases: &[],
        base: "watchdog",
        source: definition!("delex"),
        settings: &[],
        summary: [
            "The watchdog without Lua: renews with SET IFEQ and releases with DELEX. Requires Redis 8.4.",
            "不用 Lua 的看门狗：用 SET IFEQ 续期、DELEX 释放，需要 Redis 8.4。",
        ],
        explanation: explanation!("delex"),
    },
    Preset {
        name: "delifeq",
        aliases: &[],
        base: "watchdog",
        source: definition!("delifeq"),
        settings: &[],
        summary: [
            "The watchdog without Lua: renews with SET IFEQ and releases with DELIFEQ. Requires Valkey 9.0.",
            "不用 Lua 的看门狗：用 SET IFEQ 续期、DELIFEQ 释放，需要 Valkey 9.0。",
        ],
        explanation: explanation!("delifeq"),
    },
    Preset {
        name: "distlock",
        aliases: &["distlock-repaired"],
        base: "watchdog",
        source: None,
        settings: &[("ttl", "30s")],
        summary: [
            "DistLock, corrected: retries failed renewals, reports a lost lock and stops its timer on release.",
            "修正后的 DistLock：续期失败会重试，锁丢失时通知调用者，释放时停止定时器。",
        ],
        explanation: explanation!("distlock"),
    },
    Preset {
        name: "distlock-as-printed",
        aliases: &[],
        base: "watchdog",
        source: definition!("distlock-as-printed"),
        settings: &[("ttl", "30s")],
        summary: [
            "DistLock as commonly published: ignores renewal errors, and an in-flight renewal restarts the timer after release.",
            "常见写法的 DistLock：忽略续期错误，进行中的续期会在释放之后重新启动定时器。",
        ],
        explanation: explanation!("distlock-as-printed"),
    },
    Preset {
        name: "redis-py",
        aliases: &["redispy"],
        base: "token-lua",
        source: None,
        settings: &[],
        summary: [
            "redis-py's Lock with a timeout: the same as token-lua, polling every 100 ms, with no automatic renewal.",
            "redis-py 的 Lock（设了 timeout）：就是 token-lua，每 100 毫秒轮询一次，不会自动续期。",
        ],
        explanation: explanation!("redis-py"),
    },
    Preset {
        name: "redis-py-default",
        aliases: &["redis-py-without-timeout"],
        base: "token-lua",
        source: definition!("redis-py-default"),
        settings: &[],
        summary: [
            "redis-py's Lock without a timeout (the default): the key never expires.",
            "redis-py 的 Lock 不设 timeout（默认）：键永不过期。",
        ],
        explanation: explanation!("redis-py-default"),
    },
    Preset {
        name: "python-redis-lock",
        aliases: &[],
        base: "token-lua",
        source: definition!("python-redis-lock"),
        settings: &[("retry", "1ms")],
        summary: [
            "Waiters block on a list with BLPOP, and a release wakes one of them immediately.",
            "等待者用 BLPOP 阻塞在列表上，释放锁时立即唤醒其中一个。",
        ],
        explanation: explanation!("python-redis-lock"),
    },
    Preset {
        name: "bsm-redislock",
        aliases: &["redislock"],
        base: "token-lua",
        source: definition!("bsm-redislock"),
        settings: &[],
        summary: [
            "bsm/redislock: the caller owns the lock if the stored value starts with its token.",
            "bsm/redislock：只要存储的值以调用者的令牌开头，即视为调用者持有锁。",
        ],
        explanation: explanation!("bsm-redislock"),
    },
    Preset {
        name: "spring-registry",
        aliases: &["spring-integration", "redis-lock-registry"],
        base: "token-lua",
        source: definition!("spring-registry"),
        settings: &[("ttl", "60s"), ("token", "per-client")],
        summary: [
            "Spring Integration's RedisLockRegistry: one owner token per process; reacquiring extends the lease.",
            "Spring Integration 的 RedisLockRegistry：整个进程共用一个持有者令牌，再次加锁会延长租约。",
        ],
        explanation: explanation!("spring-registry"),
    },
    Preset {
        name: "shedlock",
        aliases: &[],
        base: "token-lua",
        source: definition!("shedlock"),
        settings: &[],
        summary: [
            "ShedLock on Redis with default settings: releases with DEL, without checking the owner.",
            "ShedLock（Redis）的默认设置：释放时直接 DEL，不校验持有者。",
        ],
        explanation: explanation!("shedlock"),
    },
    Preset {
        name: "shedlock-keep-alive",
        aliases: &["keep-alive", "keepalive"],
        base: "token-lua",
        source: definition!("shedlock-keep-alive"),
        settings: &[("ttl", "30s")],
        summary: [
            "ShedLock with KeepAlive: renews every lockAtMostFor/2 and stops at the first error.",
            "ShedLock 加 KeepAlive：每过 lockAtMostFor 的一半续期一次，出错一次就不再续期。",
        ],
        explanation: explanation!("shedlock-keep-alive"),
    },
    Preset {
        name: "shedlock-app-clock",
        aliases: &["lease-row-app-clock", "app-clock"],
        base: "lease-row",
        source: definition!("lease-row-app-clock"),
        settings: &[],
        summary: [
            "ShedLock over JDBC with default settings: each application sets and checks the expiry with its own clock.",
            "ShedLock（JDBC）的默认设置：行里的租约由各个应用用自己的时钟写入和判断。",
        ],
        explanation: explanation!("shedlock-app-clock"),
    },
    Preset {
        name: "redlock-py",
        aliases: &[],
        base: "redlock",
        source: None,
        settings: &[
            ("retry", "200ms"),
            ("timeout", "for-ever"),
            ("sends", "sequential"),
            ("clock", "wall"),
            ("errors", "fatal"),
            ("release", "ignored"),
        ],
        summary: [
            "redlock-py: locks nodes sequentially and uses the wall clock. Any node error fails the attempt without cleanup.",
            "redlock-py：逐个节点加锁，使用墙上时钟；任一节点报错即失败，且不释放已获取的锁。",
        ],
        explanation: explanation!("redlock-py"),
    },
    Preset {
        name: "node-redlock",
        aliases: &[],
        base: "redlock",
        source: None,
        settings: &[
            ("jitter", "200ms"),
            ("timeout", "for-ever"),
            ("decided_by", "quorum"),
            ("clean_up", "at-the-end"),
            ("checked", "false"),
            ("clock", "wall"),
        ],
        summary: [
            "node-redlock 5: returns once a quorum replies, does not release between attempts and skips the validity check.",
            "node-redlock 5：达到多数派即返回，两次尝试之间不释放，也不检查剩余有效期。",
        ],
        explanation: explanation!("node-redlock"),
    },
    Preset {
        name: "redsync",
        aliases: &[],
        base: "redlock",
        source: None,
        settings: &[("ttl", "8s"), ("retry", "50ms"), ("jitter", "200ms"), ("timeout", "400ms"), ("drift_base", "0ms")],
        summary: [
            "redsync: waits for all nodes, allows 1% for clock drift and never retries nodes missing from its quorum.",
            "redsync：等待所有节点回复，时钟漂移余量为 1%，达到多数派后不再重试其余节点。",
        ],
        explanation: explanation!("redsync"),
    },
    Preset {
        name: "redlock-net",
        aliases: &["redlock.net"],
        base: "redlock",
        source: None,
        settings: &[
            ("retry", "1ms"),
            ("jitter", "400ms"),
            ("release", "ignored"),
            ("renew", "recreate"),
            ("renew_percent", "50"),
        ],
        summary: [
            "RedLock.net: renews every TTL/2, recreates missing keys and keeps renewing after failures.",
            "RedLock.net：每隔 TTL/2 续期，重新创建缺失的键，续期失败后仍继续尝试。",
        ],
        explanation: explanation!("redlock-net"),
    },
    Preset {
        name: "medallion",
        aliases: &["distributed-lock-net"],
        base: "redlock",
        source: None,
        settings: &[
            ("ttl", "30s"),
            ("retry", "10ms"),
            ("jitter", "790ms"),
            ("timeout", "3s"),
            ("drift", "0ms"),
            ("least_percent", "90"),
            ("release", "ignored"),
            ("renew", "extend"),
            ("renew_percent", "30"),
            ("not_renewed", "lost-at-the-end"),
        ],
        summary: [
            "Medallion's DistributedLock: must acquire within 10% of the TTL, renews automatically and reports a lost lock.",
            "Medallion 的 DistributedLock：必须在 TTL 的 10% 内获取锁，自动续期，锁丢失时通知调用者。",
        ],
        explanation: explanation!("medallion"),
    },
];
