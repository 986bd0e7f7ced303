//! The configuration and commands of a Redlock client.

use std::sync::Arc;

use crate::history::{Code, Phase, Refusal, Section};
use crate::locks::{Identity, Params};
use crate::time::{LocalTime, Span};
use crate::wire::{Command, NodeId, Reply};

/// The pseudocode shown to users. [`Operation::source_line`] refers to its line numbers.
pub(super) const CODE: &str = include_str!("redlock.txt");

/// Deletes the key if it contains the client's token.
pub(super) const RELEASE: &str = "if redis.call('GET', KEYS[1]) == ARGV[1] then
    return redis.call('DEL', KEYS[1])
end
return 0
";

/// Resets the key's TTL if it contains the client's token.
pub(super) const EXTEND: &str = "if redis.call('GET', KEYS[1]) == ARGV[1] then
    return redis.call('PEXPIRE', KEYS[1], ARGV[2])
end
return 0
";

/// Like [`EXTEND`], but also recreates a missing key, which revives an expired lock.
pub(super) const RECREATE: &str = "local holder = redis.call('GET', KEYS[1])
if holder == ARGV[1] then
    return redis.call('PEXPIRE', KEYS[1], ARGV[2])
elseif not holder then
    redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
    return 1
end
return -1
";

/// A request that is sent to each node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Act {
    Lock,
    Free,
    Look,
    Extend,
}

impl Act {
    pub fn phase(self) -> Phase {
        match self {
            Act::Lock => Phase::Acquire,
            Act::Free => Phase::Release,
            Act::Look => Phase::Check,
            Act::Extend => Phase::Renew,
        }
    }

    pub fn code(self) -> Code {
        let (section, line) = match self {
            Act::Lock => (Section::Acquire, 5),
            Act::Free => (Section::Release, 10),
            Act::Look => (Section::Check, 12),
            Act::Extend => (Section::Renew, 14),
        };
        Code { section, line }
    }
}

/// A node's response, as counted toward a quorum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Vote {
    For,
    Against,
    /// The node returned an error or did not reply, so its state is unknown.
    Unknown(Refusal),
}

/// The set of nodes from which the quorum size is computed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Electorate {
    /// All configured nodes, including unreachable ones.
    Configured,
    /// Only the nodes that replied. This is unsafe: both sides of a partition can reach a quorum.
    Answering,
}

/// The policy for releasing the keys of a failed attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CleanUp {
    /// Release on all nodes, since a node may have set the key even though its reply was lost.
    Everywhere,
    /// Release only on the nodes that granted the lock.
    Granted,
    /// Release on all nodes, but only after the final attempt.
    AtTheEnd,
    /// Leave the keys to expire.
    Never,
}

/// The settings for automatic renewal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Extension {
    pub every: Span,
    /// Whether a renewal recreates missing keys.
    pub recreates: bool,
    pub on_failure: OnFailure,
}

/// The reaction to a failed renewal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OnFailure {
    /// Retry at the next interval.
    Retry,
    /// Report the lock as lost immediately.
    Lose,
    /// Retry until the lease expires or so many nodes reject the renewal that a quorum is impossible.
    LoseAtTheEnd,
}

/// The immutable configuration of a Redlock client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Setup {
    pub identity: Identity,
    pub params: Params,
    /// Whether requests go to all nodes at once rather than sequentially.
    pub parallel: bool,
    /// Whether each attempt starts at a randomly chosen node.
    pub rotated: bool,
    /// Whether the client checks the remaining validity after collecting the replies.
    pub checked: bool,
    /// The allowance for clock drift, which is subtracted from the validity time.
    pub drift: Span,
    /// The minimum remaining validity for an acquire to succeed.
    pub least_left: Span,
    /// Whether validity is measured on the wall clock, which can jump.
    pub on_wall_clock: bool,
    /// Whether validity is measured from the first attempt rather than the successful one.
    pub from_first_try: bool,
    pub electorate: Electorate,
    /// Whether a round ends as soon as its outcome is certain.
    pub decides_early: bool,
    /// Whether an error from any node fails the attempt, even with a quorum.
    pub error_is_fatal: bool,
    pub clean_up: CleanUp,
    /// Whether a release without a quorum is a failure.
    pub release_is_counted: bool,
    pub extension: Option<Extension>,
}

