//! Parsing scenario files and applying overrides.

use expect_test::expect;
use locklab_core::checker::{Amount, MetricInfo};
use locklab_core::history::{ClientStep, Mode};
use locklab_core::scenario::{FaultKind, Milestone, Scenario, Trigger, fault_keys, file_keys, set};
use locklab_core::time::{Span, Time};
use locklab_core::wire::{ClientId, LockId};

const GC_PAUSE: &str = include_str!("../../../../scenarios/expiry/gc-pause.toml");

#[test]
fn gc_pause_is_parsed() {
    let scenario = Scenario::parse("expiry/gc-pause", GC_PAUSE).unwrap_or_else(|errors| panic!("{errors}"));
    assert_eq!(scenario.clients.iter().map(|client| &*client.name).collect::<Vec<_>>(), ["A", "B"]);
    let [fault] = &scenario.faults[..] else { panic!("one fault: {:?}", scenario.faults) };
    let pause = FaultKind::Pause { client: ClientId(0), worker_only: false, duration: Some(Span::from_secs(15)) };
    assert_eq!(fault.kind, pause);
    assert!(matches!(fault.at.trigger, Trigger::Client { client: ClientId(0), .. }));
    assert_eq!(scenario.expectations.len(), 2);
}

#[test]
fn expectations_are_optional() {
    let (text, _) = GC_PAUSE.split_once("[expect").expect("the scenario has expectations");
    assert_eq!(crate::support::scenario("custom.toml", text).expectations, []);
}

#[test]
fn expected_metrics_accept_single_intervals() {
    let expected = |entry: &str| {
        let text = GC_PAUSE.replacen("overlap = \"2s\"", entry, 1);
        let scenario = Scenario::parse("expiry/gc-pause", &text).unwrap_or_else(|errors| panic!("{errors}"));
        let entry = MetricInfo::find(entry.split(' ').next().unwrap_or_default()).expect("known metric");
        scenario.expectations[0]
            .metrics
            .iter()
            .find(|metric| metric.0 == entry.name)
            .cloned()
            .expect("the metric was parsed")
    };
    let interval = |from: u64, until: Time| (Time(from * 1_000_000), until);
    let never = Amount::Intervals(vec![interval(2, Time::NEVER)]);
    assert_eq!(expected("orphan_intervals = [\"2s\", \"never\"]"), ("orphan_intervals", never.clone()));
    assert_eq!(expected("orphan_intervals = [[\"2s\", \"never\"]]"), ("orphan_intervals", never));
    let two = Amount::Intervals(vec![interval(1, Time(2_000_000)), interval(5, Time(8_000_000))]);
    assert_eq!(expected("idle_intervals = [[\"1s\", \"2s\"], [\"5s\", \"8s\"]]"), ("idle_intervals", two));
    assert_eq!(expected("idle_intervals = []"), ("idle_intervals", Amount::Intervals(Vec::new())));
}

