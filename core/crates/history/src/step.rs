//! The steps that a scenario can give a client.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::CellId;
use crate::time::Span;

/// One step of a client. A *slot* is an index into the client's locks; most clients have a single lock, in slot 0.
///
/// A history file stores a step as it is displayed, such as `unlock 2 cancel=1s` for the lock in slot 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub enum ClientStep {
    /// `lock`: acquires or re-enters the lock. By default, a failure skips the remaining steps.
    Lock {
        /// An index into the client's locks.
        slot: u8,
        /// `ttl=5s`: the lease duration of this acquisition.
        ttl: Option<Span>,
        /// `cancel=1s`: abandons the call after this time. Zero cancels it before anything is sent.
        cancel: Option<Span>,
    },
    /// `unlock`: releases the lock.
    Unlock {
        /// An index into the client's locks.
        slot: u8,
        /// `cancel=1s`: abandons the call after this time. Zero cancels it before anything is sent.
        cancel: Option<Span>,
        /// `on=success`: the endings after which it runs.
        on: UnlockOn,
    },
    /// `extend`: renews the lease once.
    Extend {
        /// An index into the client's locks.
        slot: u8,
        /// `ttl=5s`: the new lease duration.
        ttl: Option<Span>,
    },
    /// `check`: queries the lock service and aborts if the client no longer holds the lock.
    Check {
        /// An index into the client's locks.
        slot: u8,
    },
    /// `read`: reads a cell.
    Read {
        /// The cell that the step names, or `None` for the client's own.
        cell: Option<CellId>,
        /// `for-update`: locks the row until the transaction ends.
        for_update: bool,
    },
    /// A duration such as `3s`: works for that long.
    Work(Span),
    /// `write`: writes a new value computed from the last read, or from the result of a later update by this client.
    /// Without an earlier `read` step, it replaces the value.
    Write {
        /// The cell that the step names, or `None` for the client's own.
        cell: Option<CellId>,
        /// What it stores.
        options: UpdateOptions,
    },
    /// `atomic`: performs an atomic read-modify-write on a cell.
    Atomic {
        /// The cell that the step names, or `None` for the client's own.
        cell: Option<CellId>,
        /// What it stores.
        options: UpdateOptions,
        /// Whether the store checks the cell's limit. It does unless the step says `unchecked`.
        is_checked: bool,
    },
    /// `insert`: adds a row.
    Insert {
        /// The cell that the step names, or `None` for the client's own.
        cell: Option<CellId>,
        /// What it stores.
        options: UpdateOptions,
        /// `checked`: the statement counts the rows itself.
        is_checked: bool,
    },
    /// `claim`: takes up this run of a job, or stops if somebody has done so.
    Claim {
        /// The cell that the step names, or `None` for the client's own.
        cell: Option<CellId>,
    },
    /// `call`: causes a side effect at the third party. With `call 80s` that takes so long, and takes effect at the end
    /// even if the client has given up.
    Call(Span),
    /// `begin`: starts a database transaction.
    Begin,
    /// `commit`: commits it.
    Commit,
}

/// When an `unlock` step runs. An *error* is what leaves an operation unfinished: an exception, a timeout or a lost
/// connection. A client that stops because the stock is sold out, or its write is rejected, has had none.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum UnlockOn {
    /// In any case, as in a `finally` block.
    Always,
    /// Unless there was an error, as outside `finally`.
    Success,
    /// Only after an error in an earlier step. The lock is otherwise kept, as a marker.
    Error,
}

impl UnlockOn {
    /// The values of the option `on`.
    pub const NAMED: [(&'static str, UnlockOn); 2] = [("success", UnlockOn::Success), ("error", UnlockOn::Error)];

    /// Returns whether the step runs in a pass that ends in this way.
    pub fn includes(self, ending: Ending) -> bool {
        !matches!((self, ending), (UnlockOn::Success, Ending::Error) | (UnlockOn::Error, Ending::Normal))
    }
}

/// How a pass through a client's steps ends. See [`UnlockOn`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// After its last step, or earlier because nothing is left to do.
    Normal,
    /// With an error.
    Error,
}

/// The options that say what an update stores.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct UpdateOptions {
    /// `amount=-30`: overrides the client's amount.
    pub amount: Option<i64>,
    /// `to=paid`: the new state of a status, as an index into its states.
    pub to: Option<u8>,
    /// `call-result`: the update stores the result of the last call before it.
    pub stores_call_result: bool,
}

