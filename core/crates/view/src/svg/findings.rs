//! Names the costs that have no badge, such as a stuck lock or wasted work. A simple timeline has no captions for them.

use std::collections::BTreeSet;

use locklab_checker::Property;
use locklab_history::wire::ClientId;
use locklab_i18n::Text;

use super::Renderer;
use super::labels::Priority;
use crate::scene::wording;
use crate::{Highlight, LaneId, LaneOwner, Scene};

impl Renderer<'_> {
    pub(super) fn findings(&mut self) {
        if !self.is_simple() {
            return;
        }
        let scene = self.scene;
        let mut named = BTreeSet::new();
        for violation in &scene.highlights {
            let needs_words = match violation.is_harmful {
                true => violation.resource.is_none(),
                false => violation.property == Property::NoWastedWork,
            };
            if !needs_words || !named.insert(violation.property) || violation.is_implied(scene) {
                continue;
            }
            let Some((lane, text)) = finding(scene, violation) else { continue };
            let Some(bounds) = self.layout.bounds(lane) else { continue };
            let at = violation.evident_at(scene);
            self.show_from(at);
            self.emphasize(|_| false, false);
            // It is the point of the picture, whether or not a slide names it.
            self.is_mentioned = true;
            let class = if violation.is_harmful { "finding broken" } else { "finding plain" };
            let (first, rows) = (self.labels.len(), bounds.label_rows());
            self.label_beside(Priority::Pill, class, self.localize(&text), self.x(at), &rows);
            self.prefer_across(first, self.x(at), &rows);
        }
    }
}

/// Returns the words for a violation, and the lane on which they belong.
fn finding(scene: &Scene, violation: &Highlight) -> Option<(LaneId, Text)> {
    if let Some(lease) = scene.bars.iter().find(|bar| violation.is_stuck_on(bar)) {
        let name = &scene.lanes[usize::from(scene.lane_of(LaneOwner::Client(violation.abandoned_by?))?.0)].name;
        return Some((lease.lane, wording::held(lease, name, true).remove(0)));
    }
    let client = violation.clients.first().copied().unwrap_or(ClientId(0));
    Some((scene.lane_of(violation.resource.unwrap_or(LaneOwner::Client(client)))?, violation.result.clone()))
}
