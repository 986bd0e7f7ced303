//! Withholds the verdict of a run in which the real server did not understand a command.

use locklab_core::choices::Choices;
use locklab_core::history::{Environment, EventKind, History};
use locklab_core::servers::Unsupported;
use locklab_core::servers::redis::Version;
use locklab_core::wire::{Command, Reply};
use locklab_core::{sim, tr};

use super::{LiveOptions, LiveRequest, current_executable};
use crate::error::LiveError;
use crate::process::supervisor::Supervisor;
use crate::redis::server::{Persistence, RedisProgram, RedisServer};

/// The beginnings of the errors for an unknown command, option or database, in lower case.
const UNKNOWN: [&str; 5] =
    ["err db index", "err unknown ", "err syntax error", "err unsupported option", "err wrong number of arg"];

/// Fails if the Redis `servers` lack a command of the lock.
///
/// A script can catch the real error, so this simulates the run to find a command that the model of their version does
/// not know. A scratch server then decides. An external server is not probed, because the command might write.
pub fn check_before_run(
    request: LiveRequest<'_>,
    options: &LiveOptions,
    choices: &Choices,
    servers: &str,
) -> Result<(), LiveError> {
    let mut plan = request.plan(request.scenario)?;
    let first_server = servers.split([' ', ',']).take(2).collect::<Vec<_>>().join(" ");
    plan.redis_settings.version = Version::parse(&first_server).unwrap_or(Version::Unspecified);
    let missing = match sim::first_unsupported(plan.clone(), choices.clone()) {
        None => None,
        Some(suspect) if options.external.any() => {
            plan.redis_settings.version = Version::Unspecified;
            sim::first_unsupported(plan, choices.clone()).is_none().then_some(suspect)
        }
        Some(Unsupported { command, .. }) => rejection(&command, &probe(options, &command)?),
    };
    missing.map_or(Ok(()), |missing| Err(cannot_execute(servers, &missing)))
}

/// Fails if a server rejected a command of the run as unknown.
pub fn check_history(history: &History) -> Result<(), LiveError> {
    let Environment::Servers { servers, .. } = &history.header.environment else { return Ok(()) };
    let rejected = history.events.iter().find_map(|event| match &event.kind {
        EventKind::Executed { command, reply: Some(reply), .. } => rejection(command, reply),
        _ => None,
    });
    rejected.map_or(Ok(()), |rejected| Err(cannot_execute(servers, &rejected)))
}

/// Executes a command on a new, empty server. Inside a script, it cannot block.
fn probe(options: &LiveOptions, command: &Command) -> Result<Reply, LiveError> {
    let mut supervisor = Supervisor::start(&current_executable()?)?;
    let program = RedisProgram::select(options.server_binary.as_deref())?;
    let args = ["--databases", "1"].map(String::from).into();
    let server = RedisServer::start(&program, supervisor.create_temp_dir()?, Persistence::Disabled, args, None)?;
    supervisor.register_processes(server.process_id())?;
    let script = Command::new(["EVAL", "return redis.pcall(unpack(ARGV))", "0"]);
    server.connect()?.run(&Command::new(script.args().iter().chain(command.args())))
}

fn rejection(command: &Command, reply: &Reply) -> Option<Unsupported> {
    let Reply::Error(error) = reply else { return None };
    let is_unknown = UNKNOWN.iter().any(|prefix| error.to_ascii_lowercase().starts_with(prefix));
    is_unknown.then(|| Unsupported::new(command.args(), error))
}

fn cannot_execute(servers: &str, unsupported: &Unsupported) -> LiveError {
    if unsupported.error.starts_with("ERR DB index") {
        return LiveError::NotApplicable(tr!(
            "cannot run {command}: Locklab observes only database 0",
            "无法执行 {command}：Locklab 只观察 0 号数据库",
            command = unsupported.command_text()
        ));
    }
    LiveError::NotApplicable(tr!(
        "{servers} cannot execute {command}: {error}. Check the command, or choose another server with \
         --server-binary or --redis",
        "{servers} 无法执行 {command}：{error}。请检查命令，或用 --server-binary 或 --redis 选择其他服务器",
        servers,
        command = unsupported.command_text(),
        error = unsupported.error.as_str()
    ))
}
