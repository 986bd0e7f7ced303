//! The model of a standalone resource server: the data that a lock protects, and a guard that can reject requests.

use std::collections::BTreeSet;
use std::sync::Arc;

use locklab_history::{Guard, Operation, Outcome, ResourceKind, Token, VersionedValue};

use super::{ResourceRequest, ResourceResponse, initial_value, is_sold_out, next_value};

/// An independently versioned value, such as one order.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Cell {
    value: Arc<str>,
    version: u32,
    /// The modification time, which only the timestamp guard sets.
    changed_ms: i64,
    max_token: Option<Token>,
    /// The keys of the accepted updates. The unique-key guard rejects them, and for a job they are the completed runs.
    idempotency_keys: BTreeSet<Arc<str>>,
}

/// The protected resource: its cells and its guard.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Resource {
    kind: ResourceKind,
    guard: Guard,
    /// See [`Resource::in_sql`].
    is_sql: bool,
    cells: Vec<Cell>,
}

impl Resource {
    /// Creates a resource with at least one cell. Numeric cells start at `initial`, and registers start empty.
    pub fn new(kind: ResourceKind, guard: Guard, initial: i64, cells: usize) -> Resource {
        let cell = Cell {
            value: initial_value(kind, initial),
            version: 0,
            changed_ms: 0,
            max_token: None,
            idempotency_keys: BTreeSet::new(),
        };
        Resource { kind, guard, is_sql: false, cells: vec![cell; cells.max(1)] }
    }

    /// Makes the resource behave like a SQL table that is accessed with [`Statements`](super::Statements). A read then
    /// neither checks nor stores a fencing token, a token that is not a number counts as missing, and a write under the
    /// unique-key guard inserts a row instead of replacing a value.
    pub fn in_sql(self) -> Resource {
        Resource { is_sql: true, ..self }
    }

    /// Executes a request. `name` is the client's name, which an update appends to a [`ResourceKind::Register`].
    pub fn execute(&mut self, name: &str, request: &ResourceRequest) -> ResourceResponse {
        let index = usize::from(request.cell.0).min(self.cells.len() - 1);
        let outcome = match request.operation {
            // A call goes to another system, which accepts everything and knows nothing about the cell.
            Operation::Call => return Outcome::Accepted(VersionedValue::default()).into(),
            Operation::Read => self.read(index, request),
            Operation::Write | Operation::Atomic => self.update(index, name, request),
        };
        let cell = &self.cells[index];
        let is_run_recorded =
            request.operation == Operation::Read && cell.idempotency_keys.contains(&request.idempotency_key);
        ResourceResponse { outcome, changed_ms: cell.changed_ms, is_run_recorded }
    }

    fn read(&mut self, index: usize, request: &ResourceRequest) -> Outcome {
        let cell = &mut self.cells[index];
        if self.guard == Guard::Fencing
            && !self.is_sql
            && let Some(conflict) = cell.fence(request.token.as_ref())
        {
            return Outcome::Rejected { conflict };
        }
        Outcome::Accepted(cell.versioned_value(cell.version))
    }

    fn update(&mut self, index: usize, name: &str, request: &ResourceRequest) -> Outcome {
        let cell = &mut self.cells[index];
        let token = match &request.token {
            Some(Token::Opaque(_)) if self.is_sql => None,
            token => token.as_ref(),
        };
        if let Some(conflict) = cell.check_guard(self.guard, token, request) {
            return Outcome::Rejected { conflict };
        }
        let inserts_row = self.is_sql && self.guard == Guard::UniqueKey;
        // A plain write carries its new value and its base, the version from which the client computed that value.
        // For an atomic update or an insert, the resource computes the new value from the current version.
        let (base, value) = match &request.write {
            Some(write) if !inserts_row => write.clone(),
            _ if is_sold_out(self.kind, &cell.value) => return Outcome::SoldOut,
            _ => (cell.version, next_value(self.kind, &cell.value, name, request.amount)),
        };
        if self.kind == ResourceKind::Job || self.guard == Guard::UniqueKey {
            cell.idempotency_keys.insert(request.idempotency_key.clone());
        }
        cell.changed_ms = request.timestamps.map_or(0, |timestamps| timestamps.now_ms);
        cell.version += 1;
        cell.value = value;
        Outcome::Accepted(cell.versioned_value(base))
    }
}

