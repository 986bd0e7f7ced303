//! One proxied connection, with a [`Gate`] for each direction that decides when data is passed on.
//!
//! The client's bytes are split into [`Chunk`]s. A chunk that a trial can pause, such as `SET` but not `PING`, is a
//! [step](crate::Step). The gates report each step and its reply to the [`TrafficRecorder`], and wait for
//! as long as the schedule of the current run holds that message back. A [`Ticket`] identifies the step in these calls.
//!
//! A Redis step with keys is *observed*: its keys are read just before and after it, while no other such step runs.
//! That shows what the step did, even if it is a script.

use std::collections::VecDeque;
use std::io::{self, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use locklab_core::wire::Command;
use locklab_live_driver::toolkit::{Gate, Listener, ProxiedConnection, encode_command};

use super::keyspace::{KeyspaceClient, changes};
use super::protocol::{Chunk, ChunkRole, Conversation};
use super::recorder::{Channel, PartialMessage, Traffic, TrafficRecorder};
use crate::conditions::Protocol;
use crate::schedule::{Direction, Fate, Ticket};
use crate::step::{Access, Key, Origin, ReplyKind};
use crate::trace::RequestEventKind;

/// Replaces a Redis step that is to fail. The error then comes from Redis, so a pipeline's replies stay in order.
const FAILING_COMMAND: &str = "ERROR-INJECTED-BY-LOCKLAB";

/// How long an observed step waits for its reply. No other step can be observed meanwhile.
const REPLY_TIMEOUT: Duration = Duration::from_secs(1);

/// The proxy for one service.
#[derive(Clone)]
pub struct ServiceProxy {
    /// The index of the service, or `None` if its traffic is not recorded.
    pub service: Option<usize>,
    /// The process that was given the address of this proxy.
    pub origin: Origin,
    pub target: SocketAddr,
    pub recorder: Arc<TrafficRecorder>,
    /// Set if the service is the temporary Redis.
    pub keyspace: Option<Arc<Mutex<KeyspaceClient>>>,
}

impl ServiceProxy {
    /// Listens on `port`, or on any port if that is 0.
    pub fn listen(self, port: u16) -> io::Result<Listener> {
        Listener::open(port, move |client| self.connect(client))
    }

    fn connect(&self, client: TcpStream) -> io::Result<()> {
        let conversation = if self.keyspace.is_some() { Conversation::with_redis() } else { Conversation::default() };
        let link = Arc::new(Link {
            proxy: self.clone(),
            number: self.count_connection(),
            conversation: Mutex::new(conversation),
            in_flight: Mutex::default(),
            answered: Condvar::new(),
            connection: Arc::default(),
            call: Mutex::default(),
        });
        let forwarded =
            ProxiedConnection::forward(client, self.target, Requests(Arc::clone(&link)), Replies(Arc::clone(&link)));
        let mut state = self.recorder.state();
        let connection = forwarded.inspect_err(|_| state.unreachable.extend(self.service))?;
        link.connection.get_or_init(|| connection);
        state.open.retain(|connection| connection.strong_count() > 0);
        state.open.push(Arc::downgrade(&link.connection));
        Ok(())
    }

    fn count_connection(&self) -> u64 {
        let mut state = self.recorder.state();
        state.connections += 1;
        state.last_connection = Instant::now();
        state.connections
    }
}

/// The state that the two gates of a connection share.
struct Link {
    proxy: ServiceProxy,
    number: u64,
    conversation: Mutex<Conversation>,
    in_flight: Mutex<InFlight>,
    /// Signalled whenever the server has sent something or closed.
    answered: Condvar,
    /// The sockets, so that the driver can close them for as long as the link exists.
    connection: Arc<OnceLock<ProxiedConnection>>,
    /// The bytes so far of the current HTTP request. `None` for a read-only method such as `GET`.
    call: Mutex<Option<PartialMessage>>,
}

/// What has been passed on, and not yet answered.
#[derive(Default)]
struct InFlight {
    unanswered: VecDeque<Unanswered>,
    /// The step that the last reply belonged to.
    last_answered: Option<Ticket>,
}

struct Unanswered {
    /// `None` if it is not a recorded step.
    ticket: Option<Ticket>,
    /// Whether it is a read that waits for work, such as `BLPOP`.
    is_blocking: bool,
    /// Whether the step's keys will be observed after the reply.
    is_observed: bool,
}

/// A chunk on its way to the server.
struct Request {
    bytes: Vec<u8>,
    part: Part,
    has_reply: bool,
    keys: Vec<Key>,
    /// Whether it is an `EXEC`. Replacing that by [`FAILING_COMMAND`] would leave the `MULTI` block open.
    ends_block: bool,
}

/// A piece of the server's stream on its way to the client.
struct Response {
    bytes: Vec<u8>,
    /// The steps that these bytes answer, wholly or in part.
    tickets: Vec<Ticket>,
    recorder: Arc<TrafficRecorder>,
}

/// A [`ChunkRole`] after the recorder has seen the chunk. A step that it did not record is `Other`.
#[derive(Clone, Copy)]
enum Part {
    Start(Ticket),
    Continuation,
    BlockingRead,
    Other,
}

/// The gate from the client to the server.
struct Requests(Arc<Link>);
/// The gate from the server to the client.
struct Replies(Arc<Link>);

impl Gate for Requests {
    type Message = Request;

    fn receive(&self, bytes: &[u8]) -> Vec<Request> {
        let link = &self.0;
        let has_client_closed = bytes.is_empty();
        if has_client_closed {
            link.proxy.recorder.update(|run| run.close(link.number));
        }
        let mut conversation = lock(&link.conversation);
        let chunks = conversation.read_requests(bytes);
        chunks.into_iter().map(|chunk| link.admit(chunk, conversation.protocol())).collect()
    }

    fn deliver(&self, mut request: Request, server: &TcpStream) -> io::Result<()> {
        let link = &self.0;
        let recorder = &link.proxy.recorder;
        // A run is frozen while nothing may overtake its paused step, so even chunks that are not steps must wait.
        let is_recorded_service = link.proxy.service.is_some();
        if is_recorded_service && matches!(request.part, Part::Other | Part::BlockingRead) {
            drop(recorder.wait_while(|run| run.is_frozen));
        }
        if let Part::Start(ticket) = request.part {
            let fate = recorder.wait_while(|run| run.holds(ticket, Direction::Request)).run.fate(ticket);
            let is_redis = link.proxy.keyspace.is_some();
            match fate {
                Fate::Deliver => {}
                Fate::Fail if is_redis && !request.ends_block => {
                    request.bytes = encode_command(&Command::new([FAILING_COMMAND]));
                    request.keys.clear();
                }
                // A closed connection is the one error that every protocol has.
                Fate::Fail | Fate::Drop => {
                    link.proxy.recorder.state().run.settle(ticket);
                    return Err(io::ErrorKind::ConnectionAborted.into());
                }
            }
        }
        link.send(request, server)
    }
}

impl Gate for Replies {
    type Message = Response;

    fn receive(&self, bytes: &[u8]) -> Vec<Response> {
        let link = &self.0;
        let recorder = Arc::clone(&link.proxy.recorder);
        let mut tickets = Vec::new();
        if bytes.is_empty() {
            // The server has closed the connection, so settle the steps: the run must stop waiting for their replies.
            let unanswered = std::mem::take(&mut lock(&link.in_flight).unanswered);
            let run = &mut recorder.state().run;
            unanswered.into_iter().filter_map(|request| request.ticket).for_each(|ticket| run.settle(ticket));
        } else {
            let replies = lock(&link.conversation).read_replies(bytes);
            // Bytes that complete no reply still belong to the oldest unanswered request.
            let count = replies.len().max(1);
            tickets.extend(lock(&link.in_flight).unanswered.iter().take(count).filter_map(|request| request.ticket));
            // Until the `Response` is dropped, the run counts the clients of these steps as still waiting.
            tickets.iter().for_each(|ticket| recorder.state().run.begin_return(*ticket));
            replies.into_iter().for_each(|reply| link.answer(reply));
        }
        link.answered.notify_all();
        vec![Response { bytes: bytes.to_vec(), tickets, recorder }]
    }

    fn deliver(&self, response: Response, mut client: &TcpStream) -> io::Result<()> {
        let Response { bytes, tickets, recorder } = &response;
        drop(recorder.wait_while(|run| tickets.iter().any(|ticket| run.holds(*ticket, Direction::Reply))));
        client.write_all(bytes)
    }
}

impl Drop for Response {
    fn drop(&mut self) {
        let run = &mut self.recorder.state().run;
        self.tickets.iter().for_each(|ticket| run.end_return(*ticket));
    }
}

impl Link {
    /// Reports a chunk to the recorder, which issues a ticket if it records the chunk as a step.
    fn admit(&self, chunk: Chunk, protocol: Option<Protocol>) -> Request {
        let Chunk { bytes, role, has_reply, keys, password, ends_block } = chunk;
        let mut state = self.proxy.recorder.state();
        password.iter().for_each(|password| state.secrets.add(password));
        if protocol == Some(Protocol::Http) {
            self.record_call(&mut state, &role, &bytes);
        }
        let part = match (role, self.proxy.service) {
            (ChunkRole::Step(message), Some(service)) => {
                let known = state.protocols.entry(service).or_insert(Protocol::Unknown);
                *known = protocol.unwrap_or(Protocol::Unknown).max(*known);
                let channel = Channel { service, origin: self.proxy.origin, number: self.number };
                state.admit(channel, message).map_or(Part::Other, Part::Start)
            }
            (ChunkRole::Continuation, _) => Part::Continuation,
            (ChunkRole::BlockingRead, _) => Part::BlockingRead,
            _ => Part::Other,
        };
        Request { bytes, part, has_reply, keys, ends_block }
    }

    /// Collects the bytes of each HTTP request that may write, for the comparison of outcomes.
    fn record_call(&self, state: &mut Traffic, role: &ChunkRole, bytes: &[u8]) {
        let mut call = lock(&self.call);
        if let ChunkRole::Step(message) = role {
            *call = (message.access == Access::Write).then(PartialMessage::default);
            if let (Some(service), Some(call)) = (self.proxy.service, &*call) {
                state.calls.push((service, Arc::clone(call)));
            }
        }
        if let Some(call) = &*call {
            lock(call).extend(bytes);
        }
    }

    /// Passes a request on, and observes it if it is a Redis step with keys.
    fn send(&self, request: Request, server: &TcpStream) -> io::Result<()> {
        let ticket = if let Part::Start(ticket) = request.part { Some(ticket) } else { None };
        // Behind a `BLPOP`, the step does not run until that returns, so there would be no effect to observe yet.
        let is_behind_blocking_read = lock(&self.in_flight).unanswered.iter().any(|earlier| earlier.is_blocking);
        let is_observable = !request.keys.is_empty() && !is_behind_blocking_read;
        let (Some(step), Some(keyspace), true) = (ticket, &self.proxy.keyspace, is_observable) else {
            return self.write(&request, ticket, /* is_observed */ false, server);
        };
        let mut keyspace = lock(keyspace);
        let before = keyspace.observe(&request.keys).unwrap_or_default();
        let result = self.write(&request, ticket, /* is_observed */ true, server);
        let is_unanswered = |in_flight: &mut InFlight| result.is_ok() && !in_flight.unanswered.is_empty();
        drop(self.answered.wait_timeout_while(lock(&self.in_flight), REPLY_TIMEOUT, is_unanswered));
        // If Redis has gone, the driver's next command reports that.
        let after = keyspace.observe(&request.keys).unwrap_or_default();
        let run = &mut self.proxy.recorder.state().run;
        run.observe(step, changes(request.keys, before, after));
        run.settle(step);
        result
    }

    fn write(
        &self,
        request: &Request,
        ticket: Option<Ticket>,
        is_observed: bool,
        mut server: &TcpStream,
    ) -> io::Result<()> {
        if let Part::Start(ticket) = request.part {
            self.proxy.recorder.state().run.deliver(ticket, request.has_reply);
        }
        if request.has_reply {
            let is_blocking = matches!(request.part, Part::BlockingRead);
            lock(&self.in_flight).unanswered.push_back(Unanswered { ticket, is_blocking, is_observed });
        }
        server.write_all(&request.bytes)
    }

    /// Matches a reply with the oldest unanswered request.
    fn answer(&self, reply: ReplyKind) {
        let mut in_flight = lock(&self.in_flight);
        let run = &mut self.proxy.recorder.state().run;
        let Some(request) = in_flight.unanswered.pop_front() else {
            // MySQL can report an error after the first rows. That error replaces the reply to the last answered step.
            if let (ReplyKind::Error | ReplyKind::Duplicate | ReplyKind::Deadlock, Some(ticket)) =
                (reply, in_flight.last_answered)
            {
                run.answer(ticket, reply);
            }
            return;
        };
        // A blocking read that returns data is a worker receiving a job, presumably from the request that has the turn.
        let has_worker_got_job = request.is_blocking && reply == ReplyKind::Data;
        if has_worker_got_job && let Some(actor) = run.turn {
            run.record(actor, RequestEventKind::HandedOff);
        }
        in_flight.last_answered = request.ticket;
        if let Some(ticket) = request.ticket {
            run.answer(ticket, reply);
            // `send` settles an observed step, after it has read the keys again.
            if !request.is_observed {
                run.settle(ticket);
            }
        }
    }
}

pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
