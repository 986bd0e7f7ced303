//! A test harness in which the test acts as a lock client's application, server and clock.

use std::fmt::Write as _;
use std::hash::{DefaultHasher, Hasher};

use expect_test::Expect;
use locklab_history::time::{LocalTime, Span};
use locklab_history::wire::{NodeId, Reply};

use super::single_service::ServiceOperation;
use super::{AnyLockClient, Identity, Input, LockClient, LockRequestId, Output, Params, find};

/// Drives a lock client and logs its outputs.
pub(super) struct Harness {
    pub client: AnyLockClient,
    /// The monotonic clock, in microseconds.
    pub now: i64,
    /// The wall clock's offset from the monotonic clock, in microseconds.
    pub wall_offset: i64,
    pub log: String,
    /// Pending requests, oldest first.
    pub in_flight: Vec<PendingRequest>,
    /// The deadline of the client's last [`Output::Wait`].
    pub until: Option<i64>,
    /// Selects an index, given the number of options.
    pub choose: fn(u32) -> u32,
    format_request: fn(&Output) -> String,
}

#[derive(Debug)]
pub(super) struct PendingRequest {
    pub to: NodeId,
    pub request: LockRequestId,
    /// The request's log entry.
    line: String,
}

impl Harness {
    /// Creates a harness for a built-in lock on one node. `configure` adjusts the default parameters.
    pub fn new(lock: &str, configure: impl FnOnce(&mut Params)) -> Harness {
        let command = |output: &Output| match output {
            Output::Send { command, .. } => command.to_string(),
            other => unreachable!("{other:?} is not a request"),
        };
        Harness::with_client(client(lock, 1, configure), command)
    }

    /// Creates a harness that logs each request using `format_request`.
    pub fn with_client(client: AnyLockClient, format_request: fn(&Output) -> String) -> Harness {
        let (log, in_flight) = (String::new(), Vec::new());
        Harness { client, now: 0, wall_offset: 0, log, in_flight, until: None, choose: |_| 0, format_request }
    }

