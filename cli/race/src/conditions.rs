//! What the report needs to know about a search for races besides its trials: the settings and the environment.
//! The user's file can have three shell commands: `check` fails if the data is wrong, `state` prints the data to
//! compare, and `done` tells when the work that follows a response has ended.

use locklab_core::time::Span;
use serde::Serialize;

use crate::comparison::ComparedScope;
use crate::problem::Problem;
use crate::spec::Judge;
use crate::trace::RunTrace;

/// The settings of a search, and what the live driver observed about the application.
#[derive(Clone, Debug, Default)]
pub struct Conditions {
    /// The proxied services, indexed by [`Label::service`](crate::Label::service).
    pub services: Vec<ProxiedService>,
    /// Whether both requests seem to go to the same server process.
    pub has_one_server: bool,
    /// The labels of the messages that were taken for background traffic, and so were never paused.
    pub background: Vec<String>,
    /// How long the application was watched for work after a response. `None` with `done`, or if no process was left.
    pub watched_for: Option<Span>,
    /// What gives the verdict.
    pub judge: Judge,
    /// The data that was compared with the serial runs. Empty if there is a `check`.
    pub scope: ComparedScope,
    /// Whether the verdict depends on the exit codes and output of the commands that send the requests.
    pub judges_answers: bool,
    /// Whether the `state` command printed the same before and after the requests.
    pub is_state_constant: bool,
    /// What `check` or `state` printed after each serial run. The runs alternate between the two orders.
    pub serial_readings: Vec<String>,
    /// The time limit for all trials together.
    pub budget: Span,
    /// The longest time for which a request is paused while the other waits for a lock.
    pub long_pause: Span,
    /// Whether a failure that needs a lease to expire is a race.
    pub denies_expiry: bool,
    /// Whether the user stopped the search.
    pub is_interrupted: bool,
    /// A failure that already showed in a serial run, which makes trials unnecessary.
    pub serial_failure: Option<SerialFailure>,
}

/// A serial run that fails because two workers did the same work. It passes with one worker less.
#[derive(Clone, Debug)]
pub struct SerialFailure {
    /// The run.
    pub trace: RunTrace,
    /// What the check said.
    pub problem: Problem,
}

/// A proxied service.
#[derive(Clone, Debug, Serialize)]
pub struct ProxiedService {
    /// The environment variable that holds its address.
    pub variable: String,
    /// The protocol of its clients, or `None` if no request sent anything to the service.
    pub protocol: Option<Protocol>,
}

/// The protocols that a proxy tells apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Protocol {
    /// None of the protocols below.
    Unknown,
    /// RESP, the protocol of Redis.
    Redis,
    /// The PostgreSQL wire protocol.
    Postgres,
    /// The protocol of MySQL and MariaDB.
    MySql,
    /// HTTP/1.
    Http,
    /// Any protocol under TLS.
    Encrypted,
}

impl ProxiedService {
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
