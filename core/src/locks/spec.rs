//! The description of a lock: its name, source, parameters and guarantees.

use std::sync::Arc;

use super::dsl::{Listing, ListingError};
use super::{Client, Identity, Interpreter, MAX_RENEWALS, Params, RENEW_EVERY, Reading, TokenForm, Value};
use crate::history::Promises;
use crate::i18n::{Text, nearest};
use crate::time::Span;

/// A lock that a scenario can select, either built in or user-defined.
#[derive(Clone, Debug)]
pub struct Kind {
    /// The canonical name.
    pub name: Arc<str>,
    /// Alternative names that [`find`](super::find) accepts.
    pub aliases: &'static [&'static str],
    /// Whether this is a distinct algorithm or a preset of one.
    pub standing: Standing,
    /// A one-line description.
    pub summary: Text,
    /// The long description in Markdown. Empty for user-defined locks.
    pub explanation: Text,
    /// The lock definition, or pseudocode if the lock is implemented in Rust.
    pub code: Arc<str>,
    /// The servers that the lock runs on.
    pub needs: Needs,
    /// The guarantees that the lock claims. They determine which properties are checked.
    pub promises: Promises,
    /// Whether the lock expires unless it is renewed.
    pub has_lease: bool,
    /// Default values of the parameters common to all locks.
    pub defaults: Defaults,
    /// The lock-specific parameters.
    pub parameters: Vec<Parameter>,
    /// The client implementation.
    pub implementation: Implementation,
}

/// Distinguishes algorithms from presets, which `compare` includes only on request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Standing {
    /// A distinct locking algorithm.
    #[default]
    Mechanism,
    /// An algorithm as configured by a particular library or article.
    Preset,
}

/// The servers that a lock runs on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Needs {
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
    /// A Consul cluster.
    Consul,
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
    /// The request timeout, or `None` to wait until the connection closes.
    pub timeout: Option<Span>,
    /// The format of the owner token.
    pub token: TokenForm,
}

impl Default for Defaults {
    fn default() -> Defaults {
        Defaults {
            ttl: Span::from_secs(10),
            retry: Span::from_millis(100),
            jitter: Span::ZERO,
            timeout: None,
            token: TokenForm::Unique,
        }
    }
}

/// The declaration of a lock-specific parameter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parameter {
    /// The name used in scenarios and with `--set`.
    pub name: String,
    /// The accepted values.
    pub range: Range,
    /// The default value. If `None`, the summary describes the behavior when the parameter is unset.
    pub default: Option<Value>,
    /// A one-line description.
    pub summary: Text,
}

/// The values that a parameter accepts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Range {
    /// `true` or `false`.
    Switch,
    /// An integer.
    Number {
        /// The inclusive lower bound.
        least: i64,
        /// The inclusive upper bound.
        most: i64,
    },
    /// A duration.
    Span {
        /// The inclusive lower bound.
        least: Span,
        /// The inclusive upper bound.
        most: Span,
    },
    /// One of the listed keywords.
    Word(&'static [&'static str]),
}

/// The implementation of a lock's client.
#[derive(Clone, Debug)]
pub enum Implementation {
    /// A lock definition, run by the [`Interpreter`].
    Listing(Arc<Listing>),
    /// A state machine in Rust.
    Machine {
        /// Builds a client.
        build: fn(&Params, Identity) -> Client,
        /// Builds the rule that identifies the lock's holder.
        reading: fn(&Params) -> Reading,
    },
}

/// The name of the parameter that keeps a lock unavailable after its holder's session is lost.
pub(super) const LOCK_DELAY: &str = "lock_delay";

/// The maximum lease duration: 100 days.
pub const LONGEST_TTL: Span = Span::from_secs(100 * 86_400);

impl Kind {
    /// Creates a spec from the text of a lock definition.
    ///
    /// # Errors
    /// Returns every error in the definition with its position. The list is never empty.
    pub fn from_listing(name: &str, text: &str) -> Result<Kind, Vec<ListingError>> {
        let listing = Listing::parse(text)?;
        let parameters = listing_parameters(&listing);
        let promises = Promises { exclusion: true, fencing: listing.fences(), overtaking: None };
        Ok(Kind {
            name: name.into(),
            aliases: &[],
            standing: Standing::Mechanism,
            summary: Text::new("A user-defined lock.", "自定义锁。"),
            explanation: Text::default(),
            code: listing.text.clone(),
            needs: if listing.speaks_sql() { Needs::Database } else { Needs::Redis },
            promises,
            has_lease: listing.has_lease(),
            defaults: Defaults::default(),
            parameters,
            implementation: Implementation::Listing(Arc::new(listing)),
        })
    }