    /// Delivers an input and logs the resulting outputs.
    pub fn handle(&mut self, input: Input) -> &mut Harness {
        let at = self.local_time();
        self.client.handle(at, input);
        loop {
            let output = self.client.poll();
            let line = match &output {
                Output::Send { to, request, .. } => {
                    let line = (self.format_request)(&output);
                    self.in_flight.push(PendingRequest { to: *to, request: *request, line: line.clone() });
                    line
                }
                Output::Cancel { request } => {
                    let index = self.in_flight.iter().position(|sent| sent.request == *request);
                    let sent = self.in_flight.remove(index.expect("only pending requests are cancelled"));
                    format!("cancels {}", sent.line)
                }
                Output::Event(event) => format!("{event:?}"),
                Output::Choose { label, count } => {
                    self.client.handle(at, Input::Chosen((self.choose)(*count)));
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

    pub fn local_time(&self) -> LocalTime {
        LocalTime { wall: self.now + self.wall_offset, monotonic: self.now }
    }

    pub fn acquire(&mut self, wait: Option<Span>) -> &mut Harness {
        self.handle(Input::Acquire { wait, ttl: None })
    }

    pub fn release(&mut self) -> &mut Harness {
        self.handle(Input::Release)
    }

    /// Replies to the oldest pending request.
    pub fn reply(&mut self, reply: Reply) -> &mut Harness {
        let PendingRequest { request, .. } = self.in_flight.remove(0);
        self.handle(Input::Reply { request, reply })
    }

    /// Fails the oldest pending request with a connection error.
    pub fn disconnect(&mut self) -> &mut Harness {
        let PendingRequest { request, .. } = self.in_flight.remove(0);
        self.handle(Input::Disconnected { request })
    }

    /// Replies to the oldest pending request of each node, in the given order.
    pub fn reply_from(&mut self, nodes: impl IntoIterator<Item = u8>, reply: &Reply) -> &mut Harness {
        for node in nodes {
            let request = self.take_from(node);
            self.handle(Input::Reply { request, reply: reply.clone() });
        }
        self
    }

    /// Fails the oldest pending request of each node with a connection error.
    pub fn disconnect_from(&mut self, nodes: impl IntoIterator<Item = u8>) -> &mut Harness {
        for node in nodes {
            let request = self.take_from(node);
            self.handle(Input::Disconnected { request });
        }
        self
    }

    fn take_from(&mut self, node: u8) -> LockRequestId {
        let index = self.in_flight.iter().position(|sent| sent.to.0 == node).expect("the node has a pending request");
        self.in_flight.remove(index).request
    }

    /// Replies to the oldest pending request that starts with `command`.
    pub fn reply_to(&mut self, command: &str, reply: Reply) -> &mut Harness {
        let request = self.take(command);
        self.handle(Input::Reply { request, reply })
    }

    /// Fails the oldest pending request that starts with `command` with a connection error.
    pub fn disconnect_request(&mut self, command: &str) -> &mut Harness {
        let request = self.take(command);
        self.handle(Input::Disconnected { request })
    }

    fn take(&mut self, command: &str) -> LockRequestId {
        let index = self.in_flight.iter().position(|sent| sent.line.starts_with(command));
        let index =
            index.unwrap_or_else(|| panic!("{command} is not among the pending requests: {:?}", self.in_flight));
        self.in_flight.remove(index).request
    }

    /// Advances the clock to `millis`, firing each timer on time.
    pub fn advance_to(&mut self, millis: i64) -> &mut Harness {
        while let Some(until) = self.until.filter(|until| *until <= millis * 1_000) {
            self.now = self.now.max(until);
            self.handle(Input::Timer);
        }
        self.now = millis * 1_000;
        self
    }

    /// Simulates a process pause until `millis`. An expired timer fires on resume.
    pub fn pause_until(&mut self, millis: i64) -> &mut Harness {
        self.now = millis * 1_000;
        if self.until.is_some_and(|until| until <= self.now) {
            self.handle(Input::Timer);
        }
        self
    }

    /// Advances the clock to the next timer and fires it.
    pub fn fire_next_timer(&mut self) -> &mut Harness {
        self.now = self.until.expect("a timer is set").max(self.now);
        self.handle(Input::Timer)
    }

    pub fn clear_log(&mut self) -> &mut Harness {
        self.log.clear();
        self
    }

    pub fn restart(&mut self) -> &mut Harness {
        self.client = self.client.restarted();
        self.in_flight.clear();
        self.until = None;
        self
    }

    pub fn assert_log(&self, expected: Expect) {
        expected.assert_eq(&self.log);
    }

    /// Compares the log with `expected` and clears it.
    pub fn assert_and_clear_log(&mut self, expected: Expect) -> &mut Harness {
        expected.assert_eq(&std::mem::take(&mut self.log));
        self
    }

    /// Returns the client's state hash.
    pub fn fingerprint(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        self.client.hash_state(self.local_time(), &mut hasher);
        hasher.finish()
    }
}

/// Builds a client named A for a built-in lock. `configure` adjusts the default parameters.
pub(super) fn client(lock: &str, nodes: u8, configure: impl FnOnce(&mut Params)) -> AnyLockClient {
    let spec = find(lock).expect("the lock is built in");
    let mut params = spec.default_params("lock".into(), (0..nodes).map(NodeId).collect());
    configure(&mut params);
    spec.check(&params).expect("the parameters are valid");
    spec.build(&params, Identity::new("A"))
}

/// Builds an array reply. Numeric items become integers, and the rest bulk strings.
pub(super) fn array(items: &[&str]) -> Reply {
    let item = |item: &&str| item.parse().map_or_else(|_| Reply::bulk(item), Reply::Integer);
    Reply::Array(items.iter().map(item).collect())
}

/// Builds an error reply with the given code.
pub(super) fn error(code: &str) -> Reply {
    Reply::Error(format!("{code} test error"))
}

/// Asserts that the pseudocode line of `operation` starts with `prefix`.
pub(super) fn assert_source_line(source: &str, operation: impl ServiceOperation, prefix: &str) {
    let line = source.lines().nth(usize::from(operation.source_line().line) - 1).expect("the line exists");
    assert!(line.trim_start().starts_with(prefix), "{operation:?}: {line}");
}
