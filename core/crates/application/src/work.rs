//! Duration steps. On a cell of work they are the work, done by the client itself or as statements in the database.

use locklab_history::time::{LocalTime, Span};
use locklab_history::{ClientEvent, WorkEvent, WorkPlace};
use locklab_locks::LockClient;

use super::worker::{AfterSleep, Worker};

impl<L: LockClient> Worker<L> {
    pub(super) fn execute_duration_step(&mut self, duration: Span, now: LocalTime) {
        if let Some(statement) = self.plan.requests.by_step[self.step_index] {
            return self.send_request(statement, now);
        }
        match self.plan.work_part(self.step_index) {
            Some(part) => {
                self.emit(ClientEvent::Work(WorkEvent::Started { part, place: WorkPlace::Client }));
                self.sleep(now, duration, AfterSleep::EndOfWork);
            }
            None => self.sleep(now, duration, AfterSleep::NextStep),
        }
    }
}
