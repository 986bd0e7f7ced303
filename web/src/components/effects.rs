//! The app's side effects: document settings, routing, storage, worker jobs, playback and keyboard shortcuts.

use gloo::file::File;
use gloo::file::futures::read_as_text;
use gloo::timers::callback::{Interval, Timeout};
use locklab_core::i18n::Language;
use locklab_core::teach::lesson::COURSE;
use wasm_bindgen_futures::spawn_local;
use yew::{Callback, hook, use_effect_with};

use crate::browser::{dom, files, input, location, storage, worker};
use crate::state::{
    Action, AnalysisAction, AnalysisKind, AuditAction, GameAction, ImportAction, LessonAction, MAX_FILE_BYTES,
    MatrixAction, Move, ReviewAction, SearchAction, Stage, State, View, ViewportAction,
};
use crate::worker::{Job, Message};

const FRAME_MILLIS: u32 = 40;
const REDUCED_MOTION_FRAME_MILLIS: u32 = 1_200;
const IMPORT_TIMEOUT_MILLIS: u32 = 8_000;
const URL_DEBOUNCE_MILLIS: u32 = 250;

/// Synchronizes the browser with the state and subscribes to global events.
#[hook]
pub fn use_effects(state: &State, dispatch: &Callback<Action>) {
    use_effect_with((state.language, state.title()), |(language, title)| dom::set_title(*language, title));
    use_effect_with(state.language, |language| storage::save_language(*language));
    use_effect_with(state.theme, |theme| {
        dom::set_theme(*theme);
        storage::save_theme(*theme);
    });
    use_effect_with(state.game.solved.clone(), storage::save_scores);
    use_scrolling(state);
    use_routing(state, dispatch);
    use_lessons(state, dispatch);
    use_jobs(state, dispatch);
    use_import(state, dispatch);
    use_subscription(state.playing, dispatch, |playing, dispatch| {
        let millis = if dom::prefers_reduced_motion() { REDUCED_MOTION_FRAME_MILLIS } else { FRAME_MILLIS };
        playing.then(|| Interval::new(millis, move || dispatch.emit(Action::Tick(millis))))
    });
    use_subscription(state.view, dispatch, |&view, dispatch| {
        input::on_shortcut(move |key| handle_key(key, view, &dispatch))
    });
}

/// Keeps the listener, timer or worker returned by `subscribe` alive until `key` changes.
#[hook]
fn use_subscription<K, G, F>(key: K, dispatch: &Callback<Action>, subscribe: F)
where
    K: PartialEq + 'static,
    G: 'static,
    F: FnOnce(&K, Callback<Action>) -> G + 'static,
{
    let dispatch = dispatch.clone();
    use_effect_with(key, move |key| {
        let guard = subscribe(key, dispatch);
        move || drop(guard)
    });
}

#[hook]
fn use_scrolling(state: &State) {
    use_effect_with(state.lessons.uses_large_text, |_| dom::dispatch_resize());
    // Scenarios and lessons open at the top. The lesson list opens at the previous lesson.
    let previous = state.lessons.previous.and_then(|index| COURSE.get(index));
    use_effect_with((state.picker_open, state.lessons.lesson), move |(_, lesson)| match (previous, lesson) {
        (Some(stem), None) => dom::scroll_to(&format!(".course a[href$='{stem}']")),
        _ => dom::scroll_to("html"),
    });
    use_effect_with((state.lessons.lesson, state.lessons.stage, state.lessons.shows_notes), |(_, stage, notes)| {
        if let Some(selector) = scroll_target(*stage) {
            dom::scroll_to(if *notes { CURRENT_NOTES_SECTION } else { selector });
        }
    });
}

#[hook]
fn use_routing(state: &State, dispatch: &Callback<Action>) {
    let route = state.route();
    use_effect_with(state.visits, move |visits| {
        if let Some(route) = route.filter(|_| *visits > 0) {
            location::push_route(&route);
        }
    });
    // URL updates are slow and rate-limited. Write a new view or run at once, but debounce cursor and slider moves.
    let route = state.route();
    use_effect_with((state.view, state.undo_tree.current()), move |_| {
        if let Some(route) = route {
            location::replace_route(&route);
        }
    });
    use_subscription(state.route(), dispatch, |route, _| {
        route.clone().map(|route| Timeout::new(URL_DEBOUNCE_MILLIS, move || location::replace_route(&route)))
    });
    use_subscription((), dispatch, |(), dispatch| {
        location::on_navigate(move |route| dispatch.emit(Action::Navigate(route)))
    });
}

#[hook]
fn use_lessons(state: &State, dispatch: &Callback<Action>) {
    use_effect_with(state.lessons.position(), |position| {
        if let Some(position) = position {
            storage::publish_lesson_position(*position);
        }
    });
    use_subscription((), dispatch, |(), dispatch| {
        storage::on_lesson_position(move |lesson, stage| {
            dispatch.emit(Action::Lesson(LessonAction::Follow(lesson, stage)))
        })
    });
    let missing = if state.view == View::Lessons { state.lessons.missing(state.language) } else { Vec::new() };
    use_subscription((missing, state.language), dispatch, |(missing, language), dispatch| {
        for &lesson in missing {
            let (dispatch, language) = (dispatch.clone(), *language);
            spawn_local(async move {
                dispatch.emit(Action::Lesson(match files::fetch_text(&lesson_url(lesson, language)).await {
                    Some(text) => LessonAction::Fetched { lesson, language, text },
                    None => LessonAction::FetchFailed { lesson, language },
                }));
            });
        }
    });
}

