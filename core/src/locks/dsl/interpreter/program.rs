//! Renders a definition's commands and maps responses to outcomes.

use std::sync::Arc;

use crate::history::{LockFailure, Section};
use crate::locks::dsl::{Case, Definition, FENCE, Line, Outcome, Part, Pattern, RenewalInterval, Template, Unit};
use crate::locks::machine::{Instant, Response};
use crate::locks::{Identity, Params, Value};
use crate::time::Span;
use crate::wire::{Bytes, Command, Reply, tagged_key};

/// A lock definition bound to one client's parameters. Immutable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::locks) struct Program {
    pub definition: Arc<Definition>,
    pub identity: Identity,
    pub params: Params,
    /// The values of the declared parameters, after applying the scenario's overrides.
    values: Vec<Value>,
    /// Pre-rendered arguments by line. `None` marks an argument that varies between acquisitions.
    constant_args: Vec<Vec<Option<Bytes>>>,
    /// Whether the `acquire` section uses `{token}`.
    pub has_token: bool,
    /// Whether the lock expires.
    pub has_lease: bool,
    /// The maximum number of renewals per acquisition.
    pub max_renewals: Option<u32>,
    /// Whether the definition uses the client's wall clock.
    pub reads_clock: bool,
    reads_wait: bool,
}

/// The values of the placeholders that vary between acquisitions.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::locks) struct Bindings<'a> {
    /// The acquisition's sequence number, which determines its owner token.
    pub number: u32,
    /// Another thread's owner token, which replaces that of the acquisition.
    pub shared_token: Option<&'a str>,
    pub ttl: Span,
    /// See [`Program::bound_wait`].
    pub wait: Option<Span>,
    pub variables: Option<&'a [Reply]>,
    /// The client's wall clock in milliseconds.
    pub now_ms: i64,
    /// The wall-clock expiry of the current attempt's lease, in milliseconds.
    pub expires_at: i64,
}

/// The replies saved with `name = COMMAND`, by variable index.
pub(in crate::locks) type Variables = Option<Arc<Vec<Reply>>>;

/// Saves the reply if `line` assigns it to a variable.
pub(in crate::locks) fn save_reply(line: &Line, response: &Response, variables: &mut Variables) {
    let (Some(index), Response::Reply(reply)) = (line.binding.map(usize::from), response) else { return };
    let variables = Arc::make_mut(variables.get_or_insert_default());
    if variables.len() <= index {
        variables.resize(index + 1, Reply::Nil);
    }
    variables[index] = reply.clone();
}

impl Program {
    pub fn new(definition: Arc<Definition>, params: Params, identity: Identity) -> Program {
        let resolve = |(name, default): &(String, Value)| params.extra.get(name).unwrap_or(default).clone();
        let values = definition.parameters.iter().map(resolve).collect();
        let has_token = definition.uses(Section::Acquire, |divisor| *divisor == Part::Token);
        let has_lease = definition.has_lease();
        let max_renewals = params.integer(super::MAX_RENEWALS).map(|max| u32::try_from(max).unwrap_or(u32::MAX));
        let reads_clock = definition.reads_clock();
        let reads_wait =
            definition.lines.iter().any(|line| definition.uses(line.section, |part| *part == Part::WaitSeconds));
        let constant_args = Vec::new();
        let mut program = Program {
            definition,
            identity,
            params,
            values,
            constant_args,
            has_token,
            has_lease,
            max_renewals,
            reads_clock,
            reads_wait,
        };
        program.constant_args = program.definition.lines.iter().map(|line| program.constant_args(line)).collect();
        program
    }

    fn constant_args(&self, line: &Line) -> Vec<Option<Bytes>> {
        let varies = |part: &Part| {
            part.is_clock()
                || matches!(
                    part,
                    Part::Token | Part::TtlMillis | Part::TtlSeconds | Part::WaitSeconds | Part::Variable(_)
                )
        };
        let constant = |argument: &Template| {
            (!argument.parts().iter().any(varies)).then(|| Bytes::from(self.render(argument, Bindings::default())))
        };
        line.args.iter().map(constant).collect()
    }

    /// Returns whether a renewal scheduled for `due` is so late that the lease has expired by the client's clock.
    pub fn lease_expired(&self, now: Instant, due: Instant, ttl: Span) -> bool {
        self.has_lease && self.renew_every(ttl).is_some_and(|interval| now.since(due) + interval >= ttl)
    }

