//! Attacks the safe figures that Locklab prints with an eager rival, which knows nothing of how they were computed.
//!
//! Each figure must hold against it, and one that is slightly larger must lose an update.

use std::sync::Arc;

use locklab_core::api::{Job, run_job};
use locklab_core::checker::{self, Property};
use locklab_core::choices::Choices;
use locklab_core::history::{ClientStep, Guard, History, Machine, Margins, RenewalMargin};
use locklab_core::lock_review::{ReviewJob, ReviewRequest, ReviewedLock};
use locklab_core::scenario::{
    ClientSettings, Fault, FaultKind, FaultTime, LinkSettings, MessageDirection, Scenario, ServerLimits,
};
use locklab_core::simulator::planner::{Activity, ClientPhase, InjectionPoint, faults, injection_points};
use locklab_core::simulator::{self, Plan};
use locklab_core::sweep::FailureMode;
use locklab_core::time::Span;
use locklab_core::{ClientId, NodeId, Override, Reaction, find_lock};

const UNRENEWED: [&str; 6] = ["v3", "v4", "redlock", "redis-py", "lease-row", "lease-row-app-clock"];
const RENEWED: [&str; 5] = ["v5", "redisson", "etcd", "zookeeper", "kubernetes"];

/// Pairs of a TTL and a work time, in milliseconds.
const TIMINGS: [(u64, u64); 4] = [(3_000, 1_500), (30_000, 2_000), (10_000, 200), (6_000, 7_000)];

const HOLDER: ClientId = ClientId(0);
const RIVAL: ClientId = ClientId(1);

/// The quantity that a figure limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Pause,
    Delay,
    Work,
    ServerClock,
    ClientClock,
}

/// A system with one client, the holder, and a resource without a guard.
struct Target(Scenario);

impl Target {
    fn new(lock: &str, ttl: Span, work: Span) -> Target {
        let spec = find_lock(lock).unwrap();
        let mut scenario = Scenario::new(lock, spec);
        (scenario.lock.ttl, scenario.servers.limits) = (ttl, ServerLimits::granting(spec, ttl));
        scenario.resources[0].guard = Some(Guard::None);
        scenario.add_client(client("A", work));
        Target(scenario)
    }

    /// Returns the system with the servers, the latency and the retry delay of the comparison.
    fn as_compared(lock: &str, ttl: Span, work: Span) -> Target {
        let Target(mut scenario) = Target::new(lock, ttl, work);
        scenario.servers.limits = ServerLimits::default();
        scenario.network.set_latency(Span::from_millis(1));
        scenario.lock.retry = Span(ttl.0 / 15);
        Target(scenario)
    }

    fn margins(&self) -> Option<Margins> {
        Margins::measure(&run(plan(&self.0)))
    }

    /// Asserts that `figure` is safe, and that it is not with a twenty-fifth of the TTL more.
    fn assert_tight(&self, kind: Kind, figure: Span) {
        let case = format!("{} with TTL {}, {kind:?} of {figure}", self.0.name, self.0.lock.ttl);
        let harm = [Property::NoOverrun, Property::MutualExclusion, Property::NoLostUpdate];
        assert_eq!(self.attack(kind, figure, &harm), None, "{case} is unsafe");
        // A renewal is not held up by a late write, so that figure is only a lower bound.
        if kind == Kind::Delay && RENEWED.contains(&&*self.0.name) {
            return;
        }
        let larger = figure + Span(self.0.lock.ttl.0 / 25);
        assert!(self.attack(kind, larger, &[Property::NoLostUpdate]).is_some(), "{case} is too low");
    }

    /// Returns the faults of the first run that violates one of `properties`.
    fn attack(&self, kind: Kind, size: Span, properties: &[Property]) -> Option<Vec<Fault>> {
        self.contests((kind == Kind::Work).then_some(size)).into_iter().find_map(|plan| {
            let mut runs = fault_lists(&plan, kind, size).into_iter();
            runs.find(|faults| {
                let report = checker::check(&run(Plan { faults: faults.clone(), ..plan.clone() }));
                report.violated().any(|property| properties.contains(&property))
            })
        })
    }

    /// Returns the runs in which the holder goes first, and in which it must wait until a renewal is nearly due.
    fn contests(&self, work: Option<Span>) -> [Plan; 2] {
        let ttl = self.0.lock.ttl.0;
        let (head_start, wait) = (Span(ttl / 10), Span(ttl / 3 - ttl / 100));
        let mut first = self.0.clone();
        if let Some(work) = work {
            first.clients[0].steps = ClientStep::read_modify_write(work).into();
        }
        let mut second = first.clone();
        first.add_client(client("B", Span(ttl / 100)).starting_at(Span(ttl / 100)));
        second.clients[0].starts += head_start;
        // This rival lets the holder in before it attacks.
        second.add_client(client("B", Span(ttl / 100)).starting_at(head_start + wait + Span(ttl / 5)));
        second.add_client(client("C", head_start + wait));
        [first, second].map(|scenario| {
            // A scenario has one retry delay, which is also how often some locks renew.
            let mut eager = scenario.clone();
            (eager.lock.retry, eager.lock.jitter) = (Span(ttl / 100), Span::ZERO);
            let (mut plan, rival) = (plan(&scenario), usize::from(RIVAL.0));
            plan.clients[rival] = self::plan(&eager).clients.swap_remove(rival);
            plan
        })
    }
}

