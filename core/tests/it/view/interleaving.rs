//! Reads the table of a run as text, and compares it with the history.

use locklab_core::checker::{Property, Report, check};
use locklab_core::choices::Choices;
use locklab_core::history::{Access, EventKind, History, Outcome};
use locklab_core::i18n::Language;
use locklab_core::scenario::library;
use locklab_core::simulator;
use locklab_core::view::{self, Highlight, Interleaving, RowDetail};
use proptest::prelude::Rng;
use proptest::test_runner::{RngAlgorithm, TestRng};

use crate::support;

/// So wide that no row wraps.
const WIDTH: usize = 1_000;

fn history_of(text: &str) -> History {
    let scenario = support::scenario("test", text);
    let (lock, choices) =
        (scenario.lock.spec().unwrap(), scenario.seed.map_or_else(Choices::defaults, Choices::seeded));
    simulator::run(&scenario, &lock, choices).unwrap().history
}

fn built_in(name: &str) -> History {
    history_of(library::find(name).unwrap().text)
}

fn table(history: &History, detail: RowDetail) -> String {
    Interleaving::new(history, &check(history), &[], detail).text(Language::English, WIDTH).to_string()
}

/// Returns the client and the text of each row of a client.
fn cells(table: &str) -> Vec<(String, String)> {
    let mut lines = table.lines();
    let heading = lines.next().unwrap();
    let names = Vec::from_iter(heading.split_whitespace().skip(1));
    let first = heading.find("time").unwrap() + "time   ".len();
    let starts = Vec::from_iter(
        names.iter().map(|name| heading.rfind(&format!("   {name} ")).unwrap_or(heading.len() - name.len() - 3) + 3),
    );
    let rows = lines.filter_map(|line| line.get(first..)).filter(|row| !row.starts_with("-- "));
    let cell = |row: &str| match row.split_once("   ") {
        Some((client, text)) if names == ["client"] => Some((client.to_owned(), text.trim().to_owned())),
        _ => {
            let column = starts.iter().position(|start| *start == first + row.len() - row.trim_start().len())?;
            Some((names[column].to_owned(), row.trim().to_owned()))
        }
    };
    rows.filter_map(cell).collect()
}

fn verb(access: Access) -> Option<&'static str> {
    match access {
        Access::Read => Some("read "),
        Access::Write | Access::Replace => Some("write "),
        Access::Atomic | Access::Increment => Some("atomic update "),
        Access::Insert | Access::CheckedInsert => Some("insert "),
        Access::Claim => Some("claim "),
        Access::Call => Some("call "),
        Access::Work | Access::Begin | Access::Commit | Access::Rollback => None,
    }
}

/// Returns the event, the client and the verb of each access to the data. A commit repeats the event of its update.
fn accesses(history: &History) -> Vec<(usize, &str, &'static str)> {
    let mut uncommitted = Vec::new();
    let effects = history.events.iter().enumerate().filter_map(|(index, event)| {
        let EventKind::Effect(effect) = &event.kind else { return None };
        let id = (effect.client, effect.request);
        match (&effect.outcome, uncommitted.iter().position(|other| *other == id)) {
            (Outcome::Uncommitted(_), _) => uncommitted.push(id),
            (Outcome::Accepted(_) | Outcome::RolledBack, Some(position)) => {
                uncommitted.remove(position);
                return None;
            }
            _ => {}
        }
        Some((index, history.header.client_name(effect.client), verb(effect.access)?))
    });
    effects.collect()
}

/// Checks the ✗, and the accesses by the clients of the harm. Returns whether there were any.
fn assert_proves(history: &History, report: &Report, context: &str) -> bool {
    let text = table(history, RowDetail::Commands);
    let context = format!("{context}\n{text}");
    assert_eq!(text.matches('✗').count(), usize::from(report.run_verdict.is_failure()), "{context}");
    let after = text.split_once('✗').map_or("", |(_, after)| after);
    assert!(after.lines().skip(1).all(|line| line.ends_with('.')), "only sentences follow the ✗: {context}");

    let cells = cells(&text);
    let violations = report.leading_violations(&history.header);
    let is_folded = |name: &str| cells.iter().any(|(client, text)| client == name && text.contains("other run"));
    let harmed = violations.iter().flat_map(|violation| &violation.clients).map(|id| history.header.client_name(*id));
    let harmed = Vec::from_iter(harmed.filter(|name| report.run_verdict.is_failure() && !is_folded(name)));
    let expected = Vec::from_iter(accesses(history).into_iter().filter(|(_, client, _)| harmed.contains(client)));
    let is_message = |text: &str| {
        ["→ sent", "→ the reply arrives", "→ timed out", "→ connection lost"].iter().any(|it| text.contains(it))
    };
    let verbs = ["read ", "write ", "atomic update ", "insert ", "claim ", "call "];
    let shown = cells.iter().filter(|(client, text)| harmed.contains(&&**client) && !is_message(text));
    let shown = Vec::from_iter(
        shown.filter_map(|(client, text)| Some((&**client, *verbs.iter().find(|it| text.starts_with(**it))?))),
    );
    let all = Vec::from_iter(expected.iter().map(|(_, client, verb)| (*client, *verb)));
    assert!(all.starts_with(&shown), "{shown:?} is not the start of {all:?}: {context}");
    let last = violations.iter().filter(|it| it.property.is_accounted()).map(|violation| violation.event).max();
    let needed = expected.iter().filter(|(event, ..)| last.is_some_and(|last| *event <= last)).count();
    assert!(shown.len() >= needed, "{} of {needed} accesses: {context}", shown.len());
    !shown.is_empty()
}

