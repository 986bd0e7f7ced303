//! A level: a shop with two clients, and a property to violate.

use locklab_checker::Property;
use locklab_i18n::Message;
use locklab_scenario::{Scenario, set};

use super::{LEVELS, Move, Repair, Verb};

/// The story's shop. The learner's moves replace its start times and the lengths of its work.
const SHOP: &str = r#"title = "Shop"

[lock]
kind  = "token-lua"
ttl   = "10s"
retry = "1s"

[resource]
kind    = "stock"
initial = 1

[[client]]
name  = "A"
steps = ["lock", "1s", "read", "3s", "write", "1s", "unlock"]

[[client]]
name   = "B"
starts = "2s"
steps  = ["lock", "1s", "read", "3s", "write", "1s", "unlock"]
"#;

/// A level of the game. Its texts are Markdown.
#[derive(Debug, PartialEq, Eq)]
pub struct Level {
    /// The identifier used in URLs.
    pub name: &'static str,
    /// The title.
    pub title: Message,
    /// How the lock works.
    pub description: Message,
    /// The goal in plain words.
    pub task: Message,
    /// The property to violate.
    pub goal: Property,
    /// A question, and then something to try. Neither says whether the level can be won.
    pub hints: [Message; 2],
    /// What the level teaches, to read once it is solved.
    pub conclusion: Message,
    /// The changes to try after a win.
    pub repairs: &'static [Repair],
    pub(super) difference: Option<Message>,
    /// What each step of a client executes, as the story's listings write it. The tests compare it with the run.
    pub(super) code: &'static [&'static str],
    /// The changes to the shop, as for `--set`.
    pub(super) settings: &'static [&'static str],
    pub(super) client_moves: &'static [Verb],
    pub(super) server_moves: &'static [Verb],
    /// Winning moves, as [`Move::parse_all`] reads them.
    pub(super) solution: Option<&'static str>,
}

impl Level {
    /// Looks up a level by name.
    pub fn find(name: &str) -> Option<&'static Level> {
        LEVELS.iter().find(|level| level.name == name)
    }

    /// Returns moves that win, or `None` if there are none. The tests check that with a search.
    pub fn solution(&self) -> Option<Vec<Move>> {
        self.solution.and_then(Move::parse_all)
    }

    /// Says what is different here, if the attack that the story has just shown cannot be repeated move for move.
    pub fn difference_from_story(&self) -> Option<Message> {
        self.difference
    }

    /// Returns the scenario before any move.
    pub fn scenario(&self) -> Scenario {
        Scenario { title: self.title.into(), ..with_settings(&format!("level-{}", self.name), SHOP, self.settings) }
    }
}

pub(super) fn with_settings(name: &str, text: &str, settings: &[&str]) -> Scenario {
    let text = settings.iter().fold(text.to_owned(), |text, setting| set(&text, setting).expect("a known key"));
    Scenario::parse(name, &text).expect("levels and their repairs are valid scenarios")
}
