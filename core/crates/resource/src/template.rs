//! The SQL and Lua of a request, with placeholders in place of its values.
//!
//! They are the statements and commands that a run builds for such a request, rendered for a reader. The exits of a
//! statement are found by giving a copy of its [`Procedure`] the reply "no row", and following it to its answer.

use locklab_guards::{Dialect, Rendering, Style, TokenType, Value};
use locklab_history::wire::Reply;
use locklab_history::{Access, CellId, Limit, Token};

use crate::redis_command::Argument;
use crate::{
    Answer, CellSpec, Exchange, Exit, KeyUse, KnownCell, Meaning, Procedure, ResourceRequest, ResourceStore, Signal,
    Statement, redis, sql,
};

/// The kind of a request, without its values.
#[derive(Clone, Copy, Debug)]
pub struct Template<'a> {
    /// The cell. One on a separate server is shown as SQL.
    pub spec: &'a CellSpec,
    /// A read or an update.
    pub access: Access,
    /// What an update adds. A debit has another statement than a deposit.
    pub amount: i64,
    /// The new state of a status, as an index into its states.
    pub to: Option<u8>,
    /// Whether a read locks its row.
    pub for_update: bool,
    /// Whether the client has a transaction open.
    pub in_transaction: bool,
    /// Whether that transaction has made a plain read, which fixes its snapshot in MySQL.
    pub has_snapshot: bool,
    /// Whether the client has a token from a lock.
    pub has_token: bool,
    /// Whether the client uses the value that the request returns.
    pub uses_value: bool,
    /// Whether it uses a read's answer to whether its key is recorded.
    pub uses_key: bool,
    /// The dialect and the names of the placeholders.
    pub style: Style<'a>,
}

