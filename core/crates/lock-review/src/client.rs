//! The clients of a trial, and what each of them does.

use locklab_application::Reaction;
use locklab_history::time::Span;
use locklab_history::wire::{ClientId, LockId};
use locklab_history::{ClientStep, Mode, UnlockOn};
use locklab_scenario::ClientSettings;

use super::timing::{SHORT_WORK, WAIT, WAITER_START, WAITER_WORK};

/// Client A, which gets the lock first.
pub(super) const HOLDER: ClientId = ClientId(0);
/// Client B, which waits for A.
pub(super) const WAITER: ClientId = ClientId(1);

/// The index of the only lock in a client's list of locks.
pub(super) const LOCK_SLOT: u8 = 0;
/// An unlock that is cancelled before it sends anything.
const SKIPPED_UNLOCK: ClientStep =
    ClientStep::Unlock { slot: LOCK_SLOT, cancel: Some(Span::ZERO), on: UnlockOn::Always };

/// The workload of one client.
#[derive(Clone, Copy, Debug)]
pub(super) struct Client {
    /// The time from the start of the run until the client starts.
    pub starts: Span,
    /// The duration of the work in the critical section.
    pub work: Span,
    pub middle: Option<MiddleStep>,
    /// The work of a second cycle of lock, work and unlock, if there is one.
    pub second_work: Option<Span>,
    /// Whether the release of the first cycle never runs.
    pub skips_release: bool,
    /// Whether the client acquires and releases the lock again while it holds it, before its work.
    pub reenters: bool,
    /// Whether the client is a thread that shares one process and lock object with the other such clients.
    pub is_thread: bool,
    /// The time for which an acquire waits for the lock.
    pub wait: Span,
    /// The number of times that the client acquires the lock and works.
    pub runs: u32,
    /// Whether the client calls acquire again after a failure. Not every lock keeps trying for `wait` by itself.
    pub retries: bool,
    /// Exclusive, or shared for a reader. A reader works without using the resource.
    pub mode: Mode,
}

/// An extra step in the critical section, such as extending the lease. It comes between `work` and `work_after`.
#[derive(Clone, Copy, Debug)]
pub(super) struct MiddleStep {
    pub step: ClientStep,
    pub work_after: Span,
}

impl Client {
    /// Returns A's usual workload.
    pub fn holder(ttl: Span) -> Client {
        Client {
            starts: Span::ZERO,
            work: SHORT_WORK.of(ttl),
            middle: None,
            second_work: None,
            skips_release: false,
            reenters: false,
            is_thread: false,
            wait: WAIT.of(ttl),
            runs: 1,
            retries: false,
            mode: Mode::Exclusive,
        }
    }

    /// Returns B's usual workload.
    pub fn waiter(ttl: Span) -> Client {
        Client { starts: WAITER_START.of(ttl), work: WAITER_WORK.of(ttl), retries: true, ..Client::holder(ttl) }
    }

    /// Returns the workload as the client of a scenario. `wait` and `retries` apply only if `has_deadline`.
    pub fn settings(self, name: &str, has_deadline: bool) -> ClientSettings {
        let mut client = ClientSettings::new(name, self.work).starting_at(self.starts);
        client.runs = self.runs;
        client.locks = vec![(LockId(0), self.mode)];
        client.steps = self.steps();
        client.process = if self.is_thread { Some("app".into()) } else { None };
        if has_deadline {
            (client.wait, client.states_default_wait) = (Some(self.wait), true);
            client.on_acquire_failure = if self.retries { Reaction::Retry } else { Reaction::Stop };
        }
        client
    }

    /// Returns the steps of one run, in order.
    fn steps(self) -> Vec<ClientStep> {
        let uses_resource = self.mode != Mode::Shared;
        let mut steps = vec![ClientStep::lock(LOCK_SLOT)];
        if self.reenters {
            steps.extend([ClientStep::lock(LOCK_SLOT), ClientStep::unlock(LOCK_SLOT)]);
        }
        if uses_resource {
            steps.push(ClientStep::READ);
        }
        steps.push(ClientStep::Work(self.work));
        if let Some(MiddleStep { step, work_after }) = self.middle {
            steps.extend([step, ClientStep::Work(work_after)]);
        }
        if uses_resource {
            // Both cycles are one operation. With a write in each, a fault between them would leave it half done.
            steps.push(if self.second_work.is_some() { ClientStep::READ } else { ClientStep::WRITE });
        }
        steps.push(if self.skips_release { SKIPPED_UNLOCK } else { ClientStep::unlock(LOCK_SLOT) });
        if let Some(work) = self.second_work {
            steps.extend(ClientStep::read_modify_write(work));
        }
        steps
    }
}
