//! Executes a run through `locklab_core::api` and prepares it for display.
//!
//! A [`LoadedRun`] is a valid scenario with a lock. It contains a [`ShownRun`], the result, unless that lock does not
//! apply to the scenario.

use std::rc::Rc;
use std::sync::Arc;

use locklab_core::api::{CheckedRun, CoverageReport, Error, LazyFix, LoadedScenario, RunResult, RunSpec, RunStatus};
use locklab_core::checker::{Headline, Property, Report};
use locklab_core::explain::Explanation;
use locklab_core::history::{EndReason, EventKind, History};
use locklab_core::i18n::{Language, Text};
use locklab_core::locks::{self, LockSpec};
use locklab_core::scenario::{Adaptation, LockSetup, Scenario, library};
use locklab_core::tr;
use locklab_core::view::{
    self, Axis, AxisMode, BarKind, Element, Interleaving, Lane, PlaybackStep, ResultMark, RowDetail, Scene, Snapshots,
};

use crate::state::{RunSource, TRACK_LENGTH};
use crate::worker::{Simulation, simulate};

/// A valid scenario and lock, with their run if the lock is applicable.
#[derive(Clone, Debug)]
pub struct LoadedRun {
    /// The input that produced this run.
    pub source: RunSource,
    /// The lock's canonical name.
    pub lock: String,
    /// The file that gives this run, with its lock and overrides. Empty for an imported history.
    pub text: String,
    /// The scenario with the overrides applied, on the servers of this run. It still names the file's own lock.
    pub scenario: Scenario,
    /// The scenario that `text` describes. The timeline's edits start from it.
    pub as_run: Scenario,
    /// Whether the scenario differs from the original in more than its lock.
    pub is_changed: bool,
    /// Whether a fault cannot happen to this lock. No file then gives this run's verdict.
    pub has_lost_faults: bool,
    /// A one-sentence description of the lock.
    pub summary: Text,
    /// Whether a lesson shows this run. It is then read-only, and marks only the violations that the lesson is about.
    pub is_lesson: bool,
    pub(in crate::state) run: Result<Rc<ShownRun>, Text>,
}

/// A checked run and its timeline.
#[derive(Clone, Debug)]
pub struct ShownRun {
    /// The recorded events.
    pub history: Arc<History>,
    /// The verdicts and metrics.
    pub report: Report,
    /// What happened, in one line.
    pub headline: Headline,
    /// What the run reached, and the settings that it ignored.
    pub coverage: CoverageReport,
    /// The root causes, and the events that led to the verdict.
    pub explanation: Explanation,
    /// The edits that remove the harm.
    pub fix: LazyFix,
    /// The lanes and elements of the timeline.
    pub scene: Scene,
    /// The playback steps. Never empty.
    pub steps: Vec<PlaybackStep>,
    /// The state of every machine after each event.
    pub snapshots: Snapshots<Arc<History>>,
    /// The adaptive time axis, on which each event has room. It maps times to positions from 0 to [`TRACK_LENGTH`].
    pub track: Axis,
    /// The history's digest, as printed by the CLI.
    pub digest: String,
    /// The replay code, with the scenario's whole text. It is cached because encoding is slow.
    /// `None` for an imported history.
    pub replay_code: Option<String>,
    /// Whether the run was stopped at the step limit.
    pub is_truncated: bool,
}

/// The scenario of a spec, as its lock runs it.
pub(in crate::state) struct Resolved {
    /// The scenario with the overrides, and with the file's own lock.
    pub own: Scenario,
    pub lock: LockSpec,
    pub as_run: Scenario,
    /// The file that describes `as_run`. It is the user's own, unless another lock or an override changes it.
    pub text: String,
    pub adaptations: Vec<Adaptation>,
    pub has_lost_faults: bool,
}

impl Resolved {
    /// Unlike [`RunSpec::load`], this does not try out a user's lock, whose scripts can take seconds.
    pub fn new(spec: &RunSpec) -> Result<Resolved, Error> {
        let loaded = LoadedScenario::new(&spec.scenario, spec.overrides.clone(), spec.lock.as_slice())?;
        let (own, mut text) = (loaded.scenario.clone(), loaded.text().into_owned());
        let name = spec.lock.as_deref().unwrap_or(&own.lock.kind);
        let lock = match own.lock.spec().filter(|lock| *name == *own.lock.kind || *name == *lock.name) {
            Some(lock) => lock,
            None => loaded.lock(name)?,
        };
        let mut as_run = own.clone();
        let adaptations = as_run.change_lock(&lock, LockSetup::AsStated);
        let has_other_servers = adaptations.iter().any(|it| matches!(it, Adaptation::ServersReplaced { .. }));
        if lock.name != own.lock.kind || has_other_servers || !spec.overrides.is_empty() {
            text = as_run.rewrite(&text);
        } else {
            as_run.expectations.clone_from(&own.expectations);
        }
        let has_lost_faults = adaptations.iter().any(|it| matches!(it, Adaptation::FaultDropped { .. }));
        Ok(Resolved { own, lock, as_run, text, adaptations, has_lost_faults })
    }
}

