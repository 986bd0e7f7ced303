//! Where a run took place.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::i18n::Text;
use crate::tr;

/// Where a run took place. Its text is that of a history's `played_on`, and reads back as the same place.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum Place {
    /// In the simulator: `sim`.
    #[default]
    Simulator,
    /// On real servers: `redis 7.0.15, virtual clock`.
    Servers {
        /// What they are, with their version.
        servers: String,
        /// Whose time it was.
        clock: PlaceClock,
    },
    /// What another program says.
    Elsewhere(String),
}

/// Whose time it was on real servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PlaceClock {
    /// The simulator's: servers' clocks stand still until it moves them. Exact.
    Virtual,
    /// The wall's, so many times as fast as the scenario says: every length of time in it was divided by that.
    Wall {
        /// 1: as the scenario says.
        scale: u32,
    },
}

impl Place {
    /// The place, for a reader.
    pub fn words(&self) -> Text {
        match self {
            Place::Simulator => tr!("the simulator", "模拟器"),
            Place::Servers { servers, clock } => {
                let clock = match clock {
                    PlaceClock::Virtual => tr!("virtual clock", "虚拟时钟"),
                    PlaceClock::Wall { scale: 1 } => tr!("wall clock", "真实时钟"),
                    PlaceClock::Wall { scale } => tr!(
                        "wall clock, {scale} times as fast as the scenario says",
                        "真实时钟，速度是场景的 {scale} 倍",
                        scale = *scale
                    ),
                };
                tr!("{servers}, {clock}", "{servers}，{clock}", servers = servers.as_str(), clock)
            }
            Place::Elsewhere(words) => Text::same(words.as_str()),
        }
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Place::Simulator => f.write_str("sim"),
            Place::Servers { servers, clock: PlaceClock::Virtual } => write!(f, "{servers}, virtual clock"),
            Place::Servers { servers, clock: PlaceClock::Wall { scale: 1 } } => write!(f, "{servers}, wall clock"),
            Place::Servers { servers, clock: PlaceClock::Wall { scale } } => {
                write!(f, "{servers}, wall clock x{scale}")
            }
            Place::Elsewhere(words) => f.write_str(words),
        }
    }
}

impl From<Place> for String {
    fn from(environment: Place) -> String {
        environment.to_string()
    }
}

impl From<String> for Place {
    fn from(text: String) -> Place {
        text.as_str().into()
    }
}

impl From<&str> for Place {
    fn from(text: &str) -> Place {
        let on_servers = || {
            let (servers, clock) = text.rsplit_once(", ")?;
            Some(Place::Servers { servers: servers.to_owned(), clock: clock_of(clock)? })
        };
        match text {
            "sim" => Place::Simulator,
            _ => on_servers().unwrap_or_else(|| Place::Elsewhere(text.to_owned())),
        }
    }
}

/// A clock as a history writes it.
fn clock_of(text: &str) -> Option<PlaceClock> {
    match text {
        "virtual clock" => Some(PlaceClock::Virtual),
        "wall clock" => Some(PlaceClock::Wall { scale: 1 }),
        _ => {
            let times = text.strip_prefix("wall clock x")?;
            let scale = times.parse().ok().filter(|scale: &u32| *scale > 1 && scale.to_string() == times)?;
            Some(PlaceClock::Wall { scale })
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_place_reads_back_as_it_was_written() {
        for text in [
            "sim",
            "redis 7.0.15, virtual clock",
            "etcd 3.4.23, wall clock",
            "redis 7.0.15, wall clock x10",
            "redis 7.0.15, wall clock x01",
            "a, b, wall clock",
            "",
            "nowhere, soon",
        ] {
            assert_eq!(Place::from(text).to_string(), text);
        }
        let hastened = PlaceClock::Wall { scale: 10 };
        assert_eq!(Place::from("x, wall clock x10"), Place::Servers { servers: "x".into(), clock: hastened });
        let live = Place::from("redis 7.0.15, virtual clock");
        assert_eq!(live.words().zh, "redis 7.0.15，虚拟时钟");
        assert_eq!(live, Place::Servers { servers: "redis 7.0.15".into(), clock: PlaceClock::Virtual });
        assert_eq!(Place::from("").words(), Text::default());
    }
}
