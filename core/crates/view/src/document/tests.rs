//! One document in every format.

use expect_test::expect;
use locklab_i18n::Language::{Chinese, English};

use super::*;

fn sample() -> Document {
    let mut table = Table::matrix();
    table.header("Fault", ["锁", "x|y"]);
    table.row_with_id("pause", "client pauses", [TextTone::Error.text("unsafe"), "<ok>".into()]);
    let mut doc = Document::default();
    doc.title("1 defect");
    doc.table(table);
    doc.section("Empty", |doc| doc.bullets([""]));
    doc.details("Cause", true, |doc| {
        doc.field("Fix", "Run `DEL <key>` for *no-stale-write*");
        doc.field_with("Reproduce", |doc| doc.command("locklab review ```"));
        doc.step(|doc| doc.paragraph("[a](b) `"));
    });
    doc
}

fn unstyled(document: &Document, width: usize) -> String {
    let text = document.terminal(English, width);
    text.split('\u{1b}')
        .map(|part| part.strip_prefix('[').and_then(|part| part.split_once('m')).map_or(part, |(_, text)| text))
        .collect()
}

#[test]
fn a_narrow_terminal_uses_a_legend_and_hanging_indents() {
    expect![[r#"
        1 defect
        Fault  锁      x|y
        pause  unsafe  <ok>

        pause  client pauses

        Cause
          Fix:       Run `DEL <key>`
                     for
                     *no-stale-write*
          Reproduce: locklab review ```
          1. [a](b) `
    "#]]
    .assert_eq(&unstyled(&sample(), 30));
}

#[test]
fn a_chinese_terminal_labels_rows_without_ids() {
    let mut table = Table::matrix();
    table.row_with_id("pause", "客户端暂停", [Inline::from("正常")]);
    assert_eq!(Document::build(|doc| doc.table(table)).terminal(Chinese, 80), "客户端暂停  正常\n\n");
}

#[test]
fn wide_characters_are_aligned_and_wide_tables_are_split() {
    let mut table = Table::matrix();
    table.header("锁", ["b", "c"]);
    table.row("abc", ["d", "e"]);
    assert_eq!(unstyled(&Document::build(|doc| doc.table(table)), 8), "锁   b\nabc  d\n\n锁   c\nabc  e\n\n");
}

#[test]
fn wrapping_does_not_split_at_hyphens() {
    let text = unstyled(&Document::build(|doc| doc.paragraph("mutual-exclusion, no-foreign-release")), 30);
    assert_eq!(text, "mutual-exclusion,\nno-foreign-release\n");
}

#[test]
fn markdown_escapes_everything_but_code() {
    expect![[r#"
        # 1 defect

        | Fault | 锁 | x\|y |
        | --- | --- | --- |
        | client pauses (`pause`) | **unsafe** | \<ok> |

        ## Cause

        - **Fix**: Run `DEL <key>` for \*no-stale-write\*
        - **Reproduce**:
          ````sh
          locklab review ```
          ````

        1. [a]\(b) \`
    "#]]
    .assert_eq(&sample().markdown(English));
}

#[test]
fn html_escapes_text_and_code() {
    let page = sample().html(English);
    for expected in ["<title>1 defect</title>", "<td>&lt;ok&gt;</td>", "Run <code>DEL &lt;key&gt;</code> for"] {
        assert!(page.contains(expected), "{expected}: {page}");
    }
}

#[test]
fn control_and_bidi_characters_are_escaped() {
    let doc = Document::build(|doc| doc.line("a\u{1b}[31mb\r\u{202e}c\n\td 锁 é"));
    assert_eq!(doc.terminal(English, 80), "a\\u{1b}[31mb\\u{d}\\u{202e}c\n\td 锁 é\n");
}

#[test]
fn markdown_escapes_emphasis_and_entities_but_not_identifiers() {
    let doc = Document::build(|doc| doc.paragraph("_a_ ~~b~~ &amp; renew_every"));
    assert_eq!(doc.markdown(English), "\\_a_ \\~\\~b\\~\\~ \\&amp; renew_every\n");
}

/// Adds `count` lines that start with `name`.
fn lines(doc: &mut Document, name: &str, count: usize) {
    (1..=count).for_each(|number| doc.paragraph(format!("{name} {number}")));
}

/// Returns a report with 20 fixed lines, background of 5 lines, and three findings of 15, 15 and 2 lines.
fn long_report(extent: Extent) -> Document {
    let mut doc = Document::new(extent);
    lines(&mut doc, "fixed", 20);
    doc.if_room(Priority::Low, |doc| lines(doc, "background", 5));
    doc.section("Findings", |doc| {
        for (name, count) in [("first", 15), ("second", 15), ("third", 2)] {
            doc.shortenable(
                Priority::High,
                |doc| doc.paragraph(format!("short {name}")),
                |doc| lines(doc, name, count),
            );
        }
    });
    doc.in_full(|doc| doc.paragraph("detail"));
    doc.conclude("The conclusion");
    doc
}

#[test]
fn a_screen_expands_parts_by_priority_and_in_order_while_they_fit() {
    let text = unstyled(&long_report(Extent::Screen), 100);
    assert!(text.lines().count() <= SCREEN_LINES, "{text}");
    assert!(
        text.ends_with("first 15\n  short second\n  short third\n\nFor more details, add -v.\nThe conclusion\n"),
        "{text}"
    );
    assert!(!text.contains("background"), "{text}");
}

#[test]
fn a_full_report_has_every_part_and_no_hint() {
    let text = unstyled(&long_report(Extent::Full), 100);
    assert!(text.contains("background 5\n") && text.ends_with("third 2\ndetail\n\nThe conclusion\n"), "{text}");
    assert!(!text.contains("short") && !text.contains("-v"), "{text}");
}

#[test]
fn a_document_that_just_fits_is_not_shortened() {
    let mut doc = Document::new(Extent::Screen);
    doc.if_room(Priority::High, |doc| lines(doc, "long", SCREEN_LINES - 1));
    doc.if_room(Priority::High, |doc| lines(doc, "last", 1));
    assert!(unstyled(&doc, 100).ends_with("last 1\n"));
}

#[test]
fn a_line_that_the_terminal_breaks_counts_more_than_once() {
    let mut doc = Document::new(Extent::Screen);
    doc.if_room(Priority::High, |doc| doc.command(&"x".repeat(40 * SCREEN_LINES + 1)));
    assert!(unstyled(&doc, 100).starts_with('x'));
    assert_eq!(unstyled(&doc, 40), "For more details, add -v.\n");
}

#[test]
fn markdown_mentions_no_user_and_no_issue() {
    let text = "@ann, #12, GH-3, shop/app#4, github.com/a/b/pull/5, but not `@release` or # 1";
    let mut doc = Document::default();
    doc.title(text);
    doc.details("@ann <b>", false, |doc| doc.paragraph("#7"));
    expect![[r#"
        # @&#8203;ann, #&#8203;12, GH-&#8203;3, shop/app#&#8203;4, github.com/a/b/pull/&#8203;5, but not `@release` or # 1

        <details>
        <summary>@&#8203;ann &lt;b&gt;</summary>

        #&#8203;7

        </details>
    "#]]
    .assert_eq(&doc.markdown(English));
}