impl Setup {
    pub fn new(params: &Params, identity: Identity) -> Setup {
        let word = |name: &str| params.word(name).unwrap_or_default();
        let percent = |name: &str, default: i64| share(params.ttl, params.number(name).unwrap_or(default));
        let drift_base = params.span("drift_base").unwrap_or(Span::from_millis(2));
        let extension = Extension {
            every: percent("renew_percent", 33),
            recreates: word("renew") == "recreate",
            on_failure: match word("not_renewed") {
                "lost" => OnFailure::Lose,
                "lost-at-the-end" => OnFailure::LoseAtTheEnd,
                _ => OnFailure::Retry,
            },
        };
        Setup {
            parallel: word("sends") != "sequential",
            rotated: word("order") == "rotated",
            checked: params.switch("checked").unwrap_or(true),
            drift: params.span("drift").unwrap_or(share(params.ttl, 1) + drift_base),
            least_left: percent("least_percent", 0),
            on_wall_clock: word("clock") == "wall",
            from_first_try: word("counted_from") == "first-try",
            electorate: if word("quorum") == "answering" { Electorate::Answering } else { Electorate::Configured },
            decides_early: word("decided_by") == "quorum",
            error_is_fatal: word("errors") == "fatal",
            clean_up: match word("clean_up") {
                "granted" => CleanUp::Granted,
                "at-the-end" => CleanUp::AtTheEnd,
                "never" => CleanUp::Never,
                _ => CleanUp::Everywhere,
            },
            release_is_counted: word("release") != "ignored",
            extension: matches!(word("renew"), "extend" | "recreate").then_some(extension),
            params: params.clone(),
            identity,
        }
    }

    pub fn nodes(&self) -> usize {
        self.params.nodes.len()
    }

    /// Returns the size of a majority of the configured nodes.
    pub fn quorum(&self) -> usize {
        self.nodes() / 2 + 1
    }

    /// Returns all nodes, rotated to start at index `first`.
    pub fn nodes_from(&self, first: usize) -> Vec<NodeId> {
        let mut nodes = self.params.nodes.clone();
        nodes.rotate_left(first % self.nodes());
        nodes
    }

    /// Returns the time on the clock that measures validity, in microseconds.
    pub fn clock(&self, now: LocalTime) -> i64 {
        if self.on_wall_clock { now.wall } else { now.monotonic }
    }

    /// Returns the owner token for acquisition `number`.
    pub fn token(&self, number: u32) -> String {
        self.identity.token(self.params.token, number)
    }

    pub fn command(&self, act: Act, number: u32) -> Arc<Command> {
        let (key, token, ttl) = (&*self.params.key, &*self.token(number), &*self.params.ttl.as_millis().to_string());
        let extend = if self.extension.is_some_and(|extension| extension.recreates) { RECREATE } else { EXTEND };
        Arc::new(match act {
            Act::Lock => Command::new(["SET", key, token, "NX", "PX", ttl]),
            Act::Free => Command::new(["EVAL", RELEASE, "1", key, token]),
            Act::Look => Command::new(["GET", key]),
            Act::Extend => Command::new(["EVAL", extend, "1", key, token, ttl]),
        })
    }

    /// Classifies a node's reply.
    pub fn vote(&self, act: Act, number: u32, reply: &Reply) -> Vote {
        if let Some(code) = reply.error_code() {
            return Vote::Unknown(Refusal::Error(code.into()));
        }
        let is_for = match (act, reply) {
            (Act::Lock, Reply::Status(text)) => **text == *"OK",
            (Act::Free | Act::Extend, Reply::Integer(number)) => *number == 1,
            (Act::Look, reply) => reply.text().is_some_and(|text| text == self.token(number)),
            (Act::Lock | Act::Free | Act::Extend, _) => false,
        };
        if is_for { Vote::For } else { Vote::Against }
    }
}

/// Returns `percent` (0 to 100) of `ttl`.
fn share(ttl: Span, percent: i64) -> Span {
    Span(ttl.micros() / 100 * u64::try_from(percent).unwrap_or(0))
}
//@ Lock Acquire, Free Release, Extend Renew, code source_line, Electorate QuorumBasis, electorate quorum_basis, Answering Responding, AtTheEnd AfterLastAttempt, Extension RenewalConfig, extension renewal, every interval, Lose ReportLost, LoseAtTheEnd RetryUntilExpiry, checked checks_validity, least_left min_validity, on_wall_clock uses_wall_clock, from_first_try from_first_attempt, release_is_counted release_needs_quorum, word keyword, is_for succeeded, share percent_of, Setup Config, Act Operation, act operation, Look Check, CODE PSEUDOCODE
