//! Checks that command output and files quoted in the documentation are current. `cargo xtask bless` updates them.
//!
//! A marker such as `<!-- excerpt of locklab run FILE: from "Cause" up to "Timeline" -->` precedes a block of output.
//! `from` is inclusive, `up to` is exclusive, and both are optional. `<!-- contents of FILE -->` precedes a whole file.

use std::{env, fs};

use super::{locklab_with, workspace};

/// The markers around generated blocks.
const OPEN: &str = "<!-- excerpt of locklab ";
const FILE: &str = "<!-- contents of ";
const BLOCK: &str = " -->\n```text\n";
const CLOSE: &str = "```\n<!-- end -->";

/// Replaces each excerpt with the current output of its command.
fn rewritten(text: &str, say: impl Fn(&str) -> String) -> String {
    let mut out = String::new();
    let mut rest = text;
    while let Some((before, opened)) = rest.split_once(OPEN) {
        let (wish, inside) = opened.split_once(BLOCK).expect("a code block follows the marker");
        let (_, after) = inside.split_once(CLOSE).expect("the excerpt has an end marker");
        assert!(!wish.contains('\n'), "the marker must fit on one line");
        let (args, range) = wish.split_once(": ").unwrap_or((wish, ""));
        let shown = excerpt(&say(args), quoted(range, "from "), quoted(range, "up to "));
        out.push_str(&format!("{before}{OPEN}{wish}{BLOCK}{shown}{CLOSE}"));
        rest = after;
    }
    out + rest
}

/// Replaces each quoted file with its current contents.
fn refilled(text: &str, read: impl Fn(&str) -> String) -> String {
    let mut out = String::new();
    let mut rest = text;
    while let Some((before, opened)) = rest.split_once(FILE) {
        let (name, inside) = opened.split_once(BLOCK).expect("a code block follows the marker");
        let (_, after) = inside.split_once(CLOSE).expect("the quoted file has an end marker");
        out.push_str(&format!("{before}{FILE}{name}{BLOCK}{}{CLOSE}", read(name)));
        rest = after;
    }
    out + rest
}

/// Returns the quoted string that follows `keyword`.
fn quoted<'t>(range: &'t str, word: &str) -> Option<&'t str> {
    let (_, after) = range.split_once(&format!("{word}\""))?;
    Some(after.split_once('"').expect("the quote is closed").0)
}

/// Returns a range of lines, without trailing blank lines.
fn excerpt(result: &str, from: Option<&str>, to: Option<&str>) -> String {
    let place = |from: usize, wanted: &str| {
        let mut lines = result.lines().skip(from);
        // Prefer an exact match, because a heading's text may also occur in an earlier sentence.
        let found =
            lines.clone().position(|line| line == wanted).or_else(|| lines.position(|line| line.contains(wanted)));
        from + found.unwrap_or_else(|| panic!("no line contains {wanted:?}"))
    };
    let first = from.map_or(0, |wanted| place(0, wanted));
    let end = to.map_or(usize::MAX, |wanted| place(first + 1, wanted));
    let lines: Vec<&str> = result.lines().take(end).skip(first).collect();
    format!("{}\n", lines.join("\n").trim_end())
}

fn shows_what_the_program_says(readme: &str) {
    let path = workspace().join(readme);
    let text = fs::read_to_string(&path).unwrap();
    let now = rewritten(&text, |args| {
        let args: Vec<&str> = args.split_whitespace().collect();
        locklab_with(&args, &[], b"").out
    });
    assert!(now.contains(OPEN), "{readme} has no excerpt");
    let now = refilled(&now, |name| fs::read_to_string(workspace().join(name)).expect("the quoted file exists"));
    if env::var_os("UPDATE_EXPECT").is_some() {
        fs::write(&path, now).unwrap();
    } else {
        assert_eq!(text, now, "{readme} is out of date; run cargo xtask bless");
    }
}

#[test]
fn readme_excerpts_are_current() {
    shows_what_the_program_says("README.md");
    shows_what_the_program_says("README.zh.md");
}

#[test]
fn lock_definition_guide_is_current() {
    shows_what_the_program_says("docs/lock-definitions.md");
    shows_what_the_program_says("docs/zh/lock-definitions.md");
}

#[test]
fn example_scenario_and_lock_file_have_the_same_definition() {
    let read = |name: &str| fs::read_to_string(workspace().join("docs/examples").join(name)).unwrap();
    let (scenario, listing) = (read("our-lock.toml"), read("our-lock.lock"));
    let (_, code) = listing.split_once('\n').expect("the first line is a comment");
    assert!(scenario.contains(&format!("listing = \"\"\"\n{code}\"\"\"\n")), "{listing}");
    let result = locklab_with(&["run", "docs/examples/our-lock.toml"], &[], b"");
    assert_eq!((result.code, result.err.as_str()), (Some(0), ""), "{}", result.out);
}

#[test]
fn excerpt_respects_its_range() {
    let result = |_: &str| "one\ntwo\n\nthree\nfour\n".to_owned();
    let page = |range: &str, shown: &str| format!("a\n{OPEN}x{range}{BLOCK}{shown}{CLOSE}\nb\n");
    let shows = |range: &str, shown: &str| assert_eq!(rewritten(&page(range, "old\n"), result), page(range, shown));
    shows("", "one\ntwo\n\nthree\nfour\n");
    shows(": up to \"three\"", "one\ntwo\n");
    shows(": from \"two\" up to \"four\"", "two\n\nthree\n");
    shows(": from \"three\"", "three\nfour\n");
}
//@ OPEN EXCERPT_MARKER, FILE FILE_MARKER, BLOCK BLOCK_START, CLOSE BLOCK_END, rewritten update_excerpts, refilled update_files, say run, wish directive, opened tail, inside body, shown content, word keyword, place find_line, wanted needle, shows_what_the_program_says assert_current, now updated, listing definition, shows assert_excerpt
