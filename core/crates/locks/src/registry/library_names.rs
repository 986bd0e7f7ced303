//! The names that libraries have for our parameters, so that an error can lead from theirs to ours.

/// Pairs of the library's name and the key of `[lock]`.
type Names = &'static [(&'static str, &'static str)];

/// The names for each family of locks. A lock belongs to the first family with which its own name starts.
const FAMILIES: &[(&str, Names)] = &[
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

/// Returns the library's names for the built-in lock `lock`.
pub(super) fn library_names(lock: &str) -> Names {
    FAMILIES.iter().find(|(family, _)| lock.starts_with(family)).map_or(&[], |(_, names)| names)
}