#[test]
fn a_step_can_override_the_lock_mode() {
    let steps = |mode: &str, steps: &str| {
        let client = format!("steps = {steps}\nmode = \"{mode}\"");
        let text = GC_PAUSE.replacen("work = \"3s\"", &client, 1);
        Scenario::parse("expiry/gc-pause", &text).map(|scenario| scenario.clients[0].clone())
    };
    let (lock, exclusive, shared) = (LockId(0), Mode::Exclusive, Mode::Shared);
    let plain = steps("shared", r#"["lock", "read", "write", "unlock"]"#).expect("a reader");
    assert_eq!(plain.locks, [(lock, shared)]);
    let downgrade = steps("exclusive", r#"["lock", "lock shared", "unlock", "read", "write", "unlock shared"]"#);
    let downgrade = downgrade.expect("a writer that becomes a reader");
    assert_eq!(downgrade.locks, [(lock, exclusive), (lock, shared)]);
    assert_eq!((downgrade.steps[1], downgrade.steps[5]), (ClientStep::lock(1), ClientStep::unlock(1)));
    let errors = steps("exclusive", r#"["lock", "unlock shared"]"#).expect_err("taken in another mode");
    assert!(errors.to_string().contains("\"unlock\" without a matching \"lock\""), "{errors}");
}

#[test]
fn all_errors_are_reported_with_locations() {
    let text = GC_PAUSE.replace("ttl  =", "tll  =").replace("\"3s\"", "\"3\"").replace("A.acquired", "A.aquired");
    let errors = Scenario::parse("wrong.toml", &text).expect_err("three mistakes");
    expect![[r#"
        error: the lock `token-lua` has no parameter `tll`
          --> wrong.toml:12:1
           |
        12 | tll  = "10s"
           | ^^^
           |
           = hint: did you mean "ttl"?
           = allowed: kind, definition, key, keys, sort_keys, ttl, retry, backoff, jitter, timeout, wait, token, read_timeout, reconnects, resends, reconnect_delay

        error: invalid duration "3"
          --> wrong.toml:19:8
           |
        19 | work = "3"
           |        ^^^
           |
           = hint: add a unit, as in "3s" or "3ms"
           = allowed: a number with a unit: us, ms, s, m, h or d, such as "250ms"

        error: unknown milestone "aquired"
          --> wrong.toml:28:12
           |
        28 | at    = "A.aquired + 2s"
           |            ^^^^^^^
           |
           = hint: did you mean "acquired"?
           = allowed: acquired, started, renewed, read, called, worked and 30 others"#]].assert_eq(&errors.to_string());
}

#[test]
fn overrides_edit_the_source() {
    for (setting, expected) in [
        ("ttl=30s", "ttl  = \"30s\""),
        ("lock.ttl=30s", "ttl  = \"30s\""),
        ("A.work=4s", "work = \"4s\""),
        ("B.wait=\"0s\"", "wait = \"0s\""),
        ("fault.1.for=20s", "for   = \"20s\""),
        ("network.latency=1ms..2ms", "[network]\nlatency = \"1ms..2ms\""),
        ("resource.guard=fencing", "guard = \"fencing\""),
        ("time_limit=60s", "time_limit = \"60s\""),
        ("B.steps=[\"lock\", \"unlock\"]", "steps = [\"lock\", \"unlock\"]"),
        ("A.runs=3", "runs = 3"),
    ] {
        let text = set(GC_PAUSE, setting).unwrap_or_else(|error| panic!("{setting}: {error}"));
        assert!(text.contains(expected), "{setting} produced\n{text}");
    }
}

#[test]
fn invalid_overrides_have_hints() {
    let mut output = String::new();
    for setting in [
        "ttl",
        "lok.ttl=3s",
        "C.work=3s",
        "fault.2.for=1s",
        "fault.for=1s",
        "a.b.c=1",
        "client.1.work=3s",
        "expect.none=1",
        "tll=3s",
    ] {
        let message = match set(GC_PAUSE, setting) {
            Err(error) => format!("{error}; {}", error.hint.as_ref().map_or("", |hint| hint.english())),
            // `set` does not validate lock parameters; the parser does.
            Ok(text) => Scenario::parse("x", &text)
                .map_or_else(|errors| errors.diagnostics[0].message.english().to_owned(), |_| "fine".into()),
        };
        output.push_str(&format!("{setting}: {message}\n"));
    }
    expect![[r#"
        ttl: expected KEY=VALUE, found "ttl"; for example: ttl=5s
        lok.ttl=3s: unknown scenario key "lok.ttl"; did you mean "lock.ttl"?
        C.work=3s: unknown scenario key "C.work"; did you mean "A.work"?
        fault.2.for=1s: unknown fault number "2"; faults are numbered 1 to 1 in file order: fault.1.for
        fault.for=1s: unknown scenario key "fault.for"; did you mean "fault.1.for"?
        a.b.c=1: unknown scenario key "a.b.c"; example keys: ttl, lock.ttl, A.work (for client A), fault.1.for
        client.1.work=3s: unknown scenario key "client.1.work"; did you mean "A.work"?
        expect.none=1: cannot override expectations: they are ignored when a scenario has overrides; edit `[expect]` in the scenario file
        tll=3s: the lock `token-lua` has no parameter `tll`
    "#]]
    .assert_eq(&output);
}

#[test]
fn docs_have_a_valid_example_and_cover_every_key() {
    for doc in [include_str!("../../../../docs/scenario.md"), include_str!("../../../../docs/zh/scenario.md")] {
        let example = doc.split("```toml").nth(1).and_then(|rest| rest.split("```").next()).expect("an example");
        Scenario::parse("docs", example).unwrap_or_else(|errors| panic!("{errors}"));
        let names = Milestone::ALL.iter().map(|(name, _)| *name).chain(fault_keys()).chain(file_keys());
        for name in names {
            let entry = [
                format!("`{name}`"),
                format!("`{name} = "),
                format!("`{name}="),
                format!("[{name}]"),
                format!(".{name}]]"),
            ];
            assert!(entry.iter().any(|entry| doc.contains(entry)), "{name} is not in the documentation");
        }
    }
}
