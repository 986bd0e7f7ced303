//! The trials that real code does not get.
//!
//! A program is planned the same trials as a model. `planning::set_aside` alone takes some of them out again, and the
//! report's "Not covered" lists what it took. To keep a trial from real code, mark it with a [`ModelOnly`].

use locklab_i18n::{Text, tr};
use serde::{Deserialize, Serialize};

/// A kind of trial that runs only in the simulator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ModelOnly {
    /// A search, which has to copy the client's state.
    Search,
    /// A jump of the server's clock. A program's server runs on the wall clock.
    ServerClock,
    /// An idle time of weeks.
    LongIdle,
    /// A write that arrives late, which tests the resource and none of the lock's code.
    LateWrite,
    /// A short pause or delay whose effect a real run's jitter would hide.
    BriefFault,
    /// A variation that is not worth the seconds of a real run.
    MinorVariation,
}

impl ModelOnly {
    /// Returns a noun phrase for the trials of this kind.
    pub(super) fn description(self) -> Text {
        match self {
            ModelOnly::Search => tr!("model checking"),
            ModelOnly::ServerClock => tr!("server clock jumps"),
            ModelOnly::LongIdle => tr!("weeks of idle time"),
            ModelOnly::LateWrite => tr!("a crashed holder's late write"),
            ModelOnly::BriefFault => tr!("most brief pauses and delays"),
            ModelOnly::MinorVariation => tr!("minor variations"),
        }
    }
}
