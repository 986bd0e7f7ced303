//! The listing of a design review, for given edits. The live test `listing` runs such text on real servers.

use std::collections::BTreeSet;

use expect_test::{expect, expect_file};
use locklab_core::Language;
use locklab_core::design_review::DesignCode;
use locklab_core::edits::{Design, Edit, LockRepair, wording};
use locklab_core::guards::Guard;
use locklab_core::history::ClientStep;
use locklab_core::scenario::{Scenario, library};
use locklab_core::sweep::Protection;
use locklab_core::time::Span;
use locklab_core::view::document::{Document, Extent};

use crate::design_review::designs::scenario;
use crate::design_review::search::offered_edits;
use crate::support::sample;

const DAILY_JOB: &str = "resource.kind=job ; resource.name=report ; wait=0s ; A.every=24h ; A.runs=2";
const ITEM: &str = "resource.kind=job ; resource.name=invoice ; A.skip_if_done=true ; B.skip_if_done=true";
const WALLET: &str = "resource.kind=ledger ; resource.name=wallet ; resource.minimum=0";

fn system(scenario: Scenario) -> Design {
    let lock = scenario.lock.spec().unwrap();
    Design::new(scenario, lock)
}

fn with_steps(settings: &str, steps: &str) -> Design {
    let steps = Vec::from_iter(steps.split(", "));
    system(scenario(&format!("{settings} ; A.steps={steps:?} ; B.steps={steps:?}")))
}

fn on_screen(code: &DesignCode) -> String {
    let mut doc = Document::new(Extent::Screen);
    code.write(&mut doc);
    doc.unshortened(Language::English, 100).replace("\x1b[2m", "").replace("\x1b[0m", "")
}

/// Returns the listing of a change of settings or steps, as if an edit had made it.
fn changed(current: &Design, design: Design) -> DesignCode {
    DesignCode::new(current, &Design { edits: vec![Edit::Retry], ..design }).unwrap()
}

/// Returns each edit that is offered for a design and has an effect, with the design that it leaves.
fn edited(current: &Design) -> Vec<Design> {
    let mut edits = offered_edits(current);
    // A guard changes nothing until a step updates the data.
    edits.retain(|edit| !matches!(edit, Edit::Guard(_)) || current.steps().any(|step| step.is_update()));
    edits.iter().map(|edit| current.with([edit])).filter(|design| !design.edits.is_empty()).collect()
}

/// Returns a client's program without the lines that have this sign.
fn program<'c>(code: &'c DesignCode, client: &str, absent: char) -> Option<Vec<&'c str>> {
    let program = code.programs.iter().find(|program| program.clients.iter().any(|name| name == client))?;
    Some(program.diff.english().lines().filter(|line| !line.starts_with(absent)).map(|line| &line[2..]).collect())
}

/// A plain `unlock` is in a `finally` block, which only the edit that puts it there spells out.
fn without_try(lines: Vec<&str>) -> Vec<&str> {
    lines.into_iter().filter(|line| *line != "try:").map(|line| line.trim_start_matches("finally: ")).collect()
}

/// Returns the words that follow one of `keywords`.
fn tables<'t>(lines: impl IntoIterator<Item = &'t str>, keywords: &[&str]) -> Vec<&'t str> {
    let statements = lines.into_iter().filter_map(|line| line.split("--").next());
    let rests = statements.flat_map(|line| keywords.iter().filter_map(move |keyword| line.split_once(keyword)));
    rests.filter_map(|(_, rest)| rest.split(' ').next()).filter(|word| !word.is_empty()).collect()
}

