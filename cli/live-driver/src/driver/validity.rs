//! Decides whether a wall-clock run stands, by comparing it with its simulation.
//!
//! The *lag* is the longest time by which the driver was late for an event. If the two runs have different results, the
//! simulation is repeated with delays of up to that lag. If these can bring about the live result, Locklab may have
//! caused it, and the run is inconclusive. Otherwise the difference is real, as it always is if the server itself
//! [deviates](super::conformance).

use std::collections::BTreeMap;
use std::sync::Arc;

use locklab_core::checker::{Headline, RunVerdict, check};
use locklab_core::choices::{ChoiceKind, Choices};
use locklab_core::history::{Agreement, ClientStep, EndReason, EventKind, History, LossReason, Machine};
use locklab_core::i18n::Text;
use locklab_core::scenario::{Fault, FaultKind, FaultTime, LinkSettings, Scenario, Trigger};
use locklab_core::simulator::{MAX_STEPS, Plan, simulate_once};
use locklab_core::time::{Span, Time};
use locklab_core::tr;
use locklab_core::wire::{ClientId, NodeId};

use super::LiveRequest;
use super::divergence::first_divergence;
use super::end::{FinitePlan, end_of};
use super::launch::LiveRun;
use crate::error::LiveError;

/// Events that are closer than this can swap places on any network.
const MIN_LAG: Span = Span::from_millis(1);

/// How many simulations there are of each kind of delay.
const TRIALS: u64 = 12;

/// A run is stopped when it has taken twice its expected time, and this much more.
const OVERSHOOT: Span = Span::from_secs(10);

/// The simulation that a live run is compared with.
pub struct Reference<'a> {
    /// Its scenario is the one that runs live, with the time scale applied.
    request: LiveRequest<'a>,
    choices: &'a Choices,
    /// The measured round trip to each node. Empty if the servers are on this machine.
    round_trips: Vec<Span>,
    run: FinitePlan,
}

/// What two runs must have in common to agree.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Outcome {
    /// The verdict without regard to ineffective faults, and whether nothing went wrong at all. Worse sorts first.
    verdict: (RunVerdict, bool),
    ineffective_faults: Vec<u32>,
    meets_expectation: Option<bool>,
}

/// A way in which the driver's lag shows in a run.
#[derive(Clone, Copy)]
enum Delay {
    /// All clients stand still at once.
    Stall,
    /// Each message is late.
    Messages,
    /// The starts, the work and the faults are late.
    Timers,
}

impl<'a> Reference<'a> {
    pub fn new(request: LiveRequest<'a>, choices: &'a Choices, round_trips: Vec<Span>) -> Result<Self, LiveError> {
        let plan = with_round_trips(request.plan(request.scenario)?, &round_trips);
        let run = FinitePlan::on_wall_clock(Arc::new(plan), request.scenario, choices)?;
        Ok(Reference { request, choices, round_trips, run })
    }

    pub fn expected_time(&self) -> Span {
        end_of(&self.run.simulated).since(Time::START)
    }

    /// Returns when the live run must end.
    pub fn time_limit(&self) -> Time {
        let overshoot = Time::START + self.expected_time() + self.expected_time() + OVERSHOOT;
        self.run.plan.time_limit.map_or(overshoot, |limit| limit.min(overshoot))
    }

    /// Compares a live run, whose durations were divided by `scale`, with the simulation.
    pub fn judge(&self, run: &LiveRun, scale: u32) -> Agreement {
        let (live, simulated) = (&run.history, &self.run.simulated);
        let (seen, expected) = (self.outcome(live), self.outcome(simulated));
        let (overshoot, [live_headline, headline]) = (self.overshoot(live), [live, simulated].map(headline));
        let result = tr!("The simulation's result is \"{result}\".", result = headline.text());
        let facts = [run.deviation.clone(), overshoot.clone(), Some(result), first_divergence(live, simulated)];
        let details = join(facts.into_iter().flatten());
        let (cause, advice) = if run.deviation.is_some() {
            return Agreement::Differs { details };
        } else if overshoot.is_some() && !matches!(seen.verdict.0, RunVerdict::DataCorrupted | RunVerdict::WorkRepeated)
        {
            let advice = tr!("Check whether the server or this machine is overloaded, and run it again.");
            (tr!("the run took far longer than its simulation"), advice)
        } else if !self.run.is_modelled {
            return Agreement::NotSimulated;
        } else if seen == expected {
            let reads_differently = overshoot.is_some() || live_headline.verdict != headline.verdict;
            return Agreement::Agrees {
                note: reads_differently.then_some(details).or_else(|| self.effect_of_network(&expected)),
            };
        } else if self.with_lag(run.lag.max(MIN_LAG)).any(|delayed| delayed.reaches(&seen, &expected)) {
            (lag_cause(run.lag), lag_advice(run.lag, scale))
        } else {
            return Agreement::Differs { details };
        };
        Agreement::Inconclusive { cause, details: join([details, advice]) }
    }

