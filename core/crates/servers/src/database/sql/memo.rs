//! Remembers parsed statements, because a search sends the same few many thousands of times.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use super::SqlStatement;
use crate::database::SqlError;

/// The size at which the memo is cleared, in case each statement has new values.
const MAX_STATEMENTS: usize = 500;

thread_local! {
    static PARSED: RefCell<BTreeMap<String, Arc<SqlStatement>>> = RefCell::default();
}

impl SqlStatement {
    /// Like [`SqlStatement::parse`], but reuses the result for a text that this thread has parsed before.
    ///
    /// # Errors
    ///
    /// Fails as [`SqlStatement::parse`] does.
    pub fn parse_shared(text: &str) -> Result<Arc<SqlStatement>, SqlError> {
        PARSED.with_borrow_mut(|parsed| {
            if let Some(statement) = parsed.get(text) {
                return Ok(statement.clone());
            }
            if parsed.len() >= MAX_STATEMENTS {
                parsed.clear();
            }
            let statement = Arc::new(SqlStatement::parse(text)?);
            parsed.insert(text.to_owned(), statement.clone());
            Ok(statement)
        })
    }
}
