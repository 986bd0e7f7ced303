//! Saves the rows of a database, and brings them back.
//!
//! The copy is a set of tables in the same database, so it needs no further privilege and survives if Locklab is
//! killed. For that case, one more table stores two SQL scripts for the user: one restores the rows, and one drops the
//! copy. A restore uses `DELETE` and `INSERT`, because `TRUNCATE` would wait for every open transaction.

use locklab_core::i18n::Text;
use locklab_core::tr;

use super::catalog::{COPY, Relation, TableCatalog, counter_statements};
use super::client::DatabaseClient;
use crate::comparison::TableRows;
use crate::lab::stop::Stop;
use crate::sql::Dialect;

/// How many times the final restore is tried. A statement that was still running can undo an attempt.
const FINAL_ATTEMPTS: usize = 3;

/// The saved copy of a database.
#[derive(Debug)]
pub struct DatabaseSnapshot {
    /// The saved rows, in the order of the catalog.
    pub tables: Vec<TableRows>,
    catalog: TableCatalog,
    /// The statements that put the sequences or `AUTO_INCREMENT` counters back.
    counters: String,
    method: Method,
}

/// How a restore gets past foreign keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Method {
    /// PostgreSQL suspends foreign keys and triggers, as it does on a replica. That needs a privilege.
    Replica,
    /// One statement empties all tables and another fills them. PostgreSQL checks keys only at a statement's end.
    AllTables,
    /// MySQL lets any user suspend foreign keys.
    MySql,
}

/// Returns the tables of a database that can be saved and restored. Changes nothing.
pub fn prepare(client: &DatabaseClient) -> Result<TableCatalog, Stop> {
    let catalog = TableCatalog::read(client).map_err(|error| cannot_save(client, error))?;
    expect_no_leftover(client, &catalog)?;
    check_restorable(client, &catalog).map_err(|error| cannot_save(client, error))?;
    Ok(catalog)
}

pub fn expect_no_leftover(client: &DatabaseClient, catalog: &TableCatalog) -> Result<(), Stop> {
    if !catalog.has_copy {
        return Ok(());
    }
    let problem = tr!(
        "the database in {variable} has the saved copy of a search that was killed, or that is still running",
        variable = client.variable
    );
    Err(Stop::bad_input(problem, recovery_hint(client)))
}

pub fn cannot_save(client: &DatabaseClient, cause: Text) -> Stop {
    let problem =
        tr!("cannot take a snapshot of the database in {variable}: {cause}", variable = client.variable, cause);
    client.error(problem, tr!("without `snapshot`, a `reset` command can put the data back"))
}

impl DatabaseSnapshot {
    /// Copies the tables of `catalog`. If that fails, no part of the copy is left.
    pub fn take(client: &DatabaseClient, catalog: &TableCatalog) -> Result<DatabaseSnapshot, Stop> {
        let counters = counter_statements(client, 0).map_err(|error| cannot_save(client, error))?;
        let mut snapshot =
            DatabaseSnapshot { tables: Vec::new(), catalog: catalog.clone(), counters, method: Method::choose(client) };
        // The same catalog, but reading from the copied tables.
        let mut copies = catalog.clone();
        (0..).zip(&mut copies.tables).for_each(|(index, table)| table.source = copy_of(client, index));
        // This fails if another search has made a copy meanwhile. That copy is not ours, so nothing is dropped here.
        client.run(&snapshot.claim_script(client)).map_err(|error| cannot_save(client, error))?;
        snapshot.tables =
            client.run(&snapshot.copy_script(client)).and_then(|_| copies.read_rows(client)).map_err(|error| {
                // If this fails too, the next run says how to drop the copy.
                let _ = client.run(&snapshot.drop_script(client));
                cannot_save(client, error)
            })?;
        Ok(snapshot)
    }

    /// Restores the tables that have changed. `AUTO_INCREMENT` counters keep counting, because setting one would wait
    /// for every open transaction.
    pub fn restore(&self, client: &DatabaseClient) -> Result<(), Stop> {
        let restored = self.changed_tables(client).and_then(|changed| {
            let counters = if client.dialect == Dialect::Postgres { self.counters.as_str() } else { "" };
            client.run(&(self.restore_script(client, &changed) + counters))
        });
        restored.map(drop).map_err(|error| Stop::could_not_run(cannot_restore(client, error), None))
    }

    /// Restores everything, checks that, and drops the copy. The application must be cut off from the database.
    pub fn finish(self, client: &DatabaseClient) -> Result<(), Stop> {
        self.restore_and_drop(client)
            .map_err(|error| Stop::could_not_run(cannot_restore(client, error), Some(recovery_hint(client))))
    }

