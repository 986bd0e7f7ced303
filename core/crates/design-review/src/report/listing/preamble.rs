//! What comes before the programs: changes to the schema, and comments that hold for every client.

use locklab_history::{ClientStep, ResourceKind};
use locklab_i18n::{Text, tr};
use locklab_resource::{KeyUse, ResourceStore, schema};

use super::line::{Line, Row};
use super::side::Side;

/// Returns the rows of the preamble. `lines` are those of all new programs.
pub(super) fn rows(old: &Side, new: &Side, lines: &[Line]) -> Vec<Row> {
    let statements = lock_table(old, new).into_iter().chain(data_tables(old, new));
    statements.map(Row::Added).chain(comments(old, new, lines).into_iter().map(Row::Kept)).collect()
}

fn lock_table(old: &Side, new: &Side) -> Vec<Text> {
    let (old_lock, lock, dialect) = (&old.system.lock, &new.system.lock, new.dialect);
    if new.database_lock(None).is_none() || !lock.uses_lock_table() {
        return Vec::new();
    }
    let mut columns = Vec::new();
    if lock.has_lease && !(old_lock.uses_lock_table() && old_lock.has_lease) {
        columns = vec![format!("locked_by {}", dialect.key_type()), dialect.time_column("lock_until")];
    }
    if old_lock.uses_lock_table() {
        return columns.iter().map(|column| Text::same(format!("ALTER TABLE locks ADD {column};"))).collect();
    }
    columns.insert(0, format!("name {} PRIMARY KEY", dialect.key_type()));
    vec![
        Text::same(format!("CREATE TABLE locks ({});", columns.join(", "))),
        tr!("{statement}  -- once for each lock", statement = "INSERT INTO locks (name) VALUES (:lock_name);"),
    ]
}

fn data_tables(old: &Side, new: &Side) -> Vec<Text> {
    let mut tables = Vec::from_iter(old.cells.iter().zip(&new.cells));
    tables.dedup_by_key(|(_, after)| after.table.clone());
    let mut statements = Vec::new();
    for (before, after) in tables {
        statements.extend(schema::migration(before, after, new.dialect).into_iter().map(|sql| Text::same(sql + ";")));
        if before.store == ResourceStore::Redis && after.store != ResourceStore::Redis {
            statements.push(tr!("-- Copy {table} from Redis.", table = after.table));
        }
    }
    statements
}

fn comments(old: &Side, new: &Side, lines: &[Line]) -> Vec<Text> {
    let scenario = &new.system.scenario;
    let specs = Vec::from_iter(new.used_cells().map(|cell| new.spec(cell)));
    let key_stores = Vec::from_iter(specs.iter().filter(|spec| spec.keys != KeyUse::Ignored).map(|spec| spec.store));
    let mut comments = Vec::new();
    let lock = &new.system.lock;
    if lock.name != old.system.lock.name
        && lock.is_built_in()
        && new.system.takes_lock()
        && new.database_lock(None).is_none()
    {
        comments.push(tr!(
            "-- `locklab explain {lock}` prints the commands behind the new lock and unlock.",
            lock = lock.name
        ));
    }
    if scenario.lock.sorts_keys && new.system.takes_lock() {
        comments.push(tr!("-- Take the locks in the sorted order of their keys, which may not be the order below."));
    }
    // The only cell that an edit adds is the parent row.
    if let Some(added) = new.cells.get(old.cells.len()) {
        comments.push(tr!(
            "-- {table} stands for what the rows belong to, such as the room of a booking.",
            table = added.table
        ));
    } else if specs.iter().any(|spec| spec.kind == ResourceKind::Rows) {
        comments
            .push(tr!("-- parent stands for the column that you look rows up by, such as a user or an email address."));
    }
    if !key_stores.is_empty() || (scenario.third_party.idempotency_key && scenario.has_step(ClientStep::Call)) {
        comments
            .push(tr!("-- operation_id names one action, as in pay-42 or cancel-42. Retries and duplicates share it."));
    }
    if specs.iter().any(|spec| spec.kind == ResourceKind::Job && spec.store != ResourceStore::Redis) {
        comments.push(tr!("-- A job's value counts its runs. Put your own UPDATE in its place."));
    }
    if key_stores.iter().any(|store| *store != ResourceStore::Redis) {
        comments.push(tr!("-- Keep each key until after the last possible retry, including a manual one."));
    }
    if key_stores.contains(&ResourceStore::Redis) {
        comments.push(tr!("-- :keep_seconds must outlast the last possible retry, including a manual one."));
    }
    if lines.iter().any(|line| matches!(line, Line::Branch(branch) if branch.needs_found_rows)) {
        comments.push(tr!(
            "-- Connect with CLIENT_FOUND_ROWS (JDBC's default), so that an unchanged row counts as matched."
        ));
    }
    comments
}
