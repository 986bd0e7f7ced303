//! The ways in which a user's adapter can break the protocol. These are errors, not findings about its lock.

use std::time::Duration;

use locklab_core::i18n::Text;
use locklab_core::tr;

use crate::error::{LiveError, LiveErrorKind};

/// `was_ready` tells whether the program had printed `ready`. If not, it may not be an adapter at all.
pub fn exited(status: &str, was_ready: bool) -> LiveError {
    let (message, hint) = match was_ready {
        true => (
            tr!("the adapter exited ({status})", status),
            tr!("check the command; it must stay in the foreground and answer an exception with {{\"error\":\"...\"}}"),
        ),
        false => (tr!("the program exited ({status}) without printing {{\"ready\":true}}", status), adapter_hint()),
    };
    LiveError::new(LiveErrorKind::AdapterExited, message).with_hint(hint)
}

/// Extends the error for an adapter's exit with the name of the run, whose injected fault may have caused the exit.
pub fn exited_under_fault(exit: LiveError, run: &str) -> LiveError {
    let message = tr!("during {run}, in which Locklab injects a fault, {problem}", run, problem = exit.message);
    LiveError::new(exit.kind, message).with_hint(tr!(
        "catch exceptions and reply with {{\"error\":\"...\"}}. If the exception came from the lock's own timer or \
         thread, the same fault would crash your application; add a global exception handler so that the remaining \
         trials can run"
    ))
}

pub fn not_ready(timeout: Duration) -> LiveError {
    let seconds = timeout.as_secs();
    let message = tr!("the program has not printed {{\"ready\":true}} and flushed stdout after {seconds} s", seconds);
    LiveError::invalid_input(message).with_hint(adapter_hint())
}

pub fn invalid_declaration(line: &str) -> LiveError {
    LiveError::invalid_input(tr!("invalid first message from the adapter: {line}", line)).with_hint(tr!(
        "print {{\"ready\":true}}, optionally with \"supports\": a list of \"extend\", \"reenter\" and \"threads\""
    ))
}

/// Replaces the hint of a failed start in which a standalone server rejected the command `CLUSTER` or `SENTINEL`.
pub fn needs_topology(error: LiveError, command: &str) -> LiveError {
    let hint = tr!(
        "the client sent {command}, but this server is standalone; use locklab review with --topology {topology}",
        command,
        topology = command.to_lowercase()
    );
    error.with_kind(LiveErrorKind::InvalidInput).with_hint(hint)
}

pub fn proxy_at_fault() -> Text {
    tr!("the program works when it connects to Redis directly, so the fault is in Locklab's proxy; please report it")
}

pub fn no_answer(operation: &str, seconds: u64) -> LiveError {
    let message = tr!("the adapter did not answer an uncontended {operation} within {seconds} s", operation, seconds);
    LiveError::new(LiveErrorKind::CallFailed, message).with_hint(answer_hint())
}

pub fn invalid_answer(line: &str) -> LiveError {
    LiveError::invalid_input(tr!("invalid answer from the adapter: {line}", line)).with_hint(answer_hint())
}

pub fn unrequested_answer(line: &str) -> LiveError {
    LiveError::invalid_input(tr!("the adapter answered without a request: {line}", line))
        .with_hint(tr!("print exactly one answer for each request"))
}

pub fn too_much_output(max: u64) -> LiveError {
    let message = tr!("the adapter printed more than {max} MB in one run", max);
    LiveError::invalid_input(message).with_hint(tr!("lower its log level"))
}

pub fn acquire_failed() -> LiveError {
    let message = tr!("the adapter failed to acquire a free lock");
    LiveError::new(LiveErrorKind::WarmUpFailed, message).with_hint(connection_hint())
}

pub fn acquire_error(error: &str, is_cluster: bool) -> LiveError {
    let message = tr!("the adapter failed to acquire a free lock: {error}", error);
    LiveError::new(LiveErrorKind::CallFailed, message).with_hint(match is_cluster {
        true => tr!("use a Cluster client, and give all keys of a command the same hash tag"),
        false => connection_hint(),
    })
}

/// Reports that an acquire sent commands through the proxy to only `used` of the `nodes` servers.
pub fn bypassed_proxy(used: u64, nodes: u64) -> LiveError {
    if used == 0 {
        let message = tr!("the adapter answered an acquire, but no command reached Locklab's proxy");
        return LiveError::invalid_input(message).with_hint(connection_hint());
    }
    let message = tr!("the adapter used only {used} of the {nodes} nodes", used, nodes);
    LiveError::invalid_input(message).with_hint(tr!("connect to every URL in REDIS_URLS, or remove --nodes"))
}

/// Appends the end of the adapter's output to an error.
pub fn with_log(error: LiveError, log: &str) -> LiveError {
    if log.is_empty() {
        return error;
    }
    let problem = error.message;
    let message = tr!("{problem}\nthe end of its output:\n{log}", problem, log);
    LiveError { message, ..error }
}

fn adapter_hint() -> Text {
    tr!(
        "--exec needs an adapter, which calls your lock on request; locklab init writes one. Install and compile it beforehand"
    )
}

fn answer_hint() -> Text {
    tr!("answer each request with one line and flush stdout: {{\"ok\":true}}, {{\"ok\":true,\"fence\":7}}, \
         {{\"ok\":false}} or {{\"error\":\"...\"}}")
}

fn connection_hint() -> Text {
    tr!("connect to the URL in the environment variable REDIS_URL, and use the request's name and ttl_ms")
}
