//! Job failures that are specific to the browser, and their messages.

use locklab_core::api::Error;
use locklab_core::tr;

use super::WorkerMessage;
use super::import::{MAX_EVENTS, MAX_LANES, MAX_REPORT_ENTRIES};

pub enum JobError {
    Terminated,
    Protocol(serde_json::Error),
    EmptyHistory,
    ReportTooLarge,
    HistoryTooLarge { events: usize, lanes: usize },
}

impl From<JobError> for Error {
    fn from(error: JobError) -> Error {
        Error::new(match error {
            JobError::Terminated => tr!("the background worker stopped, possibly because it ran out of memory"),
            JobError::Protocol(cause) => {
                tr!("invalid worker message: {cause}", cause = cause.to_string())
            }
            JobError::ReportTooLarge => {
                tr!("the report has more than {max} findings, trials and notes", max = MAX_REPORT_ENTRIES as u64)
            }
            JobError::EmptyHistory => tr!("the history has no events to display"),
            JobError::HistoryTooLarge { events, lanes } => tr!(
                "the history has {events} events and {lanes} lanes; the limits are {max_events} and {max_lanes}",
                events = events as u64,
                lanes = lanes as u64,
                max_events = MAX_EVENTS as u64,
                max_lanes = MAX_LANES as u64
            ),
        })
    }
}

impl From<JobError> for WorkerMessage {
    fn from(error: JobError) -> WorkerMessage {
        WorkerMessage::Failed(error.into())
    }
}
