//! Real Sentinels and clusters. They choose the time of a failover, so these runs are compared in outline.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};
use std::thread;

use locklab_core::check::{Property, check};
use locklab_core::history::{ClientEvent, EventKind, FaultEvent, History};
use locklab_core::scenario::{Scenario, library};

use crate::support::locklab;

/// The errors that a request gets only if it arrives just as a server changes its role.
const TRANSIENT: [&str; 5] = ["CLUSTERDOWN", "LOADING", "MASTERDOWN", "READONLY", "TRYAGAIN"];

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
            scope.spawn(move || assert_eq!(compare(&[name], &["--server-binary", binary]).code, Some(0), "{name}"));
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
    for event in history.events {
        match event.kind {
            EventKind::Fault(FaultEvent::Promoted { .. }) => outline.role_changes.push("promoted"),
            EventKind::Fault(FaultEvent::Demoted { .. }) => outline.role_changes.push("demoted"),
            EventKind::Client { client, event: event @ (ClientEvent::Entered { .. } | ClientEvent::Left { .. }) } => {
                outline.critical_sections.push(format!("{client:?} {event:?}"));
            }
            EventKind::Received { reply, .. } => {
                outline.errors.extend(reply.error_code().filter(|code| !TRANSIENT.contains(code)).map(String::from));
            }
            _ => {}
        }
    }
    outline
}

/// Real elections are randomized, and a split vote delays a failover by seconds. A run that differs is repeated once.
fn compare(arguments: &[&str], live_options: &[&str]) -> Outline {
    let (simulated, run_live) = (outline(arguments), || outline(&[arguments, live_options].concat()));
    let live = Some(run_live()).filter(|live| *live == simulated).unwrap_or_else(run_live);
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
