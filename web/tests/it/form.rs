use locklab_core::i18n::Language;
use locklab_web::{Action, DesignAction, FormEdit, Question, State, Task};

use crate::render;
use crate::worker::run_job;

fn open() -> State {
    State::new(Language::English).apply(Action::Navigate("design".into()))
}

fn edit(state: &State, edit: FormEdit) -> State {
    state.apply(Action::Design(DesignAction::Edit(edit)))
}

fn questions(state: &State) -> Vec<Question> {
    let scenario = state.design_work().scenario().unwrap();
    let lock = scenario.lock.spec().unwrap();
    [Question::main(&scenario, &lock), Question::assumed(&scenario, &lock)].concat()
}

fn reviewed(state: State) -> State {
    let messages = run_job(&state.design_job().expect("the text has not been reviewed"));
    messages.into_iter().fold(state, |state, message| state.apply(Action::Design(DesignAction::Worker(message))))
}

#[test]
fn every_answer_is_read_back_from_the_text() {
    for (task, _) in Task::ALL {
        for lock in ["redisson", "redlock", "etcd", "none"] {
            let edits = [
                FormEdit::Answer("servers.redis", "sentinel".into()),
                FormEdit::Task(task),
                FormEdit::Answer("lock.kind", lock.into()),
            ];
            let state = edits.into_iter().fold(open(), |state, next| edit(&state, next));
            assert_eq!((Task::of(&state.design_work().scenario().unwrap()), &state.error), (task, &None), "{lock}");
            for Question { key, choices, .. } in questions(&state) {
                for answer in choices.iter().map(|(answer, _)| *answer).chain(choices.is_empty().then_some("7s")) {
                    let after = edit(&state, FormEdit::Answer(key, answer.into()));
                    assert!(
                        questions(&after).iter().any(|it| it.key == key && it.value == answer),
                        "{task:?} {lock} {key}={answer}"
                    );
                }
            }
        }
    }
}

#[test]
fn the_form_keeps_what_it_does_not_understand() {
    let text =
        open().design_work().text.replace("[lock]", "# Ours.\n[lock]\nretry = \"70ms\"") + "\n[clocks]\nB = \"+1s\"\n";
    let state = State::new(Language::English).apply(Action::EditText(text)).apply(Action::Navigate("design".into()));
    let edits = [
        FormEdit::Answer("lock.kind", "watchdog".into()),
        FormEdit::Answer("pause", "5s".into()),
        FormEdit::SwapSteps(0),
        FormEdit::ToggleTransaction,
        FormEdit::ToggleRuledOut("atomic".into()),
    ];
    let text = edits.into_iter().fold(state, |state, next| edit(&state, next)).design_work().text;
    for expected in ["# Ours.\n[lock]", "70ms", "+1s", "watchdog", r#""begin", "read", "lock""#, "ruled_out", "5s"] {
        assert!(text.contains(expected), "{expected}: {text}");
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test --all"]
fn an_applied_recommendation_needs_no_further_change() {
    let applied = reviewed(open()).apply(Action::Design(DesignAction::Apply));
    assert!(!render(applied.clone()).contains("Recommendation"), "the report of the older text is gone");
    let linked = open().apply(Action::Navigate(applied.route().unwrap()));
    assert!(render(reviewed(linked)).contains("Recommendation: stay"));
}

#[test]
fn another_task_keeps_the_answers() {
    let answers = [("work", "20s"), ("pause", "3s"), ("resource.guard", "version"), ("resource.stored_in", "mysql")];
    let state =
        answers.iter().fold(open(), |state, (key, value)| edit(&state, FormEdit::Answer(key, value.to_string())));
    for (task, _) in Task::ALL {
        let after = edit(&state, FormEdit::Task(task));
        let kept = questions(&after).iter().filter(|it| answers.contains(&(it.key, &it.value))).count();
        assert_eq!((kept, after.error), (answers.len(), None), "{task:?}");
    }
}

#[test]
fn a_linked_design_is_saved_only_once_it_is_changed() {
    let linked = open().apply(Action::Navigate(edit(&open(), FormEdit::Task(Task::Job)).route().unwrap()));
    assert!(linked.is_work_linked && !edit(&linked, FormEdit::SwapSteps(0)).is_work_linked);
}

#[test]
fn the_users_question_goes_only_when_its_number_changes() {
    let text = format!("question = 'Is 10 s enough?'\n{}", open().design_work().text);
    let state = State::new(Language::English).apply(Action::EditText(text));
    for (key, is_kept) in [("work", true), ("ttl", false)] {
        let slider = Action::Override(locklab_core::replay::Override { key: key.into(), value: "7s".into() });
        for after in [state.apply(slider), edit(&state, FormEdit::Answer(key, "7s".into()))] {
            assert_eq!(after.design_work().text.contains("enough"), is_kept, "{key}");
        }
    }
}

#[test]
fn the_users_title_stays_when_its_number_changes() {
    let text = open().design_work().text.replace("Our design", "Shop 10");
    let state = State::new(Language::English).apply(Action::EditText(text));
    assert!(edit(&state, FormEdit::Answer("ttl", "7s".into())).design_work().text.contains("Shop 10"));
}
