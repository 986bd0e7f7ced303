//! The errors of the lesson parser. The web crate, which contains the course, tests the lessons themselves.

use locklab_core::i18n::Language;
use locklab_core::teach::lesson::Lesson;

#[test]
fn lesson_errors_include_the_line_number() {
    let valid = include_str!("../../../docs/lessons/01-setnx.md");
    let error = |text: &str| Lesson::parse(text, Language::English).expect_err("invalid lesson").to_string();
    let errors = [
        error(""),
        error("# A title"),
        error(&valid.replace("## Predict", "## Guess")),
        error(&valid.replace("<!-- happens B.acquired -->", "")),
        error(&valid.replace("happens B.acquired", "perhaps B.acquired")),
        error(&valid.replace("violated no-deadlock", "violated no-deadlok")),
        error(&valid.replacen("locklab run", "run", 1)),
        error(&valid.replace("<!-- at A.acquired A.read B.waiting -->", "")),
    ];
    expect_test::expect![[r###"
        line 1: expected a title: `# ...`
        line 1: expected one line under the title that says what the lesson teaches: `> ...`
        line 15: expected the heading "## Predict"
        line 17: expected a claim after the answer, such as `<!-- violated no-stale-write -->`
        line 17: expected violated, holds, happens or never, found "perhaps"
        line 19: unknown property "no-deadlok"; did you mean "no-deadlock"?
        line 32: expected a console block with `locklab run SCENARIO --lock LOCK`
        line 8: expected the events that the sentence is about, such as `<!-- at A.read -->`"###]]
    .assert_eq(&errors.join("\n"));
}
