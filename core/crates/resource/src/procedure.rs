//! Executes one request as a sequence of SQL statements.

use locklab_history::wire::{Command, Reply};
use locklab_history::{Access, Guard};

use crate::{Answer, CellSpec, KeyUse, Reading, ResourceRequest, is_sold_out, sql};

/// The progress of a request in a database. Like those of a stored procedure, its statements take one round trip.
///
/// Most requests are one statement. An update with a key is this, with `ROLLBACK` if either statement changes no row:
///
/// ```sql
/// BEGIN
/// INSERT INTO ledger_keys (id) VALUES ('ledger:A-1') ON CONFLICT DO NOTHING
/// UPDATE ledger SET value = value + 100 WHERE id = 'ledger' RETURNING value
/// COMMIT
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Procedure {
    stage: Stage,
    /// Whether the procedure begins and ends a transaction of its own.
    has_own_transaction: bool,
    has_inserted_key: bool,
}

/// The statement that is being executed.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Stage {
    Begin,
    InsertKey,
    /// [`sql::command`].
    Main,
    /// Finds out whether the key of a read is recorded.
    LookUpKey(Reading),
    /// Reads the row for an update that has already been made.
    ReadRepeated,
    /// Reads the row to learn why an UPDATE did not match it.
    ReadUnmatched,
    /// Takes back the key of a rejected update, in a transaction that goes on.
    DeleteKey(Answer),
    End(Answer),
}

impl Procedure {
    /// Starts a request. `may_block` tells whether another session can hold a row lock.
    ///
    /// An update that may have to wait runs in a transaction. If its client disconnects meanwhile, it is then rolled
    /// back, instead of taking effect without anybody getting its result.
    pub fn new(spec: &CellSpec, request: &ResourceRequest, is_in_transaction: bool, may_block: bool) -> Procedure {
        let needs_transaction = request.access.is_update() && (may_block || spec.keys != KeyUse::Ignored);
        let has_own_transaction = needs_transaction && !is_in_transaction;
        let stage = if has_own_transaction { Stage::Begin } else { first_stage(spec, request) };
        Procedure { stage, has_own_transaction, has_inserted_key: false }
    }

    /// Returns the statement that stands for the whole request in a history.
    pub fn main_statement(spec: &CellSpec, request: &ResourceRequest) -> Command {
        let stage = if spec.keys == KeyUse::Unique { first_stage(spec, request) } else { Stage::Main };
        Procedure { stage, has_own_transaction: false, has_inserted_key: false }.statement(spec, request)
    }

    /// Returns the statement to execute now.
    pub fn statement(&self, spec: &CellSpec, request: &ResourceRequest) -> Command {
        let table = &spec.table;
        let key = || format!("'{}:{}'", spec.name, request.key);
        Command::sql(&match &self.stage {
            Stage::Begin => "BEGIN".to_owned(),
            Stage::InsertKey => format!("INSERT INTO {table}_keys (id) VALUES ({}) ON CONFLICT DO NOTHING", key()),
            Stage::Main => return sql::command(spec, request),
            Stage::LookUpKey(_) => {
                // A read that bypasses the snapshot must see the latest keys too.
                let locking = if spec.is_locking_read(request) { " FOR UPDATE" } else { "" };
                format!("SELECT id FROM {table}_keys WHERE id = {}{locking}", key())
            }
            // A plain read could see an old snapshot.
            Stage::ReadRepeated | Stage::ReadUnmatched => sql::select(spec, request.in_transaction),
            Stage::DeleteKey(_) => format!("DELETE FROM {table}_keys WHERE id = {}", key()),
            Stage::End(Answer::Accepted(_)) => "COMMIT".to_owned(),
            Stage::End(_) => "ROLLBACK".to_owned(),
        })
    }

    /// Returns whether the current statement comes after the main one, or in its place.
    pub fn is_following_up(&self, spec: &CellSpec) -> bool {
        match self.stage {
            Stage::Begin | Stage::InsertKey => false,
            Stage::Main => self.has_inserted_key && spec.keys == KeyUse::Unique,
            Stage::LookUpKey(_) | Stage::ReadRepeated | Stage::ReadUnmatched | Stage::DeleteKey(_) | Stage::End(_) => {
                true
            }
        }
    }

