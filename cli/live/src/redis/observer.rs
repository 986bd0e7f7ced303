//! Detects key changes on a real Redis server by comparing snapshots.
//!
//! A Lua script takes each snapshot atomically. Its only side effect is to trigger lazy expiry. Expiry times come from
//! the server's clock, so network latency does not affect them.
//!
//! On the wall clock, a key can expire between a command and the next snapshot. The observer distinguishes this from a
//! deletion by the `expired_keys` counter in `INFO stats`.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use locklab_core::history::KeyChange;
use locklab_core::sim::{Change, Instant};
use locklab_core::time::Time;
use locklab_core::wire::{ClientId, Command, Record, RecordValue, Records, Reply};

use crate::deadline::PATIENCE;
use crate::proxy::connection::Connection;

/// Returns `{now_ms, expired_keys or -1, {{key, type, expiry_ms, value}, ...}}` for the keys in `ARGV`, or for all keys
/// if it is empty. Touches `KEYS` first to trigger lazy expiry. Falls back to `PTTL` before Redis 7.
const SCRIPT: &str = "\
for _, key in ipairs(KEYS) do redis.call('EXISTS', key) end
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local function last(key)
  local last = redis.pcall('PEXPIRETIME', key)
  if type(last) == 'number' then return last end
  local left = redis.call('PTTL', key)
  return left < 0 and left or now + left
