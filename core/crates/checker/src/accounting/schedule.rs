//! Finds the scheduled runs that no client started.
//!
//! *Peers* are the clients of one job, of which any one can make a run. Any other client has only its own runs.
//! If A is down from 90 s on, and B from 150 s on, a job with a run every minute gives:
//!
//! ```text
//! run   1        2        3        4        5
//! A     started  started
//! B     started  started  started                    2 of 5 runs never started
//! ```

use std::collections::BTreeSet;

use litemap::LiteMap;
use locklab_history::time::Time;
use locklab_history::wire::ClientId;
use locklab_history::{OperationId, SkipRule};

use super::accounts::UnstartedRuns;
use super::activity::Activity;
use super::findings::Findings;
use super::journal::Journal;

/// What peers have in common.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Task {
    Job { rule: SkipRule, first_run: OperationId },
    Own(ClientId),
}

/// Lists the unstarted runs of each group of peers, and adds those of jobs to `findings`.
pub(super) fn settle(journal: &Journal, findings: &mut Findings) -> Vec<UnstartedRuns> {
    let mut groups: LiteMap<Task, Vec<ClientId>> = LiteMap::new();
    for id in journal.client_ids() {
        let client = journal.client_info(id);
        if client.schedule.is_none() {
            continue;
        }
        let task = match client.first_job_run.and_then(|run| journal.header.skip_rule(run)).zip(client.first_job_run) {
            Some((rule, run)) => Task::Job { rule, first_run: run.with_number(1) },
            None => Task::Own(id),
        };
        groups.entry(task).or_default().push(id);
    }
    groups.into_iter().filter_map(|(task, clients)| Peers { journal, task, clients }.settle(findings)).collect()
}

/// Returns whether a client could start the scheduled run with this number after the end of the history.
pub(super) fn may_still_start(journal: &Journal, id: ClientId, run: u32) -> bool {
    let client = journal.client(id);
    let (Some(due), Some(end)) = (journal.due(id, run), journal.end) else { return false };
    let is_stuck = client.activity == Activity::Stalled && (client.is_running || client.ends_stopped);
    client.activity != Activity::Over && client.run.max(client.skips_until) < run && (due >= end.at || !is_stuck)
}

struct Peers<'a> {
    journal: &'a Journal,
    task: Task,
    clients: Vec<ClientId>,
}

impl Peers<'_> {
    fn settle(self, findings: &mut Findings) -> Option<UnstartedRuns> {
        let started = self.started_runs();
        let unstarted = self.runs().filter(|(run, _)| !started.contains(run));
        let (open, lost): (Vec<_>, Vec<_>) = unstarted
            .partition(|(run, _)| self.clients.iter().any(|client| may_still_start(self.journal, *client, *run)));
        let mut are_missed = false;
        match self.task {
            Task::Job { rule: SkipRule::DoneByNext, first_run } => {
                let last_ones = lost.iter().filter(|(run, _)| Some(run) > started.last());
                findings.deferred_runs.extend(last_ones.map(|(run, _)| first_run.with_number(*run)));
            }
            Task::Job { rule: SkipRule::Acceptable, .. } => {}
            Task::Job { rule: SkipRule::Lost, .. } => {
                are_missed = true;
                findings.missed_runs.extend(lost.iter().map(|(_, due)| due));
                findings.has_open_run |= open.iter().any(|&(run, due)| self.is_in_doubt(run, due));
            }
            Task::Own(_) => {}
        }
        Some(UnstartedRuns {
            first: lost.first()?.0,
            count: lost.len() as u64,
            total: (started.len() + lost.len()) as u64,
            are_missed,
            clients: self.clients,
        })
    }

    /// Iterates over the number of each run, and the earliest time at which it is due.
    fn runs(&self) -> impl Iterator<Item = (u32, Time)> {
        (1..).map_while(|run| {
            let times = self.clients.iter().filter_map(|client| self.journal.due(*client, run));
            Some((run, times.min()?))
        })
    }

    fn started_runs(&self) -> BTreeSet<u32> {
        let own = self.journal.operations.iter().filter(|(id, entry)| match self.task {
            Task::Job { first_run, .. } => id.with_number(1) == first_run,
            Task::Own(client) => entry.clients.contains(&client),
        });
        own.map(|(_, entry)| entry.run).collect()
    }

    /// Returns whether a run that may still start is overdue, or has to wait for a client to come back.
    fn is_in_doubt(&self, run: u32, due: Time) -> bool {
        let mut candidates = self.clients.iter().filter(|client| may_still_start(self.journal, **client, run));
        self.journal.end.is_some_and(|end| due < end.at)
            || candidates.all(|client| self.journal.client(*client).ends_stopped)
    }
}
