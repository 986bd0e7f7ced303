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
    assert_eq!(state.matrix_job_key(), Some((true, String::new())));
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
    assert!(state.matrix.rows().iter().all(|row| row.name().contains("redlock")));
    assert!(state.matrix.missing()[0].0.contains("redlock"));
    let none = update(&state, MatrixAction::Filter("no such lock".into()));
    assert!(render(none).contains("No matching locks."));
}

#[test]
fn cells_have_labels_and_details() {
    let state = full_matrix();
    let html = render(state.clone());
    assert!(
        html.contains("token-lua, client pauses (GC): data corrupted in")
            && html.contains("data-cell=\"token-lua-pause\"")
    );
    let cell = ("token-lua".to_owned(), FailureMode::Pause);
    let open = update(&state, MatrixAction::ToggleDetails(Some(cell.clone())));
    let replay_code =
        open.matrix.entry(&cell).and_then(|entry| entry.replay_code.clone()).expect("a pause causes a violation");
    let html = render(open.clone());
    assert!(html.contains("each applicable event of client A"), "the tested faults are described");
    assert!(html.contains(&format!("href=\"#{replay_code}\"")) && html.contains("class=\"cause\""));
    assert_eq!(update(&open, MatrixAction::ToggleDetails(Some(cell))).matrix.open, None, "a second click closes it");
}

#[test]
fn the_main_table_has_only_words_until_a_cell_is_opened() {
    let full = full_matrix();
    let main = full.apply(Action::Navigate("compare".into()));
    for figure in ["unsafe</span>*", "ok ≤"] {
        assert!(render(full.clone()).contains(figure) && !render(main.clone()).contains(figure), "{figure}");
    }
    let html = render(update(&main, MatrixAction::ToggleDetails(Some(("token-lua".into(), FailureMode::Pause)))));
    let (cells, details) = html.split_once("cell-result").expect("the details are open");
    assert!(
        crate::text_of(cells).contains("✕ unsafe")
            && details.contains("data corrupted in")
            && details.contains("Overlap: ")
    );
}

#[test]
fn the_matrix_is_localized() {
    let html = render(full_matrix().apply(Action::SetLanguage(Language::Chinese)));
    assert!(html.contains("客户端暂停") && html.contains("次数据损坏") && !html.contains("client pauses"));
}

#[test]
fn the_comparison_opens_on_the_small_table() {
    let state = full_matrix().apply(Action::Navigate("compare".into()));
    let names: Vec<String> = state.matrix.rows().iter().map(|row| row.name()).collect();
    assert_eq!(
        names,
        [
            "setnx-del",
            "setnx-expire",
            "set-nx-ex",
            "token-lua",
            "watchdog",
            "redlock",
            "fenced+fencing",
            "etcd+fencing",
            "none+atomic"
        ]
    );
    assert_eq!((state.matrix.progress(), state.matrix_job_key()), ((63, 63), None));
    let failures =
        |row| state.matrix.entries(row).iter().flatten().filter(|cell| cell.result.verdict.is_failure()).count();
    assert_eq!(state.matrix.rows().iter().map(failures).collect::<Vec<_>>(), [6, 6, 4, 3, 2, 2, 1, 0, 0]);
    let html = crate::text_of(&render(state));
    for expected in ["✕ unsafe", "■ stuck", "○ outage", "tokens from etcd", "Trade-off of v2"] {
        assert!(html.contains(expected), "{expected}");
    }
}

#[test]
fn the_stored_table_is_what_the_runs_give() {
    let matrix = &State::new(Language::English).matrix;
    let rows = matrix.rows();
    let keys = rows.iter().flat_map(|row| matrix.columns().iter().map(|column| matrix.shown_cell(row, *column)));
    let mut lines = String::new();
    for message in run_job(&JobRequest::Compare(keys.collect())) {
        let WorkerMessage::Cells(cells) = message else { panic!("{message:?}") };
        lines.extend(cells.iter().map(|cell| serde_json::to_string(cell).unwrap() + "\n"));
    }
    expect_test::expect_file!["../../src/state/main-table.jsonl"].assert_eq(&lines);
}
