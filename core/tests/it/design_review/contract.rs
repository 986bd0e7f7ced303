//! The contract of a design review's tests: they add requests, and guess nothing.

use expect_test::expect;
use locklab_core::api::RunSpec;
use locklab_core::checker::Harm;
use locklab_core::design_review::{Budget, Condition, DesignReport, DesignRequest, TestBed, Verdict, review_design};
use locklab_core::edits::Edit;
use locklab_core::history::Phase;
use locklab_core::scenario::{Scenario, set};
use locklab_core::sweep::FailureMode;

use crate::design_review::search::{assert_answers, best_under, design, file, system, text, verdict};

/// Returns the design in a file, with overrides that are separated by " ; ".
fn edited(name: &str, settings: &str) -> Scenario {
    let settings = settings.split(" ; ").filter(|setting| !setting.is_empty());
    Scenario::parse(name, &settings.fold(file(name), |text, setting| set(&text, setting).unwrap())).unwrap()
}

fn is_harmed_without_fault(scenario: &Scenario) -> bool {
    let finding = TestBed::new(system(scenario)).unwrap().evaluate(Condition::NoFault);
    !finding.harms.is_empty() || finding.has_proviso()
}

fn report(scenario: &Scenario) -> DesignReport {
    let (only, budget) = (vec![FailureMode::CommandDelete.into()], Budget::per_search(300));
    review_design(&DesignRequest { only, budget, ..DesignRequest::new(RunSpec::from(scenario)) }).unwrap()
}

#[test]
fn only_what_a_file_states_keeps_requests_apart() {
    for (name, settings, is_harmed) in [
        ("key-name-changes-diagnosis", "", false),
        ("key-name-changes-diagnosis", "lock.key=payouts-lock", false),
        ("key-name-changes-diagnosis", "lock.key=lock:{operation}", true),
        ("key-per-user", "", true),
        ("key-per-user", "lock.key=lock:{stock}", false),
        ("lock-own-wallet", "", true),
        ("lock-own-wallet", "resource.bookings.belongs_to=wallet", false),
        ("stock-below-row-limit", "", true),
        ("stock-below-row-limit", "resource.seats.initial=10", true),
        ("stock-below-row-limit", "resource.bookings.belongs_to=seats", false),
        ("stock-below-row-limit", "resource.bookings.belongs_to=seats ; resource.seats.initial=10", false),
        ("stock-below-row-limit", "resource.bookings.belongs_to=seats ; resource.seats.initial=11", true),
        ("invented-repeat", "", true),
        ("invented-repeat", "operation=", false),
    ] {
        assert_eq!(is_harmed_without_fault(&edited(name, settings)), is_harmed, "{name} with {settings}");
    }
}

#[test]
fn copies_of_one_operation_use_the_same_rows() {
    assert_eq!(verdict(&edited("recheck-under-row-lock", "")), Verdict::Safe);
    // The copies still race with each other.
    let unlocked = "request.steps=['begin','read booking','10ms','write booking to=cancelled','commit']";
    assert_eq!(verdict(&edited("recheck-under-row-lock", unlocked)), Verdict::Broken);
}

#[test]
fn different_buyers_of_one_seat_have_their_own_wallets() {
    let is_harmed = |seat: &str, update: &str, buyers: &[&str]| {
        let steps = format!("steps = ['lock', 'read seat', '10ms', '{update}', 'atomic wallet amount=1', 'unlock']");
        let clients = Vec::from_iter(buyers.iter().map(|buyer| format!("{{ {buyer}, {steps} }}"))).join(", ");
        let text = format!(
            "title = 'Seat'\nlock = {{ kind = 'watchdog', key = 'lock:{{wallet}}' }}\nclient = [{clients}]\n\
             resource = [{{ name = 'seat', {seat} }}, {{ name = 'wallet', kind = 'ledger' }}]"
        );
        is_harmed_without_fault(&Scenario::parse("seat", &text).unwrap())
    };
    let double_click = "name = 'ann', count = 2, operation = 'buy-1'";
    for buyers in [
        &["name = 'buyer', count = 2"][..],
        &["name = 'buyer', count = 2, operation = 'buy:{client}'"],
        &["name = 'buyer', count = 2, operation = 'buy:{wallet}'"],
        &["name = 'ann', operation = 'buy-1'"],
        &[double_click, "name = 'bob', operation = 'buy-2'"],
    ] {
        assert!(is_harmed("kind = 'status', states = ['free', 'sold']", "write seat to=sold", buyers), "{buyers:?}");
    }
    // Many operations change a stock, so sharing one does not make a request a copy.
    assert!(is_harmed("kind = 'stock', initial = 5", "write seat", &[double_click]));
}

