//! The environment of a run: the simulator or real servers.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::i18n::Text;
use crate::tr;

/// The environment of a run. Serialized as its `Display` string.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum Place {
    /// The simulator: `sim`.
    #[default]
    Simulator,
    /// Real servers: `redis 7.0.15, virtual clock`.
    Servers {
        /// The server software and version.
        servers: String,
        /// The clock that the servers used.
        clock: PlaceClock,
    },
    /// A free-form description from another tool.
    Elsewhere(String),
}

/// The clock of a live run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PlaceClock {
    /// The servers' clocks advance only when the driver advances them, so timing is exact.
    Virtual,
    /// Real time.
    Wall {
        /// The speed-up: every duration in the scenario was divided by this factor.
        scale: u32,
    },
}

impl Place {
    /// Returns a localized description.
    pub fn words(&self) -> Text {
        match self {
            Place::Simulator => tr!("the simulator", "模拟器"),
            Place::Servers { servers, clock } => {
                let clock = match clock {
                    PlaceClock::Virtual => tr!("virtual clock", "虚拟时钟"),
                    PlaceClock::Wall { scale: 1 } => tr!("wall clock", "真实时钟"),
                    PlaceClock::Wall { scale } => {
                        tr!("wall clock at {scale}x speed", "真实时钟，{scale} 倍速", scale = *scale)
                    }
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
        assert_eq!(live.words().in_language(crate::i18n::Language::Chinese), "redis 7.0.15，虚拟时钟");
        assert_eq!(live, Place::Servers { servers: "redis 7.0.15".into(), clock: PlaceClock::Virtual });
        assert_eq!(Place::from("").words(), Text::default());
    }
}
//@ Place Environment, PlaceClock EnvironmentClock, Elsewhere Other, words description, clock_of parse_clock, on_servers parse_servers, times digits, hastened scaled, a_place_reads_back_as_it_was_written display_round_trips
