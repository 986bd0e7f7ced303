//! Renders benchmark results as Markdown, for the terminal and for docs/performance.md.
//!
//! In the docs, only the text between `<!-- measured: NAME -->` and `<!-- end -->` is replaced.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use anyhow::{Context, ensure};
use bytesize::ByteSize;
use locklab_core::i18n::{Language, Localize, Text};
use locklab_core::tr;

use crate::Results;

const OPEN: &str = "<!-- measured: ";
const CLOSE: &str = "<!-- end -->";

/// The name and content of a generated block.
type Block = (&'static str, String);

/// Renders the results in English.
pub fn text(results: &Results) -> String {
    let blocks = all_blocks(results, Language::English);
    blocks.into_iter().map(|(_, block)| block).collect::<Vec<_>>().join("\n")
}

/// Updates the English and Chinese performance pages under `docs`.
pub fn write(docs: &Path, results: &Results) -> anyhow::Result<()> {
    for (page, language) in [("performance.md", Language::English), ("zh/performance.md", Language::Chinese)] {
        let path = docs.join(page);
        let text = fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))?;
        let blocks = all_blocks(results, language);
        let updated = replace_blocks(&text, &blocks).with_context(|| path.display().to_string())?;
        fs::write(&path, updated).with_context(|| format!("cannot write {}", path.display()))?;
    }
    Ok(())
}

/// Replaces the content of every block. Fails if a block is unknown or missing.
fn replace_blocks(text: &str, blocks: &[Block]) -> anyhow::Result<String> {
    let mut out = String::new();
    let mut rest = text;
    let mut written = 0;
    while let Some((before, opened)) = rest.split_once(OPEN) {
        let (name, body) = opened.split_once(" -->\n").context("a block's first line does not end in ` -->`")?;
        let (_, after) = body.split_once(CLOSE).context("a block has no `<!-- end -->`")?;
        let block = blocks.iter().find(|(known, _)| *known == name);
        let (_, block) = block.with_context(|| format!("unknown block `{name}`"))?;
        let _ = write!(out, "{before}{OPEN}{name} -->\n{block}{CLOSE}");
        rest = after;
        written += 1;
    }
    ensure!(written == blocks.len(), "{written} of {} blocks are on the page", blocks.len());
    Ok(out + rest)
}

fn all_blocks(results: &Results, language: Language) -> Vec<Block> {
    let localize = |text: Text| text.in_language(language).to_owned();
    vec![
        ("machine", format!("{}\n", results.machine)),
        ("ordinary-reviews", ordinary_reviews(results, &localize)),
        ("design-reviews", design_reviews(results, &localize)),
        ("commands", commands(results, &localize)),
        ("redlock", redlock_table(results, &localize)),
        ("search", search_table(results, &localize)),
        ("counterexamples", counterexamples(results, &localize)),
        ("growth", growth(results, &localize)),
    ]
}

fn ordinary_reviews(results: &Results, localize: &impl Fn(Text) -> String) -> String {
    let sorted = &results.ordinary_reviews;
    let times =
        [50, 95, 100].map(|percent| format!("{:.1} s", sorted[(sorted.len() * percent).div_ceil(100) - 1].seconds));
    let row = [sorted.len().to_string()].into_iter().chain(times).collect();
    table(&[tr!("designs"), tr!("median"), tr!("95th percentile"), tr!("slowest")].map(localize), [row])
}

fn design_reviews(results: &Results, localize: &impl Fn(Text) -> String) -> String {
    let rows = results.design_reviews.iter().map(|review| {
        vec![
            format!("`{}`", review.name),
            format!("{:.1} s", review.seconds),
            format_count(review.effort.runs as f64),
            format_count(review.effort.states as f64),
        ]
    });
    table(&[tr!("design"), tr!("complete in"), tr!("runs"), tr!("states explored")].map(localize), rows)
}

fn search_table(results: &Results, localize: &impl Fn(Text) -> String) -> String {
    let search = &results.search;
    let rows = [
        (tr!("Locklab, 1 thread"), &search.locklab),
        (tr!("Locklab's model in stateright, 1 thread"), &search.adapter),
        (tr!("a hand-written stateright model"), &search.handwritten),
    ];
    let rows = rows.map(|(name, it)| {
        vec![
            localize(name),
            format!("{:.3} s", it.seconds()),
            format_count(it.states as f64),
            format_count(it.per_second),
        ]
    });
    let headings = [tr!("complete in"), tr!("distinct states"), tr!("states/s")].map(localize);
    table(&[&[String::new()], &headings[..]].concat(), rows)
}

