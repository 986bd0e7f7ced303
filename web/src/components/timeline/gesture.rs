//! Recognizes click, drag, pinch and wheel gestures on a timeline.
//!
//! A drag scrubs (moves the playback cursor) if the whole run is visible, and pans if the timeline is zoomed in.

use super::drawing::Scale;
use crate::state::{Action, ViewportAction};

/// The distance in pixels at which a click becomes a drag.
pub const DRAG_THRESHOLD: i64 = 4;

/// Returns whether a touch movement could be a page scroll: it is either very short or mostly vertical.
pub fn may_be_scroll((from_x, from_y): (i64, i64), (x, y): (i64, i64)) -> bool {
    let (dx, dy) = ((x - from_x).abs(), (y - from_y).abs());
    dx < DRAG_THRESHOLD || dx <= dy
}

/// The gesture in progress.
#[derive(Debug, Default)]
pub struct Gesture {
    /// The id and x position, in pixels, of each pressed pointer.
    pointers: Vec<(i32, i64)>,
    /// The first pointer's greatest distance from `start`.
    max_distance: i64,
    /// The first pointer's initial x position.
    start: i64,
}

impl Gesture {
    /// Handles `pointerdown`.
    pub fn on_down(&mut self, id: i32, x: i64, scale: &Scale) -> Option<Action> {
        self.pointers.retain(|(other, _)| *other != id);
        self.pointers.push((id, x));
        if self.pointers.len() > 1 {
            // A gesture with a second finger is never a click.
            self.max_distance = i64::MAX;
            return None;
        }
        (self.start, self.max_distance) = (x, 0);
        // When fully zoomed out there is nothing to pan, so scrubbing starts immediately.
        scale.viewport.is_full().then(|| Action::MoveCursor(scale.move_to(x)))
    }

    /// Handles `pointermove`.
    pub fn on_move(&mut self, id: i32, x: i64, scale: &Scale) -> Option<Action> {
        let index = self.pointers.iter().position(|(other, _)| *other == id)?;
        let before = self.pointers[index].1;
        match self.pointers[..] {
            [_] => {
                let distance = (x - self.start).abs();
                // The first pan of a drag also covers the movement that was ignored below the threshold.
                let from = if self.max_distance < DRAG_THRESHOLD { self.start } else { before };
                self.max_distance = self.max_distance.max(distance);
                if self.max_distance < DRAG_THRESHOLD {
                    return None;
                }
                self.pointers[index].1 = x;
                Some(match scale.viewport.is_full() {
                    true => Action::MoveCursor(scale.move_to(x)),
                    false => Action::Viewport(ViewportAction::Pan(scale.viewport.to_units(from - x, scale.plot_width))),
                })
            }
            // Two fingers pinch.
            [_, _] => {
                let other = self.pointers[1 - index].1;
                let (old_gap, new_gap) = ((before - other).abs().max(1), (x - other).abs().max(1));
                // The new width of the viewport, relative to the old. One move zooms by a factor of at most 5.
                let percent = (old_gap * 100 / new_gap).clamp(20, 500) as u32;
                // Keep the old position if the change rounds to nothing, so that small movements accumulate.
                if percent == 100 {
                    return None;
                }
                self.pointers[index].1 = x;
                Some(Action::Viewport(ViewportAction::ZoomAt { x: scale.position_at((before + other) / 2), percent }))
            }
            _ => None,
        }
    }

    /// Handles `pointerup`. Returns whether the gesture was a click.
    pub fn on_up(&mut self, id: i32) -> bool {
        let was_alone = self.pointers.len() == 1;
        self.pointers.retain(|(other, _)| *other != id);
        was_alone && self.pointers.is_empty() && self.max_distance < DRAG_THRESHOLD
    }

    /// Returns whether any pointer is pressed.
    pub fn is_active(&self) -> bool {
        !self.pointers.is_empty()
    }
}

