//! Withholds the verdict of a run in which the real server did not understand a command.

use locklab_core::choices::Choices;
use locklab_core::history::{Environment, EventKind, History};
use locklab_core::servers::Unsupported;
use locklab_core::servers::redis::Version;
use locklab_core::wire::Reply;
use locklab_core::{sim, tr};

use super::LiveRequest;
use crate::error::LiveError;

/// The beginnings of the errors for an unknown command or option, in lower case.
const UNKNOWN: [&str; 4] = ["err unknown ", "err syntax error", "err unsupported option", "err wrong number of arg"];

/// Fails if the server rejected a command as unknown, or if the lock needs a newer server than the one that it ran on.
pub fn check(request: LiveRequest<'_>, choices: &Choices, history: &History) -> Result<(), LiveError> {
    let Environment::Servers { servers, .. } = &history.header.environment else { return Ok(()) };
    let Some(Unsupported { command, error }) = missing_from(servers, request, choices).or_else(|| rejected(history))
    else {
        return Ok(());
    };
    Err(LiveError::NotApplicable(tr!(
        "{servers} cannot execute {command}: {error}. Check the command, or choose another server with \
         --server-binary or --redis",
        "{servers} 无法执行 {command}：{error}。请检查命令，或用 --server-binary 或 --redis 选择其他服务器",
        servers,
        command,
        error
    )))
}

/// Describes the first command that the server rejected as unknown.
fn rejected(history: &History) -> Option<Unsupported> {
    history.events.iter().find_map(|event| {
        let EventKind::Executed { command, reply: Some(reply), .. } = &event.kind else { return None };
        let Reply::Error(error) = &**reply else { return None };
        let is_unknown = UNKNOWN.iter().any(|prefix| error.to_ascii_lowercase().starts_with(prefix));
        is_unknown.then(|| Unsupported::new(command.args(), error))
    })
}

/// Finds a command that only other versions have by simulating the run, because a script can catch the real error.
fn missing_from(servers: &str, request: LiveRequest<'_>, choices: &Choices) -> Option<Unsupported> {
    let version = Version::parse(&servers.split([' ', ',']).take(2).collect::<Vec<_>>().join(" "))?;
    let first_unsupported = |version| {
        let mut plan = request.plan(request.scenario).ok()?;
        plan.redis_settings.version = version;
        sim::first_unsupported(plan, choices.clone())
    };
    first_unsupported(version).filter(|_| first_unsupported(Version::Unspecified).is_none())
}
