use std::cell::Cell;

use locklab_core::api::explore::{ExploreRequest, SearchVerdict};
use locklab_core::api::{RunSpec, ScenarioSource};
use locklab_core::checker::Property;
use locklab_core::compare::{self, CellVerdict, FailureMode};
use locklab_core::i18n::Language;
use locklab_core::simulator::parse_budget;
use locklab_web::worker::{self, JobRequest, WorkerMessage};
use locklab_web::{Action, State};

/// Runs a job through the JSON protocol and checks that the job and every message survive a round trip.
pub fn run_job(job: &JobRequest) -> Vec<WorkerMessage> {
    let json = serde_json::to_string(job).expect("jobs are serializable");
    assert_eq!(serde_json::from_str::<JobRequest>(&json).expect("valid job"), *job);
    execute(&json)
}

/// Uses a clock that advances by one second per call, so that progress is reported, and stops at five.
fn execute(job: &str) -> Vec<WorkerMessage> {
    let clock = Cell::new(0);
    let mut messages = Vec::new();
    let receive = |json: String| {
        let message: WorkerMessage = serde_json::from_str(&json).expect("valid message");
        assert_eq!(serde_json::to_string(&message).expect("messages are serializable"), json);
        messages.push(message);
    };
    worker::execute(job, || clock.replace(5_000.min(clock.get() + 1_000)), receive);
    messages
}

fn gc_pause(lock: &str) -> RunSpec {
    let scenario = ScenarioSource::built_in("expiry/gc-pause").expect("built-in scenario");
    RunSpec { lock: Some(lock.to_owned()), ..RunSpec::new(scenario) }
}

fn stale_write_search(lock: &str, budget: &str) -> JobRequest {
    JobRequest::Explore(ExploreRequest {
        faults: Some(parse_budget(budget).expect("valid budget")),
        properties: vec![Property::NoStaleWrite],
        ..ExploreRequest::new(gc_pause(lock))
    })
}

/// Opens a replay code in the page and returns the violated properties.
fn replay(code: &impl ToString) -> Vec<Property> {
    let state = State::new(Language::English).apply(Action::Navigate(code.to_string()));
    assert_eq!(state.error, None, "the page reproduces the run");
    state.loaded.run().expect("the lock is applicable").report.violated().collect()
}

#[test]
fn malformed_jobs_and_messages_are_rejected() {
    for json in ["", "dance", r#""Explore""#, r#"{"Explore":{}}"#, r#"{"Compare":[["token-lua","gossip"]]}"#] {
        assert!(matches!(&*execute(json), [WorkerMessage::Failed(_)]), "{json}");
        assert!(serde_json::from_str::<WorkerMessage>(json).is_err(), "{json}");
    }
}

#[test]
fn an_invalid_request_fails() {
    assert!(matches!(&*run_job(&stale_write_search("no-such-lock", "none")), [WorkerMessage::Failed(_)]));
}

#[test]
fn a_search_reports_progress_and_a_minimal_counterexample() {
    let messages = run_job(&stale_write_search("token-lua", "pause=1"));
    let [WorkerMessage::Progress(_), .., WorkerMessage::Explore(report)] = &*messages else { panic!("{messages:?}") };
    let (property, counterexample) = report.counterexamples().next().expect("a pause causes a stale write");
    assert_eq!((property, counterexample.cost.faults()), (Property::NoStaleWrite, 1));
    assert!(replay(&counterexample.replay_code).contains(&property));
}

#[test]
fn a_fault_free_search_of_the_fenced_lock_holds() {
    let messages = run_job(&stale_write_search("fenced", "none"));
    let [.., WorkerMessage::Explore(report)] = &*messages else { panic!("{messages:?}") };
    assert_eq!(report.properties_with(SearchVerdict::Holds), [Property::NoStaleWrite]);
    assert_eq!(report.frontier, 0);
}

#[test]
fn matrix_cells_are_streamed_with_replay_codes() {
    let keys = vec![
        ("token-lua".to_owned(), FailureMode::Pause),
        ("no such lock".to_owned(), FailureMode::Pause),
        ("token-lua".to_owned(), FailureMode::CrashMajority),
    ];
    let mut cells = Vec::new();
    for message in run_job(&JobRequest::Compare(keys)) {
        let WorkerMessage::Cells(batch) = message else { panic!("{message:?}") };
        cells.extend(batch);
    }
    let [(_, pause), (_, majority)] = &*cells else { panic!("the unknown lock should be skipped: {cells:?}") };
    let mechanism = compare::mechanisms().into_iter().find(|row| row.name() == "token-lua").expect("built-in lock");
    assert_eq!(
        pause.result,
        compare::Cell { mechanism, failure_mode: FailureMode::Pause }.evaluate(compare::Timing::default()).unwrap()
    );
    assert!(matches!(majority.result.verdict, CellVerdict::NotApplicable { .. }) && majority.replay_code.is_none());
    assert!(!replay(pause.replay_code.as_ref().expect("a pause causes a violation")).is_empty());
}
