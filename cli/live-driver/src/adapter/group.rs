//! The adapter processes of one run: starts them, warms them up and waits for their commands and answers.
//!
//! An adapter is the user's program, which calls its lock on request and prints each result as an *answer*. Before the
//! run, each adapter acquires and releases the lock once: the *warm-up*.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use locklab_core::application::Worker;
use locklab_core::lock_review::OptionalCalls;
use locklab_core::simulator::{Plan, ProgramView};
use locklab_core::time::Time;
use locklab_core::tr;
use locklab_core::wire::{ClientId, NodeId, Reply};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::process::Signal;

use super::client::{AdapterClient, Thread};
use super::lock::AdapterLock;
use super::messages;
use super::process::AdapterProcess;
use super::protocol::{self, AdapterMessage, CallResult};
use super::servers::AdapterServers;
use super::watchdog::Watchdog;
use crate::clock::adjustable_clock;
use crate::clock::shim::ServerClock;
use crate::clock::source::ClockSource;
use crate::deadline::{Deadline, IO_TIMEOUT};
use crate::error::{LiveError, LiveErrorKind};
use crate::net::forward::Listener;
use crate::proxy::Proxy;
use crate::redis::connection::items;
use crate::redis::node::Node;
use crate::redis::server_group::ServerGroup;
use crate::supervisor::Supervisor;

/// The time that an adapter has to print `ready`. It is long enough to start a JVM on a busy machine.
const READY_TIMEOUT: Duration = Duration::from_secs(30);

/// The longest sleep between two polls. Regular wake-ups let the driver measure its lag even while no command arrives.
const MAX_SLEEP: Duration = Duration::from_millis(25);

/// How long the warm-up keeps forwarding commands after the release has returned, in case it is asynchronous.
const RELEASE_GRACE_PERIOD: Duration = Duration::from_millis(50);

/// How to run the user's program.
#[derive(Clone, Debug)]
pub struct AdapterSpec {
    /// The shell command.
    pub command: String,
    /// The commands with which the program renews its lease in the background.
    pub watchdog: Watchdog,
    /// Whether the program's bytes go straight to the servers. The history then has only the results of its calls.
    pub bypasses_proxy: bool,
}

/// What the adapters of a run have told the driver besides their answers.
#[derive(Debug, Default)]
pub struct Transcript {
    /// The end of each adapter's output.
    pub log: String,
    /// The optional calls, such as `extend`, that the adapters support.
    pub calls: OptionalCalls,
    /// The source of each script that they sent, by digest.
    pub scripts: BTreeMap<String, String>,
}

/// The adapters of a run. A process can run several clients as threads, and is indexed by the id of the first one.
#[derive(Debug)]
pub struct AdapterGroup {
    spec: AdapterSpec,
    plan: Arc<Plan>,
    servers: AdapterServers,
    /// One for each server if the program bypasses the proxy, and otherwise none.
    login_relays: Vec<Listener>,
    calls: OptionalCalls,
    clients: Vec<Option<AdapterClient>>,
    /// Killed clients by index. Dropping one waits for its processes to exit, so they are kept until the run ends.
    killed: Vec<(usize, AdapterClient)>,
    /// The index and clock of each client whose clock has an offset.
    skewed_clocks: Vec<(usize, ServerClock)>,
    /// When the next poll of the adapters is due. Any delay beyond it counts as lag.
    next_poll: Option<Instant>,
}

