//! A recursive-descent parser for the SQL subset.

use std::sync::Arc;

use locklab_history::time::Span;

use super::super::SqlError;
use super::super::datum::{Datum, Type};
use super::lexer::{Token, tokenize};
use super::statement::{
    Advisory, AdvisoryCall, AdvisoryKey, BinaryOperator, Column, FewerRows, Locking, Predicate, ResultShape,
    SessionParameter, SqlComparison, SqlExpression, SqlStatement,
};

impl SqlStatement {
    /// Parses one statement.
    ///
    /// # Errors
    ///
    /// Returns 42601 at the first unexpected token, or 0A000 for a PostgreSQL feature that the model lacks.
    pub fn parse(text: &str) -> Result<SqlStatement, SqlError> {
        let tokens = tokenize(text)?;
        let mut parser = Parser { tokens: &tokens, operators: 0 };
        let statement = parser.statement()?;
        match parser.tokens {
            [] => Ok(statement),
            [next, ..] => Err(SqlError::syntax(next.text())),
        }
    }
}

/// The maximum number of binary operators and `trim` calls in one statement. This bounds the depth of expressions, so
/// that recursion cannot overflow the stack.
const MAX_OPERATORS: usize = 20;

struct Parser<'a> {
    tokens: &'a [Token],
    /// The number of binary operators and `trim` calls so far: see [`MAX_OPERATORS`].
    operators: usize,
}

impl<'a> Parser<'a> {
    fn statement(&mut self) -> Result<SqlStatement, SqlError> {
        match self.word()?.as_str() {
            "begin" => Ok(SqlStatement::Begin),
            "commit" => Ok(SqlStatement::Commit),
            "rollback" => Ok(SqlStatement::Rollback),
            "set" => self.set(),
            "create" => self.create(),
            "insert" => self.insert(),
            "update" => self.update(),
            "delete" => self.delete(),
            "select" => self.select(),
            other => Err(SqlError::syntax(other)),
        }
    }

    fn set(&mut self) -> Result<SqlStatement, SqlError> {
        let setting = match self.word()?.as_str() {
            "lock_timeout" => SessionParameter::LockTimeout,
            "statement_timeout" => SessionParameter::StatementTimeout,
            "idle_in_transaction_session_timeout" => SessionParameter::IdleInTransaction,
            other => return Err(SqlError::unsupported(&format!("the setting {other}"))),
        };
        if !self.eat_keyword("to") {
            self.expect_punct("=")?;
        }
        let millis = self.integer()?;
        let millis = u64::try_from(millis).ok().filter(|millis| *millis <= i32::MAX as u64);
        let millis = millis.ok_or_else(|| SqlError::new("22023", "timeout must be between 0 and 2147483647 ms"))?;
        Ok(SqlStatement::Set(setting, Span::from_millis(millis)))
    }

    fn create(&mut self) -> Result<SqlStatement, SqlError> {
        self.expect_keyword("table")?;
        let table = self.name()?;
        self.expect_punct("(")?;
        let mut columns = Vec::new();
        let mut primary = None;
        loop {
            let (column, is_primary) = self.column()?;
            if is_primary && primary.replace(columns.len()).is_some() {
                return Err(SqlError::new(
                    "42P16",
                    format!("multiple primary keys for table \"{table}\" are not allowed"),
                ));
            }
            columns.push(column);
            if !self.eat_punct(",") {
                break;
            }
        }
        self.expect_punct(")")?;
        let primary = primary.ok_or_else(|| SqlError::unsupported("a table without a primary key"))?;
        Ok(SqlStatement::Create { table, columns, primary })
    }

