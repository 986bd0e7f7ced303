//! Routes a worker's inputs and outputs between the simulator and a client process's sockets.

use std::collections::BTreeMap;
use std::sync::Arc;

use locklab_core::history::{Event, What};
use locklab_core::wire::{Command, NodeId, RequestId};
use locklab_core::worker::{Input, Output};

use super::link::{LineId, Link};
use super::resource::{decode_ask, encode_outcome};
use crate::client::{RemoteClient, Told, Want};
use crate::error::{LiveError, SystemOperation};

/// A client process with its links.
#[derive(Debug)]
pub struct LiveClient {
    pub process: Option<RemoteClient>,
    /// One link per node address.
    pub links: Vec<Link>,
    pub resource: Link,
    /// Each command sent so far, with its link index and connection.
    pub sent: Vec<(Arc<Command>, usize, LineId)>,
    /// The link index (`None` for the resource) and connection of each pending request.
    pub waiting: BTreeMap<RequestId, (Option<usize>, LineId)>,
    /// The node, link index and connection of each blocked command.
    pub blocked: Vec<(NodeId, usize, LineId)>,
    /// The node, link index and connection of each subscription.
    pub subscribed: Vec<(NodeId, usize, LineId)>,
}

impl LiveClient {
    /// Opens links for `nodes` servers and the resource. Does not start the process.
    pub fn new(nodes: usize) -> Result<LiveClient, LiveError> {
        let open = || Link::open().map_err(LiveError::system(SystemOperation::Listen));
        let links = (0..nodes).map(|_| open()).collect::<Result<_, _>>()?;
        let (sent, waiting, blocked, subscribed) = (Vec::new(), BTreeMap::new(), Vec::new(), Vec::new());
        Ok(LiveClient { process: None, links, resource: open()?, sent, waiting, blocked, subscribed })
    }

    pub fn process(&mut self) -> Result<&mut RemoteClient, LiveError> {
        let gone = || LiveError::Internal("the client process is not running".into());
        self.process.as_mut().ok_or_else(gone)
    }

    fn settle(&mut self, request: RequestId) -> Result<(Option<usize>, LineId), LiveError> {
        let unknown = || LiveError::Internal(format!("request {} is not pending", request.0));
        self.waiting.remove(&request).ok_or_else(unknown)
    }

    /// Writes an input's payload to the client's socket and returns the notification for its pipe.
    pub fn tell(&mut self, input: Input) -> Result<Told, LiveError> {
        Ok(match input {
            Input::Start => Told::Start,
            Input::Timer => Told::Timer,
            Input::Suspend(stopped) => Told::Suspend(stopped),
            Input::Chosen(index) => Told::Chosen(index),
            Input::Reply { request, reply } => {
                if let (Some(link), line) = self.settle(request)? {
                    self.links[link].deliver(line, &reply);
                }
                Told::Reply(request.0)
            }
            Input::Answer { request, outcome } => {
                let (_, line) = self.settle(request)?;
                self.resource.deliver(line, &encode_outcome(&outcome));
                Told::Answer(request.0)
            }
            Input::Push { from, message } => {
                let subscription = self.subscribed.iter().find(|(node, _, _)| *node == from);
                let unknown = || LiveError::Internal("received a message without a subscription".into());
                let (_, link, line) = *subscription.ok_or_else(unknown)?;
                self.links[link].deliver(line, &message);
                Told::Push { from: from.0, line: line.0 }
            }
            Input::Disconnected { request } => {
                self.hang_up(request)?;
                Told::Disconnected(request.0)
            }
        })
    }

    fn hang_up(&mut self, request: RequestId) -> Result<(), LiveError> {
        match self.settle(request)? {
            (Some(link), line) => self.links[link].hang_up(line),
            (None, line) => self.resource.hang_up(line),
        }
        Ok(())
    }

    /// Reconstructs a worker output, reading its payload from the client's socket.
    pub fn want(&mut self, want: Want) -> Result<Output, LiveError> {
        Ok(match want {
            Want::Send { sent, line } => {
                let What::Sent { node: to, request, phase, code, .. } = report(&sent)? else {
                    return Err(garbled(&sent));
                };
                let (link, line) = (usize::from(to.0), LineId(line));
                let command =
                    Arc::new(self.links[link].take(line).map_err(LiveError::system(SystemOperation::HelperIo))?);
                self.sent.push((command.clone(), link, line));
                self.waiting.insert(request, (Some(link), line));
                Output::Send { to, request, phase, code, command }
            }
            Want::Ask { request, line } => {
                let (request, line) = (RequestId(request), LineId(line));
                let command = self.resource.take(line).map_err(LiveError::system(SystemOperation::HelperIo))?;
                let malformed = || LiveError::Internal(format!("invalid resource request: {command}"));
                self.waiting.insert(request, (None, line));
                Output::Ask { request, ask: Arc::new(decode_ask(&command).ok_or_else(malformed)?) }
            }
            Want::Cancel(request) => {
                let request = RequestId(request);
                // The client may cancel a request before it learns that the connection was reset.
                if self.waiting.contains_key(&request) {
                    self.hang_up(request)?;
                }
                Output::Cancel { request }
            }
            Want::Event(json) => {
                let What::Client { event, .. } = report(&json)? else { return Err(garbled(&json)) };
                Output::Event(event)
            }
            Want::Choose { pick, count } => Output::Choose { label: pick.into(), count },
            Want::Wait(until) => Output::Wait { until },
            Want::Failed(reason) => return Err(LiveError::Internal(reason)),
        })
    }
}

fn report(line: &str) -> Result<What, LiveError> {
    Event::from_line(line).map(|event| event.what).map_err(|_| garbled(line))
}

fn garbled(line: &str) -> LiveError {
    LiveError::Internal(format!("invalid event from a client process: {line}"))
}
//@ waiting pending, settle take_pending, tell deliver_input, stopped suspended, report.line json, garbled.line json, line connection, hang_up close_request, LiveClient.want collect_output, want output, pick kind, report parse_event, garbled invalid_event
