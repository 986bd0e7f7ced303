//! How the page shows transactions, redelivery, the third party and the accounting.

use locklab_core::i18n::Language;
use locklab_core::time::Time;
use locklab_core::view::LaneOwner;
use locklab_web::{Action, State};

use crate::{render, text_of};

const PURCHASE: &str = r#"
title = "A purchase"
lock = { kind = "token-lua", ttl = "3s" }
third_party = { idempotency_key = true }
resource = [
  { name = "items", kind = "stock", initial = 5, stored_in = "redis", idempotency_key = true },
  { name = "orders", kind = "ledger", stored_in = "postgresql" },
]
fault = [{ crash = "A", at = "A.before-commit" }]

[[client]]
name = "A"
steps = ["lock", "atomic items", "call", "begin", "atomic orders", "read orders", "2s", "commit", "unlock"]
"#;

fn with_text(text: &str) -> State {
    let state = State::new(Language::English).apply(Action::EditText(text.to_owned()));
    assert_eq!(state.error, None);
    state
}

fn redelivered_purchase() -> State {
    with_text(&format!("{PURCHASE}redeliver_after = '4s'"))
}

fn machine_state(state: &State, owner: LaneOwner, seconds: u64) -> String {
    let run = state.loaded.run().unwrap();
    let lines = run.snapshots.at(Time(seconds * 1_000_000)).lines(&run.history.header);
    lines.iter().find(|line| line.owner == owner).unwrap().state().english().to_owned()
}

fn assert_steps_include(state: &State, expected: &[&str]) {
    let steps = &state.loaded.run().unwrap().steps;
    let descriptions: Vec<&str> = steps.iter().map(|step| step.description.english()).collect();
    let mut remaining = descriptions.iter();
    for text in expected {
        assert!(remaining.any(|step| step.contains(text)), "{text}: {descriptions:#?}");
    }
}

#[test]
fn a_half_done_verdict_comes_with_its_sum() {
    let state = with_text(PURCHASE);
    assert_steps_include(&state, &["A's update of orders will be missing in the end"]);
    let page = render(state);
    let (_, verdict) = page.split_once("verdict verdict-error").unwrap();
    let line = text_of(verdict.split_once("</p>").unwrap().0);
    assert!(line.contains("Work not done") && line.contains("items went from 5 to 4"), "{line}");
}

#[test]
fn each_request_goes_to_the_lane_of_its_recipient() {
    let state = with_text(PURCHASE);
    let scene = &state.loaded.run().unwrap().scene;
    let lanes = scene.exchanges.iter().map(|exchange| scene.lanes[usize::from(exchange.server.0)].name.english());
    assert_eq!(lanes.collect::<Vec<_>>(), ["redis", "items", "third party", "orders", "orders", "orders"]);
}

#[test]
fn the_timeline_follows_an_operation_through_its_deliveries() {
    assert_steps_include(
        &redelivered_purchase(),
        &[
            "A: begin → OK",
            "uncommitted: 1",
            "requeued for delivery 2",
            "A's update of orders is rolled back",
            "A: call → deduplicated",
            "A: commit → OK; A's update is committed: orders = 1",
        ],
    );
}

#[test]
fn an_update_changes_the_state_only_when_it_is_committed() {
    let state = redelivered_purchase();
    let orders = |seconds| machine_state(&state, LaneOwner::Resource(1), seconds);
    assert_eq!(orders(1), "0, version 0, last accessed by A; 1 uncommitted (A)");
    assert_eq!(orders(3), "0, version 0, last accessed by A");
    assert_eq!(orders(9), "1, version 2, last accessed by A");
    assert_eq!(machine_state(&state, LaneOwner::ThirdParty, 9), "1 call accepted; 1 deduplicated");
}

#[test]
fn the_state_follows_a_store_that_loses_its_data() {
    let state = with_text(
        r#"
        title = "A lost stock"
        lock = { kind = "token-lua" }
        resource = { kind = "stock", initial = 5, stored_in = "redis" }
        client = [{ name = "A", steps = ["lock", "atomic", "unlock", "5s"] }]
        fault = [{ crash = "redis", at = "1s", restart_after = "2s", data = "lost" }]
        "#,
    );
    assert_steps_include(&state, &["stock cannot be read", "stock is now 0", "A's sale is missing from the store"]);
    assert_eq!(machine_state(&state, LaneOwner::Resource(0), 2), "unreadable");
    assert!(machine_state(&state, LaneOwner::Resource(0), 4).starts_with("0, "));
    assert_eq!(state.loaded.run().unwrap().scene.lane_of(LaneOwner::ThirdParty), None);
}
