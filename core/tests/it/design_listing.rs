//! The listing of a design review, for given edits. The live test `listing` runs such text on real servers.

use expect_test::expect_file;
use locklab_core::Language;
use locklab_core::compare::Protection;
use locklab_core::design_review::DesignCode;
use locklab_core::edits::{Design, Edit, LockRepair, Options, wording};
use locklab_core::guards::Guard;
use locklab_core::scenario::{Scenario, library};
use locklab_core::time::Span;
use locklab_core::view::document::Document;

use crate::design::scenario;

const DAILY_JOB: &str = "resource.kind=job ; resource.name=report ; wait=0s ; A.every=24h ; A.runs=2";
const ITEM: &str = "resource.kind=job ; resource.name=invoice ; A.skip_if_done=true ; B.skip_if_done=true";
const WALLET: &str = "resource.kind=ledger ; resource.name=wallet ; resource.minimum=0";

fn system(scenario: Scenario) -> Design {
    let lock = scenario.lock.spec().unwrap();
    Design::new(scenario, lock)
}

#[test]
fn listings_have_the_names_and_the_dialect_of_the_file() {
    use Edit::{CallKey, Claim, DurableStore, LookAgain, Redelivery, Transaction, Watchdog, WriteKey};
    const ATOMIC: Edit = Edit::Guard(Protection::Atomic);
    const VERSION: Edit = Edit::Guard(Protection::Guard(Guard::Version));
    const FENCING: Edit = Edit::Guard(Protection::Guard(Guard::Fencing));
    let mut printed = String::new();
    for (settings, steps, edits) in [
        ("stored_in=mysql ; resource.name=order", "lock, read, 1s, write, unlock", vec![VERSION]),
        ("stored_in=mysql", "lock, read, 1s, write, unlock", vec![Edit::switch_to("etcd"), FENCING]),
        ("stored_in=mysql", "lock, read, 1s, write, unlock", vec![Edit::switch_to("for-update")]),
        (
            "stored_in=mysql ; resource.kind=job ; wait=0s",
            "lock, call, write, unlock",
            vec![Claim, LookAgain, Watchdog],
        ),
        (
            "stored_in=redis ; resource.kind=stock ; resource.name=sku-17000021",
            "lock, read, write, unlock",
            vec![VERSION, WriteKey],
        ),
        (
            "stored_in=redis ; resource.kind=stock",
            "lock, read, call, write, unlock",
            vec![DurableStore, ATOMIC, WriteKey, CallKey, Redelivery],
        ),
        (
            "stored_in=postgresql ; resource.kind=ledger ; resource.minimum=0 ; resource.cells=['alice', 'bob']",
            "lock, read alice, read bob, write alice amount=-30, write bob amount=30, unlock",
            vec![ATOMIC, Transaction, WriteKey],
        ),
        (&format!("{DAILY_JOB} ; stored_in=mysql"), "lock, 1s, call, unlock", vec![LookAgain]),
        (&format!("{DAILY_JOB} ; stored_in=postgresql"), "lock, 1s, call, unlock", vec![Claim]),
        (&format!("{ITEM} ; resource.idempotency_key=true"), "lock, read, call, write, unlock", vec![CallKey]),
        (ITEM, "lock, read, write, call, unlock", vec![Edit::Guard(Protection::Guard(Guard::UniqueKey))]),
        (&format!("{WALLET} ; stored_in=redis"), "lock, read, write amount=-80, unlock", vec![ATOMIC]),
        (WALLET, "lock, read, call, write amount=-80, unlock", vec![ATOMIC, Edit::CallLast]),
    ] {
        let steps = Vec::from_iter(steps.split(", "));
        let current = system(scenario(&format!("{settings} ; A.steps={steps:?} ; B.steps={steps:?}")));
        let code = DesignCode::new(&current, &current.with(&edits)).unwrap();
        let text = Document::build(|doc| code.write(doc)).unshortened(Language::English, 100);
        printed += &format!("# {settings}\n{text}\n");
    }
    expect_file!["data/listings.txt"].assert_eq(&printed);
}

#[test]
fn an_edit_of_a_lock_has_the_names_of_its_library() {
    use Edit::{MinimumHold, Reentrant, Renewal, RepairLock, ShortLease, StopIfLost, Ttl, Wait, Watchdog};
    let repair = |settings| RepairLock(LockRepair::of(&system(scenario(settings))).unwrap().into());
    let minute = Span::from_secs(60);
    let mut printed = String::new();
    for (settings, edit) in [
        ("kind=shedlock-jdbc ; resource.kind=job ; wait=0s", MinimumHold),
        ("kind=shedlock-jdbc", Watchdog),
        ("kind=shedlock-app-clock", repair("kind=shedlock-app-clock")),
        ("kind=shedlock ; ttl=24h", ShortLease(minute)),
        ("kind=redisson ; lock.lease=5s", Renewal("lease".into())),
        ("kind=redisson ; lock.lease=5s", Ttl(minute)),
        ("kind=redisson ; wait=1s", Wait(minute)),
        ("kind=redis-py ; wait=1s", Wait(minute)),
        ("kind=redsync", Watchdog),
        ("kind=spring-registry", Watchdog),
        ("kind=fenced", Watchdog),
        ("kind=lease-row ; stored_in=mysql", Watchdog),
        ("kind=watchdog ; on_lock_lost=continue", StopIfLost),
        ("A.steps=['lock', 'lock', 'write', 'unlock', 'unlock']", Reentrant),
    ] {
        let current = system(scenario(settings));
        let design = current.with([&edit]);
        let code = DesignCode::new(&current, &design).unwrap();
        let changed = code.programs[0].diff.english().lines().filter(|line| !line.starts_with(' '));
        let advice = wording::instruction(&current, &design, &edit);
        printed += &format!("# {settings}: {}\n{}\n\n", advice.english(), Vec::from_iter(changed).join("\n"));
    }
    expect_file!["data/lock-listings.txt"].assert_eq(&printed);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn every_edit_shows_in_the_listing() {
    let mut hidden = Vec::new();
    for built_in in library::all() {
        let current = system(built_in.scenario().clone());
        if current.writers().next().is_none() {
            continue;
        }
        let Options { repairs, guards, dimensions, locks, .. } = Options::new(&current);
        // A guard changes nothing until a step updates the data.
        let guards = if current.steps().any(|step| step.is_update()) { guards } else { Vec::new() };
        for edit in [repairs, guards, dimensions.concat(), locks].concat() {
            let design = current.with([&edit]);
            let Some(code) = DesignCode::new(&current, &design).filter(|_| !design.edits.is_empty()) else {
                continue;
            };
            let mut lines = code.programs.iter().flat_map(|program| program.diff.english().lines());
            if lines.all(|line| line.starts_with(' ')) && code.lock.english().is_empty() {
                hidden.push(format!("{} with {}", built_in.name, edit.id()));
            }
        }
    }
    assert!(hidden.is_empty(), "{hidden:#?}");
}