#[test]
fn a_lock_has_defects_only_in_the_operations_that_its_clients_perform() {
    let defects = |steps: &str| {
        let defects = system(&design(steps, &["lock.kind=set-nx-ex"])).lock_defects();
        Vec::from_iter(defects.iter().map(|defect| defect.operation))
    };
    assert_eq!(defects("lock, read, write, unlock"), [Phase::Release]);
    assert_eq!(defects("lock, read, write"), []);
}

#[test]
fn one_requests_payer_is_anothers_payee() {
    let transfer = |steps: &str, lock: &str| edited("transfer", &format!("A.steps=[{steps}] ; {lock}"));
    let in_transaction = "'begin','atomic payer amount=-30','read payee','50ms','write payee amount=30','commit'";
    assert!(is_harmed_without_fault(&transfer(in_transaction, "")));
    // The payee's key keeps out other credits, but not a debit by the payee.
    let credit_under_lock = "'lock','atomic payer amount=-30','read payee','50ms','write payee amount=30','unlock'";
    assert!(is_harmed_without_fault(&transfer(credit_under_lock, "lock.kind=watchdog ; lock.key=lock:{payee}")));
    assert!(!is_harmed_without_fault(&transfer(credit_under_lock, "lock.kind=watchdog ; lock.key=transfers")));
}

#[test]
fn a_transfer_back_deadlocks_unless_the_keys_are_sorted() {
    let steps = "'lock {payer}','10ms','lock {payee}','begin','atomic payer amount=-30','atomic payee amount=30','commit',\
        'unlock {payee}','unlock {payer}'";
    let transfer =
        edited("transfer", &format!("lock.kind=watchdog ; lock.keys=['{{payer}}','{{payee}}'] ; A.steps=[{steps}]"));
    let sorted = system(&transfer).with([&Edit::LockOrder]).scenario;
    assert!(is_harmed_without_fault(&transfer) && sorted.lock.sorts_keys && !is_harmed_without_fault(&sorted));
}

#[test]
fn threads_stay_threads_whenever_they_start() {
    assert!(is_harmed_without_fault(&edited("threads-become-processes", "")));
    assert!(!is_harmed_without_fault(&edited("threads-become-processes", "process=")));
}

#[test]
fn a_crash_of_two_threads_leaves_no_lock_stuck() {
    let threads = TestBed::new(system(&edited("threads-become-processes", "token=unique"))).unwrap();
    let harms = threads.evaluate(Condition::Mode(FailureMode::CrashHolding)).harms;
    assert_eq!(Vec::from_iter(harms.into_keys()), [Harm::MissedRun]);
}

#[test]
fn a_restart_does_not_repeat_an_operation_that_nothing_delivers_again() {
    let (best, passes) = best_under(&edited("invented-repeat", "operation="), &[FailureMode::CrashHolding]);
    assert!(passes && best.edits.is_empty());
}

#[test]
fn a_balance_is_tested_only_at_amounts_that_its_operations_reach() {
    // The fee is refused after the debit only if the balance is not a multiple of 11.
    let debits = |initial: i64, deposit: &str| {
        let settings = format!("lock.kind=none ; resource.kind=ledger ; resource.minimum=0 ; initial={initial}");
        let other = format!("B.steps=['{deposit}']");
        design("begin, atomic amount=-10, commit, atomic amount=-1", &[&settings, "stored_in=postgresql", &other])
    };
    let starts = |scenario: &Scenario| {
        let finding = TestBed::new(system(scenario)).unwrap().evaluate(Condition::NoFault);
        Vec::from_iter(finding.harms.values().next().map(|test_run| test_run.scenario.resources[0].initial))
    };
    assert_eq!(starts(&debits(110, "read")), [0; 0]);
    assert_eq!(starts(&debits(120, "read")), [21]);
    assert_eq!(starts(&debits(110, "atomic amount=1")), [21]);
}

