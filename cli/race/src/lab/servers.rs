//! Runs `setup`, and starts the application's servers and workers.

use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::sync::mpsc;
use std::time::Duration;

use locklab_core::time::Span;
use locklab_core::tr;
use locklab_live_driver::LiveError;
use locklab_live_driver::toolkit::{Listener, Open, ProxiedConnection};

use super::application::Application;
use super::database::Databases;
use super::environment::port_variable;
use super::stop::Stop;
use crate::step::Origin;

/// A worker is ready once it has connected to a proxy, and has opened no further connection for this long.
const WORKER_QUIET: Duration = Duration::from_millis(500);

/// A server that stays silent is taken to be ready after this time, if its first action can be retried.
const WORKER_LIMIT: Span = Span::from_secs(10);

/// The pause between two attempts to connect to a server that is starting.
const PROBE_INTERVAL: Span = Span::from_millis(10);

/// Runs `setup`, starts the servers, and remembers the data after both.
///
/// Some set-up must precede the servers (a migration, a consumer group), and some needs them (a log-in). So `setup`
/// starts first, and the servers start when it ends or when it connects to one of their ports, whichever is earlier.
pub fn set_up(application: &mut Application) -> Result<(), Stop> {
    for (index, port) in application.environment.ports.iter().enumerate() {
        if accepts(*port) {
            let problem = tr!(
                "the port {port} of {server} is already in use",
                port = port.to_string(),
                server = application.server_name(index)
            );
            return Err(Stop::could_not_run(
                problem,
                Some(tr!("stop the process that uses it; Locklab starts the server itself")),
            ));
        }
    }
    if application.spec.has_snapshot {
        Databases::find(&application.environment).check_before_setup()?;
    }
    match &application.spec.setup {
        Some(command) => run_setup(application, command)?,
        None => start(application)?,
    }
    application.take_snapshot()
}

fn run_setup(application: &mut Application, command: &str) -> Result<(), Stop> {
    application.console.show_status(&tr!("Running `setup`"));
    // Until the servers start, placeholders listen on their ports and keep the connections that `setup` opens.
    let (sender, callers) = mpsc::channel();
    let mut placeholders = Vec::new();
    for port in &application.environment.ports {
        let sender = sender.clone();
        let placeholder = Listener::open(*port, move |caller| sender.send(caller).map_err(std::io::Error::other));
        placeholders.push(placeholder.map_err(LiveError::listen)?);
    }
    let setup = application.shell.spawn("setup", command, &application.environment.direct)?;
    // A migration or a build can take much longer than a server's start.
    let limit = Span(application.options.start_limit().micros().saturating_mul(10));
    let mut waiting: Vec<TcpStream> = Vec::new();
    application.wait_until(limit, |_| {
        waiting.extend(callers.try_iter());
        Ok(!waiting.is_empty() || setup.exit().is_some())
    })?;
    drop(placeholders);
    waiting.extend(callers.try_iter());

    let is_needed_now = !waiting.is_empty();
    if is_needed_now {
        start(application)?;
        for caller in waiting {
            // If this fails, `setup` sees a closed connection.
            let _ = caller.local_addr().and_then(|server| ProxiedConnection::forward(caller, server, Open, Open));
        }
        application.wait_until(limit, |_| Ok(setup.exit().is_some()))?;
    }
    if setup.exit().is_none() {
        return Err(application.timeout_error("setup", limit, &setup));
    }
    application.expect_success("setup", setup)?;
    if is_needed_now { Ok(()) } else { start(application) }
}

/// Starts the servers one after the other, in place of any that are running.
pub fn start(application: &mut Application) -> Result<(), Stop> {
    application.servers.clear();
    for (index, command) in application.spec.servers.iter().enumerate() {
        application.console.show_status(&tr!("Starting {server}", server = application.server_name(index)));
        let connections = application.recorder.state().connections;
        let process = application.shell.spawn(
            &format!("server-{index}"),
            command,
            &application.environment.proxied[&Origin::Server(index)],
        )?;
        application.servers.push(process);
        if application.spec.mentions(&port_variable(index)) {
            await_port(application, index)?;
        } else {
            await_worker(application, index, connections)?;
        }
    }
    Ok(())
}

/// Returns whether there are servers, and none of them listens on its port.
pub fn has_no_open_port(application: &Application) -> bool {
    !application.servers.is_empty() && !application.environment.ports.iter().any(|port| accepts(*port))
}

fn await_port(application: &mut Application, index: usize) -> Result<(), Stop> {
    let port = application.environment.ports[index];
    let limit = application.options.start_limit();
    if application.wait_until(limit, |application| probe(application, port))? {
        return Ok(());
    }
    let variable = port_variable(index);
    let problem = tr!(
        "{server} did not listen on ${variable} within {limit}",
        server = application.server_name(index),
        variable,
        limit
    );
    let hint = tr!(
        "make it listen on 127.0.0.1:${variable}, or set {variable} under `[env]`; if it is only slow, raise --timeout",
        variable
    );
    Err(Stop::could_not_run(application.with_output(problem, &application.servers[index]), Some(hint)))
}

/// Waits for a server whose port variable no command mentions. It is probably a worker, which listens on no port.
fn await_worker(application: &mut Application, index: usize, connections_before: u64) -> Result<(), Stop> {
    let port = application.environment.ports[index];
    let is_ready = |application: &mut Application| {
        let has_settled = {
            let state = application.recorder.state();
            state.connections > connections_before && state.last_connection.elapsed() > WORKER_QUIET
        };
        Ok(has_settled || probe(application, port)?)
    };
    if application.wait_until(WORKER_LIMIT, is_ready)? || application.spec.names_local_host() {
        return Ok(());
    }
    // A process that has not even connected is probably still starting.
    let has_connected = application.recorder.state().connections > connections_before;
    let limit = if has_connected { Span::ZERO } else { application.options.command_limit() };
    application.wait_until(limit, is_ready).map(drop)
}

/// Returns whether the port accepts connections, after a short wait if it does not.
fn probe(application: &mut Application, port: u16) -> Result<bool, Stop> {
    if accepts(port) {
        return Ok(true);
    }
    application.wait(PROBE_INTERVAL).map(|()| false)
}

fn accepts(port: u16) -> bool {
    let addresses =
        [SocketAddr::from((Ipv4Addr::LOCALHOST, port)), SocketAddr::from((std::net::Ipv6Addr::LOCALHOST, port))];
    TcpStream::connect(addresses.as_slice()).is_ok()
}
