//! Assigns ids to database records, so that a recreated record can be distinguished from an updated one.

use std::collections::BTreeMap;

use locklab_core::wire::Records;

/// The holder and id of each record in the last snapshot.
#[derive(Debug, Default)]
pub struct Ledger {
    known: BTreeMap<String, (String, u64)>,
    created: u64,
}

impl Ledger {
    /// Returns the record's id. Assigns a new one if the key is new or its holder has changed.
    pub fn number(&mut self, key: &str, identity: &str) -> u64 {
        match self.known.get(key) {
            Some((known, number)) if known == identity => *number,
            _ => {
                self.created += 1;
                self.known.insert(key.to_owned(), (identity.to_owned(), self.created));
                self.created
            }
        }
    }

    /// Drops the ids of records that no longer exist.
    pub fn keep(&mut self, shown: &Records) {
        self.known.retain(|key, _| shown.contains_key(key));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn id_changes_after_removal_or_a_new_holder() {
        let mut ledger = Ledger::default();
        let first = ledger.number("claims/lock", "A-1");
        assert_eq!(ledger.number("claims/lock", "A-1"), first);
        let taken_over = ledger.number("claims/lock", "B-1");
        assert_ne!(taken_over, first);
        ledger.keep(&Records::new());
        assert_ne!(ledger.number("claims/lock", "B-1"), taken_over);
    }
}
//@ Ledger RecordIds, ledger ids, number id, identity holder, created last_id, keep retain, shown current
