//! Output formats and input handling of `locklab compare` and `locklab advise`.

use expect_test::expect;
use serde_json::Value;

use super::{GC_PAUSE, locklab, locklab_with};

/// Renders one unsafe and one safe cell.
fn compared(format: &str) -> String {
    let said = locklab(&["compare", "--locks", "fenced", "--against", "pause-after-check", "--format", format]);
    assert_eq!((said.code, said.err.as_str()), (Some(0), ""), "{format}");
    said.out
}

#[test]
fn the_text_tells_each_of_a_few_cells_and_how_its_run_is_played_again() {
    let text = compared("text");
    for words in [
        "fenced with no check at the resource: pause between check and write\n  data corrupted in",
        "Threshold: safe for pauses of up to",
        "fenced with a fencing token check",
    ] {
        assert!(text.contains(words), "{text}");
    }
    let address = text.lines().find_map(|line| line.trim().strip_prefix("locklab replay ")).expect("a run to replay");
    let replayed = locklab(&["replay", address]);
    assert!(replayed.out.contains("stale write"), "{}{}", replayed.out, replayed.err);
}

#[test]
fn the_other_forms_hold_the_same_cells() {
    let document: Value = serde_json::from_str(&compared("json")).expect("it is JSON");
    let rows = document["rows"].as_array().expect("rows");
    let answers: Vec<&str> = rows.iter().filter_map(|row| row["cells"][0]["answer"].as_str()).collect();
    assert_eq!(answers, ["broken", "held"]);
    let edge = |row: usize| &rows[row]["cells"][0]["threshold"];
    let of = |name: &str| edge(0)[name].as_u64().expect("a duration");
    assert!(0 < of("held_micros") && of("held_micros") < of("broken_micros"), "{}", edge(0));
    assert!(edge(1).is_null(), "a safe cell has no threshold");

    let csv = compared("csv");
    let mut lines = csv.lines();
    let columns = lines.next().expect("headings").split(',').count();
    for (line, answer) in lines.zip(&answers) {
        assert_eq!((line.split(',').count(), line.split(',').nth(4)), (columns, Some(*answer)), "{line}");
    }

    let markdown = compared("md");
    assert!(markdown.starts_with("| Fault | fenced +nothing | fenced +fencing |\n"), "{markdown}");
    assert!(markdown.contains("| pause between check and write | **unsafe** | ok |"), "{markdown}");

    let page = compared("html");
    for row in ["fenced-nothing", "fenced-fencing"] {
        let id = format!("{row}-pause-after-check");
        assert!(page.contains(&format!("href=\"#{id}\"")) && page.contains(&format!("id=\"{id}\"")), "{id}: {page}");
    }
}

#[test]
fn the_default_table_summarizes_the_classic_locks() {
    let text = locklab(&["compare"]).out;
    assert!(text.lines().all(|line| line.len() <= 100), "{text}");
    expect_test::expect_file!["compare.txt"].assert_eq(&text);
}

#[test]
fn details_show_the_threshold_of_each_unsafe_cell() {
    let args = ["compare", "--locks", "token-lua,set-nx-ex,fenced+fencing", "--against", "pause,long-work"];
    let text = locklab(&args).out;
    let counts = ["pauses of up to 1.6 s", "work of up to 3.1 s", "Threshold:"].map(|part| text.matches(part).count());
    assert_eq!(counts, [2, 2, 4], "{text}");
    let chinese = locklab(&[&args[..], &["--lang", "zh"]].concat()).out;
    assert!(chinese.contains("阈值：暂停不超过 1.6 秒时安全"), "{chinese}");
}

#[test]
fn locks_are_compared_on_a_scenario_with_its_own_faults() {
    let said = locklab(&["compare", GC_PAUSE, "--locks", "token-lua,fenced", "--format", "csv"]);
    assert_eq!(said.code, Some(0), "{}", said.err);
    let expected = "expiry/gc-pause,token-lua,fenced\nverdict,Data corrupted,\"Lock property violated, data safe\"\n";
    assert!(said.out.starts_with(expected), "{}", said.out);
    assert!(said.out.contains("\nstale_writes,1,0\n"), "{}", said.out);
    assert_eq!(locklab(&["compare", GC_PAUSE, "--against", "pause"]).code, Some(2));
}