end
local found = {}
for _, key in ipairs(#ARGV > 0 and ARGV or redis.call('KEYS', '*')) do
  local kind = redis.call('TYPE', key).ok
  local value = ''
  if kind == 'string' then value = redis.call('GET', key)
  elseif kind == 'hash' then value = redis.call('HGETALL', key)
  elseif kind == 'list' then value = redis.call('LRANGE', key, 0, -1)
  elseif kind == 'set' then value = redis.call('SMEMBERS', key)
  elseif kind == 'zset' then value = redis.call('ZRANGE', key, 0, -1)
  end
  if kind ~= 'none' then found[#found + 1] = {key, kind, last(key), value} end
end
local stats = redis.pcall('INFO', 'stats')
local ended = type(stats) == 'string' and stats:match('expired_keys:(%d+)') or -1
return {now, tonumber(ended), found}";

/// The error of an expiry time derived from `PTTL` while the clock is running.
const JITTER: Duration = Duration::from_millis(5);

/// The keys to observe.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Scope {
    /// Every key, on a local server.
    #[default]
    All,
    /// Only the run's known keys, on an external server.
    Under { prefix: String, keys: BTreeSet<String> },
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Seen {
    value: RecordValue,
    /// The last millisecond in which the key exists, as Unix time on the server's clock.
    expires_at: Option<i64>,
}

impl Seen {
    /// Keeps the previous expiry if the new reading is within [`JITTER`] of it.
    fn steady(&mut self, before: &Seen) {
        if let (Some(now), Some(then)) = (self.expires_at, before.expires_at)
            && u128::from(now.abs_diff(then)) <= JITTER.as_millis()
        {
            self.expires_at = before.expires_at;
        }
    }
}

struct View {
    keys: BTreeMap<String, Seen>,
    /// The `expired_keys` counter, if the server reports it.
    ended: Option<u64>,
    /// The server's Unix time in milliseconds.
    now: i64,
}

/// Identifies the creation of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Origin {
    /// `None` for an operator or setup command.
    pub by: Option<ClientId>,
    /// A per-server sequence number.
    pub created: u64,
}

/// Tracks the keys of one server.
#[derive(Debug, Default)]
pub struct Observer {
    pub scope: Scope,
    clock_runs: bool,
    /// The server's Unix time at time zero of the run, in microseconds.
    pub epoch: i64,
    seen: BTreeMap<String, Seen>,
    /// The `expired_keys` counter of the last snapshot.
    ended: Option<u64>,
    origins: BTreeMap<String, Origin>,
    created: u64,
}

impl Observer {
    pub fn new(scope: Scope, clock_runs: bool) -> Observer {
        Observer { scope, clock_runs, ..Observer::default() }
    }

    /// Takes a snapshot and returns the changes since the last one, with removals first.
    ///
    /// New keys are attributed to `client`. Missing keys are reported as `removal` unless they expired.
    pub fn look(
        &mut self,
        connection: &mut Connection,
        at: Instant<'_>,
        by: Option<ClientId>,
        lost: KeyChange,
    ) -> io::Result<Vec<Change>> {
        let view = self.see(connection)?;
        let ended = if self.clock_runs { self.expired_keys(&view) } else { BTreeSet::new() };
        self.ended = view.ended;
        let before = std::mem::replace(&mut self.seen, view.keys);
        let mut changes = Vec::new();
        for key in before.keys().filter(|key| !self.seen.contains_key(*key)) {
            self.origins.remove(key);
            let change = if ended.contains(key) { KeyChange::Expired } else { lost };
            changes.push(Change { key: Arc::from(key.as_str()), change, record: None });
        }
        for (key, seen) in &self.seen {
            let change = match before.get(key) {
                Some(old) if old == seen => continue,
                Some(_) if ended.contains(key) => {
                    // The key expired slightly earlier than the simulator expected and has been recreated.
                    self.origins.remove(key);
                    changes.push(Change { key: Arc::from(key.as_str()), change: KeyChange::Expired, record: None });
                    KeyChange::Created
                }
                Some(_) => KeyChange::Changed,
                None => KeyChange::Created,
            };
            if !self.origins.contains_key(key) {
                self.created += 1;
                self.origins.insert(key.clone(), Origin { by, created: self.created });
            }
            let record = self.record(key, seen, at);
            changes.push(Change { key: Arc::from(key.as_str()), change, record: Some(record) });
        }
        Ok(changes)
    }

    /// Returns whether the last snapshot has a key that should have expired by `at`.
    pub fn has_overdue(&self, at: Instant<'_>) -> bool {
        let now = (self.epoch + at.local().wall).div_euclid(1_000);
        self.seen.values().any(|seen| seen.expires_at.is_some_and(|expiry| expiry < now))
    }

    /// Returns the records of the last snapshot.
    pub fn records(&self, at: Instant<'_>) -> Records {
        let records = self.seen.iter();
        records.map(|(key, seen)| (key.clone(), self.record(key, seen, at))).collect()
    }

    /// Records the creator of a replicated key. Call this before observing the replica.
    pub fn expect(&mut self, key: &str, by: Option<ClientId>) {
        self.created += 1;
        self.origins.insert(key.into(), Origin { by, created: self.created });
    }

    /// Records a replicated deletion.
    pub fn forget(&mut self, key: &str) {
        self.origins.remove(key);
    }

    /// Copies the key origins from the master after a full sync.
    pub fn adopt(&mut self, master: &Observer) {
        self.origins = master.origins.clone();
        self.created = self.created.max(master.created);
    }

    fn see(&self, connection: &mut Connection) -> io::Result<View> {
        let mut keys: Vec<&str> = Vec::new();
        if let Scope::Under { keys: known, .. } = &self.scope {
            // With no arguments, the script would read every key.
            if known.is_empty() {
                return Ok(View { keys: BTreeMap::new(), ended: None, now: 0 });
            }
            keys.extend(known.iter().map(String::as_str));
        }
        // On the virtual clock, keys cannot expire between snapshots, and touching them would change the replication
        // stream.
        let earlier: Vec<&str> =
            if self.clock_runs { self.seen.keys().map(String::as_str).collect() } else { Vec::new() };
        let count = earlier.len().to_string();
        let words = ["EVAL", SCRIPT, &count].into_iter().chain(earlier).chain(keys);
        let reply = connection.call(&Command::new(words), PATIENCE)?;
        let unexpected = || io::Error::other(format!("unexpected reply to the snapshot script: {reply}"));
        let Reply::Array(parts) = &reply else { return Err(unexpected()) };
        let [Reply::Integer(now), Reply::Integer(ended), Reply::Array(items)] = parts.as_slice() else {
            return Err(unexpected());
        };
        let keys = items.iter().map(|item| parse_key(item).ok_or_else(unexpected));
        let mut keys: BTreeMap<String, Seen> = keys.collect::<io::Result<_>>()?;
        if self.clock_runs {
            for (key, seen) in &mut keys {
                self.seen.get(key).into_iter().for_each(|before| seen.steady(before));
            }
        }
        Ok(View { keys, ended: u64::try_from(*ended).ok(), now: *now })
    }

    /// Returns the keys that expired since the last snapshot.
    ///
    /// The candidates are overdue keys that are missing or replaced. If `expired_keys` grew by n, the n candidates with
    /// the earliest expiry are chosen.
    fn expired_keys(&self, view: &View) -> BTreeSet<String> {
        // An external server's counter includes unrelated keys, so an unchanged value is treated as a renewal.
        let is_other = |old: &Seen, new: &Seen| match self.scope {
            Scope::All => old != new,
            Scope::Under { .. } => old.value != new.value,
        };
        let has_gone = |key: &str, old: &Seen| view.keys.get(key).is_none_or(|new| is_other(old, new));
        let candidates = self.seen.iter().filter_map(|(key, old)| Some((old.expires_at?, key, old)));
        let mut gone: Vec<(i64, &String)> = candidates
            .filter(|(expiry, key, old)| *expiry <= view.now && has_gone(key, old))
            .map(|(expiry, key, _)| (expiry, key))
            .collect();
        gone.sort();
        let count = match (self.ended, view.ended) {
            // A restart resets the counter.
            (Some(before), Some(now)) => now.checked_sub(before).unwrap_or(now),
            _ => u64::MAX,
        };
        gone.into_iter().take(usize::try_from(count).unwrap_or(usize::MAX)).map(|(_, key)| key.clone()).collect()
    }

    /// Converts a key to a record, translating its expiry to simulation time.
    fn record(&self, key: &str, seen: &Seen, at: Instant<'_>) -> Record {
        /// Later expiry times are treated as never.
        const BEYOND: i64 = i64::MAX / 2;
        let gone_at =
            seen.expires_at.map(|expiry| match expiry.checked_add(1).and_then(|millis| millis.checked_mul(1_000)) {
                Some(calendar) if calendar < BEYOND => at.clock.when_wall(at.now, calendar - self.epoch),
                _ => Time::NEVER,
            });
        let Origin { by, created } = self.origins[key];
        Record { value: seen.value.clone(), gone_at, created_by: by, created }
    }
}

fn parse_key(item: &Reply) -> Option<(String, Seen)> {
    let Reply::Array(fields) = item else { return None };
    let [Reply::Bulk(key), Reply::Bulk(kind), Reply::Integer(last), value] = fields.as_slice() else { return None };
    let value = match (kind.as_slice(), value) {
        (b"hash", Reply::Array(items)) => {
            RecordValue::Fields(items.chunks_exact(2).map(|pair| (text(&pair[0]), text(&pair[1]))).collect())
        }
        (b"set", Reply::Array(items)) => {
            let mut members: Vec<String> = items.iter().map(text).collect();
            members.sort();
            RecordValue::List(members)
        }
        (_, Reply::Array(items)) => RecordValue::List(items.iter().map(text).collect()),
        (_, value) => RecordValue::Text(text(value)),
    };
    let expires_at = (*last >= 0).then_some(*last);
    Some((String::from_utf8_lossy(key).into_owned(), Seen { value, expires_at }))
}

fn text(reply: &Reply) -> String {
    match reply {
        Reply::Bulk(bytes) => String::from_utf8_lossy(bytes).into_owned(),
        other => other.text().unwrap_or_default(),
    }
}

#[cfg(test)]
mod tests {
    use std::thread;
    use std::time::Instant as RealInstant;

    use locklab_core::time::LocalClock;
    use locklab_core::wire::NodeId;

    use super::*;
    use crate::clock::source::calendar;
    use crate::redis::server::{Persistence, RedisProgram, RedisServer};

    const B: Option<ClientId> = Some(ClientId(1));

    /// An observed server on the wall clock.
    struct Watched {
        connection: Connection,
        observer: Observer,
        begun: RealInstant,
        _server: RedisServer,
        _dir: tempfile::TempDir,
    }

    impl Watched {
        fn start() -> Watched {
            let dir = tempfile::tempdir().unwrap();
            let program = RedisProgram::find().expect("redis-server is installed: apt-get install redis-server");
            let server =
                RedisServer::start(&program, dir.path().join("node"), Persistence::Nothing, Vec::new(), None).unwrap();
            let connection = server.connect().unwrap();
            let observer = Observer { epoch: calendar(), ..Observer::new(Scope::All, true) };
            Watched { connection, observer, begun: RealInstant::now(), _server: server, _dir: dir }
        }

        fn call(&mut self, words: &[&str]) -> Reply {
            self.connection.call(&Command::new(words), PATIENCE).unwrap()
        }

        fn look(&mut self) -> Vec<(String, KeyChange)> {
            let now = Time(u64::try_from(self.begun.elapsed().as_micros()).unwrap());
            let clock = LocalClock::default();
            let at = Instant { node: NodeId(0), now, clock: &clock };
            let changes = self.observer.look(&mut self.connection, at, B, KeyChange::Deleted).unwrap();
            changes.iter().map(|change| (change.key.to_string(), change.change)).collect()
        }
    }

    fn told(key: &str, change: KeyChange) -> (String, KeyChange) {
        (key.to_owned(), change)
    }

    #[test]
    fn expiry_jitter_is_ignored() {
        let seen =
            |value: &str, expires_at| Seen { value: RecordValue::Text(value.into()), expires_at: Some(expires_at) };
        let mut left_by_one_reader = seen("1", 31_002);
        left_by_one_reader.steady(&seen("2", 31_000));
        assert_eq!(left_by_one_reader, seen("1", 31_000));
        let mut renewed = seen("2", 41_000);
        renewed.steady(&seen("2", 31_000));
        assert_eq!(renewed, seen("2", 41_000));
    }

    #[test]
    #[ignore = "needs Redis; run by cargo xtask test --all"]
    fn expiry_time_is_independent_of_latency() {
        let mut watched = Watched::start();
        watched.call(&["SET", "lock", "A-1", "PX", "5000"]);
        watched.look();
        // Skew the driver's time reading, as a slow round trip would.
        watched.begun += Duration::from_millis(300);
        assert_eq!(watched.look(), []);
        watched.call(&["PEXPIRE", "lock", "5100"]);
        assert_eq!(watched.look(), [told("lock", KeyChange::Changed)]);
    }

    #[test]
    #[ignore = "needs Redis; run by cargo xtask test --all"]
    fn expiry_after_a_command_is_not_a_deletion() {
        let mut watched = Watched::start();
        watched.call(&["SET", "lock", "A-1", "PX", "200"]);
        assert_eq!(watched.look(), [told("lock", KeyChange::Created)]);
        assert_eq!(watched.call(&["SET", "lock", "B-1", "NX", "PX", "200"]), Reply::Nil, "A still holds it");
        thread::sleep(Duration::from_millis(210));
        assert_eq!(watched.look(), [told("lock", KeyChange::Expired)]);
    }

    #[test]
    #[ignore = "needs Redis; run by cargo xtask test --all"]
    fn deletion_just_before_expiry_is_a_deletion() {
        let mut watched = Watched::start();
        watched.call(&["SET", "lock", "A-1", "PX", "200"]);
        watched.look();
        thread::sleep(Duration::from_millis(185));
        let deleted = watched.call(&["DEL", "lock"]) == Reply::Integer(1);
        // On a slow machine, the key may have expired before the `DEL`.
        let change = if deleted { KeyChange::Deleted } else { KeyChange::Expired };
        assert_eq!(watched.look(), [told("lock", change)]);
    }

    #[test]
    #[ignore = "needs Redis; run by cargo xtask test --all"]
    fn deletion_and_expiry_in_one_snapshot_are_distinguished() {
        let mut watched = Watched::start();
        watched.call(&["SET", "ends", "A-1", "PX", "200"]);
        watched.call(&["SET", "lock", "A-1", "PX", "215"]);
        watched.look();
        assert_eq!(watched.call(&["DEL", "lock"]), Reply::Integer(1));
        thread::sleep(Duration::from_millis(210));
        assert_eq!(watched.look(), [told("ends", KeyChange::Expired), told("lock", KeyChange::Deleted)]);
    }

    #[test]
    #[ignore = "needs Redis; run by cargo xtask test --all"]
    fn expired_key_set_to_the_same_value_is_new() {
        let mut watched = Watched::start();
        watched.call(&["SET", "lock", "locked", "PX", "200"]);
        watched.look();
        thread::sleep(Duration::from_millis(210));
        assert_eq!(watched.call(&["SET", "lock", "locked", "NX", "PX", "10000"]), Reply::ok());
        assert_eq!(watched.look(), [told("lock", KeyChange::Expired), told("lock", KeyChange::Created)]);
        watched.call(&["PEXPIRE", "lock", "20000"]);
        assert_eq!(watched.look(), [told("lock", KeyChange::Changed)]);
    }
}
//@ SCRIPT SNAPSHOT_SCRIPT, Under Prefix, Seen KeyState, steady ignore_jitter, View Snapshot, view snapshot, View.ended expired_count, Observer.ended expired_count, ended expired, by client, clock_runs is_wall_clock, Observer.seen keys, seen state, look observe, lost removal, expect record_creation, forget record_deletion, adopt copy_origins, see take_snapshot, words args, is_other is_replaced, BEYOND FAR_FUTURE, calendar unix_time, Watched Harness, watched harness, begun start, told entry, left_by_one_reader after_reader_release, last expiry
