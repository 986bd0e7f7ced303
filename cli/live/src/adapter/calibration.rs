//! Learns from four short runs how a program stores and renews its lock, and whether it issues fencing tokens.

use std::thread;

use locklab_core::history::{ClientEvent, EventKind, LockEvent};
use locklab_core::i18n::Text;
use locklab_core::locks::{HolderRule, Trial, infer_holder_rule};
use locklab_core::scenario::Scenario;
use locklab_core::sim::Plan;
use locklab_core::time::{Span, Time};

use super::watchdog::Watchdog;
use crate::error::{AdapterProblem, LiveError};

const LIMIT_SECONDS: u64 = 4;
const LOCK: &str = "title = 'calibration'\n[lock]\nkind = 'token-lua'\nttl = '2s'\nwait = '4s'\n";
const HOLDER: &str = "[[client]]\nname = 'A'\nwork = '500ms'\n";
const LONG_HOLDER: &str = "[[client]]\nname = 'A'\nwork = '1900ms'\n";
const WAITER: &str = "[[client]]\nname = 'B'\nstarts = '200ms'\nwork = '200ms'\non_acquire_failure = 'retry'\n";
const CRASH: &str = "[[fault]]\ncrash = 'A'\nat = 'A.acquired + 100ms'\n";

/// What the checker must know about a program.
#[derive(Clone, Debug)]
pub struct Calibration {
    /// The holder rule, or the reason why there is none.
    rule: Result<HolderRule, Text>,
    pub issues_fencing_tokens: bool,
    pub watchdog: Watchdog,
}

impl Calibration {
    /// Returns an empty calibration, for use before one has been measured.
    pub fn none() -> Calibration {
        Calibration { rule: Ok(HolderRule::NoHolder), issues_fencing_tokens: false, watchdog: Watchdog::default() }
    }

    /// Runs a lone client, a handover, a takeover after a crash and long work, with the key and servers of `scenario`.
    pub fn measure(
        scenario: &Scenario,
        run: impl Fn(&Scenario) -> Result<(Trial, String), LiveError> + Sync,
    ) -> Result<Calibration, LiveError> {
        let trial = |parts: &[&str]| {
            let text = LOCK.to_owned() + &parts.concat();
            let mut trial = Scenario::parse("calibration", &text).expect("the calibration scenarios are valid");
            trial.lock.keys.clone_from(&scenario.lock.keys);
            trial.servers.topology.clone_from(&scenario.servers.topology);
            trial.time_limit = Some(Time::START + Span::from_secs(LIMIT_SECONDS));
            let (trial, log) = run(&trial)?;
            match unanswered_call(&trial).filter(|_| parts == [HOLDER]) {
                Some(call) => Err(LiveError::Adapter { problem: AdapterProblem::NoAnswer(call, LIMIT_SECONDS), log }),
                None => Ok(trial),
            }
        };
        let trials = thread::scope(|scope| {
            let runs: [&[&str]; 4] = [&[HOLDER], &[HOLDER, WAITER], &[HOLDER, WAITER, CRASH], &[LONG_HOLDER]];
            let threads = runs.map(|parts| scope.spawn(move || trial(parts)));
            threads
                .into_iter()
                .map(|thread| thread.join().expect("a calibration run panicked"))
                .collect::<Result<Vec<_>, _>>()
        })?;
        let issues_fencing_tokens =
            lock_events(&trials[0]).any(|event| matches!(event, LockEvent::Acquired { token: Some(_), .. }));
        let watchdog = Watchdog::learn(&trials[3].history);
        Ok(Calibration { rule: infer_holder_rule(&trials[..3]), issues_fencing_tokens, watchdog })
    }

    /// Makes a plan track the program's holders, or marks them as unknown.
    pub fn apply(&self, plan: &mut Plan) {
        match &self.rule {
            Ok(rule) => plan.holder_rules[0] = rule.clone(),
            Err(reason) => plan.header.locks[0].untracked = Some(reason.clone()),
        }
        if let HolderRule::Entries(rule) = &mut plan.holder_rules[0] {
            // If the program stores the start of its lease, the lease ends one TTL of this run later.
            let stores_start = rule.layouts.iter_mut().filter(|layout| layout.expiry_offset != 0);
            stores_start.for_each(|layout| layout.expiry_offset = plan.params[0].ttl.0.cast_signed());
        }
    }
}

/// Returns the call in which a lone client was stuck at the end of its run.
fn unanswered_call(trial: &Trial) -> Option<&'static str> {
    match lock_events(trial).last()? {
        LockEvent::Acquiring => Some("acquire"),
        LockEvent::Releasing => Some("release"),
        _ => None,
    }
}

fn lock_events(trial: &Trial) -> impl Iterator<Item = &LockEvent> {
    trial.history.events.iter().filter_map(|event| match &event.kind {
        EventKind::Client { event: ClientEvent::Lock { event, .. }, .. } => Some(event),
        _ => None,
    })
}
