//! Hashes the database state with relative times, so that the search can merge states that differ by a time shift.

use std::hash::{Hash, Hasher};

use super::datum::Datum;
use super::session::{Found, Progress, Session, Transaction, Waiting};
use super::sql::Statement;
use super::table::{Pending, Row, Table, Values};
use super::{Access, Database};
use crate::time::LocalTime;

impl Database {
    pub(super) fn hash_relative(&self, now: LocalTime, out: &mut impl Hasher) {
        // The settings are constant during a run. The row counter only supplies unique ids.
        let Database { settings, tables, sessions, opened, bound, idle, ended, locks, created: _ } = self;
        // The name equals the map key, and a table's schema never changes.
        for (name, Table { name: _, columns: _, primary: _, rows }) in tables.iter() {
            (name, rows.len()).hash(out);
            // Row ids matter only when compared with a snapshot, which `hash_snapshot` covers.
            for (key, Row { committed, pending, created_by, created: _, inserted: _ }) in rows.iter() {
                (key, created_by).hash(out);
                hash_values(committed.as_ref(), now, out);
                let (writer, values) = pending
                    .as_ref()
                    .map(|Pending { session, values, is_new }| ((session, is_new), values.as_ref()))
                    .unzip();
                writer.hash(out);
                hash_values(values.flatten(), now, out);
            }
        }
        for (id, session) in sessions.iter() {
            id.hash(out);
            session.hash_relative(now, settings.access, out);
            self.hash_found(session, now, out);
        }
        (opened, bound, idle).hash(out);
        // The stored error is always the idle-in-transaction timeout.
        ended.keys().for_each(|peer| peer.hash(out));
        locks.hash_order(out);
    }

    /// Hashes the rows that a blocked statement has yet to visit, and whether each has been replaced since.
    fn hash_found(&self, session: &Session, now: LocalTime, out: &mut impl Hasher) {
        let Some(Waiting { progress, .. }) = &session.waiting else { return };
        let (Statement::Insert { table, .. }
        | Statement::Update { table, .. }
        | Statement::Delete { table, .. }
        | Statement::Select { table, .. }) = &*progress.statement
        else {
            return;
        };
        let table = self.tables.get(table);
        for Found { key, values, inserted } in progress.found.iter().skip(progress.done) {
            (key, table.map(|table| table.inserted(key) == *inserted)).hash(out);
            hash_values(Some(values), now, out);
        }
    }
}

impl Session {
    fn hash_relative(&self, now: LocalTime, access: Access, out: &mut impl Hasher) {
        let Session { opened, peer, timeouts, transaction, waiting, orphaned, cut } = self;
        (peer, timeouts, orphaned).hash(out);
        cut.map(|at| now.monotonic - at).hash(out);
        if let Some(Transaction { kind, began, touched, idle_since }) = transaction {
            (kind, now.wall - began, touched).hash(out);
            idle_since.map(|at| now.monotonic - at).hash(out);
        }
        if let Some(Waiting { progress, what, since, looked }) = waiting {
            // `Database::hash_snapshot` covers the snapshot.
            let Progress { statement, found: _, done, count, rows, started } = progress;
            (what, now.monotonic - since, looked).hash(out);
            (statement, done, count, rows).hash(out);
            (now.monotonic - started).hash(out);
        }
        // Only a pooler acts on the age of a session.
        if matches!(access, Access::Pooled { .. }) {
            (now.monotonic - opened).hash(out);
        }
    }
}

fn hash_values(values: Option<&Values>, now: LocalTime, out: &mut impl Hasher) {
    values.is_some().hash(out);
    for value in values.iter().flat_map(|values| values.iter()) {
        match value {
            Datum::Instant(at) => (at - now.wall).hash(out),
            value => value.hash(out),
        }
    }
}
//@ hash_found hash_snapshot, out hasher, what target, looked deadlock_checked, cut partitioned_at, ended terminated, bound peer_sessions, inserted row_id
