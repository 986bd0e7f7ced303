//! The description of a lock: its name, source, parameters and guarantees.
//!
//! A lock is either native, which means written in Rust, or a [`Definition`]: a text that lists the commands to send.
//! A read/write lock has a second definition for readers, in [`Definition::shared`].

use std::collections::BTreeMap;
use std::sync::Arc;

use locklab_history::time::Span;
use locklab_history::wire::NodeId;
use locklab_history::{Guarantees, Guard, LockInfo, Mode, Section};
use locklab_i18n::{Text, nearest, tr};

use super::dsl::interpreter::Interpreter;
use super::dsl::{CaseAction, Definition, DefinitionError, MAX_PERMITS, Part};
use super::params::MAX_TTL;
use super::redlock::Redlock;
use super::registry::Library;
use super::{
    AUTOMATIC_RENEWAL, AnyLockClient, Capability, ConnectionPolicy, HolderRule, Identity, LockClient, LockParameter,
    MAX_RENEWALS, ParamError, ParamErrorKind, Parameter, Params, RENEW_EVERY, Range, TokenFormat,
};

/// A lock that a scenario can select, either built in or user-defined.
#[derive(Clone, Debug)]
pub struct LockSpec {
    /// The canonical name.
    pub name: Arc<str>,
    /// Whether the lock is built in.
    pub origin: LockOrigin,
    /// Alternative names that [`find`](super::find) accepts.
    pub aliases: &'static [&'static str],
    /// The real library that the lock models.
    pub library: Option<&'static Library>,
    /// Whether this is a distinct algorithm or a preset of one.
    pub category: LockCategory,
    /// A one-line description.
    pub summary: Text,
    /// The long description in Markdown. Empty for user-defined locks.
    pub explanation: Text,
    /// The lock definition, or pseudocode if the lock is implemented in Rust.
    pub source: Arc<str>,
    /// The servers that the lock runs on.
    pub requires: ServerRequirement,
    /// The guarantees that the lock claims. They determine which properties are checked.
    pub guarantees: Guarantees,
    /// The check in the store that is part of the lock. Only a teaching lock has one: no real lock controls the store.
    pub included_guard: Guard,
    /// Whether the lock expires unless it is renewed.
    pub has_lease: bool,
    /// Default values of the parameters common to all locks.
    pub defaults: Defaults,
    /// The lock-specific parameters.
    pub parameters: Vec<Parameter>,
    /// The client implementation.
    pub implementation: Implementation,
}

/// Where a lock comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum LockOrigin {
    /// The registry, so its name is enough to identify it.
    BuiltIn,
    /// The user, so a scenario or a replay code must carry its source.
    User,
}

/// Distinguishes algorithms from presets, which `compare` includes only on request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum LockCategory {
    /// A distinct locking algorithm.
    #[default]
    Algorithm,
    /// An algorithm as configured by a particular library or article.
    Preset,
    /// The stand-in for a real program. See [`LockSpec::program`].
    Program,
    /// The stand-in for a lock whose service fails. See [`LockSpec::unreliable`].
    Unreliable,
}

/// The servers that a lock runs on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ServerRequirement {
    /// A standalone Redis server, or a master with replicas.
    Redis,
    /// Several Redis masters with no replication between them.
    IndependentRedis {
        /// The default number of nodes.
        nodes: u8,
    },
    /// A ZooKeeper ensemble.
    ZooKeeper,
    /// An etcd cluster.
    Etcd,
    /// A Kubernetes API server.
    Kubernetes,
    /// A relational database.
    Database,
}

/// Default values of the parameters common to all locks. See [`Params`] for their ranges.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Defaults {
    /// The lease duration.
    pub ttl: Span,
    /// The delay between acquire attempts.
    pub retry: Span,
    /// The maximum random delay added to `retry`.
    pub jitter: Span,
    /// How many times to try again if the lock is taken, or `None` to wait until it is free.
    pub retries: Option<u32>,
    /// The library's call that waits in this way, if its user must choose one: `lock()` rather than `tryLock()`.
    pub chosen_call: Option<&'static str>,
    /// The request timeout, or `None` to wait until the connection closes.
    pub timeout: Option<Span>,
    /// The format of the owner token.
    pub token: TokenFormat,
    /// The behavior of the Redis client.
    pub connection: ConnectionPolicy,
}