    /// Builds a client, using defaults for unset parameters. `params` must have passed [`check`](Self::check).
    pub fn build(&self, params: &Params, identity: Identity) -> Client {
        let mut params = params.clone();
        for Parameter { name, default, .. } in &self.parameters {
            if let (Some(default), false) = (default, params.extra.contains_key(name)) {
                params.extra.insert(name.clone(), default.clone());
            }
        }
        match &self.implementation {
            Implementation::Listing(listing) => {
                Client::Interpreted(Interpreter::new(listing.clone(), params, identity))
            }
            Implementation::Machine { build, .. } => build(&params, identity),
        }
    }

    /// Returns the rule that derives this lock's holder from the servers' records.
    pub fn reading(&self, params: &Params) -> Reading {
        match &self.implementation {
            Implementation::Listing(_) if !self.promises.exclusion => Reading::Nobody,
            Implementation::Listing(_) if self.needs == Needs::Database => Reading::Session { key: params.key.clone() },
            Implementation::Listing(listing) if listing.stamps() => Reading::Stamped { key: params.key.clone() },
            Implementation::Listing(listing) if listing.heeds_token() => {
                Reading::Named { key: params.key.clone(), token: params.token }
            }
            Implementation::Listing(_) => Reading::Creator { key: params.key.clone() },
            Implementation::Machine { reading, .. } => reading(params),
        }
    }

    /// Returns the default parameters for locking `key` on `nodes`.
    pub fn default_params(&self, key: Arc<str>, nodes: Vec<crate::wire::NodeId>) -> Params {
        let Defaults { ttl, retry, jitter, timeout, token } = self.defaults;
        Params { key, ttl, retry, backoff: Span::ZERO, jitter, timeout, token, nodes, extra: Default::default() }
    }

    /// Validates `params` for this lock.
    ///
    /// # Errors
    /// Returns the first parameter that is unknown, has the wrong type or is out of range.
    pub fn check(&self, params: &Params) -> Result<(), ParamError> {
        let wrong = |name: &str, problem| Err(ParamError { name: name.to_owned(), problem });
        let range = Range::Span { least: Span::from_millis(1), most: LONGEST_TTL };
        if !range.contains(&Value::Span(params.ttl)) {
            return wrong("ttl", ParamProblem::Range(range));
        }
        if !params.ttl.micros().is_multiple_of(1_000) {
            return wrong("ttl", ParamProblem::NotWholeMilliseconds);
        }
        if self.speaks_seconds() && !params.ttl.micros().is_multiple_of(1_000_000) {
            return wrong("ttl", ParamProblem::NotWholeSeconds);
        }
        for (name, span, least) in
            [("retry", params.retry, 1), ("backoff", params.backoff, 0), ("jitter", params.jitter, 0)]
        {
            let range = Range::Span { least: Span(least), most: Span::from_secs(3_600) };
            if !range.contains(&Value::Span(span)) {
                return wrong(name, ParamProblem::Range(range));
            }
        }
        params.extra.iter().try_for_each(|(name, value)| self.parameter(name)?.check(value))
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
            ParamError { name: name.to_owned(), problem: ParamProblem::Unknown { lock, allowed, nearest } }
        })
    }

    /// Returns the default lock-delay (Consul), or zero if the lock has none.
    pub fn lock_delay(&self) -> Span {
        let parameter = self.parameters.iter().find(|parameter| parameter.name == LOCK_DELAY);
        match parameter.and_then(|parameter| parameter.default.as_ref()) {
            Some(Value::Span(delay)) => *delay,
            _ => Span::ZERO,
        }
    }

    /// Returns whether the lock sends no commands at all, like the `none` baseline.
    pub fn asks_nobody(&self) -> bool {
        matches!(&self.implementation, Implementation::Listing(listing) if listing.lines.is_empty())
    }

    /// Returns whether the lock is scoped to a transaction, so that releasing it also commits the holder's writes.
    pub fn is_transaction(&self) -> bool {
        matches!(&self.implementation, Implementation::Listing(listing) if listing.is_transaction())
    }

    /// etcd, Kubernetes and Redis commands such as `EXPIRE` take a TTL in whole seconds.
    fn speaks_seconds(&self) -> bool {
        match &self.implementation {
            Implementation::Listing(listing) => listing.speaks_seconds(),
            Implementation::Machine { .. } => matches!(self.needs, Needs::Etcd | Needs::Kubernetes),
        }
    }
}

