//! Validates an untrusted history in a worker, so that a hang or panic cannot freeze the page.

use locklab_core::api::{CheckedRun, Error};
use locklab_core::history::History;
use locklab_core::view::{self, Highlight};

use super::JobError;

/// The largest history that renders smoothly.
pub const MAX_EVENTS: usize = 50_000;

/// The most machines and locks that fit a readable timeline.
pub const MAX_LANES: usize = 200;

/// Parses, checks and lays out a history, as the page will if this succeeds.
pub fn validate(text: &str) -> Result<(), Error> {
    let history = History::from_jsonl(text).map_err(|error| Error::new(error.message()))?;
    let header = &history.header;
    let (events, lanes) = (history.events.len(), header.clients.len() + header.nodes.len() + header.locks.len());
    if events > MAX_EVENTS || lanes > MAX_LANES {
        return Err(JobError::HistoryTooLarge { events, lanes }.into());
    }
    let CheckedRun { history, report, .. } = CheckedRun::new(history);
    let scene = view::scene(&history, Highlight::from_report(&report, &history.header));
    if view::steps(&scene).is_empty() { Err(JobError::EmptyHistory.into()) } else { Ok(()) }
}
