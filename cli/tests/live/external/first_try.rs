//! What a newcomer's machine, account and server may lack.

use locklab_live_driver::testing::TestRedis;

use super::network::{BUYERS, assert_says, run};
use super::{call, url};
use crate::support::{GC_PAUSE, locklab, locklab_with};

#[test]
fn without_postgresql_its_data_is_simulated() {
    let (server, scenario) = (TestRedis::start(), BUYERS.replace("'redis'", "'postgresql'"));
    let missing = [("LOCKLAB_POSTGRESQL", "/no/such/folder")];
    let output = locklab_with(&["run", "-", "--redis", &url(server.port())], &missing, scenario.as_bytes());
    assert_says(&output, &["No damage", "library and data in PostgreSQL. PostgreSQL is not installed."]);
}

#[test]
fn the_missing_acl_rules_are_named_before_any_write_and_are_enough() {
    let (server, scenario) = (TestRedis::start(), BUYERS.replace("token-lua", "redisson"));
    call::<()>(server.port(), "ACL SETUSER app on nopass ~* resetchannels +@all -hincrby -rpush -scan");
    let url = url(server.port()).replace("://", "://app:any@");
    let error = run(&scenario, &url, &[], 3).stderr;
    let advice = "ACL SETUSER app &locklab:* +hincrby +rpush";
    assert!(error.contains(advice), "{error}");
    assert!(call::<String>(server.port(), "INFO persistence").contains("rdb_changes_since_last_save:0"));
    call::<()>(server.port(), advice);
    run(&scenario, &url, &[], 0);

    call::<()>(server.port(), "ACL SETUSER app resetkeys resetchannels -@all");
    let error = run(&scenario, &url, &[], 3).stderr;
    call::<()>(server.port(), error.split('`').find(|quoted| quoted.starts_with("ACL SETUSER")).expect(&error));
    run(&scenario, &url, &[], 0);
}

#[test]
fn an_idle_timeout_during_a_pause_is_a_reset_connection() {
    let server = TestRedis::with_args(&["--timeout", "1"]);
    let pause = "[[fault]]\npause = 'w'\nat = 'w.read'\nfor = '4s'";
    let scenario = BUYERS.replace("count = 2", "") + pause;
    assert_says(&run(&scenario, &url(server.port()), &["--format", "history"], 0), &["\"reset\""]);
}

#[test]
fn junit_has_an_error_for_each_scenario_that_could_not_run() {
    let output = locklab(&["run", GC_PAUSE, "redisson/try-lock", "--redis", &url(1), "--format", "junit"]);
    let errors = output.stdout.matches("<error message=\"cannot reach the server").count();
    assert_eq!((output.code, errors), (Some(3), 2), "{}", output.stdout);
}

#[test]
fn redisson_runs_although_the_file_has_replicas() {
    let server = TestRedis::start();
    let scenario = BUYERS.replace("token-lua", "redisson") + "[servers]\nredis = 'sentinel'";
    assert_says(&run(&scenario, &url(server.port()), &[], 0), &["neither replication nor failover"]);
}
