//! The state and behavior that all live backends share.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;

use locklab_core::history::Outcome;
use locklab_core::resource::{Ask, Resource};
use locklab_core::sim::Plan;
use locklab_core::time::LocalTime;
use locklab_core::wire::ClientId;
use locklab_core::worker::{Input, Output};

use crate::client::{RemoteClient, Setup};
use crate::clock::source::Pace;
use crate::error::LiveError;
use crate::process::supervisor::{Belonging, Supervisor};
use crate::proxy::client::LiveClient;
use crate::proxy::link::Link;

/// The client processes, resource, clock and cleanup supervisor of a run.
#[derive(Debug)]
pub struct Crew {
    /// The current executable.
    program: PathBuf,
    /// The template for each client's configuration.
    setup: Setup,
    /// The client names, indexed by id.
    names: Vec<Arc<str>>,
    pub clients: Vec<LiveClient>,
    resource: Resource,
    pub pace: Pace,
    pub supervisor: Supervisor,
}

impl Crew {
    /// Opens the links of all clients without starting their processes.
    pub fn new(
        plan: &Plan,
        program: PathBuf,
        setup: Setup,
        pace: Pace,
        supervisor: Supervisor,
    ) -> Result<Crew, LiveError> {
        let clients = plan.clients.iter().map(|_| LiveClient::new(plan.nodes.len())).collect::<Result<_, _>>()?;
        let info = &plan.header.resource;
        let resource = Resource::new(info.kind, info.guard, info.initial, info.cells.len());
        Ok(Crew { program, setup, names: plan.names.clone(), clients, resource, pace, supervisor })
    }

    /// Starts all client processes and waits until they are ready. Call this before the clock starts.
    pub fn begin(&mut self) -> Result<(), LiveError> {
        let clients: Vec<ClientId> = self.ids().collect();
        for client in &clients {
            self.start(*client, 1, 0)?;
        }
        for client in clients {
            self.client(client).process()?.await_ready()?;
        }
        Ok(())
    }

    pub fn ids(&self) -> impl Iterator<Item = ClientId> + use<> {
        (0..self.clients.len()).map(|id| ClientId(u16::try_from(id).expect("client ids fit in u16")))
    }

    fn start(&mut self, client: ClientId, life: u32, holds: u32) -> Result<(), LiveError> {
        let state = self.client(client);
        let (nodes, resource) = (state.links.iter().map(Link::address).collect(), state.resource.address());
        let setup = Setup { client: client.0, life, holds, nodes, resource, ..self.setup.clone() };
        let process = RemoteClient::start(&self.program, setup)?;
        self.supervisor.entrust(&Belonging::process(process.process_id()))?;
        self.client(client).process = Some(process);
        Ok(())
    }

    pub fn client(&mut self, client: ClientId) -> &mut LiveClient {
        &mut self.clients[usize::from(client.0)]
    }

    /// Starts an incarnation of a client.
    pub fn spawn(&mut self, client: ClientId, life: u32, holds: u32) -> Result<(), LiveError> {
        // The first incarnations were started in advance.
        if life == 1 && self.client(client).process.is_some() {
            return Ok(());
        }
        self.start(client, life, holds)?;
        self.client(client).process()?.await_ready()
    }

    /// Kills a client process and closes its connections.
    pub fn kill(&mut self, client: ClientId) {
        let client = self.client(client);
        client.process = None;
        client.waiting.clear();
        client.links.iter_mut().for_each(Link::lose_client);
        client.resource.lose_client();
    }

    /// Pauses or resumes a client process.
    pub fn freeze(&mut self, client: ClientId, frozen: bool) -> Result<(), LiveError> {
        self.client(client).process()?.suspend(frozen)
    }

    /// Passes an optional input to a client and returns its next output.
    pub fn drive(&mut self, client: ClientId, now: LocalTime, input: Option<Input>) -> Result<Output, LiveError> {
        let asked = Instant::now();
        let client = self.client(client);
        if let Some(input) = input {
            let told = client.tell(input)?;
            client.process()?.handle(now, told)?;
        }
        let want = client.process()?.poll(now)?;
        let output = client.want(want);
        self.pace.held_up(asked.elapsed());
        output
    }

    /// Applies a client's request to the resource.
    pub fn answer(&mut self, client: ClientId, ask: &Ask) -> Outcome {
        let name = self.names[usize::from(client.0)].clone();
        self.resource.answer(&name, ask)
    }
}

/// Implements the backend methods for time, clients and the resource by forwarding them to `self.context`.
macro_rules! delegate_to_context {
    () => {
        fn reach(&mut self, now: Time) -> Result<Time, LiveError> {
            Ok(self.crew.pace.reach(now))
        }

        fn spawn(&mut self, client: ClientId, life: u32, holds: u32) -> Result<(), LiveError> {
            self.crew.spawn(client, life, holds)
        }

        fn kill(&mut self, client: ClientId) -> Result<(), LiveError> {
            self.crew.kill(client);
            Ok(())
        }

        fn freeze(&mut self, client: ClientId, frozen: bool) -> Result<(), LiveError> {
            self.crew.freeze(client, frozen)
        }

        fn drive(&mut self, client: ClientId, now: LocalTime, input: Option<Input>) -> Result<Output, LiveError> {
            self.crew.drive(client, now, input)
        }

        fn answer(&mut self, client: ClientId, _request: RequestId, ask: &Ask) -> Result<Outcome, LiveError> {
            Ok(self.crew.answer(client, ask))
        }
    };
}
pub(crate) use delegate_to_context;
//@ Crew LiveContext, pace clock, begin start_clients, ids client_ids, life incarnation, freeze set_paused, frozen paused, asked start, told notification, want polled, answer access_resource, ask request
