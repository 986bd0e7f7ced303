//! A line chart with confidence intervals and a logarithmic y axis.

use std::fmt::Write as _;

use unicode_width::UnicodeWidthStr;

use super::scale::Scale;
use super::{Unit, begin_chart};
use crate::i18n::{Language, Text};
use crate::tr;
use crate::view::svg::StyleSheet;

/// A data point. Its y values are `1000 * log10(y)`, so -3,000 means 0.001.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CurvePoint {
    /// The x value, in the curve's unit.
    pub at: u64,
    /// The estimate, or `None` if only an upper bound is known.
    pub estimate: Option<i64>,
    /// The lower bound, or `None` if it is zero.
    pub low: Option<i64>,
    /// The upper bound.
    pub high: i64,
    /// The formatted estimate.
    pub label: String,
}

/// A series of estimates over one parameter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Curve {
    /// The chart title.
    pub title: String,
    /// The x axis label.
    pub axis: Text,
    /// The x axis unit.
    pub unit: Unit,
    /// The points, in ascending order of x.
    pub points: Vec<CurvePoint>,
}

impl Curve {
    fn y_range(&self) -> (i64, i64) {
        let lowest = self.points.iter().flat_map(|point| [point.estimate, point.low, Some(point.high)]).flatten().min();
        let highest = self.points.iter().map(|point| point.high).max();
        let low = lowest.unwrap_or(-1_000).div_euclid(1_000) * 1_000;
        (low, (highest.unwrap_or(0).div_euclid(1_000) + 1).saturating_mul(1_000).max(low + 1_000))
    }

    /// Renders one line of text per point, with a bar for its confidence interval.
    pub fn text(&self, language: Language, columns: usize) -> String {
        let (low, high) = self.y_range();
        let x_text: Vec<String> = self.points.iter().map(|point| self.unit.localize(point.at, language)).collect();
        let label_width = x_text.iter().map(|x_text| x_text.width()).max().unwrap_or(0);
        let value_width = self.points.iter().map(|point| point.label.width()).max().unwrap_or(0);
        let size = columns.saturating_sub(label_width + value_width + 6).clamp(10, 60) as i64;
        let column = |height: i64| ((height.clamp(low, high) - low) * (size - 1) / (high - low)) as usize;
        let mut out = String::new();
        for (point, x_text) in self.points.iter().zip(x_text) {
            let mut bar = vec![' '; size as usize];
            let from = point.low.map_or(0, column);
            bar[from..=column(point.high)].fill('─');
            match point.estimate {
                Some(height) => bar[column(height)] = '●',
                None => bar[column(point.high)] = '◁',
            }
            let bar: String = bar.into_iter().collect();
            let _ = writeln!(out, "{}{x_text}  {bar}  {}", " ".repeat(label_width - x_text.width()), point.label);
        }
        let _ = writeln!(
            out,
            "{}  1e{}{}1e{}",
            " ".repeat(label_width),
            low / 1_000,
            " ".repeat((size as usize).saturating_sub(8)),
            high / 1_000
        );
        let legend = tr!("{axis}: ● estimate  ─ 95% confidence interval  ◁ upper bound only", axis = self.axis);
        let _ = writeln!(out, "{}  {}", " ".repeat(label_width), legend.in_language(language));
        out
    }

    /// Renders an SVG element that is `width` pixels wide.
    pub fn svg(&self, language: Language, width: u64, style: StyleSheet) -> String {
        const TOP: i64 = 40;
        const LEFT: u64 = 80;
        const PLOT_HEIGHT: i64 = 320;
        let (low, high) = self.y_range();
        let from = self.points.first().map_or(0, |point| point.at);
        let to = self.points.last().map_or(1, |point| point.at);
        let scale = Scale { from, to, size: width.saturating_sub(LEFT + 60).max(100) };
        let x = |at: u64| LEFT + 20 + scale.position(at);
        let y = |height: i64| TOP + (high - height) * PLOT_HEIGHT / (high - low);
        let height = TOP + PLOT_HEIGHT + 60;
        let mut out = begin_chart(&self.title, (width, height as u64), style);
        for decade in (low / 1_000)..=(high / 1_000) {
            let at = y(decade * 1_000);
            let right = x(to) + 10;
            out.leaf("line", &[("class", &"grid"), ("x1", &LEFT), ("x2", &right), ("y1", &at), ("y2", &at)]);
            out.text("text", &[("class", &"label"), ("x", &(LEFT - 8)), ("y", &(at + 4))], &format!("1e{decade}"));
        }
        let line: Vec<String> =
            self.points.iter().filter_map(|point| Some(format!("{},{}", x(point.at), y(point.estimate?)))).collect();
        out.leaf("polyline", &[("class", &"curve"), ("points", &line.join(" "))]);
        for point in &self.points {
            let at = x(point.at);
            let bottom = point.low.map_or(TOP + PLOT_HEIGHT, y);
            out.leaf("line", &[("class", &"band"), ("x1", &at), ("x2", &at), ("y1", &y(point.high)), ("y2", &bottom)]);
            let (class, center) = point.estimate.map_or(("bound", y(point.high)), |height| ("point", y(height)));
            out.open("circle", &[("class", &class), ("cx", &at), ("cy", &center), ("r", &4)]);
            out.text("title", &[], &format!("{}: {}", self.unit.format(point.at), point.label));
            out.close();
        }
        out.close();
        out.open("g", &[("class", &"axis")]);
        for point in &self.points {
            out.text("text", &[("x", &x(point.at)), ("y", &(TOP + PLOT_HEIGHT + 18))], &self.unit.format(point.at));
        }
        let middle = LEFT + 20 + scale.size / 2;
        out.text("text", &[("x", &middle), ("y", &(TOP + PLOT_HEIGHT + 40))], self.axis.in_language(language));
        out.close();
        out.finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn curve() -> Curve {
        let point = |at, estimate, low, high, label: &str| CurvePoint { at, estimate, low, high, label: label.into() };
        Curve {
            title: "risk".into(),
            axis: Text::new("ttl", "租约时长"),
            unit: Unit::Micros,
            points: vec![
                point(1_000_000, Some(-2_000), Some(-2_100), -1_900, "1e-2"),
                point(10_000_000, None, None, -5_500, "< 3e-6"),
            ],
        }
    }

    #[test]
    fn point_without_estimate_is_drawn_as_upper_bound() {
        let text = curve().text(Language::English, 60);
        let lines: Vec<&str> = text.lines().collect();
        assert!(lines[0].contains('●') && lines[0].ends_with("1e-2"), "{text}");
        assert!(lines[1].contains("─◁") && lines[1].ends_with("< 3e-6"), "{text}");
        let svg = curve().svg(Language::English, 700, StyleSheet::Embedded);
        assert!(svg.contains("class=\"bound\"") && svg.contains("1s: 1e-2"), "{svg}");
    }
}
