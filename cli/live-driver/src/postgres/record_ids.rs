//! Assigns ids to database records, so that a recreated record can be distinguished from an updated one.
//!
//! A record's *holder* is any text that identifies its owner, such as a lease's `locked_by` or a lock's process id.

use std::collections::BTreeMap;

use locklab_core::wire::Records;

/// The holder and id of each record in the last snapshot.
#[derive(Debug, Default)]
pub struct RecordIds {
    entries: BTreeMap<String, (String, u64)>,
    last_id: u64,
}

impl RecordIds {
    /// Returns the record's id. Assigns a new one if the key is new or its holder has changed.
    pub fn id(&mut self, key: &str, holder: &str) -> u64 {
        match self.entries.get(key) {
            Some((previous_holder, id)) if previous_holder == holder => *id,
            _ => {
                self.last_id += 1;
                self.entries.insert(key.to_owned(), (holder.to_owned(), self.last_id));
                self.last_id
            }
        }
    }

    /// Drops the ids of records that no longer exist.
    pub fn retain(&mut self, current: &Records) {
        self.entries.retain(|key, _| current.contains_key(key));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn id_changes_after_removal_or_a_new_holder() {
        let mut ids = RecordIds::default();
        let first = ids.id("claims/lock", "A-1");
        assert_eq!(ids.id("claims/lock", "A-1"), first);
        let taken_over = ids.id("claims/lock", "B-1");
        assert_ne!(taken_over, first);
        ids.retain(&Records::new());
        assert_ne!(ids.id("claims/lock", "B-1"), taken_over);
    }
}
