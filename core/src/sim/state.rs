//! Pending events, and the world's bookkeeping for each client and server.

use std::sync::Arc;

use smallvec::SmallVec;

use crate::history::{Machine, Outcome, Phase, Trouble};
use crate::resource::Ask;
use crate::time::{LocalClock, Span, Time};
use crate::wire::{ClientId, Command, LockId, NodeId, Reply, RequestId, SharedRecords};

/// A scheduled event.
#[derive(Clone, Debug)]
pub(super) enum Pending {
    /// An input for one incarnation of a client.
    ForClient { client: ClientId, life: u32, item: ForClient },
    /// A command arrives at a server, unless the server has restarted since `boot`. `delay_elapsed` is set once a slow
    /// server's extra delay has been applied.
    Request { client: ClientId, life: u32, node: NodeId, boot: u32, message: Message, served: bool },
    /// A client's connection closes after its in-flight messages.
    HangUp { client: ClientId, node: NodeId },
    /// A request arrives at the resource.
    Ask { client: ClientId, life: u32, request: RequestId, ask: Arc<Ask> },
    /// A replica applies its master's stream.
    Replicate { replica: NodeId, boot: u32, upto: u64 },
    /// A server reaches its [next deadline](super::Backend::next_deadline).
    Due(NodeId),
    /// A blocked command times out.
    BlockedTooLong { node: NodeId, client: ClientId, request: RequestId },
    /// A fault is injected. Indexes the adversary's faults if there is an adversary, otherwise the plan's.
    Strike(usize),
    /// A fault ends.
    Lift(Lift),
}

const _: () =
    assert!(size_of::<Pending>() <= 48, "pending events are moved on every step; put large payloads in an Arc");

/// An input on its way to a client.
#[derive(Clone, Debug)]
pub(super) enum ForClient {
    Timer {
        generation: u32,
    },
    Reply {
        node: NodeId,
        request: RequestId,
        phase: Phase,
        reply: Arc<Reply>,
    },
    Answer {
        request: RequestId,
        outcome: Outcome,
    },
    Push {
        node: NodeId,
        message: Arc<Reply>,
    },
    Disconnected {
        request: RequestId,
    },
    /// A reply whose arrival was already reported when the client was paused.
    Arrived {
        request: RequestId,
        reply: Arc<Reply>,
    },
}

/// An in-flight command.
#[derive(Clone, Debug)]
pub(super) struct Message {
    pub request: RequestId,
    pub phase: Phase,
    pub command: Arc<Command>,
}

/// The end of a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Lift {
    Resume(ClientId),
    /// Also used for a client's first start.
    Restart(ClientId),
    Up {
        node: NodeId,
        data_kept: bool,
    },
    InUse(NodeId),
    Promote(NodeId),
    Heal(Machine, Machine),
    Drift(Machine),
    Slow(NodeId),
}

/// The part of a client that is paused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Stopped {
    No,
    /// Only the application's work. Background tasks such as a watchdog keep running.
    Task,
    /// The whole process.
    Process,
}

/// The world's bookkeeping for one client.
#[derive(Clone, Debug)]
pub(super) struct ClientState {
    pub clock: LocalClock,
    /// The number of times the process has started.
    pub life: u32,
    pub up: bool,
    pub stopped: Stopped,
    /// Whether a pause interrupted the processing of outputs, which must continue on resume.
    pub interrupted: bool,
    /// The inputs that arrived during a pause.
    pub backlog: Vec<ForClient>,
    /// The requests awaiting a reply, with their destination (`None` for the resource).
    pub outstanding: SmallVec<[(RequestId, Option<NodeId>); 2]>,
    /// Timers of an older generation are ignored.
    pub timer: u32,
    /// The timer's deadline, in microseconds on the client's monotonic clock.
    pub wakes: Option<i64>,
    /// Whether the queue may contain a timer for this client, possibly from an earlier incarnation.
    pub is_timed: bool,
    /// The open database connections.
    pub connected: Vec<NodeId>,
    /// The database connections that broke while idle. The next statement on each fails.
    pub broken: Vec<NodeId>,
    /// Whether the client has finished its current run.
    pub finished: bool,
    /// The critical sections that the client is in, as lock id and hold number.
    pub inside: SmallVec<[(LockId, u32); 2]>,
    /// The number of critical sections entered by all incarnations.
    pub holds: u32,
    /// The faults to apply to the client's next request and next reply.
    pub request_trouble: Option<Trouble>,
    pub reply_trouble: Option<Trouble>,
}

