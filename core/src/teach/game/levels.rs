//! The game's levels, from plain SETNX to fencing tokens.

use locklab_checker::Property;
use locklab_history::time::Span;
use locklab_i18n::msg;

use super::{Level, Servers};

/// The levels in playing order. The last one has no solution, which the player has to discover.
pub const LEVELS: &[Level] = &[
    Level {
        name: "setnx",
        title: msg!("SETNX without expiry"),
        description: msg!("The client runs SETNX, works, then runs DEL. Cause a deadlock."),
        lock: "setnx-del",
        servers: Servers::Single,
        work: [Span::from_secs(3), Span::from_secs(2)],
        budget: "crash=1",
        goal: Property::NoDeadlock,
    },
    Level {
        name: "two-commands",
        title: msg!("SETNX, then EXPIRE"),
        description: msg!("The key now gets a TTL. Cause a deadlock anyway."),
        lock: "setnx-expire",
        servers: Servers::Single,
        work: [Span::from_secs(3), Span::from_secs(2)],
        budget: "crash=1",
        goal: Property::NoDeadlock,
    },
    Level {
        name: "plain-del",
        title: msg!("A plain DEL"),
        description: msg!("The TTL is 10 s and A works for 3 s. Make A release B's lock."),
        lock: "set-nx-ex",
        servers: Servers::Single,
        work: [Span::from_secs(3), Span::from_secs(8)],
        budget: "pause=1",
        goal: Property::NoForeignRelease,
    },
    Level {
        name: "get-then-del",
        title: msg!("GET, then DEL"),
        description: msg!("A checks that it owns the lock before deleting it. Make it release B's lock anyway."),
        lock: "get-then-del",
        servers: Servers::Single,
        work: [Span::from_secs(3), Span::from_secs(8)],
        budget: "pause=1",
        goal: Property::NoForeignRelease,
    },
    Level {
        name: "token",
        title: msg!("The perfect unlock script"),
        description: msg!(
            "An atomic Lua script deletes the key only if the owner token matches. Make the resource accept a stale write."
        ),
        lock: "token-lua",
        servers: Servers::Single,
        work: [Span::from_secs(3), Span::from_secs(2)],
        budget: "pause=1",
        goal: Property::NoStaleWrite,
    },
    Level {
        name: "watchdog",
        title: msg!("The watchdog"),
        description: msg!("A watchdog renews the lease while A works. Make the resource accept a stale write."),
        lock: "watchdog",
        servers: Servers::Single,
        work: [Span::from_secs(3), Span::from_secs(2)],
        budget: "pause=1",
        goal: Property::NoStaleWrite,
    },
    Level {
        name: "watchdog-partition",
        title: msg!("No pauses allowed"),
        description: msg!("The same watchdog, but your only fault is a network partition."),
        lock: "watchdog",
        servers: Servers::Single,
        work: [Span::from_secs(12), Span::from_secs(2)],
        budget: "partition=1",
        goal: Property::NoStaleWrite,
    },
    Level {
        name: "wait",
        title: msg!("Waiting for a replica"),
        description: msg!("A waits until one of two replicas has the key. One of them is slow."),
        lock: "wait-replicas",
        servers: Servers::Replicated(&[Span::from_millis(50), Span::from_secs(5)]),
        work: [Span::from_secs(5), Span::from_secs(2)],
        budget: "failover=1",
        goal: Property::NoStaleWrite,
    },
    Level {
        name: "redlock",
        title: msg!("Three nodes"),
        description: msg!(
            "The client needs a majority of three independent nodes, and checks the elapsed time after the last reply."
        ),
        lock: "redlock",
        servers: Servers::Independent(3),
        work: [Span::from_secs(3), Span::from_secs(2)],
        budget: "pause=1",
        goal: Property::NoStaleWrite,
    },
    Level {
        name: "redlock-servers",
        title: msg!("Server faults only"),
        description: msg!("The same three nodes. You may restart one without its data and make one clock jump."),
        lock: "redlock",
        servers: Servers::Independent(3),
        // A works for 4 s so that it does not finish just as B retries. The cheapest solution would then reorder the
        // two events, which players cannot do.
        work: [Span::from_secs(4), Span::from_secs(2)],
        budget: "crash-data-loss=1,clock-step=1",
        goal: Property::NoStaleWrite,
    },
    Level {
        name: "counter",
        title: msg!("A replicated counter"),
        description: msg!(
            "The resource rejects any fencing token lower than the highest it has seen. The counter is in the same Redis as the lock."
        ),
        lock: "fenced",
        servers: Servers::Replicated(&[Span::from_secs(1)]),
        work: [Span::from_secs(5), Span::from_secs(2)],
        budget: "failover=1",
        goal: Property::NoStaleWrite,
    },
    Level {
        name: "fenced",
        title: msg!("Fencing tokens"),
        description: msg!(
            "Fencing tokens from a single Redis that stays up. You have one pause and one crash. If you think it cannot be done, say so."
        ),
        lock: "fenced",
        servers: Servers::Single,
        work: [Span::from_secs(3), Span::from_secs(2)],
        budget: "pause=1,crash=1",
        goal: Property::NoStaleWrite,
    },
];
