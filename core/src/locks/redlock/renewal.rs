//! Background renewal of a Redlock lease. `index` selects an entry in the client's stack of holds.

use super::Redlock;
use super::config::{Act, OnFailure};
use super::round::Ballot;
use super::state::{Renewal, Round};
use crate::history::{LockEvent, Refusal};
use crate::time::{LocalTime, Span, later};

impl Redlock {
    pub(super) fn renewal_timer(&mut self, now: LocalTime, place: usize) {
        let hold = &mut self.holds[place];
        if hold.ends.is_some_and(|ends| ends <= now.monotonic) {
            return self.lose(place);
        }
        match &mut hold.renewal {
            Renewal::Due(at) if *at <= now.monotonic => self.extend(now, place),
            Renewal::Running(_, ballot) => {
                let Some(timeout) = self.setup.params.timeout else { return };
                let cancelled = ballot.settle_late(now.monotonic, timeout);
                if !cancelled.is_empty() {
                    cancelled.into_iter().for_each(|request| self.outbox.cancel(request));
                    self.renewal_goes_on(now, place);
                }
            }
            Renewal::Off | Renewal::Due(_) => {}
        }
    }

    pub(super) fn renewal_until(&self, renewal: &Renewal) -> Option<i64> {
        match renewal {
            Renewal::Off => None,
            Renewal::Due(at) => Some(*at),
            Renewal::Running(_, ballot) => ballot.late_at(self.setup.params.timeout),
        }
    }

    fn extend(&mut self, now: LocalTime, place: usize) {
        let number = self.holds[place].number;
        let ballot = self.ballot(now, Act::Extend, number, self.setup.nodes_from(0));
        let start = Round { fired: now.monotonic, began: self.setup.clock(now) };
        self.holds[place].renewal = Renewal::Running(start, ballot);
    }

    /// Advances a renewal round and handles its result if it is complete.
    pub(super) fn renewal_goes_on(&mut self, now: LocalTime, place: usize) {
        let renewal = std::mem::replace(&mut self.holds[place].renewal, Renewal::Off);
        let Renewal::Running(start, mut ballot) = renewal else { return };
        if !self.is_over(now, &mut ballot) {
            self.holds[place].renewal = Renewal::Running(start, ballot);
            return;
        }
        self.extended(now, place, start, &ballot);
    }

    /// A renewal succeeds only if it reaches a quorum before the new lease would expire.
    fn extended(&mut self, now: LocalTime, place: usize, start: Round, ballot: &Ballot) {
        let left = self.left(start.began, now);
        let why = match ballot.has_quorum(&self.setup) {
            false => ballot.refusal(&self.setup),
            true if self.setup.checked && left == Span::ZERO => Refusal::Expired,
            true => {
                self.holds[place].ends = self.ends(now, left);
                self.extend_later(now, place, start);
                return self.tell(LockEvent::Extended { valid_for: Some(left) });
            }
        };
        let policy = self.setup.extension.map(|extension| extension.on_failure);
        match (policy, &why) {
            (Some(OnFailure::Lose), _) | (Some(OnFailure::LoseAtTheEnd), Refusal::NotHolder) => self.lose(place),
            _ => {
                self.extend_later(now, place, start);
                self.tell(LockEvent::ExtendFailed { why });
            }
        }
    }

    /// Schedules the next renewal one interval after the previous one started. Renewals never overlap.
    fn extend_later(&mut self, now: LocalTime, place: usize, start: Round) {
        let Some(extension) = self.setup.extension else { return };
        let at = later(start.fired, extension.every.max(Span(1))).max(now.monotonic);
        self.holds[place].renewal = Renewal::Due(at);
    }

    fn lose(&mut self, place: usize) {
        let hold = &mut self.holds[place];
        hold.ends = None;
        if let Renewal::Running(_, ballot) = std::mem::replace(&mut hold.renewal, Renewal::Off) {
            self.cancel(&ballot);
        }
        self.tell(LockEvent::Lost);
    }
}
//@ renewal_timer on_renewal_timer, renewal_until renewal_deadline, extend start_renewal, renewal_goes_on advance_renewal, extended finish_renewal, extend_later schedule_renewal, lose mark_lost, place index, left validity, extension settings, why reason, began started_at, fired fired_at, ballot round, ends expires_at
