//! The adapter processes of one run: starts them, warms them up and waits for their commands and answers.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use locklab_core::sim::{Plan, ProgramView, Route};
use locklab_core::time::Time;
use locklab_core::tr;
use locklab_core::wire::{ClientId, NodeId, Reply};
use locklab_core::worker::Worker;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::process::Signal;

use super::client::AdapterClient;
use super::lock::AdapterLock;
use super::messages;
use super::process::AdapterProcess;
use super::protocol::{self, Answer, Message};
use super::watchdog::Watchdog;
use crate::clock::adjustable_clock;
use crate::clock::shim::ServerClock;
use crate::clock::source::ClockSource;
use crate::deadline::{Deadline, IO_TIMEOUT};
use crate::error::{LiveError, LiveErrorKind};
use crate::proxy::Proxy;
use crate::redis::connection::items;
use crate::redis::endpoint::RedisEndpoint;
use crate::redis::node::Node;
use crate::supervisor::Supervisor;

/// The time that an adapter has to print `ready`. It is long enough to start a JVM on a busy machine.
const READY_TIMEOUT: Duration = Duration::from_secs(30);

/// The longest sleep between two polls. Regular wake-ups let the driver measure its lag even while no command arrives.
const MAX_SLEEP: Duration = Duration::from_millis(25);

/// How long the warm-up keeps forwarding commands after the release has returned, in case it is asynchronous.
const RELEASE_GRACE_PERIOD: Duration = Duration::from_millis(50);

