//! The rules for which steps and options suit which kind of resource.

use locklab_history::{CellId, ClientStep, Guard, ResourceKind};
use locklab_i18n::{Text, tr};
use locklab_servers::database::Engine;

use super::work;
use crate::ResourceSettings;
use crate::config::Problem;

/// A step that reads or updates a cell, with its surroundings.
pub(super) struct DataStep<'a> {
    pub step: ClientStep,
    pub earlier: &'a [ClientStep],
    /// The client's own cell.
    pub own: CellId,
    pub resource: &'a ResourceSettings,
    pub is_in_transaction: bool,
}

impl DataStep<'_> {
    pub fn check(&self) -> Option<Problem> {
        let problem = self.suits_kind().or_else(|| self.follows_its_call()).or_else(|| self.has_stored_token());
        problem.or_else(|| match self.resource.kind {
            ResourceKind::Register => None,
            ResourceKind::Stock | ResourceKind::Ledger => self.on_balance(),
            ResourceKind::Job => self.on_job(),
            ResourceKind::Rows => self.on_rows(),
            ResourceKind::Status => self.on_status(),
            ResourceKind::Work | ResourceKind::TimedJob => Some(work::data_step()),
            ResourceKind::Cache => self.on_cache(),
        })
    }

    fn suits_kind(&self) -> Option<Problem> {
        let (word, kind) = match self.step {
            step if step.options().to.is_some() && self.resource.kind != ResourceKind::Status => {
                ("to", ResourceKind::Status)
            }
            ClientStep::Insert { .. } => ("insert", ResourceKind::Rows),
            ClientStep::Claim { .. } => ("claim", ResourceKind::Job),
            ClientStep::Atomic { is_checked: false, .. } if self.resource.kind != ResourceKind::Stock => {
                ("unchecked", ResourceKind::Ledger)
            }
            _ => return None,
        };
        (self.resource.kind != kind)
            .then(|| Problem::new(tr!("`{key}` requires `kind = \"{owner}\"`", key = word, owner = kind.name())))
    }

    fn follows_its_call(&self) -> Option<Problem> {
        (self.step.options().stores_call_result && !self.earlier.iter().any(|step| step.is_call())).then(|| {
            Problem::new(tr!("the result of a call cannot be stored before that call"))
                .hint(tr!("put \"call\" before it; to keep others out until then, use \"claim\""))
        })
    }

    /// An owner check would reject every update of a client that has not read.
    fn has_stored_token(&self) -> Option<Problem> {
        let is_checked = matches!(self.step, ClientStep::Write { .. } | ClientStep::Atomic { .. })
            && self.resource.guard.is_some_and(Guard::checks_owner);
        (is_checked && !self.earlier_on_cell().any(ClientStep::is_read)).then(|| {
            Problem::new(tr!("an owner check needs a \"read\" before this update"))
                .hint(tr!("put \"read\" after \"lock\": it stores the token that the update requires"))
        })
    }

    /// A write cannot keep a minimum without knowing the balance.
    fn on_balance(&self) -> Option<Problem> {
        let has_minimum = self.resource.kind.is_always_limited() || self.resource.bound_value().is_some();
        let is_blind =
            matches!(self.step, ClientStep::Write { .. }) && !self.earlier_on_cell().any(ClientStep::is_read);
        (has_minimum && is_blind).then(|| {
            Problem::new(tr!("\"write\" without a preceding \"read\""))
                .hint(tr!("put \"read\" before it, or use \"atomic\""))
        })
    }

    fn on_job(&self) -> Option<Problem> {
        let is_late =
            matches!(self.step, ClientStep::Claim { .. }) && self.earlier_on_cell().any(ClientStep::is_update);
        is_late.then(|| {
            Problem::new(tr!("the job has been claimed or recorded before this \"claim\"")).hint(claim_order())
        })
    }

    fn on_rows(&self) -> Option<Problem> {
        match self.step {
            ClientStep::Write { .. } | ClientStep::Atomic { .. } => {
                Some(Problem::new(tr!("rows are inserted, not updated")).allowed(Text::list([
                    "read",
                    "insert",
                    "insert checked",
                ])))
            }
            ClientStep::Read { for_update: true, .. } | ClientStep::Insert { is_checked: true, .. }
                if self.resource.engine == Engine::Mysql =>
            {
                let problem = Problem::new(tr!("in MySQL this step takes gap locks, which Locklab does not model"));
                Some(
                    problem.hint(tr!("at READ COMMITTED it takes none, and acts as with `stored_in = \"postgresql\"`")),
                )
            }
            ClientStep::Insert { is_checked: true, .. } if self.resource.bound_value().is_none() => {
                Some(Problem::new(tr!("`checked` requires a number as `limit`")))
            }
            // The model runs a statement in an instant, so on its own this one would look atomic.
            ClientStep::Insert { is_checked: true, .. } if !self.is_in_transaction => {
                let problem = Problem::new(tr!("\"insert checked\" needs \"begin\" before it and \"commit\" after it"));
                Some(
                    problem
                        .hint(tr!("even one statement takes time to commit, and another can count the rows meanwhile")),
                )
            }
            _ => None,
        }
    }

    fn on_status(&self) -> Option<Problem> {
        let states = &self.resource.states;
        // Invalid `states` have been reported.
        if !self.step.is_update() || states.len() < 2 {
            return None;
        }
        if !self.step.options().to.is_some_and(|state| (1..states.len()).contains(&usize::from(state))) {
            let options = states[1..].iter().map(|state| format!("to={state}"));
            return Some(Problem::new(tr!("a change of a status must name a new state")).allowed(Text::list(options)));
        }
        self.earlier_on_cell().any(ClientStep::is_update).then(|| {
            Problem::new(tr!("a status changes only once"))
                .hint(tr!("for \"in progress\" and then \"done\", use a job with \"claim\" and \"write\""))
        })
    }

    fn on_cache(&self) -> Option<Problem> {
        match self.step {
            ClientStep::Read { .. } => {
                let mut since_begin = self.earlier.iter().rev().take_while(|step| **step != ClientStep::Begin);
                (self.is_in_transaction && since_begin.any(|step| step.is_update())).then(|| {
                    Problem::new(tr!("a hit would skip the \"commit\" of the updates before this \"read\""))
                        .hint(tr!("read the cache before those updates, or after \"commit\""))
                })
            }
            ClientStep::Write { .. } => self.computes_before_last_read().then(|| {
                Problem::new(tr!("the entry is computed before the last \"read\", so a hit there saves no work"))
                    .hint(tr!("put the work between that \"read\" and this \"write\""))
            }),
            _ => {
                Some(Problem::new(tr!("a cache entry is only read and written")).allowed(Text::list(["read", "write"])))
            }
        }
    }

    /// Waste is counted by the fills, so that of `read, 1s, lock, read, write` would go unnoticed.
    fn computes_before_last_read(&self) -> bool {
        let cache = self.step.cell(self.own);
        let stretches = self.earlier.rsplit(|step| step.is_read() && step.cell(self.own) == cache);
        let mut computes = stretches.map(|steps| {
            steps.iter().any(|step| matches!(step, ClientStep::Work(_) | ClientStep::Call(_) | ClientStep::Read { .. }))
        });
        computes.next() == Some(false) && computes.any(|does| does)
    }

    fn earlier_on_cell(&self) -> impl Iterator<Item = ClientStep> {
        self.earlier.iter().copied().filter(|other| other.cell(self.own) == self.step.cell(self.own))
    }
}

pub(super) fn claim_order() -> Text {
    tr!("claim once, then act, then record: [\"claim\", \"call\", \"write\"]")
}