    /// Parses a column definition. Also returns whether the column is the primary key.
    fn column(&mut self) -> Result<(Column, bool), SqlError> {
        let name = self.name()?;
        let type_name = self.word()?;
        let is_serial = type_name == "bigserial";
        let kind = match type_name.as_str() {
            "bigint" | "bigserial" => Type::Integer,
            "text" => Type::Text,
            "timestamptz" => Type::Timestamp,
            other => return Err(SqlError::unsupported(&format!("the type {other}"))),
        };
        let default = SqlExpression::Literal(Datum::Null);
        let mut column = Column { name, kind, is_serial, not_null: false, default, check: None };
        let mut primary = false;
        loop {
            if self.eat_keyword("primary") {
                self.expect_keyword("key")?;
                (primary, column.not_null) = (true, true);
            } else if self.eat_keyword("not") {
                self.expect_keyword("null")?;
                column.not_null = true;
            } else if self.eat_keyword("default") {
                column.default = self.term()?;
            } else if self.eat_keyword("check") {
                self.expect_punct("(")?;
                column.check = Some(self.condition()?);
                self.expect_punct(")")?;
            } else if is_serial && !primary {
                return Err(SqlError::unsupported("a bigserial that is not the primary key"));
            } else {
                return Ok((column, primary));
            }
        }
    }

    fn insert(&mut self) -> Result<SqlStatement, SqlError> {
        self.expect_keyword("into")?;
        let table = self.name()?;
        self.expect_punct("(")?;
        let columns = self.comma_separated(Parser::name)?;
        self.expect_punct(")")?;
        let (values, condition) = if self.eat_keyword("select") {
            (self.comma_separated(Parser::expression)?, Some(self.fewer_rows()?))
        } else {
            (self.values()?, None)
        };
        if columns.len() != values.len() {
            let more = if values.len() > columns.len() {
                "expressions than target columns"
            } else {
                "target columns than expressions"
            };
            return Err(SqlError::new("42601", format!("INSERT has more {more}")));
        }
        let ignore_conflict = self.eat_keyword("on");
        if ignore_conflict {
            self.expect_keyword("conflict")?;
            self.expect_keyword("do")?;
            self.expect_keyword("nothing")?;
        }
        Ok(SqlStatement::Insert { table, columns, values, condition, ignore_conflict, returning: self.returning()? })
    }

    fn values(&mut self) -> Result<Vec<SqlExpression>, SqlError> {
        self.expect_keyword("values")?;
        self.expect_punct("(")?;
        let values = self.comma_separated(Parser::expression)?;
        self.expect_punct(")")?;
        Ok(values)
    }

    fn fewer_rows(&mut self) -> Result<FewerRows, SqlError> {
        self.expect_keyword("where")?;
        self.expect_punct("(")?;
        self.expect_keyword("select")?;
        let count @ SqlStatement::Select { output: ResultShape::CountStar, .. } = self.select()? else {
            return Err(SqlError::unsupported("a subquery other than count(*)"));
        };
        self.expect_punct(")")?;
        self.expect_punct("<")?;
        Ok(FewerRows { count: Box::new(count), limit: self.integer()? })
    }

    fn update(&mut self) -> Result<SqlStatement, SqlError> {
        let table = self.name()?;
        self.expect_keyword("set")?;
        let assignments = self.comma_separated(|parser| {
            let column = parser.name()?;
            parser.expect_punct("=")?;
            Ok((column, parser.expression()?))
        })?;
        let filter = self.filter()?;
        Ok(SqlStatement::Update { table, assignments, filter, returning: self.returning()? })
    }

    fn delete(&mut self) -> Result<SqlStatement, SqlError> {
        self.expect_keyword("from")?;
        let table = self.name()?;
        let filter = self.filter()?;
        Ok(SqlStatement::Delete { table, filter, returning: self.returning()? })
    }

    fn select(&mut self) -> Result<SqlStatement, SqlError> {
        if self.eat_keyword("pg_sleep") {
            return self.sleep();
        }
        if let Some(Token::Word(name)) = self.tokens.first()
            && name.starts_with("pg_")
        {
            return self.advisory();
        }
        let output = if self.eat_keyword("count") {
            self.expect_punct("(")?;
            self.expect_punct("*")?;
            self.expect_punct(")")?;
            ResultShape::CountStar
        } else {
            ResultShape::Columns(self.comma_separated(Parser::name)?)
        };
        self.expect_keyword("from")?;
        let table = self.name()?;
        if *table == *"pg_locks" {
            return self.pg_locks_query(&output);
        }
        let filter = self.filter()?;
        let locking = if self.eat_keyword("for") {
            self.expect_keyword("update")?;
            Some(self.locking()?)
        } else {
            None
        };
        if locking.is_some() && output == ResultShape::CountStar {
            return Err(SqlError::new("0A000", "FOR UPDATE is not allowed with aggregate functions"));
        }
        Ok(SqlStatement::Select { table, output, filter, locking })
    }

