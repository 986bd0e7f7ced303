//! Draws a ladder as SVG. Each row has its name and outcome above its strip. All sizes are in pixels.

use std::collections::BTreeMap;

use locklab_i18n::{Language, Localize, Text, tr};
use unicode_width::UnicodeWidthStr;

use super::plot::{self, AXIS_HEIGHT, Place, Plot};
use super::sketch::{Item, Symbol};
use super::{Ladder, LadderRow, ResultMark};
use crate::markup::Markup;
use crate::svg::shapes::{self, ResultShape};
use crate::svg::{Theme, text_width};
use crate::wrap::wrap;
use crate::{Figure, MarkKind, Sheet};

const FILE_WIDTH: usize = 880;
const MARGIN: i64 = 12;
const LINE_HEIGHT: i64 = 18;
const CHARACTER_WIDTH: i64 = 7;
const ROW_GAP: i64 = 8;
/// The size of a symbol in the legend.
const SAMPLE_SIZE: i64 = 20;

struct Canvas {
    out: Markup,
    language: Language,
    width: i64,
    /// The bottom edge of what has been drawn.
    y: i64,
}

impl Ladder {
    /// Renders a self-contained image.
    pub fn svg_file(&self, title: &Text, language: Language) -> String {
        let sheet = Sheet {
            title: title.localize(language),
            language,
            theme: Theme::default(),
            columns: 1,
            column_width: FILE_WIDTH as i64,
            figures: vec![self.figure(language, FILE_WIDTH)],
        };
        sheet.svg()
    }

    /// Renders each row's strip, and last the axis, as images that are laid out for `width` pixels and scale to their
    /// container. The page adds the names and outcomes.
    pub fn strips(&self, language: Language, width: i64) -> Vec<String> {
        let plot = Plot::new(self, language, width);
        let prefix = format!("strips-{width}-");
        let rows = self.rows.iter().map(|row| image(width, plot.row_height(), |out| plot.row(out, row, &prefix)));
        let axis = image(width, AXIS_HEIGHT, |out| {
            shapes::hatch_pattern(out, &prefix);
            plot.axis(out);
        });
        rows.chain([axis]).collect()
    }

    /// Returns an image and a name for each symbol that the strips use.
    pub fn symbols(&self) -> Vec<(String, Text)> {
        let entries = self.samples().into_iter();
        entries.map(|(item, name)| (image(SAMPLE_SIZE, SAMPLE_SIZE, |out| sample(out, item)), name)).collect()
    }

    /// Returns the first item of each symbol in the legend, with the symbol's name.
    fn samples(&self) -> Vec<(&Item, Text)> {
        let mut first = BTreeMap::new();
        for item in self.items() {
            first.entry(item.symbol).or_insert(item);
        }
        first.into_values().filter_map(|item| Some((item, symbol_name(item.symbol)?))).collect()
    }

    /// Renders an image of `width` pixels, at least 200, for a page that has the style sheet of the timelines.
    pub fn figure(&self, language: Language, width: usize) -> Figure {
        let mut canvas = Canvas { out: Markup::default(), language, width: width as i64, y: 0 };
        let plot = Plot::new(self, language, canvas.width - 2 * MARGIN);
        let prefix = format!("ladder-{width}-");
        shapes::hatch_pattern(&mut canvas.out, &prefix);
        for row in &self.rows {
            canvas.heading(row);
            canvas.y += ROW_GAP;
            canvas.insert(MARGIN, |out| plot.row(out, row, &prefix));
            canvas.y += plot.row_height() + ROW_GAP;
        }
        canvas.insert(MARGIN, |out| plot.axis(out));
        canvas.y += AXIS_HEIGHT + ROW_GAP;
        canvas.legend(&self.samples());
        let height = canvas.y + MARGIN;

        let mut out = Markup::default();
        let view_box = format!("0 0 {width} {height}");
        out.open(
            "svg",
            &[("class", &"locklab ladder"), ("viewBox", &view_box), ("width", &width), ("height", &height)],
        );
        out.raw(&canvas.out.finish());
        Figure { heading: String::new(), svg: out.finish(), height }
    }
}