impl LoadedRun {
    /// Simulates a spec on this thread, or checks an imported history.
    ///
    /// # Errors
    /// Fails if the scenario, an override or the lock is invalid.
    pub fn new(source: &RunSource) -> Result<LoadedRun, Error> {
        LoadedRun::with(source, &mut simulate)
    }

    pub(in crate::state) fn with<E: From<Error>>(
        source: &RunSource,
        simulate: &mut dyn FnMut(&RunSpec) -> Result<Simulation, E>,
    ) -> Result<LoadedRun, E> {
        let spec = match source {
            RunSource::Simulated(spec) => spec,
            RunSource::Imported { history, .. } => return Ok(LoadedRun::imported(source, history)),
        };
        let Resolved { mut own, lock, as_run, text, has_lost_faults, .. } = Resolved::new(spec)?;
        let run = simulate(spec)?.map(|run| Rc::new(ShownRun::new(run.into())));
        let is_changed = source.reset() != *source;
        own.use_defaults_of(&lock);
        let mut scenario = Scenario { lock: own.lock, expectations: own.expectations, ..as_run.clone() };
        if is_changed {
            drop_stale_prose(&mut scenario);
        }
        Ok(LoadedRun {
            // Resolve aliases and the default lock, so that equal runs have equal sources.
            source: source.with_lock(&lock.name),
            lock: lock.name.to_string(),
            text,
            is_changed,
            has_lost_faults,
            scenario,
            as_run,
            summary: lock.summary,
            is_lesson: false,
            run,
        })
    }

    /// Reproduces the run of a replay code. Returns `None` if the code cannot be opened.
    pub fn replay(code: &str) -> Option<LoadedRun> {
        LoadedRun::new(&RunSource::from_replay_code(&code.parse().ok()?).ok()?).ok()
    }

    /// Returns the name of a file that is exported from this run.
    pub fn file_name(&self, extension: &str) -> String {
        let stem = self.source.name().rsplit('/').next().unwrap_or("run");
        format!("{stem}-{}.{extension}", self.lock)
    }

    fn imported(source: &RunSource, history: &History) -> LoadedRun {
        LoadedRun {
            source: source.clone(),
            lock: history.header.lock.clone(),
            text: String::new(),
            scenario: placeholder_scenario(history),
            as_run: placeholder_scenario(history),
            is_changed: false,
            has_lost_faults: false,
            summary: Text::default(),
            is_lesson: false,
            run: Ok(Rc::new(ShownRun::new(CheckedRun::new(history.clone())))),
        }
    }

    /// Prepares the run for a lesson about the properties in `focus`. The timeline marks only violations of those
    /// and of mutual exclusion. If there are no such violations, it keeps all the others.
    pub(in crate::state) fn for_lesson(mut self, focus: &[Property]) -> LoadedRun {
        if let Ok(run) = self.run.as_mut().map(Rc::make_mut) {
            let is_taught = |property| property == Property::MutualExclusion || focus.contains(&property);
            if run.report.violated().any(is_taught) {
                run.scene.highlights.retain(|highlight| is_taught(highlight.property));
                run.steps = view::steps(&run.scene);
            }
            run.scene.has_round_times = true;
            // Remove the labels of work bars, because the slides already say what a client is doing.
            run.scene
                .bars
                .iter_mut()
                .filter(|bar| bar.kind == BarKind::Work)
                .for_each(|bar| bar.label = Text::default());
        }
        LoadedRun { is_lesson: true, ..self }
    }

    /// Returns whether faults can be added or changed.
    pub fn is_editable(&self) -> bool {
        !self.is_imported() && !self.is_lesson
    }

    /// Returns whether this is an imported history, which cannot be edited.
    pub fn is_imported(&self) -> bool {
        self.source.spec().is_none()
    }

    /// Returns the replay code, unless the history was imported or the lock is not applicable.
    pub fn replay_code(&self) -> Option<String> {
        self.run().ok()?.replay_code.clone()
    }

    /// Returns the run.
    ///
    /// # Errors
    /// Returns the reason why the scenario cannot run with this lock.
    pub fn run(&self) -> Result<&Rc<ShownRun>, &Text> {
        self.run.as_ref()
    }

    /// Returns the run of a slide.
    ///
    /// # Panics
    /// Panics if the scenario cannot run with this lock. No slide is made of such a run.
    pub(crate) fn shown(&self) -> &ShownRun {
        self.run().expect("a slide has a run")
    }

    /// Says what had to change in the scenario for this lock, if anything.
    pub fn adaptation_note(&self) -> Option<Text> {
        Adaptation::note(&self.run().ok()?.coverage.adaptations)
    }

