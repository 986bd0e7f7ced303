//! Opens the proxies, and builds the environment variables of the user's commands.
//!
//! Each server, and each [action](crate::Spec::actions), gets the addresses of its own proxies. So the
//! port that a connection arrives at tells its [`Origin`]: the process that opened it. Other commands, such as `reset`,
//! get the *direct* addresses, whose traffic is not recorded. `[env]` is the table of variables in the user's file.

use std::collections::BTreeMap;
use std::env;
use std::net::{Ipv4Addr, SocketAddr, ToSocketAddrs, UdpSocket};

use locklab_core::tr;
use locklab_live_driver::LiveError;
use locklab_live_driver::toolkit::{Listener, describe_io_error, free_port};

use super::link::ServiceProxy;
use super::shell::Variables;
use crate::actor::Actor;
use crate::address::ServiceAddress;
use crate::login::Login;
use crate::spec::Spec;
use crate::step::Origin;

const LOOPBACK: &str = "127.0.0.1";

/// The variable with the address of the temporary Redis, which is the first service.
const REDIS_URL: &str = "REDIS_URL";
const REDIS_PORT: &str = "REDIS_PORT";
const DEFAULT_REDIS_PORT: u16 = 6379;

/// The variables of the user's commands, and the proxies that they name.
#[derive(Debug)]
pub struct CommandEnvironment {
    /// For each `server` and `action`.
    pub proxied: BTreeMap<Origin, Variables>,
    /// For every other command.
    pub direct: Variables,
    /// The port of each `server` command.
    pub ports: Vec<u16>,
    /// The proxied services. Other modules refer to a service by its index here, and Redis is 0.
    pub services: Vec<ProxyTarget>,
    /// The proxied variables that may name a database.
    pub accounts: Vec<Account>,
    listeners: Vec<Listener>,
}

/// A proxied variable, with the database log-in from its value or from related variables.
#[derive(Debug)]
pub struct Account {
    pub variable: String,
    /// The index of the service.
    pub service: usize,
    pub login: Login,
}

/// A service behind a proxy.
#[derive(Debug)]
pub struct ProxyTarget {
    /// The first variable that names it.
    pub variable: String,
    pub address: SocketAddr,
}

/// A variable that is to point at a proxy.
struct Source {
    variable: String,
    form: Form,
    /// `None` for the temporary Redis.
    target: Option<SocketAddr>,
}

/// How a variable gives its address.
enum Form {
    /// The value contains the host and the port, as a URL does.
    Whole(ServiceAddress),
    /// The value is a port, and another variable may have the host.
    Port { host_variable: String },
}

/// Returns the name of the variable with the port of the server at `index`: `PORT`, `PORT2` and so on.
pub fn port_variable(index: usize) -> String {
    if index == 0 { "PORT".to_owned() } else { format!("PORT{}", index + 1) }
}

