//! Background renewal of a Redlock lease. `index` selects an entry in the client's stack of holds.

use super::Redlock;
use super::config::{OnFailure, Operation};
use super::round::QuorumRound;
use super::state::{Hold, Lease, Renewal, RenewalStart, State};
use crate::history::{LockEvent, LockFailure};
use crate::locks::dsl::Outcome;
use crate::time::{LocalTime, Span, add_span};

impl Redlock {
    pub(super) fn on_renewal_timer(&mut self, now: LocalTime, index: usize) {
        if self.expiry_deadline(&self.holds[index]).is_some_and(|expires_at| expires_at <= now.monotonic) {
            return self.mark_lost(index);
        }
        match &mut self.holds[index].renewal {
            Renewal::Due(at) if *at <= now.monotonic && !self.renewal_starved => self.start_renewal(now, index, None),
            Renewal::Running(_, round) => {
                if round.expire_requests(&self.config, &mut self.outbox, now) {
                    self.advance_renewal(now, index);
                }
            }
            Renewal::Off | Renewal::Due(_) => {}
        }
    }

    /// Returns whether a renewal in flight postpones both the release and the report of an expiry.
    pub(super) fn awaits_renewal(&self, hold: &Hold) -> bool {
        self.config.renew_before().is_some() && hold.renewal.round().is_some()
    }

    pub(super) fn expiry_deadline(&self, hold: &Hold) -> Option<i64> {
        hold.expires_at.filter(|_| !self.awaits_renewal(hold))
    }

    pub(super) fn renewal_deadline(&self, renewal: &Renewal) -> Option<i64> {
        match renewal {
            Renewal::Off => None,
            Renewal::Due(at) => (!self.renewal_starved).then_some(*at),
            Renewal::Running(_, round) => round.timeout_at(self.config.params.timeout),
        }
    }

    /// Renews the innermost hold now. The replies to a renewal that is already in flight are ignored.
    pub(super) fn extend(&mut self, now: LocalTime, ttl: Option<Span>) {
        match self.holds.len().checked_sub(1) {
            Some(index) => self.start_renewal(now, index, ttl),
            None => self.emit(LockEvent::RenewFailed { reason: LockFailure::NotHolder }),
        }
    }

    fn start_renewal(&mut self, now: LocalTime, index: usize, ttl: Option<Span>) {
        let lease = &self.holds[index].lease;
        let lease = Lease { ttl: ttl.unwrap_or(lease.ttl), ..lease.clone() };
        let round = self.start_round(now, Operation::Renew, lease, self.config.nodes_from(0));
        let start = RenewalStart { fired_at: now.monotonic, started_at: self.config.clock(now) };
        self.holds[index].renewal = Renewal::Running(start, round);
    }

    /// Advances a renewal round and handles its result if it is complete.
    pub(super) fn advance_renewal(&mut self, now: LocalTime, index: usize) {
        let renewal = std::mem::replace(&mut self.holds[index].renewal, Renewal::Off);
        let Renewal::Running(start, mut round) = renewal else { return };
        if !self.poll_round(now, &mut round) {
            self.holds[index].renewal = Renewal::Running(start, round);
            return;
        }
        if self.state == State::AwaitingRenewal && index + 1 == self.holds.len() {
            return self.release_hold(now);
        }
        self.finish_renewal(now, index, start, &round);
    }

    /// A renewal succeeds only if it reaches a quorum before the new lease would expire.
    fn finish_renewal(&mut self, now: LocalTime, index: usize, start: RenewalStart, round: &QuorumRound) {
        let ttl = self.holds[index].lease.ttl;
        let validity = self.validity(round.lease.ttl, start.started_at, now);
        let reason = match round.has_quorum(&self.config) {
            false => round.failure_reason(&self.config),
            true if self.config.checks_validity && validity == Span::ZERO => LockFailure::Expired,
            true => {
                self.holds[index].lease.until_ms = round.lease.until_ms;
                self.holds[index].expires_at = self.loss_deadline(now, validity);
                self.holds[index].renewal = self.next_renewal(now, start.fired_at, ttl, Some(validity));
                return self.emit(LockEvent::Renewed { valid_for: Some(validity) });
            }
        };
        let policy = self.config.renewal.map(|settings| settings.on_failure);
        match (policy, &reason) {
            (Some(OnFailure::RetryUntilExpiry), LockFailure::NotHolder) if self.config.release_retries > 0 => {
                // Such a library also retries a refused renewal, and reports the loss only after the last retry.
                let retrying = Span(self.config.mean_retry_delay().0 * u64::from(self.config.release_retries));
                let hold = &mut self.holds[index];
                hold.expires_at = hold.expires_at.max(Some(add_span(now.monotonic, retrying)));
            }
            (Some(OnFailure::ReportLost), _) | (Some(OnFailure::RetryUntilExpiry), LockFailure::NotHolder) => {
                self.mark_lost(index)
            }
            (_, LockFailure::NotHolder) if round.outcome == Some(Outcome::Lost) => self.mark_lost(index),
            _ if round.outcome == Some(Outcome::Stop) => self.emit(LockEvent::RenewFailed { reason }),
            _ => {
                self.holds[index].renewal = self.next_renewal(now, start.fired_at, ttl, None);
                self.emit(LockEvent::RenewFailed { reason });
            }
        }
    }

    /// Plans the renewal after the acquire or renewal at `previous`, which has no `validity` if it failed. Renewals
    /// never overlap.
    pub(super) fn next_renewal(&self, now: LocalTime, previous: i64, ttl: Span, validity: Option<Span>) -> Renewal {
        if let Some(before) = self.config.renew_before() {
            let delay = validity.map_or(self.config.params.retry, |validity| validity.max(before) - before);
            return Renewal::Due(add_span(now.monotonic, delay.max(Span::from_millis(1))));
        }
        let due = |interval: Span| Renewal::Due(add_span(previous, interval).max(now.monotonic));
        self.config.renew_every(ttl).map_or(Renewal::Off, due)
    }

    fn mark_lost(&mut self, index: usize) {
        let hold = &mut self.holds[index];
        hold.expires_at = None;
        hold.lost = true;
        if let Renewal::Running(_, round) = std::mem::replace(&mut hold.renewal, Renewal::Off) {
            self.cancel(&round);
        }
        self.emit(LockEvent::Lost);
    }
}
