//! Fuzzes the lock definition parser.

use locklab_core::i18n::Language;
use locklab_core::locks;
use locklab_core::locks::dsl::Definition;

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_definition_is_parsed_or_rejected_with_a_message() {
    super::fuzz(&samples(), DICTIONARY, run);
}

const DICTIONARY: &[&str] = &[
    "acquire:\n",
    "release:\n",
    "renew every {ttl}/3:\n",
    "check:\n",
    "script release:\n",
    " -> ",
    "OK: next",
    "nil: retry",
    "1: next, 0: lost",
    "error NOSCRIPT: next",
    "*: lost",
    "refused",
    "release then retry",
    "ignore",
    "stop",
    "{key}",
    "{token}",
    "{ttl_ms}",
    "{ttl_s}",
    "{retry_ms}",
    "EVAL @release 1 {key} {token}",
    "token = INCR {key}:fence",
    "goto again",
    "once a = split {token} \":\"",
    "{a[-1]}",
    "[1, *]",
    "await 5",
    "    again:\n",
    "    if {elapsed_ms} >= {ttl_ms}: ",
    "{(now_s + 1) * 2}",
    " / 0",
    "{{",
    "}}",
    "SET {key} {token} NX PX {ttl_ms}",
    "\"",
    "    ",
    "\t",
];

fn samples() -> Vec<Vec<u8>> {
    locks::all_specs().iter().map(|lock| lock.source.as_bytes().to_vec()).collect()
}

fn run(input: &[u8]) {
    let text = String::from_utf8_lossy(input);
    let Err(errors) = Definition::parse(&text) else { return };
    assert!(!errors.is_empty(), "a failed parse has an error");
    for (error, language) in errors.iter().flat_map(|error| Language::ALL.map(|language| (error, language))) {
        assert!(!error.message().in_language(language).is_empty(), "empty error message");
        error.hint().inspect(|hint| assert!(!hint.in_language(language).is_empty(), "empty hint"));
    }
}