/// The adapters of a run, indexed like its clients.
#[derive(Debug)]
pub struct AdapterGroup {
    command: String,
    plan: Arc<Plan>,
    servers: Vec<RedisEndpoint>,
    watchdog: Watchdog,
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
        command: &str,
        watchdog: &Watchdog,
        plan: &Arc<Plan>,
        nodes: &mut [Node],
        proxies: &mut [Proxy],
        supervisor: &mut Supervisor,
    ) -> Result<AdapterGroup, LiveError> {
        let mut group = AdapterGroup {
            command: command.to_owned(),
            plan: plan.clone(),
            servers: nodes.iter().map(|node| node.endpoint().clone()).collect(),
            watchdog: watchdog.clone(),
            clients: plan.clients.iter().map(|_| None).collect(),
            killed: Vec::new(),
            skewed_clocks: Vec::new(),
            next_poll: None,
        };
        let masters = &mut nodes[..plan.params[0].nodes.len()];
        for master in masters.iter_mut() {
            for source in watchdog.scripts() {
                master.command(&["SCRIPT", "LOAD", source])?;
            }
        }
        for index in 0..plan.clients.len() {
            group.start(index, /* holds */ 0, &proxies[index], supervisor)?;
            group.await_ready(index, proxies)?;
            let keys_before: Vec<_> = masters.iter_mut().map(keys).collect::<Result<_, _>>()?;
            group.warm_up(index, proxies)?;
            for (master, before) in masters.iter_mut().zip(keys_before) {
                for key in keys(master)?.difference(&before) {
                    master.command(&["DEL", key])?;
                }
            }
        }
        Ok(group)
    }

    /// Returns the end of each adapter's output.
    pub fn log(&self) -> String {
        let killed = self.killed.iter().map(|(index, client)| (*index, client));
        let running = self.clients.iter().enumerate().filter_map(|(index, client)| Some((index, client.as_ref()?)));
        let mut lines = Vec::new();
        for (index, client) in killed.chain(running) {
            lines.extend(client.process.log().map(|line| format!("{}: {line}", self.plan.names[index])));
        }
        lines.join("\n")
    }

    pub fn client(&mut self, client: ClientId) -> Result<&mut AdapterClient, LiveError> {
        self.clients[usize::from(client.0)].as_mut().ok_or_else(|| LiveError::internal("the adapter is not running"))
    }

    /// Resets a client's connections to a server, if its program is running.
    pub fn reset_connections(&mut self, client: ClientId, proxy: &mut Proxy, node: NodeId) {
        if let Some(client) = &mut self.clients[usize::from(client.0)] {
            client.sessions.reset(proxy, node);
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
        let addresses = &proxy.addresses[..params.nodes.len()];
        let urls: Vec<String> = addresses.iter().map(|address| format!("redis://{address}")).collect();
        let mut environment = vec![
            ("REDIS_URL", urls[0].clone().into()),
            ("REDIS_URLS", urls.join(",").into()),
            ("LOCK_TTL_MS", params.ttl.as_millis().to_string().into()),
        ];
        let skew = client.clock.offset_at(Time::START);
        if skew != 0 {
            let clock = adjustable_clock(&supervisor.create_temp_dir()?)?;
            clock.set_offset(skew);
            environment.extend(clock.environment());
            self.skewed_clocks.push((index, clock));
        }
        let process = AdapterProcess::start(&self.command, environment, supervisor)?;
        let lock = AdapterLock::new(params.key.clone(), params.ttl, self.watchdog.clone());
        let worker = Worker::new(client.worker.clone(), vec![lock.clone(); client.worker.locks.len()], holds);
        self.clients[index] = Some(AdapterClient::new(process, lock, worker));
        Ok(())
    }

    pub fn kill(&mut self, client: ClientId) {
        let index = usize::from(client.0);
        if let Some(client) = self.clients[index].take() {
            client.process.signal(Signal::KILL);
            self.killed.push((index, client));
        }
    }

    /// Waits until an adapter has printed `ready`.
    fn await_ready(&mut self, index: usize, proxies: &mut [Proxy]) -> Result<(), LiveError> {
        match self.relay_until_message(index, proxies, READY_TIMEOUT, &mut BTreeSet::new())? {
            Some(_) => Ok(()),
            None => Err(self.process(index).with_log(messages::not_ready(READY_TIMEOUT))),
        }
    }

    /// Acquires and releases the lock once. This checks the adapter, and gives the run open connections, loaded
    /// classes and cached scripts, as in a long-running application.
    fn warm_up(&mut self, index: usize, proxies: &mut [Proxy]) -> Result<(), LiveError> {
        let (ttl, nodes) = (self.plan.params[0].ttl, self.plan.params[0].nodes.len());
        let mut used = BTreeSet::new();
        let acquire = protocol::acquire(&self.plan.params[0].key, ttl, ttl);
        for (operation, request) in [("acquire", acquire), ("release", protocol::release())] {
            self.process(index).send(&request);
            let problem = match self.relay_until_message(index, proxies, IO_TIMEOUT, &mut used)? {
                None => messages::no_answer(operation, IO_TIMEOUT.as_secs()),
                // A failed release is a flaw of the lock, which the run will report, and not a protocol error.
                Some(_) if operation == "release" => continue,
                Some(Message::Answer(Answer::Error(error))) => messages::acquire_error(&error),
                // The acquire must reach a majority of the nodes.
                Some(_) if used.len() * 2 <= nodes => messages::bypassed_proxy(used.len() as u64, nodes as u64),
                Some(Message::Answer(Answer::Failed)) => messages::acquire_failed(),
                Some(_) => continue,
            };
            return Err(self.process(index).with_log(problem));
        }
        self.relay_until_message(index, proxies, RELEASE_GRACE_PERIOD, &mut used)?;
        self.check_clock(index)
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

    /// Relays the traffic of all adapters until the one with index `awaited` is ready or answers. Adds the index of
    /// each proxy address to which that adapter sent a lock command to `used`.
    fn relay_until_message(
        &mut self,
        awaited: usize,
        proxies: &mut [Proxy],
        timeout: Duration,
        used: &mut BTreeSet<usize>,
    ) -> Result<Option<Message>, LiveError> {
        let routes: Vec<Route> = self.plan.params[0].nodes.iter().copied().map(Route::Open).collect();
        let deadline = Deadline::after(timeout);
        while !deadline.has_passed() {
            for (index, (client, proxy)) in self.clients.iter_mut().zip(proxies.iter_mut()).enumerate() {
                let Some(client) = client else { continue };
                client.read(proxy, &routes)?;
                let addresses = client.sessions.relay(proxy, &routes, &self.servers, /* is_setup */ true)?;
                client.inbox.retain(|message| *message != Message::Lost);
                if index == awaited {
                    used.extend(addresses);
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
    pub fn wait(
        &mut self,
        until: Time,
        views: &[ProgramView],
        proxies: &mut [Proxy],
        clock: &mut ClockSource,
    ) -> Result<Option<(ClientId, Time)>, LiveError> {
        while !clock.time_until(until).is_zero() {
            clock.record_stall(self.next_poll.replace(Instant::now()).map_or(Duration::ZERO, |due| due.elapsed()));
            for (index, (client, proxy)) in self.clients.iter_mut().zip(proxies.iter_mut()).enumerate() {
                let Some(client) = client else { continue };
                client.read(proxy, &views[index].routes).map_err(|error| mention_fault(error, &self.plan))?;
                client.sessions.relay(proxy, &views[index].routes, &self.servers, /* is_setup */ false)?;
                if views[index].is_running && client.has_output() {
                    return Ok(Some((ClientId(index as u16), clock.now(Time::START))));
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
