//! Dragging a fault to move or resize it.

use std::rc::Rc;

use locklab_core::time::{Span, Time};
use locklab_core::view::{Element, Point};

use super::drawing::Scale;
use super::gesture::STILL;
use crate::state::{DragHandle, FaultEdit, FaultTiming, LoadedRun, Run};

/// Maximum distance from a fault's end, in pixels, at which a drag resizes it.
const NEAR_END: i64 = 10;

/// A fault drag in progress. It keeps the run and scale from the start of the drag, because each rerun can change the
/// axis.
pub struct FaultDrag {
    struck: FaultTiming,
    hold: DragHandle,
    pointer: i32,
    scale: Scale,
    run: Rc<Run>,
    /// The pointer's initial x position.
    start: i64,
    /// The initial x position of the dragged edge.
    held_at: i64,
    is_moving: bool,
}

impl FaultDrag {
    /// Starts a drag on the topmost fault under the pointer, preferring one whose end is within reach.
    pub fn begin(loaded: &LoadedRun, under: &[Element], scale: Scale, (pointer, x): (i32, i64)) -> Option<FaultDrag> {
        let run = loaded.run().ok()?.clone();
        let faults = || under.iter().filter_map(|element| Some((*element, loaded.fault_of(*element)?)));
        let by_its_end = |(element, struck): (Element, FaultTiming)| {
            let end = scale.x_of_point(struck.until.and(drawn_end(&run, element))?, &run);
            // Shrink the resize handle on short bars so that they can still be moved.
            let before = ((end - scale.x_of(struck.at, &run)) / 3).clamp(2, NEAR_END);
            (-before..=NEAR_END).contains(&(x - end)).then_some((struck, DragHandle::End, end))
        };
        let whole = |(element, struck): (Element, FaultTiming)| {
            let start = drawn_start(&run, element).map(|point| scale.x_of_point(point, &run));
            (struck, DragHandle::Body, start.unwrap_or_else(|| scale.x_of(struck.at, &run)))
        };
        let (struck, hold, held_at) = faults().find_map(by_its_end).or_else(|| faults().next().map(whole))?;
        Some(FaultDrag { struck, hold, pointer, scale, run, start: x, held_at, is_moving: false })
    }

    /// Returns the pointer's id and initial x position.
    pub fn pointer(&self) -> (i32, i64) {
        (self.pointer, self.start)
    }

    pub fn hold(&self) -> DragHandle {
        self.hold
    }

    /// Returns the fault number and the edit for a new pointer position, once past the drag threshold.
    pub fn moved(&mut self, loaded: &LoadedRun, x: i64) -> Option<(usize, FaultEdit)> {
        self.is_moving |= (x - self.start).abs() >= STILL;
        if !self.is_moving {
            return None;
        }
        // Keep the dragged edge under the pointer, even though the axis is not linear.
        let under = self.scale.instant_or_later(self.held_at + x - self.start, &self.run);
        // Simultaneous events take up width but no time, so enforce a minimum change per pixel.
        let least = Span(self.scale.mean(x.abs_diff(self.start), &self.run).0 / 2);
        let (held, is_later) = (self.held(), x > self.start);
        let to = if is_later { under.max(held + least) } else { under.min(Time(held.0.saturating_sub(least.0))) };
        let to = loaded.rounded(to);
        let turn = match self.hold {
            DragHandle::End => FaultEdit::ResizeTo(to),
            DragHandle::Body => FaultEdit::MoveTo(to),
        };
        Some((self.struck.number, turn))
    }

    /// Returns the time of the dragged edge before the drag.
    fn held(&self) -> Time {
        match self.hold {
            DragHandle::End => self.struck.until.unwrap_or(self.struck.at),
            DragHandle::Body => self.struck.at,
        }
    }

    /// Returns whether the pointer has moved too far for a click.
    pub fn is_moving(&self) -> bool {
        self.is_moving
    }
}

fn drawn_start(run: &Run, element: Element) -> Option<Point> {
    match element {
        Element::Bar(index) => run.scene.bars.get(index as usize).map(|bar| bar.from),
        Element::Mark(index) => run.scene.marks.get(index as usize).map(|mark| mark.at),
        Element::Exchange(_) | Element::Fold(_) => None,
    }
}

fn drawn_end(run: &Run, element: Element) -> Option<Point> {
    match element {
        Element::Bar(index) => run.scene.bars.get(index as usize).map(|bar| bar.until),
        Element::Mark(_) | Element::Exchange(_) | Element::Fold(_) => None,
    }
}
//@ NEAR_END RESIZE_HANDLE_PIXELS, struck timing, hold handle, held_at edge_x, moved.under pointer_time, under elements, by_its_end resize_handle, whole move_handle, moved on_move, least min_change, held initial_time, turn edit, drawn_start start_point, drawn_end end_point
