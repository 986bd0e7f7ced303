//! The expected results of a scenario.

use std::sync::Arc;

use locklab_checker::{Amount, Property};
use locklab_i18n::Text;

use super::Scenario;

/// The expected result of running a scenario with one lock.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Expectation {
    /// The lock's canonical name.
    pub lock: Arc<str>,
    /// Whether the table is `[expect]` rather than `[expect.LOCK]`. It then also applies to a lock that replaces the
    /// scenario's own.
    pub is_plain: bool,
    /// The properties that must be violated. All other applicable properties must hold.
    pub violated: Vec<Property>,
    /// The properties whose verdict may be unknown.
    pub unknown: Vec<Property>,
    /// Events that must occur, such as `B.write-rejected`. Required if no violation is expected, because a lock that is
    /// never acquired would otherwise pass.
    pub events: Vec<Arc<str>>,
    /// Expected metric values by canonical name. Other metrics are not checked.
    pub metrics: Vec<(&'static str, Amount)>,
    /// The faults, numbered from 1, that have no effect with this lock. All others must take effect.
    pub ineffective_faults: Vec<u32>,
    /// The reason that this lock cannot be run against real servers, if any.
    pub skip_live: Option<Text>,
}

impl Scenario {
    /// Returns the declared reason that the scenario cannot run live, either at all or with `lock`.
    pub fn skip_live(&self, lock: &str) -> Option<&Text> {
        let for_lock = self.expectations.iter().find(|expectation| *expectation.lock == *lock);
        self.skip_live.as_ref().or(for_lock.and_then(|expectation| expectation.skip_live.as_ref()))
    }
}
