//! The descriptions and parameters of the Redisson locks.

use super::config::{Flavor, SYNC_DELAY, SYNC_TIMEOUT, WAITER_TIMEOUT};
use super::{MultiLock, Redisson, multi};
use crate::history::{Guarantees, Mode};
use crate::i18n::Text;
use crate::locks::explanation::explanation;
use crate::locks::holder::{EntryPattern, EntryRule, Layout, Pattern, Piece};
use crate::locks::{
    Client, ConnectionPolicy, Defaults, HolderRule, Identity, Implementation, LockCategory, LockSpec, MAX_TTL,
    Parameter, Params, Range, ServerRequirement, TokenFormat, Value,
};
use crate::time::Span;
use crate::wire::tagged_key;

pub(in crate::locks) fn specs() -> Vec<LockSpec> {
    let reentrant = base_spec(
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
    let fair = base_spec(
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
    let read_write = base_spec(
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
    let fenced = base_spec(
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
    let spin = base_spec(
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
        LockSpec {
            guarantees: Guarantees { max_overtakes: Some(0), ..fair.guarantees },
            // While a crashed waiter blocks the queue, the returned TTL is 0 for minutes, so poll less often.
            defaults: Defaults { retry: Defaults::default().retry, ..fair.defaults },
            ..fair
        },
        read_write,
        multi_lock(),
        LockSpec { guarantees: Guarantees { fencing: true, ..fenced.guarantees }, ..fenced },
        spin,
        red_lock(),
    ]
}

fn base_spec(
    name: &str,
    aliases: &'static [&'static str],
    flavor: Flavor,
    summary: Text,
    explanation: Text,
    build: fn(&Params, Identity) -> Client,
) -> LockSpec {
    let holder_rule: fn(&Params) -> HolderRule = match flavor {
        Flavor::ReadWrite => read_write_rule,
        Flavor::MultiLockChild => |params| {
            let layouts: Vec<Layout> = multi::keys(params).map(|key| field(&key, Pattern::any())).collect();
            HolderRule::Entries(EntryRule { needed: layouts.len(), ..EntryRule::new(layouts, &[]) })
        },
        _ => |params| HolderRule::Entries(EntryRule::new(vec![field(&params.key, Pattern::any())], &params.nodes)),
    };
    LockSpec {
        name: name.into(),
        aliases,
        category: LockCategory::Algorithm,
        summary,
        explanation,
        source: flavor.source().into(),
        requires: ServerRequirement::Redis,
        guarantees: Guarantees { exclusion: true, fencing: false, max_overtakes: None },
        has_lease: true,
        defaults: defaults(),
        parameters: parameters(flavor),
        implementation: Implementation::Native { build, holder_rule },
    }
}

/// Returns the layout of a lease that is a field of the hash `key`.
fn field(key: &str, name: Pattern) -> Layout {
    Layout::new(EntryPattern { key: Pattern::literal(key), name: Some(name), value: None })
}

/// The field `A:1:write` is a writer. `A:1` is a reader while one of its timeout keys exists, such as
/// `{lock}:A:1:rwlock_timeout:1`. Otherwise it is an expired reader, or the owner of a plain lock.
fn read_write_rule(params: &Params) -> HolderRule {
    let owner = |prefix: &str, suffix: &[Piece]| {
        let thread = [Piece::text(prefix), Piece::Owner, Piece::Any, Piece::text(":"), Piece::Number];
        thread.iter().chain(suffix).cloned().collect::<Pattern>()
    };
    let key = owner(&format!("{}:", tagged_key(&params.key)), &[Piece::text(":rwlock_timeout:"), Piece::Number]);
    let timeout = EntryPattern { key, name: None, value: None };
    let plain = field(&params.key, owner("", &[]));
    let reader = Layout { mode: Mode::Shared, expiry: Some(timeout), ..plain.clone() };
    let mut layouts = vec![field(&params.key, owner("", &[Piece::text(":write")])), reader];
    layouts.extend((params.keyword("exclusive_lock") == Some("plain")).then_some(plain));
    HolderRule::Entries(EntryRule::new(layouts, &[]))
}

fn multi_lock() -> LockSpec {
    let spec = base_spec(
        "redisson-multi",
        &["multi-lock", "rmultilock"],
        Flavor::MultiLockChild,
        Text::new(
            "Acquires several Redisson locks as a unit: all or none.",
            "将多把 Redisson 锁作为整体获取：要么全部成功，要么全部释放。",
        ),
        explanation!("redisson-multi").into(),
        |params, identity| Client::Multi(MultiLock::across_keys(params, identity)),
    );
    LockSpec { defaults: Defaults { retry: Defaults::default().retry, ..defaults() }, ..spec }
}

fn red_lock() -> LockSpec {
    let spec = base_spec(
        "redisson-red-lock",
        &["redissonredlock"],
        Flavor::RedLockChild,
        Text::new(
            "The deprecated RedissonRedLock: locks a majority of nodes but does not check the elapsed time.",
            "已废弃的 RedissonRedLock：在多数派节点上加锁，但不检查耗时。",
        ),
        explanation!("redisson-red-lock").into(),
        |params, identity| Client::Multi(MultiLock::across_nodes(params, identity)),
    );
    let defaults = Defaults { retry: Defaults::default().retry, ..defaults() };
    LockSpec { requires: ServerRequirement::IndependentRedis { nodes: 5 }, defaults, ..spec }
}

/// Returns Redisson's defaults. `ttl` is the watchdog timeout, and `retry` applies when the server returns a TTL of 0.
fn defaults() -> Defaults {
    Defaults {
        ttl: Span::from_secs(30),
        retry: Span::from_millis(1),
        jitter: Span::ZERO,
        timeout: None,
        connection: ConnectionPolicy::REDISSON,
        token: TokenFormat::PerClient,
    }
}

fn parameters(flavor: Flavor) -> Vec<Parameter> {
    let mut parameters = vec![span("lease", None, LEASE_SUMMARY)];
    match flavor {
        Flavor::Reentrant => {
            parameters.extend(common_parameters());
            parameters.extend(rlock_parameters());
        }
        Flavor::Fair => {
            parameters.extend(common_parameters());
            parameters.push(span("waiter_timeout", Some(WAITER_TIMEOUT), WAITER_TIMEOUT_SUMMARY));
        }
        Flavor::ReadWrite => {
            parameters.extend(common_parameters());
            parameters.push(keyword("exclusive_lock", &["write", "plain"], EXCLUSIVE_AS_SUMMARY));
        }
        Flavor::Fenced | Flavor::Spin => parameters.extend(common_parameters()),
        Flavor::MultiLockChild => {
            let (min, max) = (2, 9);
            let default = Some(Value::Integer(multi::DEFAULT_CHILDREN));
            parameters.push(Parameter {
                name: "children".into(),
                range: Range::Integer { min, max },
                default,
                summary: Text::new("Number of child locks.", "子锁的数量。"),
            });
            parameters.push(flag("negative_lease_bug", false, UNBOUNDED_WAIT_SUMMARY));
        }
        Flavor::RedLockChild => {}
    }
    parameters
}

/// Returns the parameters that reproduce reported bugs in hold counting and renewal.
fn common_parameters() -> Vec<Parameter> {
    vec![
        flag(
            "resend",
            false,
            ["Resend an acquire or release command after a timeout.", "获取或释放命令超时后是否重发。"],
        ),
        keyword(
            "stop_watchdog_on",
            &["unlock", "confirmed-release"],
            [
                "When the watchdog stops: after the last unlock call, even if it fails, or only once the server reports the lock free (old versions).",
                "看门狗何时停止：最后一次解锁调用之后（无论成败），或仅在服务器确认锁已空闲之后（旧版本）。",
            ],
        ),
        flag(
            "stale_registration",
            false,
            [
                "Leave a stale watchdog entry after a failed renewal, so later acquisitions are never renewed (old versions).",
                "续期失败后是否残留看门狗注册项，导致之后获取的锁不再续期（旧版本）。",
            ],
        ),
        keyword(
            "nested_unlock_ttl",
            &["lease", "watchdog"],
            [
                "TTL set by a nested unlock: the last requested lease time, or the watchdog timeout (old versions).",
                "内层解锁设置的 TTL：最近一次请求的租约时长，或看门狗超时（旧版本）。",
            ],
        ),
        keyword(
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
fn rlock_parameters() -> Vec<Parameter> {
    vec![
        flag(
            "unlock_latch",
            false,
            [
                "Cache each unlock result in a separate key, so a resent unlock is idempotent. Real Redisson always does this.",
                "是否用单独的键缓存解锁结果，使重发的解锁幂等；真实的 Redisson 总是这样做。",
            ],
        ),
        Parameter {
            name: "wait_replicas".into(),
            range: Range::Integer { min: 0, max: 5 },
            default: Some(Value::Integer(0)),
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
        flag(
            "check_sync",
            true,
            ["Fail the attempt if no replica acknowledges the lock.", "没有副本确认时，是否视为获取失败。"],
        ),
        flag(
            "sync_rollback",
            true,
            [
                "Release an unacknowledged lock before retrying. Some versions do not.",
                "重试前是否释放未获副本确认的锁；有些版本不释放。",
            ],
        ),
    ]
}

const LEASE_SUMMARY: [&str; 2] = [
    "Explicit lease time, which disables the watchdog. By default, the lease is `ttl` and is renewed every TTL/3.",
    "显式指定的租约时长，设置后不启用看门狗。默认使用 `ttl`，每隔 TTL/3 续期。",
];
const WAITER_TIMEOUT_SUMMARY: [&str; 2] = [
    "Time after which an unresponsive waiter is removed from the head of the queue.",
    "队首的等待者无响应多久后被移出队列。",
];
const EXCLUSIVE_AS_SUMMARY: [&str; 2] = [
    "Lock used by exclusive clients: the write lock, or a plain lock with the same name.",
    "独占客户端使用的锁：写锁，或同名的普通锁。",
];
const UNBOUNDED_WAIT_SUMMARY: [&str; 2] = [
    "Without a deadline, compute the provisional leases from a wait time of -1 ms instead of 1.5 s per child (old versions).",
    "无限等待时，按 -1 毫秒而非每把子锁 1.5 秒的等待时间计算临时租约（旧版本）。",
];

fn flag(name: &str, default: bool, [en, zh]: [&str; 2]) -> Parameter {
    let default = Some(Value::Bool(default));
    Parameter { name: name.into(), range: Range::Bool, default, summary: Text::new(en, zh) }
}

fn keyword(name: &str, keywords: &'static [&'static str], [en, zh]: [&str; 2]) -> Parameter {
    let default = keywords.first().map(|keyword| Value::Keyword((*keyword).into()));
    Parameter { name: name.into(), range: Range::Keyword(keywords), default, summary: Text::new(en, zh) }
}

fn span(name: &str, default: Option<Span>, [en, zh]: [&str; 2]) -> Parameter {
    let range = Range::Span { min: Span::from_millis(1), max: MAX_TTL };
    Parameter { name: name.into(), range, default: default.map(Value::Span), summary: Text::new(en, zh) }
}
