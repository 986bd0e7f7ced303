use locklab_core::checker::Property;
use locklab_core::i18n::Language;
use locklab_core::jobs::explore::{ExploreJob, SearchVerdict};
use locklab_core::jobs::{self, Job as _, StopReason};
use locklab_core::simulator::FaultClass;
use locklab_web::worker::{JobProgress, WorkerMessage};
use locklab_web::{Action, JobStatus, SearchAction, State, View};

use crate::worker::run_job;
use crate::{render, with_run};

fn update(state: &State, action: SearchAction) -> State {
    state.apply(Action::Search(action))
}

fn start_search(lock: &str, property: Property) -> State {
    let state = with_run("expiry/gc-pause", lock).apply(Action::Navigate("search".into()));
    update(&update(&state, SearchAction::SetProperty(Some(property))), SearchAction::Start)
}

fn finish_search(state: &State) -> State {
    let messages = run_job(&state.search_job().expect("a search is running"));
    messages.into_iter().fold(state.clone(), |state, message| update(&state, SearchAction::Worker(message)))
}

#[test]
fn a_search_route_selects_its_run() {
    let code = with_run("expiry/gc-pause", "fenced").loaded.replay_code().expect("the lock is applicable");
    let state = State::new(Language::Chinese).apply(Action::Navigate(format!("search/{code}")));
    assert_eq!((state.view, &*state.loaded.lock), (View::Search, "fenced"));
    assert_eq!(state.route(), Some(format!("search/{code}")));
    assert_eq!(state.search().faults.count(FaultClass::Pause), 1, "the scenario has one pause");
    let html = render(state);
    assert!(html.contains("寻找反例") && html.contains("A、B"), "the bounds are shown before the search starts");
}

#[test]
fn a_counterexample_is_explained_and_linked() {
    let state = start_search("token-lua", Property::NoLostUpdate);
    assert!(render(state.clone()).contains("Searching…"));
    let state = finish_search(&state);
    let JobStatus::Done(report) = state.search().status else { panic!("the search should have finished") };
    assert_eq!((report.verdict, state.search_job()), (SearchVerdict::Violated, None));
    let code = report.counterexamples().next().expect("there is a counterexample").1.replay_code.to_string();
    let html = render(state.clone());
    assert!(html.contains("Data corrupted: lost update") && html.contains(&format!("href=\"#{code}\"")));
    assert!(html.contains("The resource has no fencing check"));
    // The result is still there after opening the counterexample and going back.
    let search_route = state.route().expect("the search has a route");
    let opened = state.apply(Action::Navigate(code));
    assert_eq!((opened.view, opened.error.clone()), (View::Run, None));
    assert_eq!(opened.search().status, JobStatus::Idle, "the counterexample is a different run");
    assert_eq!(opened.apply(Action::Navigate(search_route)).search().status, JobStatus::Done(report));
}

#[test]
fn a_search_without_violations_shows_its_bounds() {
    let state = update(&start_search("fenced", Property::NoStaleWrite), SearchAction::SetBudget(FaultClass::Pause, 0));
    assert_eq!(state.search_job(), None, "changing the budget cancels the search");
    let html = render(finish_search(&update(&state, SearchAction::Start)));
    assert!(html.contains("No violations within the search bounds") && html.contains("Faults: none"));
}

#[test]
fn messages_from_a_cancelled_search_are_ignored() {
    let progress = JobProgress { work: 1_234_567, elapsed_millis: 1_000, ..JobProgress::default() };
    let action = SearchAction::Worker(WorkerMessage::Progress(progress));
    let running = update(&start_search("token-lua", Property::NoStaleWrite), action.clone());
    assert!(render(running.clone()).contains("1,234,567 states, 1,234,567 per second"));
    let cancelled = update(&running, SearchAction::Cancel);
    assert_eq!(cancelled.search_job(), None);
    assert_eq!(update(&cancelled, action).search().status, JobStatus::Idle);
}

#[test]
fn a_search_that_runs_out_of_memory_is_unknown() -> Result<(), jobs::Error> {
    let state = start_search("fenced", Property::NoStaleWrite);
    let mut job = ExploreJob::new(&state.search_request()?)?;
    jobs::run_job(&mut job, &mut |_| Some(StopReason::Memory));
    let report = job.report()?;
    assert_eq!(report.verdict, SearchVerdict::Unknown);
    let html = render(update(&state, SearchAction::Worker(WorkerMessage::Explore(report.into()))));
    assert!(html.contains("Unknown: memory limit"));
    Ok(())
}

#[test]
fn an_inapplicable_lock_is_not_searched() {
    // This scenario keeps its resource in Redis, which etcd does not have.
    let state = with_run("resource/atomic-script", "none").apply(Action::SelectLock("etcd".into()));
    assert!(state.loaded.run().is_err());
    assert!(render(State { view: View::Search, ..state }).contains("This scenario does not apply to this lock."));
}
