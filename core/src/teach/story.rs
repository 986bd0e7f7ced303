//! The main story: a short path through the lessons, from `SETNX` to fencing tokens.

use std::sync::LazyLock;

use crate::check::Property;
use crate::i18n::Text;
use crate::tr;

/// A run in which a lock fails.
#[derive(Debug, PartialEq, Eq)]
pub struct Stop {
    /// The short name, such as `v3`.
    pub name: Text,
    /// What this version of the lock adds. Empty if the name says it.
    pub idea: Text,
    /// The file stem of the lesson that discusses the run.
    pub lesson: &'static str,
    /// The name of a built-in scenario.
    pub scenario: &'static str,
    /// The lock that fails.
    pub lock: &'static str,
    /// The property that the stop is about. It holds with the fix.
    pub violates: Property,
    /// A title for the failing run, if the scenario's title describes the fix.
    pub title: Option<Text>,
    /// What goes wrong.
    pub problem: Text,
    /// The remedy, or `None` if no lock has one.
    pub fix: Option<Fix>,
}

/// Another lock for the same scenario and faults.
#[derive(Debug, PartialEq, Eq)]
pub struct Fix {
    /// The lock.
    pub lock: &'static str,
    /// The label of the button that applies the fix.
    pub action: Text,
    /// What the fix achieves, and what it does not.
    pub result: Text,
}

/// The stops in order. Each has its own scenario.
pub static STORY: LazyLock<[Stop; 9]> = LazyLock::new(|| {
    [
        Stop {
            name: Text::same("v1"),
            idea: Text::same("SETNX"),
            lesson: "01-setnx",
            scenario: "crash/holder-crash",
            lock: "setnx-del",
            violates: Property::NoDeadlock,
            title: None,
            problem: tr!("A crashes before DEL. Its key has no TTL, so B waits forever."),
            fix: Some(Fix {
                lock: "setnx-expire",
                action: tr!("Fix: add a TTL"),
                result: tr!("Same crash, but the key now expires and B acquires the lock."),
            }),
        },
        Stop {
            name: Text::same("v2"),
            idea: Text::same("EXPIRE"),
            lesson: "02-setnx-and-expire",
            scenario: "crash/between-setnx-and-expire",
            lock: "setnx-expire",
            violates: Property::NoDeadlock,
            title: None,
            problem: tr!("A crashes after SETNX and before EXPIRE, so the key never gets its TTL."),
            fix: Some(Fix {
                lock: "set-nx-ex",
                action: tr!("Fix: one atomic SET"),
                result: tr!("Same crash, but SET NX EX creates the key and its TTL in one command."),
            }),
        },
        Stop {
            name: Text::same("v3"),
            idea: Text::same("SET NX"),
            lesson: "03-foreign-release",
            scenario: "release/deletes-next-holder",
            lock: "set-nx-ex",
            violates: Property::NoForeignRelease,
            title: None,
            problem: tr!("A outlasts its lease. Its DEL does not check the owner, so it deletes B's lock \
                 and lets C in."),
            fix: Some(Fix {
                lock: "token-lua",
                action: tr!("Fix: check the owner"),
                result: tr!("A no longer deletes B's lock. It still outlasts its lease, which is the next problem."),
            }),
        },
        Stop {
            name: Text::same("v4"),
            idea: tr!("owner"),
            lesson: "07-the-watchdog",
            scenario: "renewal/long-work",
            lock: "token-lua",
            violates: Property::MutualExclusion,
            title: Some(tr!("Work outlasts the lease")),
            problem: tr!("The release is safe now, but 35 s of work outlasts a 10 s lease, and B enters \
                 while A is working."),
            fix: Some(Fix {
                lock: "watchdog",
                action: tr!("Fix: renew the lease"),
                result: tr!("Same work, but a watchdog renews the lease, and B waits until A finishes."),
            }),
        },
        Stop {
            name: Text::same("v5"),
            idea: tr!("watchdog"),
            lesson: "08-watchdog-limits",
            scenario: "renewal/partition",
            lock: "watchdog",
            violates: Property::NoStaleWrite,
            title: None,
            problem: tr!("A cannot reach Redis to renew, but it can still write. No lock can stop that \
                 write; only the resource can."),
            fix: Some(Fix {
                lock: "fenced",
                action: tr!("Add fencing"),
                result: tr!("Same partition, and A and B still overlap. But the resource rejects A's stale write."),
            }),
        },
        Stop {
            name: tr!("GC pause"),
            idea: Text::default(),
            lesson: "05-a-lease-is-not-a-mutex",
            scenario: "expiry/gc-pause",
            lock: "token-lua",
            violates: Property::NoStaleWrite,
            title: None,
            problem: tr!("A is paused for 15 s during a 10 s lease, then overwrites B's update. No lock \
                 that expires can prevent this."),
            fix: Some(Fix {
                lock: "fenced",
                action: tr!("Add fencing"),
                result: tr!("Same pause, and A and B still overlap. But the resource rejects A's stale write."),
            }),
        },
        Stop {
            name: tr!("Failover"),
            idea: Text::default(),
            lesson: "11-failover",
            scenario: "failover/before-replication",
            lock: "token-lua",
            violates: Property::MutualExclusion,
            title: None,
            problem: tr!(
                "The master crashes before it replicates A's key, so the new master grants the lock to B too. No lock \
                 on one master is immune, and WAIT only lowers the risk. Redlock does without replicas."
            ),
            fix: None,
        },
        Stop {
            name: Text::same("Redlock"),
            idea: Text::default(),
            lesson: "14-redlock-clocks",
            scenario: "redlock/clock-jump-on-one-node",
            lock: "redlock",
            violates: Property::MutualExclusion,
            title: None,
            problem: tr!("A holds 3 of 5 nodes. One node's clock jumps, its key expires early, and B also \
                 gets 3 of 5. No lock that trusts these clocks can rule this out; the resource needs its own check."),
            fix: None,
        },
        Stop {
            name: tr!("Fencing"),
            idea: Text::default(),
            lesson: "09-fencing",
            scenario: "fencing/stale-token-rejected",
            lock: "token-lua",
            violates: Property::NoStaleWrite,
            title: Some(tr!("The resource accepts a stale write")),
            problem: tr!("Any lease can end too early, and the resource cannot tell that A's write is stale."),
            fix: Some(Fix {
                lock: "fenced",
                action: tr!("Fix: fencing tokens"),
                result: tr!("The resource has seen B's token 34, so it rejects A's 33. The lock fails, but \
                 the data stays correct."),
            }),
        },
    ]
});