    /// Says so if the run was stopped for taking too long.
    fn overshoot(&self, live: &History) -> Option<Text> {
        let is_cut_off = live.events.last()?.kind == EventKind::End(EndReason::TimeLimit);
        let [taken, expected] = [end_of(live).since(Time::START), self.expected_time()].map(Span::rounded_down);
        (is_cut_off && self.run.plan.time_limit != Some(self.time_limit()))
            .then(|| tr!("Locklab stopped the run after {taken}; it should have taken {expected}.", taken, expected))
    }

    /// Says so if the result is due to the round trip, which a plain simulation of the file lacks.
    fn effect_of_network(&self, expected: &Outcome) -> Option<Text> {
        let round_trip = *self.round_trips.iter().max()?;
        let near = Reference::new(self.request, self.choices, Vec::new()).ok()?.run.simulated;
        if self.outcome(&near) == *expected {
            return None;
        }
        let result =
            tr!("The round trip matters: without it, the result is \"{result}\".", result = headline(&near).text());
        let latency = self.request.scenario.network.default.latency + Span(round_trip.0 / 2).rounded_down();
        let hint = match first_timeout(&self.run.simulated).filter(|timeout| *timeout < round_trip) {
            Some(timeout) => tr!(
                "The lock's requests time out after {timeout}, before any reply can arrive (`timeout` in `[lock]`).",
                timeout
            ),
            None => tr!(
                "To study that, add `--set network.latency={latency}` to a simulation.",
                latency = latency.to_string()
            ),
        };
        Some(join([result, hint]))
    }

    /// Simulates the run with delays of up to `lag`.
    fn with_lag(&self, lag: Span) -> impl Iterator<Item = Outcome> {
        let trials =
            (0..TRIALS).flat_map(|seed| [Delay::Stall, Delay::Messages, Delay::Timers].map(|delay| (seed, delay)));
        trials.filter_map(move |(seed, delay)| {
            let mut scenario = self.request.scenario.clone();
            let mut random = Choices::seeded(seed);
            delay.apply(&mut scenario, lag, &self.run.simulated, &mut random);
            let plan = with_round_trips(self.request.plan(&scenario).ok()?, &self.round_trips);
            let plan = Arc::new(Plan { time_limit: Some(self.time_limit()), ..plan });
            let choices = if matches!(delay, Delay::Messages) { random } else { self.choices.clone() };
            Some(self.outcome(&simulate_once(plan, choices, MAX_STEPS).ok()?.0.history))
        })
    }

    fn outcome(&self, history: &History) -> Outcome {
        let report = check(history);
        let expectation = self.request.expectation.map(|it| it.clone().in_real_time());
        let faults = report.ineffective_faults.iter().map(|ineffective| ineffective.fault);
        Outcome {
            verdict: match report.verdict_of_violations(&history.header) {
                Some(verdict) => (verdict, false),
                None if report.is_undecided() || report.is_untested() => (RunVerdict::NotJudged, true),
                None => (RunVerdict::NoDamage, true),
            },
            ineffective_faults: faults.filter(|fault| *fault as usize <= self.request.scenario.faults.len()).collect(),
            meets_expectation: expectation.map(|expectation| expectation.compare(&report, history).as_expected()),
        }
    }
}

