//! Tests of `list`, `explain`, `schema` and `completions`.

use expect_test::expect;
use locklab_core::catalog::{MAIN_LOCKS, MAIN_SCENARIOS};
use serde_json::Value;

use super::{locklab, locklab_with, sample};

#[test]
fn every_entry_has_a_summary_in_both_languages() {
    let lists: Value = serde_json::from_str(&locklab(&["list", "--format", "json"]).stdout).unwrap();
    for (topic, entries) in lists.as_object().unwrap() {
        assert!(!entries.as_array().unwrap().is_empty(), "{topic}");
        for entry in entries.as_array().unwrap() {
            let name = entry["name"].as_str().unwrap();
            for language in ["en", "zh"] {
                assert!(!entry["summary"][language].as_str().unwrap().is_empty(), "{name} has no {language}");
            }
        }
        let name = entries[0]["name"].as_str().unwrap();
        let result = locklab_with(&["explain", name, "--lang", "zh"], &[], b"");
        assert_eq!(result.code, Some(0), "{name}: {}", result.stderr);
        assert!(result.stdout.starts_with(name), "{}", result.stdout);
    }
}

#[test]
fn a_pipe_gets_every_entry_on_a_line_of_its_own() {
    let lists: Value = serde_json::from_str(&locklab(&["list", "--format", "json"]).stdout).unwrap();
    for (topic, language) in [("scenarios", "en"), ("locks", "en"), ("locks", "zh")] {
        let output = locklab_with(&["list", topic, "--all", "--lang", language], &[], b"").stdout;
        let rows = output.lines().skip(1).filter_map(|line| line.split_whitespace().next());
        let names = lists[topic].as_array().unwrap().iter().map(|entry| entry["name"].as_str().unwrap());
        assert_eq!(rows.collect::<Vec<_>>(), names.collect::<Vec<_>>(), "{topic}, {language}");
    }
}

#[test]
fn list_shows_the_main_entries_and_says_how_to_see_the_others() {
    let output = locklab(&["list"]).stdout;
    let rows = output.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
    assert_eq!(Vec::from_iter(rows), [MAIN_LOCKS, MAIN_SCENARIOS].concat());
    for hint in ["locklab list locks --all", "locklab list scenarios WORD", "Other topics: guards, faults"] {
        assert!(output.contains(hint), "{output}");
    }
}

