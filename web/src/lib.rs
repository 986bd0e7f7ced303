//! The Locklab web UI: select a scenario and a lock, step through the run and read its explanation.
//!
//! All state changes go through a pure reducer ([`State`]), and components are functions of that state, so both are
//! tested natively. Long computations run as [`worker`] jobs. Browser APIs are wrapped in [`browser`].

pub mod browser;
mod components;
mod messages;
mod state;
pub mod worker;

pub use components::{App, AppProperties};
pub use locklab_core::view::svg::Theme;
pub use messages::{Messages, messages, theme, topic};
pub use state::{
    Action, AuditAction, AuditState, COURSE, Chapter, Cursor, Deck, Draft, DragHandle, FaultEdit, FaultTiming, Game,
    GameAction, ImportAction, JobStatus, LaneFault, Layout, LayoutInput, LessonAction, LessonsState, LoadedRun,
    MAX_COMPARED, MAX_FILE_BYTES, MAX_STEPS, MatrixAction, MatrixState, Move, Panel, ParameterValue, PendingImport,
    Picture, PointerTarget, Position, Presentation, ReviewAction, ReviewState, RunComparison, RunDiff, RunSource,
    SavedSession, ScenarioParameter, SearchAction, SearchState, Selection, ShownRun, Slide, SlideAction, SlideKind,
    Speed, Stage, State, TABLE, TOUR, TOUR_ROUTE, TRACK_LENGTH, TourLength, TourStop, UndoTree, View, Viewport,
    ViewportAction,
};

locklab_core::translations!();
