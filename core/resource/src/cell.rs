//! The model of a standalone resource server.

use std::collections::BTreeSet;
use std::sync::Arc;

use locklab_history::{Guard, Operation, Outcome, ResourceKind, Token, VersionedValue};

use super::{ResourceRequest, initial_value, is_sold_out, next_value};

/// An independently versioned value, such as one order.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Cell {
    value: Arc<str>,
    version: u32,
    max_token: Option<Token>,
    idempotency_keys: BTreeSet<Arc<str>>,
}

/// The protected resource: its cells and its guard.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Resource {
    kind: ResourceKind,
    guard: Guard,
    cells: Vec<Cell>,
}

impl Resource {
    /// Creates a resource with at least one cell. Numeric cells start at `initial`, and registers start empty.
    pub fn new(kind: ResourceKind, guard: Guard, initial: i64, cells: usize) -> Resource {
        let cell = Cell {
            value: initial_value(kind, initial),
            version: 0,
            max_token: None,
            idempotency_keys: BTreeSet::new(),
        };
        Resource { kind, guard, cells: vec![cell; cells.max(1)] }
    }

    /// Executes a request. `name` is the client's name, which a write appends to a register.
    pub fn execute(&mut self, name: &str, request: &ResourceRequest) -> Outcome {
        let (kind, guard) = (self.kind, self.guard);
        let index = usize::from(request.cell.0).min(self.cells.len() - 1);
        let cell = &mut self.cells[index];
        if request.operation == Operation::Call {
            // External calls bypass the guard.
            return cell.accept(cell.version, next_value(kind, &cell.value, name, request.amount));
        }
        if let Some(conflict) = cell.check_guard(guard, request) {
            return Outcome::Rejected { conflict };
        }
        cell.update_guard(guard, request);
        match (request.operation, &request.write) {
            (Operation::Read, _) => Outcome::Accepted(cell.versioned_value(cell.version)),
            (Operation::Write, Some((base, value))) => cell.accept(*base, value.clone()),
            (Operation::Write | Operation::Atomic | Operation::Call, _) => {
                if is_sold_out(kind, &cell.value) {
                    return Outcome::SoldOut;
                }
                cell.accept(cell.version, next_value(kind, &cell.value, name, request.amount))
            }
        }
    }
}

impl Cell {
    /// Returns the conflicting value if the guard rejects the request.
    fn check_guard(&self, guard: Guard, request: &ResourceRequest) -> Option<Arc<str>> {
        let is_read = request.operation == Operation::Read;
        match guard {
            Guard::None => None,
            Guard::Fencing => match (&self.max_token, &request.token) {
                (_, None) => Some(Arc::from("no token")),
                (Some(max_token), Some(token)) if token < max_token => Some(token_text(max_token)),
                _ => None,
            },
            // The timestamp guard only exists in SQL. See `Statements`.
            Guard::Timestamp => None,
            Guard::Version => match &request.write {
                Some((base, _)) if *base != self.version => Some(Arc::from(self.version.to_string())),
                _ => None,
            },
            Guard::UniqueKey if !is_read && self.idempotency_keys.contains(&request.idempotency_key) => {
                Some(request.idempotency_key.clone())
            }
            Guard::StateMachine if !is_read && self.version > 0 => Some(Arc::from("done")),
            Guard::UniqueKey | Guard::StateMachine => None,
        }
    }

    /// Records the fencing token or idempotency key for later checks.
    fn update_guard(&mut self, guard: Guard, request: &ResourceRequest) {
        match guard {
            Guard::Fencing => self.max_token = self.max_token.take().max(request.token.clone()),
            Guard::UniqueKey if request.operation != Operation::Read => {
                self.idempotency_keys.insert(request.idempotency_key.clone());
            }
            Guard::None | Guard::Version | Guard::Timestamp | Guard::UniqueKey | Guard::StateMachine => {}
        }
    }

    fn accept(&mut self, base: u32, value: Arc<str>) -> Outcome {
        self.version += 1;
        self.value = value;
        Outcome::Accepted(self.versioned_value(base))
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
            amount: 0,
            idempotency_key: Arc::from("k"),
        }
    }

    fn is_rejected(outcome: &Outcome) -> bool {
        matches!(outcome, Outcome::Rejected { .. })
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
        assert!(matches!(resource.execute("A", &request(Operation::Atomic, None, None)), Outcome::Accepted(_)));
        assert_eq!(resource.execute("B", &request(Operation::Atomic, None, None)), Outcome::SoldOut);
    }

    #[test]
    fn a_unique_key_is_accepted_once() {
        let mut resource = Resource::new(ResourceKind::Job, Guard::UniqueKey, 0, 1);
        assert!(!is_rejected(&resource.execute("A", &request(Operation::Atomic, None, None))));
        assert!(is_rejected(&resource.execute("B", &request(Operation::Atomic, None, None))));
    }
}
