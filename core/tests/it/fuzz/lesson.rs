//! Fuzzes the parser of lessons, which reach the page in files and links.

use locklab_core::i18n::Language;
use locklab_core::teach::lesson::{Lesson, Story, with_own_scenarios};

const LESSONS: [(&str, Language); 4] = [
    (include_str!("../../../../docs/lessons/01-get-then-del.md"), Language::English),
    (include_str!("../../../../docs/lessons/03-token-requirements.md"), Language::English),
    (include_str!("../../../../docs/zh/lessons/01-get-then-del.md"), Language::Chinese),
    (include_str!("../../../../docs/zh/lessons/03-token-requirements.md"), Language::Chinese),
];

const DICTIONARY: &[&str] = &[
    "\n# ",
    "\n## ",
    "\n### ",
    "\n- ",
    "\n1. ",
    "\n> ",
    "\n===\n",
    "\n```\n",
    "\n```toml a.toml\n",
    "\n```diff\n",
    "\n~~~\n",
    "\n    ",
    "<!--",
    "-->",
    "<!-- at ",
    "<!-- in code -->",
    " --set ",
    " --lock ",
    "'",
    "\r",
    "\r\n",
    "\n\n",
    "\t",
    "\u{feff}",
    "锁",
];

#[test]
fn a_lesson_is_read_or_rejected_at_one_of_its_lines() {
    let samples = LESSONS.iter().flat_map(|(text, language)| [text.to_string(), with_own_scenarios(text, *language)]);
    let story = Story::split(include_str!("../../../../docs/lessons/story.md")).expect("a valid story");
    let samples = samples.chain([story.parts[1].clone()]);
    super::fuzz(&Vec::from_iter(samples.map(String::into_bytes)), DICTIONARY, run);
}

fn run(input: &[u8]) {
    let text = String::from_utf8_lossy(input);
    let lines = 1..=text.split('\n').count();
    match Lesson::parse(&text) {
        Ok(lesson) => {
            assert!(lesson.answers.len() >= 2 && !lesson.question.is_empty());
            assert!(lesson.variations.iter().chain([&lesson.reveal]).all(|demo| lines.contains(&demo.line)));
        }
        Err(error) => {
            assert!(lines.contains(&error.line), "{error}");
            assert!(!error.in_file("lesson.md", &text).to_string().is_empty());
        }
    }
}
