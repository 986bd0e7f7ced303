//! Enum dispatch over all lock clients.

use std::hash::Hasher;
use std::sync::Arc;

use super::{
    Capability, Etcd, Input, Interpreter, Kubernetes, LockClient, MultiLock, Output, Redisson, Redlock, ZooKeeper,
};
use crate::time::LocalTime;

macro_rules! clients {
    ($($(#[$doc:meta])* $name:ident($client:ty),)+) => {
        /// A client of any lock.
        #[derive(Clone, Debug, PartialEq, Eq, Hash)]
        pub enum Client {
            $($(#[$doc])* $name($client),)+
        }

        impl Client {
            /// Returns this client's state after a crash and restart. Unique owner tokens are never reused.
            pub fn restarted(&self) -> Client {
                match self {
                    $(Client::$name(client) => Client::$name(client.restarted()),)+
                }
            }

            /// Hashes the state that determines the client's future behavior.
            ///
            /// Times are relative to `now` and request IDs are relative to the latest request, so that the search
            /// recognizes the same state at a different time. Implementations destructure their state exhaustively: an
            /// omitted field would merge distinct states and could hide a violation.
            pub fn hash_state(&self, now: LocalTime, hasher: &mut impl Hasher) {
                match self {
                    $(Client::$name(client) => client.hash_state(now, hasher),)+
                }
            }

            /// Returns the request counter. Subtracting a request's ID from it gives the request's age.
            pub fn requests_sent(&self) -> u32 {
                match self {
                    $(Client::$name(client) => client.requests_sent(),)+
                }
            }
        }

        impl LockClient for Client {
            fn handle(&mut self, now: LocalTime, input: Input) {
                match self {
                    $(Client::$name(client) => client.handle(now, input),)+
                }
            }

            fn poll(&mut self) -> Output {
                match self {
                    $(Client::$name(client) => client.poll(),)+
                }
            }

            fn owner_token(&self) -> Option<Arc<str>> {
                match self {
                    $(Client::$name(client) => client.owner_token(),)+
                }
            }

            fn supports(&self, capability: Capability) -> bool {
                match self {
                    $(Client::$name(client) => client.supports(capability),)+
                }
            }
        }
    };
}

impl Client {
    /// Returns the names of the common [`Params`](super::Params) that have no effect on this client.
    pub fn ignored_params(&self) -> &'static [&'static str] {
        match self {
            Client::Interpreted(_) | Client::Redlock(_) => &[],
            Client::Redisson(_) | Client::Multi(_) => &["backoff", "jitter", "token"],
            Client::ZooKeeper(_) | Client::Etcd(_) => &["backoff", "jitter"],
            Client::Kubernetes(_) => &["backoff"],
        }
    }

    /// Returns whether the client or its commands may depend on the absolute wall-clock time, rather than only on
    /// elapsed time. Errs on the side of `true`.
    pub fn depends_on_wall_clock(&self) -> bool {
        match self {
            Client::Interpreted(client) => client.depends_on_wall_clock(),
            Client::Redlock(client) => client.depends_on_wall_clock(),
            Client::Redisson(_) | Client::Multi(_) | Client::ZooKeeper(_) | Client::Etcd(_) | Client::Kubernetes(_) => {
                true
            }
        }
    }
}

clients! {
    /// An interpreted lock definition.
    Interpreted(Interpreter),
    /// Redlock over independent Redis nodes.
    Redlock(Redlock),
    /// One of Redisson's locks.
    Redisson(Redisson),
    /// A Redisson multi-lock.
    Multi(MultiLock),
    /// Sequential znodes on ZooKeeper.
    ZooKeeper(ZooKeeper),
    /// A queue of keys on etcd.
    Etcd(Etcd),
    /// Leader election on a Kubernetes Lease.
    Kubernetes(Kubernetes),
}