impl CommandEnvironment {
    /// Opens the proxies of `spec`. `redis` is the proxy for the temporary Redis, and every command gets `base`.
    pub fn open(
        spec: &Spec,
        mut base: Variables,
        redis: &ServiceProxy,
        allows_remote: bool,
    ) -> Result<CommandEnvironment, LiveError> {
        for index in 0..spec.servers.len() {
            base.insert(port_variable(index), free_port()?.to_string());
        }
        // Even the direct address of Redis is a proxy, so that it accepts any password. It records nothing.
        let direct_redis = ServiceProxy { service: None, ..redis.clone() }.listen(0).map_err(LiveError::listen)?;
        let redis_port = direct_redis.address().port();
        base.insert(REDIS_URL.to_owned(), format!("redis://{LOOPBACK}:{redis_port}"));
        base.insert("REDIS_HOST".to_owned(), LOOPBACK.to_owned());
        base.insert(REDIS_PORT.to_owned(), redis_port.to_string());
        // `[env]` may use variables that are set only below, such as `DB_PORT`, so this first pass lets them be empty.
        let values = expand(spec, &base, &Variables::new(), Undefined::IsEmpty)?;
        let sources = find_sources(spec, &values, allows_remote)?;

        let mut listeners = vec![direct_redis];
        let mut services = vec![ProxyTarget { variable: REDIS_URL.to_owned(), address: redis.target }];
        let origins = Actor::BOTH.map(Origin::Action).into_iter().chain((0..spec.servers.len()).map(Origin::Server));
        let mut proxied: BTreeMap<Origin, Variables> = origins.map(|origin| (origin, Variables::new())).collect();
        let mut direct = Variables::new();
        let mut other_services = Vec::new();
        for source in &sources {
            let address = source.target.unwrap_or(redis.target);
            let service = services.iter().position(|known| known.address == address).unwrap_or_else(|| {
                services.push(ProxyTarget { variable: source.variable.clone(), address });
                services.len() - 1
            });
            let is_redis = source.target.is_none();
            if !is_redis {
                other_services.push((source.variable.clone(), service));
            }
            let keyspace = if is_redis { redis.keyspace.clone() } else { None };
            let proxy = ServiceProxy { service: Some(service), target: address, keyspace, ..redis.clone() };
            listeners.extend(source.open_proxies(spec, &proxy, &mut proxied)?);
            // The direct variables keep a real service's address, but the user's Redis is replaced there too.
            match source.target {
                Some(target) => source.set_host_and_port(target, spec, &mut direct),
                None => source.point_at((Ipv4Addr::LOCALHOST, redis_port).into(), spec, &mut direct),
            }
        }
        let direct = expand(spec, &base, &direct, Undefined::IsError)?;
        for variables in proxied.values_mut() {
            *variables = expand(spec, &base, variables, Undefined::IsError)?;
            // By default, PostgreSQL clients use TLS if it is offered, which would hide the statements from the proxy.
            if env::var_os("PGSSLMODE").is_none() && !allows_remote {
                variables.entry("PGSSLMODE".to_owned()).or_insert_with(|| "disable".to_owned());
            }
        }
        let ports = (0..spec.servers.len()).map(|index| server_port(&direct, index)).collect::<Result<_, _>>()?;
        let accounts = other_services.into_iter().filter_map(|(variable, service)| {
            let login = Login::find(&variable, |name| lookup(&direct, name))?;
            Some(Account { variable, service, login })
        });
        Ok(CommandEnvironment { proxied, accounts: accounts.collect(), direct, ports, services, listeners })
    }

    /// Makes the proxies refuse new connections.
    pub fn close_proxies(&mut self) {
        self.listeners.clear();
    }

    /// Lists the direct address of each service and the port of each server, for the user.
    pub fn addresses(&self) -> Vec<String> {
        let redis = format!("{REDIS_URL}=redis://{}", self.services[0].address);
        let others = self.services[1..].iter().map(|service| format!("{} ({})", service.address, service.variable));
        let servers = self.ports.iter().enumerate().map(|(index, port)| format!("{}={port}", port_variable(index)));
        [redis].into_iter().chain(others).chain(servers).collect()
    }
}

impl Source {
    /// Opens a proxy for each process, or one for all if its port is fixed, and points their variables at it.
    fn open_proxies(
        &self,
        spec: &Spec,
        proxy: &ServiceProxy,
        proxied: &mut BTreeMap<Origin, Variables>,
    ) -> Result<Vec<Listener>, LiveError> {
        if let Some((variable, port)) = spec.listen.iter().find(|(variable, _)| *variable == self.variable) {
            let listener = listen_on_fixed_port(proxy, variable, *port)?;
            proxied.values_mut().for_each(|variables| self.point_at(listener.address(), spec, variables));
            return Ok(vec![listener]);
        }
        let mut listeners = Vec::new();
        for (origin, variables) in proxied {
            let listener = ServiceProxy { origin: *origin, ..proxy.clone() }.listen(0).map_err(LiveError::listen)?;
            self.point_at(listener.address(), spec, variables);
            listeners.push(listener);
        }
        Ok(listeners)
    }

