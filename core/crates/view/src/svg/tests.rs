//! Invariants of the SVG output.

use proptest::prelude::*;

use super::geometry::LABEL_FONT_SIZE;
use super::*;
use crate::test_support::{failover, gc_pause, gc_pause_highlights, long_run, quorum};
use crate::{Prominence, scene};

/// Asserts that tags are properly nested, and returns the number of elements.
fn assert_well_formed(markup: &str) -> usize {
    let mut open = Vec::new();
    let mut count = 0;
    for tag in markup.split('<').skip(1) {
        let (tag, text) = tag.split_once('>').expect("a tag ends");
        assert!(!text.contains('>') || text.contains("> text") || open.last() == Some(&"style"), "stray > after {tag}");
        let name = tag.trim_start_matches('/').split([' ', '/']).next().expect("a tag has a name");
        match (tag.starts_with('/'), tag.ends_with('/')) {
            (true, _) => assert_eq!(open.pop(), Some(name)),
            (false, true) => count += 1,
            (false, false) => {
                open.push(name);
                count += 1;
            }
        }
    }
    assert!(open.is_empty());
    count
}

fn numeric_attribute(line: &str, key: &str) -> i64 {
    let rest = line.split(&format!(" {key}=\"")).nth(1).expect("an attribute");
    rest.split('"').next().expect("a value").parse().expect("a number")
}

/// Returns `(x, y, width)` for each arrow and mark label.
fn labels(markup: &str) -> Vec<(i64, i64, i64)> {
    let content =
        markup.split("<g class=\"labels\">").nth(1).expect("a label group").split("</g>").next().expect("a group ends");
    let text =
        |line: &str| line.split('>').nth(1).expect("a text").trim_end_matches("</text").replace("&gt;", ">").to_owned();
    let lines = content.lines().filter(|line| line.starts_with("<text"));
    lines
        .map(|line| {
            let width = text_width(&text(line), LABEL_FONT_SIZE);
            let left = numeric_attribute(line, "x") - if line.contains("\"middle\"") { width / 2 } else { 0 };
            (left, numeric_attribute(line, "y"), width)
        })
        .collect()
}

#[test]
fn history_cannot_inject_markup() {
    let mut history = gc_pause();
    history.header.clients[0].name = "<script>alert(1)</script>".into();
    history.header.title = Text::same("\"><img src=x onerror=alert(1)>");
    let drawing = svg(&scene(&history, Vec::new()), &Options::default());
    assert!(!drawing.contains("<script") && !drawing.contains("<img"));
    assert_well_formed(&drawing);
}

#[test]
fn visible_elements_have_ids() {
    let scene = scene(&gc_pause(), gc_pause_highlights());
    let drawing = svg(&scene, &Options { prefix: "left-".into(), ..Options::default() });
    for index in 0..scene.exchanges.len() {
        assert!(drawing.contains(&format!("id=\"left-exchange-{index}\"")), "exchange {index}");
    }
    for (index, mark) in scene.marks.iter().enumerate() {
        assert_eq!(
            drawing.contains(&format!("id=\"left-mark-{index}\"")),
            mark.prominence > Prominence::Low,
            "{}",
            mark.description.english()
        );
    }
    assert!(drawing.contains("concurrent holders") && drawing.contains("stale write"));
}

#[test]
fn long_run_has_bounded_element_count() {
    let history = long_run();
    assert!(history.events.len() > 19_000, "{} events", history.events.len());
    let drawing = svg(&scene(&history, Vec::new()), &Options::default());
    let elements = assert_well_formed(&drawing);
    assert!(elements < 10_000, "{elements} elements");
    let zoomed = svg(
        &scene(&history, Vec::new()),
        &Options { zoom: Some(Zoom { axis_width: 60_000, offset: 30_000, margin: 1_000 }), ..Options::default() },
    );
    let elements = assert_well_formed(&zoomed);
    assert!(elements < 2_000, "{elements} elements in one screen of a deep zoom");
}

