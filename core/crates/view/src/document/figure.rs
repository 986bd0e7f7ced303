//! Pictures and listings, each drawn with characters in a terminal, and with elements in HTML.

use std::collections::BTreeMap;
use std::fmt::{self, Display};

use locklab_i18n::{Language, Text};

use crate::markup::Markup;

/// The length of the longest bar of a histogram, in characters. It fits a phone.
const BAR_LENGTH: u64 = 24;

/// The width of a histogram's labels, and of the line that marks its limit, in characters.
const LABEL_WIDTH: usize = 7;
const LIMIT_LINE_WIDTH: usize = 36;

#[derive(Clone, Debug)]
pub(super) enum Figure {
    Characters(String),
    Diff(Text),
    Excerpt(Excerpt),
    Histogram(Histogram),
}

/// Some lines of a source file. As text, they look as a compiler shows them.
#[derive(Clone, Debug)]
pub struct Excerpt {
    /// The name of the file.
    pub file: String,
    /// The text of each line, by its number.
    pub lines: BTreeMap<u16, String>,
}

/// A distribution of values that should stay within a limit.
#[derive(Clone, Debug)]
pub struct Histogram {
    /// The ranges up to the limit, in ascending order.
    pub within: Vec<Bucket>,
    /// The label of the limit.
    pub limit: String,
    /// Everything above the limit.
    pub beyond: Bucket,
}

/// One bar of a histogram.
#[derive(Clone, Debug)]
pub struct Bucket {
    /// The range of values.
    pub label: String,
    /// The number of values in it.
    pub count: u64,
}

impl Figure {
    pub fn text(&self, language: Language) -> String {
        match self {
            Figure::Characters(text) => text.trim_end().to_owned(),
            Figure::Diff(diff) => diff.in_language(language).trim_end().to_owned(),
            Figure::Excerpt(excerpt) => excerpt.to_string(),
            Figure::Histogram(histogram) => histogram.text(),
        }
    }

    pub fn write_html(&self, page: &mut Markup, language: Language) {
        match self {
            Figure::Characters(text) => page.text("pre", &[], text.trim_end()),
            Figure::Diff(diff) => write_diff(page, diff.in_language(language)),
            Figure::Excerpt(excerpt) => {
                page.open("div", &[("class", &"source-lines"), ("title", &excerpt.file)]);
                excerpt.lines.iter().for_each(|(number, text)| page.text("div", &[("data-margin", number)], text));
                page.close();
            }
            Figure::Histogram(histogram) => histogram.write_html(page),
        }
    }
}

impl Display for Excerpt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(first) = self.lines.keys().next() else { return Ok(()) };
        let width = self.lines.keys().next_back().unwrap_or(first).to_string().len();
        write!(f, "{:width$}--> {}:{first}", "", self.file)?;
        self.lines.iter().try_for_each(|(number, text)| write!(f, "\n{number:width$} | {text}"))
    }
}

impl Histogram {
    fn text(&self) -> String {
        let mut rows: Vec<String> = self.within.iter().map(|bucket| self.text_row(bucket)).collect();
        let limit = format!("────────┼─ {} ", self.limit);
        rows.push(format!("{limit:─<LIMIT_LINE_WIDTH$}"));
        rows.push(self.text_row(&self.beyond));
        rows.join("\n")
    }

    fn text_row(&self, Bucket { label, count }: &Bucket) -> String {
        let bar = "█".repeat(self.scale(*count, BAR_LENGTH) as usize);
        format!("{label:>LABEL_WIDTH$} │{bar} {count}")
    }

    fn write_html(&self, page: &mut Markup) {
        page.open("div", &[("class", &"histogram")]);
        self.within.iter().for_each(|bucket| self.write_row(page, bucket));
        page.text("p", &[], &self.limit);
        self.write_row(page, &self.beyond);
        page.close();
    }

    /// The bar is an SVG element, because the page's content security policy forbids a `style` attribute.
    fn write_row(&self, page: &mut Markup, Bucket { label, count }: &Bucket) {
        const LONGEST_PERCENT: u64 = 60;
        let width = format!("{}%", self.scale(*count, LONGEST_PERCENT));
        page.open("div", &[]);
        page.text("span", &[], label);
        page.text("svg", &[("width", &width), ("aria-hidden", &true)], "");
        page.text("span", &[], &count.to_string());
        page.close();
    }

    /// Returns the length of a bar, given that of the longest.
    fn scale(&self, count: u64, longest: u64) -> u64 {
        let highest = self.within.iter().map(|bucket| bucket.count).fold(self.beyond.count, u64::max);
        (count * longest).div_ceil(highest.max(1))
    }
}

/// Writes a unified diff as inserted, deleted and unchanged lines, with a rule between its hunks.
fn write_diff(page: &mut Markup, diff: &str) {
    page.open("div", &[("class", &"source-lines")]);
    for (index, line) in diff.lines().enumerate() {
        match line.split_at_checked(1).unwrap_or(("", line)) {
            ("@", _) if index == 0 => {}
            ("@", _) => page.leaf("hr", &[]),
            ("+", text) => page.text("ins", &[("data-margin", &"+")], text),
            ("-", text) => page.text("del", &[("data-margin", &"−")], text),
            (_, text) => page.text("div", &[("data-margin", &"")], text),
        }
    }
    page.close();
}