impl Defaults {
    /// Says what a client does about a busy lock, as a clause. Returns `None` if it just waits, without a choice.
    pub fn describe_wait(&self) -> Option<Text> {
        Some(match (self.chosen_call, self.retries.map(|retries| u64::from(retries) + 1)) {
            (None, None) => return None,
            (Some(call), None) => tr!("clients call `{call}`, which waits until the lock is free", call),
            (_, Some(1)) => tr!("a client gives up at once if the lock is taken"),
            (None, Some(attempts)) => tr!("a client gives up on the lock after {attempts} attempts", attempts),
            (Some(call), Some(attempts)) => {
                tr!("clients call `{call}`, which gives up after {attempts} attempts", call, attempts)
            }
        })
    }
}

impl Default for Defaults {
    fn default() -> Defaults {
        Defaults {
            ttl: Span::from_secs(10),
            retry: Span::from_millis(100),
            jitter: Span::ZERO,
            retries: None,
            chosen_call: None,
            timeout: None,
            token: TokenFormat::Unique,
            connection: ConnectionPolicy::default(),
        }
    }
}

/// The implementation of a lock's client.
#[derive(Clone, Debug)]
pub enum Implementation {
    /// A lock definition, which is interpreted.
    Interpreted(Arc<Definition>),
    /// A state machine in Rust.
    Native {
        /// Builds a client.
        build: fn(&Params, Identity) -> AnyLockClient,
        /// Builds the rule that identifies the lock's holder.
        holder_rule: fn(&Params) -> HolderRule,
        /// The names of the commands that the client sends, or `None` if it may send any.
        commands: Option<&'static [&'static str]>,
    },
}

impl LockSpec {
    /// The name of Redisson's `leaseTime` parameter. If set, it overrides `ttl` and turns automatic renewal off.
    pub const EXPLICIT_LEASE: &str = "lease";

    /// The name of ShedLock's `lockAtLeastFor`: an unlock leaves the lock taken until this long after its acquire.
    pub const MIN_HOLD: &str = "min_hold";

    /// The name of the parameter that limits how many replicas a library waits for.
    pub const WAIT_REPLICAS: &str = "wait_replicas";

    /// The name of the parameter that limits how long a library waits for replicas.
    pub const SYNC_TIMEOUT: &str = "sync_timeout";

    /// The maximum length of a name in a scenario, and so of a custom lock's name.
    pub const MAX_NAME_CHARS: usize = 100;

    /// Creates a spec from the text of a lock definition.
    ///
    /// Reports and replay codes refer to a lock by name, so the name of a built-in lock gets the prefix `my-`.
    ///
    /// # Errors
    /// Returns every error in the definition with its position. The list is never empty.
    pub fn from_definition(name: &str, text: &str) -> Result<LockSpec, Vec<DefinitionError>> {
        if super::lookup(name).is_none() {
            return LockSpec::interpreted(name, text, LockOrigin::User);
        }
        let name: String = format!("my-{}", name.trim()).chars().take(LockSpec::MAX_NAME_CHARS).collect();
        LockSpec::interpreted(&name, text, LockOrigin::User)
    }

    /// Returns the name of the built-in lock after which [`LockSpec::from_definition`] named a definition, if any.
    pub fn original_of(name: &str) -> Option<&str> {
        name.strip_prefix("my-").filter(|original| super::lookup(original).is_some())
    }