impl AdapterGroup {
    /// Starts and warms up each client's adapter, and deletes the keys that the warm-up created.
    pub fn launch(
        spec: &AdapterSpec,
        plan: &Arc<Plan>,
        servers: &mut ServerGroup,
        proxies: &mut [Proxy],
        supervisor: &mut Supervisor,
    ) -> Result<AdapterGroup, LiveError> {
        let mut group = AdapterGroup {
            spec: spec.clone(),
            plan: plan.clone(),
            servers: AdapterServers::new(plan, servers)?,
            login_relays: Vec::new(),
            calls: OptionalCalls::default(),
            clients: plan.clients.iter().map(|_| None).collect(),
            killed: Vec::new(),
            skewed_clocks: Vec::new(),
            next_poll: None,
        };
        if spec.bypasses_proxy {
            group.login_relays = group.servers.open_login_relays(servers)?;
        }
        let mut masters: Vec<&mut Node> = servers.nodes.iter_mut().filter(|node| node.master().is_none()).collect();
        // The warm-up ends before any renewal, so it would not put the renewal scripts into the server's cache.
        for master in &mut masters {
            for source in spec.watchdog.scripts() {
                master.command(&["SCRIPT", "LOAD", source])?;
            }
        }
        for index in plan.processes().map(|first| usize::from(first.0)) {
            proxies[index].ports = group.servers.port_map(&proxies[index].addresses);
            group.start(index, /* holds */ 0, &proxies[index], supervisor)?;
            group.await_ready(index, proxies).map_err(|error| group.mention_topology(index, error))?;
            let keys_before: Vec<_> = masters.iter_mut().map(|master| keys(master)).collect::<Result<_, _>>()?;
            group.warm_up(index, proxies).map_err(|error| group.mention_topology(index, error))?;
            for (master, before) in masters.iter_mut().zip(keys_before) {
                for key in keys(master)?.difference(&before) {
                    master.command(&["DEL", key])?;
                }
            }
        }
        Ok(group)
    }

    pub fn transcript(&self) -> Transcript {
        let killed = self.killed.iter().map(|(index, client)| (*index, client));
        let running = self.clients.iter().enumerate().filter_map(|(index, client)| Some((index, client.as_ref()?)));
        let (mut lines, mut scripts) = (Vec::new(), BTreeMap::new());
        for (index, client) in killed.chain(running) {
            lines.extend(client.process.log().map(|line| format!("{}: {line}", self.plan.names[index])));
            scripts.extend(client.sessions.scripts.clone());
        }
        Transcript { log: lines.join("\n"), calls: self.calls, scripts }
    }

    /// Returns the index of a client's adapter and proxy.
    pub fn process_index(&self, client: ClientId) -> usize {
        usize::from(self.plan.clients[usize::from(client.0)].threads[0].0)
    }

    pub fn client(&mut self, client: ClientId) -> Result<&mut AdapterClient, LiveError> {
        let index = self.process_index(client);
        self.clients[index].as_mut().ok_or_else(|| LiveError::internal("the adapter is not running"))
    }

    /// Resets a client's connections to a server, if its program is running.
    pub fn reset_connections(&mut self, client: ClientId, proxies: &mut [Proxy], node: NodeId) {
        let index = self.process_index(client);
        if let Some(client) = &mut self.clients[index] {
            client.sessions.reset(&mut proxies[index], node);
        }
    }

    /// Starts a client's process unless it is running. Requests wait in its pipe until it is ready. `holds` is the
    /// number of critical sections that the client entered before a restart.
    pub fn start(
        &mut self,
        index: usize,
        holds: u32,
        proxy: &Proxy,
        supervisor: &mut Supervisor,
    ) -> Result<(), LiveError> {
        if self.clients[index].is_some() {
            return Ok(());
        }
        let (client, params) = (&self.plan.clients[index], &self.plan.params[0]);
        let relays = Vec::from_iter(self.login_relays.iter().map(Listener::address));
        let addresses = if self.spec.bypasses_proxy { &relays } else { &proxy.addresses };
        let mut environment = self.servers.environment(addresses);
        environment.push(("LOCK_TTL_MS", params.ttl.as_millis().to_string().into()));
        let skew = client.clock.offset_at(Time::START);
        if skew != 0 {
            let clock = adjustable_clock(&supervisor.create_temp_dir()?)?;
            clock.set_offset(skew);
            environment.extend(clock.environment());
            self.skewed_clocks.push((index, clock));
        }
        let process = AdapterProcess::start(&self.spec.command, environment, supervisor)?;
        let thread = |client: &ClientId| {
            let steps = &self.plan.clients[usize::from(client.0)].worker;
            let lock = AdapterLock::new(params.key.clone(), params.ttl, self.spec.watchdog.clone());
            let worker = Worker::new(steps.clone(), vec![lock.clone(); steps.locks.len()], holds);
            Thread { client: *client, lock, worker }
        };
        self.clients[index] = Some(AdapterClient::new(process, client.threads.iter().map(thread).collect()));
        Ok(())
    }

