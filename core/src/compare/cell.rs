//! Evaluates one mechanism under one failure mode.

use std::sync::Arc;

use super::injection::{Placements, placements};
use super::injection_point::{Place, moments};
use super::outcome::{Judgement, STRUCK, Severity};
use super::workload::{self, Settings};
use super::{Answer, Found, Inapplicable, Mechanism, Scene, Threat, Witness, messages};
use crate::choices::Choices;
use crate::history::{ClientEvent, History, What};
use crate::i18n::Text;
use crate::locks::{Kind, Needs};
use crate::scenario::{Fault, written_faults};
use crate::sim::{self, Model, NotApplicable, Plan, Recorder, World};
use crate::time::Span;

/// The step limit, which stops runs that do not terminate.
const BOUND: u64 = 50_000;

/// A cell of the comparison matrix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cell {
    /// The mechanism under test.
    pub mechanism: Mechanism,
    /// The failure mode to inject.
    pub threat: Threat,
}

/// A workload prepared for one lock, with its fault-free history.
#[derive(Clone, Debug)]
pub(super) struct Stage {
    pub scene: Scene,
    pub settings: Settings,
    pub plan: Plan,
    pub calm: History,
}

impl Cell {
    /// Runs the workload once for each injection. If any run corrupts data, also finds the threshold.
    pub fn play(&self) -> Found {
        let mut found = self.trial();
        if found.answer == Answer::Broken {
            found.edge = self.edge();
        }
        found
    }

    /// Like [`Cell::play`], but skips the threshold search.
    pub(super) fn trial(&self) -> Found {
        let (scene, variants) = workload::variants(&self.mechanism, self.threat);
        let mut tally = Tally::default();
        for settings in variants {
            let stage = match Stage::new(scene, settings, self.mechanism.lock) {
                Ok(stage) => stage,
                Err(NotApplicable { why }) => return Found::not_applicable(Inapplicable::Incompatible(why)),
            };
            let Placements { all, tried } = match placements(self.threat, &stage) {
                Ok(placements) => placements,
                Err(why) => return Found::not_applicable(why),
            };
            tally.tried = tried;
            for faults in all {
                let judgement = stage.play(&faults, self.threat);
                // A run in which no fault took effect is no evidence of fault tolerance.
                if !faults.is_empty() && judgement.unstruck == faults.len() {
                    continue;
                }
                tally.add(judgement, || stage.witness(&faults, &self.mechanism));
            }
        }
        tally.found()
    }
}

impl Stage {
    /// Prepares a workload for `lock`. If no client acquires the lock in the fault-free run, retries with replicas (for
    /// locks that use WAIT) and then with a longer lease (for services with a minimum TTL).
    ///
    /// # Errors
    /// Fails if the lock is incompatible with the workload or is never acquired.
    pub fn new(scene: Scene, settings: Settings, lock: &Kind) -> Result<Stage, NotApplicable> {
        let replicated = if lock.needs == Needs::Redis { workload::replicated() } else { Settings::new() };
        for needed in [Settings::new(), replicated, workload::longer()] {
            let stage = Stage::plain(scene, settings.iter().cloned().chain(needed).collect(), lock)?;
            if stage.acquired() {
                return Ok(stage);
            }
        }
        Err(NotApplicable { why: messages::never_acquired() })
    }

    fn plain(scene: Scene, settings: Settings, lock: &Kind) -> Result<Stage, NotApplicable> {
        let scenario = scene.scenario(&settings);
        let plan = Plan::new(&scenario, lock)?;
        let shared = Arc::new(plan.clone());
        let Ok(run) = sim::run_with(shared.clone(), Model::new(shared), Choices::scripted());
        sim::check_modelled(&run.history.events)?;
        Ok(Stage { scene, settings, plan, calm: run.history })
    }

    pub fn moments(&self) -> Vec<Place> {
        moments(&self.calm, STRUCK)
    }

