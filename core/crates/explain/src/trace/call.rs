//! The commands of a history, each from its sending to its reply.
//!
//! A step that never happened has the [position](crate::trace) [`NEVER`], which compares as later than any other.

use std::collections::BTreeMap;

use locklab_history::wire::{ClientId, Command, NodeId, Reply, RequestId};
use locklab_history::{CodeLocation, EventKind, GrantEvent, History, LossReason, NEVER, Phase};

/// One delivery of a client's command. `sent`, `executed`, `received` and `failed` are the positions of its steps.
#[derive(Clone, Copy, Debug)]
pub struct Call<'a> {
    pub client: ClientId,
    pub node: NodeId,
    pub phase: Phase,
    pub command: &'a Command,
    pub location: Option<CodeLocation>,
    pub reply: Option<&'a Reply>,
    pub sent: usize,
    pub executed: usize,
    pub received: usize,
    /// Where the client learned that it would get no reply.
    pub failed: usize,
    /// Whether the command changed a lease, or a record other than a
    /// [side key](locklab_history::LockInfo::is_side_key).
    pub wrote: bool,
}

impl Call<'_> {
    /// Returns where the command was executed or, if it never was, where it was sent.
    pub fn position(&self) -> usize {
        if self.executed == NEVER { self.sent } else { self.executed }
    }

    pub fn is_script(&self) -> bool {
        self.command.name().starts_with("EVAL")
    }

    /// Returns the first key of a Redis command or script.
    pub fn first_key(&self) -> Option<&str> {
        if self.is_script() {
            // EVAL script numkeys key...
            let has_keys = self.command.arg(2) != Some("0");
            if has_keys { self.command.arg(3) } else { None }
        } else {
            self.command.arg(1)
        }
    }

    /// Returns whether the command is `EXPIRE` or a variant of it. Given a time that has passed, these delete the key.
    pub fn only_sets_expiry(&self) -> bool {
        is_expire(self.command)
    }

    /// Returns whether the command was only added to a transaction. Its effects and its result are those of the `EXEC`.
    pub fn is_queued(&self) -> bool {
        matches!(self.reply, Some(Reply::Status(status)) if **status == *"QUEUED")
    }

    /// Returns whether the reply was an error of any kind.
    pub fn has_error_reply(&self) -> bool {
        self.reply.and_then(Reply::error_code).is_some()
    }

    /// Returns whether the client received a reply other than a transient error.
    pub fn is_answered(&self) -> bool {
        self.received != NEVER && !self.is_rejected()
    }

    /// Returns whether the server rejected the command with a transient error.
    pub fn is_rejected(&self) -> bool {
        self.reply.is_some_and(Reply::is_transient_error)
    }

    /// Returns whether a cluster node referred the command to another one.
    pub fn is_redirected(&self) -> bool {
        matches!(self.reply.and_then(Reply::error_code), Some("ASK" | "MOVED"))
    }

    /// Returns where the client stopped waiting for the reply.
    pub fn end(&self) -> usize {
        self.received.min(self.failed)
    }

    /// Returns whether both calls come from the same line and have the same name and first argument, as retries do.
    pub fn is_repeat_of(&self, other: &Call) -> bool {
        self.location == other.location && self.command.is_like(other.command)
    }

    /// Returns whether the command neither reads nor writes data.
    pub fn is_housekeeping(&self) -> bool {
        const NAMES: [&str; 10] =
            ["BEGIN", "CLIENT", "HELLO", "INFO", "MULTI", "PUBLISH", "SCRIPT", "SUBSCRIBE", "UNSUBSCRIBE", "UNWATCH"];
        NAMES.contains(&self.command.name().as_str())
    }
}

/// The calls of a history, and the events that they caused.
pub struct CallIndex<'a> {
    /// The calls in order of their start.
    pub calls: Vec<Call<'a>>,
    /// The index of the call behind each execution, record change and grant event, by position.
    pub origins: BTreeMap<usize, usize>,
}