    pub fn kill(&mut self, client: ClientId) {
        let index = self.process_index(client);
        if let Some(client) = self.clients[index].take() {
            client.process.signal(Signal::KILL);
            self.killed.push((index, client));
        }
    }

    /// Waits until an adapter has printed `ready`.
    fn await_ready(&mut self, index: usize, proxies: &mut [Proxy]) -> Result<(), LiveError> {
        match self.relay_until_message(index, proxies, READY_TIMEOUT, &mut BTreeSet::new())? {
            Some(AdapterMessage::Ready(calls)) => self.calls = calls,
            _ => return Err(self.process(index).with_log(messages::not_ready(READY_TIMEOUT))),
        }
        Ok(())
    }

    /// Acquires and releases the lock once. This checks the adapter, and gives the run open connections, loaded
    /// classes and cached scripts, as in a long-running application.
    fn warm_up(&mut self, index: usize, proxies: &mut [Proxy]) -> Result<(), LiveError> {
        let (ttl, nodes) = (self.plan.params[0].ttl, self.plan.params[0].nodes.len());
        let mut used_addresses = BTreeSet::new();
        let acquire = protocol::acquire(&self.plan.params[0].key, ttl, ttl);
        for (operation, request) in [("acquire", acquire), ("release", protocol::release())] {
            self.process(index).send(&request);
            let problem = match self.relay_until_message(index, proxies, IO_TIMEOUT, &mut used_addresses)? {
                None => messages::no_answer(operation, IO_TIMEOUT.as_secs()),
                // A failed release is a flaw of the lock, which the run will report, and not a protocol error.
                Some(_) if operation == "release" => continue,
                // Keys in different hash slots are also a flaw for the run to report. There is nothing to release.
                Some(AdapterMessage::Answer(CallResult::Error(_) | CallResult::Failed))
                    if self.errors(index).any(|(_, code)| code == "CROSSSLOT") =>
                {
                    break;
                }
                Some(AdapterMessage::Answer(CallResult::Error(error))) => {
                    messages::acquire_error(&error, self.plan.replication.is_cluster())
                }
                // The acquire must have reached a majority of the nodes through the proxy.
                Some(_) if used_addresses.len() * 2 <= nodes && !self.spec.bypasses_proxy => {
                    messages::bypassed_proxy(used_addresses.len() as u64, nodes as u64)
                }
                Some(AdapterMessage::Answer(CallResult::Failed)) => messages::acquire_failed(),
                Some(_) => continue,
            };
            return Err(self.process(index).with_log(problem));
        }
        self.relay_until_message(index, proxies, RELEASE_GRACE_PERIOD, &mut used_addresses)?;
        self.check_clock(index)
    }

    /// Returns the command name and the code of each error reply that an adapter has got during the setup.
    fn errors(&self, index: usize) -> impl Iterator<Item = &(String, String)> {
        self.clients[index].iter().flat_map(|client| &client.sessions.errors)
    }

    /// Adds a hint about `--topology` to `error` if a standalone server rejected the adapter's `CLUSTER` or `SENTINEL`.
    fn mention_topology(&self, index: usize, error: LiveError) -> LiveError {
        let is_standalone = !self.plan.replication.is_automatic();
        // A library that went on to send lock commands was only probing for a cluster, so the hint would mislead.
        let sent_lock_command = self.clients[index].as_ref().is_some_and(|client| client.sessions.has_reached_server);
        if !is_standalone || sent_lock_command {
            return error;
        }
        match self.errors(index).find(|(command, _)| command == "CLUSTER" || command == "SENTINEL") {
            Some((command, _)) => messages::needs_topology(error, command),
            None => error,
        }
    }

    /// Fails if the client needs a clock offset, but its program has not loaded the clock shim.
    fn check_clock(&mut self, index: usize) -> Result<(), LiveError> {
        let Some((_, clock)) = self.skewed_clocks.iter().find(|(owner, _)| *owner == index) else { return Ok(()) };
        let process = self.clients[index].as_ref().and_then(|client| client.process.innermost_pid());
        if process.is_some_and(|process| clock.is_loaded_by(process)) {
            return Ok(());
        }
        Err(LiveError::not_applicable(tr!(
            "the program's clock cannot be skewed, because it does not read the time through the C library"
        )))
    }

