//! What a search tried, and what it could not see.

use locklab_history::time::Span;
use locklab_i18n::{Text, tr};
use locklab_view::document::Remark;
use serde::Serialize;

use crate::search::Search;
use crate::step::list_labels;
use crate::trial::{Blocked, Kind, Outcome, Trial};

/// The number of labels of background traffic that a report names.
const BACKGROUND_SAMPLE: usize = 4;

/// The circumstances of a search, which the live driver observes.
#[derive(Clone, Debug, Default)]
pub struct Conditions {
    /// The proxied services, by the index that labels use.
    pub services: Vec<Service>,
    /// Whether both requests seem to go to the same server process.
    pub has_one_server: bool,
    /// The labels of the background traffic.
    pub background: Vec<String>,
    /// Without a `done` command, for how long the application was watched for work after a response.
    pub watched_for: Option<Span>,
    /// Whether the `state` command printed the same before and after the requests.
    pub is_state_constant: bool,
    /// What `check` or `state` printed after a serial run.
    pub serial_reading: String,
    /// The time for trials.
    pub budget: Span,
    /// Whether the user stopped the search.
    pub is_interrupted: bool,
}

/// A proxied service.
#[derive(Clone, Debug, Serialize)]
pub struct Service {
    /// The variable that holds its address.
    pub variable: String,
    /// What its clients spoke, or `None` if none sent a step.
    pub protocol: Option<Protocol>,
}

/// The protocols that a proxy tells apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Protocol {
    /// Any other one.
    Unknown,
    /// RESP.
    Redis,
    /// PostgreSQL's.
    Postgres,
    /// That of MySQL and MariaDB.
    MySql,
    /// HTTP/1.
    Http,
    /// Any protocol under TLS.
    Encrypted,
}

impl Service {
    /// Returns the name of the service's lane in a timeline.
    pub(crate) fn name(&self) -> String {
        match self.protocol {
            Some(Protocol::Redis) => "redis".to_owned(),
            Some(Protocol::Postgres) => "postgres".to_owned(),
            Some(Protocol::MySql) => "mysql".to_owned(),
            _ => self.variable.trim_end_matches("_URL").to_lowercase(),
        }
    }
}

/// The trials of one kind.
#[derive(Clone, Debug, Serialize)]
pub struct Tally {
    /// The kind.
    pub kind: Kind,
    /// The number that ran, not counting repetitions.
    pub run: u64,
    /// How many of those failed.
    pub failed: u64,
    /// How many of those never reached their step.
    pub missed: u64,
    /// How many of those reached their step, and still showed nothing.
    pub inconclusive: u64,
    /// The number that were planned, but left out because of the budget or an interrupt.
    pub left_out: u64,
}

pub(crate) fn tallies(search: &Search) -> Vec<Tally> {
    let remaining = search.remaining();
    let mut tallies = Vec::new();
    for kind in Kind::ALL {
        let outcomes = || search.trials.values().filter(|trial| trial.plan.kind == kind).map(|trial| &trial.outcome);
        let missed = outcomes().filter(|outcome| **outcome == Outcome::Missed).count() as u64;
        tallies.push(Tally {
            kind,
            run: outcomes().count() as u64,
            failed: outcomes().filter_map(Outcome::problem).count() as u64,
            missed,
            inconclusive: outcomes().filter(|outcome| !outcome.is_conclusive()).count() as u64 - missed,
            left_out: remaining.iter().filter(|plan| plan.kind == kind).count() as u64,
        });
    }
    tallies
}

/// Returns what qualifies the result, whether a race was found or not.
pub(crate) fn warnings(search: &Search, tallies: &[Tally], conditions: &Conditions) -> Vec<Remark> {
    let mut warnings = Vec::new();
    let left_out: u64 = tallies.iter().map(|tally| tally.left_out).sum();
    if conditions.is_interrupted && !search.is_replay {
        warnings.push(tr!("The search was interrupted, with {left_out} of the planned trials left.", left_out).into());
    } else if left_out > 0 {
        let text = tr!(
            "The budget of {budget} ran out, with {left_out} of the planned trials left.",
            budget = conditions.budget,
            left_out
        );
        warnings.push(Remark::new(text, tr!("Raise it with `--budget`.")));
    }
    if !search.has_found_race() {
        warnings.extend(doubts(search, conditions).into_iter().map(Remark::from));
    }
    for Service { variable, protocol } in &conditions.services {
        let warning = match protocol {
            Some(Protocol::Encrypted) => tr!(
                "The traffic to {variable} is encrypted, so its steps have no labels and a window is approximate. Turn \
                 TLS off: `sslmode=disable` for PostgreSQL, `useSSL=false` or `sslMode=DISABLED` for MySQL.",
                variable
            ),
            Some(Protocol::Unknown) => {
                tr!("Locklab does not know the protocol of {variable}, so its steps are approximate.", variable)
            }
            _ => continue,
        };
        warnings.push(warning.into());
    }
    warnings
}

