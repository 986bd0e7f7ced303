//! Draws replication as dashed arrows from a master to its replicas.

use locklab_i18n::tr;

use super::labels::Priority;
use super::{Renderer, tone_class};
use crate::ReplicatedKey;

impl Renderer<'_> {
    pub(super) fn replications(&mut self) {
        let scene = self.scene;
        for replication in &scene.replications {
            // Instant replication needs no arrow, because the replica's bar starts directly under the master's.
            let is_delayed = replication.sent.time < replication.until.time;
            let is_noteworthy = replication.is_lost || (is_delayed && !self.dense);
            if is_noteworthy && self.may_be_visible(replication.sent, replication.until) {
                self.replication(replication);
            }
        }
    }

    fn replication(&mut self, replication: &ReplicatedKey) {
        let (Some(source), Some(target)) =
            (self.layout.bounds(replication.source), self.layout.bounds(replication.target))
        else {
            return;
        };
        let start = (self.x(replication.sent), if source.top < target.top { source.bars_end } else { source.bars });
        let (x, y) = (self.x(replication.until), target.middle);
        // A lost key stops short of the replica.
        let is_at_top = self.is_simple() && source.top < target.top;
        let end = match (replication.is_lost, is_at_top) {
            (true, true) => (x, target.top + 7),
            (true, false) => (x, y - (y - start.1).signum() * 6),
            (false, _) => (x, y),
        };
        let tone = tone_class(replication.tone);
        self.obstacles.add_line((start, end));
        self.show_from(replication.sent);
        self.emphasize(|focus| focus.has_event_at(replication.until.time), self.has_happened(replication.until));
        let class = format!("exchange {tone}{}{}", self.emphasis.class(), self.future_class());
        self.out.open("g", &[("class", &class), ("data-at", &replication.sent.time.0)]);
        // During playback, the line grows from the grant on. Its end appears only when the key arrives or is lost.
        self.show_from(replication.until);
        self.segment("reply growing", start, if self.is_future { self.travelled(start, end) } else { end });
        self.open_from(replication.until.time, !self.is_future);
        if replication.is_lost {
            self.lost(end.0, end.1);
            let label = tr!("never replicated");
            let mut rows = target.marker_rows();
            if is_at_top {
                // In a lower row, the label would seem to name the promotion.
                rows = Vec::from_iter(rows.into_iter().min());
            }
            self.label_beside(Priority::High, &tone, self.localize(&label), x, &rows);
        } else {
            self.out.leaf("path", &[("class", &"head"), ("d", &super::arrowhead(start, end))]);
        }
        self.out.close();
        self.out.close();
    }
}
