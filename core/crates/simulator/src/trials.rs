//! Short trial runs of a lock definition. Its holder rule, which tells from a server's data who holds the lock, is
//! inferred from them and then checked against them.
//!
//! They use the scenario's lock and topology, with their own clients, correct clocks and an instant network. A lock has
//! one *permit* for each client that may hold it at once. In most trials, some holders take all the permits and one
//! more client, the *contender*, tries to get in.

use std::collections::BTreeSet;
use std::sync::Arc;

use locklab_history::choices::Choices;
use locklab_history::time::{EPOCH, Span, Time};
use locklab_history::wire::{ClientId, Command, LockId};
use locklab_history::{ClientEvent, ClientStep, Event, EventKind, History, Mode};
use locklab_i18n::{Text, tr};
use locklab_locks::{Acquisition, InferenceTrial, LockSpec, Probe, TokenFormat, Undo};
use locklab_scenario::{ClientSettings, Fault, FaultKind, FaultTime, KeyTemplate, Memory, Scenario};

use super::{Model, Plan, Recorder, StepStatus, World};

/// The time between the starts of two holders, 5 µs. It is so short that all holders start, and a contender retries,
/// within one millisecond of the server's clock.
const GAP: Span = Span(5);

/// A lock that admits this many clients more than it declares is taken to exclude nobody.
const MAX_UNDECLARED_PERMITS: usize = 16;

const MAX_STEPS: u32 = 20_000;

/// The time between a warm-up use of the lock and an experiment, long enough that their timestamps differ.
const AFTER_FIRST_USE: Span = Span::from_secs(1);

/// What the trials have shown for holders in one mode, exclusive or shared.
#[derive(Default)]
pub(super) struct Evidence {
    /// The changes that an acquire makes to the server's data, and what each is for.
    pub acquisition: Acquisition,
    pub trials: Vec<InferenceTrial>,
}

/// What the trials of a lock take from a scenario.
#[derive(PartialEq)]
pub(super) struct InferenceSettings {
    /// The common settings, without clients.
    base: Scenario,
    /// The scenario's operator commands, all at the start.
    commands: Vec<Fault>,
    permits: usize,
    /// Whether the scenario's owner tokens name a process, and so do not identify a client. The trials then change the
    /// client names in their histories, so that the inferred rule cannot rely on finding a name in a token.
    hides_names: bool,
}

impl InferenceSettings {
    pub fn new(scenario: &Scenario, plan: &Plan, lock: usize) -> InferenceSettings {
        let mut base = Scenario::new("trial", &plan.lock);
        (base.servers, base.lock) = (scenario.servers.clone(), scenario.lock.clone());
        (base.servers.clocks, base.servers.memory) = (Vec::new(), Memory::Available);
        base.lock.keys = vec![KeyTemplate::literal(&plan.params[lock].key)];
        (base.lock.retry, base.lock.backoff, base.lock.jitter) = (Span(1), Span::ZERO, Span::ZERO);
        let has_threads = scenario.clients.iter().any(|client| client.process.is_some());
        let commands = plan.faults.iter().filter(|fault| matches!(fault.kind, FaultKind::Operator { .. }));
        InferenceSettings {
            base,
            commands: commands.map(|fault| fault_at(Span::ZERO, fault.kind.clone())).collect(),
            permits: plan.header.locks[lock].permits.unwrap_or(1) as usize,
            hides_names: has_threads && scenario.lock.token == TokenFormat::PerClient,
        }
    }
}

/// Runs the trials of one lock.
pub(super) struct InferenceTrials<'a> {
    lock: &'a LockSpec,
    settings: &'a InferenceSettings,
    /// The commands that each trial begins with.
    setup: &'a [Fault],
    /// The time that an uncontended acquire takes. It is zero unless a command blocks, like `WAIT`.
    latency: Span,
}

