//! What a report assumes of a real database, and what it prints for one.

use locklab_core::api::{self, CheckedRun, RunSpec, ScenarioSource};
use locklab_core::design_review::{Budget, DesignReport, DesignRequest, Verdict, review_design};
use locklab_core::history::{Access, EventKind};
use locklab_core::locks::{self, ServerRequirement};
use locklab_core::sweep::FailureMode;
use locklab_core::time::{Span, Time};
use locklab_core::wire::ClientId;

use super::one_verdict::{input, with};
use super::search::text;

fn run(spec: &RunSpec) -> CheckedRun {
    api::run(spec).unwrap().checked().unwrap().clone()
}

fn review(spec: RunSpec) -> DesignReport {
    let (only, budget) = (vec![FailureMode::CrashHolding.into()], Budget::per_search(100));
    review_design(&DesignRequest { only, budget, has_other_locks: false, ..DesignRequest::new(spec) }).unwrap()
}

fn assumes(run: &CheckedRun, key: &str) -> bool {
    run.assumptions.iter().any(|clause| clause.english().contains(key))
}

#[test]
fn the_row_of_a_client_that_is_cut_off_stays_locked_until_the_database_notices() {
    let read_by_b = |run: &CheckedRun| {
        let mut events = run.history.events.iter();
        let is_read = |kind: &EventKind| matches!(kind, EventKind::Effect(it) if (it.client, it.access) == (ClientId(1), Access::Read));
        events.find(|event| is_read(&event.kind)).map(|event| event.at.since(Time::START))
    };
    let at_once = run(&with(input!("row-lock-partition"), &[]));
    assert_eq!((read_by_b(&at_once), assumes(&at_once, "keep_alive")), (Some(Span::from_secs(2)), true));
    for store in ["stored_in=postgresql", "stored_in=mysql"] {
        for silence in ["fault.1.silent=false", "fault.1.silent=true"] {
            for seconds in [5, 40] {
                let keep_alive = format!("servers.keep_alive={seconds}s");
                let spec = with(input!("row-lock-partition"), &[store, silence, &keep_alive]);
                // The data's database keeps the setting if the lock's servers are replaced.
                for lock in ["none", "etcd"] {
                    let run = run(&RunSpec { lock: Some(lock.into()), ..spec.clone() });
                    assert_eq!(read_by_b(&run), Some(Span::from_secs(seconds)), "{store} {silence} {lock}");
                    assert!(!assumes(&run, "keep_alive"));
                }
            }
        }
    }
}

#[test]
fn a_review_names_the_keep_alive_that_it_assumed() {
    let printed = |settings| format!("{:?}", review(with(input!("row-lock-partition"), settings)).scope);
    assert!(printed(&[]).contains("at once, and with one that needs 2 h 11 min (`keep_alive`)"));
    assert!(printed(&["servers.keep_alive=2h"]).contains("stays locked for 2 h (`keep_alive`)"));
}

#[test]
fn an_insert_before_the_update_of_its_parent_is_safe_in_mysql_only_without_a_foreign_key() {
    let steps = |steps: &str| format!("buyer.steps=['{}']", steps.replace(", ", "','"));
    for (settings, has_proviso) in [
        (vec![], true),
        (vec![steps("begin, insert orders, read item for-update, write item, commit")], true),
        (vec![steps("lock, begin, insert orders, atomic item, commit, unlock"), "lock.kind=token-lua".into()], true),
        (vec![steps("begin, read item for-update, insert orders, atomic item, commit")], false),
        (vec![steps("begin, atomic item, insert orders, commit")], false),
        (vec![steps("lock, insert orders, atomic item, unlock"), "lock.kind=for-update".into()], false),
        (vec!["resource.orders.belongs_to=".into()], false),
        (vec!["resource.item.stored_in=postgresql".into(), "resource.orders.stored_in=postgresql".into()], false),
    ] {
        let report = review(with(input!("mysql-foreign-key"), &Vec::from_iter(settings.iter().map(String::as_str))));
        let summary = report.diagnosis.summary.english();
        assert_eq!(report.diagnosis.verdict, Verdict::Safe, "{settings:?}: {summary}");
        assert_eq!(summary.contains("`orders` has no foreign key to `item`"), has_proviso, "{settings:?}: {summary}");
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn mysql_is_advised_no_function_of_postgresql() {
    let pooled = review(with(input!("mysql-xact-advice"), &[]));
    assert!(pooled.remedies.len() == 1 && text(&pooled).contains("FOR UPDATE"), "{}", text(&pooled));
    for lock in locks::all_specs().iter().filter(|lock| lock.requires == ServerRequirement::Database) {
        let spec = RunSpec { lock: Some(lock.name.to_string()), ..with(input!("mysql-xact-advice"), &["ruled_out="]) };
        let printed = text(&review(spec));
        assert!(!printed.contains("pg_"), "{printed}");
    }
}

#[test]
fn a_pass_of_a_run_names_a_key_that_all_requests_share() {
    let assumptions = |key: &str| {
        let text = format!(
            "title = 't'\nlock = {{ kind = 'token-lua', ttl = '9s', key = '{key}' }}\nclient = [{{ name = 'A', count = 2, work = '1s' }}]"
        );
        let run = run(&RunSpec::new(ScenarioSource::new("test", &text)));
        String::from_iter(run.assumptions.iter().map(|clause| clause.english()))
    };
    assert_eq!(assumptions("/users/:id"), "all requests share the one lock key `/users/:id` (`key`)");
    assert_eq!(assumptions("lock:{{userId}}"), "all requests share the one lock key `lock:{{userId}}` (`key`)");
    assert_eq!(assumptions("lock:{cell}"), "");
}
