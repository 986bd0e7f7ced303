//! Reads the rows and locks of a real PostgreSQL server as [`Records`], the format that the simulator also uses.
//! In a table with the columns `locked_by` and `lock_until`, each row is a lease, and is omitted once it has expired.
//! A record's name has the form `TABLE/PRIMARY_KEY`, `TABLE/PRIMARY_KEY FOR UPDATE` (a row lock) or `advisory/NAME`.

use std::collections::BTreeMap;
use std::sync::Arc;

use locklab_core::servers::database::sql::SqlStatement;
use locklab_core::servers::database::{Datum, Type};
use locklab_core::time::{EPOCH, Span, Time};
use locklab_core::wire::{ClientId, Record, RecordValue, Records, Reply};

use super::connection::PostgresConnection;
use super::record_ids::RecordIds;
use crate::error::LiveError;

/// Added to a lease's expiry to allow for query latency.
const EXPIRY_SLACK: Span = Span::from_millis(2);

/// A client's simulated clock starts at [`EPOCH`], in the past. A timestamp earlier than `EPOCH` plus this interval is
/// assumed to come from such a clock, and a later timestamp from the server's real clock.
const MAX_RUN_INTERVAL: &str = "7 days";

/// Maps the pid of each backend (server process) to its session.
pub type SessionsByPid = BTreeMap<u32, SessionId>;

/// Takes snapshots of a database and tracks record identity between them.
#[derive(Debug, Default)]
pub struct PostgresObserver {
    tables: Vec<TableSchema>,
    /// The name of each advisory lock key.
    advisory_names: BTreeMap<i64, Arc<str>>,
    /// The client that ran each write transaction seen so far, by transaction id. It identifies a row's writer.
    transaction_clients: BTreeMap<String, Option<ClientId>>,
    /// For each lease's record, the last `lock_until` value read, and the estimate of that expiry in simulation time.
    expiries: BTreeMap<String, (String, Time)>,
    has_advisory_locks: bool,
    record_ids: RecordIds,
}

#[derive(Debug)]
struct TableSchema {
    name: Arc<str>,
    columns: Vec<Arc<str>>,
    primary_key: usize,
    /// The indices of `locked_by` and `lock_until` in a lease table.
    lease_columns: Option<(usize, usize)>,
}

impl PostgresObserver {
    /// Starts observing a table if the statement creates one.
    pub fn track_table(&mut self, statement: &SqlStatement) {
        let SqlStatement::Create { table, columns, primary } = statement else { return };
        let index_of =
            |name: &str, kind: Type| columns.iter().position(|column| *column.name == *name && column.kind == kind);
        self.tables.push(TableSchema {
            name: table.clone(),
            columns: columns.iter().map(|column| column.name.clone()).collect(),
            primary_key: *primary,
            lease_columns: index_of("locked_by", Type::Text).zip(index_of("lock_until", Type::Timestamp)),
        });
    }

    /// Starts observing an advisory lock.
    pub fn track_advisory_lock(&mut self, key: i64, name: &Arc<str>) {
        self.advisory_names.insert(key, name.clone());
    }

    pub fn tables(&self) -> Vec<Arc<str>> {
        self.tables.iter().map(|table| table.name.clone()).collect()
    }

    /// Moves all estimated expiries into the past, so that the next snapshot measures them again. For clock jumps.
    pub fn invalidate_expiries(&mut self) {
        self.expiries.values_mut().for_each(|(_, expiry)| *expiry = Time::START);
    }

    /// Returns the earliest lease expiry.
    pub fn next_expiry(&self) -> Option<Time> {
        self.expiries.values().map(|(_, expiry)| *expiry).min()
    }

    /// Returns whether the last snapshot contained an advisory lock.
    pub fn has_advisory_locks(&self) -> bool {
        self.has_advisory_locks
    }

    /// Returns the current rows, row locks and advisory locks.
    pub fn snapshot(
        &mut self,
        connection: &mut PostgresConnection,
        sessions: &SessionsByPid,
        now: Time,
    ) -> Result<Records, LiveError> {
        let mut records = Records::new();
        let open_transactions = self.open_transactions(connection, sessions)?;
        for index in 0..self.tables.len() {
            let query = self.tables[index].query(now);
            for row in connection.rows(&query)? {
                self.add_row(index, &row, &open_transactions, now, &mut records);
            }
        }
        self.add_advisory_locks(connection, sessions, &mut records)?;
        self.record_ids.retain(&records);
        self.expiries.retain(|key, _| records.contains_key(key));
        Ok(records)
    }

    /// Returns the session of each open write transaction, by transaction id.
    fn open_transactions(
        &mut self,
        connection: &mut PostgresConnection,
        sessions: &SessionsByPid,
    ) -> Result<BTreeMap<String, SessionId>, LiveError> {
        let query = "SELECT backend_xid::text, pid FROM pg_stat_activity WHERE backend_xid IS NOT NULL";
        let mut open_transactions = BTreeMap::new();
        for row in connection.rows(query)? {
            let Some((transaction, pid)) = row.first().and_then(Reply::text).zip(int_at(&row, 1)) else { continue };
            let session = session_of(sessions, pid);
            self.transaction_clients.insert(transaction.clone(), session.client);
            open_transactions.insert(transaction, session);
        }
        Ok(open_transactions)
    }

