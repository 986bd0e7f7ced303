//! Gives a [`TestCase`] the start times and timeouts of the runs into which a design review injects its faults.
//!
//! A workload has a holder ([`FAULTY_CLIENT`]), which suffers the faults, and usually a rival ([`HEALTHY_CLIENT`]).
//!
//! A *stagger* is the time from the holder's start to the rival's. Each [`Variant`] of a run has its own: the rival
//! starts together with the holder, soon after it, or so late that it reads just before the holder's update.
//! Other start times are left to the model checker. A [`Baseline`] is the fault-free run of one variant.

use locklab_application::{Reaction, Redelivery};
use locklab_edits::role::ASSUMED_LATENCY;
use locklab_edits::{Design, effect_steps, has_lock_cycle, work_time};
use locklab_history::time::{Span, Time};
use locklab_history::wire::NodeId;
use locklab_history::{ClientStep, History, Machine};
use locklab_i18n::Text;
use locklab_locks::LockSpec;
use locklab_scenario::{ClientSettings, LinkSettings, ResourceSettings, Scenario, Topology};
use locklab_simulator::planner::Fraction;
use locklab_simulator::{Plan, REPLICA_TIMEOUT};
use locklab_sweep::{
    Baseline, FAULTY_CLIENT, FIRST_START, FailureMode, Goal, HEALTHY_CLIENT, LASTING, ROUND_TRIP, Rejection,
    RunOutcome, SweptWorkload, Timing, Variant, run_once,
};

use super::alone::{effects_alone, renewal_period};
use super::ending::DeliveryWindow;
use super::schedule::Ticks;
use super::test_case::{Hosts, Premise, Rival, TestCase, TestId, has_one_operation, with_room_for_another};

/// The time by which the rival's read precedes the holder's update or release.
const HEAD_START: Span = Span::from_millis(1);

/// The time between two attempts to acquire the lock, in TTLs.
const RETRY_DELAY: Fraction = Fraction::new(1, 15);

/// The time, in TTLs, within which a waiting client must make progress once the faults have ended.
const LIVENESS_TIMEOUT: Fraction = Fraction::times(2);

/// The longest request timeout that a scenario accepts.
const MAX_TIMEOUT: Span = Span::from_secs(3_600);

/// The additional latency from the holder to the nodes that the rival must reach first in [`split_vote`].
const DISTANT_NODE_LATENCY: Span = Span::from_millis(1);

/// The time, in TTLs, that a run allows for the longest fault and for the lease that it may leave behind.
const TIME_FOR_FAULTS: Fraction = Fraction::times(8);

/// The request timeout, in TTLs, assumed for clients that have none. The worst case is one that outlasts the lease.
const ASSUMED_TIMEOUT: Fraction = Fraction::times(2);

/// The lower limit of [`ASSUMED_TIMEOUT`], which keeps it well above normal latency.
const LEAST_ASSUMED_TIMEOUT: Span = Span::from_secs(1);

/// The time from the moment that a master counts as failed until its replica surely serves clients.
const PROMOTION: Span = Span::from_secs(5);

/// The time between a waiting client's polls in a search with a fault, as a part of the TTL or of its wait.
const SEARCH_RETRY: Fraction = Fraction::new(2, 3);
/// The latency, in TTLs, that a search leaves out. It tries every order of events anyway, in a quarter of the states.
const NEGLIGIBLE_LATENCY: Fraction = Fraction::new(1, 100);
/// The index of [`TestCase::third`], in the runs that have it.
const THIRD_CLIENT: usize = 2;

/// Less than the time after which a client repeats a keep-alive, which would save its lease.
const LAST_OF_LEASE: Span = Span::from_millis(200);

/// The most attempts that a waiting rival makes in one run.
const MAX_ATTEMPTS: u64 = 300;