impl Cell {
    /// Returns the conflicting value if the guard rejects the update.
    fn check_guard(&mut self, guard: Guard, token: Option<&Token>, request: &ResourceRequest) -> Option<Arc<str>> {
        match guard {
            Guard::None => None,
            Guard::Fencing => self.fence(token),
            Guard::Timestamp => {
                let unchanged_since_ms = request.timestamps?.unchanged_since_ms?;
                (self.changed_ms > unchanged_since_ms).then(|| Arc::from(self.changed_ms.to_string()))
            }
            Guard::Version => {
                let (base, _) = request.write.as_ref()?;
                (*base != self.version).then(|| Arc::from(self.version.to_string()))
            }
            Guard::UniqueKey => self.idempotency_keys.get(&request.idempotency_key).cloned(),
            // The only transition is from new to done, so only the first update is valid.
            Guard::StateMachine => (self.version > 0).then(|| Arc::from("done")),
        }
    }

    /// Stores a fencing token as the highest seen. If the token is missing or too low, returns the conflict instead.
    fn fence(&mut self, token: Option<&Token>) -> Option<Arc<str>> {
        match (&self.max_token, token) {
            (_, None) => Some(Arc::from("no token")),
            (Some(max_token), Some(token)) if token < max_token => Some(token_text(max_token)),
            (_, Some(token)) => {
                self.max_token = Some(token.clone());
                None
            }
        }
    }

    fn versioned_value(&self, base: u32) -> VersionedValue {
        VersionedValue { base, version: self.version, value: self.value.clone() }
    }
}

fn token_text(token: &Token) -> Arc<str> {
    match token {
        Token::Fencing(number) => Arc::from(number.to_string()),
        Token::Opaque(text) => text.clone(),
    }
}

#[cfg(test)]
mod tests {
    use locklab_history::CellId;

    use super::*;

    fn request(operation: Operation, token: Option<u64>, write: Option<(u32, &str)>) -> ResourceRequest {
        ResourceRequest {
            hold: 1,
            cell: CellId(0),
            operation,
            token: token.map(Token::Fencing),
            write: write.map(|(base, value)| (base, Arc::from(value))),
            timestamps: None,
            amount: 0,
            idempotency_key: Arc::from("k"),
        }
    }

    fn is_rejected(response: &ResourceResponse) -> bool {
        matches!(response.outcome, Outcome::Rejected { .. })
    }

    #[test]
    fn fencing_rejects_a_smaller_token_and_accepts_an_equal_one() {
        let mut resource = Resource::new(ResourceKind::Register, Guard::Fencing, 0, 1);
        assert!(!is_rejected(&resource.execute("B", &request(Operation::Read, Some(34), None))));
        assert!(!is_rejected(&resource.execute("B", &request(Operation::Write, Some(34), Some((0, "B"))))));
        assert!(is_rejected(&resource.execute("A", &request(Operation::Write, Some(33), Some((0, "A"))))));
        assert!(is_rejected(&resource.execute("C", &request(Operation::Write, None, Some((0, "C"))))));
    }

    #[test]
    fn version_guard_rejects_a_write_based_on_an_old_version() {
        let mut resource = Resource::new(ResourceKind::Stock, Guard::Version, 5, 1);
        assert!(!is_rejected(&resource.execute("A", &request(Operation::Write, None, Some((0, "4"))))));
        assert!(is_rejected(&resource.execute("B", &request(Operation::Write, None, Some((0, "4"))))));
        assert!(!is_rejected(&resource.execute("B", &request(Operation::Write, None, Some((1, "3"))))));
    }

    #[test]
    fn atomic_decrement_never_oversells() {
        let mut resource = Resource::new(ResourceKind::Stock, Guard::None, 1, 1);
        assert!(matches!(resource.execute("A", &request(Operation::Atomic, None, None)).outcome, Outcome::Accepted(_)));
        assert_eq!(resource.execute("B", &request(Operation::Atomic, None, None)).outcome, Outcome::SoldOut);
    }

    #[test]
    fn a_unique_key_is_accepted_once() {
        let mut resource = Resource::new(ResourceKind::Job, Guard::UniqueKey, 0, 1);
        assert!(!is_rejected(&resource.execute("A", &request(Operation::Atomic, None, None))));
        assert!(is_rejected(&resource.execute("B", &request(Operation::Atomic, None, None))));
    }
}
