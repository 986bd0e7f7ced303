//! A placeholder that has lost its braces is an error, and never a constant.

use locklab_core::locks::dsl::{Statement, quote_bare_placeholders};
use locklab_core::locks::{self, Implementation, LockSpec, ServerRequirement};

#[test]
fn no_built_in_definition_stays_valid_if_an_argument_loses_its_braces() {
    let mut mistakes = 0;
    let is_redis = |lock: &&LockSpec| lock.requires == ServerRequirement::Redis;
    for lock in locks::all_specs()
        .iter()
        .filter(is_redis)
        .filter(|it| matches!(it.implementation, Implementation::Interpreted(_)))
    {
        assert_eq!(quote_bare_placeholders(&lock.source), *lock.source);
        let lines = Statement::all(&lock.source);
        let commands = lines.iter().enumerate().filter(|(_, line)| line.script().is_none() && line.code.is_command());
        // The field of a hash is exempt.
        for (number, line) in commands.filter(|(_, line)| !line.code.word(0).starts_with('H')) {
            for (index, word) in line.code.words.iter().enumerate() {
                let spellings = match word.as_str() {
                    "{key}" => ["key", "KEY"],
                    "{token}" => ["token", "ARGV[1]"],
                    _ => continue,
                };
                for bare in spellings {
                    let mut lines = lines.clone();
                    lines[number].code.words[index] = bare.to_owned();
                    let text = String::from_iter(lines.iter().map(|line| format!("{line}\n")));
                    let errors = LockSpec::from_definition("ours", &text).expect_err(&text);
                    assert!(errors.iter().any(|it| it.message().english().starts_with(&format!("`{bare}` would be"))));
                    assert!(quote_bare_placeholders(&text).contains(&format!("\"{bare}\"")));
                    mistakes += 1;
                }
            }
        }
    }
    assert!(mistakes > 100, "{mistakes}");
}

#[test]
fn a_field_and_quoted_text_stay_valid() {
    let is_valid = |command: &str| {
        LockSpec::from_definition("ours", &format!("acquire:\n  {command} -> *: next\nrelease:\n  DEL {{key}}\n"))
            .is_ok()
    };
    let valid =
        ["HSET {key} token {token} key {key}", "HGET {key} token", "HDEL {key} key token", "SET {key} \"token\""];
    let invalid = ["HSET {key} owner token", "HSETNX {key} owner token", "HGET {key} ARGV[1]", "SADD {key} token"];
    assert_eq!((valid.map(is_valid), invalid.map(is_valid)), ([true; 4], [false; 4]));
}