/// A holder and its rival, with the design's servers, lock and resources.
#[derive(Clone, Debug)]
pub(super) struct Workload {
    pub id: TestId,
    pub premise: Option<Premise>,
    /// See [`TestCase::is_mirrored`].
    pub is_mirrored: bool,
    /// The scenario without faults. [`Workload::staged`] adds start times and timeouts.
    pub scenario: Scenario,
    pub third: Option<ClientSettings>,
    pub hosts: Hosts,
    /// The resources for a late release. That harms the next two clients, so the holder must not use up the supply.
    roomy_resources: Vec<ResourceSettings>,
    timing: Timing,
    /// Whether the rival tries again where the file's client would give up. It then stands for every later request, and
    /// [gives way](crate::fidelity) to one of those if its run fails.
    pub is_persistent: bool,
    /// The stagger from which the rival would be the job's next run: one period or, without a schedule, the minimum
    /// hold.
    pub next_run: Option<Span>,
    /// Whether the lock is kept to turn repeats away, so that a later rival would not be a test of the same run.
    pub has_minimum_hold: bool,
    /// When the rival starts, if both keep a schedule. Only the test of a late start departs from that.
    pub ticks: Option<Ticks>,
    /// Whether the holder, and then the rival, has a schedule in the file.
    pub is_on_schedule: [bool; 2],
    /// The limit on the faults that may leave work undone.
    pub window: Option<DeliveryWindow>,
    /// The time from the holder's start to its last update.
    holder_update: Span,
    /// The time from the rival's start to the read on which it bases its update, if the lock is free.
    rival_read: Span,
    /// Time added to a run for the scenario's own faults, whose durations do not depend on the TTL.
    extra_time: Span,
    /// How long an isolated master grants no lock, because the client waits for replicas that still seem connected.
    refusal_time: Span,
    /// See [`LockInfo::waiter_renewal`](locklab_history::LockInfo::waiter_renewal).
    waiter_renewal: Option<Span>,
    /// See [`SweptWorkload::compared_timers`].
    compared_timers: Option<Vec<Span>>,
}

/// How a workload is prepared for the faults of a failure mode, or for none.
#[derive(Clone, Copy, Debug)]
pub(super) enum Staging {
    /// For ordinary runs.
    Runs(Option<FailureMode>, Variant),
    /// For the model checker.
    Search(Option<FailureMode>),
}

impl Workload {
    /// Measures the clients of a test. Fault durations are scaled to `ttl`.
    pub fn new(design: &Design, case: TestCase, ttl: Span, window: Option<DeliveryWindow>) -> Result<Workload, Text> {
        let TestCase { id, premise, scenario, third, hosts, is_mirrored } = case;
        let holder = &scenario.clients[0];
        let holder_effects = effects_alone(design, &scenario, 0)?;
        let rival_effects = effects_alone(design, &scenario, scenario.clients.len() - 1)?;
        // The rival's read is the request before its first update, or the update itself if nothing precedes it.
        let first_update = rival_effects.iter().position(|(_, access)| access.is_effect());
        let rival_read = rival_effects.get(first_update.unwrap_or(0).saturating_sub(1));
        let holder_update = holder_effects.iter().rfind(|(_, access)| access.is_effect());

        let is_repeat = has_one_operation(&scenario);
        let job = scenario.job_of(holder).filter(|_| is_repeat);
        let periods =
            design.writers().map(|client| client.every).filter(|period| job.is_some() && *period > Span::ZERO);

        let has_rival = scenario.clients.len() > 1;
        let roles = [id.pairing.holder, id.pairing.rival_role()].map(|role| design.scenario.settings_of(role));
        let ticks = Ticks::of(roles, job.is_some(), &scenario, &design.scenario).filter(|_| has_rival);
        let hold = design.minimum_hold().filter(|_| is_repeat && has_rival && holder.wait.is_some());
        let mut workload = Workload {
            id,
            premise,
            is_mirrored,
            third,
            hosts,
            roomy_resources: with_room_for_another(design, &scenario),
            timing: Timing::new(ttl, work_time(holder)),
            is_persistent: false,
            next_run: periods.chain(hold.filter(|_| ticks.is_none() || job.is_none())).min(),
            has_minimum_hold: hold.is_some(),
            ticks,
            is_on_schedule: roles.map(|role| role.every > Span::ZERO),
            window,
            holder_update: holder_update.map_or(work_time(holder), |(time, _)| *time),
            // Without data, the rival is to arrive in the middle of the work.
            rival_read: rival_read.map_or(Span(work_time(holder).0 / 2), |(time, _)| *time),
            extra_time: Span::ZERO,
            refusal_time: design.lock.parameter(LockSpec::SYNC_TIMEOUT).map_or(Span::ZERO, |_| REPLICA_TIMEOUT),
            waiter_renewal: Plan::new(&scenario, &design.lock)
                .ok()
                .and_then(|plan| plan.header.locks.first()?.waiter_renewal),
            compared_timers: None,
            scenario,
        };
        if !has_rival || workload.ticks.is_some() {
            workload.keep_schedule_of_work(design, roles);
        }
        workload.is_persistent = workload.ticks.is_none() && !gives_up_to_avoid_deadlock(&workload.scenario);
        // Some operations happen only once because the rival gives up.
        if workload.is_persistent && is_repeat && workload.rival().is_some_and(|rival| rival.wait.is_some()) {
            let simplest = workload.staged(&design.lock, Staging::Runs(None, workload.soon()));
            workload.is_persistent =
                workload.run(&simplest, &design.lock).is_ok_and(|(run, _)| run.harms.is_empty() && !run.rejected);
        }
        Ok(workload)
    }

