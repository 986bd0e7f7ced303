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

use locklab_checker::Property;
use locklab_history::time::{Span, Time};
use locklab_i18n::{Message, Text, tr};
use locklab_locks::LockSpec;
use locklab_scenario::{ClientSettings, Expectation, FailoverMode, Replication, Scenario, Topology};
use locklab_search::Search;
use locklab_simulator::{FaultBudget, parse_budget};

/// A level of the game.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Level {
    /// The identifier used in URLs.
    pub name: &'static str,
    title: Message,
    description: Message,
    lock: &'static str,
    servers: Servers,
    /// How long A and B work. If the goal is that A releases B's lock, B must still be working when A's pause ends.
    work: [Span; 2],
    /// The fault budget, in `--faults` syntax.
    budget: &'static str,
    goal: Property,
}

/// The Redis servers of a level.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Servers {
    Single,
    /// This many independent nodes.
    Independent(u8),
    /// A master, and a replica with each of these lags.
    Replicated(&'static [Span]),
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
        locklab_locks::find(self.lock).expect("every level uses a built-in lock")
    }

    /// Returns the maximum number of faults of each class.
    pub fn budget(&self) -> FaultBudget {
        parse_budget(self.budget).expect("every level has a valid budget")
    }

    /// Returns the level's scenario, without faults.
    pub fn scenario(&self) -> Scenario {
        let mut scenario = Scenario::new(self.name, self.lock());
        scenario.title = self.title();
        scenario.question = tr!("Can you break it?");
        scenario.takeaway = tr!("Evaluate a lock by injecting faults at the worst possible time.");
        scenario.time_limit = Some(Time::START + Span::from_secs(60));
        scenario.servers.topology = Some(match self.servers {
            Servers::Single => Topology::Single,
            Servers::Independent(nodes) => Topology::Independent { nodes },
            Servers::Replicated(lags) => {
                Topology::Replicated { lags: lags.to_vec(), replication: Replication::new(FailoverMode::Manual) }
            }
        });
        scenario.lock.ttl = Span::from_secs(10);
        scenario.lock.retry = Span::from_secs(2);
        scenario.add_client(ClientSettings::new("A", self.work[0]));
        scenario.add_client(ClientSettings::new("B", self.work[1]).starting_at(Span::from_secs(1)));
        let (lock, events) = (scenario.lock.kind.clone(), vec!["A.wrote".into(), "B.wrote".into()]);
        scenario.expectations.push(Expectation { lock, events, ..Expectation::default() });
        scenario
    }

    /// Starts a search for the minimal counterexample within the budget.
    pub fn search(&self) -> Search {
        let search = Search::new(&self.scenario(), self.lock(), self.budget(), &[self.goal]);
        search.expect("every level's lock applies to its scenario")
    }
}
