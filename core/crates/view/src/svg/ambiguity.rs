//! Rates a possible position of a label by how easily the label could be taken for another event's.
//!
//! A label's *anchor* is the x coordinate of its event. Its *neighbors* are the anchors of the events on either side.

use super::geometry::{Line, Obstacles, Rect};

/// A label that starts within this many pixels after a neighbor seems to belong to that neighbor.
const NEIGHBOR_REACH: i64 = 20;

/// A line within this many pixels of the anchor does not count as separating the anchor from its label.
const CLEARANCE: i64 = 3;

/// A label's anchor `x` and its neighbors. Only events whose labels use the same rows count as neighbors.
#[derive(Clone, Copy)]
pub(super) struct Anchor {
    pub previous: Option<i64>,
    pub x: i64,
    pub next: Option<i64>,
}

/// The drawbacks of a position. The fields go from worst to mildest, so the best position sorts first.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Ambiguity {
    /// The label is at or beyond a neighbor, so that the labels would read in the wrong order.
    pub is_out_of_order: bool,
    /// The label is on the bar of a pause or an outage, so its event would seem to happen during that fault.
    covers_fault: bool,
    /// The label is on another event's slanted line, so it would read as the name of that message.
    pub covers_slanted_line: bool,
    /// Another event's line runs between the label and its anchor.
    pub is_detached: bool,
    pub covers_other_line: bool,
    covers_neighbor: bool,
    pub covers_own_line: bool,
    /// A faint line is a request to the resource, which matters less than a label.
    covers_faint_line: bool,
}

impl Anchor {
    pub fn without_neighbors(x: i64) -> Anchor {
        Anchor { previous: None, x, next: None }
    }

    /// Returns whether a line starts or ends at the anchor, and so belongs to the label's own event.
    fn owns(self, (from, to): Line) -> bool {
        from.0 == self.x || to.0 == self.x
    }

    fn is_out_of_order(self, rect: Rect) -> bool {
        let is_left_of_anchor = rect.right < self.x;
        let seems_to_name = |neighbor| is_left_of_anchor && (neighbor..neighbor + NEIGHBOR_REACH).contains(&rect.left);
        self.previous.is_some_and(|previous| rect.right <= previous || seems_to_name(previous))
            || self.next.is_some_and(|next| rect.left >= next)
    }

    fn is_detached(self, rect: Rect, obstacles: &Obstacles) -> bool {
        let gap = if rect.left > self.x {
            Rect { left: self.x + CLEARANCE, right: rect.left, ..rect }
        } else {
            Rect { left: rect.right, right: self.x - CLEARANCE, ..rect }
        };
        let mut lines = obstacles.lines_across(gap).chain(obstacles.faint_lines_across(gap));
        gap.left <= gap.right && lines.any(|line| !self.owns(line))
    }
}

impl Ambiguity {
    pub fn covers_line(self) -> bool {
        self.covers_own_line || self.covers_other_line || self.covers_faint_line
    }

    /// Rates the position `rect`. A label inside a bar has no anchor. `faults` are the bars of pauses and outages.
    pub fn new(rect: Rect, anchor: Option<Anchor>, obstacles: &Obstacles, faults: &[Rect]) -> Ambiguity {
        let (own, others): (Vec<Line>, Vec<Line>) =
            obstacles.lines_across(rect).partition(|line| anchor.is_some_and(|anchor| anchor.owns(*line)));
        let mut neighbors = anchor.into_iter().flat_map(|anchor| [anchor.previous, anchor.next]).flatten();
        Ambiguity {
            is_out_of_order: anchor.is_some_and(|anchor| anchor.is_out_of_order(rect)),
            is_detached: anchor.is_some_and(|anchor| anchor.is_detached(rect, obstacles)),
            covers_fault: faults.iter().any(|bar| bar.overlaps(&rect)),
            covers_slanted_line: others.iter().any(|(from, to)| from.0 != to.0),
            covers_other_line: !others.is_empty(),
            covers_neighbor: neighbors.any(|x| (rect.left..rect.right).contains(&x)),
            covers_own_line: !own.is_empty(),
            covers_faint_line: obstacles.faint_lines_across(rect).next().is_some(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_label_is_better_on_its_own_arrow_than_on_the_one_before() {
        let mut obstacles = Obstacles::default();
        obstacles.add_line(((100, 0), (120, 100)));
        obstacles.add_line(((130, 0), (330, 100)));
        let anchor = Anchor { previous: Some(100), x: 130, next: None };
        let rate =
            |left| Ambiguity::new(Rect { left, top: 4, right: left + 60, bottom: 18 }, Some(anchor), &obstacles, &[]);
        assert!(rate(170) < rate(137) && rate(137) < rate(63));
    }
}
