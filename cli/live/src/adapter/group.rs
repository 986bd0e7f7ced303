//! The adapter processes of one run: starts them, warms them up and waits for them to act.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use locklab_core::sim::{Plan, ProgramView, Route};
use locklab_core::time::Time;
use locklab_core::tr;
use locklab_core::wire::ClientId;
use locklab_core::worker::Worker;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::process::Signal;

use super::client::AdapterClient;
use super::lock::AdapterLock;
use super::process::AdapterProcess;
use super::protocol::{self, Answer, Message};
use super::watchdog::Watchdog;
use crate::clock::adjustable_clock;
use crate::clock::shim::ServerClock;
use crate::clock::source::ClockSource;
use crate::deadline::{Deadline, IO_TIMEOUT};
use crate::error::{AdapterProblem, LiveError};
use crate::process::supervisor::Supervisor;
use crate::proxy::client::LiveClient;
use crate::redis::endpoint::RedisEndpoint;

/// Enough for a JVM on a busy machine.
const READY_TIMEOUT: Duration = Duration::from_secs(30);

/// The longest sleep. Waking up regularly shows how late the driver would have been for a command.
const TICK: Duration = Duration::from_millis(25);

/// What remains of a run after the simulator has consumed its backend.
#[derive(Debug, Default)]
pub struct Record {
    /// The end of each adapter's output.
    pub log: Vec<String>,
    /// The Unix time at the start of the run, in microseconds.
    pub epoch: i64,
}

/// The adapters of a run, indexed like its clients.
#[derive(Debug)]
pub struct AdapterGroup {
    command: String,
    plan: Arc<Plan>,
    servers: Vec<RedisEndpoint>,
    watchdog: Watchdog,
    clients: Vec<Option<AdapterClient>>,
    /// Waiting for a killed process to disappear would stall the run, so that is left until its end.
    killed: Vec<(usize, AdapterClient)>,
    skewed_clocks: Vec<(usize, ServerClock)>,
    /// When the driver should next look at the adapters.
    due: Option<Instant>,
    pub record: Rc<RefCell<Record>>,
}

impl AdapterGroup {
    pub fn new(command: &str, plan: Arc<Plan>, servers: Vec<RedisEndpoint>, watchdog: Watchdog) -> AdapterGroup {
        let clients = plan.clients.iter().map(|_| None).collect();
        let (killed, skewed_clocks, record) = Default::default();
        AdapterGroup {
            command: command.to_owned(),
            plan,
            servers,
            watchdog,
            clients,
            killed,
            skewed_clocks,
            due: None,
            record,
        }
    }

    pub fn client(&mut self, client: ClientId) -> Option<&mut AdapterClient> {
        self.clients[usize::from(client.0)].as_mut()
    }

