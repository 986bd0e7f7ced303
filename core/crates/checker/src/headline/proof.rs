//! Finds the point at which a history proves the failure in its headline.
//!
//! | The violation | Is proved by |
//! | --- | --- |
//! | happens in an instant, such as a lost update | its event; if the headline counts such violations, the last one |
//! | is time in the critical section, such as two holders | the entry, or the end of a lease, with which it begins |
//! | is a wait, or a lock that stays | a closing row at its end |
//! | is something that never happens, such as half of a transfer | a closing row at the end of the run |

use locklab_history::time::Time;
use locklab_history::wire::ClientId;
use locklab_history::{ClientEvent, EventKind, GrantEvent, History};

use crate::{Property, Report, Violation};

impl Report {
    /// Returns the index of the event at which the failure is evident, or else of the last event.
    pub fn end_of_proof(&self, history: &History) -> usize {
        let last = self.leading_violations(&history.header).pop().filter(|_| self.run_verdict.is_failure());
        last.map_or(history.events.len().saturating_sub(1), |violation| violation.evident_at(history).0)
    }
}

impl Violation {
    /// Returns the event at which it is evident, and whether that takes a closing row, because no step shows it.
    pub fn evident_at(&self, history: &History) -> (usize, bool) {
        let events = &history.events;
        let last_until = |time: Time| events.partition_point(|event| event.at <= time).saturating_sub(1);
        let event = self.event.min(events.len() - 1);
        let is_by_culprit = |client: &ClientId| self.clients.contains(client);
        match self.property {
            _ if self.is_lost_message() => (event, false),
            Property::AllOrNothing | Property::NoMissedRun => (events.len() - 1, true),
            // A call is wrong only once its request has been refused.
            _ if self.property == Property::NoCallIfRefused || self.is_excess_call() => (events.len() - 1, true),
            Property::MutualExclusion | Property::NoOverrun => {
                let begins = events[..=last_until(self.from)].iter().rposition(|event| match &event.kind {
                    EventKind::Client { client, event: ClientEvent::Entered { .. } } => is_by_culprit(client),
                    EventKind::Grant { event: GrantEvent::Ended { .. }, .. } => self.property == Property::NoOverrun,
                    _ => false,
                });
                (begins.unwrap_or(event), false)
            }
            _ if self.is_work_overlap() || self.from == self.until => (event, false),
            _ => (events.partition_point(|event| event.at < self.until).saturating_sub(1), true),
        }
    }
}
