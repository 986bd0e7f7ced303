//! The "Break this lock" game: the player injects faults, within a budget, to violate a property.
//!
//! Solutions are not stored. [`Level::search`] finds the minimal counterexample, which determines the best possible
//! score and the hints.

mod attempt;
mod hint;
mod levels;

pub use attempt::{Attempt, AttemptError};
pub use hint::Hint;
pub use levels::LEVELS;

use crate::check::Property;
use crate::explore::{Search, parse_budget};
use crate::i18n::Text;
use crate::locks::{self, LockSpec};
use crate::scenario::Scenario;
use crate::sim::FaultBudget;

/// A level of the game.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Level {
    /// The identifier used in URLs.
    pub name: &'static str,
    title: [&'static str; 2],
    description: [&'static str; 2],
    lock: &'static str,
    /// The body of the scenario's `[servers]` table.
    servers: &'static str,
    /// How long A works; B works for 2 s.
    work: &'static str,
    /// The fault budget, in `--faults` syntax.
    budget: &'static str,
    goal: Property,
}

impl Level {
    /// Looks up a level by name.
    pub fn find(name: &str) -> Option<&'static Level> {
        LEVELS.iter().find(|level| level.name == name)
    }

    /// Returns the display title.
    pub fn title(&self) -> Text {
        self.title.into()
    }

    /// Returns the instructions for the player.
    pub fn description(&self) -> Text {
        self.description.into()
    }

    /// Returns the property that the player must violate.
    pub fn goal(&self) -> Property {
        self.goal
    }

    /// Returns the lock that the player must break.
    pub fn lock(&self) -> &'static LockSpec {
        locks::find(self.lock).expect("every level uses a built-in lock")
    }

    /// Returns the maximum number of faults of each class.
    pub fn budget(&self) -> FaultBudget {
        parse_budget(self.budget).expect("every level has a valid budget")
    }

    /// Returns the TOML source of the level's scenario, without faults.
    pub fn text(&self) -> String {
        let Level { title: [en, zh], lock, servers, work, .. } = self;
        format!(
            r#"title    = {{ en = "{en}", zh = "{zh}" }}
question   = {{ en = "Can you break it?", zh = "你能打破它吗？" }}
takeaway   = {{ en = "Evaluate a lock by injecting faults at the worst possible time.", zh = "评估一把锁，要在最不利的时刻注入故障。" }}
time_limit = "60s"

[servers]
{servers}

[lock]
kind  = "{lock}"
ttl   = "10s"
retry = "2s"

[[client]]
name = "A"
work = "{work}"

[[client]]
name   = "B"
starts = "1s"
work   = "2s"

[expect.{lock}]
events = ["A.wrote", "B.wrote"]
"#
        )
    }

    /// Returns the level's scenario, without faults.
    pub fn scenario(&self) -> Scenario {
        Scenario::parse(self.name, &self.text()).expect("every level has a valid scenario")
    }

    /// Starts a search for the minimal counterexample within the budget.
    pub fn search(&self) -> Search {
        let search = Search::new(&self.scenario(), self.lock(), self.budget(), &[self.goal]);
        search.expect("every level's lock applies to its scenario")
    }
}
