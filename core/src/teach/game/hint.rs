//! Derives a level's hints from its minimal counterexample.

use locklab_explain::names;
use locklab_history::History;
use locklab_history::time::Span;
use locklab_i18n::{Text, tr};
use locklab_jobs::fault_clause;
use locklab_scenario::FaultKind;
use locklab_search::Counterexample;
use locklab_simulator::Plan;
use locklab_view::{Element, PlaybackStep};

use super::Level;

/// One hint.
pub type Hint = Text;

impl Level {
    /// Returns three hints for each fault: whom it hits, what it does, and when. `plan` is the plan that was searched.
    pub fn hints(&self, counterexample: &Counterexample, plan: &Plan) -> Vec<Hint> {
        let (header, mut hints) = (&plan.header, Vec::new());
        let replay_first = |count: usize| {
            Counterexample { faults: counterexample.faults[..count].to_vec(), ..counterexample.clone() }.replay(plan)
        };
        for (index, fault) in counterexample.faults.iter().enumerate() {
            let targets: Vec<Text> = fault.kind.machines().into_iter().map(|id| names::machine(header, id)).collect();
            // The search finds a duration to the microsecond, so round it up to whole seconds for the hint.
            let mut kind = fault.kind.clone();
            if let Some(duration) = kind.duration_mut() {
                *duration = Span::from_secs(duration.micros().div_ceil(Span::from_secs(1).micros()));
            }
            hints.push(tr!("Target {targets}.", targets));
            hints.push(tr!("A fault like this one works: {fault}.", fault = fault_clause(&kind, header)));
            let (without_fault, with_fault) = (replay_first(index), replay_first(index + 1));
            hints.extend(step_before(&kind, &without_fault, &with_fault).map(|step| {
                tr!("Inject it after this step at {time}: {step}", time = step.at.time, step = step.description)
            }));
        }
        hints
    }
}

/// Returns the playback step (a row of the timeline) after which to inject `fault`: the last step that starts before
/// the two runs diverge.
fn step_before(fault: &FaultKind, without_fault: &History, with_fault: &History) -> Option<PlaybackStep> {
    let shared = without_fault.events.iter().zip(&with_fault.events).take_while(|(one, other)| one == other).count();
    let scene = locklab_view::scene(without_fault, Vec::new());
    // For most faults, a step that shows an exchange (a request and its reply) starts when the request is sent: any
    // later, the fault could not stop the command. A message fault still can, so it uses the step's own position.
    let start = |step: &PlaybackStep| match (step.element, fault) {
        (_, FaultKind::Message { .. }) => step.at,
        (Some(Element::Exchange(index)), _) => scene.exchanges[index as usize].sent,
        _ => step.at,
    };
    locklab_view::steps(&scene).into_iter().take_while(|step| (start(step).event as usize) < shared).last()
}
