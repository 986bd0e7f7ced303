//! Learns from a few short runs how a program stores and renews its lock, and whether it issues fencing tokens.
//!
//! Four fixed [`scenarios`] always run. If an acquire writes several entries, each [`experiment`] then undoes some of
//! those writes, to find out which of them are the lease.

use std::thread;

use locklab_core::application::Reaction;
use locklab_core::history::{ClientEvent, ClientStep, EventKind, History, LockEvent, Phase, Script};
use locklab_core::i18n::Text;
use locklab_core::lock_review::OptionalCalls;
use locklab_core::locks::{self, Acquisition, HolderRule, InferenceTrial, Probe, Undo, infer_holder_rule};
use locklab_core::scenario::{ClientSettings, FaultKind, FaultTime, KeyTemplate, Milestone, Scenario};
use locklab_core::simulator::Plan;
use locklab_core::time::{Span, Time};
use locklab_core::wire::ClientId;

use crate::adapter::{Watchdog, messages, name_scripts};
use crate::driver::LiveRun;
use crate::error::LiveError;

/// The TTL in all calibration runs. It is short because they run in real time.
const TTL: Span = Span::from_secs(2);
/// The time limit of each run.
const LIMIT_SECONDS: u64 = 4;
/// The time that the first client spends in the critical section.
const SHORT_WORK: Span = Span::from_millis(500);
/// Just under the TTL, so that any watchdog (a library's background renewal) has time to renew the lease.
const LONG_WORK: Span = Span::from_millis(1_900);
/// The holder's work in an [`experiment`]. It leaves a rival time for several attempts, and ends well before the lease.
const EXPERIMENT_WORK: Span = Span::from_millis(1_200);
/// The waiter starts during the holder's work.
const WAITER_START: Span = Span::from_millis(200);
const WAITER_WORK: Span = Span::from_millis(200);
/// The time from the holder's acquisition to its crash.
const CRASH_DELAY: Span = Span::from_millis(100);

/// The facts about a program's lock that are needed to check its runs.
#[derive(Clone, Debug)]
pub struct Calibration {
    /// The rule that derives the lock's holder from the keys in Redis, or the reason why none was found.
    rule: Result<HolderRule, Text>,
    /// The keys that decide who holds the lock, if the program also writes others.
    lease_keys: Vec<String>,
    pub issues_fencing_tokens: bool,
    pub watchdog: Watchdog,
    /// The calls that the adapter declares.
    pub calls: OptionalCalls,
    pub scripts: Vec<Script>,
}

impl Calibration {
    /// Returns an empty calibration, for use before one has been measured.
    pub fn none() -> Calibration {
        let (issues_fencing_tokens, watchdog, scripts) = Default::default();
        Calibration {
            rule: Ok(HolderRule::NoHolder),
            lease_keys: Vec::new(),
            issues_fencing_tokens,
            watchdog,
            calls: OptionalCalls::ALL,
            scripts,
        }
    }

    /// Runs the four calibration [`scenarios`] in parallel, with the key and servers of `scenario`.
    pub fn measure(
        scenario: &Scenario,
        run: impl Fn(&Scenario) -> Result<LiveRun, LiveError> + Sync,
    ) -> Result<Calibration, LiveError> {
        let runs = thread::scope(|scope| {
            let run = &run;
            let threads = scenarios(scenario).map(|scenario| scope.spawn(move || run(&scenario)));
            threads.map(|thread| thread.join().expect("a calibration run panicked"))
        });
        let [alone, handover, takeover, long_work] = runs;
        let alone = alone?;
        if let Some(call) = unanswered_call(&alone.history) {
            return Err(messages::with_log(messages::no_answer(call, LIMIT_SECONDS), &alone.transcript.log));
        }
        let issues_fencing_tokens =
            lock_events(&alone.history).any(|event| matches!(event, LockEvent::Acquired { token: Some(_), .. }));
        let (handover, takeover, long_work, mut scripts) = (handover?, takeover?, long_work?, Vec::new());
        for run in [&alone, &long_work, &handover, &takeover] {
            name_scripts(&mut scripts, &run.history, &run.transcript.scripts);
        }
        let (watchdog, calls) = (Watchdog::learn(&long_work.history), alone.transcript.calls);
        let trials =
            [alone, handover, takeover].map(|LiveRun { history, epoch, .. }| InferenceTrial { history, epoch });
        let [alone, ..] = &trials;
        // Determine which of the acquire's writes are the lease.
        let acquisition = match Acquisition::if_obvious(alone) {
            Some(obvious) => obvious,
            None => Acquisition::examine(alone, ClientId(0), &|undo, probe| {
                run(&experiment(scenario, undo, probe))
                    .map(|LiveRun { history, epoch, .. }| InferenceTrial { history, epoch })
            })?,
        };
        let rule = infer_holder_rule(&acquisition, &trials);
        let lease_keys = rule.as_ref().map(|rule| rule.lease_keys(&trials)).unwrap_or_default();
        Ok(Calibration {
            rule: rule.map(HolderRule::Entries),
            lease_keys,
            issues_fencing_tokens,
            watchdog,
            calls,
            scripts,
        })
    }

