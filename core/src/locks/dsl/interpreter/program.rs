//! Renders a definition's commands and maps responses to outcomes.

use std::sync::Arc;

use crate::history::{Refusal, Section};
use crate::locks::dsl::{Case, Line, Listing, Outcome, Part, Pattern, RenewalTiming, Unit, Word};
use crate::locks::{Identity, Params, Value};
use crate::time::{Span, between};
use crate::wire::{Bytes, Command, NodeId, Reply};

/// A lock definition bound to one client's parameters. Immutable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Program {
    pub listing: Arc<Listing>,
    pub identity: Identity,
    pub params: Params,
    /// The values of the declared parameters, after applying the scenario's overrides.
    values: Vec<Value>,
    /// Pre-rendered arguments by line. `None` marks an argument that varies between acquisitions.
    constant: Vec<Vec<Option<Bytes>>>,
    /// Whether the `acquire` section uses `{token}`.
    pub has_token: bool,
    /// The lease duration, if the lock expires.
    pub lease: Option<Span>,
    pub renew_every: Option<Span>,
    /// The maximum number of renewals per acquisition.
    pub max_renewals: Option<u32>,
    /// Whether the definition uses the client's wall clock.
    pub reads_clock: bool,
}

/// The result of a request.
#[derive(Clone, Copy, Debug)]
pub(super) enum Answer<'a> {
    Reply(&'a Reply),
    Timeout,
    Disconnected,
}

/// The values of the placeholders that vary between acquisitions.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Spoken<'a> {
    pub number: u32,
    pub kept: Option<&'a [Reply]>,
    /// The client's wall clock in milliseconds.
    pub now: i64,
    /// The wall-clock expiry of the current attempt's lease, in milliseconds.
    pub until: i64,
}

/// The replies saved with `name = COMMAND`, by variable index.
pub(super) type Kept = Option<Arc<Vec<Reply>>>;

impl Program {
    pub fn new(listing: Arc<Listing>, params: Params, identity: Identity) -> Program {
        let chosen = |(name, default): &(String, Value)| params.extra.get(name).unwrap_or(default).clone();
        let values = listing.parameters.iter().map(chosen).collect();
        let has_token = listing.mentions(Section::Acquire, |part| *part == Part::Token);
        let lease = listing.has_lease().then_some(params.ttl);
        let renew_every = listing.renewal.map(|timing| match (params.span(super::RENEW_EVERY), timing) {
            (Some(every), _) => every,
            (_, RenewalTiming::Every(every)) => every,
            (_, RenewalTiming::Part(part)) => whole_millis(Span(params.ttl.micros() / u64::from(part))),
        });
        let renew_every = renew_every.map(|every| every.max(Span(1)));
        let max_renewals = params.number(super::MAX_RENEWALS).map(|most| u32::try_from(most).unwrap_or(u32::MAX));
        let reads_clock = listing.reads_clock();
        let constant = Vec::new();
        let mut program = Program {
            listing,
            identity,
            params,
            values,
            constant,
            has_token,
            lease,
            renew_every,
            max_renewals,
            reads_clock,
        };
        program.constant = program.listing.lines.iter().map(|line| program.constant(line)).collect();
        program
    }

    fn constant(&self, line: &Line) -> Vec<Option<Bytes>> {
        let varies = |part: &Part| part.is_clock() || matches!(part, Part::Token | Part::Kept(_));
        let constant =
            |word: &Word| (!word.parts().iter().any(varies)).then(|| Bytes::from(self.word(word, Spoken::default())));
        line.words.iter().map(constant).collect()
    }

    /// Returns whether a renewal scheduled for `due` is so late that the lease has expired by the client's clock.
    pub fn is_over(&self, now: i64, due: i64) -> bool {
        self.lease.zip(self.renew_every).is_some_and(|(lease, every)| between(due, now) + every >= lease)
    }

    /// Returns the node that receives all commands.
    pub fn node(&self) -> NodeId {
        self.params.nodes.first().copied().unwrap_or_default()
    }

    /// Returns the owner token for acquisition `number`.
    pub fn token(&self, number: u32) -> String {
        self.identity.token(self.params.token, number)
    }

    /// Pre-renders the command of each line. An entry is `None` if it depends on the clock or on a saved reply.
    pub fn commands(&self, number: u32) -> Arc<[Option<Arc<Command>>]> {
        let token = self.token(number).into();
        let ready = |(index, line): (usize, &Line)| {
            let waits =
                line.words.iter().flat_map(Word::parts).any(|part| part.is_clock() || matches!(part, Part::Kept(_)));
            (!waits).then(|| Arc::new(self.command(index, Spoken { number, ..Spoken::default() }, &token)))
        };
        self.listing.lines.iter().enumerate().map(ready).collect()
    }

    /// Renders the command of one line.
    pub fn command(&self, line: usize, spoken: Spoken, token: &Bytes) -> Command {
        let word = |(word, constant): (&Word, &Option<Bytes>)| match (constant, word.parts()) {
            (Some(constant), _) => constant.clone(),
            (None, [Part::Token]) => token.clone(),
            (None, _) => self.word(word, spoken).into(),
        };
        self.listing.lines[line].words.iter().zip(&self.constant[line]).map(word).collect()
    }