    fn sleep(&mut self) -> Result<SqlStatement, SqlError> {
        self.expect_punct("(")?;
        let micros = match self.next()? {
            Token::Number(digits) => parse_seconds(digits)?,
            other => return Err(SqlError::syntax(other.text())),
        };
        self.expect_punct(")")?;
        Ok(SqlStatement::Sleep(Span(micros.unsigned_abs())))
    }

    fn locking(&mut self) -> Result<Locking, SqlError> {
        if self.eat_keyword("nowait") {
            return Ok(Locking::NoWait);
        }
        if self.eat_keyword("skip") {
            self.expect_keyword("locked")?;
            return Ok(Locking::SkipLocked);
        }
        Ok(Locking::Wait)
    }

    fn advisory(&mut self) -> Result<SqlStatement, SqlError> {
        let function = self.word()?;
        let call = match function.as_str() {
            "pg_advisory_lock" => AdvisoryCall::Lock,
            "pg_try_advisory_lock" => AdvisoryCall::TryLock,
            "pg_advisory_unlock" => AdvisoryCall::Unlock,
            "pg_advisory_xact_lock" => AdvisoryCall::TransactionLock,
            "pg_try_advisory_xact_lock" => AdvisoryCall::TryTransactionLock,
            "pg_advisory_unlock_all" => {
                self.expect_punct("(")?;
                self.expect_punct(")")?;
                return Ok(SqlStatement::Advisory(Advisory::UnlockAll));
            }
            other => return Err(SqlError::new("42883", format!("function {other} does not exist"))),
        };
        self.expect_punct("(")?;
        let key = if self.eat_keyword("hashtext") {
            self.expect_punct("(")?;
            let text = self.string_literal()?;
            self.expect_punct(")")?;
            AdvisoryKey::Text(text)
        } else {
            AdvisoryKey::Number(self.integer()?)
        };
        self.expect_punct(")")?;
        Ok(SqlStatement::Advisory(Advisory::Call(call, key)))
    }

    /// Parses the only supported `pg_locks` query, which counts the session's advisory locks.
    fn pg_locks_query(&mut self, output: &ResultShape) -> Result<SqlStatement, SqlError> {
        self.expect_keyword("where")?;
        self.expect_keyword("locktype")?;
        self.expect_punct("=")?;
        let advisory = *self.string_literal()? == *"advisory";
        self.expect_keyword("and")?;
        self.expect_keyword("pid")?;
        self.expect_punct("=")?;
        self.expect_keyword("pg_backend_pid")?;
        self.expect_punct("(")?;
        self.expect_punct(")")?;
        if !advisory || *output != ResultShape::CountStar {
            return Err(SqlError::unsupported("this pg_locks query"));
        }
        Ok(SqlStatement::Advisory(Advisory::Count))
    }

    fn returning(&mut self) -> Result<ResultShape, SqlError> {
        if self.eat_keyword("returning") {
            Ok(ResultShape::Columns(self.comma_separated(Parser::name)?))
        } else {
            Ok(ResultShape::RowsAffected)
        }
    }

    /// Parses the `WHERE` clause. It is mandatory, so that a statement cannot lock or modify every row by accident.
    fn filter(&mut self) -> Result<Vec<Predicate>, SqlError> {
        self.expect_keyword("where")?;
        let mut conditions = vec![self.condition()?];
        while self.eat_keyword("and") {
            conditions.push(self.condition()?);
        }
        Ok(conditions)
    }

    fn condition(&mut self) -> Result<Predicate, SqlError> {
        let column = self.name()?;
        let comparison = match self.next()? {
            Token::Punct("=") => SqlComparison::Equal,
            Token::Punct("<>") => SqlComparison::NotEqual,
            Token::Punct("<") => SqlComparison::Less,
            Token::Punct("<=") => SqlComparison::LessOrEqual,
            Token::Punct(">") => SqlComparison::Greater,
            Token::Punct(">=") => SqlComparison::GreaterOrEqual,
            other => return Err(SqlError::syntax(other.text())),
        };
        Ok(Predicate { column, comparison, expression: self.expression()? })
    }

