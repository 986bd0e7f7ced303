//! The descriptions and parameters of the Redisson locks.

use super::config::{Flavor, SYNC_DELAY, SYNC_TIMEOUT, WAITER_TIMEOUT};
use super::{Multi, Redisson, multi};
use crate::history::Promises;
use crate::i18n::Text;
use crate::locks::explanation::explanation;
use crate::locks::holder::{Fields, Place};
use crate::locks::{
    Client, Defaults, Identity, Implementation, Kind, LONGEST_TTL, Needs, Parameter, Params, Range, Reading, Standing,
    TokenForm, Value,
};
use crate::time::Span;

pub(in crate::locks) fn kinds() -> Vec<Kind> {
    let reentrant = single(
        "redisson",
        &["rlock", "redisson-lock"],
        Flavor::Reentrant,
        Text::new(
            "A reentrant lock stored as a hash of hold counts, with watchdog renewal and Pub/Sub notification of waiters.",
            "用哈希记录持有者与重入次数：可重入，由看门狗续期，通过发布/订阅唤醒等待者。",
        ),
        explanation!("redisson").into(),
        |params, identity| Client::Redisson(Redisson::new(Flavor::Reentrant, params, identity)),
    );
    let fair = single(
        "redisson-fair",
        &["fair-lock", "rfairlock"],
        Flavor::Fair,
        Text::new(
            "Redisson's lock with a FIFO queue. A crashed waiter can block the queue for minutes.",
            "带先进先出队列的 Redisson 锁：崩溃的等待者可能阻塞队列数分钟。",
        ),
        explanation!("redisson-fair").into(),
        |params, identity| Client::Redisson(Redisson::new(Flavor::Fair, params, identity)),
    );
    let read_write = single(
        "redisson-read-write",
        &["read-write-lock", "rreadwritelock"],
        Flavor::ReadWrite,
        Text::new(
            "Many readers or one writer. A write lock can be downgraded, but a read lock cannot be upgraded.",
            "多个读者或一个写者；写锁可以降级为读锁，读锁不能升级为写锁。",
        ),
        explanation!("redisson-read-write").into(),
        |params, identity| Client::Redisson(Redisson::new(Flavor::ReadWrite, params, identity)),
    );
    let fenced = single(
        "redisson-fenced",
        &["fenced-lock", "rfencedlock"],
        Flavor::Fenced,
        Text::new(
            "Redisson's lock with fencing tokens, so the resource can reject stale writes.",
            "发放防护令牌的 Redisson 锁，资源可据此拒绝过期写入。",
        ),
        explanation!("redisson-fenced").into(),
        |params, identity| Client::Redisson(Redisson::new(Flavor::Fenced, params, identity)),
    );
    let spin = single(
        "redisson-spin",
        &["spin-lock", "rspinlock"],
        Flavor::Spin,
        Text::new(
            "Redisson's lock without Pub/Sub. Waiters poll with exponential backoff from 1 ms to 128 ms.",
            "不使用发布/订阅的 Redisson 锁：等待者按 1 至 128 毫秒的指数退避轮询。",
        ),
        explanation!("redisson-spin").into(),
        |params, identity| Client::Redisson(Redisson::new(Flavor::Spin, params, identity)),
    );
    vec![
        reentrant,
        Kind {
            promises: Promises { overtaking: Some(0), ..fair.promises },
            // While a crashed waiter blocks the queue, the returned TTL is 0 for minutes, so poll less often.
            defaults: Defaults { retry: Defaults::default().retry, ..fair.defaults },
            ..fair
        },
        read_write,
        several(),
        Kind { promises: Promises { fencing: true, ..fenced.promises }, ..fenced },
        spin,
        red_lock(),
    ]
}

fn single(
    name: &str,
    aliases: &'static [&'static str],
    flavor: Flavor,
    summary: Text,
    explanation: Text,
    build: fn(&Params, Identity) -> Client,
) -> Kind {
    let reading: fn(&Params) -> Reading = match flavor {
        Flavor::ReadWrite => |params| {
            let plain = params.word("exclusive_as") == Some("plain");
            at_master(params, Fields::ReadersAndWriters { plain_too: plain })
        },
        _ => |params| at_master(params, Fields::Owners),
    };
    Kind {
        name: name.into(),
        aliases,
        standing: Standing::Mechanism,
        summary,
        explanation,
        code: flavor.source().into(),
        needs: Needs::Redis,
        promises: Promises { exclusion: true, fencing: false, overtaking: None },
        has_lease: true,
        defaults: defaults(),
        parameters: parameters(flavor),
        implementation: Implementation::Machine { build, reading },
    }
}

