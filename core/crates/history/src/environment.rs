//! The environment of a run: the simulator or real servers.

use std::fmt;

use locklab_i18n::{Text, tr};
use serde::{Deserialize, Serialize};

/// The environment of a run. Serialized as its `Display` string.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum Environment {
    /// The simulator: `sim`.
    #[default]
    Simulator,
    /// Real servers: `redis 7.0.15, virtual clock`.
    Servers {
        /// The server software and version.
        servers: String,
        /// The clock that the servers used.
        clock: EnvironmentClock,
    },
    /// An excerpt of a server's `MONITOR` log, which shows neither faults nor the results of calls: `log`.
    Log,
    /// A free-form description from another tool.
    Other(String),
}

/// The clock of a live run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum EnvironmentClock {
    /// The servers' clocks advance only when the driver advances them, so timing is exact.
    Virtual,
    /// Real time.
    Wall {
        /// The speed-up: every duration in the scenario was divided by this factor.
        scale: u32,
    },
}

impl Environment {
    /// Returns a localized description.
    pub fn description(&self) -> Text {
        match self {
            Environment::Simulator => tr!("the simulator"),
            Environment::Servers { servers, clock } => {
                let clock = match clock {
                    EnvironmentClock::Virtual => tr!("virtual clock"),
                    EnvironmentClock::Wall { scale: 1 } => tr!("wall clock"),
                    EnvironmentClock::Wall { scale } => {
                        tr!("wall clock at {scale}x speed", scale = *scale)
                    }
                };
                tr!("{servers}, {clock}", servers = servers.as_str(), clock)
            }
            Environment::Log => tr!("a MONITOR log"),
            Environment::Other(description) => Text::same(description.as_str()),
        }
    }
}

impl fmt::Display for Environment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Environment::Simulator => f.write_str("sim"),
            Environment::Servers { servers, clock: EnvironmentClock::Virtual } => write!(f, "{servers}, virtual clock"),
            Environment::Servers { servers, clock: EnvironmentClock::Wall { scale: 1 } } => {
                write!(f, "{servers}, wall clock")
            }
            Environment::Servers { servers, clock: EnvironmentClock::Wall { scale } } => {
                write!(f, "{servers}, wall clock x{scale}")
            }
            Environment::Log => f.write_str("log"),
            Environment::Other(description) => f.write_str(description),
        }
    }
}

impl From<Environment> for String {
    fn from(environment: Environment) -> String {
        environment.to_string()
    }
}

impl From<String> for Environment {
    fn from(text: String) -> Environment {
        text.as_str().into()
    }
}

impl From<&str> for Environment {
    fn from(text: &str) -> Environment {
        let parse_servers = || {
            let (servers, clock) = text.rsplit_once(", ")?;
            Some(Environment::Servers { servers: servers.to_owned(), clock: parse_clock(clock)? })
        };
        match text {
            "sim" => Environment::Simulator,
            "log" => Environment::Log,
            _ => parse_servers().unwrap_or_else(|| Environment::Other(text.to_owned())),
        }
    }
}

fn parse_clock(text: &str) -> Option<EnvironmentClock> {
    match text {
        "virtual clock" => Some(EnvironmentClock::Virtual),
        "wall clock" => Some(EnvironmentClock::Wall { scale: 1 }),
        _ => {
            let digits = text.strip_prefix("wall clock x")?;
            let scale = digits.parse().ok().filter(|scale: &u32| *scale > 1 && scale.to_string() == digits)?;
            Some(EnvironmentClock::Wall { scale })
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn display_round_trips() {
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
            assert_eq!(Environment::from(text).to_string(), text);
        }
        let scaled = EnvironmentClock::Wall { scale: 10 };
        assert_eq!(Environment::from("x, wall clock x10"), Environment::Servers { servers: "x".into(), clock: scaled });
        let live = Environment::from("redis 7.0.15, virtual clock");
        assert_eq!(live.description().in_language(locklab_i18n::Language::Chinese), "redis 7.0.15，虚拟时钟");
        assert_eq!(live, Environment::Servers { servers: "redis 7.0.15".into(), clock: EnvironmentClock::Virtual });
        assert_eq!(Environment::from("").description(), Text::default());
    }
}