#[test]
fn captions_wrap_to_fit() {
    let mut highlights = gc_pause_highlights();
    highlights[0].label = Text::new(
        "stalled waiter (worker-1, worker-2, worker-3 and worker-4) forever",
        "等待停滞（客户端甲、客户端乙、客户端丙和客户端丁），永久持续",
    );
    let scene = scene(&gc_pause(), highlights);
    for (width, language) in
        [(320, Language::Chinese), (320, Language::English), (360, Language::English), (1_200, Language::English)]
    {
        let drawing = svg(&scene, &Options { width, language, ..Options::default() });
        let highlights = drawing.split("<g class=").find(|group| group.starts_with("\"highlights"));
        let lines = highlights.expect("a drawing has highlights").lines().filter(|line| line.starts_with("<text"));
        let mut content = String::new();
        for line in lines {
            let text = line.split(['>', '<']).nth(2).expect("a text");
            let length = text_width(text, LABEL_FONT_SIZE);
            let left = numeric_attribute(line, "x") - if line.contains("\"end\"") { length } else { 0 };
            assert!(left >= 0 && left + length <= i64::from(width), "{text} overflows width {width}");
            content += text;
            content += " ";
        }
        let ending = if language == Language::English { "worker-4) forever" } else { "永久持续" };
        assert!(content.contains(ending), "{content}");
    }
}

#[test]
fn lost_marker_is_in_legend_and_above_client_lanes() {
    let has_legend_entry = |history| svg(&scene(&history, Vec::new()), &Options::default()).contains("lost message");
    assert!(has_legend_entry(quorum()) && !has_legend_entry(gc_pause()));
    let drawing = svg(&scene(&quorum(), Vec::new()), &Options::default());
    let (_, lane) = drawing.split_once("class=\"lane client-").expect("a lane");
    let top = numeric_attribute(lane, "y");
    let (drawing, _) = drawing.split_once("class=\"legend").expect("a legend");
    let markers: Vec<i64> = drawing
        .split("class=\"lost\" d=\"M")
        .skip(1)
        .map(|marker| marker.split([',', ' ']).nth(1).expect("a height").parse().expect("a number"))
        .collect();
    assert!(!markers.is_empty() && markers.iter().all(|y| *y < top), "{markers:?} below {top}");
}

#[test]
fn a_lease_drains_and_a_renewal_refills_it() {
    let mut scene = scene(&gc_pause(), Vec::new());
    scene.bars.retain(|bar| bar.kind == crate::BarKind::Lease);
    scene.bars.truncate(1);
    let (from, until) = (scene.bars[0].from, scene.bars[0].until);
    let halfway = Point { time: Time(from.time.0.midpoint(until.time.0)), event: from.event + 1 };
    // The heights of the corners of the fill, in a bar that is 20 pixels high.
    let mut heights = |expiries: &[(Point, Option<Time>)], present| {
        scene.bars[0].expiries = expiries.to_vec();
        let drawing = svg(&scene, &Options { present, ..Options::default() });
        let path = drawing.split("\"time-left\" d=").nth(1).unwrap().split(" Z").next().unwrap();
        let ys =
            Vec::from_iter(path.split(' ').map(|to| to.rsplit([',', 'V']).next().unwrap().parse::<i64>().unwrap()));
        Vec::from_iter(ys[1..ys.len() - 1].iter().map(|y| ys[0] - y))
    };
    let (grant, renewal) = ((from, Some(until.time)), (halfway, Some(halfway.time + until.time.since(from.time))));
    assert_eq!(heights(&[grant], None), [20, 0]);
    assert_eq!(heights(&[grant], Some(halfway)), [20, 10]);
    assert_eq!(heights(&[grant, renewal], None), [20, 10, 20, 10]);
    assert_eq!(heights(&[(from, None)], None), [20, 20]);
}

#[test]
fn external_style_sheet_leaves_no_inline_styles() {
    let drawing = svg(&scene(&gc_pause(), Vec::new()), &Options { style: StyleSheet::External, ..Options::default() });
    assert!(!drawing.contains("<style") && !drawing.contains("style="));
}

proptest! {
    #[test]
    fn labels_never_overlap(width in 200_u32..2_000, chinese in any::<bool>(), linear in any::<bool>(), which in 0_usize..3) {
        let language = if chinese { Language::Chinese } else { Language::English };
        let axis = if linear { AxisMode::Linear } else { AxisMode::Adaptive };
        let history = [gc_pause, failover, quorum][which]();
        let drawing = svg(&scene(&history, gc_pause_highlights()), &Options { language, width, axis, ..Options::default() });
        assert_well_formed(&drawing);
        let labels = labels(&drawing);
        prop_assert!(!labels.is_empty());
        for (index, (x, y, label_width)) in labels.iter().enumerate() {
            prop_assert!(x + label_width <= i64::from(width), "a label overflows the image");
            for (other_x, other_y, other_width) in &labels[index + 1..] {
                let apart = x + label_width <= *other_x || other_x + other_width <= *x || (y - other_y).abs() >= 11;
                prop_assert!(apart, "({x}, {y}) and ({other_x}, {other_y})");
            }
        }
    }
}
