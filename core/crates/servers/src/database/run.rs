//! Statement execution: scanning, locking and modifying rows.
//!
//! A statement first takes a *snapshot* of the rows that match it, and then locks and changes them one by one. If it
//! must wait for a lock, its [`Progress`] records where it resumes.

use std::collections::BTreeSet;
use std::sync::Arc;

use litemap::LiteMap;
use locklab_history::wire::Reply;

use super::datum::Datum;
use super::executor::{Executor, Step};
use super::locks::{LockTarget, Scope as LockScope};
use super::session::{Progress, SnapshotRow};
use super::session_id::SessionId;
use super::sql::{
    Advisory, AdvisoryCall, AdvisoryKey, Column, FewerRows, Locking, Predicate, ResultShape, SqlExpression,
    SqlStatement,
};
use super::table::{EvalContext, Pending, Table, Values};
use super::{Engine, Isolation, SqlError};

/// The per-row work of an `UPDATE`, a `DELETE` or a `SELECT ... FOR UPDATE`.
struct Scan<'a> {
    table: &'a Arc<str>,
    filter: &'a [Predicate],
    locking: Locking,
    change: Change<'a>,
    output: &'a ResultShape,
}

/// The modification to apply to each locked row.
enum Change<'a> {
    Nothing,
    Delete,
    Set(&'a [(Arc<str>, SqlExpression)]),
}

/// The result of trying to lock a row.
enum RowLock {
    /// The row is locked and still matches the filter. Contains its current values.
    Locked(Values),
    Skipped,
    Wait(LockTarget),
}

