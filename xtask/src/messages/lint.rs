//! Rejects missing, unused and mismatched translations, and Chinese text in code.

use std::collections::BTreeSet;

use polib::catalog::Catalog;
use polib::po_file;

use super::extract::{Call, Key, Source};
use super::{find, sources_by_catalog, translation};
use crate::tree::Tree;
use crate::violation::Violation;

/// The file that has each language's own name, which is never translated.
const LANGUAGE_NAMES: &str = "core/crates/i18n/src/language.rs";

pub fn check(tree: &Tree) -> Vec<Violation> {
    let groups = match sources_by_catalog(tree) {
        Ok(groups) => groups,
        Err(error) => return vec![violation("Cargo.toml", 1, error.to_string())],
    };
    let mut violations = Vec::new();
    for (path, sources) in groups {
        match po_file::parse_from_reader(tree.text(&path).unwrap_or_default().as_bytes()) {
            Ok(catalog) => violations.extend(check_crate(&path, &catalog, &sources)),
            Err(error) => violations.push(violation(&path, 1, error.to_string())),
        }
    }
    violations
}

fn check_crate(path: &str, catalog: &Catalog, sources: &[(&str, Source)]) -> Vec<Violation> {
    let mut violations = Vec::new();
    let mut used = BTreeSet::new();
    for (file, source) in sources {
        for call in &source.calls {
            used.insert(&call.key);
            violations.extend(problem(call, catalog, path).map(|message| violation(file, call.line, message)));
        }
        if !is_test(file) && *file != LANGUAGE_NAMES {
            let message = format!("write the message in English with `tr!`, and translate it in {path}");
            violations.extend(source.chinese_lines.iter().map(|line| violation(file, *line, message.clone())));
        }
    }
    for message in catalog.messages() {
        let key = Key {
            context: message.msgctxt().map(str::to_owned),
            english: message.msgid().to_owned(),
            plural: message.msgid_plural().ok().map(str::to_owned),
        };
        if !used.contains(&key) {
            violations.push(violation(path, 1, format!("{:?} is unused; run `cargo xtask messages`", key.english)));
        }
    }
    violations
}

/// Describes a missing translation, or placeholders that do not match the call's arguments.
fn problem(call: &Call, catalog: &Catalog, path: &str) -> Option<String> {
    let Key { english, plural, .. } = &call.key;
    let Some(chinese) = find(catalog, &call.key).filter(|message| !message.is_fuzzy()).and_then(translation) else {
        return Some(format!("{english:?} has no translation; run `cargo xtask messages` and fill it in in {path}"));
    };
    let arguments = call.arguments.as_ref()?;
    // A singular may leave out the count, as in "the only run".
    if plural.is_some() && !placeholders(english).is_subset(arguments) {
        return Some(format!("{english:?} has a placeholder that is not among the arguments {arguments:?}"));
    }
    // A plural may also leave out one argument, the count, as in "lines 4, 6". Its translation must then do the same.
    let in_plural = plural.as_deref().map(placeholders).unwrap_or_default();
    let omits_count = !in_plural.is_empty() && in_plural.is_subset(arguments) && in_plural.len() + 1 == arguments.len();
    let expected = if omits_count { &in_plural } else { arguments };
    let templates = [plural.as_ref().unwrap_or(english), chinese];
    let mismatch = templates.into_iter().find(|text| placeholders(text) != *expected)?;
    Some(format!("the placeholders of {mismatch:?} differ from the arguments {arguments:?}"))
}

fn placeholders(template: &str) -> BTreeSet<String> {
    let unescaped = template.replace("{{", "");
    unescaped.split('{').skip(1).map(|rest| rest.split('}').next().unwrap_or(rest).to_owned()).collect()
}

fn is_test(file: &str) -> bool {
    file.contains("/tests/") || file.ends_with("tests.rs") || file.ends_with("/test_support.rs")
}

fn violation(file: &str, line: usize, message: String) -> Violation {
    Violation { file: file.to_owned(), line, rule: "messages", message }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WAITS: &str = "msgid \"{client} waits\"\nmsgstr \"{client} 在等待\"\n";

    fn lint(code: &str, entries: &str) -> Vec<String> {
        let catalog = format!("msgid \"\"\nmsgstr \"Language: zh_CN\\n\"\n\n{entries}");
        let tree = Tree::from_files([("a/Cargo.toml", ""), ("a/src/lib.rs", code), ("a/locales/zh.po", &catalog)]);
        check(&tree).iter().map(Violation::to_string).collect()
    }

    fn assert_one(violations: &[String], expected: &str) {
        assert!(matches!(violations, [only] if only.contains(expected)), "{violations:?}");
    }

    #[test]
    fn every_form_of_a_translated_message_passes() {
        let code = r#"/// `等待`
            fn f() {
                tr!("{client} waits", client = pick(a, |b, c| b));
                tr!("one run" | "{n} runs", n);
                msg!("key" => "{key}");
            }"#;
        let others = "msgid \"one run\"\nmsgid_plural \"{n} runs\"\nmsgstr[0] \"{n} 次\"\n\n\
            msgctxt \"key\"\nmsgid \"{key}\"\nmsgstr \"键\"\n";
        assert_eq!(lint(code, &format!("{WAITS}\n{others}")), Vec::<String>::new());
    }

    #[test]
    fn a_missing_empty_or_fuzzy_translation_is_reported_at_the_call() {
        for entries in ["", "msgid \"{client} waits\"\nmsgstr \"\"\n", &format!("#, fuzzy\n{WAITS}")] {
            let violations = lint("\ntr!(\"{client} waits\", client)", entries);
            assert_one(&violations, "a/src/lib.rs:2: messages: \"{client} waits\" has no translation");
        }
    }

    #[test]
    fn an_unused_translation_is_reported() {
        assert_one(&lint("", WAITS), "is unused");
    }

    #[test]
    fn placeholders_must_match_the_arguments_in_both_languages() {
        assert_one(&lint("tr!(\"{client} waits\")", WAITS), "differ");
        assert_one(&lint("tr!(\"{client} waits\", client, extra)", WAITS), "differ");
        assert_one(
            &lint("tr!(\"{client} waits\", client)", &WAITS.replace("{client} 在", "{name} 在")),
            "{name} 在等待",
        );
    }

    #[test]
    fn chinese_is_allowed_only_in_tests() {
        assert_one(&lint("const A: &str = \"锁\";", ""), "write the message in English");
        assert_eq!(lint("\n#[cfg(test)]\nmod tests {\nconst A: &str = \"锁\";\n}", ""), Vec::<String>::new());
    }
}
