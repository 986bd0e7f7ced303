//! Leader election on a Kubernetes Lease, as implemented by client-go.
//!
//! The API server never expires a Lease. Each candidate polls it and records the local time of its last change. If it
//! stays unchanged for the lease duration, the candidate takes over; `resourceVersion` ensures that only one succeeds.
//! The leader renews periodically and steps down if it fails to do so within the renew deadline, which is shorter than
//! the lease.
//!
//! The algorithm tolerates clock offsets but not different clock rates, and it does not fence a leader that fails to
//! step down in time.
//!
//! Source: client-go's `tools/leaderelection` and its package documentation.

mod config;
mod record;
mod spec;
#[cfg(test)]
mod tests;

use std::hash::{Hash, Hasher};

use config::{Question, Setup};
use record::Observed;
pub(super) use spec::kind;

use super::single_service::{Again, Answer, Attempt, Inquiry, Known, OneService, Protocol, Terms};
use crate::history::{LockEvent, Phase, Refusal, Token};
use crate::time::{LocalTime, Span, between, later};
use crate::wire::Reply;

/// A participant in Kubernetes leader election.
pub type Kubernetes = OneService<Setup>;

/// The last observed Lease and, while this client leads, its renewal schedule.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Knowledge {
    observed: Option<Observed>,
    term: Option<Term>,
}

/// The leader's renewal schedule, on its monotonic clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Term {
    beat: i64,
    /// When the leader steps down unless a renewal succeeds first.
    stops: i64,
}

impl Known for Knowledge {
    fn forget_hold(&mut self) {
        self.term = None;
    }

    fn hash_state(&self, now: LocalTime, hasher: &mut impl Hasher) {
        let Knowledge { observed, term } = self;
        if let Some(observed) = observed {
            observed.hash_state(now, hasher);
        }
        term.map(|Term { beat, stops }| (beat - now.monotonic, stops - now.monotonic)).hash(hasher);
    }
}

impl Protocol for Setup {
    type Question = Question;
    type Known = Knowledge;

    const AGAIN: Again = Again::Counted;

    fn terms(&self) -> &Terms {
        &self.terms
    }

    fn jitter_micros(&self) -> u32 {
        self.terms.params.jitter_micros()
    }

    fn try_once(client: &mut Kubernetes, now: LocalTime, _: Attempt) {
        client.desk.ask(now, Question::Get, client.setup.get());
    }

    fn acquiring(client: &mut Kubernetes, now: LocalTime, attempt: Attempt, question: Question, answer: &Answer) {
        let Some(reply) = answer.ok() else {
            // Another candidate won the race, or the request failed. Retry in both cases.
            let why = match answer {
                Answer::None(why) => why.clone(),
                Answer::Reply(_) => Refusal::Held,
            };
            return client.delay(now, attempt, why);
        };
        let seen = Observed::read(now, reply);
        if question != Question::Get {
            return match seen {
                Some(seen) => written(client, now, attempt, seen),
                None => client.delay(now, attempt, Refusal::NotHolder),
            };
        }
        if *reply == Reply::Nil {
            return client.desk.ask(now, Question::Create, client.setup.create(now, attempt.number));
        }
        if let Some(seen) = seen {
            Observed::note(&mut client.known.observed, seen);
        }
        match &client.known.observed {
            Some(observed) if observed.holder.is_empty() || !observed.is_on(&client.setup, now) => {
                let command = client.setup.replace(now, attempt.number, observed);
                client.desk.ask(now, Question::Take, command);
            }
            _ => client.delay(now, attempt, Refusal::Held),
        }
    }

    fn keep(client: &mut Kubernetes, now: LocalTime) {
        match client.known.term {
            Some(term) if term.stops <= now.monotonic => stop(client),
            Some(term) if term.beat <= now.monotonic => {
                let next = later(now.monotonic, client.setup.terms.params.retry.max(Span(1)));
                client.known.term = Some(Term { beat: next, ..term });
                // Renewals never overlap.
                if ![Question::Reread, Question::Renew].into_iter().any(|question| client.desk.is_asking(question)) {
                    client.desk.ask(now, Question::Reread, client.setup.get());
                }
            }
            _ => {}
        }
    }

