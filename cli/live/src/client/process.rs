//! The main loop of a client process.

use std::io::{self, BufRead, Write};
use std::net::SocketAddr;

use locklab_core::history::{Event, EventKind};
use locklab_core::locks::Client as LockClient;
use locklab_core::time::{LocalTime, Time};
use locklab_core::wire::{ClientId, LockId, NodeId, RequestId};
use locklab_core::worker::{Input, Output, Worker};

use super::pool::ConnectionPool;
use super::protocol::{ClientInput, ClientOutput, DriverMessage, Setup};
use crate::proxy::resource::{decode_outcome, encode_request};

/// Handles the driver's messages until the pipe closes or an error occurs.
pub fn run(messages: impl BufRead, mut writer: impl Write) {
    let mut client = None;
    for message in messages.lines() {
        let Ok(message) = message else { return };
        if let Err(error) = dispatch(&mut client, &message, &mut writer) {
            // This fails only if the driver is gone.
            let _ = write_output(&mut writer, &ClientOutput::Failed(error.to_string()));
            return;
        }
    }
}

fn dispatch(client: &mut Option<Client>, message: &str, writer: &mut impl Write) -> io::Result<()> {
    match serde_json::from_str(message)? {
        DriverMessage::Setup(setup) => {
            *client = Some(Client::new(*setup)?);
            // The driver waits for this acknowledgement before it starts the clock.
            write_output(writer, &ClientOutput::Wait(None))
        }
        DriverMessage::Handle { wall, monotonic, input } => {
            initialized(client)?.handle(LocalTime { wall, monotonic }, input)
        }
        DriverMessage::Poll { wall, monotonic } => {
            let output = initialized(client)?.poll(LocalTime { wall, monotonic })?;
            write_output(writer, &output)
        }
    }
}

fn initialized(client: &mut Option<Client>) -> io::Result<&mut Client> {
    client.as_mut().ok_or_else(|| io::Error::other("the first message must be Setup"))
}

fn write_output(writer: &mut impl Write, output: &ClientOutput) -> io::Result<()> {
    serde_json::to_writer(&mut *writer, output)?;
    writer.write_all(b"\n")?;
    writer.flush()
}

struct Client {
    id: ClientId,
    worker: Worker<LockClient>,
    nodes: Vec<SocketAddr>,
    resource: SocketAddr,
    pool: ConnectionPool,
}

impl Client {
    fn new(setup: Setup) -> io::Result<Client> {
        let id = ClientId(setup.client);
        let worker = crate::driver::build_worker(&setup).map_err(io::Error::other)?;
        Ok(Client { id, worker, nodes: setup.nodes, resource: setup.resource, pool: ConnectionPool::default() })
    }

    fn handle(&mut self, now: LocalTime, input: ClientInput) -> io::Result<()> {
        let input = match input {
            ClientInput::Start => Input::Start,
            ClientInput::Timer => Input::Timer,
            ClientInput::Suspend(suspended) => Input::Suspend(suspended),
            ClientInput::Chosen(index) => Input::Chosen(index),
            ClientInput::Reply(request) => {
                let request = RequestId(request);
                Input::Reply { request, reply: self.pool.reply(request)? }
            }
            ClientInput::ResourceReply(request) => {
                let request = RequestId(request);
                let reply = self.pool.reply(request)?;
                let outcome =
                    decode_outcome(&reply).ok_or_else(|| io::Error::other("invalid reply from the resource"))?;
                Input::ResourceReply { request, outcome }
            }
            ClientInput::Push { from, port } => Input::Push { from: NodeId(from), message: self.pool.message(port)? },
            ClientInput::StarveRenewal(starved) => Input::StarveRenewal(starved),
            ClientInput::SharedToken { lock, token } => Input::SharedToken { lock: LockId(lock), token: token.into() },
            ClientInput::Refused(request) => {
                self.pool.close(RequestId(request));
                Input::Refused { request: RequestId(request) }
            }
            ClientInput::Disconnected(request) => {
                let request = RequestId(request);
                self.pool.close(request);
                Input::Disconnected { request }
            }
        };
        self.worker.handle(now, input);
        Ok(())
    }

    fn poll(&mut self, now: LocalTime) -> io::Result<ClientOutput> {
        Ok(match self.worker.poll(now) {
            Output::Send { to, request, phase, code: location, command } => {
                let address =
                    self.nodes.get(usize::from(to.0)).ok_or_else(|| io::Error::other("no link to this node"))?;
                let port = self.pool.send(*address, request, &command)?;
                let sent = EventKind::Sent { client: self.id, node: to, request, phase, location, command };
                ClientOutput::Send { sent: encode_event(now, sent), port }
            }
            Output::ResourceRequest { request, resource_request } => ClientOutput::ResourceRequest {
                request: request.0,
                port: self.pool.send(self.resource, request, &encode_request(&resource_request))?,
            },
            Output::ShareToken { lock, token } => ClientOutput::ShareToken { lock: lock.0, token: token.to_string() },
            Output::Cancel { request, reason } => {
                self.pool.close(request);
                ClientOutput::Cancel(request.0, reason)
            }
            Output::Event(event) => {
                ClientOutput::Event(encode_event(now, EventKind::Client { client: self.id, event }))
            }
            Output::Choose { label, count } => ClientOutput::Choose { kind: label, count },
            Output::Wait { until } => ClientOutput::Wait(until),
        })
    }
}

/// Serializes an event with the client's monotonic time. The driver replaces it with the simulation time.
fn encode_event(now: LocalTime, kind: EventKind) -> String {
    Event { at: Time(u64::try_from(now.monotonic).unwrap_or(0)), kind }.to_json()
}
