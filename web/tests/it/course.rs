//! The contents of the lessons.

use std::collections::BTreeSet;
use std::fs;

use locklab_core::compare::FailureMode;
use locklab_core::i18n::Language;
use locklab_core::locks;
use locklab_core::teach::lesson::{Demo, Lesson};
use locklab_core::view::svg::{Hover, Options, StyleSheet, svg};
use locklab_core::view::{AxisMode, Diagram, Point};
use locklab_web::{Action, COURSE, Chapter, Deck, MatrixAction, Position, SlideKind, State, TourLength};

use crate::worker::run_job;
use crate::{next_slide, render, text_of};

#[test]
fn the_course_lists_every_lesson_file() {
    for folder in ["lessons", "zh/lessons"] {
        let files = fs::read_dir(format!("{}/../docs/{folder}", env!("CARGO_MANIFEST_DIR"))).unwrap();
        let mut names: BTreeSet<String> = files.map(|file| file.unwrap().file_name().into_string().unwrap()).collect();
        names.remove("README.md");
        assert_eq!(names, COURSE.iter().map(|chapter| format!("{}.md", chapter.stem)).collect());
    }
}

#[test]
fn every_lesson_has_one_right_answer_two_outcomes_and_moments_in_order() {
    for chapter in COURSE.iter() {
        let stem = chapter.stem;
        let deck = Deck::of_lesson(chapter).unwrap_or_else(|error| panic!("{stem}: {error:?}"));
        assert_eq!(deck.answers.iter().filter(|(_, is_correct)| *is_correct).count(), 1, "{stem}");
        let runs: Vec<_> = deck.slides.chunk_by(|slide, next| slide.loaded == next.loaded).collect();
        assert!(runs.iter().all(|slides| slides.is_sorted_by_key(|slide| slide.position)), "{stem}");
        let verdicts: Vec<_> = runs.iter().map(|slides| &slides[0].loaded.run().unwrap().report.verdicts).collect();
        assert!(matches!(verdicts[..], [first, .., last] if first != last), "{stem}");
        assert_eq!(runs.len(), 1 + chapter.lesson(Language::English).variations.len(), "{stem}");
    }
}

#[test]
fn a_lesson_has_the_same_structure_in_both_languages() {
    let structure = |lesson: &Lesson| {
        let demo = |demo: &Demo| {
            let cues: Vec<_> = demo.narration.iter().map(|narration| narration.cue.clone()).collect();
            let run = (demo.scenario.clone(), demo.lock.clone(), demo.settings.clone());
            assert!(!demo.conclusion.is_empty(), "{}", lesson.title);
            let pictures: Vec<_> = demo.introduction.iter().map(|paragraph| paragraph.picture).collect();
            (run, cues, pictures, demo.action.is_some())
        };
        for variation in &lesson.variations {
            let is_narrated = !variation.introduction.is_empty() && !variation.narration.is_empty();
            assert!(is_narrated && variation.action.is_some(), "{}", lesson.title);
        }
        let variations: Vec<_> = lesson.variations.iter().map(demo).collect();
        assert!(!lesson.reveal.introduction.is_empty() && !lesson.teacher_notes.is_empty(), "{}", lesson.title);
        let claims: Vec<_> = lesson.answers.iter().map(|answer| answer.claim.clone()).collect();
        let cues: Vec<_> = lesson.lead_up.iter().map(|narration| narration.cue.clone()).collect();
        (cues, claims, demo(&lesson.reveal), variations, lesson.key_points.matches("\n- ").count())
    };
    for chapter in COURSE.iter() {
        let [english, chinese] = Language::ALL.map(|language| structure(chapter.lesson(language)));
        assert_eq!(english, chinese, "{}", chapter.stem);
    }
}

/// Returns the slide's Markdown, and the visible text of its timeline and diagram.
fn screen(state: &State, language: Language) -> (String, String) {
    let (slide, run) = (state.presentation.as_ref().unwrap().slide(), state.loaded.run().unwrap());
    let present = Point { time: state.cursor.at, event: state.cursor.events as u32 };
    let present = (slide.position != Position::End).then_some(present);
    let axis = if state.linear_end().is_some() { AxisMode::Linear } else { AxisMode::Adaptive };
    let (style, hover) = (StyleSheet::External, Hover::Page);
    let options = Options { language, present, axis, style, hover, ..Options::default() };
    let (header, snapshot) = (&run.history.header, &run.snapshots.after(state.cursor.events));
    let diagram = Diagram { header, scene: &run.scene, snapshot, step: None, focus: &[], max_records: 2 };
    let pictures = svg(&run.scene, &options) + &diagram.svg(language);
    let texts = pictures.lines().filter(|line| line.contains("<text")).map(text_of);
    (slide.text.in_language(language).replace("\n  ", " ").replace('\n', " "), texts.collect::<Vec<_>>().join("\n"))
}

/// Returns every slide of a lesson in order.
pub fn slides(chapter: &Chapter) -> impl Iterator<Item = State> + use<> {
    let first = State::new(Language::English).apply(Action::Navigate(format!("lessons/{}", chapter.stem)));
    std::iter::successors(Some(first), |state| {
        state.presentation.as_ref()?.next()?;
        Some(next_slide(state))
    })
}