    pub fn prepare_comparison(&mut self, lock: &LockSpec) {
        let renewal = renewal_period(&self.scenario, lock).map(Span::rounded_down);
        self.compared_timers = Some(self.scenario.lock.timeout.into_iter().chain(renewal).collect());
    }

    /// Returns the workload with its time limit raised by `extra_time`.
    pub fn with_extra_time(&self, extra_time: Span) -> Workload {
        Workload { extra_time, ..self.clone() }
    }

    /// Returns whether a search must keep the start times.
    pub fn has_fixed_arrivals(&self) -> bool {
        self.has_minimum_hold || self.ticks.is_some()
    }

    pub fn rival(&self) -> Option<&ClientSettings> {
        self.scenario.clients.get(usize::from(HEALTHY_CLIENT.0))
    }

    /// Returns the stagger at which the rival reads just before `event`, a time since the holder's start.
    fn stagger_before(&self, event: Span) -> Span {
        event - self.rival_read - HEAD_START
    }

    /// Returns the stagger at which the rival reads just before the holder's update.
    fn late_stagger(&self) -> Span {
        self.stagger_before(self.holder_update)
    }

    /// Returns the variant in which the rival starts just after the holder.
    fn soon(&self) -> Variant {
        Variant::soon(self.timing.ttl, work_time(&self.scenario.clients[usize::from(FAULTY_CLIENT.0)]))
    }

    pub fn assumed_timeout(&self) -> Span {
        let call = self.scenario.clients.iter().map(ClientSettings::longest_call).max().unwrap_or_default();
        (ASSUMED_TIMEOUT.of(self.timing.ttl).max(LEAST_ASSUMED_TIMEOUT) + call).min(MAX_TIMEOUT)
    }

    /// Returns the time that the servers need to replace a failed master by themselves, or zero if they do not.
    fn failover_time(&self) -> Span {
        let replication = self.scenario.servers.topology.as_ref().map(Topology::replication);
        replication
            .filter(|replication| replication.is_automatic())
            .map_or(Span::ZERO, |it| it.down_after.max(self.refusal_time) + PROMOTION)
    }

    /// Returns the time limit of a run, which lets every client work twice, and leaves time for redeliveries.
    pub fn time_limit(&self) -> Span {
        let work_times = self.scenario.clients.iter().map(work_time);
        let one_round = work_times.fold(self.failover_time(), |total, work| total + work);
        let timeout = self.scenario.lock.timeout.unwrap_or(self.assumed_timeout());
        let redeliveries = self.scenario.clients.iter().filter_map(|client| {
            let Redelivery { after, deliveries, .. } = client.redelivery?;
            Some(Span((after + work_time(client) + timeout).0 * u64::from(deliveries - 1)))
        });
        let work = one_round + one_round + redeliveries.max().unwrap_or_default();
        FIRST_START + self.skew() + work + timeout + self.extra_time + TIME_FOR_FAULTS.of(self.timing.ttl)
    }

    /// Returns the variants of the runs without faults.
    pub fn fault_free_variants(&self) -> Vec<Variant> {
        let mut staggers = vec![self.soon().stagger];
        if let Some(ticks) = &self.ticks {
            staggers.clone_from(&ticks.staggers);
        } else if self.rival().is_some() {
            staggers.extend([self.late_stagger(), Span::ZERO]);
            staggers.extend(self.next_run.map(|next| next - HEAD_START).filter(|last| *last < self.timing.ttl));
        }
        staggers.into_iter().map(|stagger| Variant { stagger, ..self.soon() }).collect()
    }

