//! Draws replication as dashed arrows from a master to its replicas.

use locklab_i18n::tr;

use super::labels::Priority;
use super::{Renderer, tone_class};
use crate::Replication;

impl Renderer<'_> {
    pub(super) fn replications(&mut self) {
        let scene = self.scene;
        for replication in &scene.replications {
            // Without a lag, the copy's bar starts under the lease's, which says it all.
            let is_noteworthy = replication.is_lost || replication.sent.time < replication.until.time && !self.dense;
            if is_noteworthy && self.may_be_visible(replication.sent, replication.until) {
                self.replication(replication);
            }
        }
    }

    fn replication(&mut self, replication: &Replication) {
        let (Some(source), Some(target)) =
            (self.layout.bounds(replication.source), self.layout.bounds(replication.target))
        else {
            return;
        };
        let start = (self.x(replication.sent), if source.top < target.top { source.bars_end } else { source.bars });
        let (x, y) = (self.x(replication.until), target.middle);
        // A lost key stops short of the replica.
        let end = if replication.is_lost { (x, y - (y - start.1).signum() * 6) } else { (x, y) };
        let tone = tone_class(replication.tone);
        self.obstacles.add_line((start, end));
        self.show_from(replication.sent);
        self.out.open("g", &[("class", &format!("exchange {tone}{}", self.future_class()))]);
        self.show_from(replication.until);
        if self.is_future {
            let (length, travelled) = ((end.0 - start.0).max(1), self.present_x().clamp(start.0, end.0) - start.0);
            let tip = (start.0 + travelled, start.1 + (end.1 - start.1) * travelled / length);
            self.segment("reply", start, tip);
        } else {
            self.segment("reply", start, end);
        }
        self.out.open("g", &[("class", &format!("exchange{}", self.future_class()))]);
        if replication.is_lost {
            self.lost(end.0, end.1);
            let label = tr!("never replicated");
            self.label_beside(Priority::High, &tone, self.localize(&label), x, &target.marker_rows());
        } else {
            self.out.leaf("path", &[("class", &"head"), ("d", &super::arrowhead(start, end))]);
        }
        self.out.close();
        self.out.close();
    }
}