    fn restore_and_drop(&self, client: &DatabaseClient) -> Result<(), Text> {
        self.await_writers(client)?;
        let mut changed = self.changed_tables(client)?;
        for _ in 0..FINAL_ATTEMPTS {
            if !changed.is_empty() {
                client.run(&self.restore_script(client, &changed))?;
                changed = self.changed_tables(client)?;
            }
        }
        if let Some(index) = changed.first() {
            return Err(tr!("something else keeps changing `{table}`", table = self.tables[*index].name));
        }
        // Each line sets one counter. Run the saved lines of the counters that have moved since the snapshot.
        let current = counter_statements(client, 0)?;
        let moved = self.counters.lines().filter(|saved| current.lines().all(|now| now != *saved));
        // An error, such as a missing privilege, is ignored: it only leaves a gap in the ids.
        let _ = client.run(&moved.collect::<String>());
        client.run(&self.drop_script(client)).map(drop)
    }

    /// Waits for the writes that are still running although their clients have gone, by briefly locking each table.
    fn await_writers(&self, client: &DatabaseClient) -> Result<(), Text> {
        let tables = self.catalog.tables.iter().map(|table| &table.source);
        let script: String = match client.dialect {
            Dialect::Postgres => {
                tables.map(|table| format!("BEGIN; LOCK TABLE {table} IN SHARE MODE; COMMIT;\n")).collect()
            }
            Dialect::MySql => tables.map(|table| format!("LOCK TABLES {table} READ; UNLOCK TABLES;\n")).collect(),
        };
        // In MySQL, `LOCK TABLES` needs a privilege that the user may lack, so an error is ignored.
        client
            .run(&script)
            .map(drop)
            .or_else(|error| if client.dialect == Dialect::MySql { Ok(()) } else { Err(error) })
    }

    /// Returns the transaction that restores at least the tables with these indexes.
    fn restore_script(&self, client: &DatabaseClient, indexes: &[usize]) -> String {
        let method = self.method;
        // `AllTables` leaves foreign keys in force, so if any table has changed, all must be restored together.
        let is_restored =
            |index: &usize| indexes.contains(index) || (method == Method::AllTables && !indexes.is_empty());
        let tables = self.catalog.tables.iter().enumerate().filter(|(index, _)| is_restored(index));
        let deletes = tables.clone().map(|(_, table)| format!("DELETE FROM {}", client.only(&table.source)));
        let inserts = tables.map(|(index, table)| {
            format!(
                "{} SELECT * FROM {}",
                method.insert(&table.source, &table.columns.join(", ")),
                copy_of(client, index)
            )
        });
        format!("{}{}{}COMMIT;\n", method.begin(), method.join(deletes), method.join(inserts))
    }

    /// Returns the indexes of the tables whose rows are not the saved ones.
    fn changed_tables(&self, client: &DatabaseClient) -> Result<Vec<usize>, Text> {
        let current = self.catalog.read_rows(client)?;
        Ok((0..current.len()).filter(|index| current[*index] != self.tables[*index]).collect())
    }

    /// Returns the SQL that creates the table of scripts, which fails if another search has one. There are no rows to
    /// restore yet, so the drop script is stored in both columns.
    fn claim_script(&self, client: &DatabaseClient) -> String {
        let scripts = scripts_table(client);
        let drop = client.quote_text(&self.drop_script(client));
        let (schema, text) = match client.dialect {
            Dialect::Postgres => (format!("CREATE SCHEMA {COPY};"), "text"),
            Dialect::MySql => (String::new(), "longtext CHARACTER SET utf8mb4"),
        };
        format!(
            "BEGIN; {schema} CREATE TABLE {scripts} (restore_sql {text}, drop_sql {text});
             INSERT INTO {scripts} VALUES ({drop}, {drop}); COMMIT;"
        )
    }

    /// Returns the SQL that copies every table, and then stores the real restore script.
    fn copy_script(&self, client: &DatabaseClient) -> String {
        let begin = match client.dialect {
            Dialect::Postgres => "BEGIN ISOLATION LEVEL REPEATABLE READ;",
            Dialect::MySql => "",
        };
        let copies = self.catalog.tables.iter().enumerate().map(|(index, Relation { source, columns, .. })| {
            let table = client.only(source);
            format!("CREATE TABLE {} AS SELECT {} FROM {table};\n", copy_of(client, index), columns.join(", "))
        });
        let all: Vec<usize> = (0..self.catalog.tables.len()).collect();
        let restore = self.restore_script(client, &all) + &self.drop_script(client) + &self.counters;
        let (copies, scripts, restore) =
            (copies.collect::<String>(), scripts_table(client), client.quote_text(&restore));
        format!("{begin} {copies} UPDATE {scripts} SET restore_sql = {restore}; COMMIT;")
    }

    fn drop_script(&self, client: &DatabaseClient) -> String {
        let copies = (0..self.catalog.tables.len()).map(|index| copy_of(client, index) + ", ");
        match client.dialect {
            Dialect::Postgres => format!("SET client_min_messages = error; DROP SCHEMA {COPY} CASCADE;\n"),
            Dialect::MySql => {
                format!("DROP TABLE IF EXISTS {}{};\n", copies.collect::<String>(), scripts_table(client))
            }
        }
    }
}

