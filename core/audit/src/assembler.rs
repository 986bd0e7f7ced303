//! Groups the lines of a log into requests. `MONITOR` prints the commands of a script after the line that calls it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::line::Line;
use super::request::Request;

/// The limit on open transactions. A filtered log can lack their ends.
const MAX_TRANSACTIONS: usize = 10_000;

/// The limit on the commands of one script. Further ones count as unreadable.
const MAX_SCRIPT_COMMANDS: usize = 10_000;

/// The state between two lines.
#[derive(Debug, Default)]
pub(super) struct Assembler {
    /// The last request, to which further commands of its script may be added.
    open: Option<Request>,
    /// The connections that are between `MULTI` and `EXEC`.
    transactions: BTreeSet<Arc<str>>,
}

/// A `[0 lua]` line that follows no script call, or exceeds [`MAX_SCRIPT_COMMANDS`].
#[derive(Debug)]
pub(super) struct StrayScriptCommand;

impl Assembler {
    /// Adds a line, and returns the previous request if the line begins a new one.
    pub fn push(&mut self, line: Line) -> Result<Option<Request>, StrayScriptCommand> {
        let Line { number, at, database, source, command } = line;
        let Some(source) = source else {
            // A line without a client is a command of the open script.
            let open = self.open.as_mut().ok_or(StrayScriptCommand)?;
            if !open.is_script || open.inner.len() >= MAX_SCRIPT_COMMANDS {
                return Err(StrayScriptCommand);
            }
            open.inner.push(command);
            return Ok(None);
        };
        let name = command.name();
        self.track_transaction(&name, &source);
        let next = Request {
            line: number,
            at,
            database,
            is_script: name.starts_with("EVAL") || name.starts_with("FCALL"),
            is_in_transaction: self.transactions.contains(&source),
            source,
            command,
            inner: Vec::new(),
            accesses: BTreeMap::new(),
        };
        Ok(self.open.replace(next).map(Request::indexed))
    }

    /// Returns the open request after a line that could not be read.
    ///
    /// That line may have been part of its script, so the commands of the script are dropped as incomplete.
    pub fn interrupt(&mut self) -> Option<Request> {
        self.open.take().map(|request| Request { inner: Vec::new(), ..request }.indexed())
    }

    /// Returns the last request.
    pub fn finish(&mut self) -> Option<Request> {
        self.open.take().map(Request::indexed)
    }

    fn track_transaction(&mut self, command_name: &str, source: &Arc<str>) {
        match command_name {
            "MULTI" if self.transactions.len() < MAX_TRANSACTIONS => {
                self.transactions.insert(source.clone());
            }
            "EXEC" | "DISCARD" => {
                self.transactions.remove(source);
            }
            _ => {}
        }
    }
}