    /// Handles the reply to [`Procedure::statement`]. Returns the answer, or `None` if another statement follows.
    pub fn on_reply(&mut self, spec: &CellSpec, request: &ResourceRequest, reply: &Reply) -> Option<Answer> {
        self.stage = match (self.stage.clone(), reply) {
            (Stage::End(_), Reply::Error(error)) => return Some(Answer::Failed(error.as_str().into())),
            (_, Reply::Error(error)) => Stage::End(Answer::Failed(error.as_str().into())),
            (Stage::End(answer), _) => return Some(answer),
            (Stage::Begin, _) => first_stage(spec, request),
            (Stage::InsertKey, Reply::Integer(0)) => match spec.keys {
                KeyUse::Idempotent => Stage::ReadRepeated,
                KeyUse::Unique => Stage::End(Answer::Rejected(request.key.clone())),
                KeyUse::Ignored | KeyUse::Recorded => Stage::Main,
            },
            (Stage::InsertKey, _) => {
                self.has_inserted_key = true;
                Stage::Main
            }
            (Stage::Main, _) => after_main(spec, request, reply),
            (Stage::LookUpKey(reading), row) => {
                Stage::End(Answer::Accepted(Reading { is_recorded: *row != Reply::Nil, ..reading }))
            }
            (Stage::ReadRepeated, row) => Stage::End(Answer::Repeated(reading(spec, row))),
            (Stage::ReadUnmatched, row) if self.has_inserted_key && !self.has_own_transaction => {
                Stage::DeleteKey(why_unmatched(spec, request, row))
            }
            (Stage::ReadUnmatched, row) => Stage::End(why_unmatched(spec, request, row)),
            (Stage::DeleteKey(answer), _) => Stage::End(answer),
        };
        match &self.stage {
            Stage::End(answer) if !self.has_own_transaction => Some(answer.clone()),
            _ => None,
        }
    }
}

fn first_stage(spec: &CellSpec, request: &ResourceRequest) -> Stage {
    if request.access.is_update() && spec.keys != KeyUse::Ignored { Stage::InsertKey } else { Stage::Main }
}

fn after_main(spec: &CellSpec, request: &ResourceRequest, reply: &Reply) -> Stage {
    let accepted = |reading| Stage::End(Answer::Accepted(reading));
    match (request.access, reply) {
        // If the transaction was aborted, PostgreSQL replies to COMMIT with the tag ROLLBACK.
        (Access::Commit, Reply::Status(tag)) if tag != "COMMIT" => Stage::End(Answer::Failed(tag.to_string().into())),
        (Access::Begin | Access::Commit | Access::Rollback | Access::Call, _) => accepted(Reading::default()),
        (Access::Read, Reply::Nil) if spec.read_token(request).is_some() => Stage::ReadUnmatched,
        (Access::Atomic, Reply::Nil) | (Access::Write | Access::Replace, Reply::Integer(0)) => Stage::ReadUnmatched,
        (Access::Read, row) if spec.keys != KeyUse::Ignored => Stage::LookUpKey(reading(spec, row)),
        (Access::Read | Access::Atomic, row) => accepted(reading(spec, row)),
        (Access::Write | Access::Replace, _) => {
            let next_version = request.base.as_ref().map_or(0, |base| base.stamp + 1);
            let stamp = if spec.guard == Guard::Version { next_version } else { request.now_ms };
            accepted(Reading { value: request.value.clone(), stamp, is_recorded: false })
        }
    }
}

fn why_unmatched(spec: &CellSpec, request: &ResourceRequest, row: &Reply) -> Answer {
    if *row == Reply::Nil {
        return Answer::Failed("no such row".into());
    }
    let Reading { value, stamp, .. } = reading(spec, row);
    let stamp_text = columns(row).get(1).and_then(Reply::text).unwrap_or_default();
    let guard_admits_atomic_update = match spec.guard {
        Guard::Fencing => request.fencing_token().is_some_and(|token| token as i64 >= stamp),
        Guard::StateMachine => stamp_text == "new",
        Guard::None | Guard::Version | Guard::Timestamp | Guard::UniqueKey => true,
    };
    if request.access == Access::Atomic && guard_admits_atomic_update && is_sold_out(spec.kind, &value) {
        Answer::SoldOut
    } else {
        Answer::Rejected(stamp_text.into())
    }
}

fn reading(spec: &CellSpec, row: &Reply) -> Reading {
    let columns = columns(row);
    let value = spec.value_or_empty(columns.first().and_then(Reply::text));
    Reading { value, stamp: columns.get(1).and_then(Reply::integer).unwrap_or(0), is_recorded: false }
}

fn columns(row: &Reply) -> &[Reply] {
    if let Reply::Array(columns) = row { columns } else { std::slice::from_ref(row) }
}
