//! The steps of a request, and their labels and names.
//!
//! A proxy that sees `SET cart:7f3a 2` records a [`Step`] with the [`Label`] `SET cart:7f3a`. Its [`StepName`], "the
//! first `SET cart:*` of this request", finds the same step in another run.

use std::fmt;

use locklab_core::i18n::Text;
use locklab_core::time::{Span, Time};

use crate::actor::Actor;
use crate::secrets::without_tokens;
use crate::touch::Touch;

/// The verb of a step that consists of several Redis commands.
pub const MULTI: &str = "MULTI";

/// The maximum number of commands that the text of such a step lists.
const LISTED_COMMANDS: usize = 4;

/// What a message does, in the application's terms.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Label {
    /// The index of the proxied service. Redis is 0.
    pub service: usize,
    /// A Redis command, an SQL verb or an HTTP method.
    pub verb: String,
    /// A key, table or path. It may be empty.
    pub object: String,
    /// Tells different scripts or statements on one object apart. It is never shown.
    pub variant: u64,
}

impl fmt::Display for Label {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(format!("{} {}", self.verb, without_tokens(&self.object)).trim())
    }
}

/// Identifies a step across runs, in which other steps may come and go.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct StepName {
    /// The label, with its random parts masked.
    pub label: Label,
    /// Which use of that label by the request this is, from 1.
    pub occurrence: usize,
}

/// The process that opened a connection. It is known because each process connects to proxies of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Origin {
    /// The shell command that sends this request, or a process that it started.
    Action(Actor),
    /// The server or worker with this index.
    Server(usize),
    /// Any process, because the proxy has a fixed port.
    Unknown,
}

/// What a message does to shared data, as far as the message or its effect shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// Reads data.
    Read,
    /// Changes data.
    Write,
    /// Begins a transaction.
    Begin,
    /// Commits a transaction.
    Commit,
    /// Rolls a transaction back.
    Rollback,
    /// Takes a lock of the database, as `SELECT ... FOR UPDATE` does.
    Lock,
    /// Releases a lock of the database.
    Unlock,
    /// May do any of these, as a stored procedure or a message of an unknown protocol does.
    Unknown,
}

impl Access {
    /// Returns whether it begins or ends a transaction.
    pub fn is_transaction_boundary(self) -> bool {
        matches!(self, Access::Begin | Access::Commit | Access::Rollback)
    }
}

/// How a service answered, without any data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplyKind {
    /// A confirmation, such as `OK`.
    Confirmed,
    /// A result, or an answer that Locklab does not interpret.
    Data,
    /// A Redis null.
    Nil,
    /// The number of rows that an SQL statement changed.
    Rows(u64),
    /// An HTTP status.
    Status(u16),
    /// An error.
    Error,
    /// The database rejected a row whose unique key exists already.
    Duplicate,
    /// The database aborted the statement to break a deadlock.
    Deadlock,
}

/// A key of the Redis server that Locklab starts for the search.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key {
    /// The database number.
    pub database: u32,
    /// The name.
    pub name: Vec<u8>,
}

impl Key {
    /// Returns the name as text.
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.name).into_owned()
    }
}

/// What a step did to a Redis key, as observed just before and after it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObservedKeyChange {
    /// The key.
    pub key: Key,
    /// Whether it existed before the step.
    pub existed: bool,
    /// Whether it exists after the step.
    pub exists: bool,
    /// Whether the value differs.
    pub is_changed: bool,
    /// The time to live after the step, if the key has one.
    pub ttl: Option<Span>,
    /// Whether it is anything but a string after the step.
    pub is_collection: bool,
}

/// A *step*: one message from a request to a service such as Redis or a database, as a proxy saw it.
///
/// A [`Trial`](crate::Trial) can pause a request at any of its steps. Times count from the start of the run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// The request that sent it.
    pub actor: Actor,
    /// Whether `actor` had to be inferred, because the server could have been working for either request.
    pub is_inferred: bool,
    /// Whether the application also sends this label while it is idle, so that the step may not belong to the request.
    pub is_like_background: bool,
    /// The process that sent it.
    pub origin: Origin,
    /// The label as it was sent.
    pub label: Label,
    /// The identity across runs.
    pub name: StepName,
    /// The kind of access.
    pub access: Access,
    /// The tables and keys that it reads or may write. For a commit, those that its transaction wrote or locked.
    pub touches: Vec<Touch>,
    /// Whether it can refuse to write a key that exists, as a script or a command with `NX` can.
    pub is_conditional: bool,
    /// The number of the connection.
    pub connection: u64,
    /// When the proxy received it.
    pub sent: Time,
    /// When the proxy passed it on, if it did.
    pub delivered: Option<Time>,
    /// When the service answered, if it did.
    pub answered: Option<Time>,
    /// The answer.
    pub reply: Option<ReplyKind>,
    /// The effect on each Redis key that it names.
    pub keys: Vec<ObservedKeyChange>,
    /// Whether it had to wait behind a paused step on the same connection.
    pub is_queued: bool,
}

impl Step {
    /// Returns whether the step is a write or a commit that the service accepted, and that had an effect.
    pub fn took_effect(&self) -> bool {
        let has_changed_key = self.keys.iter().any(|change| change.is_changed);
        let is_accepted = match self.reply {
            Some(ReplyKind::Confirmed | ReplyKind::Data) => true,
            Some(ReplyKind::Rows(count)) => count > 0,
            Some(ReplyKind::Status(status)) => status < 400,
            Some(ReplyKind::Nil | ReplyKind::Error | ReplyKind::Duplicate | ReplyKind::Deadlock) | None => false,
        };
        // The commit of a read-only transaction has no `touches`.
        let is_write = matches!(self.access, Access::Write | Access::Commit) && !self.touches.is_empty();
        is_write && (has_changed_key || is_accepted)
    }

    /// Returns whether the step took effect, or does something that Locklab cannot see.
    pub fn may_have_written(&self) -> bool {
        self.took_effect() || self.access == Access::Unknown
    }

    /// Returns the time of the last thing that happened to the step.
    pub fn last_time(&self) -> Time {
        self.answered.or(self.delivered).unwrap_or(self.sent)
    }

    /// Returns the text for reports, with `*` for whatever differs from run to run.
    pub fn text(&self) -> String {
        if self.label.verb == MULTI {
            let mut commands: Vec<String> = self.touches.iter().map(Touch::to_string).collect();
            commands.dedup();
            if commands.len() > LISTED_COMMANDS {
                commands.splice(LISTED_COMMANDS.., ["…".to_owned()]);
            }
            return format!("{MULTI}({})", commands.join(", "));
        }
        // Such a step has only its verb, so its number tells it from the others.
        if self.access == Access::Unknown && self.label.object.is_empty() {
            return format!("{} #{}", self.label.verb, self.name.occurrence);
        }
        self.name.label.to_string()
    }
}

/// Lists the first `max` labels as code, with an ellipsis for any others.
pub(crate) fn list_labels(labels: &[String], max: usize) -> Text {
    let listed = labels.iter().take(max).map(|label| format!("`{label}`"));
    Text::list(listed.chain((labels.len() > max).then(|| "…".to_owned())))
}
