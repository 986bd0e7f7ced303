//! The designs that a review has considered.

use std::ops::{Index, IndexMut};

use locklab_edits::Design;

use crate::Assessment;

/// Identifies a design within one review.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DesignId {
    /// The design in the user's file.
    Current,
    /// One with edits, or with other work. They are numbered as the review comes to them.
    Edited(usize),
}

/// One [`Assessment`] for each design.
#[derive(Debug)]
pub(crate) struct Assessments {
    current: Assessment,
    edited: Vec<Assessment>,
}

impl Assessments {
    pub fn new(current: Assessment) -> Assessments {
        Assessments { current, edited: Vec::new() }
    }

    /// Adds a design unless it is known.
    pub fn add(&mut self, design: Design) -> DesignId {
        if design.edits.is_empty() && design.scenario == self.current.design.scenario {
            return DesignId::Current;
        }
        let is_same = |known: &Assessment| {
            known.design.edit_ids() == design.edit_ids() && known.design.scenario == design.scenario
        };
        DesignId::Edited(self.edited.iter().position(is_same).unwrap_or_else(|| {
            self.edited.push(Assessment::new(design));
            self.edited.len() - 1
        }))
    }
}

impl Index<DesignId> for Assessments {
    type Output = Assessment;

    fn index(&self, id: DesignId) -> &Assessment {
        match id {
            DesignId::Current => &self.current,
            DesignId::Edited(number) => &self.edited[number],
        }
    }
}

impl IndexMut<DesignId> for Assessments {
    fn index_mut(&mut self, id: DesignId) -> &mut Assessment {
        match id {
            DesignId::Current => &mut self.current,
            DesignId::Edited(number) => &mut self.edited[number],
        }
    }
}