/// Returns every slide of the tour in order.
fn tour_slides(length: TourLength) -> Vec<State> {
    let first = State::new(Language::English).apply(Action::Navigate(length.slug().to_owned()));
    let states = std::iter::successors(Some(first), |state| Some(next_slide(state)));
    states.take_while(|state| state.open_stem().is_some()).filter(|state| state.presentation.is_some()).collect()
}

/// Estimates the time for a slide: 200 words a minute, 2 s for the picture, and 10 s to choose an answer.
fn seconds_for(state: &State) -> f64 {
    let slide = state.presentation.as_ref().unwrap().slide();
    let words = slide.text.english().split_whitespace().count() as f64;
    words * 0.3 + if slide.kind == SlideKind::Question { 12.0 } else { 2.0 }
}

#[test]
fn the_tour_takes_as_long_as_it_says() {
    for length in TourLength::ALL {
        let slides = tour_slides(length);
        let minutes = slides.iter().map(seconds_for).sum::<f64>() / 60.0;
        assert!((0.75..=1.0).contains(&(minutes / f64::from(length.minutes()))), "{length:?} takes {minutes} minutes");
        assert!(render(slides[0].clone()).contains(length.label().english()));
    }
}

#[test]
fn the_short_tour_keeps_its_route_and_ends_after_fencing() {
    let last = tour_slides(TourLength::Short).pop().unwrap();
    let route = last.route().unwrap();
    assert!(route.starts_with("short-tour/09-fencing/") && TourLength::Short.minutes() <= 10, "{route}");
    assert!(render(State::new(Language::English).apply(Action::Navigate(route))).contains("end of the short tour"));
}

#[test]
fn the_tour_introduces_each_term_before_it_shows_it_and_uses_round_numbers() {
    TourLength::ALL.into_iter().for_each(assert_terms_and_numbers);
}

fn assert_terms_and_numbers(length: TourLength) {
    const TERMS: [[&str; 2]; 14] = [
        ["critical section", "临界区"],
        ["lost update", "丢失更新"],
        ["deadlock", "死锁"],
        ["lease", "租约"],
        ["atomic", "原子"],
        ["concurrent holders", "同时持锁"],
        ["foreign release", "误删他人的锁"],
        ["owner token", "持有者令牌"],
        ["watchdog", "看门狗"],
        ["fencing token", "防护令牌"],
        ["resource", "资源"],
        ["master", "主节点"],
        ["failover", "主从切换"],
        ["version", "版本号"],
    ];
    let slides = tour_slides(length);
    for (column, language) in Language::ALL.into_iter().enumerate() {
        let screens: Vec<_> = slides.iter().map(|state| screen(state, language)).collect();
        for term in TERMS.map(|term| term[column]) {
            // "Release" contains "lease", and the lock has versions too.
            let shows = |text: &str| {
                let text = text.replace("version 1 (v1)", "");
                text.match_indices(term).any(|(start, _)| !text[..start].ends_with(|c: char| c.is_ascii_alphabetic()))
            };
            let Some((text, _)) = screens.iter().find(|(text, pictures)| shows(text) || shows(pictures)) else {
                assert_eq!(length, TourLength::Short, "`{term}` is never shown");
                continue;
            };
            assert!(text.contains(&format!("*{term}*")), "`{term}` is first shown at: {text}");
        }
        for (text, pictures) in &screens {
            let is_exact = |text: &str| text.contains(".001") || text.contains(".999");
            assert!(!is_exact(text) && !is_exact(pictures) && !pictures.contains("overrun"), "{text}\n{pictures}");
        }
    }
}

#[test]
fn the_table_of_the_tour_has_no_ids() {
    let state = State::new(Language::English).apply(Action::Navigate("tour/table".to_owned()));
    let cells = run_job(&state.matrix.job()).into_iter().map(MatrixAction::Worker);
    let tour = text_of(&render(cells.fold(state, |state, cells| state.apply(Action::Matrix(cells)))));
    assert!(tour.contains("worse than v1 in: release is delayed"), "{tour}");
    let names = locks::all_specs().iter().map(|spec| spec.name.to_string());
    for id in names.chain(FailureMode::ALL.map(FailureMode::name)).filter(|id| id.contains('-')) {
        assert!(!tour.contains(&id), "{id}");
    }
}

#[test]
fn lessons_use_round_numbers() {
    // `1.25s` and `299.9s` are read at a glance, but `15.01s` is not.
    let is_exact = |number: &str| {
        let digits = number.trim_matches(['0', '.']).bytes().filter(u8::is_ascii_digit).count();
        digits > 3 && number.trim_matches('.').split_once('.').is_some_and(|(_, decimals)| decimals.len() > 1)
    };
    let mut exact = BTreeSet::new();
    for state in COURSE.iter().flat_map(slides) {
        for (text, pictures) in Language::ALL.map(|language| screen(&state, language)) {
            let lines = pictures.lines().chain([text.as_str()]);
            let numbers = |line: &&str| line.split(|c: char| !c.is_ascii_digit() && c != '.').any(is_exact);
            exact.extend(lines.filter(numbers).map(|line| (state.open_stem(), line.to_owned())));
        }
    }
    assert!(exact.is_empty(), "{exact:#?}");
}