fn at_master(params: &Params, fields: Fields) -> Reading {
    let places = vec![Place { node: None, key: params.key.clone() }];
    Reading::Hashes { places, needed: 1, fields }
}

fn several() -> Kind {
    let kind = single(
        "redisson-multi",
        &["multi-lock", "rmultilock"],
        Flavor::MultiLockChild,
        Text::new(
            "Acquires several Redisson locks as a unit: all or none.",
            "将多把 Redisson 锁作为整体获取：要么全部成功，要么全部释放。",
        ),
        explanation!("redisson-multi").into(),
        |params, identity| Client::Multi(Multi::of_keys(params, identity)),
    );
    let reading: fn(&Params) -> Reading = |params| {
        let places: Vec<Place> = multi::keys(params).map(|key| Place { node: None, key }).collect();
        Reading::Hashes { needed: places.len(), places, fields: Fields::Owners }
    };
    with_reading(Kind { defaults: Defaults { retry: Defaults::default().retry, ..defaults() }, ..kind }, reading)
}

fn red_lock() -> Kind {
    let kind = single(
        "redisson-red-lock",
        &["redissonredlock"],
        Flavor::RedLockChild,
        Text::new(
            "The deprecated RedissonRedLock: locks a majority of nodes but does not check the elapsed time.",
            "已废弃的 RedissonRedLock：在多数派节点上加锁，但不检查耗时。",
        ),
        explanation!("redisson-red-lock").into(),
        |params, identity| Client::Multi(Multi::of_nodes(params, identity)),
    );
    let reading: fn(&Params) -> Reading = |params| {
        let place = |node: &crate::wire::NodeId| Place { node: Some(*node), key: params.key.clone() };
        let places: Vec<Place> = params.nodes.iter().map(place).collect();
        Reading::Hashes { needed: places.len() / 2 + 1, places, fields: Fields::Owners }
    };
    let defaults = Defaults { retry: Defaults::default().retry, ..defaults() };
    with_reading(Kind { needs: Needs::IndependentRedis { nodes: 5 }, defaults, ..kind }, reading)
}

fn with_reading(kind: Kind, reading: fn(&Params) -> Reading) -> Kind {
    let implementation = match kind.implementation {
        Implementation::Machine { build, .. } => Implementation::Machine { build, reading },
        interpreted @ Implementation::Listing(_) => interpreted,
    };
    Kind { implementation, ..kind }
}

/// Returns Redisson's defaults. `ttl` is the watchdog timeout, and `retry` applies when the server returns a TTL of 0.
fn defaults() -> Defaults {
    Defaults {
        ttl: Span::from_secs(30),
        retry: Span::from_millis(1),
        jitter: Span::ZERO,
        timeout: Some(Span::from_secs(3)),
        token: TokenForm::PerClient,
    }
}

fn parameters(flavor: Flavor) -> Vec<Parameter> {
    let mut parameters = vec![span("lease", None, LEASE)];
    match flavor {
        Flavor::Reentrant => {
            parameters.extend(bookkeeping());
            parameters.extend(replicas());
        }
        Flavor::Fair => {
            parameters.extend(bookkeeping());
            parameters.push(span("waiter_timeout", Some(WAITER_TIMEOUT), WAITER));
        }
        Flavor::ReadWrite => {
            parameters.extend(bookkeeping());
            parameters.push(word("exclusive_as", &["write", "plain"], PLAIN));
        }
        Flavor::Fenced | Flavor::Spin => parameters.extend(bookkeeping()),
        Flavor::MultiLockChild => {
            let (least, most) = (2, 9);
            let default = Some(Value::Number(multi::CHILDREN));
            parameters.push(Parameter {
                name: "children".into(),
                range: Range::Number { least, most },
                default,
                summary: Text::new("Number of child locks.", "子锁的数量。"),
            });
            parameters.push(word("unbounded_wait", &["budget", "minus-one"], UNBOUNDED));
        }
        Flavor::RedLockChild => {}
    }
    parameters
}