    /// Returns the variants in which the rival is late for a scheduled run: it comes just before the holder's update,
    /// or after its lease.
    pub fn late_variants(&self) -> Vec<Variant> {
        let Some(Ticks { period, .. }) = self.ticks else { return Vec::new() };
        let after_lease = self.skew() + self.holder_update + self.timing.ttl + Span::from_secs(1);
        let staggers = [after_lease.min(period - self.skew() - HEAD_START), self.late_stagger()];
        Vec::from(staggers.map(|stagger| Variant { stagger, ..self.soon() }))
    }

    fn skew(&self) -> Span {
        self.ticks.as_ref().map_or(Span::ZERO, Ticks::skew)
    }

    /// Returns the length of a fault that holds the holder up until the rival's tick in `variant` has begun.
    pub fn until_tick(&self, variant: Variant) -> Option<Span> {
        let is_later = self.ticks.is_some() && variant.stagger > self.holder_update;
        is_later.then(|| variant.stagger + self.skew() + self.soon().stagger)
    }

    /// Lets each client start by its own clock.
    pub fn add_lags(&self, scenario: &mut Scenario) {
        let Some(ticks) = &self.ticks else { return };
        for (client, lag) in scenario.clients.iter_mut().zip(ticks.lags) {
            client.starts += if client.every > Span::ZERO { ticks.lead } else { lag };
        }
    }

    /// Runs and judges one of the workload's scenarios.
    pub fn run(&self, scenario: &Scenario, lock: &LockSpec) -> Result<(RunOutcome, History), Rejection> {
        let history = run_once(scenario, lock)?;
        let mut outcome = RunOutcome::new(&history, &locklab_checker::check(&history), self.goal());
        outcome.contended |= self.rival().is_none();
        Ok((outcome, history))
    }

    /// Returns the scenario without faults.
    pub fn staged(&self, lock: &LockSpec, staging: Staging) -> Scenario {
        match staging {
            Staging::Runs(mode, variant) => self.scenario_for(lock, mode, variant),
            Staging::Search(mode) => self.search_scenario(lock, mode),
        }
    }

    /// Assumes a timeout if the scenario has none. Otherwise a holder would wait forever for a lost reply while its
    /// watchdog renews the lease, and every lock with a watchdog would be reported as stuck.
    fn timeout_under(&self, mode: FailureMode) -> Option<Span> {
        use FailureMode::{DelayRelease, DelayRequest, DropReply, PartitionSilent};
        let can_hang = matches!(mode, DropReply | DelayRequest | DelayRelease | PartitionSilent);
        (can_hang && self.scenario.lock.timeout.is_none()).then(|| self.assumed_timeout())
    }

    fn search_scenario(&self, lock: &LockSpec, mode: Option<FailureMode>) -> Scenario {
        let mut scenario = self.scenario.clone();
        if let Some(timeout) = mode.and_then(|mode| self.timeout_under(mode)) {
            add_timeout(&mut scenario, lock, timeout);
        }
        if scenario.network.default.latency < NEGLIGIBLE_LATENCY.of(self.timing.ttl) {
            scenario.network.set_latency(Span::ZERO);
        }
        // A clock that jumps back can bring an old timestamp back, which takes two writes by others.
        if mode == Some(FailureMode::ClockClient)
            && scenario.resources.iter().any(|it| it.guard.is_some_and(|guard| guard.uses_clock()))
        {
            scenario.clients.extend(self.third.clone());
        }
        if let Some((ticks, rival)) = self.ticks.as_ref().zip(scenario.clients.get_mut(usize::from(HEALTHY_CLIENT.0))) {
            rival.starts += ticks.staggers[0];
        }
        self.add_lags(&mut scenario);
        let waits = scenario.clients.iter().filter_map(|client| client.wait).filter(|wait| *wait > Span::ZERO);
        let patience = waits.fold(self.timing.ttl, Span::min);
        let retry = match mode {
            // The search chooses when a client arrives, so further polls add only states.
            Some(_) => in_step_with_renewals(SEARCH_RETRY.of(patience), &scenario, lock),
            // A client must not give up only because it polls less often than the file says.
            None => RETRY_DELAY.of(patience),
        };
        self.limit_polling(&mut scenario, retry);
        (scenario.lock.jitter, scenario.lock.has_explicit_jitter) = (Span::ZERO, scenario.lock.jitter > Span::ZERO);
        scenario
    }

