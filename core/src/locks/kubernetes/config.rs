//! The configuration and commands of a leader election candidate.

use crate::history::{Code, Section};
use crate::locks::single_service::{Inquiry, Terms};
use crate::locks::{Identity, Params};
use crate::time::{LocalTime, Span};
use crate::wire::Command;

use super::record::Observed;

/// The pseudocode shown to users. [`Operation::source_line`] refers to its line numbers.
pub(super) const CODE: &str = include_str!("kubernetes.txt");

/// A request to the API server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Question {
    /// Read the Lease as a candidate.
    Get,
    /// Create the Lease.
    Create,
    /// Take over a released or expired Lease.
    Take,
    /// Read the Lease before renewing it.
    Reread,
    /// Update the Lease's `renewTime`.
    Renew,
    /// Read the Lease before releasing it.
    Last,
    /// Clear the Lease's holder.
    Release,
    /// Check whether this client is still the leader.
    Look,
}

impl Inquiry for Question {
    fn code(self) -> Code {
        let (section, line) = match self {
            Question::Get => (Section::Acquire, 4),
            Question::Create => (Section::Acquire, 5),
            Question::Take => (Section::Acquire, 7),
            Question::Reread => (Section::Renew, 10),
            Question::Renew => (Section::Renew, 11),
            Question::Last => (Section::Release, 14),
            Question::Release => (Section::Release, 15),
            Question::Look => (Section::Check, 17),
        };
        Code { section, line }
    }

    fn is_watch(self) -> bool {
        false
    }
}

/// The time from which a candidate measures the leader's lease duration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Judges {
    /// When the candidate last saw the Lease change, on its monotonic clock.
    Observed,
    /// The Lease's `renewTime`, compared with the candidate's wall clock.
    RenewTime,
}

/// The values of the `judges` parameter, which selects the [`ExpiryBasis`].
pub(super) const JUDGES: &[&str] = &["observed", "renew-time"];

/// The immutable configuration of a candidate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setup {
    pub terms: Terms,
    pub renew_deadline: Span,
    pub judges: Judges,
    /// Overrides the Lease's `leaseDurationSeconds` when checking for expiry.
    pub assumes: Option<Span>,
    /// Whether a release updates the Lease instead of letting it expire.
    pub releases: bool,
}

impl Setup {
    pub fn new(params: &Params, identity: Identity) -> Setup {
        let by_record = params.word("judges") == Some("renew-time");
        Setup {
            terms: Terms::new(params, identity, params.retry),
            renew_deadline: params.span("renew_deadline").unwrap_or(Span(params.ttl.micros() / 3 * 2)),
            judges: if by_record { Judges::RenewTime } else { Judges::Observed },
            assumes: params.span("assumes"),
            releases: params.switch("release_on_cancel").unwrap_or(true),
        }
    }

    pub fn get(&self) -> Command {
        Command::new(["get", "lease", &*self.terms.params.key])
    }

    /// Builds the command that creates the Lease with this candidate as its holder.
    pub fn create(&self, now: LocalTime, number: u32) -> Command {
        let fields = self.fields(now, &self.terms.token(number), 0, self.terms.params.ttl);
        let words = ["create", "lease", &self.terms.params.key].map(str::to_owned);
        Command::new(words.into_iter().chain(fields))
    }

    /// Builds a conditional update that makes this candidate the holder.
    pub fn replace(&self, now: LocalTime, number: u32, seen: &Observed) -> Command {
        let token = self.terms.token(number);
        let transitions = seen.transitions + u64::from(seen.holder != token);
        self.over(seen, self.fields(now, &token, transitions, self.terms.params.ttl))
    }

    /// Builds a conditional update that clears the holder and sets a duration of one second.
    pub fn release(&self, now: LocalTime, seen: &Observed) -> Command {
        self.over(seen, self.fields(now, "", seen.transitions, Span::from_secs(1)))
    }

    fn over(&self, seen: &Observed, fields: [String; 4]) -> Command {
        let version = format!("resourceVersion={}", seen.version);
        let words = ["replace", "lease", &self.terms.params.key, &version].map(str::to_owned);
        Command::new(words.into_iter().chain(fields))
    }

    fn fields(&self, now: LocalTime, holder: &str, transitions: u64, duration: Span) -> [String; 4] {
        let sign = if now.wall < 0 { "-" } else { "" };
        [
            format!("holderIdentity={holder}"),
            format!("leaseDurationSeconds={}", duration.micros().div_ceil(1_000_000)),
            format!("leaseTransitions={transitions}"),
            format!("renewTime={sign}{}", Span(now.wall.unsigned_abs())),
        ]
    }
}
//@ Take TakeOver, Reread GetForRenew, Last GetForRelease, Judges ExpiryBasis, JUDGES EXPIRY_BASES, judges expiry_basis, assumes assumed_duration, releases release_on_cancel, by_record uses_renew_time, over conditional_update, seen lease, words args, Setup Config, Question Operation, Look Check, terms common, CODE PSEUDOCODE
