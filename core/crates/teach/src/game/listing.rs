//! The code in a client's box.

use locklab_history::time::{Span, Time};
use locklab_history::wire::ClientId;
use locklab_history::{Event, EventKind, History, Section};

use super::Play;
use super::line::{Execution, Line, Stage, executions};
use super::schedule::simulate;

const RENEWAL: &str = "if GET lock == my_id: EXPIRE lock 10";

/// A client's code, and how far it has come.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listing {
    /// The lines that the learner steps through.
    pub lines: Vec<ListedLine>,
    /// The timer that renews the lease, if the lock has one.
    pub watchdog: Option<Watchdog>,
}

/// A line that runs whenever time passes, without being stepped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Watchdog {
    /// The time between two renewals.
    pub every: Span,
    /// The renewal.
    pub line: ListedLine,
}

/// A line of a client's code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedLine {
    /// The code, in the style of the story. A long statement has line breaks.
    pub code: &'static str,
    /// The indices in [`Play::history`] of the events that have sent it.
    pub sent: Vec<usize>,
    /// Whether the client executes this line next.
    pub is_next: bool,
}

impl Play {
    /// Returns the lines that the client executes if it is alone, and how far it has come.
    pub fn listing(&self, client: ClientId) -> Listing {
        let mut alone = self.level.scenario();
        alone.clients = vec![alone.clients.remove(client.0.into())];
        alone.clients[0].starts = Time::START;
        let history = simulate(&alone);
        let next = self.next_line(client, &executions(&history));
        let list = |(own, code): (&Execution, &&'static str)| ListedLine {
            code,
            sent: self.schedule.past(client).filter(|past| past.line == own.line).map(|past| past.event).collect(),
            is_next: next == Some(own.line),
        };
        let lines = executions(&history).iter().zip(self.level.code).map(list).collect();
        Listing { lines, watchdog: self.watchdog(client, &history) }
    }

    fn next_line(&self, client: ClientId, alone: &[Execution]) -> Option<Line> {
        if self.schedule.has_ended(client) {
            return None;
        }
        let stage = self.schedule.stage(client);
        if stage != Stage::ACQUIRING {
            return alone.iter().find(|own| own.stage == stage).map(|own| own.line);
        }
        let mut own = executions(&self.finished_history()).into_iter().filter(|execution| execution.client == client);
        own.nth(self.schedule.past(client).count()).map(|next| next.line)
    }

    fn watchdog(&self, client: ClientId, alone: &History) -> Option<Watchdog> {
        let first = alone.events.iter().find(|event| renewer(event).is_some())?;
        let events = self.schedule.events();
        let sent = (0..events.len()).filter(|index| renewer(&events[*index]) == Some(client)).collect();
        let line = ListedLine { code: RENEWAL, sent, is_next: false };
        Some(Watchdog { every: first.at.since(Time::START), line })
    }
}

/// Returns the client whose renewal `event` sends.
fn renewer(event: &Event) -> Option<ClientId> {
    let EventKind::Sent { client, location, .. } = event.kind else { return None };
    (location?.section == Section::Renew).then_some(client)
}