impl Executor<'_> {
    pub(super) fn create_table(&mut self, name: &Arc<str>, columns: &[Column], primary: usize) -> Result<(), SqlError> {
        if self.database.tables.contains_key(name) {
            return Err(SqlError::new("42P07", format!("relation \"{name}\" already exists")));
        }
        let table = Table { name: name.clone(), columns: columns.to_vec(), primary, rows: LiteMap::new(), sequence: 0 };
        for check in columns.iter().filter_map(|column| column.check.as_ref()) {
            table.column(&check.column)?;
        }
        self.database.tables.insert(name.clone(), table);
        Ok(())
    }

    /// Checks the column names in a statement, and returns the rows that match it now, or the new row of an `INSERT`.
    pub(super) fn snapshot(
        &mut self,
        session: SessionId,
        statement: &SqlStatement,
    ) -> Result<Vec<SnapshotRow>, SqlError> {
        let is_plain_read = matches!(statement, SqlStatement::Select { locking: None, .. });
        if self.database.settings.uses_snapshot(is_plain_read)
            && let Some(transaction) = self.session_mut(session).and_then(|state| state.transaction.as_mut())
        {
            transaction.read_view.get_or_insert_default();
        }
        let (table, filter) = match statement {
            SqlStatement::Update { table, assignments, filter, returning } => {
                let relation = self.table(table)?;
                for (column, expression) in assignments {
                    if relation.column(column)? == relation.primary {
                        return Err(SqlError::unsupported("updating a primary key"));
                    }
                    check_names(relation, expression)?;
                }
                check_output(relation, returning)?;
                (table, filter)
            }
            SqlStatement::Delete { table, filter, returning: output }
            | SqlStatement::Select { table, output, filter, .. } => {
                check_output(self.table(table)?, output)?;
                (table, filter)
            }
            SqlStatement::Insert { table, columns, values, condition, returning, .. } => {
                check_output(self.table(table)?, returning)?;
                if let Some(condition) = condition
                    && !self.has_fewer_rows(session, condition)?
                {
                    return Ok(Vec::new());
                }
                return Ok(vec![self.new_row(session, table, columns, values)?]);
            }
            _ => return Ok(Vec::new()),
        };
        let relation = self.table(table)?;
        for Predicate { column, expression, .. } in filter {
            relation.column(column)?;
            check_names(relation, expression)?;
        }
        self.matching_rows(session, self.table(table)?, filter, is_plain_read)
    }

    /// Like any plain read, the subquery does not see the rows that other transactions have yet to commit.
    fn has_fewer_rows(&mut self, session: SessionId, condition: &FewerRows) -> Result<bool, SqlError> {
        if self.database.settings.engine == Engine::Mysql {
            return Err(SqlError::unsupported("INSERT ... SELECT, which takes gap locks in MySQL,"));
        }
        Ok((self.snapshot(session, &condition.count)?.len() as i64) < condition.limit)
    }

    fn matching_rows(
        &self,
        session: SessionId,
        relation: &Table,
        filter: &[Predicate],
        is_plain_read: bool,
    ) -> Result<Vec<SnapshotRow>, SqlError> {
        let transaction = self.database.sessions.get(&session).and_then(|state| state.transaction.as_ref());
        let read_view = transaction.and_then(|transaction| transaction.read_view.as_ref());
        let read_view = read_view.filter(|_| self.database.settings.uses_snapshot(is_plain_read));
        let keys: BTreeSet<Datum> = match relation.key_in(filter) {
            Some(key) => BTreeSet::from([key]),
            None => {
                let changed = read_view.iter().flat_map(|view| view.keys()).filter(|(name, _)| *name == relation.name);
                relation.rows.keys().chain(changed.map(|(_, key)| key)).cloned().collect()
            }
        };
        // InnoDB locks each row that it visits before it evaluates the filter.
        let locks_first = !is_plain_read && self.database.settings.engine == Engine::Mysql;
        let mut rows = Vec::new();
        for key in keys {
            let row = (relation.name.clone(), key.clone());
            let is_own = transaction.is_some_and(|transaction| transaction.touched.contains(&row));
            let visible = match read_view.and_then(|view| view.get(&row)) {
                Some(old) if !is_own => old.as_ref(),
                _ => relation.visible_row(&key, session),
            };
            let Some(values) = visible else { continue };
            if locks_first || self.eval_context(session, relation, Some(values)).matches(filter)? {
                rows.push(SnapshotRow { row_id: relation.row_id(&key), key, values: values.clone() });
            }
        }
        Ok(rows)
    }

    /// Executes a statement until it completes or blocks.
    pub(super) fn advance(&mut self, session: SessionId, progress: &mut Progress) -> Result<Step, SqlError> {
        let statement = progress.statement.clone();
        match &*statement {
            SqlStatement::Insert { table, ignore_conflict, returning, .. } => {
                self.insert(session, progress, table, *ignore_conflict, returning)
            }
            SqlStatement::Update { table, assignments, filter, returning } => {
                let change = Change::Set(assignments);
                self.scan(session, progress, &Scan { table, filter, locking: Locking::Wait, change, output: returning })
            }
            SqlStatement::Delete { table, filter, returning } => {
                let change = Change::Delete;
                self.scan(session, progress, &Scan { table, filter, locking: Locking::Wait, change, output: returning })
            }
            SqlStatement::Select { table, output, filter, locking: Some(locking) } => {
                let change = Change::Nothing;
                self.scan(session, progress, &Scan { table, filter, locking: *locking, change, output })
            }
            SqlStatement::Select { table, output, locking: None, .. } => {
                let relation = self.table(table)?;
                let projected = progress.snapshot.iter().map(|row| project(relation, output, &row.values));
                let rows = projected.collect::<Result<Vec<_>, _>>()?;
                Ok(Step::Done(reply(output, progress.snapshot.len() as i64, &rows)))
            }
            // The statement was blocked and has now been granted the lock.
            SqlStatement::Advisory(_) if progress.processed > 0 => Ok(Step::Done(Reply::bulk(""))),
            SqlStatement::Advisory(advisory) => Ok(self.advisory(session, advisory)),
            SqlStatement::Sleep(duration) => Ok(Step::Sleep(*duration)),
            SqlStatement::Begin
            | SqlStatement::Commit
            | SqlStatement::Rollback
            | SqlStatement::Set(..)
            | SqlStatement::Create { .. } => Ok(Step::Done(Reply::ok())),
        }
    }

    /// Locks and modifies the remaining rows of the [snapshot](Self::snapshot), in order.
    fn scan(&mut self, session: SessionId, progress: &mut Progress, scan: &Scan<'_>) -> Result<Step, SqlError> {
        while let Some(row) = progress.snapshot.get(progress.processed).cloned() {
            // PostgreSQL validates the new row before it waits for the lock, so this call is only for its errors.
            self.new_values(session, scan, &row.values)?;
            match self.lock_row(session, scan, &row)? {
                RowLock::Wait(target) => return Ok(Step::Wait(target)),
                RowLock::Skipped => {}
                RowLock::Locked(values) => {
                    let new_values = self.new_values(session, scan, &values)?;
                    let returned = new_values.as_ref().unwrap_or(&values);
                    progress.rows.push(project(self.table(scan.table)?, scan.output, returned)?);
                    progress.rows_affected += 1;
                    match scan.change {
                        Change::Nothing => {}
                        Change::Delete | Change::Set(_) => self.write_row(session, scan.table, &row.key, new_values),
                    }
                }
            }
            progress.processed += 1;
        }
        Ok(Step::Done(reply(scan.output, progress.rows_affected, &progress.rows)))
    }

    /// Returns the row's values after the change, or `None` if it is deleted.
    fn new_values(&self, session: SessionId, scan: &Scan<'_>, values: &Values) -> Result<Option<Values>, SqlError> {
        match scan.change {
            Change::Nothing => Ok(Some(values.clone())),
            Change::Delete => Ok(None),
            Change::Set(assignments) => self.apply_assignments(session, scan.table, assignments, values).map(Some),
        }
    }

    /// Locks a row and re-evaluates the filter, because the row may have changed since the snapshot.
    fn lock_row(&mut self, session: SessionId, scan: &Scan<'_>, row: &SnapshotRow) -> Result<RowLock, SqlError> {
        self.check_unchanged(session, scan.table, &row.key)?;
        let target = LockTarget::Row(scan.table.clone(), row.key.clone());
        let was_free = self.database.locks.is_free(&target);

        if !self.try_lock(&target, session, LockScope::Transaction) {
            return match scan.locking {
                Locking::SkipLocked => Ok(RowLock::Skipped),
                Locking::NoWait => Err(SqlError::row_locked(scan.table)),
                Locking::Wait => {
                    self.enqueue(&target, session, LockScope::Transaction);
                    Ok(RowLock::Wait(target))
                }
            };
        }
        let relation = self.table(scan.table)?;
        // A row that was deleted and reinserted with the same key is a different row.
        let is_same_row = relation.row_id(&row.key) == row.row_id;
        let values = if is_same_row { relation.visible_row(&row.key, session).cloned() } else { None };
        let Some(values) = values else {
            let woken = self.database.locks.release_row(&target, session);
            self.woken.extend(woken);
            return Ok(RowLock::Skipped);
        };
        let matches = self.eval_context(session, relation, Some(&values)).matches(scan.filter)?;
        // A row that does not match stays locked, except that InnoDB at `READ COMMITTED` frees one that it has just
        // locked without a wait.
        let settings = &self.database.settings;
        if !matches && was_free && (settings.engine, settings.level()) == (Engine::Mysql, Isolation::ReadCommitted) {
            self.database.locks.release_row(&target, session);
        }
        Ok(if matches { RowLock::Locked(values) } else { RowLock::Skipped })
    }

    /// Under snapshot isolation, fails if another transaction has changed a row since this one's snapshot.
    fn check_unchanged(&self, session: SessionId, table: &Arc<str>, key: &Datum) -> Result<(), SqlError> {
        let (settings, row) = (&self.database.settings, (table.clone(), key.clone()));
        let transaction = self.database.sessions.get(&session).and_then(|state| state.transaction.as_ref());
        let has_changed = transaction.is_some_and(|it| {
            it.read_view.as_ref().is_some_and(|view| view.contains_key(&row)) && !it.touched.contains(&row)
        });
        // InnoDB looks only at the newest version, and waits first if that is uncommitted.
        let is_pending = self.table(table)?.rows.get(key).is_some_and(|it| it.pending.is_some());
        let waits = settings.engine == Engine::Mysql && is_pending;
        match settings.level() == Isolation::Snapshot && has_changed && !waits {
            true => Err(SqlError::serialization_failure()),
            false => Ok(()),
        }
    }

    fn insert(
        &mut self,
        session: SessionId,
        progress: &mut Progress,
        table: &Arc<str>,
        ignore_conflict: bool,
        output: &ResultShape,
    ) -> Result<Step, SqlError> {
        let Some(SnapshotRow { key, values, .. }) = progress.snapshot.first().cloned() else {
            return Ok(Step::Done(reply(output, 0, &[])));
        };
        let relation = self.table(table)?;
        let target = LockTarget::Row(table.clone(), key.clone());
        let has_other_writer = relation
            .rows
            .get(&key)
            .and_then(|row| row.pending.as_ref())
            .is_some_and(|pending| pending.session != session);
        // An existing row is a conflict at once, even if it is locked, so the insert needs no lock. The exception is
        // a row with another session's uncommitted write: the outcome then depends on that transaction.
        let needs_lock = relation.visible_row(&key, session).is_none() || has_other_writer;
        if needs_lock && !self.try_lock(&target, session, LockScope::Transaction) {
            self.enqueue(&target, session, LockScope::Transaction);
            return Ok(Step::Wait(target));
        }
        let relation = self.table(table)?;
        if relation.visible_row(&key, session).is_none() {
            progress.rows.push(project(relation, output, &values)?);
            progress.rows_affected = 1;
            self.write_row(session, table, &key, Some(values));
            return Ok(Step::Done(reply(output, progress.rows_affected, &progress.rows)));
        }
        if ignore_conflict || self.database.settings.engine == Engine::Mysql {
            self.check_unchanged(session, table, &key)?;
        }
        if !ignore_conflict {
            return Err(SqlError::unique_violation(table));
        } else if needs_lock {
            // ON CONFLICT DO NOTHING leaves the existing row unlocked.
            let woken = self.database.locks.release_row(&target, session);
            self.woken.extend(woken);
        }
        Ok(Step::Done(reply(output, progress.rows_affected, &progress.rows)))
    }

    fn new_row(
        &mut self,
        session: SessionId,
        table: &str,
        columns: &[Arc<str>],
        values: &[SqlExpression],
    ) -> Result<SnapshotRow, SqlError> {
        let serial = self.next_serial(table, columns);
        let relation = self.table(table)?;
        let context = self.eval_context(session, relation, None);
        for column in columns {
            relation.column(column)?;
        }
        let mut row = Vec::new();
        for column in &relation.columns {
            let position = columns.iter().position(|name| *name == column.name);
            let default = serial.as_ref().filter(|_| column.is_serial).unwrap_or(&column.default);
            let expression = position.map_or(default, |index| &values[index]);
            let value = context.eval(expression, Some(column.kind))?;
            row.push(column.kind.cast(value, &column.name)?);
        }
        relation.check_constraints(&row)?;
        Ok(SnapshotRow { key: row[relation.primary].clone(), values: row.into(), row_id: 0 })
    }

    /// Takes the next number for a `bigserial` primary key, unless the `given` columns include it.
    fn next_serial(&mut self, table: &str, given: &[Arc<str>]) -> Option<SqlExpression> {
        let table = self.database.tables.get_mut(table)?;
        let primary = &table.columns[table.primary];
        if !primary.is_serial || given.contains(&primary.name) {
            return None;
        }
        table.sequence += 1;
        Some(SqlExpression::Literal(Datum::Integer(table.sequence)))
    }

    fn apply_assignments(
        &self,
        session: SessionId,
        table: &str,
        assignments: &[(Arc<str>, SqlExpression)],
        values: &Values,
    ) -> Result<Values, SqlError> {
        let relation = self.table(table)?;
        let context = self.eval_context(session, relation, Some(values));
        let mut row = values.to_vec();
        for (name, expression) in assignments {
            let index = relation.column(name)?;
            let kind = relation.columns[index].kind;
            row[index] = kind.cast(context.eval(expression, Some(kind))?, name)?;
        }
        relation.check_constraints(&row)?;
        Ok(row.into())
    }

    /// Stores an uncommitted version of a row. `values` is `None` for a delete.
    fn write_row(&mut self, session: SessionId, table: &Arc<str>, key: &Datum, values: Option<Values>) {
        if let Some(relation) = self.database.tables.get_mut(table) {
            let is_absent = relation.visible_row(key, session).is_none();
            let row = relation.rows.entry(key.clone()).or_default();
            let is_new = is_absent || row.pending.as_ref().is_some_and(|pending| pending.is_new);
            row.pending = Some(Pending { session, values, is_new });
        }
        if let Some(transaction) = self.session_mut(session).and_then(|state| state.transaction.as_mut()) {
            transaction.touched.insert((table.clone(), key.clone()));
        }
    }

    fn advisory(&mut self, session: SessionId, advisory: &Advisory) -> Step {
        let boolean = |value: bool| Step::Done(Reply::bulk(if value { "t" } else { "f" }));
        let void = Step::Done(Reply::bulk(""));
        match advisory {
            Advisory::Count => Step::Done(Reply::Integer(self.database.locks.advisory_count(session))),
            Advisory::UnlockAll => {
                let woken = self.database.locks.end_session(session);
                self.woken.extend(woken);
                void
            }
            Advisory::Call(call, key) => {
                let target = LockTarget::Advisory(key.clone());
                let scope = match call {
                    AdvisoryCall::TransactionLock | AdvisoryCall::TryTransactionLock => LockScope::Transaction,
                    _ => LockScope::Session,
                };
                match call {
                    AdvisoryCall::Lock | AdvisoryCall::TransactionLock => {
                        if self.try_lock(&target, session, scope) {
                            return void;
                        }
                        self.enqueue(&target, session, scope);
                        Step::Wait(target)
                    }
                    AdvisoryCall::TryLock | AdvisoryCall::TryTransactionLock => {
                        boolean(self.try_lock(&target, session, scope))
                    }
                    AdvisoryCall::Unlock => {
                        let woken = self.database.locks.unlock(&target, session);
                        let held = woken.is_some();
                        self.woken.extend(woken.unwrap_or_default());
                        boolean(held)
                    }
                }
            }
        }
    }

    fn try_lock(&mut self, target: &LockTarget, session: SessionId, scope: LockScope) -> bool {
        let client = self.session_mut(session).and_then(|state| state.peer);
        self.database.locks.try_acquire(target, session, scope, client)
    }

    /// Queues the session for a lock.
    fn enqueue(&mut self, target: &LockTarget, session: SessionId, scope: LockScope) {
        let client = self.session_mut(session).and_then(|state| state.peer);
        self.database.locks.enqueue(target, session, scope, client);
    }

    fn table(&self, name: &str) -> Result<&Table, SqlError> {
        self.database.tables.get(name).ok_or_else(|| SqlError::undefined_table(name))
    }

    fn eval_context<'a>(&'a self, session: SessionId, table: &'a Table, row: Option<&'a Values>) -> EvalContext<'a> {
        let transaction = self.database.sessions.get(&session).and_then(|state| state.transaction.as_ref());
        let began = transaction.map_or(self.now.wall, |transaction| transaction.began);
        EvalContext { table, row: row.map(|values| &**values), began, clock: self.now.wall }
    }
}