impl ClientState {
    pub fn new(clock: LocalClock) -> ClientState {
        ClientState {
            clock,
            life: 0,
            up: false,
            stopped: Stopped::No,
            interrupted: false,
            backlog: Vec::new(),
            outstanding: SmallVec::new(),
            timer: 0,
            wakes: None,
            is_timed: false,
            connected: Vec::new(),
            broken: Vec::new(),
            finished: false,
            inside: SmallVec::new(),
            holds: 0,
            request_trouble: None,
            reply_trouble: None,
        }
    }

    /// Returns whether the client has finished and has no further run scheduled.
    pub fn is_done(&self) -> bool {
        self.finished && self.wakes.is_none()
    }

    /// Returns whether the client is paused, crashed or done.
    pub fn is_out_of_play(&self) -> bool {
        self.stopped == Stopped::Process || self.is_done() || (!self.up && self.life > 0)
    }

    /// Removes an outstanding request. Returns `false` if it was not outstanding.
    pub fn settle(&mut self, request: RequestId) -> bool {
        let place = self.outstanding.iter().position(|(waited, _)| *waited == request);
        place.map(|place| self.outstanding.swap_remove(place)).is_some()
    }
}

/// A command that is blocked on a server.
#[derive(Clone, Debug)]
pub(super) struct Blocked {
    pub client: ClientId,
    pub life: u32,
    pub request: RequestId,
    pub phase: Phase,
    pub command: Arc<Command>,
    /// For WAIT, the required replica count and offset.
    pub replicas: Option<(u64, u64)>,
}

/// The world's bookkeeping for one server.
#[derive(Clone, Debug)]
pub(super) struct NodeState {
    pub clock: LocalClock,
    pub up: bool,
    /// Whether the server is up but rejects clients because of a delayed restart.
    pub resting: bool,
    /// The number of restarts.
    pub boot: u32,
    pub slow: Span,
    /// For a replica, the replication offsets that it has applied and that it has been sent.
    pub applied: u64,
    pub asked: u64,
    pub lag: Span,
    /// A master's replication offset.
    pub offset: u64,
    pub is_replica: bool,
    pub blocked: Vec<Blocked>,
    /// Reused for identical replies, which are common while clients poll a held lock.
    pub answered: Arc<Reply>,
    /// The server's records as last observed.
    pub records: Arc<SharedRecords>,
    /// The earliest expiry among the records.
    pub next_gone: Time,
    /// The time of the scheduled [`Pending::ServerDeadline`].
    pub due: Option<Time>,
}

impl NodeState {
    pub fn new(clock: LocalClock, is_replica: bool, lag: Span) -> NodeState {
        NodeState {
            clock,
            up: true,
            resting: false,
            boot: 0,
            slow: Span::ZERO,
            applied: 0,
            asked: 0,
            lag,
            offset: 0,
            is_replica,
            blocked: Vec::new(),
            answered: Arc::new(Reply::Nil),
            records: Arc::default(),
            next_gone: Time::NEVER,
            due: None,
        }
    }

    /// Wraps a reply in an `Arc`, reusing the previous allocation if the reply is the same.
    pub fn share(&mut self, reply: Reply) -> Arc<Reply> {
        if *self.answered != reply {
            self.answered = Arc::new(reply);
        }
        self.answered.clone()
    }

    /// Returns whether the server accepts client requests.
    pub fn serves(&self) -> bool {
        self.up && !self.resting
    }
}
//@ Pending.ForClient Client, ForClient ClientItem, served delay_elapsed, HangUp CloseConnection, Ask ResourceRequest, Due ServerDeadline, BlockedTooLong BlockTimeout, Strike Inject, Lift Recovery, Answer ResourceReply, Arrived DeferredReply, InUse EndQuarantine, Drift EndDrift, Slow EndSlowdown, Stopped Paused, stopped paused, timer timer_generation, wakes wake_at, is_timed has_queued_timer, inside critical_sections, is_out_of_play is_inactive, settle complete_request, waited id, resting quarantined, applied applied_offset, asked sent_offset, answered last_reply, next_gone next_expiry, due deadline, share intern_reply, serves is_available
//@ place position, life incarnation, request_trouble request_fault, reply_trouble reply_fault, ask resource_request, upto up_to
