//! The environment of a run: the simulator or real servers.

use std::fmt;

use locklab_i18n::{Text, tr};
use serde::{Deserialize, Serialize};

/// Separates the real servers from the simulated one in the serialized form.
const SIMULATED: &str = " + simulated ";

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
        /// The server that a model stood in for: `redis 7.0.15 + simulated MySQL, virtual clock`.
        simulated: Option<String>,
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
            Environment::Servers { servers, simulated, clock } => {
                let clock = match clock {
                    EnvironmentClock::Virtual => tr!("virtual clock"),
                    EnvironmentClock::Wall { scale: 1 } => tr!("wall clock"),
                    EnvironmentClock::Wall { scale } => {
                        tr!("wall clock at {scale}x speed", scale = *scale)
                    }
                };
                let servers = match simulated.as_deref() {
                    Some(simulated) => {
                        tr!("{servers} beside a simulated {simulated}", servers = servers.as_str(), simulated)
                    }
                    None => Text::same(servers.as_str()),
                };
                tr!("{servers}, {clock}", servers, clock)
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
            Environment::Servers { servers, simulated, clock } => {
                f.write_str(servers)?;
                if let Some(simulated) = simulated {
                    write!(f, "{SIMULATED}{simulated}")?;
                }
                match clock {
                    EnvironmentClock::Virtual => f.write_str(", virtual clock"),
                    EnvironmentClock::Wall { scale: 1 } => f.write_str(", wall clock"),
                    EnvironmentClock::Wall { scale } => write!(f, ", wall clock x{scale}"),
                }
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
            let (servers, simulated) = match servers.split_once(SIMULATED) {
                Some((real, simulated)) => (real, Some(simulated.to_owned())),
                None => (servers, None),
            };
            Some(Environment::Servers { servers: servers.to_owned(), simulated, clock: parse_clock(clock)? })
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
            "redis 7.0.15 + simulated MySQL, virtual clock",
            "redis 7.0.15, wall clock x10",
            "redis 7.0.15, wall clock x01",
            "a, b, wall clock",
            "",
            "nowhere, soon",
        ] {
            assert_eq!(Environment::from(text).to_string(), text);
        }
        let scaled = EnvironmentClock::Wall { scale: 10 };
        assert_eq!(
            Environment::from("x, wall clock x10"),
            Environment::Servers { servers: "x".into(), simulated: None, clock: scaled }
        );
        let live = Environment::from("redis 7.0.15, virtual clock");
        assert_eq!(live.description().in_language(locklab_i18n::Language::Chinese), "redis 7.0.15，虚拟时钟");
        assert_eq!(
            live,
            Environment::Servers { servers: "redis 7.0.15".into(), simulated: None, clock: EnvironmentClock::Virtual }
        );
        assert_eq!(Environment::from("").description(), Text::default());
    }
}
