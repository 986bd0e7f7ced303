//! A trial: one ordinary scenario with at most one fault.

use toml_edit::Value;

use super::Settings;
use crate::i18n::Text;
use crate::time::Span;

/// One run of a review. Simulated locks and real programs get the same trials, with the same ids.
#[derive(Clone, Debug)]
pub(super) struct Trial {
    /// `WHERE/WHAT`, such as `release-1/pause`.
    pub id: String,
    /// The workload or fault, in words.
    pub title: Text,
    pub kind: TrialKind,
    pub settings: Settings,
    pub clients: Vec<Client>,
    /// The replication lag, unless it is the default.
    pub lag: Option<Span>,
    /// Further TOML tables, such as the fault.
    pub tables: String,
    /// Whether the baseline showed that the acquire creates the lock first and sets its TTL afterwards.
    pub sets_ttl_later: bool,
}

/// What a trial tests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TrialKind {
    /// The user's own TTL and work time, without a fault. Nothing may go wrong.
    OwnWorkload,
    /// Another workload without a fault.
    FaultFree,
    /// One fault.
    Fault,
    /// One node of a quorum refuses or resets connections, which a lone client must tolerate.
    FailedNode,
    /// One node of a quorum goes down during contention.
    DyingNode,
    /// One node of a quorum answers late or never, which the last client must tolerate.
    SilentNode,
    /// A model-checking search with this fault budget.
    Search(&'static str),
}

/// The workload of one client.
#[derive(Clone, Copy, Debug)]
pub(super) struct Client {
    pub starts: Span,
    pub work: Span,
    /// The work that follows an `extend` step, if there is one.
    pub extended_work: Option<Span>,
    pub wait: Span,
    pub runs: u32,
    /// Whether the client calls acquire again after a failure. Not every lock keeps trying for `wait` by itself.
    pub retries: bool,
}

impl Trial {
    /// Creates a fault-free trial in which A works for a quarter of the TTL while B waits. If A's lease runs out
    /// instead, B holds the lock from about 100% to 180% of the TTL.
    pub fn new(id: impl Into<String>, title: Text, settings: Settings) -> Trial {
        let wait = settings.percent(400);
        let first = Client {
            starts: Span::ZERO,
            work: settings.percent(25),
            extended_work: None,
            wait,
            runs: 1,
            retries: false,
        };
        let second = Client { starts: settings.percent(10), work: settings.percent(80), retries: true, ..first };
        let (kind, clients) = (TrialKind::FaultFree, vec![first, second]);
        Trial { id: id.into(), title, kind, settings, clients, lag: None, tables: String::new(), sets_ttl_later: false }
    }

    /// Sets the duration of A's work.
    pub fn working(mut self, work: Span) -> Trial {
        self.clients[0].work = work;
        self
    }

    /// Removes B.
    pub fn alone(mut self) -> Trial {
        self.clients.truncate(1);
        self
    }

    /// Adds a fault, given as the lines of its TOML table.
    pub fn with_fault(mut self, fault: &str, at: &str) -> Trial {
        self.tables += &format!("\n[[fault]]\n{fault}\nat = '{at}'\n");
        Trial { kind: TrialKind::Fault, ..self }
    }

    /// Adds a failover, and a replica if there is none.
    pub fn with_failover(mut self, at: &str) -> Trial {
        self.settings.replicas = self.settings.replicas.max(1);
        // With the default lag, it is a race whether a real replica gets the last write.
        self.lag = Some(self.settings.percent(4));
        let fault = format!("failover = 'replica-1'\nafter = '{}'", self.settings.percent(2));
        self.with_fault(&fault, at)
    }

    /// Returns the scenario for the lock with this name.
    pub fn scenario(&self, lock: &str, is_quorum: bool) -> String {
        let Settings { ttl, nodes, replicas, .. } = self.settings;
        let (en, zh) = (Value::from(self.title.english()), Value::from(self.title.chinese()));
        let mut text = format!("title = {{ en = {en}, zh = {zh} }}\n");
        if !matches!(self.kind, TrialKind::Search(_)) {
            // Leaves time for a fault, and for the three TTLs within which a waiter must get the lock.
            text += &format!(
                "time_limit = '{}'\n",
                self.clients[0].starts + self.clients[0].work + self.settings.percent(500)
            );
        }
        if is_quorum && replicas == 0 {
            text += &format!("\n[servers]\nredis = 'independent'\nnodes = {nodes}\n");
        } else if replicas > 0 {
            text += &format!("\n[servers]\nredis = 'replicated'\nreplicas = {replicas}\n");
            text.extend(self.lag.map(|lag| format!("lag = '{lag}'\n")));
        }
        text += &format!("\n[lock]\nkind = '{lock}'\nttl = '{ttl}'\n");
        text.extend((is_quorum && replicas > 0).then_some("locks_on = 'masters'\n"));
        for (name, Client { starts, work, extended_work, wait, runs, retries }) in ('A'..).zip(&self.clients) {
            text += &format!("\n[[client]]\nname = '{name}'\nstarts = '{starts}'\n");
            text += &match extended_work {
                Some(more) => format!("steps = ['lock', 'read', '{work}', 'extend', '{more}', 'write', 'unlock']\n"),
                None => format!("work = '{work}'\n"),
            };
            // A deadline would make every polling round a new state of a search.
            if !matches!(self.kind, TrialKind::Search(_)) {
                text += &format!("wait = '{wait}'\n");
                text.extend(retries.then_some("on_acquire_failure = 'retry'\n"));
            }
            text.extend((*runs > 1).then(|| format!("runs = {runs}\n")));
        }
        // In a replicated topology, the master is named `redis`, not `node-1`.
        if replicas > 0 { text + &self.tables.replace("node-1", "redis") } else { text + &self.tables }
    }
}
