//! Mutation fuzzing of the scenario parser: any input must yield a scenario or well-formed diagnostics.

use locklab_core::i18n::Language;
use locklab_core::scenario::{Scenario, set};
use proptest::prelude::*;

const VALID: &str = include_str!("../../../scenarios/expiry/gc-pause.toml");

/// A dictionary of tokens that are significant to the parser.
const TOKENS: [&str; 24] = [
    "\"",
    "'",
    "\"\"\"",
    "[",
    "]",
    "[[",
    "{",
    "}",
    "=",
    "#",
    "\n",
    "\\",
    ".",
    "+",
    "#2",
    "10s",
    "-1",
    "99999999999999999999",
    "A.acquired",
    "redis.executed SET by A",
    "[expect.none]",
    "[[fault]]",
    "停顿",
    "\u{202e}",
];

#[derive(Clone, Debug)]
enum Mutation {
    Insert(prop::sample::Index, &'static str),
    Remove(prop::sample::Index, usize),
    SwapLines(prop::sample::Index, prop::sample::Index),
    RepeatLine(prop::sample::Index, usize),
}

fn mutation() -> impl Strategy<Value = Mutation> {
    let index = any::<prop::sample::Index>;
    prop_oneof![
        (index(), prop::sample::select(&TOKENS[..])).prop_map(|(at, token)| Mutation::Insert(at, token)),
        (index(), 1..30_usize).prop_map(|(at, length)| Mutation::Remove(at, length)),
        (index(), index()).prop_map(|(one, other)| Mutation::SwapLines(one, other)),
        (index(), 1..70_usize).prop_map(|(line, times)| Mutation::RepeatLine(line, times)),
    ]
}

fn apply(text: &str, mutation: &Mutation) -> String {
    let mut chars: Vec<char> = text.chars().collect();
    let mut lines: Vec<&str> = text.split('\n').collect();
    match mutation {
        Mutation::Insert(at, token) => {
            let at = at.index(chars.len() + 1);
            chars.splice(at..at, token.chars());
            chars.into_iter().collect()
        }
        Mutation::Remove(at, length) => {
            let at = at.index(chars.len() + 1);
            chars.drain(at..chars.len().min(at + length));
            chars.into_iter().collect()
        }
        Mutation::SwapLines(one, other) => {
            let (one, other) = (one.index(lines.len()), other.index(lines.len()));
            lines.swap(one, other);
            lines.join("\n")
        }
        Mutation::RepeatLine(line, times) => {
            let at = line.index(lines.len());
            let line = lines[at];
            lines.splice(at..at, std::iter::repeat_n(line, *times));
            lines.join("\n")
        }
    }
}

fn check_parse(text: &str) -> Result<(), TestCaseError> {
    let Err(errors) = Scenario::parse("x.toml", text) else { return Ok(()) };
    prop_assert!(!errors.diagnostics.is_empty());
    for diagnostic in &errors.diagnostics {
        prop_assert!(diagnostic.line >= 1 && diagnostic.column >= 1 && diagnostic.length >= 1);
        prop_assert!(!diagnostic.message.english().is_empty() && !diagnostic.message.chinese().is_empty());
        prop_assert!(diagnostic.line <= text.matches('\n').count() + 1);
    }
    for language in Language::ALL {
        prop_assert!(errors.render(language).lines().all(|line| line.chars().count() < 2_000));
    }
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2_000, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn mutated_scenarios_are_handled(mutations in prop::collection::vec(mutation(), 1..6)) {
        let text = mutations.iter().fold(VALID.to_owned(), |text, mutation| apply(&text, mutation));
        check_parse(&text)?;
    }

    #[test]
    fn arbitrary_text_is_handled(text in "\\PC{0,200}") {
        check_parse(&text)?;
    }

    #[test]
    fn arbitrary_overrides_are_handled(key in "[a-zA-Z0-9._]{0,20}", value in "\\PC{0,30}") {
        if let Ok(text) = set(VALID, &format!("{key}={value}")) {
            check_parse(&text)?;
        }
    }

    #[test]
    fn ttl_override_round_trips(millis in 1..8_640_000_000_u64) {
        let text = set(VALID, &format!("ttl={millis}ms")).expect("ttl can be set");
        let scenario = Scenario::parse("x.toml", &text).expect("the lease is in range");
        prop_assert_eq!(scenario.lock.ttl.as_millis(), millis);
    }
}