    /// Returns the watchdog's interval for a lease of `ttl`, or `None` if there is no watchdog.
    pub fn renew_every(&self, ttl: Span) -> Option<Span> {
        let declared = match self.definition.renewal? {
            RenewalInterval::Fixed(interval) => interval,
            RenewalInterval::TtlFraction(factor, divisor) => {
                whole_millis(Span(ttl.micros() * u64::from(factor) / u64::from(divisor)))
            }
        };
        Some(self.params.span(super::RENEW_EVERY).unwrap_or(declared).max(Span(1)))
    }

    /// See [`Client::depends_on_wall_clock`](crate::locks::Client::depends_on_wall_clock).
    pub fn depends_on_wall_clock(&self) -> bool {
        self.reads_clock || self.definition.may_use_server_time()
    }

    /// Returns the fencing token among the saved replies, if there is one.
    pub fn fence(&self, variables: Option<&[Reply]>) -> Option<u64> {
        let index = self.definition.variables.iter().position(|name| name == FENCE)?;
        u64::try_from(variables?.get(index)?.integer()?).ok()
    }

    /// Returns the value of `{token}`.
    pub fn bound_token(&self, bindings: Bindings) -> String {
        bindings.shared_token.map_or_else(|| self.token(bindings.number), str::to_owned)
    }

    /// Returns the caller's wait limit if a command uses it. Otherwise it must not distinguish states.
    pub fn bound_wait(&self, wait: Option<Span>) -> Option<Span> {
        wait.filter(|_| self.reads_wait)
    }

    pub fn line(&self, index: u16) -> &Line {
        &self.definition.lines[usize::from(index)]
    }

    /// Returns the owner token for acquisition `number`.
    pub fn token(&self, number: u32) -> String {
        self.identity.token(self.params.token, number)
    }

    /// Pre-renders the command of each line. An entry is `None` if it depends on the clock, the wait or a reply.
    pub fn commands(&self, bindings: Bindings) -> Arc<[Option<Arc<Command>>]> {
        let token = self.bound_token(bindings).into();
        let prerender = |(index, line): (usize, &Line)| {
            let is_dynamic = line
                .args
                .iter()
                .flat_map(Template::parts)
                .any(|part| part.is_clock() || matches!(part, Part::WaitSeconds | Part::Variable(_)));
            (!is_dynamic).then(|| Arc::new(self.command(index, bindings, &token)))
        };
        self.definition.lines.iter().enumerate().map(prerender).collect()
    }

    /// Renders the command of one line.
    pub fn command(&self, line: usize, bindings: Bindings, token: &Bytes) -> Command {
        let argument = |(argument, constant): (&Template, &Option<Bytes>)| match (constant, argument.parts()) {
            (Some(constant), _) => constant.clone(),
            (None, [Part::Token]) => token.clone(),
            (None, _) => self.render(argument, bindings).into(),
        };
        self.definition.lines[line].args.iter().zip(&self.constant_args[line]).map(argument).collect()
    }

    /// Returns the outcome of a response, and the reason to report if that outcome is a failure.
    pub fn outcome(&self, line: &Line, response: &Response, bindings: Bindings) -> (Outcome, LockFailure) {
        let matches = |pattern: &Pattern| self.matches(pattern, response, bindings);
        let case = line.cases.iter().find(|case: &&Case| case.patterns.iter().any(matches));
        let reason = match response.result() {
            Err(reason) => reason,
            Ok(_) if case.is_none() && !line.cases.is_empty() => LockFailure::Error(LockFailure::UNEXPECTED.into()),
            Ok(_) if line.section == Section::Acquire => LockFailure::Held,
            Ok(_) => LockFailure::NotHolder,
        };
        let outcome = match case {
            Some(case) => case.outcome,
            None if line.cases.is_empty() && matches!(reason, LockFailure::Held | LockFailure::NotHolder) => {
                Outcome::Next
            }
            None => default_outcome(line.section, &reason),
        };
        if let (Some(index), Response::Reply(reply), Outcome::Next | Outcome::Done | Outcome::Ignore) =
            (line.binding, response, outcome)
            && line.section == Section::Acquire
            && self.definition.variables[usize::from(index)] == FENCE
            && reply.integer().is_none_or(|number| number < 0)
        {
            return (Outcome::ReleaseThenRefused, LockFailure::Error(LockFailure::UNEXPECTED.into()));
        }
        (outcome, reason)
    }