    /// Like [`LockSpec::from_definition`], but does not consult the registry, which is built with it.
    pub(super) fn interpreted(name: &str, text: &str, origin: LockOrigin) -> Result<LockSpec, Vec<DefinitionError>> {
        let definition = Definition::parse(text)?;
        let parameters = definition_parameters(&definition);
        let guarantees =
            Guarantees { exclusion: true, fencing: definition.issues_fencing_tokens(), max_overtakes: None };
        let is_quorum = definition.quorum;
        let spec = LockSpec {
            name: name.into(),
            origin,
            aliases: &[],
            library: None,
            category: LockCategory::Algorithm,
            summary: tr!("A user-defined lock."),
            explanation: Text::default(),
            source: definition.text.clone(),
            requires: if definition.is_sql() { ServerRequirement::Database } else { ServerRequirement::Redis },
            guarantees,
            included_guard: Guard::None,
            has_lease: definition.has_lease(),
            defaults: Defaults::default(),
            parameters,
            implementation: Implementation::Interpreted(Arc::new(definition)),
        };
        Ok(if is_quorum { super::redlock::on_quorum(spec) } else { spec })
    }

    /// Creates the spec of an exclusive lock with a lease and without fencing tokens. The registry adds its name and
    /// description.
    pub(super) fn native(source: &str, requires: ServerRequirement, implementation: Implementation) -> LockSpec {
        LockSpec {
            name: "".into(),
            origin: LockOrigin::BuiltIn,
            aliases: &[],
            library: None,
            category: LockCategory::Algorithm,
            summary: Text::default(),
            explanation: Text::default(),
            source: source.into(),
            requires,
            guarantees: Guarantees { exclusion: true, fencing: false, max_overtakes: None },
            included_guard: Guard::None,
            has_lease: true,
            defaults: Defaults::default(),
            parameters: Vec::new(),
            implementation,
        }
    }

    /// Returns whether the lock comes from the registry.
    pub fn is_built_in(&self) -> bool {
        self.origin == LockOrigin::BuiltIn
    }

    /// Builds a client, using defaults for unset parameters. `params` must have passed [`check`](Self::check).
    pub fn build(&self, params: &Params, identity: Identity) -> AnyLockClient {
        let params = self.with_default_parameters(params);
        match &self.implementation {
            Implementation::Interpreted(definition) if definition.quorum => {
                AnyLockClient::new(Redlock::new(Some(definition.clone()), &params, identity))
            }
            Implementation::Interpreted(definition) => {
                let definition = match &definition.shared {
                    Some(for_readers) if identity.mode == Mode::Shared => for_readers,
                    _ => definition,
                };
                AnyLockClient::new(Interpreter::new(definition.clone(), params, identity))
            }
            Implementation::Native { build, .. } => build(&params, identity),
        }
    }

    /// Adds the default of each lock-specific parameter that `params` leaves unset.
    pub(super) fn with_default_parameters(&self, params: &Params) -> Params {
        let mut params = params.clone();
        for Parameter { name, default, .. } in &self.parameters {
            if let Some(default) = default
                && !params.extra.contains_key(name)
            {
                params.extra.insert(name.clone(), default.clone());
            }
        }
        params
    }

    /// Returns the rule that derives this lock's holders from the servers' records, or `None` if it must be inferred.
    pub fn holder_rule(&self, params: &Params) -> Option<HolderRule> {
        match &self.implementation {
            Implementation::Interpreted(_) if !self.guarantees.exclusion => Some(HolderRule::NoHolder),
            Implementation::Interpreted(_) if self.requires == ServerRequirement::Database => {
                Some(HolderRule::Session { key: params.key.clone() })
            }
            // Inferring a rule takes trial runs. Skip them for a built-in lock that keeps its owner token in the string
            // `{key}`. A lock that reads the clock stores an expiry time instead, so its rule is still inferred.
            Implementation::Interpreted(definition) => {
                let uses_plain_key =
                    definition.lines.iter().flat_map(|line| &line.args).any(|argument| argument.parts() == [Part::Key]);
                (self.is_built_in() && uses_plain_key && !definition.reads_clock())
                    .then(|| HolderRule::string(&params.key, &params.nodes))
            }
            Implementation::Native { holder_rule, .. } => Some(holder_rule(params)),
        }
    }

    /// Describes one lock for the header of a history.
    pub fn lock_info(&self, params: &Params) -> LockInfo {
        let client = self.build(params, Identity::new(""));
        LockInfo {
            permits: self.permits(params),
            waiter_renewal: client.waiter_renewal(),
            expires_by_client_clock: self.reads_clock() || client.expires_by_client_clock(),
            has_minimum_hold: params.span(LockSpec::MIN_HOLD).is_some_and(|hold| hold > Span::ZERO),
            ..LockInfo::new(&*params.key)
        }
    }