#[test]
fn wrong_names_are_told_with_the_nearest() {
    for (option, wrong, near) in [
        ("--locks", "tokn-lua", "token-lua"),
        ("--locks", "fenced+fensing", "fencing"),
        ("--against", "pasue", "pause"),
        ("--locks", "", "locklab list locks"),
        ("--locks", "something else entirely", "locklab list locks"),
    ] {
        let said = locklab(&["compare", option, wrong]);
        assert_eq!((said.code, said.out.as_str()), (Some(2), ""), "{wrong}");
        let hint = said.err.lines().find(|line| line.starts_with("hint: ")).expect("a hint");
        assert!(hint.contains(near), "{hint}");
    }
}

#[test]
fn advice_is_the_same_by_flags_and_by_answers() {
    let flags =
        ["--task", "once", "--stakes", "harm", "--check", "condition", "--work", "3s", "--servers", "redis,database"];
    let by_flags = locklab(&[&["advise", "--format", "json"][..], &flags].concat());
    assert_eq!((by_flags.code, by_flags.err.as_str()), (Some(0), ""));
    let document: Value = serde_json::from_str(&by_flags.out).expect("it is JSON");
    assert_eq!((&document["needs_no_lock"], &document["is_sufficient"]), (&Value::Bool(true), &Value::Bool(true)));

    // Answer by number and by name, with retries after invalid answers.
    let answers = b"2\nhram\nharm\ncondition\nlong\n3s\n1, database\n";
    let by_answers = locklab_with(&["advise", "--format", "json"], &[], answers);
    assert_eq!(by_answers.code, Some(0), "{}", by_answers.err);
    assert_eq!(by_answers.out, by_flags.out);
}

#[test]
fn answers_that_end_too_soon_name_the_option_that_is_left() {
    let said = locklab_with(&["advise", "--stakes", "harm", "--lang", "en"], &[], b"update\n");
    assert_eq!((said.code, said.out.as_str()), (Some(2), ""));
    let end = said.err.find("error: ").expect("an error");
    expect![[r#"
        error: unexpected end of input: no value for --check
        hint: possible values for --check: nothing, condition, token
    "#]]
    .assert_eq(&said.err[end..]);
    assert_eq!(locklab(&["advise", "--task", "updtae"]).code, Some(2));
}

#[test]
fn whoever_answers_wrongly_for_ever_is_not_asked_for_ever() {
    for answers in [b"garbage\n".repeat(100_000), vec![0; 1_000_000]] {
        let said = locklab_with(&["advise"], &[], &answers);
        assert_eq!((said.code, said.out.as_str()), (Some(2), ""));
        assert!(said.err.contains("error: no valid value for --task after 10 attempts"), "{}", said.err);
    }
}

#[test]
fn a_scenario_is_changed_before_its_locks_are_compared() {
    let compared = |more: &[&str]| {
        let said =
            locklab(&[&["compare", "expiry/gc-pause", "--locks", "token-lua", "--lang", "en"][..], more].concat());
        assert_eq!((said.code, said.err.as_str()), (Some(0), ""));
        said.out
    };
    assert!(compared(&[]).contains("violated"));
    let longer = compared(&["--set", "ttl=30s"]);
    assert!(longer.starts_with("GC pause longer than the lease (expiry/gc-pause, ttl=30s)"), "{longer}");
    assert!(!longer.contains("violated"), "{longer}");
    let matrix = locklab(&["compare", "--set", "ttl=30s", "--lang", "en"]);
    assert_eq!(matrix.code, Some(2));
}
//@ said output, compared compare, words expected, address code, edge threshold, of micros, near suggestion, more extra_args, the_text_tells_each_of_a_few_cells_and_how_its_run_is_played_again small_comparisons_include_details_and_replay_codes, the_other_forms_hold_the_same_cells all_formats_agree, wrong_names_are_told_with_the_nearest unknown_names_get_suggestions, advice_is_the_same_by_flags_and_by_answers flags_and_prompts_give_the_same_advice, answers_that_end_too_soon_name_the_option_that_is_left end_of_input_names_the_missing_option, whoever_answers_wrongly_for_ever_is_not_asked_for_ever prompts_give_up_on_endless_invalid_input, a_scenario_is_changed_before_its_locks_are_compared overrides_apply_to_a_scenario_comparison
