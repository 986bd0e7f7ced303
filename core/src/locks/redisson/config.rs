//! The configuration and commands of a Redisson client.

use std::sync::{Arc, LazyLock};

use super::source::{Line, Source};
use crate::history::{CodeLocation, Mode, Phase, Section};
use crate::locks::{Identity, Params};
use crate::time::{LocalTime, Span};
use crate::wire::{Command, NodeId, hash_tag};

/// A type of Redisson lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Flavor {
    /// RLock.
    Reentrant,
    /// RFairLock.
    Fair,
    /// RReadWriteLock.
    ReadWrite,
    /// RFencedLock.
    Fenced,
    /// RSpinLock.
    Spin,
    /// One of a multi-lock's children.
    MultiLockChild,
    /// One of the deprecated RedissonRedLock's children.
    RedLockChild,
}

macro_rules! source {
    ($head:literal $(, $script:literal)*) => {
        concat!(
            include_str!(concat!("pseudocode/", $head, ".txt")),
            $(include_str!(concat!("scripts/", $script, ".txt"))),*
        )
    };
}

impl Flavor {
    /// Returns the pseudocode followed by the Lua scripts that it calls.
    pub fn source(self) -> &'static str {
        match self {
            Flavor::Reentrant => source!("redisson", "acquire", "release-idempotent", "renew"),
            Flavor::Fair => source!("fair", "acquire-fair", "leave-queue", "release-fair", "renew"),
            Flavor::ReadWrite => source!(
                "read-write",
                "acquire-read",
                "acquire-write",
                "acquire",
                "release-read",
                "release-write",
                "release",
                "renew-read",
                "renew"
            ),
            Flavor::Fenced => source!("fenced", "acquire-fenced", "release", "renew"),
            Flavor::Spin => source!("spin", "acquire", "release-no-publish", "renew"),
            Flavor::MultiLockChild => source!("multi", "acquire", "release", "renew"),
            Flavor::RedLockChild => source!("red-lock", "acquire", "release", "renew"),
        }
    }

    /// Returns the parsed source, which is cached on first use.
    pub fn parsed_source(self) -> &'static Source {
        macro_rules! parsed {
            ($flavor:ident) => {{
                static SOURCE: LazyLock<Source> = LazyLock::new(|| Source::parse(Flavor::$flavor.source()));
                &SOURCE
            }};
        }
        match self {
            Flavor::Reentrant => parsed!(Reentrant),
            Flavor::Fair => parsed!(Fair),
            Flavor::ReadWrite => parsed!(ReadWrite),
            Flavor::Fenced => parsed!(Fenced),
            Flavor::Spin => parsed!(Spin),
            Flavor::MultiLockChild => parsed!(MultiLockChild),
            Flavor::RedLockChild => parsed!(RedLockChild),
        }
    }
}

/// A request to Redis.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Operation {
    Acquire,
    Subscribe,
    Unsubscribe,
    /// Wait for replicas to acknowledge the lock.
    WaitForReplicas,
    /// Leave the queue of a fair lock.
    LeaveQueue,
    Release,
    /// Delete the cached result of a release.
    DeleteLatch,
    Renew,
    Check,
    /// Replace the provisional lease of a multi-lock's child with the requested one.
    Expire,
}

impl Operation {
    pub fn phase(self) -> Phase {
        self.source_key().0.phase()
    }

    /// Returns the section and command by which to find this operation in the pseudocode.
    fn source_key(self) -> (Section, &'static str) {
        match self {
            Operation::Acquire => (Section::Acquire, "EVAL"),
            Operation::Subscribe => (Section::Acquire, "SUBSCRIBE"),
            Operation::Unsubscribe => (Section::Acquire, "UNSUBSCRIBE"),
            Operation::WaitForReplicas => (Section::Acquire, "WAIT"),
            Operation::LeaveQueue => (Section::Acquire, "EVAL @leave"),
            Operation::Expire => (Section::Acquire, "PEXPIRE"),
            Operation::Release => (Section::Release, "EVAL"),
            Operation::DeleteLatch => (Section::Release, "DEL"),
            Operation::Renew => (Section::Renew, "EVAL"),
            Operation::Check => (Section::Check, "HEXISTS"),
        }
    }
}

