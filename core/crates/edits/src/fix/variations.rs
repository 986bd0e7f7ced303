//! Variations of a run, which tell a fix from an edit that only suits this timing.
//!
//! The *rivals* are all clients but the one that starts first.

use locklab_checker::Harm;
use locklab_history::MessageFault;
use locklab_history::time::{Span, Time};
use locklab_scenario::{Fault, FaultKind, FaultTime, MessageDirection, Milestone, Scenario, Trigger, YEAR};

use super::CheckedSimulation;
use crate::{Design, effect_steps};

/// A longer fault lasts this many times as long as the file's, plus two leases.
const FAULT_FACTOR: u64 = 4;

/// How often a rival polls in one lease, at most, if the faults are longer. More attempts would only use up the steps
/// of the run.
const MAX_POLLS: u64 = 100;

/// One way to vary a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Variation {
    WithoutFaults,
    /// There is no fault, and all clients start together.
    Rush,
    EarlierRivals,
    LaterRivals,
    /// Each crash comes just after its client's effect with this number, which invites a repeat.
    CrashAfterEffect(u32),
    CrashAfterCommit,
    /// Each lost message is the reply, so that the request has had its effect.
    LostReply,
    /// The faults far outlast the design's lease.
    LongerFaults,
    /// The same, with rivals that come later by the whole work, for which a watchdog may have renewed the lease.
    LongerFaultsAndLaterRivals,
    /// The faults are longer, and each pause before the read comes after it, where it is more harmful.
    LongerPausesInWork,
}

impl Variation {
    /// The variations of a design's own run that no fix may make worse.
    pub const OF_ANY_DESIGN: [Variation; 2] = [Variation::WithoutFaults, Variation::Rush];

    /// Iterates over the variations of a run of `design` with this harm. Only damage and a stuck lock must stay away
    /// under longer faults, because any number of deliveries is too few for some outage.
    pub fn of_failure(design: &Design, harm: Harm) -> impl Iterator<Item = Variation> + use<> {
        use Variation::{
            CrashAfterCommit, EarlierRivals, LaterRivals, LongerFaults, LongerFaultsAndLaterRivals, LongerPausesInWork,
            LostReply,
        };
        let effects = design.scenario.clients.iter().map(|client| effect_steps(client).len() as u32).max();
        let crashes = (1..=effects.unwrap_or(0)).map(Variation::CrashAfterEffect);
        let longer = [LongerFaults, LongerFaultsAndLaterRivals, LongerPausesInWork];
        let longer = longer.into_iter().filter(move |_| harm.is_lasting());
        [EarlierRivals, LaterRivals, CrashAfterCommit, LostReply].into_iter().chain(crashes).chain(longer)
    }

    /// Varies the run of `design`. Returns `None` if that would be no further test.
    pub fn run(self, design: &Design) -> Option<CheckedSimulation> {
        let (scenario, work) = (&design.scenario, design.longest_work());
        let varied = match self {
            Variation::WithoutFaults => Scenario { faults: Vec::new(), ..scenario.clone() },
            Variation::Rush => Scenario { faults: Vec::new(), ..with_rivals(scenario, |_| Span::ZERO) },
            Variation::EarlierRivals => with_rivals(scenario, |lag| Span(lag.0 / 8)),
            Variation::LaterRivals => with_rivals(scenario, |lag| lag + Span(work.0 / 2)),
            Variation::CrashAfterEffect(number) => with_crashes_at(scenario, Milestone::Wrote, number),
            Variation::CrashAfterCommit => with_crashes_at(scenario, Milestone::Committed, 1),
            Variation::LostReply => with_lost_replies(scenario),
            Variation::LongerFaults => with_longer_faults(scenario, design.ttl())?,
            Variation::LongerPausesInWork => with_longer_faults(&with_pauses_in_work(scenario)?, design.ttl())?,
            // Such a rival would be the job's next run.
            Variation::LongerFaultsAndLaterRivals if design.keeps_key() => return None,
            Variation::LongerFaultsAndLaterRivals => {
                with_rivals(&with_longer_faults(scenario, design.ttl())?, |lag| lag + work)
            }
        };
        (varied != *scenario).then(|| CheckedSimulation::new(design, &varied))?
    }
}

fn with_crashes_at(original: &Scenario, milestone: Milestone, occurrence: u32) -> Scenario {
    let mut scenario = original.clone();
    for Fault { kind, at } in &mut scenario.faults {
        let FaultKind::Crash { client, .. } = *kind else { continue };
        let settings = original.settings_of(client);
        if milestone.is_reachable(&settings.steps) && occurrence as usize <= effect_steps(settings).len() {
            *at = FaultTime { occurrence, ..FaultTime::milestone(client, milestone) };
        }
    }
    scenario
}

fn with_pauses_in_work(original: &Scenario) -> Option<Scenario> {
    let mut scenario = original.clone();
    for Fault { kind, at } in &mut scenario.faults {
        if let (FaultKind::Pause { .. }, Trigger::Client { client, milestone }) = (&*kind, &at.trigger)
            && *milestone < Milestone::Read
            && Milestone::Read.is_reachable(&original.settings_of(*client).steps)
        {
            *at = FaultTime::milestone(*client, Milestone::Read);
        }
    }
    (scenario != *original).then_some(scenario)
}

fn with_lost_replies(scenario: &Scenario) -> Scenario {
    let mut scenario = scenario.clone();
    for fault in &mut scenario.faults {
        if let FaultKind::Message { direction, fault: MessageFault::Lost, .. } = &mut fault.kind {
            *direction = MessageDirection::Reply;
        }
    }
    scenario
}

/// Returns `None` if no fault has a length.
fn with_longer_faults(scenario: &Scenario, ttl: Span) -> Option<Scenario> {
    let mut scenario = scenario.clone();
    let longest = scenario.faults.iter_mut().filter_map(|fault| lengthen(&mut fault.kind, ttl)).max()?;
    scenario.time_limit = scenario.time_limit.map(|limit| limit + longest);
    scenario.lengthen_retry(Span(ttl.0 / MAX_POLLS).min(Span::from_secs(3_600)));
    Some(scenario)
}

/// Changes the time by which each rival starts after the first client.
fn with_rivals(scenario: &Scenario, new_lag: impl Fn(Span) -> Span) -> Scenario {
    let mut scenario = scenario.clone();
    let mut starts: Vec<&mut Time> = scenario.clients.iter_mut().map(|client| &mut client.starts).collect();
    starts.sort();
    if let Some((first, rivals)) = starts.split_first_mut() {
        for start in rivals {
            **start = **first + new_lag(start.since(**first));
        }
    }
    scenario
}

/// Makes a fault much longer, and returns its new length if it has one.
fn lengthen(fault: &mut FaultKind, ttl: Span) -> Option<Span> {
    let length = match fault {
        FaultKind::ClockJump { by, .. } => {
            *by = by.signum() * much_longer(Span(by.unsigned_abs()), ttl).0.cast_signed();
            return Some(Span::ZERO);
        }
        FaultKind::Slow { by, .. } => by,
        other => other.duration_mut().filter(|length| **length < YEAR)?,
    };
    *length = much_longer(*length, ttl);
    Some(*length)
}

fn much_longer(length: Span, ttl: Span) -> Span {
    Span(length.0.saturating_mul(FAULT_FACTOR)) + ttl + ttl
}
