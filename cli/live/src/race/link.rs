//! One proxied connection: its two gates, which report to the [`Recorder`] and do what that decides.

use std::collections::VecDeque;
use std::io::{self, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use locklab_core::race::{Key, Protocol, Reply};
use locklab_core::wire::Command;

use super::keyspace::{Keyspace, changes};
use super::protocol::{Chunk, Conversation, Role};
use super::recorder::{Fate, Recorder, Ticket};
use crate::net::forward::{Connection, Gate, Listener, Open};
use crate::resp::encode_command;

/// Redis rejects this command itself, which keeps the replies of a pipeline in order.
const FAILING_COMMAND: &str = "ERROR-INJECTED-BY-LOCKLAB";

/// How long other Redis steps wait for the reply to one.
const TURN_TIMEOUT: Duration = Duration::from_secs(1);

/// The proxy for one service.
#[derive(Clone)]
pub struct Route {
    /// The index of the service, or `None` if its traffic is not recorded.
    pub service: Option<usize>,
    pub target: SocketAddr,
    pub recorder: Arc<Recorder>,
    /// Set if the service is the temporary Redis.
    pub keyspace: Option<Arc<Mutex<Keyspace>>>,
}

impl Route {
    /// Listens on `port`, or on any port if that is 0.
    pub fn listen(self, port: u16) -> io::Result<Listener> {
        Listener::open(port, move |client| self.connect(client))
    }

    fn connect(&self, client: TcpStream) -> io::Result<()> {
        let conversation = if self.keyspace.is_some() { Conversation::with_redis() } else { Conversation::default() };
        let link = Arc::new(Link {
            route: self.clone(),
            number: self.count_connection(),
            conversation: Mutex::new(conversation),
            flight: Mutex::default(),
            answered: Condvar::new(),
        });
        let connection = Connection::forward(client, self.target, Requests(Arc::clone(&link)), Replies(link));
        connection.map(drop).inspect_err(|_| self.recorder.state().unreachable.extend(self.service))
    }

    fn count_connection(&self) -> u64 {
        let mut state = self.recorder.state();
        state.connections += 1;
        state.last_connection = Instant::now();
        state.connections
    }
}

struct Link {
    route: Route,
    number: u64,
    conversation: Mutex<Conversation>,
    flight: Mutex<Flight>,
    answered: Condvar,
}

/// What has been passed on, and not yet answered.
#[derive(Default)]
struct Flight {
    /// The step that the last chunk belonged to.
    current: Option<Ticket>,
    unanswered: VecDeque<Unanswered>,
    /// The step that the last reply belonged to.
    last_answered: Option<Ticket>,
}

struct Unanswered {
    ticket: Option<Ticket>,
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
}

#[derive(Clone, Copy)]
enum Part {
    Start(Ticket),
    Continuation,
    BlockingRead,
    Other,
}

struct Requests(Arc<Link>);
struct Replies(Arc<Link>);

impl Gate for Requests {
    type Message = Request;

    fn receive(&self, bytes: &[u8]) -> Vec<Request> {
        let link = &self.0;
        if bytes.is_empty() {
            link.route.recorder.close(link.number);
        }
        let mut conversation = lock(&link.conversation);
        let chunks = conversation.read_requests(bytes);
        chunks.into_iter().map(|chunk| link.admit(chunk, conversation.protocol())).collect()
    }

    fn deliver(&self, mut request: Request, server: &TcpStream) -> io::Result<()> {
        let link = &self.0;
        if let Part::Start(ticket) = request.part {
            match link.route.recorder.await_turn(ticket) {
                Fate::Deliver => {}
                Fate::Fail if link.route.keyspace.is_some() => {
                    request.bytes = encode_command(&Command::new([FAILING_COMMAND]));
                    request.keys.clear();
                }
                // A closed connection is the one error that every protocol has.
                Fate::Fail | Fate::Drop => {
                    link.route.recorder.state().run.settle(ticket);
                    return Err(io::ErrorKind::ConnectionAborted.into());
                }
            }
        }
        link.send(request, server)
    }
}

impl Gate for Replies {
    type Message = Vec<u8>;

    fn receive(&self, bytes: &[u8]) -> Vec<Vec<u8>> {
        let link = &self.0;
        if bytes.is_empty() {
            let unanswered = std::mem::take(&mut lock(&link.flight).unanswered);
            let run = &mut link.route.recorder.state().run;
            unanswered.into_iter().filter_map(|request| request.ticket).for_each(|ticket| run.settle(ticket));
        } else {
            let replies = lock(&link.conversation).read_replies(bytes);
            replies.into_iter().for_each(|reply| link.answer(reply));
        }
        link.answered.notify_all();
        Open.receive(bytes)
    }

    fn deliver(&self, bytes: Vec<u8>, client: &TcpStream) -> io::Result<()> {
        Open.deliver(bytes, client)
    }
}

impl Link {
    fn admit(&self, Chunk { bytes, role, has_reply, keys, password }: Chunk, protocol: Option<Protocol>) -> Request {
        let mut state = self.route.recorder.state();
        password.iter().for_each(|password| state.secrets.add(password));
        let part = match (role, self.route.service) {
            (Role::Step(message), Some(service)) => {
                let known = state.protocols.entry(service).or_insert(Protocol::Unknown);
                *known = protocol.unwrap_or(Protocol::Unknown).max(*known);
                state.admit(service, self.number, message).map_or(Part::Other, Part::Start)
            }
            (Role::Continuation, _) => Part::Continuation,
            (Role::BlockingRead, _) => Part::BlockingRead,
            _ => Part::Other,
        };
        Request { bytes, part, has_reply, keys }
    }

    /// Passes a request on. A Redis step runs alone, between two looks at its keys, so that its effect is known.
    fn send(&self, request: Request, server: &TcpStream) -> io::Result<()> {
        let (ticket, is_behind_blocking_read) = {
            let mut flight = lock(&self.flight);
            flight.current = match request.part {
                Part::Start(ticket) => Some(ticket),
                Part::Continuation => flight.current,
                Part::BlockingRead | Part::Other => None,
            };
            (flight.current, flight.unanswered.iter().any(|earlier| earlier.is_blocking))
        };
        let is_observable = !request.keys.is_empty() && !is_behind_blocking_read;
        let (Some(step), Some(keyspace), true) = (ticket, &self.route.keyspace, is_observable) else {
            return self.write(&request, ticket, /* is_observed */ false, server);
        };
        let mut keyspace = lock(keyspace);
        let before = keyspace.observe(&request.keys).unwrap_or_default();
        let result = self.write(&request, ticket, /* is_observed */ true, server);
        let is_unanswered = |flight: &mut Flight| result.is_ok() && !flight.unanswered.is_empty();
        drop(self.answered.wait_timeout_while(lock(&self.flight), TURN_TIMEOUT, is_unanswered));
        // If Redis has gone, the driver's next command reports that.
        let after = keyspace.observe(&request.keys).unwrap_or_default();
        let run = &mut self.route.recorder.state().run;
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
        // The body of an HTTP request changes nothing about its step, but the `EXEC` of a transaction does.
        if let Some(ticket) = ticket.filter(|_| request.has_reply || matches!(request.part, Part::Start(_))) {
            self.route.recorder.state().run.deliver(ticket, request.has_reply);
        }
        if request.has_reply {
            let is_blocking = matches!(request.part, Part::BlockingRead);
            lock(&self.flight).unanswered.push_back(Unanswered { ticket, is_blocking, is_observed });
        }
        server.write_all(&request.bytes)
    }

    fn answer(&self, reply: Reply) {
        let mut flight = lock(&self.flight);
        let run = &mut self.route.recorder.state().run;
        let Some(request) = flight.unanswered.pop_front() else {
            // MySQL can report an error after the first rows.
            if let (Reply::Error | Reply::Deadlock, Some(ticket)) = (reply, flight.last_answered) {
                run.answer(ticket, reply);
            }
            return;
        };
        run.has_handed_off |= request.is_blocking && reply == Reply::Data;
        flight.last_answered = request.ticket;
        if let Some(ticket) = request.ticket {
            run.answer(ticket, reply);
            let has_further_parts = flight.unanswered.iter().any(|later| later.ticket == request.ticket);
            if !request.is_observed && !has_further_parts {
                run.settle(ticket);
            }
        }
    }
}

pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
