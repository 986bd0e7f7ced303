//! Maps the options of real libraries to scenario settings. If a user writes `leaseTime`, the error suggests `lease`.

/// Pairs of a library's option and the matching scenario setting.
type Names = &'static [(&'static str, &'static str)];

/// The options by prefix of the lock's name: `redisson` also covers `redisson-fair`. The first match applies.
const BY_PREFIX: &[(&str, Names)] = &[
    (
        "redisson",
        &[
            ("lockWatchdogTimeout", "ttl"),
            ("watchdogTimeout", "ttl"),
            ("leaseTime", "lease"),
            ("waitTime", "wait"),
            ("retryAttempts", "reconnects"),
            ("retryInterval", "reconnect_delay"),
        ],
    ),
    ("redis-py", &[("sleep", "retry"), ("blocking_timeout", "wait"), ("socket_timeout", "read_timeout")]),
    ("python-redis-lock", &[("expire", "ttl"), ("socket_timeout", "read_timeout")]),
    ("spring-registry", &[("expireAfter", "ttl")]),
    ("shedlock", &[("lockAtMostFor", "ttl"), ("defaultLockAtMostFor", "ttl")]),
    ("redlock-py", &[("retry_delay", "retry")]),
    ("node-redlock", &[("duration", "ttl"), ("retryDelay", "retry"), ("retryJitter", "jitter")]),
    ("redsync", &[("expiry", "ttl"), ("retryDelay", "retry")]),
    ("redlock-net", &[("expiryTime", "ttl"), ("waitTime", "wait"), ("retryTime", "retry")]),
    ("medallion", &[("expiry", "ttl")]),
    ("zookeeper", &[("sessionTimeout", "ttl"), ("sessionTimeoutMs", "ttl")]),
    ("kubernetes", &[("leaseDuration", "ttl"), ("leaseDurationSeconds", "ttl"), ("retryPeriod", "retry")]),
];

/// Returns the options of the library that the built-in lock `lock` models.
pub(super) fn library_names(lock: &str) -> Names {
    BY_PREFIX.iter().find(|(prefix, _)| lock.starts_with(prefix)).map_or(&[], |(_, names)| names)
}
