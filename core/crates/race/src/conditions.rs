//! The circumstances of a search.

use locklab_history::time::Span;
use serde::Serialize;

use crate::comparison::ComparedScope;
use crate::problem::Problem;
use crate::spec::Judge;
use crate::trace::RunTrace;

/// The circumstances of a search, which the live driver observes.
#[derive(Clone, Debug, Default)]
pub struct Conditions {
    /// The proxied services, by the index that labels use.
    pub services: Vec<ProxiedService>,
    /// Whether both requests seem to go to the same server process.
    pub has_one_server: bool,
    /// The labels of the background traffic.
    pub background: Vec<String>,
    /// Without a `done` command, for how long the application was watched for work after a response.
    pub watched_for: Option<Span>,
    /// What gives the verdict.
    pub judge: Judge,
    /// What has been compared, which is nothing if there is a `check`.
    pub scope: ComparedScope,
    /// Whether the verdict depends on the answers of the actions.
    pub judges_answers: bool,
    /// Whether the `state` command printed the same before and after the requests.
    pub is_state_constant: bool,
    /// What `check` or `state` printed after each serial run. The orders alternate.
    pub serial_readings: Vec<String>,
    /// The time for trials.
    pub budget: Span,
    /// How long a long pause lasts at most.
    pub long_pause: Span,
    /// Whether a failure that needs a lease to expire is a race.
    pub denies_expiry: bool,
    /// Whether the user stopped the search.
    pub is_interrupted: bool,
    /// The failure that made trials unnecessary, if there was one.
    pub serial_failure: Option<SerialFailure>,
}

/// A serial run that fails because two workers did the same work. It passes without one of them.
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
