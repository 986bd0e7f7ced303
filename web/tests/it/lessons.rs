use locklab_core::i18n::Language;
use locklab_core::teach::lesson::COURSE;
use locklab_web::{Action, LessonAction, Stage, State, View};

use crate::render;

const FIRST: &str = include_str!("../../../docs/lessons/01-setnx.md");
const FIRST_IN_CHINESE: &str = include_str!("../../../docs/zh/lessons/01-setnx.md");

/// Opens the first lesson and delivers its text.
fn first_lesson(language: Language) -> State {
    let text = match language {
        Language::English => FIRST,
        Language::Chinese => FIRST_IN_CHINESE,
    };
    let state = State::new(language).apply(Action::Navigate(format!("lessons/{}", COURSE[0])));
    assert_eq!(state.lessons.missing(language), [0]);
    state.apply(Action::Lesson(LessonAction::Fetched { lesson: 0, language, text: text.to_owned() }))
}

#[test]
fn the_answer_is_hidden_before_the_reveal() {
    for language in Language::ALL {
        let html = render(first_lesson(language));
        assert!(html.contains("type=\"radio\"") && !html.contains("is-correct") && !html.contains("class=\"timeline"));
    }
}

#[test]
fn the_reveal_loads_the_run_and_marks_the_answers() {
    let state = first_lesson(Language::English)
        .apply(Action::Lesson(LessonAction::SelectAnswer(0)))
        .apply(Action::Lesson(LessonAction::Next));
    assert_eq!((state.lessons.stage, state.error.clone()), (Stage::Answer, None));
    assert_eq!((state.loaded.source.name(), &*state.loaded.lock), ("crash/holder-crash", "setnx-del"));
    let html = render(state.clone());
    assert_eq!((html.matches("answer is-correct").count(), html.matches("answer is-incorrect").count()), (1, 2));

    let changed = state.apply(Action::Lesson(LessonAction::GoTo(Stage::Variation)));
    assert_eq!((changed.lessons.stage, &*changed.loaded.lock), (Stage::Variation, "token-lua"));
    assert!(render(changed.clone()).contains("key-points"));
    let back = changed.apply(Action::Lesson(LessonAction::GoTo(Stage::Run)));
    assert_eq!((back.lessons.stage, &*back.loaded.lock), (Stage::Run, "setnx-del"));
}

#[test]
fn next_and_previous_visit_every_stage() {
    use Stage::{Answer, Explanation, KeyPoints, Question, Run, Variation};
    let (forward, back) = (Action::Lesson(LessonAction::Next), Action::Lesson(LessonAction::Previous));
    let mut states = vec![first_lesson(Language::English)];
    for (lesson, stage) in [(0, Answer), (0, Run), (0, Explanation), (0, Variation), (0, KeyPoints), (1, Question)] {
        let next = states.last().expect("the list is not empty").apply(forward.clone());
        assert_eq!((next.lessons.lesson, next.lessons.stage), (Some(lesson), stage));
        states.push(next);
    }
    let mut state = states.pop().expect("the list is not empty");
    for before in states.iter().rev() {
        state = state.apply(back.clone());
        assert_eq!((state.lessons.lesson, state.lessons.stage), (before.lessons.lesson, before.lessons.stage));
    }
    assert_eq!(state.apply(back).lessons.lesson, Some(0), "nothing comes before the first");
}

#[test]
fn an_answer_cannot_be_changed_after_the_reveal() {
    let state = first_lesson(Language::English)
        .apply(Action::Lesson(LessonAction::SelectAnswer(2)))
        .apply(Action::Lesson(LessonAction::Next));
    assert_eq!(state.apply(Action::Lesson(LessonAction::SelectAnswer(0))).lessons.selected_answer, Some(2));
}

#[test]
fn teachers_notes_have_a_route_and_show_the_answers() {
    let state = first_lesson(Language::English);
    let notes = state.apply(Action::Navigate(format!("lessons/{}/notes", COURSE[0])));
    assert_eq!((notes.view, notes.lessons.shows_notes), (View::Lessons, true));
    let html = render(notes.clone());
    assert!(html.contains("is-correct") && html.contains("finally"));
    assert_eq!(notes.route(), Some(format!("lessons/{}/notes", COURSE[0])));
}

#[test]
fn an_unknown_lesson_opens_the_list() {
    let state = State::new(Language::English).apply(Action::Navigate("lessons/99-nothing".to_owned()));
    assert_eq!((state.view, state.lessons.lesson), (View::Lessons, None));
    assert_eq!(state.lessons.missing(Language::English).len(), COURSE.len());
    assert!(render(state).contains(COURSE[3]));
}

#[test]
fn a_lesson_that_fails_to_load_shows_the_error() {
    let (lesson, language) = (0, Language::English);
    let state = State::new(language).apply(Action::Navigate(format!("lessons/{}", COURSE[lesson])));
    for (action, expected) in [
        (LessonAction::FetchFailed { lesson, language }, "failed to download"),
        (LessonAction::Fetched { lesson, language, text: "<html>".into() }, "failed to parse"),
    ] {
        let html = render(state.apply(Action::Lesson(action)));
        assert!(html.contains(expected) && !html.contains("Loading…"), "{html}");
    }
}
