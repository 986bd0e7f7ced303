//! An idiomatic stateright model of `token-lua`, without Redis, Lua or a history.
//!
//! Two clients share a lease whose release checks the owner token. Time advances in whole seconds. Messages take no
//! time but arrive in any order, and either client can pause or crash at any step.

use stateright::{Checker, Model, Property};

const TTL: u8 = 10;
const RETRY: u8 = 1;
/// Each client's work time and start time, in seconds.
const WORK: [u8; 2] = [3, 2];
const STARTS: [u8; 2] = [0, 1];

/// The lock and its two clients.
pub struct TokenLua {
    /// The maximum numbers of pauses and crashes.
    pub faults: (u8, u8),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State {
    /// The holder's index and the remaining TTL in seconds.
    lease: Option<(u8, u8)>,
    clients: [Client; 2],
    pauses: u8,
    crashes: u8,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Client {
    phase: Phase,
    is_paused: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Phase {
    /// Seconds until the next acquire attempt.
    Waiting(u8),
    /// `SET NX PX` is in flight.
    Acquiring,
    /// The reply to `SET NX PX` is in flight.
    AcquireReply {
        granted: bool,
    },
    /// Seconds of work remaining.
    Working(u8),
    /// The release request is in flight.
    Releasing,
    /// The reply to the release is in flight.
    Released,
    Done,
    Crashed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Delivers a client's pending message or fires its timer.
    Step(usize),
    Pause(usize),
    Resume(usize),
    Crash(usize),
    Tick,
}

impl TokenLua {
    /// Searches exhaustively on one thread. Returns the number of distinct states and whether the property holds.
    pub fn search(self) -> (u64, bool) {
        let checker = self.checker().threads(1).spawn_bfs().join();
        (checker.unique_state_count() as u64, checker.discoveries().is_empty())
    }
}

impl Model for TokenLua {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let clients = STARTS.map(|starts| Client { phase: Phase::Waiting(starts), is_paused: false });
        vec![State { lease: None, clients, pauses: self.faults.0, crashes: self.faults.1 }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let mut is_due = false;
        for (index, client) in state.clients.iter().enumerate() {
            if matches!(client.phase, Phase::Done | Phase::Crashed) {
                continue;
            }
            // A request reaches the server even if its sender is paused.
            let at_server = matches!(client.phase, Phase::Acquiring | Phase::Releasing);
            let is_ready = !matches!(client.phase, Phase::Waiting(1..) | Phase::Working(1..));
            if is_ready && (at_server || !client.is_paused) {
                actions.push(Action::Step(index));
                is_due = true;
            }
            match client.is_paused {
                true => actions.push(Action::Resume(index)),
                false if state.pauses > 0 => actions.push(Action::Pause(index)),
                false => {}
            }
            if state.crashes > 0 {
                actions.push(Action::Crash(index));
            }
        }
        let is_timed = |client: &Client| matches!(client.phase, Phase::Waiting(1..) | Phase::Working(1..));
        if !is_due && (state.lease.is_some() || state.clients.iter().any(is_timed)) {
            actions.push(Action::Tick);
        }
    }

    fn next_state(&self, last: &State, action: Action) -> Option<State> {
        let mut state = last.clone();
        match action {
            Action::Step(index) => state.step(index),
            Action::Pause(index) => {
                state.pauses -= 1;
                state.clients[index].is_paused = true;
            }
            Action::Resume(index) => state.clients[index].is_paused = false,
            Action::Crash(index) => {
                state.crashes -= 1;
                state.clients[index] = Client { phase: Phase::Crashed, is_paused: false };
            }
            Action::Tick => state.tick(),
        }
        Some(state)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("mutual exclusion holds unless a client was paused", |model, state: &State| {
            state.pauses < model.faults.0 || !state.overlap()
        })]
    }
}

impl State {
    fn step(&mut self, index: usize) {
        let client = index as u8;
        let phase = &mut self.clients[index].phase;
        *phase = match *phase {
            Phase::Waiting(_) => Phase::Acquiring,
            Phase::Acquiring => {
                let granted = self.lease.is_none();
                if granted {
                    self.lease = Some((client, TTL));
                }
                Phase::AcquireReply { granted }
            }
            Phase::AcquireReply { granted: true } => Phase::Working(WORK[index]),
            Phase::AcquireReply { granted: false } => Phase::Waiting(RETRY),
            Phase::Working(_) => Phase::Releasing,
            Phase::Releasing => {
                // The release script deletes the key only if the token matches.
                self.lease = self.lease.filter(|(holder, _)| *holder != client);
                Phase::Released
            }
            Phase::Released | Phase::Done => Phase::Done,
            Phase::Crashed => Phase::Crashed,
        };
    }

    /// Returns whether both clients are in the critical section.
    fn overlap(&self) -> bool {
        let in_critical_section = |client: &Client| matches!(client.phase, Phase::Working(_) | Phase::Releasing);
        self.clients.iter().all(in_critical_section)
    }

    /// Advances time by one second. Timers and the lease keep running during a pause.
    fn tick(&mut self) {
        self.lease = self.lease.and_then(|(holder, remaining)| (remaining > 1).then_some((holder, remaining - 1)));
        for client in &mut self.clients {
            if let Phase::Waiting(remaining) | Phase::Working(remaining) = &mut client.phase {
                *remaining = remaining.saturating_sub(1);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn critical_sections_overlap_only_after_a_pause() {
        let explore = |faults| {
            let model = TokenLua { faults };
            let mut seen = std::collections::BTreeSet::new();
            let mut frontier = model.init_states();
            let mut overlap = false;
            while let Some(state) = frontier.pop() {
                if !seen.insert(format!("{state:?}")) {
                    continue;
                }
                overlap |= state.overlap();
                frontier.extend(model.next_states(&state));
            }
            (seen.len() as u64, overlap)
        };
        for (faults, overlaps) in [((0, 1), false), ((1, 0), true)] {
            let (states, overlap) = explore(faults);
            assert_eq!(overlap, overlaps);
            assert_eq!(TokenLua { faults }.search(), (states, true));
        }
    }
}
