//! The contents of the lessons.

use std::collections::BTreeSet;
use std::fs;
use std::sync::Arc;

use locklab_core::compare::FailureMode;
use locklab_core::i18n::Language;
use locklab_core::locks;
use locklab_core::teach::game::LEVELS;
use locklab_core::teach::lesson::{Cue, Demo, Lesson};
use locklab_core::view::svg::{Hover, Options, StyleSheet, svg};
use locklab_core::view::{AxisMode, Diagram, Point};
use locklab_web::{Action, COURSE, Chapter, Deck, MatrixAction, Position, Runner, State, View};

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
        let stem = &chapter.stem;
        let deck = Deck::of_lesson(chapter, &mut Runner::default()).unwrap_or_else(|error| panic!("{stem}: {error:?}"));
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
            let cues: Vec<_> =
                demo.narration.iter().map(|narration| Cue { line: 0, ..narration.cue.clone() }).collect();
            let run = demo.run.clone();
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
        let mut claims: Vec<_> = lesson.answers.iter().map(|answer| answer.claim.clone()).collect();
        claims.iter_mut().for_each(|claim| claim.line = 0);
        assert!(!lesson.summary.is_empty() && !lesson.key_points.is_empty(), "{}", lesson.title);
        let cues: Vec<_> = lesson.lead_up.iter().map(|narration| Cue { line: 0, ..narration.cue.clone() }).collect();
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
pub fn slides(chapter: &Arc<Chapter>) -> impl Iterator<Item = State> + use<> {
    let first = State::new(Language::English).apply(Action::Navigate(format!("lessons/{}", chapter.stem)));
    std::iter::successors(Some(first), |state| {
        state.presentation.as_ref()?.next()?;
        Some(next_slide(state))
    })
}

/// Returns every slide, level and table of the tour in order.
fn tour() -> Vec<State> {
    let states = std::iter::successors(Some(crate::open("tour")), |state| Some(next_slide(state)));
    states.take_while(|state| state.open_stem().is_some()).collect()
}

#[test]
fn the_tour_has_at_most_60_slides_with_every_level_and_v1_within_five_clicks() {
    let tour = tour();
    assert!(tour.len() <= 60, "{}", tour.len());
    // The first click opens the tour.
    assert_eq!(tour[4].route().unwrap(), "tour/v1");
    assert!(tour.iter().filter(|state| state.view == View::Game).filter_map(|state| state.game.level()).eq(&LEVELS));
}

/// The tour selects slides by number, so an edit of a lesson can change it.
#[test]
fn the_tour_has_the_intended_slides() {
    let start = |state: &State| {
        let words = state.presentation.as_ref()?.slide().text.english().split_whitespace();
        Some(words.take(9).collect::<Vec<_>>().join(" ") + "\n")
    };
    expect_test::expect![[r#"
        A shop has 10 items in stock. Two programs,
        **A** reads the stock: 10. A bar marks a
        **B** also read 10, so it writes 9, just
        A *lock* lets one client at a time into
        Redis keeps a key until somebody deletes it, and
        In v2, the holder follows `SETNX` with `EXPIRE`. This
        The TTL runs out, and Redis deletes the key.
        **B** makes its sale. A lock that expires is
        Redis has created **A**'s key. The network is slow,
        **A** crashes while it waits for that answer.
        **A** never sent `EXPIRE`, so the key has no
        In v3, one `SET` creates the key only if
        **A** crashes at the same point, but its key
        The v3 lock is a lease of 6 s,
        **A**'s lease expires. Nobody tells **A**, which still believes
        **B** takes the free lock. **A** and **B** are
        `DEL` does not check who owns the key, so
        In v4, the key's value, such as `A-1`, is
        **A**'s script finds **B**'s token, deletes nothing and answers
        In v5, each holder runs a *watchdog*: a timer
        The renewals have kept the lease alive, so **B**
        Slow work is now safe, as long as the
        A GC pause has frozen **A**. It will last
        The watchdog is part of **A**, so it is
        **A** wakes up, unaware that any time has passed,
        Redis itself can crash, so it often has standby
        The master crashes before the key is replicated.
        A replica becomes the new master. This is a
        The new master never saw **A**'s key, so it
        *Redlock* does without replicas. A client asks five independent
        A network fault, a *partition*, keeps **A** from two
        A time correction moves the clock of node-3 forward
        Three nodes are free, and all of them accept
        No lease can stop a late write, so the
        **A** is paused, and its lease expires.
        **B** writes 9. The highest token that the stock
        The stock rejects any token lower than the highest
        Many resources, such as a file or another company's
        The update is lost. The protection comes from the
        The balance is 0. **A** deposits 100, and **B**
        **A** holds the lock and adds 100. The ledger's
        **A** retries, and the ledger adds its 100 a
        Each deposit now carries an id that stays the
        The ledger knows the key of **A**'s retry. It
        Ask what your lock is for. If it is
        One item is left, and three clients try to
        How many items are sold?
        **A**'s command arrives first and takes the stock to
        There is no gap between a read and a
    "#]]
    .assert_eq(&tour().iter().filter_map(start).collect::<String>());
}

#[test]
fn the_tour_introduces_each_term_before_it_shows_it_and_uses_round_numbers() {
    const TERMS: [[&str; 2]; 12] = [
        ["critical section", "临界区"],
        ["lost update", "丢失更新"],
        ["deadlock", "死锁"],
        ["lease", "租约"],
        ["atomic", "原子"],
        ["concurrent holders", "同时持锁"],
        ["foreign release", "误删他人的锁"],
        ["owner token", "持有者令牌"],
        ["watchdog", "看门狗"],
        ["fencing token", "fencing token"],
        ["resource", "资源"],
        ["master", "主节点"],
    ];
    let slides = Vec::from_iter(tour().into_iter().filter(|state| state.presentation.is_some()));
    for (column, language) in Language::ALL.into_iter().enumerate() {
        let screens: Vec<_> = slides.iter().map(|state| screen(state, language)).collect();
        for term in TERMS.map(|term| term[column]) {
            // "Release" contains "lease".
            let shows = |text: &str| {
                text.match_indices(term).any(|(start, _)| !text[..start].ends_with(|c: char| c.is_ascii_alphabetic()))
            };
            let Some((text, _)) = screens.iter().find(|(text, pictures)| shows(text) || shows(pictures)) else {
                panic!("`{term}` is never shown");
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
            exact.extend(lines.filter(numbers).map(|line| (state.route(), line.to_owned())));
        }
    }
    assert!(exact.is_empty(), "{exact:#?}");
}
