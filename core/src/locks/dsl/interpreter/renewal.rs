//! Runs the `renew` section, for the watchdog or an `extend` step. `hold` is an index into the stack of holds.

use super::Interpreter;
use super::program::Response;
use super::state::Renewal;
use crate::history::{LockEvent, LockFailure, Phase, Section};
use crate::locks::dsl::{Outcome, Part, RenewalMode};
use crate::time::{Span, add_span};

impl Interpreter {
    /// Renews the innermost hold now. The reply to a renewal that is already in flight is ignored.
    pub(super) fn extend(&mut self, now: i64, ttl: Option<Span>) {
        let Some(hold) = self.holds.iter().rposition(|hold| !hold.released) else {
            return self.emit(LockEvent::RenewFailed { reason: LockFailure::NotHolder });
        };
        self.holds[hold].extension = Some(ttl.unwrap_or(self.holds[hold].acquisition.ttl));
        self.start_renewal(now, hold);
    }

    pub(super) fn renew(&mut self, now: i64, hold: usize, due: i64) {
        if self.program.definition.renewal_mode == RenewalMode::UntilExpiry
            && self.program.lease_expired(now, due, self.holds[hold].acquisition.ttl)
        {
            self.holds[hold].renewal = Renewal::Off;
            return self.emit(LockEvent::RenewFailed { reason: LockFailure::Expired });
        }
        self.start_renewal(now, hold);
    }

    fn start_renewal(&mut self, now: i64, hold: usize) {
        if self.program.reads_clock && self.program.definition.uses(Section::Renew, |part| *part == Part::UntilMillis) {
            let ttl = self.holds[hold].extension.unwrap_or(self.holds[hold].acquisition.ttl);
            self.holds[hold].acquisition.expires_at = self.wall_ms + ttl.as_millis().cast_signed();
        }
        let first = self.program.definition.section(Section::Renew).start;
        self.run_renew_line(now, hold, first, now, false);
    }

    fn run_renew_line(&mut self, now: i64, hold: usize, line: u16, fired_at: i64, ignored: bool) {
        if line != self.program.definition.section(Section::Renew).end {
            let mut acquisition = self.holds[hold].acquisition.clone();
            if let Some(ttl) = self.holds[hold].extension {
                acquisition.set_ttl(ttl, &self.program);
            }
            let pending_request = self.send(now, line, Phase::Renew, &acquisition);
            self.holds[hold].renewal = Renewal::Running { pending_request, fired_at, ignored };
            return;
        }
        self.finish_renewal(now, hold, fired_at, ignored);
    }

    fn finish_renewal(&mut self, now: i64, hold: usize, fired_at: i64, ignored: bool) {
        self.schedule_renewal(now, hold, fired_at);
        let extension = self.holds[hold].extension.take();
        if let Some(max) = self.program.max_renewals {
            let hold = &mut self.holds[hold];
            hold.renewal_count += 1;
            if hold.renewal_count >= max {
                hold.renewal = Renewal::Off;
            }
        }
        if (!ignored || extension.is_some()) && !self.holds[hold].released {
            let valid_for = self.valid_for(extension.unwrap_or(self.holds[hold].acquisition.ttl), fired_at, now);
            self.emit(LockEvent::Renewed { valid_for });
        }
    }

    /// Schedules the next renewal one interval after the previous one started. Renewals never overlap.
    fn schedule_renewal(&mut self, now: i64, hold: usize, fired_at: i64) {
        let interval = self.program.renew_every(self.holds[hold].acquisition.ttl);
        self.holds[hold].renewal =
            interval.map_or(Renewal::Off, |interval| Renewal::Due(add_span(fired_at, interval).max(now)));
    }

    pub(super) fn on_renew_response(&mut self, now: i64, hold: usize, response: Response) {
        let running = std::mem::replace(&mut self.holds[hold].renewal, Renewal::Off);
        let Renewal::Running { pending_request, fired_at, ignored } = running else { return };
        let line = &self.program.definition.lines[usize::from(pending_request.line)];
        let (outcome, reason) = self.outcome(line, response, &self.holds[hold].acquisition);
        let notify = !self.holds[hold].released;
        if !matches!(outcome, Outcome::Next | Outcome::Ignore | Outcome::Done) {
            self.holds[hold].extension = None;
        }
        match outcome {
            Outcome::Next | Outcome::Ignore => {
                let binding = line.binding;
                self.holds[hold].acquisition.save_response(binding, response);
                self.run_renew_line(
                    now,
                    hold,
                    pending_request.line + 1,
                    fired_at,
                    ignored || outcome == Outcome::Ignore,
                );
            }
            Outcome::Done => self.finish_renewal(now, hold, fired_at, ignored),
            // The hold was already released, so emit nothing. `handle` removes it now that its timer is off.
            Outcome::Lost | Outcome::Stop if !notify => {}
            Outcome::Lost => {
                self.holds[hold].lost = true;
                self.emit(LockEvent::Lost);
            }
            Outcome::Stop => self.emit(LockEvent::RenewFailed { reason }),
            _ => {
                self.schedule_renewal(now, hold, fired_at);
                if notify {
                    self.emit(LockEvent::RenewFailed { reason });
                }
            }
        }
    }
}