    fn matches(&self, pattern: &Pattern, response: &Response, bindings: Bindings) -> bool {
        match (pattern, response) {
            (Pattern::Timeout, Response::TimedOut) | (Pattern::Disconnected, Response::Disconnected) => true,
            (_, Response::TimedOut | Response::Disconnected) => false,
            (pattern, Response::Reply(reply)) => match (pattern, reply) {
                (Pattern::Error(None), Reply::Error(_)) => true,
                (Pattern::Error(Some(code)), Reply::Error(_)) => reply.error_code() == Some(code),
                (Pattern::Any, reply) => !matches!(reply, Reply::Error(_)),
                (Pattern::Integer(expected), Reply::Integer(number)) => expected == number,
                (Pattern::AtLeast(operand), Reply::Integer(_) | Reply::Bulk(_)) => {
                    let number = |text: String| text.parse::<i64>().ok();
                    let (reply, min) = (reply.text().and_then(number), number(self.render(operand, bindings)));
                    reply.zip(min).is_some_and(|(reply, min)| reply >= min)
                }
                (Pattern::Status(expected), Reply::Status(text)) => **expected == **text,
                (Pattern::Nil, Reply::Nil | Reply::NilArray) => true,
                (Pattern::Text(operand), reply) => {
                    reply.text().is_some_and(|text| text == self.render(operand, bindings))
                }
                _ => false,
            },
        }
    }

    fn render(&self, template: &Template, bindings: Bindings) -> String {
        let mut text = String::new();
        for part in template.parts() {
            match part {
                Part::Text(literal) => text.push_str(literal),
                Part::Script(source) => text.push_str(source),
                Part::ScriptHash(_, hash) => text.push_str(hash),
                Part::KeyTag => text.push_str(&tagged_key(&self.params.key)),
                Part::Key => text.push_str(&self.params.key),
                Part::Token => text.push_str(&self.bound_token(bindings)),
                Part::Client => text.push_str(&self.identity.name),
                Part::TtlMillis => text.push_str(&bindings.ttl.as_millis().to_string()),
                Part::TtlSeconds => text.push_str(&whole_seconds(bindings.ttl).to_string()),
                Part::WaitSeconds => {
                    let wait = bindings.wait.unwrap_or(bindings.ttl);
                    text.push_str(&wait.micros().div_ceil(1_000_000).max(1).to_string());
                }
                Part::NowMillis => text.push_str(&bindings.now_ms.to_string()),
                Part::UntilMillis => text.push_str(&bindings.expires_at.to_string()),
                Part::Variable(index) => {
                    let reply = bindings.variables.and_then(|variables| variables.get(usize::from(*index)));
                    text.push_str(&reply.and_then(Reply::text).unwrap_or_default());
                }
                Part::Parameter(index, unit) => text.push_str(&format_value(&self.values[usize::from(*index)], *unit)),
            }
        }
        text
    }
}

/// Returns the outcome of a response that matches no case. An acquire without a reply may have succeeded, so it is
/// rolled back.
fn default_outcome(section: Section, reason: &LockFailure) -> Outcome {
    match (section, reason) {
        (Section::Acquire, LockFailure::TimedOut | LockFailure::Disconnected) => Outcome::ReleaseThenRefused,
        (Section::Acquire, _) => Outcome::Refused,
        (Section::Renew, _) => Outcome::Retry,
        (Section::Release | Section::Check, _) => Outcome::Lost,
    }
}

fn format_value(value: &Value, unit: Unit) -> String {
    match (value, unit) {
        (Value::Span(span), Unit::Seconds) => whole_seconds(*span).to_string(),
        (Value::Span(span), _) => span.as_millis().to_string(),
        (Value::Integer(number), _) => number.to_string(),
        (Value::Keyword(keyword), _) => keyword.clone(),
        (Value::Bool(on), _) => u8::from(*on).to_string(),
    }
}

/// Rounds down, but not below 1, because a zero TTL would delete the key.
fn whole_seconds(span: Span) -> u64 {
    (span.micros() / 1_000_000).max(1)
}

/// Rounds down to the millisecond resolution of real timers. Durations below 1 ms are unchanged.
fn whole_millis(span: Span) -> Span {
    match span.as_millis() {
        0 => span,
        millis => Span::from_millis(millis),
    }
}