    fn expression(&mut self) -> Result<SqlExpression, SqlError> {
        let mut left = self.term()?;
        loop {
            let operator = match self.tokens.first() {
                Some(Token::Punct("+")) => BinaryOperator::Plus,
                Some(Token::Punct("-")) => BinaryOperator::Minus,
                Some(Token::Punct("||")) => BinaryOperator::Concat,
                _ => return Ok(left),
            };
            self.next()?;
            self.count_operator()?;
            left = SqlExpression::Binary(Box::new(left), operator, Box::new(self.term()?));
        }
    }

    fn term(&mut self) -> Result<SqlExpression, SqlError> {
        match self.next()?.clone() {
            Token::Number(digits) => Ok(SqlExpression::Literal(Datum::Integer(parse_integer(&digits, false)?))),
            Token::Punct("-") => match self.next()? {
                Token::Number(digits) => Ok(SqlExpression::Literal(Datum::Integer(parse_integer(digits, true)?))),
                other => Err(SqlError::syntax(other.text())),
            },
            Token::Quoted(text) => Ok(SqlExpression::Quoted(Arc::from(text))),
            Token::Word(word) => self.identifier_term(&word),
            other => Err(SqlError::syntax(other.text())),
        }
    }

    fn identifier_term(&mut self, word: &str) -> Result<SqlExpression, SqlError> {
        let is_call = matches!(self.tokens.first(), Some(Token::Punct("(")));
        match (word, is_call) {
            ("null", false) => Ok(SqlExpression::Literal(Datum::Null)),
            ("interval", false) => {
                let text = self.string_literal()?;
                parse_interval(&text).map(|micros| SqlExpression::Literal(Datum::Interval(micros))).ok_or_else(|| {
                    SqlError::unsupported(&format!("the interval format '{text}' (use '250 ms' or '5 seconds')"))
                })
            }
            (_, false) if !is_reserved(word) => Ok(SqlExpression::Column(Arc::from(word))),
            (_, false) => Err(SqlError::syntax(word)),
            ("now" | "clock_timestamp", true) => {
                self.expect_punct("(")?;
                self.expect_punct(")")?;
                Ok(if word == "now" { SqlExpression::Now } else { SqlExpression::ClockTimestamp })
            }
            ("to_timestamp", true) => {
                self.expect_punct("(")?;
                let negative = self.eat_punct("-");
                let micros = match self.next()? {
                    Token::Number(digits) => parse_seconds(digits)?,
                    other => return Err(SqlError::syntax(other.text())),
                };
                // The argument is either seconds, or milliseconds followed by `/ 1000.0`.
                let divisor = if self.eat_punct("/") { Some(self.next()?) } else { None };
                let micros = match divisor {
                    None => micros,
                    Some(divisor) if divisor.text() == "1000.0" => micros / 1_000,
                    Some(other) => return Err(SqlError::syntax(other.text())),
                };
                self.expect_punct(")")?;
                let micros = if negative { -micros } else { micros };
                Ok(SqlExpression::Literal(Datum::Timestamp(micros)))
            }
            ("trim", true) => {
                self.count_operator()?;
                self.expect_punct("(")?;
                let inner = self.expression()?;
                self.expect_punct(")")?;
                Ok(SqlExpression::Trim(Box::new(inner)))
            }
            (other, true) => Err(SqlError::new("42883", format!("function {other} does not exist"))),
        }
    }

    fn count_operator(&mut self) -> Result<(), SqlError> {
        self.operators += 1;
        if self.operators > MAX_OPERATORS { Err(SqlError::new("54001", "stack depth limit exceeded")) } else { Ok(()) }
    }

    fn comma_separated<T>(
        &mut self,
        mut parse_item: impl FnMut(&mut Self) -> Result<T, SqlError>,
    ) -> Result<Vec<T>, SqlError> {
        let mut items = vec![parse_item(self)?];
        while self.eat_punct(",") {
            items.push(parse_item(self)?);
        }
        Ok(items)
    }

