//! The position in the main story. It follows from the run, so links and undo need no extra state.

use locklab_core::i18n::Text;
use locklab_core::teach::story::{Fix, STORY, Stop};
use locklab_core::view::Tone;

use super::{Action, LoadedRun, Move, Run, RunSource, State};

impl LoadedRun {
    /// Returns the scenario's title, or the story's title for this run.
    pub fn title(&self) -> &Text {
        let stop = self.stop().filter(|stop| stop.lock == self.lock);
        stop.and_then(|stop| stop.title.as_ref()).unwrap_or(&self.scenario.title)
    }

    /// Returns the stop of the main story that uses this scenario, if there is one.
    pub fn stop(&self) -> Option<&'static Stop> {
        STORY.iter().find(|stop| !self.is_imported() && stop.scenario == self.source.name())
    }
}

impl State {
    pub(super) fn select_stop(self, stop: &Stop) -> State {
        let source = RunSource::built_in(stop.scenario).map(|source| source.with_lock(stop.lock));
        State { picker_open: false, compared: Vec::new(), ..self }.load(source).open_at(|run| {
            let violation = run.scene.highlights.iter().find(|highlight| highlight.property == stop.violates)?;
            run.steps.iter().position(|step| step.description == violation.description).map(Move::To)
        })
    }

    /// Switches to the fixed lock and shows the write that it rejects, or else the end of the run.
    pub(super) fn apply_fix(self, fix: &Fix) -> State {
        self.apply(Action::SelectLock(fix.lock.to_owned())).open_at(|run| {
            let rejected = run.scene.exchanges.iter().find(|exchange| exchange.tone == Tone::Rejected);
            let end = run.scene.highlights.is_empty().then_some(Move::Last);
            rejected.map(|rejected| Move::Event(rejected.anchor().event as usize)).or(end)
        })
    }

    /// Places the cursor without counting as a move, so that playback still starts from the beginning.
    fn open_at(self, find: impl Fn(&Run) -> Option<Move>) -> State {
        match self.loaded.run().ok().and_then(|run| find(run)) {
            Some(to) => State { cursor_moved: false, ..self.move_cursor(to) },
            None => self,
        }
    }
}