    /// Returns the shortest retry delay of the ordinary runs, which keeps a long one within the step limit.
    pub fn least_retry(&self) -> Span {
        let spread = Span::from_millis(self.time_limit().as_millis() / MAX_ATTEMPTS);
        RETRY_DELAY.of(self.timing.ttl).max(spread).min(MAX_TIMEOUT)
    }

    fn limit_polling(&self, scenario: &mut Scenario, least_retry: Span) {
        scenario.lengthen_retry(least_retry.min(MAX_TIMEOUT));
        scenario.lock.backoff = Span::ZERO;
        let longest_stall = self.failover_time() + scenario.lock.timeout.unwrap_or_default();
        let own = LIVENESS_TIMEOUT.of(self.timing.ttl) + longest_stall + scenario.lock.retry;
        // An outage that the file states, and that its own run survives, is no failure at another moment either.
        scenario.liveness_timeout = Some(own + self.extra_time);
    }

    /// Returns the fault-free scenario of a variant, prepared for the faults of `mode` if any are to be injected.
    fn scenario_for(
        &self,
        lock: &LockSpec,
        mode: Option<FailureMode>,
        Variant { stagger, timeout, is_queued }: Variant,
    ) -> Scenario {
        let mut scenario = self.scenario.clone();
        let first_start = mode.map_or(FIRST_START, |mode| self.first_start(mode));
        let start = Time::START + first_start;
        // In a failover run, the holder connects at the usual time and then idles, so its master may be replaced first.
        if first_start > FIRST_START {
            let holder = &mut scenario.clients[usize::from(FAULTY_CLIENT.0)];
            match holder.does_work(&scenario.resources) {
                // Its idle time would count as work.
                true => holder.starts = start,
                false => holder.steps.insert(0, ClientStep::Work(first_start - FIRST_START)),
            }
        }
        if let Some(rival) = scenario.clients.get_mut(usize::from(HEALTHY_CLIENT.0)) {
            rival.starts = start + stagger;
        }
        // Without latency or a fault, no rival could come between two steps that have no work between them.
        if mode.is_none() && scenario.network.default.latency == Span::ZERO {
            scenario.network.set_latency(ASSUMED_LATENCY);
        }
        // Two cases need a third client to do damage. It takes the lock after the holder's late release has deleted the
        // rival's key, or it wins a quorum after the holder and the rival have split the nodes between them.
        let is_quorum = matches!(scenario.topology_for(lock), Topology::Independent { nodes: 2.. });
        let starts_together = stagger == Span::ZERO && (is_quorum || mode.is_none());
        if starts_together || mode == Some(FailureMode::DelayRelease) {
            let starts = start + if self.ticks.is_some() { stagger } else { self.late_stagger() };
            scenario.clients.extend(self.third.clone().map(|third| ClientSettings { starts, ..third }));
            make_room_for_third(&mut scenario);
        }
        if is_queued {
            scenario.clients.extend(self.earlier_request(start));
            make_room_for_third(&mut scenario);
            scenario.lengthen_retry(self.last_attempt().min(MAX_TIMEOUT));
        }
        if is_queued || mode == Some(FailureMode::DelayRelease) {
            scenario.resources.clone_from(&self.roomy_resources);
        }
        self.add_lags(&mut scenario);
        if self.is_persistent {
            make_rivals_persistent(&mut scenario);
        }
        if let (Topology::Independent { nodes }, Span::ZERO) = (scenario.topology_for(lock), stagger) {
            split_vote(&mut scenario, nodes);
        }
        // The variant may be that of another design, which had no timeout of its own.
        if let Some(timeout) = timeout.filter(|_| scenario.lock.timeout.is_none()) {
            add_timeout(&mut scenario, lock, timeout);
        }
        self.limit_polling(&mut scenario, self.least_retry());
        // It is no failure of the lock that the holder cannot get it while it is cut off.
        if self.compared_timers.is_some() && matches!(mode, Some(FailureMode::Partition | FailureMode::PartitionSilent))
        {
            scenario.liveness_timeout = scenario.liveness_timeout.map(|it| it + LASTING.of(self.timing.ttl));
        }
        let until_tick = if self.ticks.is_some() { stagger } else { Span::ZERO };
        scenario.time_limit = Some(Time::START + until_tick + self.time_limit());
        scenario
    }

    /// Returns how long a holder can be cut off while it waits, and then still get a lease that ends during its work.
    pub fn last_attempt(&self) -> Span {
        self.timing.ttl - Span::from_millis(self.holder_update.min(LAST_OF_LEASE).as_millis() / 2)
    }