    /// Returns whether the lock is a definition that uses the client's wall clock, in any mode.
    pub fn reads_clock(&self) -> bool {
        let Implementation::Interpreted(definition) = &self.implementation else { return false };
        definition.shared.iter().chain([definition]).any(|definition| definition.reads_clock())
    }

    /// Returns whether the lock's commands may contain the owner token. ZooKeeper identifies the owner by its session.
    pub fn sends_token(&self) -> bool {
        let Implementation::Interpreted(definition) = &self.implementation else {
            return self.requires != ServerRequirement::ZooKeeper;
        };
        let mut lines = definition.shared.iter().chain([definition]).flat_map(|definition| &definition.lines);
        lines.any(|line| line.sends(|part| *part == Part::Token))
    }

    /// Returns whether the lock is a definition with a placeholder for the caller's wait limit.
    pub fn reads_wait(&self) -> bool {
        matches!(&self.implementation, Implementation::Interpreted(definition) if definition.uses(Part::is_wait))
    }

    /// Returns whether the client controls how long it waits for a lock that is taken.
    ///
    /// It does if it retries, awaits a message, or passes its wait limit to a blocking command such as `BLPOP`.
    /// Otherwise an acquire fails at once, or blocks for as long as the server decides.
    pub fn waits_in_client(&self) -> bool {
        let Implementation::Interpreted(definition) = &self.implementation else { return true };
        let mut lines = definition.shared.iter().chain([definition]).flat_map(|definition| &definition.lines);
        let is_retry = |action: CaseAction| matches!(action, CaseAction::Retry | CaseAction::ReleaseThenRetry);
        let sends_wait_limit = definition.sends(Section::Acquire, Part::is_wait);
        // The Redlock client, which runs a definition on a quorum, retries on its own.
        definition.quorum
            || sends_wait_limit
            || lines.any(|line| line.is_await() || line.cases.iter().any(|case| is_retry(case.outcome)))
    }

    /// Returns whether the lock [has a watchdog](Self::has_watchdog) that tells the application when the lease is lost.
    pub fn reports_loss(&self, extra: &BTreeMap<String, LockParameter>) -> bool {
        self.has_watchdog(extra) && !self.ignored_params().contains(&"on_lock_lost")
    }

    /// Returns whether the lock renews its lease in the background. `extra` has the lock-specific parameters, of which
    /// invalid ones are ignored.
    pub fn has_watchdog(&self, extra: &BTreeMap<String, LockParameter>) -> bool {
        let mut params = self.default_params("lock".into(), vec![NodeId(0)]);
        params.extra = extra.clone();
        params.extra.retain(|name, value| self.parameter(name).is_ok_and(|known| known.check(value).is_ok()));
        self.build(&params, Identity::new("A")).supports(Capability::Watchdog)
    }

    /// Returns the lease duration that overrides `ttl`, if [`Self::EXPLICIT_LEASE`] is set.
    pub fn explicit_lease(&self, params: &Params) -> Option<Span> {
        match self.implementation {
            Implementation::Native { .. } => params.span(LockSpec::EXPLICIT_LEASE),
            // A definition may declare a parameter with the same name, but it has no special meaning there.
            Implementation::Interpreted(_) => None,
        }
    }

    /// Returns whether an acquire with a lease of its own gets no watchdog, as with Redisson's `leaseTime`.
    pub fn own_lease_stops_watchdog(&self) -> bool {
        matches!(self.implementation, Implementation::Native { .. }) && self.parameter(LockSpec::EXPLICIT_LEASE).is_ok()
    }

    /// Returns the number of permits if the lock is a semaphore.
    pub fn permits(&self, params: &Params) -> Option<u32> {
        let Implementation::Interpreted(definition) = &self.implementation else { return None };
        Some(definition.permits(params)).filter(|permits| *permits > 1)
    }

