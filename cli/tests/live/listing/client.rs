//! Follows a printed program to the letter, as a colleague's code would.

use std::collections::BTreeMap;

use locklab_core::history::{CellId, PlannedEffect, ResourceKind};

use super::server::{NOT_AN_INTEGER, SqlReply};
use super::text::{Action, Condition, Limit, Line, Step};
use super::world::World;

/// More lines than any operation needs.
const MAX_LINES: usize = 200;

/// What has gone wrong, in words.
pub type Harm = String;

/// What a client is asked to do.
#[derive(Clone, Debug)]
pub struct Operation {
    pub id: String,
    /// What it appends to a register.
    pub word: String,
    pub effects: Vec<PlannedEffect>,
    pub program: Vec<Line>,
}

impl Operation {
    /// Returns what it adds to the cell with this index.
    pub fn amount(&self, cell: usize) -> i64 {
        self.effects.iter().filter(|it| it.step.cell == Some(CellId(cell as u8))).map(|it| it.amount).sum()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    Running,
    Succeeded,
    Stopped,
    Crashed,
}

/// One delivery of an operation.
pub struct Client {
    pub operation: Operation,
    pub state: State,
    session: usize,
    /// The index of the next line.
    next: usize,
    lines_run: usize,
    /// What it has read, by the name of its placeholder.
    variables: BTreeMap<String, String>,
    /// The variables when it last went back.
    failed_with: Option<BTreeMap<String, String>>,
    failed_attempts: usize,
    /// The condition that the last step has made true.
    signal: Option<Condition>,
    has_found_key: bool,
    is_in_transaction: bool,
}

/// Whether a client can go on at once after a line.
#[derive(PartialEq, Eq)]
enum Flow {
    On,
    Yield,
}

impl Client {
    pub fn new(operation: Operation, session: usize) -> Client {
        Client {
            operation,
            state: State::Running,
            session,
            next: 0,
            lines_run: 0,
            variables: BTreeMap::new(),
            failed_with: None,
            failed_attempts: 0,
            signal: None,
            has_found_key: false,
            is_in_transaction: false,
        }
    }

    pub fn is_at(&self, step: Step) -> bool {
        self.operation.program.get(self.next).and_then(Line::step) == Some(step)
    }

    /// Runs through the next step of this kind, if there is one, unless it must wait or go back first.
    pub fn run_through(&mut self, step: Step, world: &mut World) -> Result<(), Harm> {
        let program = &self.operation.program;
        let Some(last) = (self.next..program.len()).find(|line| program[*line].step() == Some(step)) else {
            return Ok(());
        };
        let follow_ups = program[last + 1..].iter().take_while(|line| line.is_follow_up()).count();
        self.run_to(last + follow_ups, world)
    }

    /// Runs to the end, unless it must wait or go back first.
    pub fn run_on(&mut self, world: &mut World) -> Result<(), Harm> {
        self.run_to(self.operation.program.len(), world)
    }

    pub fn crash(&mut self, world: &mut World) {
        if self.state == State::Running {
            self.state = State::Crashed;
            world.holder.take_if(|holder| *holder == self.session);
            world.working.remove(&self.session);
            world.server.disconnect(self.session);
        }
    }

    fn run_to(&mut self, last: usize, world: &mut World) -> Result<(), Harm> {
        while self.state == State::Running && self.next <= last {
            self.lines_run += 1;
            if self.lines_run > MAX_LINES {
                return Err("a client never ends".into());
            }
            if self.run_line(world)? == Flow::Yield {
                break;
            }
        }
        Ok(())
    }

