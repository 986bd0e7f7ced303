//! Checks that every lesson parses, its runs exist, and exactly one of its answers is correct.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use locklab_core::check::check;
use locklab_core::i18n::Language;
use locklab_core::scenario::library;
use locklab_core::sim::Run;
use locklab_core::teach::lesson::{COURSE, Demo, Lesson};

use crate::support;

fn lessons_dir(language: Language) -> PathBuf {
    let docs = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../docs");
    match language {
        Language::English => docs.join("lessons"),
        Language::Chinese => docs.join("zh/lessons"),
    }
}

#[expect(clippy::disallowed_methods, reason = "a test reads the files that it tests")]
fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

fn lesson(stem: &str, language: Language) -> Lesson {
    let path = lessons_dir(language).join(stem).with_extension("md");
    let text = read(&path);
    Lesson::parse(&text, language).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

fn run_demo(demo: &Demo) -> Run {
    let built_in = library::find(&demo.scenario).unwrap_or_else(|| panic!("no scenario {}", demo.scenario));
    let scenario = support::scenario(built_in.name, built_in.text);
    let expected = scenario.expectations.iter().any(|expectation| *expectation.lock == *demo.lock);
    assert!(expected, "{} has no expectation for {}", demo.scenario, demo.lock);
    support::run(&scenario, &demo.lock)
}

#[test]
fn the_course_lists_every_lesson_file() {
    for language in Language::ALL {
        let files = fs::read_dir(lessons_dir(language)).expect("a folder of lessons").flatten();
        let stems =
            files.map(|file| file.path()).filter(|path| path.extension().is_some_and(|extension| extension == "md"));
        let stems: BTreeSet<String> = stems
            .map(|path| path.file_stem().expect("a name").to_string_lossy().into_owned())
            .filter(|stem| stem != "README")
            .collect();
        assert_eq!(stems.into_iter().collect::<Vec<_>>(), COURSE);
    }
}

#[test]
fn exactly_one_answer_of_each_lesson_is_right() {
    for stem in COURSE {
        let lesson = lesson(stem, Language::English);
        let run = run_demo(&lesson.reveal);
        let report = check(&run.history);
        let correct = lesson.answers.iter().filter(|answer| {
            let is_true = answer.claim.is_true(&run.history, &report);
            is_true.unwrap_or_else(|error| panic!("{stem}: {error}"))
        });
        let correct: Vec<&str> = correct.map(|answer| answer.text.as_str()).collect();
        assert_eq!(correct.len(), 1, "{stem}: {correct:?}");
    }
}

#[test]
fn the_two_runs_of_a_lesson_have_different_verdicts() {
    for stem in COURSE {
        let lesson = lesson(stem, Language::English);
        let verdicts = [&lesson.reveal, &lesson.variation].map(|demo| check(&run_demo(demo).history).verdicts);
        assert_ne!(verdicts[0], verdicts[1], "{stem}");
    }
}

#[test]
fn a_lesson_is_the_same_in_both_languages() {
    for stem in COURSE {
        let [english, chinese] = Language::ALL.map(|language| lesson(stem, language));
        let runs = |lesson: &Lesson| {
            [&lesson.reveal, &lesson.variation].map(|demo| (demo.scenario.clone(), demo.lock.clone()))
        };
        let claims = |lesson: &Lesson| lesson.answers.iter().map(|answer| answer.claim.clone()).collect::<Vec<_>>();
        assert_eq!(runs(&english), runs(&chinese), "{stem}");
        assert_eq!(claims(&english), claims(&chinese), "{stem}");
        assert_eq!(english.key_points.len(), chinese.key_points.len(), "{stem}");
        for text in [
            &english.introduction,
            &english.question,
            &english.teacher_notes,
            &chinese.introduction,
            &chinese.question,
            &chinese.teacher_notes,
        ] {
            assert!(!text.is_empty(), "{stem}");
        }
    }
}

#[test]
fn lesson_errors_include_the_line_number() {
    let valid = read(&lessons_dir(Language::English).join("01-setnx.md"));
    let error = |text: &str| Lesson::parse(text, Language::English).expect_err("invalid lesson").to_string();
    let errors = [
        error(""),
        error(&valid.replace("## Predict", "## Guess")),
        error(&valid.replace("<!-- happens B.acquired -->", "")),
        error(&valid.replace("happens B.acquired", "perhaps B.acquired")),
        error(&valid.replace("violated no-deadlock", "violated no-deadlok")),
        error(&valid.replacen("locklab run", "run", 1)),
    ];
    expect_test::expect![[r###"
        line 1: expected a title: `# ...`
        line 11: expected the heading "## Predict"
        line 13: expected a claim after the answer, such as `<!-- violated no-stale-write -->`
        line 13: expected violated, holds, happens or never, found "perhaps"
        line 15: unknown property "no-deadlok"; did you mean "no-deadlock"?
        line 26: expected a console block with `locklab run SCENARIO --lock LOCK`"###]]
    .assert_eq(&errors.join("\n"));
}