impl UpdateOptions {
    /// No option.
    pub const NONE: UpdateOptions = UpdateOptions { amount: None, to: None, stores_call_result: false };
}

impl ClientStep {
    /// A `read` step without options.
    pub const READ: ClientStep = ClientStep::Read { cell: None, for_update: false };
    /// A `write` step without options.
    pub const WRITE: ClientStep = ClientStep::Write { cell: None, options: UpdateOptions::NONE };
    /// An `atomic` step without options.
    pub const ATOMIC: ClientStep = ClientStep::Atomic { cell: None, options: UpdateOptions::NONE, is_checked: true };
    /// A `call` step that takes no time.
    pub const CALL: ClientStep = ClientStep::Call(Span::ZERO);

    /// Returns a `lock` step without options.
    pub const fn lock(slot: u8) -> ClientStep {
        ClientStep::Lock { slot, ttl: None, cancel: None }
    }

    /// Returns an `unlock` step without options.
    pub const fn unlock(slot: u8) -> ClientStep {
        ClientStep::Unlock { slot, cancel: None, on: UnlockOn::Always }
    }

    /// Returns the usual steps of a client: lock, read, work for `work`, write and unlock.
    pub const fn read_modify_write(work: Span) -> [ClientStep; 5] {
        [ClientStep::lock(0), ClientStep::READ, ClientStep::Work(work), ClientStep::WRITE, ClientStep::unlock(0)]
    }

    /// Returns the duration of the work if `steps` are those of [`ClientStep::read_modify_write`].
    pub fn usual_work(steps: &[ClientStep]) -> Option<Span> {
        let [_, _, ClientStep::Work(work), ..] = *steps else { return None };
        (*steps == ClientStep::read_modify_write(work)).then_some(work)
    }

    /// Returns whether the step updates a cell or calls the third party.
    pub fn is_effect(self) -> bool {
        self.is_update() || self.is_call()
    }

    /// Returns whether this is a `call` step.
    pub fn is_call(self) -> bool {
        matches!(self, ClientStep::Call(_))
    }

    /// Returns whether this is a `lock` or an `unlock` step.
    pub fn is_lock_or_unlock(self) -> bool {
        matches!(self, ClientStep::Lock { .. } | ClientStep::Unlock { .. })
    }

    /// Returns whether this is an `unlock` step that runs in a pass with this ending.
    pub fn unlocks_after(self, ending: Ending) -> bool {
        matches!(self, ClientStep::Unlock { on, .. } if on.includes(ending))
    }

    /// Returns the time that the step's work or call takes. Any other step has none.
    pub fn duration(self) -> Span {
        if let ClientStep::Work(span) | ClientStep::Call(span) = self { span } else { Span::ZERO }
    }

    /// Returns the step with another [duration](ClientStep::duration), if it is work or a call that takes time.
    pub fn retimed(self, retime: impl FnOnce(Span) -> Span) -> ClientStep {
        match self {
            ClientStep::Work(span) => ClientStep::Work(retime(span)),
            ClientStep::Call(span) if span > Span::ZERO => ClientStep::Call(retime(span)),
            other => other,
        }
    }

    /// Returns whether the step updates a cell.
    pub fn is_update(self) -> bool {
        matches!(
            self,
            ClientStep::Write { .. } | ClientStep::Atomic { .. } | ClientStep::Insert { .. } | ClientStep::Claim { .. }
        )
    }

    /// Returns whether the step sends a request to a resource or to the third party.
    pub fn is_request(self) -> bool {
        self.slot().is_none() && !matches!(self, ClientStep::Work(_))
    }

    /// Returns whether this is a `read` step.
    pub fn is_read(self) -> bool {
        matches!(self, ClientStep::Read { .. })
    }

    /// Returns the cell that the step names, if any.
    pub fn named_cell(self) -> Option<CellId> {
        match self {
            ClientStep::Read { cell, .. }
            | ClientStep::Write { cell, .. }
            | ClientStep::Atomic { cell, .. }
            | ClientStep::Insert { cell, .. }
            | ClientStep::Claim { cell } => cell,
            _ => None,
        }
    }

    /// Returns the cell that the step reads or updates, for a client whose own cell is `own`.
    pub fn cell(self, own: CellId) -> Option<CellId> {
        (self.is_read() || self.is_update()).then(|| self.named_cell().unwrap_or(own))
    }

