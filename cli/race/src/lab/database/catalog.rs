//! Lists the tables of a database, and reads their rows.

use std::collections::BTreeSet;

use locklab_core::i18n::Text;
use locklab_core::tr;

use super::client::DatabaseClient;
use crate::comparison::{ANSWERS, TableRows};
use crate::sql::Dialect;

/// Marks the tables in which a snapshot saves the rows: it is their schema in PostgreSQL, and their prefix in MySQL.
pub const COPY: &str = "locklab_snapshot";

/// Every trial reads all rows, so a larger database would use up the budget.
const MAX_ROWS: usize = 1_000_000;
const MAX_MEGABYTES: u64 = 256;

/// A row of the two queries below, which describes one stored column: schema, table or view, whether it is one of the
/// application's tables, the table's size in bytes, column, whether it is in the primary key, and type (MySQL only).
type ColumnRow<'a> = [&'a str; 7];

const POSTGRES_COLUMNS: &str = "
    SELECT n.nspname, c.relname,
      (c.relkind = 'r' AND c.oid NOT IN (SELECT objid FROM pg_depend WHERE deptype = 'e'))::int, pg_table_size(c.oid),
      a.attname, coalesce(a.attnum = ANY (i.indkey), false)::int, ''
    FROM pg_class c
    JOIN pg_namespace n ON n.oid = c.relnamespace
    JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped AND a.attgenerated = ''
    LEFT JOIN pg_index i ON i.indrelid = c.oid AND i.indisprimary
    WHERE c.relkind IN ('r', 'p', 'v') AND n.nspname !~ '^(pg_|information_schema$)'
    ORDER BY 1, 2, a.attnum";

const MYSQL_COLUMNS: &str = "
    SELECT t.table_schema, t.table_name, t.table_type IN ('BASE TABLE', 'SYSTEM VERSIONED'), t.data_length,
      c.column_name, c.column_key = 'PRI', c.data_type
    FROM information_schema.tables t
    JOIN information_schema.columns c ON BINARY c.table_name = BINARY t.table_name
    WHERE t.table_schema = DATABASE() AND c.table_schema = DATABASE() AND COALESCE(c.generation_expression, '') = ''
    ORDER BY BINARY t.table_name, c.ordinal_position";

/// A MySQL type holds bytes if its name contains one of these.
const BINARY_TYPES: [&str; 7] = ["binary", "blob", "bit", "geom", "point", "polygon", "linestring"];

/// The tables of a database.
#[derive(Clone, Debug, Default)]
pub struct TableCatalog {
    pub tables: Vec<Relation>,
    /// Whether the database has the tables of a snapshot (see [`COPY`]). They are not among `tables`.
    pub has_copy: bool,
    /// The names of all tables and views, in lower case.
    names: BTreeSet<String>,
    total_bytes: u64,
}

/// How to read a table.
#[derive(Clone, Debug)]
pub struct Relation {
    /// Its quoted name.
    pub source: String,
    /// The quoted names of its columns.
    pub columns: Vec<String>,
    /// The SQL expression that prints each column.
    values: Vec<String>,
    /// The table's name, columns and primary key, without any rows.
    empty: TableRows,
}

impl TableCatalog {
    pub fn read(client: &DatabaseClient) -> Result<TableCatalog, Text> {
        let query = if client.dialect == Dialect::Postgres { POSTGRES_COLUMNS } else { MYSQL_COLUMNS };
        let output = client.run(&client.select(query))?;
        let rows: Vec<ColumnRow> =
            output.lines().filter_map(|line| Vec::from_iter(line.split('\t')).try_into().ok()).collect();
        let mut catalog = TableCatalog::default();
        // Group the columns by schema and table.
        for columns in rows.chunk_by(|first, second| first[..2] == second[..2]) {
            let [schema, name, is_table, bytes, ..] = columns[0];
            catalog.names.insert(name.to_lowercase());
            if schema == COPY || name.starts_with(COPY) {
                catalog.has_copy = true;
            } else if is_table == "1" {
                catalog.total_bytes += bytes.parse().unwrap_or(0);
                // Reports list the requests' responses under the name `ANSWERS`, so a table of that name is ambiguous.
                let is_in_other_schema = rows.iter().any(|[other, table, ..]| *table == name && *other != schema);
                let is_ambiguous = name == ANSWERS || is_in_other_schema;
                let shown = if is_ambiguous { format!("{schema}.{name}") } else { name.to_owned() };
                catalog.tables.push(Relation::new(client, shown, columns));
            }
        }
        Ok(catalog)
    }

