//! Compares what the stores hold with what the history shows, and reports any difference as [`EventKind::Stored`].

use std::sync::Arc;

use locklab_history::wire::{NodeId, Reply};
use locklab_history::{CellId, EventKind, Machine, StoredValue};
use locklab_resource::{ResourceStore, sql};

use crate::{Backend, DatabaseAction, ServerResponse, Sink, World};

impl<B: Backend, S: Sink> World<B, S> {
    /// Reports what a fault has done to the colocated cells. Only the value on the current master counts.
    pub(crate) fn report_stored_values(&mut self) {
        for index in 0..self.plan.data.colocated.len() {
            let colocated = &self.plan.data.colocated[index];
            let (cell, node) = (colocated.cell, self.shard(colocated.first_master).authority);
            if !self.plan.data.spec(cell).kind.has_data() {
                continue;
            }
            if self.node(node).up {
                self.check_value_on(node, cell);
            }
            let host = self.node(node).up.then_some(Machine::Node(node));
            self.report_value(cell, host);
        }
    }

    /// Reads each cell from its server at the end of the run. In a live run, that is the real server.
    pub(crate) fn read_final_values(&mut self) -> Result<(), B::Error> {
        self.report_stored_values();
        let plan = self.plan.clone();
        for (cell, spec) in (0..=u8::MAX).map(CellId).zip(&*plan.data.cells) {
            if !spec.kind.has_data() {
                continue;
            }
            let found = match plan.data.colocated_cell(cell) {
                Some(colocated) => self.read_record(self.shard(colocated.first_master).authority, cell)?,
                None if spec.store == ResourceStore::Database => self.read_row(cell)?,
                None => Some((Machine::Resource, self.data.standalone.value(cell))),
            };
            let host = found.as_ref().map(|(host, _)| *host);
            if let Some((host, value)) = found {
                self.note_value(host, cell, value);
            }
            self.report_value(cell, host);
        }
        Ok(())
    }

    /// Notices if the record of a colocated cell has changed on `node` without a client's request.
    pub(super) fn check_value_on(&mut self, node: NodeId, cell: CellId) {
        let Some(colocated) = self.plan.data.colocated_cell(cell) else { return };
        let (spec, records) = (self.plan.data.spec(cell), &self.nodes[usize::from(node.0)].records);
        let value = if spec.kind.inserts_rows() {
            spec.count_rows(records.iter().map(|(key, record)| (&**key, &**record)))
        } else {
            spec.value_in(records.get(colocated.record_key.as_str()).map(Arc::as_ref))
        };
        self.note_value(Machine::Node(node), cell, value);
    }

    fn read_record(&mut self, node: NodeId, cell: CellId) -> Result<Option<(Machine, Arc<str>)>, B::Error> {
        if !self.node(node).up {
            return Ok(None);
        }
        let records = self.with_backend(node, |backend, at| backend.records(at))?;
        let spec = self.plan.data.spec(cell);
        let value = if spec.kind.inserts_rows() {
            spec.count_rows(records.iter().map(|(key, record)| (&**key, record)))
        } else {
            spec.value_in(records.get(&spec.record_key()))
        };
        Ok(Some((Machine::Node(node), value)))
    }

    fn read_row(&mut self, cell: CellId) -> Result<Option<(Machine, Arc<str>)>, B::Error> {
        let spec = self.plan.data.spec(cell);
        let executed =
            self.backend.drive_database(self.now, DatabaseAction::Execute(None, &sql::select_value(spec)))?;
        Ok(match executed.response {
            ServerResponse::Reply(Reply::Error(_))
            | ServerResponse::Replicas { .. }
            | ServerResponse::Blocked { .. } => None,
            ServerResponse::Reply(reply) => Some((Machine::Resource, spec.value_or_empty(reply.text()))),
        })
    }

    pub(super) fn note_value(&mut self, host: Machine, cell: CellId, value: Arc<str>) {
        if self.known_value(host, cell).value != value {
            self.data.versions_mut().record_foreign_value(host, cell, value);
        }
    }

    /// Emits the value on `host` unless the history already shows it. Without a host, the cell is unreadable.
    pub(super) fn report_value(&mut self, cell: CellId, host: Option<Machine>) {
        let version = host.map(|host| self.known_value(host, cell).version);
        if self.data.versions.reported(cell) != version {
            self.data.versions_mut().set_reported(cell, version);
            let value = host.map(|host| self.known_value(host, cell).clone());
            self.emit(EventKind::Stored { cell, value });
        }
    }

    fn known_value(&self, host: Machine, cell: CellId) -> &StoredValue {
        &self.data.versions.values_on(host).expect("every host has values")[usize::from(cell.0)]
    }
}
