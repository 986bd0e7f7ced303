//! Runs the `renew` section, for the watchdog or an `extend` step. `index` selects an entry in the stack of holds.

use super::Interpreter;
use super::program::save_reply;
use super::state::RunningRenewal;
use crate::history::{LockEvent, LockFailure, Phase, Section};
use crate::locks::dsl::{Outcome, Part, RenewalMode};
use crate::locks::machine::{Context, Instant, Renewal, Response};

impl Interpreter {
    pub(super) fn on_renewal_timer(&mut self, cx: &mut Context, index: usize) {
        let hold = &mut self.holds[index];
        if let Some(due) = hold.renewal.overdue(cx) {
            let stops_at_expiry = self.program.definition.renewal_mode == RenewalMode::UntilExpiry;
            if stops_at_expiry && self.program.lease_expired(cx.now, due, hold.acquisition.ttl) {
                hold.renewal = Renewal::Off;
                return cx.emit(LockEvent::RenewFailed { reason: LockFailure::Expired });
            }
            self.start_renewal(cx, index);
        } else if let Some(running) = hold.renewal.running()
            && cx.cancel_if_timed_out(running.sent.request, self.program.params.timeout)
        {
            self.on_renew_response(cx, index, &Response::TimedOut);
        }
    }

    pub(super) fn start_renewal(&mut self, cx: &mut Context, index: usize) {
        if self.program.reads_clock && self.program.definition.uses(Section::Renew, |part| *part == Part::UntilMillis) {
            let hold = &mut self.holds[index];
            hold.acquisition.expires_at = cx.wall.millis_after(hold.extension.unwrap_or(hold.acquisition.ttl));
        }
        self.run_renew_line(cx, index, self.section(Section::Renew).start, cx.now, false);
    }

    fn run_renew_line(&mut self, cx: &mut Context, index: usize, line: u16, fired_at: Instant, ignored: bool) {
        if line == self.section(Section::Renew).end {
            return self.finish_renewal(cx, index, fired_at, ignored);
        }
        let hold = &mut self.holds[index];
        let mut acquisition = hold.acquisition.clone();
        if let Some(ttl) = hold.extension {
            acquisition.set_ttl(ttl, &self.program);
        }
        let sent = acquisition.send(cx, &self.program, line, Phase::Renew);
        hold.renewal = Renewal::Running(RunningRenewal { sent, fired_at, ignored });
    }

    pub(super) fn on_renew_response(&mut self, cx: &mut Context, index: usize, response: &Response) {
        let hold = &mut self.holds[index];
        let Some(RunningRenewal { sent, fired_at, ignored }) = hold.renewal.stop() else { return };
        let (outcome, reason) = hold.acquisition.outcome(cx, &self.program, sent.line, response);
        let event = match outcome {
            Outcome::Next | Outcome::Ignore => {
                save_reply(self.program.line(sent.line), response, &mut hold.acquisition.variables);
                return self.run_renew_line(cx, index, sent.line + 1, fired_at, ignored || outcome == Outcome::Ignore);
            }
            Outcome::Done => return self.finish_renewal(cx, index, fired_at, ignored),
            Outcome::Lost => {
                hold.lost = true;
                LockEvent::Lost
            }
            Outcome::Stop => LockEvent::RenewFailed { reason },
            _ => {
                hold.renewal = Renewal::after(fired_at, self.program.renew_every(hold.acquisition.ttl), cx.now);
                LockEvent::RenewFailed { reason }
            }
        };
        hold.extension = None;
        if !hold.released {
            cx.emit(event);
        }
    }

    fn finish_renewal(&mut self, cx: &mut Context, index: usize, fired_at: Instant, ignored: bool) {
        let hold = &mut self.holds[index];
        let (ttl, extension) = (hold.acquisition.ttl, hold.extension.take());
        hold.renewal = Renewal::after(fired_at, self.program.renew_every(ttl), cx.now);
        if let Some(max) = self.program.max_renewals {
            hold.renewal_count += 1;
            if hold.renewal_count >= max {
                hold.renewal = Renewal::Off;
            }
        }
        if (!ignored || extension.is_some()) && !hold.released {
            cx.emit(LockEvent::Renewed { valid_for: self.valid_for(cx, extension.unwrap_or(ttl), fired_at) });
        }
    }
}