#[test]
fn the_table_of_each_built_in_scenario_has_the_accesses_of_its_harm() {
    let with_accesses = library::all().iter().filter(|scenario| {
        let history = built_in(scenario.name);
        assert_proves(&history, &check(&history), scenario.name)
    });
    assert!(with_accesses.count() > library::all().len() / 4);
}

fn random_scenario(seed: u64, random: &mut TestRng) -> String {
    let mut pick = |choices: &[&'static str]| choices[random.next_u32() as usize % choices.len()];
    let lock = pick(&["none", "set-nx-ex", "token-lua", "watchdog", "redisson", "redlock", "etcd"]);
    let lease = if lock == "none" { "" } else { "ttl = '5s'" };
    let (store, begin, commit) = match pick(&["separate", "postgresql"]) {
        "separate" => ("separate", "", ""),
        store => (store, "'begin',", "'commit',"),
    };
    let resource = pick(&["kind = 'ledger'", "kind = 'stock'\ninitial = 2", "kind = 'register'", "kind = 'job'"]);
    let mut text = format!("title = 'random'\nseed = {seed}\nnetwork.latency = '{}'\n", pick(&["0s", "5ms", "80ms"]));
    text += &format!("[lock]\nkind = '{lock}'\n{lease}\n[resource]\n{resource}\nstored_in = '{store}'\n");
    for name in ["A", "B", "C", "D", "E"].iter().take(pick(&["..", "...", "....."]).len()) {
        let (work, call) = (pick(&["100ms", "2s", "7s"]), pick(&["", "'call',"]));
        let steps = match pick(&["inside", "inside", "read first"]) {
            "inside" => format!("'lock', {begin} 'read', '{work}', {call} 'write', {commit} 'unlock'"),
            _ => format!("{begin} 'read', 'lock', '{work}', {call} 'write', 'unlock', {commit}"),
        };
        let (starts, runs) = (pick(&["0s", "50ms", "1s", "6s"]), pick(&["1", "1", "3"]));
        text += &format!("[[client]]\nname = '{name}'\nstarts = '{starts}'\nruns = {runs}\nsteps = [{steps}]\n");
    }
    let faults = [
        "pause = 'A'\nfor = '8s'",
        "crash = 'A'\nrestart_after = '1s'",
        "delay = 'request'\nclient = 'A'\nby = '9s'",
        "delay = 'reply'\nclient = 'B'\nby = '9s'",
        "duplicate = 'request'\nclient = 'A'",
    ];
    text + &format!("[[fault]]\n{}\nat = '{}'\n", pick(&faults), pick(&["0s", "500ms", "A.read", "3s"]))
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_table_of_a_random_scenario_has_the_accesses_of_its_harm() {
    let seeds = support::random_inputs(1_200);
    let mut random = TestRng::deterministic_rng(RngAlgorithm::default());
    let with_accesses = (0..seeds as u64).filter(|seed| {
        let text = random_scenario(*seed, &mut random);
        let history = history_of(&text);
        assert_proves(&history, &check(&history), &text)
    });
    assert!(with_accesses.count() > seeds / 4);
}

#[test]
fn the_rows_show_what_decides_a_run() {
    for (name, rows) in [
        ("crash/between-setnx-and-expire", &["no TTL", "CRASHES before EXPIRE", "has waited for 33s"][..]),
        ("jobs/fail-open", &["gives up, and goes on WITHOUT the lock"]),
        ("jobs/minimum-hold", &["held until 5s (min_hold)", "starts the same run, 2s after A", "skips this run"]),
        ("jobs/fail-closed", &["-- nobody does run 1 of report-2 --  ✗"]),
        ("sentinel/split-brain", &["lock on the old master redis", "lock on replica-1"]),
        ("redlock/clock-jump-on-one-node", &["granted by node-1, node-2, node-3", "on node-3; A keeps 2 of 5"]),
        ("failover/before-replication", &["replica-1 is promoted to master; it never got A's key"]),
        ("failover/wait", &["WAIT → 1 replica has the key", "it has A's key"]),
        ("fencing/stale-token-rejected", &["rejected: fencing token 33 is older than 34"]),
        ("release/deletes-next-holder", &["sent, but DELAYED by 10s", "removes B's lock; sent at 25s"]),
        ("renewal/long-work", &["works for 35s, with 10s of lease left", "renews 10 times"]),
        ("renewal/pause-suspends-watchdog", &["A's lease expires, with no renewal"]),
        ("operations/transfer-in-transaction", &["CRASHES", "rollback; undoes its change of alice"]),
        ("operations/transfer-half-done", &["CRASHES", "✗ A's update of bob never takes effect"]),
        ("database/for-update", &["lock → waits", "commit, which also unlocks"]),
    ] {
        let text = table(&built_in(name), RowDetail::Meaning);
        rows.iter().fold(&text[..], |rest, row| rest.split_once(row).unwrap_or_else(|| panic!("{row}\n{text}")).1);
    }
}

#[test]
fn a_request_waits_for_the_row_that_a_transaction_has_changed() {
    let text = "title = 'test'\nlock.kind = 'none'\nresource = { kind = 'ledger', stored_in = 'postgresql' }
        client = [
            { name = 'A', steps = ['begin', 'atomic', '2s', 'commit'] },
            { name = 'B', starts = '1s', steps = ['atomic'] },
        ]";
    let text = table(&history_of(text), RowDetail::Meaning);
    assert!(text.contains("waits for A's lock on the row ledger"), "{text}");
}

#[test]
fn the_meaning_of_a_reply_follows_from_the_leases() {
    for (lock, present, absent) in [
        ("token-lua", "→ nil; refused", "→ nil; granted"),
        ("token-lua", "→ 0; not the holder", "→ 1; not"),
        ("redisson", "→ nil; granted", "→ nil; refused"),
        ("redlock", "→ OK; granted here", "→ nil; granted"),
    ] {
        let scenario = support::scenario("test", library::find("expiry/gc-pause").unwrap().text);
        let text = table(&support::run(&scenario, lock).history, RowDetail::Whole);
        assert!(text.contains(present) && !text.contains(absent), "{present}\n{text}");
    }
}

#[test]
fn runs_and_clients_that_the_harm_does_not_involve_are_folded() {
    let history = history_of(
        "title = 'a pause among many runs'\nlock.kind = 'token-lua'\nresource.kind = 'ledger'
        client = [
            { name = 'early', count = 6, work = '10ms' },
            { name = 'A', work = '1s', starts = '5s', runs = 100 },
            { name = 'B', work = '1s', starts = '50.6s' },
        ]
        fault = [{ pause = 'A', at = '50.5s', for = '20s' }]",
    );
    let text = table(&history, RowDetail::Commands);
    for part in
        ["(45 other runs)", "PAUSED", "✗ overwrites B's", "Not shown: 6 other clients, with 6 updates", "54 later"]
    {
        assert!(text.contains(part), "{part}\n{text}");
    }
    assert!(text.lines().count() < 20, "{text}");
    assert_eq!(table(&history, RowDetail::Whole).matches("write ledger").count(), 107);
}

#[test]
fn a_violation_that_repeats_is_one_note_in_mermaid_and_a_step_each_time() {
    let history = built_in("crash/waiters-extend-lease");
    let scene = view::scene(&history, Highlight::from_report(&check(&history), &history.header));
    let repeats = scene.highlights.iter().filter(|highlight| highlight.property == Property::NoForeignRelease).count();
    assert_eq!(view::mermaid::render(&scene, Language::English).matches("foreign release").count(), 1);
    let steps = view::steps(&scene).into_iter().filter(|step| step.description.english().contains("foreign release"));
    assert!(repeats > 2 && steps.count() == repeats);
}

#[test]
fn no_line_is_wider_than_the_terminal() {
    for name in ["redlock/clock-jump-on-one-node", "etcd/paused-holder", "release/cascading-foreign-releases"] {
        let history = built_in(name);
        for (detail, language) in [(RowDetail::Commands, Language::Chinese), (RowDetail::Whole, Language::English)] {
            let table = Interleaving::new(&history, &check(&history), &[], detail);
            for width in [40, 61, 80] {
                let text = table.text(language, width).to_string();
                assert!(
                    text.lines()
                        .all(|line| line.chars().map(|it| 1 + usize::from(it >= '\u{3000}')).sum::<usize>() <= width),
                    "{text}"
                );
            }
        }
    }
}