    fn run_line(&mut self, world: &mut World) -> Result<Flow, Harm> {
        world.working.remove(&self.session);
        let line = self.operation.program.get(self.next).cloned();
        if !matches!(line, Some(Line::Branch(..))) && self.signal.take() == Some(Condition::Duplicate) {
            return Err("error 1062 is not caught".into());
        }
        let Some(line) = line else { return self.end(State::Succeeded, world) };
        match line {
            Line::Lock if world.holder.is_none() => {
                world.holder = Some(self.session);
                world.clock += 1;
                self.variables.insert("fencing_token".into(), world.clock.to_string());
            }
            Line::Lock => match self.operation.program[self.next + 1] {
                Line::Branch(Condition::LockTaken, _) => self.signal = Some(Condition::LockTaken),
                _ => return Ok(Flow::Yield),
            },
            Line::Unlock => self.unlock(world)?,
            Line::Work => {
                world.has_overlap |= !world.working.is_empty();
                world.working.insert(self.session);
                world.work_count += 1;
                self.renew(world)?;
            }
            Line::Call { key } => {
                let key = key.map(|key| self.bind_word(&key, world)).transpose()?;
                if key.is_none_or(|key| world.call_keys.insert(key)) {
                    world.calls.push(self.operation.id.clone());
                }
            }
            Line::Sql { statement, .. } => {
                if self.send_sql(&statement, world)? == Flow::Yield {
                    return Ok(Flow::Yield);
                }
            }
            Line::Redis { words, script } => self.send_redis(&words, script, world)?,
            Line::Branch(condition, actions) if self.holds(&condition, world)? => {
                self.signal = None;
                self.next += 1;
                return self.act(&actions, &condition, world);
            }
            Line::DriverCommit if !world.has_autocommit => _ = self.send_sql("COMMIT", world)?,
            Line::Branch(..) | Line::DriverCommit | Line::Renewal(_) | Line::Redelivery => {}
        }
        self.next += 1;
        Ok(Flow::On)
    }

    fn holds(&self, condition: &Condition, world: &mut World) -> Result<bool, Harm> {
        Ok(match condition {
            Condition::KeyFound => self.has_found_key,
            Condition::MarkedDone => self.variables.get("value").is_some_and(|value| value != "0"),
            Condition::EntryFound => self.variables.contains_key("value"),
            Condition::Missing(name) => !self.variables.contains_key(name),
            Condition::Test { unless_key_found: true, .. } if self.has_found_key => false,
            Condition::Test { words: [left, operator, right], .. } => {
                let (left, right) = (self.variable(&left.replace('.', "_"))?, self.bind_word(right, world)?);
                match operator.as_str() {
                    "<" => number(&left) < number(&right),
                    ">=" => number(&left) >= number(&right),
                    _ => left != right.trim_matches('\''),
                }
            }
            signal => self.signal.as_ref() == Some(signal),
        })
    }

    fn act(&mut self, actions: &[Action], condition: &Condition, world: &mut World) -> Result<Flow, Harm> {
        for action in actions {
            match action {
                Action::Sql(statement) => _ = self.send_sql(statement, world)?,
                Action::Unlock => self.unlock(world)?,
                Action::GoOn => {}
                Action::Use(value) => {
                    let Condition::Missing(name) = condition else { panic!("nothing is missing") };
                    self.variables.insert(name.clone(), value.clone());
                }
                Action::SkipPast(verb) => self.skip(verb),
                Action::GoBack { verb, index, limit } => {
                    let is_same = self.failed_with.replace(self.variables.clone()) == self.failed_with;
                    self.failed_attempts += 1;
                    match limit {
                        Limit::Attempts(last, end) if self.failed_attempts == *last => {
                            return self.act(end, condition, world);
                        }
                        Limit::SameDataTwice(end) if is_same => return self.act(end, condition, world),
                        _ => {}
                    }
                    let mut earlier = (0..self.next).filter(|line| self.operation.program[*line].verb() == verb);
                    self.next = earlier.nth(*index).expect("the line to go back to");
                    return Ok(Flow::Yield);
                }
                Action::TryAgain => {
                    self.next = self.operation.program[..self.next].iter().rposition(|it| it.step().is_some()).unwrap();
                    return Ok(Flow::Yield);
                }
                Action::Succeed => return self.end(State::Succeeded, world),
                Action::Stop => return self.end(State::Stopped, world),
            }
        }
        self.signal = None;
        Ok(Flow::On)
    }