#[test]
fn a_word_searches_all_entries_of_a_topic() {
    for (topic, word, expected) in [
        ("scenarios", "POOLER", "database/pooler-leaks-lock"),
        ("scenarios", "脑裂", "sentinel/min-replicas"),
        ("locks", "rspinlock", "redisson-spin"),
        ("locks", "zzz", "No entry mentions \"zzz\""),
    ] {
        let output = locklab(&["list", topic, word]).stdout;
        assert!(output.contains(expected) && output.lines().count() < 6, "{word}: {output}");
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_libraries_and_stores_of_the_guides_lead_to_what_to_write() {
    for (name, expected) in [
        ("@Transactional", "`commit`"),
        ("lock4j", "`watchdog-naive`"),
        ("laravel", "`redis-py-no-ttl`"),
        ("Sidekiq", "`none`"),
        ("celery", "`set-nx-ex`"),
        ("bullmq", "`none`"),
        ("dynamodb", "`kubernetes`"),
        ("mongodb", "`lease-row`"),
        ("s3", "`lock-row`"),
        ("azure", "`token-lua+owner`"),
        ("consul", "`etcd`"),
    ] {
        for (command, language) in [(&["list", "locks"][..], "en"), (&["explain"], "en"), (&["explain"], "zh")] {
            let output = locklab(&[command, &[name, "--lang", language]].concat()).stdout;
            assert!(output.contains(expected) && !output.contains("]("), "{name}: {output}");
        }
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn explain_names_the_version_that_was_read() {
    let variants = ["fair", "read-write", "multi", "fenced", "spin"].map(|it| (format!("redisson-{it}"), "4.8.0"));
    let others = [("redis-py-no-ttl", "8.2.1"), ("lock4j", "2.2.7"), ("bullmq", "6.9.0")];
    for (name, version) in variants.into_iter().chain(others.map(|(name, version)| (name.to_owned(), version))) {
        for language in ["en", "zh"] {
            let output = locklab(&["explain", &name, "--lang", language]).stdout;
            assert!(output.contains(version), "{name}: {output}");
        }
    }
}

#[test]
fn list_filters_by_topic() {
    let result = locklab(&["list", "properties"]);
    assert_eq!(result.code, Some(0));
    assert!(result.stdout.starts_with("Properties\n  mutual-exclusion "), "{}", result.stdout);
    assert!(!result.stdout.contains("token-lua"));
    assert_eq!(locklab(&["list", "property"]).stdout, result.stdout);
}

#[test]
fn explain_resolves_a_lock_alias_and_shows_the_code() {
    let result = locklab(&["explain", "v4"]);
    assert!(result.stdout.starts_with("token-lua\n"), "{}", result.stdout);
    assert!(result.stdout.contains("    EVAL @release 1 {key} {token}"), "{}", result.stdout);
}

#[test]
fn unknown_name_gets_a_suggestion() {
    let result = locklab(&["explain", "mutual-exlusion"]);
    assert_eq!(result.code, Some(2));
    expect![[r#"
        error: unknown name "mutual-exlusion"
        hint: did you mean "mutual-exclusion"?
          locklab explain mutual-exclusion
              Conflicting clients are never in the critical section at the same time.
    "#]]
    .assert_eq(&result.stderr);
}

#[test]
fn a_scenario_in_the_wrong_folder_gets_a_suggestion() {
    for (name, meant) in [("redisson/long-work", "renewal/long-work"), ("tour/slow-sale", "expiry/work-exceeds-ttl")] {
        let error = locklab(&["run", name]).stderr;
        assert!(error.contains(&format!("locklab run {meant}")), "{error}");
    }
}

#[test]
fn explain_accepts_what_reports_print() {
    for (name, expected) in [
        ("Pause", "[[fault]]"),
        ("check-then-act:release", "no-foreign-release"),
        ("foreign release", "no-owner-check"),
        ("release-1/pause", "--faults release-1/pause"),
        ("etcd+none", "no check at the resource"),
        ("gc-pause", "locklab run expiry/gc-pause"),
        ("reply is lost", "--faults drop-reply"),
        ("lease", "time to live"),
        ("inherent", "inherent limit"),
        ("看门狗", "renews the lease"),
        ("get-then-del", " 5      DEL {key}"),
    ] {
        let result = locklab(&["explain"].into_iter().chain(name.split(' ')).collect::<Vec<_>>());
        assert!(result.stdout.contains(expected), "{name}: {}{}", result.stdout, result.stderr);
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn explain_describes_every_listed_entry() {
    let without_spaces = |text: &str| String::from_iter(text.split_whitespace());
    let lists: Value = serde_json::from_str(&locklab(&["list", "--format", "json"]).stdout).unwrap();
    for entry in lists.as_object().unwrap().values().flat_map(|entries| sample(entries.as_array().unwrap())) {
        let (name, summary) = (entry["name"].as_str().unwrap(), entry["summary"]["en"].as_str().unwrap());
        // The list may end a summary with a note in parentheses, on which commands take the name.
        let summary = summary.split_once(". (").map_or(summary, |(description, _)| description);
        let page = locklab(&["explain", name]).stdout;
        assert!(without_spaces(&page).contains(&without_spaces(summary)), "{name}:\n{page}");
    }
}

#[test]
fn explain_shows_a_fault_and_its_failure_mode() {
    let result = locklab(&["explain", "pause"]);
    assert!(result.stdout.contains("    [[fault]]\n"), "{}", result.stdout);
    assert!(result.stdout.contains("    locklab compare --faults pause\n"), "{}", result.stdout);
    assert!(result.stdout.contains("    locklab compare --faults pause-after-check\n"), "{}", result.stdout);
    assert!(result.stdout.ends_with("    locklab compare --faults pause-work\n"), "{}", result.stdout);
}

#[test]
fn schema_is_described_in_the_selected_language() {
    for (language, title) in [("en", "Locklab scenario"), ("zh", "Locklab 场景")] {
        let result = locklab(&["schema", "--lang", language]);
        let schema: serde_json::Value = serde_json::from_str(&result.stdout).expect("it is JSON");
        assert_eq!((result.code, schema["title"].as_str()), (Some(0), Some(title)));
    }
}

#[test]
fn completions_include_subcommands() {
    for shell in ["bash", "zsh", "fish"] {
        let result = locklab(&["completions", shell]);
        assert_eq!(result.code, Some(0));
        assert!(result.stdout.contains("explore"), "{shell}");
    }
}