impl<'a> InferenceTrials<'a> {
    pub fn new(lock: &'a LockSpec, settings: &'a InferenceSettings) -> InferenceTrials<'a> {
        InferenceTrials { lock, settings, setup: &[], latency: Span::ZERO }
    }

    /// Runs all trials with holders in `mode`, or says why the lock cannot run at all.
    pub fn run_all(&mut self, mode: Mode) -> Result<Evidence, Text> {
        let alone = self.run_alone(mode)?;
        let Some(latency) = waiting_times(&alone).pop() else {
            // Even a lone client never gets the lock, so the other trials would show nothing.
            return Ok(Evidence { acquisition: self.examine_acquire(mode, 1, &alone)?, trials: vec![alone] });
        };
        self.latency = latency;
        let (crowd, capacity) = self.run_crowd(mode)?;
        // One reader is enough to keep a writer out.
        let holders_to_exclude = if mode == Mode::Exclusive { capacity.unwrap_or(1).max(1) } else { 1 };
        let acquisition = self.examine_acquire(mode, holders_to_exclude, &alone)?;
        let mut trials = vec![alone, crowd, self.run_nested(mode)?];
        let Some(holders) = capacity else { return Ok(Evidence { acquisition, trials }) };
        trials.push(self.run_handover(mode, holders)?);
        // Ignore a failure here: an unsupported renewal command does not affect a scenario that never renews.
        trials.extend(self.run_long_work(mode, holders));
        let abandoned = self.run_abandoned(mode, holders, &[], self.max_lease_millis())?;
        trials.push(self.find_earliest_takeover(mode, holders, &abandoned)?);
        trials.push(abandoned);
        Ok(Evidence { acquisition, trials })
    }

    /// Finds out which of the changes made by the last holder's acquire are its lease. Each experiment undoes some of
    /// them, and is compared with a control run that undoes none.
    fn examine_acquire(&self, mode: Mode, holders: usize, alone: &InferenceTrial) -> Result<Acquisition, Text> {
        if let Some(obvious) = Acquisition::if_obvious(alone) {
            return Ok(obvious);
        }
        // The first use of a lock may set it up, for example by filling a pool of permits. Another client therefore
        // goes first, unless its release does not make room.
        let mut scenario = self.with_holders(mode, holders, self.latency + gaps(holders + 2));
        let mut warmed_up = scenario.clone();
        warmed_up.clients.iter_mut().for_each(|client| client.starts = client.starts + self.latency + AFTER_FIRST_USE);
        warmed_up.clients.push(self.client(holders, mode, Span::ZERO, GAP));
        let mut control = self.run(warmed_up.clone())?;
        let all_got_in = self.count_admitted(&control) > holders;
        if all_got_in {
            scenario = warmed_up;
        } else {
            control = self.run(scenario.clone())?;
        }
        // By this time even the last holder is in the critical section.
        let all_inside = scenario.clients[holders - 1].starts.since(Time::START) + self.latency + GAP;
        Acquisition::examine(&control, ClientId(holders as u16 - 1), &|undo, probe| {
            let mut scenario = scenario.clone();
            for Undo { node, command } in undo.iter().cloned() {
                scenario.faults.push(fault_at(all_inside, FaultKind::Operator { node, command: Arc::new(command) }));
            }
            if probe == Probe::Rival {
                scenario.clients.push(self.client(holders + 1, Mode::Exclusive, all_inside, GAP));
            }
            self.run(scenario)
        })
    }

    /// Runs a single client. If it does not get the lock, the scenario's operator commands may be needed as setup
    /// (`SCRIPT LOAD`), so this trial is repeated with those commands, and all later trials keep them.
    fn run_alone(&mut self, mode: Mode) -> Result<InferenceTrial, Text> {
        let trial = self.run(self.with_holders(mode, 1, GAP))?;
        if !waiting_times(&trial).is_empty() {
            return Ok(trial);
        }
        self.setup = &self.settings.commands;
        self.run(self.with_holders(mode, 1, GAP))
    }

    /// Runs more clients than there are permits. Also returns the capacity: the number of holders that keeps the
    /// contender out, or `None` if every client got in.
    fn run_crowd(&self, mode: Mode) -> Result<(InferenceTrial, Option<usize>), Text> {
        let run = |holders: usize| {
            let trial =
                self.run(self.with_contender(mode, holders, gaps(holders + 2), self.latency + gaps(holders)))?;
            let admitted = self.count_admitted(&trial);
            let capacity = (admitted <= holders).then_some(admitted);
            Ok::<_, Text>((trial, capacity))
        };
        let (trial, capacity) = run(if mode == Mode::Shared { 2 } else { self.settings.permits })?;
        if capacity.is_none() && mode == Mode::Exclusive {
            // The lock may have more permits than it declares, so try again with more holders.
            return run(self.settings.permits + MAX_UNDECLARED_PERMITS);
        }
        Ok((trial, capacity))
    }

    /// A holder acquires again.
    fn run_nested(&self, mode: Mode) -> Result<InferenceTrial, Text> {
        let mut scenario = self.with_holders(mode, 1, GAP);
        scenario.clients[0].steps.splice(1..1, [ClientStep::lock(0), ClientStep::unlock(0)]);
        self.run(scenario)
    }

    /// The contender waits until the holders release.
    fn run_handover(&self, mode: Mode, holders: usize) -> Result<InferenceTrial, Text> {
        let ttl = self.settings.base.lock.ttl;
        // The holders work for 4 ticks. The contender arrives after 1, and retries every 2.
        let tick = Span(ttl.0 / 16).max(gaps(holders + 1));
        let mut scenario = self.with_contender(mode, holders, Span(tick.0 * 4), tick);
        scenario.lock.retry = (tick + tick).min(Span::from_secs(3_600));
        scenario.clients[holders].wait = Some(ttl + ttl);
        self.run(scenario)
    }

    /// The holders work for 2 TTLs. The contender arrives after 1.75, when the leases have expired or been renewed.
    fn run_long_work(&self, mode: Mode, holders: usize) -> Result<InferenceTrial, Text> {
        let ttl = self.settings.base.lock.ttl.0;
        self.run(self.with_contender(mode, holders, Span(ttl * 2), Span(ttl / 4 * 7)))
    }

    /// The holders crash, after `commands` have run, and the contender arrives `millis` after the start.
    fn run_abandoned(
        &self,
        mode: Mode,
        holders: usize,
        commands: &[FaultKind],
        millis: u64,
    ) -> Result<InferenceTrial, Text> {
        let arrival = Span::from_millis(millis) + gaps(holders);
        let mut scenario = self.with_contender(mode, holders, gaps(holders + 1), arrival);
        let crashes = (0..holders).map(|id| FaultKind::Crash { client: ClientId(id as u16), restart: None });
        scenario
            .faults
            .extend(commands.iter().cloned().chain(crashes).map(|kind| fault_at(self.latency + gaps(holders), kind)));
        self.run(scenario)
    }

    /// Keeps the keys from expiring, and finds the first millisecond at which the contender gets in all the same. This
    /// reveals an expiry time that the lock stores in a value or a sorted-set score, even if the key has a TTL too.
    fn find_earliest_takeover(
        &self,
        mode: Mode,
        holders: usize,
        abandoned: &InferenceTrial,
    ) -> Result<InferenceTrial, Text> {
        let expiring = abandoned.history.events.iter().filter_map(|event| match &event.kind {
            EventKind::Key { node, key, record: Some(record), by: Some(_), .. } => {
                record.expires_at.map(|_| (*node, key))
            }
            _ => None,
        });
        let lifetime = (self.max_lease_millis() * 2).to_string();
        let commands: Vec<FaultKind> = BTreeSet::from_iter(expiring)
            .into_iter()
            .map(|(node, key)| FaultKind::Operator {
                node,
                command: Arc::new(Command::new(["PEXPIRE", &**key, &*lifetime])),
            })
            .collect();
        let (mut refused_at, mut admitted_at) = (self.latency.as_millis(), self.max_lease_millis());
        let mut earliest = self.run_abandoned(mode, holders, &commands, admitted_at)?;
        let ttl = self.settings.base.lock.ttl.as_millis();
        // A binary search that first tries the times around the TTL.
        while self.count_admitted(&earliest) > holders && admitted_at - refused_at > 1 {
            let likely =
                [ttl, ttl + 1, ttl - 1].into_iter().find(|millis| (refused_at + 1..admitted_at).contains(millis));
            let millis = likely.unwrap_or(u64::midpoint(refused_at, admitted_at));
            match self.run_abandoned(mode, holders, &commands, millis)? {
                trial if self.count_admitted(&trial) > holders => (admitted_at, earliest) = (millis, trial),
                _ => refused_at = millis,
            }
        }
        Ok(earliest)
    }

    /// Returns the milliseconds after which any lease has ended, even one with a hard-coded length or a wrong unit.
    fn max_lease_millis(&self) -> u64 {
        // Twice the TTL, times 1,000 in case the lock passes milliseconds where seconds are expected, plus one day.
        self.settings.base.lock.ttl.as_millis() * 2_000 + 86_400_000
    }

    /// Returns the number of clients that entered the critical section without waiting for another.
    fn count_admitted(&self, trial: &InferenceTrial) -> usize {
        waiting_times(trial).into_iter().filter(|wait| *wait < self.latency + GAP).count()
    }

    fn with_contender(&self, mode: Mode, holders: usize, work: Span, arrival: Span) -> Scenario {
        let mut scenario = self.with_holders(mode, holders, work);
        scenario.clients.push(self.client(holders, Mode::Exclusive, arrival, GAP));
        scenario
    }

    fn with_holders(&self, mode: Mode, holders: usize, work: Span) -> Scenario {
        Scenario {
            clients: (0..holders).map(|id| self.client(id, mode, gaps(id), work)).collect(),
            faults: self.setup.to_vec(),
            ..self.settings.base.clone()
        }
    }

    fn client(&self, id: usize, mode: Mode, delay: Span, work: Span) -> ClientSettings {
        let client =
            ClientSettings::default().with_steps([ClientStep::lock(0), ClientStep::Work(work), ClientStep::unlock(0)]);
        // Numbered names would look alike, so a pattern could match them all without recognizing them as names.
        let [first, second] = [id / 26, id % 26].map(|letter| char::from(b'a' + letter as u8));
        // One retry lets a client clear an expired lease and then take the lock.
        let (name, wait) = (format!("Trial{first}{second}").into(), Some(Span(1)));
        ClientSettings { name, starts: Time::START + delay, locks: vec![(LockId(0), mode)], wait, ..client }
    }

    fn run(&self, scenario: Scenario) -> Result<InferenceTrial, Text> {
        let failed = |reason: Text| {
            tr!(
                "Locklab cannot tell who holds this lock, because a simulated trial run failed ({reason}). For a live run, declare `lease = ...` in the `holder:` section of the lock definition.",
                reason
            )
        };
        let mut plan = Plan::without_holder_rules(&scenario, self.lock).map_err(|error| failed(error.reason))?;
        plan.nodes.iter_mut().for_each(|node| node.lag = Span::ZERO);
        plan.time_limit = scenario.clients.iter().map(|client| client.starts + Span(scenario.lock.ttl.0 * 3)).max();
        if self.settings.hides_names {
            plan.header.clients.iter_mut().for_each(|client| client.name.insert_str(0, "hidden "));
        }
        let plan = Arc::new(plan);
        let Ok(mut world) =
            World::new(plan.clone(), Model::new(plan.clone()), Recorder::default(), Choices::defaults());
        for _ in 0..MAX_STEPS {
            let Ok(progress) = world.step();
            world.check_supported().map_err(|error| failed(error.reason))?;
            if progress != StepStatus::Running {
                break;
            }
        }
        Ok(InferenceTrial {
            history: History { header: plan.header.clone(), events: world.into_sink().events },
            epoch: EPOCH,
        })
    }
}

/// Returns how long each client that entered the critical section had waited.
fn waiting_times(trial: &InferenceTrial) -> Vec<Span> {
    let mut started = vec![Time::START; trial.history.header.clients.len()];
    let mut waits = Vec::new();
    for Event { at, kind } in &trial.history.events {
        let EventKind::Client { client, event } = kind else { continue };
        let started = &mut started[usize::from(client.0)];
        match event {
            ClientEvent::Started { .. } => *started = *at,
            ClientEvent::Entered { .. } => waits.push(at.since(*started)),
            _ => {}
        }
    }
    waits
}

fn gaps(count: usize) -> Span {
    Span(GAP.0 * count as u64)
}

fn fault_at(at: Span, kind: FaultKind) -> Fault {
    Fault { kind, at: FaultTime::at(at) }
}