    fn skip(&mut self, verb: &str) {
        let mut rest = self.operation.program[self.next..].iter();
        self.next += 1 + rest.position(|line| line.verb() == verb).expect("the line to skip to");
    }

    fn renew(&mut self, world: &mut World) -> Result<(), Harm> {
        for line in self.operation.program.clone() {
            if let Line::Renewal(statement) = line {
                self.send_sql(&statement, world)?;
            }
        }
        Ok(())
    }

    fn unlock(&mut self, world: &mut World) -> Result<(), Harm> {
        world.holder.take_if(|holder| *holder == self.session);
        let unlock = self.operation.program.iter().find(|line| line.step() == Some(Step::Unlock));
        if let Some(Line::Sql { statement, .. }) = unlock.cloned() {
            self.send_sql(&statement, world)?;
        }
        Ok(())
    }

    fn end(&mut self, state: State, world: &mut World) -> Result<Flow, Harm> {
        self.state = state;
        if self.is_in_transaction || world.holder == Some(self.session) {
            return Err("a client ends with its transaction open or its lock held".into());
        }
        // A pool rolls back the connection that it gets back.
        if !world.has_autocommit {
            self.send_sql("ROLLBACK", world)?;
        }
        Ok(Flow::Yield)
    }

    fn send_sql(&mut self, printed: &str, world: &mut World) -> Result<Flow, Harm> {
        let statement = self.bind_sql(printed, world)?;
        let reply = world.server.sql(self.session, &statement);
        println!("  {}: {statement} -> {reply:?}", self.session);
        match (reply, printed) {
            (SqlReply::Blocked, _) => return Ok(Flow::Yield),
            (SqlReply::NoSuchTable, _) => return Err(format!("nobody has created the table in {printed}")),
            (SqlReply::Duplicate, _) => self.signal = Some(Condition::Duplicate),
            (_, "BEGIN" | "COMMIT" | "ROLLBACK") => self.is_in_transaction = printed == "BEGIN",
            (SqlReply::Done { count, .. }, _) if printed.starts_with("SELECT id ") => self.has_found_key = count > 0,
            (SqlReply::Done { count: 0, .. }, _) if !self.has_found_row(&statement, world) => {
                self.signal = Some(Condition::NoRow)
            }
            (SqlReply::Done { row, .. }, _) => self.remember(printed, row, world),
        }
        Ok(Flow::On)
    }

    /// Stands in for `CLIENT_FOUND_ROWS`, which the command-line client lacks. An unchanged row still matches.
    fn has_found_row(&self, statement: &str, world: &mut World) -> bool {
        let Some(update) = statement.strip_prefix("UPDATE ").filter(|_| world.counts_found_rows) else { return false };
        let (table, condition) = (update.split_once(' ').unwrap().0, update.split_once(" WHERE ").unwrap().1);
        let reply = world.server.sql(self.session, &format!("SELECT 1 FROM {table} WHERE {condition} FOR UPDATE"));
        matches!(reply, SqlReply::Done { count: 1, .. })
    }

    /// Keeps the columns of a row. Those of the row `:alice_id` become `alice_value` and so on.
    fn remember(&mut self, printed: &str, row: Vec<String>, world: &World) {
        let columns = match printed.split_once(" RETURNING ") {
            Some((_, columns)) => columns,
            None => printed.trim_start_matches("SELECT ").split(" FROM ").next().unwrap(),
        };
        let id = printed.split_once("WHERE id = :").and_then(|(_, rest)| rest.split(' ').next());
        let prefix = id.unwrap_or_default().trim_end_matches("id");
        self.variables.insert("result".into(), row.first().cloned().unwrap_or_default());
        for (column, value) in columns.split(", ").zip(row) {
            if column == "count(*)" {
                self.variables.insert(format!("{}_count", world.resource.cells[0]), value.clone());
            }
            self.variables.insert(format!("{prefix}{}", column.trim_end_matches("(*)")), value);
        }
    }

