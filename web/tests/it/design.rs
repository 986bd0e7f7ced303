//! How the page shows a design review.

use locklab_web::worker::{JobRequest, WorkerMessage};
use locklab_web::{Action, DesignAction, FormEdit, State};

use crate::form::{edit, filled_in};
use crate::form_systems::quick_request;
use crate::render;
use crate::worker::run_job;

fn receive(state: State, message: WorkerMessage) -> State {
    state.apply(Action::Design(DesignAction::Worker(message)))
}

#[test]
fn what_goes_wrong_is_drawn_while_the_cure_is_sought() {
    let state = filled_in("edit-value", &[]);
    let messages = run_job(&JobRequest::Design(quick_request(&state)));
    let state = messages.into_iter().take_while(|it| !it.is_last()).fold(state, receive);
    let html = render(state.clone());
    for expected in ["Looking for a cure", "but yours last 8 s", "was lost", "drawing wide"] {
        assert!(html.contains(expected), "{expected}");
    }
    assert!(render(state.apply(Action::Design(DesignAction::Toggle))).contains("was lost"), "Stop keeps it");
    assert_eq!(edit(&state, FormEdit::Answer("ttl", "30s".into())).design_diagnosis(), None);
}
