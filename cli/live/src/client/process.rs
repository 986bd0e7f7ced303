//! The main loop of a client process.

use std::io::{self, BufRead, Write};
use std::net::SocketAddr;

use locklab_core::history::{Event, What};
use locklab_core::locks::Client as LockClient;
use locklab_core::time::{LocalTime, Time};
use locklab_core::wire::{ClientId, NodeId, RequestId};
use locklab_core::worker::{Input, Output, Worker};

use super::pool::Lines;
use super::protocol::{Order, Setup, Told, Want};
use crate::proxy::resource::{decode_outcome, encode_ask};

/// Handles the driver's messages until the pipe closes or an error occurs.
pub fn run(orders: impl BufRead, mut reports: impl Write) {
    let mut client = None;
    for order in orders.lines() {
        let Ok(order) = order else { return };
        if let Err(reason) = obey(&mut client, &order, &mut reports) {
            // This fails only if the driver is gone.
            let _ = report(&mut reports, &Want::Failed(reason.to_string()));
            return;
        }
    }
}

fn obey(client: &mut Option<Client>, order: &str, reports: &mut impl Write) -> io::Result<()> {
    match serde_json::from_str(order)? {
        Order::Setup(setup) => {
            *client = Some(Client::new(*setup)?);
            // The driver waits for this acknowledgement before it starts the clock.
            report(reports, &Want::Wait(None))
        }
        Order::Handle { wall, monotonic, told } => ready(client)?.handle(LocalTime { wall, monotonic }, told),
        Order::Poll { wall, monotonic } => {
            let want = ready(client)?.poll(LocalTime { wall, monotonic })?;
            report(reports, &want)
        }
    }
}

fn ready(client: &mut Option<Client>) -> io::Result<&mut Client> {
    client.as_mut().ok_or_else(|| io::Error::other("the first message must be Setup"))
}

fn report(reports: &mut impl Write, want: &Want) -> io::Result<()> {
    serde_json::to_writer(&mut *reports, want)?;
    reports.write_all(b"\n")?;
    reports.flush()
}

struct Client {
    id: ClientId,
    worker: Worker<LockClient>,
    nodes: Vec<SocketAddr>,
    resource: SocketAddr,
    lines: Lines,
}

impl Client {
    fn new(setup: Setup) -> io::Result<Client> {
        let id = ClientId(setup.client);
        let worker = crate::driver::worker(&setup).map_err(io::Error::other)?;
        Ok(Client { id, worker, nodes: setup.nodes, resource: setup.resource, lines: Lines::default() })
    }

    fn handle(&mut self, now: LocalTime, told: Told) -> io::Result<()> {
        let input = match told {
            Told::Start => Input::Start,
            Told::Timer => Input::Timer,
            Told::Suspend(stopped) => Input::Suspend(stopped),
            Told::Chosen(index) => Input::Chosen(index),
            Told::Reply(request) => {
                let request = RequestId(request);
                Input::Reply { request, reply: self.lines.reply(request)? }
            }
            Told::Answer(request) => {
                let request = RequestId(request);
                let reply = self.lines.reply(request)?;
                let outcome =
                    decode_outcome(&reply).ok_or_else(|| io::Error::other("invalid reply from the resource"))?;
                Input::Answer { request, outcome }
            }
            Told::Push { from, line } => Input::Push { from: NodeId(from), message: self.lines.message(line)? },
            Told::Disconnected(request) => {
                let request = RequestId(request);
                self.lines.close(request);
                Input::Disconnected { request }
            }
        };
        self.worker.handle(now, input);
        Ok(())
    }

    fn poll(&mut self, now: LocalTime) -> io::Result<Want> {
        Ok(match self.worker.poll(now) {
            Output::Send { to, request, phase, code, command } => {
                let address =
                    self.nodes.get(usize::from(to.0)).ok_or_else(|| io::Error::other("no link to this node"))?;
                let line = self.lines.send(*address, request, &command)?;
                let sent = What::Sent { client: self.id, node: to, request, phase, code, command };
                Want::Send { sent: told(now, sent), line }
            }
            Output::Ask { request, ask } => {
                Want::Ask { request: request.0, line: self.lines.send(self.resource, request, &encode_ask(&ask))? }
            }
            Output::Cancel { request } => {
                self.lines.close(request);
                Want::Cancel(request.0)
            }
            Output::Event(event) => Want::Event(told(now, What::Client { client: self.id, event })),
            Output::Choose { label, count } => Want::Choose { pick: label.into(), count },
            Output::Wait { until } => Want::Wait(until),
        })
    }
}

/// Serializes an event with the client's monotonic time. The driver replaces it with the simulation time.
fn told(now: LocalTime, what: What) -> String {
    Event { at: Time(u64::try_from(now.monotonic).unwrap_or(0)), what }.to_line()
}
//@ orders messages, order message, reports writer, report write_output, obey dispatch, want output, obey.told input, handle.told event, told encode_event, ready initialized, lines pool, line port, what kind, stopped suspended, ask operation
