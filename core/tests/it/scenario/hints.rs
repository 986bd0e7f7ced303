//! Doing what a hint says gives a valid scenario.

use locklab_core::locks;
use locklab_core::scenario::{Scenario, set};

/// Its client is not called A and its server is not called redis, as they are in most examples.
const VALID: &str = r#"title = "hints"
    servers.redis = "cluster"
    lock.kind = "token-lua"
    client = [{ name = "app", work = "1s" }]"#;

fn with(settings: &[&str]) -> String {
    settings.iter().fold(VALID.to_owned(), |text, setting| set(&text, setting).expect("the key exists"))
}

/// Returns the hint of the only error.
fn hint(text: &str) -> String {
    let errors = Scenario::parse("hints", text).expect_err("the scenario is invalid");
    let [error] = &errors.diagnostics[..] else { panic!("expected one error:\n{errors}") };
    error.hint.as_ref().unwrap_or_else(|| panic!("no hint:\n{errors}")).english().to_owned()
}

fn assert_valid(text: &str) {
    Scenario::parse("hints", text).unwrap_or_else(|errors| panic!("{errors}"));
}

#[test]
fn the_example_in_a_hint_fits_the_scenario() {
    // Each case has the mistake, the table that the example goes into, and what the example replaces.
    for (mistake, table, replaced) in [
        (r#"fault=[{ crash = "app" }]"#, "fault.1", None),
        (r#"fault=[{ drop = "reply", at = "1s" }]"#, "fault.1", None),
        (r#"fault=[{ partition = "master-1", at = "1s" }]"#, "fault.1", None),
        (r#"keys=["stock", "order"]"#, "app", Some("app.work=")),
    ] {
        let hint = hint(&with(&[mistake]));
        let example = format!("{table}.{}", hint.split('`').nth(1).expect("the hint has an example"));
        let settings: Vec<&str> = [mistake].into_iter().chain(replaced).chain([example.as_str()]).collect();
        assert_valid(&with(&settings));
    }
}

#[test]
fn a_library_s_name_for_a_parameter_leads_to_a_key_that_the_lock_accepts() {
    let mut checked = 0;
    for spec in locks::all_specs() {
        let options = spec.library.iter().flat_map(|library| library.options);
        // Locklab has a `timeout` of its own, so that name is no error.
        for (theirs, ours) in options.filter(|(theirs, _)| *theirs != "timeout") {
            let value = match *ours {
                "reconnects" => "3",
                "ttl" => "30s",
                _ => "3s",
            };
            let text = |key| with(&["servers.redis=", &format!("kind={}", spec.name), &format!("{key}={value}")]);
            assert_eq!(hint(&text(theirs)), format!("Locklab calls it `{ours}`"), "{}", spec.name);
            assert_valid(&text(ours));
            checked += 1;
        }
    }
    assert!(checked > 30, "{checked}");
    assert!(hint(&with(&["kind=redisson", "lock_watchdog_timeout=3000"])).contains("`ttl`, and needs a unit"));
}

#[test]
fn a_parameter_leads_only_to_a_lock_that_accepts_the_rest() {
    assert!(hint(&with(&["lease=5s"])).contains("belongs to `redisson`; set `kind`"));
    assert_valid(&with(&["lease=5s", "kind=redisson"]));
    assert!(hint(&with(&["verify_key=true"])).starts_with("remove it"));
    assert!(hint(&with(&["lock.guard=version"])).ends_with("write resource.guard"));
    assert_valid(&with(&["guard=version"]));
}

#[test]
fn zero_does_not_unset_a_limit() {
    assert!(hint(&with(&["kind=watchdog", "max_renewals=0"])).ends_with("--set max_renewals="));
    assert_valid(&with(&["kind=watchdog", "max_renewals=0", "max_renewals="]));
}

#[test]
fn unsetting_a_mistyped_key_is_an_error() {
    let error = set(&with(&["ttl=5s"]), "tll=").expect_err("there is no such key");
    assert_eq!(error.hint.expect("a hint").english(), "did you mean \"ttl\"?");
}

#[test]
fn a_first_mistake_gets_one_error_that_says_what_to_write() {
    for (mistake, advice) in [
        ("lock.leaseTime=30", "`ttl`"),
        ("lock.lockAtMostFor=30s", "`ttl`"),
        ("lock.wait_time=3s", "`wait`"),
        ("lock.retry=3", "delay between attempts"),
        ("lock.retries=3", "delay between attempts"),
        ("resource.isolation=serializable", "in [servers]"),
    ] {
        let hint = hint(&with(&[mistake]));
        assert!(hint.contains(advice), "{mistake}: {hint}");
    }
    assert!(hint("title: x\nlock:\n  kind: redisson\nclients:\n  - name: A\n").contains("TOML"));
}

#[test]
fn a_client_is_partitioned_from_the_locks_servers_by_default() {
    let faults = |from: &str| {
        let text = format!(
            "title = 'x'\nlock.kind = 'redlock'\nservers = {{ redis = 'independent', nodes = 3 }}
             client = [{{ name = 'A', work = '1s' }}]\nfault = [{{ partition = 'A', at = '1s'{from} }}]"
        );
        Scenario::parse("hints", &text).unwrap().faults
    };
    assert_eq!(faults(""), faults(", from = ['node-1', 'node-2', 'node-3']"));
}
