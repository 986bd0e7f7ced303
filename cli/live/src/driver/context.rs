//! The state and behavior that all live backends share.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;

use locklab_core::history::Outcome;
use locklab_core::resource::{Resource, ResourceRequest};
use locklab_core::sim::Plan;
use locklab_core::time::LocalTime;
use locklab_core::wire::ClientId;
use locklab_core::worker::{Input, Output};
use rustix::process::Signal;

use crate::adapter::client::AdapterClient;
use crate::adapter::group::AdapterGroup;
use crate::client::{RemoteClient, Setup};
use crate::clock::source::ClockSource;
use crate::error::LiveError;
use crate::process::supervisor::Supervisor;
use crate::proxy::client::LiveClient;
use crate::proxy::link::Link;

/// The client processes, resource, clock and cleanup supervisor of a run.
#[derive(Debug)]
pub struct LiveContext {
    /// The current executable.
    program: PathBuf,
    /// The template for each client's configuration.
    setup: Setup,
    /// The client names, indexed by id.
    names: Vec<Arc<str>>,
    /// Present if the user's program takes the place of Locklab's own client processes.
    pub adapters: Option<AdapterGroup>,
    pub clients: Vec<LiveClient>,
    resource: Resource,
    /// Whether the lock sends its clients' time to Redis, so that their clocks need the server's epoch.
    sends_time: bool,
    /// How far an external Redis's clock is ahead of this machine's, in microseconds.
    pub server_clock_offset: i64,
    pub clock: ClockSource,
    pub supervisor: Supervisor,
}

impl LiveContext {
    /// Opens the links of all clients without starting their processes.
    pub fn new(
        plan: &Plan,
        program: PathBuf,
        setup: Setup,
        clock: ClockSource,
        supervisor: Supervisor,
    ) -> Result<LiveContext, LiveError> {
        let clients = plan.clients.iter().map(|_| LiveClient::new(plan.nodes.len())).collect::<Result<_, _>>()?;
        let info = &plan.header.resource;
        let resource = Resource::new(info.kind, info.guard, info.initial, info.cells.len());
        let sends_time = plan.topology.is_redis() && plan.lock.reads_clock();
        Ok(LiveContext {
            adapters: None,
            program,
            sends_time,
            server_clock_offset: 0,
            setup,
            names: plan.names.clone(),
            clients,
            resource,
            clock,
            supervisor,
        })
    }

    /// Starts all client processes and waits until they are ready. Call this before the clock starts.
    pub fn start_clients(&mut self) -> Result<(), LiveError> {
        let clients: Vec<ClientId> = self.client_ids().collect();
        for client in &clients {
            self.start(*client, 1, 0)?;
        }
        for client in clients {
            self.client(client).process()?.await_ready()?;
        }
        Ok(())
    }

    /// Returns the Unix time at time zero of the run by the servers' clock, in microseconds.
    pub fn epoch(&self) -> i64 {
        self.clock.epoch() + self.server_clock_offset
    }

    pub fn client_ids(&self) -> impl Iterator<Item = ClientId> + use<> {
        (0..self.clients.len()).map(|id| ClientId(u16::try_from(id).expect("client ids fit in u16")))
    }

    fn start(&mut self, client: ClientId, incarnation: u32, holds: u32) -> Result<(), LiveError> {
        let state = self.client(client);
        let (nodes, resource) = (state.links.iter().map(Link::address).collect(), state.resource.address());
        let setup = Setup { client: client.0, incarnation, holds, nodes, resource, ..self.setup.clone() };
        let process = RemoteClient::start(&self.program, setup)?;
        self.supervisor.register_processes([process.process_id()])?;
        self.client(client).process = Some(process);
        Ok(())
    }

    pub fn client(&mut self, client: ClientId) -> &mut LiveClient {
        &mut self.clients[usize::from(client.0)]
    }

    /// Returns a client's running adapter, if it has one, and its links.
    pub fn adapter(&mut self, client: ClientId) -> Option<(&mut AdapterClient, &mut LiveClient)> {
        Some((self.adapters.as_mut()?.client(client)?, &mut self.clients[usize::from(client.0)]))
    }

    /// Starts an incarnation of a client.
    pub fn spawn(&mut self, client: ClientId, incarnation: u32, holds: u32) -> Result<(), LiveError> {
        if let Some(adapters) = &mut self.adapters {
            let index = usize::from(client.0);
            return adapters.start(index, holds, &self.clients[index], &mut self.supervisor);
        }
        // The first incarnations were started in advance.
        if incarnation == 1 && self.client(client).process.is_some() {
            return Ok(());
        }
        self.start(client, incarnation, holds)?;
        self.client(client).process()?.await_ready()
    }

    /// Kills a client process and closes its connections.
    pub fn kill(&mut self, client: ClientId) {
        self.adapters.iter_mut().for_each(|adapters| adapters.kill(client));
        let client = self.client(client);
        client.process = None;
        client.pending.clear();
        client.links.iter_mut().for_each(Link::close_all_downstream);
        client.resource.close_all_downstream();
    }

    /// Pauses or resumes a client process.
    pub fn set_paused(&mut self, client: ClientId, paused: bool) -> Result<(), LiveError> {
        if let Some((adapter, _)) = self.adapter(client) {
            adapter.process.signal(if paused { Signal::STOP } else { Signal::CONT });
            return Ok(());
        }
        self.client(client).process()?.set_paused(paused)
    }

    /// Passes an optional input to a client and returns its next output.
    pub fn drive(&mut self, client: ClientId, now: LocalTime, input: Option<Input>) -> Result<Output, LiveError> {
        if let Some((adapter, proxy)) = self.adapter(client) {
            return Ok(adapter.drive(proxy, now, input));
        }
        let start = Instant::now();
        let now = if self.sends_time { LocalTime { wall: now.wall + self.epoch(), ..now } } else { now };
        let client = self.client(client);
        if let Some(input) = input {
            let notification = client.deliver_input(input)?;
            client.process()?.handle(now, notification)?;
        }
        let polled = client.process()?.poll(now)?;
        let output = client.collect_output(polled);
        self.clock.record_stall(start.elapsed());
        output
    }

    /// Applies a client's request to the resource.
    pub fn access_resource(&mut self, client: ClientId, request: &ResourceRequest) -> Outcome {
        let name = self.names[usize::from(client.0)].clone();
        self.resource.execute(&name, request)
    }
}

/// Implements the backend methods for clients and the resource by forwarding them to `self.context`.
macro_rules! delegate_to_context {
    () => {
        fn epoch(&self) -> i64 {
            self.context.epoch()
        }

        fn spawn(&mut self, client: ClientId, incarnation: u32, holds: u32) -> Result<(), LiveError> {
            self.context.spawn(client, incarnation, holds)
        }

        fn kill(&mut self, client: ClientId) -> Result<(), LiveError> {
            self.context.kill(client);
            Ok(())
        }

        fn set_paused(&mut self, client: ClientId, paused: bool) -> Result<(), LiveError> {
            self.context.set_paused(client, paused)
        }

        fn drive(&mut self, client: ClientId, now: LocalTime, input: Option<Input>) -> Result<Output, LiveError> {
            self.context.drive(client, now, input)
        }

        fn execute_on_resource(
            &mut self,
            client: ClientId,
            _request: RequestId,
            operation: &ResourceRequest,
        ) -> Result<Outcome, LiveError> {
            Ok(self.context.access_resource(client, operation))
        }
    };
}
pub(crate) use delegate_to_context;
