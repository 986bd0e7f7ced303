//! Records when work in the database starts and stops.
//!
//! A statement that has lost its client runs to its end, and answers nobody. The world therefore times each statement
//! itself, with a [`Pending::EndOfWork`].

use locklab_history::time::{Time, add_span};
use locklab_history::wire::ClientId;
use locklab_history::{ClientEvent, EventKind, Machine, WorkEvent, WorkPart, WorkPlace};

use super::DataRequest;
use crate::queue::Rank;
use crate::state::Pending;
use crate::{Backend, Sink, World};

impl<B: Backend, S: Sink> World<B, S> {
    /// Notes that the database on `host` has begun to execute a part of the work.
    pub(super) fn start_work(&mut self, host: Machine, request: &DataRequest, part: WorkPart) {
        let end = match host {
            Machine::Node(node) => {
                let clock = self.node(node).clock;
                clock.time_at_monotonic(self.now, add_span(clock.read(self.now).monotonic, part.duration))
            }
            _ => self.now + part.duration,
        };
        self.queue.push(end, Rank::SERVER, Pending::EndOfWork(request.clone()));
        let event = ClientEvent::Work(WorkEvent::Started { part, place: WorkPlace::Database(request.id) });
        self.emit(EventKind::Client { client: request.client, event });
    }

    pub(crate) fn end_work(&mut self, request: &DataRequest) {
        let event = ClientEvent::Work(WorkEvent::Stopped { place: WorkPlace::Database(request.id) });
        self.emit(EventKind::Client { client: request.client, event });
    }

    /// Ends the work of a request that has been answered, if that was before its time.
    pub(super) fn end_answered_work(&mut self, answered: &DataRequest) {
        let DataRequest { client, incarnation, id, .. } = *answered;
        self.break_off_work(|request| (request.client, request.incarnation, request.id) == (client, incarnation, id));
    }

    /// Ends all work on a server that has crashed.
    pub(crate) fn end_work_on(&mut self, server: Machine) {
        if self.plan.data.database == Some(server) {
            self.break_off_work(|_| true);
        }
    }

    /// Returns the client and the end of each statement that is doing work.
    pub(crate) fn ends_of_work(&self) -> impl Iterator<Item = (ClientId, Time)> + '_ {
        self.running_work().map(|(end, request)| (request.client, end))
    }

    fn break_off_work(&mut self, is_over: impl Fn(&DataRequest) -> bool) {
        let mut over: Vec<DataRequest> = self.running_work().map(|(_, request)| request.clone()).collect();
        over.retain(&is_over);
        self.queue.retain(|item| !matches!(item, Pending::EndOfWork(request) if is_over(request)));
        over.iter().for_each(|request| self.end_work(request));
    }

    fn running_work(&self) -> impl Iterator<Item = (Time, &DataRequest)> {
        self.queue.iter().filter_map(|(at, _, item)| match item {
            Pending::EndOfWork(request) => Some((at, request)),
            _ => None,
        })
    }
}