    /// Sets the variable, and the related host and port variables, to `address`.
    fn point_at(&self, address: SocketAddr, spec: &Spec, variables: &mut Variables) {
        self.set_host_and_port(address, spec, variables);
        match &self.form {
            Form::Whole(whole) => _ = variables.insert(self.variable.clone(), whole.replaced(LOOPBACK, address.port())),
            Form::Port { host_variable } => {
                variables.insert(self.variable.clone(), address.port().to_string());
                variables.insert(host_variable.clone(), LOOPBACK.to_owned());
            }
        }
    }

    /// For `NAME_URL`, sets `NAME_HOST` and `NAME_PORT` to the parts of `address`, unless `[env]` defines them.
    fn set_host_and_port(&self, address: SocketAddr, spec: &Spec, variables: &mut Variables) {
        let stem = self.variable.trim_end_matches("_URL");
        let parts =
            [(format!("{stem}_HOST"), address.ip().to_string()), (format!("{stem}_PORT"), address.port().to_string())];
        if matches!(self.form, Form::Whole(_)) {
            variables.extend(parts.into_iter().filter(|(name, _)| !spec.defines(name)));
        }
    }
}

fn listen_on_fixed_port(proxy: &ServiceProxy, variable: &str, port: u16) -> Result<Listener, LiveError> {
    proxy.clone().listen(port).map_err(|error| {
        let cause = describe_io_error(&error);
        LiveError::unusable(
            format!("{LOOPBACK}:{port}"),
            cause,
            tr!("the proxy for {variable} needs this port; stop what is using it", variable),
        )
    })
}

/// Reads the address in each variable that is to be proxied. `values` has the expanded variables of `[env]`.
fn find_sources(spec: &Spec, values: &Variables, allows_remote: bool) -> Result<Vec<Source>, LiveError> {
    let implied = [REDIS_URL].into_iter().chain(spec.defines(REDIS_PORT).then_some(REDIS_PORT));
    let listed = spec.proxy.iter().chain(spec.listen.iter().map(|(variable, _)| variable)).map(String::as_str);
    let mut sources: Vec<Source> = Vec::new();
    for variable in implied.chain(listed) {
        // If the user lists `DB_HOST`, the variable to proxy is `DB_PORT`.
        let port_variable = variable.replace("HOST", "PORT");
        let is_host = lookup(values, variable).is_some_and(|value| ServiceAddress::find(&value).is_none());
        let variable = if is_host && lookup(values, &port_variable).is_some() { &port_variable } else { variable };
        if sources.iter().all(|source| source.variable != variable) {
            sources.push(read_source(variable, values, allows_remote)?);
        }
    }
    Ok(sources)
}

fn read_source(variable: &str, values: &Variables, allows_remote: bool) -> Result<Source, LiveError> {
    let Some(value) = lookup(values, variable) else {
        return Err(LiveError::invalid_input(tr!("`proxy` names the variable {variable}, which is not set", variable))
            .with_hint(tr!("export it, or define it under `[env]`")));
    };
    if value.starts_with("sqlite") || value.starts_with("jdbc:sqlite") || value.starts_with("file:") {
        return Err(LiveError::invalid_input(tr!(
            "{variable} names an SQLite database, which has no network traffic to pause",
            variable
        ))
        .with_hint(tr!("run the application on PostgreSQL or MySQL for this test")));
    }
    if names_socket(&value) {
        return Err(unix_socket_error(variable));
    }
    let (form, host, port) = match (ServiceAddress::find(&value), value.parse::<u16>()) {
        (Some(address), _) => (Form::Whole(address.clone()), address.host, address.port),
        (None, Ok(port)) if variable.contains("PORT") => {
            let host_variable = variable.replace("PORT", "HOST");
            let host = lookup(values, &host_variable).unwrap_or_else(|| LOOPBACK.to_owned());
            if names_socket(&host) {
                return Err(unix_socket_error(&host_variable));
            }
            (Form::Port { host_variable }, host, port)
        }
        _ => {
            return Err(LiveError::invalid_input(tr!("{variable} holds no TCP address", variable)).with_hint(tr!(
                "expected one host and port: a URL, a JDBC URL, `host:port`, `host=... port=...`, or a port in a \
                 variable such as DB_PORT"
            )));
        }
    };
    if value.starts_with("rediss://") {
        return Err(LiveError::invalid_input(tr!(
            "{variable} asks for TLS, which the temporary Redis does not offer",
            variable
        ))
        .with_hint(tr!("use redis:// instead of rediss://")));
    }
    // Locklab erases Redis before every trial, so any address of a Redis is redirected to the temporary one.
    let is_redis = value.starts_with("redis://") || variable.contains("REDIS") || port == DEFAULT_REDIS_PORT;
    let target = if is_redis { None } else { Some(resolve(variable, &host, port, allows_remote)?) };
    Ok(Source { variable: variable.to_owned(), form, target })
}