    /// Returns the options of an update.
    pub fn options(self) -> UpdateOptions {
        match self {
            ClientStep::Write { options, .. }
            | ClientStep::Atomic { options, .. }
            | ClientStep::Insert { options, .. } => options,
            _ => UpdateOptions::NONE,
        }
    }

    /// Returns the `amount` option.
    pub fn amount(self) -> Option<i64> {
        self.options().amount
    }

    /// Returns the slot of the lock that the step uses, if any.
    pub fn slot(self) -> Option<u8> {
        match self {
            ClientStep::Lock { slot, .. }
            | ClientStep::Unlock { slot, .. }
            | ClientStep::Extend { slot, .. }
            | ClientStep::Check { slot } => Some(slot),
            ClientStep::Read { .. }
            | ClientStep::Work(_)
            | ClientStep::Write { .. }
            | ClientStep::Atomic { .. }
            | ClientStep::Insert { .. }
            | ClientStep::Claim { .. }
            | ClientStep::Call(_)
            | ClientStep::Begin
            | ClientStep::Commit => None,
        }
    }

    /// Returns the `ttl` option.
    pub fn ttl(self) -> Option<Span> {
        match self {
            ClientStep::Lock { ttl, .. } | ClientStep::Extend { ttl, .. } => ttl,
            _ => None,
        }
    }

    /// Returns the `cancel` option.
    pub fn cancel(self) -> Option<Span> {
        match self {
            ClientStep::Lock { cancel, .. } | ClientStep::Unlock { cancel, .. } => cancel,
            _ => None,
        }
    }

    /// Iterates over the durations in the step.
    pub fn durations_mut(&mut self) -> impl Iterator<Item = &mut Span> {
        let durations = match self {
            ClientStep::Lock { ttl, cancel, .. } => [ttl.as_mut(), cancel.as_mut()],
            ClientStep::Unlock { cancel: span, .. } | ClientStep::Extend { ttl: span, .. } => [span.as_mut(), None],
            ClientStep::Work(span) => [Some(span), None],
            ClientStep::Call(span) => [Some(span).filter(|span| **span > Span::ZERO), None],
            ClientStep::Check { .. }
            | ClientStep::Read { .. }
            | ClientStep::Write { .. }
            | ClientStep::Atomic { .. }
            | ClientStep::Insert { .. }
            | ClientStep::Claim { .. }
            | ClientStep::Begin
            | ClientStep::Commit => [None, None],
        };
        durations.into_iter().flatten()
    }

