//! What the clients of one run share: the real data, and stand-ins for the third party and for a lock outside SQL.

use std::collections::BTreeSet;

use locklab_core::history::{ResourceInfo, ResourceKind};

use super::server::{Server, Store};

pub struct World<'a> {
    pub server: &'a mut Server,
    /// The only resource.
    pub resource: &'a ResourceInfo,
    /// Whether an UPDATE in MySQL counts the rows that it finds, instead of those that it changes.
    pub counts_found_rows: bool,
    /// The session of the client that has the lock.
    pub holder: Option<usize>,
    /// The source of fencing tokens and timestamps.
    pub clock: u32,
    /// The operation of each call that took effect.
    pub calls: Vec<String>,
    pub call_keys: BTreeSet<String>,
    /// The sessions of the clients that are at work.
    pub working: BTreeSet<usize>,
    pub has_overlap: bool,
    pub work_count: usize,
}

impl<'a> World<'a> {
    /// Creates the data as a user has it before the change.
    pub fn new(server: &'a mut Server, resource: &'a ResourceInfo, has_keys: bool) -> World<'a> {
        server.clear();
        let mut world = World {
            server,
            resource,
            counts_found_rows: false,
            holder: None,
            clock: 0,
            calls: Vec::new(),
            call_keys: BTreeSet::new(),
            working: BTreeSet::new(),
            has_overlap: false,
            work_count: 0,
        };
        match resource.kind {
            ResourceKind::Cache | ResourceKind::Work => {}
            _ if world.server.store == Store::Redis => {
                for cell in &resource.cells {
                    world.server.redis(&["SET", cell, &resource.initial_value(), "EX", "3600"]);
                }
            }
            _ => world.create_tables(has_keys),
        }
        world
    }

    /// Returns the quoted name of the resource's table, or of one that is named after it.
    pub fn table(&self, suffix: &str) -> String {
        let name = if let [name] = &self.resource.cells[..] { name } else { self.resource.kind.name() };
        let quote = if self.server.store == Store::Mysql { '`' } else { '"' };
        format!("{quote}{name}{suffix}{quote}")
    }

    /// Reads each cell from the server. One that is missing is empty.
    pub fn values(&mut self) -> Vec<String> {
        let table = self.table("");
        let values = self.resource.cells.iter().map(|cell| match self.resource.kind {
            _ if self.server.store == Store::Redis => self.server.redis(&["GET", cell]).remove(0),
            ResourceKind::Work => None,
            ResourceKind::Rows => self.server.observe(&format!("SELECT count(*) FROM {table}")),
            _ => self.server.observe(&format!("SELECT value FROM {table} WHERE id = '{cell}'")),
        });
        values.map(Option::unwrap_or_default).collect()
    }

    fn create_tables(&mut self, has_keys: bool) {
        const ID: &str = "id varchar(64) PRIMARY KEY";
        let (table, initial) = (self.table(""), self.resource.initial_value());
        if self.resource.kind == ResourceKind::Rows {
            self.server.observe(&format!("CREATE TABLE {table} (id serial PRIMARY KEY, parent varchar(64))"));
            self.server
                .observe(&format!("CREATE TABLE parent ({ID}, value text); INSERT INTO parent VALUES ('parent', '')"));
        } else {
            let value_type = if self.resource.kind.is_text() { "text" } else { "bigint" };
            self.server.observe(&format!("CREATE TABLE {table} ({ID}, value {value_type})"));
            for cell in &self.resource.cells {
                self.server.observe(&format!("INSERT INTO {table} VALUES ('{cell}', '{initial}')"));
            }
        }
        if has_keys {
            let id = if self.server.store == Store::Mysql { "id varbinary(64) PRIMARY KEY" } else { ID };
            self.server.observe(&format!("CREATE TABLE {} ({id})", self.table("_keys")));
        }
    }
}
