//! Server versions and the features that differ between them.

use std::fmt;

/// The product and the major and minor version of a server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Version {
    /// Behaves like Redis 7.0 and also accepts the commands and options of every newer server.
    #[default]
    Unspecified,
    /// Redis 7.0 or later.
    Redis(u8, u8),
    /// Valkey 7.2 or later.
    Valkey(u8, u8),
}

/// A behavior that Redis 7.0 lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Feature {
    SetIfEqual,
    SetIfNotEqual,
    Delex,
    Delifeq,
    /// `ZRANK ... WITHSCORE`.
    RankWithScore,
    /// Scripts may call WAIT and BLPOP, which then return at once.
    BlockingInScripts,
    /// Scripts can use `server` as another name for `redis`.
    ServerGlobal,
    /// Floats are formatted with as few digits as possible.
    ShortestFloats,
    /// MULTI or WATCH inside a transaction makes EXEC fail.
    NestingAbortsTransaction,
}

impl Version {
    /// Parses text such as `redis 8.4`, `valkey-9.1.0` or `7.2`. The product defaults to Redis and the minor version
    /// to 0. Returns `None` for other text and for versions older than the model.
    pub fn parse(text: &str) -> Option<Version> {
        let (product, number) = text.split_once([' ', '-']).unwrap_or(("redis", text));
        let parts: Vec<u8> = number.split('.').map(|part| part.parse().ok()).collect::<Option<_>>()?;
        let (major, minor) = match parts[..] {
            [major] => (major, 0),
            [major, minor] | [major, minor, _] => (major, minor),
            _ => return None,
        };
        let version = match product.to_ascii_lowercase().as_str() {
            "redis" => Version::Redis(major, minor),
            "valkey" => Version::Valkey(major, minor),
            _ => return None,
        };
        version.is_modelled().then_some(version)
    }

    /// Returns whether this is Redis 7.0, Valkey 7.2 or later.
    pub fn is_modelled(self) -> bool {
        match self {
            Version::Unspecified => true,
            Version::Redis(major, _) => major >= 7,
            Version::Valkey(major, minor) => (major, minor) >= (7, 2),
        }
    }

    /// Returns whether the server has a feature. The table gives the version of Redis and of Valkey that introduced it,
    /// according to their command references and release notes.
    pub(super) fn has(self, feature: Feature) -> bool {
        let (redis, valkey) = match feature {
            Feature::SetIfEqual => (Some((8, 4)), Some((8, 1))),
            Feature::SetIfNotEqual | Feature::Delex => (Some((8, 4)), Some((9, 2))),
            Feature::Delifeq => (None, Some((9, 0))),
            Feature::RankWithScore | Feature::BlockingInScripts | Feature::ShortestFloats => {
                (Some((7, 2)), Some((7, 2)))
            }
            Feature::ServerGlobal => (None, Some((7, 2))),
            Feature::NestingAbortsTransaction => (None, Some((8, 0))),
        };
        match self {
            // An unspecified version has every addition, but not the changes to how Redis 7.0 behaves.
            Version::Unspecified => !matches!(feature, Feature::ShortestFloats | Feature::NestingAbortsTransaction),
            Version::Redis(major, minor) => redis.is_some_and(|first| (major, minor) >= first),
            Version::Valkey(major, minor) => valkey.is_some_and(|first| (major, minor) >= first),
        }
    }

    /// Returns the Redis version that the server reports. Valkey always reports the version that it was forked from.
    pub(super) fn reported(self) -> [u8; 3] {
        match self {
            Version::Unspecified | Version::Redis(7, 0) => [7, 0, 15],
            Version::Redis(major, minor) => [major, minor, 0],
            Version::Valkey(..) => [7, 2, 4],
        }
    }

    /// Returns [`Version::reported`] as text, such as `7.0.15`.
    pub(super) fn reported_text(self) -> String {
        self.reported().map(|part| part.to_string()).join(".")
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Version::Unspecified => f.write_str("Redis"),
            Version::Redis(major, minor) => write!(f, "Redis {major}.{minor}"),
            Version::Valkey(major, minor) => write!(f, "Valkey {major}.{minor}"),
        }
    }
}