    /// Returns the first word of the step, unless it is only a duration.
    pub fn keyword(self) -> Option<&'static str> {
        Some(match self {
            ClientStep::Lock { .. } => "lock",
            ClientStep::Extend { .. } => "extend",
            ClientStep::Unlock { .. } => "unlock",
            ClientStep::Check { .. } => "check",
            ClientStep::Read { .. } => "read",
            ClientStep::Work(_) => return None,
            ClientStep::Write { .. } => "write",
            ClientStep::Atomic { .. } => "atomic",
            ClientStep::Insert { .. } => "insert",
            ClientStep::Claim { .. } => "claim",
            ClientStep::Call(_) => "call",
            ClientStep::Begin => "begin",
            ClientStep::Commit => "commit",
        })
    }

    /// Formats the step with `target` as the words that name its lock or cell, such as `["orders", "shared"]`.
    /// `states` are those of its cell; without them, a state is shown as its index.
    pub fn format(self, target: impl IntoIterator<Item = String>, states: &[Arc<str>]) -> String {
        let Some(verb) = self.keyword() else { return self.duration().to_string() };
        let mut words = vec![verb.to_owned()];
        words.extend(target);
        words.extend((self.duration() > Span::ZERO).then(|| self.duration().to_string()));
        words.extend(matches!(self, ClientStep::Read { for_update: true, .. }).then(|| "for-update".to_owned()));
        words.extend(self.amount().map(|amount| format!("amount={amount}")));
        if let Some(to) = self.options().to {
            words.push(states.get(usize::from(to)).map_or_else(|| format!("to={to}"), |state| format!("to={state}")));
        }
        words.extend(matches!(self, ClientStep::Atomic { is_checked: false, .. }).then(|| "unchecked".to_owned()));
        words.extend(matches!(self, ClientStep::Insert { is_checked: true, .. }).then(|| "checked".to_owned()));
        words.extend(self.options().stores_call_result.then(|| "call-result".to_owned()));
        words.extend(self.ttl().map(|ttl| format!("ttl={ttl}")));
        words.extend(self.cancel().map(|cancel| format!("cancel={cancel}")));
        if let ClientStep::Unlock { on, .. } = self {
            words
                .extend(UnlockOn::NAMED.iter().filter(|(_, named)| *named == on).map(|(name, _)| format!("on={name}")));
        }
        words.join(" ")
    }

    /// Parses the displayed form, skipping any words that do not belong to it.
    fn parse_leniently(text: &str) -> Option<ClientStep> {
        let words: Vec<&str> = text.split(' ').collect();
        let index = words.get(1).and_then(|number| number.parse::<u8>().ok()?.checked_sub(1));
        let (slot, cell) = (index.unwrap_or(0), index.map(CellId));
        let options = UpdateOptions {
            amount: words.iter().find_map(|word| word.strip_prefix("amount=")?.parse().ok()),
            to: words.iter().find_map(|word| word.strip_prefix("to=")?.parse().ok()),
            stores_call_result: words.contains(&"call-result"),
        };
        let option = |prefix| words.iter().find_map(|word| word.strip_prefix(prefix)?.parse::<Span>().ok());
        let (ttl, cancel) = (option("ttl="), option("cancel="));
        let on =
            UnlockOn::NAMED.into_iter().find(|(name, _)| words.iter().any(|it| it.strip_prefix("on=") == Some(name)));
        Some(match words[0] {
            "lock" => ClientStep::Lock { slot, ttl, cancel },
            "extend" => ClientStep::Extend { slot, ttl },
            "unlock" => ClientStep::Unlock { slot, cancel, on: on.map_or(UnlockOn::Always, |(_, on)| on) },
            "check" => ClientStep::Check { slot },
            "read" => ClientStep::Read { cell, for_update: words.contains(&"for-update") },
            "write" => ClientStep::Write { cell, options },
            "atomic" => ClientStep::Atomic { cell, options, is_checked: !words.contains(&"unchecked") },
            "insert" => ClientStep::Insert { cell, options, is_checked: words.contains(&"checked") },
            "claim" => ClientStep::Claim { cell },
            "begin" => ClientStep::Begin,
            "commit" => ClientStep::Commit,
            "call" => ClientStep::Call(option("").unwrap_or_default()),
            duration => ClientStep::Work(duration.parse().ok()?),
        })
    }
}

impl fmt::Display for ClientStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let index = self.slot().filter(|slot| *slot > 0).or(self.named_cell().map(|cell| cell.0));
        let number = index.map(|index| u16::from(index) + 1);
        f.write_str(&self.format(number.map(|number| number.to_string()), &[]))
    }
}

impl From<ClientStep> for String {
    fn from(step: ClientStep) -> String {
        step.to_string()
    }
}

/// Text in a history file that is not a step.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid step \"{0}\"")]
pub struct InvalidStep(String);

impl TryFrom<String> for ClientStep {
    type Error = InvalidStep;

    fn try_from(text: String) -> Result<ClientStep, InvalidStep> {
        // If the lenient parser skipped a word, the step is displayed with fewer words than the text has.
        let is_complete = |step: &ClientStep| step.to_string().split(' ').count() == text.split(' ').count();
        ClientStep::parse_leniently(&text).filter(is_complete).ok_or(InvalidStep(text))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steps_round_trip_through_their_text() {
        for text in [
            "lock",
            "lock 2 ttl=5s cancel=0s",
            "extend ttl=1.5s",
            "unlock 3",
            "check",
            "read 2 for-update",
            "write amount=-3",
            "atomic 2 to=1 call-result",
            "atomic unchecked",
            "insert checked",
            "claim 2",
            "250ms",
            "call",
            "call 1.5s",
            "unlock 2 cancel=1s on=error",
        ] {
            assert_eq!(ClientStep::try_from(text.to_owned()).map(String::from).as_deref(), Ok(text));
        }
    }

    #[test]
    fn other_text_is_not_a_step() {
        for text in ["", "sleep", "call 2", "lock 0", "unlock ttl=5s", "3s 4s"] {
            assert!(ClientStep::try_from(text.to_owned()).is_err(), "{text}");
        }
    }
}
