//! The questionnaire for `locklab advise`.

use std::str::FromStr;

use locklab_checker::UnknownName;
use locklab_i18n::{Text, tr};
use locklab_locks::ServerRequirement;

use crate::Timing;

/// A user's use case and infrastructure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Situation {
    /// The kind of operation to protect.
    pub task: Task,
    /// The cost of a duplicate execution.
    pub impact: Impact,
    /// The checks that the resource supports.
    pub check: Check,
    /// The TTL and the maximum duration of the work.
    pub timing: Timing,
    /// The available servers.
    pub servers: Vec<Server>,
}

/// Defines the enum of a question's options. `$noun` names the question in the error for an unknown option.
macro_rules! question {
    (
        $(#[$doc:meta])* $name:ident, $noun:literal, $prompt:expr;
        $($(#[$option:meta])* $variant:ident = $keyword:literal, $title:expr;)+
    ) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum $name {
            $($(#[$option])* $variant,)+
        }

        impl $name {
            /// All options.
            pub const ALL: &[$name] = &[$($name::$variant),+];

            /// Returns the question to ask the user.
            pub fn prompt() -> Text {
                $prompt
            }

            /// Returns the name used on the command line.
            pub const fn name(self) -> &'static str {
                match self {
                    $($name::$variant => $keyword,)+
                }
            }

            /// Returns the option's description.
            pub fn title(self) -> Text {
                match self {
                    $($name::$variant => $title,)+
                }
            }
        }

        impl FromStr for $name {
            type Err = UnknownName;

            fn from_str(name: &str) -> Result<$name, UnknownName> {
                let found = $name::ALL.iter().copied().find(|answer| answer.name() == name);
                found.ok_or_else(|| UnknownName::new($noun, name, $name::ALL.iter().map(|answer| answer.name())))
            }
        }
    };
}

question! {
    /// The kind of operation to protect.
    Task, "task", tr!("What kind of operation do you need to protect?");
    /// A read-modify-write.
    Update = "update", tr!("a read-modify-write of one value");
    /// An operation that must not be repeated.
    Once = "once", tr!("an operation that must happen only once, such as an order or a payment");
    /// An increment or decrement.
    Counter = "counter", tr!("a change to a counter, such as stock or a balance");
    /// An update of several resources.
    MultiResource = "multi-resource", tr!("an update of several resources together");
    /// A singleton scheduled job.
    Job = "job", tr!("a scheduled job that must run on only one machine");
}

question! {
    /// The cost of a duplicate execution, from least to most severe. Kleppmann's "How to do distributed locking" makes
    /// the same distinction between locks for efficiency and locks for correctness.
    Impact, "cost of a double execution", tr!("What happens if the operation runs twice?");
    /// Wasted work.
    WastedWork = "wasted-work", tr!("some wasted work: the lock is for efficiency");
    /// Corrupted data.
    DataCorruption = "data-corruption", tr!("corrupted data: the lock is for correctness");
    /// Financial loss, which calls for strong consistency.
    FinancialLoss = "financial-loss", tr!("financial loss: it must never happen, even if servers fail");
}

question! {
    /// The checks that the resource can enforce. Each option includes the ones before it.
    Check, "check at the resource", tr!("Which checks can the resource enforce?");
    /// No checks.
    None = "none", tr!("none, as with a third-party API or a plain file");
    /// Conditional writes and unique keys.
    ConditionalWrite = "conditional-write", tr!("conditional writes, versions and unique keys, as in a database");
    /// Fencing tokens as well.
    FencingToken = "fencing-token", tr!("all of those, and fencing tokens issued by the lock");
}

question! {
    /// An available kind of server.
    Server, "server", tr!("Which servers are available?");
    /// One Redis, with or without replicas.
    Redis = "redis", tr!("Redis, standalone or with replicas");
    /// Independent Redis nodes.
    Redlock = "redlock", tr!("independent Redis nodes, for Redlock");
    /// ZooKeeper.
    ZooKeeper = "zookeeper", tr!("ZooKeeper");
    /// etcd.
    Etcd = "etcd", tr!("etcd");
    /// Kubernetes.
    Kubernetes = "kubernetes", tr!("Kubernetes");
    /// A relational database.
    Database = "database", tr!("a relational database");
}

impl Server {
    /// Returns whether this server meets a lock's requirement.
    pub(super) fn satisfies(self, requirement: ServerRequirement) -> bool {
        let required = match requirement {
            ServerRequirement::Redis => Server::Redis,
            ServerRequirement::IndependentRedis { .. } => Server::Redlock,
            ServerRequirement::ZooKeeper => Server::ZooKeeper,
            ServerRequirement::Etcd => Server::Etcd,
            ServerRequirement::Kubernetes => Server::Kubernetes,
            ServerRequirement::Database => Server::Database,
        };
        self == required
    }
}