/// Returns whether a host or a connection string has the path of a Unix socket, in one of the usual notations.
fn names_socket(value: &str) -> bool {
    let markers = ["host=/", "host=%2f", "://%2f", "@%2f", "unix:", "unix(", "socket=", ":///"];
    value.starts_with('/') || markers.iter().any(|marker| value.to_lowercase().contains(marker))
}

fn unix_socket_error(variable: &str) -> LiveError {
    LiveError::invalid_input(tr!("{variable} names a Unix socket, and Locklab can proxy only TCP", variable))
        .with_hint(tr!("make the service listen on 127.0.0.1, and use that address"))
}

fn resolve(variable: &str, host: &str, port: u16, allows_remote: bool) -> Result<SocketAddr, LiveError> {
    let mut addresses: Vec<SocketAddr> = (host, port).to_socket_addrs().into_iter().flatten().collect();
    // Most servers that are configured for `localhost` listen on its IPv4 address.
    addresses.sort_by_key(SocketAddr::is_ipv6);
    // Binding succeeds only for an address of this machine, so it tests whether the address is local.
    let is_local = |address: &SocketAddr| address.ip().is_loopback() || UdpSocket::bind((address.ip(), 0)).is_ok();
    match addresses.first() {
        Some(address) if allows_remote || is_local(address) => Ok(*address),
        None if allows_remote => {
            Err(LiveError::invalid_input(tr!("cannot resolve {host}, the host of {variable}", host, variable)))
        }
        _ => {
            Err(LiveError::invalid_input(tr!("{variable} points at {host}, which is not this machine", variable, host))
                .with_hint(tr!("trials corrupt data on purpose; if that service is disposable, add --allow-remote")))
        }
    }
}

/// How to expand a reference to a variable that is not set.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Undefined {
    IsEmpty,
    IsError,
}

/// Merges `base`, `[env]` and `fixed`, in rising precedence. A value in `[env]` can refer to earlier variables.
fn expand(spec: &Spec, base: &Variables, fixed: &Variables, undefined: Undefined) -> Result<Variables, LiveError> {
    let mut variables = base.clone();
    variables.extend(fixed.clone());
    for (name, value) in spec.env.iter().filter(|(name, _)| !fixed.contains_key(name)) {
        let expanded = shellexpand::env_with_context(value, |used| match lookup(&variables, used) {
            // For `${NAME:-default}`, an error makes `shellexpand` use the default, which an empty value would not.
            None if undefined == Undefined::IsError || value.contains(":-") => Err(()),
            found => Ok(Some(found.unwrap_or_default())),
        });
        // The message omits the undefined name, because it may be part of a password that contains a `$`.
        let expanded = expanded.map_err(|_| {
            LiveError::invalid_input(tr!("the value of {name} in `env` uses a variable that is not set", name))
                .with_hint(tr!("define that variable first, or write `$$` for a dollar sign"))
        })?;
        variables.insert(name.clone(), expanded.into_owned());
    }
    Ok(variables)
}

/// Returns the value in `variables`, or else in Locklab's own environment.
fn lookup(variables: &Variables, name: &str) -> Option<String> {
    let is_valid = !name.is_empty() && !name.contains(['=', '\0']);
    variables.get(name).cloned().or_else(|| is_valid.then(|| env::var(name).ok()).flatten())
}

fn server_port(variables: &Variables, index: usize) -> Result<u16, LiveError> {
    let name = port_variable(index);
    variables[&name].parse().map_err(|_| LiveError::invalid_input(tr!("{name} in `env` must be a port number", name)))
}