    fn send_redis(&mut self, printed: &[String], script: String, world: &mut World) -> Result<(), Harm> {
        let mut words = printed.iter().map(|word| self.bind_word(word, world)).collect::<Result<Vec<_>, _>>()?;
        print!("  {}: {}", self.session, words.join(" "));
        if printed[0] == "EVAL" {
            words[1] = script;
        }
        let reply = world.server.redis(&words);
        println!(" -> {reply:?}");
        let first = reply[0].as_deref().unwrap_or("nil");
        self.signal = Some(Condition::Reply(first.into()));
        let (keys, values) = match (printed[0].as_str(), first) {
            ("GET" | "MGET", _) => (&printed[1..], &reply[..]),
            (_, NOT_AN_INTEGER) => return Err(NOT_AN_INTEGER.into()),
            ("EVAL", "ok") => (&printed[3..], &reply[1..]),
            _ => return Ok(()),
        };
        for (key, value) in keys.iter().zip(values) {
            match (key.rsplit_once(':').map_or("value", |(_, name)| name), value) {
                ("<operation_id>" | "<run_id>", _) => self.has_found_key = value.is_some(),
                // Among several cells, a test names its cell, as in `bill.value`.
                (name, Some(value)) => {
                    self.variables.extend([name.into(), format!("{key}_{name}")].map(|it| (it, value.clone())))
                }
                (name, None) => _ = self.variables.remove(name),
            }
        }
        Ok(())
    }

    fn bind_sql(&self, printed: &str, world: &mut World) -> Result<String, Harm> {
        let mut parts = printed.split(':');
        let mut statement = parts.next().unwrap().to_owned();
        for part in parts {
            let rest = part.trim_start_matches(|letter: char| letter.is_alphanumeric() || letter == '_');
            let value = self.placeholder(&part[..part.len() - rest.len()], world)?;
            let quote = if value.parse::<i64>().is_ok() { "" } else { "'" };
            statement.extend([quote, &value, quote, rest]);
        }
        Ok(statement)
    }

    fn bind_word(&self, word: &str, world: &mut World) -> Result<String, Harm> {
        match word.split_once(':') {
            Some((sign @ ("" | "-"), name)) => Ok(format!("{sign}{}", self.placeholder(name, world)?)),
            _ => Ok(word
                .replace("<operation_id>", &self.operation.id)
                .replace("<run_id>", &self.placeholder("run_id", world)?)),
        }
    }

    fn placeholder(&self, name: &str, world: &mut World) -> Result<String, Harm> {
        if let Some((_, value)) = world.forced.filter(|(forced, _)| *forced == name) {
            return Ok(value.into());
        }
        let cells = &world.resource.cells;
        let named = cells.iter().enumerate().find_map(|(at, cell)| Some((at, name.strip_prefix(&format!("{cell}_"))?)));
        let (cell, field) = named.unwrap_or((0, name));
        let (amount, word) = (self.operation.amount(cell), &self.operation.word);
        Ok(match field {
            "id" if world.resource.kind == ResourceKind::Job => format!("item-{}", self.operation.id),
            "id" | "parent" => cells[cell].clone(),
            "parent_id" => "parent".into(),
            "lock_name" => "lock".into(),
            "owner_token" => format!("owner-{}", self.session),
            "run_id" if world.has_run_per_item => cells[cell].clone(),
            "operation_id" | "run_id" => self.operation.id.clone(),
            "keep_seconds" => "3600".into(),
            "amount" => amount.abs().to_string(),
            "now_ms" => {
                world.clock += 1;
                world.clock.to_string()
            }
            "value" if world.resource.kind == ResourceKind::Cache => word.clone(),
            "value" if world.resource.kind.is_text() => {
                format!("{} {word}", self.variable(name).unwrap_or_default()).trim().into()
            }
            "value" => (number(&self.variable(name)?) + amount).to_string(),
            _ => self.variable(name)?,
        })
    }

    fn variable(&self, name: &str) -> Result<String, Harm> {
        self.variables.get(name).cloned().ok_or_else(|| format!("a client has not read {name}"))
    }
}

pub fn number(text: &str) -> i64 {
    text.parse().expect(text)
}
