//! What a history says about the protected resources.

use std::sync::Arc;

use locklab_guards::Guard;
use locklab_i18n::Text;
use serde::{Deserialize, Serialize};

use crate::DuplicateCost;

/// The protected resource.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResourceInfo {
    /// The type of resource.
    pub kind: ResourceKind,
    /// The check that the resource applies to requests.
    pub guard: Guard,
    /// The initial stock or balance; 0 for the other kinds.
    pub initial: i64,
    /// The cell names. Most resources have one cell.
    pub cells: Vec<String>,
    /// Whether a transaction keeps a row locked after an update that changed nothing, as it does in MySQL.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub locks_unchanged_rows: bool,
    /// What it costs if two clients do the same work.
    #[serde(default, skip_serializing_if = "DuplicateCost::is_default")]
    pub duplicate: DuplicateCost,
    /// The minimum of a ledger, or the greatest number of rows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bound: Option<i64>,
    /// What a limit on rows counts, such as "places".
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unit: Option<Text>,
    /// Whether a unique index refuses a second row.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_unique_index: bool,
    /// The states of a status, beginning with the initial one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub states: Vec<Arc<str>>,
    /// Whether a run of a job also does the work of the runs that were skipped before it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub catches_up: bool,
}

impl ResourceInfo {
    /// Returns whether the resource stands for work that may be repeated, so that the only harm to it is waste.
    ///
    /// A resource with data never does: a lost deposit is damage, whatever a duplicate costs.
    pub fn is_repeatable(&self) -> bool {
        self.duplicate == DuplicateCost::WastesWork
            && matches!(self.kind, ResourceKind::Job | ResourceKind::Work | ResourceKind::Cache)
    }

    /// Returns the value of each cell before its first update.
    pub fn initial_value(&self) -> Arc<str> {
        if self.kind.is_text() {
            self.states.first().cloned().unwrap_or_default()
        } else {
            self.initial.to_string().into()
        }
    }

    /// Returns the limit of each cell, if there is one.
    pub fn limit(&self) -> Option<Limit> {
        match self.kind {
            ResourceKind::Register | ResourceKind::Job | ResourceKind::Work | ResourceKind::Cache => None,
            ResourceKind::Stock => Some(Limit::Minimum(0)),
            ResourceKind::Ledger => self.bound.map(Limit::Minimum),
            ResourceKind::Rows => self.bound.map(Limit::Rows),
            ResourceKind::Status => self.states.first().cloned().map(Limit::From),
        }
    }
}

/// The type of the protected resource.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ResourceKind {
    /// A string to which each write appends the client's name.
    #[default]
    Register,
    /// An inventory count that each write decrements.
    Stock,
    /// A balance to which each write adds an amount.
    Ledger,
    /// A job whose effect must happen exactly once.
    Job,
    /// The rows of a SQL table that belong to one parent, such as the bookings of a room. The value is their number.
    Rows,
    /// A state, such as that of an order, which only one of several rival transitions may change.
    Status,
    /// Work that must not overlap. It has no data: the duration steps of the cell's clients are the work.
    Work,
    /// An entry that starts empty and may vanish at any time. A read is a *hit* or a *miss*. After a miss, a client
    /// computes the entry and writes it, which is a *fill*. The value is that client's name.
    Cache,
}

impl ResourceKind {
    /// Returns whether a guard can check the updates of such a resource.
    pub fn takes_guard(self) -> bool {
        !matches!(self, ResourceKind::Rows | ResourceKind::Work | ResourceKind::Cache)
    }

    /// Returns the name in a scenario file.
    pub const fn name(self) -> &'static str {
        match self {
            ResourceKind::Register => "register",
            ResourceKind::Stock => "stock",
            ResourceKind::Ledger => "ledger",
            ResourceKind::Job => "job",
            ResourceKind::Rows => "rows",
            ResourceKind::Status => "status",
            ResourceKind::Work => "work",
            ResourceKind::Cache => "cache",
        }
    }

    /// Returns whether the value is a text and not a number. That of work stays empty.
    pub fn is_text(self) -> bool {
        matches!(self, ResourceKind::Register | ResourceKind::Status | ResourceKind::Work | ResourceKind::Cache)
    }

    /// Returns whether each operation stores a record of its own, so that none can overwrite another's.
    pub fn has_own_records(self) -> bool {
        matches!(self, ResourceKind::Job | ResourceKind::Rows)
    }
}

/// The *limit* of a cell: the application's rule for which updates it may take. An update beyond it must be *refused*,
/// by the client after its read or by the store. Unlike a rejection by a guard, a refusal is final.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Limit {
    /// A balance may not fall below this. For a stock it is 0.
    Minimum(i64),
    /// There may be this many rows. "Only if absent" is a limit of 1.
    Rows(i64),
    /// A status may change only from this state, and so only once.
    From(Arc<str>),
}

impl Limit {
    /// Returns whether a cell with `value` may take an update that adds `amount`.
    pub fn allows(&self, value: &str, amount: i64) -> bool {
        match self {
            Limit::From(state) => **state == *value,
            Limit::Minimum(_) | Limit::Rows(_) => !value.parse().is_ok_and(|number| self.is_crossed(number, amount)),
        }
    }

    /// Returns whether adding `amount` to a balance, or to a count of rows or of transitions, goes beyond the limit.
    pub fn is_crossed(&self, number: i64, amount: i64) -> bool {
        let sum = number.saturating_add(amount);
        match *self {
            Limit::Minimum(minimum) => amount < 0 && sum < minimum,
            Limit::Rows(rows) => sum > rows,
            Limit::From(_) => sum > 1,
        }
    }
}