    /// Returns the outcome of a response, and the reason to report if that outcome is a failure.
    pub fn outcome(&self, line: &Line, answer: Answer, spoken: Spoken) -> (Outcome, Refusal) {
        let matches = |pattern: &Pattern| self.matches(pattern, answer, spoken);
        let case = line.cases.iter().find(|case: &&Case| case.patterns.iter().any(matches));
        let why = match answer {
            Answer::Timeout => Refusal::TimedOut,
            Answer::Disconnected => Refusal::Disconnected,
            Answer::Reply(reply) => match reply.error_code() {
                Some(code) => Refusal::Error(code.into()),
                None if case.is_none() && !line.cases.is_empty() => Refusal::Error(Refusal::UNEXPECTED.into()),
                None if line.section == Section::Acquire => Refusal::Held,
                None => Refusal::NotHolder,
            },
        };
        let outcome = match case {
            Some(case) => case.outcome,
            None if line.cases.is_empty() && matches!(why, Refusal::Held | Refusal::NotHolder) => Outcome::Next,
            None => unlisted(line.section, &why),
        };
        (outcome, why)
    }

    fn matches(&self, pattern: &Pattern, answer: Answer, spoken: Spoken) -> bool {
        match (pattern, answer) {
            (Pattern::Timeout, Answer::Timeout) | (Pattern::Disconnected, Answer::Disconnected) => true,
            (_, Answer::Timeout | Answer::Disconnected) => false,
            (pattern, Answer::Reply(reply)) => match (pattern, reply) {
                (Pattern::Error(None), Reply::Error(_)) => true,
                (Pattern::Error(Some(code)), Reply::Error(_)) => reply.error_code() == Some(code),
                (Pattern::Any, reply) => !matches!(reply, Reply::Error(_)),
                (Pattern::Integer(wanted), Reply::Integer(number)) => wanted == number,
                (Pattern::AtLeast(word), Reply::Integer(_) | Reply::Bulk(_)) => {
                    let number = |text: String| text.parse::<i64>().ok();
                    let (reply, least) = (reply.text().and_then(number), number(self.word(word, spoken)));
                    reply.zip(least).is_some_and(|(reply, least)| reply >= least)
                }
                (Pattern::Status(wanted), Reply::Status(text)) => **wanted == **text,
                (Pattern::Nil, Reply::Nil | Reply::NilArray) => true,
                (Pattern::Text(word), reply) => reply.text().is_some_and(|text| text == self.word(word, spoken)),
                _ => false,
            },
        }
    }

    fn word(&self, word: &Word, spoken: Spoken) -> String {
        let mut text = String::new();
        for part in word.parts() {
            match part {
                Part::Text(plain) => text.push_str(plain),
                Part::Script(source) => text.push_str(source),
                Part::ScriptHash(_, hash) => text.push_str(hash),
                Part::Key => text.push_str(&self.params.key),
                Part::Token => text.push_str(&self.token(spoken.number)),
                Part::Client => text.push_str(&self.identity.name),
                Part::TtlMillis => text.push_str(&self.params.ttl.as_millis().to_string()),
                Part::TtlSeconds => text.push_str(&whole_seconds(self.params.ttl).to_string()),
                Part::NowMillis => text.push_str(&spoken.now.to_string()),
                Part::UntilMillis => text.push_str(&spoken.until.to_string()),
                Part::Kept(index) => {
                    let reply = spoken.kept.and_then(|kept| kept.get(usize::from(*index)));
                    text.push_str(&reply.and_then(Reply::text).unwrap_or_default());
                }
                Part::Parameter(index, unit) => text.push_str(&write_value(&self.values[usize::from(*index)], *unit)),
            }
        }
        text
    }
}

/// Returns the outcome of a response that matches no case. An acquire without a reply may have succeeded, so it is
/// rolled back.
fn unlisted(section: Section, why: &Refusal) -> Outcome {
    match (section, why) {
        (Section::Acquire, Refusal::TimedOut | Refusal::Disconnected) => Outcome::ReleaseThenRefused,
        (Section::Acquire, _) => Outcome::Refused,
        (Section::Renew, _) => Outcome::Retry,
        (Section::Release | Section::Check, _) => Outcome::Lost,
    }
}

fn write_value(value: &Value, unit: Unit) -> String {
    match (value, unit) {
        (Value::Span(span), Unit::Seconds) => whole_seconds(*span).to_string(),
        (Value::Span(span), _) => span.as_millis().to_string(),
        (Value::Number(number), _) => number.to_string(),
        (Value::Word(word), _) => word.clone(),
        (Value::Switch(on), _) => u8::from(*on).to_string(),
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
//@ Spoken Bindings, spoken bindings, Kept Variables, kept variables, chosen resolve, is_over lease_expired, ready prerender, waits is_dynamic, Program.word render, word argument, unlisted default_outcome, write_value format_value, every interval, wanted expected, until expires_at, why reason, answer response, Answer Response, listing definition, least min, most max
