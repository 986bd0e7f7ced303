//! Marks where a run begins to differ from another.

use locklab_i18n::tr;

use super::Renderer;
use super::labels::Priority;

impl Renderer<'_> {
    /// Draws a labelled line where the runs begin to differ. It ends above the labels and badges of the last lane.
    pub(super) fn first_difference(&mut self) {
        let Some(at) = self.options.first_difference else { return };
        let (x, top) = (self.x_at(at), self.layout.lanes.first().map_or(0, |bounds| bounds.top));
        let bottom = self.layout.lanes.last().map_or(0, |bounds| bounds.bars);
        self.obstacles.add_faint_line(((x, top), (x, bottom)));
        (self.is_future, self.appears_at) = (!self.has_reached(at), at);
        if !self.is_future {
            self.open_from(at, true);
            self.segment("first-difference", (x, top), (x, bottom));
            self.out.close();
        }
        let rows: Vec<i64> = self.layout.lanes.iter().flat_map(|bounds| bounds.label_rows()).collect();
        let label = tr!("first difference");
        self.emphasize(|_| false, false);
        self.label_beside(Priority::Normal, "in-ink", self.localize(&label), x, &rows);
    }
}