/// Fails unless the database is small enough, and the user may do all that a restore does.
fn check_restorable(client: &DatabaseClient, catalog: &TableCatalog) -> Result<(), Text> {
    // Reading fails if the database is too large.
    catalog.read_rows(client)?;
    let method = Method::choose(client);
    let triggers = match method {
        Method::Replica => String::new(),
        Method::AllTables => {
            client.run("SELECT tgname FROM pg_trigger WHERE NOT tgisinternal AND tgenabled <> 'D';")?
        }
        Method::MySql => {
            client.run("SELECT trigger_name FROM information_schema.triggers WHERE trigger_schema = DATABASE();")?
        }
    };
    match (triggers.lines().next(), method) {
        (None, _) => {}
        (Some(trigger), Method::MySql) => {
            return Err(tr!("a restore would fire the trigger `{trigger}`, and MySQL cannot suspend it", trigger));
        }
        (Some(trigger), _) => {
            return Err(tr!(
                "a restore would fire the trigger `{trigger}`; to suspend it, the user needs `GRANT SET ON PARAMETER \
                 session_replication_role TO ...`, or must be a superuser",
                trigger
            ));
        }
    }
    // Test the privileges with statements like those of a restore, but which match no rows.
    let dry_run = catalog.tables.iter().map(|Relation { source, columns, .. }| {
        let columns = columns.join(", ");
        let insert = method.insert(source, &columns);
        format!("DELETE FROM {source} WHERE false; {insert} SELECT {columns} FROM {source} WHERE false;\n")
    });
    client.run(&format!("{}{}ROLLBACK;", method.begin(), dry_run.collect::<String>()))?;
    // Test the final cleanup too: set the sequences to their present values, or drop a table that does not exist.
    let cleanup_dry_run = match client.dialect {
        Dialect::Postgres => counter_statements(client, 0)?,
        Dialect::MySql => format!("DROP TABLE IF EXISTS {};", copy_of(client, catalog.tables.len())),
    };
    client.run(&cleanup_dry_run).map(drop)
}

impl Method {
    fn choose(client: &DatabaseClient) -> Method {
        match client.dialect {
            Dialect::Postgres if client.run(Method::Replica.begin()).is_ok() => Method::Replica,
            Dialect::Postgres => Method::AllTables,
            Dialect::MySql => Method::MySql,
        }
    }

    /// Returns the SQL that begins a restore. It has its own settings, because the user may run the script by hand.
    fn begin(self) -> &'static str {
        match self {
            Method::Replica => "BEGIN; SET LOCAL session_replication_role = replica;\n",
            Method::AllTables => "BEGIN;\n",
            Method::MySql => "SET foreign_key_checks = 0, sql_mode = 'NO_AUTO_VALUE_ON_ZERO'; BEGIN;\n",
        }
    }

    fn insert(self, table: &str, columns: &str) -> String {
        let overriding = if self == Method::MySql { "" } else { " OVERRIDING SYSTEM VALUE" };
        format!("INSERT INTO {table} ({columns}){overriding}")
    }

    /// Returns SQL that runs these statements. For `AllTables`, they become the `WITH` clauses of a single statement.
    fn join(self, statements: impl Iterator<Item = String>) -> String {
        match self {
            Method::Replica | Method::MySql => statements.map(|statement| statement + ";\n").collect(),
            Method::AllTables => {
                let parts = statements.enumerate().map(|(index, statement)| format!(",\ns{index} AS ({statement})"));
                format!("WITH s AS (SELECT){} SELECT WHERE false;\n", parts.collect::<String>())
            }
        }
    }
}

fn copy_of(client: &DatabaseClient, index: usize) -> String {
    part_of_copy(client, &format!("t{index}"))
}

fn scripts_table(client: &DatabaseClient) -> String {
    part_of_copy(client, "scripts")
}

fn part_of_copy(client: &DatabaseClient, name: &str) -> String {
    let separator = if client.dialect == Dialect::Postgres { '.' } else { '_' };
    format!("{COPY}{separator}{name}")
}

fn cannot_restore(client: &DatabaseClient, cause: Text) -> Text {
    tr!("cannot restore the database in {variable}: {cause}", variable = client.variable, cause)
}

/// Says how to restore or drop the saved copy.
fn recovery_hint(client: &DatabaseClient) -> Text {
    let command = |column: &str| client.command_for(&format!("SELECT {column} FROM {}", scripts_table(client)));
    tr!(
        "with any password in {password}, restore the saved rows:\n    {restore}\nor keep the present rows, and drop \
         the copy:\n    {drop}",
        password = client.password_variable(),
        restore = command("restore_sql"),
        drop = command("drop_sql")
    )
}
