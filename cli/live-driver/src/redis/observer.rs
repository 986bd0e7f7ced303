//! Detects key changes on a real Redis server by comparing snapshots.
//!
//! A Lua script takes each snapshot atomically. Its only side effect is to *touch* keys: to access them so that Redis
//! deletes those that have expired. Expiry times come from the server's clock, so network latency does not affect them.
//!
//! On the wall clock, a key can expire between a command and the next snapshot. The observer distinguishes this from a
//! deletion by the `expired_keys` counter in `INFO stats`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use locklab_core::history::KeyChange;
use locklab_core::simulator::{NodeContext, RecordChange};
use locklab_core::time::Time;
use locklab_core::wire::{Bytes, ClientId, Command, Record, RecordValue, Records, Reply};

use super::connection::{RedisConnection, items};
use crate::error::LiveError;

/// Returns `{now_ms, expired_keys or -1, {{key, type, expiry_ms, value}, ...}}` for all keys. First touches the keys in
/// the script's `KEYS` table.
const SNAPSHOT_SCRIPT: &str = concat!(
    include_str!("read_key.lua"),
    "\
for _, key in ipairs(KEYS) do redis.call('EXISTS', key) end
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local found = {}
for _, key in ipairs(redis.call('KEYS', '*')) do found[#found + 1] = read_key(key) end
local stats = redis.pcall('INFO', 'stats')
local expired = type(stats) == 'string' and stats:match('expired_keys:(%d+)') or -1
return {now, tonumber(expired), found}"
);

/// How much two readings of the same expiry time can differ if they come from `PTTL` while the clock is running.
const JITTER: Duration = Duration::from_millis(5);

/// The keys to observe.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum ObservedKeys {
    /// Every key, on a local server.
    #[default]
    All,
    /// Every key on a local cluster node, also in a slot that is being imported.
    ClusterNode,
    /// Only the run's known keys, on an external server.
    Run,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct KeyState {
    value: RecordValue,
    /// The last millisecond in which the key exists, as Unix time on the server's clock.
    expires_at: Option<i64>,
}

impl KeyState {
    /// Returns whether two sorted sets have no member in common, in which case the key counts as recreated: a script
    /// that removes the expired members and then adds its own empties the set in between, and Redis deletes empty keys.
    fn is_disjoint_from(&self, next: &KeyState) -> bool {
        let (RecordValue::Scores(old), RecordValue::Scores(new)) = (&self.value, &next.value) else { return false };
        old.iter().all(|(member, _)| new.iter().all(|(other, _)| other != member))
    }

    /// Keeps the previous expiry if the new reading is within [`JITTER`] of it.
    fn ignore_jitter(&mut self, before: &KeyState) {
        if let (Some(current), Some(previous)) = (self.expires_at, before.expires_at)
            && u128::from(current.abs_diff(previous)) <= JITTER.as_millis()
        {
            self.expires_at = before.expires_at;
        }
    }
}

/// The state of the observed keys at one time.
#[derive(Debug)]
pub struct KeyStates {
    /// The keys that were read, present or not. `None` stands for all.
    scope: Option<BTreeSet<String>>,
    keys: BTreeMap<String, KeyState>,
    /// The `expired_keys` counter, if the server reports it.
    expired_count: Option<u64>,
    /// The server's Unix time in milliseconds.
    now: i64,
}

impl KeyStates {
    /// Returns the command that touches the keys in `touched`, then reads all keys.
    fn command(touched: &[Bytes]) -> Command {
        let head = ["EVAL", SNAPSHOT_SCRIPT, &touched.len().to_string()].map(Bytes::from);
        head.iter().chain(touched).cloned().collect()
    }

    /// Parses the reply to [`command`](Self::command).
    fn parse(reply: &Reply) -> Result<KeyStates, LiveError> {
        let unexpected = || LiveError::internal(format!("unexpected reply to the snapshot script: {reply}"));
        let [Reply::Integer(now), Reply::Integer(expired), Reply::Array(keys)] = items(reply) else {
            return Err(unexpected());
        };
        let keys = keys.iter().map(parse_key).collect::<Option<_>>().ok_or_else(unexpected)?;
        Ok(KeyStates { scope: None, keys, expired_count: u64::try_from(*expired).ok(), now: *now })
    }

    /// Parses what `read_key.lua` has `found` of the keys in `names` at `now`, in Unix milliseconds. All times are
    /// corrected for a server clock that is `lag` milliseconds behind.
    pub fn of_some(names: &[Reply], found: &[Reply], now: i64, lag: i64) -> Option<KeyStates> {
        let mut keys: BTreeMap<_, _> = found.iter().map(parse_key).collect::<Option<_>>()?;
        for state in keys.values_mut() {
            state.expires_at = state.expires_at.map(|expiry| expiry.saturating_add(lag));
        }
        let scope = Some(names.iter().map(text).collect());
        Some(KeyStates { scope, keys, expired_count: None, now: now.saturating_add(lag) })
    }

    /// Returns the last millisecond in which all of the keys exist.
    pub fn first_expiry(&self) -> Option<i64> {
        self.keys.values().filter_map(|state| state.expires_at).min()
    }
}

/// Identifies the creation of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeyOrigin {
    /// `None` for an operator or setup command.
    pub client: Option<ClientId>,
    /// A per-server sequence number, which distinguishes a recreated key from its predecessor.
    pub generation: u64,
}

