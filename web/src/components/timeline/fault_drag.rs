//! Dragging a fault to move or resize it.
//!
//! The timeline draws a fault as a bar if it lasts for some time, and otherwise as a mark. Every move reruns the
//! scenario with the new timing.

use std::rc::Rc;

use locklab_core::time::{Span, Time};
use locklab_core::view::{Element, Point};

use super::drawing::Scale;
use super::gesture::DRAG_THRESHOLD;
use crate::state::{DragHandle, FaultEdit, FaultTiming, LoadedRun, ShownRun};

/// Maximum distance from a fault's end, in pixels, at which a drag resizes it.
const RESIZE_HANDLE_PIXELS: i64 = 10;

/// A fault drag in progress. It keeps the run and scale from the start of the drag, because each rerun can change the
/// axis.
pub struct FaultDrag {
    timing: FaultTiming,
    handle: DragHandle,
    pointer_id: i32,
    scale: Scale,
    run: Rc<ShownRun>,
    /// The pointer's initial x position.
    start_x: i64,
    /// The initial x position of the dragged edge.
    edge_x: i64,
    is_moving: bool,
}

impl FaultDrag {
    /// Starts a drag on the topmost fault under the pointer, preferring one whose end is within reach.
    pub fn begin(
        loaded: &LoadedRun,
        elements: &[Element],
        scale: Scale,
        (pointer_id, x): (i32, i64),
    ) -> Option<FaultDrag> {
        let run = loaded.run().ok()?.clone();
        let faults = || elements.iter().filter_map(|element| Some((*element, loaded.fault_of(*element)?)));
        let resize_handle = |(element, timing): (Element, FaultTiming)| {
            // Only a bar with an editable duration can be resized.
            let (Some(_), Some(end)) = (timing.until, end_point(&run, element)) else { return None };
            let end = scale.x_of_point(end, &run);
            // The handle covers about a third of a short bar, so that the rest can still be dragged to move the bar.
            let bar_width = end - scale.x_of(timing.at, &run);
            let reach_into_bar = (bar_width / 3).clamp(2, RESIZE_HANDLE_PIXELS);
            let is_on_handle = (end - reach_into_bar..=end + RESIZE_HANDLE_PIXELS).contains(&x);
            is_on_handle.then_some((timing, DragHandle::End, end))
        };
        let move_handle = |(element, timing): (Element, FaultTiming)| {
            let start = start_point(&run, element).map(|point| scale.x_of_point(point, &run));
            (timing, DragHandle::Body, start.unwrap_or_else(|| scale.x_of(timing.at, &run)))
        };
        let (timing, handle, edge_x) = faults().find_map(resize_handle).or_else(|| faults().next().map(move_handle))?;
        Some(FaultDrag { timing, handle, pointer_id, scale, run, start_x: x, edge_x, is_moving: false })
    }

    /// Returns the pointer's id and initial x position.
    pub fn pointer(&self) -> (i32, i64) {
        (self.pointer_id, self.start_x)
    }

    pub fn handle(&self) -> DragHandle {
        self.handle
    }

    /// Returns the fault number and the edit for a new pointer position, once past the drag threshold.
    pub fn on_move(&mut self, loaded: &LoadedRun, x: i64) -> Option<(usize, FaultEdit)> {
        self.is_moving |= (x - self.start_x).abs() >= DRAG_THRESHOLD;
        if !self.is_moving {
            return None;
        }
        // Keep the dragged edge under the pointer, even if the axis is not linear.
        let pointer_time = self.scale.extrapolated_time_at(self.edge_x + x - self.start_x, &self.run);
        // On such an axis, simultaneous events take up width but no time, so a drag across them would do nothing.
        // Change the time by at least half of what the same drag would on a linear axis.
        let min_change = Span(self.scale.linear_duration(x.abs_diff(self.start_x), &self.run).0 / 2);
        let (initial_time, is_later) = (self.initial_time(), x > self.start_x);
        let to = if is_later {
            pointer_time.max(initial_time + min_change)
        } else {
            pointer_time.min(Time(initial_time.0.saturating_sub(min_change.0)))
        };
        let to = loaded.snap(to);
        let edit = match self.handle {
            DragHandle::End => FaultEdit::ResizeTo(to),
            DragHandle::Body => FaultEdit::MoveTo(to),
        };
        Some((self.timing.number, edit))
    }

    /// Returns the time of the dragged edge before the drag.
    fn initial_time(&self) -> Time {
        match self.handle {
            DragHandle::End => self.timing.until.unwrap_or(self.timing.at),
            DragHandle::Body => self.timing.at,
        }
    }

    /// Returns whether the pointer has moved too far for a click.
    pub fn is_moving(&self) -> bool {
        self.is_moving
    }
}

fn start_point(run: &ShownRun, element: Element) -> Option<Point> {
    match element {
        Element::Bar(index) => run.scene.bars.get(index as usize).map(|bar| bar.from),
        Element::Mark(index) => run.scene.marks.get(index as usize).map(|mark| mark.at),
        Element::Exchange(_) | Element::Fold(_) => None,
    }
}

fn end_point(run: &ShownRun, element: Element) -> Option<Point> {
    match element {
        Element::Bar(index) => run.scene.bars.get(index as usize).map(|bar| bar.until),
        Element::Mark(_) | Element::Exchange(_) | Element::Fold(_) => None,
    }
}