/// Maps Ctrl+wheel (or a touchpad pinch) to zoom and horizontal scrolling to pan. Returns `None` to let the page
/// scroll.
pub fn wheel_action(x: i64, (dx, dy): (i64, i64), ctrl: bool, scale: &Scale) -> Option<Action> {
    if ctrl && dy != 0 {
        // Each pixel of wheel movement changes the viewport's width by 0.5%, up to 50% for one event.
        let percent = (100 + dy.clamp(-100, 100) / 2) as u32;
        return Some(Action::Viewport(ViewportAction::ZoomAt { x: scale.position_at(x), percent }));
    }
    let is_pan = dx.abs() > dy.abs() && !scale.viewport.is_full();
    is_pan.then(|| Action::Viewport(ViewportAction::Pan(scale.viewport.to_units(dx, scale.plot_width))))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::{Move, TRACK_LENGTH, Viewport};

    const FULL: Scale = Scale {
        left: 100,
        plot_width: 1_000,
        viewport: Viewport { from: 0, length: TRACK_LENGTH as i64 },
        until: None,
    };
    const ZOOMED: Scale = Scale { viewport: Viewport { from: 1_000_000, length: 1_000_000 }, ..FULL };

    #[test]
    fn dragging_scrubs_when_zoomed_out() {
        let mut gesture = Gesture::default();
        let half = i64::from(TRACK_LENGTH) / 2;
        assert_eq!(gesture.on_down(1, 600, &FULL), Some(Action::MoveCursor(Move::Scrub(half))));
        assert_eq!(gesture.on_move(1, 5_000, &FULL), Some(Action::MoveCursor(Move::Scrub(i64::from(TRACK_LENGTH)))));
        assert!(!gesture.on_up(1) && !gesture.is_active());
    }

    #[test]
    fn only_vertical_swipes_scroll_the_page() {
        assert!(
            may_be_scroll((100, 100), (103, 60))
                && may_be_scroll((100, 100), (90, 115))
                && may_be_scroll((1, 1), (3, 1))
        );
        assert!(!may_be_scroll((100, 100), (120, 95)) && !may_be_scroll((100, 100), (80, 110)));
    }

    #[test]
    fn dragging_pans_when_zoomed_in() {
        let mut gesture = Gesture::default();
        assert_eq!(gesture.on_down(1, 600, &ZOOMED), None);
        assert_eq!(gesture.on_move(1, 602, &ZOOMED), None, "jitter is not a drag");
        assert!(gesture.on_up(1));
        gesture.on_down(1, 600, &ZOOMED);
        assert_eq!(gesture.on_move(1, 500, &ZOOMED), Some(Action::Viewport(ViewportAction::Pan(100_000))));
        assert_eq!(gesture.on_move(1, 490, &ZOOMED), Some(Action::Viewport(ViewportAction::Pan(10_000))));
        assert!(!gesture.on_up(1));
    }

    #[test]
    fn spreading_two_fingers_zooms_in() {
        let mut gesture = Gesture::default();
        gesture.on_down(1, 500, &ZOOMED);
        assert_eq!(gesture.on_down(2, 600, &ZOOMED), None);
        let Some(Action::Viewport(ViewportAction::ZoomAt { percent, .. })) = gesture.on_move(2, 700, &ZOOMED) else {
            panic!("expected a pinch")
        };
        assert_eq!(percent, 50);
        assert!(!gesture.on_up(1) && !gesture.on_up(2));
        assert_eq!(gesture.on_move(7, 1, &ZOOMED), None, "pointers that are not pressed are ignored");
    }

    #[test]
    fn wheel_zooms_with_ctrl_and_pans_horizontally() {
        assert!(matches!(
            wheel_action(600, (0, -100), true, &FULL),
            Some(Action::Viewport(ViewportAction::ZoomAt { percent: 50, .. }))
        ));
        assert!(matches!(
            wheel_action(600, (0, 100), true, &FULL),
            Some(Action::Viewport(ViewportAction::ZoomAt { percent: 150, .. }))
        ));
        assert_eq!(wheel_action(600, (0, 100), false, &ZOOMED), None);
        assert_eq!(wheel_action(600, (10, 1), false, &ZOOMED), Some(Action::Viewport(ViewportAction::Pan(10_000))));
    }
}