impl Template<'_> {
    /// Returns what a successful request sends, apart from reads whose result the client does not use.
    pub fn exchanges(&self) -> Vec<Exchange> {
        let ignores_key = self.access == Access::Read && !self.uses_key;
        let spec = &CellSpec { keys: if ignores_key { KeyUse::Ignored } else { self.spec.keys }, ..self.spec.clone() };
        match spec.store {
            ResourceStore::Redis => Template { spec, ..*self }.commands(),
            ResourceStore::Database | ResourceStore::Separate if spec.has_only_keys() => vec![self.key_statement()],
            ResourceStore::Database | ResourceStore::Separate => Template { spec, ..*self }.statements(),
        }
    }

    /// Returns the test by which a client sees that the update would go beyond the limit, such as `value < :amount`.
    pub fn beyond_limit(&self) -> Option<String> {
        let request = ResourceRequest { access: Access::Atomic, ..self.example() };
        let test = match self.spec.limit_for(&request)? {
            Limit::Rows(rows) => format!("count >= {rows}"),
            Limit::From(state) => format!("value <> '{state}'"),
            limit @ Limit::Minimum(_) => {
                let needed = sql::within(limit, self.spec, &request).expression;
                format!("value < {}", needed.render(Rendering::Placeholders(self.style)))
            }
        };
        Some(match self.style.cell {
            Some(cell) => format!("{cell}.{test}"),
            None => test,
        })
    }

    /// Returns the Redis key of a stamp that the client reads to send it back, and its value before the first update.
    pub fn stamp_default(&self) -> Option<(String, Value)> {
        let is_read = self.access == Access::Read && self.spec.store == ResourceStore::Redis;
        let stamp = self.spec.stamp().filter(|_| is_read && self.spec.guard.detects_conflicts())?;
        Some((redis::side_key(self.spec, stamp.name), stamp.initial))
    }

    fn commands(&self) -> Vec<Exchange> {
        let commands = redis::expiring_commands(self.spec, &self.example(), Argument::Word(":keep_seconds".to_owned()));
        let mut exchanges = Vec::from_iter(commands.iter().map(|command| Exchange {
            verb: command.name(),
            text: command.listing(self.style),
            exits: Vec::new(),
            needs_found_rows: false,
        }));
        for (word, meaning) in self.redis_replies() {
            exchanges[0].exits.push(Exit { signal: Signal::Reply(word), meaning, undo: None });
        }
        exchanges
    }

    fn redis_replies(&self) -> Vec<(&'static str, Meaning)> {
        let (spec, request) = (self.spec, self.example());
        let guard_can_reject = !spec.guard.sql(&spec.guard_request(&request)).conditions.is_empty();
        match self.access {
            Access::Claim => return vec![("nil", Meaning::Refused)],
            Access::Read if spec.is_guarded_read(&request) && guard_can_reject => {
                return vec![("rejected", Meaning::Rejected)];
            }
            Access::Read => return Vec::new(),
            _ => {}
        }
        let mut replies = Vec::new();
        if spec.keys == KeyUse::Idempotent {
            replies.push(("repeated", Meaning::Repeated));
        }
        if spec.keys == KeyUse::Unique || guard_can_reject {
            replies.push(("rejected", Meaning::Rejected));
        }
        if spec.limit_for(&request).is_some() {
            replies.push((if spec.kind.sells_items() { "sold-out" } else { "refused" }, Meaning::Refused));
        }
        replies
    }

    fn statements(&self) -> Vec<Exchange> {
        let (request, one_row) = (self.example(), Reply::Integer(1));
        let mut procedure = Procedure::new(self.spec, &request, self.in_transaction, /* may_block */ false);
        let mut exchanges = Vec::new();
        loop {
            let mut statement = procedure.statement(self.spec, &request);
            let exit = self.exit(&statement, &procedure);
            self.avoid_gap_lock(&mut statement, !exchanges.is_empty());
            let select = self.split_returning(&mut statement);
            exchanges.push(self.exchange(&statement, exit));
            exchanges.extend(select.map(|select| self.exchange(&select, None)));
            if procedure.on_reply(self.spec, &request, &one_row).is_some() {
                return exchanges;
            }
        }
    }

    /// Returns the one statement of the request that looks up or inserts its key. It needs no transaction of its own.
    fn key_statement(&self) -> Exchange {
        let (spec, request) = (self.spec, self.example());
        if self.access == Access::Read {
            return self.exchange(&sql::select_key(spec, &request), None);
        }
        if spec.keys == KeyUse::Ignored {
            return self.exchange(&Statement::Insert { row: sql::key_row(spec, &request), value: None }, None);
        }
        let procedure = Procedure::new(spec, &request, /* is_in_transaction */ true, /* may_block */ false);
        let statement = procedure.statement(spec, &request);
        self.exchange(&statement, self.exit(&statement, &procedure))
    }

    /// Removes a `RETURNING` that is not used, or that MySQL lacks. Returns the SELECT that must then take its place.
    fn split_returning(&self, statement: &mut Statement) -> Option<Statement> {
        let Statement::Update { row, returning, .. } = statement else { return None };
        if returning.is_empty() || (self.uses_value && self.style.dialect == Dialect::Postgres) {
            return None;
        }
        let columns = std::mem::take(returning);
        // If the UPDATE has changed nothing, a plain read would still see the transaction's snapshot.
        self.uses_value.then(|| Statement::Select { row: row.clone(), columns, for_update: self.in_transaction })
    }

    /// In MySQL, `FOR UPDATE` on a missing key locks a gap, in which two unrelated requests deadlock when they insert.
    /// The first plain read after the lock on the cell's row sees the latest keys too.
    fn avoid_gap_lock(&self, statement: &mut Statement, has_row_lock: bool) {
        if let Statement::Select { row, for_update, .. } = statement
            && self.style.dialect == Dialect::Mysql
            && *row.table == *self.spec.key_table
        {
            *for_update &= self.has_snapshot || !has_row_lock;
        }
    }

    fn exchange(&self, statement: &Statement, exit: Option<Exit>) -> Exchange {
        Exchange {
            verb: statement.verb(),
            text: statement.render(Rendering::Placeholders(self.style)),
            exits: Vec::from_iter(exit),
            needs_found_rows: self.style.dialect == Dialect::Mysql && statement.may_change_nothing(),
        }
    }

    /// Returns what happens if the current statement of `procedure` finds or changes no row.
    fn exit(&self, statement: &Statement, procedure: &Procedure) -> Option<Exit> {
        let not_inserted = match self.style.dialect {
            Dialect::Postgres => Signal::NoInsert,
            Dialect::Mysql => Signal::DuplicateKey,
        };
        let exit = match statement {
            // A run starts with all its rows, but an application can be asked for one that does not exist.
            Statement::Select { row, .. } if row.table == self.spec.table => {
                Exit { signal: Signal::NoRow, meaning: Meaning::MissingRow, undo: None }
            }
            Statement::Update { conditions, returning, .. } => {
                let reply = if returning.is_empty() { Reply::Integer(0) } else { Reply::Nil };
                // No limit allows this value, and no guard this stamp.
                let obstacle = Reply::Array(vec![Reply::Integer(i64::MIN), Reply::Integer(i64::MAX)]);
                let row = if conditions.is_empty() { Reply::Nil } else { obstacle };
                self.follow(procedure.clone(), Signal::NoMatch, &reply, &row)
            }
            Statement::InsertRow { rows, limit: None } if !rows.is_unique => return None,
            Statement::InsertIfAbsent(_) | Statement::InsertRow { .. } => {
                self.follow(procedure.clone(), not_inserted, &Reply::Integer(0), &Reply::Nil)
            }
            _ => return None,
        };
        // An error must be caught even if it is harmless.
        (exit.meaning != Meaning::Harmless || exit.signal == Signal::DuplicateKey).then_some(exit)
    }

    /// Runs a procedure from `reply` to its answer. If it looks at the cell, it finds `row`.
    fn follow(&self, mut procedure: Procedure, signal: Signal, reply: &Reply, row: &Reply) -> Exit {
        let (request, mut undo) = (self.example(), None);
        let mut answer = procedure.on_reply(self.spec, &request, reply);
        let meaning = loop {
            match answer {
                Some(Answer::Accepted(_)) => break Meaning::Harmless,
                Some(Answer::Repeated(_)) => break Meaning::Repeated,
                Some(Answer::Rejected(_)) => break Meaning::Rejected,
                Some(Answer::Refused) => break Meaning::Refused,
                Some(Answer::Failed(_)) => break Meaning::MissingRow,
                None => {}
            }
            let statement = procedure.statement(self.spec, &request);
            if matches!(statement, Statement::Rollback | Statement::Delete(_)) {
                undo = Some(statement.render(Rendering::Placeholders(self.style)));
            }
            let reply = if matches!(statement, Statement::Select { .. }) { row } else { &Reply::Integer(1) };
            answer = procedure.on_reply(self.spec, &request, reply);
        };
        Exit { signal, meaning, undo }
    }

    /// Returns one request of this kind. Of its values, a listing shows a new state and, in Redis, the key.
    fn example(&self) -> ResourceRequest {
        let base = KnownCell { value: "0".into(), version: 0, stamp: 0, is_recorded: false };
        ResourceRequest {
            hold: 1,
            cell: CellId(0),
            access: self.access,
            id: None,
            key: format!("<{}>{}", self.style.key_name, self.style.key_suffix).into(),
            token: self.has_token.then(|| match self.spec.tokens {
                TokenType::Integer => Token::Fencing(1),
                TokenType::Text => Token::Opaque("1".into()),
            }),
            base: (self.access == Access::Write).then_some(base),
            value: self.to.map_or("0".into(), |state| self.spec.states[usize::from(state)].clone()),
            amount: self.amount,
            now_ms: 0,
            for_update: self.for_update,
            in_transaction: self.in_transaction,
            work: None,
            call_time: Default::default(),
        }
    }
}