    /// Returns the scenario's takeaway, if it has one, and neither the scenario nor its lock has been changed.
    pub fn key_point(&self) -> Option<&Text> {
        let is_as_written = !self.is_changed && *self.scenario.lock.kind == *self.lock;
        Some(&self.scenario.takeaway).filter(|takeaway| is_as_written && !takeaway.english().is_empty())
    }
}

/// Runs are deterministic, so comparing their sources is sufficient.
impl PartialEq for LoadedRun {
    fn eq(&self, other: &LoadedRun) -> bool {
        std::ptr::eq(self, other) || (self.source == other.source && self.is_lesson == other.is_lesson)
    }
}

impl ShownRun {
    fn new(run: CheckedRun) -> ShownRun {
        let (scene, coverage) = (run.scene(), run.coverage());
        let CheckedRun { history, report, explanation, fix, replay_code, .. } = run;
        ShownRun {
            headline: report.headline(&history),
            steps: view::steps(&scene),
            snapshots: Snapshots::new(history.clone()),
            track: Axis::new(&scene, AxisMode::Adaptive, TRACK_LENGTH),
            digest: history.digest().to_string(),
            replay_code: replay_code.map(|code| code.to_string()),
            is_truncated: history
                .events
                .last()
                .is_some_and(|event| event.kind == EventKind::End(EndReason::EventLimit)),
            history,
            report,
            coverage,
            explanation,
            fix,
            scene,
        }
    }

    /// Returns the mark that goes with its headline.
    pub fn mark(&self) -> ResultMark {
        ResultMark::from(&self.headline)
    }

    /// Returns the table of the run, as `locklab review` prints it, for lines of this many characters.
    pub fn table(&self, language: Language, width: usize) -> String {
        let cited = Vec::from_iter(self.explanation.cited_events());
        Interleaving::new(&self.history, &self.report, &cited, RowDetail::Meaning).text(language, width).to_string()
    }

    /// Renders the report of the run as a self-contained HTML page, under the title of `scenario`.
    pub fn html(&self, scenario: &Scenario, language: Language) -> String {
        let mut history = History::clone(&self.history);
        (history.header.title, history.header.question) = (scenario.title.clone(), scenario.question.clone());
        let mut result = RunResult::from_history(history);
        if let RunStatus::Checked(run) = &mut result.outcome {
            // The history alone does not show which faults and settings were necessary, so copy that from this run.
            run.explanation = self.explanation.clone();
            run.fix = self.fix.clone();
            run.ignored_settings = self.coverage.ignored_settings.clone();
            run.adaptations = self.coverage.adaptations.clone();
            run.report = self.report.clone();
        }
        result.html("", language)
    }

    /// Returns the lane of a step's timeline element.
    pub fn lane_of(&self, step: &PlaybackStep) -> Option<&Lane> {
        self.lane_of_element(step.element?)
    }

    /// Returns the lane of a timeline element. That of a request is its sender's.
    pub fn lane_of_element(&self, element: Element) -> Option<&Lane> {
        let lane = match element {
            Element::Bar(index) => self.scene.bars.get(index as usize)?.lane,
            Element::Mark(index) => self.scene.marks.get(index as usize)?.lane,
            Element::Exchange(index) => self.scene.exchanges.get(index as usize)?.client,
            Element::Fold(index) => self.scene.folds.get(index as usize)?.client,
        };
        self.scene.lanes.get(usize::from(lane.0))
    }
}

/// Returns the symbol and the CSS color class of a mark.
pub fn mark_style(mark: ResultMark) -> (&'static str, &'static str) {
    match mark {
        ResultMark::Passed => ("✓", "verdict-ok"),
        ResultMark::Risky => ("!", "verdict-warning"),
        ResultMark::Unknown => ("?", "verdict-warning"),
        ResultMark::Failed => ("✕", "verdict-error"),
    }
}

/// Hides what a changed scenario still says about the built-in one that it was made from.
fn drop_stale_prose(scenario: &mut Scenario) {
    let Some(original) = library::find(&scenario.name).map(|built_in| built_in.scenario()) else { return };
    if scenario.title == original.title {
        scenario.title = tr!("Your variation of “{title}”", title = original.title);
    }
    for (text, original) in [(&mut scenario.question, original.question), (&mut scenario.takeaway, original.takeaway)] {
        if *text == original {
            *text = Text::default();
        }
    }
}

/// Builds a scenario that carries an imported history's title and question. It is never run.
fn placeholder_scenario(history: &History) -> Scenario {
    let header = &history.header;
    let no_lock = locks::find("none").expect("a built-in lock");
    Scenario {
        title: header.title.clone(),
        question: header.question.clone(),
        ..Scenario::new(&header.scenario, no_lock)
    }
}
