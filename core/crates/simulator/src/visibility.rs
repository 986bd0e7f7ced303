//! A message queue with a visibility timeout, such as Amazon SQS.
//!
//! The queue knows nothing of its workers. Each delivery starts a timer, which only an acknowledgement stops, from any
//! worker that has the operation. With a timeout of 30 s and 45 s of work:
//!
//! ```text
//!  0 s  A starts
//! 30 s  the timer fires, and the standby A_2 starts the same operation
//! 45 s  A acknowledges, so there is no third delivery at 60 s. A_2 goes on.
//! ```

use locklab_application::Progress;
use locklab_history::time::Time;
use locklab_history::wire::ClientId;

use super::Backend;
use super::queue::Rank;
use super::sink::Sink;
use super::state::{Pending, Recovery};
use super::world::World;

impl<B: Backend, S: Sink> World<B, S> {
    /// Starts the timer for the operation that `worker` has just started, unless this is its last delivery.
    pub(super) fn start_visibility_timeout(&mut self, worker: ClientId) {
        let Some(timeout) = self.plan.clients[usize::from(worker.0)].worker.visibility_timeout() else { return };
        let Progress { run, delivery, .. } = self.client(worker).progress;
        if delivery < timeout.deliveries {
            let next = Recovery::VisibilityTimeout {
                client: self.plan.header.first_worker(worker),
                run,
                delivery: delivery + 1,
            };
            self.queue.push(self.now + timeout.after, Rank::FAULT, Pending::Recovery(next));
        }
    }

    /// Stops the timer for the operation of `worker`.
    pub(super) fn acknowledge(&mut self, worker: ClientId) {
        let operation = (self.plan.header.first_worker(worker), self.client(worker).progress.run);
        self.queue.retain(|item| match *item {
            Pending::Recovery(Recovery::VisibilityTimeout { client, run, .. }) => (client, run) != operation,
            _ => true,
        });
    }

    /// Gives a run of `client` to the first of its standbys that has had none.
    pub(super) fn deliver_to_standby(&mut self, client: ClientId, run: u32, delivery: u32) -> Result<(), B::Error> {
        let unused =
            self.plan.header.standbys(client).find(|standby| self.clients[usize::from(standby.0)].incarnation == 0);
        let standby = unused.expect("there is a standby for each redelivery");
        self.client(standby).progress = Progress::redelivered(run, delivery);
        self.redeliver(standby)
    }

    /// Iterates over the times at which the running timers fire.
    pub(super) fn visibility_deadlines(&self) -> impl Iterator<Item = Time> {
        let timers = self
            .queue
            .iter()
            .filter(|(_, _, item)| matches!(item, Pending::Recovery(Recovery::VisibilityTimeout { .. })));
        timers.map(|(at, ..)| at)
    }
}