impl<'a> CallIndex<'a> {
    pub fn new(history: &'a History) -> CallIndex<'a> {
        let mut calls: Vec<Call> = Vec::new();
        let mut origins = BTreeMap::new();
        // A restarted client uses the same ids again, while a request from before its crash may still be on its way.
        let mut requests: BTreeMap<(ClientId, RequestId), Vec<usize>> = BTreeMap::new();
        // A command's effects directly follow its execution. This is the call that the next such event belongs to.
        let mut executing: Option<usize> = None;
        for (position, event) in history.events.iter().enumerate() {
            let previous = executing.take();
            match event.kind {
                EventKind::Sent { client, node, request, phase, location, ref command } => {
                    requests.entry((client, request)).or_default().push(calls.len());
                    calls.push(Call { location, ..new_call(client, node, phase, command, position) });
                }
                EventKind::Executed { client: Some(client), node, request, phase, ref command, ref reply } => {
                    let sent = request.and_then(|request| requests.get(&(client, request))).map_or(&[][..], |it| it);
                    let call = new_call(client, node, phase, command, position);
                    let execution = Call { reply: reply.as_deref(), executed: position, ..call };
                    executing = Some(record_execution(&mut calls, sent, execution));
                }
                EventKind::Received { client, request, ref reply, .. } => {
                    if let Some(index) = requests.get(&(client, request)).and_then(|sent| sent.last()) {
                        let call = &mut calls[*index];
                        call.received = position;
                        call.reply = call.reply.or(Some(&**reply));
                    }
                }
                EventKind::RequestFailed {
                    client,
                    request,
                    reason: LossReason::Disconnected | LossReason::TimedOut | LossReason::Cancelled,
                    ..
                } => {
                    if let Some(index) = requests.get(&(client, request)).and_then(|sent| sent.last()) {
                        calls[*index].failed = position;
                    }
                }
                EventKind::Key { by: None, .. }
                | EventKind::Grant { event: GrantEvent::Ended { by: None, .. }, .. } => {
                    // A key that expires on access can come between a command and its effects, at the same instant.
                    // The expiry belongs to no call, but the events after it still belong to the current one.
                    executing = previous.filter(|index| history.events[calls[*index].executed].at == event.at);
                    continue;
                }
                EventKind::Key { ref key, .. } if history.header.is_side_key(key) => executing = previous,
                // Another client's request can reach the resource at the same instant. It is not this call's effect.
                EventKind::Effect(ref effect) if previous.is_some_and(|index| calls[index].client != effect.client) => {
                }
                EventKind::Key { .. } | EventKind::Grant { .. } | EventKind::Effect(_) => {
                    executing = previous;
                    if let Some(index) = executing {
                        calls[index].wrote = true;
                    }
                }
                _ => {}
            }

            if let Some(index) = executing {
                origins.insert(position, index);
            }
        }
        CallIndex { calls, origins }
    }
}

/// Returns a call that has only been sent so far.
fn new_call(client: ClientId, node: NodeId, phase: Phase, command: &Command, sent: usize) -> Call<'_> {
    Call {
        client,
        node,
        phase,
        command,
        location: None,
        reply: None,
        sent,
        executed: NEVER,
        received: NEVER,
        failed: NEVER,
        wrote: false,
    }
}

/// Merges `execution` into the call that sent it, one of `sent`, or else adds it as a new call. Returns its index.
fn record_execution<'a>(calls: &mut Vec<Call<'a>>, sent: &[usize], mut execution: Call<'a>) -> usize {
    let candidates = sent.iter().copied().filter(|index| calls[*index].command == execution.command);
    if let Some(index) = candidates.max_by_key(|index| calls[*index].executed == NEVER) {
        let original = calls[index];
        execution.location = original.location;
        // Only the first execution is merged. That of a duplicated request becomes a call of its own.
        if original.executed == NEVER {
            calls[index] = Call { sent: original.sent, failed: original.failed, ..execution };
            return index;
        }
    }
    calls.push(execution);
    calls.len() - 1
}

/// Returns whether a command is `EXPIRE` or a variant of it.
pub fn is_expire(command: &Command) -> bool {
    command.name().contains("EXPIRE")
}