/// Checks the listing of an edit against the listings of the two designs alone. Two edits in a row then agree too.
fn assert_agrees(current: &Design, design: &Design) {
    let Some(code) = DesignCode::new(current, design) else { return };
    let [old, new] = [current, design].map(|it| DesignCode::new(&it.adopted(), &it.adopted()).unwrap());
    let context = format!("{:?}\n{}\n{}", design.edit_ids(), on_screen(&code), current.scenario.to_toml());
    for (name, members) in design.scenario.client_groups() {
        for (alone, absent) in [(&old, '+'), (&new, '-')] {
            if let Some(expected) = program(alone, name, absent).filter(|_| program(&code, name, absent).is_some()) {
                assert_eq!(program(&code, name, absent).map(without_try), Some(without_try(expected)), "{context}");
            }
        }
        let Some(lines) = program(&code, name, '-') else { continue };
        let steps = &design.scenario.clients[members.start].steps;
        let count = |words| lines.iter().filter(|line| line.starts_with(words)).count();
        assert_eq!(count("work"), steps.iter().filter(|it| matches!(it, ClientStep::Work(_))).count(), "{context}");
        assert_eq!(count("call"), steps.iter().filter(|it| it.is_call()).count(), "{context}");
        let updates = ["UPDATE", "INSERT", "SET", "MSET", "INCRBY", "EVAL"].map(count).iter().sum::<usize>();
        assert!(updates >= steps.iter().filter(|step| step.is_update()).count(), "{context}");
    }
    let [before, after] = [&old, &new].map(|code| {
        let lines = code.programs.iter().flat_map(|program| program.diff.english().lines());
        BTreeSet::from_iter(tables(lines, &["FROM ", "INTO ", "  UPDATE "]))
    });
    let created = tables(code.schema.english().lines(), &["CREATE TABLE "]);
    assert!(created.iter().all(|table| !before.contains(table)), "{context}");
    assert_eq!(BTreeSet::from_iter(&created).len(), created.len(), "{context}");
    // The reader has the table of a parent row, and of data that only an unchanged client uses.
    let is_in_file = |table: &str| design.scenario.cells().any(|(name, _)| **name == *table);
    for table in after.into_iter().chain(tables(code.schema.english().lines(), &["ALTER TABLE "])) {
        assert!(before.contains(table) || created.contains(&table) || is_in_file(table), "{table}: {context}");
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_second_diff_starts_from_what_the_first_has_left() {
    for (settings, steps) in [
        (&*format!("{DAILY_JOB} ; kind=none"), "2s, call"),
        (DAILY_JOB, "lock, 2s, unlock"),
        (DAILY_JOB, "lock, read, 2s, write, unlock"),
        (ITEM, "lock, read, call, write, unlock"),
        (&format!("{WALLET} ; stored_in=mysql"), "begin, lock, read, write amount=-8, 1s, unlock, 1s, commit"),
    ] {
        let current = with_steps(settings, steps);
        for first in edited(&current) {
            assert_agrees(&current, &first);
            let first = first.adopted();
            edited(&first).iter().for_each(|second| assert_agrees(&first, second));
        }
    }
}

#[test]
fn a_diff_has_its_changes_and_their_context() {
    let mysql = |steps| with_steps("stored_in=mysql", steps);
    let moved = changed(
        &mysql("begin, lock, read, write, 1s, unlock, 1s, commit"),
        mysql("begin, lock, read, write, 1s, 1s, commit, unlock"),
    );
    let row_lock = changed(&mysql("read, 1s, write"), mysql("begin, read for-update, 1s, write, commit"));
    let renewal = changed(
        &system(scenario("kind=watchdog ; lock.max_renewals=3")),
        system(scenario("kind=watchdog ; lock.max_renewals=9 ; lock.renew_every=1s ; lock.timeout=500ms")),
    );
    let guarded = |reaction| {
        let settings = format!("stored_in=mysql ; guard=version ; on_write_rejected={reaction}");
        with_steps(&settings, "lock, read, 1s, 1s, 1s, 1s, write, unlock")
    };
    let retry = changed(&guarded("stop"), guarded("retry"));
    let plain = system(scenario("kind=token-lua"));
    let watchdog = DesignCode::new(&plain, &plain.with([&Edit::Watchdog])).unwrap();
    let texts = [moved, row_lock, renewal, retry, watchdog].map(|it| format!("{:?}\n{}", it.stores, on_screen(&it)));
    expect![[r#"
        []
          ...
          UPDATE register SET value = :value WHERE id = :id
          work
        - unlock
          work
          COMMIT
        + unlock

        ["MySQL"]
        - SELECT value FROM register WHERE id = :id
        + BEGIN
        + SELECT value FROM register WHERE id = :id FOR UPDATE
        + if there is no row: ROLLBACK, return an error
          work
          UPDATE register SET value = :value WHERE id = :id
        + COMMIT

        []
        - lock (SET NX PX, lease 10 s, renewed while held, max_renewals = 3)
        + lock (SET NX PX, lease 10 s, renewed while held, request timeout 500 ms, max_renewals = 9, renew_every = 1 s)
          SELECT value FROM register WHERE id = :id
          work
          ...

        []
          lock (SET NX PX, lease 10 s)
          SELECT value, version FROM register WHERE id = :id
          ...
          work
          UPDATE register SET value = :value, version = version + 1 WHERE id = :id AND version = :version
        - if no row matched: unlock, give up
        + if no row matched: ROLLBACK, go back to the SELECT
        + COMMIT  -- if autocommit is off
          unlock

        []
        - lock (SET NX PX, lease 10 s)
        + lock (SET NX PX, lease 10 s, renewed while held)
          SELECT value FROM register WHERE id = :id
          work
          ...

        For more details, add -v.
    "#]]
    .assert_eq(&texts.join("\n"));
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
        let current = with_steps(settings, steps);
        let code = DesignCode::new(&current, &current.with(&edits)).unwrap();
        let text = Document::build(|doc| code.write(doc)).unshortened(Language::English, 100);
        printed += &format!("# {settings}: {:?}\n{text}\n", code.stores);
    }
    expect_file!["../data/listings.txt"].assert_eq(&printed);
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
    expect_file!["../data/lock-listings.txt"].assert_eq(&printed);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn every_edit_shows_in_the_listing() {
    let mut hidden = Vec::new();
    for built_in in sample(library::all()) {
        let current = system(built_in.scenario().clone());
        if current.writers().next().is_none() {
            continue;
        }
        for design in edited(&current) {
            assert_agrees(&current, &design);
            let Some(code) = DesignCode::new(&current, &design) else { continue };
            let mut lines =
                code.programs.iter().map(|it| &it.diff).chain([&code.schema]).flat_map(|it| it.english().lines());
            // A job that inserts a row for each run has a key already.
            let has_key = matches!(design.edits[..], [Edit::WriteKey]) && lines.clone().any(|it| it.contains("_runs "));
            if !has_key && lines.all(|line| line.starts_with(' ')) && code.lock.english().is_empty() {
                hidden.push(format!("{} with {:?}", built_in.name, design.edit_ids()));
            }
        }
    }
    assert!(hidden.is_empty(), "{hidden:#?}");
}
