//! Confines the statements sent to an external PostgreSQL server to the run's own tables and locks.

use std::collections::BTreeSet;
use std::sync::Arc;

use locklab_core::history::{EventKind, History};
use locklab_core::i18n::Text;
use locklab_core::scenario::FaultKind;
use locklab_core::servers::database::ConnectionMode;
use locklab_core::servers::database::sql::{Advisory, AdvisoryKey, Statement};
use locklab_core::sim::Plan;
use locklab_core::tr;

use super::sql_text;
use crate::error::LiveError;

/// Allows only SQL that the simulator can parse, on tables that the run created and advisory locks with its prefix.
#[derive(Debug)]
pub struct AllowList {
    prefix: String,
    tables: BTreeSet<Arc<str>>,
}

impl AllowList {
    pub fn new(prefix: &str) -> AllowList {
        AllowList { prefix: prefix.to_owned(), tables: BTreeSet::new() }
    }

    /// Checks a statement, and records the table if it creates one.
    pub fn check(&mut self, text: &str) -> Result<(), LiveError> {
        let Ok(parsed) = Statement::parse(text) else {
            return reject(tr!("this statement is not allowed on an external server: {text}", text));
        };
        match parsed {
            Statement::Begin | Statement::Commit | Statement::Rollback | Statement::Set(..) => Ok(()),
            Statement::Create { table, .. } => {
                self.tables.insert(table);
                Ok(())
            }
            Statement::Insert { table, .. }
            | Statement::Update { table, .. }
            | Statement::Delete { table, .. }
            | Statement::Select { table, .. } => {
                if self.tables.contains(&table) {
                    return Ok(());
                }
                reject(tr!("the run would access the table \"{table}\", which it did not create", table = &*table))
            }
            Statement::Advisory(Advisory::UnlockAll | Advisory::Count) => Ok(()),
            Statement::Advisory(Advisory::Call(_, AdvisoryKey::Text(name))) if name.starts_with(&self.prefix) => Ok(()),
            Statement::Advisory(Advisory::Call(_, key)) => {
                let key = match key {
                    AdvisoryKey::Text(name) => name.to_string(),
                    AdvisoryKey::Number(number) => number.to_string(),
                };
                reject(tr!(
                    "the advisory lock {key} may be in use elsewhere; use hashtext('{{key}}') in the lock definition",
                    key
                ))
            }
        }
    }
}

/// Rejects plans that need a connection pooler or inject faults into the server.
pub fn check_plan(plan: &Plan) -> Result<(), LiveError> {
    if let ConnectionMode::Pooled { .. } = plan.database_settings.connection_mode {
        return reject(tr!("this scenario needs a connection pooler, which is not supported with an external server"));
    }
    let is_server_fault = |kind: &FaultKind| {
        matches!(kind, FaultKind::Down { .. } | FaultKind::Failover { .. } | FaultKind::Promote { .. })
    };
    if plan.faults.iter().any(|fault| is_server_fault(&fault.kind)) {
        return reject(tr!("this scenario injects server faults, which are not allowed on an external server"));
    }
    Ok(())
}

/// Checks all setup, operator and client statements of a simulated run.
pub fn check_statements(plan: &Plan, simulated: &History, prefix: &str) -> Result<(), LiveError> {
    let mut allow_list = AllowList::new(prefix);
    let operator_commands = plan.faults.iter().filter_map(|fault| match &fault.kind {
        FaultKind::Operator { command, .. } => Some(command),
        _ => None,
    });
    let client_commands = simulated.events.iter().filter_map(|event| match &event.kind {
        EventKind::Sent { command, .. } => Some(command),
        _ => None,
    });
    let mut statements = plan.setup_commands.iter().chain(operator_commands).chain(client_commands);
    statements.try_for_each(|command| allow_list.check(&sql_text(command)))
}

fn reject(reason: Text) -> Result<(), LiveError> {
    Err(LiveError::not_applicable(reason))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_runs_tables_and_locks_are_allowed() {
        let mut allow_list = AllowList::new("locklab:0123456789ab:");
        let mut rejection = |text: &str| allow_list.check(text).err().map(|error| error.to_string());
        for text in [
            "CREATE TABLE mine (name text PRIMARY KEY)",
            "BEGIN",
            "SELECT name FROM mine WHERE name = 'x' FOR UPDATE",
            "DELETE FROM mine WHERE name = 'x'",
            "COMMIT",
            "SET lock_timeout = 100",
            "SELECT pg_advisory_lock(hashtext('locklab:0123456789ab:lock'))",
        ] {
            assert_eq!(rejection(text), None, "{text}");
        }
        for (text, reason) in [
            ("DELETE FROM pg_authid WHERE rolname = 'x'", "the table \"pg_authid\""),
            ("SELECT pg_advisory_lock(hashtext('lock'))", "the advisory lock lock"),
            ("SELECT pg_advisory_lock(7)", "the advisory lock 7"),
            ("DROP DATABASE orders", "not allowed on an external server: DROP DATABASE"),
        ] {
            assert!(rejection(text).is_some_and(|rejection| rejection.contains(reason)), "{text}");
        }
    }
}
