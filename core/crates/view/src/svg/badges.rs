//! Draws each [`Badge`](crate::badge::Badge) in the last row of its store's lane.

use super::Renderer;
use super::geometry::Rect;
use super::layout::BADGE_HEIGHT;
use super::shapes::{self, ResultShape};

impl Renderer<'_> {
    pub(super) fn badges(&mut self) {
        self.out.open("g", &[("class", &"badges")]);
        // Where badges compete for room, the latest wins: "3 sold of 1" replaces "2 sold of 1".
        let mut taken: Vec<Rect> = Vec::new();
        for badge in self.scene.badges().iter().rev() {
            let Some(bounds) = self.layout.bounds(badge.store) else { continue };
            let (x, text) = (self.x(badge.at), self.localize(&badge.text));
            if !self.is_visible(x, x) {
                continue;
            }
            let half = shapes::badge_width(text) / 2;
            let (first, last) = self.label_limits(x);
            let (center, y) = (x.min(last - half).max(first + half), bounds.bottom - BADGE_HEIGHT / 2);
            let rect = Rect { left: center - half, right: center + half, ..Rect::around(x, y, 8) };
            // A future badge keeps its place free, so that no label moves when it appears.
            self.obstacles.add(rect);
            self.obstacles.add(Rect::around(x, bounds.middle, 8));
            if !self.has_happened(badge.at) {
                continue;
            }
            let has_room = !taken.iter().any(|other| other.overlaps(&rect));
            if !has_room && self.dense {
                continue;
            }
            self.open_from(badge.at.time, true);
            if badge.is_damage {
                shapes::result(&mut self.out, ResultShape::Damage, x, bounds.middle);
            }
            if has_room {
                taken.push(rect);
                shapes::badge(&mut self.out, badge.class(), text, center, y);
            }
            self.out.close();
        }
        self.out.close();
    }
}