impl Canvas {
    /// Writes the name and the outcome, on one line if they fit.
    fn heading(&mut self, row: &LadderRow) {
        let outcome = format!("{} {}", row.mark.symbol(), row.outcome.in_language(self.language));
        let class = match row.mark {
            ResultMark::Passed => "outcome saved",
            ResultMark::Failed => "outcome broken",
            ResultMark::Risky | ResultMark::Unknown => "outcome fault",
        };
        let name = row.name.in_language(self.language);
        self.paragraph("name", name);
        if name.width() + outcome.width() + 4 > self.columns() {
            return self.paragraph(class, &outcome);
        }
        let right = self.width - MARGIN;
        self.out.text("text", &[("class", &class), ("x", &right), ("y", &self.y), ("text-anchor", &"end")], &outcome);
    }

    /// Draws something whose top left corner is at `x`, below what has been drawn.
    fn insert(&mut self, x: i64, draw: impl FnOnce(&mut Markup)) {
        self.out.open("g", &[("transform", &format!("translate({x},{})", self.y))]);
        draw(&mut self.out);
        self.out.close();
    }

    fn legend(&mut self, samples: &[(&Item, Text)]) {
        let mut x = MARGIN;
        for (item, name) in samples {
            let name = name.in_language(self.language);
            let width = SAMPLE_SIZE + text_width(name, 12) + MARGIN;
            if x + width > self.width {
                (x, self.y) = (MARGIN, self.y + SAMPLE_SIZE);
            }
            self.insert(x, |out| {
                sample(out, item);
                out.text("text", &[("class", &"note plain"), ("x", &(SAMPLE_SIZE + 3)), ("y", &14)], name);
            });
            x += width;
        }
        self.y += SAMPLE_SIZE;
    }

    fn paragraph(&mut self, class: &str, text: &str) {
        for line in wrap(text, self.columns(), self.columns()) {
            self.y += LINE_HEIGHT;
            self.out.text("text", &[("class", &class), ("x", &MARGIN), ("y", &self.y)], &line);
        }
    }

    fn columns(&self) -> usize {
        ((self.width - 2 * MARGIN) / CHARACTER_WIDTH) as usize
    }
}

fn image(width: i64, height: i64, draw: impl FnOnce(&mut Markup)) -> String {
    let mut out = Markup::default();
    out.open("svg", &[("class", &"ladder"), ("viewBox", &format!("0 0 {width} {height}")), ("aria-hidden", &true)]);
    draw(&mut out);
    out.finish()
}

fn sample(out: &mut Markup, item: &Item) {
    let middle = SAMPLE_SIZE / 2;
    let start = if matches!(item.symbol, Symbol::Mark(_) | Symbol::Release | Symbol::Result(_)) { middle } else { 2 };
    let place = Place { x: start..SAMPLE_SIZE - 2, y: middle, radius: 5, key_bottom: 4, bottom: middle + 5 };
    plot::symbol(out, item, &place, "");
}

/// Returns a symbol's name in the legend, or `None` if its own label explains it.
fn symbol_name(symbol: Symbol) -> Option<Text> {
    Some(match symbol {
        Symbol::Lease => tr!("owns the key"),
        Symbol::Stuck => tr!("legend" => "stuck"),
        Symbol::Work => tr!("bar" => "working"),
        Symbol::Waiting => tr!("waiting"),
        Symbol::Overlap => tr!("both think they own it"),
        Symbol::Release => tr!("late release"),
        Symbol::Mark(MarkKind::Renewed) => tr!("renewed"),
        Symbol::Mark(MarkKind::Expired) => tr!("lock expires"),
        Symbol::Mark(MarkKind::Removed) => tr!("key deleted"),
        Symbol::Mark(MarkKind::Lost) => tr!("lock lost"),
        Symbol::Mark(MarkKind::Fault) => tr!("legend" => "fault"),
        Symbol::Result(ResultShape::Write) => tr!("write"),
        Symbol::Result(ResultShape::Rejection | ResultShape::Rescue) => tr!("legend" => "rejected"),
        Symbol::Result(ResultShape::Damage) => tr!("legend" => "damage"),
        Symbol::Remark | Symbol::Pause | Symbol::Delay | Symbol::Mark(_) | Symbol::Result(ResultShape::Read) => {
            return None;
        }
    })
}
