//! The proxied PostgreSQL, MySQL and MariaDB databases, which Locklab reads and restores through their own clients.

mod catalog;
mod client;
mod snapshot;

use locklab_core::i18n::Text;
use locklab_core::tr;

use self::catalog::TableCatalog;
use self::client::DatabaseClient;
use self::snapshot::DatabaseSnapshot;
use super::environment::CommandEnvironment;
use super::stop::Stop;
use crate::comparison::{SKIPPED_IDS, TableRows};
use crate::sql::Dialect;

/// Every database that a proxied variable names.
#[derive(Debug, Default)]
pub struct Databases(Vec<Database>);

#[derive(Debug)]
struct Database {
    /// The index of its service.
    service: usize,
    client: DatabaseClient,
    /// Its tables when they were last listed.
    catalog: TableCatalog,
    snapshot: Option<DatabaseSnapshot>,
}

impl Databases {
    /// Finds the databases among the proxied services that are running.
    pub fn find(environment: &CommandEnvironment) -> Databases {
        let mut databases: Vec<Database> = Vec::new();
        for account in &environment.accounts {
            let address = environment.services[account.service].address;
            let Some(client) = DatabaseClient::detect(account, address, &environment.direct) else { continue };
            if !databases.iter().any(|known| known.client.is_same_database(&client)) {
                databases.push(Database {
                    service: account.service,
                    client,
                    catalog: TableCatalog::default(),
                    snapshot: None,
                });
            }
        }
        Databases(databases)
    }

    /// Fails if a snapshot is already known to be impossible. An unreachable database passes: `setup` may start it.
    pub fn check_before_setup(&self) -> Result<(), Stop> {
        for Database { client, .. } in &self.0 {
            client.program().map_err(|error| snapshot::cannot_save(client, error))?;
            if let Ok(catalog) = TableCatalog::read(client) {
                snapshot::expect_no_leftover(client, &catalog)?;
            }
        }
        Ok(())
    }

    /// Saves each database's rows in extra tables of that database. All databases are checked before any is changed.
    pub fn save(&mut self) -> Result<(), Stop> {
        if self.0.is_empty() {
            return Err(Stop::bad_input(
                tr!("`snapshot` is set, but no proxied variable names a running PostgreSQL, MySQL or MariaDB"),
                tr!(
                    "list the variable with the database's address under `proxy`; Redis is restored without `snapshot`"
                ),
            ));
        }
        for database in &mut self.0 {
            database.catalog = snapshot::prepare(&database.client)?;
        }
        for database in &mut self.0 {
            database.snapshot = Some(DatabaseSnapshot::take(&database.client, &database.catalog)?);
        }
        Ok(())
    }

    /// Brings back the saved rows, if there are any.
    pub fn restore(&self) -> Result<(), Stop> {
        for database in &self.0 {
            if let Some(snapshot) = &database.snapshot {
                snapshot.restore(&database.client)?;
            }
        }
        Ok(())
    }

    /// Restores each database for the last time, and drops its copy. Goes on after an error, and returns the first.
    pub fn finish(&mut self) -> Result<(), Stop> {
        let finish =
            |database: &mut Database| database.snapshot.take().map_or(Ok(()), |saved| saved.finish(&database.client));
        self.0.iter_mut().map(finish).fold(Ok(()), Result::and)
    }

    /// Returns the rows before a run. The saved rows are reused, unless a `reset` command may have changed them.
    pub fn read_before(&mut self, has_reset: bool) -> Result<Vec<TableRows>, Stop> {
        let mut tables = Vec::new();
        for database in &mut self.0 {
            tables.push(match &database.snapshot {
                Some(snapshot) if !has_reset => snapshot.tables.clone(),
                _ => {
                    database.catalog =
                        TableCatalog::read(&database.client).map_err(|error| database.cannot_read(error))?;
                    database.read()?
                }
            });
        }
        Ok(self.merge(tables))
    }

    /// Returns the rows of the tables that existed before the run.
    pub fn read_after(&self) -> Result<Vec<TableRows>, Stop> {
        Ok(self.merge(self.0.iter().map(Database::read).collect::<Result<_, _>>()?))
    }

    /// Makes every sequence skip some values, so that the next run reveals which values are generated ids.
    pub fn skip_ids(&self) {
        for Database { client, snapshot, .. } in &self.0 {
            // Restoring a snapshot does not rewind MySQL's counters, so its ids differ from run to run anyway.
            if client.dialect == Dialect::MySql && snapshot.is_some() {
                continue;
            }
            // An error is ignored. The cost is that two requests that merely swap ids are reported as a difference.
            let _ = catalog::counter_statements(client, SKIPPED_IDS).and_then(|statements| client.run(&statements));
        }
    }

    /// Returns whether Locklab reads a database of the service with this index.
    pub fn has_service(&self, service: usize) -> bool {
        self.0.iter().any(|database| database.service == service)
    }

    /// Returns whether a database of that service has a table or a view called `name`.
    pub fn has_relation(&self, service: usize, name: &str) -> bool {
        self.0.iter().any(|database| database.service == service && database.catalog.has_relation(name))
    }

    /// Joins the tables of all databases. With several, each name starts with the variable of its database.
    fn merge(&self, mut tables: Vec<Vec<TableRows>>) -> Vec<TableRows> {
        if self.0.len() > 1 {
            for (database, tables) in self.0.iter().zip(&mut tables) {
                tables.iter_mut().for_each(|table| table.name = format!("{}.{}", database.client.variable, table.name));
            }
        }
        tables.into_iter().flatten().collect()
    }
}

impl Database {
    fn read(&self) -> Result<Vec<TableRows>, Stop> {
        self.catalog.read_rows(&self.client).map_err(|error| self.cannot_read(error))
    }

    fn cannot_read(&self, cause: Text) -> Stop {
        let problem = tr!("cannot read the database in {variable}: {cause}", variable = self.client.variable, cause);
        self.client.error(problem, tr!("with a `check`, Locklab needs no access to the database"))
    }
}
