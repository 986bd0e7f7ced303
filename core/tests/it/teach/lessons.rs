//! The errors of the lesson parser. The web crate, which contains the course, tests the lessons themselves.

use locklab_core::teach::lesson::Lesson;

#[test]
fn lesson_errors_include_the_line_number() {
    let valid = include_str!("lesson.md");
    let error = |text: &str| Lesson::parse(text).expect_err("invalid lesson").to_string();
    let errors = [
        error(""),
        error("# A title"),
        error(&valid.replace("## Predict", "## Guess")),
        error(&valid.replace("<!-- happens B.acquired -->", "")),
        error(&valid.replace("happens B.acquired", "perhaps B.acquired")),
        error(&valid.replace("violated no-deadlock", "violated no-deadlok")),
        error(&valid.replacen("locklab run", "run", 1)),
        error(&valid.replace("<!-- at A.acquired A.read B.waiting -->", "")),
        error(&valid.replace("--lock setnx-del", "--live")),
        error(&valid.replace("crash/holder-crash", "mine.toml")),
        error(&valid.replace("## Key points", "## Summary")),
        error(&valid.replace("## Question", "A late paragraph.\n\n## Question")),
        error(&format!("```toml mine.toml\ntitle = 'x'\nlock = [\n```\n{valid}")),
        error(&valid.repeat(40)),
        error("# A title\n\n```console\nlocklab run failover/before-replication\n```\n\n## Question"),
        error("# A title\n\n```diff\n+a\n```\n\n```diff\n+b\n```"),
    ];
    expect_test::expect![[r###"
        line 1: expected a title: `# ...`
        line 1: expected the heading "## Question"
        line 15: expected the heading "## Predict"
        line 17: expected a claim after the answer, such as `<!-- violated no-stale-write -->`
        line 17: expected a claim after the answer, such as `<!-- violated no-stale-write -->`
        line 19: unknown name "no-deadlok"
        line 23: expected a code block with one command: `locklab run SCENARIO [--lock LOCK] [--set KEY=VALUE]...`
        line 8: expected the events that the sentence is about, such as `<!-- at A.read -->`
        line 24: expected a code block with one command: `locklab run SCENARIO [--lock LOCK] [--set KEY=VALUE]...`
        line 24: the lesson has no scenario named mine.toml
        line 49: no slide would show this
        line 11: expected the heading "## Question"
        line 3: invalid TOML: unclosed array, expected `]`
        line 1: a lesson may have at most 64 kB
        line 7: after a run in the introduction, expected a `### heading` for the run in question
        line 7: a run may have only one `diff` block"###]]
    .assert_eq(&errors.join("\n"));
}

#[test]
fn an_empty_scenario_at_the_end_is_reported_at_its_fence() {
    assert_eq!(Lesson::parse("# A title\n\n```toml mine.toml").expect_err("invalid lesson").line, 3);
}

#[test]
fn an_error_is_reported_at_its_cause() {
    let error = |text: &str| Lesson::parse(text).expect_err("invalid lesson").to_string();
    let scenario = "```toml mine.toml\ntitle = 'x'\nlock.kind = 'v4'\n[[client]]\nname = 'A'\nwork = '8s'\n```\n";
    let lesson = include_str!("lesson.md").replacen("crash/holder-crash", "mine.toml", 1);
    assert!(error(&format!("{}{lesson}", scenario.replace("work", "wrok"))).starts_with("line 6: unknown key"));
    let unclosed = lesson.replacen("setnx-del\n```", "setnx-del", 1);
    assert_eq!(error(&format!("{unclosed}\n{scenario}")), "line 23: this code block is not closed");
}
