//! Numbers the values of each cell, and follows them through transactions, replication and losses.
//!
//! Equal values can have different origins: a stock of 4 may reflect A's sale or B's. A version tells them apart.

use std::sync::Arc;

use litemap::LiteMap;
use locklab_history::wire::{ClientId, Reply, RequestId};
use locklab_history::{Access, CellId, Effect, Machine, Outcome, ResourceKind, StoredValue, VersionedValue};

use crate::{Answer, CellSpec, ResourceRequest, ResourceResponse, ResourceStore, next_value};

/// The committed value of every cell on one server, by cell id.
pub type CellValues = Arc<[StoredValue]>;

/// Which version of each cell each server has, and what the open transactions have written.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Versions {
    servers: LiteMap<Machine, CellValues>,
    cells: Vec<CellVersions>,
    transactions: LiteMap<ClientId, Transaction>,
    /// Whether a read that locks its rows sees the transaction's snapshot too, as in PostgreSQL.
    locks_in_snapshot: bool,
    /// What has happened since the last call of [`Versions::take_effects`].
    effects: Vec<Effect>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct CellVersions {
    newest: u32,
    /// The version that the history shows as stored, or `None` if it shows the store as unreadable.
    reported: Option<u32>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Transaction {
    /// The uncommitted updates, in order.
    updates: Vec<Effect>,
    snapshot: Option<CellValues>,
    has_failed: bool,
}

impl Versions {
    /// Creates the state in which each of `servers` has the initial values.
    pub fn new(specs: &[CellSpec], servers: impl Iterator<Item = Machine>, locks_in_snapshot: bool) -> Versions {
        let initial = |spec: &CellSpec| StoredValue { version: 0, value: spec.initial.clone() };
        let values: CellValues = specs.iter().map(initial).collect();
        Versions {
            servers: servers.map(|server| (server, values.clone())).collect(),
            cells: vec![CellVersions { newest: 0, reported: Some(0) }; specs.len()],
            transactions: LiteMap::new(),
            locks_in_snapshot,

            effects: Vec::new(),
        }
    }

    /// Returns whether there are effects that the history does not have yet.
    pub fn has_effects(&self) -> bool {
        !self.effects.is_empty()
    }

    /// Removes the effects that the history does not have yet.
    pub fn take_effects(&mut self) -> Vec<Effect> {
        std::mem::take(&mut self.effects)
    }

    /// Returns what a server holds, or `None` if it stores no data.
    pub fn values_on(&self, server: Machine) -> Option<&CellValues> {
        self.servers.get(&server)
    }

    /// Records that a replica has received these values of its master.
    pub fn replicate(&mut self, replica: Machine, values: CellValues) {
        self.servers.insert(replica, values);
    }

    /// Records a value that no request stored on this server, as after a loss of data.
    pub fn record_foreign_value(&mut self, server: Machine, cell: CellId, value: Arc<str>) {
        let version = self.next_version(cell);
        self.store(server, cell, StoredValue { version, value });
    }

    /// Returns the version that the history shows as stored, or `None` if it shows the store as unreadable.
    pub fn reported(&self, cell: CellId) -> Option<u32> {
        self.cells[usize::from(cell.0)].reported
    }

    /// Changes what [`Versions::reported`] returns.
    pub fn set_reported(&mut self, cell: CellId, version: Option<u32>) {
        self.cells[usize::from(cell.0)].reported = version;
    }

    /// Returns whether the client's database session is in a transaction.
    pub fn is_in_transaction(&self, client: ClientId) -> bool {
        self.transactions.contains_key(&client)
    }

    /// Records a server's answer to a request, and returns the response for the client.
    pub fn on_answer(
        &mut self,
        server: Machine,
        (client, request_id): (ClientId, RequestId),
        spec: &CellSpec,
        request: &ResourceRequest,
        answer: Answer,
    ) -> ResourceResponse {
        let (stamp, is_recorded) = match &answer {
            Answer::Accepted(reading) | Answer::Repeated(reading) => (reading.stamp, reading.is_recorded),
            Answer::Rejected(_) | Answer::Refused | Answer::Failed(_) => (0, false),
        };
        let found = self.visible_version(server, client, spec, request);
        let unchanged = |value| VersionedValue { base: found, version: found, value };
        let outcome = match answer {
            Answer::Accepted(reading) if request.access.is_update() => {
                let base = request.base.as_ref().map_or(found, |base| base.version);
                let mut result =
                    VersionedValue { base, version: self.next_version(request.cell), value: reading.value };
                self.add_to_committed(server, request.cell, request.access, &mut result);
                match self.transactions.get_mut(&client) {
                    Some(transaction) if spec.store == ResourceStore::Database => {
                        transaction.updates.push(request.effect(client, request_id, Outcome::Accepted(result.clone())));
                        Outcome::Uncommitted(result)
                    }
                    _ => {
                        self.commit(server, request.cell, &result);
                        Outcome::Accepted(result)
                    }
                }
            }
            Answer::Accepted(reading) => Outcome::Accepted(unchanged(reading.value)),
            Answer::Repeated(reading) => Outcome::Repeated(unchanged(reading.value)),
            Answer::Rejected(conflict) => Outcome::Rejected { conflict },
            Answer::Refused => Outcome::Refused,
            Answer::Failed(error) => Outcome::Failed { error },
        };
        self.effects.push(request.effect(client, request_id, outcome.clone()));
        ResourceResponse { outcome, stamp, is_recorded }
    }

    /// Follows a client's transaction. This needs every statement that the data's database completes, even the lock's.
    pub fn on_statement(&mut self, server: Machine, client: ClientId, uses_snapshot: bool, reply: &Reply) {
        let is_error = matches!(reply, Reply::Error(_));
        // A failed transaction accepts no further statement, so after a success it is over, or its session is.
        if !is_error && self.transactions.get(&client).is_some_and(|transaction| transaction.has_failed) {
            self.transactions.remove(&client);
        }
        match reply {
            Reply::Status(tag) if tag == "BEGIN" => drop(self.transactions.try_insert(client, Transaction::default())),
            Reply::Status(tag) if tag == "COMMIT" => {
                for mut update in self.transactions.remove(&client).unwrap_or_default().updates {
                    let Outcome::Accepted(result) = &mut update.outcome else {
                        unreachable!("the update has succeeded")
                    };
                    self.add_to_committed(server, update.cell, update.access, result);
                    self.commit(server, update.cell, result);
                    self.effects.push(update);
                }
            }
            Reply::Status(tag) if tag == "ROLLBACK" => self.roll_back(client),
            Reply::Error(_) if self.is_in_transaction(client) => {
                self.roll_back(client);
                self.transactions.insert(client, Transaction { has_failed: true, ..Transaction::default() });
            }
            _ if uses_snapshot => self.take_snapshot(server, client),
            _ => {}
        }
    }

    /// Takes the snapshot of a client's transaction, unless it has one.
    pub fn take_snapshot(&mut self, server: Machine, client: ClientId) {
        if let Some(transaction) = self.transactions.get_mut(&client) {
            transaction.snapshot.get_or_insert_with(|| self.servers[&server].clone());
        }
    }

    /// Ends a client's transaction without a commit, as the end of its session does.
    pub fn roll_back(&mut self, client: ClientId) {
        let updates = self.transactions.remove(&client).unwrap_or_default().updates;
        self.effects.extend(updates.into_iter().map(|update| Effect { outcome: Outcome::RolledBack, ..update }));
    }

    /// Returns the version that a request found: the transaction's own, that of its snapshot, or the committed one.
    fn visible_version(&self, server: Machine, client: ClientId, spec: &CellSpec, request: &ResourceRequest) -> u32 {
        if request.access != Access::Read && !request.access.is_update() {
            return 0;
        }
        let mut values = &self.servers[&server];
        if let Some(transaction) = self.transactions.get(&client).filter(|_| spec.store == ResourceStore::Database) {
            let own = transaction.updates.iter().rfind(|update| update.cell == request.cell);
            if let Some(result) = own.and_then(|update| update.outcome.result()) {
                return result.version;
            }
            if request.access == Access::Read && (self.locks_in_snapshot || !spec.is_locking_read(request)) {
                values = transaction.snapshot.as_ref().unwrap_or(values);
            }
        }
        values[usize::from(request.cell.0)].version
    }

    /// Completes the result of an insert or a claim. It locks no row that others need, so it adds to whatever is
    /// committed when it is: two open transactions that each insert "the first row" end with two.
    fn add_to_committed(&self, server: Machine, cell: CellId, access: Access, result: &mut VersionedValue) {
        let committed = &self.servers[&server][usize::from(cell.0)];
        result.value = match access {
            Access::Insert | Access::CheckedInsert => next_value(ResourceKind::Rows, &committed.value, "", 1),
            Access::Claim => committed.value.clone(),
            _ => return,
        };
        result.base = committed.version;
    }

    fn next_version(&mut self, cell: CellId) -> u32 {
        let newest = &mut self.cells[usize::from(cell.0)].newest;
        *newest += 1;
        *newest
    }

    fn commit(&mut self, server: Machine, cell: CellId, result: &VersionedValue) {
        self.store(server, cell, StoredValue { version: result.version, value: result.value.clone() });
        self.set_reported(cell, Some(result.version));
    }

    fn store(&mut self, server: Machine, cell: CellId, value: StoredValue) {
        Arc::make_mut(&mut self.servers[&server])[usize::from(cell.0)] = value;
    }
}