fn redlock_table(results: &Results, localize: &impl Fn(Text) -> String) -> String {
    let names = [
        tr!("Locklab, 1 thread"),
        tr!("Locklab, 2 threads"),
        tr!("Locklab's model in stateright, 1 thread"),
        tr!("Locklab's model in stateright, 2 threads"),
        tr!("5 nodes, 2 threads"),
        tr!("5 nodes, 2 clients that arrive at any time, 2 threads"),
    ];
    let searches = results.search.three_nodes.iter().chain(&results.search.five_nodes);
    let rows = names.into_iter().zip(searches).map(|(name, search)| {
        vec![localize(name), format!("{:.1} s", search.seconds()), format_count(search.states as f64)]
    });
    table(&[String::new(), localize(tr!("complete in")), localize(tr!("distinct states"))], rows)
}

fn counterexamples(results: &Results, localize: &impl Fn(Text) -> String) -> String {
    let rows = results.counterexamples.iter().map(|case| {
        vec![
            case.name.to_owned(),
            case.retry.to_owned(),
            format!("{:.1} ms", case.millis),
            format_count(case.states as f64),
            case.faults.to_string(),
            case.choices.to_string(),
        ]
    });
    let headings = [
        localize(tr!("counterexample")),
        localize(tr!("retry interval")),
        localize(tr!("found in")),
        localize(tr!("states explored")),
        localize(tr!("faults")),
        localize(tr!("scheduling choices")),
    ];
    table(&headings, rows)
}

fn growth(results: &Results, localize: &impl Fn(Text) -> String) -> String {
    let rows = results.growth.iter().map(|search| {
        vec![
            search.nodes.to_string(),
            search.clients.to_string(),
            format!("`{}`", search.faults),
            format!("{:.2} s", search.seconds),
            format_count(search.states as f64),
            format_size(search.bytes),
        ]
    });
    let headings =
        [tr!("nodes"), tr!("clients"), tr!("faults"), tr!("complete in"), tr!("distinct states"), tr!("memory")];
    table(&headings.map(localize), rows)
}

fn commands(results: &Results, localize: &impl Fn(Text) -> String) -> String {
    let rows = results.commands.iter().map(|it| vec![localize(it.name.clone()), format!("{:.1} s", it.seconds)]);
    table(&[String::new(), localize(tr!("complete in"))], rows)
}

fn table(headings: &[String], rows: impl IntoIterator<Item = Vec<String>>) -> String {
    let line = |cells: &[String]| format!("| {} |\n", cells.join(" | "));
    let rule = format!("|{}\n", " --- |".repeat(headings.len()));
    let rows: String = rows.into_iter().map(|row| line(&row)).collect();
    format!("{}{rule}{rows}", line(headings))
}

/// Rounds to an integer and adds thousands separators.
fn format_count(value: f64) -> String {
    (value.round() as u64).localize(Language::English)
}

fn format_size(bytes: usize) -> String {
    ByteSize(bytes as u64).display().si().to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_marked_blocks_are_replaced() {
        let text = "a\n<!-- measured: one -->\nold\n<!-- end -->\nb\n";
        let updated = replace_blocks(text, &[("one", "new\n".into())]).expect("the block is there");
        assert_eq!(updated, "a\n<!-- measured: one -->\nnew\n<!-- end -->\nb\n");
        assert!(replace_blocks(text, &[("two", String::new())]).is_err());
        assert!(replace_blocks("none", &[("one", String::new())]).is_err());
    }

    #[test]
    fn the_pages_have_every_block() {
        let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs");
        let names = "machine ordinary-reviews design-reviews commands search redlock counterexamples growth";
        let blocks = Vec::from_iter(names.split(' ').map(|name| (name, String::new())));
        for page in ["performance.md", "zh/performance.md"] {
            let text = fs::read_to_string(docs.join(page)).expect("the page is there");
            assert!(replace_blocks(&text, &blocks).is_ok(), "{page}");
        }
    }

    #[test]
    fn numbers_have_thousands_separators() {
        assert_eq!([7.0, 1_234.4, 1e6].map(format_count), ["7", "1,234", "1,000,000"]);
    }
}