    /// Returns whether clients can ask for the lock in shared mode. A lock that sends no commands accepts any mode.
    pub fn has_shared_mode(&self, params: &Params) -> bool {
        match (&self.implementation, self.holder_rule(params)) {
            (Implementation::Interpreted(definition), _) => definition.shared.is_some() || self.is_no_op(),
            (_, Some(HolderRule::Entries(rule))) => rule.layouts.iter().any(|layout| layout.mode == Mode::Shared),
            _ => false,
        }
    }

    /// Returns the default parameters for locking `key` on `nodes`.
    pub fn default_params(&self, key: Arc<str>, nodes: Vec<locklab_history::wire::NodeId>) -> Params {
        let Defaults { ttl, retry, jitter, timeout, token, .. } = self.defaults;
        Params {
            key,
            ttl,
            retry,
            backoff: Span::ZERO,
            jitter,
            timeout,
            token,
            nodes,
            is_replicated: false,
            extra: Default::default(),
        }
    }

    /// Validates `params` for this lock.
    ///
    /// # Errors
    /// Returns the first parameter that is unknown, has the wrong type or is out of range.
    pub fn check(&self, params: &Params) -> Result<(), ParamError> {
        let invalid = |name: &str, kind| Err(ParamError { name: name.to_owned(), kind });
        let range = Range::Span { min: Span::from_millis(1), max: MAX_TTL };
        if !range.contains(&LockParameter::Span(params.ttl)) {
            return invalid("ttl", ParamErrorKind::OutOfRange(range));
        }
        if !params.ttl.micros().is_multiple_of(1_000) {
            return invalid("ttl", ParamErrorKind::NotWholeMilliseconds);
        }
        if self.uses_whole_seconds() && !params.ttl.micros().is_multiple_of(1_000_000) {
            return invalid("ttl", ParamErrorKind::NotWholeSeconds);
        }
        for (name, span, min_micros) in
            [("retry", params.retry, 1), ("backoff", params.backoff, 0), ("jitter", params.jitter, 0)]
        {
            let range = Range::Span { min: Span(min_micros), max: Span::from_secs(3_600) };
            if !range.contains(&LockParameter::Span(span)) {
                return invalid(name, ParamErrorKind::OutOfRange(range));
            }
        }
        params.extra.iter().try_for_each(|(name, value)| self.parameter(name)?.check(value))
    }