    /// Adds the records for one result row of [`TableSchema::query`]: its values and, if it is locked, its row lock.
    fn add_row(
        &mut self,
        table: usize,
        row: &[Reply],
        open_transactions: &BTreeMap<String, SessionId>,
        now: Time,
        records: &mut Records,
    ) {
        let [xmin, xmax, remaining, values @ ..] = row else { return };
        let schema = &self.tables[table];
        let text = |index: usize| values.get(index).and_then(Reply::text);
        let key = format!("{}/{}", schema.name, text(schema.primary_key).unwrap_or_default());
        // The row is locked if its `xmax` names a transaction that is still open.
        if let Some((transaction, holder)) = xmax.text().and_then(|xmax| open_transactions.get_key_value(&xmax)) {
            let name = format!("{key} FOR UPDATE");
            let generation = self.record_ids.id(&name, transaction);
            records.insert(name, holder.lock_record(generation));
        }
        let mut fields: BTreeMap<String, String> = schema
            .columns
            .iter()
            .zip(values)
            .filter_map(|(name, value)| Some((name.to_string(), value.text()?)))
            .collect();
        let (mut expires_at, mut lease_holder) = (None, String::new());
        if let Some((locked_by, lock_until)) = schema.lease_columns
            && let Some(until) = text(lock_until)
        {
            let remaining = remaining.integer().unwrap_or(0);
            if remaining <= 0 {
                return;
            }
            let measured = now + Span(remaining.unsigned_abs()) + EXPIRY_SLACK;
            // Keep the earlier estimate while `lock_until` is unchanged, so that jitter does not look like a renewal.
            let cached = self
                .expiries
                .get(&key)
                .filter(|(previous_until, expiry)| *previous_until == until && *expiry > now)
                .map(|(_, expiry)| *expiry);
            let expiry = cached.unwrap_or(measured);
            self.expiries.insert(key.clone(), (until, expiry));
            // Report `lock_until` in simulation time, as the simulator does.
            let micros = i64::try_from(expiry.0).unwrap_or(i64::MAX);
            fields.insert(schema.columns[lock_until].to_string(), Datum::Timestamp(micros).to_string());
            (expires_at, lease_holder) = (Some(expiry), text(locked_by).unwrap_or_default());
        }
        let created_by = xmin.text().and_then(|xid| self.transaction_clients.get(&xid).copied()).flatten();
        let generation = self.record_ids.id(&key, &lease_holder);
        records.insert(key, Record { value: RecordValue::Fields(fields), expires_at, created_by, generation });
    }

    fn add_advisory_locks(
        &mut self,
        connection: &mut PostgresConnection,
        sessions: &SessionsByPid,
        records: &mut Records,
    ) -> Result<(), LiveError> {
        // `pg_locks` splits an advisory lock's 64-bit key between `classid` and `objid`.
        let query = "SELECT (classid::bigint << 32) | objid::bigint, pid FROM pg_locks \
                        WHERE locktype = 'advisory' AND granted \
                        AND database = (SELECT oid FROM pg_database WHERE datname = current_database())";
        self.has_advisory_locks = false;
        for row in connection.rows(query)? {
            let Some((key, pid)) = int_at(&row, 0).zip(int_at(&row, 1)) else { continue };
            // Skip a lock without a name: no statement of the run took it.
            let Some(name) = self.advisory_names.get(&key).map(|name| format!("advisory/{name}")) else { continue };
            self.has_advisory_locks = true;
            let generation = self.record_ids.id(&name, &pid.to_string());
            records.insert(name, session_of(sessions, pid).lock_record(generation));
        }
        Ok(())
    }
}

impl TableSchema {
    /// Builds a query for each row's writer (`xmin`), locker (`xmax`), remaining lease time and columns.
    fn query(&self, now: Time) -> String {
        let remaining = match self.lease_columns {
            Some(_) => remaining_lease_sql(now),
            None => "NULL".to_owned(),
        };
        format!("SELECT xmin::text, xmax::text, {remaining}, {} FROM {}", self.columns.join(", "), self.name)
    }
}

/// Builds an SQL expression for a lease's remaining microseconds. Timestamps from a client's clock are compared with
/// simulation time, and all others with the server's clock.
fn remaining_lease_sql(now: Time) -> String {
    let simulated = EPOCH.saturating_add_unsigned(now.0);
    format!(
        "(extract(epoch FROM lock_until - CASE WHEN lock_until < to_timestamp({EPOCH} / 1000000) + interval \
         '{MAX_RUN_INTERVAL}' THEN to_timestamp({simulated} / 1000000.0) ELSE clock_timestamp() END) * 1000000)::bigint"
    )
}

/// A database session and the client that uses it.
#[derive(Clone, Copy, Debug, Default)]
pub struct SessionId {
    pub client: Option<ClientId>,
    /// The session's sequence number in this run, from 1.
    pub number: u32,
}

impl SessionId {
    fn lock_record(self, generation: u64) -> Record {
        let value = RecordValue::Fields([("session".to_owned(), self.number.to_string())].into());
        Record { value, expires_at: None, created_by: self.client, generation }
    }
}

/// Looks up the session of a backend. After its client has disconnected, the result has no client and the number 0.
fn session_of(sessions: &SessionsByPid, pid: i64) -> SessionId {
    u32::try_from(pid).ok().and_then(|pid| sessions.get(&pid)).copied().unwrap_or_default()
}

fn int_at(row: &[Reply], index: usize) -> Option<i64> {
    row.get(index).and_then(Reply::integer)
}
