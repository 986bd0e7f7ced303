//! Combines pictures and their headings into one self-contained SVG file. All sizes are in pixels.

use locklab_i18n::Language;

use crate::markup::Markup;
use crate::svg::{STYLE, Theme};
use crate::wrap::wrap;

const MARGIN: i64 = 12;
const LINE_HEIGHT: i64 = 20;

/// Generous widths of a Latin character, for wrapping.
const TITLE_CHARACTER_WIDTH: i64 = 9;
const HEADING_CHARACTER_WIDTH: i64 = 7;

/// A title above a grid of pictures.
#[derive(Clone, Debug)]
pub struct Sheet {
    /// The title.
    pub title: String,
    /// The language of all text.
    pub language: Language,
    /// The color theme.
    pub theme: Theme,
    /// The number of pictures in a row, at least 1.
    pub columns: usize,
    /// The width of each picture.
    pub column_width: i64,
    /// The pictures, row by row.
    pub figures: Vec<Figure>,
}

/// A picture with its heading.
#[derive(Clone, Debug)]
pub struct Figure {
    /// The text above the picture.
    pub heading: String,
    /// A timeline or a state diagram as this crate renders it. It is not escaped.
    pub svg: String,
    /// The picture's height.
    pub height: i64,
}

impl Sheet {
    /// Renders the file.
    pub fn svg(&self) -> String {
        let width = self.column_width * self.columns as i64;
        let mut body = Markup::default();
        let title = lines(&self.title, width, TITLE_CHARACTER_WIDTH);
        let mut height = write_lines(&mut body, "headline", &title, 0, MARGIN);
        for row in self.figures.chunks(self.columns) {
            height = self.row(&mut body, row, height) + MARGIN / 2;
        }
        let mut out = Markup::default();
        out.open(
            "svg",
            &[
                ("xmlns", &"http://www.w3.org/2000/svg"),
                ("class", &self.theme.class()),
                ("lang", &self.language.tag()),
                ("viewBox", &format!("0 0 {width} {height}")),
                ("width", &width),
                ("height", &height),
            ],
        );
        out.text("title", &[], &self.title);
        out.raw(&format!("<style>\n{STYLE}{}</style>\n", include_str!("diagram/style.css")));
        out.leaf("rect", &[("class", &"paper"), ("width", &width), ("height", &height)]);
        out.raw(&body.finish());
        out.finish()
    }

    /// Draws figures side by side, and returns the bottom edge of the tallest.
    fn row(&self, out: &mut Markup, figures: &[Figure], top: i64) -> i64 {
        let mut y = top;
        for (figure, column) in figures.iter().zip(0..) {
            let heading = lines(&figure.heading, self.column_width, HEADING_CHARACTER_WIDTH);
            y = y.max(write_lines(out, "heading", &heading, column * self.column_width, top));
        }
        let mut bottom = y;
        for (figure, column) in figures.iter().zip(0..) {
            let x = column * self.column_width;
            out.open("svg", &[("x", &x), ("y", &y), ("width", &self.column_width), ("height", &figure.height)]);
            out.raw(&figure.svg);
            out.close();
            bottom = bottom.max(y + figure.height);
        }
        bottom
    }
}

fn lines(text: &str, width: i64, character_width: i64) -> Vec<String> {
    let columns = ((width - 2 * MARGIN) / character_width).max(2) as usize;
    wrap(text, columns, columns)
}

/// Writes lines from `y` downwards, and returns the bottom of the last.
fn write_lines(out: &mut Markup, class: &str, lines: &[String], x: i64, mut y: i64) -> i64 {
    for line in lines {
        y += LINE_HEIGHT;
        out.text("text", &[("class", &class), ("x", &(x + MARGIN)), ("y", &(y - 6))], line);
    }
    y
}