#[hook]
fn use_jobs(state: &State, dispatch: &Callback<Action>) {
    let search_job = state.search_job();
    use_effect_with(state.view == View::Search && search_job.is_none(), |is_idle| {
        if *is_idle {
            worker::preload();
        }
    });
    use_job(search_job, dispatch, |message| Action::Search(SearchAction::Worker(message)));
    use_job(state.analysis_job(AnalysisKind::Envelope), dispatch, |message| {
        Action::Analysis(AnalysisAction::Worker(AnalysisKind::Envelope, message))
    });
    use_job(state.analysis_job(AnalysisKind::Risk), dispatch, |message| {
        Action::Analysis(AnalysisAction::Worker(AnalysisKind::Risk, message))
    });
    use_job(state.review.job(), dispatch, |message| Action::Review(ReviewAction::Worker(message)));
    use_job(state.audit_job(), dispatch, |message| Action::Audit(AuditAction::Worker(message)));
    let level = state.game.pending_search().filter(|_| state.view == View::Game);
    use_job(level.map(Job::SolveLevel), dispatch, |message| Action::Game(GameAction::Worker(message)));
    // Keyed by the filter: the job itself changes with every result, which would restart the worker.
    let matrix = state.matrix.clone();
    use_subscription(state.matrix_job_key(), dispatch, move |key, dispatch| {
        key.as_ref()?;
        worker::spawn(&matrix.job(), move |message| dispatch.emit(Action::Matrix(MatrixAction::Worker(message))))
    });
}

/// Runs `job` in a worker, and cancels it when the job changes or becomes `None`.
#[hook]
fn use_job(job: Option<Job>, dispatch: &Callback<Action>, to_action: fn(Message) -> Action) {
    use_subscription(job, dispatch, move |job, dispatch| {
        worker::spawn(job.as_ref()?, move |message| dispatch.emit(to_action(message)))
    });
}

#[hook]
fn use_import(state: &State, dispatch: &Callback<Action>) {
    use_subscription((), dispatch, |(), dispatch| files::on_drop(move |file| import_file(file, &dispatch)));
    use_subscription(state.import.clone(), dispatch, |import, dispatch| {
        let job = Job::ValidateFile(import.as_ref()?.text.clone());
        let on_message = dispatch.reform(|message| Action::Import(ImportAction::Worker(message)));
        let timeout =
            Timeout::new(IMPORT_TIMEOUT_MILLIS, move || dispatch.emit(Action::Import(ImportAction::TimedOut)));
        Some((worker::spawn(&job, move |message| on_message.emit(message)), timeout))
    });
}

/// Reads a selected or dropped file and dispatches its contents.
pub fn import_file(file: File, dispatch: &Callback<Action>) {
    let (name, dispatch) = (file.name(), dispatch.clone());
    spawn_local(async move {
        if file.size() > MAX_FILE_BYTES as u64 {
            dispatch.emit(Action::Import(ImportAction::TooLarge { name }));
        } else if let Ok(text) = read_as_text(&file).await {
            dispatch.emit(Action::Import(ImportAction::File { name, text }));
        }
    });
}

fn lesson_url(lesson: usize, language: Language) -> String {
    format!("./lesson-{}-{}.md", language.tag(), COURSE[lesson])
}

/// Selects a question whose answer has not been revealed.
const OPEN_QUESTION: &str = ".quiz:has(input:enabled)";

/// Selects the current section of the teacher's notes.
const CURRENT_NOTES_SECTION: &str = "[aria-current=step]";

/// Returns the selector to scroll to at a lesson stage, if any.
fn scroll_target(stage: Stage) -> Option<&'static str> {
    match stage {
        Stage::Question => None,
        Stage::Answer => Some(".quiz"),
        Stage::Run | Stage::Variation => Some(".stages"),
        Stage::Explanation => Some(".commentary"),
        Stage::KeyPoints => Some(".key-points"),
    }
}

/// Dispatches the action bound to `key`. Returns whether the key was handled.
fn handle_key(key: &str, view: View, dispatch: &Callback<Action>) -> bool {
    if view == View::Lessons && key.starts_with("Page") {
        // A following Space should start playback, not press the previously focused button.
        dom::blur();
        // Show the whole question before revealing the answer.
        if key == "PageDown" && dom::reveal_bottom(OPEN_QUESTION) {
            return true;
        }
    }
    let action = match view {
        View::Run | View::Embed | View::Game => timeline_shortcut(key),
        View::Search | View::Matrix | View::Review => None,
        View::Lessons => lesson_shortcut(key).or_else(|| timeline_shortcut(key)),
    };
    action.map(|action| dispatch.emit(action)).is_some()
}

/// Maps the keys sent by a presentation remote.
fn lesson_shortcut(key: &str) -> Option<Action> {
    match key {
        "PageDown" => Some(Action::Lesson(LessonAction::Next)),
        "PageUp" => Some(Action::Lesson(LessonAction::Previous)),
        _ => None,
    }
}

fn timeline_shortcut(key: &str) -> Option<Action> {
    Some(match key {
        "ArrowLeft" => Action::MoveCursor(Move::Back),
        "ArrowRight" => Action::MoveCursor(Move::Next),
        "Home" => Action::MoveCursor(Move::First),
        "End" => Action::MoveCursor(Move::Last),
        " " => Action::TogglePlayback,
        "+" | "=" => Action::Viewport(ViewportAction::ZoomIn),
        "-" => Action::Viewport(ViewportAction::ZoomOut),
        "0" => Action::Viewport(ViewportAction::ResetZoom),
        "Shift+ArrowLeft" => Action::Viewport(ViewportAction::PanPercent(-25)),
        "Shift+ArrowRight" => Action::Viewport(ViewportAction::PanPercent(25)),
        "p" => Action::PinStep,
        "Escape" => Action::Escape,
        "Ctrl+z" => Action::Undo,
        "Ctrl+Shift+z" | "Ctrl+y" => Action::Redo,
        _ => return None,
    })
}
