//! Routes a worker's inputs and outputs between the simulator and a client process's sockets.

use std::collections::BTreeMap;
use std::sync::Arc;

use locklab_core::history::{Event, EventKind};
use locklab_core::wire::{Command, LockId, NodeId, RequestId};
use locklab_core::worker::{Input, Output};

use super::link::{ConnectionId, Link};
use super::resource::{decode_request, encode_outcome};
use crate::client::{ClientInput, ClientOutput, RemoteClient};
use crate::error::{LiveError, SystemOperation};

/// A client process with its links.
#[derive(Debug)]
pub struct LiveClient {
    pub process: Option<RemoteClient>,
    /// One link per node address.
    pub links: Vec<Link>,
    pub resource: Link,
    /// Each command sent so far, with its link index and connection.
    pub sent: Vec<(Arc<Command>, usize, ConnectionId)>,
    /// The link index (`None` for the resource) and connection of each pending request.
    pub pending: BTreeMap<RequestId, (Option<usize>, ConnectionId)>,
    /// The node, link index and connection of each blocked command.
    pub blocked: Vec<(NodeId, usize, ConnectionId)>,
    /// The node, link index and connection of each subscription.
    pub subscribed: Vec<(NodeId, usize, ConnectionId)>,
}

impl LiveClient {
    /// Opens links for `nodes` servers and the resource. Does not start the process.
    pub fn new(nodes: usize) -> Result<LiveClient, LiveError> {
        let open = || Link::open().map_err(LiveError::system(SystemOperation::Listen));
        let links = (0..nodes).map(|_| open()).collect::<Result<_, _>>()?;
        let (sent, pending, blocked, subscribed) = (Vec::new(), BTreeMap::new(), Vec::new(), Vec::new());
        Ok(LiveClient { process: None, links, resource: open()?, sent, pending, blocked, subscribed })
    }

    pub fn process(&mut self) -> Result<&mut RemoteClient, LiveError> {
        let not_running = || LiveError::Internal("the client process is not running".into());
        self.process.as_mut().ok_or_else(not_running)
    }

    fn take_pending(&mut self, request: RequestId) -> Result<(Option<usize>, ConnectionId), LiveError> {
        let unknown = || LiveError::Internal(format!("request {} is not pending", request.0));
        self.pending.remove(&request).ok_or_else(unknown)
    }

    /// Writes an input's payload to the client's socket and returns the notification for its pipe.
    pub fn deliver_input(&mut self, input: Input) -> Result<ClientInput, LiveError> {
        Ok(match input {
            Input::Start => ClientInput::Start,
            Input::Timer => ClientInput::Timer,
            Input::Suspend(suspended) => ClientInput::Suspend(suspended),
            Input::Chosen(index) => ClientInput::Chosen(index),
            Input::Reply { request, reply } => {
                if let (Some(link), connection) = self.take_pending(request)? {
                    self.links[link].deliver(connection, &reply);
                }
                ClientInput::Reply(request.0)
            }
            Input::ResourceReply { request, outcome } => {
                let (_, connection) = self.take_pending(request)?;
                self.resource.deliver(connection, &encode_outcome(&outcome));
                ClientInput::ResourceReply(request.0)
            }
            Input::Push { from, message } => {
                let subscription = self.subscribed.iter().find(|(node, _, _)| *node == from);
                let unknown = || LiveError::Internal("received a message without a subscription".into());
                let (_, link, connection) = *subscription.ok_or_else(unknown)?;
                self.links[link].deliver(connection, &message);
                ClientInput::Push { from: from.0, port: connection.0 }
            }
            Input::StarveRenewal(starved) => ClientInput::StarveRenewal(starved),
            Input::SharedToken { lock, token } => ClientInput::SharedToken { lock: lock.0, token: token.to_string() },
            Input::Refused { request } => {
                self.close_request(request)?;
                ClientInput::Refused(request.0)
            }
            Input::Disconnected { request } => {
                self.close_request(request)?;
                ClientInput::Disconnected(request.0)
            }
        })
    }

    fn close_request(&mut self, request: RequestId) -> Result<(), LiveError> {
        match self.take_pending(request)? {
            (Some(link), connection) => self.links[link].close_downstream(connection),
            (None, connection) => self.resource.close_downstream(connection),
        }
        Ok(())
    }

    /// Reconstructs a worker output, reading its payload from the client's socket.
    pub fn collect_output(&mut self, output: ClientOutput) -> Result<Output, LiveError> {
        Ok(match output {
            ClientOutput::Send { sent, port } => {
                let EventKind::Sent { node: to, request, phase, location, .. } = parse_event(&sent)? else {
                    return Err(invalid_event(&sent));
                };
                let (link, connection) = (usize::from(to.0), ConnectionId(port));
                let command = Arc::new(
                    self.links[link].read_command(connection).map_err(LiveError::system(SystemOperation::HelperIo))?,
                );
                self.sent.push((command.clone(), link, connection));
                self.pending.insert(request, (Some(link), connection));
                Output::Send { to, request, phase, code: location, command }
            }
            ClientOutput::ResourceRequest { request, port } => {
                let (request, connection) = (RequestId(request), ConnectionId(port));
                let command =
                    self.resource.read_command(connection).map_err(LiveError::system(SystemOperation::HelperIo))?;
                let malformed = || LiveError::Internal(format!("invalid resource request: {command}"));
                self.pending.insert(request, (None, connection));
                Output::ResourceRequest {
                    request,
                    resource_request: Arc::new(decode_request(&command).ok_or_else(malformed)?),
                }
            }
            ClientOutput::ShareToken { lock, token } => Output::ShareToken { lock: LockId(lock), token: token.into() },
            ClientOutput::Cancel(request, reason) => {
                let request = RequestId(request);
                // The client may cancel a request before it learns that the connection was reset.
                if self.pending.contains_key(&request) {
                    self.close_request(request)?;
                }
                Output::Cancel { request, reason }
            }
            ClientOutput::Event(json) => {
                let EventKind::Client { event, .. } = parse_event(&json)? else { return Err(invalid_event(&json)) };
                Output::Event(event)
            }
            ClientOutput::Choose { kind, count } => Output::Choose { label: kind, count },
            ClientOutput::Wait(until) => Output::Wait { until },
            ClientOutput::Failed(reason) => return Err(LiveError::Internal(reason)),
        })
    }
}

fn parse_event(json: &str) -> Result<EventKind, LiveError> {
    Event::from_json(json).map(|event| event.kind).map_err(|_| invalid_event(json))
}

fn invalid_event(json: &str) -> LiveError {
    LiveError::Internal(format!("invalid event from a client process: {json}"))
}
