//! A test harness in which the test acts as a lock client's application, server and clock.

use std::fmt::Write as _;
use std::hash::{DefaultHasher, Hasher};

use expect_test::Expect;

use super::single_service::Inquiry;
use super::{Client, Identity, Input, LockClient, LockRequest, Output, Params, find};
use crate::time::{LocalTime, Span};
use crate::wire::{NodeId, Reply};

/// Drives a lock client and logs its outputs.
pub(super) struct Stage {
    pub client: Client,
    pub now: i64,
    /// The wall clock's offset from the monotonic clock, in microseconds.
    pub ahead: i64,
    pub log: String,
    /// Pending requests, oldest first.
    pub in_flight: Vec<Sent>,
    pub until: Option<i64>,
    /// Selects an index, given the number of options.
    pub chooses: fn(u32) -> u32,
    writes: fn(&Output) -> String,
}

#[derive(Debug)]
pub(super) struct Sent {
    pub to: NodeId,
    pub request: LockRequest,
    /// The request's log entry.
    line: String,
}

impl Stage {
    /// Creates a harness for a built-in lock on one node. `configure` adjusts the default parameters.
    pub fn new(lock: &str, change: impl FnOnce(&mut Params)) -> Stage {
        let command = |output: &Output| match output {
            Output::Send { command, .. } => command.to_string(),
            other => unreachable!("{other:?} is not a request"),
        };
        Stage::of(client(lock, 1, change), command)
    }

    /// Creates a harness that logs each request using `format_request`.
    pub fn of(client: Client, writes: fn(&Output) -> String) -> Stage {
        let (log, in_flight) = (String::new(), Vec::new());
        Stage { client, now: 0, ahead: 0, log, in_flight, until: None, chooses: |_| 0, writes }
    }

    /// Delivers an input and logs the resulting outputs.
    pub fn give(&mut self, input: Input) -> &mut Stage {
        let at = self.local();
        self.client.handle(at, input);
        loop {
            let output = self.client.poll();
            let line = match &output {
                Output::Send { to, request, .. } => {
                    let line = (self.writes)(&output);
                    self.in_flight.push(Sent { to: *to, request: *request, line: line.clone() });
                    line
                }
                Output::Cancel { request } => {
                    let place = self.in_flight.iter().position(|sent| sent.request == *request);
                    let sent = self.in_flight.remove(place.expect("only pending requests are cancelled"));
                    format!("cancels {}", sent.line)
                }
                Output::Event(event) => format!("{event:?}"),
                Output::Choose { label, count } => {
                    self.client.handle(at, Input::Chosen((self.chooses)(*count)));
                    format!("chooses {label:?} of {count}")
                }
                Output::Wait { until } => {
                    self.until = *until;
                    return self;
                }
            };
            let _ = writeln!(self.log, "{} {line}", Span(self.now as u64));
        }
    }

    pub fn local(&self) -> LocalTime {
        LocalTime { wall: self.now + self.ahead, monotonic: self.now }
    }

    pub fn acquire(&mut self, wait: Option<Span>) -> &mut Stage {
        self.give(Input::Acquire { wait })
    }

    pub fn release(&mut self) -> &mut Stage {
        self.give(Input::Release)
    }

    /// Replies to the oldest pending request.
    pub fn reply(&mut self, reply: Reply) -> &mut Stage {
        let Sent { request, .. } = self.in_flight.remove(0);
        self.give(Input::Reply { request, reply })
    }

    /// Fails the oldest pending request with a connection error.
    pub fn disconnect(&mut self) -> &mut Stage {
        let Sent { request, .. } = self.in_flight.remove(0);
        self.give(Input::Disconnected { request })
    }

    /// Replies to the oldest pending request of each node, in the given order.
    pub fn reply_from(&mut self, nodes: impl IntoIterator<Item = u8>, reply: &Reply) -> &mut Stage {
        for node in nodes {
            let request = self.take_from(node);
            self.give(Input::Reply { request, reply: reply.clone() });
        }
        self
    }

    /// Fails the oldest pending request of each node with a connection error.
    pub fn disconnect_from(&mut self, nodes: impl IntoIterator<Item = u8>) -> &mut Stage {
        for node in nodes {
            let request = self.take_from(node);
            self.give(Input::Disconnected { request });
        }
        self
    }

