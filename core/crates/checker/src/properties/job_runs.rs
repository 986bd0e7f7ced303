//! The scheduled runs of a job, which `exactly-once` and `no-missed-run` both follow.

use locklab_history::wire::ClientId;
use locklab_history::{CellId, ClientEvent, Effect, EventKind, Header, Operation, Outcome, ResourceKind};

/// A scheduled run, as its job and its number. Each cell (one value in the resource) is a separate job, and the nth
/// runs of all clients on that cell are the same run.
pub type JobRun = (CellId, u32);

/// What an event means for a scheduled run.
pub enum JobEvent<'a> {
    /// A client started the run.
    Started(JobRun),
    /// A write, an atomic update or a third-party call of the run was accepted.
    TookEffect(JobRun, &'a Effect),
}

/// The run that each client is working on. Empty unless the resource is a job.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct CurrentRuns(Vec<JobRun>);

impl CurrentRuns {
    pub fn new(header: &Header) -> CurrentRuns {
        if header.resource.kind != ResourceKind::Job {
            return CurrentRuns(Vec::new());
        }
        CurrentRuns(header.clients.iter().map(|client| (client.cell.unwrap_or_default(), 1)).collect())
    }

    /// Processes an event, and returns what it means for a run, if anything.
    pub fn step<'a>(&mut self, event: &'a EventKind) -> Option<JobEvent<'a>> {
        match event {
            EventKind::Client { client, event: ClientEvent::Started { run } } => {
                let current = self.run_of(*client)?;
                current.1 = *run;
                Some(JobEvent::Started(*current))
            }
            EventKind::Effect(effect)
                if effect.operation != Operation::Read && matches!(effect.outcome, Outcome::Accepted(_)) =>
            {
                let (_, number) = *self.run_of(effect.client)?;
                Some(JobEvent::TookEffect((effect.cell, number), effect))
            }
            _ => None,
        }
    }

    fn run_of(&mut self, client: ClientId) -> Option<&mut JobRun> {
        self.0.get_mut(usize::from(client.0))
    }
}