/// The condition that stops the watchdog.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WatchdogStop {
    /// Each unlock decrements the registration count, even if it fails. The watchdog stops at zero.
    Unlock,
    /// The watchdog stops only when the server reports that the lock is free.
    Free,
}

/// The configuration of a Redisson client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Config {
    pub flavor: Flavor,
    pub identity: Identity,
    pub params: Params,
    /// An explicit lease time, which disables the watchdog.
    pub lease: Option<Span>,
    /// Whether an acquire or release is resent after a timeout.
    pub resends: bool,
    pub stop_watchdog_on: WatchdogStop,
    /// Whether a failed renewal stops the timer but leaves the lock registered with the watchdog.
    pub stale_registration: bool,
    /// Whether a nested unlock resets the TTL to the watchdog timeout, even with an explicit lease.
    pub unlock_sets_watchdog: bool,
    /// Whether the unlocking thread differs from the locking thread.
    pub unlocks_from_other_thread: bool,
    /// Whether writers use a plain `RLock` instead of the write lock.
    pub uses_plain_lock: bool,
    /// Whether the server caches the result of an unlock, which makes resending it idempotent.
    pub unlock_latch: bool,
    /// The number of replicas to pass to `WAIT`. Zero skips the command.
    pub wait_replicas: u32,
    pub sync_timeout: Span,
    pub sync_delay: Span,
    /// Whether an attempt fails if no replica acknowledges it.
    pub check_sync: bool,
    /// Whether an unacknowledged attempt is rolled back.
    pub sync_rollback: bool,
    pub waiter_timeout: Span,
}

impl Config {
    pub fn new(flavor: Flavor, params: &Params, identity: Identity) -> Config {
        let flag = |name: &str, default: bool| params.flag(name).unwrap_or(default);
        let is_set_to = |name: &str, expected: &str| params.keyword(name) == Some(expected);
        let replicas = params.integer("wait_replicas").unwrap_or(0);
        Config {
            lease: params.span("lease"),
            resends: flag("resend", false),
            stop_watchdog_on: if is_set_to("stop_watchdog_on", "confirmed-release") {
                WatchdogStop::Free
            } else {
                WatchdogStop::Unlock
            },
            stale_registration: flag("stale_registration", false),
            unlock_sets_watchdog: is_set_to("nested_unlock_ttl", "watchdog"),
            unlocks_from_other_thread: is_set_to("unlock_thread", "another"),
            uses_plain_lock: is_set_to("exclusive_lock", "plain"),
            unlock_latch: flag("unlock_latch", false),
            wait_replicas: u32::try_from(replicas).unwrap_or(0),
            sync_timeout: params.span("sync_timeout").unwrap_or(SYNC_TIMEOUT),
            sync_delay: params.span("sync_delay").unwrap_or(SYNC_DELAY),
            check_sync: flag("check_sync", true),
            sync_rollback: flag("sync_rollback", true),
            waiter_timeout: params.span("waiter_timeout").unwrap_or(WAITER_TIMEOUT),
            flavor,
            params: params.clone(),
            identity,
        }
    }

    pub fn node(&self) -> NodeId {
        self.params.nodes[0]
    }

    /// Returns the renewal interval: a third of the watchdog timeout.
    pub fn renew_every(&self) -> Span {
        Span(self.params.ttl.micros() / 3)
    }

    /// Returns the hash field that identifies this client and thread. It changes when the client restarts.
    pub fn owner(&self, thread: u8) -> String {
        let name = &self.identity.name;
        match self.identity.acquisitions {
            0 => format!("{name}:{thread}"),
            incarnation => format!("{name}-{incarnation}:{thread}"),
        }
    }

    /// Returns the Pub/Sub channel for release notifications, if the lock uses one.
    pub fn channel(&self) -> Option<String> {
        let line = self.flavor.parsed_source().line(Section::Acquire, "SUBSCRIBE", 0)?;
        Some(self.render(&line.args[1], &RequestContext::default()))
    }

