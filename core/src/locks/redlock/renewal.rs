//! Background renewal of a Redlock lease. `index` selects an entry in the client's stack of holds.

use super::Redlock;
use super::config::{OnFailure, Operation};
use super::round::QuorumRound;
use super::state::{Renewal, RenewalStart};
use crate::history::{LockEvent, LockFailure};
use crate::time::{LocalTime, Span, add_span};

impl Redlock {
    pub(super) fn on_renewal_timer(&mut self, now: LocalTime, index: usize) {
        let hold = &mut self.holds[index];
        if hold.expires_at.is_some_and(|expires_at| expires_at <= now.monotonic) {
            return self.mark_lost(index);
        }
        match &mut hold.renewal {
            Renewal::Due(at) if *at <= now.monotonic => self.start_renewal(now, index),
            Renewal::Running(_, round) => {
                let Some(timeout) = self.config.params.timeout else { return };
                let cancelled = round.expire_requests(now.monotonic, timeout);
                if !cancelled.is_empty() {
                    cancelled.into_iter().for_each(|request| self.outbox.cancel(request));
                    self.advance_renewal(now, index);
                }
            }
            Renewal::Off | Renewal::Due(_) => {}
        }
    }

    pub(super) fn renewal_deadline(&self, renewal: &Renewal) -> Option<i64> {
        match renewal {
            Renewal::Off => None,
            Renewal::Due(at) => Some(*at),
            Renewal::Running(_, round) => round.timeout_at(self.config.params.timeout),
        }
    }

    fn start_renewal(&mut self, now: LocalTime, index: usize) {
        let number = self.holds[index].number;
        let round = self.start_round(now, Operation::Renew, number, self.config.nodes_from(0));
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
        self.finish_renewal(now, index, start, &round);
    }

    /// A renewal succeeds only if it reaches a quorum before the new lease would expire.
    fn finish_renewal(&mut self, now: LocalTime, index: usize, start: RenewalStart, round: &QuorumRound) {
        let validity = self.validity(start.started_at, now);
        let reason = match round.has_quorum(&self.config) {
            false => round.failure_reason(&self.config),
            true if self.config.checks_validity && validity == Span::ZERO => LockFailure::Expired,
            true => {
                self.holds[index].expires_at = self.loss_deadline(now, validity);
                self.schedule_renewal(now, index, start);
                return self.emit(LockEvent::Renewed { valid_for: Some(validity) });
            }
        };
        let policy = self.config.renewal.map(|settings| settings.on_failure);
        match (policy, &reason) {
            (Some(OnFailure::ReportLost), _) | (Some(OnFailure::RetryUntilExpiry), LockFailure::NotHolder) => {
                self.mark_lost(index)
            }
            _ => {
                self.schedule_renewal(now, index, start);
                self.emit(LockEvent::RenewFailed { reason });
            }
        }
    }

    /// Schedules the next renewal one interval after the previous one started. Renewals never overlap.
    fn schedule_renewal(&mut self, now: LocalTime, index: usize, start: RenewalStart) {
        let Some(settings) = self.config.renewal else { return };
        let at = add_span(start.fired_at, settings.interval.max(Span(1))).max(now.monotonic);
        self.holds[index].renewal = Renewal::Due(at);
    }

    fn mark_lost(&mut self, index: usize) {
        let hold = &mut self.holds[index];
        hold.expires_at = None;
        if let Renewal::Running(_, round) = std::mem::replace(&mut hold.renewal, Renewal::Off) {
            self.cancel(&round);
        }
        self.emit(LockEvent::Lost);
    }
}