    /// Returns a request that has the lock when the holder comes at `start`, until just before the holder first renews
    /// the lease with which it waits.
    fn earlier_request(&self, start: Time) -> Option<ClientSettings> {
        let (third, longest) = (self.third.clone()?, self.waiter_renewal? - self.soon().stagger);
        let share = Fraction::new(longest.as_millis(), work_time(&third).max(longest).as_millis().max(1));
        let faster = |step: &ClientStep| step.retimed(|span| share.of(span));
        let starts = Time::START + (start.since(Time::START) - HEAD_START);
        Some(ClientSettings { starts, steps: third.steps.iter().map(faster).collect(), ..third })
    }
}

/// The file's waits and attempts are sized for its own clients, and are judged with those, in a `Crowd`. So a third
/// client that only a test has must not use them up.
fn make_room_for_third(scenario: &mut Scenario) {
    let Some(third) = scenario.clients.get(THIRD_CLIENT).map(work_time) else { return };
    for client in &mut scenario.clients {
        client.write_attempts.iter_mut().filter(|attempts| **attempts > 1).for_each(|attempts| *attempts += 1);
        client.wait.iter_mut().filter(|wait| **wait > Span::ZERO).for_each(|wait| *wait += third);
    }
}

/// Puts the holder further from a minority of the nodes, so that it wins a simultaneous start by a bare majority.
fn split_vote(scenario: &mut Scenario, nodes: u8) {
    scenario.servers.topology = Some(Topology::Independent { nodes });
    let latency = scenario.network.default.latency + DISTANT_NODE_LATENCY;
    let distant = LinkSettings { latency, latency_max: latency, ..scenario.network.default };
    let link = |node| (Machine::Client(FAULTY_CLIENT), Machine::Node(NodeId(node)), distant);
    scenario.network.links.extend((nodes / 2 + 1..nodes).map(link));
}

fn make_rivals_persistent(scenario: &mut Scenario) {
    for rival in scenario.clients.iter_mut().skip(usize::from(HEALTHY_CLIENT.0)) {
        if rival.on_acquire_failure == Reaction::Stop {
            rival.on_acquire_failure = Reaction::Retry;
        }
    }
}

/// A persistent rival keeps its outer locks while it tries again. A later request would not, so it could not deadlock.
fn gives_up_to_avoid_deadlock(scenario: &Scenario) -> bool {
    let mut persistent = scenario.clone();
    make_rivals_persistent(&mut persistent);
    scenario.clients[1..].iter().any(|rival| rival.wait.is_some()) && has_lock_cycle(&persistent)
}

impl SweptWorkload for Workload {
    fn timing(&self) -> Timing {
        self.timing
    }

    /// The rival's update must succeed too, unless the data may accept only one or the rival gives up.
    fn goal(&self) -> Goal {
        let Some(rival) = self.rival().filter(|rival| !effect_steps(rival).is_empty()) else { return Goal::Nothing };
        // A fault that stops the holder's process stops its other threads too.
        if rival.process.is_some() && rival.process == self.scenario.clients[0].process {
            return Goal::Nothing;
        }
        let mut resources = rival.cells().filter_map(|cell| self.scenario.cell(cell)).map(|(_, resource)| resource);
        let accepts_all = resources.all(|resource| {
            let may_give_up =
                !rival.on_write_rejected.is_retry() && resource.guard.is_some_and(|it| it.detects_conflicts());
            !resource.kind.stands_for_work()
                && !resource.kind.is_always_limited()
                && resource.bound_value().is_none()
                && !may_give_up
        });
        let persists =
            rival.on_acquire_failure.is_retry() || (self.is_persistent && rival.on_acquire_failure == Reaction::Stop);
        if accepts_all && persists && !has_one_operation(&self.scenario) { Goal::RivalUpdate } else { Goal::AnyUpdate }
    }

    /// In a failover run, the holder connects and then idles for as long as an automatic failover takes, so that it can
    /// end up on a replaced master (a split brain).
    fn first_start(&self, failure_mode: FailureMode) -> Span {
        if failure_mode == FailureMode::Failover { FIRST_START + self.failover_time() } else { FIRST_START }
    }