    /// Returns the names of the common settings that have no effect on this lock.
    pub fn ignored_params(&self) -> &'static [&'static str] {
        self.build(&self.default_params("lock".into(), vec![NodeId(0)]), Identity::new("A")).ignored_params()
    }

    /// Looks up a lock-specific parameter.
    ///
    /// # Errors
    /// Fails if the lock has no such parameter.
    pub fn parameter(&self, name: &str) -> Result<&Parameter, ParamError> {
        self.parameters.iter().find(|parameter| parameter.name == name).ok_or_else(|| {
            let allowed: Vec<String> = self.parameters.iter().map(|parameter| parameter.name.clone()).collect();
            let nearest = nearest(name, allowed.iter().map(String::as_str)).map(str::to_owned);
            let lock = self.name.to_string();
            ParamError { name: name.to_owned(), kind: ParamErrorKind::Unknown { lock, allowed, nearest } }
        })
    }

    /// Returns the scenario setting for the real library's option `name`. Case and word separators do not matter.
    pub fn key_for_library_name(&self, name: &str) -> Option<&'static str> {
        let letters = |name: &str| name.replace(['_', '-'], "").to_ascii_lowercase();
        self.library?.options.iter().find(|(theirs, _)| letters(theirs) == letters(name)).map(|(_, ours)| *ours)
    }

    /// Returns whether the lock may send the command called `name`. Commands inside scripts do not count.
    pub fn may_send(&self, name: &str) -> bool {
        match &self.implementation {
            Implementation::Interpreted(definition) => definition.may_send(name),
            Implementation::Native { commands, .. } => {
                commands.is_none_or(|commands| commands.iter().any(|command| command.eq_ignore_ascii_case(name)))
            }
        }
    }

    /// Returns whether a definition uses the [table](crate::tables()) `locks`, which needs a row for each key.
    pub fn uses_lock_table(&self) -> bool {
        matches!(&self.implementation, Implementation::Interpreted(definition) if definition.has_argument("locks"))
    }

    /// Returns whether a definition sends `MULTI` or `WATCH`.
    pub fn uses_redis_transactions(&self) -> bool {
        matches!(&self.implementation, Implementation::Interpreted(definition) if definition.uses_transactions())
    }

    /// Returns whether the lock sends no commands at all, like the lock `none`.
    pub fn is_no_op(&self) -> bool {
        matches!(&self.implementation, Implementation::Interpreted(definition) if definition.lines.is_empty())
    }

    /// Returns whether the lock is scoped to a transaction, so that releasing it also commits the holder's writes.
    pub fn is_transaction_scoped(&self) -> bool {
        matches!(&self.implementation, Implementation::Interpreted(definition) if definition.is_transaction_scoped())
    }

    /// Returns whether a [transaction-scoped](Self::is_transaction_scoped) lock that is busy leaves its transaction
    /// open, because it gives up without a release.
    pub fn refuses_in_transaction(&self) -> bool {
        let Implementation::Interpreted(definition) = &self.implementation else { return false };
        let mut cases =
            definition.lines.iter().filter(|line| line.section == Section::Acquire).flat_map(|line| &line.cases);
        definition.is_transaction_scoped()
            && cases.any(|case| matches!(case.outcome, CaseAction::Retry | CaseAction::Refused))
    }

    /// Returns whether the lock lives in a database session, so that no transaction affects it.
    pub fn is_session_scoped(&self) -> bool {
        matches!(&self.implementation, Implementation::Interpreted(definition) if definition.is_session_scoped())
    }

    /// Returns the shortest valid TTL of at least `ttl`: 1.2 s becomes 2 s if the lock sets its TTL in whole seconds.
    pub fn nearest_ttl(&self, ttl: Span) -> Span {
        if self.uses_whole_seconds() { Span::from_secs(ttl.as_millis().div_ceil(1_000)) } else { ttl }
    }

    /// etcd, Kubernetes and Redis commands such as `EXPIRE` take a TTL in whole seconds.
    fn uses_whole_seconds(&self) -> bool {
        match &self.implementation {
            Implementation::Interpreted(definition) => definition.uses_whole_seconds(),
            Implementation::Native { .. } => {
                matches!(self.requires, ServerRequirement::Etcd | ServerRequirement::Kubernetes)
            }
        }
    }
}

/// Returns the parameters that a definition declares, plus the renewal parameters if it has a `renew` section.
pub(super) fn definition_parameters(definition: &Definition) -> Vec<Parameter> {
    let declared = definition.parameters.iter().enumerate().map(|(index, (name, default))| {
        let range = match default {
            LockParameter::Span(_) => Range::Span { min: Span::ZERO, max: MAX_TTL },
            _ if definition.holder.permits_parameter() == Some(index) => {
                Range::Integer { min: 1, max: MAX_PERMITS.into() }
            }
            _ => Range::Integer { min: i64::MIN, max: i64::MAX },
        };
        let summary = tr!("Declared in the lock definition.");
        Parameter::new(name, range, Some(default.clone()), summary)
    });
    if definition.renewal.is_none() {
        let automatic = (definition.has_renew_section() && !definition.quorum).then(|| {
            let summary = tr!("Automatic renewal: none, or extend the lease with a timer.");
            Parameter::keyword(AUTOMATIC_RENEWAL.0, &["none", AUTOMATIC_RENEWAL.1], summary)
        });
        return declared.chain(automatic).collect();
    }
    let renewal = [
        Parameter::span(RENEW_EVERY, None, tr!("Renewal interval. Defaults to the interval in the lock definition.")),
        Parameter::integer(
            MAX_RENEWALS,
            1..=u32::MAX.into(),
            None,
            tr!("Maximum number of renewals per acquisition. Unlimited by default."),
        ),
    ];
    declared.chain(renewal).collect()
}
