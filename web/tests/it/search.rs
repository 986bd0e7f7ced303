use locklab_core::api::explore::ExploreJob;
use locklab_core::api::{self, Job as _, StopReason};
use locklab_web::worker::{JobProgress, JobRequest, WorkerMessage};
use locklab_web::{Action, JobStatus, SearchAction, State};

use crate::worker::run_job;
use crate::{render, with_run};

fn receive(state: State, message: WorkerMessage) -> State {
    state.apply(Action::Search(SearchAction::Worker(message)))
}

fn start_search() -> State {
    with_run("expiry/short-pause", "token-lua").apply(Action::Search(SearchAction::Start))
}

#[test]
fn a_failure_is_found_in_a_scenario_whose_own_run_has_none() {
    let state = start_search();
    assert!(render(state.clone()).contains("Searching…") && render(state.clone()).contains("No damage"));
    let state = run_job(&state.search_job().unwrap()).into_iter().fold(state, receive);
    let JobStatus::Done(report) = &state.search.as_ref().unwrap().status else { panic!("the search has finished") };
    let (property, counterexample) = report.counterexamples().next().expect("there is a counterexample");
    let code = counterexample.replay_code.to_string();
    assert!(render(state.clone()).contains(&format!("href=\"#{code}\"")));
    let html = render(state.clone());
    assert_eq!(html.matches("open-counterexample").count(), 1);
    assert!(
        html.contains("This can happen if") && html.contains("is paused for") && !html.contains("verdict verdict-ok")
    );
    let opened = state.apply(Action::Navigate(code));
    assert!(opened.loaded.run().unwrap().report.verdict(property).is_violated());
    assert_eq!((opened.error, opened.search), (None, None));
}

#[test]
fn stopping_or_changing_the_run_ends_a_search() {
    for action in [Action::Search(SearchAction::Cancel), Action::SelectLock("fenced".into())] {
        assert_eq!(receive(start_search().apply(action), WorkerMessage::Progress(JobProgress::default())).search, None);
    }
}

#[test]
fn a_search_that_runs_out_of_memory_is_unknown_and_shows_its_bounds() -> Result<(), api::Error> {
    let state = start_search();
    let Some(JobRequest::Explore(request)) = state.search_job() else { panic!("a search is running") };
    let mut job = ExploreJob::new(&request)?;
    api::run_job(&mut job, &mut |_| Some(StopReason::Memory));
    let html = render(receive(state, WorkerMessage::Explore(job.report()?.into())));
    assert!(html.contains("Not judged: memory limit") && html.contains("Faults: "));
    Ok(())
}

#[test]
fn a_run_that_has_already_failed_offers_no_search() {
    for (scenario, lock, is_offered) in [
        ("tour/paused-seller", "token-lua", false),
        ("crash/holder-crash", "setnx-del", false),
        ("tour/paused-seller", "fenced", true),
    ] {
        assert_eq!(render(with_run(scenario, lock)).contains("find-failure"), is_offered, "{scenario}, {lock}");
    }
}
