//! What reports and the page call a lock. Users type its id, which is [`LockSpec::name`](crate::LockSpec::name).

use locklab_i18n::{Message, Text, msg};

use crate::lookup;

/// The id and the display name of each built-in lock.
const NAMES: &[(&str, Message)] = &[
    ("setnx-del", msg!("v1 SETNX")),
    ("setnx-expire", msg!("v2 SETNX+EXPIRE")),
    ("set-nx-ex", msg!("v3 SET NX EX")),
    ("token-lua", msg!("v4 Lua release")),
    ("watchdog", msg!("v5 watchdog")),
    ("fenced", msg!("v6 fencing token")),
    ("redlock", msg!("Redlock")),
    ("redisson", msg!("Redisson")),
    ("zookeeper", msg!("ZooKeeper")),
    ("etcd", msg!("etcd")),
    ("advisory-lock", msg!("advisory lock")),
    ("for-update", msg!("FOR UPDATE")),
    ("none", msg!("no lock")),
    ("redis-py", msg!("redis-py")),
    ("spring-registry", msg!("RedisLockRegistry")),
    ("shedlock", msg!("ShedLock")),
    ("node-redlock", msg!("node-redlock")),
    ("redsync", msg!("redsync")),
    ("kubernetes", msg!("Kubernetes Lease")),
    ("setnx-unchecked", msg!("v0 unchecked SETNX")),
    ("get-then-del", msg!("GET then DEL")),
    ("constant-token", msg!("constant token")),
    ("watchdog-naive", msg!("naive watchdog")),
    ("wait-replicas", msg!("SET and WAIT")),
    ("setnx-timestamp", msg!("SETNX timestamp")),
    ("redisson-fair", msg!("Redisson fair lock")),
    ("redisson-read-write", msg!("Redisson read/write")),
    ("redisson-multi", msg!("Redisson multi-lock")),
    ("redisson-fenced", msg!("Redisson fenced lock")),
    ("redisson-spin", msg!("Redisson spin lock")),
    ("redisson-red-lock", msg!("RedissonRedLock")),
    ("delex", msg!("DELEX release")),
    ("delifeq", msg!("DELIFEQ release")),
    ("distlock", msg!("corrected DistLock")),
    ("distlock-naive", msg!("naive DistLock")),
    ("redis-py-no-ttl", msg!("redis-py without TTL")),
    ("python-redis-lock", msg!("python-redis-lock")),
    ("python-redis-lock-auto", msg!("renewed python-redis-lock")),
    ("bsm-redislock", msg!("bsm/redislock")),
    ("shedlock-keep-alive", msg!("ShedLock KeepAlive")),
    ("shedlock-jdbc", msg!("ShedLock usingDbTime")),
    ("shedlock-app-clock", msg!("ShedLock JDBC")),
    ("redlock-py", msg!("redlock-py")),
    ("redlock-net", msg!("RedLock.net")),
    ("medallion", msg!("DistributedLock")),
    ("advisory-xact", msg!("transaction advisory lock")),
    ("for-update-range", msg!("FOR UPDATE on a range")),
    ("lock-row", msg!("lock row")),
    ("lease-row", msg!("lease row")),
];

/// Returns the name of the lock with this id, such as "v4 Lua release". A user's own lock goes by its id.
pub fn display_name(id: &str) -> Text {
    NAMES.iter().find(|(known, _)| *known == id).map_or_else(|| Text::same(id), |(_, name)| name.text())
}

/// Returns the lock's place in the series of Redis locks that improve on each other, such as `v4`.
pub fn version(name: &str) -> Option<&'static str> {
    let mut aliases = lookup(name).filter(|lock| *lock.name == *name)?.aliases.iter().copied();
    aliases.find(|alias| alias.strip_prefix('v').is_some_and(|number| number.parse::<u8>().is_ok()))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn each_built_in_lock_has_a_name_of_its_own() {
        let ids = BTreeSet::from_iter(crate::all_specs().iter().map(|lock| &*lock.name));
        assert_eq!(BTreeSet::from_iter(NAMES.iter().map(|(id, _)| *id)), ids);
        assert_eq!(BTreeSet::from_iter(ids.iter().map(|id| display_name(id))).len(), ids.len());
    }
}