/// Tracks the keys of one server.
#[derive(Debug, Default)]
pub struct KeyObserver {
    scope: ObservedKeys,
    is_wall_clock: bool,
    /// The server's real Unix time minus the time that the simulator assumes for its clock, in microseconds.
    pub clock_shift: i64,
    keys: BTreeMap<String, KeyState>,
    /// The `expired_keys` counter of the last snapshot.
    expired_count: Option<u64>,
    origins: BTreeMap<String, KeyOrigin>,
    last_generation: u64,
}

impl KeyObserver {
    pub fn new(scope: ObservedKeys, is_wall_clock: bool) -> KeyObserver {
        KeyObserver { scope, is_wall_clock, ..KeyObserver::default() }
    }

    /// Returns the changes since the last snapshot, with removals first.
    ///
    /// New keys are attributed to `client`. Missing keys are reported as `removal` unless they expired. `at` holds the
    /// current time and the server's simulated clock, with which expiry times are converted.
    pub fn observe(
        &mut self,
        mut snapshot: KeyStates,
        at: NodeContext<'_>,
        client: Option<ClientId>,
        removal: KeyChange,
    ) -> Vec<RecordChange> {
        if let Some(scope) = &snapshot.scope {
            let unread = self.keys.iter().filter(|(key, _)| !scope.contains(*key));
            snapshot.keys.extend(unread.map(|(key, state)| (key.clone(), state.clone())));
        }
        if self.is_wall_clock {
            for (key, state) in &mut snapshot.keys {
                if let Some(before) = self.keys.get(key) {
                    state.ignore_jitter(before);
                }
            }
        }
        let expired = if self.is_wall_clock { self.expired_keys(&snapshot) } else { BTreeSet::new() };
        self.expired_count = snapshot.expired_count;
        let before = std::mem::replace(&mut self.keys, snapshot.keys);
        let mut changes = Vec::new();
        for key in before.keys().filter(|key| !self.keys.contains_key(*key)) {
            self.origins.remove(key);
            let change = if expired.contains(key) { KeyChange::Expired } else { removal };
            changes.push(RecordChange { key: Arc::from(key.as_str()), change, record: None });
        }
        for (key, state) in &self.keys {
            let change = match before.get(key) {
                Some(old) if old == state => continue,
                Some(_) if expired.contains(key) => {
                    // The key expired slightly earlier than the simulator expected and has been recreated.
                    self.origins.remove(key);
                    changes.push(RecordChange {
                        key: Arc::from(key.as_str()),
                        change: KeyChange::Expired,
                        record: None,
                    });
                    KeyChange::Created
                }
                Some(_) => KeyChange::Changed,
                None => KeyChange::Created,
            };
            let is_recreated = client.is_some() && before.get(key).is_some_and(|old| old.is_disjoint_from(state));
            if is_recreated || !self.origins.contains_key(key) {
                self.last_generation += 1;
                self.origins.insert(key.clone(), KeyOrigin { client, generation: self.last_generation });
            }
            let record = self.record(key, state, at);
            changes.push(RecordChange { key: Arc::from(key.as_str()), change, record: Some(record) });
        }
        changes
    }

