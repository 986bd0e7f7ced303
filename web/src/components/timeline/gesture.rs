//! Recognizes click, drag, pinch and wheel gestures on a timeline.

use super::drawing::Scale;
use crate::state::{Action, ViewportAction};

/// The distance in pixels at which a click becomes a drag.
pub const STILL: i64 = 4;

/// Returns whether a touch movement could be a page scroll: it is either very short or mostly vertical.
pub fn scrolls((from_x, from_y): (i64, i64), (x, y): (i64, i64)) -> bool {
    let (along, across) = ((x - from_x).abs(), (y - from_y).abs());
    along < STILL || along <= across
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
    pub fn down(&mut self, id: i32, x: i64, scale: &Scale) -> Option<Action> {
        self.pointers.retain(|(other, _)| *other != id);
        self.pointers.push((id, x));
        if self.pointers.len() > 1 {
            self.max_distance = i64::MAX;
            return None;
        }
        (self.start, self.max_distance) = (x, 0);
        // When fully zoomed out there is nothing to pan, so scrubbing starts immediately.
        scale.viewport.is_whole().then(|| Action::MoveCursor(scale.to(x)))
    }

    /// Handles `pointermove`.
    pub fn moved(&mut self, id: i32, x: i64, scale: &Scale) -> Option<Action> {
        let index = self.pointers.iter().position(|(other, _)| *other == id)?;
        let before = self.pointers[index].1;
        match self.pointers[..] {
            [_] => {
                let far = (x - self.start).abs();
                // The move that starts a drag includes the distance below the threshold.
                let from = if self.max_distance < STILL { self.start } else { before };
                self.max_distance = self.max_distance.max(far);
                if self.max_distance < STILL {
                    return None;
                }
                self.pointers[index].1 = x;
                Some(match scale.viewport.is_whole() {
                    true => Action::MoveCursor(scale.to(x)),
                    false => Action::Viewport(ViewportAction::Pan(scale.viewport.units(from - x, scale.plot))),
                })
            }
            [_, _] => {
                let other = self.pointers[1 - index].1;
                let (was, is) = ((before - other).abs().max(1), (x - other).abs().max(1));
                // Let movements of less than 1% accumulate.
                let percent = (was * 100 / is).clamp(20, 500) as u32;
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
    pub fn up(&mut self, id: i32) -> bool {
        let was_alone = self.pointers.len() == 1;
        let count = self.pointers.len();
        self.pointers.retain(|(other, _)| *other != id);
        was_alone && self.pointers.len() < count && self.max_distance < STILL
    }

    /// Returns whether any pointer is pressed.
    pub fn is_going_on(&self) -> bool {
        !self.pointers.is_empty()
    }
}

/// Maps Ctrl+wheel (or a touchpad pinch) to zoom and horizontal scrolling to pan. Returns `None` to let the page
/// scroll.
pub fn wheeled(x: i64, (sideways, down): (i64, i64), with_control: bool, scale: &Scale) -> Option<Action> {
    if with_control && down != 0 {
        let percent = (100 + down.clamp(-100, 100) / 2).clamp(40, 250) as u32;
        return Some(Action::Viewport(ViewportAction::ZoomAt { x: scale.position_at(x), percent }));
    }
    let is_along = sideways.abs() > down.abs() && !scale.viewport.is_whole();
    is_along.then(|| Action::Viewport(ViewportAction::Pan(scale.viewport.units(sideways, scale.plot))))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::{Move, TRACK_LENGTH, Viewport};

    const WHOLE: Scale =
        Scale { left: 100, plot: 1_000, viewport: Viewport { from: 0, length: TRACK_LENGTH as i64 }, until: None };
    const NEAR: Scale = Scale { viewport: Viewport { from: 1_000_000, length: 1_000_000 }, ..WHOLE };

    #[test]
    fn where_everything_is_seen_a_drag_moves_the_cursor() {
        let mut gesture = Gesture::default();
        let half = i64::from(TRACK_LENGTH) / 2;
        assert_eq!(gesture.down(1, 600, &WHOLE), Some(Action::MoveCursor(Move::Scrub(half))));
        assert_eq!(gesture.moved(1, 5_000, &WHOLE), Some(Action::MoveCursor(Move::Scrub(i64::from(TRACK_LENGTH)))));
        assert!(!gesture.up(1) && !gesture.is_going_on());
    }

    #[test]
    fn a_finger_that_goes_up_or_down_scrolls_and_one_that_goes_along_does_not() {
        assert!(scrolls((100, 100), (103, 60)) && scrolls((100, 100), (90, 115)) && scrolls((1, 1), (3, 1)));
        assert!(!scrolls((100, 100), (120, 95)) && !scrolls((100, 100), (80, 110)));
    }

    #[test]
    fn near_a_drag_moves_the_view_and_a_click_the_cursor() {
        let mut gesture = Gesture::default();
        assert_eq!(gesture.down(1, 600, &NEAR), None);
        assert_eq!(gesture.moved(1, 602, &NEAR), None, "jitter is not a drag");
        assert!(gesture.up(1));
        gesture.down(1, 600, &NEAR);
        assert_eq!(gesture.moved(1, 500, &NEAR), Some(Action::Viewport(ViewportAction::Pan(100_000))));
        assert_eq!(gesture.moved(1, 490, &NEAR), Some(Action::Viewport(ViewportAction::Pan(10_000))));
        assert!(!gesture.up(1));
    }

    #[test]
    fn two_fingers_that_part_look_nearer() {
        let mut gesture = Gesture::default();
        gesture.down(1, 500, &NEAR);
        assert_eq!(gesture.down(2, 600, &NEAR), None);
        let Some(Action::Viewport(ViewportAction::ZoomAt { percent, .. })) = gesture.moved(2, 700, &NEAR) else {
            panic!("expected a pinch")
        };
        assert_eq!(percent, 50);
        assert!(!gesture.up(1) && !gesture.up(2));
        assert_eq!(gesture.moved(7, 1, &NEAR), None, "pointers that are not pressed are ignored");
    }

    #[test]
    fn the_wheel_zooms_with_control_goes_along_sideways_and_else_scrolls_the_page() {
        assert!(matches!(
            wheeled(600, (0, -100), true, &WHOLE),
            Some(Action::Viewport(ViewportAction::ZoomAt { percent: 50, .. }))
        ));
        assert!(matches!(
            wheeled(600, (0, 100), true, &WHOLE),
            Some(Action::Viewport(ViewportAction::ZoomAt { percent: 150, .. }))
        ));
        assert_eq!(wheeled(600, (0, 100), false, &NEAR), None);
        assert_eq!(wheeled(600, (10, 1), false, &NEAR), Some(Action::Viewport(ViewportAction::Pan(10_000))));
    }
}
//@ STILL DRAG_THRESHOLD, scrolls may_be_scroll, along dx, across dy, Gesture.down on_down, moved on_move, up on_up, far distance, was old_gap, is new_gap, is_going_on is_active, wheeled wheel_action, sideways dx, wheeled.down dy, with_control ctrl, is_along is_pan, WHOLE FULL, NEAR ZOOMED, where_everything_is_seen_a_drag_moves_the_cursor dragging_scrubs_when_zoomed_out, a_finger_that_goes_up_or_down_scrolls_and_one_that_goes_along_does_not only_vertical_swipes_scroll_the_page, near_a_drag_moves_the_view_and_a_click_the_cursor dragging_pans_when_zoomed_in, two_fingers_that_part_look_nearer spreading_two_fingers_zooms_in, the_wheel_zooms_with_control_goes_along_sideways_and_else_scrolls_the_page wheel_zooms_with_ctrl_and_pans_horizontally