    /// Makes a plan track the program's holders, or marks them as unknown.
    pub fn apply(&self, plan: &mut Plan) {
        plan.header.has_watchdog = self.watchdog.is_active;
        plan.header.locks[0].lease_keys.clone_from(&self.lease_keys);
        match &self.rule {
            Ok(rule) => plan.holder_rules[0] = rule.clone(),
            Err(reason) => plan.header.locks[0].untracked = Some(reason.clone()),
        }
        if let HolderRule::Entries(rule) = &mut plan.holder_rules[0] {
            // `expiry_offset` is the time from a stored timestamp to the end of the lease. It is nonzero if the program
            // stores the start of its lease, and then equals the calibration's TTL. Replace that with this run's TTL.
            let stores_start = rule.layouts.iter_mut().filter(|layout| layout.expiry_offset != 0);
            stores_start.for_each(|layout| layout.expiry_offset = plan.params[0].ttl.0.cast_signed());
        }
    }
}

/// Returns whether an adapter accepts a second acquire although it never received the release of the first.
///
/// An adapter cannot do so if its library runs the critical section in a callback: any request then ends the callback,
/// which releases the lock. So the answer is `false` if the run shows a removed key or a release command.
pub fn can_skip_release(scenario: &Scenario, run: impl Fn(&Scenario) -> Result<LiveRun, LiveError>) -> bool {
    let [mut probe, ..] = scenarios(scenario);
    // The release is cancelled before it is sent.
    probe.clients[0].steps = vec![
        ClientStep::lock(0),
        ClientStep::Unlock { slot: 0, cancel: Some(Span::ZERO), on: locklab_core::history::UnlockOn::Always },
        ClientStep::lock(0),
    ];
    probe.clients[0].wait = Some(Span::ZERO);
    let shows_release = |kind: &EventKind| {
        matches!(kind, EventKind::Key { record: None, by: Some(_), .. } | EventKind::Sent { phase: Phase::Release, .. })
    };
    run(&probe).is_ok_and(|run| !run.history.events.iter().any(|event| shows_release(&event.kind)))
}

/// Returns four scenarios: a single client; a holder that releases while another client waits (handover); a holder that
/// crashes while another waits (takeover); and a single client that holds the lock long enough to renew it.
fn scenarios(original: &Scenario) -> [Scenario; 4] {
    let limit = Span::from_secs(LIMIT_SECONDS);
    let client = |name, work| ClientSettings { wait: Some(limit), ..ClientSettings::new(name, work) };
    let single_client = |work| {
        let mut scenario = Scenario::new("calibration", locks::find("token-lua").expect("the lock is built in"));
        scenario.lock.ttl = TTL;
        scenario.lock.keys = vec![KeyTemplate::literal(&original.expanded_keys()[0])];
        scenario.servers.topology.clone_from(&original.servers.topology);
        scenario.time_limit = Some(Time::START + limit);
        scenario.add_client(client("A", work));
        scenario
    };
    let mut handover = single_client(SHORT_WORK);
    let waiter = ClientSettings { on_acquire_failure: Reaction::Retry, ..client("B", WAITER_WORK) };
    handover.add_client(waiter.starting_at(WAITER_START));
    let mut takeover = handover.clone();
    let holder = ClientId(0);
    let at = FaultTime::milestone(holder, Milestone::Acquired).plus(CRASH_DELAY);
    takeover.add_fault(FaultKind::Crash { client: holder, restart: None }, at);
    [single_client(SHORT_WORK), handover, takeover, single_client(LONG_WORK)]
}

/// Returns a scenario in which an operator undoes some writes of the holder's acquire. `probe` selects what follows: a
/// rival tries to acquire the lock, or the holder releases it. The result shows what the undone writes are for.
fn experiment(original: &Scenario, undo: &[Undo], probe: Probe) -> Scenario {
    let [alone, mut handover, ..] = scenarios(original);
    handover.clients[0].steps = vec![ClientStep::lock(0), ClientStep::Work(EXPERIMENT_WORK), ClientStep::unlock(0)];
    let mut scenario = if probe == Probe::Rival { handover } else { alone };
    for Undo { node, command } in undo.iter().cloned() {
        let acquired = FaultTime::milestone(ClientId(0), Milestone::Acquired);
        scenario.add_fault(FaultKind::Operator { node, command: command.into() }, acquired);
    }
    scenario
}

/// Returns the call that had not returned at the end of a run with a single client.
fn unanswered_call(history: &History) -> Option<&'static str> {
    match lock_events(history).last()? {
        LockEvent::Acquiring => Some("acquire"),
        LockEvent::Releasing => Some("release"),
        _ => None,
    }
}

pub fn lock_events(history: &History) -> impl Iterator<Item = &LockEvent> {
    history.events.iter().filter_map(|event| match &event.kind {
        EventKind::Client { event: ClientEvent::Lock { event, .. }, .. } => Some(event),
        _ => None,
    })
}
