//! The calls of the lock that are in progress, as the table goes through a run.

use std::collections::BTreeMap;

use locklab_history::time::Time;
use locklab_history::wire::{ClientId, LockId};
use locklab_history::{Header, Phase};
use locklab_i18n::Text;

use super::RowDetail;
use crate::requests::Requests;

/// The calls that are in progress.
pub(super) struct LockCalls {
    /// The requests of each round, by the one that is decided first.
    pub rounds: BTreeMap<usize, Vec<usize>>,
    /// Each client's own call, and its renewals, which go on beside its steps.
    pub calls: BTreeMap<(ClientId, Thread), Call>,
    /// How often each row has been repeated, by its index.
    pub repeats: BTreeMap<usize, Repeats>,
    /// Whether a client has crashed or hung while it held a lock.
    pub has_dead_holder: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Thread {
    Worker,
    Watchdog,
}

#[derive(Default)]
pub(super) struct Call {
    pub lock: Option<LockId>,
    pub last: Option<LastRound>,
    /// What makes two rounds alike, and the row of the first.
    pub seen: Vec<(Vec<Text>, usize)>,
    /// Whether an auxiliary round has been left for the next row.
    pub has_prefix: bool,
    /// Whether the lock has been granted or released.
    pub has_result: bool,
    pub is_confirming: bool,
    /// The line of the lock definition that sent the last command, if that did not fail.
    pub line: Option<u16>,
}

#[derive(Clone, Copy)]
pub(super) struct LastRound {
    pub row: usize,
    pub event: usize,
    pub outcome: LockOutcome,
    pub is_repeat: bool,
    pub is_blocked: bool,
}

pub(super) struct Repeats {
    pub count: u32,
    pub until: Time,
    pub outcome: LockOutcome,
    pub phase: Phase,
}

impl LockCalls {
    pub fn new(requests: &Requests, header: &Header, detail: RowDetail) -> LockCalls {
        let mut rounds = BTreeMap::new();
        let mut is_taken = vec![false; requests.all.len()];
        for index in 0..requests.all.len() {
            if is_taken[index] {
                continue;
            }
            let is_grouped = header.uses_quorum() && detail != RowDetail::Whole;
            let copies = if is_grouped { requests.round(index) } else { vec![index] };
            copies.iter().for_each(|copy| is_taken[*copy] = true);
            let is_late =
                |copy: &usize| requests.all[*copy].executed.is_some() && requests.is_slow(&requests.all[*copy]);
            let (late, prompt): (Vec<usize>, Vec<usize>) = copies.into_iter().partition(is_late);
            rounds.extend(late.into_iter().map(|copy| (copy, vec![copy])));
            let order = |copy: &usize| (requests.all[*copy].executed.is_none(), requests.all[*copy].decided());
            rounds.extend(prompt.iter().copied().min_by_key(order).map(|first| (first, prompt)));
        }
        LockCalls { rounds, calls: BTreeMap::new(), repeats: BTreeMap::new(), has_dead_holder: false }
    }

    /// Returns the lock that a client is acquiring or releasing, or last did.
    pub fn lock(&self, client: ClientId) -> Option<LockId> {
        self.calls.get(&(client, Thread::Worker))?.lock
    }

    pub fn has_result(&self, client: ClientId) -> bool {
        self.calls.get(&(client, Thread::Worker)).is_some_and(|call| call.has_result)
    }

    /// Returns whether the last round of a client has waited for replicas to confirm its lease.
    pub fn is_confirming(&self, client: ClientId) -> bool {
        self.calls.get(&(client, Thread::Worker)).is_some_and(|call| call.is_confirming)
    }

    /// Returns the line of the definition at which a client is, if it is inside a call.
    pub fn line(&self, client: ClientId) -> Option<u16> {
        self.calls.get(&(client, Thread::Worker))?.line
    }

    /// Makes the next rounds of a client new rows, whatever they repeat.
    pub fn interrupt(&mut self, client: ClientId) {
        for thread in [Thread::Worker, Thread::Watchdog] {
            let call = self.call(client, thread);
            (call.seen, call.last) = (Vec::new(), None);
        }
    }

    pub fn begin(&mut self, client: ClientId, lock: LockId) {
        self.interrupt(client);
        *self.call(client, Thread::Worker) = Call { lock: Some(lock), ..Call::default() };
    }

    pub fn call(&mut self, client: ClientId, thread: Thread) -> &mut Call {
        self.calls.entry((client, thread)).or_default()
    }
}

/// The result of a *round*: one command, or its copies to the nodes of a quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LockOutcome {
    Granted,
    /// The attempt has ended without the lock, or waits for it.
    Refused,
    /// The command got an error or no reply, or has met no lease of its own.
    Failed,
    Renewed,
    Released,
    /// It did something else that is worth a row, such as `WAIT`.
    Other,
    /// It only prepares or completes another command, as `SUBSCRIBE` does.
    Auxiliary,
}

impl LockOutcome {
    /// Returns whether the client has not got what it asked for.
    pub fn is_denial(self) -> bool {
        matches!(self, LockOutcome::Refused | LockOutcome::Failed)
    }
}
