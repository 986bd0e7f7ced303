//! Fuzzes the replay code parser.

use locklab_core::i18n::Language;
use locklab_core::replay::{Checksum, ChoiceSpec, Override, ReplayCode, ScenarioRef};
use locklab_core::scenario::library;

#[test]
fn a_replay_code_is_rejected_or_round_trips() {
    super::fuzz(&samples(), &["L1-", "L2-", "A", "_", "-", "=", "\n"], run);
}

fn samples() -> Vec<Vec<u8>> {
    let scenarios = library::all().iter().flat_map(|scenario| {
        let inline = ScenarioRef::Embedded { name: scenario.name.to_owned(), text: scenario.text.to_owned() };
        [ScenarioRef::built_in(scenario.name, scenario.text), inline]
    });
    let codes = scenarios.map(|scenario| ReplayCode {
        scenario,
        lock: "token-lua".to_owned(),
        overrides: vec![Override { key: "lock.ttl".to_owned(), value: "5s".to_owned() }],
        choices: ChoiceSpec::Seed(42),
        checksum: Checksum::new("history"),
    });
    codes.map(|code| code.to_string().into_bytes()).collect()
}

fn run(input: &[u8]) {
    let text = String::from_utf8_lossy(input);
    match text.parse::<ReplayCode>() {
        Ok(code) => {
            assert_eq!(code.to_string().parse::<ReplayCode>().as_ref(), Ok(&code), "the code round-trips")
        }
        Err(error) => {
            for language in Language::ALL {
                assert!(!error.message().in_language(language).is_empty(), "empty error message");
            }
        }
    }
}