    pub fn has_relation(&self, name: &str) -> bool {
        self.names.contains(&name.to_lowercase())
    }

    /// Returns each table with its rows.
    pub fn read_rows(&self, client: &DatabaseClient) -> Result<Vec<TableRows>, Text> {
        let too_large = || {
            let rows = MAX_ROWS as u64;
            tr!("it has more than {rows} rows or {megabytes} MB; use a smaller one", rows, megabytes = MAX_MEGABYTES)
        };
        if self.total_bytes > MAX_MEGABYTES << 20 {
            return Err(too_large());
        }
        // One script reads all tables, so each row starts with the index of its table.
        let queries = self.tables.iter().enumerate().map(|(index, Relation { source, values, .. })| {
            let table = client.only(source);
            client.select(&format!("SELECT {index}, {} FROM {table} LIMIT {}", values.join(", "), MAX_ROWS + 1))
        });
        let output = client.run(&queries.collect::<String>())?;
        if output.split_terminator('\n').count() > MAX_ROWS {
            return Err(too_large());
        }
        let mut tables: Vec<TableRows> = self.tables.iter().map(|relation| relation.empty.clone()).collect();
        for (index, row) in output.split_terminator('\n').filter_map(|line| line.split_once('\t')) {
            if let Some(table) = index.parse().ok().and_then(|index: usize| tables.get_mut(index)) {
                table.rows.push(row.to_owned());
            }
        }
        tables.iter_mut().for_each(|table| table.rows.sort_unstable());
        Ok(tables)
    }
}

impl Relation {
    /// Builds the relation from the rows of the query for columns.
    fn new(client: &DatabaseClient, name: String, rows: &[ColumnRow]) -> Relation {
        let [schema, table, ..] = rows[0];
        let mut relation = Relation {
            source: format!("{}.{}", client.quote_name(schema), client.quote_name(table)),
            columns: Vec::new(),
            values: Vec::new(),
            empty: TableRows { name, ..TableRows::default() },
        };
        for (index, [.., column, is_key, data_type]) in rows.iter().enumerate() {
            let quoted = client.quote_name(column);
            relation.values.push(match *data_type {
                // MySQL prints only six digits of a float. Adding `0e0` makes it a double, which is printed in full.
                "float" => format!("{quoted} + 0e0"),
                _ if BINARY_TYPES.iter().any(|part| data_type.contains(part)) => format!("CONCAT('0x', HEX({quoted}))"),
                _ => quoted.clone(),
            });
            relation.columns.push(quoted);
            relation.empty.columns.push((*column).to_owned());
            if *is_key == "1" {
                relation.empty.primary_key.push(index);
            }
        }
        relation
    }
}

/// Returns the statements that set each sequence or `AUTO_INCREMENT` counter to its present value plus `skipped`.
pub fn counter_statements(client: &DatabaseClient, skipped: i64) -> Result<String, Text> {
    client.run(&client.select(&match client.dialect {
        Dialect::Postgres => format!(
            "SELECT format('SELECT setval(%L, %s, %L);', format('%I.%I', schemaname, sequencename),
               least(coalesce(last_value, start_value)::numeric + {skipped}, max_value), last_value IS NOT NULL)
             FROM pg_sequences"
        ),
        Dialect::MySql => format!(
            "SELECT CONCAT('ALTER TABLE `', REPLACE(table_name, '`', '``'), '` AUTO_INCREMENT = ',
               auto_increment + {skipped}, ';')
             FROM information_schema.tables WHERE table_schema = DATABASE() AND auto_increment IS NOT NULL"
        ),
    }))
}