/// Returns the signs that the absence of a race may mean little.
fn doubts(search: &Search, conditions: &Conditions) -> Vec<Text> {
    let mut doubts = Vec::new();
    let is_doubtful = |trial: &&Trial| {
        matches!(trial.outcome, Outcome::NotRepeated(_) | Outcome::Unconfirmed(_) | Outcome::FailsAlone(_))
    };
    if let Some(trial) = search.trials.values().find(is_doubtful) {
        doubts.push(tr!(
            "The trial {id} {outcome}.",
            id = trial.plan.id().to_string(),
            outcome = trial.outcome.describe()
        ));
    }
    if !search.baseline.has_writes() {
        doubts.push(tr!("Check that the requests succeed, and that `proxy` lists the service with their data."));
    } else if conditions.is_state_constant {
        doubts
            .push(tr!("`state` printed the same before and after the requests. Check that it shows what they change."));
    }
    doubts
}

/// Returns what a search that found no race observed on the way, and that a reader should weigh.
pub(crate) fn observations(search: &Search, conditions: &Conditions) -> Vec<Remark> {
    let mut notes = Vec::new();
    let trials: Vec<&Trial> = search.order.iter().map(|plan| &search.trials[plan]).collect();
    notes.extend(outcome_notes(&trials).into_iter().map(Remark::from));
    notes.extend(longest_wait(&trials));
    // The first service is Redis, which is proxied whether the application uses it or not.
    for service in conditions.services.iter().skip(1).filter(|service| service.protocol.is_none()) {
        notes.push(tr!("Nothing was sent through the proxy for {variable}.", variable = service.variable).into());
    }
    if !conditions.background.is_empty() {
        let labels = list_labels(&conditions.background, BACKGROUND_SAMPLE);
        notes.push(tr!("Background traffic was not paused: {labels}.", labels).into());
    }
    notes
}

fn outcome_notes(trials: &[&Trial]) -> Vec<Text> {
    let mut notes = Vec::new();
    let with_outcome = |outcome: Outcome| trials.iter().filter(|trial| trial.outcome == outcome).count() as u64;
    if let count @ 1.. = with_outcome(Outcome::TurnedAway) {
        notes.push(tr!(
            "In {count} trial a request was turned away. The data was right once it had been sent again."
                | "In {count} trials a request was turned away. The data was right once it had been sent again.",
            count
        ));
    }
    if let count @ 1.. = with_outcome(Outcome::GaveUp) {
        notes.push(tr!(
            "In {count} trial a client gave up during the pause."
                | "In {count} trials a client gave up during the pause.",
            count
        ));
    }
    if let count @ 1.. = with_outcome(Outcome::ServerExited) {
        notes.push(tr!(
            "In {count} trial a server exited, and was restarted."
                | "In {count} trials a server exited, and was restarted.",
            count
        ));
    }
    if trials.iter().any(|trial| trial.blocked == Some(Blocked::Queued)) {
        notes.push(tr!("The requests share a connection, so at some steps one could not overtake the other."));
    }
    if let count @ 1.. = trials.iter().filter_map(|trial| trial.trace.deadlock_victim()).count() as u64 {
        notes.push(tr!(
            "In {count} trial the database aborted a statement to break a deadlock."
                | "In {count} trials the database aborted a statement to break a deadlock.",
            count
        ));
    }
    notes
}

/// Describes the longest pause that a blocked request waited out.
fn longest_wait(trials: &[&Trial]) -> Option<Remark> {
    let still_waiting = trials.iter().filter(|trial| trial.plan.kind == Kind::LongPause && trial.blocked.is_some());
    let trial = still_waiting.max_by_key(|trial| trial.pause)?;
    let pause = Span::from_millis(trial.pause.as_millis() / 500 * 500);
    Some(match trial.outcome {
        Outcome::GaveUp => Remark::from(tr!(
            "A blocked request was still waiting when a client gave up after {pause}. To reach a longer lock \
             time-out, raise that client's time-out.",
            pause
        )),
        _ => Remark::new(
            tr!("A blocked request was still waiting after {pause}.", pause),
            tr!("To reach a longer lock time-out, raise `--budget`."),
        ),
    })
}

/// Returns what no trial can show.
pub(crate) fn blind_spots(conditions: &Conditions) -> Vec<Text> {
    let mut spots = vec![tr!(
        "Memory that is shared inside one process, races of three or more requests, and services or files that are \
         not proxied."
    )];
    if conditions.has_one_server {
        spots.push(tr!(
            "A second server. A lock inside one process, such as `synchronized`, passes here and fails on two servers: \
             list two under `server`, and send B to `$PORT2`."
        ));
    }
    if let Some(span) = conditions.watched_for {
        spots.push(tr!("Work that starts more than {span} after the response. If there is any, add `done`.", span));
    }
    spots
}
