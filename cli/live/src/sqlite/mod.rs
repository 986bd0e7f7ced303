//! Live runs against the bundled SQLite, which needs no installation.
//!
//! SQLite serializes writes and has no row locks. That is sufficient for single-statement techniques: version columns,
//! conditional updates and unique keys.

pub mod statement;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use locklab_core::servers::database::sql::Statement;
use locklab_core::servers::{Delivery, Outcome};
use locklab_core::time::Time;
use locklab_core::wire::{ClientId, Command, Record, RecordValue, Records, Reply};
use rusqlite::Connection;

use self::statement::{execute_sql, value_to_reply};
use crate::deadline::IO_TIMEOUT;
use crate::driver::service::LiveService;
use crate::error::LiveError;
use crate::sql::record_ids::RecordIds;
use crate::sql::sql_text;

/// An SQLite database with its clients' connections.
#[derive(Debug)]
pub struct Sqlite {
    file: PathBuf,
    connections: BTreeMap<Option<ClientId>, Connection>,
    /// The name and primary key column of each table.
    tables: Vec<(String, String)>,
    record_ids: RecordIds,
}

impl Sqlite {
    /// Creates an empty database and opens a connection for each client.
    pub fn start(dir: &Path, client_count: usize) -> Result<Sqlite, LiveError> {
        let file = dir.join("locklab.sqlite");
        let mut server =
            Sqlite { file, connections: BTreeMap::new(), tables: Vec::new(), record_ids: RecordIds::default() };
        server.connection(None)?;
        for client in (0..client_count).filter_map(|id| u16::try_from(id).ok()) {
            server.connection(Some(ClientId(client)))?;
        }
        Ok(server)
    }

    fn connection(&mut self, client: Option<ClientId>) -> Result<&Connection, LiveError> {
        if !self.connections.contains_key(&client) {
            let connection = Connection::open(&self.file).map_err(sqlite_error)?;
            connection.busy_timeout(IO_TIMEOUT).map_err(sqlite_error)?;
            // Only power loss would require fsync.
            connection.pragma_update(None, "synchronous", "OFF").map_err(sqlite_error)?;
            self.connections.insert(client, connection);
        }
        self.connections.get(&client).ok_or_else(|| LiveError::Internal("missing SQLite connection".into()))
    }

    fn read_table(&mut self, table: &str, primary: &str, records: &mut Records) -> Result<(), LiveError> {
        let connection = self.connection(None)?;
        let mut statement = connection.prepare(&format!("SELECT * FROM {table}")).map_err(sqlite_error)?;
        let names: Vec<String> = statement.column_names().map(str::to_owned).collect();
        let mut table_rows: Vec<BTreeMap<String, String>> = Vec::new();
        let mut rows = statement.query([]).map_err(sqlite_error)?;
        while let Some(row) = rows.next().map_err(sqlite_error)? {
            let texts = names.iter().enumerate().filter_map(|(index, name)| {
                Some((name.clone(), row.get_ref(index).ok().and_then(|value| value_to_reply(value).text())?))
            });
            table_rows.push(texts.collect());
        }
        drop(rows);
        drop(statement);
        for fields in table_rows {
            let key = format!("{table}/{}", fields.get(primary).map_or("", String::as_str));
            let generation = self.record_ids.id(&key, "");
            let value = RecordValue::Fields(fields);
            records.insert(key, Record { value, expires_at: None, created_by: None, generation });
        }
        Ok(())
    }
}

impl LiveService for Sqlite {
    fn name(&self) -> String {
        format!("SQLite {}", rusqlite::version())
    }

    /// SQLite runs in this process.
    fn process_ids(&self) -> Vec<u32> {
        Vec::new()
    }

    fn execute(&mut self, _now: Time, client: Option<ClientId>, command: &Command) -> Result<Outcome, LiveError> {
        let statement = sql_text(command);
        // SQLite has no `to_timestamp`, and the locks that run on it never read that column.
        let text = statement.replace(" DEFAULT to_timestamp(0)", "");
        if let Ok(Statement::Create { table, columns, primary }) = Statement::parse(&statement) {
            self.tables.push((table.to_string(), columns[primary].name.to_string()));
        }
        Ok(Outcome::Reply(execute_sql(self.connection(client)?, &text)))
    }

    fn deliveries(&mut self) -> Result<Vec<Delivery>, LiveError> {
        Ok(Vec::new())
    }

    fn time_out(&mut self, _client: ClientId) -> Result<Reply, LiveError> {
        Err(LiveError::Internal("SQLite statements never block".into()))
    }

    fn disconnect(&mut self, client: ClientId) -> Result<(), LiveError> {
        self.connections.remove(&Some(client));
        Ok(())
    }

    fn records(&mut self, _now: Time) -> Result<Records, LiveError> {
        let mut records = Records::new();
        for (table, primary) in self.tables.clone() {
            self.read_table(&table, &primary, &mut records)?;
        }
        self.record_ids.retain(&records);
        Ok(records)
    }

    fn next_poll(&self, _now: Time) -> Option<Time> {
        None
    }

    fn crash(&mut self) {
        self.connections.clear();
    }

    /// As in the model, data loss empties the tables but keeps them.
    fn restart(&mut self, data_kept: bool) -> Result<(), LiveError> {
        if !data_kept {
            for (table, _) in self.tables.clone() {
                self.connection(None)?.execute(&format!("DELETE FROM {table}"), []).map_err(sqlite_error)?;
            }
        }
        Ok(())
    }
}

impl Drop for Sqlite {
    fn drop(&mut self) {
        self.connections.clear();
        // Best effort, because the supervisor also removes the directory.
        let _ = fs::remove_file(&self.file);
    }
}

fn sqlite_error(error: rusqlite::Error) -> LiveError {
    LiveError::Internal(format!("SQLite: {error}"))
}
