use locklab_core::api::Error;
use locklab_core::compare::{FailureMode, mechanisms};
use locklab_core::i18n::{Language, Text};
use locklab_web::worker::{JobRequest, WorkerMessage};
use locklab_web::{Action, MatrixAction, State, View};

use crate::render;
use crate::worker::run_job;

fn update(state: &State, action: MatrixAction) -> State {
    state.apply(Action::Matrix(action))
}

fn full_matrix() -> State {
    State::new(Language::English).apply(Action::Navigate("compare/all".into()))
}

fn matrix_with_one_cell() -> State {
    let messages = run_job(&JobRequest::Compare(vec![("token-lua".into(), FailureMode::Pause)]));
    messages.into_iter().fold(full_matrix(), |state, message| update(&state, MatrixAction::Worker(message)))
}

#[test]
fn each_cell_is_requested_once() {
    let state = State::new(Language::English).apply(Action::Navigate("compare/all".into()));
    assert_eq!((state.view, state.route().as_deref()), (View::Compare, Some("compare/all")));
    let all = mechanisms().len() * FailureMode::ALL.len();
    let (known, total) = state.matrix.progress();
    assert_eq!((total, state.matrix.missing().len()), (all, all - known));
    let cell = state.matrix.missing().remove(0);
    let messages = run_job(&JobRequest::Compare(vec![cell.clone()]));
    let state = messages.into_iter().fold(state, |state, message| update(&state, MatrixAction::Worker(message)));
    assert_eq!(state.matrix.progress(), (known + 1, all));
    assert!(!state.matrix.missing().contains(&cell));
}

#[test]
fn no_job_runs_when_the_matrix_is_hidden_or_has_failed() {
    let state = full_matrix();
    assert_eq!(state.matrix_job_key(), Some(String::new()));
    assert_eq!(state.apply(Action::Navigate("compare".into())).matrix_job_key(), None);
    assert_eq!(State { view: View::Run, ..state.clone() }.matrix_job_key(), None);
    let failed =
        update(&state, MatrixAction::Worker(WorkerMessage::Failed(Error::new(Text::new("out of memory", "内存不足")))));
    assert_eq!(failed.matrix_job_key(), None);
    assert!(render(failed).contains("out of memory"));
}

#[test]
fn filtered_rows_are_computed_first() {
    let state = update(&full_matrix(), MatrixAction::Filter(" RedLock".into()));
    assert!(!state.matrix.rows().is_empty());
    assert!(state.matrix.rows().iter().all(|row| row.name().replace('-', "").contains("redlock")));
    assert!(state.matrix.missing()[0].0.replace('-', "").contains("redlock"));
    let none = update(&state, MatrixAction::Filter("no such lock".into()));
    assert!(render(none).contains("No matching locks."));
}

#[test]
fn cells_have_labels_and_details() {
    let state = matrix_with_one_cell();
    let html = render(state.clone());
    assert!(
        html.contains("v4 Lua release, client pauses (GC): data corrupted in")
            && html.contains("data-cell=\"token-lua-pause\"")
    );
    let cell = ("token-lua".to_owned(), FailureMode::Pause);
    let open = update(&state, MatrixAction::ToggleDetails(Some(cell.clone())));
    let replay_code =
        open.matrix.entry(&cell).and_then(|entry| entry.replay_code.clone()).expect("a pause causes a violation");
    let html = render(open.clone());
    assert!(html.contains("each applicable event of client A"), "the tested faults are described");
    assert!(["unsafe</span>*", "ok ≤", "Overlap: "].iter().all(|figure| html.contains(figure)));
    assert!(html.contains(&format!("href=\"#{replay_code}\"")) && html.contains("class=\"cause\""));
    assert_eq!(update(&open, MatrixAction::ToggleDetails(Some(cell))).matrix.open, None, "a second click closes it");
}

#[test]
fn the_matrix_is_localized() {
    let html = render(matrix_with_one_cell().apply(Action::SetLanguage(Language::Chinese)));
    assert!(html.contains("客户端暂停") && html.contains("次数据损坏") && !html.contains("client pauses"));
}
