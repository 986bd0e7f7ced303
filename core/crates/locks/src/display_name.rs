//! What reports call a lock.

use crate::lookup;

/// The products whose names are those of built-in locks.
const PROPER_NAMES: [&str; 5] = ["Redisson", "Redlock", "ZooKeeper", "Kubernetes", "ShedLock"];

/// Returns what the README calls the lock with this canonical name: "v4 (token-lua)", "Redisson" or "etcd".
pub fn display_name(name: &str) -> String {
    match version(name) {
        Some(version) => format!("{version} ({name})"),
        None => PROPER_NAMES.into_iter().find(|proper| proper.eq_ignore_ascii_case(name)).unwrap_or(name).to_owned(),
    }
}

/// Returns the lock's place in the series of Redis locks that improve on each other, such as `v4`.
pub fn version(name: &str) -> Option<&'static str> {
    let mut aliases = lookup(name).filter(|lock| *lock.name == *name)?.aliases.iter().copied();
    aliases.find(|alias| alias.strip_prefix('v').is_some_and(|number| number.parse::<u8>().is_ok()))
}