    /// Returns whether the last snapshot has a key that should have expired by `at`.
    pub fn has_overdue(&self, at: NodeContext<'_>) -> bool {
        let now = self.server_millis(at);
        self.keys.values().any(|state| state.expires_at.is_some_and(|expiry| expiry < now))
    }

    /// Forgets the keys that should have expired by `at`, without asking the server.
    pub fn forget_overdue(&mut self, at: NodeContext<'_>) {
        let now = self.server_millis(at);
        self.keys.retain(|_, state| state.expires_at.is_none_or(|expiry| expiry >= now));
        self.origins.retain(|key, _| self.keys.contains_key(key));
    }

    fn server_millis(&self, at: NodeContext<'_>) -> i64 {
        (self.clock_shift + at.local().wall).div_euclid(1_000)
    }

    /// Returns the records of the last snapshot.
    pub fn records(&self, at: NodeContext<'_>) -> Records {
        let records = self.keys.iter();
        records.map(|(key, state)| (key.clone(), self.record(key, state, at))).collect()
    }

    /// Records the creator of a replicated key. Call this before observing the replica.
    pub fn record_creation(&mut self, key: &str, client: Option<ClientId>) {
        self.last_generation += 1;
        self.origins.insert(key.into(), KeyOrigin { client, generation: self.last_generation });
    }

    /// Records a replicated deletion.
    pub fn record_deletion(&mut self, key: &str) {
        self.origins.remove(key);
    }

    /// Copies the key origins from the master after a full sync.
    pub fn copy_origins(&mut self, master: &KeyObserver) {
        self.origins = master.origins.clone();
        self.last_generation = self.last_generation.max(master.last_generation);
    }

    /// Reads all keys of a local server.
    pub fn take_snapshot(&self, connection: &mut RedisConnection) -> Result<KeyStates, LiveError> {
        // Touch keys only on the wall clock. On the virtual clock, they cannot expire between snapshots, and touching
        // them would change the replication stream.
        let mut touched: Vec<Bytes> =
            if self.is_wall_clock { self.keys.keys().map(|key| key.as_str().into()).collect() } else { Vec::new() };
        if self.scope == ObservedKeys::ClusterNode && self.is_wall_clock {
            // A script cannot name keys in several slots, so touch each one separately. `ASKING` gives access to a slot
            // that is being imported. A key that is gone may get a redirection, which is ignored.
            for key in touched.drain(..) {
                connection.command(&["ASKING"])?;
                connection.run(&[Bytes::from("EXISTS"), key].into_iter().collect())?;
            }
            connection.command(&["ASKING"])?;
        }
        KeyStates::parse(&connection.run(&KeyStates::command(&touched))?)
    }

    /// Returns the keys that expired since the last snapshot.
    ///
    /// The candidates are the keys whose expiry time has passed and that are now missing or replaced. If the server's
    /// `expired_keys` counter grew by n, the n with the earliest expiry are chosen. Without the counter, all are.
    fn expired_keys(&self, snapshot: &KeyStates) -> BTreeSet<String> {
        // On an external server, the counter would count other users' keys, so nothing tells a renewal from an expiry
        // followed by a new `SET`. There, a key counts as replaced only if its value has changed.
        let is_replaced = |old: &KeyState, new: &KeyState| match self.scope {
            ObservedKeys::All | ObservedKeys::ClusterNode => old != new,
            ObservedKeys::Run => old.value != new.value,
        };
        let is_removed = |key: &str, old: &KeyState| snapshot.keys.get(key).is_none_or(|new| is_replaced(old, new));
        let candidates = self.keys.iter().filter_map(|(key, old)| Some((old.expires_at?, key, old)));
        let mut removed: Vec<(i64, &String)> = candidates
            .filter(|(expiry, key, old)| *expiry <= snapshot.now && is_removed(key, old))
            .map(|(expiry, key, _)| (expiry, key))
            .collect();
        removed.sort();
        let count = match (self.expired_count, snapshot.expired_count) {
            // If the counter has decreased, a restart has reset it, and it has grown by `after` since.
            (Some(before), Some(after)) => after.checked_sub(before).unwrap_or(after),
            _ => u64::MAX,
        };
        removed.into_iter().take(usize::try_from(count).unwrap_or(usize::MAX)).map(|(_, key)| key.clone()).collect()
    }

