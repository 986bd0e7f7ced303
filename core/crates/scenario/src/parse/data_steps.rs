//! Parses the steps that use the data, such as `read stock for-update`, `atomic alice amount=-30` and `begin`.

use std::ops::Range;

use locklab_history::{CellId, ClientStep, ResourceKind};
use locklab_i18n::{Text, msg, tr};

use super::client::AMOUNTS;
use crate::config::{Diagnostics, SpannedStr, excerpt, unknown_name, words};
use crate::resources::cells;
use crate::{ResourceSettings, ResourceStore};

/// The cells that a client's steps can refer to.
#[derive(Clone, Copy)]
pub(super) struct Cells<'a> {
    pub resources: &'a [ResourceSettings],
    /// The cell of a step that names none. With several resources, there is one only if the client sets `cell`.
    pub own: Option<CellId>,
}

impl Cells<'_> {
    /// Looks up a cell by name, and reports an unknown one.
    pub fn find(self, input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<CellId> {
        let found = self.names().position(|name| name == input.text);
        if found.is_none() {
            unknown_name(input, msg!("resource cell"), self.names(), diagnostics);
        }
        found.map(|index| CellId(index as u8))
    }

    /// Returns the client's own cell, or reports that it has none.
    pub fn require_own(self, at: Range<usize>, diagnostics: &mut Diagnostics) -> Option<CellId> {
        if self.own.is_none() {
            let name = excerpt(self.names().next().unwrap_or_default());
            diagnostics
                .add(at, tr!("there are several resources, so each step must name one"))
                .hint(tr!("write `steps` such as \"read {name}\", or give the client `cell = \"{name}\"`", name));
        }
        self.own
    }

    /// Parses a `read`, `write` or `atomic` step. Its option follows the name of the cell.
    pub fn step(
        self,
        input: &SpannedStr,
        verb: &str,
        argument: &str,
        diagnostics: &mut Diagnostics,
    ) -> Option<ClientStep> {
        let (mut cell, mut amount, mut for_update) = (None, None, false);
        for (index, word) in words(argument).into_iter().enumerate() {
            let number = word.strip_prefix("amount=").and_then(|number| number.parse().ok());
            match number.filter(|number| AMOUNTS.contains(number)) {
                Some(number) if verb != "read" && amount.is_none() => amount = Some(number),
                None if verb == "read" && word == "for-update" => for_update = true,
                None if index == 0 && !word.contains('=') => {
                    cell = Some(self.find(&SpannedStr { text: word, at: input.at.clone() }, diagnostics)?);
                }
                _ => {
                    let allowed = Text::list([
                        "read NAME for-update",
                        "write NAME amount=-1000000",
                        "atomic NAME amount=1000000",
                    ]);
                    diagnostics
                        .add(input.at.clone(), tr!("invalid option \"{given}\"", given = excerpt(word)))
                        .allowed(allowed);
                    return None;
                }
            }
        }
        if cell.is_none() {
            self.require_own(input.at.clone(), diagnostics)?;
        }
        Some(match verb {
            "read" => ClientStep::Read { cell, for_update },
            "write" => ClientStep::Write { cell, amount },
            _ => ClientStep::Atomic { cell, amount },
        })
    }

    /// Returns an error and its hint if `step` does not suit its resource, or cannot follow the `earlier` steps.
    pub fn problem(self, earlier: &[ClientStep], step: ClientStep) -> Option<(Text, Text)> {
        let cell_of = |step: ClientStep| step.cell(self.own.unwrap_or_default());
        let resource =
            cell_of(step).and_then(|cell| cells(self.resources).nth(cell.0.into())).map(|(_, resource)| resource);
        let kind = resource.map(|resource| resource.kind);
        let is_in_database = |resource: &ResourceSettings| resource.stored_in == ResourceStore::Database;
        let was_read = earlier.iter().any(|other| other.is_read() && cell_of(*other) == cell_of(step));
        let choose_database = || tr!("set `stored_in = \"postgresql\"` or `\"mysql\"` in [resource]");
        Some(match step {
            _ if step.amount().is_some() && kind != Some(ResourceKind::Ledger) => {
                (tr!("`amount` requires a ledger resource"), tr!("set `kind = \"ledger\"` in [resource]"))
            }
            // A sale cannot replace the stock without knowing it.
            ClientStep::Write { .. } if !was_read && kind == Some(ResourceKind::Stock) => {
                (tr!("\"write\" without a preceding \"read\""), tr!("put \"read\" before it, or use \"atomic\""))
            }
            ClientStep::Read { for_update: true, .. } if !resource.is_some_and(is_in_database) => {
                (tr!("`for-update` requires a resource in a database"), choose_database())
            }
            ClientStep::Begin if !self.resources.iter().any(is_in_database) => {
                (tr!("a transaction requires a resource in a database"), choose_database())
            }
            ClientStep::Begin if open_transaction(earlier).is_some() => {
                (tr!("\"begin\" inside a transaction"), tr!("put \"commit\" before it"))
            }
            ClientStep::Commit if open_transaction(earlier).is_none() => {
                (tr!("\"commit\" without a matching \"begin\""), tr!("put \"begin\" before it"))
            }
            _ => return None,
        })
    }

    fn names(&self) -> impl Iterator<Item = &str> {
        cells(self.resources).map(|(name, _)| &**name)
    }
}

/// Returns the index of the `begin` step that has no `commit` yet, if any.
pub(super) fn open_transaction(steps: &[ClientStep]) -> Option<usize> {
    let last = steps.iter().rposition(|step| matches!(step, ClientStep::Begin | ClientStep::Commit))?;
    (steps[last] == ClientStep::Begin).then_some(last)
}