    fn variants(&self, lock: &LockSpec, failure_mode: FailureMode) -> Vec<Variant> {
        let soon = self.soon();
        let timeout = self.timeout_under(failure_mode);
        // Clients that start together (a zero stagger) can split the nodes of a quorum lock between them. The holder
        // then has a bare majority, which a fault on a single server can take away.
        let is_quorum = matches!(self.scenario.topology_for(lock), Topology::Independent { nodes: 2.. });
        // At a common tick, the holder is just ahead.
        let at_ticks = self.ticks.iter().flat_map(|it| &it.staggers).map(|it| ROUND_TRIP.min(soon.stagger).max(*it));
        let mut staggers = match self.id.pairing.rival {
            _ if self.ticks.is_some() => at_ticks.collect(),
            Rival::Nobody | Rival::Faster => vec![soon.stagger],
            _ if failure_mode == FailureMode::DelayRelease => vec![soon.stagger],
            _ if is_quorum && failure_mode.changes_server() => vec![soon.stagger, self.late_stagger(), Span::ZERO],
            _ => vec![soon.stagger, self.late_stagger()],
        };
        staggers.dedup();
        // A lease that begins with the wait has less time left if the holder has had to wait.
        let is_partition = matches!(failure_mode, FailureMode::Partition | FailureMode::PartitionSilent);
        let can_queue = self.waiter_renewal.is_some() && self.third.is_some() && self.ticks.is_none();
        let queued = (is_partition && can_queue).then_some(Variant { is_queued: true, timeout, ..soon });
        staggers.into_iter().map(|stagger| Variant { stagger, timeout, ..soon }).chain(queued).collect()
    }

    fn scenario(&self, lock: &LockSpec, failure_mode: FailureMode, variant: Variant) -> Scenario {
        self.scenario_for(lock, Some(failure_mode), variant)
    }

    fn compared_timers(&self) -> Option<&[Span]> {
        self.compared_timers.as_deref()
    }
}

/// A workload, and the fault-free run of one of its variants.
pub(super) struct WorkloadRun<'a> {
    pub workload: &'a Workload,
    pub baseline: Baseline<'a>,
}

impl WorkloadRun<'_> {
    /// If the fault in `run` delayed the holder's update, returns the scenario with a rival that starts late enough to
    /// read just before that update. For `DelayRelease`, the holder's release takes the place of its update.
    pub(super) fn with_later_rival(&self, run: &RunOutcome) -> Option<Scenario> {
        let WorkloadRun { workload, baseline } = self;
        workload.rival().filter(|_| workload.id.pairing.rival != Rival::Faster && workload.ticks.is_none())?;
        let is_release = baseline.setup.failure_mode == FailureMode::DelayRelease;
        let moment = if is_release { run.last_release? } else { run.last_update? };
        let start = Time::START + workload.first_start(baseline.setup.failure_mode);
        let stagger = workload.stagger_before(moment.since(start));
        let is_first_variant = baseline.variant == baseline.setup.variants()[0];
        // Skip the extra run if it would show nothing new: the first variant stands for all of them, the data is
        // already corrupted, or the variant with `late_stagger` starts the rival at least this late.
        if !is_first_variant || run.is_corrupted() || stagger <= workload.late_stagger() {
            return None;
        }
        let mut scenario = baseline.scenario.clone();
        scenario.clients[usize::from(HEALTHY_CLIENT.0)].starts = start + stagger;
        if is_release {
            scenario.clients[THIRD_CLIENT].starts = moment + HEAD_START;
        }
        Some(scenario)
    }
}

/// Gives the clients a request timeout. An explicit timeout turns off the Redis client's default read timeout, so this
/// makes the read timeout explicit too.
fn add_timeout(scenario: &mut Scenario, lock: &LockSpec, timeout: Span) {
    let read_timeout = scenario.lock.connection_policy(lock).read_timeout;
    scenario.lock.timeout = Some(timeout);
    scenario.lock.connection.has_explicit_timeout = true;
    if read_timeout.is_some() {
        scenario.lock.connection.read_timeout = Some(read_timeout);
    }
}

/// Rounds the time between polls to a whole number of renewals, so that an endless wait comes back to an earlier state.
/// Polls every 6.666 s beside renewals every 3.333333 s would drift apart for hours.
fn in_step_with_renewals(retry: Span, scenario: &Scenario, lock: &LockSpec) -> Span {
    match renewal_period(scenario, lock) {
        Some(Span(period)) if period <= retry.0 => Span((retry.0 + period / 2) / period * period),
        _ => retry,
    }
}