/// Returns the parameters that reproduce reported bugs in hold counting and renewal.
fn bookkeeping() -> Vec<Parameter> {
    vec![
        switch(
            "resend",
            false,
            ["Resend an acquire or release command after a timeout.", "获取或释放命令超时后是否重发。"],
        ),
        word(
            "watchdog_stops",
            &["unlock", "free"],
            [
                "When the watchdog stops: after the last unlock call, even if it fails, or only once the server reports the lock free (old versions).",
                "看门狗何时停止：最后一次解锁调用之后（无论成败），或仅在服务器确认锁已空闲之后（旧版本）。",
            ],
        ),
        switch(
            "stale_registration",
            false,
            [
                "Leave a stale watchdog entry after a failed renewal, so later acquisitions are never renewed (old versions).",
                "续期失败后是否残留看门狗注册项，导致之后获取的锁不再续期（旧版本）。",
            ],
        ),
        word(
            "unlock_sets",
            &["lease", "watchdog"],
            [
                "TTL set by a nested unlock: the last requested lease time, or the watchdog timeout (old versions).",
                "内层解锁设置的 TTL：最近一次请求的租约时长，或看门狗超时（旧版本）。",
            ],
        ),
        word(
            "unlock_thread",
            &["same", "another"],
            [
                "Unlock from the thread that locked, or from another thread, as can happen in asynchronous code.",
                "在加锁线程中解锁，或在其他线程中解锁（常见于异步代码）。",
            ],
        ),
    ]
}

/// Returns the parameters specific to `RLock`: the unlock latch and replica acknowledgment.
fn replicas() -> Vec<Parameter> {
    vec![
        switch(
            "unlock_latch",
            false,
            [
                "Cache each unlock result in a separate key, so a resent unlock is idempotent. Real Redisson always does this.",
                "是否用单独的键缓存解锁结果，使重发的解锁幂等；真实的 Redisson 总是这样做。",
            ],
        ),
        Parameter {
            name: "wait_replicas".into(),
            range: Range::Number { least: 0, most: 5 },
            default: Some(Value::Number(0)),
            summary: Text::new(
                "Number of replicas to WAIT for. Use 0 for a standalone server.",
                "WAIT 等待确认的副本数；0 表示单机。",
            ),
        },
        span("sync_timeout", Some(SYNC_TIMEOUT), ["Timeout for replica acknowledgments.", "等待副本确认的超时时间。"]),
        span(
            "sync_delay",
            Some(SYNC_DELAY),
            [
                "Retry delay if no replica acknowledges the lock. The client makes at most four attempts.",
                "没有副本确认时的重试间隔；最多尝试四次。",
            ],
        ),
        switch(
            "sync_checked",
            true,
            ["Fail the attempt if no replica acknowledges the lock.", "没有副本确认时，是否视为获取失败。"],
        ),
        switch(
            "sync_undone",
            true,
            [
                "Release an unacknowledged lock before retrying. Some versions do not.",
                "重试前是否释放未获副本确认的锁；有些版本不释放。",
            ],
        ),
    ]
}

const LEASE: [&str; 2] = [
    "Explicit lease time, which disables the watchdog. By default, the lease is `ttl` and is renewed every TTL/3.",
    "显式指定的租约时长，设置后不启用看门狗。默认使用 `ttl`，每隔 TTL/3 续期。",
];
const WAITER: [&str; 2] = [
    "Time after which an unresponsive waiter is removed from the head of the queue.",
    "队首的等待者无响应多久后被移出队列。",
];
const PLAIN: [&str; 2] = [
    "Lock used by exclusive clients: the write lock, or a plain lock with the same name.",
    "独占客户端使用的锁：写锁，或同名的普通锁。",
];
const UNBOUNDED: [&str; 2] = [
    "Wait time used to compute provisional leases when there is no deadline: 1.5 s per child, or -1 ms (old versions).",
    "无限等待时，计算子锁临时租约所用的等待时间：每把子锁 1.5 秒，或 -1 毫秒（旧版本）。",
];

fn switch(name: &str, default: bool, [en, zh]: [&str; 2]) -> Parameter {
    let default = Some(Value::Switch(default));
    Parameter { name: name.into(), range: Range::Switch, default, summary: Text::new(en, zh) }
}

fn word(name: &str, words: &'static [&'static str], [en, zh]: [&str; 2]) -> Parameter {
    let default = words.first().map(|word| Value::Word((*word).into()));
    Parameter { name: name.into(), range: Range::Word(words), default, summary: Text::new(en, zh) }
}

fn span(name: &str, default: Option<Span>, [en, zh]: [&str; 2]) -> Parameter {
    let range = Range::Span { least: Span::from_millis(1), most: LONGEST_TTL };
    Parameter { name: name.into(), range, default: default.map(Value::Span), summary: Text::new(en, zh) }
}
//@ kinds specs, single base_spec, several multi_lock, at_master hash_on_master, reading holder_rule, with_reading with_holder_rule, places locations, place location, fields layout, bookkeeping common_parameters, replicas rlock_parameters, word keyword, words keywords, LEASE LEASE_SUMMARY, WAITER WAITER_TIMEOUT_SUMMARY, PLAIN EXCLUSIVE_AS_SUMMARY, UNBOUNDED UNBOUNDED_WAIT_SUMMARY, kind spec, least min, most max, switch flag
