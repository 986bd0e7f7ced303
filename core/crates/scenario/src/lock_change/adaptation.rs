//! What a change of lock did to the rest of a scenario, as data and in words.

use locklab_checker::IneffectiveFault;
use locklab_i18n::{Text, tr};
use serde::{Deserialize, Serialize};

/// One thing that had to change with a scenario's lock. Faults are numbered from 1, as they were before the change,
/// and named by a [noun](crate::FaultType::noun).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
#[expect(missing_docs, reason = "the variants document their fields")]
pub enum Adaptation {
    /// The servers named in `to` replace those in `from`. Without a lock, `to` may be empty.
    ServersReplaced { from: Vec<String>, to: Vec<String> },
    /// A fault, or its trigger, is now on these `servers`. It has become `count` faults.
    FaultMoved { fault: u32, noun: Text, servers: Vec<String>, change: FaultChange, count: u32 },
    /// A fault has no equivalent on the new servers.
    FaultDropped { fault: u32, noun: Text },
    /// The clock and the network links that were set for the server `from` now belong to these servers.
    ClockAndLinksMoved { from: String, clock_to: String, links_to: Vec<String> },
    /// A clock or a network link was set for a `server` that has no equivalent.
    ClockAndLinksDropped { server: String },
    /// The data was on the old lock's server, and now has its own. The `escaped_faults` went with the lock.
    DataMoved { escaped_faults: Vec<u32> },
    /// A `key` of `[lock]` was removed.
    SettingDropped { key: String },
}

/// What a fault becomes on other servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FaultChange {
    /// The same kind of fault.
    Same,
    /// A crash, because there is no replica to fail over to.
    Crash,
    /// A crash without the loss of data that it had, because a database keeps what it has committed.
    DurableCrash,
    /// A leader election, which is how a consensus store gets over the loss of a server.
    Election,
}

impl Adaptation {
    /// Returns a clause such as "the failover becomes a crash of node-1".
    pub fn describe(&self) -> Text {
        match self {
            Adaptation::ServersReplaced { to, .. } if to.is_empty() => tr!("the lock's servers are removed"),
            Adaptation::ServersReplaced { from, to } => {
                tr!("the lock runs on {to} instead of {from}", to = Text::list(to), from = Text::list(from))
            }
            Adaptation::FaultMoved { noun, servers, change, .. } => {
                let servers = Text::list(servers);
                match change {
                    FaultChange::Same => tr!("the {noun} moves to {servers}", noun, servers),
                    FaultChange::Crash => tr!("the {noun} becomes a crash of {servers}", noun, servers),
                    FaultChange::DurableCrash => {
                        tr!("the {noun} becomes a crash of {servers}, which loses no data", noun, servers)
                    }
                    FaultChange::Election => {
                        tr!("the {noun} becomes a leader election in {servers}, which loses no data", noun, servers)
                    }
                }
            }
            Adaptation::FaultDropped { noun, .. } => tr!("the {noun} has no equivalent there, and is left out", noun),
            Adaptation::ClockAndLinksMoved { from, clock_to, links_to } => {
                let links_to = Text::list(links_to);
                tr!("the clock of {from} goes to {clock_to}, and its links to {links_to}", from, clock_to, links_to)
            }
            Adaptation::ClockAndLinksDropped { server } => tr!("the clock and links of {server} are left out", server),
            Adaptation::DataMoved { .. } => tr!("the data is on a server of its own, which does not fail"),
            Adaptation::SettingDropped { key } => tr!("`{key}` is left out", key),
        }
    }

    /// Joins the clauses of `adaptations`. The text is empty if there are none.
    pub fn describe_all(adaptations: &[Adaptation]) -> Text {
        let clauses = adaptations.iter().map(Adaptation::describe);
        clauses.reduce(|left, right| tr!("{left}; {right}", left, right)).unwrap_or_default()
    }

    /// Returns the label and the text of a report's field about `adaptations`.
    pub fn labelled(adaptations: &[Adaptation]) -> (Text, Text) {
        (tr!("Adapted"), Adaptation::describe_all(adaptations))
    }

    /// Returns the note about `adaptations` as one line, if there are any.
    pub fn note(adaptations: &[Adaptation]) -> Option<Text> {
        let (label, text) = Adaptation::labelled(adaptations);
        (!adaptations.is_empty()).then(|| tr!("{label}: {text}", label, text))
    }

    /// Returns whether this only says that a setting does not apply, as an [`IgnoredSetting`](crate::IgnoredSetting)
    /// does too.
    pub fn is_ignored_setting(&self) -> bool {
        matches!(self, Adaptation::ServersReplaced { .. } | Adaptation::SettingDropped { .. })
    }

    /// Returns the faults that a run no longer tests as they were meant.
    pub fn untested_faults(&self) -> Vec<IneffectiveFault> {
        match self {
            Adaptation::FaultDropped { fault, noun } => {
                let reason = tr!("the {noun} has no equivalent on this lock's servers", noun);
                vec![IneffectiveFault { fault: *fault, reason }]
            }
            Adaptation::DataMoved { escaped_faults } => escaped_faults.iter().copied().map(misses_data).collect(),
            Adaptation::ServersReplaced { .. }
            | Adaptation::FaultMoved { .. }
            | Adaptation::ClockAndLinksMoved { .. }
            | Adaptation::ClockAndLinksDropped { .. }
            | Adaptation::SettingDropped { .. } => Vec::new(),
        }
    }

    /// Returns the number that a fault of the changed scenario had before the change.
    ///
    /// If fault 1 was dropped and fault 2 became five, then the new faults 1 to 5 were fault 2, and 6 was fault 3.
    pub fn original_fault(adaptations: &[Adaptation], number: u32) -> u32 {
        let (mut original, mut covered) = (0, 0);
        while covered < number {
            original += 1;
            covered += adaptations.iter().find_map(|adaptation| adaptation.faults_made_of(original)).unwrap_or(1);
        }
        original
    }

    fn faults_made_of(&self, original: u32) -> Option<u32> {
        match *self {
            Adaptation::FaultMoved { fault, count, .. } if fault == original => Some(count),
            Adaptation::FaultDropped { fault, .. } if fault == original => Some(0),
            _ => None,
        }
    }
}

fn misses_data(fault: u32) -> IneffectiveFault {
    IneffectiveFault { fault, reason: tr!("a fault hits this lock's servers, but no longer the data") }
}