impl Parameter {
    /// Parses the `VALUE` of `--set NAME=VALUE`.
    ///
    /// # Errors
    /// Fails if the value has the wrong type or is out of range.
    pub fn parse(&self, text: &str) -> Result<Value, ParamError> {
        let value = match &self.range {
            Range::Switch => text.parse().ok().map(Value::Switch),
            Range::Number { .. } => text.parse().ok().map(Value::Number),
            Range::Span { .. } => text.parse().ok().map(Value::Span),
            Range::Word(_) => Some(Value::Word(text.to_owned())),
        };
        let value = value.ok_or_else(|| self.out_of_range())?;
        self.check(&value)?;
        Ok(value)
    }

    /// Validates `value`.
    ///
    /// # Errors
    /// Fails if the value has the wrong type or is out of range.
    pub fn check(&self, value: &Value) -> Result<(), ParamError> {
        if self.range.contains(value) { Ok(()) } else { Err(self.out_of_range()) }
    }

    fn out_of_range(&self) -> ParamError {
        ParamError { name: self.name.clone(), problem: ParamProblem::Range(self.range.clone()) }
    }
}

impl Range {
    /// Returns whether `value` has the right type and is within the bounds.
    pub fn contains(&self, value: &Value) -> bool {
        match (self, value) {
            (Range::Switch, Value::Switch(_)) => true,
            (Range::Number { least, most }, Value::Number(number)) => (least..=most).contains(&number),
            (Range::Span { least, most }, Value::Span(span)) => (least..=most).contains(&span),
            (Range::Word(words), Value::Word(word)) => words.contains(&word.as_str()),
            _ => false,
        }
    }
}

/// An invalid lock parameter.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct ParamError {
    /// The parameter's name.
    pub name: String,
    /// The reason it was rejected.
    pub problem: ParamProblem,
}

/// The reason for a [`ParamError`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ParamProblem {
    /// The lock has no such parameter.
    Unknown {
        /// The lock's name.
        lock: String,
        /// The names of the lock-specific parameters.
        allowed: Vec<String>,
        /// The closest valid name, if any is similar.
        nearest: Option<String>,
    },
    /// The value is outside this range.
    Range(Range),
    /// The TTL is not a whole number of milliseconds.
    NotWholeMilliseconds,
    /// The lock sets its TTL in seconds, and the TTL is not a whole number of seconds.
    NotWholeSeconds,
}

/// Returns the parameters that a definition declares, plus the renewal parameters if it has a `renew` section.
pub(super) fn listing_parameters(listing: &Listing) -> Vec<Parameter> {
    let own = listing.parameters.iter().map(|(name, default)| {
        let range = match default {
            Value::Span(_) => Range::Span { least: Span::ZERO, most: LONGEST_TTL },
            _ => Range::Number { least: i64::MIN, most: i64::MAX },
        };
        let summary = Text::new("Declared in the lock definition.", "锁定义中声明的参数。");
        Parameter { name: name.clone(), range, default: Some(default.clone()), summary }
    });
    let renew_every = listing.renewal.map(|_| Parameter {
        name: RENEW_EVERY.to_owned(),
        range: Range::Span { least: Span::from_millis(1), most: LONGEST_TTL },
        default: None,
        summary: Text::new(
            "Renewal interval. Defaults to the interval in the lock definition.",
            "续期间隔，默认使用锁定义中的间隔。",
        ),
    });
    let max_renewals = listing.renewal.map(|_| Parameter {
        name: MAX_RENEWALS.to_owned(),
        range: Range::Number { least: 1, most: i64::from(u32::MAX) },
        default: None,
        summary: Text::new(
            "Maximum number of renewals per acquisition. Unlimited by default.",
            "每次获取锁后的最大续期次数，默认不限。",
        ),
    });
    own.chain(renew_every).chain(max_renewals).collect()
}
//@ Kind LockSpec, Standing LockCategory, standing category, Mechanism Algorithm, code source, Needs ServerRequirement, needs requires, promises guarantees, Switch Bool, Number Integer, Word Keyword, words keywords, word keyword, Listing Interpreted, Machine Native, reading holder_rule, LONGEST_TTL MAX_TTL, from_listing from_definition, wrong invalid, asks_nobody is_no_op, is_transaction is_transaction_scoped, speaks_seconds uses_whole_seconds, listing_parameters definition_parameters, own declared, ParamProblem.Range OutOfRange, listing definition, least min, most max