fn check_names(table: &Table, expression: &SqlExpression) -> Result<(), SqlError> {
    match expression {
        SqlExpression::Column(name) => table.column(name).map(|_| ()),
        SqlExpression::Trim(inner) => check_names(table, inner),
        SqlExpression::Binary(left, _, right) => check_names(table, left).and_then(|()| check_names(table, right)),
        SqlExpression::Literal(_) | SqlExpression::Quoted(_) | SqlExpression::Now | SqlExpression::ClockTimestamp => {
            Ok(())
        }
    }
}

fn check_output(table: &Table, output: &ResultShape) -> Result<(), SqlError> {
    match output {
        ResultShape::RowsAffected | ResultShape::CountStar => Ok(()),
        ResultShape::Columns(columns) => columns.iter().try_for_each(|column| table.column(column).map(|_| ())),
    }
}

/// Returns the output columns of a row.
fn project(table: &Table, output: &ResultShape, values: &Values) -> Result<Vec<Datum>, SqlError> {
    match output {
        ResultShape::RowsAffected | ResultShape::CountStar => Ok(Vec::new()),
        ResultShape::Columns(columns) => {
            columns.iter().map(|column| table.column(column).map(|index| values[index].clone())).collect()
        }
    }
}

/// Builds the reply: a row count, nil, a single value, a single row or an array of rows.
fn reply(output: &ResultShape, count: i64, rows: &[Vec<Datum>]) -> Reply {
    let ResultShape::Columns(_) = output else { return Reply::Integer(count) };
    let row = |values: &Vec<Datum>| match &values[..] {
        [value] => value.to_reply(),
        values => Reply::Array(values.iter().map(Datum::to_reply).collect()),
    };
    match rows {
        [] => Reply::Nil,
        [only] => row(only),
        rows => Reply::Array(rows.iter().map(row).collect()),
    }
}

impl std::fmt::Display for AdvisoryKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            AdvisoryKey::Number(number) => number.fmt(f),
            AdvisoryKey::Text(text) => f.write_str(text),
        }
    }
}