fn client(name: &str, work: Span) -> ClientSettings {
    ClientSettings { on_acquire_failure: Reaction::Retry, ..ClientSettings::new(name, work) }
}

fn plan(scenario: &Scenario) -> Plan {
    Plan::new(scenario, find_lock(&scenario.lock.kind).unwrap()).unwrap()
}

fn run(plan: Plan) -> History {
    simulator::simulate_once(Arc::new(plan), Choices::defaults(), 100_000).unwrap().0.history
}

/// Returns the faults of one run for each instant at which the holder acts, from its last attempt to acquire.
fn fault_lists(plan: &Plan, kind: Kind, size: Span) -> Vec<Vec<Fault>> {
    let jump = |machine| FaultKind::ClockJump { machine, by: size.0.cast_signed() };
    let kinds = match kind {
        Kind::Work => return vec![Vec::new()],
        Kind::Pause => vec![faults::pause(HOLDER, size)],
        Kind::Delay => vec![faults::delay(HOLDER, MessageDirection::Request, size)],
        Kind::ServerClock => (0..).map(NodeId).map(Machine::Node).map(jump).take(plan.nodes.len()).collect(),
        Kind::ClientClock => vec![jump(Machine::Client(RIVAL))],
    };
    let mut points = injection_points(&run(plan.clone()), HOLDER);
    let entry = points.iter().find(|point| point.phase != ClientPhase::Acquiring).expect("the holder enters").time;
    points.retain(|point| point.admits(&kinds[0]) && entry.since(point.time) < Span(plan.params[0].ttl.0 / 50));
    points.dedup_by_key(|point| (point.time, point.phase));
    let place = |point: &InjectionPoint| {
        // A renewal that has been sent lands in spite of a pause, so the lease suffers most from one just before.
        let is_renewal = kind == Kind::Pause && point.phase == ClientPhase::Holding && point.activity == Activity::Sent;
        let times = is_renewal.then(|| FaultTime::at(Span(point.time.0 - 1))).into_iter().chain([point.at.clone()]);
        Vec::from_iter(times.map(|at| kinds.iter().map(|kind| Fault { kind: kind.clone(), at: at.clone() }).collect()))
    };
    points.iter().flat_map(place).collect()
}

fn timings() -> impl Iterator<Item = (Span, Span)> + Clone {
    TIMINGS.into_iter().map(|(ttl, work)| (Span::from_millis(ttl), Span::from_millis(work)))
}

