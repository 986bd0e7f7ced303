//! The position in the main story. It follows from the run, so links and undo need no extra state.

use locklab_core::teach::story::{STORY, Stop};

use super::{LoadedRun, RunSource, State};

impl LoadedRun {
    /// Returns the stop of the main story that uses this scenario, if there is one.
    pub fn stop(&self) -> Option<&'static Stop> {
        STORY.iter().find(|stop| !self.is_imported() && stop.scenario == self.source.name())
    }
}

impl State {
    pub(super) fn select_stop(self, stop: &Stop) -> State {
        let source = RunSource::built_in(stop.scenario).map(|source| source.with_lock(stop.lock));
        State { picker_open: false, compared: Vec::new(), ..self }.load(source)
    }
}
