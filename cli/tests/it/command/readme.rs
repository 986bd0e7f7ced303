//! Checks that command output and files quoted in the documentation are current. `cargo xtask bless` updates them.
//!
//! A marker such as `<!-- excerpt of locklab run FILE: from "Cause" up to "Timeline" -->` precedes a block of output.
//! `from` is inclusive, `up to` is exclusive, and both are optional. `<!-- contents of FILE -->` precedes a whole file.

use std::{env, fs};

use super::{locklab_with, workspace};

/// The markers around generated blocks.
const EXCERPT_MARKER: &str = "<!-- excerpt of locklab ";
const FILE_MARKER: &str = "<!-- contents of ";
const BLOCK_START: &str = " -->\n```text\n";
const BLOCK_END: &str = "```\n<!-- end -->";

/// Replaces each excerpt with the current output of its command.
fn update_excerpts(text: &str, run: impl Fn(&str) -> String) -> String {
    let mut out = String::new();
    let mut rest = text;
    while let Some((before, tail)) = rest.split_once(EXCERPT_MARKER) {
        let (directive, body) = tail.split_once(BLOCK_START).expect("a code block follows the marker");
        let (_, after) = body.split_once(BLOCK_END).expect("the excerpt has an end marker");
        assert!(!directive.contains('\n'), "the marker must fit on one line");
        let (args, range) = directive.split_once(": ").unwrap_or((directive, ""));
        let content = excerpt(&run(args), quoted(range, "from "), quoted(range, "up to "));
        out.push_str(&format!("{before}{OPEN}{directive}{BLOCK}{content}{CLOSE}"));
        rest = after;
    }
    out + rest
}

/// Replaces each quoted file with its current contents.
fn update_files(text: &str, read: impl Fn(&str) -> String) -> String {
    let mut out = String::new();
    let mut rest = text;
    while let Some((before, tail)) = rest.split_once(FILE_MARKER) {
        let (name, body) = tail.split_once(BLOCK_START).expect("a code block follows the marker");
        let (_, after) = body.split_once(BLOCK_END).expect("the quoted file has an end marker");
        out.push_str(&format!("{before}{FILE}{name}{BLOCK}{}{CLOSE}", read(name)));
        rest = after;
    }
    out + rest
}

/// Returns the quoted string that follows `keyword`.
fn quoted<'t>(range: &'t str, keyword: &str) -> Option<&'t str> {
    let (_, after) = range.split_once(&format!("{keyword}\""))?;
    Some(after.split_once('"').expect("the quote is closed").0)
}

/// Returns a range of lines, without trailing blank lines.
fn excerpt(result: &str, from: Option<&str>, to: Option<&str>) -> String {
    let find_line = |from: usize, needle: &str| {
        let mut lines = result.lines().skip(from);
        // Prefer an exact match, because a heading's text may also occur in an earlier sentence.
        let found =
            lines.clone().position(|line| line == needle).or_else(|| lines.position(|line| line.contains(needle)));
        from + found.unwrap_or_else(|| panic!("no line contains {needle:?}"))
    };
    let first = from.map_or(0, |needle| find_line(0, needle));
    let end = to.map_or(usize::MAX, |needle| find_line(first + 1, needle));
    let lines: Vec<&str> = result.lines().take(end).skip(first).collect();
    format!("{}\n", lines.join("\n").trim_end())
}

fn assert_current(readme: &str) {
    let path = workspace().join(readme);
    let text = fs::read_to_string(&path).unwrap();
    let updated = update_excerpts(&text, |args| {
        let args: Vec<&str> = args.split_whitespace().collect();
        locklab_with(&args, &[], b"").stdout
    });
    assert!(updated.contains(EXCERPT_MARKER), "{readme} has no excerpt");
    let updated =
        update_files(&updated, |name| fs::read_to_string(workspace().join(name)).expect("the quoted file exists"));
    if env::var_os("UPDATE_EXPECT").is_some() {
        fs::write(&path, updated).unwrap();
    } else {
        assert_eq!(text, updated, "{readme} is out of date; run cargo xtask bless");
    }
}

#[test]
fn readme_excerpts_are_current() {
    assert_current("README.md");
    assert_current("README.zh.md");
}

#[test]
fn lock_definition_guide_is_current() {
    assert_current("docs/lock-definitions.md");
    assert_current("docs/zh/lock-definitions.md");
}

#[test]
fn example_scenario_and_lock_file_have_the_same_definition() {
    let read = |name: &str| fs::read_to_string(workspace().join("docs/examples").join(name)).unwrap();
    let (scenario, definition) = (read("our-lock.toml"), read("our-lock.lock"));
    let (_, code) = definition.split_once('\n').expect("the first line is a comment");
    assert!(scenario.contains(&format!("listing = \"\"\"\n{code}\"\"\"\n")), "{definition}");
    let result = locklab_with(&["run", "docs/examples/our-lock.toml"], &[], b"");
    assert_eq!((result.code, result.stderr.as_str()), (Some(0), ""), "{}", result.stdout);
}

#[test]
fn excerpt_respects_its_range() {
    let result = |_: &str| "one\ntwo\n\nthree\nfour\n".to_owned();
    let page = |range: &str, content: &str| format!("a\n{OPEN}x{range}{BLOCK}{content}{CLOSE}\nb\n");
    let assert_excerpt =
        |range: &str, content: &str| assert_eq!(update_excerpts(&page(range, "old\n"), result), page(range, content));
    assert_excerpt("", "one\ntwo\n\nthree\nfour\n");
    assert_excerpt(": up to \"three\"", "one\ntwo\n");
    assert_excerpt(": from \"two\" up to \"four\"", "two\n\nthree\n");
    assert_excerpt(": from \"three\"", "three\nfour\n");
}
