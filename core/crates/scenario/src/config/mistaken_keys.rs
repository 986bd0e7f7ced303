//! The keys and events that people write by mistake, each with what to write in its place.
//!
//! They are the words of lock libraries, and what is known not to be modelled.

use locklab_i18n::{Message, msg};

/// A key that a scenario does not have.
pub(crate) struct MistakenKey {
    /// Its spellings, in lower case and without underscores.
    names: &'static [&'static str],
    /// The headers of the tables in which people write it.
    pub tables: &'static [&'static str],
    pub advice: Message,
}

/// What to write instead of a number of attempts.
pub(crate) const RETRY_COUNT: Message = msg!(
    "`retry` is the delay between attempts, as in `retry = \"100ms\"`; to limit the attempts, limit their time, as in \
     `wait = \"3s\"`"
);

const MISTAKEN_KEYS: &[MistakenKey] = &[
    MistakenKey {
        names: &["leasetime", "lockatmostfor", "expire", "expiry", "expiration", "expiretime", "leaseduration"],
        tables: &["[lock]", "[[client]]"],
        advice: msg!("Locklab calls it `ttl`; in [lock], write for example `ttl = \"30s\"`"),
    },
    MistakenKey {
        names: &["minhold", "lockatleastfor"],
        tables: &["[lock]", "[[client]]"],
        advice: msg!(
            "ShedLock's locks take `min_hold` in [lock]; with any other lock, leave out the `unlock` step, and `ttl` \
             is the minimum hold"
        ),
    },
    MistakenKey {
        names: &["waittime", "waittimeout", "blockingtimeout", "acquiretimeout"],
        tables: &["[lock]", "[[client]]"],
        advice: msg!("Locklab calls it `wait`; write for example `wait = \"3s\"`"),
    },
    MistakenKey {
        names: &["retries", "retrycount", "retrytimes", "maxretries", "tries", "maxattempts"],
        tables: &["[lock]"],
        advice: RETRY_COUNT,
    },
    MistakenKey {
        names: &["isolation", "isolationlevel"],
        tables: &["", "[resource]", "[[resource]]", "[[client]]", "[servers]"],
        advice: msg!("in [servers], write for example `isolation = \"read-committed\"`"),
    },
];

impl MistakenKey {
    /// Finds a key such as `leaseTime`, which may also be written `lease_time`.
    pub fn find(name: &str) -> Option<&'static MistakenKey> {
        let name = name.to_lowercase().replace(['_', '-'], "");
        MISTAKEN_KEYS.iter().find(|key| key.names.contains(&&*name))
    }
}

/// Each event with the words that people guess for it, mostly from the name of a step. The most similar name would be
/// wrong: `locked` is close to `worked`.
const GUESSED_EVENTS: [(&str, &[&str]); 8] = [
    ("acquired", &["lock", "locked", "acquire", "granted"]),
    ("released", &["unlock", "unlocked", "release"]),
    ("renewed", &["extend", "extended", "renew"]),
    ("ownership-checked", &["check", "checked"]),
    ("wrote", &["write", "written", "writes", "inserted", "claimed", "updated"]),
    ("called", &["call"]),
    ("committed", &["commit"]),
    ("finished", &["done", "end", "ended"]),
];

/// Returns the event that an unknown name stands for.
pub(crate) fn meant_event(name: &str) -> Option<&'static str> {
    let name = name.to_ascii_lowercase();
    GUESSED_EVENTS.iter().find(|(_, guesses)| guesses.contains(&&*name)).map(|(event, _)| *event)
}
