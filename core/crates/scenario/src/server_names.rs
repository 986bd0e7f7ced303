//! Decides which servers a scenario can name in its faults, triggers, clocks and links.
//!
//! A name is stored as the server's position, and `redis`, `etcd` and `database` all have position 0. So a name must
//! not be accepted unless the run has that server: with a Redis lock, `slow = "database"` would slow down Redis.

use std::sync::Arc;

use locklab_history::wire::NodeId;
use locklab_locks::LockSpec;

use crate::Topology;

/// Server names, each with its id.
pub(crate) type ServerNames = Vec<(Arc<str>, NodeId)>;

/// Returns the servers that can be named: the `stated` ones of `[servers]`, or else those that the scenario's `own`
/// lock requires.
pub(crate) fn available(stated: Option<&Topology>, own: Option<&LockSpec>) -> ServerNames {
    if let Some(topology) = stated {
        return numbered(topology);
    }
    // An invalid lock has been reported, and errors about its servers would only distract.
    let Some(own) = own else { return reserved(None) };
    numbered(&Topology::default_for(own))
}

/// Returns the servers of the built-in locks that are `selected` to run, if they all require the same.
pub(crate) fn required_by(selected: &[&str]) -> Option<Topology> {
    let mut required = selected.iter().map(|name| locklab_locks::lookup(name).map(Topology::default_for));
    let first = required.next()??;
    required.all(|other| other.as_ref() == Some(&first)).then_some(first)
}

/// Returns the names that no client can have. Without `stated` servers, these are the servers of any lock.
pub(crate) fn reserved(stated: Option<&Topology>) -> ServerNames {
    const DEFAULTS: [Topology; 6] = [
        Topology::Single,
        Topology::Independent { nodes: 5 },
        Topology::ZooKeeper,
        Topology::Etcd,
        Topology::Kubernetes,
        Topology::Database,
    ];
    match stated {
        Some(topology) => numbered(topology),
        None => DEFAULTS.iter().flat_map(numbered).collect(),
    }
}

fn numbered(topology: &Topology) -> ServerNames {
    topology.names().into_iter().zip((0..).map(NodeId)).collect()
}

#[cfg(test)]
mod tests {
    use crate::Scenario;

    const LOCKS_AND_SERVERS: [(&str, &str); 6] = [
        ("token-lua", "redis"),
        ("redlock", "node-1"),
        ("zookeeper", "zookeeper"),
        ("etcd", "etcd"),
        ("advisory-lock", "database"),
        ("none", "redis"),
    ];

    const USES: [&str; 8] = [
        "fault = [{ slow = 'SERVER', by = '1s', at = '1s' }]",
        "fault = [{ crash = 'SERVER', at = '1s' }]",
        "fault = [{ partition = 'A', from = 'SERVER', at = '1s' }]",
        "fault = [{ reset = 'A', on = 'SERVER', at = '1s' }]",
        "fault = [{ clock = 'SERVER', step = '+1s', at = '1s' }]",
        "fault = [{ crash = 'A', at = 'SERVER.executed SET' }]",
        "clocks = { SERVER = '+1s' }",
        "network.link = [{ between = ['A', 'SERVER'], latency = '1s' }]",
    ];

    #[test]
    fn only_a_server_of_the_run_can_be_named() {
        for (lock, own_server) in LOCKS_AND_SERVERS {
            for (_, server) in LOCKS_AND_SERVERS {
                for line in USES.map(|line| line.replace("SERVER", server)) {
                    let text =
                        format!("title = 't'\nlock.kind = '{lock}'\nclient = [{{ name = 'A', work = '2s' }}]\n{line}");
                    let errors = Scenario::parse("test", &text).err();
                    assert_eq!(errors.is_none(), server == own_server, "{text}\n{errors:?}");
                }
            }
        }
    }
}
