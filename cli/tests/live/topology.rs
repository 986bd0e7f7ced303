//! Real Sentinels and clusters. They choose the time of a failover, so these runs are compared in outline.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};
use std::thread;

use locklab_core::checker::{Property, check};
use locklab_core::history::{ClientEvent, EventKind, FaultEvent, History};
use locklab_core::scenario::{Scenario, library};
use locklab_core::time::{Span, Time};
use locklab_core::wire::NodeId;

use crate::support::{locklab, locks_of};

/// The longest time between a real role change and the poll at which the driver records it.
const POLL_INTERVAL: Span = Span::from_millis(100);

/// The longest time that a promoted cluster node rejects commands: twice the scenarios' node timeout.
const CLUSTER_RECOVERY: Span = Span::from_secs(2);

/// Returns whether a scenario makes Sentinel or Cluster react.
pub fn fails_over(scenario: &Scenario) -> bool {
    let topology = scenario.servers.topology.as_ref();
    topology.is_some_and(|topology| topology.replication().is_automatic()) && !scenario.faults.is_empty()
}

/// Checks that the built-in failover scenarios meet their expectations on `binary`. Returns their number.
pub fn compare_failovers(binary: &str) -> usize {
    let scenarios = library::all().iter().filter(|entry| fails_over(&Scenario::parse(entry.name, entry.text).unwrap()));
    let names: Vec<&str> = scenarios.map(|entry| entry.name).collect();
    // The runs mostly wait, but those of several binaries together would overload a small machine.
    static ONE_BINARY: Mutex<()> = Mutex::new(());
    let _guard = ONE_BINARY.lock().unwrap_or_else(PoisonError::into_inner);
    thread::scope(|scope| {
        for name in &names {
            scope.spawn(move || {
                assert_eq!(compare(&[name], &["--server-binary", binary]).code, Some(0), "{name}");
                for lock in &locks_of(&[name])[1..] {
                    let live = outline(&[name, "--lock", lock, "--server-binary", binary]);
                    assert_eq!(live.code, Some(0), "{name} with {lock}");
                }
            });
        }
    });
    names.len()
}

/// The part of a run that does not depend on the timing of a failover.
#[derive(Debug, Default, PartialEq)]
struct Outline {
    code: Option<i32>,
    violated: Vec<Property>,
    role_changes: Vec<&'static str>,
    critical_sections: Vec<String>,
    errors: BTreeSet<String>,
}

fn outline(arguments: &[&str]) -> Outline {
    let output = locklab(&[&["run", "--format", "history"], arguments].concat());
    assert!(output.code.is_some_and(|code| code < 2), "{arguments:?}: {}", output.stderr);
    let history = History::from_jsonl(&output.stdout).unwrap();
    let mut outline =
        Outline { code: output.code, violated: check(&history).violated().collect(), ..Outline::default() };
    for event in &history.events {
        match &event.kind {
            EventKind::Fault(FaultEvent::Promoted { .. }) => outline.role_changes.push("promoted"),
            EventKind::Fault(FaultEvent::Demoted { .. }) => outline.role_changes.push("demoted"),
            EventKind::Client { client, event: event @ (ClientEvent::Entered { .. } | ClientEvent::Left { .. }) } => {
                outline.critical_sections.push(format!("{client:?} {event:?}"));
            }
            EventKind::Received { node, reply, .. } => {
                let code = reply.error_code().filter(|code| !races_with_role_change(&history, code, *node, event.at));
                outline.errors.extend(code.map(String::from));
            }
            _ => {}
        }
    }
    outline
}

/// Returns whether `node` gave an error only because the request arrived, `at` that time, during its own role change.
///
/// The model changes a role in one step. A real server does so at a random time, and a request can hit two short gaps.
fn races_with_role_change(history: &History, code: &str, node: NodeId, at: Time) -> bool {
    history.events.iter().any(|change| match (code, &change.kind) {
        // The server is a replica already, but the driver still routes requests to it until its next poll.
        ("READONLY", EventKind::Fault(FaultEvent::Demoted { node: demoted, .. })) => {
            *demoted == node && (at..=at + POLL_INTERVAL).contains(&change.at)
        }
        // The server is the master already, but has yet to hear from enough other masters to consider the cluster up.
        ("CLUSTERDOWN", EventKind::Fault(FaultEvent::Promoted { node: promoted })) => {
            *promoted == node && (change.at..=change.at + CLUSTER_RECOVERY).contains(&at)
        }
        _ => false,
    })
}

fn compare(arguments: &[&str], live_options: &[&str]) -> Outline {
    let (simulated, live) = (outline(arguments), outline(&[arguments, live_options].concat()));
    assert_eq!(live, simulated, "{arguments:?} {live_options:?}");
    live
}

#[test]
fn without_sentinels_nobody_promotes_the_replica() {
    let faults = "fault=[{ crash = 'sentinels', at = '50ms' }, { crash = 'redis', at = '100ms' }]";
    let live = compare(&["sentinel/lock-lost", "--set", faults, "--set", "time_limit=4s"], &["--live"]);
    assert!(live.role_changes.is_empty());
}

#[test]
fn a_restarted_cluster_master_rejoins_as_a_replica_and_redirects() {
    let faults = "fault=[{ crash = 'master-2', at = '100ms', restart_after = '6s' }]";
    let live = compare(&["cluster/shard-failover", "--set", faults], &["--live"]);
    assert_eq!(live.role_changes, ["promoted", "demoted"]);
    assert!(live.errors.contains("MOVED"));
}

#[test]
fn cluster_replicas_serve_stale_reads() {
    let live =
        compare(&["sentinel/stale-read", "--lock", "get-then-del", "--set", "servers.redis=cluster"], &["--live"]);
    assert_eq!(live.violated, [Property::NoLeak]);
}