fn table_figure(lock: &str, failure_mode: FailureMode, ttl: Span, work: Span) -> Option<Span> {
    // That column makes the work longer itself, and is skipped for work that fails anyway.
    let work = Some(work).filter(|_| failure_mode != FailureMode::LongWork);
    let report = crate::compare::table::timed(&format!("{lock}+none"), failure_mode, Some(ttl), work);
    let threshold = report.rows[0].cells[0].result.threshold?;
    assert!(threshold.safe < threshold.corrupting, "{lock}, {failure_mode}: {threshold:?}");
    Some(threshold.safe)
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_figures_of_the_table_hold_against_an_eager_rival() {
    for (turn, lock) in UNRENEWED.into_iter().chain(RENEWED).enumerate() {
        let clock = match lock {
            "etcd" | "zookeeper" | "kubernetes" => None,
            "lease-row-app-clock" => Some((FailureMode::ClockClient, Kind::ClientClock)),
            "redlock" => Some((FailureMode::ClockMajority, Kind::ServerClock)),
            _ => Some((FailureMode::ClockServer, Kind::ServerClock)),
        };
        for (index, (ttl, work)) in timings().enumerate() {
            // To save time, the locks take turns with the timings that fit into a lease.
            let (failure_mode, kind) = match index {
                _ if work > ttl && UNRENEWED.contains(&lock) => (FailureMode::LongWork, Kind::Work),
                _ if work > ttl || index == turn % 3 => (FailureMode::Pause, Kind::Pause),
                _ if index == (turn + 1) % 3 => clock.unwrap_or((FailureMode::Pause, Kind::Pause)),
                _ => (FailureMode::DelayRequest, Kind::Delay),
            };
            let figure = table_figure(lock, failure_mode, ttl, work);
            let figure = figure.unwrap_or_else(|| panic!("{lock} has no figure for {failure_mode} at {ttl}"));
            // In the table, Redisson spends a second of its lease waiting for the slow replica. The target has none.
            let sync_wait = if lock == "redisson" { Span::from_secs(1) } else { Span::ZERO };
            Target::as_compared(lock, ttl, work).assert_tight(kind, figure + sync_wait);
        }
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_table_does_not_count_on_a_rival_that_retries_slowly() {
    let figure = table_figure("redlock", FailureMode::Pause, Span::from_secs(30), Span::from_secs(2));
    assert_eq!(figure, Some(Span::from_millis(27_900)));
}

#[test]
fn the_table_has_no_figure_where_the_lease_is_not_the_limit() {
    for (lock, failure_mode) in [("setnx-unchecked", FailureMode::LongWork), ("v4", FailureMode::Pause)] {
        assert_eq!(table_figure(lock, failure_mode, Span::from_secs(3), Span::from_secs(4)), None, "{lock}");
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_margins_of_a_review_hold_against_an_eager_rival() {
    for (lock, (ttl, work)) in UNRENEWED.into_iter().chain(RENEWED).zip(timings().take(3).cycle()) {
        let retry = Span(ttl.0 / 10);
        let overrides = vec![Override { key: "retry".into(), value: retry.to_string() }];
        let subject = ReviewRequest::new(ReviewedLock::BuiltIn(lock.into()));
        let only = vec!["alone".into()];
        let request = ReviewRequest { ttl: Some(ttl), work: Some(work), only, overrides, patches: false, ..subject };
        let mut job = ReviewJob::new(&request).unwrap();
        run_job(&mut job, &mut |_| None);
        let thresholds = job.report().unwrap().thresholds.unwrap();
        assert_eq!(thresholds.longest_work.is_none(), RENEWED.contains(&lock), "{lock}");
        // The margin of a lock that renews is for work of any length.
        let mut target = Target::new(lock, ttl, if thresholds.renews { Span(ttl.0 / 6 * 7) } else { work });
        target.0.lock.retry = retry;
        target.assert_tight(Kind::Pause, thresholds.longest_pause.unwrap());
        thresholds.longest_work.into_iter().for_each(|figure| target.assert_tight(Kind::Work, figure));
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn margins_allow_for_latency() {
    for lock in UNRENEWED.into_iter().chain(RENEWED) {
        let work = Span::from_secs(if RENEWED.contains(&lock) { 35 } else { 12 });
        let mut target = Target::new(lock, Span::from_secs(30), work);
        target.0.network.set_latency(Span::from_millis(60));
        target.0.lock.timeout = Some(Span::from_secs(1));
        let margins = target.margins().unwrap();
        assert_eq!((margins.lease, margins.ran_out), (Span::from_secs(30), false), "{lock}");
        target.assert_tight(Kind::Pause, margins.longest_pause);
        if margins.renewal != RenewalMargin::Kept {
            target.assert_tight(Kind::Work, margins.longest_work);
        }
        if margins.server_clock_jump.is_none() {
            assert_eq!(target.attack(Kind::ServerClock, Span::from_secs(60), &[Property::NoOverrun]), None, "{lock}");
        }
    }
}

#[test]
fn a_bare_majority_ends_with_its_first_record() {
    let mut target = Target::new("redlock", Span::from_secs(30), Span::from_secs(2));
    target.0.lock.timeout = Some(Span::from_secs(5));
    let distant = LinkSettings { latency: Span::from_secs(1), latency_max: Span::from_secs(1), ..Default::default() };
    target.0.network.links =
        (1..5).map(|node| (Machine::Client(HOLDER), Machine::Node(NodeId(node)), distant)).collect();
    // The near node's record begins at once, 1 s before the lease. The votes take 2 s, the work 2 s and the
    // release 1 s.
    assert_eq!(target.margins().unwrap().longest_pause, Span::from_secs(25));
}

#[test]
fn a_rival_whose_clock_is_ahead_shortens_only_a_lease_that_it_judges() {
    for lock in ["lease-row", "lease-row-app-clock"] {
        let mut target = Target::new(lock, Span::from_secs(30), Span::from_secs(2));
        target.0.add_client(client("B", Span::from_secs(2)).starting_at(Span::from_secs(20)));
        target.0.servers.clocks.push((Machine::Client(RIVAL), 5_000_000, 0));
        let expected = if lock == "lease-row" { 27_900 } else { 22_900 };
        assert_eq!(target.margins().unwrap().longest_pause, Span::from_millis(expected), "{lock}");
    }
}

#[test]
fn margins_say_whether_the_work_fits() {
    let margins = |lock, work| Target::new(lock, Span::from_secs(30), Span::from_secs(work)).margins();
    let summary = |lock, work| margins(lock, work).map(|margins| (margins.renewal, margins.ran_out));
    assert_eq!(summary("v4", 2), Some((RenewalMargin::Absent, false)));
    assert_eq!(summary("v4", 40), Some((RenewalMargin::Absent, true)));
    assert_eq!(summary("redisson", 2), Some((RenewalMargin::NotReached, false)));
    assert_eq!(summary("redisson", 40), Some((RenewalMargin::Kept, false)));
    assert_eq!([summary("none", 2), summary("advisory-lock", 2)], [None, None]);
    let overrun = margins("v4", 40).unwrap();
    assert_eq!((overrun.longest_pause, overrun.longest_work), (Span::ZERO, Span::from_secs(30)));
}