#[test]
fn the_parent_row_edit_states_what_it_relies_on() {
    let design = system(&edited("lock-own-wallet", "")).with([&Edit::LockParent]).scenario;
    assert!(design.to_toml().contains("belongs_to = \"parent\"") && !is_harmed_without_fault(&design));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_report_says_which_resources_it_split() {
    let split = report(&edited("stock-below-row-limit", ""));
    assert!(
        split.hints.iter().any(|reason| reason.english().contains("`belongs_to = \"seats\"`")),
        "{:?}",
        split.hints
    );
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn designs_with_several_cells_get_their_cures() {
    assert_answers([
        (edited("transfer", ""), expect!["Broken atomic"]),
        (edited("lock-own-wallet", ""), expect!["Broken lock-parent"]),
        (edited("key-per-user", ""), expect!["Broken same-lock"]),
        (edited("stock-below-row-limit", "resource.bookings.belongs_to=seats"), expect!["NotJudged"]),
    ]);
}

#[test]
fn a_report_says_so_if_a_repeat_could_only_be_tested_on_the_last_item() {
    let sale = |initial| {
        let stock = format!("lock.kind=none ; resource.kind=stock ; initial={initial} ; redeliver_after=30s");
        report(&design("atomic", &[&stock])).hints.iter().any(|it| it.english().contains("raise `initial`"))
    };
    assert!(sale(1) && !sale(5));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn two_users_deadlock_at_two_cells_although_each_has_its_own_lock() {
    assert!(is_harmed_without_fault(&edited("row-and-key-cycle", "")));
    assert!(!is_harmed_without_fault(&edited("row-and-key-cycle", "resource.stock.belongs_to=wallet")));
}

#[test]
fn an_order_is_repaired_unless_a_common_key_keeps_the_requests_apart() {
    let needs_order = |gate: &str, [one, other]: [&str; 2], settings: &str| {
        let steps = |first, second| format!("['lock {gate}','begin','{first}','{second}','commit']");
        let keys = format!("lock.keys=['{gate}','{{stock}}','{{promo}}']");
        let clients = format!("buy.steps={} ; refund.steps={}", steps(one, other), steps(other, one));
        let design = system(&edited("row-and-key-cycle", &format!("{keys} ; {clients} ; {settings}")));
        !design.with([&Edit::LockOrder, &Edit::RowOrder]).edits.is_empty()
    };
    let per_user = "resource.stock.belongs_to=wallet ; resource.promo.belongs_to=wallet";
    for inner in [["atomic stock", "atomic promo"], ["lock {stock}", "lock {promo}"]] {
        assert!(needs_order("u:{wallet}", inner, "") && needs_order("u:{client}", inner, per_user), "{inner:?}");
        assert!(!needs_order("shop", inner, "") && !needs_order("u:{wallet}", inner, per_user), "{inner:?}");
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_deadlock_of_a_transfer_that_does_not_retry_is_a_proviso() {
    let names_deadlock = |reaction: &str| {
        let steps = "A.steps=['begin','atomic payer amount=-30','atomic payee amount=30','commit']";
        let transfer = edited("transfer", &format!("{steps} ; A.on_write_rejected={reaction}"));
        TestBed::new(system(&transfer)).unwrap().evaluate(Condition::NoFault).has_proviso()
    };
    assert!(names_deadlock("stop") && !names_deadlock("retry"));
}

#[test]
fn the_order_of_locks_matters_after_the_outer_key_is_released_but_not_for_a_try_lock() {
    let needs_order = |first: &str, wait: &str| {
        let clients = format!("A.steps=[{first},'atomic'] ; B.steps=['lock g','lock q','lock p','atomic']");
        let scenario = design("atomic", &[&format!("lock.keys=['g','p','q'] ; wait={wait}"), &clients]);
        !system(&scenario).with([&Edit::LockOrder]).edits.is_empty()
    };
    assert!(needs_order("'lock g','lock p','unlock g','lock q'", "forever"));
    assert!(!needs_order("'lock g','lock p','lock q'", "forever"));
    assert!(!needs_order("'lock g','lock p','unlock g','lock q'", "0s"));
}

#[test]
fn an_outdated_read_is_named_as_the_file_names_it() {
    let steps = "read a, read b, 1s, atomic a";
    let said =
        report(&design(steps, &["lock.kind=none ; resource.kind=ledger ; cells=['a','b'] ; stored_in=postgresql"]));
    assert!(said.diagnosis.summary.english().contains("updated a with an outdated value of b"), "{}", text(&said));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_rival_that_gives_up_does_not_deadlock_by_coming_again() {
    let clients = "A.steps=['lock p','100ms','lock q','atomic','unlock q','unlock p'] ; \
        B.steps=['lock q','100ms','lock p','atomic','unlock p','unlock q']";
    for (wait, harm) in [("0s", None), ("1s", Some(Harm::FailedRequest)), ("forever", Some(Harm::Stuck))] {
        let lock = format!("lock.kind=watchdog ; lock.keys=['p','q'] ; resource.kind=ledger ; A.wait={wait}");
        let measured = TestBed::new(system(&design("atomic", &[&lock, clients]))).unwrap();
        assert_eq!(measured.evaluate(Condition::NoFault).harms.into_keys().next(), harm, "{wait}");
    }
}
