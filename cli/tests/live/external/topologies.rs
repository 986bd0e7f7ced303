//! Every kind of external Redis deployment gives the simulator's verdicts.

use locklab_live_driver::testing::{TestCluster, TestRedis, TestSentinel};

use super::doctor::assert_risks;
use super::safeguards::assert_own_key_names_work;
use super::{
    SECRET, assert_cleans_up_after_sigkill, assert_gc_pause_matches, assert_matches_simulation, assert_rejected, call,
    try_call, url, wait_until,
};
use crate::data::DEPOSITS;
use crate::support::{GC_PAUSE, locklab, locklab_with};

#[test]
fn unix_socket_works_with_a_restricted_acl_user() {
    let dir = tempfile::tempdir().unwrap();
    let socket = dir.path().join("redis.sock").display().to_string();
    let server = TestRedis::with_args(&["--unixsocket", &socket]);
    call::<()>(server.port(), &format!("ACL SETUSER app on >{SECRET} ~locklab:* &locklab:* +@all -@dangerous"));
    let url = format!("unix://{socket}?user=app");
    assert_gc_pause_matches(&["--redis", &url], &[("REDISCLI_AUTH", SECRET)], &[server.port()]);
    assert_cleans_up_after_sigkill(&["--redis", &format!("{url}&pass={SECRET}")], &[server.port()]);
}

#[test]
fn redlock_uses_five_servers() {
    let servers = [(); 5].map(|()| TestRedis::start());
    let ports = servers.each_ref().map(TestRedis::port);
    let urls = ports.map(url);
    let options: Vec<&str> = urls.iter().flat_map(|url| ["--redis", url]).collect();
    // The default timeout per node is too short for a busy machine.
    let run = [GC_PAUSE, "--lock", "redlock", "--set", "lock.timeout=2s"];
    assert_matches_simulation(&run, &[&options[..], &["--time-scale", "2"]].concat(), &[], &ports);
    for port in ports {
        let expired: Option<u32> = call::<redis::InfoDict>(port, "INFO stats").get("expired_keys");
        assert!(expired >= Some(1), "A's lease expired on every server");
    }
}

#[test]
fn a_run_says_if_the_deployment_is_not_the_scenario_s() {
    let (standalone, sentinel) = (TestRedis::start(), TestSentinel::start());
    let warning = |servers: &str, port| {
        let setting = format!("servers.redis={servers}");
        let options = ["--set", &setting, "--set", "A.work=100ms", "--redis", &url(port), "--format", "json"];
        let output = locklab(&[&["run", "basics/uncontended", "--lock", "token-lua"][..], &options].concat());
        let report: serde_json::Value = serde_json::from_str(&output.stdout).expect("valid JSON");
        assert!(report["runs"][0]["verdict"].is_string(), "{}", output.stdout);
        report["runs"][0]["other_deployment"]["en"].as_str().unwrap_or_default().to_owned()
    };
    assert!(warning("sentinel", standalone.port()).contains("a Sentinel deployment, but --redis is a standalone"));
    assert!(warning("single", sentinel.port()).contains("a standalone server, but --redis is a Sentinel"));
    assert_eq!([warning("single", standalone.port()), warning("sentinel", sentinel.port())], ["", ""]);
}

#[test]
fn sentinel_leads_to_its_master() {
    let sentinel = TestSentinel::start();
    let (address, ports) = (url(sentinel.port()), sentinel.data_ports());
    let (restart, pause) = ("redlock/restart-without-persistence", "expiry/gc-pause");
    assert_risks(sentinel.port(), &["sentinel/lock-lost", "sentinel/split-brain", restart, pause]);
    assert_risks(ports[1], &["sentinel/stale-read", "failover/before-replication", restart, pause]);
    assert_cleans_up_after_sigkill(&["--redis", &address], &ports[..1]);
    assert_rejected(&["--redis", &address, "--redis", &url(ports[0])], 2, "the same server", "independent");
    assert_rejected(&["--redis", &address, "--sentinel-master", "typo"], 2, "unknown master name", "mymaster");
    assert_rejected(&["--redis", &url(ports[0]), "--sentinel-master", "mymaster"], 2, "not a Sentinel", "26379");

    call::<()>(sentinel.port(), "SENTINEL MONITOR dead 127.0.0.1 1 2");
    assert_rejected(&["--redis", &address], 2, "several masters", "--sentinel-master");
    assert_rejected(&["--redis", &address, "--sentinel-master", "dead"], 3, "connection refused", "failover");

    // Only the master knows this user.
    call::<()>(ports[0], &format!("ACL SETUSER app on >{SECRET} ~* +@all"));
    let login = address.replace("://", &format!("://app:{SECRET}@"));
    let options = ["--redis", &login, "--sentinel-master", "mymaster"];
    assert_gc_pause_matches(&options, &[], &ports[..1]);

    call::<()>(sentinel.port(), "ACL SETUSER default resetpass >other");
    assert_rejected(&options, 3, "WRONGPASS", "LOCKLAB_SENTINEL_AUTH");
    let output = locklab_with(&[&["doctor"][..], &options].concat(), &[("LOCKLAB_SENTINEL_AUTH", "other")], b"");
    assert_eq!(output.code, Some(0), "{}", output.stderr);
}

#[test]
fn cluster_works_from_any_node() {
    let cluster = TestCluster::start();
    let ports = cluster.ports();
    let urls: Vec<String> = ports.iter().copied().map(url).collect();
    assert_gc_pause_matches(&["--redis", &urls[0]], &[], &ports);
    assert_matches_simulation(&[DEPOSITS], &["--redis", &urls[0], "--time-scale", "5"], &[], &ports);
    assert_own_key_names_work(&urls[1], &ports);
    for (scenario, crosses_slots) in [("cluster/cross-slot", true), ("cluster/hash-tag", false)] {
        let output = locklab(&["run", scenario, "--redis", &urls[2], "--time-scale", "5", "--format", "history"]);
        assert_eq!(
            (output.code, output.stdout.contains("CROSSSLOT Keys")),
            (Some(0), crosses_slots),
            "{}",
            output.stderr
        );
    }
    assert_cleans_up_after_sigkill(&["--redis", &urls[2]], &ports);
    assert_rejected(&["--redis", &urls[0], "--redis", &urls[1]], 2, "the same server", "one --redis is enough");
    let risks = [
        "redlock/restart-without-persistence",
        "cluster/cross-slot",
        "pitfalls/single-instance-down",
        "expiry/gc-pause",
    ];
    assert_risks(ports[0], &risks);

    call::<()>(ports[0], "CONFIG SET cluster-require-full-coverage yes");
    call::<()>(ports[0], "CLUSTER DELSLOTS 0");
    let is_down = || try_call::<()>(ports[0], "GET lock").is_err_and(|error| error.code() == Some("CLUSTERDOWN"));
    wait_until("the cluster is down", is_down);
    assert_rejected(&["--redis", &urls[0]], 3, "the cluster is down", "--cluster check");
}