    /// Converts a key to a record, translating its expiry to simulation time.
    fn record(&self, key: &str, state: &KeyState, at: NodeContext<'_>) -> Record {
        /// A Unix time in microseconds. Later expiry times are treated as never, which avoids overflow.
        const FAR_FUTURE: i64 = i64::MAX / 2;
        // A key still exists during the millisecond of its expiry time, so it is gone one millisecond later.
        let expires_at =
            state.expires_at.map(|expiry| match expiry.checked_add(1).and_then(|millis| millis.checked_mul(1_000)) {
                Some(unix_time) if unix_time < FAR_FUTURE => {
                    at.clock.time_at_wall(at.now, unix_time - self.clock_shift)
                }
                _ => Time::NEVER,
            });
        let KeyOrigin { client, generation } = self.origins[key];
        Record { value: state.value.clone(), expires_at, created_by: client, generation }
    }
}

fn parse_key(item: &Reply) -> Option<(String, KeyState)> {
    let Reply::Array(fields) = item else { return None };
    let [Reply::Bulk(key), Reply::Bulk(kind), Reply::Integer(expiry), value] = fields.as_slice() else { return None };
    let value = match (kind.as_slice(), value) {
        (b"hash", Reply::Array(items)) => {
            RecordValue::Fields(items.chunks_exact(2).map(|pair| (text(&pair[0]), text(&pair[1]))).collect())
        }
        (b"zset", Reply::Array(items)) => {
            RecordValue::Scores(items.chunks_exact(2).map(|pair| (text(&pair[0]), text(&pair[1]))).collect())
        }
        (b"set", Reply::Array(items)) => {
            let mut members: Vec<String> = items.iter().map(text).collect();
            members.sort();
            RecordValue::List(members)
        }
        (_, Reply::Array(items)) => RecordValue::List(items.iter().map(text).collect()),
        (_, value) => RecordValue::Text(text(value)),
    };
    // The script reports a negative expiry for a key without a TTL.
    let expires_at = (*expiry >= 0).then_some(*expiry);
    Some((String::from_utf8_lossy(key).into_owned(), KeyState { value, expires_at }))
}

fn text(reply: &Reply) -> String {
    match reply {
        Reply::Bulk(bytes) => String::from_utf8_lossy(bytes).into_owned(),
        other => other.text().unwrap_or_default(),
    }
}

#[cfg(test)]
mod tests {

    use locklab_core::time::{EPOCH, LocalClock, Span};
    use locklab_core::wire::NodeId;

    use super::*;
    use crate::clock::adjustable_clock;
    use crate::redis::server::{LivePersistence, RedisProgram, RedisServer};

    const B: Option<ClientId> = Some(ClientId(1));

    /// A server that is observed as on the wall clock. Its time passes only when a test says so.
    struct Harness {
        connection: RedisConnection,
        observer: KeyObserver,
        /// The driver's reading of the time.
        now: Time,
        server: RedisServer,
        _dir: tempfile::TempDir,
    }

    impl Harness {
        fn start() -> Harness {
            let dir = tempfile::tempdir().unwrap();
            let program = RedisProgram::find().expect("redis-server is installed: apt-get install redis-server");
            let clock = adjustable_clock(dir.path()).unwrap();
            clock.freeze(EPOCH);
            let server = RedisServer::start(
                &program,
                dir.path().join("node"),
                LivePersistence::Disabled,
                Vec::new(),
                Some(clock),
            )
            .unwrap();
            let connection = server.connect().unwrap();
            let observer = KeyObserver::new(ObservedKeys::All, /* is_wall_clock */ true);
            Harness { connection, observer, now: Time::START, server, _dir: dir }
        }

        fn advance(&mut self, span: Span) {
            self.now += span;
            self.server.clock().unwrap().freeze(EPOCH + self.now.0.cast_signed());
        }

        fn call(&mut self, args: &[&str]) -> Reply {
            self.connection.run(&Command::new(args)).unwrap()
        }