    fn take_from(&mut self, node: u8) -> LockRequest {
        let place = self.in_flight.iter().position(|sent| sent.to.0 == node).expect("the node has a pending request");
        self.in_flight.remove(place).request
    }

    /// Replies to the oldest pending request that starts with `command`.
    pub fn answer(&mut self, command: &str, reply: Reply) -> &mut Stage {
        let request = self.take(command);
        self.give(Input::Reply { request, reply })
    }

    /// Fails the oldest pending request that starts with `command` with a connection error.
    pub fn break_off(&mut self, command: &str) -> &mut Stage {
        let request = self.take(command);
        self.give(Input::Disconnected { request })
    }

    fn take(&mut self, command: &str) -> LockRequest {
        let place = self.in_flight.iter().position(|sent| sent.line.starts_with(command));
        let place =
            place.unwrap_or_else(|| panic!("{command} is not among the pending requests: {:?}", self.in_flight));
        self.in_flight.remove(place).request
    }

    /// Advances the clock to `millis`, firing each timer on time.
    pub fn advance_to(&mut self, millis: i64) -> &mut Stage {
        while let Some(until) = self.until.filter(|until| *until <= millis * 1_000) {
            self.now = self.now.max(until);
            self.give(Input::Timer);
        }
        self.now = millis * 1_000;
        self
    }

    /// Simulates a process pause until `millis`. An expired timer fires on resume.
    pub fn asleep_until(&mut self, millis: i64) -> &mut Stage {
        self.now = millis * 1_000;
        if self.until.is_some_and(|until| until <= self.now) {
            self.give(Input::Timer);
        }
        self
    }

    /// Advances the clock to the next timer and fires it.
    pub fn time_passes(&mut self) -> &mut Stage {
        self.now = self.until.expect("a timer is set").max(self.now);
        self.give(Input::Timer)
    }

    pub fn forget_log(&mut self) -> &mut Stage {
        self.log.clear();
        self
    }

    pub fn restart(&mut self) -> &mut Stage {
        self.client = self.client.restarted();
        self.in_flight.clear();
        self.until = None;
        self
    }

    pub fn shows(&self, expected: Expect) {
        expected.assert_eq(&self.log);
    }

    /// Compares the log with `expected` and clears it.
    pub fn says(&mut self, expected: Expect) -> &mut Stage {
        expected.assert_eq(&std::mem::take(&mut self.log));
        self
    }

    /// Returns the client's state hash.
    pub fn fingerprint(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        self.client.hash_state(self.local(), &mut hasher);
        hasher.finish()
    }
}

/// Builds a client named A for a built-in lock. `configure` adjusts the default parameters.
pub(super) fn client(lock: &str, nodes: u8, change: impl FnOnce(&mut Params)) -> Client {
    let kind = find(lock).expect("the lock is built in");
    let mut params = kind.default_params("lock".into(), (0..nodes).map(NodeId).collect());
    change(&mut params);
    kind.check(&params).expect("the parameters are valid");
    kind.build(&params, Identity::new("A"))
}

/// Builds an array reply. Numeric parts become integers, and the rest bulk strings.
pub(super) fn array(parts: &[&str]) -> Reply {
    let part = |part: &&str| part.parse().map_or_else(|_| Reply::bulk(part), Reply::Integer);
    Reply::Array(parts.iter().map(part).collect())
}

/// Builds an error reply with the given code.
pub(super) fn error(code: &str) -> Reply {
    Reply::Error(format!("{code} test error"))
}

/// Asserts that the pseudocode line of `operation` starts with `prefix`.
pub(super) fn assert_asks(listing: &str, question: impl Inquiry, words: &str) {
    let line = listing.lines().nth(usize::from(question.code().line) - 1).expect("the line exists");
    assert!(line.trim_start().starts_with(words), "{question:?}: {line}");
}
//@ Stage Harness, ahead wall_offset, chooses choose, writes format_request, of with_client, give handle, answer reply_to, break_off disconnect_request, asleep_until pause_until, time_passes fire_next_timer, forget_log clear_log, shows assert_log, says assert_and_clear_log, assert_asks assert_source_line, words prefix, listing source, local local_time, place index, change configure, question operation, kind spec, Sent PendingRequest, timer on_timer
