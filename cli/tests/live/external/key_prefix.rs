//! `--key-prefix` lets a user run who may only touch the keys and channels of a team.

use locklab_live_driver::testing::TestRedis;

use super::{SECRET, assert_cleans_up_after_sigkill, assert_matches_simulation, assert_rejected, call, url};
use crate::support::{GC_PAUSE, locklab};

/// Starts a server on which the team has a key of its own, and returns it with the team's URL.
fn team_server() -> (TestRedis, String) {
    let server = TestRedis::start();
    let rules = "~team:* resetchannels &team:* +@all -@admin -@dangerous";
    call::<()>(server.port(), &format!("ACL SETUSER team on >{SECRET} {rules}"));
    call::<()>(server.port(), "SET team:lock 7");
    let url = url(server.port()).replace("://", &format!("://team:{SECRET}@"));
    (server, url)
}

#[test]
fn a_restricted_user_runs_locks_and_data_and_leaves_nothing() {
    let (server, url) = team_server();
    let (options, ports) = (["--redis", &url, "--key-prefix", "team:"], [server.port()]);
    let run = [GC_PAUSE, "--lock", "token-lua,fenced,redisson", "--set", "stored_in=redis"];
    assert_matches_simulation(&run, &[&options[..], &["--time-scale", "5"]].concat(), &[], &ports);
    assert!(call::<String>(server.port(), "INFO commandstats").contains("cmdstat_subscribe:"));
    assert_cleans_up_after_sigkill(&options, &ports);
    assert_eq!(call::<i64>(server.port(), "GET team:lock"), 7);
}

#[test]
fn the_report_keeps_the_prefix_and_does_not_guess_the_topology() {
    let (_server, url) = team_server();
    let report =
        locklab(&["run", GC_PAUSE, "--redis", &url, "--key-prefix", "team:", "--time-scale", "5", "-v"]).unwrapped();
    assert!(report.contains(" --key-prefix team:") && report.contains("of unknown topology"), "{report}");
}

#[test]
fn a_missing_or_unsafe_prefix_is_answered_with_the_option() {
    let (_server, url) = team_server();
    assert_rejected(&["--redis", &url], 3, "NOPERM", "--key-prefix");
    for prefix in ["", "team:*", "{team}:", "team:'", "team:\\", "team: "] {
        assert_rejected(&["--redis", &url, "--key-prefix", prefix], 2, "must consist of", "--key-prefix team:");
    }
}