    /// Builds the command for an operation, with its source line. Returns `None` if this lock has no such operation.
    pub fn command(&self, operation: Operation, context: &RequestContext) -> Option<(CodeLocation, Arc<Command>)> {
        let (section, command) = operation.source_key();
        let Line { code, args } = self.flavor.parsed_source().line(section, command, self.variant_index())?;
        let args = args.iter().map(|argument| self.render(argument, context));
        Some((*code, Arc::new(Command::new(args))))
    }

    /// Selects among the alternative lines of a read/write lock: reader, writer or plain lock.
    fn variant_index(&self) -> usize {
        match self.flavor {
            Flavor::ReadWrite => match self.identity.mode {
                Mode::Shared => 0,
                Mode::Exclusive if self.uses_plain_lock => 2,
                Mode::Exclusive => 1,
            },
            _ => 0,
        }
    }

    /// Expands a script reference or the placeholders in an argument.
    fn render(&self, argument: &str, context: &RequestContext) -> String {
        if let Some(script) = self.flavor.parsed_source().script(argument) {
            return script.to_string();
        }
        // Redisson adds no hash tag to a name that has one.
        let untagged = hash_tag(self.params.key.as_bytes()).map(|_| argument.replace("{{key}}", "{key}"));
        let (mut rendered, mut rest) = (String::new(), untagged.as_deref().unwrap_or(argument));
        while let Some((before, after)) = rest.split_once('}') {
            let placeholder = before.rsplit_once('{').and_then(|(text, name)| Some((text, self.value(name, context)?)));
            match placeholder {
                Some((text, value)) => rendered.extend([text, &value]),
                // A literal brace, such as the Redis Cluster hash tag in `{{key}}`.
                None => rendered.extend([before, "}"]),
            }
            rest = after;
        }
        rendered + rest
    }

    /// Returns the value of a placeholder, or `None` if it is unknown.
    fn value(&self, placeholder: &str, context: &RequestContext) -> Option<String> {
        let lease = || context.lease_ms.unwrap_or_else(|| millis(self.lease.unwrap_or(self.params.ttl)));
        let number = match placeholder {
            "key" => return Some(self.params.key.to_string()),
            "owner" => return Some(self.owner(if context.other_thread { 2 } else { 1 })),
            "request" => return Some(format!("{}-{}", self.identity.name, context.release_number)),
            "lease_ms" | "child_ms" => lease(),
            "unlock_ms" if self.unlock_sets_watchdog => millis(self.params.ttl),
            "unlock_ms" => lease(),
            "latch_ms" if self.unlock_latch => LATCH_MS,
            "latch_ms" => 0,
            "replicas" => i64::from(self.wait_replicas),
            "sync_ms" => millis(self.sync_timeout),
            "waiter_ms" => millis(self.waiter_timeout),
            "now_ms" => context.now.wall.div_euclid(1_000),
            _ => return None,
        };
        Some(number.to_string())
    }
}

/// The placeholder values that vary between requests.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct RequestContext {
    pub now: LocalTime,
    /// Overrides the lease time for a multi-lock's child. May be negative (`negative_lease_bug`).
    pub lease_ms: Option<i64>,
    /// Whether the request comes from a thread that does not own the lock.
    pub other_thread: bool,
    /// The 1-based sequence number of the release, used in the unlock latch key.
    pub release_number: u32,
}

/// The TTL of the unlock latch. It covers four attempts, each with a 3 s timeout and a 1 s retry delay.
const LATCH_MS: i64 = 16_000;

/// The default timeout for `WAIT`.
pub(super) const SYNC_TIMEOUT: Span = Span::from_secs(1);

/// The default delay before retrying an attempt that no replica acknowledged.
pub(super) const SYNC_DELAY: Span = Span::from_secs(1);

/// The default time after which an unresponsive waiter is removed from the head of a fair lock's queue.
pub(super) const WAITER_TIMEOUT: Span = Span::from_secs(300);

pub(super) fn millis(span: Span) -> i64 {
    i64::try_from(span.as_millis()).unwrap_or(i64::MAX)
}
