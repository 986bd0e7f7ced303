//! Draws [`Mark`]s (instantaneous events) and [`Fold`](crate::Fold)s (collapsed repetitions).
//!
//! A *simple* timeline applies the scene's [`Outline`](crate::Outline), which moves each fault to its victim's
//! lane, and draws an entry into the critical section as a grant arrow.

use std::collections::BTreeMap;

use locklab_history::time::Time;

use super::ambiguity::Anchor;
use super::geometry::Rect;
use super::labels::Priority;
use super::layout::{LaneBounds, misses_key};
use super::{Renderer, Spacing, shapes, tone_class};
use crate::{BarKind, Element, LaneId, LaneOwner, Mark, MarkKind, Prominence};

impl Renderer<'_> {
    pub(super) fn marks(&mut self) {
        self.out.open("g", &[("class", &"marks")]);
        let scene = self.scene;

        let mut labels = self.fault_labels();
        // Draw the prominent marks first, so that they are not the ones dropped where marks crowd together.
        for prominent in [true, false] {
            for (index, mark) in scene.marks.iter().enumerate() {
                let element = Element::Mark(index as u32);
                // A minor mark is drawn only if it has a label and a lesson's slide is about it.
                let is_mentioned = self.mentioned.contains(element) && !self.localize(&mark.label).is_empty();
                let is_drawn = (mark.prominence > Prominence::Low || is_mentioned)
                    && self.is_drawn(element)
                    && self.may_be_visible(mark.at, mark.at);
                if is_drawn && (mark.prominence == Prominence::High) == prominent {
                    let label = match mark.kind {
                        // The first fault of an instant takes the shared label, and the others get none.
                        MarkKind::Fault => {
                            labels.remove(&(self.lane_of_mark(element, mark), mark.at.time)).unwrap_or_default()
                        }
                        _ => self.label_of(element, &mark.label).to_owned(),
                    };
                    self.mark(element, mark, &label);
                }
            }
        }
        self.out.close();
    }

    /// Returns one label for the faults of each lane and instant. Leading words that they share are written only once.
    fn fault_labels(&self) -> BTreeMap<(LaneId, Time), String> {
        let mut labels: BTreeMap<_, Vec<&str>> = BTreeMap::new();
        let marks = (0..).map(Element::Mark).zip(&self.scene.marks);
        for (element, mark) in marks.filter(|(element, mark)| mark.kind == MarkKind::Fault && self.is_drawn(*element)) {
            let instant = (self.lane_of_mark(element, mark), mark.at.time);
            labels.entry(instant).or_default().push(self.label_of(element, &mark.label));
        }
        let join = |labels: Vec<&str>| {
            let mut prefixes = labels[0].rmatch_indices(' ').map(|(end, _)| &labels[0][..=end]);
            let shared =
                prefixes.find(|prefix| labels.iter().all(|label| label.starts_with(prefix))).unwrap_or_default();
            shared.to_owned() + &labels.iter().map(|label| &label[shared.len()..]).collect::<Vec<_>>().join(", ")
        };
        labels.into_iter().map(|(instant, labels)| (instant, join(labels))).collect()
    }

    fn lane_of_mark(&self, element: Element, mark: &Mark) -> LaneId {
        self.options.detail.lane_of_mark(self.scene, element, mark)
    }

    fn mark(&mut self, element: Element, mark: &Mark, label: &str) {
        // A compact fault lane has only one row of labels, so skip recoveries. The ends of the faults' bars show them.
        let is_crowded = self.options.spacing == Spacing::Compact && !self.is_simple();
        if is_crowded && mark.kind == MarkKind::Recovery && !self.mentioned.contains(element) {
            return;
        }
        // In a dense timeline, the bar already shows the entry and exit.
        if self.dense && matches!(mark.kind, MarkKind::Entered | MarkKind::Left) {
            return;
        }
        let Some(bounds) = self.layout.bounds(self.lane_of_mark(element, mark)) else { return };
        let x = self.x(mark.at);
        let may_merge = self.dense || mark.kind == MarkKind::Recovery;
        if !self.is_visible(x, x) || (may_merge && self.is_merged(kind_name(mark.kind), (mark.lane, mark.lane), x, 4)) {
            return;
        }
        let class = tone_class(mark.tone);
        self.show_from(mark.at);
        self.group(element, &format!("mark {class}"), mark.at, mark.at);
        let top = bounds.bar_top(mark.row);
        let y = self.y_on_message(element, bounds).unwrap_or(bounds.middle + top - bounds.bars);
        if self.is_simple()
            && let Some(source) = self.scene.outline.grants.get(&element)
        {
            self.grant(*source, (x, top), &class);
            self.out.close();
            return self.grant_label([label, self.short_label_of(element)], &class, bounds, x);
        }
        // Without a grant, the start of the bar says all.
        if self.is_simple() && mark.kind == MarkKind::Entered && !self.is_mentioned {
            return self.out.close();
        }
        if !matches!(mark.kind, MarkKind::Entered | MarkKind::Left | MarkKind::Note) {
            self.halo(x, y);
        }
        shapes::mark(&mut self.out, mark.kind, x, y, top - 1, top + bounds.bar_height + 1);
        self.out.close();
        // Entries and exits need no label, because the bar of the critical section shows them.
        if matches!(mark.kind, MarkKind::Entered | MarkKind::Left) {
            return self.obstacles.add(Rect::around(x, top - 4, 4));
        }
        self.obstacles.add(Rect { left: x - 9, right: x + 9, ..Rect::around(x, y, 7) });
        // A fault that shares the label of another needs no short one either.
        let short = if label.is_empty() { "" } else { self.short_label_of(element) };
        self.mark_label(mark, [label, short], bounds, x);
    }

    /// Returns the y coordinate for the fault of a message: on that message, just outside the bars of the lane.
    fn y_on_message(&self, element: Element, bounds: LaneBounds) -> Option<i64> {
        let peer = self.scene.outline.peers.get(&element).filter(|_| self.is_simple())?;
        Some(if self.layout.bounds(*peer)?.top > bounds.top {
            bounds.bars_end + 8
        } else if self.scene.lanes[usize::from(bounds.lane.0)].owner.receives_effects() {
            // Above the head of the request.
            bounds.bars - 18
        } else {
            bounds.bars - 6
        })
    }

    fn grant_label(&mut self, texts: [&str; 2], tone: &str, bounds: LaneBounds, x: i64) {
        let first_label = self.labels.len();
        for text in texts {
            self.label_beside(Priority::High, tone, text, x, &bounds.upper_rows());
        }
        self.make_fallbacks(first_label + 1);
    }

    /// Draws a grant as an arrow from the lane of the lease to the client's bar.
    fn grant(&mut self, source: LaneId, client: (i64, i64), tone: &str) {
        let Some(lease) = self.layout.bounds(source) else { return };
        self.out.open("g", &[("class", &format!("exchange {tone}"))]);
        self.arrow("request", (client.0, lease.bars_end), client);
        self.out.close();
    }

    fn mark_label(&mut self, mark: &Mark, [label, short]: [&str; 2], bounds: LaneBounds, x: i64) {
        let class = tone_class(mark.tone);
        let first_label = self.labels.len();
        let mut rows = match bounds.lane {
            LaneId::FAULTS => bounds.marker_rows(),
            lane if self.scene.lanes[usize::from(lane.0)].owner.receives_effects() => bounds.marker_rows(),
            // In the top row, the label would seem to name the cross of the lost key.
            lane if self.is_simple() && misses_key(self.scene, lane) => {
                bounds.upper_rows().into_iter().take(1).collect()
            }
            _ if self.is_simple() && mark.kind != MarkKind::Note => bounds.upper_rows(),
            // Try the rows below the bars first, because a client's commands and grants need the row above.
            _ => bounds.label_rows(),
        };
        let ends_lease = matches!(mark.kind, MarkKind::Expired | MarkKind::Removed | MarkKind::Lost);
        // A label above the lane would seem to name the lease in the top row.
        if ends_lease && mark.row > 0 {
            rows.clear();
        }
        // The last resort is the marker's own row, where the label may cover a bar, but not a client's solid one.
        let is_client = matches!(self.scene.lanes[usize::from(bounds.lane.0)].owner, LaneOwner::Client(_));
        if rows.is_empty() || (self.is_simple() && !is_client) || (self.is_mentioned && short.is_empty()) {
            rows.push(bounds.middle_row() + bounds.bar_top(mark.row) - bounds.bars);
        }
        let is_important = mark.prominence == Prominence::High && mark.kind != MarkKind::Recovery;
        let priority = match (is_important, self.is_simple()) {
            // What a client learns matters less than what happened.
            (true, true) if is_client && ends_lease => Priority::Normal,
            (true, true) => Priority::Highest,
            // Commands can also use the row above a lease, but its end has no other.
            (true, false) if ends_lease && !is_client => Priority::Highest,
            (true, false) => Priority::Normal,
            (false, _) => Priority::Low,
        };
        if self.dense {
            return self.label_beside(priority, &class, label, x, &rows);
        }
        // On another client's bar, the label would be read as being about that client.
        let others = self.scene.bars.iter().filter(|bar| bar.lane == mark.lane && bar.tone != mark.tone);
        let others = others.filter(|bar| matches!(bar.kind, BarKind::Lease | BarKind::Record));
        let others: Vec<Rect> = others
            .map(|bar| Rect {
                left: self.x(bar.from),
                right: self.x(bar.until),
                top: bounds.bar_top(bar.row),
                bottom: bounds.bar_top(bar.row) + bounds.bar_height,
            })
            .collect();
        let anchor = if bounds.lane == LaneId::FAULTS { self.among_faults(x) } else { Anchor::without_neighbors(x) };
        self.label_at(priority, &class, label, anchor, &rows);
        self.label_at(priority, &class, short, anchor, &rows);
        self.make_fallbacks(first_label + 1);
        // Above or below a pause, the label would say that the client acted while it was paused.
        if let Some(pause) = self.scene.pause_before(mark) {
            self.label_at(priority, &class, self.localize(&mark.label), anchor, &rows);
            self.make_fallbacks(first_label + 1);
            let (left, right) = (self.x(pause.from), self.x(pause.until));
            return self.keep_labels_off(first_label, &[Rect { left, right, top: bounds.top, bottom: bounds.bottom }]);
        }
        self.keep_labels_off(first_label, &others);
        // To the right of the marker, the label would seem to name the next lease.
        if ends_lease {
            self.prefer_left_of(first_label, x);
        }
    }

    /// Returns an anchor at `x` whose neighbors are the nearest faults on the fault lane.
    fn among_faults(&self, x: i64) -> Anchor {
        let marks = (0..).map(Element::Mark).zip(&self.scene.marks);
        let faults = marks.filter(|(element, mark)| {
            self.lane_of_mark(*element, mark) == LaneId::FAULTS
                && mark.prominence == Prominence::High
                && mark.kind != MarkKind::Recovery
                && self.is_drawn(*element)
        });
        let positions = faults.map(|(_, mark)| self.x(mark.at));
        let previous = positions.clone().filter(|other| *other < x).max();
        Anchor { previous, x, next: positions.filter(|other| *other > x).min() }
    }

    /// Draws each fold as a dotted line with a repeat count.
    pub(super) fn folds(&mut self) {
        self.out.open("g", &[("class", &"folds")]);
        let scene = self.scene;
        for (index, fold) in scene.folds.iter().enumerate() {
            let Some(bounds) = self.layout.bounds(fold.client) else { continue };
            let (from, until) = (self.x(fold.from), self.x(fold.until));
            if !self.is_visible(from, until)
                || !self.is_drawn(Element::Fold(index as u32))
                || self.is_merged("fold", (fold.client, fold.server), until, 2)
            {
                continue;
            }
            let (from, until) = self.clamp_to_rendered(from, until);
            let tone = self.lane_class(fold.client);
            self.show_from(fold.from);
            self.group(Element::Fold(index as u32), &format!("growing fold {tone}"), fold.from, fold.until);
            self.horizontal_line(from, until.min(self.present_x()), bounds.bars_end + 2);
            self.show_from(fold.until);
            self.label_within(Priority::Low, &tone, self.localize(&fold.label), (from, until), &bounds.label_rows());
            self.out.close();
        }
        self.out.close();
    }
}

fn kind_name(kind: MarkKind) -> &'static str {
    match kind {
        MarkKind::Note => "note",
        MarkKind::Entered => "entered",
        MarkKind::Left => "left",
        MarkKind::Failed(_) => "failed",
        MarkKind::Renewed => "renewed",
        MarkKind::Expired => "expired",
        MarkKind::Removed => "removed",
        MarkKind::Lost => "lost",
        MarkKind::Fault => "fault",
        MarkKind::Recovery => "recovery",
        MarkKind::ClockFault => "clock-fault",
        MarkKind::Promoted => "promoted",
        MarkKind::End => "end",
    }
}