        fn observe(&mut self) -> Vec<(String, KeyChange)> {
            let clock = LocalClock::default();
            let at = NodeContext { node: NodeId(0), now: self.now, clock: &clock };
            let snapshot = self.observer.take_snapshot(&mut self.connection).unwrap();
            let changes = self.observer.observe(snapshot, at, B, KeyChange::Deleted);
            changes.iter().map(|change| (change.key.to_string(), change.change)).collect()
        }
    }

    fn entry(key: &str, change: KeyChange) -> (String, KeyChange) {
        (key.to_owned(), change)
    }

    #[test]
    fn expiry_jitter_is_ignored() {
        let state =
            |value: &str, expires_at| KeyState { value: RecordValue::Text(value.into()), expires_at: Some(expires_at) };
        let mut new_value_same_expiry = state("1", 31_002);
        new_value_same_expiry.ignore_jitter(&state("2", 31_000));
        assert_eq!(new_value_same_expiry, state("1", 31_000));
        let mut renewed = state("2", 41_000);
        renewed.ignore_jitter(&state("2", 31_000));
        assert_eq!(renewed, state("2", 41_000));
    }

    #[test]
    #[ignore = "needs Redis; run by cargo xtask test live"]
    fn expiry_time_is_independent_of_latency() {
        let mut harness = Harness::start();
        harness.call(&["SET", "lock", "A-1", "PX", "5000"]);
        harness.observe();
        // Skew the driver's time reading, as a slow round trip would.
        harness.now += Span::from_millis(300);
        assert_eq!(harness.observe(), []);
        harness.call(&["PEXPIRE", "lock", "5100"]);
        assert_eq!(harness.observe(), [entry("lock", KeyChange::Changed)]);
    }

    #[test]
    #[ignore = "needs Redis; run by cargo xtask test live"]
    fn expiry_after_a_command_is_not_a_deletion() {
        let mut harness = Harness::start();
        harness.call(&["SET", "lock", "A-1", "PX", "200"]);
        assert_eq!(harness.observe(), [entry("lock", KeyChange::Created)]);
        assert_eq!(harness.call(&["SET", "lock", "B-1", "NX", "PX", "200"]), Reply::Nil, "A still holds it");
        harness.advance(Span::from_millis(210));
        assert_eq!(harness.observe(), [entry("lock", KeyChange::Expired)]);
    }

    #[test]
    #[ignore = "needs Redis; run by cargo xtask test live"]
    fn deletion_just_before_expiry_is_a_deletion() {
        let mut harness = Harness::start();
        harness.call(&["SET", "lock", "A-1", "PX", "200"]);
        harness.observe();
        harness.advance(Span::from_millis(185));
        assert_eq!(harness.call(&["DEL", "lock"]), Reply::Integer(1));
        // By the time of the snapshot, the key would have expired.
        harness.advance(Span::from_millis(25));
        assert_eq!(harness.observe(), [entry("lock", KeyChange::Deleted)]);
    }

    #[test]
    #[ignore = "needs Redis; run by cargo xtask test live"]
    fn deletion_and_expiry_in_one_snapshot_are_distinguished() {
        let mut harness = Harness::start();
        harness.call(&["SET", "expiring", "A-1", "PX", "200"]);
        harness.call(&["SET", "lock", "A-1", "PX", "215"]);
        harness.observe();
        assert_eq!(harness.call(&["DEL", "lock"]), Reply::Integer(1));
        harness.advance(Span::from_millis(220));
        assert_eq!(harness.observe(), [entry("expiring", KeyChange::Expired), entry("lock", KeyChange::Deleted)]);
    }

    #[test]
    #[ignore = "needs Redis; run by cargo xtask test live"]
    fn expired_key_set_to_the_same_value_is_new() {
        let mut harness = Harness::start();
        harness.call(&["SET", "lock", "locked", "PX", "200"]);
        harness.observe();
        harness.advance(Span::from_millis(210));
        assert_eq!(harness.call(&["SET", "lock", "locked", "NX", "PX", "10000"]), Reply::ok());
        assert_eq!(harness.observe(), [entry("lock", KeyChange::Expired), entry("lock", KeyChange::Created)]);
        harness.call(&["PEXPIRE", "lock", "20000"]);
        assert_eq!(harness.observe(), [entry("lock", KeyChange::Changed)]);
    }
}