    fn process(&mut self, index: usize) -> &mut AdapterProcess {
        &mut self.clients[index].as_mut().expect("all adapters run during the setup").process
    }

    /// Relays the traffic of all adapters until the one with index `awaited` is ready or answers. `used_addresses`
    /// collects the index of each proxy address to which that adapter sends a lock command.
    fn relay_until_message(
        &mut self,
        awaited: usize,
        proxies: &mut [Proxy],
        timeout: Duration,
        used_addresses: &mut BTreeSet<usize>,
    ) -> Result<Option<AdapterMessage>, LiveError> {
        let routes = self.servers.initial_routes();
        let deadline = Deadline::after(timeout);
        while !deadline.has_passed() {
            for (index, (client, proxy)) in self.clients.iter_mut().zip(proxies.iter_mut()).enumerate() {
                let Some(client) = client else { continue };
                client.read(proxy, &routes, &self.servers)?;
                let addresses = client.sessions.relay(proxy, &routes, &self.servers, /* is_setup */ true)?;
                // A lost lock is irrelevant before the run, and must not be taken for the awaited answer.
                client.inbox.retain(|message| *message != AdapterMessage::Lost);
                if index == awaited {
                    used_addresses.extend(addresses);
                    if let Some(message) = client.inbox.pop_front() {
                        return Ok(Some(message));
                    }
                }
            }
            self.sleep(proxies, MAX_SLEEP);
        }
        Ok(None)
    }

    /// Waits until a running client's adapter has output. Returns that client and the time, or `None` at `until`.
    /// `views` says for each client whether it is running, and which servers it can reach.
    pub fn wait(
        &mut self,
        until: Time,
        views: &[ProgramView],
        proxies: &mut [Proxy],
        clock: &mut ClockSource,
    ) -> Result<Option<(ClientId, Time)>, LiveError> {
        while !clock.time_until(until).is_zero() {
            // If this poll comes later than planned, the driver itself was stalled.
            let due = self.next_poll.replace(Instant::now());
            clock.record_stall(due.map_or(Duration::ZERO, |due| due.elapsed()));
            for (index, (client, proxy)) in self.clients.iter_mut().zip(proxies.iter_mut()).enumerate() {
                let Some(client) = client else { continue };
                let routes = self.servers.routes(views[index].routes.clone());
                client.read(proxy, &routes, &self.servers).map_err(|error| mention_fault(error, &self.plan))?;
                client.sessions.relay(proxy, &routes, &self.servers, /* is_setup */ false)?;
                if views[index].is_running
                    && let Some(ready) = client.ready_client()
                {
                    return Ok(Some((ready, clock.now(Time::START))));
                }
            }
            let timeout = clock.time_until(until).min(MAX_SLEEP);
            self.next_poll = self.next_poll.map(|due| due + timeout);
            self.sleep(proxies, timeout);
        }
        Ok(None)
    }

    /// Sleeps until a pipe or socket of a running adapter is readable.
    fn sleep(&self, proxies: &[Proxy], timeout: Duration) {
        let running = self.clients.iter().zip(proxies).filter_map(|(client, proxy)| Some((client.as_ref()?, proxy)));
        let descriptors = running.flat_map(|(client, proxy)| proxy.descriptors().chain(client.process.descriptors()));
        let mut descriptors: Vec<_> =
            descriptors.map(|descriptor| PollFd::from_borrowed_fd(descriptor, PollFlags::IN)).collect();
        // If a signal interrupts the sleep, the caller polls again.
        let _ = poll(&mut descriptors, Timespec::try_from(timeout).ok().as_ref());
    }
}

/// If the adapter exited in a run with faults, adds to the error that a fault may be the cause.
fn mention_fault(error: LiveError, plan: &Plan) -> LiveError {
    if error.kind == LiveErrorKind::AdapterExited && !plan.faults.is_empty() {
        return messages::exited_under_fault(error, &plan.header.scenario);
    }
    error
}

fn keys(node: &mut Node) -> Result<BTreeSet<String>, LiveError> {
    Ok(items(&node.command(&["KEYS", "*"])?).iter().filter_map(Reply::text).collect())
}