    fn acquired(&self) -> bool {
        let entered = |what: &What| matches!(what, What::Client { event: ClientEvent::Entered { .. }, .. });
        self.calm.events.iter().any(|event| entered(&event.what))
    }

    pub fn ttl(&self) -> Span {
        self.plan.params.first().map_or(Span::from_secs(3), |params| params.ttl)
    }

    /// Returns how long an unresponsive holder blocks other clients: the TTL plus any lock delay (Consul).
    pub fn shield(&self) -> Span {
        self.ttl() + self.plan.kind.lock_delay()
    }

    /// Returns the longest fault duration to try, which outlasts both the lease and the next holder's work.
    pub fn longest(&self) -> Span {
        self.shield() + Span(self.shield().0 / 3 * 2)
    }

    pub fn play(&self, faults: &[Fault], threat: Threat) -> Judgement {
        let plan = Arc::new(Plan { faults: faults.to_vec(), ..self.plan.clone() });
        let Ok(mut world) = World::new(plan.clone(), Model::new(plan), Recorder::default(), Choices::scripted());
        let Ok(_) = world.play(BOUND);
        Judgement::of(&world.into_sink().events, &self.plan.header, self.scene, threat)
    }

    pub fn witness(&self, faults: &[Fault], mechanism: &Mechanism) -> Witness {
        let mut changes = self.settings.clone();
        if !faults.is_empty() {
            changes.push(("fault".into(), written_faults(faults, &self.plan.header)));
        }
        Witness {
            scenario: self.scene.name().to_owned(),
            lock: mechanism.lock.name.to_string(),
            changes,
            breaks: Vec::new(),
        }
    }
}

/// Accumulates the runs of a cell.
#[derive(Debug, Default)]
struct Tally {
    runs: u32,
    broken: u32,
    unavailable: u32,
    overlapped: u32,
    served: u32,
    longest_wait: Span,
    tried: Text,
    worst: Option<(Badness, Witness)>,
}

/// Ranks candidate witnesses by severity, then by whether critical sections overlapped.
type Badness = (Severity, bool);

impl Tally {
    fn add(&mut self, run: Judgement, witness: impl FnOnce() -> Witness) {
        self.runs += 1;
        self.broken += u32::from(run.severity == Severity::Broken);
        self.unavailable += u32::from(run.severity == Severity::Unavailable);
        self.overlapped += u32::from(run.overlapped);
        self.served += u32::from(run.served);
        self.longest_wait = self.longest_wait.max(run.longest_wait);
        let badness = (run.severity, run.overlapped);
        let worst = self.worst.as_ref().map_or((Severity::Held, false), |(worst, _)| *worst);
        // Keep the first run that corrupts data, with or without overlap.
        let is_worse = if worst.0 == Severity::Broken { false } else { badness > worst };
        if is_worse {
            self.worst = Some((badness, Witness { breaks: run.breaks, ..witness() }));
        }
    }

    fn found(self) -> Found {
        let answer = match (self.broken, self.unavailable) {
            (0, 0) => Answer::Held,
            (0, _) => Answer::Unavailable,
            _ => Answer::Broken,
        };
        Found {
            answer,
            runs: self.runs,
            broken: self.broken,
            unavailable: self.unavailable,
            overlapped: self.overlapped,
            served: self.served,
            longest_wait: self.longest_wait,
            tried: self.tried,
            edge: None,
            witness: self.worst.map(|(_, witness)| witness),
        }
    }
}
//@ BOUND MAX_STEPS, Stage Baseline, calm history, Cell.play evaluate, Stage.play run, trial run_injections, judgement outcome, needed extra, plain prepare, Stage.moments injection_points, shield blocking_time, longest max_fault_duration, changes overrides, Badness Rank, badness rank, Tally.found finish, served completed, tried coverage, answer verdict
//@ threat failure_mode, stage baseline, scene workload, found result, settings overrides, why reason, what kind