    fn next(&mut self) -> Result<&'a Token, SqlError> {
        let (next, rest) = self.tokens.split_first().ok_or_else(|| SqlError::syntax(""))?;
        self.tokens = rest;
        Ok(next)
    }

    fn word(&mut self) -> Result<String, SqlError> {
        match self.next()? {
            Token::Word(word) => Ok(word.clone()),
            other => Err(SqlError::syntax(other.text())),
        }
    }

    /// Parses a table or column name.
    fn name(&mut self) -> Result<Arc<str>, SqlError> {
        let word = self.word()?;
        if is_reserved(&word) { Err(SqlError::syntax(&word)) } else { Ok(Arc::from(word)) }
    }

    fn string_literal(&mut self) -> Result<Arc<str>, SqlError> {
        match self.next()? {
            Token::Quoted(text) => Ok(Arc::from(text.as_str())),
            other => Err(SqlError::syntax(other.text())),
        }
    }

    fn integer(&mut self) -> Result<i64, SqlError> {
        let negative = self.eat_punct("-");
        match self.next()? {
            Token::Number(digits) => parse_integer(digits, negative),
            other => Err(SqlError::syntax(other.text())),
        }
    }

    fn expect_keyword(&mut self, expected: &str) -> Result<(), SqlError> {
        match self.next()? {
            Token::Word(word) if word == expected => Ok(()),
            other => Err(SqlError::syntax(other.text())),
        }
    }

    fn expect_punct(&mut self, expected: &str) -> Result<(), SqlError> {
        match self.next()? {
            Token::Punct(punct) if *punct == expected => Ok(()),
            other => Err(SqlError::syntax(other.text())),
        }
    }

    fn eat_keyword(&mut self, expected: &str) -> bool {
        let found = matches!(self.tokens.first(), Some(Token::Word(word)) if word == expected);
        if found {
            self.tokens = &self.tokens[1..];
        }
        found
    }

    fn eat_punct(&mut self, expected: &str) -> bool {
        let found = matches!(self.tokens.first(), Some(Token::Punct(punct)) if *punct == expected);
        if found {
            self.tokens = &self.tokens[1..];
        }
        found
    }
}

/// Parses a single-unit interval such as `5 seconds` into microseconds.
fn parse_interval(text: &str) -> Option<i64> {
    let (number, unit) = text.split_once(' ')?;
    let unit_micros = match unit {
        "ms" | "millisecond" | "milliseconds" => 1_000,
        "s" | "sec" | "secs" | "second" | "seconds" => 1_000_000,
        "min" | "mins" | "minute" | "minutes" => 60_000_000,
        "h" | "hour" | "hours" => 3_600_000_000,
        _ => return None,
    };
    number.parse::<i64>().ok()?.checked_mul(unit_micros)
}

/// Covers the PostgreSQL reserved words that are relevant to this grammar.
fn is_reserved(word: &str) -> bool {
    const RESERVED: [&str; 21] = [
        "and",
        "check",
        "create",
        "default",
        "do",
        "for",
        "from",
        "into",
        "not",
        "null",
        "on",
        "or",
        "order",
        "primary",
        "returning",
        "select",
        "table",
        "to",
        "limit",
        "union",
        "where",
    ];
    RESERVED.contains(&word)
}

fn parse_integer(digits: &str, negative: bool) -> Result<i64, SqlError> {
    if digits.contains('.') {
        return Err(SqlError::unsupported("a fractional number"));
    }
    let signed = if negative { format!("-{digits}") } else { digits.to_owned() };
    signed.parse().map_err(|_| SqlError::new("22003", "bigint out of range"))
}

/// Parses seconds with up to six decimal places into microseconds.
fn parse_seconds(digits: &str) -> Result<i64, SqlError> {
    /// About 73,000 years, which leaves room to add and subtract times without overflow.
    const MAX_MICROS: i64 = i64::MAX / 4;
    let (seconds, fraction) = digits.split_once('.').unwrap_or((digits, ""));
    let is_valid = fraction.len() <= 6 && fraction.bytes().all(|byte| byte.is_ascii_digit());
    let fraction = if is_valid { format!("{fraction:0<6}").parse::<i64>().ok() } else { None };
    let seconds = seconds.parse::<i64>().ok().and_then(|seconds| seconds.checked_mul(1_000_000));
    let total = seconds.zip(fraction).and_then(|(seconds, fraction)| seconds.checked_add(fraction));
    total.filter(|total| *total < MAX_MICROS).ok_or_else(|| SqlError::new("22008", "timestamp out of range"))
}