    /// Starts a client's process unless it is running. Requests wait in its pipe until it is ready.
    pub fn start(
        &mut self,
        index: usize,
        holds: u32,
        proxy: &LiveClient,
        supervisor: &mut Supervisor,
    ) -> Result<(), LiveError> {
        if self.clients[index].is_some() {
            return Ok(());
        }
        let (client, params) = (&self.plan.clients[index], &self.plan.params[0]);
        let links = &proxy.links[..params.nodes.len()];
        let urls: Vec<String> = links.iter().map(|link| format!("redis://{}", link.address())).collect();
        let mut environment = vec![
            ("REDIS_URL", urls[0].clone().into()),
            ("REDIS_URLS", urls.join(",").into()),
            ("LOCK_TTL_MS", params.ttl.as_millis().to_string().into()),
        ];
        let skew = client.clock.error(Time::START);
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
    pub fn await_ready(&mut self, index: usize, proxies: &mut [LiveClient]) -> Result<(), LiveError> {
        match self.set_up(index, proxies, READY_TIMEOUT, &mut BTreeSet::new())? {
            Some(_) => Ok(()),
            None => Err(self.process(index).error(AdapterProblem::NotReady(READY_TIMEOUT.as_secs()))),
        }
    }

    /// Acquires and releases the lock once. This checks the adapter, and gives the run open connections, loaded
    /// classes and cached scripts, as in a long-running application.
    pub fn warm_up(&mut self, index: usize, proxies: &mut [LiveClient]) -> Result<(), LiveError> {
        let (ttl, nodes) = (self.plan.params[0].ttl, self.plan.params[0].nodes.len());
        let mut used = BTreeSet::new();
        let acquire = protocol::acquire(&self.plan.params[0].key, ttl, ttl);
        for (operation, request) in [("acquire", acquire), ("release", protocol::release())] {
            self.process(index).send(&request);
            let problem = match self.set_up(index, proxies, IO_TIMEOUT, &mut used)? {
                None => AdapterProblem::NoAnswer(operation, IO_TIMEOUT.as_secs()),
                // A release that fails is a finding.
                Some(_) if operation == "release" => continue,
                Some(Message::Answer(Answer::Error(error))) => AdapterProblem::CannotAcquire(Some(error)),
                Some(_) if used.len() * 2 <= nodes => AdapterProblem::Bypassed(used.len() as u64, nodes as u64),
                Some(Message::Answer(Answer::Failed)) => AdapterProblem::CannotAcquire(None),
                Some(_) => continue,
            };
            return Err(self.process(index).error(problem));
        }
        // Lets the last commands of an asynchronous release through.
        self.set_up(index, proxies, TICK * 2, &mut used)?;
        self.check_clock(index)
    }

    fn check_clock(&mut self, index: usize) -> Result<(), LiveError> {
        let Some((_, clock)) = self.skewed_clocks.iter().find(|(owner, _)| *owner == index) else { return Ok(()) };
        let process = self.clients[index].as_ref().and_then(|client| client.process.innermost());
        if process.is_some_and(|process| clock.is_loaded_by(process)) {
            return Ok(());
        }
        Err(LiveError::NotApplicable(tr!(
            "the program's clock cannot be skewed, because it does not read the time through the C library",
            "该程序不通过 C 库读取时间，因此无法改变它的时钟"
        )))
    }

    fn process(&mut self, index: usize) -> &mut AdapterProcess {
        &mut self.clients[index].as_mut().expect("all adapters run during the setup").process
    }

    /// Relays all traffic until one adapter is ready or answers. Adds the addresses that it locked on to `used`.
    fn set_up(
        &mut self,
        awaited: usize,
        proxies: &mut [LiveClient],
        timeout: Duration,
        used: &mut BTreeSet<usize>,
    ) -> Result<Option<Message>, LiveError> {
        let routes: Vec<Route> = self.plan.params[0].nodes.iter().copied().map(Route::Open).collect();
        let deadline = Deadline::after(timeout);
        while !deadline.has_passed() {
            for (index, (client, proxy)) in self.clients.iter_mut().zip(proxies.iter_mut()).enumerate() {
                let Some(client) = client else { continue };
                client.read(proxy, &routes)?;
                let addresses = client.sessions.relay(proxy, &routes, &self.servers, true)?;
                client.inbox.retain(|message| *message != Message::Lost);
                if index == awaited {
                    used.extend(addresses);
                    if let Some(message) = client.inbox.pop_front() {
                        return Ok(Some(message));
                    }
                }
            }
            self.sleep(proxies, TICK);
        }
        Ok(None)
    }

    /// Returns the first running client whose program acts before `until`.
    pub fn wait(
        &mut self,
        until: Time,
        views: &[ProgramView],
        proxies: &mut [LiveClient],
        clock: &mut ClockSource,
    ) -> Result<Option<(ClientId, Time)>, LiveError> {
        if let ClockSource::Wall { start: None, .. } = clock {
            clock.wait_until(Time::START);
        }
        self.record.borrow_mut().epoch = clock.epoch();
        let remaining = || Duration::from_micros(until.0.saturating_sub(clock.now(Time::START).0));
        while !remaining().is_zero() {
            clock.record_stall(self.due.replace(Instant::now()).map_or(Duration::ZERO, |due| due.elapsed()));
            for (index, (client, proxy)) in self.clients.iter_mut().zip(proxies.iter_mut()).enumerate() {
                let Some(client) = client else { continue };
                client.read(proxy, &views[index].routes)?;
                client.sessions.relay(proxy, &views[index].routes, &self.servers, false)?;
                if views[index].is_running && client.has_output() {
                    return Ok(Some((ClientId(index as u16), clock.now(Time::START))));
                }
            }
            let timeout = remaining().min(TICK);
            self.due = self.due.map(|due| due + timeout);
            self.sleep(proxies, timeout);
        }
        Ok(None)
    }

    /// Sleeps until a pipe or socket of a live adapter is readable.
    fn sleep(&self, proxies: &[LiveClient], timeout: Duration) {
        let live = self.clients.iter().zip(proxies).filter_map(|(client, proxy)| Some((client.as_ref()?, proxy)));
        let descriptors = live.flat_map(|(client, proxy)| {
            proxy.links.iter().flat_map(|link| link.descriptors()).chain(client.process.descriptors())
        });
        let mut descriptors: Vec<_> =
            descriptors.map(|descriptor| PollFd::from_borrowed_fd(descriptor, PollFlags::IN)).collect();
        // After an interruption, the caller simply looks again.
        let _ = poll(&mut descriptors, Timespec::try_from(timeout).ok().as_ref());
    }
}

impl Drop for AdapterGroup {
    fn drop(&mut self) {
        let live = self.clients.drain(..).enumerate().filter_map(|(index, client)| Some((index, client?)));
        for (index, client) in self.killed.drain(..).chain(live) {
            let lines = client.process.log().map(|line| format!("{}: {line}", self.plan.names[index]));
            self.record.borrow_mut().log.extend(lines);
        }
    }
}