    fn keeps_at(client: &Kubernetes) -> Option<i64> {
        client.known.term.map(|term| term.beat.min(term.stops))
    }

    fn renewing(client: &mut Kubernetes, now: LocalTime, question: Question, answer: &Answer) {
        // Ignore renewal responses once a release has started.
        let leads = |client: &Kubernetes| client.known.term.is_some();
        let Some(hold) = client.hold.filter(|hold| !hold.lost && leads(client)) else { return };
        let name = client.setup.terms.token(hold.number);
        let seen = answer.ok().and_then(|reply| Observed::read(now, reply));
        match (question, seen) {
            (Question::Reread, Some(seen)) if seen.holder == name => {
                let command = client.setup.replace(now, hold.number, &seen);
                client.known.observed = Some(seen);
                client.desk.ask(now, Question::Renew, command);
            }
            // The Lease no longer names this client.
            (Question::Reread, _) if answer.ok().is_some() => stop(client),
            (Question::Renew, Some(seen)) => {
                client.known.observed = Some(seen);
                let valid_for = Some(renewed(client, now));
                client.desk.tell(LockEvent::Extended { valid_for });
            }
            _ => {
                let why = answer.refusal().unwrap_or(Refusal::NotHolder);
                client.desk.tell(LockEvent::ExtendFailed { why });
            }
        }
    }

    fn give_back(client: &mut Kubernetes, now: LocalTime) {
        client.known.term = None;
        if client.hold.is_some_and(|hold| hold.lost) {
            client.released(LockEvent::ReleaseFailed { why: Refusal::NotHolder });
        } else if !client.setup.releases {
            // Stop renewing and let the Lease expire.
            client.released(LockEvent::Released);
        } else {
            client.desk.ask(now, Question::Last, client.setup.get());
        }
    }

    fn releasing(client: &mut Kubernetes, now: LocalTime, question: Question, answer: &Answer) {
        let name = client.hold.map(|hold| client.setup.terms.token(hold.number));
        let seen = answer.ok().and_then(|reply| Observed::read(now, reply));
        if let (Question::Last, Some(seen)) = (question, &seen)
            && name.as_ref() == Some(&seen.holder)
        {
            return client.desk.ask(now, Question::Release, client.setup.release(now, seen));
        }
        client.released(match answer {
            Answer::None(why) => LockEvent::ReleaseFailed { why: why.clone() },
            Answer::Reply(_) if question == Question::Release && seen.is_some() => LockEvent::Released,
            Answer::Reply(_) => LockEvent::ReleaseFailed { why: Refusal::NotHolder },
        });
    }

    fn look(client: &mut Kubernetes, now: LocalTime) {
        client.desk.ask(now, Question::Look, client.setup.get());
    }

    fn is_mine(client: &Kubernetes, now: LocalTime, answer: &Answer) -> bool {
        let holder = answer.ok().and_then(|reply| Observed::read(now, reply)).map(|seen| seen.holder);
        client.hold.is_some_and(|hold| holder == Some(client.setup.terms.token(hold.number)))
    }
}

/// Completes the acquire after the candidate has written the Lease.
fn written(client: &mut Kubernetes, now: LocalTime, attempt: Attempt, seen: Observed) {
    let token = Some(Token::Opaque(seen.holder.as_str().into()));
    client.known.observed = Some(seen);
    let valid_for = Some(renewed(client, now));
    client.acquired(attempt, token, valid_for);
}

/// Schedules the next renewal and returns how long the leader may continue without one.
fn renewed(client: &mut Kubernetes, now: LocalTime) -> Span {
    let beat = later(now.monotonic, client.setup.terms.renew_every);
    let stops = later(beat, client.setup.renew_deadline);
    client.known.term = Some(Term { beat, stops });
    between(now.monotonic, stops)
}

fn stop(client: &mut Kubernetes) {
    client.known.term = None;
    client.desk.drop_questions(|question| question.phase() == Phase::Renew);
    client.lose();
}
//@ Knowledge ElectionState, beat next_renewal, stops step_down_at, written become_leader, renewed schedule_renewal, stop step_down, seen lease, leads is_leader, why reason, answer response, question operation, terms common
