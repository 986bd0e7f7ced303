//! Exposes rows and locks as [`Records`] for the history.

use std::collections::BTreeMap;

use locklab_history::time::{LocalClock, Time};
use locklab_history::wire::{Record, RecordValue, Records};

use super::Database;
use super::datum::Datum;
use super::locks::LockTarget;
use super::table::{Row, Table, Values};

impl Database {
    /// Returns committed rows as `table/key`, row locks as `table/key FOR UPDATE` and advisory locks as `advisory/key`.
    ///
    /// A lease row, which has `locked_by` and `lock_until` columns, is omitted once it has expired on the server's wall
    /// clock.
    pub(super) fn all_records(&self, clock: &LocalClock, now: Time) -> Records {
        let wall = clock.read(now).wall;
        let mut records = Records::new();
        for table in self.tables.values() {
            for (key, row) in table.rows.iter() {
                let Some(values) = &row.committed else { continue };
                let until = table.lease_columns().and_then(|columns| columns.until(values));
                if until.is_some_and(|until| until <= wall) {
                    continue;
                }
                let expires_at = until.map(|until| clock.time_at_wall(now, until));
                records.insert(format!("{}/{key}", table.name), row_record(table, row, values, expires_at));
            }
        }
        for (target, lock) in self.locks.iter() {
            let (key, depth) = match target {
                LockTarget::Row(table, key) => (format!("{table}/{key} FOR UPDATE"), None),
                LockTarget::Advisory(key) => (format!("advisory/{key}"), Some(lock.depth)),
            };
            let session = ("session".to_owned(), lock.holder.0.to_string());
            let depth = depth.map(|depth| ("depth".to_owned(), depth.to_string()));
            let fields = [session].into_iter().chain(depth).collect();
            let value = RecordValue::Fields(fields);
            records.insert(key, Record { value, expires_at: None, created_by: lock.client, generation: lock.sequence });
        }
        records
    }
}

fn row_record(table: &Table, row: &Row, values: &Values, expires_at: Option<Time>) -> Record {
    let columns = table.columns.iter().zip(values.iter());
    let non_null = columns.filter(|(_, value)| **value != Datum::Null);
    let fields: BTreeMap<String, String> =
        non_null.map(|(column, value)| (column.name.to_string(), value.to_string())).collect();
    Record { value: RecordValue::Fields(fields), expires_at, created_by: row.created_by, generation: row.created }
}