impl Outcome {
    /// Returns whether this departs from `expected` at least as far as `seen` does, where those first differ.
    fn reaches(&self, seen: &Outcome, expected: &Outcome) -> bool {
        if seen.verdict != expected.verdict {
            (self.verdict.min(expected.verdict)..=self.verdict.max(expected.verdict)).contains(&seen.verdict)
        } else if seen.ineffective_faults != expected.ineffective_faults {
            self.ineffective_faults != expected.ineffective_faults
        } else {
            self.meets_expectation == seen.meets_expectation
        }
    }
}

impl Delay {
    fn apply(self, scenario: &mut Scenario, lag: Span, simulated: &History, random: &mut Choices) {
        let mut pick = |count: usize| random.choose(ChoiceKind::Delay, count as u32) as usize;
        let mut some_lag = || [Span::ZERO, Span(lag.0 / 4), lag, lag][pick(4)];
        match self {
            Delay::Messages => {
                let (first, second) = (some_lag(), some_lag());
                let links = scenario.network.links.iter_mut().map(|(.., link)| link);
                for link in links.chain([&mut scenario.network.default]) {
                    link.latency_max = link.latency_max.max(link.latency) + first.max(second);
                    link.latency += first.min(second);
                }
            }
            Delay::Timers => {
                for client in &mut scenario.clients {
                    client.starts += some_lag();
                    for step in &mut client.steps {
                        if let ClientStep::Work(length) = step {
                            *length += some_lag();
                        }
                    }
                }
                // A fault without a delay is tied to its event.
                let timed = scenario.faults.iter_mut().filter(|fault| fault.at.delay > Span::ZERO);
                timed.for_each(|fault| fault.at.delay += some_lag());
            }
            Delay::Stall => {
                let moments = Vec::from_iter(simulated.activity().map(|event| event.at).chain([Time::START]));
                let start = moments[pick(moments.len())] + Span(1);
                for (client, settings) in (0..).map(ClientId).zip(&mut scenario.clients) {
                    if settings.starts >= start {
                        settings.starts = settings.starts.max(start + lag);
                        continue;
                    }
                    let at = FaultTime { trigger: Trigger::Start, occurrence: 1, delay: start.since(Time::START) };
                    scenario
                        .faults
                        .push(Fault { kind: FaultKind::Pause { client, worker_only: false, duration: Some(lag) }, at });
                }
            }
        }
    }
}

/// Says that the driver's lag makes a run inconclusive, as a clause.
pub fn lag_cause(lag: Span) -> Text {
    tr!("Locklab itself lagged by up to {lag}, which can change this result", lag)
}

fn lag_advice(lag: Span, scale: u32) -> Text {
    match scale {
        1 => tr!(
            "Run it on a quieter machine, or leave more than {lag} between events that must keep their order, \
             such as two starts, or the end of the work and of the lease.",
            lag
        ),
        _ => tr!("Use a smaller --time-scale, or none."),
    }
}

/// Returns how long the first request that timed out had waited.
fn first_timeout(history: &History) -> Option<Span> {
    let mut sent = BTreeMap::new();
    history.events.iter().find_map(|event| match event.kind {
        EventKind::Sent { client, request, .. } => {
            sent.insert((client, request), event.at);
            None
        }
        EventKind::RequestFailed { client, request, reason: LossReason::TimedOut, .. } => {
            Some(event.at.since(*sent.get(&(client, request))?))
        }
        _ => None,
    })
}

/// Adds half of each node's round trip to the latency between it and the clients. The nodes of a cluster share one.
fn with_round_trips(mut plan: Plan, round_trips: &[Span]) -> Plan {
    for (node, round_trip) in
        (0..).map(NodeId).map(Machine::Node).zip(round_trips.iter().cycle()).take(plan.nodes.len())
    {
        for client in (0..).map(ClientId).map(Machine::Client).take(plan.clients.len()) {
            let (link, one_way) = (plan.link(client, node), Span(round_trip.0 / 2));
            let link =
                LinkSettings { latency: link.latency + one_way, latency_max: link.latency_max + one_way, ..link };
            plan.network.links.insert(0, (client, node, link));
        }
    }
    plan
}

fn headline(history: &History) -> Headline {
    check(history).headline(history)
}

fn join(sentences: impl IntoIterator<Item = Text>) -> Text {
    sentences.into_iter().reduce(|left, right| tr!("{left} {right}", left, right)).unwrap_or_default()
}
